import type { History } from "./history";
import type { Script } from "./script";

/** What must not happen. A `disagreement` is between two views of one lock. */
export type Check =
  "wrong deletion" | "false statement" | "missing warning" | "needless refusal" | "wrong verdict" | "disagreement";

export interface Finding {
  readonly check: Check;
  /** The same for all findings of one class. */
  readonly kind: string;
  readonly history: History;
  /** If it has one, the history has no steps. */
  readonly script?: Script;
  readonly lock: string;
  readonly detail: string;
}

/** What the checks found in some histories. */
export class Score {
  readonly findings: Finding[] = [];
  /** Confirmations, excepted cases by their cause, and how often a definite answer was possible and was given. */
  readonly counts: Record<string, number> = {};

  count(name: string, isCounted = true): void {
    this.counts[name] = (this.counts[name] ?? 0) + Number(isCounted);
  }

  /** Counts a case in which the truth allowed a definite answer. */
  countAnswer(name: string, isGiven: boolean): void {
    this.count(`${name}: possible`);
    this.count(`${name}: given`, isGiven);
  }

  findShare(name: string): number {
    return (this.counts[`${name}: given`] ?? 0) / (this.counts[`${name}: possible`] ?? 0);
  }

  /** The number of findings of each class. */
  tally(): Record<string, number> {
    const tally: Record<string, number> = {};
    for (const { check, kind } of this.findings) tally[`${check}: ${kind}`] = (tally[`${check}: ${kind}`] ?? 0) + 1;
    return tally;
  }
}
