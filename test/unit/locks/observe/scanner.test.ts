import { expect, test } from "vitest";
import type { Fault } from "@/lib/engine/core";
import { VirtualClock } from "@/lib/engine/testing";
import { Scanner } from "@/lib/locks/observe/mirror/scanner";
import type { ScanStep } from "@/lib/masters";
import { ToldMaster } from "../../../support/fakes/told-master";
import { columnOver } from "./column-rig";

/** A node of three pages, a key on each, that answers each step after `stepMs`. @returns when each was asked for, and what was known then */
async function read(stepMs: number) {
  const clock = new VirtualClock();
  const master = new ToldMaster("a");
  const column = columnOver(master, clock);
  const asked: { readonly at: number; readonly known: number }[] = [];
  const startedAt = clock.now();
  master.scan = ({ cursor }: ScanStep) => {
    asked.push({ at: clock.now() - startedAt, known: column.keys });
    const next = (Number(cursor) + 1) % 3;
    const reading = { resource: cursor, type: "string", value: "text", elements: null, remainingMs: null };
    return new Promise((resolve) => {
      clock.schedule(stepMs, () => resolve({ kind: "page", cursor: String(next), readings: [reading] }));
    });
  };
  const pass = new Scanner(column, clock).pass({ isVoid: () => false });
  await clock.advance(1000);
  expect(await pass).toBe("ended");
  expect(column.keys).toBe(3);
  return asked;
}

test("the node looks for the next keys while those it has found are taken in", async () => {
  expect(await read(10)).toEqual([
    { at: 0, known: 0 },
    { at: 10, known: 0 },
    { at: 20, known: 1 },
  ]);
});

test("background scans keep to their share of a server's time, however often they are interrupted", async () => {
  const clock = new VirtualClock();
  const master = new ToldMaster("a");
  const status = { ...master.status(), keys: 3_000_000, roundTripMs: 0 };
  master.status = () => status;
  const cursors: number[] = [];
  master.scan = ({ cursor }: ScanStep) => {
    cursors.push(Number(cursor));
    return new Promise((resolve) =>
      clock.schedule(5, () => resolve({ kind: "page", cursor: `${Number(cursor) + 1}`, readings: [] })),
    );
  };
  const scanner = new Scanner(columnOver(master, clock), clock);
  for (let pass = 0; pass < 30; pass += 1) {
    const until = clock.now() + 10_000;
    await clock.until(scanner.pass({ share: () => 0.02, isVoid: () => clock.now() >= until }));
  }
  expect((5 * cursors.length) / 300_000).toBeCloseTo(0.02, 3);
  expect(cursors.at(-1)).toBeGreaterThan(1100);
});

test("a reading goes on where an answer was late, and begins anew where the node was away", async () => {
  const clock = new VirtualClock();
  const master = new ToldMaster("a");
  const column = columnOver(master, clock);
  const asked: string[] = [];
  let fault: Fault | null = null;
  master.scan = ({ cursor }: ScanStep) => {
    asked.push(cursor);
    const page = { kind: "page", cursor: String((Number(cursor) + 1) % 4), readings: [] } as const;
    const isFailing = fault !== null && cursor === "2";
    // So long after the last answer a node counts as silent.
    return new Promise((resolve) => clock.schedule(isFailing ? 500 : 1, () => resolve((isFailing && fault) || page)));
  };
  const scanner = new Scanner(column, clock);
  const pass = async (failsWith: Fault | null) => {
    fault = failsWith;
    const end = scanner.pass({ isVoid: () => false });
    await clock.advance(1000);
    return [await end, ...asked.splice(0)];
  };
  expect(await pass({ kind: "timeout" })).toEqual(["failed", "0", "1", "2"]);
  expect(await pass(null)).toEqual(["ended", "2", "3"]);
  expect(await pass({ kind: "unreachable", reason: "connection refused" })).toEqual(["failed", "0", "1", "2"]);
  expect(await pass(null)).toEqual(["ended", "0", "1", "2", "3"]);
});
