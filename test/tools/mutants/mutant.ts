import type { Edit } from "./load-mutant";

export const RANDOM_FAULTS = "random faults";

/** With clocks of nodes that are set, which breaks mutual exclusion by design: only the fences are looked at. */
export const RANDOM_STEPS = "random faults and steps of clocks";

/** The engine with one rule of Redlock taken out. */
export interface Mutant {
  readonly name: string;
  /** Library in which this is, or was, the rule. */
  readonly seenIn?: string;
  readonly edits: readonly Edit[];
  /** The unit test that must fail, by its name without the values of a table. */
  readonly caughtBy: string;
  /** Random faults from a fixed seed that must show it too. */
  readonly isSeenBy?: typeof RANDOM_FAULTS | typeof RANDOM_STEPS;
}
