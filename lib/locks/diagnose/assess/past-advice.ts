// Advice that follows from a lock's recorded holds, and from what else is known of its name.

import { explainLosses, explainSuccession, type HoldRecord, toApiHold } from "@/lib/contract";
import { suggestsData } from "@/lib/masters/layouts";
import { listFormerHolders } from "../../holds/validity/validity";
import type { LockFacts } from "./facts";
import { none, type Plan, type Step } from "./plan";

export const COMPARE_TTL =
  "Check in the logs whether the work was still running at the expiry: if so, the TTL is too short; if not, the holder crashed or its release failed.";

/** An expiry or a loss is recent if it came at most this long before the latest hold began. */
const RECENT_EXPIRY_MS = 60 * 60_000;

/** The holds that have ended, oldest first. Empty for a name that suggests data, whose expiry means nothing. */
function listEndedHolds({ recentHolds, holds, resource, rule }: LockFacts): readonly HoldRecord[] {
  const isData = suggestsData(resource, undefined) && !holds.some(({ isConfirmed }) => isConfirmed);
  if (isData || rule?.kind === "not_locks") return [];
  return (recentHolds ?? holds.map(({ record }) => record)).filter(({ kind, end }) => kind === "hold" && end !== null);
}

/** A trace found that the release does not match. That explains the expiries, and a longer TTL would make them worse. */
export function hasFailingRelease({ tracedMistakes = [] }: LockFacts): boolean {
  return tracedMistakes.includes("mismatched_release");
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
export function listExpirySteps(facts: LockFacts): Step[] {
  const count = facts.hold.renewals > 0 || facts.verdict.noExpiry ? 0 : countExpiries(facts);
  if (count === 0 || hasFailingRelease(facts)) return [];
  const holds = count === 1 ? "previous hold" : "recent holds";
  const brief = `Its ${holds} expired without a release.`;
  return [{ text: `${brief} ${COMPARE_TTL}`, brief }];
}

/** The latest hold that recently ran into its TTL without being meant to, also if others were released since. */
function findRecentExpiry(facts: LockFacts): HoldRecord | undefined {
  if (facts.purpose === "expire") return undefined;
  const holds = listEndedHolds(facts);
  const since = (holds.at(-1)?.startedAt ?? 0) - RECENT_EXPIRY_MS;
  return holds.findLast(
    ({ end, endedAt, purpose, isExcused }) =>
      end === "expired" && purpose !== "expire" && !isExcused && (endedAt ?? 0) >= since,
  );
}

/**
 * Advice for a free lock with recorded holds. Those show that the name is right, so the advice does not question it.
 * A loss or an expiry was observed, so it comes before the causes that a deletion only leaves room for.
 */
export function adviseOnEndedHolds(facts: LockFacts): Plan {
  const free =
    listFormerHolders(facts.holds, facts.now).length > 0
      ? "No key with this name, but a former holder may still rely on the lock."
      : "No client holds the lock now.";
  const newestFirst = listEndedHolds(facts)
    .map((hold) => toApiHold(hold, false))
    .toReversed();
  const [loss] = explainLosses(newestFirst);
  if (loss !== undefined && loss.second.from >= (newestFirst[0]?.startedAt ?? 0) - RECENT_EXPIRY_MS)
    return none(
      `${free} If a job ran twice, two recent holds may have overlapped. ${loss.cause.text} ${loss.cause.nextStep}`,
    );
  const expired = findRecentExpiry(facts);
  if (expired !== undefined) {
    const cause =
      expired.releasedAt === null ? "and no release was seen" : "and its holder sent the release only afterward";
    const lateDelete = "A late DEL would also remove the next holder's lock, which a trace shows (admin role).";
    return {
      ...none(`${free} If a job ran twice: a recent hold expired, ${cause}. ${COMPARE_TTL} ${lateDelete}`),
      buttons: ["trace"],
    };
  }
  const succession = explainSuccession({ holds: newestFirst, gaps: [] });
  if (succession?.certainty !== "successive") return none(free);
  const { text, nextStep } = succession.cause;
  return { ...none(`${free} If a job ran twice, the keys do not show why. ${text} ${nextStep}`), buttons: ["trace"] };
}

/**
 * What to change in the application although the lock is fine now. Any such step rules out the advice to do nothing.
 */
export function listApplicationSteps({ tracedMistakes = [], isAlsoHeld }: LockFacts): string[] {
  const steps: string[] = [];
  if (isAlsoHeld)
    steps.push(
      "A lock with this name is also held elsewhere. If both protect the same resource, make all clients use one database and one key prefix.",
    );
  if (tracedMistakes.length > 0)
    steps.push("Change the application as the trace concludes, then trace again to check the fix.");
  return steps;
}
