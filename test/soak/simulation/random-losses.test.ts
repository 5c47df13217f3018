import { expect, test } from "vitest";
import { LOSS_SETUPS, scoreLosses } from "@/test/support/scorecard/random-losses";

const SEEDS = Array.from({ length: 100 }, (_, index) => index + 1);

test.for(LOSS_SETUPS)("the record of random faults is true: $nodes, $library", { timeout: 600_000 }, async (setup) => {
  const { errors, counts } = await scoreLosses(setup, SEEDS);
  expect(errors).toEqual([]);
  expect(counts.lost).toBeGreaterThan(0.1 * counts.holds);
  expect(counts.unknown).toBeLessThan(0.05 * counts.holds);
  expect(counts.unseen).toBeLessThan(0.02 * counts.holds);
  expect(counts.undecided).toBeLessThan(0.15 * counts.incidents);
});

test.for(LOSS_SETUPS)("a suspended console states nothing false: $nodes, $library", async (setup) => {
  const { errors, counts } = await scoreLosses({ ...setup, isSuspended: true }, SEEDS);
  expect(errors).toEqual([]);
  expect(counts.lost).toBeGreaterThan(0);
});
