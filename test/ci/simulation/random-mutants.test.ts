import { describe, expect, test } from "vitest";
import { loadStage } from "../../tools/mutants/load-mutant";
import { RANDOM_FAULTS, RANDOM_STEPS } from "../../tools/mutants/mutant";
import { MUTANTS } from "../../tools/mutants/mutants";

describe("random faults catch an engine without one of its rules", () => {
  for (const { name, edits, isSeenBy } of MUTANTS) {
    if (isSeenBy === undefined) continue;
    test(name, async () => {
      const { brokenByRandom } = await loadStage(edits);
      expect(await brokenByRandom(isSeenBy)).not.toBeNull();
    });
  }
});

test.each([RANDOM_FAULTS, RANDOM_STEPS] as const)("the engine as it is passes the same %s", async (by) => {
  const { brokenByRandom } = await loadStage([]);
  expect(await brokenByRandom(by)).toBeNull();
});
