import type { Engine } from "./engine";
import { ShutdownError } from "./errors";
import type { Holding } from "./lock";

/**
 * Refuses waiters and later calls, asks every holder to stop, and waits for them. After the grace period the remaining
 * locks are left to expire, since a release would admit a second holder. A lock that is meant to expire is left alone.
 *
 * @param scheduleGraceEnd calls back when the grace period is over, and returns a function that cancels the call
 */
export async function endLocks(engine: Engine, scheduleGraceEnd: (end: () => void) => () => void): Promise<void> {
  const { running, lines, cancellations } = engine;
  // First, or a waiter would win a lock that its holder releases meanwhile.
  lines.shutDown();
  const reason = new ShutdownError();
  const mustEnd = (holding: Holding): boolean => holding.settings.intent !== "expire" || running.has(holding);
  const holdings = cancellations.held().filter(mustEnd);
  for (const holding of holdings) holding.askToStop(reason);

  // After `quit`, no release can reach a node.
  const ends = [running.whenEnded(), ...(lines.isClosed ? [] : holdings.map(whenOver))];
  const graceEnd = Promise.withResolvers<void>();
  const cancelGraceEnd = scheduleGraceEnd(graceEnd.resolve);
  await Promise.race([Promise.all(ends), graceEnd.promise]);
  cancelGraceEnd();

  for (const holding of cancellations.held()) {
    if (mustEnd(holding)) holding.abandon(reason);
    else cancellations.removeHolding(holding);
  }
  await cancellations.idle();
}

/** Resolves when the lock is lost, detached or released, by its handle or by its token. */
function whenOver(holding: Holding): Promise<void> {
  return new Promise((resolve) => {
    holding.watch();
    holding.onEnd(() => resolve());
  });
}
