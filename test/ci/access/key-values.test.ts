// Who may read a key's value, and where it must never appear.

import { createHash } from "node:crypto";
import { once } from "node:events";
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from "vitest";
import { ENDPOINTS } from "@/lib/api/actions";
import { readConnectionForm } from "@/lib/config";
import { connectionBodySchema, STREAM_TOPICS } from "@/lib/contract";
import { fingerprintOf } from "@/lib/engine/redis";
import { getCluster, metrics } from "@/lib/server";
import { callApi } from "../../support/console/api";
import { startConsoleForTest } from "../../support/console/api-console";
import { type CommandLine, makeCommandLine } from "../../support/console/command-line";
import { readEvents } from "../../support/console/event-reader";
import { readDatabaseFile } from "../../support/console/read-database-file";
import { recordIn } from "../../support/console/record";
import { settled } from "../../support/console/settled";
import { Authority } from "../../support/servers/certificates";
import { startRedisServers, type TestServer } from "../../support/servers/redis-server";
import { until } from "../../support/until";

const PLANTED = "qzxplantedqzx";
const SESSION = "sess_qzxnameqzx";
const KEYS = ["lock:report", SESSION, "lock:readers", "lock:permits", "lock:queue"];
const sha256 = (text: string): string => createHash("sha256").update(text).digest("hex");
const GRANTS = [
  { name: "viewer", role: "viewer" },
  { name: "operator", role: "operator" },
  { name: "admin", role: "admin" },
  { name: "admin of locks", role: "admin", patterns: ["lock:*"] },
  { name: "admin elsewhere", role: "admin", clusters: ["elsewhere"] },
];
const tokenOf = (name: string): string => sha256(name);
const as = (name: string) => ({ authorization: `Bearer ${tokenOf(name)}` });
const REDLOCK_TOKENS = JSON.stringify(GRANTS.map((grant) => ({ ...grant, sha256: sha256(tokenOf(grant.name)) })));

let cli: CommandLine;
let server: TestServer;
beforeAll(async () => {
  cli = await makeCommandLine();
  server = cli.servers[0] as TestServer;
  await server.client
    .multi()
    .set("lock:report", PLANTED, "EX", 3600)
    .hset(SESSION, "pid", PLANTED, "lock", 1)
    .sadd("lock:readers", PLANTED)
    .zadd("lock:permits", 1, PLANTED)
    .rpush("lock:queue", PLANTED)
    .exec();
}, 300_000);
afterAll(() => cli.remove());

const start = (settings: Record<string, string | undefined> = {}) =>
  startConsoleForTest((env) => {
    const all = { REDLOCK_NODES: server.url, REDLOCK_SHOW_VALUES: "1", REDLOCK_TOKENS, ...settings };
    for (const [name, value] of Object.entries(all)) if (value !== undefined) env[name] = value;
  });

async function ask(name: string, key: string, query = "") {
  const response = await callApi(`locks/${key}/value${query}`, { method: "POST", headers: as(name) });
  return { status: response.status, text: await response.text(), cache: response.headers.get("cache-control") };
}
const SHOWN = { status: 200, text: expect.stringContaining(PLANTED), cache: "no-store" };
const refused = (text: string) => ({ status: 403, text: expect.stringContaining(text) });

test("a planted value appears in no log, database, stream or answer but the one that asked for it", async () => {
  const logged = vi.spyOn(process.stderr, "write").mockReturnValue(true);
  onTestFinished(() => logged.mockRestore());
  const dataDir = await start({ REDLOCK_LOG_LEVEL: "debug", REDLOCK_IDENTIFY_HOLDERS: "1" });
  await settled();
  const headers = as("admin");
  let reading: Promise<unknown[]> | undefined;
  const events = await readEvents(
    `events?limit=50&watch=${KEYS}&with=${STREAM_TOPICS}`,
    ({ name, data }) => {
      if (name === "snapshot")
        reading ??= Promise.all(KEYS.map((key) => ask("admin", key))).finally(() =>
          server.client.set("lock:last", sha256("last").slice(0, 32), "EX", 3600),
        );
      return name !== "snapshot" && JSON.stringify(data).includes("lock:last");
    },
    headers,
  );
  expect(await reading).toEqual(KEYS.map(() => SHOWN));
  await settled();

  const places: Record<string, string> = {
    stream: JSON.stringify(events),
    metrics: await (await metrics(new Request("http://localhost/metrics", { headers }))).text(),
  };
  const queries: Record<string, string> = {
    "/keys": "?contains=lock",
    "/rules/preview": "?pattern=*&kind=locks",
    "/history/moment": `?at=${Date.now()}`,
  };
  for (const { path } of ENDPOINTS.filter(({ method }) => method === "GET"))
    for (const url of new Set(KEYS.map((key) => path.replace(/\{\w+\}/, key) + (queries[path] ?? ""))))
      places[url] = await (await callApi(url.slice(1), { headers })).text();
  for (const file of readdirSync(dataDir, { recursive: true, withFileTypes: true }).filter((each) => each.isFile()))
    places[file.name] = readDatabaseFile(join(file.parentPath, file.name));
  places.log = logged.mock.calls.join();

  expect(places["/audit"]).toContain("lock.value_read");
  expect(Object.keys(places)).toContain("console.db");
  expect(Object.keys(places).filter((place) => places[place]?.includes(PLANTED))).toEqual([]);
});

const post = (name: string, path: string, body: object = {}) =>
  callApi(path, { method: "POST", body, headers: as(name) });

test("only an admin removes or restores a key that a rule calls no lock, and its value reaches nothing but Redis", async () => {
  const logged = vi.spyOn(process.stderr, "write").mockReturnValue(true);
  onTestFinished(() => logged.mockRestore());
  const key = "user:7:device";
  await server.client.set(key, PLANTED, "EX", 3600);
  const dataDir = await start({ REDLOCK_LOG_LEVEL: "debug" });
  await post("admin", "rules", { pattern: "user:*:device", kind: "not_locks" });
  await settled();
  const places: Record<string, string> = {};
  const send = async (name: string, verb: string, body: object): Promise<number> => {
    const response = await post(name, `locks/${key}/${verb}`, body);
    places[`${name} ${verb} ${Object.keys(body)}`] = await response.text();
    return response.status;
  };
  const body = { fingerprint: fingerprintOf(PLANTED), expiry: "any", reason: "a mistake" };
  expect([
    await send("admin", "force-expire", { ...body, dryRun: true }),
    await send("operator", "force-expire", { ...body, isLock: true }),
    await send("admin", "force-expire", body),
    await send("admin", "force-expire", { ...body, isLock: true }),
    await send("operator", "undo", {}),
    await server.client.exists(key),
  ]).toEqual([200, 403, 409, 200, 403, 0]);

  const headers = as("admin");
  for (const { path } of ENDPOINTS.filter(({ method }) => method === "GET"))
    places[path] = await (await callApi(path.replace(/\{\w+\}/, key).slice(1), { headers })).text();
  expect(places["/locks/{id}"]).toContain('"undo"');
  expect([await send("admin", "undo", {}), await server.client.get(key)]).toEqual([200, PLANTED]);
  const backup = await cli.run(["backup", join(dataDir, "copy.db")], { REDLOCK_DATA_DIR: dataDir });
  expect(backup.code, backup.err).toBe(0);
  for (const file of readdirSync(dataDir, { recursive: true, withFileTypes: true }).filter((each) => each.isFile()))
    places[file.name] = readDatabaseFile(join(file.parentPath, file.name));
  places.log = logged.mock.calls.join();
  expect(places["copy.db"]).toContain("lock.restored");
  const forms = [PLANTED, btoa(PLANTED), Buffer.from(PLANTED).toString("hex"), Buffer.from(PLANTED).join()];
  expect(Object.keys(places).filter((place) => forms.some((form) => places[place]?.includes(form)))).toEqual([]);
});

test("no answer or stream gives the holder ID of a hidden key to those who may not see the key", async () => {
  const codes = {
    "otp:traced": "483920",
    "code:refused": "120934",
    "otp:removed": "k7-771204",
    "sess:bulk": "k7-90311",
  };
  for (const [key, code] of Object.entries(codes)) await server.client.set(key, code, "EX", 3600);
  await server.client.set("orders:1", sha256("order").slice(0, 32), "EX", 3600);
  const dataDir = await start();
  await settled();
  const toItem = async (resource: string) => ({
    resource,
    fingerprint: fingerprintOf((await server.client.get(resource)) ?? ""),
  });
  const [bulk, order] = [await toItem("sess:bulk"), await toItem("orders:1")];
  const accepted = { expiry: "any", isLock: true };
  const act = async (): Promise<void> => {
    expect((await post("admin", "locks/otp:traced/trace", { durationMs: 1000 })).status).toBe(200);
    for (const key of ["code:refused", "otp:removed"])
      await post("admin", `locks/${key}/force-expire`, {
        fingerprint: (await toItem(key)).fingerprint,
        ...accepted,
        reason: "test",
      });
    const items = [order, bulk].map((item) => ({ ...item, ...accepted }));
    await post("admin", "locks/bulk/force-expire", { items, statuses: "any", reason: "last" });
  };
  let acting: Promise<void> | undefined;
  const events = await readEvents(
    "events",
    ({ name, data }) => {
      acting ??= act();
      return name === "action" && data.reason === "last";
    },
    as("viewer"),
  );
  await acting;
  await settled();

  const holderIds = Object.values(codes).map((code) => fingerprintOf(code));
  const findIds = (text: string): string[] => holderIds.filter((id) => text.includes(id));
  const read = async (name: string, url: string) => (await callApi(url, { headers: as(name) })).text();
  expect(findIds(JSON.stringify(events))).toEqual([]);
  for (const name of ["viewer", "admin of locks"]) {
    for (const { path } of ENDPOINTS.filter(({ method }) => method === "GET"))
      for (const url of new Set(Object.keys(codes).map((key) => path.replace(/\{\w+\}/, key))))
        expect(findIds(await read(name, url.slice(1))), `${name}: ${url}`).toEqual([]);
    expect(await read(name, "audit")).toContain(order.fingerprint);
  }
  expect(findIds(await read("operator", "audit"))).toEqual(holderIds.slice(1));
  expect(findIds(JSON.stringify(await recordIn(dataDir)))).toEqual(holderIds);
});

test("the log has no key's name after a refused request to any endpoint", async () => {
  const logged = vi.spyOn(process.stderr, "write").mockReturnValue(true);
  onTestFinished(() => logged.mockRestore());
  const [fingerprint, reason, token] = [fingerprintOf(PLANTED), "test", "a".repeat(40)];
  const bodies = [
    {},
    { fingerprint, reason },
    { token },
    { token, ttlMs: 1000 },
    { text: "a note" },
    { items: [{ resource: SESSION, fingerprint }], reason },
    { resources: [SESSION], ttlMs: 1000 },
    { pattern: SESSION, kind: "locks" },
    { resource: SESSION, until: Date.now() + 60_000 },
  ];
  const withName = /^\/(locks|rules$|alerts\/mutes$)/;
  for (const name of ["viewer", "admin of locks", "admin elsewhere"]) {
    // A new console for each, since the log of refusals is limited.
    await start({ REDLOCK_LOG_LEVEL: "debug" });
    for (const { method, path } of ENDPOINTS.filter(({ path }) => withName.test(path)))
      for (const body of method === "POST" ? bodies : [undefined])
        await callApi(path.replace("{id}", SESSION).replace("{note}", "1").slice(1), {
          method,
          body,
          headers: as(name),
        });
  }
  const log = logged.mock.calls.join();
  expect(log).not.toContain(SESSION);
  expect(log).toContain(`change this lock: sha256:${sha256(SESSION)}`);
  expect(log).toContain(`/locks/sha256:${sha256(SESSION)}/holds`);
});

test("a trace has letters for what a script writes to another database, also in a branch that does not run", async () => {
  await start();
  const script = `if redis.call("set", KEYS[1], ARGV[1], "NX") then redis.call("select", 1); redis.call("set", ARGV[2], ARGV[3]) end`;
  const tracing = post("admin of locks", "locks/lock:script/trace", { durationMs: 1000, showValues: true });
  await until(async () => /flags=O/.test(String(await server.client.client("LIST"))), "the trace");
  for (const holder of ["worker-1", "refused-2"])
    await server.client.eval(script, 1, "lock:script", holder, SESSION, PLANTED);
  const text = await (await tracing).text();
  expect(JSON.parse(text).data.commands).toMatchObject([{ effect: "acquired" }, { effect: "refused" }]);
  expect(text).toContain("refused-2");
  for (const secret of [SESSION, PLANTED]) expect(text).not.toContain(secret);
});

test("the audit log names who asked, and hashes a name that viewers may not see", async () => {
  const dataDir = await start();
  await settled();
  for (const key of ["lock:report", SESSION]) await ask("admin", key);
  expect((await recordIn(dataDir)).filter(({ phase }) => phase === "outcome")).toMatchObject(
    [`sha256:${sha256(SESSION)}`, "lock:report"].map((target) => ({ target, actor: "admin (admin, token)" })),
  );
  for (const path of ["audit", "history"])
    expect(await (await callApi(path, { headers: as("viewer") })).text()).not.toContain(SESSION);
});

test("the log has a hash of the name whose value was refused, or could not be read", async () => {
  const logged = vi.spyOn(process.stderr, "write").mockReturnValue(true);
  onTestFinished(() => logged.mockRestore());
  await start({ REDLOCK_LOG_LEVEL: "debug", REDLOCK_LOG_FORMAT: "json" });
  const encoded = `~${Buffer.from(SESSION).toString("base64url")}`;
  await ask("viewer", SESSION);
  await ask("admin of locks", encoded);
  vi.spyOn((await getCluster()).audit, "append").mockRejectedValue(new Error("The disk is full."));
  await ask("admin", SESSION);
  const log = logged.mock.calls.join();
  expect(log.match(/(?<="path":")\/api[^"]*/g)).toEqual(Array(3).fill(`/api/v1/locks/sha256:${sha256(SESSION)}/value`));
  for (const secret of [SESSION, encoded]) expect(log).not.toContain(secret);
});

test("only an admin may ask, within their patterns, also on a read-only console", async () => {
  await start({ REDLOCK_READ_ONLY: "1" });
  for (const name of ["viewer", "operator"])
    expect(await ask(name, "lock:report")).toMatchObject(refused("admin role"));
  expect(await ask("nobody", "lock:report")).toMatchObject({ status: 401 });
  expect(await ask("admin elsewhere", "lock:report")).toMatchObject(refused("cluster main"));
  const headers = { ...as("admin"), origin: "https://evil.example" };
  expect((await callApi("locks/lock:report/value", { method: "POST", headers })).status).toBe(403);
  expect(await ask("admin of locks", SESSION)).toMatchObject(refused("limited to lock:*"));
  expect(await ask("admin of locks", "lock:report")).toEqual(SHOWN);
  expect(await ask("admin", SESSION)).toEqual(SHOWN);
});

test("the cluster's patterns limit every admin", async () => {
  await start({ REDLOCK_KEY_PATTERNS: "lock:*" });
  expect(await ask("admin", SESSION)).toMatchObject(refused("key patterns"));
  expect(await ask("admin", "lock:report")).toEqual(SHOWN);
});

test("without the audit log, a console refuses", async () => {
  await start();
  vi.spyOn((await getCluster()).audit, "append").mockRejectedValue(new Error("The disk is full."));
  expect(await ask("admin", "lock:report")).toMatchObject({ status: 503, text: expect.not.stringContaining(PLANTED) });
});

test("the embedded nodes show values, but not the engine's tokens", async () => {
  await start({ REDLOCK_NODES: undefined, REDLOCK_SHOW_VALUES: undefined });
  const body = { resources: ["own"], ttlMs: 60_000, waitMs: 20_000 };
  const { lock } = (await (await callApi("locks", { method: "POST", body, headers: as("admin") })).json()).data;
  const { text } = await ask("admin", "own");
  expect(text).toContain(`<token ${lock.fingerprint}>`);
  expect(text).not.toContain(lock.token);
});

test("a saved connection needs its password to show values, and nothing to stop", async () => {
  const { servers, stop } = await startRedisServers(1);
  onTestFinished(stop);
  const own = servers[0] as TestServer;
  await own.client.set("lock:report", PLANTED);
  await own.client.call("ACL", "SETUSER", "app", "on", ">secret", "~*", "&*", "+@all");
  const dataDir = await start({ REDLOCK_NODES: undefined });
  const save = async (fields: object) => {
    const body = { id: "own", nodes: `redis://app@127.0.0.1:${own.port}`, ...fields };
    return (await callApi("connections", { method: "POST", body, headers: as("admin") })).status;
  };
  const askOwn = () => ask("admin", "lock:report", "?cluster=own");

  expect(await save({ password: "secret" })).toBe(200);
  expect(await save({ showValues: true })).toBe(400);
  expect(await save({ showValues: true, password: "a guess" })).toBe(422);
  expect(await askOwn()).toMatchObject(refused("is off"));
  expect(await save({ showValues: true, password: "secret" })).toBe(200);
  expect(await askOwn()).toEqual(SHOWN);
  expect(await save({ showValues: true, id: "copy", credentialsFrom: "own" })).toBe(400);

  // As another console with the same data folder would turn it off.
  const file = join(dataDir, "connections.json");
  const saved = readFileSync(file, "utf8");
  writeFileSync(file, saved.replace(/("showValues":\s*)true/, "$1false"));
  expect(await askOwn()).toMatchObject(refused("is off"));
  writeFileSync(file, saved);

  await own.kill();
  expect(await save({ showValues: false })).toBe(200);
  expect(await askOwn()).toMatchObject(refused("is off"));
});

test("a saved client key does not turn it on either", () => {
  const ca = new Authority();
  onTestFinished(() => ca.remove());
  const { cert, key } = ca.issue("client");
  const [tlsCert, tlsKey] = [cert, key].map((path) => readFileSync(path, "utf8"));
  const toForm = (fields: object) => connectionBodySchema.parse({ id: "own", nodes: "rediss://a", ...fields });
  const saved = readConnectionForm(toForm({ tlsCert, tlsKey }));
  expect(() => readConnectionForm(toForm({ showValues: true, password: "any" }), saved)).toThrow("client key again");
  expect(readConnectionForm(toForm({ showValues: true, tlsKey }), saved).showValues).toBe(true);
});

test("a direct command shows a value while the database is damaged", async () => {
  const REDLOCK_DATA_DIR = join(cli.folder, "damaged");
  mkdirSync(REDLOCK_DATA_DIR);
  writeFileSync(join(REDLOCK_DATA_DIR, "console.db"), "not a database".repeat(100));
  const finished = await cli.run(["show", "lock:report", "--value"], { REDLOCK_NODES: server.url, REDLOCK_DATA_DIR });
  expect(finished).toMatchObject({ code: 0, out: expect.stringContaining(PLANTED) });
});

test("show --value needs no setting when it connects directly, and is recorded", async () => {
  const env = { REDLOCK_NODES: `${server.url}#a` };
  // A read is recorded only where a database exists.
  await cli.run(["rules", "add", "lock:escaped", "--yes"], env);
  await server.client.hset("lock:escaped", "pid", "web-1\x1b[2J");
  expect((await cli.run(["show", "lock:report"], env)).out).not.toContain(PLANTED);
  expect(await cli.run(["show", "lock:escaped", "--value"], env)).toMatchObject({
    code: 0,
    out: expect.stringContaining("Value on a (hash):\n  pid: web-1\\x1b[2J\n"),
  });
  expect((await recordIn(cli.dataDir))[0]).toMatchObject({ action: "lock.value_read", outcome: "read" });
  const operator = { ...env, REDLOCK_TOKENS, REDLOCK_TOKEN: tokenOf("operator") };
  expect(await cli.run(["show", "lock:report", "--value"], operator)).toMatchObject({ code: 2, out: "" });
});

/** Serves the current console over HTTP, and returns its URL. */
async function serveConsole(): Promise<string> {
  const http = createServer(async ({ url = "", method, headers: { authorization = "" } }, reply) => {
    const response = await callApi(url.replace("/api/v1/", ""), { method, headers: { authorization } });
    reply.writeHead(response.status, { "content-type": "application/json" }).end(await response.text());
  }).listen(0, "127.0.0.1");
  onTestFinished(() => void http.close());
  await once(http, "listening");
  return `http://127.0.0.1:${(http.address() as AddressInfo).port}`;
}

test("show --value through a console prints the value, or exits with 2 and says how to allow it", async () => {
  const url = await serveConsole();
  const run = () =>
    cli.run(["show", "lock:report", "--value", "--json", "--url", url], {
      REDLOCK_NODES: undefined,
      REDLOCK_TOKEN: tokenOf("admin"),
    });
  await start({ REDLOCK_SHOW_VALUES: undefined });
  expect(await run()).toEqual({ code: 2, out: "", err: expect.stringContaining("REDLOCK_SHOW_VALUES=1") });
  await start();
  expect(JSON.parse((await run()).out).value.values).toMatchObject([{ lines: [{ text: PLANTED }] }]);
});

test.each([
  ["admin", {}, "show lock:report --value", true],
  ["admin", { REDLOCK_SHOW_VALUES: undefined }, "GET 'lock:report'", true],
  ["admin", { REDLOCK_READ_ONLY: "1" }, "show lock:report --value", false],
  ["operator", {}, "GET 'lock:report'", false],
])("why suggests only the commands that an %s can run with %o", async (role, settings, read, mayTrace) => {
  const url = await serveConsole();
  await start(settings);
  const why = async (name: string): Promise<string> => {
    const { out, err } = await cli.run(["why", name, "--exact", "--url", url], {
      REDLOCK_NODES: undefined,
      REDLOCK_TOKEN: tokenOf(role),
    });
    return out + err;
  };
  const held = await why("lock:report");
  expect(held).toContain(read);
  expect(held.includes("--value"), held).toBe(read.includes("--value"));
  expect(held).toContain("REDLOCK_READ_ONLY" in settings ? "You cannot run force-expire" : "force-expire lock:report");
  const free = await why("lock:absent");
  expect(free).toContain("Advice:");
  expect([free.includes("trace --url"), free.includes("rules add")], free).toEqual([mayTrace, mayTrace]);
});
