import { expect, test } from "vitest";
import { explainOverlaps, type Hold } from "@/lib/contract";
import { holdOf } from "../../support/fakes/hold-fixtures";
import { incidentOf } from "../../support/fakes/view-fixtures";

test("an overlap is a fact only if the first holder was active, and exact only if its release is known", () => {
  const possible = incidentOf();
  const at = possible.at + 1000;
  const fact = incidentOf({ oldHolderActiveAt: at, overlapMs: 1000, first: { ...possible.first, releasedAt: at } });
  expect(explainOverlaps([fact, possible], [], () => false)).toMatchObject([
    { certainty: "fact", summary: expect.stringMatching(/^Overlap of 1(\.0)?s/), cause: fact.cause },
    { certainty: "possible", summary: expect.stringMatching(/^Possible overlap of up to 26/) },
  ]);
});

test("the longest possible overlap covers all holds that followed, not only the next one", () => {
  const { first, at } = incidentOf();
  const summarize = (promisedUntil: number | null) =>
    explainOverlaps(
      [incidentOf({ overlapMs: 616, successors: 303, first: { ...first, promisedUntil } })],
      [],
      () => false,
    )[0]?.summary;
  expect(summarize(at + 45_000)).toMatch(/^Possible overlap of up to 45s.*At least 303 holds/);
  expect(summarize(null)).toMatch(/^Possible overlap with no known end/);
});

test.each<[string, Hold, string[]]>([
  ["a release", holdOf(12, 11), []],
  ["an expiry just before", holdOf(14, 11, { end: "expired" }), ["expired"]],
  ["an expiry long before", holdOf(63, 60, { end: "expired" }), []],
  ["an intended expiry", holdOf(14, 11, { end: "expired", label: "slot" }), []],
  ["a possible eviction within the TTL", holdOf(12, 11, { mayBeLostBy: "eviction" }), ["eviction"]],
  ["a possible eviction whose TTL had passed", holdOf(14, 12, { mayBeLostBy: "eviction" }), []],
])("possibilities without an incident, after %s", (_, first, kinds) => {
  const answers = explainOverlaps([], [holdOf(10, 9), first], ({ label }) => label === "slot");
  expect(answers).toMatchObject(kinds.map((kind) => ({ certainty: "unobserved", cause: { kind } })));
});
