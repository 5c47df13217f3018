import { execFileSync } from "node:child_process";
import { hash } from "node:crypto";
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { gunzipSync } from "node:zlib";
import { sql } from "kysely";
import { afterAll, expect, onTestFinished, test } from "vitest";
import { webhooksById } from "@/lib/alerts/webhook";
import { createCaller, createLocalCall } from "@/lib/api/run-endpoint";
import { readSettings } from "@/lib/config";
import type {
  AlertList,
  AuditEntry,
  History,
  HoldList,
  IncidentList,
  LockNote,
  NoteList,
  Rule,
  RuleList,
  Stats,
} from "@/lib/contract";
import { Store, type StorePlace } from "@/lib/database";
import { identifyDatabase } from "@/lib/history";
import { openSingleCluster } from "@/lib/server";
import { callApi } from "./console/api";
import { startConsoleForFile } from "./console/api-console";
import { readRecording } from "./released";
import { findPsql, startPostgres, type TestPostgres } from "./servers/postgres";
import { startRedisServers, type TestServers } from "./servers/redis-server";
import { startWebhookReceiver, type WebhookReceiver } from "./servers/webhook-receiver";
import { until } from "./until";
import { takeOverWallClock, type WallClock } from "./wall-clock";

/** See the README of each release in test/released. */
interface StoppedConsole {
  readonly stoppedAt: number;
  readonly settings: Record<string, string>;
  readonly database?: string;
  readonly cookie: string;
  readonly endedCookie: string;
  readonly keys: Record<string, string>;
  readonly files: Record<string, string>;
  readonly message: Record<string, unknown>;
  readonly rules: Rule[];
  readonly alerts: AlertList;
  readonly notes: LockNote[];
  readonly audit: AuditEntry[];
  readonly history: History;
  /** By request path. */
  readonly responses?: Record<string, Partial<HoldList & Stats & IncidentList>>;
}

/** Starts a console on the data that a release left, at the time when that one stopped. */
export function testReleasedData(release: string, kind: "sqlite" | "postgres"): void {
  const old = readRecording<StoppedConsole>(release, `${kind}-console`);
  let clock: WallClock;
  let redis: TestServers;
  let receiver: WebhookReceiver;
  let postgres: TestPostgres | undefined;

  afterAll(async () => {
    clock.restore();
    await Promise.all([redis.stop(), receiver.close(), postgres?.stop()]);
  });
  const dataDir = startConsoleForFile(async (env) => {
    clock = takeOverWallClock();
    clock.step(old.stoppedAt - Date.now());
    [redis, receiver] = await Promise.all([startRedisServers(1), startWebhookReceiver()]);
    await redis.servers[0]?.client.mset(old.keys);
    let place: StorePlace = { kind: "file", path: join(dataDir, "console.db") };
    if (kind === "postgres") {
      postgres = await startPostgres();
      place = { kind, url: await postgres.newDatabase() };
      const input = gunzipSync(readFileSync(`test/released/${release}/postgres.sql.gz`));
      execFileSync(findPsql(), ["-q", "-v", "ON_ERROR_STOP=1", place.url], { input });
      env.REDLOCK_DATABASE_URL = place.url;
    }
    await unpack(old, dataDir, place, receiver.url);
    Object.assign(env, old.settings);
    env.REDLOCK_NODES = `${redis.servers[0]?.url}#a`;
    env.REDLOCK_ALERTS = JSON.stringify([{ url: receiver.url, afterMs: 0 }]);
  });
  const get = async <Data>(path: string): Promise<Data> =>
    (await (await callApi(path, { headers: { cookie: old.cookie } })).json()).data;
  const folders = ["pending-audit", "pending-history", "pending-logouts"];
  const untilImported = (): Promise<void> =>
    until(() => folders.every((name) => readdirSync(join(dataDir, name)).length === 0), "the import");

  test("sessions, rules, silences, notes, the audit log and the history are as they were", async () => {
    expect((await callApi("me", { headers: { cookie: old.endedCookie } })).status).toBe(401);
    expect((await get<RuleList>("rules")).rules).toMatchObject(old.rules);
    expect((await get<AlertList>("alerts")).mutes).toMatchObject(old.alerts.mutes);
    expect((await get<NoteList>("locks/invoice%3A7/notes")).notes).toMatchObject(old.notes);
    const { entries } = await get<{ entries: AuditEntry[] }>("audit");
    expect(entries.slice(-old.audit.length)).toMatchObject(old.audit);
    if (kind === "postgres") await untilImported();
    const { from, to, quorum, nodes } = old.history;
    // One count of this period had not reached PostgreSQL when the response was recorded.
    const pending = release === "1a11fd45" && kind === "postgres" ? [{ at: 1_798_257_350_000, held: 2 }] : [];
    const locks = [...old.history.locks, ...pending];
    expect(await get(`history?from=${from}&to=${to}&tz=UTC`)).toMatchObject({ quorum, nodes, locks });
  });

  if (kind === "postgres") {
    test("what waited in the data folder reaches the database", async () => {
      await untilImported();
      expect(await get("audit?resource=lock:urgent")).toMatchObject({ entries: [{ outcome: "expired" }, {}] });
      expect(await get(`history/moment?at=${old.stoppedAt - 3000}`)).toMatchObject({ voting: 1 });
    });
  }

  for (const [path, { holds, patterns, incidents }] of Object.entries(old.responses ?? {})) {
    test(`GET ${path} lists what the release listed`, async () => {
      if (kind === "postgres") await untilImported();
      // The other fields, and the rows of locks that are still held, depend on how long this console has been running.
      const answer = await get<Partial<Stats>>(path);
      expect({ ...answer, patterns: answer.patterns?.filter((each) => each.holds > 0) }).toMatchObject({
        ...(holds && { holds }),
        ...(patterns && { patterns }),
        ...(incidents && { incidents }),
      });
    });
  }

  test("embedded nodes see the same rules, notes, actions, history and holds", async () => {
    if (kind === "postgres") await untilImported();
    const admin = createCaller({ name: "ann", role: "admin", patterns: null, clusters: null });
    const options = { measures: false, embeddedNodes: [`${redis.servers[0]?.url}#a`] };
    const embedded = await openSingleCluster({ ...readSettings().config, nodes: null }, admin, options);
    onTestFinished(embedded.console.shutdown);
    const call = createLocalCall(embedded, "test");
    expect((await call("GET /rules", {})).rules).toMatchObject(old.rules);
    expect((await call("GET /locks/{id}/notes", { params: { id: "invoice%3A7" } })).notes).toMatchObject(old.notes);
    expect((await call("GET /audit", {})).entries.slice(-old.audit.length)).toMatchObject(old.audit);
    const { from, to, quorum, nodes } = old.history;
    expect(await call("GET /history", { query: { from: `${from}`, to: `${to}` } })).toMatchObject({ quorum, nodes });
    for (const [path, { holds }] of Object.entries(old.responses ?? {})) {
      if (holds === undefined) continue;
      const [, id = "", search] = /^locks\/(.+)\/holds(.*)$/.exec(path) ?? [];
      const query = Object.fromEntries(new URLSearchParams(search));
      expect(await call("GET /locks/{id}/holds", { params: { id }, query })).toMatchObject({ holds });
    }
  });

  test("rules apply, silences hold, and a firing alert is not sent again and later resolves", async () => {
    const client = redis.servers[0]?.client;
    // Its message shows that the stored alerts have been evaluated too.
    await client?.set("lock:new", old.keys["invoice:7"] ?? "", "EX", 600);
    await until(async () => (await get<{ total: number }>("locks?q=lock:new")).total === 1, "the new lock");
    await client?.persist("lock:new");
    await until(() => receiver.received.length > 0, "the message about a new lock");
    const { alerts } = await get<AlertList>("alerts");
    const summarize = (list: AlertList["alerts"]): string[] =>
      list.map(({ cause, resources, isSilenced, endedAt }) => `${cause} ${resources} ${isSilenced} ${endedAt}`);
    expect(summarize(alerts).sort()).toEqual([...summarize(old.alerts.alerts), "no_expiry lock:new false null"].sort());
    await client?.del("invoice:7");
    await until(() => receiver.received.length > 1, "the resolved message");
    const { cause, cluster, title, since, runbookUrl } = old.message;
    expect(receiver.received).toMatchObject([
      { event: "began", title: expect.stringContaining("lock:new") },
      { event: "ended", cause, cluster, title, since, runbookUrl },
    ]);
    expect(Object.keys(receiver.received[1] ?? {})).toEqual(expect.arrayContaining(Object.keys(old.message)));
  });
}

/** Stored data names the webhook and the database by their addresses, whose ports differ in each test run. Only these names are replaced. */
async function unpack(old: StoppedConsole, dataDir: string, place: StorePlace, url: string): Promise<void> {
  const oldId = old.alerts.webhooks[0]?.id ?? "";
  const [newId = ""] = webhooksById([{ url, form: "json", causes: [], afterMs: 0, name: "" }]).keys();
  const [oldDatabase, newDatabase] = [old.database ?? "", identifyDatabase(place)];
  const historyPrefix = (database: string): string => hash("sha256", `${database} main`).slice(0, 16);
  for (const [name, base64] of Object.entries(old.files)) {
    const path = join(dataDir, name.replace(historyPrefix(oldDatabase), historyPrefix(newDatabase)));
    const bytes = Buffer.from(base64, "base64");
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(
      path,
      name.endsWith(".json") ? String(bytes).replaceAll(oldId, newId).replaceAll(oldDatabase, newDatabase) : bytes,
    );
  }
  const store = await Store.open(place, { cluster: "main", console: "test" });
  await store.write(async (transaction) => {
    const value = sql<string>`replace(value, ${oldId}, ${newId})`;
    await transaction.updateTable("store_values").set({ value }).where("name", "=", "alerts main").execute();
  });
  await store.close();
}
