import { expect, it } from "vitest";
import { verdictChanges } from "@/components/layout/announcer";
import { HELD_SPECS, lockList, lockPageOf, lockView } from "../../support/fakes/view-fixtures";

it("announces changed verdicts in words, but neither new nor vanished locks", () => {
  const before = new Map([
    ["orders%3A42", "held" as const],
    ["same", "held" as const],
    ["vanished", "held" as const],
  ]);
  const now = ["orders:42", "same", "new"].map((resource) =>
    lockView(resource === "orders:42" ? "at_risk" : "held", HELD_SPECS, { resource }),
  );
  expect(verdictChanges(before, lockPageOf(lockList(now), 0))).toEqual(["orders:42 is now at risk"]);
});

it("does not announce that a contender has won with a bare quorum", () => {
  const page = lockPageOf(lockList([lockView("at_risk", HELD_SPECS, { severity: null })]), 0);
  expect(verdictChanges(new Map([["orders%3A42", "held"]]), page)).toEqual([]);
});
