import { expect, test } from "vitest";
import { createHold } from "@/lib/contract";
import { Baselines } from "@/lib/locks/holds/baseline";

const LONG = ["jobs:a", "jobs:b", "jobs:c", "jobs:d"];

test("short holds say nothing of what is usual while as many long ones still last", () => {
  const times = new Baselines();
  for (const name of LONG) times.begin(name, 0);
  for (let index = 1; index <= 10; index += 1) {
    times.learn({ ...createHold("jobs:short", "t", 0), seenAt: 6000 * index, end: "released" });
  }
  const usual = () => times.of("jobs:a").usual.pattern;
  times.compare(60_000);
  expect(usual()).toMatchObject({ holds: 10, holdMs: { p99: 60_000 } });
  times.compare(60_001);
  expect(usual()).toBeNull();
  // One that outlasts all others is what an operator wants to hear of.
  for (const name of LONG.slice(1)) times.end(name);
  times.compare(60_002);
  expect(usual()).toMatchObject({ holds: 10 });
});

test("the typical TTL is an observed one, also for locks that predate the console", () => {
  const times = new Baselines();
  for (const [index, seconds] of [8, 8, 8, 8, 8, 30, 240, 240].entries())
    times.noteTtl(`lock:${index}`, seconds * 1000, true);
  expect(times.of("lock:0").length).toMatchObject({ locks: 8, ms: 240_000, baselineMs: 2_400_000 });
});
