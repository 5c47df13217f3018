import { spawn } from "node:child_process";
import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { Queue } from "bullmq";
import { expect, onTestFinished, test } from "vitest";
import type { Output } from "@/lib/cli/command";
import { printPast, readPast } from "@/lib/cli/explanations/ran-twice";
import { sessionOf } from "@/lib/cli/sessions/direct-session";
import { resourceIdOf } from "@/lib/contract";
import { fingerprintOf } from "@/lib/engine/redis";
import type { Runtime } from "@/lib/server";
import { AlertWorld } from "../../support/console/alert-world";
import { until } from "../../support/until";

/** What `why` prints about the past. */
async function askWhy({ runtime }: { runtime: Runtime }, text: string, range = {}) {
  const lines: string[] = [];
  const print = (line: string) => void lines.push(line);
  printPast(await readPast(text, range, true, sessionOf(runtime, null)), text, {
    print,
    note: print,
    answer: () => undefined,
  } as unknown as Output);
  return lines.join("\n");
}

test("a stalled BullMQ job is a rerun that its ID finds, and a retried job is none", async () => {
  const world = await AlertWorld.start();
  const started = await world.startConsole();
  const { call, dataDir } = started;
  const log = join(dataDir, "runs.jsonl");
  const { port } = world.redis.options;
  const workers = [1, 2, 3].map(() =>
    spawn(process.execPath, ["test/support/frameworks/stalling-worker.mjs", String(port), log]),
  );
  const queue = new Queue("mail", { connection: { host: "127.0.0.1", port } });
  onTestFinished(async () => {
    for (const worker of workers) worker.kill("SIGKILL");
    await queue.close();
  });
  await Promise.all(workers.map(({ stdout }) => once(stdout, "data")));
  const add = (jobId: string, data: object, options = {}) => queue.add("send", data, { jobId, ...options });
  await add("retried-7", { workMs: 1200, fails: true, againMs: 1200 }, { attempts: 2 });
  await until(async () => (await queue.getCompletedCount()) === 1, "the retry");
  await add("slow-41", { blockMs: 60_000, againMs: 1500 });
  await add("quick-42", { blockMs: 60_000, againMs: 20 });
  const listReruns = async () =>
    (await call("GET /incidents", { query: { include: "reruns" } })).incidents.filter((each) => each.kind === "rerun");
  await until(async () => (await listReruns()).length === 2, "both reruns", 60_000);

  const runs = readFileSync(log, "utf8")
    .trim()
    .split("\n")
    .map((line) => JSON.parse(line));
  for (const id of ["slow-41", "quick-42"]) {
    const resource = `bull:mail:${id}:lock`;
    const rerun = (await listReruns()).find(({ lock }) => lock.resource === resource);
    expect(Math.abs((rerun?.at ?? 0) - runs.findLast((run) => run.id === id).at)).toBeLessThan(2000);
    const listEnds = async () => (await call("POST /holds/search", { body: { q: id } })).holds.map(({ end }) => end);
    await expect.poll(listEnds).toEqual(["released", "expired"]);
    expect(await askWhy(started, id)).toMatch(
      /The job stalled, and a worker locked it again.*event loop.*only to fail it.*lockDuration/s,
    );
  }
  expect(await askWhy(started, "retried-7")).toMatch(/The queue retried the job/);
  expect((await call("GET /history", { query: { kind: "rerun" } })).events).toHaveLength(2);
  expect((await call("GET /incidents", {})).incidents).toEqual([]);
  expect((await call("GET /causes", {})).causes).toEqual([]);
  expect(world.messages).toEqual([]);
});

test("a part of its name finds two short runs of a task, and the time before the console is named", async () => {
  const world = await AlertWorld.start();
  const started = await world.startConsole();
  const name = "lock:billing:send-Digest_1";
  // The order of holds is unknown if one began before the console was observing.
  await until(async () => {
    const query = { from: Date.now() - 500 };
    const { gaps } = await started.call("GET /locks/{id}/holds", { params: { id: resourceIdOf(name) }, query });
    return gaps.length === 0;
  }, "the console to observe");
  for (const _ of ["web-1", "web-2"]) {
    const token = randomUUID();
    await world.redis.set(name, token, "PX", 60_000, "NX");
    // A hold that ends before it is read is only estimated, and explains nothing.
    const readHolder = async () => (await started.call("GET /locks", {})).locks[0]?.holder?.fingerprint;
    await expect.poll(readHolder).toBe(fingerprintOf(token));
    await world.redis.del(name);
    await world.redis.blpop("nothing", 0.1);
  }
  const search = (q: string) => started.call("POST /holds/search", { body: { q } });
  await until(async () => (await search("digest_1")).holds.length === 2, "both holds");
  expect((await search("digest%1")).holds).toEqual([]);
  const { overlaps, succession } = await started.call("GET /locks/{id}/holds", { params: { id: resourceIdOf(name) } });
  expect([overlaps, succession?.cause.kind]).toEqual([[], "successive"]);
  expect(await askWhy(started, "digest")).toMatch(/does not remember that the work was done/);
  const hourAgo = Date.now() - 3_600_000;
  expect(await askWhy(started, "digest", { from: hourAgo, to: hourAgo + 60_000 })).toMatch(
    /No observations are on record/,
  );
});

test("a lost hold is one incident that counts its successors, and one flush is one alert", async () => {
  const world = await AlertWorld.start(1, ["two_holders"]);
  const { call } = await world.startConsole();
  const names = ["lock:ledger", "lock:payroll"];
  const take = async () => {
    const token = randomUUID();
    for (const name of names) await world.redis.set(name, token, "PX", 120_000);
    const readHolders = async () => (await call("GET /locks", {})).locks.map(({ holder }) => holder?.fingerprint);
    await expect.poll(readHolders).toEqual(names.map(() => fingerprintOf(token)));
  };
  await take();
  await world.redis.flushdb();
  await expect.poll(async () => (await call("GET /causes", {})).causes.map(({ kind }) => kind)).toContain("lost");
  for (let hold = 0; hold < 15; hold += 1) {
    await take();
    await world.redis.del(names);
  }
  const listCounts = async () =>
    (await call("GET /incidents", {})).incidents.map((each) => "successors" in each && each.successors);
  await expect.poll(listCounts).toEqual([15, 15]);
  await world.untilMessages(1);
  expect(world.messages.map(({ event }) => event)).toEqual(["began"]);
});
