import { expect, test } from "vitest";
import { alertListSchema, auditListSchema, historySchema } from "@/lib/contract";
import { callApi, dataOf } from "../../support/console/api";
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

test("a user with patterns creates and ends silences only within them, and both are audited", async () => {
  const [headers, operator] = [await cookieOf("admin of orders"), await cookieOf("operator")];
  const until = new Date(Date.now() + 60_000).toISOString();
  const create = (scope: object, as = headers): Promise<Response> =>
    callApi("alerts/mutes", { method: "POST", body: { until, ...scope }, headers: as });
  for (const scope of [
    {},
    { node: "a" },
    { cause: "stuck" },
    { cause: "pattern:*" },
    { pattern: "order*" },
    { resource: "pay:1" },
  ])
    expect((await create(scope)).status).toBe(403);
  for (const scope of [{ pattern: "" }, { resource: "" }, { resource: "orders:1", node: "a" }])
    expect((await create(scope)).status).toBe(400);
  await create({ resource: "orders:[1]" });
  await create({ pattern: "orders:eu:*" });
  const silences = (await dataOf(create({ resource: "pay:1" }, operator), alertListSchema)).mutes.slice(-3);
  expect(silences).toMatchObject([{ resource: "orders:[1]" }, { pattern: "orders:eu:*" }, { resource: "pay:1" }]);
  const statuses: number[] = [];
  for (const { id } of silences)
    statuses.push((await callApi(`alerts/mutes/${id}`, { method: "DELETE", headers })).status);
  expect(statuses).toEqual([200, 200, 403]);
  const { entries } = await dataOf(callApi("audit", { headers }), auditListSchema);
  const outcomes = entries.filter(({ target, phase }) => target === "orders:[1]" && phase === "outcome");
  expect(outcomes.map(({ action }) => action)).toEqual(["alerts.unmuted", "alerts.muted"]);
});

test("the history says what a silence or rule applies to", async () => {
  const headers = await cookieOf("admin");
  const until = new Date(Date.now() + 60_000).toISOString();
  const created = callApi("alerts/mutes", { method: "POST", body: { until, node: "a" }, headers });
  const { mutes } = await dataOf(created, alertListSchema);
  await callApi(`alerts/mutes/${mutes.at(-1)?.id}`, { method: "DELETE", headers });
  await callApi("rules", { method: "POST", body: { pattern: "cache:*", kind: "not_locks" }, headers });
  const { events } = await dataOf(callApi(`history?to=${until}`, { headers }), historySchema);
  expect(events.filter(({ kind }) => kind === "action").slice(0, 3)).toMatchObject([
    { action: "rule.saved", target: "cache:*", subject: "cache:* (not locks)" },
    { action: "alerts.unmuted", subject: "Node a" },
    { action: "alerts.muted", target: "a", subject: "Node a" },
  ]);
});
