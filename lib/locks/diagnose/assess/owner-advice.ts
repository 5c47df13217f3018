// Advice that follows from what the owner of a lock, or its waiters, were seen to send.

import type { Deadlock } from "../waits/wait-graph";
import { type LockFacts, wasTraced } from "./facts";
import {
  describeSearch,
  describeThreadDump,
  describeWorkRemoval,
  listHolderSteps,
  listWorkSteps,
  THREAD_DUMP,
  toSearch,
} from "./holder-steps";
import { investigate, type Plan } from "./plan";

const THREADS_NAMED_MAX = 4;

export const ONE_OR_MANY_HOLDS = "This is one long hold, or many in a row.";

export function nameDeadlocked({ clients, threads }: Deadlock): string {
  if (threads.length === 0) return `${clients} clients`;
  const labels = threads.slice(0, THREADS_NAMED_MAX).map(({ label }) => label);
  return `${threads.length} threads (${labels.join("; ")}${threads.length > labels.length ? "; …" : ""})`;
}

export function describeDeadlockDoubt({ threads }: Deadlock): string {
  return threads.length === 0
    ? "Unrelated tasks in these processes would look the same."
    : "A tryLock with a longer timeout would look the same.";
}

export function adviseOnDeadlock(facts: LockFacts): Plan {
  const { threads = [] } = facts.deadlock ?? {};
  if (threads.length === 0)
    return investigate("Possible deadlock that a release request cannot end.", ...listHolderSteps(facts));
  const named = threads
    .slice(0, THREADS_NAMED_MAX)
    .map(({ label, host }) => (facts.showsAddresses ? `${label} on ${host}` : label));
  return investigate(
    "Possible deadlock between threads, whose watchdog keeps their locks from expiring.",
    toSearch(
      `Check with ${THREAD_DUMP} that these threads wait in lock(), and not in a tryLock(), which gives up by itself: ${named.join("; ")}.`,
    ),
    {
      check: "thread dumps show that all deadlocked threads wait in lock()",
      action: "restart one of the processes, and no other",
      note: "The deadlock is shown until its locks expire, and the other threads then continue.",
    },
    { ...describeWorkRemoval(facts), buttons: [] },
    "To prevent it, take these locks in the same order everywhere.",
  );
}

/**
 * Advice for an overdue lock whose key is written by something other than plain renewals: nested acquires, refused
 * clients that extend the TTL, or possibly new holds with the same value. Null if none of these applies.
 */
export function adviseOnTraffic(facts: LockFacts): Plan | null {
  if (facts.countChangedAt !== undefined)
    return investigate(
      "This is a long outer hold with nested calls, or a missing unlock(): both send the same commands.",
      describeSearch(facts),
      toSearch(
        `${describeThreadDump(facts)} If it is inside the locked code and makes progress, leave it alone.`.trim(),
      ),
      {
        check: "repeated dumps show the holder's thread outside the locked code, or its logs show no progress",
        isStrict: true,
        action: "stop the process",
        note: "The lock then expires.",
      },
      { ...describeWorkRemoval(facts), buttons: [] },
    );
  if (facts.refusals?.extendsTtl)
    return investigate(
      "The clients that are refused keep extending the TTL, so the lock will not expire while they try.",
      ...listHolderSteps(facts),
      "Unless each attempt is meant to extend it, acquire with one command, SET with NX and PX, in place of SETNX and EXPIRE.",
    );
  if (facts.hold.maybeRetakenAt === undefined) return null;
  if (wasTraced(facts) || facts.connection !== undefined || facts.hold.hasChangedValue)
    return investigate(ONE_OR_MANY_HOLDS, ...listHolderSteps(facts));
  return investigate(
    `${ONE_OR_MANY_HOLDS} Only a trace tells a renewal from a release and a new acquire.`,
    { text: "Trace the lock (admin role), or turn on Identify holders.", buttons: ["trace"] },
    // The work may be another one each time, so no removal is offered before the trace.
    ...listWorkSteps(facts).map((step) => ({ ...step, buttons: [] })),
  );
}
