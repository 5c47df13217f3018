// Suggests a rule as the last step of a lock's advice. A rule is an admin's declaration about a name pattern, such as
// its purpose or expected hold time, and can make the lock's issue count as normal.

import { findConditionRow } from "./assess";
import { type Condition, type ConditionKind, hasUnexplained, type LockFacts } from "./facts";
import { hasFailingRelease } from "./past-advice";
import type { Step } from "./plan";

const MAY_BE_NORMAL: readonly ConditionKind[] = [
  "queue_stalled",
  "clients_refused",
  "accessed",
  "renewed_long",
  "held_long",
  "stated_age",
];

/** @param raised the conditions that make the issue */
export function offerRules(facts: LockFacts, raised: readonly Condition[]): Step | null {
  const { hold, series, confirmedBy } = facts;
  if (confirmedBy === "cycles")
    return {
      text: "To get alerts for it, mark it as a lock.",
      buttons: ["mark"],
    };
  // Late releases and jobs that were run again suggest that the expiry is unintended, so no rule is offered. A holder
  // that had shortened its TTL is an exception, since that may be a cooldown.
  if (hasUnexplained(raised, "expiring"))
    return (series?.expiries?.releasedLate && !series.hasShortenedTtl) ||
      series?.expiries?.reruns ||
      hasFailingRelease(facts)
      ? null
      : { text: "If the lock is left to expire on purpose, add a rule that says so.", buttons: ["expire"] };
  const own = raised.filter(
    (each) => each.kind !== "no_expiry" && each.kind !== "long_expiry" && !findConditionRow(each).followsNodes,
  );
  if (own.length === 0 || !own.every(({ kind }) => MAY_BE_NORMAL.includes(kind))) return null;
  // Every rule below would also confirm the key as a lock, but a retried idempotency key looks the same in a trace.
  if (confirmedBy === "trace" && hold.renewals === 0)
    return {
      text: "Only the commands on this key suggest a lock, so add a rule that says whether it is one.",
      buttons: ["mark"],
    };
  if (hold.expected !== undefined)
    return { text: "If the job can take this long, raise its expected hold time.", buttons: ["hold_time"] };
  const purposes = listOtherPurposes(facts);
  if (purposes.includes("leader"))
    return {
      text: "If it is a leader, add a Leader rule. If the job can take this long, add a rule with its hold time.",
      buttons: ["leader", "hold_time"],
    };
  return {
    text: `If the job can take this long, add a rule with its hold time${purposes.length > 0 ? " or its purpose" : ""}.`,
    buttons: ["hold_time", ...purposes],
  };
}

/** The purposes that would explain a long hold, and fit how the lock behaves. */
function listOtherPurposes({
  purpose,
  verdict,
  hold,
  layout,
}: LockFacts): readonly ("unique" | "schedule" | "expire" | "leader")[] {
  if (purpose !== "mutex") return [];
  if (verdict.noExpiry) return layout?.confidence === "certain" ? [] : ["unique", "schedule"];
  if (hold.ttlJump) return ["expire"];
  return hold.renewals === 0 ? ["expire", "unique"] : ["leader"];
}
