import { expect, test } from "vitest";
import { EVIDENCE_KINDS } from "@/lib/contract";
import { WORLDS } from "./all-worlds";

// test/ci/simulation/scorecard.test.ts plays the worlds.
test.each(EVIDENCE_KINDS.filter((kind) => kind !== "never_renewed"))(
  "the evidence %s has a world with it and one without",
  (kind) => {
    const expected = WORLDS.flatMap((world) => world.expected.map(({ evidence }) => evidence?.[kind]));
    expect(expected).toEqual(expect.arrayContaining([true, false]));
  },
);
