import { describe, expect, test } from "vitest";
import { play } from "@/test/support/scorecard/play";
import { describeSetup, listSetups } from "@/test/support/scorecard/world";
import { WORLDS } from "@/test/unit/scorecard/all-worlds";

for (const world of WORLDS) {
  describe(world.name, () => {
    for (const setup of listSetups(world)) {
      test(describeSetup(setup), async () => expect(await play(world, setup)).toEqual([]));
    }
  });
}
