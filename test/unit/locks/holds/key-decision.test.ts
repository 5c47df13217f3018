import { describe, expect, test } from "vitest";
import { decideKey, type KeyDecision, type KeyFacts, NO_TTL } from "@/lib/locks";

const SEEN = 1_000_000;
const RENEWED = SEEN + 5000;
const EARLIER = SEEN - 5000;
/** Every result that a reading of the expiry can have, by its distance from the times above. */
const READINGS = [NO_TTL, SEEN, SEEN + 1, SEEN + 2, SEEN + 900, SEEN + 1100, RENEWED, RENEWED + 900, EARLIER + 10];

const INPUTS: { [Name in keyof Omit<KeyFacts, "errorMs">]: readonly KeyFacts[Name][] } = {
  request: ["previewed", "unpreviewed", "any", "finish"],
  isRevoke: [false],
  scope: ["engine", "unique", "random", "reusable", "constant"],
  record: [
    { kind: "shown", expiries: [SEEN] },
    { kind: "shown", expiries: [NO_TTL] },
    { kind: "shown", expiries: [] },
    { kind: "shown", expiries: [SEEN, NO_TTL] },
    { kind: "spared" },
    { kind: "unread" },
    { kind: "unread", earlier: { expiresAt: EARLIER, errorMs: 20 } },
  ],
  expiresAt: [null, ...READINGS],
  watch: ["ended", "kept", "unchanged", "renewed", "rewritten", "broken", "other_nodes", "other_process", "none"],
  shown: [[], [SEEN], [NO_TTL]],
  quorum: [null, { renewedTo: [] }, { renewedTo: [RENEWED] }],
  hasLaterHold: [false, true],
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
const goes = (decision: KeyDecision) => !stays(decision);
const isChecked = ({ scope, request }: KeyFacts) => scope !== "engine" && request !== "any";
const isConfirmation = (facts: KeyFacts) => isChecked(facts) && facts.request === "previewed";
const listRecorded = ({ record }: KeyFacts) => (record.kind === "shown" ? record.expiries : []);
const isNear = (time: number | null, times: readonly number[], ms: number) =>
  time !== null && time !== NO_TTL && times.some((each) => Math.abs(each - time) <= ms);

/** Whether a node with this expiry would carry out the decision. */
function changes(decision: KeyDecision, expiresAt: number): boolean {
  if (decision.kind === "keep") return false;
  return !decision.expiries?.length || decision.expiries.some((time) => Math.abs(time - expiresAt) <= 1);
}

describe("in every combination of inputs", () => {
  test("a spared key stays, unless it has the engine's token or expiry is any", () => {
    expectAlways((facts) => facts.record.kind === "spared" && isChecked(facts), stays);
  });

  test("a key that was seen to end stays, with the same exceptions", () => {
    expectAlways((facts) => facts.watch === "ended" && isChecked(facts), stays);
  });

  test("after a failed reading, a node changes only a key that its reading would have allowed", () => {
    expectAlways(
      ({ expiresAt }) => expiresAt === null,
      (decision, facts) =>
        READINGS.every((expiresAt) => !changes(decision, expiresAt) || goes(decideKey({ ...facts, expiresAt }))),
    );
  });

  test("an expiry that the preview could not read allows nothing that a known one would forbid, except by a watch", () => {
    expectAlways(
      (facts) => isConfirmation(facts) && facts.record.kind === "shown" && listRecorded(facts).length === 0,
      (decision, { watch, scope, quorum }) =>
        stays(decision) ||
        ["kept", "unchanged", "renewed"].includes(watch) ||
        (decision.kind === "value" ? scope === "unique" : Boolean(quorum?.renewedTo.length)),
    );
  });

  test("after a broken watch, the node compares a time that the preview showed or a quorum was renewed to", () => {
    expectAlways(
      (facts) => isConfirmation(facts) && (facts.watch === "broken" || facts.watch === "rewritten"),
      (decision, facts) => {
        if (decision.kind !== "expiry") return stays(decision);
        const seen = facts.record.kind === "shown" ? listRecorded(facts) : facts.shown;
        const isKnown = (time: number) => isNear(time, seen, 0) || isNear(time, facts.quorum?.renewedTo ?? [], 1000);
        return decision.expiries.length > 0 && decision.expiries.every(isKnown);
      },
    );
  });

  test("only the engine's token, expiry any, an unwatched unique value and a request without a preview go by value", () => {
    expectAlways(
      (facts) => decideKey(facts).kind === "value",
      (_, facts) => {
        if (!isChecked(facts)) return true;
        if (facts.request === "unpreviewed") return facts.scope !== "constant" || listRecorded(facts).length === 0;
        const isUnwatched = ["none", "other_nodes", "other_process"].includes(facts.watch);
        const hasNoOtherCheck = facts.watch === "other_nodes" || listRecorded(facts).length === 0;
        return facts.request === "previewed" && facts.scope === "unique" && isUnwatched && hasNoOtherCheck;
      },
    );
  });

  test("Redis guards a key without a TTL whose value can repeat, and only the process that watched it changes it", () => {
    expectAlways(
      (facts) => isConfirmation(facts) && facts.scope !== "unique" && facts.expiresAt === NO_TTL,
      (decision, { watch }) => stays(decision) || (decision.kind === "untouched" && watch !== "other_process"),
    );
  });

  test("a dead holder's unchanged key goes at the first try", () => {
    expectAlways(
      (facts) => {
        const { request, expiresAt, watch, hasLaterHold } = facts;
        if (request === "finish" || expiresAt === null || !listRecorded(facts).includes(expiresAt)) return false;
        if (watch === "none") return !hasLaterHold;
        if (request === "unpreviewed") return false;
        // Writes in another database look like a release and an acquire.
        const mayHaveEnded =
          watch === "ended" ||
          (["renewed", "rewritten"].includes(watch) && ["reusable", "constant"].includes(facts.scope));
        return watch === "unchanged" || (expiresAt !== NO_TTL && !mayHaveEnded && !hasLaterHold);
      },
      (decision, { expiresAt }) => changes(decision, expiresAt as number),
    );
  });

  test("a value that can repeat stays if it may have been gone in between, also with the same end", () => {
    expectAlways(
      (facts) =>
        isConfirmation(facts) &&
        facts.watch === "rewritten" &&
        ["reusable", "constant"].includes(facts.scope) &&
        facts.quorum === null,
      stays,
    );
  });

  test("a watched value that can repeat and has the shown end goes only if nobody has written it", () => {
    expectAlways(
      (facts) =>
        isConfirmation(facts) &&
        ["reusable", "constant"].includes(facts.scope) &&
        ["unchanged", "renewed", "rewritten"].includes(facts.watch) &&
        isNear(facts.expiresAt, listRecorded(facts), 1),
      ({ kind }, { watch }) => kind === (watch === "unchanged" ? "untouched" : "keep"),
    );
  });

  test("an unwatched unique value whose expiry has moved can be revoked, but not force-expired", () => {
    expectAlways(
      (facts) =>
        isConfirmation(facts) &&
        facts.scope === "unique" &&
        ["none", "other_process"].includes(facts.watch) &&
        facts.expiresAt === RENEWED &&
        listRecorded(facts).length > 0 &&
        facts.quorum === null &&
        !facts.hasLaterHold,
      (decision, facts) => stays(decision) && decideKey({ ...facts, isRevoke: true }).kind === "value",
    );
  });

  test("a watched key that is being renewed goes at the first try, and a constant if a trace shows that", () => {
    expectAlways(
      (facts) =>
        facts.request === "previewed" &&
        facts.expiresAt === RENEWED &&
        listRecorded(facts).join() === `${SEEN}` &&
        (facts.watch === "kept" || (facts.watch === "renewed" && facts.scope !== "constant")),
      (decision) => changes(decision, RENEWED),
    );
  });

  test("a write that tracking missed or cannot tell from a new hold keeps the key, unless a quorum was renewed", () => {
    expectAlways(
      (facts) =>
        isConfirmation(facts) &&
        facts.expiresAt === RENEWED &&
        listRecorded(facts).length > 0 &&
        !facts.quorum?.renewedTo.length &&
        (["unchanged", "rewritten"].includes(facts.watch) || (facts.watch === "renewed" && facts.scope === "constant")),
      stays,
    );
  });

  test("finishing changes exactly the unwritten keys with a recorded expiry, and has the node compare it", () => {
    expectAlways(
      ({ request, scope }) => request === "finish" && scope !== "engine",
      (decision, facts) => {
        const { record, expiresAt, watch, shown, hasLaterHold } = facts;
        const isRecorded =
          record.kind === "unread"
            ? isNear(expiresAt, record.earlier ? [EARLIER] : shown, record.earlier ? 20 : 1000)
            : isNear(expiresAt, listRecorded(facts), 1);
        if (!isRecorded || hasLaterHold || ["ended", "renewed", "rewritten"].includes(watch)) return stays(decision);
        return decision.kind === "expiry" && decision.expiries.join() === `${expiresAt}`;
      },
    );
  });

  test("finishing keeps an engine's token that was renewed since", () => {
    expectAlways(
      ({ request, scope, shown, expiresAt }) =>
        request === "finish" && scope === "engine" && shown[0] === SEEN && expiresAt !== null,
      (decision, { expiresAt }) => stays(decision) === (expiresAt as number) > SEEN + 1000,
    );
  });
});
