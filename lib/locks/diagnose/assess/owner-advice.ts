// Advice that follows from what the owner of a lock, or its waiters, were seen to send.

import type { Deadlock } from "../waits/wait-graph";
import { type LockFacts, wasTraced } from "./facts";
import { describeSearch, describeThreadDump, listHolderSteps, THREAD_DUMP } from "./holder-steps";
import { investigate, type SafeAdvice } from "./phrases";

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

export function adviseOnDeadlock(facts: LockFacts): SafeAdvice {
  const { threads = [] } = facts.deadlock ?? {};
  if (threads.length === 0)
    return investigate("Possible deadlock that a release request cannot end.", ...listHolderSteps(facts));
  const named = threads
    .slice(0, THREADS_NAMED_MAX)
    .map(({ label, host }) => (facts.showsAddresses ? `${label} on ${host}` : label));
  return investigate(
    "Possible deadlock between threads, whose watchdog keeps their locks from expiring.",
    `Check with ${THREAD_DUMP} that these threads wait in lock(), and not in a tryLock(), which gives up by itself: ${named.join("; ")}.`,
    {
      check: "If they all do",
      action:
        "restart one of the processes, and no other. The deadlock is shown until its locks expire, and the other threads then continue.",
    },
    "To prevent it, take these locks in the same order everywhere.",
  );
}

/**
 * Advice for an overdue lock whose key is written by something other than plain renewals: nested acquires, refused
 * clients that extend the TTL, or possibly new holds with the same value. Null if none of these applies.
 */
export function adviseOnTraffic(facts: LockFacts): SafeAdvice | null {
  if (facts.countChangedAt !== undefined)
    return investigate(
      "This is a long outer hold with nested calls, or a missing unlock(): both send the same commands.",
      describeSearch(facts),
      `${describeThreadDump(facts)} If it is inside the locked code and makes progress, leave it alone.`.trim(),
      {
        check: "Only if repeated dumps show its thread outside the locked code, or its logs show no progress",
        action: "stop the process. The lock then expires.",
      },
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
    {
      check: "If nobody releases it and its holder makes no progress",
      action: "stop its process: the lock then expires.",
    },
  );
}
