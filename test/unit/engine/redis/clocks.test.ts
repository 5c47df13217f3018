import { describe, expect, test } from "vitest";
import { nodeId } from "@/lib/engine/core";
import { Clocks } from "@/lib/engine/redis/guard/clocks";
import { ServerTime, timeOf } from "@/lib/engine/redis/guard/server-time";
import { conditionOf, faultsOf, type Outlook } from "@/lib/engine/redis/health/condition";
import { healthyOutlook } from "../../../support/locks/outlook";

// Clocks that disagree, and the latest time at which a request may still be executed.

const HOUR_MS = 3_600_000;

/** Nodes a, b, c, … with clocks so far from the first's. */
function clocksAt(...offsets: readonly number[]): Clocks {
  return report(new Clocks(), offsets);
}

function report(clocks: Clocks, offsets: readonly number[], atMs = 0): Clocks {
  for (const [index, offset] of offsets.entries()) reportOne(clocks, "abcdefg".charAt(index), offset, atMs);
  return clocks;
}

function reportOne(clocks: Clocks, node: string, offset: number, atMs: number, errorMs = 1): void {
  clocks.report(nodeId(node), { ms: 1e12 + offset, errorMs, exchange: { sentAt: atMs, receivedAt: atMs + 1 } });
}

function outlookWith(clockDeviationMs: number, clockToleranceMs = 500): Outlook {
  return healthyOutlook({ clockDeviationMs, clockToleranceMs });
}

describe("a node whose clock is wrong", () => {
  test("trap 5: ten seconds ahead: no vote, and the page says so", () => {
    const clocks = clocksAt(0, 3, 10_000, -2, 1);
    expect(clocks.isWrong(nodeId("c"))).toBe(true);
    const outlook = outlookWith(clocks.deviationOf(nodeId("c")));
    expect(conditionOf(outlook)).toBe("clock");
    expect(faultsOf(outlook).join()).toMatch(/10s ahead of the other nodes,.*NTP/);
  });

  test("trap 6: an hour behind: the same", () => {
    const clocks = clocksAt(0, 3, -HOUR_MS, -2, 1);
    expect(clocks.isWrong(nodeId("c"))).toBe(true);
    expect(conditionOf(outlookWith(clocks.deviationOf(nodeId("c"))))).toBe("clock");
  });

  test("the others keep their votes, and so does a node within what NTP leaves", () => {
    const clocks = clocksAt(0, 300, 10_000, -2, 1);
    for (const id of "abde") expect(clocks.isWrong(nodeId(id))).toBe(false);
    expect(conditionOf(outlookWith(300))).toBe("admitted");
  });

  test("is one further off than clockErrorMs, where that was given", () => {
    const clocks = report(new Clocks(50), [0, 3, 80, -2, 40]);
    expect(clocks.toleranceMs).toBe(50);
    expect("abcde".split("").filter((id) => clocks.isWrong(nodeId(id)))).toEqual(["c"]);
    const outlook = outlookWith(clocks.deviationOf(nodeId("c")), clocks.toleranceMs);
    expect(conditionOf(outlook)).toBe("clock");
    expect(faultsOf(outlook).join()).toContain("77ms ahead of the other nodes");
    expect(new Clocks(0).toleranceMs).toBe(500);
  });

  test("a slow answer is not taken for a wrong clock", () => {
    const clocks = clocksAt(0, 3, 5, -2, 1);
    reportOne(clocks, "c", 2000, 1000, 2000);
    expect(clocks.isWrong(nodeId("c"))).toBe(false);
  });

  test("of two clocks nobody can say which is wrong", () => {
    const clocks = clocksAt(0, 10_000);
    expect(clocks.isWrong(nodeId("a")) || clocks.isWrong(nodeId("b"))).toBe(false);
  });
});

describe("a clock that has moved, or seems to", () => {
  const found = (clocks: Clocks) => "abcde".split("").filter((id) => clocks.wasFoundWrong(nodeId(id)));
  const barred = (clocks: Clocks) =>
    "abcde".split("").filter((id) => clocks.isWrong(nodeId(id)) || clocks.isSuspected(nodeId(id)));

  test("is found wrong by a majority read since, and has no vote until then", () => {
    const clocks = clocksAt(0, 3, 5, -2, 1);
    let reads = 0;
    clocks.join(nodeId("a"), { read: () => reads++, foundWrong: () => undefined });
    reportOne(clocks, "c", 10_000, 1000);
    expect([reads, barred(clocks), found(clocks)]).toEqual([1, ["c"], []]);
    for (const id of "abc") reportOne(clocks, id, id === "c" ? 10_000 : 0, 2000);
    expect([barred(clocks), found(clocks)]).toEqual([["c"], []]);
    reportOne(clocks, "d", 0, 2000);
    expect([barred(clocks), found(clocks)]).toEqual([["c"], ["c"]]);
  });

  test("is found wrong also when it is right again by then, since its keys have gone", () => {
    const clocks = clocksAt(0, 3, 5, -2, 1);
    const told: string[] = [];
    clocks.join(nodeId("c"), { read: () => undefined, foundWrong: () => told.push("c") });
    reportOne(clocks, "c", 10_000, 1000);
    report(clocks, [0, 3, 5, -2, 1], 2000);
    expect([found(clocks), told]).toEqual([["c"], ["c"]]);
    clocks.forgive(nodeId("c"));
    expect(barred(clocks).concat(found(clocks))).toEqual([]);
  });

  test("is found wrong also when it was so from the start, and is right before the others are read again", () => {
    const clocks = report(new Clocks(), [0, 3, 40_000]);
    report(clocks, [0, 3, 5], 1000);
    expect(found(clocks)).toEqual(["c"]);
  });

  test("is found wrong when a majority comes back, however often it was read before", () => {
    const clocks = clocksAt(0, 3, 40_000, -2, 1);
    for (let at = 1000; at < 20_000; at += 1000) report(clocks, [0, 3, 40_000], at);
    expect(found(clocks)).toEqual([]);
    report(clocks, [0, 3, 5, -2, 1], 30_000);
    expect(found(clocks)).toEqual(["c"]);
  });

  test("is not forgiven while it is wrong", () => {
    const clocks = report(clocksAt(0, 3, 5, -2, 1), [0, 3, 10_000, -2, 1], 1000);
    report(clocks, [0, 3, 10_000, -2, 1], 2000);
    clocks.forgive(nodeId("c"));
    expect(found(clocks)).toEqual(["c"]);
  });

  test("is nobody's when this machine slept, in whatever order the nodes are read again", () => {
    for (const order of ["abcde", "edcba", "cadbe"]) {
      const clocks = clocksAt(0, 3, 5, -2, 1);
      for (const [round, id] of [...order, ...order].entries()) {
        reportOne(clocks, id, HOUR_MS, 1000 + 10 * round);
        expect(found(clocks)).toEqual([]);
      }
      expect(barred(clocks)).toEqual([]);
    }
  });

  test("is nobody's when this machine slept, and one answer was on its way meanwhile", () => {
    const clocks = clocksAt(0, 3, 5, -2, 1);
    for (const id of "cde") reportOne(clocks, id, HOUR_MS, 1000);
    reportOne(clocks, "a", 0, 1000);
    report(clocks, [HOUR_MS, HOUR_MS, HOUR_MS, HOUR_MS, HOUR_MS], 2000);
    expect(found(clocks).concat(barred(clocks))).toEqual([]);
  });

  test("is in question while too few others can be read", () => {
    const clocks = clocksAt(0, 3, 5, -2, 1);
    for (const at of [1000, 2000, 3000]) for (const id of "ac") reportOne(clocks, id, id === "c" ? 10_000 : 0, at);
    expect([barred(clocks), found(clocks)]).toEqual([["c"], []]);
  });
});

describe("the latest time of execution", () => {
  test("is never before what the server's clock can show by then, and not much after", () => {
    const time = new ServerTime(250, { voteMs: 50 });
    expect(time.deadline(0, 50)).toBe(0);
    // Read somewhere between 100 and 110: the server shows 1000 more than we do, give or take the round trip.
    time.learn(1105, { sentAt: 100, receivedAt: 110 });
    expect(time.deadline(110, 50)).toBeGreaterThanOrEqual(1160);
    expect(time.deadline(110, 50)).toBeLessThanOrEqual(1168);
    // A quicker exchange is a tighter bound.
    time.learn(1200, { sentAt: 200, receivedAt: 201 });
    expect(time.deadline(201, 50)).toBeLessThanOrEqual(1253);
  });

  test("follows a clock that was put forward as soon as a reading shows it, and one that was put back", () => {
    const time = new ServerTime(250, { voteMs: 50 });
    time.learn(1100, { sentAt: 100, receivedAt: 101 });
    time.learn(11_200, { sentAt: 200, receivedAt: 201 });
    expect(time.deadline(201, 50)).toBeGreaterThanOrEqual(11_251);
    time.learn(1300, { sentAt: 300, receivedAt: 301 });
    expect(time.deadline(301, 50)).toBeLessThanOrEqual(1353);
  });

  test("a far node is in doubt after a step for as long as it takes to be read again, not for ever", () => {
    const time = new ServerTime(50, { voteMs: 1000 });
    for (const at of [1000, 2000]) time.learn(at + 300, { sentAt: at, receivedAt: at + 600 });
    time.learn(33_300, { sentAt: 3000, receivedAt: 3600 });
    expect([time.doubt, time.steppedAt]).toEqual(["moved", 3600]);
    time.learn(34_300, { sentAt: 4000, receivedAt: 4600 });
    expect(time.doubt).toBeNull();
  });

  test("a clock that is set by a little all the time counts as steady", () => {
    const time = new ServerTime(250, { voteMs: 50 });
    for (let at = 0; at < 10_000; at += 1000) time.learn(at + (at % 2000) / 100, { sentAt: at, receivedAt: at + 1 });
    expect(time.steppedAt).toBe(Number.NEGATIVE_INFINITY);
    time.learn(20_300, { sentAt: 20_000, receivedAt: 20_001 });
    expect(time.steppedAt).toBe(20_001);
  });

  test("an answer that was held up does not loosen it", () => {
    const time = new ServerTime(250, { voteMs: 50 });
    time.learn(1100, { sentAt: 100, receivedAt: 101 });
    time.learn(6100, { sentAt: 200, receivedAt: 5101 });
    expect(time.deadline(5101, 50)).toBeLessThanOrEqual(6163);
    expect(time.offset?.ms).toBeCloseTo(1000, -1);
    expect(time.offset?.errorMs).toBeLessThan(6);
  });

  test("a slow answer that shows a step leaves it in doubt how far, until a quick one tells", () => {
    const time = new ServerTime(250, { voteMs: 50 });
    time.learn(1100, { sentAt: 100, receivedAt: 101 });
    expect(time.doubt).toBeNull();
    time.learn(12_900, { sentAt: 1900, receivedAt: 2500 });
    expect(time.doubt).toBe("moved");
    time.learn(13_600, { sentAt: 2600, receivedAt: 2601 });
    expect(time.doubt).toBeNull();
  });

  test("further slow answers do not end that doubt about a near node for ten seconds", () => {
    const time = new ServerTime(250, { voteMs: 1000 });
    const learnSlowly = (at: number) => time.learn(at + 11_300, { sentAt: at, receivedAt: at + 600 });
    time.learn(1100, { sentAt: 100, receivedAt: 101 });
    for (const at of [2000, 3000, 11_000]) {
      learnSlowly(at);
      expect(time.doubt).toBe("moved");
    }
    learnSlowly(12_000);
    expect(time.doubt).toBeNull();
  });

  test("is in doubt from a slow first answer until a quick one, and not where votes may be as slow", () => {
    const slow = { sentAt: 100, receivedAt: 1700 };
    const time = new ServerTime(250, { voteMs: 50 });
    time.learn(1100, slow);
    expect(time.doubt).toBe("slow");
    time.learn(2801, { sentAt: 1800, receivedAt: 1802 });
    expect(time.doubt).toBeNull();
    const far = new ServerTime(250, { voteMs: 1000 });
    far.learn(1100, slow);
    expect(far.doubt).toBeNull();
  });

  test("reads the answer to TIME and nothing else", () => {
    expect(timeOf([Buffer.from("12"), Buffer.from("345678")])).toBeCloseTo(12_345.678);
    expect(timeOf("12")).toBeNull();
    expect(timeOf([Buffer.from("x"), Buffer.from("1")])).toBeNull();
  });
});
