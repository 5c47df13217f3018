import { afterEach, expect, test } from "vitest";
import { RedlockEngine } from "@/lib/engine/core";
import { systemClock, systemRandom } from "@/lib/engine/redis";
import { MasterWorld } from "../../support/engine/test-master";
import { until } from "../../support/until";

// This process is kept from running far beyond the time limit, while the answers of its nodes lie in the sockets.

/** A server of a busy machine may not run for 50 ms, and then rightly refuses the vote. */
const LIMIT_MS = 250;

const world = new MasterWorld();
afterEach(() => world.clear());

function stall(ms: number): void {
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms);
}

test("a process that is late takes no node for silent: votes, readings and the state of the nodes", async () => {
  const urls = await Promise.all(["a", "b", "c"].map(async (name) => `${(await world.server()).url}#${name}`));
  const masters = world.masters(urls, LIMIT_MS);
  const areVoting = () => masters.every((master) => master.status().isVoting);
  // "up" also means that the connection for readings is open.
  const areReady = () =>
    masters.map((master) => master.status()).every((now) => now.state === "up" && now.refusesGrants === null);
  await until(() => areVoting() && areReady(), "all to vote and to be read");
  const redlock = new RedlockEngine(masters, { clock: systemClock, random: systemRandom });
  await until(async () => (await redlock.tryAcquire(["warm"], 10_000)).kind === "acquired", "a first lock");

  let silences = 0;
  const stops = masters.map((master) => master.onChange(() => (silences += master.status().isVoting ? 0 : 1)));
  const acquiring = redlock.tryAcquire(["r"], 60_000);
  const reading = masters.map((master) => master.read(["warm"]));
  await new Promise((resolve) => setImmediate(resolve));
  stall(8 * LIMIT_MS);
  const outcome = await acquiring;
  expect(outcome.kind).toBe("acquired");
  expect((await outcome.settled()).map(({ vote }) => vote.kind)).toEqual(["granted", "granted", "granted"]);
  expect((await Promise.all(reading)).map(({ kind }) => kind)).toEqual(["readings", "readings", "readings"]);
  expect(areVoting()).toBe(true);
  expect(silences).toBe(0);
  for (const stop of stops) stop();
});
