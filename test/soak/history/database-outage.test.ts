import { copyFileSync, mkdirSync, renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { sql } from "kysely";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { ENDPOINTS } from "@/lib/api/actions";
import { readEnvironment } from "@/lib/config";
import { resourceIdOf } from "@/lib/contract";
import { getCluster, getConsole, metrics, readiness } from "@/lib/server";
import { SYSTEM_CLOCKS } from "@/lib/server/console";
import { type OpenRecord, openRecords } from "@/lib/server/record";
import { callApi } from "../../support/console/api";
import { makeCommandLine } from "../../support/console/command-line";
import { cookieOf, loginConsole, TOKEN } from "../../support/console/login-console";
import { startPostgres, type TestPostgres } from "../../support/servers/postgres";
import { freePort } from "../../support/servers/redis-server";
import { until } from "../../support/until";

let postgres: TestPostgres;
const settings = { REDLOCK_DATABASE_URL: "", REDLOCK_METRICS_OPEN: "1" };
beforeAll(async () => {
  postgres = await startPostgres();
  settings.REDLOCK_DATABASE_URL = await postgres.newDatabase();
  await postgres.crash();
  copyFileSync("test/unit/history/record-of-3823f10.jsonl", join(dataDir, "audit.jsonl"));
});
afterAll(() => postgres.stop());
const dataDir = loginConsole(settings);

const resource = "orders:42";
const id = resourceIdOf(resource);
const reason = "database outage";
const bearer = { authorization: `Bearer ${TOKEN}` };
let held = { token: "0".repeat(40), fingerprint: "0a1b2c3d" };

const read = async (path: string) => (await (await callApi(path, { headers: bearer })).json()).data;
const probe = (query = ""): Request => new Request(`http://127.0.0.1:3000/${query}`);
const waitForDatabase = (isUp: boolean): Promise<void> =>
  until(async () => (await getCluster()).store.isAvailable === isUp, "the database's state to be noticed");

async function open(env: Record<string, string>): Promise<readonly OpenRecord[]> {
  const { initial: records } = await openRecords(
    readEnvironment({ REDLOCK_DATA_DIR: dataDir, ...env }).config,
    SYSTEM_CLOCKS,
    "test",
  );
  onTestFinished(() => records[0]?.audit.close());
  return records;
}

/** The status of every endpoint, by name. */
async function callEveryEndpoint(): Promise<Record<string, number>> {
  const { token, fingerprint } = held;
  const bulk = { items: [{ resource, fingerprint }], reason };
  const bodies: Record<string, object> = {
    "POST /cluster/bootstrap": { reason },
    "POST /cluster/nodes/{node}/drain": { reason },
    "POST /cluster/nodes/{node}/faults": { fault: "pause" },
    "POST /locks": { resources: ["new"], ttlMs: 5000 },
    "POST /locks/{id}/extend": { token, ttlMs: 30_000 },
    "POST /locks/{id}/release": { token },
    "POST /locks/bulk/force-expire": bulk,
    "POST /locks/bulk/revoke": bulk,
    "POST /locks/{id}/force-expire": { fingerprint, reason },
    "POST /locks/{id}/revoke": { fingerprint, reason },
    "POST /locks/{id}/request-release": { fingerprint, reason },
    "POST /locks/{id}/notes": { text: reason },
    "POST /rules": { pattern: "orders:*", kind: "locks" },
    "POST /alerts/mutes": { until: new Date(Date.now() + 60_000).toISOString(), reason },
    "POST /alerts/test": { webhook: "a" },
    "POST /connections": { id: "own", nodes: "127.0.0.1:1" },
    "POST /holds/search": { q: `holder:${token}` },
    "POST /demonstration": { running: false },
  };
  const queries: Record<string, string> = {
    "GET /keys": "?contains=orders",
    "GET /rules/preview": "?pattern=orders:*&kind=locks",
    "GET /history/moment": `?at=${Date.now()}`,
  };
  const headers = await cookieOf("admin");
  const statuses: Record<string, number> = {};
  for (const { name, method, path } of ENDPOINTS) {
    const url =
      path
        .slice(1)
        .replace("{id}", id)
        .replace(/\{\w+\}/g, "a") + (queries[name] ?? "");
    const body = method === "POST" ? (bodies[name] ?? {}) : undefined;
    const response = await callApi(url, { method, headers, body });
    const text = await response.text();
    expect.soft(response.status, `${name} ${text}`).not.toBe(500);
    // Valid lab input would start servers, and the lab has no stored data.
    if (!path.startsWith("/lab")) expect.soft(response.status, `${name} ${text}`).not.toBe(400);
    statuses[name] = response.status;
  }
  return statuses;
}

async function expectOutage(rulesLoaded: boolean): Promise<void> {
  const statuses = await callEveryEndpoint();
  for (const path of ["locks", "locks/{id}", "causes", "cluster", "clients", "incidents", "alerts", "discovery"])
    expect.soft(statuses[`GET /${path}`], path).toBe(200);
  for (const path of ["audit", "history", "history/moment", "locks/{id}/notes"])
    expect.soft(statuses[`GET /${path}`], path).toBe(503);
  expect(statuses).toMatchObject({ "POST /locks": 503, "POST /rules": 503, "GET /rules": rulesLoaded ? 200 : 503 });
  expect((await read("cluster")).databaseOutage).toMatchObject({ rulesLoaded });
  expect(await read("causes")).toMatchObject({ notesUnavailable: true });
  expect(await read("incidents")).toMatchObject({ historyUnavailable: true });
  expect(await (await metrics(probe())).text()).toContain("\nredlock_database_available 0");
  await until(async () => (await readiness(probe())).ok, "readiness");
  expect((await readiness(probe("?require=database"))).status).toBe(503);
  let events = "";
  for await (const chunk of (await callApi("events", { headers: bearer }))
    .body as unknown as AsyncIterable<Uint8Array>) {
    events += Buffer.from(chunk).toString();
    if (events.includes("snapshot")) break;
  }
  expect(events).toContain("databaseOutage");
}

test("starts without PostgreSQL, then migrates it and imports the old audit log", async () => {
  await expectOutage(false);
  expect(await read(`locks/${id}`)).toMatchObject({ rulesUnavailable: true });
  await postgres.restart();
  await waitForDatabase(true);
  expect((await read("audit")).entries.length).toBeGreaterThan(0);
  expect(await read(`locks/${id}`)).not.toHaveProperty("rulesUnavailable");
  expect(await (await metrics(probe())).text()).toContain("\nredlock_database_available 1");
});

test("serves live data while PostgreSQL is frozen, and never commits a refused write", async () => {
  const headers = await cookieOf("admin");
  const acquired = await callApi("locks", { method: "POST", headers, body: { resources: [resource], ttlMs: 30_000 } });
  held = { ...held, ...(await acquired.json()).data, ...(await read(`locks/${id}`)).holder };
  await postgres.freeze();
  try {
    expect((await callApi(`locks/${id}/notes`, { method: "POST", headers, body: { text: "late" } })).status).toBe(503);
    await waitForDatabase(false);
    await expectOutage(true);
    expect((await callApi("locks", { headers })).status).toBe(200);
  } finally {
    await postgres.thaw();
  }
  await waitForDatabase(true);
  expect(await read(`locks/${id}/notes`)).toEqual({ notes: [] });
});

test("a late start gives reordered clusters their own rules", async () => {
  const url = await postgres.newDatabase();
  const openClusters = (...ids: string[]) => {
    const clusters = ids.map((name) => ({ id: name, nodes: process.env.REDLOCK_NODES?.split(",").slice(0, 1) }));
    return open({ REDLOCK_DATABASE_URL: url, REDLOCK_CLUSTERS: JSON.stringify(clusters) });
  };
  const rule = {
    id: "r",
    pattern: "a:*",
    kind: "locks",
    expectedHoldMs: null,
    runbookUrl: null,
    author: "ann",
    time: 1,
  } as const;
  await (await openClusters("eu", "us"))[0]?.storedRules.save(rule);
  await postgres.crash();
  const records = await openClusters("us", "eu").finally(() => postgres.restart());
  await until(() => records.every(({ rules }) => rules.isLoaded), "the late open");
  expect(records.map(({ rules }) => rules.all)).toEqual([[], [rule]]);
});

test("a misconfigured database stops the start", async () => {
  const url = settings.REDLOCK_DATABASE_URL;
  await expect(open({ REDLOCK_DATABASE_URL: `${url}x` })).rejects.toThrow("CREATE DATABASE");
  await expect(open({ REDLOCK_DATABASE_URL: url.replace("test@", "nobody@") })).rejects.toThrow("user and password");
});

test("a SQLite file of a newer version stops the start", async () => {
  const env = { REDLOCK_DATA_DIR: join(dataDir, "newer") };
  const [record] = await open(env);
  await record?.store.write(async (transaction) => {
    await sql`INSERT INTO kysely_migration VALUES ('9999_future', '2099-01-01')`.execute(transaction);
  });
  await expect(open(env)).rejects.toThrow("needs a newer Redlock Console");
});

test("a read-only console starts with an unusable data folder, and opens it once it is usable", async () => {
  const folder = join(dataDir, "blocked");
  writeFileSync(folder, "");
  await expect(open({ REDLOCK_DATA_DIR: folder })).rejects.toThrow("cannot be written");
  const [record] = await open({ REDLOCK_DATA_DIR: folder, REDLOCK_READ_ONLY: "1" });
  expect(record?.rules.isLoaded).toBe(false);
  renameSync(folder, `${folder}-away`);
  mkdirSync(folder, { recursive: true });
  await until(() => record?.rules.isLoaded === true, "the rules");
});

test("a SQLite folder that disappears is reported until it returns", async () => {
  const folder = join(dataDir, "mounted");
  const [record] = await open({ REDLOCK_DATA_DIR: folder });
  renameSync(folder, `${folder}-away`);
  await record?.audit.problem();
  expect(record?.store.failure?.message).toContain("is missing");
  renameSync(`${folder}-away`, folder);
  expect(await record?.audit.problem()).toBeNull();
  expect(record?.store.failure).toBeNull();
});

test("reading commands and shutdown finish while PostgreSQL is frozen", async () => {
  const commands = await makeCommandLine();
  onTestFinished(() => commands.remove());
  for (const { client } of commands.servers) await client.set("lock:a", "0a".repeat(16), "PX", 120_000);
  await waitForDatabase(true);
  await postgres.freeze();
  onTestFinished(() => postgres.thaw());
  await (await getConsole()).shutdown();
  for (const words of [["list"], ["show", "lock:a"]]) {
    expect(await commands.run(words, settings)).toMatchObject({
      code: 0,
      out: expect.stringContaining("lock:a"),
      err: expect.stringContaining("not loaded"),
    });
  }
});

test("a command reports the cause of an outage once", async () => {
  const commands = await makeCommandLine();
  onTestFinished(() => commands.remove());
  for (const { client } of commands.servers) await client.set("lock:a", "0a".repeat(16), "PX", 120_000);
  const stopped = { REDLOCK_DATABASE_URL: `postgres://test@127.0.0.1:${await freePort()}/test` };
  for (const [words, code] of [
    [["acquire", "x"], 2],
    [["rules"], 2],
    [["list"], 0],
    [["force-expire", "lock:a", "--reason", reason, "--dry-run"], 0],
  ] as const) {
    const result = await commands.run([...words], stopped);
    expect([words, result.code, result.err.match(/ECONNREFUSED/g)?.length]).toEqual([words, code, 1]);
  }
});
