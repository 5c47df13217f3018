import { afterEach, beforeEach, describe, expect, onTestFinished, test, vi } from "vitest";
import { locksQuerySchema } from "@/lib/contract";
import { VirtualClock } from "@/lib/engine/testing/virtual-clock";
import type { Inventory, InventoryOptions } from "@/lib/locks";
import { type FakeMaster, fakeMasters } from "../../../support/fakes/fake-master";
import { inventoryOver } from "../../../support/locks/inventory-over";
import { until } from "../../../support/until";

const TOKEN = "8f3a91c21b77d0ab8f3a91c25b77d0ab";
const EVERYTHING = locksQuerySchema.parse({});

let masters: FakeMaster[];
let inventory: Inventory;
beforeEach(() => {
  masters = fakeMasters(5);
  inventory = inventoryOf();
});
afterEach(() => inventory.stop());

function inventoryOf(more: Partial<InventoryOptions> = {}): Inventory {
  return inventoryOver(masters, more);
}

function setOn(names: string, resource = "orders:42", value = TOKEN, remainingMs: number | null = 60_000): void {
  for (const master of masters) if (names.includes(master.id)) master.put(resource, value, remainingMs);
}

const verdicts = async () => (await inventory.list(EVERYTHING)).locks.map(({ verdict }) => verdict);

test("one silent node is unknown and delays nobody", async () => {
  setOn("abcde");
  const [silent] = masters.slice(-1);
  if (silent === undefined) throw new Error("no master");
  silent.fault = { kind: "timeout" };
  silent.delayMs = 50;
  await inventory.start();
  const list = await inventory.list(EVERYTHING);
  expect(list.locks).toMatchObject([{ verdict: "held", votes: 4 }]);
  expect(list.locks[0]?.nodes[4]).toMatchObject({ reading: "unknown" });
  expect(list.scan).toMatchObject({ complete: 4, n: 5 });
  silent.fault = null;
  await until(async () => (await inventory.list(EVERYTHING)).scan.complete === 5, "the node to be read again");
  expect((await inventory.list(EVERYTHING)).locks).toMatchObject([{ votes: 5 }]);
});

test("a list asked for once shows a leftover that was set just before, though such a finding needs a second look", async () => {
  await inventory.start();
  const startedAt = performance.now();
  await until(() => performance.now() - startedAt > 350, "the first reading to be old");
  setOn("ab");
  expect(await verdicts()).toEqual(["leftover"]);
});

test("locks renewed since the last reading do not end for the mirror when their old time is over, however many they are", async () => {
  const names = Array.from({ length: 300 }, (_, index) => `jobs:${index}`);
  const clock = new VirtualClock();
  // The fake masters read this clock.
  const now = vi.spyOn(performance, "now").mockImplementation(() => clock.now());
  onTestFinished(() => now.mockRestore());
  inventory = inventoryOf({ clock, wallClock: () => Date.UTC(2026, 0, 1) + clock.now() });
  for (const name of names) setOn("abcde", name, TOKEN, 2500);
  await clock.until(inventory.start());
  for (const name of names) setOn("abcde", name);
  // Before the next reading of everything.
  await clock.advance(3000);
  const { timeline } = await clock.until(inventory.lookup.detail("jobs:299"));
  expect(timeline.map(({ kind }) => kind)).toEqual(["seen", "renewed"]);
});

describe("what is usual for a lock", () => {
  const names = Array.from({ length: 6 }, (_, index) => `jobs:${index}`);
  const usualOfLast = async () => (await inventory.lookup.detail("jobs:5")).usualHoldMs;
  const lockAll = () => {
    for (const [index, name] of names.entries()) setOn("abcde", name, `${index}${TOKEN.slice(1)}`);
  };

  /** All but the last are released, and seen to be. */
  async function releaseFive(): Promise<void> {
    for (const { keys } of masters) for (const name of names.slice(0, 5)) keys.delete(name);
    await until(async () => (await inventory.list(EVERYTHING)).total === 1, "five to be gone");
  }

  test("is not learnt from holds that were under way at the start: they are longer than they were seen", async () => {
    lockAll();
    await inventory.start();
    await releaseFive();
    inventory.record.takeHolds(true);
    expect(await usualOfLast()).toBeNull();
    lockAll();
    await until(async () => (await inventory.list(EVERYTHING)).total === 6, "five new ones");
    await releaseFive();
    inventory.record.takeHolds(true);
    expect(await usualOfLast()).not.toBeNull();
  });

  test("nor from holds that were under way when the nodes were heard again", async () => {
    await inventory.start();
    for (const master of masters) master.fault = { kind: "unreachable", reason: "cut off" };
    await until(async () => (await inventory.list(EVERYTHING)).scan.complete === 0, "the silence to be noticed");
    lockAll();
    for (const master of masters) master.fault = null;
    await until(async () => (await inventory.list(EVERYTHING)).total === 6, "the locks to be found");
    await releaseFive();
    inventory.record.takeHolds(true);
    expect(await usualOfLast()).toBeNull();
  });
});

describe("on servers that others use too", () => {
  beforeEach(() => {
    inventory = inventoryOf({ listsEverything: false });
  });

  test("lists what looks like a lock and nothing else", async () => {
    setOn("a", "session:1", "some text");
    setOn("a", "counter", "17", null);
    setOn("abcde", "orders:42");
    setOn("abcde", "agreed", "some text");
    setOn("abcde", "redisson_unlock_latch:x", TOKEN);
    await inventory.start();
    const { locks } = await inventory.list(locksQuerySchema.parse({ sort: "resource" }));
    expect(locks.map(({ resource }) => resource)).toEqual(["agreed", "orders:42"]);
  });

  test("answers an exact name all the same", async () => {
    setOn("a", "session:1", "some text");
    await inventory.start();
    expect(await inventory.lookup.detail("session:1")).toMatchObject({ verdict: "leftover", layout: null });
    expect(await inventory.list(EVERYTHING)).toMatchObject({ total: 0 });
  });
});

describe("where more keys match than are kept", () => {
  const names = Array.from({ length: 9 }, (_, index) => `orders:${index}`);
  const locksNow = async () => (await inventory.list(EVERYTHING)).locks;

  /** Each server goes through its keys in an order of its own. */
  function setInOrders(): void {
    for (const [index, { id }] of masters.entries()) {
      for (const name of [...names.slice(2 * index), ...names.slice(0, 2 * index)]) setOn(id, name);
    }
  }

  test("a healthy lock is either known on all nodes or not listed, never a leftover", async () => {
    inventory = inventoryOf({ rowsMax: 5 });
    setInOrders();
    await inventory.start();
    const list = await inventory.list(EVERYTHING);
    expect(list.scan).toMatchObject({
      complete: 0,
      nodes: [{ reason: expect.stringMatching(/^more than 5 keys match/) }, {}, {}, {}, {}],
    });
    expect(list.locks.map(({ verdict, votes }) => `${verdict} ${votes}`)).toEqual(Array(7).fill("held 5"));
    for (const { id } of masters) expect(inventory.progress.lacksOnlyPossibleLocks(id)).toBe(false);
  });

  test.for([
    ["memory is full", { memoryBytes: 10_000 }, /^the console has too little memory/],
    ["the list is full, and memory nearly", { rowsMax: 5, memoryBytes: 23_000 }, /^more than 5 keys match/],
  ] as const)("the advice when %s", async ([, limits, reason]) => {
    inventory = inventoryOf(limits);
    setInOrders();
    await inventory.start();
    for (const node of (await inventory.list(EVERYTHING)).scan.nodes) expect(node.reason).toMatch(reason);
  });

  test("a lock for which there is room now is asked of every node", async () => {
    inventory = inventoryOf({ rowsMax: 5 });
    setInOrders();
    await inventory.start();
    const listed = new Set((await locksNow()).map(({ resource }) => resource));
    for (const { keys } of masters) for (const name of listed) keys.delete(name);
    await until(async () => (await locksNow()).some(({ resource }) => !listed.has(resource)), "the others");
    for (const { votes } of await locksNow()) expect(votes).toBe(5);
  });

  test("other things do not crowd out locks, and hide no leftover", async () => {
    inventory = inventoryOf({ rowsMax: 100, listsEverything: false });
    for (let index = 0; index < 200; index += 1) setOn("abcde".charAt(index % 5), `session:${index}`, "some text");
    for (const name of names) setOn("abcde", name);
    setOn("ab", "left");
    await inventory.start();
    const locks = await locksNow();
    expect(locks.map(({ verdict }) => verdict)).toEqual(["leftover", ...Array(9).fill("held")]);
  });
});

test("only the age of a lock that was held before the start is a lower bound", async () => {
  setOn("abcde", "early:lock");
  await inventory.start();
  setOn("abcde", "late:lock");
  expect((await inventory.lookup.detail("early:lock")).isAgeLowerBound).toBe(true);
  expect(await inventory.lookup.detail("late:lock")).toMatchObject({ verdict: "held", isAgeLowerBound: undefined });
  const families = await inventory.listFamilies(true);
  expect(families.filter(({ isAgeLowerBound }) => isAgeLowerBound)).toMatchObject([{ family: "early:lock" }]);
});
