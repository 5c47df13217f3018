import { PURPOSES } from "@/lib/contract";
import type { Assessed } from "../holds/observation";
import { findConditionRow, listEvidenceKinds } from "./assess/assess";
import { type Condition, hasUnexplained, isAboutEarlierToken, isHeld, type LockFacts } from "./assess/facts";
import type { LockRow } from "./rows/row";

/** What an assessment adds to the lock's current hold. */
export function summarizeForHold(facts: LockFacts, { assessment, observedBy, holderName }: LockRow): Assessed {
  const { now, holder, isInOutage, verdict } = facts;
  const { issue, status, conditions } = assessment;
  const { holderLabel, holderProcess = holderLabel } = facts.layout ?? {};
  // Without a quorum, the keys of a thread may be those of the next holder, or of a waiter.
  const mayNameOther = facts.layout?.group !== undefined && !isHeld(facts);
  const concernsHold = (condition: Condition): boolean =>
    condition.severity !== null && condition.explainedBy === null && !isAboutEarlierToken(condition, facts);
  const isOwn = (condition: Condition): boolean => {
    const { followsNodes, appliesWhileFree } = findConditionRow(condition);
    return concernsHold(condition) && !followsNodes && !appliesWhileFree;
  };
  return {
    kind: "assessment",
    at: now,
    holder,
    isInOutage,
    isExempt: facts.isManual || PURPOSES[facts.purpose].age === null,
    purpose: facts.purpose,
    layoutPurpose: facts.layout?.usage?.purpose ?? "mutex",
    isOverdue: hasUnexplained(conditions, "held_long"),
    observedBy,
    isConfirmed: facts.certainty === "confirmed",
    label: mayNameOther ? null : holderProcess || null,
    holderName,
    isHolderAbsent: hasUnexplained(conditions, "holder_disconnected"),
    condition:
      issue === null || !conditions.some(concernsHold)
        ? null
        : {
            evidence: listEvidenceKinds(assessment, verdict.votes),
            verdict: verdict.kind,
            status,
            severity: issue.severity,
          },
    isNotable: issue !== null && conditions.some(isOwn),
  };
}
