import { expect, test } from "vitest";
import { readEnvironment } from "@/lib/config";
import { groupsOf, type NodeKeySample, patternsLine } from "@/lib/locks/query/discovery/groups";
import { Families } from "@/lib/locks/recognize/families";
import { globMatcher, KNOWN_LAYOUTS } from "@/lib/masters/layouts";

const HEX = "8f3a91c21b77d0ab8f3a91c25b77d0ab";
const numbers = (count: number) => Array.from({ length: count }, (_, index) => index);
const words = Array.from("abcdefghijklmnopqrstuvwxyz", (letter) => `${letter}nn`);

function sample(
  key: string,
  value: string | null,
  over: Partial<NodeKeySample["keySample"]> = {},
  node = "a",
): NodeKeySample {
  return { node, keySample: { key, type: "string", value, elements: null, hasExpiry: true, ...over } };
}

const grouped = (samples: readonly NodeKeySample[], isCovered = (_: string) => false) =>
  groupsOf(samples, KNOWN_LAYOUTS, isCovered);

test.each([
  [
    ["bull:mail:17:lock", "bull:mail:18:lock", "bull:mail:18"],
    ["bull:mail:*:lock", "bull:mail:*"],
  ],
  [words.map((name) => `user:${name}:cart`), ["user:*:cart"]],
  [["we ird:a[b"], ["we?ird:a\\[b"]],
  [["\u0000bytes:s\u00ff:a"], ["s?:a"]],
])("keys are grouped by family, as a pattern that a setting can hold (%#)", (keys, patterns) => {
  expect(grouped(keys.map((key) => sample(key, "x"))).map(({ pattern }) => pattern)).toEqual(patterns);
});

test("continues from the loop's families, and a cache does not take in the lock under its prefix", () => {
  const loop = new Families();
  loop.add(["lock:*"]);
  const samples = [
    ...words.map((word) => sample(`cache:${word}`, "{}")),
    sample(`cache:framework/schedule-${HEX}01234567`, "aB3dE5gH7jK9mN1p"),
    sample("lock:ann", HEX),
  ];
  const groups = groupsOf(samples, KNOWN_LAYOUTS, () => true, { familyOf: (name) => loop.find(name) });
  expect(groups.map(({ pattern }) => pattern).sort()).toEqual(["cache:*", "cache:framework/schedule-*", "lock:*"]);
});

test("says which groups look like locks, the surer the earlier, and why", () => {
  const samples = [
    ...numbers(10).map((n) => sample(`session:${n}`, '{"user":1}')),
    ...numbers(9).map((n) => sample(`orders:${n}`, HEX)),
    sample("orders:10", "something else"),
    ...numbers(3).map((n) => sample(`syncguard:${n}`, '{"lockId":"x"}')),
    ...numbers(3).map((n) => sample(`deploy-lock:${n}`, "ann")),
  ];
  expect(grouped(samples).map(({ pattern, looksLikeLock, keys }) => [pattern, looksLikeLock, keys])).toEqual([
    ["syncguard:*", "certain", 3],
    ["orders:*", "possible", 10],
    ["deploy-lock:*", "possible", 3],
    ["session:*", "no", 10],
  ]);
  const [, orders, deploy, session] = grouped(samples);
  expect(orders?.why).toEqual([
    "9 of 10 match: node-redlock, redis-py or compatible (probable).",
    expect.stringContaining("Unconfirmed"),
  ]);
  expect(deploy?.why.join()).toContain("lock-like name");
  expect(session?.why).toHaveLength(1);
});

test("takes a value that masters agree on for a lock's, though no client is known to write such", () => {
  const on = (node: string, hasExpiry: boolean) =>
    numbers(3).map((n) => sample(`work:${n}`, `me-${n}`, { hasExpiry }, node));
  expect(grouped([...on("a", true), ...on("b", true)])[0]).toMatchObject({
    pattern: "work:*",
    looksLikeLock: "probable",
  });
  expect(grouped(on("a", true))[0]?.looksLikeLock).toBe("no");
  expect(grouped([...on("a", false), ...on("b", false)])[0]?.looksLikeLock).toBe("no");
});

test("a token on a primary and its replica confirms nothing", () => {
  const samples = ["a", "b"].map((node) => sample("csrf:7", HEX, {}, node));
  expect(grouped(samples)).toMatchObject([{ certainty: "confirmed" }]);
  expect(groupsOf(samples, KNOWN_LAYOUTS, () => true, { isCopy: (node) => node === "b" })).toMatchObject([
    { certainty: "possible" },
  ]);
});

test("keeps keys of different types apart", () => {
  const hash = {
    type: "hash",
    value: null,
    elements: { size: 1, words: ["6f0829ed-bfd3-4e6f-bba3-6f3d66cd176c:42", "1"] },
  };
  const groups = grouped([sample("orders:1", "x"), sample("orders:2", null, hash)]);
  expect(groups.map(({ type, looksLikeLock }) => [type, looksLikeLock])).toEqual([
    ["hash", "certain"],
    ["string", "no"],
  ]);
});

test("gives a line that the console's own settings read back", () => {
  const groups = grouped([sample("lock:1", "me"), sample("my lock,x:1", "me"), sample("session:1", "x")]);
  const line = patternsLine(groups, null);
  expect(line).toBe('REDLOCK_KEY_PATTERNS="lock:* my?lock?x:*"');
  const patterns = readEnvironment({ REDLOCK_KEY_PATTERNS: line?.slice('REDLOCK_KEY_PATTERNS="'.length, -1) }).config;
  expect(patterns.keyPatterns).toEqual(["lock:*", "my?lock?x:*"]);
  expect(patternsLine(grouped([sample("session:1", "x")]), null)).toBeNull();
});

test("adds to the patterns that are set what they do not cover, and never takes one away", () => {
  const samples = [sample("lock:1", "me"), sample("mutex:1", "me"), sample("session:1", "x")];
  const present = ["lock:*", "rarely-seen:*"];
  const groups = grouped(samples, globMatcher("lock:*"));
  expect(patternsLine(groups, present)).toBe('REDLOCK_KEY_PATTERNS="lock:* rarely-seen:* mutex:*"');
  expect(
    patternsLine(
      grouped(samples, () => true),
      present,
    ),
  ).toBeNull();
});

test("does not offer a pattern that fits every key, and says why", () => {
  const groups = grouped([...words.map((_, id) => sample(String(id), HEX)), sample("lock:1", "me")]);
  const bare = groups.find(({ pattern }) => pattern === "*");
  expect(bare).toMatchObject({ looksLikeLock: "possible", keys: words.length });
  expect(bare?.why.join(" ")).toContain("Leave REDLOCK_KEY_PATTERNS unset");
  expect(patternsLine(groups, null)).toBe('REDLOCK_KEY_PATTERNS="lock:*"');
});

test("says on which nodes the keys are, how many of them expire, and how many are read already", () => {
  const samples = [
    sample("lock:1", "me", {}, "b"),
    sample("lock:1", "me", {}, "a"),
    sample("lock:2", "me", { hasExpiry: false }),
  ];
  const [group] = grouped(samples, (key) => key === "lock:1");
  expect(group).toMatchObject({ keys: 2, expiring: 1, covered: 1, nodes: ["a", "b"] });
});
