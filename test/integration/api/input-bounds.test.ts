import { expect, test } from "vitest";
import { historySchema } from "@/lib/contract";
import { callApi, dataOf } from "../../support/console/api";
import { apiConsole } from "../../support/console/api-console";

apiConsole(1);

const LONG = "x".repeat(6000);

test.each([0, 1, 86_399])("the history up to second %i stays within its schema", async (to) => {
  expect(await dataOf(callApi(`history?to=${to}`), historySchema)).toMatchObject({ from: 0, to: to * 1000 });
});

test.each([
  ["5,000 malformed items", "locks/bulk/force-expire", { items: Array(5000).fill({ resource: 1 }), reason: "test" }],
  ["a long unknown field", "locks/bulk/force-expire", { [LONG.repeat(100)]: 1 }],
  ["many unknown fields", "locks", Object.fromEntries(Array.from({ length: 3000 }, (_, index) => [`f${index}`, 1]))],
  ["a long repeated parameter", `locks?${LONG}=1&${LONG}=${LONG}`, undefined],
])("the refusal of %s is short, and names a problem", async (_, path, body) => {
  const response = await callApi(path, { method: body ? "POST" : "GET", body });
  const text = await response.text();
  const { code, details } = JSON.parse(text).error;
  expect([response.status, code]).toEqual([400, "invalid_request"]);
  expect(details[0]).toMatchObject({ field: expect.any(String), rule: expect.any(String) });
  expect(text.length).toBeLessThan(4000);
});
