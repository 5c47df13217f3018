import { describe, expect, test } from "vitest";
import { play } from "@/test/support/scorecard/play";
import { describeSetup, listSetups, type Setup } from "@/test/support/scorecard/world";
import { WORLDS } from "@/test/unit/scorecard/all-worlds";

// Every world on every topology with every library. The console's start and the open page take turns: test/soak plays all their combinations.
for (const [index, world] of WORLDS.entries()) {
  const groups = new Map<string, Setup[]>();
  for (const setup of listSetups(world)) {
    const key = `${setup.nodes} ${setup.library}`;
    groups.set(key, [...(groups.get(key) ?? []), setup]);
  }
  describe(world.name, () => {
    for (const [turn, setups] of [...groups.values()].entries()) {
      const setup = setups[(index + turn) % setups.length] as Setup;
      test(describeSetup(setup), async () => expect(await play(world, setup)).toEqual([]));
    }
  });
}
