import { afterAll, afterEach, beforeAll, expect, test } from "vitest";
import { assessAvailability } from "@/lib/contract";
import { fingerprintOf } from "@/lib/engine/redis";
import { type CommandLine, makeCommandLine } from "../../support/console/command-line";
import { MasterWorld } from "../../support/engine/test-master";
import { Endpoint } from "../../support/parity/endpoint";
import type { TestServer } from "../../support/servers/redis-server";
import { TestSentinels, untilReady } from "../../support/servers/sentinels";
import { startTwemproxy } from "../../support/servers/twemproxy";
import { until } from "../../support/until";

const TOKEN = "0123456789abcdef0123456789abcdef";
const EXPIRE = [
  "force-expire",
  "lock:a",
  "--holder",
  fingerprintOf(TOKEN),
  "--expiry=any",
  "--reason",
  "holder exited",
  "--yes",
];
const world = new MasterWorld();
let cli: CommandLine;

beforeAll(async () => {
  cli = await makeCommandLine();
});
afterEach(() => world.clear());
afterAll(() => cli.remove());

function connect(nodes: string, env: Record<string, string> = {}) {
  return async (...words: string[]) => {
    const { code, out, err } = await cli.run(words, { REDLOCK_NODES: nodes, ...env });
    return { code, text: out + err, json: () => JSON.parse(out) };
  };
}

async function startPrimary(...args: string[]): Promise<TestServer> {
  const server = await world.server("--repl-diskless-sync-delay", "0", ...args);
  await server.client.set("lock:a", TOKEN, "EX", 600);
  return server;
}

async function startReplica({ port }: TestServer, ...args: string[]): Promise<TestServer> {
  const replica = await world.server("--replicaof", `127.0.0.1 ${port}`, ...args);
  await until(async () => (await replica.client.info("replication")).includes("link_status:up"), "replication");
  return replica;
}

async function expectUsable(run: ReturnType<typeof connect>, primary: TestServer): Promise<void> {
  expect((await run("list", "--json")).json().locks).toMatchObject([{ verdict: "held", votes: 1 }]);
  expect(assessAvailability((await run("nodes", "--json")).json())).toMatchObject({ n: 1, available: 1 });
  for (const words of [["nodes"], ["show", "lock:a"], ["why", "lock:a"]])
    expect((await run(...words)).text).not.toMatch(/quorum|majority|vote|\d of \d/i);
  expect((await run(...EXPIRE, "--json")).json()).toMatchObject({ outcome: "expired", freeFromMs: 0 });
  expect(await primary.client.exists("lock:a")).toBe(0);
}

test.each(["off", "full"])("managed defaults are no outage with the guard %s", async (guard) => {
  const memory = ["--maxmemory", "100mb", "--maxmemory-policy", "volatile-lru"];
  const server = await startPrimary(...memory, "--rename-command", "CONFIG", "");
  const run = connect(server.url, { REDLOCK_GUARD: guard });
  await expectUsable(run, server);
  expect((await run("nodes")).text.match(/may be evicted/g)).toHaveLength(1);
});

test("a server that refuses everyone's writes is unavailable", async () => {
  const server = await world.server("--maxmemory", "1");
  expect((await connect(server.url)("nodes")).text).toContain("The server is unavailable.");
});

test("a primary listed with its replicas is one server", async () => {
  const primary = await startPrimary();
  const servers = [await startReplica(primary), primary, await startReplica(primary)];
  const run = connect(servers.map(({ url }) => url).join());
  await expectUsable(run, primary);
  expect((await run("acquire", "lock:b", "--ttl", "30s")).text).toContain(
    `only the primary, 127.0.0.1:${primary.port}`,
  );
  expect(await primary.client.exists("lock:b")).toBe(0);
});

test("a replica that has never responded is recognised through its primary, or its role is called unknown", async () => {
  const primary = await startPrimary();
  const replica = await startReplica(primary);
  replica.pause();
  const run = connect(`${replica.url}#b,${primary.url}#a`, { REDLOCK_NODE_TIMEOUT_MS: "500" });
  expect((await run("nodes")).text).toContain("The server is available.");
  expect((await run(...EXPIRE, "--json")).json()).toMatchObject({ outcome: "expired" });
  await replica.kill();
  expect((await run("nodes")).text).toContain("Role unknown, not read since the console started: b.");
});

test.each(["yes", "no"])("a replica is read, and a change names its primary (read-only: %s)", async (readOnly) => {
  const primary = await startPrimary();
  const replica = await startReplica(primary, "--replica-read-only", readOnly);
  const run = connect(replica.url);
  expect((await run("list", "--json")).json().locks).toMatchObject([{ verdict: "held" }]);
  const text = expect.stringMatching(
    `refused: key may remain .* replica, read-only .*primary, 127.0.0.1:${primary.port}`,
  );
  expect(await run(...EXPIRE)).toMatchObject({ code: 1, text });
  expect(await replica.client.exists("lock:a")).toBe(1);
  await primary.kill();
  expect((await run("show", "lock:b", "--json")).json()).toMatchObject({
    verdict: "possibly_held",
    advice: { reason: expect.stringContaining("replica with no link to its primary") },
  });
});

test("one Sentinel allows reading, force-expire and acquire with no option set", async ({ onTestFinished }) => {
  const sentinels = new TestSentinels();
  onTestFinished(() => sentinels.stop());
  const primary = await startPrimary();
  await startReplica(primary);
  const group = await sentinels.start("main", [primary, primary, primary]);
  await untilReady(group, "main");
  const run = connect(`sentinel://127.0.0.1:${group[0]?.port}/main`);
  await expectUsable(run, primary);
  expect(await run("nodes")).toMatchObject({ code: 0 });
  expect(await run("acquire", "lock:b", "--ttl", "30s")).toMatchObject({ code: 0 });
  expect(await primary.client.exists("lock:b")).toBe(1);
});

test("all connections follow an address to the new primary", async ({ onTestFinished }) => {
  const former = await startPrimary();
  const promoted = await startReplica(former);
  const endpoint = new Endpoint(former.port);
  await endpoint.listen();
  onTestFinished(() => endpoint.close());
  const node = world.master(`redis://127.0.0.1:${endpoint.port}`);
  await until(() => node.status().isVoting, "the connection");
  await promoted.client.replicaof("NO", "ONE");
  await former.client.replicaof("127.0.0.1", promoted.port);
  await until(async () => (await node.probe()).role === "replica", "the demotion");
  endpoint.targetPort = promoted.port;
  await until(async () => (await node.probe()).isVoting, "the new primary");
  expect(await node.compareAndSwap("lock:a", Buffer.from(TOKEN), Buffer.from("next"))).toEqual({ kind: "done" });
  expect(await promoted.client.get("lock:a")).toBe("next");
});

test.for(["off", "full"])(
  "a proxy is named as the likely cause with the guard %s",
  async (guard, { onTestFinished }) => {
    const port = await startTwemproxy([await startPrimary()], onTestFinished);
    const run = connect(`redis://127.0.0.1:${port}`, { REDLOCK_GUARD: guard });
    for (const command of ["nodes", "list"]) expect.soft((await run(command)).text).toContain("twemproxy");
  },
);
