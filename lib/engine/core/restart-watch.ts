import type { Engine } from "./engine";
import { confirmLock } from "./extension";

/** How often the watch checks whether the engine still holds a lock. */
const IDLE_CHECK_MS = 5000;

/**
 * Checks every held lock as soon as a node has restarted or was replaced, so that a holder hears of a loss before
 * another client is granted the lock. It listens only while there are locks: other engines may share the nodes, which
 * must not keep this one alive.
 */
export class RestartWatch {
  #isListening = false;

  /** To be called for each new lock. */
  start(engine: Engine): void {
    if (this.#isListening) return;
    this.#isListening = true;
    const heldLocks = () =>
      engine.cancellations.held().filter((each) => each.engine === engine && each.remaining() > 0);
    const stops = engine.lockNodes.flatMap(
      ({ autoGuard }, nodeIndex) =>
        autoGuard?.onRestart(() => {
          for (const holding of heldLocks()) void confirmLock(holding, nodeIndex);
        }) ?? [],
    );
    const stopIfIdle = (): void => {
      this.#isListening = !engine.lines.isClosed && heldLocks().length > 0;
      if (this.#isListening) engine.clock.schedule(IDLE_CHECK_MS, stopIfIdle);
      else for (const stop of stops) stop();
    };
    if (stops.length > 0) engine.clock.schedule(IDLE_CHECK_MS, stopIfIdle);
  }
}
