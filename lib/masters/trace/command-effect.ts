// Infers the effect of one listed command from what it did to the model of the key.

import { type Change, startsWithToken } from "./key-model";
import { hasEffect, isWrite } from "./key-uses";
import { compareHolders } from "./same-holder";
import { listValues, type SentCall } from "./sent-call";

export interface CommandEffect {
  /**
   * - created, overwrote: a write found no key, or replaced its value
   * - reentered, released_entry: the holder raised its hold count, or lowered it and still holds the lock
   * - mismatch: the command compared the key's value with another one, and changed nothing
   * - no_key: it would have changed the key, but there was none
   * - invalid: Redis rejects its arguments, so it changed nothing
   * - unknown: its result depends on something that the trace did not see
   */
  readonly kind:
    | "acquired"
    | "refused"
    | "renewed"
    | "reentered"
    | "released_entry"
    | "deleted"
    | "created"
    | "overwrote"
    | "set_ttl"
    | "removed_ttl"
    | "shortened_ttl"
    | "mismatch"
    | "no_key"
    | "invalid"
    | "unknown";
  /** With `deleted`, `overwrote` and `mismatch`: the key's value before the command, if known. It is secret. */
  readonly value?: string | undefined;
}

/** One command with all that is inferred about it. */
export interface InferredCommand extends Change {
  readonly sent: SentCall;
  /** It is a deletion with `IFEQ`, or a script that is known to delete. */
  readonly isRelease: boolean;
  readonly effect: CommandEffect | null;
}

/** Null for a read, and for a command that the model does not know. */
export function inferEffect(change: Change, sent: SentCall, isRelease: boolean): CommandEffect | null {
  const { use, held, value, steps, isStateKnown, ttlChange } = change;
  const hasStep = (kind: string): boolean => steps.some((step) => step.kind === kind);
  const only = use.effects.find((effect) => effect.only !== undefined)?.only;
  const write = use.effects.find(({ kind }) => kind === "write" || kind === "update");
  if (hasEffect(use, "unknown", "count", "change")) return null;
  if (!isStateKnown && steps.length === 0) return use.effects.some(isWrite) ? { kind: "unknown" } : null;
  if (held && only !== undefined && only !== value)
    return only === true || value === undefined || hasStep("deleted") || hasStep("renewed")
      ? { kind: "unknown" }
      : { kind: "mismatch", value };
  const isPlainWrite = held !== undefined && write !== undefined && only === undefined && use.script === null;
  // The same token keeps the hold. Any other value, or a constant, may be another client's.
  if (isPlainWrite && (value !== write.value || compareHolders(value, value) !== "same"))
    return { kind: "overwrote", value };
  if (hasStep("acquired")) return { kind: "acquired" };
  if (hasStep("deleted")) return { kind: "deleted", value };
  if (hasStep("refused")) return { kind: "refused" };
  const entries = use.effects.find((effect) => effect.entries)?.entries;
  if (entries !== undefined && hasStep("renewed")) return { kind: entries > 0 ? "reentered" : "released_entry" };
  if (ttlChange === "removed" || ttlChange === "shortened") return { kind: `${ttlChange}_ttl` };
  if (hasStep("renewed") && change.isByHolder) return { kind: "renewed" };
  if (ttlChange !== null) return { kind: "set_ttl" };
  if (held) return isMismatch(change, sent, isRelease) ? { kind: "mismatch", value } : null;
  if (hasEffect(use, "write", "join")) return { kind: "created" };
  return isRelease || hasStep("missed") || use.effects.some(isWrite) ? { kind: "no_key" } : null;
}

/** Whether a script read the holder, was given another one, and left the key as it was. */
function isMismatch({ use, value, steps }: Change, sent: SentCall, isRelease: boolean): boolean {
  if (use.script === null || use.effects.some(isWrite) || !hasEffect(use, "compare")) return false;
  if (steps.some(({ kind }) => kind === "missed")) return true;
  const given = [...listValues(sent), ...use.script.tokens];
  if (value === undefined || given.includes(value) || !sent.inner.some(({ name }) => name === "GET")) return false;
  return isRelease ? given.length > 0 : use.script.tokens.length > 0 && !startsWithToken(value, use.script.tokens);
}
