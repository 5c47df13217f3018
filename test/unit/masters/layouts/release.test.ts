import { expect, test } from "vitest";
import { keyFromBytes } from "@/lib/engine/core";
import { KNOWN_LAYOUTS, type ReleaseRecipe } from "@/lib/masters/layouts";

const CLIENT = "6f0829ed-bfd3-4e6f-bba3-6f3d66cd176c";
const HEX40 = "0a".repeat(20);

function releaseOf(key: string, type: string, content: string | readonly string[]) {
  const isText = typeof content === "string";
  const elements = isText ? null : { size: content.length / 2, words: content };
  const value = isText ? content : null;
  return KNOWN_LAYOUTS.identify({ key, type, value, elements, hasExpiry: true })?.release();
}

function recipeOf(key: string, type: string, content: string | readonly string[]): ReleaseRecipe {
  const release = releaseOf(key, type, content);
  if (release?.kind !== "recipe") throw new Error(`no recipe: ${JSON.stringify(release)}`);
  return release.recipe;
}

/** A recipe in one line per part, for reading. */
const linesOf = ({ expects, steps }: ReleaseRecipe) =>
  [...expects, ...steps].map((part) =>
    Object.entries(part)
      .flatMap(([name, word]) => (word === true ? name : (word ?? [])))
      .join(" | "),
  );

// How each other client's lock is released, and what is refused, is tested on real servers.

test.each([
  [
    "a Redisson lock whose name has braces",
    "a{b}c",
    [`${CLIENT}:42`, "1"],
    [
      `element | a{b}c | ${CLIENT}:42`,
      "delete | a{b}c",
      "publish | redisson_lock__channel:a{b}c | 0 | isSharded",
      "publish_to_each | redisson_lock__channel:a{b}c | 0 | isSharded | redisson_lock_queue:a{b}c",
    ],
  ],
  [
    "a Redisson multi-lock",
    "orders",
    ["A==", `${CLIENT}:42`, `A==:${CLIENT}:42:expire_time`, "17", "A==:lock_count", "1"],
    [
      `element | orders | A== | ${CLIENT}:42`,
      "remove | orders | A==",
      `remove | orders | A==:${CLIENT}:42:expire_time`,
      "remove | orders | A==:lock_count",
      "publish | redisson_lock__channel:{orders} | 0 | isSharded",
    ],
  ],
])("how to release %s", (_what, key, content, lines) => {
  const recipe = recipeOf(key, "hash", content);
  expect(recipe.key).toBe(key);
  expect(linesOf(recipe)).toEqual(lines);
});

test("refuses to release the permits of a Redisson semaphore, with the reason", () => {
  expect(releaseOf("pool", "string", "3")).toMatchObject({
    kind: "refused",
    reason: expect.stringContaining("counter"),
  });
});

test("keys that are not text go into recipes as their bytes", () => {
  const key = keyFromBytes(Uint8Array.from([0x6c, 0xff]));
  const recipe = recipeOf(key, "hash", [`${CLIENT}:42`, "1"]);
  expect(recipe.key).toBe("l\u00ff");
  expect(recipeOf("é", "string", HEX40).key).toBe("Ã©");
});
