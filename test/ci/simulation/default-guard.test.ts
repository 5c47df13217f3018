import { describe, expect, test } from "vitest";
import { RedlockEngine } from "@/lib/engine/core";
import { SeededRandom, VirtualClock } from "@/lib/engine/testing";
import { GuardedServer, RESOURCE, RecordingNode } from "../../support/engine/guard-nodes";
import { playGuardWorlds } from "../../support/engine/guard-world";
import { IS_SOAK } from "../../support/soak";
import { GUARD_MUTANTS } from "../../tools/mutants/guard-mutants";
import { loadStage } from "../../tools/mutants/load-mutant";

const SCHEDULES = IS_SOAK ? 3000 : 100;

test("with no option set, the engine keeps its promise, orders its fences, and grants whatever the rules allow", async () => {
  const { violations, grants, reclaims, excepted } = await playGuardWorlds(1, SCHEDULES);
  expect(violations).toEqual([]);
  expect(grants).toBeGreaterThan(5 * SCHEDULES);
  expect(reclaims).toBeGreaterThan(SCHEDULES);
  expect(Object.values(excepted).reduce((sum, count) => sum + count)).toBeLessThan(grants / 10);
});

describe("the simulation finds a missing rule", () => {
  for (const { name, edit, seed } of GUARD_MUTANTS) {
    test(name, async () => {
      const [violation = ""] = (await (await loadStage([edit])).playGuardWorlds(seed, 1000, true)).violations;
      expect(violation).toMatch(/^seed /);
      // Otherwise the schedule shows a fault that the engine has without the edit too.
      expect((await playGuardWorlds(Number.parseInt(violation.slice("seed ".length), 10), 1)).violations).toEqual([]);
    });
  }
});

/** Grants in 40s to twelve contenders in three regions, each of which has one node. */
async function countDistantGrants(areEvicting: boolean, fair: boolean): Promise<number> {
  const clock = new VirtualClock();
  const servers = ["a", "b", "c"].map((name) => new GuardedServer(name, clock, 1));
  const engines = Array.from({ length: 12 }, (_, index) => {
    const nodes = servers.map((server) => new RecordingNode(server, clock));
    for (const [region, { link }] of nodes.entries()) link.delay(region === index % 3 ? 0 : 35);
    return new RedlockEngine(nodes, { clock, random: new SeededRandom(index), settings: { nodeTimeoutMs: 200, fair } });
  });
  await clock.until(Promise.all(engines.map((engine, index) => engine.tryAcquire([`first:${index}`], 1000))));
  if (areEvicting) for (const server of servers) server.evict("other keys");
  const endsAt = clock.now() + 40_000;
  let grants = 0;
  const contend = async (engine: RedlockEngine) => {
    while (clock.now() < endsAt) {
      const outcome = await engine.tryAcquire([RESOURCE], 10_000, { retryCount: 10 });
      if (outcome.kind !== "acquired") continue;
      grants += 1;
      await outcome.lock.release();
    }
  };
  await clock.until(Promise.all(engines.map(contend)));
  return grants;
}

test.each([false, true])("distant contenders still take turns while every node evicts; fair: %s", async (fair) => {
  const [evicting, healthy] = [await countDistantGrants(true, fair), await countDistantGrants(false, fair)];
  expect(evicting).toBeGreaterThan(healthy / 3);
});
