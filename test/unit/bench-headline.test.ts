import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { headlineOf } from "../tools/bench/headline.mjs";
import { publishedOf } from "../tools/bench/published.mjs";

const read = (path: string): string => readFileSync(new URL(`../../${path}`, import.meta.url), "utf8");

test("the headline has a row per client that was measured and a column per number of locks at a time", () => {
  const row = (subject: string, concurrency: number, cyclesPerSecond: number) => ({
    subject,
    masters: 5,
    concurrency,
    cyclesPerSecond,
    clientCpuUsPerCycle: concurrency / 4,
  });
  const lines = headlineOf([row("engine", 1, 1234.5), row("engine", 100, 20_000), row("redlock-4", 1, 700)]).split(
    "\n",
  );
  expect(lines[2]).toBe("| this engine, guard `full` | 1,235 | 20,000 | 25 |");
  expect(lines[3]).toBe("| redlock 4 | 700 | – | – |");
});

test("published measurements have two significant digits, and counts stay exact", () => {
  const row = { holds: 11_585, p50Ms: 146.4, cyclesPerSecond: 23_932, ratio: 1.67, p99Ms: Number.NaN };
  expect(publishedOf("incident", [row])).toContain("| 11,585 | 150 | 24,000 | 1.7 | – |");
});

test("the contention tables have one figure per column", () => {
  const row = { subject: "engine", masters: 5, callers: "5 × 10 apart", share: 0.936, jain: 0.991, failed: 0.012 };
  const tables = publishedOf("contention", [
    { ...row, guestCalls: null },
    { ...row, callers: "10 without", guestCalls: 231, guestGranted: 230 },
  ]);
  expect(tables.match(/(?<=^\| 5 \| engine \| ).*(?= \|$)/gm)).toEqual(["94 | 0.99 | 1", "231 | 230"]);
});

test("every measured figure in the project's README.md is in the benchmarks", () => {
  const section =
    read("README.md")
      .split(/^## /m)
      .find((text) => text.startsWith("Measurements")) ?? "";
  const figuresIn = (text: string) => text.match(/\d+(?:[,.]\d+)*/g) ?? [];
  const quoted = [...section.matchAll(/\*\*(.+?)\*\*/g)].flatMap(([, bold = ""]) => figuresIn(bold));
  expect(quoted.length).toBeGreaterThan(0);
  expect(figuresIn(read("docs/benchmarks.md"))).toEqual(expect.arrayContaining(quoted));
});
