import { describe, expect, test } from "vitest";
import { EVIDENCE_KINDS } from "@/lib/contract";
import { play } from "@/test/support/scorecard/play";
import { describeSetup, listSetups } from "@/test/support/scorecard/world";
import { EVIDENCE_WORLDS, PRESENCE_WORLDS } from "./evidence-worlds";
import { SCORECARD } from "./worlds";

const WORLDS = [...SCORECARD, ...EVIDENCE_WORLDS, ...PRESENCE_WORLDS];

for (const world of WORLDS) {
  describe(world.name, () => {
    for (const setup of listSetups(world)) {
      test(describeSetup(setup), async () => expect(await play(world, setup)).toEqual([]));
    }
  });
}

test.each(EVIDENCE_KINDS)("the evidence %s has a world with it and one without", (kind) => {
  const expected = WORLDS.flatMap((world) => world.expected.map(({ evidence }) => evidence?.[kind]));
  expect(expected).toEqual(expect.arrayContaining([true, false]));
});
