import { expect, onTestFinished, test } from "vitest";
import { isPossibleOverlap } from "@/lib/contract";
import { Redlock } from "@/lib/engine/package";
import { systemClock } from "@/lib/engine/redis";
import { IncidentLog } from "@/lib/locks";
import { createMasters } from "@/lib/masters";
import { AlertWorld } from "../../support/console/alert-world";
import { inventoryOver } from "../../support/locks/inventory-over";
import { startRedisServers, type TestServer } from "../../support/servers/redis-server";

const LOCK = "lock:payroll";
const TTL_MS = 30_000;
const PATIENT = { timeout: 15_000 };
/** With the default guard, the waiter would get the lock only one TTL after the empty restart. */
const UNGUARDED = { guard: { mode: "off" } } as const;

test("a holder that finishes during an outage is not said to overlap its waiter", { timeout: 60_000 }, async () => {
  const { servers, stop } = await startRedisServers(1);
  const server = servers[0] as TestServer;
  const masters = createMasters([server.url]);
  const incidents = new IncidentLog({ clock: systemClock, wallClock: Date.now });
  const inventory = inventoryOver(masters, {
    incidents,
    isShared: true,
    listsEverything: false,
    patterns: ["lock:*"],
  });
  const first = new Redlock([server.url], { ...UNGUARDED, clientName: "first" });
  const second = new Redlock([server.url], {
    ...UNGUARDED,
    clientName: "second",
    retryCount: 400,
    retryDelay: 50,
    retryJitter: 0,
  });
  onTestFinished(async () => {
    inventory.stop();
    await Promise.allSettled([first.quit(), second.quit(), ...masters.map((master) => master.close())]);
    await stop();
  });
  await expect.poll(() => masters[0]?.status().runId, PATIENT).toBeTruthy();
  await inventory.start();
  const listHolds = async () => (await inventory.lookup.listHolds(LOCK)).holds.filter(({ kind }) => kind === "hold");

  const lock = await first.acquire([LOCK], TTL_MS);
  await expect.poll(listHolds, PATIENT).toMatchObject([{ client: { name: "first" } }]);
  const waiting = second.acquire([LOCK], TTL_MS);
  await server.kill();
  const killedAt = performance.now();
  const untilDownFor = (ms: number) => expect.poll(() => performance.now() - killedAt, PATIENT).toBeGreaterThan(ms);
  await untilDownFor(800);
  const outcomes = Promise.allSettled([lock.release(), waiting]);
  await untilDownFor(1600);
  await server.restart();
  await outcomes;

  // Both clients have reported.
  await expect
    .poll(listHolds, PATIENT)
    .toMatchObject([{ releasedAt: expect.any(Number) }, { provenFrom: expect.any(Number) }]);
  await listHolds();
  expect(incidents.list().filter((incident) => !isPossibleOverlap(incident))).toEqual([]);
});

test("a holder that works on after an empty restart is proven to overlap its waiter", async () => {
  const world = await AlertWorld.start();
  const server = world.servers[0] as TestServer;
  const { call, cluster } = await world.startConsole();
  const [first, second] = ["first", "second"].map(
    (clientName) => new Redlock([server.url], { ...UNGUARDED, clientName, retryCount: 400, retryDelay: 50 }),
  );
  onTestFinished(async () => void (await Promise.allSettled([first?.quit(), second?.quit()])));
  const readHolds = async () => (await call("GET /locks/{id}/holds", { params: { id: LOCK } })).holds;
  const lock = await first?.acquire([LOCK], TTL_MS);
  await expect.poll(readHolds).toMatchObject([{ client: { name: "first" } }]);
  await server.kill();
  await server.restart();
  const next = await second?.acquire([LOCK], TTL_MS);
  await expect.poll(() => cluster.incidents.list()).toHaveLength(1);
  await next?.release();
  await lock?.release();
  await expect.poll(() => cluster.incidents.list().map(isPossibleOverlap)).toEqual([false]);
});
