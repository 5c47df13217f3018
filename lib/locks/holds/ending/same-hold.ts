// Decides whether a key that has the same value as before was renewed, or released and taken again. The answer depends
// on the key's *fate*, which is what was observed between the two readings, and on the value's *scope*, which is how
// likely a later hold is to repeat the value. The scopes range from `engine`, a token that is new for each acquire,
// through `unique`, `random` and `reusable`, such as a process ID, to `constant`, such as `1`.

import type { KeyFate } from "../../observe/mirror/continuity";
import type { ValueScope } from "../../recognize/value-scope";

/**
 * Whether the key is probably still in the same hold, which is enough to continue a recorded hold.
 *
 * @param fate `kept`: a trace shows that the hold went on. `renewed`: the key was read with the same value after each
 * write. `rewritten`: it may have been gone between writes. `gap`: writes may have been missed.
 */
export function isProbablySameHold(fate: KeyFate, scope: ValueScope): boolean {
  switch (fate) {
    case "ended":
      return false;
    // `renewed` is no proof: tracking can report a release and an acquire as one write, which busy clients of a
    // constant value often cause.
    case "kept":
    case "unchanged":
    case "renewed":
      return true;
    case "rewritten":
      return scope === "engine" || scope === "unique";
    case "gap":
      return scope === "engine" || scope === "unique" || scope === "random";
  }
}
