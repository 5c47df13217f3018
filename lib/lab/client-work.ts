import { setTimeout as sleep } from "node:timers/promises";
import type { LabEvent } from "@/lib/contract";
import { type Lock, LockLostError, type RedlockEngine } from "@/lib/engine/core";
import { labVoteOf, type SentRequests } from "./client-nodes";
import { sendText } from "./raw-command";

const WRITE_WITHIN_MS = 2000;

/** A lock, and what a client needs to work under it. */
interface Job {
  readonly lock: Lock;
  /** The names of the client and of the lock in the record. */
  readonly own: { readonly client: string; readonly id: string };
  readonly engine: RedlockEngine;
  readonly requests: SentRequests;
  /** The clock of the run. */
  now(): number;
  report(event: LabEvent): void;
}

/** A write that is protected by a lock. */
export interface WriteTask {
  /** Port of the ledger. */
  readonly port: number;
  /** Whether the write contains the fencing token of the lock. */
  readonly isFenced: boolean;
  /** Time between the check of the lock and the write, milliseconds. */
  readonly workMs: number;
  /** Whether it checks the lock again just before the write. */
  readonly isCareful: boolean;
}

/** When the validity of a lock ends, on the clock on which it is `atMs` now; rounded down to microseconds. */
export function endOf(lock: Lock, atMs: number): number {
  return Math.floor(1000 * (atMs + lock.remaining())) / 1000;
}

/** Works in small steps under a lock that the engine extends, and stops when it is lost or released. */
export function work(job: Job, { ttlMs, stepMs }: { readonly ttlMs: number; readonly stepMs: number }): void {
  const { lock, own, engine, requests, now, report } = job;
  const { signal } = lock;
  let [steps, lastStepMs] = [0, now()];
  const step = (): void => {
    const startedMs = now();
    // Reads the clock instead of waiting for a timer, as a job should before each side effect.
    if (lock.remaining() === 0) return;
    steps += 1;
    lastStepMs = startedMs;
    setTimeout(step, stepMs);
  };
  step();
  signal.addEventListener("abort", () => {
    const text = signal.error instanceof LockLostError ? signal.error.message : "reason unknown";
    report({ kind: "lost", ...own, atMs: now(), text, steps, lastStepMs });
  });
  engine.keepAlive(lock, ttlMs, {
    onExtend: async (outcome) => {
      const [askedMs, atMs] = [requests.extendMs, now()];
      const untilMs = endOf(lock, atMs);
      const healing = outcome.kind === "extended" ? [...outcome.healing] : [];
      const votes = (await outcome.settled()).map(labVoteOf);
      report({ kind: "extended", ...own, askedMs, atMs, untilMs, outcome: outcome.kind, healing, votes });
    },
  });
}

/** Checks the lock, works for a while, and then writes, with or without another check. */
export async function write({ lock, own, now, report }: Job, task: WriteTask): Promise<string | null> {
  const { port, isFenced, workMs, isCareful } = task;
  const look = (): boolean => {
    const remainingMs = lock.remaining();
    report({ kind: "looked", ...own, atMs: now(), remainingMs });
    return remainingMs > 0;
  };
  if (!look()) return null;
  await sleep(workMs);
  if (isCareful && !look()) return null;
  const fence = isFenced ? lock.fencingToken : null;
  return sendText(port, `${own.client} ${fence ?? "-"}\r\n`, WRITE_WITHIN_MS);
}
