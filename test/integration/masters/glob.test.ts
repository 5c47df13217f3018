import * as fc from "fast-check";
import { afterAll, expect, test } from "vitest";
import { globMatcher } from "@/lib/masters/layouts";
import { MasterWorld } from "../../support/engine/test-master";

const world = new MasterWorld();
afterAll(() => world.clear());

const characters = fc.constantFrom(..."abcz-]^\\[*?");
const textOf = (maxLength: number) => fc.string({ unit: characters, minLength: 1, maxLength });

test("a pattern matches the keys that it matches in Redis", async () => {
  const { client } = await world.server();
  const keys = [...new Set(await fc.sample(textOf(6), { numRuns: 1000, seed: 1 }))];
  await client.mset(keys.flatMap((key) => [key, "1"]));
  await fc.assert(
    fc.property(textOf(9), async (pattern) => {
      const matches = globMatcher(pattern);
      expect(keys.filter((key) => matches(key)).sort()).toEqual((await client.keys(pattern)).sort());
    }),
    { numRuns: 1000 },
  );
});
