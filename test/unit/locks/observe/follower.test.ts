import { describe, expect, test } from "vitest";
import { VirtualClock } from "@/lib/engine/testing";
import { NodeColumn } from "@/lib/locks/observe/mirror/column";
import { Follower } from "@/lib/locks/observe/mirror/follower";
import { ToldMaster } from "../../../support/fakes/told-master";
import { columnSetup } from "./column-rig";

function rig({ pattern = "lock:*", isShared = true, isOverloaded = false } = {}) {
  const clock = new VirtualClock();
  const master = new ToldMaster("a");
  const setup = columnSetup(master, clock, pattern);
  const stale: string[] = [];
  const follower = new Follower({
    ...setup,
    column: new NodeColumn(setup),
    isShared,
    isStored: () => false,
    isOverloaded: () => isOverloaded,
    onStale: (why) => stale.push(why),
    onFlush: () => stale.push("the node was flushed"),
    onChange: () => undefined,
  });
  follower.open();
  return { clock, master, table: setup.table, follower, stale };
}

describe("a node that tells its changes", () => {
  test("is followed from the moment it begins to, and everything is read anew", () => {
    const { master, follower, stale } = rig();
    expect(follower.reason).toBe("connecting");
    master.feed.armed();
    expect(follower.reason).toBeNull();
    expect(stale).toEqual(["the tracking connection is new"]);
  });

  test("has only those keys read that changed and belong to the mirror", async () => {
    const { master, table, follower } = rig();
    master.feed.armed();
    master.put("lock:1", "0123456789abcdef0123456789abcdef", null);
    master.put("other", "x", null);
    master.feed.changed(["lock:1", "other"]);
    await follower.queue.readAll();
    expect([...table.resources()]).toEqual(["lock:1"]);
  });

  test("and too many of them for an overloaded console is narrowed, and its locks wait for no other key", async () => {
    const { clock, master, follower } = rig({ pattern: "*", isOverloaded: true });
    master.feed.armed();
    master.feed.changed(["lock:1", ...Array.from({ length: 5000 }, (_, index) => `cache:${index}`)]);
    await clock.advance(5000);
    master.feed.changed(["cache:1"]);
    master.feed.armed();
    expect(follower.narrowedBecause).toContain("too busy");
    expect(["lock:1", "cache:1"].map((name) => follower.queue.has(name))).toEqual([true, false]);
  });

  test("that is silent is not followed until it answers", async () => {
    const { clock, master, follower } = rig();
    master.feed.armed();
    master.isAnswering = false;
    const proof = follower.prove();
    await clock.advance(1100);
    expect(await proof).toBe(false);
    expect(follower.reason).toBe("the tracking connection does not respond");
  });

  test("is proved to be current only by what was asked after", async () => {
    const { clock, master, follower } = rig();
    master.feed.armed();
    await clock.advance(500);
    const askedAt = clock.now();
    expect(await follower.prove()).toBe(true);
    expect(follower.provedAt).toBe(askedAt);
  });

  /** Changes `count` keys ten times a second, for longer than a rate is taken over. */
  async function changeOften(count: number, { clock, master }: ReturnType<typeof rig>): Promise<void> {
    const keys = Array.from({ length: count }, (_, index) => `other:${index}`);
    for (let round = 0; round < 60; round += 1) {
      master.feed.changed(keys);
      await clock.advance(100);
    }
  }

  test("too fast is asked at intervals, and listened to again after five minutes", async () => {
    const one = rig();
    one.master.feed.armed();
    await changeOften(5000, one);
    expect(one.follower.reason).toMatch(/^\d+ changes per second: polling is cheaper$/);
    expect(one.master.feeds).toHaveLength(1);
    await one.clock.advance(301_000);
    expect(one.master.feeds).toHaveLength(2);
  });

  test("of a busy cache keeps only its locks tracked, for as long as the cache stays busy", async () => {
    const one = rig({ pattern: "*" });
    one.master.feed.armed();
    await changeOften(500, one);
    one.master.feed.armed();
    const sample = async (count: number) => {
      await one.clock.advance(300_000);
      one.follower.updatePrefixes();
      const { length } = one.master.feeds;
      one.master.feed.armed();
      await changeOften(count, one);
      if (one.master.feeds.length > length) one.master.feed.armed();
      return ["lock:1", "other:1"].filter((name) => one.follower.isReported(name));
    };
    expect(await sample(500)).toEqual(["lock:1"]);
    expect(await sample(5)).toEqual(["lock:1", "other:1"]);
    // Neither change of the prefixes was a gap.
    expect(one.stale).toHaveLength(1);
  });

  test("into an unbounded buffer keeps only its locks tracked above 10 kB of other names a second", async () => {
    const one = rig({ pattern: "*" });
    const listReported = () => ["lock:1", "other:1"].filter((name) => one.follower.isReported(name));
    one.master.feed.bufferChecked?.("no limit");
    one.master.feed.armed();
    await changeOften(50, one);
    expect(listReported()).toHaveLength(2);
    one.master.feed.changed(Array.from({ length: 600 }, (_, index) => `other:${index}`.padEnd(100, "x")));
    one.master.feed.armed();
    expect(listReported()).toEqual(["lock:1"]);
    await one.clock.advance(300_000);
    one.follower.updatePrefixes();
    one.master.feed.armed();
    await changeOften(190, one);
    expect(one.master.feeds).toHaveLength(3);
    expect(listReported()).toEqual(["lock:1"]);
  });

  test("of all its keys, which others use, is narrowed far sooner; the console's own servers are not", async () => {
    for (const [more, reason] of [
      [{ pattern: "*" }, "the server is too busy to track every key"],
      [{ pattern: "*", isShared: false }, null],
      [{}, null],
    ] as const) {
      const one = rig(more);
      one.master.feed.armed();
      await changeOften(300, one);
      one.master.feed.armed();
      expect(one.follower.narrowedBecause).toEqual(reason);
    }
  });
});

describe("a node that refuses to tell", () => {
  test("is asked again after a minute", async () => {
    const { clock, master, follower } = rig();
    master.feed.lost("CLIENT TRACKING is refused: ERR unknown subcommand", true);
    expect(follower.reason).toBe(
      "CLIENT TRACKING is refused: ERR unknown subcommand. Requires Redis 6 or later, or Valkey",
    );
    await clock.advance(59_000);
    expect(master.feeds).toHaveLength(1);
    await clock.advance(2000);
    expect(master.feeds).toHaveLength(2);
  });

  test("only because it is loading is asked again soon", async () => {
    const { clock, master } = rig();
    master.feed.lost("SUBSCRIBE is refused: LOADING Redis is loading the dataset in memory", true);
    await clock.advance(1100);
    expect(master.feeds).toHaveLength(2);
  });

  test("may say later what it likes: only the latest feed is heard", async () => {
    const { clock, master, follower } = rig();
    const first = master.feed;
    first.lost("refused", true);
    await clock.advance(61_000);
    master.feed.armed();
    first.lost("late word", false);
    expect(follower.reason).toBeNull();
  });
});
