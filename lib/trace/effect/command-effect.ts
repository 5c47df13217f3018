// Infers the effect of one listed command from what it did to the model of the key.

import { hasEffect, isWrite } from "../parse/key-uses";
import { listValues, type SentCall } from "../parse/sent-call";
import { type Change, startsWithToken } from "./key-model";
import { compareHolders } from "./same-holder";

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

/** What the rules know of a command. `held` and `value` describe the key before it. */
type Command = Omit<InferredCommand, "effect">;

interface EffectRule {
  readonly name: string;
  readonly example: string;
  applies(command: Command): boolean;
  /** Null lists the command without an effect. */
  readonly effect: CommandEffect["kind"] | null;
}

/** The first rule that applies decides. In the examples, A and B are tokens. */
const EFFECT_RULES: readonly EffectRule[] = [
  {
    name: "a change that the model does not follow",
    example: "INCR key",
    applies: ({ use }) => hasEffect(use, "unknown", "count", "change"),
    effect: null,
  },
  {
    name: "a write before the key's state is known",
    example: "SET key A NX, after a command of unknown effect such as RESTORE",
    applies: ({ isStateKnown, steps, use }) => !isStateKnown && steps.length === 0 && use.effects.some(isWrite),
    effect: "unknown",
  },
  {
    name: "a read before the key's state is known",
    example: "GET key, after RESTORE",
    applies: ({ isStateKnown, steps }) => !isStateKnown && steps.length === 0,
    effect: null,
  },
  {
    name: "a condition that the trace cannot evaluate",
    example: "DELEX key IFEQ A, on a key whose value is unknown",
    applies: (command) =>
      hasUnprovenCondition(command) &&
      (findCondition(command) === true ||
        command.value === undefined ||
        hasStep(command, "deleted") ||
        hasStep(command, "renewed")),
    effect: "unknown",
  },
  {
    name: "a condition that names another value",
    example: "DELEX key IFEQ B, while A holds the key",
    applies: hasUnprovenCondition,
    effect: "mismatch",
  },
  {
    name: "a plain write over a hold",
    example: "SET key B, while A holds the key",
    applies: isOverwrite,
    effect: "overwrote",
  },
  {
    name: "a new hold",
    example: "SET key A NX PX 30000, without a key",
    applies: (command) => hasStep(command, "acquired"),
    effect: "acquired",
  },
  {
    name: "a deletion",
    example: "DEL key, while A holds it",
    applies: (command) => hasStep(command, "deleted"),
    effect: "deleted",
  },
  {
    name: "a refused attempt",
    example: "SET key B NX, while A holds the key",
    applies: (command) => hasStep(command, "refused"),
    effect: "refused",
  },
  {
    name: "a higher hold count",
    example: "Redisson's lock script runs HINCRBY key A 1, while A holds the key",
    applies: (command) => hasStep(command, "renewed") && (findEntries(command) ?? 0) > 0,
    effect: "reentered",
  },
  {
    name: "a lower hold count",
    example: "Redisson's unlock script runs HINCRBY key A -1, and A still holds the key",
    applies: (command) => hasStep(command, "renewed") && findEntries(command) !== undefined,
    effect: "released_entry",
  },
  {
    name: "the removal of a TTL",
    example: "PERSIST key",
    applies: ({ ttlChange }) => ttlChange === "removed",
    effect: "removed_ttl",
  },
  {
    name: "a shorter TTL",
    example: "PEXPIRE key 100, with 30s left",
    applies: ({ ttlChange }) => ttlChange === "shortened",
    effect: "shortened_ttl",
  },
  {
    name: "a renewal by the holder",
    example: "a script finds A in the key, and runs PEXPIRE key 30000",
    applies: (command) => hasStep(command, "renewed") && command.isByHolder,
    effect: "renewed",
  },
  {
    name: "any other new TTL",
    example: "EXPIRE key 30, sent separately after SETNX key A",
    applies: ({ ttlChange }) => ttlChange !== null,
    effect: "set_ttl",
  },
  {
    name: "a script that found another holder",
    example: "a release script is given B, and runs only GET key, while A holds it",
    applies: (command) => command.held !== undefined && isMismatch(command),
    effect: "mismatch",
  },
  {
    name: "a command that leaves the hold as it is",
    example: "GET key, while A holds it",
    applies: ({ held }) => held !== undefined,
    effect: null,
  },
  {
    name: "a write that creates the key without acquiring it",
    example: "SET key A, without a key",
    applies: ({ use }) => hasEffect(use, "write", "join"),
    effect: "created",
  },
  {
    name: "a change of a missing key",
    example: "DEL key or PEXPIRE key 30000, without a key",
    applies: (command) => command.isRelease || hasStep(command, "missed") || command.use.effects.some(isWrite),
    effect: "no_key",
  },
];

/** Null for a read, and for a command that the model does not know. */
export function inferEffect(command: Command): CommandEffect | null {
  const kind = EFFECT_RULES.find((rule) => rule.applies(command))?.effect ?? null;
  if (kind === "deleted" || kind === "overwrote" || kind === "mismatch") return { kind, value: command.value };
  return kind && { kind };
}

function hasStep({ steps }: Change, kind: Change["steps"][number]["kind"]): boolean {
  return steps.some((step) => step.kind === kind);
}

/** The value that the key must have for the command to act; true for a condition of another kind. */
function findCondition({ use }: Change): string | true | undefined {
  return use.effects.find(({ only }) => only !== undefined)?.only;
}

/** Whether the key exists, and is not known to meet the command's condition. */
function hasUnprovenCondition(change: Change): boolean {
  const condition = findCondition(change);
  return change.held !== undefined && condition !== undefined && condition !== change.value;
}

/** By how much the command changed the hold count of a reentrant lock. */
function findEntries({ use }: Change): number | undefined {
  return use.effects.find(({ entries }) => entries)?.entries;
}

/** The same token keeps the hold. Any other value, or a constant, may be another client's. */
function isOverwrite(change: Change): boolean {
  const { use, held, value } = change;
  const write = use.effects.find(({ kind }) => kind === "write" || kind === "update");
  if (held === undefined || write === undefined || use.script !== null || findCondition(change) !== undefined)
    return false;
  return value !== write.value || compareHolders(value, value) !== "same";
}

/** Whether a script read the holder, was given another one, and left the key as it was. */
function isMismatch({ use, value, steps, sent, isRelease }: Command): boolean {
  if (use.script === null || use.effects.some(isWrite) || !hasEffect(use, "compare")) return false;
  if (steps.some(({ kind }) => kind === "missed")) return true;
  const given = [...listValues(sent), ...use.script.tokens];
  if (value === undefined || given.includes(value) || !sent.inner.some(({ name }) => name === "GET")) return false;
  return isRelease ? given.length > 0 : use.script.tokens.length > 0 && !startsWithToken(value, use.script.tokens);
}
