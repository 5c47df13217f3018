import * as fc from "fast-check";
import { expect, test } from "vitest";
import type { WorldPlan } from "../../support/engine/redlock-world";
import { faultPlans } from "../../support/engine/world-plans";
import { loadStage } from "../../tools/mutants/load-mutant";
import { MUTANTS } from "../../tools/mutants/mutants";

/** Seed of this run; another finds other schedules. */
const SEED = 20_261;
const RUNS = 500;

test.each([
  // As many as are left when each of them is needed.
  ["no quarantine", 4],
  ["failed extension releases", 3],
  ["quorum of N/2", 1],
])(
  `a schedule that breaks the mutant "%s" is found, and shrinks to at most %i faults (seed ${SEED})`,
  async (name, most) => {
    const mutant = MUTANTS.find((each) => each.name === name);
    if (mutant === undefined) throw new Error(`no mutant ${name}`);
    const { brokenByFaults } = await loadStage(mutant.edits);
    const isSound = async (plan: WorldPlan): Promise<boolean> => (await brokenByFaults(plan)).length === 0;
    const found = Promise.withResolvers<WorldPlan | undefined>();
    await fc.assert(fc.property(faultPlans, isSound), {
      seed: SEED,
      numRuns: RUNS,
      // The default ones would throw the counterexample.
      noDefaultPlugins: true,
      plugins: [() => ({ onAllRunsComplete: ({ counterexample }) => found.resolve(counterexample?.[0]) })],
    });
    const plan = await found.promise;
    if (plan === undefined) throw new Error(`not found in ${RUNS} runs`);
    expect(plan.faults.length, JSON.stringify(plan.faults)).toBeLessThanOrEqual(most);
    // What is left is whole: the same plan breaks it again.
    expect(await isSound(plan)).toBe(false);
    for (const [index, fault] of plan.faults.entries()) {
      const faults = plan.faults.toSpliced(index, 1);
      expect(await isSound({ ...plan, faults }), `without ${JSON.stringify(fault)}`).toBe(true);
    }
  },
  120_000,
);
