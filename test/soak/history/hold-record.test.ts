import { execFile } from "node:child_process";
import { randomUUID } from "node:crypto";
import { mkdtempSync, rmSync } from "node:fs";
import { createRequire } from "node:module";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { expect, onTestFinished, test } from "vitest";
import { type HoldList, type IncidentList, type IssueList, resourceIdOf, type Stats } from "@/lib/contract";
import { Redlock } from "@/lib/engine/redis";
import { requireProgram } from "@/lib/setup/programs/find.mjs";
import { type RunningConsole, startConsole } from "../../support/console/console";
import { startPostgres } from "../../support/servers/postgres";
import { startRedisServers, type TestServer } from "../../support/servers/redis-server";
import { until } from "../../support/until";
import { sleep } from "../../tools/bench/support/bench";

// Real workers log their own holds, and two built consoles on one database must agree with them.

interface Logged {
  readonly resource: string;
  readonly startedAt: number;
  readonly endedAt: number;
  readonly end: "released" | "expired";
}

type Acquire = (resource: string, ttlMs: number) => Promise<{ release(): Promise<unknown> }>;

const TTL_MS = 2500;
/** A name and the time of its work. The same name is taken again at once, and the work of two outlasts the TTL. */
const PLAN = [
  [1, 1100],
  [1, 1500],
  [2, 3300],
  [2, 1200],
  [3, 1800],
  [1, 3000],
  [4, 1050],
] as const;
const NodeRedlock = createRequire(import.meta.url)("redlock-5").default;

async function hold(acquire: Acquire, resource: string, workMs: number, ttlMs = TTL_MS): Promise<Logged> {
  const lock = await acquire(resource, ttlMs);
  const startedAt = Date.now();
  await sleep(workMs);
  const releasedAt = Date.now();
  await lock.release().catch(() => undefined);
  return workMs > ttlMs
    ? { resource, startedAt, endedAt: startedAt + ttlMs, end: "expired" }
    : { resource, startedAt, endedAt: releasedAt, end: "released" };
}

async function work(acquire: Acquire, prefix: string): Promise<Logged[]> {
  const log: Logged[] = [];
  for (const [id, workMs] of PLAN) log.push(await hold(acquire, `${prefix}:${id}`, workMs));
  return log;
}

async function workInPython({ port }: TestServer): Promise<Logged[]> {
  const plan = PLAN.map(([id, workMs]) => `job:python:${id}:${workMs / 1000}:${TTL_MS / 1000}`);
  const { stdout } = await promisify(execFile)(requireProgram("python"), [
    "test/support/applications/holds.py",
    String(port),
    ...plan,
  ]);
  return stdout
    .trim()
    .split("\n")
    .map((line) => JSON.parse(line));
}

function openEngine(servers: readonly TestServer[], clientName: string): Acquire {
  const redlock = new Redlock(
    servers.map(({ url }) => url),
    { clientName, nodeTimeoutMs: 1000 },
  );
  onTestFinished(() => redlock.quit());
  return (resource, ttlMs) => redlock.acquire([resource], ttlMs, { retryCount: -1, retryDelay: 50 });
}

async function setUp(count: number, settings: Readonly<Record<string, string>> = {}) {
  const redis = await startRedisServers(count);
  const REDLOCK_DATA_DIR = mkdtempSync(join(tmpdir(), "redlock-holds-"));
  onTestFinished(async () => {
    await redis.stop();
    rmSync(REDLOCK_DATA_DIR, { recursive: true, force: true });
  });
  const start = async (): Promise<RunningConsole> => {
    const running = await startConsole({
      ...settings,
      REDLOCK_DATA_DIR,
      REDLOCK_NODES: redis.servers.map(({ url }) => url).join(),
    });
    onTestFinished(async () => void (running.process.exitCode ?? running.process.signalCode ?? (await running.stop())));
    return running;
  };
  return { servers: redis.servers, start };
}

const readHolds = async (running: RunningConsole, resource: string) =>
  (await running.get<HoldList>(`/api/v1/locks/${resourceIdOf(resource)}/holds`)).holds.toReversed();

async function expectRecord(running: RunningConsole, log: readonly Logged[]): Promise<void> {
  for (const resource of new Set(log.map((each) => each.resource))) {
    const [logged, recorded] = [log.filter((each) => each.resource === resource), await readHolds(running, resource)];
    expect(
      recorded.map(({ end }) => end),
      resource,
    ).toEqual(logged.map(({ end }) => end));
    const errorsMs = logged.flatMap(({ startedAt, endedAt }, index) => [
      (recorded[index]?.startedAt ?? 0) - startedAt,
      (recorded[index]?.endedAt ?? 0) - endedAt,
    ]);
    expect(Math.max(...errorsMs.map(Math.abs)), resource).toBeLessThan(500);
  }
}

test.each([1, 5])(
  "the record agrees with the logs of three libraries on %d nodes, once, and after a crash",
  async (count) => {
    const { servers, start } = await setUp(count);
    // A new server's grace period would count as a wait.
    await hold(openEngine(servers, "first"), "first", 0);
    const consoles = [await start(), await start()] as const;
    await consoles[0].send("POST", "/api/v1/rules", { pattern: "job:*", kind: "locks" });
    for (const running of consoles)
      await until(async () => (await running.get<{ rules: [] }>("/api/v1/rules")).rules.length > 0, "the rule");
    const nodeRedlock = new NodeRedlock(servers.map(({ client }) => client));
    const logs = await Promise.all([
      work(openEngine(servers, "billing"), "job:engine"),
      work((resource, ttlMs) => nodeRedlock.acquire([resource], ttlMs), "job:node"),
      workInPython(servers[0] as TestServer),
    ]);
    const expected = ["engine", "node", "python"].map(
      (name) => `job:${name}:* 7 2 ${TTL_MS} ${name === "engine" ? 0 : null}`,
    );
    const readStats = async (running: RunningConsole) =>
      (await running.get<Stats>("/api/v1/stats")).patterns
        .map(({ pattern, holds, expired, ttlMs, waitMs }) => `${pattern} ${holds} ${expired} ${ttlMs} ${waitMs}`)
        .sort();
    await expect.poll(() => readStats(consoles[0]), { timeout: 30_000 }).toEqual(expected);
    for (const running of consoles) await expectRecord(running, logs.flat());

    for (const running of consoles) running.process.kill("SIGKILL");
    const next = await start();
    await expectRecord(next, logs.flat());
    expect(await readStats(next)).toEqual(expected);
    expect((await readHolds(next, "job:engine:3"))[0]).toMatchObject({ client: { name: "billing", pid: process.pid } });
  },
);

test("keys that expire one node after another are an expiry, not a release", async () => {
  const { servers, start } = await setUp(5);
  const running = await start();
  await running.send("POST", "/api/v1/rules", { pattern: "job:*", kind: "locks" });
  // Redis looks for expired keys ten times a second, so its reports come at every distance from the expiries.
  const names = Array.from({ length: 30 }, (_, index) => `job:${index}`);
  for (const name of names) {
    const token = randomUUID();
    await Promise.all(servers.map(({ client }, index) => client.set(name, token, "PX", TTL_MS + (index < 2 ? 0 : 60))));
    await sleep(37);
  }
  const readEnds = () => Promise.all(names.map(async (name) => (await readHolds(running, name))[0]?.end ?? null));
  await expect.poll(readEnds, { timeout: 30_000, interval: 1000 }).not.toContain(null);
  const ends = await readEnds();
  expect(ends).not.toContain("released");
  expect(ends).toContain("expired");
});

test("work that outlasts its TTL is an overlap and one critical issue, which outlives the console", async () => {
  const { servers, start } = await setUp(1);
  const running = await start();
  await Promise.all(
    ["worker-1", "worker-2"].map(async (name) => {
      const acquire = openEngine(servers, name);
      for (let round = 0; round < 3; round += 1) await hold(acquire, "settle", 2500, 1500);
    }),
  );
  const readIssues = async (of: RunningConsole) =>
    (await of.get<IssueList>("/api/v1/causes")).causes.map(
      ({ kind, severity, names }) => `${severity} ${kind} ${names}`,
    );
  await expect.poll(() => readIssues(running), { timeout: 30_000 }).toEqual(["critical expiring settle"]);
  const { incidents } = await running.get<IncidentList>("/api/v1/incidents");
  expect(incidents[0]).toMatchObject({ kind: "double_holder", cause: { kind: "outlasted_ttl" } });
  running.process.kill("SIGTERM");
  await until(() => running.process.exitCode !== null, "the console to stop");
  expect(await readIssues(await start())).toEqual(["critical expiring settle"]);
});

test("holds and their statistics survive a stop of the console during a database outage", async () => {
  const postgres = await startPostgres();
  onTestFinished(() => postgres.stop());
  const settings = { REDLOCK_DATABASE_URL: await postgres.newDatabase(), REDLOCK_KEY_PATTERNS: "job:*" };
  const { servers, start } = await setUp(1, settings);
  const [first, acquire] = [await start(), openEngine(servers, "billing")];
  const countHolds = async (running: RunningConsole) => (await running.get<Stats>("/api/v1/stats")).patterns[0]?.holds;
  await hold(acquire, "job:0", 2000);
  await until(async () => (await countHolds(first)) === 1, "the first hold to be counted");
  await postgres.crash();
  const log = await Promise.all(Array.from({ length: 12 }, (_, index) => hold(acquire, `job:${index + 1}`, 1500)));
  await until(async () => (await readHolds(first, "job:12"))[0]?.end === "released", "the last release");
  expect(await first.stop()).toBe(0);
  await postgres.restart();
  const second = await start();
  await until(async () => (await countHolds(second)) === 13, "the holds to be imported");
  await expectRecord(second, log);
}, 400_000);
