import { expect, test } from "vitest";
import { describeRising, FAULT_COUNTERS } from "@/lib/contract";
import { RisingCounters } from "@/lib/masters/rising-counters";

function startProbing(code = "OOM") {
  const own = new Map<string, number>();
  let now = 0;
  const counters = new RisingCounters(own, () => now);
  /** One probe a second, for each count of errors. */
  const probe = (...counts: number[]): void => {
    for (const count of counts) {
      now += 1000;
      counters.beginReading(false)(`# Errorstats\r\nerrorstat_${code}:count=${count}\r\n`);
    }
  };
  const wait = (ms: number): void => {
    now += ms;
  };
  return { own, counters, probe, wait };
}

test("errors are shown while they keep occurring, but a single burst is not", () => {
  const { counters, probe } = startProbing();
  probe(...Array(20).fill(7), 50, 50);
  expect(counters.list()).toEqual([]);
  probe(51, 52);
  expect(counters.list()).toEqual([{ counter: "errorstat_OOM", count: 45, withinMs: 14_000 }]);
  probe(...Array(15).fill(52));
  expect(counters.list()).toEqual([]);
});

/** The counts of one probe a second, while an error occurs at an interval. */
const recur = (everySeconds: number, times: number): number[] =>
  Array.from({ length: everySeconds * times + 5 }, (_, second) => Math.floor(second / everySeconds));

test.for([10, 30, 115])("a fault that recurs every %i seconds is shown until it ends", (seconds) => {
  const { counters, probe } = startProbing("CROSSSLOT");
  const counts = recur(seconds, 5);
  probe(...counts.splice(0, 2 * seconds));
  expect(counters.list()).toEqual([]);
  probe(...counts.splice(0, 5));
  for (const count of counts) {
    probe(count);
    expect(counters.list()).toEqual([
      { counter: "errorstat_CROSSSLOT", count: expect.any(Number), withinMs: expect.any(Number) },
    ]);
  }
  probe(...Array(Math.min(3 * seconds, 125)).fill(5));
  expect(counters.list()).toEqual([]);
});

test.for(FAULT_COUNTERS)("%s is followed for longer than 15 seconds", (counter) => {
  const { counters, probe } = startProbing(counter.replace("errorstat_", ""));
  probe(...recur(30, 2));
  expect(counters.list()).toMatchObject([{ counter, count: 2 }]);
});

test("an idle console notices a recurring fault, but not one that recurs after over two minutes", () => {
  const { counters, probe, wait } = startProbing("CROSSSLOT");
  for (const count of [0, 1, 1, 1, 1, 1, 1, 2]) {
    wait(29_000);
    probe(count);
    expect(counters.list()).toEqual([]);
  }
  wait(29_000);
  probe(3);
  expect(counters.list()).toMatchObject([{ counter: "errorstat_CROSSSLOT", count: 2 }]);
});

test.for(["ERR", "NOSCRIPT", "NOAUTH", "MOVED", "NOPERM"])(
  "an occasional %s of a healthy client is no fault",
  (code) => {
    const { counters, probe } = startProbing(code);
    probe(...recur(10, 20));
    expect(counters.list().filter(({ mayBeHarmless }) => !mayBeHarmless)).toEqual([]);
  },
);

test("the console's own errors are no recurring fault", () => {
  const { own, counters, probe } = startProbing();
  for (const count of recur(10, 20)) {
    own.set("errorstat_OOM", count);
    probe(count);
    expect(counters.list()).toEqual([]);
  }
});

test("the console's own errors and a reset of the statistics are no increase", () => {
  const { own, counters, probe } = startProbing();
  probe(10);
  own.set("errorstat_OOM", 5);
  probe(15, 0);
  expect(counters.list()).toEqual([]);
});

test("an own error whose reply arrives just after that to INFO is no increase", () => {
  const { own, counters, probe } = startProbing();
  probe(10, 11);
  own.set("errorstat_OOM", 1);
  expect(counters.list()).toEqual([]);
  probe(11);
  expect(counters.list()).toEqual([]);
});

test("an application's errors are counted beside as many of the console's own", () => {
  const { own, counters, probe } = startProbing();
  for (let second = 0; second < 20; second += 1) {
    own.set("errorstat_OOM", 4 * second);
    probe(7 * second);
  }
  expect(counters.list()).toEqual([{ counter: "errorstat_OOM", count: 3 * 14, withinMs: 14_000 }]);
});

test.for([5000, 29_000])("errors that began while the console was idle for %i ms are waited for", (idleMs) => {
  const { counters, probe, wait } = startProbing();
  probe(0);
  wait(idleMs);
  for (let count = 30; counters.needsSecondReading(); count += 3) probe(count);
  expect(counters.list()).toMatchObject([{ counter: "errorstat_OOM" }]);
});

test("a single error while the console was idle is not shown", () => {
  const { counters, probe, wait } = startProbing();
  probe(0);
  wait(10_000);
  while (counters.needsSecondReading()) probe(1);
  expect(counters.list()).toEqual([]);
});

test("own errors on another member of a Redis Cluster hide an application's only briefly", () => {
  const { own, counters, probe } = startProbing();
  probe(0);
  own.set("errorstat_OOM", 100);
  probe(5, 10, 15, 20);
  expect(counters.list()).toMatchObject([{ count: 15 }]);
});

test("a second reading is needed only if another client has caused an error", () => {
  const { own, counters, probe } = startProbing();
  probe(2);
  // These came after the reading, so they do not explain its count.
  own.set("errorstat_OOM", 2);
  expect(counters.needsSecondReading()).toBe(true);
  counters.beginReading(true)("errorstat_OOM:count=2\r\n");
  expect(counters.needsSecondReading()).toBe(false);
});

test("the codes that scripts invent are bounded, and one that was left out does not seem to rise", () => {
  const { counters } = startProbing();
  const toInfo = (count: number): string =>
    Array.from({ length: 5000 }, (_, index) => `errorstat_E${index}:count=${count}\r\n`).join("");
  counters.beginReading(true)(`${toInfo(9)}errorstat_RARE:count=8\r\n`);
  counters.beginReading(false)(`${toInfo(10)}errorstat_RARE:count=11\r\n`);
  expect(counters.list().length).toBeLessThanOrEqual(500);
  expect(counters.list().every(({ count }) => count === 1)).toBe(true);
});

test("once the server has stopped counting by code, its errors are shown as a total that says so", () => {
  const { own, counters, wait } = startProbing();
  const probe = (total: number, line: string): void => {
    wait(1000);
    counters.beginReading(false)(`total_error_replies:${total}\r\nerrorstat_${line}\r\n`);
  };
  for (const total of [500, 510]) probe(total, `OOM:count=${total}`);
  expect(counters.list()).toMatchObject([{ counter: "errorstat_OOM" }]);
  probe(700, "ERRORSTATS_DISABLED:count=1");
  own.set("total_error_replies", 2);
  probe(702, "ERRORSTATS_DISABLED:count=1");
  expect(counters.list()).toEqual([]);
  for (const total of [712, 722]) probe(total, "ERRORSTATS_DISABLED:count=1");
  const rising = counters.list().map((counter) => ({ node: "a", ...counter }));
  expect(describeRising(rising, false)).toEqual([
    { label: "Errors", text: expect.stringMatching(/^20 in 5s: counting by code is off.*CONFIG RESETSTAT/) },
  ]);
});

/** Probes two members of a Redis Cluster each second. The first rejects each SET with this error. */
function probeCluster(code: string, seconds: number, isFollowed: boolean): string[] {
  let now = 0;
  const members = [0, 1].map(() => new RisingCounters(new Map(), () => now));
  const stats = (run: number, rejected: number): string =>
    `cluster_enabled:1\r\nerrorstat_${code}:count=${rejected}\r\n` +
    `cmdstat_set:calls=${run},usec=1,usec_per_call=1.00,rejected_calls=${rejected},failed_calls=0\r\n`;
  for (let second = 0; second <= seconds; second += 1) {
    now = 1000 * second;
    members[0]?.beginReading(false)(stats(0, 2 * second));
    members[1]?.beginReading(false)(stats(isFollowed ? 2 * second : 0, 0));
  }
  return RisingCounters.listLasting(members);
}

test.each([
  ["MOVED", 35, false, true],
  ["MOVED", 20, false, false],
  ["MOVED", 300, true, false],
  ["CROSSSLOT", 35, false, true],
  ["NOPERM", 35, false, false],
  ["NOSCRIPT", 35, false, false],
])("%s errors for %is, with the command run elsewhere: %s, are a fault: %s", (code, seconds, isFollowed, isFault) => {
  expect(probeCluster(code, seconds, isFollowed)).toEqual(isFault ? [`errorstat_${code}`] : []);
});
