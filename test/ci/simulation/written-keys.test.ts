// Keys that are written while they are held, and advice that follows from a lock's recorded holds.

import { createHash } from "node:crypto";
import { afterEach, beforeEach, describe, expect, test, vi } from "vitest";
import { describeHoldEnd, toApiHold } from "@/lib/contract";
import {
  every,
  type Played,
  redissonThread,
  Script,
  type ScriptedClient,
} from "@/test/support/frameworks/scripted-recording";

const LOCK = "lock:a";
const FILE = "oc3f1b/lockfiles/5d41402abc4b2a76b9719d911017c592";
/** Second 0 of a script. */
const STARTED_AT = Date.UTC(2030, 0, 1) / 1000 + 2;
const timeOf = (at: number): string => `${Math.floor(STARTED_AT + at)}`;
const uuidOf = (seed: unknown): string =>
  createHash("md5")
    .update(`${seed}`)
    .digest("hex")
    .replace(/^(.{8})(.{4}).(.{3}).(.{3})/, "$1-$2-4$3-a$4-");
const listEnds = ({ holds }: Played): string[] => [
  ...new Set(holds.flatMap((hold) => (hold.end === null ? [] : describeHoldEnd(toApiHold(hold, false))))),
];

// A time in a value must be close to the present.
beforeEach(() => void vi.useFakeTimers({ toFake: ["Date"], now: 1000 * STARTED_AT }));
afterEach(() => void vi.useRealTimers());

function read(client: ScriptedClient, at: number, seconds?: number): void {
  client.send(at, ["incr", FILE]);
  client.send(at + 0.001, ["expire", FILE, "3600"]);
  if (seconds !== undefined) client.send(at + seconds, ["decr", FILE]);
}

/** The first call acquires. Some keys are known to have stayed only with a trace. */
const WRITERS: Record<string, { key?: string; needsTrace?: true; write(client: ScriptedClient, at: number): void }> = {
  "a time": { write: (client, at) => client.send(at, ["set", LOCK, timeOf(at), "EX", "60"]) },
  "a token and a time": {
    write: (client, at) => client.send(at, ["set", LOCK, `${uuidOf(1)}|${timeOf(at)}`, "EX", "60"]),
  },
  "a counter": { needsTrace: true, write: (client, at) => client.send(at, ["incr", LOCK]) },
  "Nextcloud's readers": { key: FILE, write: (client, at) => read(client, at, at < 0 ? undefined : 1.5) },
  "two EXPIRE": {
    write(client, at) {
      client.send(at, at < 0 ? ["set", LOCK, "4312", "EX", "60"] : ["expire", LOCK, "60"]);
      client.send(at + 0.07, ["expire", LOCK, "60"]);
    },
  },
};

describe.each([false, true])("a key that is written every five seconds, traced: %s", (identifiesHolders) => {
  test.each(Object.entries(WRITERS))("%s is never released, and never normal", async (_, writer) => {
    const { key = LOCK, needsTrace, write } = writer;
    const script = new Script(key);
    const client = script.connect(1);
    every(5, -2, 50, (at) => write(client, at));
    const played = await script.play(50, { identifiesHolders, rules: { [key]: 20 }, read: [key, 47] });
    const [page] = played.pages;

    expect(listEnds(played).filter((end) => end !== "rewritten" && end !== "replaced")).toEqual([]);
    expect(JSON.stringify([page?.facts, page?.timeline, page?.advice])).not.toMatch(/Released|is within/);
    expect(page?.advice.reason).toMatch(/stop (the whole|that) process/);
    if (needsTrace && !identifiesHolders) expect(page?.facts?.held.text).toMatch(/not seen free for 4\ds/);
    else expect(page?.evidence.map(({ kind }) => kind)).toContain("held_long");
  });
});

test("nested calls in one hold of Redisson are not releases", async () => {
  const script = new Script("orders");
  const thread = redissonThread(script.connect(1), "orders", `${uuidOf(1)}:41`);
  thread.lock(-2);
  every(5, 3, 30, (at) => {
    thread.enter(at);
    thread.leave(at + 0.05);
  });
  const played = await script.play(30, { identifiesHolders: false, read: ["orders", 29] });
  expect(listEnds(played).filter((end) => end !== "rewritten")).toEqual([]);
  expect(played.pages[0]?.facts?.held.text).toMatch(/\d\ds/);
});

test("a Nextcloud file that always has some reader raises no issue", async () => {
  const script = new Script(FILE);
  const client = script.connect(1);
  every(4, 1, 400, (at) => read(client, at, 6));
  const { samples } = await script.play(400, { identifiesHolders: false });
  expect(samples.flatMap(({ issues }) => issues)).toEqual([]);
});

describe.each([false, true])("a lock that changes hands every two seconds, polled: %s", (refusesTracking) => {
  test.each([
    ["token", uuidOf],
    ["time", timeOf],
    ["PID", (at: number) => `${4000 + at}`],
  ])("with a new %s keeps its statistics, is quiet, and alerts when it hangs", async (_, toValue) => {
    const script = new Script(LOCK);
    const client = script.connect(1);
    every(2, 1, 62, (at) => {
      client.send(at, ["del", LOCK]);
      client.send(at + 0.002, ["set", LOCK, toValue(at), "NX", "EX", "600"]);
    });
    const settings = { identifiesHolders: false, refusesTracking, rules: { [LOCK]: 20 } };
    const { samples, counted, issuesAt } = await script.play(95, settings);
    expect(samples.slice(0, 75).flatMap(({ issues }) => issues)).toEqual([]);
    expect(counted.length).toBeGreaterThanOrEqual(refusesTracking ? 10 : 30);
    expect(issuesAt(95)).toEqual(["critical stuck"]);
  });
});

test("a held lock whose recent holds expired is first told that the work may outlast the TTL", async () => {
  const script = new Script("task_lock_3");
  const client = script.connect(1);
  every(27, 1, 90, (at) => {
    client.send(at, ["set", "task_lock_3", "locked", "NX", "EX", "15"]);
    client.send(at + 25, ["del", "task_lock_3"]);
  });
  const { pages } = await script.play(90, { identifiesHolders: false, read: ["task_lock_3", 88] });
  expect(pages[0]?.advice.reason).toMatch(/expir.*TTL.*Find the process/s);
});

test("a free lock whose holds followed each other is told how a job can run twice", async () => {
  const script = new Script("send-reminders");
  for (const host of [1, 2]) {
    const client = script.connect(host);
    every(20, 3 * host, 50, (at) => {
      client.send(at, ["set", "send-reminders", uuidOf(at), "NX", "EX", "8"]);
      client.send(at + 0.5, ["del", "send-reminders"]);
    });
  }
  const { pages } = await script.play(48, { identifiesHolders: false, read: ["send-reminders", 48] });
  expect(pages[0]?.advice.reason).toMatch(/If a job ran twice.*in a row.*late DEL.*Trace the lock.*time slot/s);
  expect(pages[0]?.advice.buttons).toEqual(["trace"]);
  expect(pages[0]?.advice.reason).not.toMatch(/prefix|another database/);
});

test("workers that delete each other's holds are told of the expiry that began it", async () => {
  const script = new Script("task_lock_3");
  for (const host of [1, 2]) {
    const client = script.connect(host);
    every(29, host === 1 ? 1 : 17, 65, (at) => {
      client.send(at, ["set", "task_lock_3", "locked", "NX", "EX", "15"]);
      client.send(at + 25, ["del", "task_lock_3"]);
    });
  }
  const { pages } = await script.play(75, { identifiesHolders: false, read: ["task_lock_3", 74] });
  expect(pages[0]?.advice.reason).toMatch(/If a job ran twice: a recent hold expired.*late DEL/);
});

test("the list and the page agree that a token is renewed", async () => {
  const script = new Script(LOCK);
  const client = script.connect(1);
  client.send(1, ["set", LOCK, uuidOf(1), "NX", "PX", "10000"]);
  every(2, 3, 30, (at) => client.send(at, ["pexpire", LOCK, "10000"]));
  const { pages } = await script.play(30, { identifiesHolders: false, read: [LOCK, 28] });
  expect(pages[0]?.holderState?.renewal).toBe("renewing");
  expect(pages[0]?.facts?.renewed.text).not.toContain("TTL reset");
});

test("a heartbeat that stops is not said to have been a short hold", async () => {
  const script = new Script(LOCK);
  const client = script.connect(1);
  every(3, 1, 30, (at) => client.send(at, ["set", LOCK, timeOf(at), "EX", "15"]));
  const { pages } = await script.play(50, { identifiesHolders: false, rules: { [LOCK]: 600 }, read: [LOCK, 50] });
  expect(pages[0]?.facts?.previousHold.text).toMatch(/^Expired .* after its last write/);
});

test("the steps for a marked hash without a token name no force-expire, which would be refused", async () => {
  const script = new Script(LOCK);
  const client = script.connect(1);
  client.send(1, ["hset", LOCK, "pid", "9912"]);
  client.send(1, ["hset", LOCK, "host", "web-1"]);
  const { pages } = await script.play(30, { identifiesHolders: false, rules: { [LOCK]: 20 }, read: [LOCK, 30] });
  expect(pages[0]?.actions.force_expire.allowed).toBe(false);
  expect(pages[0]?.advice.reason).toContain("release it through your application");
  expect(pages[0]?.advice.buttons ?? []).not.toContain("force_expire");
});
