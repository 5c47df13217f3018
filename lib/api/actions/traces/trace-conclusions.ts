// The conclusions of a trace: the findings that are stored with the lock, and that later traces can outdate.

import type { LockState, StoredConclusion } from "@/lib/contract";
import { WRITTEN_ONCE } from "@/lib/locks";
import { type TracedKey, toKeySample } from "@/lib/masters";
import { confirmKey, hasLockWord, type Layouts } from "@/lib/masters/layouts";
import { disproves, type Finding, listConclusions, type TraceFacts } from "@/lib/trace";

/** The most deletions whose times the audit log stores with a conclusion. */
const ENDS_MAX = 50;

/** Plain writes are a way to acquire only on a lock. Any other key may be data that several clients update. */
export function interpretKey(key: TracedKey, lock: LockState | undefined, layouts: Layouts): TracedKey {
  const { resource, reading } = key;
  const recognition = reading && (layouts.identify(toKeySample(reading))?.recognition ?? null);
  const mayBeData = confirmKey(resource, { recognition, valueKind: "other" }) === null && !WRITTEN_ONCE.test(resource);
  const mistakes = key.mistakes.filter(({ kind }) => kind !== "data_key" || mayBeData);
  return { ...key, mistakes, commands: interpretRows(key.commands, resource, lock) };
}

export function interpretRows(
  rows: TracedKey["commands"],
  resource: string,
  lock: LockState | undefined,
): TracedKey["commands"] {
  if (!isLock(resource, lock)) return rows;
  return rows.map((row) => (row.effect?.kind === "created" ? { ...row, effect: { kind: "acquired" as const } } : row));
}

export function isLock(resource: string, lock: LockState | undefined): boolean {
  return lock?.certainty === "confirmed" || hasLockWord(resource);
}

/** @param from the start of the trace, Unix time in milliseconds */
export function conclude(
  resource: string,
  found: readonly Finding[],
  from: number,
  durationMs: number,
): StoredConclusion[] {
  return listConclusions(found).map(({ kind, text, moments }) => ({
    ...{ kind, text, resource, from, at: from + durationMs },
    ...(kind === "unchecked_delete" && { ends: moments.slice(-ENDS_MAX).map((at) => Math.round(from + at)) }),
  }));
}

/** The earlier conclusions about a key that this trace had the chance to repeat, and did not. */
export function markOutdated(
  earlier: readonly StoredConclusion[],
  {
    resource,
    facts,
    found,
  }: { readonly resource: string; readonly facts: TraceFacts; readonly found: readonly Finding[] },
): StoredConclusion[] {
  const disproved = earlier.filter(({ kind, isOutdated }) => !isOutdated && disproves(facts, found, kind));
  return disproved.map((each) => ({ ...each, resource, isOutdated: true }));
}
