import { expect, test } from "vitest";
import { EVIDENCE_KINDS } from "@/lib/contract";
import { play } from "@/test/support/scorecard/play";
import { describeSetup, listSetups } from "@/test/support/scorecard/world";
import { WORLDS } from "./all-worlds";

// One set-up of each world. test/soak/scorecard.test.ts plays them all.
for (const [index, world] of WORLDS.entries()) {
  const setups = listSetups(world);
  const setup = setups[(7 * index) % setups.length] as (typeof setups)[number];
  test(`${world.name}: ${describeSetup(setup)}`, async () => expect(await play(world, setup)).toEqual([]));
}

test.each(EVIDENCE_KINDS)("the evidence %s has a world with it and one without", (kind) => {
  const expected = WORLDS.flatMap((world) => world.expected.map(({ evidence }) => evidence?.[kind]));
  expect(expected).toEqual(expect.arrayContaining([true, false]));
});
