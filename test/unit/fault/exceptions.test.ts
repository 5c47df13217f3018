import { expect, test } from "vitest";
import { type DataLoss, judgeOverlaps } from "../../tools/fault/exceptions";
import type { FaultRecord } from "../../tools/fault/history";

// Three nodes. The first holder has its key on nodes 0 and 1, and the second is granted the lock at 20,500 ms.

const hold = (token: string, atMs: number, untilMs: number, answered: number[]): FaultRecord[] => [
  { kind: "granted", id: token, resource: "a", askedMs: atMs - 1, atMs, untilMs },
  { kind: "votes", id: token, token, answered },
];
const read = (node: number, atMs: number, token = "first", expiresMs = 21_000) => ({
  node,
  resource: "a",
  token,
  atMs,
  expiresMs,
});
const loss = (node: number, atMs = 20_490) => ({ node, fromMs: atMs, untilMs: atMs + 1 });
const FIRST = hold("first", 20_000, 21_000, [0, 1, 2]);
const BEFORE = [read(0, 20_480), read(1, 20_480)];

function judge({ answered = [0, 1, 2], losses = [] as DataLoss[], readings = BEFORE, records = FIRST }) {
  const history = [...records, ...hold("second", 20_500, 21_500, answered)];
  return judgeOverlaps(history, { nodes: 3, losses, readings }).map(({ exception }) => exception);
}

test.each([
  ["every node lost the key", { losses: [loss(0), loss(1)] }, "no_key"],
  ["the last key had expired", { losses: [loss(1)], readings: [read(0, 20_480, "first", 20_499)] }, "no_key"],
  ["the node with the key was silent", { losses: [loss(1)], answered: [1, 2] }, "no_key"],
])("an overlap is excepted if %s", (_, facts, exception) => {
  expect(judge(facts)).toEqual([exception]);
});

test.each([
  ["a node with the key answered", { losses: [loss(1), loss(2)] }],
  ["that node was emptied too, before it got the key", { losses: [loss(0, 19_000), loss(1), loss(2)] }],
  ["the key was restored after its loss", { losses: [loss(0), loss(1)], readings: [...BEFORE, read(0, 20_505)] }],
  ["the last key was lost only afterward", { losses: [loss(0, 20_510), loss(1)] }],
  ["the first holder's token is not on record", { losses: [loss(0), loss(1)], records: FIRST.slice(0, 1) }],
])("an overlap breaks the promise if %s", (_, facts) => {
  expect(judge(facts)).toEqual([null]);
});

test("a holder that has lost all its keys does not hide an overlap with another", () => {
  expect(judge({ records: [...hold("keyless", 19_000, 22_000, [0, 1, 2]), ...FIRST] })).toEqual(["no_key", null]);
});
