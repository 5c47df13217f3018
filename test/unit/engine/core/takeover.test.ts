import { describe, expect, test } from "vitest";
import { LockLostError, nodeId, RedlockEngine } from "@/lib/engine/core";
import { SeededRandom, SimulatedServer, VirtualClock } from "@/lib/engine/testing";
import { fingerprint } from "../../../support/engine/lock-node-harness";

const TTL_MS = 60_000;

function setUp(seed = 0) {
  const clock = new VirtualClock();
  const servers = ["a", "b", "c"].map((id) => new SimulatedServer({ id: nodeId(id), clock, fingerprint }));
  const connect = (index: number) => {
    const nodes = servers.map((server) => server.connect());
    const redlock = new RedlockEngine(nodes, {
      clock,
      random: new SeededRandom(10 * seed + index),
      settings: { retryCount: 0 },
    });
    return { redlock, nodes, countReleases: () => nodes.map(({ sent }) => sent.release) };
  };
  const [giver, taker, third] = [connect(1), connect(2), connect(3)];
  const hasKey = () => servers.map(({ store }) => store.get("job") !== null);
  const values = () => servers.map(({ store }) => store.get("job")?.value);
  const reserve = async () => (await clock.until(giver.redlock.acquire(["job"], TTL_MS))).detach();
  const handOver = async () => clock.until(taker.redlock.takeOver(await reserve(), TTL_MS));
  return { clock, servers, giver, taker, third, hasKey, values, reserve, handOver };
}

describe("racing takers", () => {
  test.each([
    { takers: 2, down: 0 },
    { takers: 2, down: 1 },
    { takers: 3, down: 0 },
  ])("of $takers that split the nodes, with $down down, one gets the lock on all others", async ({ takers, down }) => {
    for (let seed = 0; seed < 30; seed += 1) {
      const { clock, servers, giver, taker, third, values, reserve } = setUp(seed);
      const transfer = await reserve();
      for (const server of servers.slice(3 - down)) server.stop();
      const calls = [taker, third, giver].slice(0, takers).map(({ redlock, nodes }, own) => {
        for (const [index, node] of nodes.entries()) node.delay(index % takers === own ? 0 : 3);
        return redlock.takeOver(transfer, TTL_MS).catch(() => null);
      });
      const winners = (await clock.until(Promise.all(calls))).filter((lock) => lock !== null);
      expect(winners, `seed ${seed}`).toHaveLength(1);
      await clock.advance(5000);
      expect(values().slice(0, 3 - down), `seed ${seed}`).toEqual(Array(3 - down).fill(winners[0]?.token));
    }
  });
});

describe("after a takeover that failed", () => {
  test("its taker can retry, although it never learned that its keys were written", async () => {
    const { clock, taker, third, values, reserve } = setUp();
    const transfer = await reserve();
    for (const node of taker.nodes) node.delay(5000);
    for (let tries = 0; tries < 100; tries += 1) {
      const error = await clock.until(taker.redlock.takeOver(transfer, 1000).catch((error: unknown) => error));
      expect(error).toMatchObject({ name: "ExecutionError" });
    }
    await clock.advance(20_000);
    expect(values()).not.toContain(transfer.token);
    for (const node of taker.nodes) node.delay(0);
    const lock = await clock.until(taker.redlock.takeOver(transfer, TTL_MS));
    for (const { redlock } of [taker, third])
      await expect(clock.until(redlock.takeOver(transfer, TTL_MS))).rejects.toThrow(LockLostError);
    expect(values()).toEqual(Array(3).fill(lock.token));
  });

  test("another taker can use the nodes that it had won", async () => {
    const { clock, taker, third, reserve } = setUp();
    const transfer = await reserve();
    for (const node of taker.nodes.slice(1)) node.hold();
    await expect(clock.until(taker.redlock.takeOver(transfer, TTL_MS))).rejects.toThrow("could not take over job");
    third.nodes[2]?.hold();
    expect((await clock.until(third.redlock.takeOver(transfer, TTL_MS))).remaining()).toBeGreaterThan(0);
  });
});

test("a node that missed the takeover gets the new token", async () => {
  const { clock, taker, values, handOver } = setUp();
  taker.nodes[2]?.hold();
  const lock = await handOver();
  taker.nodes[2]?.reset();
  taker.nodes[2]?.deliver();
  await clock.advance(5000);
  expect(values()).toEqual(Array(3).fill(lock.token));
});

describe("when the giver's acquire is late on one node", () => {
  test.each([
    { heldMs: 0, lateMs: 0 },
    { heldMs: 0, lateMs: 4500 },
    // By then the taker has restored the key on that node, so its release finds one.
    { heldMs: 100, lateMs: 50 },
  ])("no key stays after a hold of $heldMs ms, if it arrives $lateMs ms after the release", async (times) => {
    const { clock, giver, hasKey, handOver } = setUp();
    giver.nodes[2]?.hold();
    const lock = await handOver();
    await clock.advance(times.heldMs);
    await clock.until((await clock.until(lock.release())).settled());
    await clock.advance(times.lateMs);
    giver.nodes[2]?.deliver();
    // The pauses double from the takeover on.
    await clock.advance(50 + times.heldMs + times.lateMs);
    expect(hasKey()).toEqual([false, false, false]);
  });

  test("a lock that was passed on again keeps its keys", async () => {
    const { clock, giver, third, hasKey, handOver } = setUp();
    giver.nodes[2]?.hold();
    const lock = await handOver();
    await clock.until(third.redlock.takeOver(lock.detach(), TTL_MS));
    await lock.release();
    giver.nodes[2]?.deliver();
    await clock.advance(10_000);
    expect(hasKey()).toEqual([true, true, true]);
  });

  test("the next holder keeps its keys", async () => {
    const { clock, giver, third, hasKey, handOver } = setUp();
    giver.nodes[2]?.hold();
    await clock.until((await handOver()).release());
    await clock.until(third.redlock.acquire(["job"], TTL_MS));
    giver.nodes[2]?.deliver();
    await clock.advance(10_000);
    expect(hasKey()).toEqual([true, true, true]);
  });

  test("after a release that no quorum confirmed, the lock can still be taken over", async () => {
    const { clock, giver, taker, third, hasKey, handOver } = setUp();
    giver.nodes[2]?.hold();
    const lock = await handOver();
    for (const node of taker.nodes.slice(0, 2)) node.hold();
    expect((await clock.until(lock.release())).kind).toBe("unknown");
    await clock.until(third.redlock.takeOver(lock, TTL_MS));
    await clock.advance(10_000);
    expect(hasKey()).toEqual([true, true, true]);
  });
});

test("the release of a lock that the takeover found on every node is sent once", async () => {
  const { clock, taker, handOver } = setUp();
  await clock.until((await handOver()).release());
  await clock.advance(10_000);
  expect(taker.countReleases()).toEqual([1, 1, 1]);
});
