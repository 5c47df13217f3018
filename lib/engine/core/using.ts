import type { Engine } from "./engine";
import { ShutdownError } from "./errors";
import { type Holding, holdingOf, type Lock, type LockSignal, releaseAfterWork } from "./lock";

/** The second argument of the function that `using` or `tryUsing` runs. */
export interface UsingContext {
  /** The held lock. Call `lock.check()` right before each side effect. */
  readonly lock: Lock;
  /** The number of successful extensions so far. */
  readonly extensions: number;
}

/**
 * The function that `using` or `tryUsing` runs under a lock. It should stop when `signal` aborts, which happens when
 * the lock is lost, an operator requests its release, or `shutdown()` is called. `signal.reason` says which.
 */
export type Routine<Result> = (signal: LockSignal, context: UsingContext) => Promise<Result>;

/** Runs `routine` and releases the lock afterward. An error of the routine takes precedence over a lost lock. */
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
  const run = async (): Promise<Result> => {
    let result: Result;
    try {
      result = await routine(lock.signal, context);
    } catch (error) {
      await lock.release();
      throw error;
    }
    await releaseAfterWork(lock);
    return result;
  };
  return engine.running.add(holdingOf(lock), run);
}

/** The functions that `using` runs, with their locks. */
export class RunningFunctions {
  readonly #runs = new Map<Holding, Promise<unknown>>();

  /** @param start calls the function, and settles when it has ended and its lock is released */
  add<Result>(holding: Holding, start: () => Promise<Result>): Promise<Result> {
    // Listed before it starts, because the function itself may call `shutdown`.
    const ended = Promise.withResolvers<void>();
    this.#runs.set(holding, ended.promise);
    const forget = (): void => {
      this.#runs.delete(holding);
      ended.resolve();
    };
    const run = start();
    run.then(forget, forget);
    return run;
  }

  has(holding: Holding): boolean {
    return this.#runs.has(holding);
  }

  holdings(): readonly Holding[] {
    return [...this.#runs.keys()];
  }

  async whenEnded(): Promise<void> {
    await Promise.all(this.#runs.values());
  }
}
