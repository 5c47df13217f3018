import { describe, expect, test } from "vitest";
import { nodeId, RedlockEngine } from "@/lib/engine/core";
import { SeededRandom, SimulatedServer, VirtualClock } from "@/lib/engine/testing";
import { fingerprint } from "../../../support/engine/lock-node-harness";

const TTL_MS = 60_000;

function setUp() {
  const clock = new VirtualClock();
  const servers = ["a", "b", "c"].map((id) => new SimulatedServer({ id: nodeId(id), clock, fingerprint }));
  const connect = (seed: number) => {
    const nodes = servers.map((server) => server.connect());
    const redlock = new RedlockEngine(nodes, { clock, random: new SeededRandom(seed), settings: { retryCount: 0 } });
    return { redlock, nodes, countReleases: () => nodes.map(({ sent }) => sent.release) };
  };
  const [giver, taker, third] = [connect(1), connect(2), connect(3)];
  const hasKey = () => servers.map(({ store }) => store.get("job") !== null);
  const handOver = async () => {
    const transfer = (await clock.until(giver.redlock.acquire(["job"], TTL_MS))).detach();
    return clock.until(taker.redlock.takeOver(transfer, TTL_MS));
  };
  return { clock, giver, taker, third, hasKey, handOver };
}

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
    await clock.advance(Math.max(50, times.lateMs));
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

  test("a release that no quorum confirmed is not repeated, since the lock can still be taken over", async () => {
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
