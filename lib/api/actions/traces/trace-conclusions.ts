// Words the mistakes that a trace found. Viewers read these texts, so they have no address, client name or letter.

import { countOf, formatDuration, type LockState, type StoredConclusion } from "@/lib/contract";
import { WRITTEN_ONCE } from "@/lib/locks";
import { type TracedKey, toKeySample } from "@/lib/masters";
import { confirmKey, hasLockWord, type Layouts } from "@/lib/masters/layouts";
import type { Mistake } from "@/lib/trace/effect";

const LONGER_TTL = "Renew the lock or raise its TTL";
const ONLY_AFTER_ACQUIRE = "Release only after a successful acquire";
const DELETERS = {
  expired: { who: "a client whose own TTL had run out", fix: LONGER_TTL },
  refused: { who: "a client that had just been refused (or by its holder, through a pool)", fix: ONLY_AFTER_ACQUIRE },
  other: {
    who: "a client that did not hold it",
    fix: `If that client clears a cache by pattern, give the lock a name outside that pattern. ${ONLY_AFTER_ACQUIRE}`,
  },
  mutual: { who: "clients that delete each other's holds", fix: "Check that the TTL covers the work" },
  overwritten: { who: "a client whose value had been overwritten", fix: "First make every client acquire with NX" },
};
/** The most deletions whose times the audit log stores with a conclusion. */
const ENDS_MAX = 50;

/** Plain writes are a way to acquire only on a lock. Any other key may be data that several clients update. */
export function interpretWrites(key: TracedKey, lock: LockState | undefined): TracedKey {
  if (!isLock(key.resource, lock)) {
    const mistakes = key.mistakes.filter(
      (each) =>
        each.kind !== "unconditional_write" &&
        !(each.kind === "unchecked_delete" && !key.steps.some(isAcquire) && key.hasOverwrites),
    );
    return { ...key, mistakes, hasOverwrites: false };
  }
  return { ...key, commands: interpretRows(key.commands, key.resource, lock) };
}

export function interpretRows(
  rows: TracedKey["commands"],
  resource: string,
  lock: LockState | undefined,
): TracedKey["commands"] {
  if (!isLock(resource, lock)) return rows;
  return rows.map((row) => (row.effect?.kind === "created" ? { ...row, effect: { kind: "acquired" as const } } : row));
}

function isLock(resource: string, lock: LockState | undefined): boolean {
  return lock?.certainty === "confirmed" || hasLockWord(resource);
}

function isAcquire({ kind }: TracedKey["steps"][number]): boolean {
  return kind === "acquired";
}

/** @param from the start of the trace, Unix time in milliseconds */
export function conclude(
  { resource, reading, mistakes }: TracedKey,
  from: number,
  durationMs: number,
  layouts: Layouts,
): StoredConclusion[] {
  const recognition = reading && (layouts.identify(toKeySample(reading))?.recognition ?? null);
  const isLibraryLock = confirmKey(resource, { recognition, valueKind: "other" }) !== null;
  return mistakes
    .filter(({ kind }) => kind !== "data_key" || !(isLibraryLock || WRITTEN_ONCE.test(resource)))
    .map((mistake) => ({
      resource,
      kind: mistake.kind,
      text: describeMistake(mistake, formatDuration(durationMs)),
      from,
      at: from + durationMs,
      ...(mistake.kind === "unchecked_delete" && {
        ends: mistake.moments.slice(-ENDS_MAX).map((at) => Math.round(from + at)),
      }),
    }));
}

/** The earlier conclusions about a key that this trace had the chance to repeat, and did not. */
export function markOutdated(earlier: readonly StoredConclusion[], key: TracedKey): StoredConclusion[] {
  const { resource, steps, mistakes, commands, plainDeleter, lateHolders, expiries, isUncertain } = key;
  const hasWholeHold = ["acquired", "deleted"].every((kind) => steps.some((step) => step.kind === kind));
  if (!hasWholeHold || lateHolders > 0 || expiries > 0 || isUncertain) return [];
  const open = mistakes.map(({ kind }) => kind);
  if (plainDeleter !== null) open.push("unchecked_delete");
  // A trace of all keys has no commands, and so cannot find these.
  if (commands.length === 0) open.push("unconditional_write", "mismatched_release");
  if (key.hasOverwrites) open.push("unconditional_write");
  return earlier.flatMap((each) =>
    each.isOutdated || open.includes(each.kind) ? [] : { ...each, resource, isOutdated: true },
  );
}

function describeMistake(mistake: Mistake, duration: string): string {
  switch (mistake.kind) {
    case "unconditional_write":
      return "Two clients wrote this key without NX, one over the other's value, so both could work at once. Acquire with SET key token NX PX milliseconds.";
    case "mismatched_release":
      return "The release does not match: the holder sent another value than it had acquired with, so the lock stays until it expires. Compare the two values, including any quotes that a serializer adds.";
    case "unchecked_delete":
      return `The lock was deleted without comparing the token (at least ${countOf(mistake.count, "time")} in ${duration}), apparently by ${DELETERS[mistake.after].who}, so two clients could work at once. ${DELETERS[mistake.after].fix}, and delete the key only if it still has your own unique token, in one script.`;
    case "separate_expire":
      return `The TTL was set in a second step (${countOf(mistake.count, "time")} in ${duration}), so a crash in between leaves a lock that never expires, and a client that sets it after a refusal keeps the lock alive. Set both at once, with SET key token NX PX milliseconds.`;
    case "saturated":
      return `The lock is saturated: ${countOf(mistake.holds, "hold")} took ${Math.round(100 * mistake.busyShare)}% of ${duration}, and ${countOf(mistake.refusals, "attempt")} were refused. Do less work under the lock, split it into several names, or queue the work.`;
    case "data_key":
      return `This key is data, by its content: it holds ${mistake.content}, which is not what the refused clients would write. Give the lock another name, unless the key is meant to refuse a repeated request, and do not delete it.`;
  }
}
