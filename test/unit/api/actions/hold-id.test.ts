import { expect, test } from "vitest";
import { findRecord, formatHoldId, holdIdSchema, nameNode, parseHoldId } from "@/lib/api/actions/removal/hold-id";
import { fakeMasters } from "../../../support/fakes/fake-master";

const masters = fakeMasters(4);
const [a = "", b = "", c = "", d = ""] = masters.map(nameNode);
const TIMES = [1_800_000_000_000, 1_800_000_000_004];
const HOLD = {
  fingerprint: "0a1b2c3d",
  clock: a,
  at: 1_799_999_400_000,
  expiry: TIMES,
  isAlive: true,
  nodes: new Map([
    [a, { kind: "shown", expiries: TIMES.slice(0, 1) }],
    [b, { kind: "shown", expiries: TIMES.slice(1) }],
    [c, { kind: "spared" }],
    [d, { kind: "unread" }],
  ] as const),
};

test("a hold ID carries the record of each node", () => {
  expect(parseHoldId(holdIdSchema.parse(formatHoldId(HOLD)) ?? "")).toEqual(HOLD);
});

test("a node that the hold ID does not name may have any of its expiry times", () => {
  const hold = parseHoldId(formatHoldId({ ...HOLD, nodes: new Map([["00000000", { kind: "spared" }]]) }));
  for (const master of masters) expect(findRecord(hold, master)).toEqual({ kind: "shown", expiries: TIMES });
});
