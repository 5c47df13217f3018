import type { Issue } from "@/lib/contract";
import type { LockRow } from "../rows/row";

/**
 * How long an issue is remembered after it was last seen, or after the last outage. If it returns by then with a hold
 * that is older than the interruption, it keeps its start time.
 */
const INTERRUPTION_MS_MAX = 60_000;

interface Dated extends Pick<Issue, "kind"> {
  readonly sample: readonly Pick<LockRow, "firstSeenAt" | "assessment" | "verdict">[];
  since: number;
}

interface KnownIssue extends Pick<Dated, "kind" | "since"> {
  readonly seenAt: number;
  readonly isAbandoned: boolean;
}

/** Remembers when issues began, since their locks come and go, and an outage hides their evidence. Times are monotonic milliseconds. */
export class IssueAges {
  readonly #known = new Map<string, KnownIssue>();
  #updatedAt = Number.NEGATIVE_INFINITY;
  #outageAt = Number.NEGATIVE_INFINITY;

  /** Sets `since` of the issues that continue an earlier one. @param issues all present ones, by their keys */
  update(issues: ReadonlyMap<string, Dated>, now: number): void {
    for (const [key, issue] of issues) {
      const known = this.#known.get(key);
      const { kind, since, seenAt } = known ?? { kind: issue.kind, since: now, seenAt: this.#updatedAt };
      const continues =
        seenAt === this.#updatedAt || issue.sample.some(({ firstSeenAt }) => (firstSeenAt ?? now) <= seenAt);
      // An outage shares its issue with the failures that led to it, but is younger than they are.
      const isNewOutage = issue.kind === "no_quorum" && kind !== issue.kind;
      // Likewise, a holder that has stopped shares its issue with an earlier warning about its long hold.
      const isAbandoned =
        issue.sample.length > 0 && issue.sample.every(({ assessment }) => assessment.issue?.isAbandoned);
      const isNewlyAbandoned = isAbandoned && known?.isAbandoned === false;
      issue.since = Math.min(issue.since, continues && !isNewOutage && !isNewlyAbandoned ? since : now);
      this.#known.set(key, { kind: issue.kind, since: issue.since, seenAt: now, isAbandoned });
      // One failed node can be enough to hide a split.
      if (issue.kind === "no_quorum" || issue.sample.some(({ verdict }) => verdict === "possibly_held"))
        this.#outageAt = now;
    }
    this.#updatedAt = now;
    for (const [key, { seenAt }] of this.#known)
      if (now - Math.max(seenAt, this.#outageAt) > INTERRUPTION_MS_MAX) this.#known.delete(key);
  }
}
