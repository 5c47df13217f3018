// Finds plain deletions that did not come from the holder. A pool releases over any of its connections, so another connection needs a second sign.

import type { Replay, Step, Tenure } from "./key-model";

/** Why a deletion probably did not come from the holder. */
type Suspicion = "expired" | "refused" | "other";

export interface UncheckedDeletes {
  readonly kind: "unchecked_delete";
  /** Milliseconds since the start of the trace. */
  readonly moments: readonly number[];
  readonly after: Suspicion;
}

/** A step with its neighbors on the same connection. */
interface Turn extends Step {
  readonly before: Turn | undefined;
  next?: Turn;
}

/** An attempt this early may have found the key released since its reading. */
const UNSURE_START_MS = 50;
const AT_ONCE_MS = 5;
const CLEAN_UP_MS_MAX = 150;
/** Of the pause between two attempts. */
const CLEAN_UP_SHARE_MAX = 0.1;

export function findUncheckedDeletes({ steps, tenures }: Replay): UncheckedDeletes | null {
  const turns = linkByConnection(steps);
  const deletions = turns.filter(({ kind, isChecked }) => kind === "deleted" && !isChecked);
  const missed = new Set(steps.flatMap(({ kind, tenure }) => (kind === "missed" ? tenure : [])));
  const lapsed = new Set(tenures.slice(0, -1).filter(({ isDeleted }) => !isDeleted));
  const afterLapse = new Set(tenures.filter((_, index) => lapsed.has(tenures[index - 1] as Tenure)));
  const usuallyChecks = steps.some(({ kind, isChecked }) => kind === "deleted" && isChecked);
  // A connection of a single client releases what it has acquired, or cleans up after a refusal, before its next attempt.
  const unreleased = new Set(turns.flatMap((turn) => (isHolding(turn) && isAttempt(turn.next) ? turn.tenure : [])));
  const isPooled = deletions.some(
    (turn) =>
      !missed.has(turn.tenure) &&
      (unreleased.has(turn.tenure) || (isOthers(turn) && !isHolding(turn.before) && !isCleanUp(turn))),
  );

  const suspect = (turn: Turn): Suspicion | null => {
    const { tenure, use, before } = turn;
    // The holder's own release or renewal found the key gone.
    const isMissed = missed.has(tenure);
    const isSure = isMissed || !tenure.addresses.has(use.address);
    const hasLapsed = before !== undefined && before.kind !== "refused" && lapsed.has(before.tenure);
    if (isSure && (hasLapsed || (afterLapse.has(tenure) && (isMissed || before === undefined)))) return "expired";
    if (before?.kind === "refused" && (isMissed || (isSure && isCleanUp(turn) && !isPooled))) return "refused";
    return !tenure.addresses.has(use.address) && (isMissed || usuallyChecks) ? "other" : null;
  };
  const after = deletions.map(suspect).find((suspicion) => suspicion !== null);
  if (after === undefined) return null;
  // A holder whose lock was deleted goes on to delete that of its successor.
  const found = deletions.filter((turn) => suspect(turn) !== null || (!isPooled && isOthers(turn)));
  return { kind: "unchecked_delete", moments: found.map(({ use }) => use.at), after };
}

function linkByConnection(steps: readonly Step[]): Turn[] {
  const latest = new Map<string, Turn>();
  return steps.map((step) => {
    const turn = { ...step, before: latest.get(step.use.address) };
    if (turn.before) turn.before.next = turn;
    latest.set(step.use.address, turn);
    return turn;
  });
}

/** A `finally` block follows the last refusal at once. A holder's release follows its work, whenever others are refused. */
function isCleanUp({ use, before: refusal, next }: Turn): boolean {
  if (refusal?.kind !== "refused") return false;
  const { tenure, before: earlier } = refusal;
  if (tenure.addresses.size === 0 && refusal.use.at < UNSURE_START_MS) return false;
  const delayMs = use.at - refusal.use.at;
  if (delayMs > Math.min(CLEAN_UP_MS_MAX, Math.max(AT_ONCE_MS, 2 * (refusal.use.at - tenure.from)))) return false;
  if (earlier?.kind !== "refused") return true;
  const pauseMs = refusal.use.at - earlier.use.at;
  const hasGivenUp = next === undefined || next.use.at - use.at > 2 * pauseMs;
  return hasGivenUp && delayMs <= CLEAN_UP_SHARE_MAX * pauseMs;
}

function isOthers({ tenure, use }: Step): boolean {
  return tenure.addresses.size > 0 && !tenure.addresses.has(use.address);
}

function isHolding(step: Step | undefined): boolean {
  return step?.kind === "acquired" || step?.kind === "renewed";
}

function isAttempt(step: Step | undefined): boolean {
  return step?.kind === "acquired" || step?.kind === "refused";
}
