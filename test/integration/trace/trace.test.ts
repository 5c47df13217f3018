import { createRequire } from "node:module";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Redis } from "ioredis";
import { assert, beforeEach, expect, onTestFinished, test, vi } from "vitest";
import { createCaller, createLocalCall } from "@/lib/api/run-endpoint";
import { readSettings } from "@/lib/config";
import { holdListSchema, refusedKeysSchema, resourceIdOf, TRACE_BYTES_MAX, traceSchema } from "@/lib/contract";
import { keyFromBytes } from "@/lib/engine/core";
import { Redlock as Engine } from "@/lib/engine/package";
import { createMasters, type MasterNode, type TraceProgress } from "@/lib/masters";
import { openSingleCluster } from "@/lib/server";
import { Traffic } from "@/lib/trace/effect/traffic";
import { callApi, dataOf, errorOf } from "../../support/console/api";
import { apiConsole, FINGERPRINT, TOKEN } from "../../support/console/api-console";
import { traceDuring as endAfter } from "../../support/locks/trace-during";
import { startRedisServers, type TestServer } from "../../support/servers/redis-server";
import { until } from "../../support/until";

// The package does not export its types; the compat entry has the same interface.
const Redlock: typeof import("@/lib/engine/compat").default = createRequire(import.meta.url)("redlock-5").default;

const api = apiConsole(1);
beforeEach(api.ownConsole);
const admin = (): Redis => api.server("a").client;
const isMonitoring = async (): Promise<boolean> => String(await admin().client("LIST")).includes("flags=O");

function connect(connectionName: string, db = 0): Redis {
  const client = new Redis(api.server("a").url, { connectionName, db });
  onTestFinished(() => client.disconnect());
  return client;
}

async function startTrace(resource: string, signal?: AbortSignal) {
  const response = callApi(`locks/${resourceIdOf(resource)}/trace`, {
    method: "POST",
    body: { durationMs: 30_000 },
    signal,
  });
  await until(isMonitoring, "MONITOR to start");
  return { result: dataOf(response, traceSchema) };
}

async function traceDuring(resource: string, work: () => Promise<unknown>) {
  const trace = await endAfter(admin(), (await startTrace(resource)).result, work);
  return {
    ...trace,
    roles: Object.fromEntries(trace.clients.flatMap(({ name, role }) => (name === null ? [] : [[name, role]]))),
  };
}

async function readAfterRestart(resource: string, role: "viewer" | "operator") {
  const caller = createCaller({ name: "vi", role, patterns: null, clusters: null });
  const later = await openSingleCluster(readSettings().config, caller, { measures: false });
  onTestFinished(later.console.shutdown);
  return createLocalCall(later, "test")("GET /locks/{id}", { params: { id: resourceIdOf(resource) } });
}

async function deny(command: string): Promise<void> {
  await admin().acl("SETUSER", "default", `-${command}`);
  onTestFinished(async () => void (await admin().acl("SETUSER", "default", "+@all")));
}

test("names the holder and waiters of node-redlock, and reveals no token or data", async () => {
  const lock = await new Redlock([connect("exporter")]).acquire(["job"], 60_000);
  const trace = await traceDuring("job", async () => {
    await lock.extend(60_000);
    for (const name of ["web1", "web2"]) {
      await expect(new Redlock([connect(name)], { retryCount: 0 }).acquire(["job"], 60_000)).rejects.toThrow();
    }
    await connect("reader").get("job");
    await connect("bystander").set("job:secret", "job");
    await connect("other-database", 1).set("job", lock.value, "NX");
  });
  expect(trace.roles).toEqual({ exporter: "holder", web1: "waiter", web2: "waiter", reader: "other" });
  expect(await admin().client("LIST")).toMatch(new RegExp(` addr=${trace.clients[0]?.address} .* name=exporter `));
  expect(await api.recorded()).toContainEqual(expect.objectContaining({ action: "lock.traced", outcome: "traced" }));
  expect(JSON.stringify(trace) + api.recordText()).not.toMatch(new RegExp(`${lock.value}|job:secret`));
});

test("the engine's restart guard makes no waiter a holder, and its marker is not suggested as a name", async () => {
  const [holder, waiter] = ["holder", "waiter"].map((clientName) => {
    const engine = new Engine([api.server("a").url], { clientName, nodeTimeoutMs: 5000 });
    onTestFinished(() => engine.quit());
    return engine;
  }) as [Engine, Engine];
  const lock = await holder.acquire(["job"], 60_000);
  const work = async () => {
    await lock.extend(60_000);
    // A longer TTL makes the refused call write the marker.
    for (const ttlMs of [60_000, 90_000, 60_000]) await waiter.tryAcquire(["job"], ttlMs);
    await lock.extend(60_000);
  };
  const trace = await traceDuring("job", work);
  expect(trace.clients.map(({ role }) => role).sort()).toEqual(["holder", "waiter"]);
  expect(trace.conclusions).toEqual([]);
  expect(JSON.stringify([trace, await traceDuring("auto", work)])).not.toContain("{guard}");
});

test("counts the waiters that share the holder's connection", async () => {
  const redlock = new Redlock([connect("web")], { retryCount: 0 });
  const lock = await redlock.acquire(["job"], 60_000);
  // The audit log hashes the name of a key that is not listed yet.
  await until(async () => (await api.list()).total === 1, "the lock to be listed");
  const { roles } = await traceDuring("job", async () => {
    await lock.extend(60_000);
    for (let attempt = 0; attempt < 40; attempt += 1) {
      await expect(redlock.acquire(["job"], 60_000)).rejects.toThrow();
    }
    await until(async () => (await admin().pttl("job")) < 58_500, "the trace to be long enough for a finding");
  });
  expect(roles).toEqual({ web: "holder" });
  const traced = (await api.recorded()).find(({ outcome }) => outcome === "traced");
  expect(traced?.details).toMatchObject({ findings: [{ resource: "job", waiters: 1 }] });
});

test("matches a name with every byte, and takes no constant value for a token", async () => {
  const key = Buffer.concat([Buffer.from(Array.from({ length: 256 }, (_, byte) => byte)), Buffer.from('" ')]);
  await admin().set(key, "1");
  const { roles } = await traceDuring(keyFromBytes(key), async () => {
    await connect("first").pexpire(key, 60_000);
    await connect("second").set(key, "1", "NX");
  });
  expect(roles).toEqual({ first: "holder", second: "waiter" });
});

test("names only the new holder when the lock changes hands", async () => {
  const lock = await new Redlock([connect("first")]).acquire(["job"], 60_000);
  const { roles, answer } = await traceDuring("job", async () => {
    await lock.release();
    await connect("second").set("job", TOKEN, "NX");
  });
  expect(roles).toEqual({ first: "other", second: "holder" });
  expect(answer?.details.join()).toContain("holder changed");
});

test("a conclusion stays on the lock and on the deleted hold, also in a later process", async () => {
  const [slow, next] = [connect("slow"), connect("next")];
  const { steps, conclusions } = await traceDuring("lock:mail", async () => {
    await slow.set("lock:mail", TOKEN.replace("0", "1"), "PX", 50, "NX");
    await until(async () => !(await admin().exists("lock:mail")), "the expiry");
    await next.set("lock:mail", TOKEN, "PX", 60_000, "NX");
    await api.detail("lock:mail");
    await slow.del("lock:mail");
    await api.detail("lock:mail");
  });
  expect(steps.map(({ name, kind }) => `${name} ${kind}`)).toEqual(["slow acquired", "next acquired", "slow deleted"]);
  expect(conclusions).toMatchObject([{ kind: "unchecked_delete", text: expect.stringContaining("TTL had run out") }]);
  await api.setByHand("lock:mail", "a", TOKEN.replace("0", "2"));
  expect((await api.detail("lock:mail")).trace).toMatchObject({ steps, conclusions });
  const { holds } = await dataOf(callApi("locks/lock%3Amail/holds"), holdListSchema);
  expect(holds.filter((hold) => hold.conclusions)).toMatchObject([{ fingerprint: FINGERPRINT }]);
  expect(api.recordText()).not.toContain(steps[0]?.address);

  expect((await readAfterRestart("lock:mail", "viewer")).trace).toMatchObject({ steps: [], conclusions });
});

test("only a trace of the whole cure ends the advice, and it names workers that have exited", async () => {
  const old = connect("old");
  await old.ping();
  const first = await traceDuring("lock:fix", () =>
    old.pipeline().setnx("lock:fix", TOKEN).expire("lock:fix", 60).del("lock:fix").exec(),
  );
  expect(first.conclusions).toMatchObject([{ kind: "separate_expire" }]);
  await traceDuring("lock:fix", () => old.get("lock:fix"));
  expect((await api.detail("lock:fix")).advice.action).toBe("investigate");

  const { steps, conclusions } = await traceDuring("lock:fix", async () => {
    const client = connect("fixed");
    await (await new Redlock([client]).acquire(["lock:fix"], 60_000)).release();
    await client.quit();
  });
  expect({ steps, conclusions }).toMatchObject({ steps: [{ name: "fixed" }, { name: "fixed" }], conclusions: [] });
  expect((await api.detail("lock:fix")).trace?.steps).toEqual(steps);
  expect(await readAfterRestart("lock:fix", "viewer")).toMatchObject({
    advice: { action: "none" },
    trace: { conclusions: [{ ...first.conclusions[0], isOutdated: true }] },
  });
});

test.each([
  ["SET", '{"total":3}'],
  ["SET", "42"],
  ["HSET", "name", "Ann"],
])("a key written by %s %s is data, and is not to be deleted", async (command, ...args) => {
  await admin().call(command, "user:7", ...args);
  const redlock = new Redlock([connect("web")], { retryCount: 2, retryDelay: 1, retryJitter: 0 });
  const response = callApi("trace", { method: "POST", body: { durationMs: 30_000 } });
  const { refused } = await endAfter(admin(), dataOf(response, refusedKeysSchema), () =>
    redlock.acquire(["user:7"], 5000).catch(() => {}),
  );
  expect(refused).toMatchObject([{ attempts: 3, isConfirmed: false, conclusions: [{ kind: "data_key" }] }]);
  expect((await api.detail("user:7")).advice.reason).toContain("another name");
  expect(api.recordText()).not.toContain("user:7");
  expect((await readAfterRestart("user:7", "operator")).trace?.conclusions).toEqual(refused[0]?.conclusions);
});

test("lists refusals over a Unix socket, and says that its connections cannot be told apart", async () => {
  const path = join(tmpdir(), `redlock-trace-${process.pid}.sock`);
  const { servers, stop } = await startRedisServers(1, ["--unixsocket", path]);
  const [master] = createMasters(servers.map(({ url }) => url)) as [MasterNode];
  const client = new Redis({ path });
  onTestFinished(async () => {
    client.disconnect();
    await master.close().then(stop);
  });
  await client.set("job", TOKEN, "EX", 60);
  await until(() => master.status().isVoting, "the connection");
  const request = { durationMs: 30_000, maxBytes: TRACE_BYTES_MAX, signal: new AbortController().signal };
  const work = () =>
    client
      .pipeline()
      .set("job", "first-waiter-1", "EX", 60, "NX")
      .pexpire("job", 60_000)
      .setnx("job", "other-waiter-2")
      .exec();
  expect(await endAfter(client, master.trace(request), work)).toMatchObject({
    keys: [{ clients: [{ role: "holder", refused: { count: 2 } }] }],
    notes: [expect.stringContaining("cannot be told apart")],
  });
});

test("a stall just before MONITOR does not move the commands back in time", async () => {
  const [master] = createMasters([api.server("a").url]) as [MasterNode];
  onTestFinished(() => master.close());
  await until(() => master.status().isVoting, "the connection");
  const trace = master.trace({
    reading: { resource: "job", type: "none", value: null, remainingMs: null, elements: null },
    durationMs: 30_000,
    maxBytes: TRACE_BYTES_MAX,
    signal: new AbortController().signal,
    onStart: () => void Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 200),
  });
  let sentAt = 0;
  const answer = await endAfter(admin(), trace, () => {
    sentAt = performance.now();
    return admin().set("job", TOKEN, "PX", 60_000, "NX");
  });
  assert(answer.kind === "traced");
  const [stream] = answer.keys[0]?.seen.streams ?? [];
  assert(stream?.commands.list[0]);
  expect(stream.commands.list[0].at + stream.offsetMs).toBeGreaterThan(sentAt - 100);
});

test("a trace that is stopped names a connection that opened just before MONITOR", async () => {
  const [master] = createMasters([api.server("a").url]) as [MasterNode];
  onTestFinished(() => master.close());
  await until(() => master.status().isVoting, "the connection");
  const stop = new AbortController();
  let client: Redis | undefined;
  let readProgress: (() => TraceProgress) | undefined;
  const trace = master.trace({
    reading: { resource: "job", type: "none", value: null, remainingMs: null, elements: null },
    durationMs: 30_000,
    maxBytes: TRACE_BYTES_MAX,
    signal: stop.signal,
    async whenReady() {
      client = connect("newcomer");
      await client.ping();
    },
    onStart(read) {
      readProgress = read;
    },
  });
  await until(isMonitoring, "MONITOR to start");
  await client?.set("job", TOKEN, "PX", 60_000, "NX");
  await until(() => readProgress?.().commands.length === 1, "the command");
  stop.abort();
  expect(await trace).toMatchObject({ endedBy: "cancelled", keys: [{ clients: [{ name: "newcomer" }] }] });
});

test("a trace that is stopped says that names may be missing if the server hangs", async () => {
  const { servers, stop: stopServers } = await startRedisServers(1);
  const [{ url, client }] = servers as [TestServer];
  const [master] = createMasters([url]) as [MasterNode];
  onTestFinished(() => master.close().then(stopServers));
  await until(() => master.status().isVoting, "the connection");
  const stop = new AbortController();
  const trace = master.trace({
    reading: { resource: "job", type: "none", value: null, remainingMs: null, elements: null },
    durationMs: 30_000,
    maxBytes: TRACE_BYTES_MAX,
    signal: stop.signal,
  });
  await until(async () => String(await client.client("LIST")).includes("flags=O"), "MONITOR to start");
  await client.call("CLIENT", "PAUSE", "60000");
  stop.abort();
  expect(await trace).toMatchObject({ endedBy: "cancelled", notes: [expect.stringContaining("names may be missing")] });
});

test("refuses a second trace, and ends with its request", async () => {
  const request = new AbortController();
  const { result } = await startTrace("job", request.signal);
  expect(await errorOf(api.act("another", "trace", {}))).toMatchObject({ code: "trace_busy" });
  request.abort();
  expect((await result).endedBy).toBe("cancelled");
  await until(async () => !(await isMonitoring()), "MONITOR to end");
});

test("ends after its duration, and does not take silence for a dead holder", async () => {
  await api.setByHand("job");
  const trace = await dataOf(api.act("job", "trace", { durationMs: 20 }), traceSchema);
  expect(trace).toMatchObject({
    endedBy: "duration",
    answer: { findings: [{ kind: "silent_holder" }, { kind: "no_refusal" }] },
  });
  expect((await api.act("job", "trace", { durationMs: 30_001 })).status).toBe(400);
});

test("ends at the byte limit", async () => {
  const { result } = await startTrace("job");
  // MONITOR prints two bytes for each line feed.
  for (let sent = 0; sent < TRACE_BYTES_MAX; sent += 2 ** 21) await admin().exists("\n".repeat(2 ** 20));
  expect((await result).endedBy).toBe("byte_limit");
});

test("names the permission when MONITOR is denied", async () => {
  await deny("monitor");
  const error = await errorOf(api.act("job", "trace", {}));
  expect(error).toMatchObject({ code: "trace_unavailable", message: expect.stringMatching(/NOPERM.*\+monitor/) });
});

test.each([
  ["PEXPIRE job 1", "shortened the TTL, and the lock expired"],
  ["RENAME job elsewhere", "cannot tell"],
  ["FLUSHDB", "cannot tell"],
])("gives no all-clear after %s", async (command, note) => {
  const [slow, next] = [connect("slow"), connect("next")];
  const [name = "", ...args] = command.split(" ");
  const { answer, conclusions } = await traceDuring("job", async () => {
    await slow.set("job", TOKEN, "PX", 60_000, "NX");
    await slow.call(name, ...args);
    await until(async () => !(await admin().exists("job")), "the key to go");
    const lock = await new Redlock([next]).acquire(["job"], 60_000);
    await slow.pipeline().watch("job").get("job").unwatch().exec();
    await lock.release();
  });
  expect(answer?.findings.map(({ text }) => text).join()).toContain(note);
  expect(answer?.summary ?? "").not.toMatch(/No overlap|took turns/);
  expect(conclusions).toEqual([]);
});

test("a flag that a queue's scripts check is not a refused key, set or not", async () => {
  await admin().set("bull:b:meta-paused", "1");
  const look = "redis.call('exists', KEYS[1])";
  const add = `${look} redis.call('lpush', KEYS[2], ARGV[1])`;
  const response = callApi("trace", { method: "POST", body: { durationMs: 30_000 } });
  const { refused } = await endAfter(admin(), dataOf(response, refusedKeysSchema), async () => {
    for (const [queue, script] of Object.entries({ a: add, b: add, c: look }))
      for (const time of [1000, 2000, 3000])
        await admin().eval(script, 2, `bull:${queue}:meta-paused`, `bull:${queue}:wait`, TOKEN, time);
  });
  expect(refused).toEqual([]);
});

test("an exception fails only its own trace", async () => {
  const add = vi.spyOn(Traffic.prototype, "add").mockImplementation(() => {
    throw new Error("broken model");
  });
  onTestFinished(() => add.mockRestore());
  const response = api.act("job", "trace", { durationMs: 30_000 });
  await until(async () => (await admin().ping()) === "PONG" && add.mock.calls.length > 0, "the exception");
  expect((await response).status).toBe(500);
  add.mockRestore();
  expect((await api.act("job", "trace", { durationMs: 20 })).status).toBe(200);
});
