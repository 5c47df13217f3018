import * as fc from "fast-check";
import type { Redis } from "ioredis";
import { beforeEach, expect, onTestFinished, test } from "vitest";
import { createCaller } from "@/lib/api/run-endpoint";
import type { Values } from "@/lib/cli/command";
import { forceExpire, revoke } from "@/lib/cli/commands/removal";
import type { Session } from "@/lib/cli/session";
import { sessionOf } from "@/lib/cli/sessions/direct-session";
import type { Person } from "@/lib/contract";
import { getCluster, getConsole } from "@/lib/server";
import { bundleWorker, hasEntered, Worker } from "../../support/advice-safety/workers";
import { callApi } from "../../support/console/api";
import { apiConsole, PATIENT_MS } from "../../support/console/api-console";
import { settled } from "../../support/console/settled";
import { IS_SOAK, runs } from "../../support/soak";
import { until } from "../../support/until";

const { everywhere, holders, list, ownConsole, recorded, server } = apiConsole(3, {}, PATIENT_MS);
beforeEach(ownConsole);

const program = bundleWorker();

const ADMIN: Person = { name: null, role: "admin", patterns: null, clusters: null };
const HOUR_MS = 3_600_000;
const UNATTENDED = { reason: "workers crashed", yes: true };
const tokenOf = (name: string): string => Buffer.from(name.padStart(20, "-").slice(-20)).toString("hex");
const set = (name: string, value = tokenOf(name)) => everywhere((client) => client.set(name, value, "PX", HOUR_MS));
const readValues = async (name: string) => [...new Set(await holders(name))];

async function handOver(name: string, value: string): Promise<void> {
  await everywhere(async (client: Redis) => {
    await client.del(name);
    await client.set(name, value, "PX", HOUR_MS + 60_000);
  });
}

beforeEach(async () => {
  for (const [pattern, expectedHoldMs] of [
    ["lock:import:late:*", 100],
    ["lock:import:fine:*", HOUR_MS],
    ["running:*", 100],
    ["*:job:*", HOUR_MS],
  ] as const) {
    const response = await callApi("rules", { method: "POST", body: { pattern, kind: "locks", expectedHoldMs } });
    expect(response.status).toBe(200);
  }
});

const untilStuck = (count: number) =>
  until(async () => (await list("?q=is:stuck&limit=1")).total === count, `${count} stuck locks`);

/** @param before runs ahead of each bulk request */
async function run(
  values: Values,
  before?: (isDryRun: boolean) => Promise<unknown>,
  command = forceExpire,
  isRemote = false,
) {
  const context = { console: await getConsole(), cluster: await getCluster(), caller: createCaller(ADMIN, "ann") };
  const session = sessionOf(context, ADMIN);
  const stop = new AbortController();
  const call: Session["call"] = async (name, sent) => {
    if (name.includes("bulk") && (await before?.((sent.body as { dryRun: boolean }).dryRun)) === "stop") stop.abort();
    return session.call(name, sent);
  };
  let json: object = {};
  const lines: string[] = [];
  const answer = (given: object, print: () => void): void => {
    json = given;
    print();
  };
  const print = (line: string): void => void lines.push(line);
  const output = { isTerminal: false, print, note: print, answer };
  const code = await command.run(
    { words: [], values, rest: [], output, signal: stop.signal },
    { ...session, call, ...(isRemote && { direct: null }) },
  );
  return { code, json, text: lines.join("\n") };
}

test.each([
  ["force-expire", forceExpire],
  ["revoke", revoke],
])("%s changes only the stuck holds of its preview, and no successor or healthy lock", async (_, command) => {
  const stuck = ["lock:import:late:1", "lock:import:late:2"];
  for (const name of [...stuck, "lock:import:late:3", "lock:import:fine:1"]) await set(name);
  await set("lock:import:late:4", "1");
  await set("lock:import:late:5", "i-0abcd1234ef567890");
  await everywhere((client) => client.set("lock:import:late:6", "1"));
  await untilStuck(5);
  const { code, json } = await run(
    { ...UNATTENDED, search: "lock:import:*", count: "5" },
    async (isDryRun) => {
      if (isDryRun) return;
      await handOver("lock:import:late:3", tokenOf("successor"));
      await handOver("lock:import:late:4", "1");
      await handOver("lock:import:late:5", "i-0abcd1234ef567890");
      await set("lock:import:late:7");
    },
    command,
  );
  expect(json).toMatchObject({
    statuses: [
      { status: "stuck", isIncluded: true, families: [{ family: "lock:import:late:*", count: 5 }] },
      { status: "no_expiry", isIncluded: false, families: [{ family: "lock:import:late:*", count: 1 }] },
      { status: "held", isIncluded: false, families: [{ family: "lock:import:fine:*", count: 1 }] },
    ],
  });
  expect(code).toBe(3);
  for (const name of stuck) expect(await readValues(name)).not.toContain(tokenOf(name));
  const spared = ["late:3", "late:4", "late:5", "late:6", "late:7", "fine:1"].map((name) =>
    readValues(`lock:import:${name}`),
  );
  expect((await Promise.all(spared)).flat()).toEqual([
    ...[tokenOf("successor"), "1", "i-0abcd1234ef567890", "1"],
    ...[tokenOf("lock:import:late:7"), tokenOf("lock:import:fine:1")],
  ]);
});

test("the command that a dry run prints clears orphans without a TTL, and spares one that was acquired again", async () => {
  await callApi("rules", { method: "POST", body: { pattern: "job_lock:*", kind: "locks" } });
  const count = runs(12, 120);
  const names = Array.from({ length: count }, (_, id) => `job_lock:${id}`);
  await everywhere((client) => client.mset(names.flatMap((name) => [name, "locked"])));
  await until(async () => (await list("?q=job_lock:* is:no-expiry&limit=1")).total === count, "the orphans");
  await settled();
  const runWithUrl = (values: Values) => run(values, undefined, forceExpire, true);
  const search = { search: "job_lock:*", include: "no_expiry" };
  const { json, text } = await runWithUrl({ ...search, "dry-run": true });
  expect(text).not.toContain("active holder");
  await everywhere((client) => client.multi().del("job_lock:7").set("job_lock:7", "locked").exec());
  await settled();
  const unpinned = await runWithUrl({ ...UNATTENDED, ...search, count: `${count}` });
  expect([unpinned.code, unpinned.text]).toEqual([1, expect.stringContaining("may have an active holder")]);
  await runWithUrl({ ...UNATTENDED, ...search, count: `${count}`, preview: (json as { previewId: string }).previewId });
  expect(await everywhere((client) => client.keys("job_lock:*"))).toEqual(Array(3).fill(["job_lock:7"]));
});

test("a hold that begins during the preview does not inherit the status of the one before it", async () => {
  await set("lock:import:late:20", "1");
  await untilStuck(1);
  const { code } = await run({ ...UNATTENDED, search: "lock:import:*", count: "1" }, async () => {
    await everywhere((client) => client.del("lock:import:late:20"));
    await untilStuck(0);
    await callApi("rules", { method: "POST", body: { pattern: "lock:import:late:20", kind: "locks" } });
    await set("lock:import:late:20", "1");
  });
  expect([code, await readValues("lock:import:late:20")]).toEqual([1, ["1"]]);
});

test("another status is changed only when it is included and its count is confirmed", async () => {
  for (const id of [11, 12, 13]) await set(`lock:import:fine:${id}`);
  const search = { family: "lock:import:fine:*", exclude: "*:13" };
  await settled();
  expect((await list("?q=lock:import:fine:")).total).toBe(3);
  expect(await run({ ...search, "dry-run": true })).toMatchObject({ code: 0, json: { matches: 2, count: 0 } });
  expect((await run({ ...UNATTENDED, ...search, count: "2" })).code).toBe(1);
  expect((await run({ ...UNATTENDED, ...search, include: "held", count: "3" })).code).toBe(1);
  expect(await readValues("lock:import:fine:11")).toEqual([tokenOf("lock:import:fine:11")]);
  expect((await run({ ...UNATTENDED, ...search, include: "held", count: "2" })).code).toBe(0);
  expect([await readValues("lock:import:fine:11"), await readValues("lock:import:fine:13")]).toEqual([
    [null],
    [tokenOf("lock:import:fine:13")],
  ]);
});

test("a family covers only the names that it matches as typed, and each exclusion is counted", async () => {
  const names = ["7:job:1", "7:job:2", "7:job:3", "8:job:1", "9:job:3"].map((name) => `lock:tenant:${name}`);
  for (const name of names) await set(name);
  await settled();
  expect((await list("?q=tenant+verdict:held")).total).toBe(5);
  const search = { family: "lock:tenant:7:job:*", exclude: "*:3,*:eu", include: "held" };
  const { code, text } = await run({ ...UNATTENDED, ...search, count: "2" });
  expect([code, (await server("a").client.keys("lock:*")).sort()]).toEqual([0, names.slice(2)]);
  expect(text).toMatch(/\*:3 spared 1 lock.*Warning: The exclusion \*:eu spared no lock/s);
});

test("holds whose holder recovers after the preview are skipped and counted", async () => {
  const worker = new Worker(program, "importer", ["a", "b", "c"].map(server));
  onTestFinished(() => worker.kill());
  const names = Array.from({ length: 10 }, (_, id) => `lock:paused:${id}`);
  for (const resource of names) worker.start({ library: "engine", resource, ttlMs: HOUR_MS });
  const isResponsive = async () => (await list("?q=lock:paused")).locks[0]?.holder?.client?.status === "responsive";
  await until(async () => worker.jobs.every(hasEntered) && (await isResponsive()), "the holder");
  worker.pause();
  await untilStuck(10);
  const { code, text } = await run({ ...UNATTENDED, search: "lock:paused:*", count: "10" }, async (isDryRun) => {
    if (isDryRun) return;
    worker.resume();
    await until(isResponsive, "the recovery");
  });
  expect([code, await everywhere((client) => client.exists(names))]).toEqual([1, [10, 10, 10]]);
  expect(text).toContain("Skipped: 10 whose status is no longer included");
});

test("a refused match is skipped with the reason of the API", async () => {
  await set("running:40", "1");
  await untilStuck(1);
  const { text } = await run({ search: "running:*", "dry-run": true });
  expect(text).toMatch(/Skipped: 1 refused\. .*counter/);
});

test("whatever is typed and whatever changes after the preview, exactly the named and unchanged holds are removed", {
  timeout: 300_000,
}, async () => {
  const join = (...segments: string[][]) =>
    fc.tuple(...segments.map((values) => fc.constantFrom(...values))).map((parts) => parts.join(":"));
  const kinds = ["client", "node"];
  const name = join(kinds, ["7", "8", "77"], ["job"], ["eu", "us"]);
  const glob = join([...kinds, "*"], ["7", "?", "*", "[78]"], ["job:*", "*", "job:e?"]);
  const text = fc.constantFrom("job", ":7", "eu");
  const term = fc.oneof(name, glob, join(kinds, ["7", "8", "[78]:job:eu"]), fc.constant("*:us"));
  const change = fc.constantFrom("none", "none", "none", "new holder", "new status", "acquired later");
  const world = fc.record({
    locks: fc.uniqueArray(fc.record({ name, change }), { selector: (lock) => lock.name, minLength: 9, maxLength: 12 }),
    search: fc.oneof(name, glob, text, fc.constant("*")),
    family: fc.option(join(kinds, ["7", "*"], ["job"], ["eu", "us"]), { freq: 2 }),
    terms: fc.array(term, { maxLength: 2 }),
    separator: fc.constantFrom(" ", ",", ", "),
  });
  const fits = (name: string, word: string): boolean =>
    name.includes(word) || new RegExp(`^${word.replaceAll("?", ".").replaceAll("*", ".*")}$`).test(name);
  let [tokens, removals] = [0, 0];
  const newToken = (): string => tokenOf(`token ${++tokens}`);

  const property = fc.property(world, async ({ locks, search, family, terms, separator }) => {
    await everywhere(async (client) => client.del("none", ...(await client.keys("*:job:*"))));
    const seen = locks.filter(({ change }) => change !== "acquired later");
    for (const { name } of seen) await set(name, newToken());
    await until(async () => {
      const listed = (await list("?q=:job:")).locks.filter(({ verdict }) => verdict !== "free");
      return listed.length === seen.length && listed.every(({ status }) => status === "held");
    }, "the locks");
    const named = seen.filter(
      ({ name }) => fits(name, search) && fits(name, family ?? "*") && !terms.some((term) => fits(name, term)),
    );
    const typed = { search, ...(family && { family }), ...(terms.length > 0 && { exclude: terms.join(separator) }) };
    const present = new Set(seen);
    const { json } = await run(
      { ...UNATTENDED, ...typed, include: "held", count: `${named.length}` },
      async (isDryRun) => {
        for (const lock of isDryRun ? [] : locks) {
          present.add(lock);
          // With two of three votes, the lock is at risk.
          if (lock.change === "new status") await server("c").client.del(lock.name);
          else if (lock.change !== "none") await handOver(lock.name, newToken());
        }
      },
    );
    const left = await server("a").client.keys("*:job:*");
    const removed = [...present].filter(({ name }) => !left.includes(name));
    expect(json).toMatchObject({ count: named.length });
    expect(removed).toEqual(named.filter(({ change }) => change === "none"));
    removals += removed.length;
  });
  await fc.assert(property, { seed: 1, numRuns: runs(15, 50), endOnFailure: true });
  expect(removals).toBeGreaterThan(runs(5, 20));
});

if (IS_SOAK)
  test("more than one batch is recorded batch by batch, and can be stopped in between", async () => {
    const names = Array.from({ length: 520 }, (_, index) => `lock:import:late:${1000 + index}`);
    await Promise.all(names.map((name) => set(name)));
    await untilStuck(520);
    let batches = 0;
    const stopSecond = async (isDryRun: boolean) => (!isDryRun && ++batches === 2 ? "stop" : null);
    const { code } = await run(
      { ...UNATTENDED, reason: "in batches", search: "lock:import:*", count: "520" },
      stopSecond,
    );
    expect([code, await everywhere((client) => client.exists(names))]).toEqual([3, [20, 20, 20]]);
    const outcomes = (await recorded()).filter(({ reason, phase }) => reason === "in batches" && phase === "outcome");
    expect(outcomes.map(({ outcome }) => outcome)).toEqual(["none", "expired"]);
  });

test.each([
  [{ ...UNATTENDED, search: "lock:import:*" }, "--count"],
  [{ ...UNATTENDED, search: " ", count: "1" }, "--search is empty"],
  [{ ...UNATTENDED, search: "lock:import:*", exclude: "", count: "1" }, "--exclude is empty"],
  [{ ...UNATTENDED, exclude: "lock:import:*", count: "1" }, "Add --search"],
  [{ ...UNATTENDED, search: "lock:import:*", count: "1", expiry: "never" }, "--expiry can only be any"],
  [{ ...UNATTENDED, search: "lock:import:*", count: "1", include: "all" }, "Unknown status"],
])("%o is a usage error", async (values, message) => {
  await expect(run(values)).rejects.toThrow(message);
});

test("with a node down, the locks that were freed are counted as force-expired", async () => {
  await set("lock:import:late:30");
  await untilStuck(1);
  await server("c").kill();
  const { code, text } = await run({ ...UNATTENDED, search: "lock:import:*", include: "at_risk", count: "1" });
  await server("c").restart();
  expect([code, await readValues("lock:import:late:30")]).toEqual([3, [null]]);
  expect(text).toMatch(/It can be acquired.*1 of 1 force-expired, 1 of them partially/s);
});
