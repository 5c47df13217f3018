// Set TEST_SERVER to the path of another redis-server or valkey-server to try that one.

import { connect } from "node:net";
import { AbstractConnector, Redis } from "ioredis";
import { afterAll, describe, expect, onTestFinished, test, vi } from "vitest";
import { formatTraceCommands, resourceIdOf, type Trace, traceSchema } from "@/lib/contract";
import { callApi, dataOf, errorOf } from "../../support/console/api";
import { PATIENT_MS, startConsoleForFile, startConsoleForTest } from "../../support/console/api-console";
import { readEvents } from "../../support/console/event-reader";
import { cookieOf, PASSWORD } from "../../support/console/login-console";
import { readDatabaseFile } from "../../support/console/read-database-file";
import { recordIn } from "../../support/console/record";
import { quickHash } from "../../support/fakes/quick-hash";
import { CONNECTIONS, PLANTED, type Program, writePrograms } from "../../support/frameworks/hand-written-mistakes";
import { startRedisServers, type TestServer } from "../../support/servers/redis-server";
import { IS_SOAK } from "../../support/soak";
import { until } from "../../support/until";

const { servers, stop } = await startRedisServers(1, [], {}, process.env.TEST_SERVER);
const [{ url, client: admin }] = servers as [TestServer];
afterAll(stop);
const ENV = { REDLOCK_NODES: url, REDLOCK_NODE_TIMEOUT_MS: `${PATIENT_MS}` };
const dataDir = startConsoleForFile((env) => Object.assign(env, ENV));
const hasDelex = ((await admin.call("COMMAND", "INFO", "delex")) as unknown[])[0] !== null;
const SECRET = new RegExp(`${PLANTED.text}|${PLANTED.number}`, "i");

const pathOf = (key: string) => `locks/${resourceIdOf(key)}`;
const readStore = (dir: string) => ["db", "db-wal"].map((end) => readDatabaseFile(`${dir}/console.${end}`)).join();
const findTrace = async () =>
  /^id=(\d+) .*name=redlock-console .*flags=O.* obl=0 oll=0 /m.exec(String(await admin.client("LIST")))?.[1];

// Protected mode admits only 127.0.0.1. The server listens on that address alone.
await admin.config("SET", "protected-mode", "no");
const fromHost = (localAddress: string) => ({
  Connector: class extends AbstractConnector {
    constructor() {
      super(0);
    }
    async connect() {
      this.stream = connect({ host: "127.0.0.1", port: Number(new URL(url).port), localAddress });
      return this.stream;
    }
  },
});

/** Runs a program during a trace. `sent` has its commands on the key, according to a second MONITOR. */
async function play({ key, before = [], steps, isProxied }: Program, { isNamed = true, body = {}, headers = {} } = {}) {
  const toOptions = ([client = ""]: string) =>
    isProxied
      ? fromHost(`127.0.0.${11 + "abc".indexOf(client)}`)
      : isNamed
        ? { connectionName: `client-${client}` }
        : {};
  const clients = new Map(CONNECTIONS.map((who) => [who, new Redis(url, toOptions(who))]));
  onTestFinished(() => {
    for (const client of clients.values()) client.disconnect();
  });
  await Promise.all([admin.del(key), ...[...clients.values()].map((client) => client.ping())]);
  const send = async (all: Program["steps"]) => {
    for (const step of all) {
      if (step === "expiry") await until(async () => (await admin.keys(key)).length === 0, "the expiry");
      else
        await clients
          .get(step[0])
          ?.call(step[1], ...step.slice(2))
          .catch(String);
    }
  };
  await send(before);

  const addresses = [...clients.values()].map(({ stream }) => `${stream.localAddress}:${stream.localPort}`);
  const socket = connect(Number(new URL(url).port), "127.0.0.1");
  onTestFinished(() => void socket.destroy());
  let printed = "";
  socket.on("data", (chunk) => {
    printed += chunk;
  });
  socket.write("MONITOR\r\n");
  const response = callApi(`${pathOf(key)}/trace`, { method: "POST", headers, body: { durationMs: 30_000, ...body } });
  await until(async () => printed !== "" && (await findTrace()) !== undefined, "both traces to start");
  await send(steps);
  await (await callApi(pathOf(key), { headers })).text();
  await admin.echo("the end");
  await until(async () => {
    const id = printed.includes("the end") ? await findTrace() : undefined;
    return id !== undefined && Boolean(await admin.client("KILL", "ID", id));
  }, "both traces to receive all commands");
  const sent = [...printed.matchAll(/^\+\S+ \[0 (\S+)\] "(\w+)"(.*)/gm)]
    .filter(([, address = "", , rest]) => addresses.includes(address) && rest?.includes(`"${key}"`))
    .map(([, address, name]) => `${address} ${name?.toUpperCase()}`);
  return { trace: await dataOf(response, traceSchema), sent };
}

/** Each command must open the next row, or be counted in an earlier one. */
function expectSameCommands({ commands }: Trace, sent: readonly string[]): void {
  const rows = commands.map(({ address, command, count }) => ({ text: `${address} ${command}`, left: count }));
  let opened = 0;
  for (const text of sent) {
    const row = rows.slice(0, opened).find((each) => each.text === text && each.left > 0) ?? rows[opened++];
    expect(row?.text).toBe(text);
    if (row) row.left -= 1;
  }
  expect(rows.filter(({ left }) => left !== 0)).toEqual([]);
}

describe.each(Array.from({ length: IS_SOAK ? 40 : 1 }, (_, index) => index + 1))("with seed %i", (seed) => {
  test.each(Object.entries(writePrograms(seed, hasDelex)))("%s", async (_, program) => {
    const { trace, sent } = await play(program);
    const text = formatTraceCommands(trace, trace.startedAt).join("\n");
    expect(sent.length).toBeGreaterThan(1);
    expectSameCommands(trace, sent);
    expect(trace.conclusions[0]?.kind, text).toBe(program.mistake);
    if (program.finding) {
      expect(trace.answer?.findings[0], text).toMatchObject(program.finding);
      expect(trace.joined?.summary).toContain("Whether holds overlapped is unknown");
    }
    expect(new Set(trace.commands.flatMap(({ conclusion }) => conclusion ?? [])), text).toEqual(
      new Set(trace.conclusions.map(({ kind }) => kind)),
    );
    if (program.mistake) expect(JSON.stringify([trace.conclusions, trace.answer])).not.toContain("raise its TTL");
    if (program.mistake === "mismatched_release")
      expect(trace.clients.find(({ name }) => name === "client-a")?.role).not.toBe("waiter");
    const { data } = await (await callApi(pathOf(program.key))).json();
    expect(data.trace.commands).toEqual(trace.commands);
    expect(
      JSON.stringify([trace, data])
        .split(",")
        .filter((part) => SECRET.test(part)),
    ).toEqual([]);
    expect(SECRET.test(readStore(dataDir))).toBe(false);
  });
});

test.each(["a check, then a write without NX", "two workers that delete each other's holds"])(
  "on one host, without names and with one value, %s gets one finding about pools",
  async (name) => {
    const program = writePrograms(1, false)[name] as Program;
    // Random tokens would tell the holds apart.
    const steps = JSON.parse(JSON.stringify(program.steps).replace(/[\da-f]{12}qzxsecret[\da-f]{12}/g, PLANTED.text));
    const { trace } = await play({ ...program, steps }, { isNamed: false });
    expect(trace.answer?.findings.filter(({ fix }) => fix.includes("pool would look the same"))).toHaveLength(1);
    expect(JSON.stringify(trace.conclusions)).not.toMatch(/unconditional_write|each other|TTL/);
  },
);

test("only the person who started a trace reads its rows while it runs, as letters, and can stop it", async () => {
  const users = [
    { name: "admin", role: "admin" },
    { name: "other", role: "admin" },
    { name: "viewer", role: "viewer" },
  ].map((user) => ({ ...user, password: quickHash(PASSWORD) }));
  await startConsoleForTest((env) =>
    Object.assign(env, ENV, { REDLOCK_SHOW_VALUES: "1", REDLOCK_USERS: JSON.stringify(users) }),
  );
  const [headers, other, viewer] = [await cookieOf("admin"), await cookieOf("other"), await cookieOf("viewer")];
  const ask = async (method: string, as: typeof headers) =>
    (await callApi("trace/running", { method, headers: as })).json();
  const start = async (key: string) => {
    const body = { durationMs: 30_000, showValues: true };
    const response = callApi(`${pathOf(key)}/trace`, { method: "POST", headers, body });
    await until(async () => (await findTrace()) !== undefined, "the trace to start");
    return { response };
  };

  const { response } = await start("lock:live");
  await admin.set("lock:live", PLANTED.text, "EX", 60, "NX");
  await until(async () => (await ask("GET", headers)).data.trace.commands.length > 0, "the first row");
  const { trace: running } = (await ask("GET", headers)).data;
  expect(JSON.stringify(running)).not.toMatch(SECRET);
  expect([await ask("GET", other), await ask("DELETE", other), await ask("GET", viewer)]).toMatchObject([
    { data: { trace: null } },
    { data: { isStopped: false } },
    { error: { code: "forbidden" } },
  ]);
  await ask("DELETE", headers);
  const trace = await dataOf(response, traceSchema);
  const { joined, answer, ...listed } = running;
  expect(answer.summary).toBe("127.0.0.1 had the lock.");
  expect(trace).toMatchObject({ ...listed, endedBy: "cancelled" });
  // The table's times change during a trace: the hold goes on, and later lines correct the node's clock.
  const table = { clients: [{ rows: [{ label: "1 attempt", quorums: 1, nodes: [{ ran: 1, done: 1 }] }] }] };
  expect([joined, trace.joined]).toMatchObject([table, table]);
  expect(JSON.stringify(trace)).toContain(PLANTED.text);
});

test("an empty trace names similar keys only to a person who may see them, and records none", async () => {
  const users = [
    { name: "admin", role: "admin", patterns: ["jobs:*"] },
    { name: "viewer", role: "viewer" },
  ].map((user) => ({ ...user, password: quickHash(PASSWORD) }));
  const ownDir = await startConsoleForTest((env) => Object.assign(env, ENV, { REDLOCK_USERS: JSON.stringify(users) }));
  const [headers, viewer] = [await cookieOf("admin"), await cookieOf("viewer")];
  const response = callApi(`${pathOf("jobs:7")}/trace`, { method: "POST", headers, body: { durationMs: 2000 } });
  await until(async () => (await findTrace()) !== undefined, "the trace to start");
  await admin.pipeline().get("jobs:7:hidden-name").get("session:jobs:7").publish("jobs:7:channel", "x").exec();
  expect((await dataOf(response, traceSchema)).otherTraffic).toEqual({
    commands: 2,
    similarKeys: ["jobs:7:hidden-name"],
    hasKey: false,
  });
  expect(await (await callApi(pathOf("jobs:7"), { headers: viewer })).text()).not.toContain("hidden-name");
  expect(readStore(ownDir)).not.toContain("hidden-name");
});

test("values are refused where they are off", async () => {
  const response = callApi("locks/job/trace", { method: "POST", body: { showValues: true } });
  expect(await errorOf(response)).toMatchObject({ code: "forbidden", message: expect.stringContaining("SHOW_VALUES") });
});

test("the key's own values are only in the answer that asked, and a viewer learns no client or hidden name", async () => {
  const written = [process.stdout, process.stderr].map((stream) => vi.spyOn(stream, "write").mockReturnValue(true));
  onTestFinished(() => void vi.restoreAllMocks());
  const users = ["viewer", "admin"].map((role) => ({ name: role, role, password: quickHash(PASSWORD) }));
  const ownDir = await startConsoleForTest((env) =>
    Object.assign(env, ENV, {
      REDLOCK_SHOW_VALUES: "1",
      REDLOCK_LOG_LEVEL: "info",
      REDLOCK_USERS: JSON.stringify(users),
    }),
  );
  const [headers, viewer] = [await cookieOf("admin"), await cookieOf("viewer")];
  const [own, engineToken] = [`${PLANTED.text}-own`, "ab12".repeat(10)];
  const write = "redis.call('set', KEYS[1], ARGV[1], 'EX', 60)";
  for (const key of ["lock:values", "session:hidden-name"]) {
    const steps: Program["steps"] = [
      ["a", "mset", "foreign-key", "foreign-1", key, `${own}\x1b\n`],
      ["a", "eval", write, "1", key, `${own}${"y".repeat(200)}`],
      ["a", "eval", write, "2", key, "foreign-key", "foreign-2"],
      ["a", "eval", "redis.call('set', KEYS[1], redis.call('get', ARGV[1]))", "1", key, "foreign-key"],
      ["b", "bitpos", key, "foreign-3"],
      ["b", "set", key, engineToken, "EX", "60"],
    ];
    const { trace } = await play(
      { key, before: [["a", "set", key, own]], steps },
      { body: { showValues: true }, headers },
    );
    const text = formatTraceCommands(trace, trace.startedAt).join("\n");
    expect(text).toContain(`Value before the trace: <A: ${own}>`);
    expect(text).toContain(`MSET <1 other key> ${key} <B: ${own}\\x1b`);
    expect(text).toContain(`<C, 213 bytes: ${own}${"y".repeat(87)}…>`);
    expect(JSON.stringify(trace)).not.toMatch(new RegExp(`foreign|redis\\.call|${engineToken}`));
    expect((await callApi(`${pathOf(key)}/trace`, { method: "POST", body: {}, headers: viewer })).status).toBe(403);
    const page = await (await callApi(pathOf(key), { headers })).text();
    expect(page).toContain("BITPOS");
    expect(page).not.toMatch(SECRET);
    expect(await (await callApi(pathOf(key), { headers: viewer })).text()).not.toMatch(/client-[ab]|BITPOS/);
  }
  const audit = await recordIn(ownDir);
  expect(audit.filter(({ action, outcome }) => action === "lock.value_read" && outcome === "read")).toHaveLength(2);
  expect(JSON.stringify(audit)).not.toMatch(/hidden-name|client-[ab]/);
  const log = written.flatMap(({ mock }) => mock.calls.map(([line]) => String(line)));
  expect(log.filter((line) => line.includes("/trace")).join()).toMatch(/^(?!.*hidden-name).*sha256:/s);
  const events = await readEvents("events?limit=50", ({ name }) => name === "snapshot", headers);
  expect(SECRET.test(JSON.stringify([log, events]) + readStore(ownDir))).toBe(false);
});
