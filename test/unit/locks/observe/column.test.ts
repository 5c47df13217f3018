import { expect, test } from "vitest";
import { VirtualClock } from "@/lib/engine/testing";
import { NodeColumn } from "@/lib/locks/observe/mirror/column";
import { earliestEnd } from "@/lib/locks/observe/mirror/key-state";
import { KeyTable } from "@/lib/locks/observe/mirror/key-table";
import type { KeyReading } from "@/lib/masters";
import { fakeMasters } from "../../../support/fakes/fake-master";
import { columnSetup } from "./column-rig";

const clock = new VirtualClock();

/** Columns of two nodes with room for a single resource. */
function twoColumns(): readonly [NodeColumn, NodeColumn] {
  const table = new KeyTable(2, 1);
  const [first, second] = fakeMasters(2).map(
    (master, nodeIndex) => new NodeColumn({ ...columnSetup(master, clock, "*", table), nodeIndex }),
  );
  if (first === undefined || second === undefined) throw new Error("no columns");
  return [first, second];
}

const keyOf = (resource: string, value: string): KeyReading => ({
  resource,
  type: "string",
  value,
  elements: null,
  remainingMs: 60_000,
});

/** Reads a node that has these keys and no others. */
function readAll(column: NodeColumn, keys: readonly KeyReading[]): void {
  const startedAt = clock.now();
  column.take(keys, startedAt);
  void column.finish(startedAt);
}

test("a key that had no room is unknown, not free, until a whole reading had room for everything", async () => {
  const [first, second] = twoColumns();
  readAll(first, [keyOf("a", "text")]);
  readAll(second, [keyOf("b", "text")]);
  expect(second.scan.state).toBe("running");

  await clock.advance(1);
  readAll(first, []);
  readAll(first, [keyOf("b", "text")]);
  expect(first.scan.state).toBe("complete");
  expect(second.stateOf("b", null)).toMatchObject({ key: null, silent: expect.stringMatching(/^not tracked/) });

  await clock.advance(1);
  readAll(second, [keyOf("b", "text")]);
  expect(second.scan.state).toBe("complete");
  expect(second.stateOf("b", null)).toMatchObject({ key: { type: "string" }, silent: null });
  expect(second.stateOf("c", null)).toMatchObject({ key: null, silent: null });
});

test("a slow scan step does not bring back a key that was read as gone meanwhile", async () => {
  const [master] = fakeMasters(1);
  if (master === undefined) throw new Error("no master");
  const column = new NodeColumn(columnSetup(master, clock));
  const readings = [keyOf("released", "text"), keyOf("held", "text")];
  master.scan = async () => {
    await column.read(["released"]);
    return { kind: "page", cursor: "0", readings };
  };
  expect(await column.scanStep(clock.now(), "0", 10)).toMatchObject({ readings: [{ resource: "held" }] });
});

test("keys do not count as gone while an earlier read may still store them", async () => {
  const [master] = fakeMasters(1);
  if (master === undefined) throw new Error("no master");
  const column = new NodeColumn(columnSetup(Object.assign(master, { areGone: async () => true }), clock));
  const read = column.read(["a"]);
  expect(await column.areGone(["a", "b"])).toBe(false);
  await read;
  expect(await column.areGone(["a", "b"])).toBe(true);
});

test("keys of a slow reply are read once more, so that their expiry is not dated from before the delay", async () => {
  const [master] = fakeMasters(1);
  if (master === undefined) throw new Error("no master");
  const column = new NodeColumn(columnSetup(master, clock));
  readAll(column, []);
  const end = clock.now() + 60_000;
  let reads = 0;
  master.read = async () => {
    reads += 1;
    if (reads === 1) await clock.advance(3000);
    return {
      kind: "readings",
      readings: [{ ...keyOf("a", "text"), remainingMs: end - clock.now() }],
      roundTripMs: 3000,
    };
  };
  await column.read(["a"]);
  await clock.advance(0);
  const { key } = column.stateOf("a", null);
  expect(key && earliestEnd(key)).toBe(end);
  expect(reads).toBe(2);
});
