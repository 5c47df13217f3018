import { createHash } from "node:crypto";
import { expect, test } from "vitest";
import { NameSampler } from "@/lib/locks/observe/mirror/name-sampler";

const KEYS = 200_000;
const hash = (index: number): string => createHash("sha1").update(`${index}`).digest("hex");
const word = (index: number): string => `${index}`.replace(/\d/g, (digit) => "bakedinorl"[Number(digit)] ?? "");
const slug = (index: number, words: number): string =>
  [1, words, words ** 2].map((unit) => word(Math.floor(index / unit) % words)).join("-");

test.for<[string, (index: number) => string, string]>([
  ["numbers", (index) => `shop:item:${index}`, "shop:item:7:sync"],
  ["hashes", (index) => `shop:${hash(index)}`, "shop:nightly-report"],
  ["slugs of many words", (index) => `shop:product:${slug(index * 7919, 20_000)}`, "shop:nightly-report"],
  ["slugs of few words", (index) => `shop:product:${slug(index, 60)}`, "shop:nightly-report"],
  ["Django's names", (index) => `:1:views.decorators.cache.cache_page..GET.${hash(index)}.en-us`, ":1:nightly-report"],
  ["Laravel's names", (index) => `laravel_database_cache_post-${slug(index, 5000)}`, "laravel_database_cache_report"],
])("a cache with %s is sampled, and a rare name after all of it is still read", ([, nameOf, rare]) => {
  const sampler = new NameSampler();
  let reads = 0;
  for (let index = 0; index < KEYS; index += 1) reads += Number(sampler.take(nameOf(index)));
  expect(reads).toBeLessThan(KEYS / 5);
  expect([sampler.mayHaveSkipped(rare), sampler.take(rare)]).toEqual([false, true]);
});

test.for([
  [true, KEYS],
  [false, 25_000],
] as const)(
  "a shape is read for as long as it has locks, within a bound unless they are confirmed: %s",
  ([isConfirmed, max]) => {
    const sampler = new NameSampler();
    let reads = 0;
    for (let index = 0; index < KEYS; index += 1) {
      if (!sampler.take(`job:${index}`)) continue;
      reads += 1;
      if (index % 50 === 0) sampler.noteLock(`job:${index}`, isConfirmed);
    }
    expect([reads > 0.7 * max, reads <= max, sampler.mayHaveSkipped("job:1")]).toEqual([true, true, !isConfirmed]);
  },
);

test("one lock that is named like a cache entry does not make the whole cache read", () => {
  const sampler = new NameSampler();
  sampler.noteLock("shop:item:0", true);
  const names = Array.from({ length: KEYS }, (_, index) => `shop:item:${index}`);
  expect(names.filter((name) => sampler.take(name)).length).toBeLessThan(2000);
});
