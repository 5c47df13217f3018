import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { connect, type Socket } from "node:net";
import { beforeEach, expect, onTestFinished, test } from "vitest";
import { formatSteps } from "@/lib/contract";
import { fingerprintOf } from "@/lib/engine/redis";
import { metrics, openApi } from "@/lib/server";
import { callApi } from "../../support/console/api";
import { startConsoleForTest } from "../../support/console/api-console";
import type { Json } from "../../support/console/contract-console";
import { readEvents } from "../../support/console/event-reader";
import { cookieOf, PASSWORD } from "../../support/console/login-console";
import { quickHash } from "../../support/fakes/quick-hash";
import { type AddressProxy, DISGUISED_HOST, startAddressProxy } from "../../support/servers/address-proxy";
import { startRedisServers, type TestServers } from "../../support/servers/redis-server";
import { startWebhookReceiver, type WebhookReceiver } from "../../support/servers/webhook-receiver";

const [HOST, NAME, LOCK] = [DISGUISED_HOST, "qzx-worker", "lock:report"];
const IDENTITY = /192\.0\.2\.7|qzx-worker|[sd]port =/;
let started: TestServers;
let proxy: AddressProxy;
let receiver: WebhookReceiver;

beforeEach(async () => {
  [started, receiver] = await Promise.all([startRedisServers(1), startWebhookReceiver()]);
  proxy = await startAddressProxy(started.servers[0]?.port ?? 0);
  onTestFinished(async () => void (await Promise.all([started.stop(), receiver.close(), proxy.close()])));
  await startConsoleForTest(configure);
});

function configure(env: NodeJS.ProcessEnv): void {
  env.REDLOCK_NODES = `redis://127.0.0.1:${proxy.port}`;
  env.REDLOCK_IDENTIFY_HOLDERS = "1";
  env.REDLOCK_METRICS_OPEN = "1";
  env.REDLOCK_ALERTS = JSON.stringify([{ url: receiver.url, afterMs: 0 }]);
  env.REDLOCK_USERS = JSON.stringify(
    ["viewer", "operator", "admin"].map((role) => ({ name: role, role, password: quickHash(PASSWORD) })),
  );
}

async function hold(token: string): Promise<Socket> {
  const socket = connect({ host: "127.0.0.1", port: started.servers[0]?.port ?? 0 });
  onTestFinished(() => void socket.destroy());
  await once(socket, "connect");
  proxy.disguise(socket);
  socket.write(`CLIENT SETNAME ${NAME}\r\nSET ${LOCK} ${token} NX PX 600000\r\n`);
  expect(String(await once(socket, "data"))).toMatch(/^\+OK/);
  return socket;
}

type Login = Awaited<ReturnType<typeof cookieOf>>;

const read = async (headers: Login, path: string): Promise<string> => (await callApi(path, { headers })).text();

async function call(headers: Login, path: string, body?: object): Promise<Json> {
  const { data, error } = await (await callApi(path, { method: body ? "POST" : "GET", body, headers })).json();
  expect(error, path).toBeUndefined();
  return data;
}

async function readStream(headers: Login, query: string): ReturnType<typeof readEvents> {
  const missing = new Set(["snapshot", "causes", "families", "review", "alerts"]);
  return readEvents(
    `events?with=causes,families,review,alerts${query}`,
    ({ name }) => missing.delete(name) && missing.size === 0,
    headers,
  );
}

async function expectNoIdentity(viewer: Login, cause: string): Promise<void> {
  const { paths } = openApi() as { paths: Record<string, object> };
  const routes = Object.entries(paths)
    .filter(([path, methods]) => "get" in methods && path.startsWith("/api/v1/") && !/\/(events|lab)/.test(path))
    .map(([path]) => path.replace("/api/v1/", "").replace("{id}", LOCK).replace("{cause}", cause));
  expect(routes).toContain("audit");
  for (const path of [
    ...routes,
    `history/moment?at=${Date.now()}`,
    `stats?pattern=${LOCK}`,
    "rules/preview?pattern=*&kind=not_locks",
  ])
    expect(await read(viewer, path), path).not.toMatch(IDENTITY);
  for (const query of ["", `&limit=50&watch=${LOCK}`])
    expect(JSON.stringify(await readStream(viewer, query))).not.toMatch(IDENTITY);
  expect((await call(viewer, `locks?q=host:${HOST}`)).total).toBe(0);
  const scraped = await metrics(new Request("http://127.0.0.1:3000/metrics", { headers: { host: "127.0.0.1:3000" } }));
  expect(scraped.status).toBe(200);
  expect(await scraped.text()).not.toMatch(IDENTITY);
}

test("operators and webhooks learn where a holder is, and viewers only whether it is connected", async () => {
  const [viewer, operator, admin] = [await cookieOf("viewer"), await cookieOf("operator"), await cookieOf("admin")];
  await call(admin, "rules", { pattern: LOCK, kind: "locks", expectedHoldMs: 2000 });
  await expect.poll(async () => (await call(viewer, "cluster")).nodes[0].identification.state).toBe("on");
  const token = randomUUID();
  const socket = await hold(token);
  const readStatus = async (): Promise<string> => (await call(viewer, `locks/${LOCK}`)).holder?.connection?.status;
  await expect.poll(readStatus).toBe("open");
  await expect.poll(() => JSON.stringify(receiver.received)).toContain(HOST);
  await expect.poll(() => read(viewer, "alerts")).toContain("Connection open");
  const { advice } = await call(operator, `locks/${LOCK}`);
  expect(advice.command).toContain(`ss -tnp 'sport = :${socket.localPort}'`);
  expect(JSON.stringify(receiver.received)).toContain(advice.command);
  await expect
    .poll(async () => (await call(operator, "alerts")).alerts)
    .toMatchObject([{ title: `Stuck lock: ${LOCK}`, nextStep: formatSteps(advice) }]);
  await call(admin, `locks/${LOCK}/trace`, { durationMs: 100 });

  const [{ id }] = (await call(viewer, "causes")).causes;
  for (const path of [
    `locks?q=host:${HOST}`,
    `locks/${LOCK}`,
    `locks/${LOCK}/holds`,
    "causes",
    `causes/${id}`,
    "alerts",
  ])
    expect(await read(operator, path), path).toContain(HOST);
  for (const event of await readStream(operator, "&limit=50"))
    if (["snapshot", "causes"].includes(event.name)) expect(JSON.stringify(event)).toContain(NAME);
  await expectNoIdentity(viewer, id);
  expect((await call(viewer, `locks?exclude=host:${HOST}`)).total).toBe(1);

  const items = [{ resource: LOCK, fingerprint: fingerprintOf(token), expiry: "any" }];
  const expire = async (options: object): Promise<Json> =>
    (await call(operator, "locks/bulk/force-expire", { items, reason: "test", statuses: "any", ...options })).items[0];
  expect((await expire({ dryRun: true })).answer).toMatchObject({
    connection: { name: NAME },
    mayBeConnected: true,
    warnings: [{ kind: "connection_open" }, { kind: "may_return" }],
  });
  expect((await expire({ skipConnected: true })).error.code).toBe("status_changed");
  socket.destroy();
  await expect.poll(readStatus).toBe("closed");
  await expectNoIdentity(viewer, id);
  expect((await expire({ dryRun: true })).answer.check).toContain("has ended");
  expect((await expire({ skipConnected: true })).error.code).toBe("status_changed");
  expect((await expire({ skipConnected: true, includeClosed: true })).answer.outcome).toBe("expired");
  await expectNoIdentity(viewer, id);
});

test("a holder that no trace has identified counts as possibly connected", async () => {
  const [operator, token, client] = [await cookieOf("operator"), randomUUID(), started.servers[0]?.client];
  await client?.multi().set("draft", token, "PX", 600_000).rename("draft", "lock:untraced").exec();
  const items = [{ resource: "lock:untraced", fingerprint: fingerprintOf(token), expiry: "any" }];
  const expire = async (options: object): Promise<Json> =>
    (await call(operator, "locks/bulk/force-expire", { items, reason: "test", statuses: "any", ...options })).items[0];
  const { connection, mayBeConnected } = (await expire({ dryRun: true })).answer;
  expect([connection, mayBeConnected]).toEqual([undefined, true]);
  expect((await expire({ skipConnected: true })).error.code).toBe("status_changed");
  expect(await client?.get("lock:untraced")).toBe(token);
});
