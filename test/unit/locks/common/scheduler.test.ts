import { expect, test } from "vitest";
import { VirtualClock } from "@/lib/engine/testing";
import { type Priority, Scheduler } from "@/lib/locks/common/scheduler";

function rig(isShortOfCpu = true) {
  const clock = new VirtualClock();
  const scheduler = new Scheduler(clock, () => isShortOfCpu);
  const served: string[] = [];
  const ask = (priority: Priority, name: string = priority) =>
    void scheduler.waitForTurn(priority).then(() => served.push(name));
  return { clock, scheduler, served, ask };
}

test("with enough CPU, nothing waits for an urgent request", async () => {
  const { clock, scheduler, served, ask } = rig(false);
  scheduler.beginUrgent();
  ask("background");
  await clock.advance(0);
  expect(served).toEqual(["background"]);
});

test("work waits until the last urgent request has ended, and says for how long", async () => {
  const { clock, scheduler, served, ask } = rig();
  const ends = [scheduler.beginUrgent(), scheduler.beginUrgent()];
  ask("changes");
  await clock.advance(500);
  ends[0]?.();
  ends[0]?.();
  await clock.advance(500);
  expect([served, scheduler.measureWaitMs("changes")]).toEqual([[], 1000]);
  ends[1]?.();
  await clock.advance(1);
  expect([served, scheduler.measureWaitMs("changes")]).toEqual([["changes"], 0]);
});

test("a request that waits for a hung node stops holding work back", async () => {
  const { clock, scheduler, served, ask } = rig();
  scheduler.beginUrgent();
  ask("background");
  await clock.advance(2001);
  expect(served).toEqual(["background"]);
});

test("changes do not wait behind a queue of requests, and each request is served in order", async () => {
  const { clock, served, ask } = rig();
  for (const name of ["1", "2", "3"]) ask("background", name);
  for (const name of ["a", "b"]) ask("changes", name);
  await clock.advance(10);
  expect(served.join("")).toBe("a1b23");
});

test("one request does not wait behind many of another kind", async () => {
  const { clock, scheduler, served } = rig();
  for (const kind of ["script", "script", "script", "page"])
    void scheduler.waitForTurn("background", kind).then(() => served.push(kind));
  await clock.advance(10);
  expect(served).toEqual(["script", "page", "script", "script"]);
});

test("the queue is bounded, and loses no request", async () => {
  const { clock, scheduler, served, ask } = rig();
  const end = scheduler.beginUrgent();
  for (let index = 0; index <= 5000; index += 1) ask("background", String(index));
  await clock.advance(10);
  expect(served).toEqual(["5000"]);
  end();
  await clock.advance(10);
  expect(new Set(served).size).toBe(5001);
});
