import { expect, test } from "vitest";
import { callApi } from "../../support/console/api";
import { cookieOf, loginConsole } from "../../support/console/login-console";

loginConsole();

test("every person may read the alerts, and only operators and admins mute them or send a test", async () => {
  const until = new Date(Date.now() + 60_000).toISOString();
  const requests = [
    ["GET", "alerts"],
    ["POST", "alerts/mutes", { until }],
    ["DELETE", "alerts/mutes/none"],
    ["POST", "alerts/test", { webhook: "none" }],
  ] as const;
  const statuses: Record<string, number[]> = {};
  for (const role of ["viewer", "operator", "admin"]) {
    const headers = await cookieOf(role);
    statuses[role] = [];
    for (const [method, path, body] of requests) {
      statuses[role].push((await callApi(path, { method, body, headers })).status);
    }
  }
  expect(statuses).toEqual({
    viewer: [200, 403, 403, 403],
    operator: [200, 200, 404, 404],
    admin: [200, 200, 404, 404],
  });
  expect((await callApi("alerts")).status).toBe(401);
});
