import { describe, expect, test } from "vitest";
import { play } from "@/test/support/scorecard/play";
import { describeSetup, rotateSetups } from "@/test/support/scorecard/world";
import { WORLDS } from "@/test/unit/scorecard/all-worlds";
import { createWorkload } from "../../support/workload/jobs";

for (const [index, world] of WORLDS.entries()) {
  describe(world.name, () => {
    for (const [turn, setup] of rotateSetups(world, index).entries()) {
      const workload = createWorkload(1 + turn, 0.1);
      test(describeSetup(setup), async () => expect(await play(world, setup, workload)).toEqual([]));
    }
  });
}
