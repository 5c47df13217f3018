import { expect, test } from "vitest";
import { lockOf, makeRig, queuesOf } from "../../../support/engine/redlock-rig";

/** Begins to wait for a lock that is held, while one node has yet to learn the script and answers after the others. */
async function waitWhileOneNodeLearns() {
  const rig = makeRig(5);
  lockOf(await rig.clock.until(rig.engine.tryAcquire(["r"], 10_000)));
  const { engine, links } = rig.join();
  links[4]?.delay(20);
  rig.servers[4]?.forgetScripts();
  const leaving = new AbortController();
  const settings = { fair: true, waitMs: 60_000, retryDelay: 60_000, signal: leaving.signal };
  const waiting = engine.tryAcquire(["r"], 10_000, settings);
  const leave = async () => {
    leaving.abort();
    await rig.clock.until(waiting);
    await rig.clock.advance(100);
  };
  return { rig, leave };
}

test("a waiter for a fair lock is in every queue at once, also on a node that learns the script after the others have refused", async () => {
  const { rig, leave } = await waitWhileOneNodeLearns();
  await rig.clock.advance(100);
  expect(queuesOf(rig)).toEqual([1, 1, 1, 1, 1]);
  await leave();
  expect(queuesOf(rig)).toEqual([0, 0, 0, 0, 0]);
});

test("a waiter that gives up before a node has learnt the script is left in no queue", async () => {
  const { rig, leave } = await waitWhileOneNodeLearns();
  await rig.clock.advance(10);
  await leave();
  expect(queuesOf(rig)).toEqual([0, 0, 0, 0, 0]);
});
