// Repeats an acquire until it wins or gives up. This process's callers for the same resources wait in a *line*, where
// normally only the first one sends attempts. `Turns` times these attempts so that other processes get the lock too: it
// leaves a *gap* after a hold, which a due retry may end, or a *pause* after a series of holds, which it may not. An
// attempt that is `lost` did not get the lock.

import {
  type AcquireCall,
  type Attempt,
  attempt,
  isStopped,
  type LostAttempt,
  TIMER_ERROR_MS,
  type WonAttempt,
} from "./acquire";
import { trackWait } from "./activity";
import type { Engine } from "./engine";
import { FairWaiter } from "./fair-waiter";
import { maxRequestTimeoutMs, NODE_TIMEOUT_MS } from "./options";
import type { Refusal } from "./outcomes";
import { retrySplitVote } from "./split-vote";
import type { Turns } from "./turns";
import { pause, type Waiter } from "./waiting-line";

/** Attempts whose votes are kept for `ExecutionError.attempts`: a caller may wait without limit. */
const KEPT_ATTEMPTS = 100;

/** Round trips allowed for one attempt: two if the script must be loaded again, and one as a margin. */
const ROUND_TRIPS_PER_ATTEMPT = 3;

/** Tries until an attempt wins or the retry limit, the deadline or the signal ends it. @returns the last attempt */
export function acquireWithRetries(engine: Engine, call: AcquireCall): Promise<Attempt> {
  const tried = tryAsConfigured(engine, call);
  // On a manual test clock, the delay before a split vote's retry would never end.
  if (engine.clock.isManual) return tried;
  return tried.then((last) => {
    if (last.kind === "won" || !(call.retriesSplitVote || last.isContested)) return last;
    const once = { ...call, settings: { ...call.settings, retryCount: 0 } };
    return retrySplitVote(engine, call, last, () => tryAsConfigured(engine, once));
  });
}

/**
 * Makes the attempts that the call's settings allow, in line with this process's other callers for the same resources.
 */
function tryAsConfigured(engine: Engine, call: AcquireCall): Promise<Attempt> {
  const { fair, retryCount } = call.settings;
  if (isStopped(engine, call)) return Promise.resolve(lostAttempt("aborted", 0, null));
  if (retryCount === 0 && !fair) return attempt(engine, call);
  const waiter = engine.lines.join(call.resources, fair);
  const turns = engine.lines.enterTurns(call.resources);
  turns?.noteCall(call, engine.clock.now());
  if (fair || !waiter.isFirst() || turns?.delaysNewCall(engine.clock.now()))
    return waitInLine(engine, call, waiter, null);
  turns?.noteAttempt(engine.clock.now());
  const onError = (error: unknown): never => {
    waiter.leave();
    throw error;
  };
  // Most locks are free, so nothing is prepared for a wait before the first attempt has failed.
  try {
    return attempt(engine, call).then((first) => {
      if (first.kind === "lost") return waitInLine(engine, call, waiter, first);
      waiter.leave();
      return first;
    }, onError);
  } catch (error) {
    return onError(error);
  }
}

/**
 * Retries until the call wins or gives up, and reports it as waiting meanwhile.
 * @param first the attempt that has already failed; null if none was made yet
 */
async function waitInLine(engine: Engine, call: AcquireCall, waiter: Waiter, first: LostAttempt | null) {
  const fairWaiter = call.settings.fair ? new FairWaiter(engine, call, waiter) : undefined;
  const endWait = trackWait(engine, call.resources, call.settings);
  let last: Attempt | null = null;
  try {
    last = await retry(
      engine,
      { ...call, fairWaiter },
      { waiter, turns: fairWaiter ? null : joinTurns(engine, call) },
      first,
    );
    return last;
  } finally {
    endWait();
    if (last?.kind === "won") fairWaiter?.stopListening();
    else fairWaiter?.leave();
    waiter.leave();
  }
}

/**
 * A waiting caller's position in its line, and the `Turns` of its lock. A fair waiter has no turns, since the nodes
 * keep its order.
 */
interface WaitState {
  readonly waiter: Waiter;
  readonly turns: Turns | null;
}

function joinTurns({ lines, cancellations, clock }: Engine, call: AcquireCall): Turns {
  const { resources } = call;
  const known = lines.findTurns(resources);
  if (known !== undefined) return known;
  const turns = lines.addTurns(resources, cancellations.isHolding(resources));
  turns.noteCall(call, clock.now());
  return turns;
}

/**
 * The loop of a waiting call. Each round makes an attempt if it is this caller's to make, checks the limits, and waits
 * for the retry delay. `attempts` counts the rounds, so a caller further back in the line uses up its retries too.
 *
 * `next` is this round's attempt, or null while there is none; `first`, if given, is that of the first round. `last` is
 * the most recent lost attempt, and `latest` collects the votes of the lost ones for the error.
 */
async function retry(
  engine: Engine,
  given: AcquireCall,
  waitState: WaitState,
  first: LostAttempt | null,
): Promise<Attempt> {
  let call = given;
  const { clock } = engine;
  const { waiter, turns } = waitState;
  const { retryCount, retryDelay, retryJitter } = call.settings;
  let next: Attempt | null = first;
  let last: LostAttempt | null = null;
  const latest: LostAttempt["settled"][] = [];
  // Set when the deadline leaves time for only one more attempt.
  let isLastInTime = false;
  if (first !== null) turns?.noteRefusal(first, clock.now(), engine.random.fraction());
  for (let attempts = 1; ; attempts += 1) {
    if (next === null && isStopped(engine, call)) return lostAttempt("aborted", attempts - 1, last);
    const isLastByCount = (retryCount >= 0 && attempts > retryCount) || engine.lines.isClosed;
    // An attempt is due if this round has none yet and no pause is under way.
    const isDue = next === null && turns?.isPausing(clock.now()) !== true;
    // The first waiter makes a due attempt. Any caller makes its last one, so that it tries at least once itself. In
    // its other rounds, a caller further back wakes the first waiter: always during a gap, and otherwise if the line
    // has made no attempt for a whole retry delay.
    if (next === null && ((isDue && waiter.isFirst()) || isLastByCount || isLastInTime))
      next = await attemptInLine(engine, call, waitState);
    else if (isDue && turns?.isInGap) waiter.wakeFirst();
    else if (isDue && turns !== null) waiter.wakeIdleFirst(clock.now(), retryDelay + retryJitter);
    if (next !== null) {
      if (next.kind === "won") return { ...next, attempts, queue: call.fairWaiter?.queueEntry };
      latest.push(next.settled);
      if (latest.length > KEPT_ATTEMPTS) latest.shift();
      last = { ...next, latest };
      next = null;
      if (last.refusal === "aborted" || isLastByCount) return lostAttempt(last.refusal, attempts, last);
    }
    // The wait must end `attemptMs` before the deadline (`waitUntil`), so that one more attempt fits in.
    const attemptMs = Math.min(estimateAttemptMs(last), engine.timeLimit.longestMs, maxRequestTimeoutMs(call.ttlMs));
    if (last !== null) call = { ...call, retryMsMin: attemptMs };
    const leftMs = call.waitUntil - clock.now() - attemptMs;
    if (isLastInTime || (leftMs <= 0 && last !== null)) return lostAttempt("deadline", attempts, last);
    const delayMs = call.fairWaiter?.delayMs(last) ?? retryDelayMs(engine, call);
    const won = await waitForRetry(engine, call, waitState, Math.max(0, Math.min(delayMs, leftMs)));
    if (won !== null) return { ...won, attempts: attempts + 1 };
    // The next attempt is the last if the deadline shortened the delay, unless the waiter was woken early.
    isLastInTime = delayMs >= leftMs && clock.now() >= call.waitUntil - attemptMs - TIMER_ERROR_MS;
  }
}

async function attemptInLine(engine: Engine, call: AcquireCall, { waiter, turns }: WaitState): Promise<Attempt> {
  const { clock, random } = engine;
  waiter.beginAttempt(clock.now());
  turns?.noteAttempt(clock.now());
  const result = await attempt(engine, call);
  if (result.kind === "lost") turns?.noteRefusal(result, clock.now(), random.fraction());
  return result;
}

/**
 * Waits until the next retry is due. Meanwhile, the first waiter in the line makes the extra attempts that `Turns`
 * schedules. Those use up no retry, so they do not shorten the call's total wait.
 * @returns the extra attempt that won; null when the wait ended without one
 */
async function waitForRetry(
  engine: Engine,
  call: AcquireCall,
  waitState: WaitState,
  delayMs: number,
): Promise<WonAttempt | null> {
  const { clock } = engine;
  const { waiter, turns } = waitState;
  const retryAt = clock.now() + delayMs;
  for (;;) {
    const dueAt = turns !== null && waiter.isFirst() ? Math.min(retryAt, turns.nextAttemptAt) : retryAt;
    const end = await pause(clock, Math.max(0, dueAt - clock.now()), { signal: call.signal, waiter });
    if (end === "woken" || (end === "elapsed" && dueAt === retryAt) || isStopped(engine, call)) return null;
    if (end === "moved") continue;
    const result = await attemptInLine(engine, call, waitState);
    if (result.kind === "won") return result;
  }
}

/**
 * Estimates the duration of the next attempt from the last round trips. The nodes' timeouts would be a poor estimate:
 * one slow reply or one hung node raises them for seconds.
 */
function estimateAttemptMs(last: LostAttempt | null): number {
  const roundTripsMs = last?.ballots.map(({ roundTripMs }) => roundTripMs ?? 0) ?? [];
  return Math.max(NODE_TIMEOUT_MS, ROUND_TRIPS_PER_ATTEMPT * Math.max(0, ...roundTripsMs));
}

/** `retryDelay` with random jitter, so that two clients do not retry in step and split the vote forever. */
function retryDelayMs({ random }: Engine, { settings: { retryDelay, retryJitter } }: AcquireCall): number {
  return Math.max(1, retryDelay + (random.fraction() * 2 - 1) * retryJitter);
}

/** @param last null when no node was asked */
function lostAttempt(refusal: Refusal, attempts: number, last: LostAttempt | null): LostAttempt {
  const { ballots, settled } = last ?? { ballots: [], settled: () => Promise.resolve([]) };
  return { kind: "lost", attempts, ballots, settled, refusal, latest: last?.latest, isContested: last?.isContested };
}
