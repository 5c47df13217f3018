// Finds deletions that did not compare the token and did not come from the holder. A pool releases over any of its
// connections, so a deletion from another connection is reported only with further evidence.
//
// The input is a list of *steps* (`turn` in the code): the inferred outcomes of the traced commands on one key. A
// step's `hold` is the hold that it concerns, with the `addresses` of the connections that acquired or renewed it. A
// hold has *lapsed* if the next one began without its deletion. A step is `missed` if it is a release or renewal that
// came when the key was gone or had another holder.

import type { Step } from "../key-model";
import { isReleasedByWorker } from "../library-releases";

/**
 * Why a deletion probably did not come from the holder.
 *
 * - expired: it followed a hold that had ended without a release
 * - refused: it followed a refusal on the same connection
 * - other: it came from another connection, and either the holder then missed its key or other releases compare the
 *   token
 * - mutual: two clients deleted each other's holds
 * - overwritten: the deleter's own value had been overwritten
 */
type Suspicion = "expired" | "refused" | "other" | "mutual" | "overwritten";

export interface UncheckedDeletes {
  readonly kind: "unchecked_delete";
  readonly count: number;
  /** The times of the latest such deletions, in milliseconds since the start of the trace. */
  readonly moments: readonly number[];
  readonly after: Suspicion;
}

/** A step with its neighbors on the same connection. */
interface LinkedStep extends Step {
  readonly before: LinkedStep | undefined;
  next?: LinkedStep;
}

/** An attempt this early may have found the key released since its reading. */
const UNSURE_START_MS = 50;
/** A cleanup follows its refusal within twice the hold's age at the refusal, clamped to these two limits. */
const AT_ONCE_MS = 5;
const CLEAN_UP_MS_MAX = 150;
/** A cleanup follows the last refusal within this share of the client's pause between two attempts. */
const CLEAN_UP_SHARE_MAX = 0.1;

/** A deletion is judged with at least this many steps on either side, if the trace has them. */
const CONTEXT_STEPS = 1000;
const MOMENTS_MAX = 1000;

/** Judges the deletions in a sliding window of steps. */
export class UncheckedDeleteFinder {
  /** The key is the lock of a queued job, which any worker may delete. Only a deletion after an expiry is suspect. */
  isByWorkers = false;
  #window: Step[] = [];
  #judgedUntil = Number.NEGATIVE_INFINITY;
  #found: UncheckedDeletes | null = null;

  get window(): readonly Step[] {
    return this.#window;
  }

  add(steps: readonly Step[]): void {
    const deletion = steps.findLast(({ kind, hold }) => kind === "deleted" && hold.values.size > 0);
    if (deletion) this.isByWorkers ||= isReleasedByWorker(deletion.use.key, [...deletion.hold.values][0]);
    this.#window = dropIdleRefusals(this.#window).concat(steps);
    if (this.#window.length <= 3 * CONTEXT_STEPS) return;
    this.judge(this.#window.at(-CONTEXT_STEPS)?.use.at);
    this.#window = this.#window.slice(-2 * CONTEXT_STEPS);
  }

  /** Judges the deletions up to this time that were not judged yet, and returns all findings so far. */
  judge(until: number = Number.POSITIVE_INFINITY): UncheckedDeletes | null {
    const found = findUncheckedDeletes(this.#window, this.#judgedUntil, until, this.isByWorkers);
    this.#judgedUntil = Math.max(this.#judgedUntil, until);
    if (found !== null) {
      const { count = 0, moments = [], after = found.after } = this.#found ?? {};
      this.#found = {
        kind: found.kind,
        after,
        count: count + found.count,
        moments: [...moments, ...found.moments].slice(-MOMENTS_MAX),
      };
    }
    return this.#found;
  }
}

/** Keeps the recent refusals, and those next to another kind of step, so that retries do not push the holds out of the window. */
function dropIdleRefusals(steps: readonly Step[]): Step[] {
  const turns = linkByConnection(steps);
  return steps.filter((_, index) => {
    const turn = turns[index];
    return (
      index >= steps.length - CONTEXT_STEPS ||
      [turn?.before, turn, turn?.next, turn?.next?.next].some((each) => each && each.kind !== "refused")
    );
  });
}

/**
 * Finds the unchecked deletions after `from` and up to `until` that probably removed another client's lock; null
 * without a suspect. The other steps serve as evidence. `after` is the suspicion of the first suspect.
 */
function findUncheckedDeletes(
  steps: readonly Step[],
  from: number,
  until: number,
  isByWorkers: boolean,
): UncheckedDeletes | null {
  const turns = linkByConnection(steps);
  const deletions = turns.filter(({ kind, isChecked }) => kind === "deleted" && !isChecked);
  // The holds whose holder later found its key gone.
  const missed = new Set(steps.flatMap(({ kind, hold }) => (kind === "missed" ? hold : [])));
  const usuallyChecks = steps.some(({ kind, isChecked }) => kind === "deleted" && isChecked);
  // The holds whose connection went on to its next attempt without a release. A connection that belongs to a single
  // client would release first.
  const unreleased = new Set(turns.flatMap((turn) => (isHolding(turn) && isAttempt(turn.next) ? turn.hold : [])));
  // The clients seem to use pools if a deletion that no holder missed fits no single connection: either the holder's
  // connection went on to its next attempt without a release, or the deleting connection had neither held the lock nor
  // cleaned up after a refusal.
  const isPooled = deletions.some(
    (turn) =>
      !missed.has(turn.hold) &&
      (unreleased.has(turn.hold) || (isFromNonHolder(turn) && !isHolding(turn.before) && !isCleanUp(turn))),
  );

  const suspect = (turn: LinkedStep): Suspicion | null => {
    const { hold, use, before } = turn;
    // The holder's own release or renewal found the key gone.
    const isMissed = missed.has(hold);
    // The deletion came from another client if the holder missed its key. It may have if its connection is not one of
    // the hold's, which a pool also explains.
    const isByHolder = hold.addresses.has(use.address) || hold.writer === use.address;
    const isSure = isMissed || !isByHolder;
    // `expired`: a late holder deleted its successor's lock. Either this connection's previous hold had lapsed, or the
    // hold before this one had, and the holder missed its key or the connection has no earlier step.
    const hasLapsed = before !== undefined && before.kind !== "refused" && before.hold.isLapsed;
    if (isSure && (hasLapsed || (hold.followsLapse && (isMissed || before === undefined)))) return "expired";
    if (isByWorkers) return null;
    // `refused`: a refused client deleted the lock. Unless the holder missed its key, the timing must be that of a
    // cleanup, and the clients must not seem to use pools.
    if (before?.kind === "refused" && (isMissed || (isSure && isCleanUp(turn) && !isPooled))) return "refused";
    return !isByHolder && (isMissed || usuallyChecks) ? "other" : null;
  };
  const due = deletions.filter(({ use }) => use.at > from && use.at <= until);
  const after = due.map(suspect).find((suspicion) => suspicion !== null);
  if (after === undefined) return null;
  // Once there is a suspect, and unless the clients use pools, deletions by other non-holders count too: a holder whose
  // lock was deleted goes on to delete that of its successor.
  const found = due.filter((turn) => suspect(turn) !== null || (!isPooled && !isByWorkers && isFromNonHolder(turn)));
  return { kind: "unchecked_delete", count: found.length, moments: found.map(({ use }) => use.at), after };
}

function linkByConnection(steps: readonly Step[]): LinkedStep[] {
  const latest = new Map<string, LinkedStep>();
  return steps.map((step) => {
    const { kind, use, hold, isChecked } = step;
    const turn = { kind, use, hold, isChecked, before: latest.get(use.address) };
    if (turn.before) turn.before.next = turn;
    latest.set(step.use.address, turn);
    return turn;
  });
}

/**
 * Whether a deletion looks like a refused client's cleanup. A `finally` block runs right after the last refusal,
 * whereas a holder releases when its work ends, regardless of when others were refused.
 */
function isCleanUp({ use, before: refusal, next }: LinkedStep): boolean {
  if (refusal?.kind !== "refused") return false;
  const { hold, before: earlier } = refusal;
  // The trace has just begun and has not seen the holder, so what looks like a refusal may have been an acquire.
  if (hold.addresses.size === 0 && refusal.use.at < UNSURE_START_MS) return false;
  const delayMs = use.at - refusal.use.at;
  if (delayMs > Math.min(CLEAN_UP_MS_MAX, Math.max(AT_ONCE_MS, 2 * (refusal.use.at - hold.from)))) return false;
  // After a single refusal, the short delay is enough. A client that was retrying must also have stopped retrying, and
  // have deleted much sooner than its next attempt was due.
  if (earlier?.kind !== "refused") return true;
  const pauseMs = refusal.use.at - earlier.use.at;
  const hasGivenUp = next === undefined || next.use.at - use.at > 2 * pauseMs;
  return hasGivenUp && delayMs <= CLEAN_UP_SHARE_MAX * pauseMs;
}

/** Whether the hold's connections are known, and the step came from none of them. */
function isFromNonHolder({ hold, use }: Step): boolean {
  return hold.addresses.size > 0 && !hold.addresses.has(use.address);
}

function isHolding(step: Step | undefined): boolean {
  return step?.kind === "acquired" || step?.kind === "renewed";
}

function isAttempt(step: Step | undefined): boolean {
  return step?.kind === "acquired" || step?.kind === "refused";
}
