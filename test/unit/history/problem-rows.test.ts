import { expect, test } from "vitest";
import { decodeProblem, encodeEvidence } from "@/lib/history/problem-rows";
import { HELD_SPECS, lockView } from "../../support/fakes/view-fixtures";

test.each([
  ["stuck", "critical"],
  ["stuck", "warning"],
  ["blocking", "warning"],
] as const)("a row keeps %s and %s, and earlier versions read only its evidence", (status, severity) => {
  const evidence = encodeEvidence(
    lockView("held", HELD_SPECS, { status, severity, evidence: [{ kind: "queue_stalled", text: "", numbers: {} }] }),
  );
  expect(decodeProblem({ verdict: "held", evidence })).toMatchObject({ status, severity, isInferred: false });
  expect(JSON.parse(evidence)).toEqual(["queue_stalled"]);
});

test.each([
  ["held", ["queue_stalled"], "stuck", "critical"],
  ["held", ["held_long", "long_expiry"], "expiry", "warning"],
  ["split", ["no_expiry", "minority"], "no_expiry", "critical"],
  ["at_risk", [], "at_risk", "warning"],
])("an earlier version's row, %s with %j, is %s", (verdict, kinds, status, severity) => {
  expect(decodeProblem({ verdict, evidence: JSON.stringify(kinds) })).toMatchObject({ status, severity });
});
