import { beforeEach, describe, expect, test } from "vitest";
import { SeededRandom } from "@/lib/engine/testing";
import { Calendar, DAY, HOUR, MINUTE, type Run } from "../../../support/locks/calendar";

const MUTEX = { ttl: DAY };
const SCHEDULE = { ttl: DAY, usage: { purpose: "schedule" } } as const;
const UNIQUE = { usage: { purpose: "unique", setsNoTtl: true } } as const;
const NO_TTL = { usage: { purpose: "mutex", setsNoTtl: true } } as const;
const LEADER = { usage: { purpose: "leader" } } as const;

const times = <Value>(length: number, make: (index: number) => Value) =>
  Array.from({ length }, (_, index) => make(index));
const count = (runs: readonly Run[]) => ({
  warnings: runs.filter(({ warning, critical }) => warning !== undefined && critical === undefined).length,
  alerts: runs.filter(({ critical }) => critical !== undefined).length,
});
const QUIET = { warnings: 0, alerts: 0 };

let calendar: Calendar;
let random: SeededRandom;
const about = (seconds: number) => seconds * (0.9 + 0.2 * random.fraction());
beforeEach(() => {
  calendar = new Calendar();
  random = new SeededRandom(1);
});

describe("in a month with a restart of the console each week", () => {
  const playMonth = () => {
    for (const day of [1.5, 8, 15, 21.5]) calendar.at(day * DAY + 1800, () => calendar.restart());
    calendar.play(33 * DAY);
  };

  test.each([
    [`framework/schedule-${"a1".repeat(20)}`, `framework/schedule-${"b2".repeat(20)}`, SCHEDULE],
    ["lock:i18nsync", "lock:s3backup", MUTEX],
  ])("the hourly %s and a nightly job of its family each get their own limit", (hourly, nightly, options) => {
    const hangs = [10, 17, 24].map((day) => calendar.hold(hourly, day * DAY + 60, HOUR, options));
    const quick = times(720, (hour) => calendar.hold(hourly, hour * HOUR, about(2), options));
    const slow = times(30, (day) => calendar.hold(nightly, day * DAY + 23 * HOUR, about(600), options));
    playMonth();
    expect(count([...quick, ...slow.slice(3)])).toEqual(QUIET);
    expect(count(slow).alerts).toBe(0);
    expect(hangs).toMatchObject(times(3, () => ({ warning: 30, critical: 5 * MINUTE })));
  });

  test.each([MUTEX, SCHEDULE])("a daily job that stays slower is learned after three runs: %j", (options) => {
    const runs = times(30, (day) => calendar.hold("lock:report", day * DAY, about(day < 20 ? 5 : 360), options));
    playMonth();
    expect(count(runs)).toEqual({ warnings: 0, alerts: 3 });
  });

  test("one slow tenant of a thousand raises only its own limit", () => {
    const others = times(4000, (run) => calendar.hold(`lock:tenant:${1 + (run % 999)}`, run * 640, about(1), MUTEX));
    const slow = times(29, (day) => calendar.hold("lock:tenant:0", (day + 1) * DAY, about(1000), MUTEX));
    const hangs = [10, 11, 12, 13].map((day) => calendar.hold(`lock:tenant:${day}`, day * DAY + 7777, HOUR, MUTEX));
    playMonth();
    expect(count([...others, ...slow])).toEqual({ warnings: 0, alerts: 3 });
    expect(hangs).toMatchObject(times(4, () => ({ critical: 5 * MINUTE })));
  });

  test("names that are used once are learned when all become slower", () => {
    const runs = times(720, (id) => calendar.hold(`lock:import:${id}`, id * HOUR, about(id < 300 ? 5 : 500), MUTEX));
    playMonth();
    expect(count(runs)).toEqual({ warnings: 0, alerts: 3 });
  });

  test.each([NO_TTL, SCHEDULE])("orphans that are cleared by hand raise no limit: %j", (options) => {
    const runs = times(30, (day) => calendar.hold("lock:sync", day * DAY, about(5), options));
    const orphans = [5, 6, 7, 9, 10].map((day) => calendar.hold("lock:sync", day * DAY + HOUR, 2 * HOUR, options));
    playMonth();
    expect(count(runs)).toEqual(QUIET);
    expect(orphans).toMatchObject(times(5, () => ({ warning: 30, critical: 5 * MINUTE })));
  });

  test("unique jobs with retries, day-long delays and mixed TTLs never alert, and stop warning", () => {
    const runs = times(1440, (id) => {
      const seconds = id % 60 === 59 ? DAY : id % 10 === 9 ? 5 * MINUTE : 10;
      const ttl = [undefined, 2 * DAY, 3 * seconds][Math.floor(3 * random.fraction())];
      return calendar.hold(`uniquejobs:${id}`, id * 1800, about(seconds), { ...UNIQUE, ttl });
    });
    playMonth();
    expect(count(runs)).toEqual({ warnings: 3, alerts: 0 });
  });

  test("a nightly job's longer TTL is learned", () => {
    times(720, (hour) => calendar.hold("lock:i18nsync", hour * HOUR, 2, { ttl: 30 }));
    const slow = times(30, (day) => calendar.hold("lock:s3backup", day * DAY + 23 * HOUR, 600, { ttl: HOUR }));
    playMonth();
    expect([count(slow).alerts, count(slow.slice(5))]).toEqual([0, QUIET]);
  });

  test("a leader that is deployed daily and slows its renewals is never an issue", () => {
    const renewals = [...times(10, (index) => 60 * (index + 1)), ...times(284, (index) => 900 + 300 * index)];
    const runs = times(30, (day) =>
      calendar.hold("redbeat::lock", day * DAY, DAY - 300, { ...LEADER, ttl: 1500, renewals }),
    );
    expect(times(30, (day) => calendar.listIssuesAt((day + 1) * DAY - 1)).flat()).toEqual([]);
    expect(count(runs)).toEqual(QUIET);
  });
});

test.each([
  [NO_TTL, 10 * MINUTE, 6 * HOUR],
  [SCHEDULE, 10 * MINUTE, 6 * HOUR],
  [UNIQUE, HOUR, undefined],
  [LEADER, undefined, 5],
  [{ usage: { ...NO_TTL.usage, stuckMs: 60_000 } }, undefined, MINUTE],
])("a first hold of %j is a warning after %s seconds, and critical after %s", (options, warning, critical) => {
  const run = calendar.hold("lock:first", 0, 20 * HOUR, options);
  calendar.play(DAY);
  expect([run.warning, run.critical]).toEqual([warning, critical]);
});

test("a unique lock is critical against its own holds, and its advice names no refused action", () => {
  const options = { usage: { ...UNIQUE.usage, howToClear: "delete its digest" }, refusal: "Refused." };
  times(5, (hour) => calendar.hold("uniquejobs:7:LOCKED", hour * HOUR, 10, options));
  const orphan = calendar.hold("uniquejobs:7:LOCKED", 6 * HOUR, DAY, options);
  calendar.play(DAY);
  expect(orphan).toMatchObject({ warning: 15 * MINUTE, critical: 6 * HOUR });
  expect(orphan.advice).toMatch(/^Look for the job in the queue first.*delete its digest/);
  expect(orphan.advice).not.toContain("force-expire");
});

test("a rule's hold time makes the alert early again", () => {
  calendar.saveRule("uniquejobs:*:LOCKED", { expectedHoldMs: 20_000 });
  const run = calendar.hold("uniquejobs:7:LOCKED", 0, HOUR, UNIQUE);
  calendar.play(DAY);
  expect(run.critical).toBe(20);
});

test("probes of a scheduler mutex are no runs, and do not interrupt consecutive ones", () => {
  times(15, (day) => calendar.hold("lock:task", day * DAY, 0.002, SCHEDULE));
  const runs = times(15, (day) => calendar.hold("lock:task", day * DAY + 1, day < 5 ? 5 : 360, SCHEDULE));
  calendar.play(15 * DAY);
  expect(count(runs)).toEqual({ warnings: 0, alerts: 3 });
});

test("slower renewals of a mutex are at most a warning", () => {
  const run = calendar.hold("lock:export", 0, 1000, { ttl: 1500, renewals: [60, 120, 180, 240, 540, 840] });
  calendar.play(HOUR);
  expect(count([run])).toEqual({ warnings: 1, alerts: 0 });
});

describe("a leader's lock that stays free", () => {
  const listIssues = (...ats: number[]) => ats.map((at) => calendar.listIssuesAt(at).join());

  test("is critical after an expiry, for a day", () => {
    calendar.hold("lock:leader", 0, 61, { ...LEADER, ttl: 61 });
    expect(listIssues(115, 125, 970, DAY + 70)).toEqual(["", "warning no_leader", "critical no_leader", ""]);
  });

  test("is only a warning after a release, which saving its rule ends", () => {
    calendar.hold("lock:leader", 0, 30, { ...LEADER, ttl: 61 });
    calendar.at(2 * HOUR, () => calendar.saveRule("lock:leader", { intent: "leader" }));
    expect(listIssues(900, HOUR, 3 * HOUR)).toEqual(["", "warning no_leader", ""]);
  });

  test("stays critical if its dead holder was", () => {
    const run = calendar.hold("lock:leader", 0, 1740, { ...LEADER, ttl: 1500, renewals: [60, 120, 180, 240] });
    expect(listIssues(1741)).toEqual(["critical no_leader"]);
    expect(run.critical).toBe(740);
  });

  test("is no issue under a rule with a wildcard", () => {
    calendar.saveRule("lock:*", { intent: "leader" });
    calendar.hold("lock:leader", 0, 61, { ttl: 61 });
    expect(listIssues(HOUR)).toEqual([""]);
  });
});
