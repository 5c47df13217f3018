import { type Clock, sleep } from "@/lib/engine/core";

/** The longest pause between two runs for concurrent callers. */
const PAUSE_MS = 500;
/** Rate limit: each run uses up a time budget of this many times its duration, and at least `PAUSE_MS`. */
const CHARGE_FACTOR = 10;
/** The size of that budget, which refills as time passes. Runs follow without a pause until it is used up. */
const BURST_MS = 10_000;
/** Once this many different requests are known, those without a waiting caller are forgotten. */
const KEYS_MAX = 500;

/**
 * Wraps `work` so that its runs never overlap and concurrent calls share one. Each call gets a run that begins after
 * the call, so a caller sees its own earlier action.
 *
 * @param wait awaited before each run. All calls made until it resolves share that run.
 */
export function shareRuns<Result>(work: () => Promise<Result>, wait?: () => Promise<void>): () => Promise<Result> {
  let running: Promise<Result> | null = null;
  let next: Promise<Result> | null = null;
  const begin = (): Promise<Result> => {
    next = null;
    running = work().finally(() => {
      running = null;
    });
    return running;
  };
  const beginInTurn = (): Promise<Result> => wait?.().then(begin) ?? begin();
  return () => {
    next ??= running?.then(beginInTurn, beginInTurn) ?? wait?.().then(begin) ?? null;
    return next ?? begin();
  };
}

interface Job {
  /** The work of each caller that has no result yet, oldest first. */
  readonly calls: (() => Promise<unknown>)[];
  readonly join: () => Promise<unknown>;
}

/** Shares runs between the viewers that want the same result. Concurrent callers get two runs a second after a burst; a lone caller never waits. */
export class SharedWork {
  readonly #clock: Clock;
  readonly #jobs = new Map<string, Job>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /**
   * @param request everything that the result depends on, including the caller's permissions. No caller may change the result.
   * @param everyMs a fixed pause between the runs, for streams
   */
  run<Result>(request: readonly unknown[], work: () => Promise<Result>, everyMs?: number): Promise<Result> {
    const key = JSON.stringify([request, everyMs]);
    const job = this.#jobs.get(key) ?? this.#addJob(key, everyMs);
    job.calls.push(work);
    return job.join() as Promise<Result>;
  }

  #addJob(key: string, everyMs: number | undefined): Job {
    const clock = this.#clock;
    const calls: Job["calls"] = [];
    let chargedUntil = Number.NEGATIVE_INFINITY;
    let nextAt = Number.NEGATIVE_INFINITY;
    const run = async (): Promise<unknown> => {
      const [startedAt, answered] = [clock.now(), calls.length];
      try {
        return await calls[0]?.();
      } finally {
        const now = clock.now();
        const chargeMs = Math.max(PAUSE_MS, CHARGE_FACTOR * (now - startedAt));
        chargedUntil = Math.min(Math.max(chargedUntil, now) + chargeMs, now + BURST_MS + PAUSE_MS);
        if (everyMs !== undefined) nextAt = now + everyMs;
        else nextAt = calls.length > 1 ? chargedUntil - BURST_MS : now;
        calls.splice(0, answered);
      }
    };
    const wait = async (): Promise<void> => (nextAt > clock.now() ? sleep(clock, nextAt - clock.now()) : undefined);
    if (this.#jobs.size >= KEYS_MAX)
      for (const [other, job] of this.#jobs) if (job.calls.length === 0) this.#jobs.delete(other);
    const job = { calls, join: shareRuns(run, wait) };
    this.#jobs.set(key, job);
    return job;
  }
}
