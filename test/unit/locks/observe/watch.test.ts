import { expect, test } from "vitest";
import { VirtualClock } from "@/lib/engine/testing";
import { NodeWatch } from "@/lib/locks/observe/mirror/watch";
import type { ScanAnswer, ScanStep } from "@/lib/masters";
import { ToldMaster } from "../../../support/fakes/told-master";
import { columnSetup } from "./column-rig";

function rig() {
  const clock = new VirtualClock();
  const master = new ToldMaster("a");
  const watch = new NodeWatch({
    ...columnSetup(master, clock),
    hasListed: () => true,
    isShared: false,
    verifyEveryMs: 3_600_000,
  });
  return { clock, master, watch };
}

test("a node that hung is believed as soon as it answers, not only at the next proof or scan", async () => {
  const { clock, master, watch } = rig();
  void watch.run();
  master.feed.armed();
  await clock.advance(500);
  await watch.readChanges(true);
  expect(watch.scan).toMatchObject({ state: "complete", mode: "tracking" });

  await clock.advance(500);
  master.isAnswering = false;
  master.fault = { kind: "timeout" };
  const proof = watch.readChanges(true);
  await clock.advance(3000);
  await proof;
  expect(watch.scan).toMatchObject({ state: "running", mode: "polling" });

  master.fault = null;
  // Reading a large node takes long.
  master.scan = () => new Promise(() => undefined);
  master.answer();
  await clock.advance(1);
  expect(watch.scan).toMatchObject({ state: "complete", mode: "tracking" });
  watch.stop();
});

test("a request that waited for a hung node is let go by the next proof, without a scan", async () => {
  const { clock, master, watch } = rig();
  void watch.run();
  master.feed.armed();
  await clock.advance(500);
  master.isAnswering = false;
  master.scan = () => new Promise(() => undefined);
  let isFresh = false;
  void watch.freshen(0).then(() => {
    isFresh = true;
  });
  await clock.advance(3000);
  expect(isFresh).toBe(false);

  master.answer();
  await clock.advance(1);
  await watch.readChanges(true);
  await clock.advance(1);
  expect(isFresh).toBe(true);
  watch.stop();
});

test("a node on which some database is flushed all the time is read all the same, and not called read for good", async () => {
  const { clock, master, watch } = rig();
  // Ten steps of 100 ms.
  master.scan = ({ cursor }: ScanStep) =>
    new Promise<ScanAnswer>((resolve) => {
      const next = (Number(cursor) + 1) % 10;
      clock.schedule(100, () => resolve({ kind: "page", cursor: String(next), readings: [] }));
    });
  void watch.run();
  master.feed.armed();
  for (let flush = 0; flush < 10; flush += 1) {
    await clock.advance(500);
    master.feed.changed(null);
  }
  expect(watch.scan).toMatchObject({ state: "running", reason: expect.stringMatching(/the node was flushed$/) });
  expect(watch.scan.ageMs).not.toBeNull();
  await clock.advance(10_000);
  expect(watch.scan).toMatchObject({ state: "complete", reason: null });
  watch.stop();
});

async function watchOneKey() {
  const { clock, master, watch } = rig();
  master.put("lock:a", "worker-1", null);
  void watch.run();
  master.feed.armed();
  await clock.advance(500);
  expect(await clock.until(watch.watchKey("lock:a"))).toBe(true);
  await clock.advance(10);
  const since = clock.now();
  await clock.advance(10);
  return { clock, master, watch, readFate: () => clock.until(watch.readKeyFate("lock:a", since)) };
}

test("an action learns its key's fate while a batch of other keys is unanswered", async () => {
  const { master, watch, readFate } = await watchOneKey();
  const read = master.read.bind(master);
  master.read = (names) => (names.includes("lock:other") ? new Promise(() => undefined) : read(names));
  master.feed.changed(["lock:other"]);
  void watch.readChanges(true);
  expect(await readFate()).toBe("unchanged");
  master.feed.changed(["lock:a"]);
  expect(await readFate()).toBe("renewed");
  master.keys.delete("lock:a");
  master.feed.changed(["lock:a"]);
  expect(await readFate()).toBe("ended");
  watch.stop();
});

test("a key that is written again while the action reads it does not count as renewed", async () => {
  const { master, watch, readFate } = await watchOneKey();
  const read = master.read.bind(master);
  // The first reading is the queue's, and never ends. The second is the action's.
  let readings = 0;
  master.read = (names) => {
    readings += 1;
    return readings === 1 ? new Promise(() => undefined) : read(names).finally(() => master.feed.changed(["lock:a"]));
  };
  master.feed.changed(["lock:a"]);
  expect(await readFate()).toBe("rewritten");
  expect(readings).toBe(2);
  watch.stop();
});

test("a key's fate is a gap when its node does not confirm the reports", async () => {
  const { master, watch, readFate } = await watchOneKey();
  master.isAnswering = false;
  expect(await readFate()).toBe("gap");
  watch.stop();
});
