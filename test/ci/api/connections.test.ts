import { once } from "node:events";
import { existsSync, readdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { type AddressInfo, createServer } from "node:net";
import { join } from "node:path";
import { afterAll, afterEach, beforeAll, expect, onTestFinished, test } from "vitest";
import { readEnvironment, readSettings, withDatabase } from "@/lib/config";
import { auditEntryFor, EVERY_KEY, type Person } from "@/lib/contract";
import { givePortBack, takePort } from "@/lib/embedded/ports";
import { getCluster, metrics } from "@/lib/server";
import { Connections } from "@/lib/server/connections/connections";
import { callApi } from "../../support/console/api";
import { startConsoleForFile } from "../../support/console/api-console";
import { makeCommandLine } from "../../support/console/command-line";
import { readDatabaseFile } from "../../support/console/read-database-file";
import { Authority, tlsArguments } from "../../support/servers/certificates";
import { freePort, startRedisServers, type TestServer, type TestServers } from "../../support/servers/redis-server";
import { TestSentinels } from "../../support/servers/sentinels";
import { startWebhookReceiver, type WebhookReceiver } from "../../support/servers/webhook-receiver";
import { cases } from "../../support/soak";

const SECRET = "hunter2";
const LOGIN = { username: "app", password: `${SECRET} @#'/%` };
const ca = new Authority();
const pem = (path: string) => readFileSync(path, "utf8");
let groups: TestServers[];
let a: TestServer;
let b: TestServer;
let tlsUrl: string;
let receiver: WebhookReceiver;

afterAll(() => Promise.all([...groups.map((group) => group.stop()), ca.remove(), receiver.close()]));
const dataDir = startConsoleForFile(async (env) => {
  receiver = await startWebhookReceiver();
  env.REDLOCK_ALERTS = JSON.stringify([{ url: receiver.url, afterMs: 0, causes: ["one_failure_away"] }]);
});
const file = join(dataDir, "connections.json");
beforeAll(async () => {
  const port = await freePort();
  tlsUrl = `rediss://127.0.0.1:${port}`;
  groups = [await startRedisServers(1, tlsArguments(port, ca.issue("server"), ca, "yes")), await startRedisServers(1)];
  [a, b] = groups.flatMap(({ servers }) => servers) as [TestServer, TestServer];
  for (const { client } of [a, b])
    await client.call("ACL", "SETUSER", "app", "on", `>${LOGIN.password}`, "~*", "&*", "+@all");
});
afterEach(async () => {
  for (const id of (await listIds()).slice(1)) await send("DELETE", `connections/${id}`);
});

/** No response in this file may contain a secret. */
async function send(method: string, path: string, body?: unknown, headers = {}) {
  const text = await (await callApi(path, { method, body, headers })).text();
  expect(text).not.toMatch(/hunter2|PRIVATE KEY/);
  return JSON.parse(text);
}
const connect = (fields: object) => send("POST", "connections", { id: "own", nodes: a.url, ...fields });
const listIds = async (): Promise<string[]> =>
  (await send("GET", "clusters")).data.clusters.map(({ id }: { id: string }) => id);

async function expectRefusal(fields: object, cause: RegExp) {
  expect((await connect(fields)).error?.message).toMatch(cause);
  expect(await listIds()).toEqual(["main"]);
  expect(existsSync(file) ? pem(file) : "").not.toContain("own");
}

test("the test reports what it finds, and touches no key", async () => {
  await b.client.eval("for i = 1, 10000 do redis.call('set', 'cache:' .. i, 1) end", 0);
  await b.client.call("CONFIG", "SET", "maxmemory", "64mb", "maxmemory-policy", "volatile-lru");
  await b.client.config("RESETSTAT");
  const { data } = await connect({ nodes: `redis-cli -p ${b.port}`, dryRun: true });
  expect(JSON.stringify(data.findings)).toMatch(/one server.*can be freed.*Tracking works.*volatile-lru.*10,000 keys/);
  for (const [command] of (await b.client.info("commandstats")).matchAll(/(?<=cmdstat_)\w+/g))
    expect(command).toMatch(
      /^(config|hello|client|subscribe|ping|time|info|dbsize|script|eval|evalsha|scan|type|getrange|pttl|get)$/,
    );
  expect(await b.client.info("stats")).toContain("keyspace_hits:0");
  expect(await listIds()).toEqual(["main"]);
  await b.client.flushall();
});

test.each([
  ["~* resetchannels +@all", /can be freed.*Tracking works/],
  ["~lock:* &* +@all", /can be freed.*Tracking works/],
  ["~* &* +@all -client|tracking", /can be freed.*Tracking is not available/],
  ["~* &* +@all -@scripting", /Tracking works.*not freed/],
  ["~* &* +@all -@write", /Tracking works.*not freed/],
  ["%R~* +@all", /Tracking works.*not freed/],
  ["~other:* +@all", /^(?!.*can be freed).*may not read/],
  ["~* &* +@all -scan", /cannot be listed/],
])("the test tells what a user with %s can do", async (rules, expected) => {
  await b.client.call("ACL", "SETUSER", "limited", "reset", "on", ">pw", ...rules.split(" "));
  const { data } = await connect({
    nodes: b.url,
    username: "limited",
    password: "pw",
    keyPatterns: "lock:*",
    dryRun: true,
  });
  expect(JSON.stringify(data.findings)).toMatch(expected);
});

test("a wrong address, password or certificate names its cause and saves nothing", async () => {
  await expectRefusal({ nodes: `127.0.0.1:${await freePort()}` }, /Connection refused/);
  await expectRefusal({ username: "app", password: SECRET }, /password is wrong/);
  await expectRefusal({ nodes: `${a.url.replace(/\/0$/, "")}/99` }, /database/);
  await expectRefusal({ nodes: tlsUrl }, /unknown CA.*pin the server's/);
  await expectRefusal({ nodes: `${tlsUrl}?servername=other`, tlsCa: pem(ca.cert) }, /another host name/);
  await expectRefusal({ nodes: tlsUrl, tlsCa: pem(ca.cert) }, /client certificate/);
  await expectRefusal({ nodes: tlsUrl.replace("rediss", "redis") }, /rediss:/);
  await expectRefusal({ nodes: tlsUrl, tlsCa: pem(ca.cert) + pem(ca.key) }, /without a private key/);
  await expectRefusal({ nodes: `${a.url} redis://localhost:${a.port}` }, /same server/);
  await expectRefusal({ nodes: (await getCluster()).status().nodes[0]?.address }, /embedded/);
  await expectRefusal({ id: "main" }, /embedded/);
  await expectRefusal({ id: `redis://:${SECRET}@host`, url: SECRET }, /letters/);
  expect(existsSync(join(dataDir, "connections-tls"))).toBe(false);
});

test("a lock in another database's cache is found, and connected with the saved credentials", async () => {
  const mutex = `cache:framework/schedule-${"a1".repeat(20)}`;
  onTestFinished(async () => void (await a.client.flushall()));
  const fill = "for i = 1, 5000 do redis.call('set', 'cache:user:' .. i, 'i:1;') end";
  await a.client.pipeline().select(1).eval(fill, 0).set(mutex, "aB3dE5gH7jK9mN1p", "EX", 600).select(0).exec();
  const { cert, key } = ca.issue("client");
  await connect({ nodes: tlsUrl, ...LOGIN, tlsCa: pem(ca.cert), tlsCert: pem(cert), tlsKey: pem(key), readOnly: true });
  const sample = async () => (await send("GET", "discovery/databases?cluster=own")).data.databases;
  const [{ offer, ...found }] = await sample();
  expect(found).toMatchObject({ database: 1, keys: 5001, complete: false, groups: [{ examples: [mutex] }] });
  expect((await connect({ ...offer.body, id: "own" })).error.message).toContain("exists already");
  expect((await connect({ ...offer.body, nodes: `redis://app@127.0.0.1:${b.port}`, tlsCert: "" })).error).toBeDefined();
  expect((await connect(offer.body)).data.connection).toMatchObject({
    id: "own-db1",
    hasPassword: true,
    readOnly: true,
  });
  await expect
    .poll(async () => (await send("GET", "locks?cluster=own-db1")).data.locks, { timeout: 10_000 })
    .toMatchObject([{ resource: mutex }]);
  expect(await sample()).toMatchObject([{ offer: { kind: "monitored", cluster: "own-db1" } }]);
});

test.each([
  ["redis://u:p@host:1/0#a", "redis://u:p@host:1/2#a"],
  ["rediss://host?db=1&servername=x", "rediss://host/2?servername=x"],
  ["sentinel://one:1,two:2/7", "sentinel://one:1,two:2/7/2"],
  ["redis+unix:///run/1?db=1#a", "redis+unix:///run/1?db=2#a"],
])("database 2 of %s is %s", (url, expected) => {
  expect(withDatabase(url, 2)).toBe(expected);
});

test("an address names no file or socket", async () => {
  for (const nodes of [
    `redis+unix://${dataDir}/s`,
    `redis-cli -s ${dataDir}/s`,
    `${a.url}?password_file=${file}`,
    `${tlsUrl}?cacert=${ca.cert}`,
  ])
    await expectRefusal({ nodes }, /file or socket/);
  for (const nodes of [`${dataDir}/s`, `unix://${dataDir}/s`]) await expectRefusal({ nodes }, /socket needs a setting/);
  await expectRefusal({ nodes: tlsUrl, tlsCa: ca.cert }, /not valid PEM/);
});

test.each(cases([`HTTP/1.1 400 ${SECRET}\r\n`, `-ERR ${SECRET}\r\n`, `+${SECRET}\r\n`], [""]))(
  "a peer that sends %j is refused, and not quoted",
  async (reply) => {
    const peer = createServer((socket) => socket.on("error", () => {}).on("data", () => socket.write(reply)));
    await once(peer.listen(0, "127.0.0.1"), "listening");
    onTestFinished(() => void peer.close());
    await expectRefusal(
      { nodes: `127.0.0.1:${(peer.address() as AddressInfo).port}` },
      reply ? /like a Redis server/ : /No response/,
    );
  },
);

test("one of three masters is saved on request, and shows the outage", async () => {
  const down = `redis://127.0.0.1:${await freePort()},redis://127.0.0.1:${await freePort()}`;
  const nodes = `${a.url},${down}`;
  await expectRefusal({ nodes }, /reaches 1 of 3 nodes, which is no quorum. Clients may reach more/);
  await expectRefusal({ nodes: down, allowUnreachable: true }, /refused/);
  const wrongLogin = `redis://app:wrong@127.0.0.1:${b.port}`;
  await expectRefusal({ nodes: `${nodes},${wrongLogin}`, allowUnreachable: true }, /Authentication failed/);
  const { data } = await connect({ nodes, allowUnreachable: true });
  expect(JSON.stringify(data.findings)).not.toContain("can be freed");
  const read = async (path: string) => (await send("GET", `${path}?cluster=own`)).data;
  await expect.poll(() => read("cluster"), { timeout: 20_000 }).toMatchObject({ n: 3, voting: 1 });
  await expect.poll(async () => JSON.stringify((await read("causes")).causes), { timeout: 20_000 }).toMatch(/quorum/i);
});

test("a minority that is down is saved only on request", async () => {
  const down = `redis://127.0.0.1:${await freePort()}`;
  await expectRefusal({ nodes: `${a.url},${b.url},${down}` }, /refused/);
  await connect({ nodes: `${a.url},${b.url},${down}`, allowUnreachable: true });
  expect((await send("GET", "cluster?cluster=own")).data).toMatchObject({ n: 3, embedded: false });
  // An embedded node on that port would vote in place of the stopped master.
  const port = Number(new URL(down).port);
  givePortBack(port);
  const next = await takePort(port);
  givePortBack(next);
  expect(next).toBeGreaterThan(port);
});

test("a master behind Sentinel is found", async () => {
  const sentinels = new TestSentinels();
  onTestFinished(() => sentinels.stop());
  const [first] = await sentinels.start("locks", [b]);
  await expectRefusal({ nodes: `127.0.0.1:${first?.port}` }, /This is a Sentinel/);
  expect((await connect({ nodes: `sentinel://127.0.0.1:${first?.port}/locks`, ...LOGIN })).data.outcome).toBe("passed");
});

test("Sentinels with their own password are told from a missing majority, and the advice works", async () => {
  const sentinels = new TestSentinels();
  onTestFinished(() => sentinels.stop());
  const [first] = await sentinels.start("locks", [b]);
  await first?.client.call("ACL", "SETUSER", "default", `>${SECRET}`);
  const nodes = `sentinel://127.0.0.1:${first?.port}/locks`;
  for (const query of ["", "?sentinel_password=wrong"])
    await expectRefusal({ nodes: nodes + query, ...LOGIN }, /NOAUTH.*add \?sentinel_password=PASSWORD/);
  await expectRefusal({ nodes: `${nodes}?sentinel_password_file=secret` }, /Use \?sentinel_password=PASSWORD/);
  await expectRefusal({ nodes: `${nodes}-2?sentinel_password=${SECRET}` }, /No majority/);
  const { data } = await connect({ nodes: `${nodes}?sentinel_password=${SECRET}&sentinel_user=default`, ...LOGIN });
  expect(data.outcome).toBe("passed");
});

test("a password is in one private file, survives an edit, and never reaches a changed address", async () => {
  const { nodes, settings } = (await connect({ ...LOGIN, keyPatterns: `lock:* "it's *"` })).data.connection;
  const files = readdirSync(dataDir).filter((name) => statSync(join(dataDir, name)).isFile());
  expect(files.filter((name) => readDatabaseFile(join(dataDir, name)).includes(SECRET))).toEqual(["connections.json"]);
  expect(statSync(file).mode & 0o777).toBe(0o600);
  writeFileSync(join(dataDir, ".env"), settings.join("\n"));
  expect(readSettings(dataDir, {}).config).toMatchObject({
    nodes: [a.url.replace("//", "//app:PASSWORD@")],
    keyPatterns: ["lock:*", "it's *"],
  });

  await connect({ nodes, readOnly: true });
  await expect
    .poll(async () => (await send("GET", "cluster?cluster=own")).data)
    .toMatchObject({ up: 1, readOnly: true });
  // The other server would accept the same password.
  expect((await connect({ nodes: nodes.replace(a.port, b.port) })).error.message).toMatch(/password is wrong/);
  expect((await send("GET", "connections")).data.connections).toMatchObject([{ nodes, hasPassword: true }]);
  expect(JSON.stringify(await send("GET", "audit?cluster=main"))).toContain("connection.saved");
});

test("an edit is in the connection's own audit log", async () => {
  await connect({ id: "edited" });
  await connect({ id: "edited", readOnly: true });
  const list = async (cluster: string) => (await send("GET", `audit?cluster=${cluster}&resource=edited`)).data.entries;
  const saved = (readOnly: boolean) => ["saved", null].map((outcome) => ({ outcome, details: { readOnly } }));
  expect(await list("edited")).toMatchObject(saved(true));
  expect(await list("main")).toMatchObject(saved(false));
});

test("Identify holders is switched for a read-only connection without its password, and audited", async () => {
  const { nodes } = (await connect({ ...LOGIN, readOnly: true })).data.connection;
  const readState = async (): Promise<string | undefined> =>
    (await send("GET", "cluster?cluster=own")).data.nodes[0]?.identification?.state;
  await expect.poll(readState).toBe("off");
  await connect({ nodes, readOnly: true, identifyHolders: true });
  await expect.poll(readState, { timeout: 10_000 }).toBe("on");
  expect(JSON.stringify(await send("GET", "audit?cluster=own"))).toContain('"identifyHolders":true');
  await connect({ nodes, readOnly: true, identifyHolders: false });
  await expect.poll(readState).toBe("off");
  await expect.poll(() => a.client.client("LIST")).not.toMatch(/flags=\w*O/);
});

test("an edit replaces the user together with the password", async () => {
  await a.client.call("ACL", "SETUSER", "new", "on", ">pw2", "~*", "&*", "+@all");
  const { nodes } = (await connect(LOGIN)).data.connection;
  await connect({ nodes, username: "new", password: "pw2" });
  expect(pem(file)).toContain("//new:pw2@");
});

test("a kept-alive lock survives harmless edits, and is named before an edit releases it", async () => {
  onTestFinished(async () => void (await a.client.flushall()));
  const save = (fields: object) => connect({ id: "keeping", ...fields });
  await save(LOGIN);
  // The lock is extended when a third of its TTL is left, so a stall of a few seconds does not lose it.
  const ttlMs = 15_000;
  const body = { resources: ["kept"], ttlMs, keepAlive: true };
  const { token } = (await send("POST", "locks?cluster=keeping", body)).data.lock;
  for (const edit of [LOGIN, { ...LOGIN, keyPatterns: "k*" }, { nodes: `${a.url}#renamed`, password: "" }])
    expect((await save({ ...edit, mayRelease: [] })).data.outcome).toBe("passed");
  const expiresAt = Date.now() + ttlMs;
  await expect.poll(async () => Date.now() + (await a.client.pttl("kept"))).toBeGreaterThan(expiresAt + 1100);
  for (const edit of [{ readOnly: true }, { nodes: b.url }])
    expect((await save({ ...edit, mayRelease: [] })).error.details.releases).toEqual(["kept"]);
  expect((await send("GET", "connections")).data.connections[0].keptAlive).toEqual(["kept"]);
  expect(await a.client.get("kept")).toBe(token);
  expect((await save({ nodes: b.url })).data.releases).toEqual(["kept"]);
  expect(await a.client.exists("kept")).toBe(0);
  await expect.poll(() => a.client.client("LIST")).not.toContain("user=app");
});

test("a node that turns out not to be Redis is not quoted, and its alert resolves with the removal", async () => {
  const port = await freePort();
  const form = { id: "alerting", nodes: `${a.url},${b.url},redis://127.0.0.1:${port}`, allowUnreachable: true };
  await connect(form);
  const peer = createServer((socket) =>
    socket
      .on("error", () => {})
      .resume()
      .end(`SSH-2.0-${SECRET}\r\n`),
  );
  await once(peer.listen(port, "127.0.0.1"), "listening");
  onTestFinished(() => void peer.close());
  const wait = { timeout: 20_000 };
  await expect
    .poll(async () => JSON.stringify(await send("GET", "cluster?cluster=alerting")), wait)
    .toContain("not a Redis server");
  const listMessages = () => receiver.received.filter(({ cluster }) => cluster === form.id);
  await expect.poll(listMessages, wait).toHaveLength(1);
  await send("DELETE", "connections/alerting");
  await expect
    .poll(listMessages, wait)
    .toMatchObject([{ event: "began" }, { event: "ended", text: expect.stringContaining("was removed") }]);
  for (const { link } of listMessages()) expect(link).toContain("cluster=alerting");
});

test("the audit log has a connection's addresses only for those who may use it", async () => {
  await connect({});
  const [entry] = (await send("GET", "audit?cluster=main&action=connection.saved")).data.entries;
  expect(auditEntryFor({ clusters: ["main"] }, entry, EVERY_KEY).details).toEqual({});
  expect(auditEntryFor({ clusters: ["main", "own"] }, entry, EVERY_KEY).details).toMatchObject({ addresses: [a.url] });
});

test("a pasted client certificate connects, and is deleted with its connection", async () => {
  const { cert, key } = ca.issue("client");
  await connect({ nodes: tlsUrl, tlsCa: pem(ca.cert), tlsCert: pem(cert), tlsKey: pem(key) });
  expect((await connect({ nodes: tlsUrl })).data.outcome).toBe("passed");
  await expect.poll(async () => (await send("GET", "cluster?cluster=own")).data.up).toBe(1);
  await send("DELETE", "connections/own");
  expect(readdirSync(join(dataDir, "connections-tls"))).toEqual([]);
});

test("requests without a cluster are refused, and faults cannot leave the embedded nodes", async () => {
  await connect({ nodes: `${a.url}#a` });
  const body = { resources: ["demo"], ttlMs: 30_000 };
  for (const answer of [await send("POST", "locks", body), await send("GET", "locks/demo")])
    expect(answer.error.message).toContain("several clusters: main, own");
  expect((await send("POST", "locks?cluster=main", body)).data.outcome).toBe("acquired");
  expect((await send("POST", "demonstration?cluster=own", { running: true })).error.code).toBe("not_embedded");
  expect((await send("POST", "cluster/nodes/a/faults?cluster=own", { fault: "stop" })).error.code).toBe("not_embedded");
  expect((await send("POST", "locks?cluster=", { resources: ["x"], ttlMs: 1000 })).error.message).toMatch(/main, own/);
  expect(await a.client.dbsize()).toBe(0);
  expect((await send("GET", "audit?cluster=own&action=lock")).data.entries).toEqual([]);
  expect(await (await metrics(new Request("http://127.0.0.1/metrics"))).text()).toMatch(
    /^redlock_quorum_reachable 1\nredlock_quorum_reachable\{cluster="own"\}/m,
  );
});

test("a command that reads must name its cluster", async () => {
  const commands = await makeCommandLine();
  onTestFinished(() => commands.remove());
  await connect(LOGIN);
  for (const name of ["why", "show", "list", "holds"]) {
    const answer = await commands.run([name, "lock:elsewhere"], { REDLOCK_NODES: "", REDLOCK_DATA_DIR: dataDir });
    expect(answer).toEqual({ code: 2, out: "", err: expect.stringContaining("Available: main, own.") });
  }
});

test("a command that locks must name its cluster", async () => {
  const commands = await makeCommandLine();
  onTestFinished(() => commands.remove());
  await connect(LOGIN);
  const acquire = (...more: string[]) =>
    commands.run(["acquire", "cli", "--ttl", "30s", ...more], { REDLOCK_NODES: "", REDLOCK_DATA_DIR: dataDir });
  expect((await acquire()).err).toContain("Available: main, own");
  expect((await acquire("--cluster", "main")).code).toBe(0);
  expect(await a.client.exists("cli")).toBe(0);
  expect((await acquire("--cluster", "own")).code).toBe(0);
  expect(await a.client.del("cli")).toBe(1);
  for (const id of ["main", "own"])
    expect((await send("GET", `audit?cluster=${id}&resource=cli`)).data.entries).toHaveLength(2);
});

test("removing a connection closes its sockets and streams, and keeps its records", async () => {
  await connect(LOGIN);
  await send("POST", "rules?cluster=own", { pattern: "job:*", kind: "locks" });
  const stream = (await callApi("events?cluster=own")).text();
  await send("DELETE", "connections/own");
  await stream;
  await expect.poll(() => a.client.client("LIST")).not.toContain("user=app");
  expect(pem(file)).not.toContain(SECRET);
  await connect({});
  expect((await send("GET", "rules?cluster=own")).data.rules).toMatchObject([{ pattern: "job:*" }]);
  expect((await send("GET", "rules?cluster=main")).data.rules).toEqual([]);
});

test("the number of connections is bounded, and a damaged file is not overwritten", async () => {
  for (let index = 0; index < 10; index += 1) await connect({ id: `c${index}` });
  expect((await connect({})).error.message).toContain("10 connections");
  const text = pem(file);
  writeFileSync(file, SECRET);
  expect((await connect({})).error.message).toContain("damaged");
  expect(pem(file)).toBe(SECRET);
  writeFileSync(file, text);
});

test("another site cannot connect", async () => {
  const { error } = await send("POST", "connections", { id: "own", nodes: a.url }, { origin: "https://other.example" });
  expect(error.code).toBe("cross_origin");
});

test.each<[Record<string, string>, Partial<Person>, RegExp]>([
  [{ REDLOCK_NODES: "redis://a" }, {}, /settings/],
  [{ REDLOCK_CLUSTERS: '[{"id":"a","nodes":["redis://a"]}]' }, {}, /settings/],
  [{ REDLOCK_READ_ONLY: "1" }, {}, /read-only/],
  [{}, { role: "operator" }, /admin/],
  [{}, { patterns: ["*"] }, /admin/],
  [{}, { clusters: ["main"] }, /admin/],
  [{ HOST: "0.0.0.0", REDLOCK_ALLOW_INSECURE: "1" }, {}, /login/],
  [{ REDLOCK_PUBLIC_URL: "https://locks.example", REDLOCK_ALLOW_INSECURE: "1" }, {}, /login/],
  [{ REDLOCK_ALLOWED_HOSTS: "locks.example", REDLOCK_ALLOW_INSECURE: "1" }, {}, /login/],
  [{ REDLOCK_ALLOWED_HOSTS: "locks.example" }, {}, /^allowed$/],
  [{ HOST: "0.0.0.0", REDLOCK_TOKENS: "[]" }, {}, /^allowed$/],
])("the form with %j for %j: %s", (env, limits, reason) => {
  const connections = new Connections(readEnvironment(env).config, [], async () => {});
  expect(
    connections.findRefusal({ name: "ann", role: "admin", patterns: null, clusters: null, ...limits }) ?? "allowed",
  ).toMatch(reason);
});
