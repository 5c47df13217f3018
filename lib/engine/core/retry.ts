// Repeats an acquire until it wins or gives up. This process's callers for the same resources wait in a *line*, where
// normally only the first one sends attempts. `Turns` times these attempts so that other processes get the lock too: it
// leaves a *gap* after a hold, which a due retry may end, or a *pause* after a series of holds, which it may not. An
// attempt that is `lost` did not get the lock.

import { type AcquireCall, type Attempt, attempt, isStopped, type LostAttempt } from "./acquire";
import { trackWait } from "./activity";
import type { Engine } from "./engine";
import { FairWaiter } from "./fair-waiter";
import { maxRequestTimeoutMs, NODE_TIMEOUT_MS } from "./options";
import type { Refusal } from "./outcomes";
import { mayBeSplit, type Repeat, Repeats, TIMER_ERROR_MS } from "./repeats";
import type { Turns } from "./turns";
import { pause, type Waiter } from "./waiting-line";

/** Attempts whose votes are kept for `ExecutionError.attempts`: a caller may wait without limit. */
const KEPT_ATTEMPTS = 100;

/** Round trips allowed for one attempt: two if the script must be loaded again, and one as a margin. */
const ROUND_TRIPS_PER_ATTEMPT = 3;

/** Tries until an attempt wins or the retry limit, the deadline or the signal ends it. @returns the last attempt */
export function acquireWithRetries(engine: Engine, call: AcquireCall): Promise<Attempt> {
  const { fair, retryCount } = call.settings;
  if (isStopped(engine, call)) return Promise.resolve(lostAttempt("aborted", 0, null));
  // Most locks are free, so nothing is prepared for a wait before the first attempt has failed.
  if (retryCount === 0 && !fair) {
    return attempt(engine, call).then((first) => {
      const isFinal = first.kind === "won" || (first.again === undefined && !mayBeSplit(engine, first, call));
      return isFinal ? first : retry(engine, call, NOT_IN_LINE, first);
    });
  }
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
  const place = { waiter, turns: fairWaiter ? undefined : joinTurns(engine, call) };
  let last: Attempt | null = null;
  try {
    last = await retry(engine, { ...call, fairWaiter }, place, first);
    return last;
  } finally {
    endWait();
    if (last?.kind === "won") fairWaiter?.stopListening();
    else fairWaiter?.leave();
    waiter.leave();
  }
}

/**
 * A caller's position in its line, and the `Turns` of its lock. A call without retries has neither. A fair waiter has
 * no turns, since the nodes keep its order.
 */
interface Place {
  readonly waiter?: Waiter;
  readonly turns?: Turns | undefined;
}

const NOT_IN_LINE: Place = {};

function joinTurns({ lines, cancellations, clock }: Engine, call: AcquireCall): Turns {
  const { resources } = call;
  const known = lines.findTurns(resources);
  if (known !== undefined) return known;
  const turns = lines.addTurns(resources, cancellations.isHolding(resources));
  turns.noteCall(call, clock.now());
  return turns;
}

/**
 * The loop of a call: try, decide when to try again, and wait. Each retry begins a *round*, and a caller further back
 * in the line uses up its rounds too. Between two rounds come the attempts that use up no retry: the repeats that a
 * failed attempt asks for, and those that `Turns` schedules.
 *
 * @param first the attempt of the first round, if it was made already
 */
async function retry(engine: Engine, given: AcquireCall, place: Place, first: LostAttempt | null): Promise<Attempt> {
  const { clock, guardWait, lines, random } = engine;
  const { retryCount } = given.settings;
  const repeats = new Repeats(engine);
  const latest: LostAttempt["settled"][] = [];
  let call = given;
  let last: LostAttempt | null = null;
  let attempts = 0;
  let step: Step = { kind: "retry" };
  let next: NextRetry = { at: 0, lastFrom: Number.POSITIVE_INFINITY };
  let isLastInTime = false;
  for (let result: Attempt | null = first; ; result = null) {
    if (result === null && isStopped(engine, call)) return lostAttempt("aborted", attempts, last);
    const isCounted = step.kind === "retry" || (step.kind === "repeat" && step.isCounted === true);
    if (isCounted) attempts += 1;
    if (step.kind === "retry") isLastInTime = clock.now() >= next.lastFrom;
    const isLastByCount = (retryCount >= 0 && attempts > retryCount) || lines.isClosed;
    // Any caller makes its last attempt, so that it tries at least once itself.
    if (result === null && (step.kind !== "retry" || isLastByCount || isLastInTime || takeTurn(engine, call, place))) {
      place.waiter?.beginAttempt(clock.now());
      place.turns?.noteAttempt(clock.now());
      const waitUntil = (step.kind === "repeat" && step.waitUntil) || call.waitUntil;
      const reason: AcquireCall["reason"] = step.kind === "repeat" ? last?.again?.kind : undefined;
      result = await attempt(engine, { ...call, waitUntil, reason });
    }
    if (result?.kind === "won") {
      return { ...result, attempts: attempts + Number(step.kind === "turn"), queue: call.fairWaiter?.queueEntry };
    }
    if (result !== null) place.turns?.noteRefusal(result, clock.now(), random.fraction());

    if (result !== null && step.kind !== "turn") {
      if (!isCounted) latest.pop();
      if (latest.push(result.settled) > KEPT_ATTEMPTS) latest.shift();
      last = { ...result, latest };
      if (last.refusal === "aborted") return lostAttempt("aborted", attempts, last);
      const repeat: Repeat | null =
        repeats.find(last, call) ?? (isLastByCount ? await repeats.findAfterSplit(last, call) : null);
      if (repeat === null && isLastByCount) return lostAttempt(last.refusal, attempts, last);
      if (repeat !== null) {
        step = { kind: "repeat", ...repeat };
        if (repeat.at <= clock.now()) continue;
        call.fairWaiter?.afterAttempt(last);
        await pause(clock, repeat.at - clock.now(), { signal: call.signal });
        continue;
      }
    }
    if (step.kind !== "turn") {
      // The wait must end `attemptMs` before the deadline (`waitUntil`), so that one more attempt fits in.
      const attemptMs = Math.min(estimateAttemptMs(last), engine.timeLimit.longestMs, maxRequestTimeoutMs(call.ttlMs));
      if (last !== null) call = { ...call, retryMsMin: attemptMs };
      const [now, latestAt] = [clock.now(), call.waitUntil - attemptMs];
      if (isLastInTime || (latestAt <= now && last !== null)) return lostAttempt("deadline", attempts, last);
      // While the first in line sits out a grace period, the others use up no retries either.
      const from = result === null ? Math.max(now, guardWait.sitOutUntil) : now;
      const at = from + (call.fairWaiter?.delayMs(last) ?? retryDelayMs(engine, call));
      next =
        at < latestAt
          ? { at, lastFrom: Number.POSITIVE_INFINITY }
          : { at: latestAt, lastFrom: latestAt - TIMER_ERROR_MS };
    }
    step = await waitForStep(engine, call, place, next.at);
  }
}

/** Why the loop tries next: a retry is due, a failed attempt asked for it, or `Turns` scheduled it. */
type Step = { readonly kind: "retry" } | { readonly kind: "turn" } | ({ readonly kind: "repeat" } & Repeat);

/** Times are monotonic. */
interface NextRetry {
  readonly at: number;
  /** A retry from this time on is the last, because the deadline has shortened its delay. */
  readonly lastFrom: number;
}

/**
 * Whether the attempt of a due retry is this caller's to make: it is the first in line, and no pause is under way. A
 * caller further back wakes the first one: always during a gap, and otherwise if the line has made no attempt for a
 * whole retry delay.
 */
function takeTurn({ clock }: Engine, { settings }: AcquireCall, { waiter, turns }: Place): boolean {
  if (turns?.isPausing(clock.now())) return false;
  if (waiter === undefined || waiter.isFirst()) return true;
  if (turns?.isInGap) waiter.wakeFirst();
  else if (turns !== undefined) waiter.wakeIdleFirst(clock.now(), settings.retryDelay + settings.retryJitter);
  return false;
}

/** Waits until the retry is due or the caller is woken, or for the first in line, until `Turns` has an attempt. */
async function waitForStep({ clock }: Engine, { signal }: AcquireCall, place: Place, retryAt: number): Promise<Step> {
  const { waiter, turns } = place;
  for (;;) {
    const dueAt = turns !== undefined && waiter?.isFirst() ? Math.min(retryAt, turns.nextAttemptAt) : retryAt;
    const end = await pause(clock, Math.max(0, dueAt - clock.now()), { signal, waiter });
    if (end !== "moved") return { kind: end === "elapsed" && dueAt < retryAt ? "turn" : "retry" };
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
