import { describe, expect, test } from "vitest";
import { loadStage } from "../../tools/mutants/load-mutant";
import { MUTANTS } from "../../tools/mutants/mutants";

/** Runs a unit test over an engine. @returns whether it passes */
async function passes({ tests }: Awaited<ReturnType<typeof loadStage>>, name: string): Promise<boolean> {
  const rows = tests.get(name);
  if (rows === undefined) throw new Error(`there is no test ${name}`);
  try {
    for (const run of rows) await run();
    return true;
  } catch {
    return false; // whatever it says: the test has failed
  }
}

describe("an engine without one of its rules fails a unit test", () => {
  for (const { name, edits, caughtBy } of MUTANTS) {
    test(name, async () => expect(await passes(await loadStage(edits), caughtBy), caughtBy).toBe(false));
  }
});

test("the engine as it is passes these tests here, too", async () => {
  const stage = await loadStage([]);
  for (const { caughtBy } of MUTANTS) expect(await passes(stage, caughtBy), caughtBy).toBe(true);
});

test("a mutant whose code is gone is noticed, and one that is ambiguous", async () => {
  const file = "engine/core/arithmetic.ts";
  for (const old of ["Math.ceil(membership)", "membership"]) {
    await expect(loadStage([[file, old, ""]])).rejects.toThrow(`not exactly once in ${file}`);
  }
  await expect(loadStage([["engine/core/gone.ts", "x", ""]])).rejects.toThrow("engine/core/gone.ts was never loaded");
});
