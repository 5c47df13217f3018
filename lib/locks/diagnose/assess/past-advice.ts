// Advice that follows from a lock's recorded holds, and from what else is known of its name.

import { explainSuccession, type HoldRecord, toApiHold } from "@/lib/contract";
import { suggestsData } from "@/lib/masters/layouts";
import type { LockFacts } from "./facts";
import { none, type SafeAdvice } from "./phrases";

const COMPARE_TTL = "Compare the TTL with the time that the work takes, and look for crashes in the logs.";

/** The holds that have ended, oldest first. Empty for a name that suggests data, whose expiry means nothing. */
function listEndedHolds({ recentHolds, holds, resource, rule }: LockFacts): readonly HoldRecord[] {
  const isData = suggestsData(resource, undefined) && !holds.some(({ isConfirmed }) => isConfirmed);
  if (isData || rule?.kind === "not_locks") return [];
  return (recentHolds ?? holds.map(({ record }) => record)).filter(({ kind, end }) => kind === "hold" && end !== null);
}

export function hasEndedHolds(facts: LockFacts): boolean {
  return listEndedHolds(facts).length > 0;
}

/** How many of the latest holds in a row have expired without a release, unless they were meant to. */
export function countExpiries(facts: LockFacts): number {
  if (facts.purpose === "expire") return 0;
  const holds = listEndedHolds(facts);
  const isUnreleased = ({ end, releasedAt, purpose }: HoldRecord): boolean =>
    end === "expired" && releasedAt === null && purpose !== "expire";
  return holds.length - 1 - holds.findLastIndex((hold) => !isUnreleased(hold));
}

/** The step that precedes those for a hung job, since stopping a holder does not cure a TTL that is too short. */
export function listExpirySteps(facts: LockFacts): string[] {
  const count = facts.hold.renewals > 0 || facts.verdict.noExpiry ? 0 : countExpiries(facts);
  if (count === 0) return [];
  const holds = count === 1 ? "previous hold" : "recent holds";
  return [`Its ${holds} expired without a release, so the work may outlast the TTL. ${COMPARE_TTL}`];
}

/**
 * Advice for a free lock with recorded holds. Those show that the name is right, so the advice does not question it.
 */
export function adviseOnEndedHolds(facts: LockFacts): SafeAdvice {
  const newestFirst = listEndedHolds(facts)
    .map((hold) => toApiHold(hold, false))
    .toReversed();
  const succession = explainSuccession({ holds: newestFirst, gaps: [] });
  const free = "No client holds the lock now.";
  if (succession?.certainty !== "successive") return none(free);
  const { text, nextStep } = succession.cause;
  return none(`${free} If a job ran twice, its holds may have followed each other. ${text} ${nextStep}`);
}

/**
 * What to change in the application although the lock is fine now. Any such step rules out the advice to do nothing.
 */
export function listApplicationSteps({ hasTracedMistake, isAlsoHeld }: LockFacts): string[] {
  const steps: string[] = [];
  if (isAlsoHeld)
    steps.push(
      "A lock with this name is also held elsewhere. If both protect the same resource, make all clients use one database and one key prefix.",
    );
  if (hasTracedMistake) steps.push("Change the application as the trace concludes, then trace again to check the fix.");
  return steps;
}
