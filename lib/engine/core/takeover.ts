// A takeover continues a held lock under a new handle, with the same token and without freeing it in between. Usually
// one process calls `lock.detach()`, which ends its handle and leaves the keys, and passes the token to another
// process. A `cancellation` is the flag that all requests with one token share, and that a release sets.

import { marginMs } from "./arithmetic";
import type { Engine } from "./engine";
import { extendError, LockLostError, ShutdownError } from "./errors";
import { extendOnce } from "./extension";
import { checkKey, Holding, type LockTransfer } from "./lock";
import { type Settings, TTL_MS_MAX } from "./options";
import type { ExtendOutcome } from "./outcomes";
import { quorumWaitMs } from "./poll";
import type { Token } from "./units";

/** The pause before a release is repeated doubles from this, milliseconds. */
const REPEAT_AFTER_MS_MIN = 10;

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
    holding.onEnd(() => void repeatRelease(holding, outcome));
    engine.identity?.recordTakeover(holding, ttlMs, engine.lockNodes);
    return holding;
  } finally {
    cancellations.drop(cancellation);
  }
}

/**
 * Repeats the release on the nodes where the takeover did not find the key.
 *
 * An acquire returns as soon as it has a quorum, so the previous holder's acquire may still be on its way to those
 * nodes. It uses another connection than the release, and if it arrives second, it leaves a key without an owner. The
 * previous holder cannot undo that, since it does not know whether the lock is still in use. If this process quits
 * first, the key stays on a minority until its TTL ends, and blocks nobody while the other nodes vote.
 */
async function repeatRelease(holding: Holding, takeover: ExtendOutcome): Promise<void> {
  const { engine, resources, token, startedAt } = holding;
  const { cancellations, clock, lines, nodes } = engine;
  // A node refuses an acquire that arrives after its sender has stopped waiting.
  const lastArrivalAt = startedAt + quorumWaitMs(TTL_MS_MAX);
  if (clock.now() >= lastArrivalAt) return;
  // Makes a shutdown wait for the first repeat.
  const cancellation = cancellations.take(token);
  try {
    const ballots = await takeover.settled();
    const unconfirmed = nodes.filter((_, index) => ballots[index]?.vote.kind !== "extended");
    if (unconfirmed.length === 0) return;
    const release = await holding.releasing;
    // After a detach or an unconfirmed release, a quorum may still have the token, and another process may hold the lock with it.
    if (release?.kind !== "released") return;
    await release.settled();
    const repeat = (pauseMs: number): void => {
      if (lines.isClosed) return;
      for (const node of unconfirmed) node.release({ resources, token, keepTryingForMs: 0 });
      const leftMs = Math.ceil(lastArrivalAt - clock.now());
      if (leftMs > 0) clock.schedule(Math.min(pauseMs, leftMs), () => repeat(2 * pauseMs));
    };
    repeat(REPEAT_AFTER_MS_MIN);
  } finally {
    cancellations.drop(cancellation);
  }
}
