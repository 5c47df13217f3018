import { expect, test } from "vitest";
import { View } from "@/lib/locks/loop/view";
import type { Parts } from "@/lib/locks/loop/wiring";

test.each([1, 2, 3, 4, 5])("a pause after reading %i of the wall clock is no step of that clock", (pausedReading) => {
  let [now, offsetMs, readings] = [0, 1_000_000, 0];
  const wallClock = () => {
    const time = now + offsetMs;
    readings += 1;
    if (readings === pausedReading) now += 200;
    return time;
  };
  const view = new View({ options: { wallClock, clock: { now: () => now } } } as Parts);
  for (let turn = 0; turn < 5; turn += 1) expect(view.epochOffsetMs).toBe(1_000_000);
  offsetMs -= 200;
  expect(view.epochOffsetMs).toBe(999_800);
});
