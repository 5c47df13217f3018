import { expect, onTestFinished, test } from "vitest";
import { ShortHoldWorld, type Traffic } from "../../../support/locks/short-hold-world";

const toSlug = (job: number): string => `how-${String(job).replace(/\d/g, (digit) => "ghijklmnop".charAt(+digit))}`;
const ORDERS: Traffic = { name: (job) => `order:${job}:lock`, medianMs: 30 };
const HOT: Traffic = { name: () => "lock:sku:1", medianMs: 20 };
const SLUGS: Traffic = { name: (job) => `lock:article:${toSlug(job)}:edit`, medianMs: 5, sigma: 0 };
const TRAFFIC: Readonly<Record<string, Traffic>> = {
  "new names": ORDERS,
  "a hot name": { ...HOT, mergedShare: 0.1 },
  "many merged handovers": { ...HOT, mergedShare: 0.4 },
  "a hot name whose holder keeps its token": { ...HOT, value: "6f0829ed-bfd3-4e6f-bba3-6f3d66cd176c:1" },
  "slugs held for 5 ms": SLUGS,
  "SETNX and EXPIRE": { ...ORDERS, writes: 2 },
  "SETNX and EXPIRE on a hot name": { ...HOT, writes: 2 },
  "four messages per hold": { ...ORDERS, writes: 3 },
};

async function open(nodes: number, down = 0): Promise<ShortHoldWorld> {
  const world = new ShortHoldWorld(nodes, down);
  onTestFinished(() => world.inventory.stop());
  return world.start();
}

async function expectTrueFigures(world: ShortHoldWorld, traffic: Traffic): Promise<void> {
  const truth = await world.play(traffic, 400);
  const counted = world.takeCounted().flatMap(({ heldMs }) => heldMs ?? []);
  expect.soft(Math.abs(counted.length - truth.length), `${counted.length} holds`).toBeLessThan(0.1 * truth.length);
  for (const share of [0.5, 0.99]) {
    const [real = 0, shown = 0] = [truth, counted].map(
      (all) => all.sort((a, b) => a - b)[Math.floor(share * all.length)],
    );
    expect.soft(Math.abs(shown - real), `${shown} ms for ${real} ms`).toBeLessThan(Math.max(5, 0.2 * real));
  }
}

test.each(Object.entries(TRAFFIC))("an idle console counts and times %s", async (_, traffic) => {
  await expectTrueFigures(await open(1), traffic);
});

test("an open page does not change the figures", async () => {
  const world = await open(1);
  world.inventory.subscribe(() => undefined);
  for (const traffic of [ORDERS, HOT]) await expectTrueFigures(world, traffic);
});

test("a lock whose handovers all come as one message loses at most a quarter of its holds", async () => {
  const world = await open(1);
  await world.play({ ...HOT, medianMs: 35, mergedShare: 1 }, 400);
  expect(Math.abs(world.takeCounted().length - 400)).toBeLessThan(100);
});

test.each([0, 2])("on five masters with %i down, only what a quorum had is a hold", async (down) => {
  const world = await open(5, down);
  await expectTrueFigures(world, { ...HOT, name: () => "sku:1", hasFailedAttempts: true });
  expect(world.inventory.record.isPartial("sku:*")).toBe(false);
});

test("failed attempts beside a key that is assumed to hold the lock are no holds", async () => {
  const world = await open(5, 2);
  const [, , blocked, ...free] = world.masters;
  blocked?.set("lock:ledger:9", "5ec83b56ea7477c4b953ea7161fa4ab1", 600_000);
  await world.clock.advance(3000);
  for (let attempt = 10; attempt < 50; attempt += 1) {
    for (const master of free) master.set("lock:ledger:9", `${attempt}f18d1799025634749c3f1245d53296`, 10_000);
    await world.clock.advance(2);
    for (const master of free) master.delete("lock:ledger:9");
    await world.clock.advance(300);
  }
  await world.clock.advance(2000);
  blocked?.delete("lock:ledger:9");
  await world.clock.advance(5000);
  expect(world.takeCounted().filter(({ heldMs }) => Number(heldMs) < 1000)).toEqual([]);
});

test.each(["are down", "refuse writes"])("attempts on one node are no holds while the others %s", async (fault) => {
  const world = await open(3, fault === "are down" ? 2 : 0);
  const [first, second, last] = world.masters;
  for (const master of [first, second]) master?.refuseWrites();
  for (let attempt = 10; attempt < 90; attempt += 1) {
    last?.set("lock:wallet:77", `${attempt}f18d1799025634749c3f1245d53296`, 10_000);
    await world.clock.advance(5);
    last?.delete("lock:wallet:77");
    await world.clock.advance(300);
  }
  await world.clock.advance(5000);
  expect(world.takeCounted()).toEqual([]);
});

test("a hold that the record has seen is counted once", async () => {
  const world = await open(1);
  await world.play({ ...ORDERS, medianMs: 400 }, 200);
  expect(world.takeCounted()).toHaveLength(200);
});

test("an idle console learns a family of slugs, and then hardly reads it", async () => {
  const world = await open(1);
  await world.play(SLUGS, 100);
  expect(world.takeCounted().at(-1)?.pattern).toBe("lock:article:*:edit");
  const before = world.masters[0]?.commands ?? 0;
  await world.play(SLUGS, 400);
  expect((world.masters[0]?.commands ?? 0) - before).toBeLessThan(25);
});

test("short-lived data and one-time tokens are not counted", async () => {
  const world = await open(1);
  await world.play({ name: (job) => `cache:${job}`, medianMs: 30, value: "{}" }, 100);
  await world.play({ name: (job) => `csrf:${job}`, medianMs: 30 }, 100);
  expect(world.takeCounted()).toEqual([]);
});

test("beside 5,000 cache writes a second, confirmed families stay counted, and other locks are found", async () => {
  const world = await open(1);
  const { clock, inventory, masters } = world;
  await world.play(ORDERS, 10);
  world.takeCounted();
  for (let tick = 0; tick < 100; tick += 1) {
    for (let write = 0; write < 500; write += 1) masters[0]?.set(`cache:${write}`, "{}", Number.POSITIVE_INFINITY);
    await clock.advance(100);
  }
  expect(inventory.progress.scan().nodes).toMatchObject([{ mode: "tracking" }]);
  await expectTrueFigures(world, ORDERS);
  const listPartial = (): string[] =>
    ["order:*:lock", "mutex:*", "*:lock"].filter((name) => inventory.record.isPartial(name));
  expect(listPartial()).toEqual(["mutex:*", "*:lock"]);

  for (const name of ["mutex:1", "7:lock"]) masters[0]?.set(name, "0123456789abcdef0123456789abcdef", 60_000);
  await clock.advance(8000);
  expect(Array.from(inventory.names.listNames(), ({ resource }) => resource).sort()).toEqual(["7:lock", "mutex:1"]);
  expect(listPartial()).toEqual([]);

  masters[0]?.flush("this");
  await clock.advance(3000);
  const ends = ["mutex:1", "7:lock"].map(async (name) => (await inventory.lookup.listHolds(name)).holds[0]?.end);
  expect(await clock.until(Promise.all(ends))).toEqual(["lost", "lost"]);

  await clock.advance(300_000);
  expect(inventory.progress.scan().nodes).toMatchObject([{ mode: "tracking", state: "complete" }]);
});

test.each(["expiry", "release"])("the pause between two recorded holds is no hold, after each %s", async (end) => {
  const world = await open(1);
  const [server] = world.masters;
  for (let job = 0; job < 40; job += 1) {
    const token = `${job}`.padStart(32, "5d41402abc4b2a76b9719d911017c592");
    server?.set("lock:mail", token, end === "expiry" ? 3000 : 9000);
    await world.clock.advance(3000);
    // Every other end shares its message with the next acquire. A server reports an expiry when it notices it.
    if (job % 2 === 0) continue;
    if (end === "expiry") await world.clock.advance(job * 7);
    server?.set("lock:mail", token, 0);
    await world.clock.advance(60);
  }
  await world.clock.advance(5000);
  expect(world.takeCounted()).toHaveLength(40);
});

test("the time from a long hold's last renewal to its release is no hold of its own", async () => {
  const world = await new ShortHoldWorld(3).start();
  for (const token of ["5644ad2f", "c6b74dd6", "071eddb1"]) {
    for (const untilNextMs of [4500, 4500, 4350, 650]) {
      for (const master of world.masters) master.set("lock:nightly", token.repeat(4), 5000);
      await world.clock.advance(untilNextMs);
    }
    for (const master of world.masters) master.delete("lock:nightly");
    await world.clock.advance(300);
  }
  await world.clock.advance(5000);
  expect(world.takeCounted().map(({ heldMs }) => Math.round((heldMs ?? 0) / 1000))).toEqual([14, 14, 14]);
});
