import { type Issue, isAboutNodes } from "../scorecard/observe";

const EXAMPLES_MAX = 3;

export interface IssueShare {
  /** `any`, or as in `warning stuck`. */
  readonly issue: string;
  readonly share: number;
  readonly examples: readonly string[];
}

/** The share of regular samples that had an issue about locks. */
export class IssueShares {
  readonly #kinds = new Map<string, { samples: number; readonly examples: Map<string, string> }>();
  #samples = 0;
  #samplesWithIssue = 0;

  add(all: readonly Issue[]): void {
    const byKind = new Map(
      all.filter((each) => !isAboutNodes(each)).map((each) => [`${each.severity} ${each.kind}`, each]),
    );
    this.#samples += 1;
    if (byKind.size > 0) this.#samplesWithIssue += 1;
    for (const [kind, { id, names, evidence }] of byKind) {
      const seen = this.#kinds.get(kind) ?? { samples: 0, examples: new Map() };
      seen.samples += 1;
      if (seen.examples.size < EXAMPLES_MAX) seen.examples.set(id, `${names} (${evidence.join(", ")})`);
      this.#kinds.set(kind, seen);
    }
  }

  /** `any` comes first. */
  list(): [IssueShare, ...IssueShare[]] {
    const kinds = [...this.#kinds].map(([issue, { samples, examples }]) => ({
      issue,
      share: samples / this.#samples,
      examples: [...examples.values()],
    }));
    return [{ issue: "any", share: this.#samplesWithIssue / this.#samples, examples: [] }, ...kinds];
  }
}
