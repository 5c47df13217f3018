// A takeover continues a held lock under a new handle, without freeing it in between. Usually one process calls
// `lock.detach()`, which ends its handle and leaves the keys, and passes the token to another process.
//
// Each attempt is an extension that replaces the transfer's token with a new one. A node does that for only one of
// several takers, so at most one gets a quorum. A failed attempt gives its keys back, for a retry or another taker. Its
// token is never written again, so a late request to give it back cannot undo a later success.

import { marginMs } from "./arithmetic";
import { setBounded } from "./collections";
import type { Engine } from "./engine";
import { describeBallots, ExecutionError, LockLostError, ShutdownError } from "./errors";
import { extendOnce } from "./extension";
import { GRACE_PERIOD_MS } from "./grant";
import { checkKey, Holding, type LockTransfer } from "./lock";
import { type Settings, TTL_MS_MAX } from "./options";
import type { ExtendOutcome, LockKey } from "./outcomes";
import { quorumWaitMs } from "./poll";
import type { Ballot, ExtendVote } from "./ports";
import type { Token } from "./units";
import { pause } from "./waiting-line";

/** Attempts of one call, while other takers have some of the nodes. */
const ATTEMPTS_MAX = 5;
/** The bounds of `failedTokens`: transfers per instance, and tokens per transfer. */
const TRANSFERS_MAX = 1000;
const TOKENS_MAX = 64;
/** The pause before leftover keys are replaced again doubles from this, milliseconds. */
const REPEAT_AFTER_MS_MIN = 10;

/** By the transfer's token, the tokens of an instance's failed attempts. They may remain on nodes that did not answer. */
const failedTokens = new WeakMap<Engine["cancellations"], Map<string, readonly Token[]>>();

/** Replaces the token on a quorum, which also gives the validity. A failure releases nothing. */
export async function takeOverLock(
  engine: Engine,
  transfer: LockTransfer,
  ttlMs: number,
  settings: Settings,
): Promise<Holding> {
  if (typeof transfer !== "object" || transfer === null) throw new TypeError("takeOver needs { resources, token }");
  const given = checkKey({ resources: transfer.resources, token: transfer.token as Token });
  const { resources } = given;
  const fence = transfer.fencingToken ?? null;
  if (fence !== null && !Number.isSafeInteger(fence)) throw new TypeError("fencingToken must be an integer or null");
  const { cancellations, clock, identity, lines, random, timeLimit } = engine;
  const failed = failedTokens.getOrInsertComputed(cancellations, () => new Map());

  for (let attempts = 1; !lines.isShutDown; attempts += 1) {
    const token = identity?.token(identity.intentOf(given.token)) ?? random.token();
    const earlier = failed.get(given.token) ?? [];
    const replaces = [given.token, ...earlier];
    // Makes a shutdown wait until the keys are given back.
    const cancellation = cancellations.take(token);
    let graceMs = 0;
    try {
      const startedAt = clock.now();
      let votes: Holding["votes"] = [];
      const onGrant = (grants: Holding["votes"]): void => {
        votes = grants;
      };
      const key = { resources, token };
      const outcome = await extendOnce(engine, { key, replaces, holding: null, ttlMs, settings, onGrant });
      if (outcome.kind === "extended" && !lines.isShutDown) {
        failed.delete(given.token);
        endEarlierHandle(engine, given);
        const deadline = startedAt + ttlMs - marginMs(ttlMs, settings);
        const grant = { token, cancellation, startedAt, deadline, fence, attempts, queue: undefined, votes };
        const holding = new Holding(engine, { resources, ttlMs, settings }, grant, replaces);
        cancellations.hold(holding);
        void replaceLeftovers(holding, replaces, outcome);
        return holding;
      }
      const ballots = await outcome.settled();
      cancellation.cancel();
      await giveBack(engine, { ...given, ttlMs, replaces: [token] }, ballots);
      if (outcome.kind === "extended" || lines.isShutDown) break;
      if (ballots.some(({ vote }) => vote.kind !== "missing" && vote.kind !== "refused")) {
        // Read again, since another call may have failed meanwhile. The first attempts are the likeliest to have arrived.
        const tokens = [...(failed.get(given.token) ?? []).slice(0, TOKENS_MAX - 1), token];
        setBounded(failed, given.token, tokens, TRANSFERS_MAX);
      }
      const kinds = new Set(ballots.map(({ vote }) => vote.kind));
      const mayBeSplit = kinds.has("extended") && kinds.has("refused");
      graceMs = Math.max(...ballots.map(({ vote }) => (vote.kind === "quarantined" ? vote.forMs : 0)));
      const maySitOut = graceMs > 0 && graceMs <= GRACE_PERIOD_MS && !clock.isManual;
      if (!maySitOut) graceMs = 0;
      if (!(mayBeSplit || maySitOut) || attempts === ATTEMPTS_MAX) throw takeoverError(resources, outcome);
    } finally {
      cancellations.drop(cancellation);
    }
    if (!clock.isManual) await pause(clock, graceMs + random.fraction() * attempts * timeLimit.longestMs);
  }
  throw new ShutdownError();
}

function takeoverError(
  resources: readonly string[],
  outcome: Exclude<ExtendOutcome, { kind: "extended" }>,
): ExecutionError {
  const failure = `could not take over ${resources.join(", ")}`;
  const votes = describeBallots(outcome.ballots);
  if (outcome.kind !== "lost") return new ExecutionError(`${failure} (${votes})`, outcome);
  return new LockLostError(`${failure}: it has ended, or was already taken over (${votes})`, outcome);
}

/** Tells a handle of the transfer's token in this engine at once that it has lost the lock. */
function endEarlierHandle({ cancellations, identity }: Engine, given: LockKey): void {
  const cancellation = cancellations.take(given.token);
  const { holding } = cancellation;
  holding?.detach();
  holding?.interrupt(new LockLostError(`${given.resources.join(", ")} was taken over`, null));
  cancellations.drop(cancellation);
  identity?.recordRelease?.(given);
}

/** Restores the transfer's token on the nodes that a failed attempt has won. Each has the time limit of a vote. */
async function giveBack(
  { nodes, clock }: Engine,
  request: LockKey & { readonly ttlMs: number; readonly replaces: readonly Token[] },
  ballots: readonly Ballot<ExtendVote>[],
): Promise<void> {
  const won = nodes.filter((_, index) => ballots[index]?.vote.kind === "extended");
  const answers = won.map((node) => {
    const { promise, resolve } = Promise.withResolvers<void>();
    const cancelTimer = clock.schedule(node.voteMs, resolve, true);
    if (node.send("extend", { ...request, isCancelled: () => false }, { vote: () => resolve() }, 0) !== null) resolve();
    return promise.then(cancelTimer);
  });
  await Promise.all(answers);
}

/**
 * Deletes the `replaced` tokens on the nodes that the takeover did not win, and gives them the lock while it is held.
 *
 * This is repeated for a while, because such a key can still arrive: another taker gives it back, or the previous
 * holder's acquire, which returned as soon as it had a quorum, is still on its way. If this process quits first, the key
 * stays on a minority until its TTL ends, and blocks nobody while the other nodes vote.
 */
async function replaceLeftovers(holding: Holding, replaced: readonly Token[], takeover: ExtendOutcome): Promise<void> {
  const { engine, resources, token, startedAt } = holding;
  const { cancellations, clock, lines, nodes } = engine;
  // A node refuses an acquire that arrives after its sender has stopped waiting.
  const lastArrivalAt = startedAt + quorumWaitMs(TTL_MS_MAX);
  // Makes a shutdown wait for the first round.
  const cancellation = cancellations.take(token);
  const ballots = await takeover.settled();
  const others = nodes.filter((_, index) => ballots[index]?.vote.kind !== "extended");
  const isCancelled = (): boolean => holding.remaining() === 0;
  const replace = (pauseMs: number, keepTryingForMs: number): void => {
    if (lines.isClosed) return;
    for (const node of others) {
      for (const old of replaced) node.release({ resources, token: old, keepTryingForMs });
      const ttlMs = Math.floor(holding.remaining());
      if (ttlMs > 0) void node.heal({ resources, token, ttlMs, isCancelled });
    }
    const leftMs = Math.ceil(lastArrivalAt - clock.now());
    if (leftMs > 0) clock.schedule(Math.min(pauseMs, leftMs), () => replace(2 * pauseMs, 0));
  };
  // A node that is unreachable gets the first round's releases when it is back.
  if (others.length > 0) replace(REPEAT_AFTER_MS_MIN, TTL_MS_MAX);
  cancellations.drop(cancellation);
}
