import { describe, expect, test } from "vitest";
import { loadRealStage } from "../../mutants/load-mutant";
import { SCRIPT_MUTANTS } from "../../mutants/script-mutants";
import { runs } from "../../support/soak";

const mutants = SCRIPT_MUTANTS.slice(0, runs(2, SCRIPT_MUTANTS.length));

describe("scripts and guard without one of their rules are caught on a real server", () => {
  test.for(mutants)("$name", async ({ edit, caughtBy }) => {
    const { REAL_CHECKS } = await loadRealStage([edit]);
    expect(await REAL_CHECKS[caughtBy]()).not.toBeNull();
  });
});

test("as they are they pass these checks, and every check catches a mutant", async () => {
  const { REAL_CHECKS } = await loadRealStage([]);
  const checks = [...new Set(mutants.map(({ caughtBy }) => caughtBy))];
  const found = await Promise.all(checks.map(async (name) => [name, await REAL_CHECKS[name]()]));
  expect(found.filter(([, trouble]) => trouble !== null)).toEqual([]);
  const catchers = new Set<string>(SCRIPT_MUTANTS.map(({ caughtBy }) => caughtBy));
  expect(Object.keys(REAL_CHECKS).filter((name) => !catchers.has(name))).toEqual([]);
});
