// biome-ignore lint/style/noRestrictedImports: the delays are the durations of the injected faults
import { setTimeout as sleep } from "node:timers/promises";
import { afterEach, describe, expect, test } from "vitest";
import { Redlock } from "@/lib/engine/redis";
import { MasterWorld } from "../../support/engine/test-master";

const TTL_MS = 60_000;
const world = new MasterWorld();
afterEach(() => world.clear());

describe.each([{}, { fair: true, fencing: true }])("without retries, with %o", (settings) => {
  async function start(delayMs = 0) {
    const server = await world.server();
    const link = await world.proxy(server);
    link.delay(delayMs);
    const redlock = new Redlock([link.url], { ...settings, retryCount: 0 });
    world.adopt({ close: () => redlock.quit() });
    const [kept, released] = await Promise.all([redlock.acquire(["a"], TTL_MS), redlock.acquire(["b"], TTL_MS)]);
    const callAll = async (): Promise<void> => {
      const outcomes = await Promise.all([
        redlock.tryAcquire(["c"], TTL_MS),
        redlock.tryExtend(kept, TTL_MS),
        released.release(),
      ]);
      expect(outcomes.map(({ kind }) => kind)).toEqual(["acquired", "extended", "released"]);
    };
    return { server, link, redlock, callAll };
  }

  test("calls succeed on a distant server right after construction", async () => {
    await (await start(50)).callAll();
  });

  test.each([0, 150])("calls succeed that start %d ms into a pause", async (afterMs) => {
    const { server, redlock, callAll } = await start();
    server.pause();
    await Promise.all([
      redlock.acquire(["d"], TTL_MS),
      sleep(afterMs).then(callAll),
      sleep(300).then(() => server.resume()),
    ]);
  });

  test.each(["on a stale socket", "during a reconnect"])("calls succeed %s", async (when) => {
    const { link, callAll } = await start();
    link.reset();
    if (when === "during a reconnect") await sleep(10);
    await callAll();
  });

  test("a grant whose reply was lost does not block its own call", async () => {
    const { link, redlock } = await start();
    link.holdExisting("replies");
    const [lock] = await Promise.all([redlock.acquire(["c"], TTL_MS), sleep(30).then(() => link.reset())]);
    expect((await lock.release()).kind).toBe("released");
  });
});

test("a server with two addresses does not vote twice when one connects during the attempt", async () => {
  const server = await world.server();
  const link = await world.proxy(server);
  link.refuse();
  const redlock = new Redlock([`${link.url}/1`, `redis://127.0.0.1:${server.port}/2`]);
  world.adopt({ close: () => redlock.quit() });
  const [outcome] = await Promise.all([redlock.tryAcquire(["a"], 10_000), sleep(100).then(() => link.listen())]);
  expect(outcome.kind).toBe("not_acquired");
});
