import { describe, expect, test } from "vitest";
import { loadRealStage } from "../../tools/mutants/load-mutant";
import { SCRIPT_MUTANTS } from "../../tools/mutants/script-mutants";

describe("scripts and guard without one of their rules are caught on a real server", () => {
  test.for(SCRIPT_MUTANTS)("$name", async ({ edit, caughtBy }) => {
    const { REAL_CHECKS } = await loadRealStage([edit]);
    expect(await REAL_CHECKS[caughtBy]()).not.toBeNull();
  });
});

test("as they are they pass these checks, and every check catches a mutant", async () => {
  const { REAL_CHECKS } = await loadRealStage([]);
  const checks = [...new Set(SCRIPT_MUTANTS.map(({ caughtBy }) => caughtBy))];
  const found = await Promise.all(checks.map(async (name) => [name, await REAL_CHECKS[name]()]));
  expect(found.filter(([, trouble]) => trouble !== null)).toEqual([]);
  const catchers = new Set<string>(checks);
  expect(Object.keys(REAL_CHECKS).filter((name) => !catchers.has(name))).toEqual([]);
});
