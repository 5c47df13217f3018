import { randomBytes } from "node:crypto";
import { afterAll, expect, onTestFinished, test } from "vitest";
import { holdListSchema, type LockDetail, lockDetailSchema, resourceIdOf, statsSchema } from "@/lib/contract";
import { getCluster } from "@/lib/server";
import { callApi } from "../../support/console/api";
import { startConsoleForFile } from "../../support/console/api-console";
import { type CommandLine, makeCommandLine } from "../../support/console/command-line";
import type { TestServer } from "../../support/servers/redis-server";
import { until } from "../../support/until";

let commands: CommandLine;
let server: TestServer;
afterAll(() => commands.remove());
const dataDir = startConsoleForFile(async (env) => {
  commands = await makeCommandLine();
  server = commands.servers[0] as TestServer;
  env.REDLOCK_NODES = server.url;
});

const get = async (path: string) => (await (await callApi(path)).json()).data;
const open = async (name: string): Promise<LockDetail> =>
  lockDetailSchema.parse(await get(`locks/${resourceIdOf(name)}`));
const why = async (name: string, url = server.url): Promise<string> =>
  (await commands.run(["why", name, "--verbose"], { REDLOCK_NODES: url, REDLOCK_DATA_DIR: dataDir })).out;
const set = (key: string, { database = 0, ttlMs = "600000", value = randomBytes(16).toString("hex") } = {}) =>
  server.client.multi().select(database).set(key, value, "PX", ttlMs).select(0).exec();
const hint = (name: string) => expect.poll(async () => (await open(name)).alsoHeld, { timeout: 5000 });
const waitUntilStored = (name: string): Promise<void> =>
  until(async () => /^Held: +(At least )?\d/m.test(await why(name)), "the hold to be stored");

// First, since the console's idle time before it would have to be outweighed.
test("why reports the saturation that a console has recorded", async () => {
  const turns = setInterval(() => void set("lock:busy"), 500);
  onTestFinished(() => clearInterval(turns));
  await expect.poll(() => why("lock:busy"), { timeout: 60_000, interval: 3000 }).toContain("Saturated: held about");
});

test("a timestamp of any unit as TTL is a warning, and its hold is recorded", async () => {
  const ttls = ["1800000000000", "1800000000000000", "1800000000000000000"];
  for (const ttlMs of ttls) await set(`lock:t:${ttlMs}`, { ttlMs });
  for (const name of ttls.map((ttl) => `lock:t:${ttl}`)) {
    expect(await why(name)).toContain("Check its unit");
    await waitUntilStored(name);
    expect(await open(name)).toMatchObject({ severity: "warning", renewals: 0, advice: { action: "investigate" } });
    await server.client.del(name);
    expect(holdListSchema.parse(await get(`locks/${resourceIdOf(name)}/holds`)).holds).toHaveLength(1);
  }
  await until(async () => JSON.stringify(statsSchema.parse(await get("stats"))).includes('"holds":3'), "statistics");
  await set("remember:1", { ttlMs: ttls[0] });
  expect(await open("remember:1")).toMatchObject({
    severity: null,
    evidence: [],
    hints: [expect.stringContaining("unit")],
  });
});

test("one extension in the wrong unit is not taken for a leader's renewals", async () => {
  await callApi("rules", { method: "POST", body: { pattern: "lock:jump", kind: "locks", expectedHoldMs: 1000 } });
  await set("lock:jump", { ttlMs: "20000" });
  await until(async () => (await open("lock:jump")).stuck, "the lock to be overdue");
  await waitUntilStored("lock:jump");
  await server.client.expire("lock:jump", 3000);
  const jump = /Renewed once, .* ago\.(\n-)? The TTL jumped from \S+ to/;
  await expect.poll(async () => JSON.stringify(await open("lock:jump"))).toMatch(jump);
  await expect.poll(() => why("lock:jump"), { timeout: 15_000, interval: 1000 }).toMatch(jump);
  const issues = JSON.stringify(await get("causes"));
  expect(issues).toContain("renewed once, and its TTL jumped");
  expect(issues + (await why("lock:jump"))).not.toMatch(/keeps renewing|repeatedly|a leader/);
});

test("a name held in two databases gets a cached hint, for those who may search both", async () => {
  for (const database of [0, 1]) await set("lock:both", { database });
  await hint("lock:both").toContain("Also held in database 1; these do not exclude each other");
  await server.client.config("RESETSTAT");
  expect((await open("lock:both")).advice.action).toBe("investigate");
  expect(await server.client.info("commandstats")).not.toContain("cmdstat_select");
  expect(await why("lock:both")).toContain("Hint: Also held in database 1");

  const { lookup } = (await getCluster()).inventory;
  for (const limit of [{ clusters: ["a"] }, { patterns: ["x"] }, { role: "viewer" as const }]) {
    const person = { role: "admin" as const, patterns: null, clusters: null, ...limit };
    expect((await lookup.detail("lock:both", undefined, undefined, undefined, person)).alsoHeld).toBeUndefined();
  }
  await server.client.acl("SETUSER", "default", "-select");
  onTestFinished(async () => void (await server.client.acl("SETUSER", "default", "+select")));
  expect(await why("lock:both")).toMatch(/^(?!.*Also held).*Advice/s);
});

test("a prefix is found in both directions, but data beside its lock is healthy", async () => {
  for (const name of ["invoice:77", "redlock:invoice:77", "lock:invoice:78"]) await set(name);
  await set("invoice:78", { value: '{"total":5}' });
  await hint("invoice:77").toContain("as redlock:invoice:77;");
  await hint("redlock:invoice:77").toContain("as invoice:77;");
  for (const name of ["invoice:78", "lock:invoice:78"]) expect((await open(name)).alsoHeld).toBeUndefined();
});
