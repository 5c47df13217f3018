// Decides whether a key that has the same value as before was renewed, or released and taken again. The answer depends
// on the key's *fate*, which is what was observed between the two readings, and on the value's *scope*, which is how
// likely a later hold is to repeat the value. The scopes range from `engine`, a token that is new for each acquire,
// through `unique`, `random` and `reusable`, such as a process ID, to `constant`, such as `1`.

import type { KeyFate } from "../../observe/mirror/continuity";
import type { ValueScope } from "../../recognize/value-scope";

/**
 * Whether the key is still in the same hold. `probably` is enough to continue a recorded hold. `decideKey`, which
 * guards the removal of a lock, takes only `yes` as evidence.
 */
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

/**
 * @param fate `kept`: a trace shows that the hold went on. `renewed`: the key was read with the same value after each
 * write. `rewritten`: it may have been gone between writes. `gap`: writes may have been missed.
 * @param hasTtl only a key with a TTL needs renewals, so a write to any other key is weaker evidence
 */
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
      return WITHOUT_OBSERVATION[scope];
    default:
      return fate satisfies never;
  }
}

export function isProbablySameHold(fate: KeyFate, scope: ValueScope): boolean {
  const answer = judgeSameHold(fate, scope);
  return answer === "yes" || answer === "probably";
}
