import { type AlertCause, assessAvailability } from "@/lib/contract";
import { describeEnding, recallHolds } from "./ending";
import type { Before, Facts, Finding, Rule } from "./facts";
import { twoHolders } from "./holder-rule";
import { lockRule } from "./lock-rules";
import { noQuorum, oneFailureAway, quarantined } from "./node-rules";
import type { Ending, Member, StoredAlert } from "./state";

const RULES: Readonly<Record<AlertCause, Rule>> = {
  no_quorum: noQuorum,
  one_failure_away: oneFailureAway,
  two_holders: twoHolders,
  stuck: lockRule("stuck"),
  no_expiry: lockRule("no_expiry"),
  quarantined,
};

/** What is seen at one moment. */
export interface ObservedProblems {
  readonly problems: readonly Finding[];
  /** Whether an alert that is not among the problems is known to be over. */
  readonly isOver: (alert: StoredAlert) => boolean;
  readonly describeEnding?: (alert: StoredAlert) => Ending | undefined;
  readonly hasEnded?: (hold: Pick<Member, "resource" | "fingerprint">) => boolean;
  readonly recallHolds?: (alert: StoredAlert, problem: Finding) => StoredAlert["earlier"];
}

/** The problems of which people are told. */
export function observeProblems(facts: Facts, before: Before): ObservedProblems {
  return {
    problems: Object.values(RULES)
      .flatMap((rule) => rule.find(facts, before))
      .map((problem) => ({ ...problem, runbookUrl: facts.findRunbook?.(problem.locks) })),
    isOver: (alert) => RULES[alert.cause].isOver(alert, facts, before),
    describeEnding: (alert) => describeEnding(alert, facts),
    hasEnded: ({ resource, fingerprint }) => (facts.findHold?.(resource, fingerprint)?.end ?? null) !== null,
    recallHolds: (alert, problem) => recallHolds(alert, problem, facts),
  };
}

const UNCONFIRMED = "Not confirmed now. Last observed: ";

/** Marks a firing alert that is neither observed nor known to be resolved, and replaces its outdated lock advice. */
export function markUnconfirmed(alert: StoredAlert, { problems }: ObservedProblems, { cluster }: Facts): StoredAlert {
  if (alert.goneAt !== null || alert.cause === "two_holders" || problems.some(({ id }) => id === alert.id))
    return alert;
  const { n, canLose } = assessAvailability(cluster);
  const isBlocked = alert.locks.length > 0 && canLose < 0;
  return {
    ...alert,
    isUnconfirmed: true,
    text: alert.isUnconfirmed ? alert.text : `${UNCONFIRMED}${alert.text}`,
    operatorStep: undefined,
    nextStep: isBlocked
      ? `Wait. Restore the ${n === 1 ? "server" : "quorum"} first, then check the lock again.`
      : "Check the current state in the console before you act.",
  };
}
