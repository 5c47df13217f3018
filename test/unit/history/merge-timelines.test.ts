import { expect, test } from "vitest";
import { type MeasuredValue, mergeTimelines, type Run } from "@/lib/history/past/merge-timelines";

const run = (console: string, since: number, until: number): Run => ({ console, since, until });
const seen = (console: string, at: number, value: number): MeasuredValue<number> => ({ console, at, value });
const over = (runs: readonly Run[], entries: readonly MeasuredValue<number>[]) =>
  mergeTimelines(
    runs,
    entries,
    { from: 0, to: 100 },
    (values) => Math.max(...values),
    (values) => Math.min(...values),
  ).map(({ at, value }) => [at, value]);

test("a console that was cut off does not make an outage while another one sees all nodes", () => {
  const runs = [run("a", 0, 100), run("b", 0, 60)];
  expect(over(runs, [seen("a", 0, 5), seen("b", 0, 5), seen("a", 20, 1), seen("a", 80, 5)])).toEqual([
    [0, 5],
    [60, 1],
    [80, 5],
  ]);
});

test("a restarted console does not go on with what it saw before", () => {
  expect(over([run("a", 0, 20), run("a", 40, 100)], [seen("a", 0, 1), seen("a", 50, 5)])).toEqual([
    [0, 1],
    [20, null],
    [50, 5],
  ]);
});

test("a time that one console recorded twice shows the outages of both runs", () => {
  const entries = [
    seen("a#0", 0, 5),
    seen("a#10", 10, 5),
    seen("a#10", 20, 1),
    seen("a#10", 30, 5),
    seen("a#0", 50, 1),
    seen("a#0", 60, 5),
  ];
  expect(over([run("a#0", 0, 70), run("a#10", 10, 100)], entries)).toEqual([
    [0, 5],
    [20, 1],
    [30, 5],
    [50, 1],
    [60, 5],
  ]);
});
