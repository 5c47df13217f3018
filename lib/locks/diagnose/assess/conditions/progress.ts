// The condition of a holder that has stopped reporting progress.

import { formatDuration } from "@/lib/contract";
import type { LockFacts } from "../facts";
import { listHolderSteps } from "../holder-steps";
import { investigate } from "../plan";
import { findDecidingProgress, findProgressLimitMs, PROGRESSING_MS } from "../progress";
import type { ConditionRow } from "./row";
import { detectHeldFor, rateStuck } from "./stuck";

const STUCK_MS = 5 * 60_000;
/** While a newer reading of the report is awaited, the lock is assessed again at this interval. */
const RECHECK_MS = 1000;

export const NO_PROGRESS: ConditionRow = {
  kind: "no_progress",
  summary: `The holder has [reported progress](stuck-locks.md#report-progress), but not in the last ${formatDuration(PROGRESSING_MS)}, nor in three times this hold's longest gap. This is critical after ${formatDuration(STUCK_MS)}.`,
  detect: (facts) => detectSilence(facts, 0),
  worsensIn: detectStuck,
  explainedBy: ["outage", "manual"],
  rating: (facts, found) =>
    detectStuck(facts) === true ? rateStuck(facts, found) : { status: "suspect", severity: "warning" },
  issue: "stuck",
  evidence({ progress, now }) {
    if (progress === undefined) return null;
    const limitMs = Math.round(findProgressLimitMs(progress));
    const text = `No progress for over ${formatDuration(limitMs)}.`;
    return { kind: "no_progress", text, numbers: { forMs: Math.round(now - progress.at), limitMs } };
  },
  advice: (facts) => ({
    fact: "The holder has stopped reporting progress.",
    ...investigate("Its work may hang, have ended, or be in one long step.", ...listHolderSteps(facts)),
  }),
};

/** Whether a reading has shown no report for `leastMs` and the hold's own limit, or in how many milliseconds it may. */
function detectSilence(facts: LockFacts, leastMs: number): boolean | number {
  const progress = findDecidingProgress(facts);
  if (progress === undefined) return false;
  const dueAt = progress.at + Math.max(leastMs, findProgressLimitMs(progress));
  return progress.readAt >= dueAt || Math.max(RECHECK_MS, dueAt - facts.now);
}

/** A report that may be an earlier holder's gives only a warning, and so does any within a rule's hold time. */
function detectStuck(facts: LockFacts): boolean | number {
  const { progress, hold } = facts;
  const isOverdue = hold.expected === undefined || detectHeldFor(facts, hold.expected.holdMs);
  return progress?.isOwn === true && (isOverdue === true ? detectSilence(facts, STUCK_MS) : isOverdue);
}
