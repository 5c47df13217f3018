// The conclusions of a trace: the findings that are stored with the lock, and that later traces can outdate.

import type { LockState, StoredConclusion } from "@/lib/contract";
import { WRITTEN_ONCE } from "@/lib/locks";
import { type TracedKey, toKeySample } from "@/lib/masters";
import { confirmKey, hasLockWord, type Layouts } from "@/lib/masters/layouts";
import { type Finding, listConclusions } from "@/lib/trace";

/** With one of these findings, a trace has not seen the lock used correctly. */
const UNCLEAN = ["late_holder", "expired", "outlasts_ttl"];
/** The most deletions whose times the audit log stores with a conclusion. */
const ENDS_MAX = 50;

/** Plain writes are a way to acquire only on a lock. Any other key may be data that several clients update. */
export function interpretKey(key: TracedKey, lock: LockState | undefined, layouts: Layouts): TracedKey {
  const { resource, reading } = key;
  const recognition = reading && (layouts.identify(toKeySample(reading))?.recognition ?? null);
  const mayBeData = confirmKey(resource, { recognition, valueKind: "other" }) === null && !WRITTEN_ONCE.test(resource);
  const mistakes = key.mistakes.filter(({ kind }) => kind !== "data_key" || mayBeData);
  if (isLock(resource, lock)) return { ...key, mistakes, commands: interpretRows(key.commands, resource, lock) };
  const isOnlyWritten = !key.steps.some(isAcquire) && key.hasOverwrites;
  return {
    ...key,
    mistakes: mistakes.filter(
      ({ kind }) => kind !== "unconditional_write" && !(kind === "unchecked_delete" && isOnlyWritten),
    ),
    hasOverwrites: false,
  };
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
  { resource, mistakes }: TracedKey,
  found: readonly Finding[],
  from: number,
  durationMs: number,
): StoredConclusion[] {
  const moments = mistakes.flatMap((each) => (each.kind === "unchecked_delete" ? each.moments : []));
  return listConclusions(found).map((conclusion) => ({
    ...{ ...conclusion, resource, from, at: from + durationMs },
    ...(conclusion.kind === "unchecked_delete" && {
      ends: moments.slice(-ENDS_MAX).map((at) => Math.round(from + at)),
    }),
  }));
}

/** The earlier conclusions about a key that this trace had the chance to repeat, and did not. */
export function markOutdated(
  earlier: readonly StoredConclusion[],
  key: TracedKey,
  found: readonly Finding[],
): StoredConclusion[] {
  const { resource, steps, commands, plainDeleter, isUncertain } = key;
  const hasWholeHold = ["acquired", "deleted"].every((kind) => steps.some((step) => step.kind === kind));
  const open = found.map(({ kind }) => kind);
  if (!hasWholeHold || isUncertain || open.some((kind) => UNCLEAN.includes(kind))) return [];
  if (plainDeleter !== null) open.push("unchecked_delete");
  // A trace of all keys has no commands, and so cannot find these.
  if (commands.length === 0) open.push("unconditional_write", "mismatched_release");
  if (key.hasOverwrites) open.push("unconditional_write");
  return earlier.flatMap((each) =>
    each.isOutdated || open.includes(each.kind) ? [] : { ...each, resource, isOutdated: true },
  );
}
