import { expect, test } from "vitest";
import { decodeProblem } from "@/lib/history/problem-rows";

test("a stored status and severity are shown as they are", () => {
  const row = { verdict: "held", evidence: '["queue_stalled"]', status: "blocking", severity: "warning" };
  expect(decodeProblem(row)).toMatchObject({ status: "blocking", severity: "warning", isInferred: false });
});

test.each([
  ["held", ["queue_stalled"], "stuck", "critical"],
  ["held", ["held_long", "long_expiry"], "expiry", "warning"],
  ["split", ["no_expiry", "minority"], "no_expiry", "critical"],
  ["at_risk", [], "at_risk", "warning"],
])("an earlier version's row, %s with %j, is %s", (verdict, kinds, status, severity) => {
  expect(decodeProblem({ verdict, evidence: JSON.stringify(kinds), status: null, severity: null })).toMatchObject({
    status,
    severity,
  });
});
