import { expect, test } from "vitest";
import { UsualTimes } from "@/lib/locks/timeline/usual-times";

const LONG = ["jobs:a", "jobs:b", "jobs:c", "jobs:d"];

test("short holds say nothing of what is usual while as many long ones still last", () => {
  const times = new UsualTimes();
  for (const name of LONG) times.begin(name, 0);
  for (let index = 1; index <= 10; index += 1) {
    times.note("jobs:short", { heldMs: 6000 * index, renewals: 0, renewedAtPercent: null });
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
  const times = new UsualTimes();
  for (const [index, seconds] of [8, 8, 8, 8, 8, 30, 240, 240].entries())
    times.begin(`lock:${index}`, 0, seconds * 1000, true);
  expect(times.of("lock:0").length).toMatchObject({ locks: 8, ms: 240_000, baselineMs: 2_400_000 });
});
