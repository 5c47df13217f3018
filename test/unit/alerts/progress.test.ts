import { expect, test } from "vitest";
import { alertListOf } from "@/lib/alerts/list";
import type { ObservedProblems } from "@/lib/alerts/problems";
import { type Channel, progress } from "@/lib/alerts/progress";
import { type Problem, readState, type StoredAlert } from "@/lib/alerts/state";

const CHAT: Channel = { id: "chat", causes: ["no_quorum", "stuck", "two_holders"], afterMs: 30_000 };
const PROBLEM: Problem = {
  ...{ id: "no_quorum", cause: "no_quorum", title: "No quorum", text: "", nextStep: "", page: "/nodes" },
  ...{ nodes: [], locks: [], until: null },
};

/**
 * Looks every five seconds, as long as each part of the plan says.
 *
 * @param plan what is seen, and for how many seconds: `there 60, gone 30 muted`. `unknown`: nothing that would prove either
 * @returns the messages with their times in seconds
 */
function told(plan: string, problem = PROBLEM): readonly string[] {
  let alerts: readonly StoredAlert[] = [];
  let now = 0;
  const messages: string[] = [];
  for (const part of plan.split(", ")) {
    const [seen, seconds, muted] = part.split(" ");
    for (const end = now + Number(seconds) * 1000; now < end; now += 5000) {
      const observed: ObservedProblems = { problems: seen === "there" ? [problem] : [], isOver: () => seen === "gone" };
      const isSilenced = () => muted !== undefined;
      const after = progress(alerts, observed, { channels: [CHAT], isSilenced, now });
      alerts = after.alerts;
      for (const { event } of after.news) messages.push(`${event} ${now / 1000}`);
    }
  }
  return messages;
}

const repeated = (plan: string, times: number) => Array(times).fill(plan).join(", ");

test.each([
  ["a problem that lasts is one message, and its end another one", "there 600, gone 600", ["began 30", "ended 630"]],
  ["a short problem is no message, however often it comes", repeated("there 20, gone 10", 4), []],
  ["a problem that nothing disproves is not over", "there 60, unknown 86400", ["began 30"]],
  ["a problem is over when that is known", "there 60, unknown 600, gone 60", ["began 30", "ended 690"]],
  ["one that was not seen for long enough, and cannot be seen now, is no message", "there 10, unknown 600", []],
  ["nothing is sent while muted, nor afterwards of what is over", "there 300 muted, gone 300 muted, gone 300", []],
  ["a problem that outlasts its mute is sent afterwards", "there 300 muted, there 60", ["began 300"]],
  ["an end is sent after the mute", "there 60, gone 300 muted, gone 60", ["began 30", "ended 360"]],
  ["a problem that was away during the mute only is not new", "there 60, gone 300 muted, there 60", ["began 30"]],
])("%s", (_, plan, messages) => expect(told(plan)).toEqual(messages));

test("a problem that comes and goes for a day sends few messages", () => {
  const messages = told(repeated("there 35, gone 35", 1440));
  expect(messages[0]).toBe("began 30");
  expect(messages.length).toBeLessThanOrEqual(5);
  expect(told(repeated("there 300, gone 300", 144)).length).toBeLessThanOrEqual(13);
});

test("a second holder is told at once", () => {
  const problem: Problem = { ...PROBLEM, id: "two_holders-forced", cause: "two_holders" };
  expect(told("there 5, gone 60", problem)).toEqual(["began 0", "ended 35"]);
});

test("a webhook is told only of its causes", () => {
  expect(told("there 300", { ...PROBLEM, cause: "quarantined" })).toEqual([]);
});

test("no quorum replaces one failure away, without an all-clear or a new message during recovery", () => {
  const channels: Channel[] = [{ ...CHAT, causes: ["no_quorum", "one_failure_away"] }];
  const messages: string[] = [];
  let alerts: StoredAlert[] = [];
  const firingAt = (seconds: number, cause: Problem["cause"] | null): string[] => {
    const now = seconds * 1000;
    const problems = cause === null ? [] : [{ ...PROBLEM, id: cause, cause }];
    const after = progress(
      alerts,
      { problems, isOver: () => cause !== "no_quorum" },
      { channels, isSilenced: () => false, now },
    );
    alerts = after.alerts;
    messages.push(...after.news.map(({ event, alert }) => `${event} ${alert.id}`));
    const list = alertListOf({ ...readState(null), alerts }, new Map(), { now, browsers: "browsers" });
    return list.alerts.filter(({ endedAt }) => endedAt === null).map(({ id }) => id);
  };
  expect(firingAt(0, "one_failure_away")).toEqual(["one_failure_away"]);
  expect(firingAt(5, "no_quorum")).toEqual(["no_quorum"]);
  expect(firingAt(60, "no_quorum")).toEqual(["no_quorum"]);
  expect(firingAt(65, "one_failure_away")).toEqual(["one_failure_away"]);
  expect(firingAt(100, null)).toEqual([]);
  expect(messages).toEqual(["began no_quorum", "ended no_quorum"]);
});

test("an alert that returns keeps the time at which it first began", () => {
  let alerts: readonly StoredAlert[] = [];
  const times = [true, true, false, true, false, true].map((isSeen, index) => {
    const observed: ObservedProblems = { problems: isSeen ? [PROBLEM] : [], isOver: () => !isSeen };
    ({ alerts } = progress(alerts, observed, {
      channels: [CHAT],
      isSilenced: () => false,
      now: 1000 + index * 60_000,
    }));
    return alerts[0]?.firstSince;
  });
  expect(times).toEqual([undefined, undefined, undefined, 1000, 1000, 1000]);
});

test("an alert that returns lists its earlier occurrences for an hour, and at most ten", () => {
  let alerts: StoredAlert[] = [];
  const listAt = (now: number, isSeen: boolean) => {
    const observed = { problems: isSeen ? [PROBLEM] : [], isOver: () => !isSeen };
    ({ alerts } = progress(alerts, observed, { channels: [CHAT], isSilenced: () => false, now }));
    return alertListOf({ ...readState(null), alerts }, new Map(), { now, browsers: CHAT.id }).alerts[0];
  };
  listAt(0, true);
  listAt(20_000, false);
  listAt(60_000, true);
  const occurrences = [{ title: PROBLEM.title, since: 0, endedAt: 20_000 }];
  expect(listAt(70_000, false)).toMatchObject({ since: 60_000, endedAt: 70_000, occurrences });
  expect(listAt(3_630_000, false)?.occurrences).toEqual([]);
  for (let step = 0; step < 30; step++) listAt(3_640_000 + step * 1000, step % 2 === 0);
  expect(alerts[0]?.occurrences).toHaveLength(10);
});

test("an outage that is too short for any message is listed for an hour, as is the warning before it", () => {
  const minor: Problem = { ...PROBLEM, id: "one_failure_away", cause: "one_failure_away" };
  let alerts: StoredAlert[] = [];
  const listAt = (seconds: number, problems: readonly Problem[]) => {
    const now = seconds * 1000;
    const observed = { problems, isOver: () => problems.length === 0 };
    const after = progress(alerts, observed, { channels: [CHAT], isSilenced: () => false, now });
    expect(after.news).toEqual([]);
    alerts = after.alerts;
    return alertListOf({ ...readState(null), alerts }, new Map(), { now, browsers: CHAT.id }).alerts;
  };
  listAt(0, [minor]);
  listAt(5, [PROBLEM]);
  listAt(10, [PROBLEM]);
  const recent = [
    { id: "one_failure_away", since: 0, endedAt: 15_000, raisedAt: null },
    { id: "no_quorum", since: 5000, endedAt: 15_000, raisedAt: null },
  ];
  expect(listAt(15, [])).toMatchObject(recent);
  expect(listAt(3600, [])).toMatchObject(recent);
  expect(listAt(3620, [])).toEqual([]);
});
