import { expect, test } from "vitest";
import type { MasterStatus } from "@/lib/engine/redis";
import { OwnStalls } from "@/lib/server/own-stalls";

const UP = { state: "up", condition: "admitted", isVoting: true, roundTripMs: 1, lastAnswerMsAgo: 200, faults: [] };
const SLOW = { ...UP, state: "slow", condition: "degraded", roundTripMs: 2900, faults: ["Slow: latency 2900ms."] };

function showAfterStall(stallMs: number, status: object) {
  let measuredMs = 0;
  const { correct } = new OwnStalls(() => measuredMs);
  correct("a", UP as unknown as MasterStatus);
  measuredMs = stallMs;
  return correct("a", status as MasterStatus);
}

test("a stall of the console is not the latency of a node", () => {
  expect(showAfterStall(3000, SLOW)).toEqual(UP);
});

test("a reply that waits for a console with little processor time is no outage", () => {
  expect(showAfterStall(90, { ...SLOW, roundTripMs: 95, isVoting: false })).toEqual(UP);
});

test("a stall hides no other reason for which a node cannot vote", () => {
  expect(showAfterStall(3000, { ...SLOW, condition: "quarantined", isVoting: false }).isVoting).toBe(false);
});

test.each([
  ["slower than the stall explains", 100, SLOW],
  ["silent for longer than the stall", 3000, { ...SLOW, lastAnswerMsAgo: 6000 }],
  ["down", 3000, { ...SLOW, state: "down" }],
])("a node that is %s is shown as it is", (_, stallMs, status) => {
  expect(showAfterStall(stallMs, status)).toEqual(status);
});
