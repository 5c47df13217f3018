import type { LabCrowd, LabEvent, LabQuestion, LabScenario } from "@/lib/contract";
import type { ServerNeeds, Stage } from "./stage";

/** A question, and how the record answers it. */
export interface Question extends LabQuestion {
  /** Pure. @returns index of the right option; null when the record does not show it */
  answer(events: readonly LabEvent[], n: number): number | null;
}

/** One claim about Redlock, tried on real processes. */
export interface Scenario extends Omit<LabScenario, "questions" | "crowd"> {
  /** The default crowd. */
  readonly crowd?: LabCrowd;
  /** Questions to the viewer, in this order. */
  readonly questions?: readonly Question[];
  /** Additional arguments of its redis-servers. */
  readonly servers?: ServerNeeds;
  /** Time between two readings of the nodes, milliseconds. For scenarios with so many events that each reading would fill the record. */
  readonly lookEveryMs?: number;
  /** Limit of the run, milliseconds, if it needs more time than others. */
  readonly limitMs?: number;
  /**
   * Runs the steps. The results are recorded by the stage.
   *
   * @throws Error when a step could not be done, so that nothing was shown. A claim that turns out wrong is not an error
   */
  play(stage: Stage): Promise<void>;
  /**
   * The claims of the scenario, each with whether the record confirms it. Pure; never empty. The tests change the record so that a claim is false,
   * and its check must then fail.
   *
   * @param crowd that was used; null where the scenario has none
   */
  check(events: readonly LabEvent[], n: number, crowd: LabCrowd | null): Readonly<Record<string, boolean>>;
}
