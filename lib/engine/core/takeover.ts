import { marginMs } from "./arithmetic";
import type { Engine } from "./engine";
import { extendError, LockLostError, ShutdownError } from "./errors";
import { extendOnce } from "./extension";
import { checkKey, Holding, type LockTransfer } from "./lock";
import { checkTtl, type Settings } from "./options";
import type { Token } from "./units";

/** Proves ownership with a quorum extension, which also gives the validity. A failure releases nothing. */
export async function takeOverLock(
  engine: Engine,
  transfer: LockTransfer,
  ttlMs: number,
  settings: Settings,
): Promise<Holding> {
  if (typeof transfer !== "object" || transfer === null) throw new TypeError("takeOver needs { resources, token }");
  const key = checkKey({ resources: transfer.resources, token: transfer.token as Token });
  const { resources, token } = key;
  const fence = transfer.fencingToken ?? null;
  if (fence !== null && !Number.isSafeInteger(fence)) throw new TypeError("fencingToken must be an integer or null");
  checkTtl(ttlMs, settings);
  const { cancellations, clock, lines } = engine;
  if (lines.isShutDown) throw new ShutdownError();

  const cancellation = cancellations.take(token);
  try {
    const startedAt = clock.now();
    const outcome = await extendOnce(engine, { key, holding: null, ttlMs, settings });
    if (outcome.kind !== "extended") throw extendError(resources, outcome);
    if (lines.isShutDown) throw new ShutdownError();
    const names = resources.join(", ");
    if (cancellation.isCancelled) throw new LockLostError(`${names} has been released`, null);
    // An earlier handle in this engine would otherwise release the lock under its new holder.
    const previous = cancellation.holding;
    previous?.detach();
    previous?.interrupt(new LockLostError(`${names} was taken over`, null));
    const deadline = startedAt + ttlMs - marginMs(ttlMs, settings);
    const grant = { token, cancellation, startedAt, deadline, fence, attempts: 1, queue: undefined };
    const holding = new Holding(engine, { resources, ttlMs, settings }, grant);
    cancellations.hold(holding);
    holding.isTakenOver = true;
    engine.identity?.recordTakeover(holding, ttlMs, engine.lockNodes);
    return holding;
  } finally {
    cancellations.drop(token);
  }
}
