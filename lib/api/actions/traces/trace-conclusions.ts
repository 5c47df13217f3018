// Words the mistakes that a trace found. Viewers read these texts, so they have no address.

import { countOf, formatDuration, type StoredConclusion } from "@/lib/contract";
import { WRITTEN_ONCE } from "@/lib/locks";
import { type Mistake, type TracedKey, toKeySample } from "@/lib/masters";
import { confirmKey, type Layouts } from "@/lib/masters/layouts";

const DELETERS = {
  expired: "a client whose own TTL had run out",
  refused: "a client that had just been refused (or by its holder, through a pool)",
  other: "a client that did not hold it",
};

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
        ends: mistake.moments.map((at) => Math.round(from + at)),
      }),
    }));
}

/** The earlier conclusions about a key that this trace had the chance to repeat, and did not. */
export function markOutdated(earlier: readonly StoredConclusion[], key: TracedKey): StoredConclusion[] {
  const { resource, steps, mistakes, hasPlainDelete, lateHolders, expiries, isUncertain } = key;
  const hasWholeHold = ["acquired", "deleted"].every((kind) => steps.some((step) => step.kind === kind));
  if (!hasWholeHold || lateHolders > 0 || expiries > 0 || isUncertain) return [];
  const open = [...mistakes.map(({ kind }) => kind), ...(hasPlainDelete ? ["unchecked_delete"] : [])];
  return earlier.flatMap((each) =>
    each.isOutdated || open.includes(each.kind) ? [] : { ...each, resource, isOutdated: true },
  );
}

function describeMistake(mistake: Mistake, duration: string): string {
  switch (mistake.kind) {
    case "unchecked_delete":
      return `The lock was deleted without comparing the token (at least ${countOf(mistake.count, "time")} in ${duration}), apparently by ${DELETERS[mistake.after]}, so two clients could work at once. ${mistake.after === "expired" ? "Renew the lock or raise its TTL" : "Release only after a successful acquire"}, and delete the key only if it still has your own unique token, in one script.`;
    case "separate_expire":
      return `The TTL was set in a second step (${countOf(mistake.count, "time")} in ${duration}), so a crash in between leaves a lock that never expires, and a client that sets it after a refusal keeps the lock alive. Set both at once, with SET key token NX PX milliseconds.`;
    case "saturated":
      return `The lock is saturated: ${countOf(mistake.holds, "hold")} took ${Math.round(100 * mistake.busyShare)}% of ${duration}, and ${countOf(mistake.refusals, "attempt")} were refused. Do less work under the lock, split it into several names, or queue the work.`;
    case "data_key":
      return `This key is data, by its content: it holds ${mistake.content}, which is not what the refused clients would write. Give the lock another name, unless the key is meant to refuse a repeated request, and do not delete it.`;
  }
}
