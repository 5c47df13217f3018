// A hold is *resumed* when a reading finds it again after it was not observed, as after an outage or a restart of the
// console.

import type { ClientStatus, HoldRecord } from "@/lib/contract";

/** The age up to which a stored hold describes the present. A hold that lasts is stored once a minute. */
export const FRESH_MS = 90_000;
/** A waiter that was not seen for this long has left. Waiters are sampled once a second. */
export const WAIT_GAP_MS = 2500;

/**
 * The problems that a hold had when it was last observed, by another process or before an outage. They let durations
 * continue after the hold is resumed, but only if a new reading shows the same problem. Times are monotonic
 * milliseconds.
 */
export interface ResumedProblems {
  readonly resumedAt: number;
  readonly absence: { readonly status: ClientStatus; readonly since: number } | null;
  readonly waitingSince: number | null;
  /** It was rated critical, as a stuck lock or as a key without a TTL that was held long. */
  readonly wasCritical: boolean;
  /** A second token was in use on other masters. */
  readonly hadRival: boolean;
}

/**
 * The problems that a hold had when it was last observed; null if that was too long ago.
 *
 * @param hold the record before the hold is resumed
 */
export function recallProblems(hold: HoldRecord, now: number): ResumedProblems | null {
  if (now - hold.seenAt > FRESH_MS) return null;
  const waits = hold.waits.filter(({ until }) => hold.seenAt - until <= WAIT_GAP_MS);
  const last = hold.conditions.at(-1);
  return {
    resumedAt: now,
    wasCritical:
      (last?.status === "stuck" || (last?.status === "no_expiry" && last.evidence.includes("held_long"))) &&
      last.severity === "critical" &&
      (last.until ?? now) >= hold.seenAt,
    hadRival: last?.evidence.includes("two_holders") === true && (last.until ?? now) >= hold.seenAt,
    absence: findAbsence(hold, "disconnected") ?? findAbsence(hold, "unresponsive"),
    waitingSince: waits.length === 0 ? null : Math.min(...waits.map(({ from }) => from)),
  };
}

function findAbsence(
  { conditions, seenAt }: HoldRecord,
  status: "disconnected" | "unresponsive",
): ResumedProblems["absence"] {
  let since: number | null = null;
  for (const { evidence, from, until } of conditions.toReversed()) {
    if (!evidence.includes(`holder_${status}`) || (until ?? seenAt) < (since ?? seenAt)) break;
    since = from;
  }
  return since === null ? null : { status, since };
}
