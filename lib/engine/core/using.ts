import type { Engine } from "./engine";
import { releaseLossError, ShutdownError } from "./errors";
import { type Holding, holdingOf, type Lock, type LockSignal } from "./lock";
import { releaseAndReport } from "./lock-events";
import type { ReleaseOutcome } from "./outcomes";

export interface UsingContext {
  readonly lock: Lock;
  /** Successful extensions so far. */
  readonly extensions: number;
}

/** Work to be done under a lock. `signal` aborts when the lock is lost or its release is requested; `signal.error` is the reason. */
export type Routine<Result> = (signal: LockSignal, context: UsingContext) => Promise<Result>;

/** Runs `routine` and releases the lock afterwards. Only `rejectOnLost` can change its result, and never replaces its error. */
export async function runUnderLock<Result>(engine: Engine, lock: Lock, routine: Routine<Result>): Promise<Result> {
  if (engine.lines.isShutDown) {
    await lock.release();
    throw new ShutdownError();
  }
  const context = {
    lock,
    get extensions() {
      return lock.extensions;
    },
  };
  const holding = holdingOf(lock);
  const run = async (): Promise<Result> => {
    let result: Result;
    let outcome: ReleaseOutcome;
    let isFirstRelease: boolean;
    try {
      result = await routine(lock.signal, context);
    } finally {
      isFirstRelease = !holding.cancellation.isCancelled || holding.releasing !== null;
      outcome = await lock.release();
    }
    if (!holding.settings.rejectOnLost) return result;
    // A repeated release finds the keys gone because the first one deleted them.
    const loss = holding.loss ?? (isFirstRelease ? releaseLossError(lock.resources, outcome) : null);
    if (loss !== null) throw loss;
    return result;
  };
  return engine.running.add(holding, run());
}

/** The functions that `using` runs, with their locks. */
export class RunningFunctions {
  readonly #runs = new Map<Holding, Promise<unknown>>();

  /** @param run settles when the function has ended and its lock is released @returns `run` */
  add<Result>(holding: Holding, run: Promise<Result>): Promise<Result> {
    const forget = () => void this.#runs.delete(holding);
    this.#runs.set(holding, run);
    run.then(forget, forget);
    return run;
  }

  /** Aborts their signals. Resolves when all have ended. */
  async stop(reason: Error): Promise<void> {
    for (const holding of this.#runs.keys()) holding.askToStop(reason);
    await Promise.allSettled(this.#runs.values());
  }
}

/**
 * Ends everything that needs a lock: refuses waiters and later calls, stops the functions that run under a lock, then releases every lock.
 *
 * @param graceMs how long to wait for the functions
 */
export async function endLocks(engine: Engine, graceMs: number): Promise<void> {
  const { clock, running, lines, cancellations } = engine;
  // First, or a waiter would win a lock that is released below.
  lines.shutDown();
  let stopWaiting = () => {};
  const limit = new Promise<void>((resolve) => {
    stopWaiting = clock.schedule(graceMs, resolve, true);
  });
  const reason = new ShutdownError();
  await Promise.race([running.stop(reason), limit]);
  stopWaiting();
  for (const holding of cancellations.held()) {
    holding.interrupt(reason);
    void releaseAndReport(holding.engine, holding, holding);
  }
  await cancellations.idle();
}
