import { expect, test, vi } from "vitest";
import { VirtualClock } from "@/lib/engine/testing";
import { Pace } from "@/lib/locks/observe/pace";

async function idlePace(idleCheckMs: number) {
  const clock = new VirtualClock();
  const onChange = vi.fn();
  const pace = new Pace(clock, idleCheckMs, onChange);
  await clock.advance(9999);
  pace.update();
  expect(pace.isIdle).toBe(false);
  await clock.advance(1);
  pace.update();
  pace.update();
  const intervals = () => (["proof", "poll", "status"] as const).map((work) => pace.intervalMs(work));
  return { pace, onChange, intervals };
}

test("the console is idle after 10s without activity, and active again at once", async () => {
  const { pace, onChange, intervals } = await idlePace(120_000);
  expect(intervals()).toEqual([120_000, 60_000, 360_000]);
  expect(onChange).toHaveBeenCalledTimes(1);
  pace.noteActivity();
  expect(intervals()).toEqual([500, 500, 1000]);
  expect(onChange).toHaveBeenCalledTimes(2);
});

test("an idle console never checks more often than an active one", async () => {
  expect((await idlePace(100)).intervals()).toEqual([500, 500, 1000]);
});
