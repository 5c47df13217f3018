import { expect, test } from "vitest";
import { checkHistory, type InflictedFault } from "../../tools/fault/checker";
import type { FaultRecord } from "../../tools/fault/history";

function grant(id: string, fromMs: number, untilMs: number, resource = "a"): FaultRecord {
  return { kind: "granted", id, resource, askedMs: fromMs - 1, atMs: fromMs, untilMs };
}

function extend(id: string, askedMs: number, atMs: number, untilMs: number): FaultRecord {
  return { kind: "extended", id, askedMs, atMs, untilMs };
}

const first = grant("w:0:0", 0, 100);
const ended: FaultRecord = { kind: "ending", id: "w:0:0", atMs: 30 };
const lost: FaultRecord = { kind: "lost", id: "w:0:0", atMs: 30 };
const extended = extend("w:0:0", 50, 52, 150);
const live = (tookMs: number | null): FaultRecord => ({ kind: "live", id: "w:life", resource: "a", tookMs });

test.each<readonly [says: string, records: readonly FaultRecord[], found: readonly string[]]>([
  ["claims that overlap", [first, grant("v:0:0", 60, 160)], ["overlap"]],
  ["the same, in whatever order the files are read", [grant("v:0:0", 60, 160), first], ["overlap"]],
  ["no claims that only touch", [first, grant("v:0:0", 100, 200)], []],
  ["no claims of two resources", [first, grant("v:0:0", 50, 150, "b")], []],
  ["no claim that ended with the release", [first, ended, grant("v:0:0", 31, 131)], []],
  ["no claim that ended where the holder found its lock gone", [first, lost, grant("v:0:0", 31, 131)], []],
  ["a claim that was forgotten, until its validity ends", [first, grant("v:0:0", 31, 131)], ["overlap"]],
  ["a claim as far as it was extended", [first, extended, grant("v:0:0", 120, 220)], ["overlap"]],
  ["a short claim in a long one", [first, grant("v:0:0", 10, 20), grant("u:0:0", 90, 190)], ["overlap", "overlap"]],
  ["a grant without validity", [grant("w:0:0", 10, 10)], ["expired_grant"]],
  ["a grant after its validity", [grant("w:0:0", 10, 4)], ["expired_grant"]],
  [
    "an extension that was asked for after the end of the validity",
    [first, extend("w:0:0", 101, 103, 200)],
    ["revived"],
  ],
  ["no extension that was asked for in time and noted late", [first, extend("w:0:0", 99, 180, 199)], []],
  ["a free lock that is not to be had after the faults", [live(null)], ["not_live"]],
  ["no free lock that was had", [live(12)], []],
])("the checker finds %s", (_, records, found) => {
  expect(checkHistory(records).map(({ kind }) => kind)).toEqual(found);
});

test("an overlap is told with the two claims and for how long", () => {
  const [violation] = checkHistory([first, grant("v:0:0", 60, 160)]);
  expect(violation).toMatchObject({ first: { id: "w:0:0" }, second: { id: "v:0:0" }, overlapMs: 40 });
});

test("a grant without validity is nobody's fault when the process stood still between winning it and noting it", () => {
  const stopped: InflictedFault = { what: "pause-client", stoppedWorker: "w", fromMs: 9.5, untilMs: 9.9 };
  expect(checkHistory([grant("w:0:0", 10, 4)], [stopped])).toEqual([]);
  expect(checkHistory([grant("v:0:0", 10, 4)], [stopped])).toHaveLength(1);
});
