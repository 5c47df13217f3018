import type { Engine } from "./engine";
import { ShutdownError } from "./errors";
import { type Holding, holdingOf, type Lock, type LockSignal } from "./lock";
import { releaseEverywhere } from "./release";

export interface UsingContext {
  readonly lock: Lock;
  /** Successful extensions so far. */
  readonly extensions: number;
}

/** Work to be done under a lock. `signal` aborts when the lock is lost; `signal.error` is the reason. */
export type Routine<Result> = (signal: LockSignal, context: UsingContext) => Promise<Result>;

/** Runs `routine` and releases the lock afterwards. A failed release does not change the result. */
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
  const run = async () => {
    try {
      return await routine(lock.signal, context);
    } finally {
      await lock.release();
    }
  };
  return engine.running.add(holdingOf(lock), run());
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
    stopWaiting = clock.schedule(graceMs, resolve);
  });
  const reason = new ShutdownError();
  await Promise.race([running.stop(reason), limit]);
  stopWaiting();
  for (const holding of cancellations.held()) {
    holding.askToStop(reason);
    void releaseEverywhere(holding.engine, holding, holding);
  }
  await cancellations.idle();
}
