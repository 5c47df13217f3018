import { beforeEach, describe, expect, test } from "vitest";
import { bytesOfKey, type CallSettings, keyFromBytes, RedlockEngine, type Settings } from "@/lib/engine/core";
import { checkResources } from "@/lib/engine/core/options";
import { KEY_BYTES_MAX } from "@/lib/engine/core/resource-key";
import { makeRig, type Rig } from "../../../support/engine/redlock-rig";

// Input that is refused with the reason, before anything is sent to a node.

const TTL_MS_MAX = 60_000;
const ABOVE = "ttlMs must be an integer from 10 to 60000, got 60001: raise maxTtlMs, or guard.maxTtlMs of all clients";
const GUARD_KEYS = ["redlock:{guard}:fence", "\u0000bytes:redlock:{guard}:node"] as const;

let rig: Rig;
beforeEach(() => {
  rig = makeRig(5, { maxTtlMs: TTL_MS_MAX });
});

function sent(): number {
  return rig.links.flatMap((link) => Object.values(link.sent)).reduce((sum, count) => sum + count, 0);
}

/** Each verb with these arguments. @returns what each said */
async function refusals(resources: readonly string[], ttlMs: number, settings?: CallSettings): Promise<unknown[]> {
  const { engine } = rig;
  const attempts = [
    () => engine.tryAcquire(resources, ttlMs, settings),
    () => engine.acquire(resources, ttlMs, settings),
    () => engine.using(resources, ttlMs, settings ?? {}, async () => expect.unreachable("the routine ran")),
  ];
  return Promise.all(attempts.map((attempt) => attempt().then(() => "accepted", String)));
}

const KEY_REASON = "RangeError: resources must not begin with the reserved prefix redlock:{guard}:, got";
const NO_INTEGER = "TypeError: Duration must be an integer value in milliseconds.";

test.each<[what: string, resources: unknown, ttlMs: unknown, settings: object, reason: string]>([
  ["a ttl that is too short", ["r"], 9, {}, "RangeError: ttlMs must be an integer from 10 to 60000, got 9"],
  ["a ttl above the guarded maximum", ["r"], TTL_MS_MAX + 1, {}, `RangeError: ${ABOVE}`],
  ["a ttl with a fraction, in the words of node-redlock", ["r"], 10.5, {}, NO_INTEGER],
  ["a ttl without an end", ["r"], Number.POSITIVE_INFINITY, {}, NO_INTEGER],
  ["a ttl that is no number", ["r"], "1000", {}, NO_INTEGER],
  ["no resource", [], 1000, {}, "TypeError: resources must name at least one resource, got an empty list"],
  ["a resource that is no string", [42], 1000, {}, "TypeError: resources must be non-empty strings, got 42"],
  ["a resource without a name", ["r", ""], 1000, {}, 'TypeError: resources must be non-empty strings, got ""'],
  ["a number", 42, 1000, {}, "TypeError: resources must be a name or an array of names, got number"],
  ["a key on which locks rest", ["r", GUARD_KEYS[0]], 1000, {}, `${KEY_REASON} ${GUARD_KEYS[0]}`],
  ["the same by its bytes", ["r", GUARD_KEYS[1]], 1000, {}, `${KEY_REASON} ${GUARD_KEYS[1]}`],
  [
    "a quorum of one call, for which there is no such option",
    ["r"],
    1000,
    { quorum: 2 },
    "TypeError: quorum must be set for the engine, not for one call, got 2 instead of 3",
  ],
])("%s", async (_, resources, ttlMs, settings, reason) => {
  expect(await refusals(resources as string[], ttlMs as number, settings)).toEqual([reason, reason, reason]);
  expect(sent()).toBe(0);
});

test("a ttl above the guarded maximum, at an extension", async () => {
  const lock = await rig.clock.until(rig.engine.acquire(["r"], TTL_MS_MAX));
  const before = sent();
  await expect(lock.extend(TTL_MS_MAX + 1)).rejects.toThrow(ABOVE);
  await expect(rig.engine.tryExtend(lock, TTL_MS_MAX + 1)).rejects.toThrow(ABOVE);
  expect(() => rig.engine.keepAlive(lock, TTL_MS_MAX + 1)).toThrow(ABOVE);
  expect(sent()).toBe(before);
});

test.each<[keyof CallSettings, number]>([
  ["retryCount", -2],
  ["retryCount", 1.5],
  ["retryCount", Number.NaN],
  ["retryDelay", -1],
  ["retryJitter", -1],
  ["retryJitter", Number.NaN],
  ["driftFactor", -0.1],
  ["driftFactor", 1],
  ["automaticExtensionThreshold", -1],
  ["minValidityMs", -1],
  ["maxExtensions", -1],
  ["maxHoldMs", 0],
  ["waitMs", -1],
  ["waitMs", Number.POSITIVE_INFINITY],
])("setting %s = %d of one call", async (name, value) => {
  await expect(rig.engine.acquire(["r"], 1000, { [name]: value })).rejects.toThrow(RangeError);
  await expect(rig.engine.acquire(["r"], 1000, { [name]: value })).rejects.toThrow(`${name} must be`);
});

test.each<[name: keyof Settings, value: number, nodes: number, reason: string]>([
  ["nodeTimeoutMs", 0, 5, "nodeTimeoutMs must be a number from 1 to 60000, got 0"],
  ["nodeTimeoutMs", Number.NaN, 5, "nodeTimeoutMs must be a number from 1 to 60000, got NaN"],
  ["quorum", 2, 5, "quorum must be between 3 and 5, got 2"],
  ["quorum", 2, 4, "quorum must be between 3 and 4, got 2"],
  ["quorum", 6, 5, "quorum must be between 3 and 5, got 6"],
  ["quorum", 3.5, 5, "quorum must be an integer"],
])("setting %s = %d of an engine of %i nodes", (name, value, nodes, reason) => {
  expect(() => makeRig(nodes, { [name]: value })).toThrow(RangeError);
  expect(() => makeRig(nodes, { [name]: value })).toThrow(reason);
});

test("no node at all", () => {
  expect(() => makeRig(0)).toThrow("nodes must name at least one node");
});

test("the same node twice", () => {
  const [first] = rig.links;
  if (first === undefined) throw new Error("no node");
  const ports = { clock: rig.clock, random: { token: () => "x" as never, fraction: () => 0 } };
  expect(() => new RedlockEngine([first, first], ports)).toThrow("nodes must have different names, got a twice");
  expect(sent()).toBe(0);
});

test("a key that no lock can have, in a release and an extension by key", async () => {
  const token = "x" as never;
  for (const [name, reason] of [
    ["", "non-empty"],
    [GUARD_KEYS[0], "reserved prefix"],
  ] as const) {
    await expect(rig.engine.release({ resources: [name], token })).rejects.toThrow(reason);
    await expect(rig.engine.tryExtend({ resources: [name], token }, 1000)).rejects.toThrow(reason);
  }
  expect(sent()).toBe(0);
});

describe("a key that is longer than Redis takes, in bytes of UTF-8", () => {
  const reason = "resources must be at most 8 bytes long each";

  test.each(["123456789", "12345678é", "€€€", "🔒🔒1", "é".repeat(5)])("%s is refused", (name) => {
    expect(new TextEncoder().encode(name).length).toBeGreaterThan(8);
    expect(() => checkResources(["r", name], 8)).toThrow(reason);
    expect(() => checkResources(["r", name], 8)).toThrow(RangeError);
  });

  test.each(["12345678", "123456é", "€€é", "🔒🔒", "é".repeat(4)])("%s is not", (name) => {
    expect(new TextEncoder().encode(name).length).toBe(8);
    expect(checkResources([name], 8)).toEqual([name]);
  });

  test("of one that is no text its bytes count", () => {
    const name = keyFromBytes(new Uint8Array(8).fill(0xff));
    expect(bytesOfKey(name)).toHaveLength(8);
    expect(checkResources([name], 8)).toEqual([name]);
    expect(() => checkResources([name], 7)).toThrow("at most 7 bytes");
  });

  test("without another limit it is that of Redis", () => {
    expect(KEY_BYTES_MAX).toBe(2 ** 29 - 1);
    expect(checkResources(["r".repeat(1_000_000)])).toHaveLength(1);
  });
});

test("a token that a caller hands in with a NUL in it, or without anything in it", async () => {
  for (const [token, reason] of [
    ["abc\0def", "token must not contain a NUL character"],
    ["\0", "token must not contain a NUL character"],
    ["", "token must be a non-empty string"],
  ] as const) {
    const key = { resources: ["r"], token: token as never };
    await expect(rig.engine.release(key)).rejects.toThrow(reason);
    await expect(rig.engine.tryExtend(key, 1000)).rejects.toThrow(reason);
  }
  expect(sent()).toBe(0);
});
