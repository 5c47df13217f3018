import { describe, expect, test } from "vitest";
import { decideKey, type KeyDecision, type KeyFacts, NO_TTL } from "@/lib/locks";

const SEEN = 1_000_400;
const MIDNIGHT = 86_400_000;
const READINGS = [NO_TTL, SEEN, SEEN + 1, SEEN + 2, SEEN + 5000, MIDNIGHT];

const INPUTS: { [Name in keyof KeyFacts]: readonly KeyFacts[Name][] } = {
  record: [
    { kind: "shown", expiries: [SEEN] },
    { kind: "shown", expiries: [MIDNIGHT] },
    { kind: "shown", expiries: [NO_TTL] },
    { kind: "shown", expiries: [] },
    { kind: "shown", expiries: [SEEN, NO_TTL] },
    { kind: "spared" },
    { kind: "unread" },
  ],
  expiresAt: [null, ...READINGS],
  watch: ["ended", "written", "unchanged", "none"],
  isEngineToken: [false, true],
  isCounter: [false, true],
  acceptsActive: [false, true],
  canGuard: [false, true],
};

const COMBINATIONS = Object.entries(INPUTS).reduce(
  (partial, [name, values]) => partial.flatMap((facts) => values.map((value) => ({ ...facts, [name]: value }))),
  [{}],
) as KeyFacts[];

/** Checks a property in every combination to which it applies, and that there are some. */
function expectAlways(
  applies: (facts: KeyFacts) => boolean,
  holds: (decision: KeyDecision, facts: KeyFacts) => boolean,
) {
  const cases = COMBINATIONS.filter(applies);
  expect(cases.length).toBeGreaterThan(0);
  expect(cases.filter((facts) => !holds(decideKey(facts), facts)).slice(0, 3)).toEqual([]);
}

const stays = ({ kind }: KeyDecision) => kind === "keep";
const isChecked = ({ isEngineToken, acceptsActive }: KeyFacts) => !isEngineToken && !acceptsActive;
const isGuardable = ({ watch, canGuard }: KeyFacts) => watch === "unchanged" && canGuard;
const listShown = ({ record }: KeyFacts) => (record.kind === "shown" ? record.expiries : []);
const isNear = (time: number | null, times: readonly number[]) =>
  time !== null && times.some((each) => Math.abs(each - time) <= 1);

/** Whether a node with this expiry would carry out the decision. */
function changes(decision: KeyDecision, expiresAt: number): boolean {
  return decision.kind !== "keep" && (!decision.expiries?.length || isNear(expiresAt, decision.expiries));
}

describe("in every combination of inputs", () => {
  test("a key that the preview did not show goes only if it has the engine's token", () => {
    expectAlways(
      ({ record }) => record.kind !== "shown",
      ({ kind }, { isEngineToken }) => kind === (isEngineToken ? "value" : "keep"),
    );
  });

  test("a key that was seen to end stays, unless it is a counter whose active holder is accepted", () => {
    expectAlways(
      ({ record, watch }) => record.kind === "shown" && watch === "ended",
      ({ kind }, { isCounter, acceptsActive }) => kind === (isCounter && acceptsActive ? "value" : "keep"),
    );
  });

  test("only the engine's token and an accepted holder's key go by value", () => {
    expectAlways(
      ({ record, watch }) => record.kind === "shown" && watch !== "ended",
      ({ kind }, facts) => (kind === "value") !== isChecked(facts),
    );
  });

  test("a key that was written, or whose expiry has moved, stays", () => {
    const hasMoved = (facts: KeyFacts) =>
      facts.expiresAt !== null && listShown(facts).length > 0 && !isNear(facts.expiresAt, listShown(facts));
    expectAlways((facts) => isChecked(facts) && (facts.watch === "written" || hasMoved(facts)), stays);
  });

  test("after a failed reading, a node changes only a key that its reading would have allowed", () => {
    expectAlways(
      ({ expiresAt }) => expiresAt === null,
      (decision, facts) =>
        READINGS.every((expiresAt) => !changes(decision, expiresAt) || !stays(decideKey({ ...facts, expiresAt }))),
    );
  });

  test("an untouched key with a TTL goes at the first try", () => {
    expectAlways(
      (facts) =>
        ["unchanged", "none"].includes(facts.watch) &&
        facts.expiresAt !== NO_TTL &&
        isNear(facts.expiresAt, listShown(facts)),
      (decision, { expiresAt }) => changes(decision, expiresAt as number),
    );
  });

  test("a key without a TTL, or whose expiry the preview could not read, goes only under WATCH", () => {
    expectAlways(
      (facts) =>
        isChecked(facts) &&
        facts.record.kind === "shown" &&
        (listShown(facts).length === 0 || (facts.expiresAt === NO_TTL && listShown(facts).includes(NO_TTL))),
      ({ kind }, facts) => kind === (isGuardable(facts) ? "untouched" : "keep"),
    );
  });

  test("a watched key with a TTL goes under WATCH only if it ends on a whole second", () => {
    expectAlways(
      (facts) =>
        isChecked(facts) &&
        isGuardable(facts) &&
        facts.expiresAt !== NO_TTL &&
        isNear(facts.expiresAt, listShown(facts)),
      ({ kind }, { expiresAt }) => kind === (expiresAt === MIDNIGHT ? "untouched" : "expiry"),
    );
  });
});
