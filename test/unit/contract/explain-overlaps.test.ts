import { expect, test } from "vitest";
import { explainOverlaps, explainSuccession, type Hold, hasEvidence } from "@/lib/contract";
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

const LOST = holdOf(60, 58, { end: "lost", lostBy: "restart" });

test("a hold that was lost in a restart leads, with the next hold that was read, even after its validity", () => {
  const estimated = holdOf(56, 55, { isEstimated: true });
  const holds = [holdOf(10, 9), holdOf(14, 11, { end: "expired" }), holdOf(54, 40), estimated, LOST];
  const answers = explainOverlaps([], holds, () => false);
  expect(answers[0]).toMatchObject({
    certainty: "unobserved",
    first: { fingerprint: "f60" },
    second: { fingerprint: "f54" },
    cause: { text: expect.stringContaining("lost in a restart 4s"), nextStep: expect.stringContaining("can-restart") },
  });
  expect(answers.map(hasEvidence)).toEqual([true, false]);
});

test("a lost hold that has an incident is explained once", () => {
  const incident = incidentOf();
  const lost = { ...LOST, fingerprint: incident.first.fingerprint, startedAt: incident.at - 1000 };
  expect(explainOverlaps([incident], [holdOf(54, 40), lost], () => false)).toMatchObject([{ certainty: "possible" }]);
});

test.each([LOST, holdOf(14, 11, { end: "expired" }), holdOf(14, 11)])(
  "an estimated hold is in no explanation, after one that is $end",
  (first) => {
    const holds = [holdOf(10, 9, { isEstimated: true }), first];
    expect(explainOverlaps([], holds, () => false)).toEqual([]);
    expect(explainSuccession({ holds, gaps: [] })).toBeUndefined();
  },
);
