// What a direct `trace` prints, during and after the trace.

import { randomUUID } from "node:crypto";
// biome-ignore lint/style/noRestrictedImports: nothing on a server shows that a trace has passed its start
import { setTimeout as sleep } from "node:timers/promises";
import type { Redis } from "ioredis";
import { afterAll, expect, onTestFinished, test } from "vitest";
import { makeCommandLine } from "../../support/console/command-line";
import { traceDuring } from "../../support/locks/trace-during";
import type { TestServer } from "../../support/servers/redis-server";
import { until } from "../../support/until";

const cli = await makeCommandLine();
afterAll(() => cli.remove());
const { client: admin } = cli.servers[0] as TestServer;
const ENV = { REDLOCK_NODES: cli.nodes[0] };
const SECRET = "planted-7f3a9c41";
const RELEASE = "if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('del', KEYS[1]) end";
const TRY_LOCK = `if redis.call('exists', KEYS[1]) == 0 or redis.call('hexists', KEYS[1], ARGV[2]) == 1 then
  redis.call('hincrby', KEYS[1], ARGV[2], 1) redis.call('pexpire', KEYS[1], ARGV[1]) end`;
const UNLOCK = `if redis.call('hexists', KEYS[1], ARGV[2]) == 0 then return end
  if redis.call('hincrby', KEYS[1], ARGV[2], -1) > 0 then redis.call('pexpire', KEYS[1], ARGV[1])
  else redis.call('del', KEYS[1]) end`;

async function connect(connectionName: string): Promise<Redis> {
  const client = admin.duplicate({ connectionName });
  onTestFinished(() => client.disconnect());
  await client.ping();
  return client;
}

/** Standard output and error of a trace that lasts as long as the work. */
async function trace(words: readonly string[], work: () => Promise<unknown>): Promise<string> {
  const { out, err } = await traceDuring(admin, cli.run(["trace", ...words, "--yes", "--duration", "30s"], ENV), work);
  return out + err;
}

test("a release without the value's quotes shows at once, and Ctrl+C keeps the counts and the conclusion", async () => {
  const [holder, waiter] = [await connect("holder"), await connect("waiter")];
  const token = randomUUID();
  const { child, finished, output } = cli.start(["trace", "lock:quotes", "--yes", "--duration", "30s"], ENV);
  onTestFinished(() => void child.kill());
  await until(async () => /flags=O/.test(String(await admin.client("LIST"))), "MONITOR to start");
  await holder.set("lock:quotes", `"${token}"`, "EX", 60, "NX");
  await until(() => output().includes("acquired"), "the first row");
  await holder.eval(RELEASE, 1, "lock:quotes", token);
  for (let attempt = 0; attempt < 3; attempt += 1) await waiter.set("lock:quotes", randomUUID(), "EX", 60, "NX");
  await holder.pttl("lock:quotes");
  await until(() => output().includes("PTTL"), "the last row");
  expect(output()).toContain(`SET lock:quotes <A: "${token}">`);
  expect(output()).toMatch(new RegExp(`<B: ${token}> +did not match A`));
  child.kill("SIGINT");
  const { out, code } = await finished;
  expect(out).toMatch(/SET: refused, 3 times.*^The release does not match.*^Fix: Compare/ms);
  expect(out.match(/ acquired$/gm)).toHaveLength(1);
  expect(out).not.toContain("correction");
  expect(code).toBe(3);
});

test.each([
  { key: "lock:short", flags: [], isShown: true },
  { key: "lock:hidden", flags: ["--no-value"], isShown: false },
  { key: "lock:json", flags: ["--json"], isShown: false },
  { key: "lock:long", flags: [], padding: 200, isShown: false },
  { key: "lock:long", flags: ["--value"], padding: 200, isShown: true },
  { key: "lock:reset-token:7", flags: [], isShown: false },
  { key: "session:4be1", flags: [], isShown: false },
  { key: "apikey:4be1", flags: [], isShown: false },
  { key: "session:4be1", flags: ["--value"], isShown: true },
])("trace $key $flags prints its value: $isShown", async ({ key, flags, padding = 0, isShown }) => {
  const write = () => admin.set(key, SECRET + "x".repeat(padding), "EX", 60);
  await write();
  const text = await trace([key, ...flags], write);
  expect(text).toContain("SET");
  expect(text.includes(SECRET)).toBe(isShown);
});

test("the engine's tokens stay masked", async () => {
  const token = "ab12".repeat(10);
  const text = await trace(["lock:engine"], () => admin.set("lock:engine", token, "EX", 60, "NX"));
  expect(text).toContain("<token ");
  expect(text).not.toContain(token);
});

test("a part of a name leads to the full name, whether its key is busy or quiet, and to no value", async () => {
  const busy = await trace(["lock:91c"], async () => {
    await admin.set("app:lock:91c7", SECRET, "EX", 60, "NX");
    await admin.del("app:lock:91c7");
  });
  expect(busy).toMatch(/Other keys got 2 commands.*^ {2}app:lock:91c7$.*trace app:lock:91c7/ms);
  await admin.set("session:e55d0", SECRET, "EX", 60);
  const quiet = await trace(["e55d"], () => admin.ping());
  expect(quiet).toContain("session:e55d0");
  expect(busy + quiet).not.toMatch(new RegExp(`${SECRET}|longest trace|own memory`));
});

test("with traffic on other keys only, the lock may not use this server", async () => {
  const work = () => admin.get(":1:page");
  expect(await trace(["lock:local"], work)).toMatch(/got 1 command\..*on another server, or only in its own memory/);
  await admin.set("lock:present", "1");
  expect(await trace(["lock:present"], work)).not.toContain("another server");
});

test("a Redisson thread that locks twice has re-entered, and needs no longer TTL", async () => {
  const thread = `${randomUUID()}:1`;
  const text = await trace(["orders"], async () => {
    await admin.eval(TRY_LOCK, 1, "orders", 60_000, thread);
    await admin.eval(TRY_LOCK, 1, "orders", 60_000, thread);
    await admin.eval(UNLOCK, 1, "orders", 50, thread);
    await until(async () => (await admin.keys("orders")).length === 0, "the expiry");
  });
  expect(text).toMatch(/acquired.*re-entered.*released one entry.*once for each acquire/s);
  expect(text).not.toMatch(/renew|TTL/);
});

test("nothing is claimed about the refusals of a counter", async () => {
  const key = "directus:lock:schemaCache--preparing";
  await admin.set(key, 1);
  const restart = async () => {
    for (let attempt = 0; attempt < 3; attempt += 1) await admin.incrby(key, 1);
  };
  const [ofKey, ofAll] = [await trace([key], restart), await trace([], restart)];
  expect(ofKey).toMatch(/INCRBY.*cannot tell who holds it or was refused/s);
  expect(ofAll).toContain("locks with a counter");
  expect(ofKey + ofAll).not.toMatch(/No client was refused|No refusal|No renewal/);
});

test("on several masters, the table of clients comes first, and --verbose adds the commands without a secret", async () => {
  const clients = cli.servers.map(({ client }) => client);
  const traceAll = async (key: string, ...flags: string[]) => {
    const { child, finished } = cli.start(["trace", key, "--yes", "--duration", "30s", ...flags]);
    onTestFinished(() => void child.kill());
    const traced = flags.includes("--node") ? clients.slice(1, 2) : clients;
    for (const client of traced)
      await until(async () => /flags=O/.test(String(await client.client("LIST"))), "MONITOR");
    // The join leaves out the edges of a trace, and a node's trace begins only when the command has read its reply.
    await sleep(1000);
    await Promise.all(
      clients.map((client) => (key === "lock:read" ? client.get(key) : client.set(key, SECRET, "EX", 60, "NX"))),
    );
    await sleep(300);
    await Promise.all(traced.map((client) => client.call("CLIENT", "KILL", "TYPE", "pubsub")));
    return finished;
  };
  const { out, err } = await traceAll("lock:table");
  expect(err).toContain("The trace covers nodes a, b and c.");
  expect(out).toMatch(
    /^127.0.0.1 had a quorum.\n\nCLIENT +SENT +a +b +c +RESULT\n127.0.0.1 +1 attempt +1 +1 +1 .*\nTraced 3 of 3 nodes /,
  );
  expect(out).not.toContain("SET");
  const verbose = await traceAll("session:table", "--verbose");
  expect(verbose.out).toMatch(/ b .* SET session:table <A, 16 bytes> EX 60 NX +granted here/);
  expect(verbose.out).toMatch(/^All commands on node \w:$/m);
  expect(verbose.out + verbose.err).not.toContain(SECRET);
  expect((await traceAll("lock:read")).out).toMatch(/^All commands on node \w:\n.*\n.* GET lock:read/);
  const single = await traceAll("lock:single", "--node", "b");
  expect(single.out).toMatch(/SET lock:single .* granted here/);
  expect(single.err).toContain("Traced node: b");
});
