import { afterEach, beforeEach, expect, test } from "vitest";
import { SeededRandom } from "@/lib/engine/testing";
import { crashing } from "@/lib/lab/habits";
import { makeRig, type Rig } from "../../support/engine/redlock-rig";

const FEEDS = ["imports:feed-7", "imports:feed-9"];

let rig: Rig;
let stopping: AbortController;
let work: Promise<void>;

/** On how many servers something of the crashed client lies. */
const leftBehind = () => FEEDS.flatMap((feed) => rig.values(feed)).filter((value) => value !== null).length;

beforeEach(() => {
  rig = makeRig(5);
  stopping = new AbortController();
});
afterEach(async () => {
  stopping.abort();
  await rig.clock.until(work);
});

async function live(): Promise<void> {
  const { engine, links, clock } = rig;
  const random = new SeededRandom(7);
  const worker = { engine, nodes: links, clock, random, signal: stopping.signal, held: new Set<never>() };
  while (!stopping.signal.aborted) await crashing(worker);
}

test("a crash leaves a minority behind until its time is over", async () => {
  work = live();
  await rig.clock.advance(100);
  expect(leftBehind()).toBe(2);
  await rig.clock.advance(8000);
  expect(leftBehind()).toBe(2);
});

test("one that reached no node yet tries again soon, so that there is something to see", async () => {
  for (const server of rig.servers) server.stop();
  work = live();
  await rig.clock.advance(100);
  for (const server of rig.servers) server.start();
  await rig.clock.advance(1000);
  expect(leftBehind()).toBe(2);
});
