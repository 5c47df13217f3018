// Decides whether a key that has the same value as before was renewed, or released and taken again.

import type { KeyFate } from "../observe/mirror/continuity";
import type { ValueScope } from "../recognize/value-scope";

/** Whether the key is still in the same hold. The record accepts `probably`. For `decideHold`, which guards a removal, only `yes` is evidence. */
export type SameHold = "yes" | "probably" | "unknown" | "probably_not" | "no";

type ByScope = Readonly<Record<ValueScope, SameHold>>;

/**
 * The answers after one reported write. Tracking can report a release and an acquire as one write, which busy clients
 * of a constant value often cause.
 */
const AFTER_ONE_WRITE: ByScope = { engine: "yes", unique: "yes", random: "yes", reusable: "yes", constant: "probably" };

const AFTER_SEVERAL_WRITES: ByScope = {
  engine: "yes",
  unique: "probably",
  random: "probably_not",
  reusable: "probably_not",
  constant: "probably_not",
};

const WITHOUT_OBSERVATION: ByScope = {
  engine: "yes",
  unique: "probably",
  random: "probably",
  reusable: "unknown",
  constant: "unknown",
};

/** @param fate what was observed of the key in between @param hasTtl a key without one needs no renewal, so a write is not taken for one */
export function judgeSameHold(fate: KeyFate, scope: ValueScope, hasTtl: boolean = true): SameHold {
  switch (fate) {
    case "ended":
      return "no";
    case "kept":
    case "unchanged":
      return "yes";
    case "renewed":
      return hasTtl || scope === "engine" ? AFTER_ONE_WRITE[scope] : "probably";
    case "rewritten":
      return AFTER_SEVERAL_WRITES[scope];
    case "gap":
    case "unwatched":
      return WITHOUT_OBSERVATION[scope];
    default:
      return fate satisfies never;
  }
}

export function isProbablySameHold(fate: KeyFate, scope: ValueScope): boolean {
  const answer = judgeSameHold(fate, scope);
  return answer === "yes" || answer === "probably";
}
