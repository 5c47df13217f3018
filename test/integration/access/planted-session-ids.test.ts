// Session IDs in every text that people and programs can write about a session's lock, and all that a viewer can read.

import * as fc from "fast-check";
import { afterAll, expect, onTestFinished, test, vi } from "vitest";
import { ENDPOINTS } from "@/lib/api/actions";
import { codedIdOf, neededRole, STREAM_TOPICS } from "@/lib/contract";
import { Redlock } from "@/lib/engine/redis";
import { metrics } from "@/lib/server";
import { exportHistory, exportLocks } from "@/lib/web";
import { callApi } from "../../support/console/api";
import { startConsoleForFile } from "../../support/console/api-console";
import { confirmBulkRemoval, confirmRemoval } from "../../support/console/confirmed";
import type { Json } from "../../support/console/contract-console";
import { readEvents } from "../../support/console/event-reader";
import { cookieOf, PASSWORD } from "../../support/console/login-console";
import { settled } from "../../support/console/settled";
import { quickHash } from "../../support/fakes/quick-hash";
import { SESSION_FORMATS } from "../../support/locks/session-formats";
import { startRedisServers, type TestServer, type TestServers } from "../../support/servers/redis-server";
import { startWebhookReceiver, type WebhookReceiver } from "../../support/servers/webhook-receiver";

const [IDS = []] = await fc.sample(fc.tuple(...SESSION_FORMATS.map(([, id]) => id)), { numRuns: 1 });
const SESSIONS = IDS.map((id, index) => {
  const name = SESSION_FORMATS[index]?.[0].replace("%", id) ?? "";
  return { id, name, path: `locks/${codedIdOf(name)}` };
});
/** Its holder's name comes from the value, and so gets into the stored holds and the statistics. */
const PHP_ID = "k3j9v0q8m2n7b5c1x4z6l8p0rt";
const PIECES = [...IDS, PHP_ID].flatMap((id) => Array.from(id.slice(7), (_, start) => id.slice(start, start + 8)));

let started: TestServers;
let server: TestServer;
let receiver: WebhookReceiver;

afterAll(() => Promise.all([started.stop(), receiver.close()]));
startConsoleForFile(async (env) => {
  [started, receiver] = await Promise.all([startRedisServers(1), startWebhookReceiver()]);
  [server] = started.servers as [TestServer];
  env.REDLOCK_NODES = server.url;
  env.REDLOCK_ALERTS = JSON.stringify([{ url: receiver.url, afterMs: 0 }]);
  const people = ["viewer", "admin"].map((role) => ({ name: role, role, password: quickHash(PASSWORD) }));
  env.REDLOCK_USERS = JSON.stringify(people);
});

async function dataOf(response: Promise<Response>): Promise<Json> {
  const answer = await (await response).json();
  expect(answer.error).toBeUndefined();
  return answer.data;
}

async function call(user: string, path: string, body?: object): Promise<Json> {
  return dataOf(callApi(path, { headers: await cookieOf(user), ...(body && { method: "POST", body }) }));
}

/** Each text that has eight characters of an ID, also within a lock's coded ID. */
function findLeaks(source: string, data: unknown): string[] {
  const leaks: string[] = [];
  JSON.stringify(data, (field, value: unknown) => {
    const text = `${field}: ${typeof value === "string" ? value : ""}`;
    const decoded = text.replace(/~([\w-]+)/g, (_, coded) => Buffer.from(coded, "base64url").toString());
    if (PIECES.some((piece) => decoded.includes(piece))) leaks.push(`${source} ${decoded}`);
    return value;
  });
  return leaks;
}

/** Every read that the API offers to viewers, for each lock, issue and client. */
async function listPaths(): Promise<string[]> {
  const idsOf = (items: Json[]): string[] => items.map(({ id }) => id);
  const { locks } = await call("viewer", "locks?include=free");
  const values: Record<string, string[]> = {
    "locks/{id}": [...locks.map(({ pathId }: Json) => pathId), ...SESSIONS.map(({ name }) => codedIdOf(name))],
    "causes/{cause}": idsOf((await call("viewer", "causes")).causes),
    "clients/{id}": idsOf((await call("viewer", "clients")).clients),
  };
  const queries: Record<string, string> = {
    "history/moment": `?at=${Date.now()}`,
    keys: "?contains=lock",
    "rules/preview": "?kind=not_locks&pattern=*lock*",
  };
  const reads = ENDPOINTS.filter((each) => each.method === "GET" && neededRole(each) === "viewer");
  return reads.flatMap((endpoint) => {
    const path = endpoint.path.slice(1);
    if (!path.includes("{")) return path + (queries[path] ?? "");
    const ids = values[path.slice(0, path.indexOf("}") + 1)] ?? [];
    return ids.map((id) => path.replace(/\{\w+\}/, id));
  });
}

async function expectNoLeaks(): Promise<void> {
  await settled();
  const headers = await cookieOf("viewer");
  const read = new Map<string, unknown>();
  // An issue may have ended meanwhile, and its error is then read instead.
  for (const path of await listPaths()) read.set(path, await (await callApi(path, { headers })).json());
  read.set("search", await call("viewer", "holds/search", { q: "lock" }));
  for (const limit of ["", "&limit=50"]) {
    const awaited = new Set<string>(STREAM_TOPICS);
    const isLast = ({ name }: { name: string }): boolean => awaited.delete(name) && awaited.size === 0;
    const path = `events?with=${STREAM_TOPICS}${limit}`;
    read.set(path, await readEvents(path, isLast, { ...headers, "last-event-id": "0" }));
  }
  const scrape = new Request("http://127.0.0.1:3000/metrics", { headers: { ...headers, host: "127.0.0.1:3000" } });
  read.set("metrics", (await (await metrics(scrape)).text()).split("\n"));
  expect(read.get("metrics")).toContainEqual(expect.stringMatching(/^redlock_/));

  const send = fetch;
  vi.stubGlobal("location", new URL("http://127.0.0.1:3000/"));
  vi.stubGlobal("fetch", (url: string, init: RequestInit) =>
    String(url).startsWith("/api/v1/") ? callApi(url.slice("/api/v1/".length), { headers }) : send(url, init),
  );
  const everything = { q: "", resource: null, actor: null, action: null, kind: null };
  for (const format of ["csv", "json"] as const) {
    const files = [
      await exportLocks({ q: "", preset: "all", sort: "resource" }, format),
      await exportHistory({ from: Date.now() - 3_600_000, to: Date.now() }, everything, format),
    ];
    for (const { name, text } of files) read.set(name, text.split("\n"));
  }
  vi.unstubAllGlobals();
  read.set("messages", receiver.received);
  expect([...read].flatMap(([source, data]) => findLeaks(source, data))).toEqual([]);

  for (const id of [...IDS, PHP_ID]) {
    const piece = encodeURIComponent(id.slice(4, 12));
    expect((await call("viewer", `locks?q=holder:${piece}`)).locks).toEqual([]);
    expect((await call("viewer", `audit?q=${piece}`)).entries).toEqual([]);
  }
}

test("a viewer gets no session ID from labels, notes or reasons", async () => {
  const headers = await cookieOf("admin");
  const redlock = new Redlock([server.url], { guard: { mode: "off" }, retryCount: 10_000, retryDelay: 200 });
  onTestFinished(() => redlock.quit());
  await call("admin", "rules", { pattern: "*lock*", kind: "locks", expectedHoldMs: 1000 });
  await call("admin", "rules", { pattern: "*_LOCK", kind: "locks", expectedHoldMs: 1000 });
  await server.client.set(`PHPREDIS_SESSION:${PHP_ID}_LOCK`, `web-${PHP_ID}|4242`, "EX", 3600);
  const waiting = new AbortController();
  for (const { id, name, path } of SESSIONS) {
    await redlock.acquire([name], 600_000, { label: `request of ${id}` });
    redlock.acquire([name], 600_000, { label: `waiter-${id}`, signal: waiting.signal }).catch(() => undefined);
    await call("admin", `${path}/notes`, { text: `Ask ${id}, whose cookie is s%3A${encodeURIComponent(id)}.` });
  }
  for (const { id, path } of SESSIONS)
    await expect.poll(async () => JSON.stringify(await call("admin", path))).toContain(`request of ${id}`);
  await expect.poll(() => JSON.stringify(receiver.received)).toContain("hidden-");
  await expect.poll(async () => JSON.stringify(await call("admin", "causes"))).toContain("whose cookie is");
  const { alerts } = await call("admin", "alerts");
  const until = Date.now() + 3_600_000;
  for (const { id, name, path } of SESSIONS) {
    const reason = `Known: ${id}`;
    const alert = alerts.find(({ resources }: Json) => resources?.includes(name));
    await call("admin", "alerts/mutes", { until, reason, resource: name });
    if (alert) await call("admin", "alerts/mutes", { until, reason, cause: alert.id });
    const { fingerprint } = (await call("admin", path)).holder;
    await call("admin", `${path}/request-release`, { fingerprint, reason, waitMs: 0 });
    const { notes } = await call("viewer", `${path}/notes`);
    expect(notes[0].text).toMatch(/^Ask hidden-\w{12}, whose cookie is s%3Ahidden-\w{12}\.$/);
  }
  await call("admin", "alerts/mutes", { until, pattern: `*${PHP_ID}*` });
  await call("admin", "rules", { pattern: `*${PHP_ID}*`, kind: "locks", expectedHoldMs: 1000 });
  await expectNoLeaks();

  waiting.abort();
  const items = [];
  for (const { name, path } of SESSIONS)
    items.push({ resource: name, fingerprint: (await call("admin", path)).holder.fingerprint });
  await dataOf(confirmBulkRemoval("revoke", { items, reason: `Ended: ${IDS.join(" ")}` }, headers));
  await expectNoLeaks();

  const php = { id: PHP_ID, name: `PHPREDIS_SESSION:${PHP_ID}_LOCK` };
  for (const { id, name } of [...SESSIONS, php]) {
    const path = `locks/${codedIdOf(name)}`;
    const { nodes } = await call("admin", path);
    await dataOf(confirmRemoval(`${path}/force-expire`, { fingerprint: nodes[0].fingerprint, reason: id }, headers));
    await call("admin", "locks", { resources: [name], ttlMs: 30_000, note: `Blocked ${id}` });
  }
  await expect.poll(async () => JSON.stringify(await call("admin", "stats"))).toContain(`web-${PHP_ID}`);
  await expectNoLeaks();
}, 180_000);

test("the audit log finds the entries of a name of 3.6 KB", async () => {
  const name = `lock:${"report:".repeat(520)}1`;
  await server.client.set(name, "3f2a9c1b-77d0-4e1a-9b3c-5d6e7f8a9b0c", "EX", 600);
  const path = `locks/${codedIdOf(name)}`;
  const body = { fingerprint: (await call("admin", path)).holder.fingerprint, reason: "Its job has ended" };
  await dataOf(confirmRemoval(`${path}/force-expire`, body, await cookieOf("admin")));
  expect((await call("viewer", `audit?resource=${name}`)).entries).toMatchObject([{ target: name }, { target: name }]);
  expect((await call("viewer", `history?resource=${name}`)).events).toContainEqual(
    expect.objectContaining({ kind: "action" }),
  );
});
