// What the rows of the advice table test.

import { findConditionRow } from "./assess";
import { type DataSign, findDataSign } from "./data-signs";
import type { Assessment, Condition, LockFacts } from "./facts";
import type { Plan } from "./plan";

export interface Situation extends Pick<Assessment, "conditions" | "issue"> {
  readonly facts: LockFacts;
  readonly assessment: Assessment;
  readonly dataSign: DataSign | null;
  readonly isFree: boolean;
  /** The conditions that have a severity and no explanation. */
  readonly raised: readonly Condition[];
  /** The worst raised condition about earlier holds; undefined if one about the current hold takes precedence. */
  readonly series: Condition | undefined;
  /** The worst raised condition about the current hold; otherwise `no_expiry`, if the key may have been abandoned. */
  readonly worst: Condition | undefined;
}

export interface AdviceRow {
  when(situation: Situation): boolean;
  advise(situation: Situation): Plan;
}

export function toSituation(facts: LockFacts, assessment: Assessment): Situation {
  const { conditions, issue } = assessment;
  const active = conditions.filter(({ explainedBy }) => explainedBy === null);
  const raised = active.filter(({ severity }) => severity !== null);
  const own = raised.filter(({ kind }) => kind !== "force_expire_unfinished");
  // A condition that applies to a free lock is about earlier holds or other clients.
  const series = own.find((condition) => findConditionRow(condition).appliesWhileFree);
  // The current hold comes before earlier ones, and those before a node's failure.
  const current = own.find(
    (each) => !findConditionRow(each).appliesWhileFree && !(series && findConditionRow(each).followsNodes),
  );
  // A key may have been abandoned if its start was not observed, or if it is only a possible lock.
  const mayBeOrphan = !facts.hold.isStartExact || facts.certainty === "possible";
  return {
    facts,
    assessment,
    conditions,
    issue,
    dataSign: findDataSign(facts),
    isFree: facts.verdict.kind === "free",
    raised,
    series: current === undefined ? series : undefined,
    worst: current ?? (mayBeOrphan ? active.find(({ kind }) => kind === "no_expiry") : undefined),
  };
}
