import type { Evidence, IssueKind } from "@/lib/contract";
import type { ConditionKind, Explanation, Found, LockFacts, Rating } from "../facts";
import type { SafeAdvice } from "../phrases";

export interface ConditionRow {
  readonly kind: ConditionKind;
  /** When it applies, and what a computed rating depends on, for docs/conditions.md. */
  readonly summary: string;
  /** Whether it applies; or in how many milliseconds it will if nothing changes, with 0 or less for now. */
  detect(facts: LockFacts, found: Found): boolean | number;
  /** As `detect`, for a rating that gets worse with time. */
  worsensIn?(facts: LockFacts): boolean | number;
  readonly explainedBy?: readonly Exclude<Explanation, "purpose">[];
  readonly rating: Rating | ((facts: LockFacts, found: Found) => Rating);
  readonly issue: IssueKind;
  /** A node failure can cause it. */
  readonly followsNodes?: true;
  /** It is about earlier holds, so it also applies while the lock is free. */
  readonly isOfSeries?: true;
  evidence?(facts: LockFacts, found: Found): Evidence | null;
  /** Without running times or counts, so that it also fits a group of locks and stays true in a notification. */
  advice(facts: LockFacts, found: Found): SafeAdvice;
}
