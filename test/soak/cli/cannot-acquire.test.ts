// What `why`, `trace` and the API say while an application cannot acquire a lock that nobody holds.

import { randomBytes } from "node:crypto";
import { createConnection } from "node:net";
import { Redis } from "ioredis";
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { issueListSchema } from "@/lib/contract";
import { callApi, dataOf } from "../../support/console/api";
import { startConsoleForTest } from "../../support/console/api-console";
import { type CommandLine, makeCommandLine } from "../../support/console/command-line";
import { startConsole } from "../../support/console/console";
import { startRedisCluster } from "../../support/servers/redis-cluster";
import { startRedisServers, type TestServer } from "../../support/servers/redis-server";
import { addRedisUser } from "../../support/servers/redis-users";
import { until } from "../../support/until";

const LOCK = "lock:feed";
const FINDING = /^(\S+ errors|Evicted keys|Refused connections): /m;
const ALL_CLEAR = /No action advised|other clients (can|may)/i;
const acquire = (client: Redis, name = LOCK) => client.set(name, randomBytes(16).toString("hex"), "EX", 60, "NX");

let cli: CommandLine;
beforeAll(async () => {
  cli = await makeCommandLine();
});
afterAll(() => cli.remove());

async function run(nodes: string, ...words: string[]): Promise<string> {
  const { out, err } = await cli.run(words, { REDLOCK_NODES: nodes });
  return out + err;
}

const trace = (name = LOCK) => ["trace", name, "--duration", "2s", "--yes"];

/** Repeats a command until it has this line. The application runs in this process, and causes no error while that stalls. */
async function askUntil(nodes: string, line: RegExp, words = ["why", LOCK]): Promise<string> {
  let answer = "";
  const hasLine = async () => {
    answer = await run(nodes, ...words);
    return line.test(answer);
  };
  await until(hasLine, String(line)).catch(() => expect(answer).toMatch(line));
  return answer;
}

async function startServer(...args: string[]): Promise<TestServer> {
  const { servers, stop } = await startRedisServers(1, args);
  onTestFinished(stop);
  return servers[0] as TestServer;
}

/** An application that repeats an attempt, whatever its outcome, until the test ends. */
async function keepTrying(url: string, attempt: (client: Redis) => Promise<unknown>): Promise<void> {
  const client = new Redis(url, { enableReadyCheck: false, protocol: 2, disableClientInfo: true });
  client.on("error", () => {});
  const tryOnce = () => attempt(client).catch(() => {});
  await tryOnce();
  const timer = setInterval(tryOnce, 50);
  onTestFinished(() => {
    clearInterval(timer);
    client.disconnect();
  });
}

async function watch(nodes: string) {
  const running = await startConsole({ REDLOCK_NODES: nodes, REDLOCK_NODE_TIMEOUT_MS: "10000" });
  onTestFinished(async () => void (await running.stop()));
  const readRising = async () => (await running.cluster()).nodes.flatMap(({ rising = [] }) => rising);
  const why = async () => (await cli.run(["why", LOCK, "--url", running.url], { REDLOCK_NODES: undefined })).out;
  return { readRising, why, stop: () => running.stop() };
}

async function countCalls({ client }: TestServer, command: string): Promise<number> {
  const stats = await client.info("commandstats");
  const [, calls = 0, rejected = 0] = stats.match(`cmdstat_${command}:calls=(\\d+).*rejected_calls=(\\d+)`) ?? [];
  return Number(calls) + Number(rejected);
}

describe("a lock without a key", () => {
  test("a server that is out of memory is the answer", async () => {
    const server = await startServer("--maxmemory", "1");
    await keepTrying(server.url, acquire);
    const answer = await askUntil(server.url, /^OOM errors: \d+ in \ds: .*maxmemory/m);
    expect(answer).toMatch(/out of memory: raise maxmemory.*^Advice: Investigate\. .*the server refuses/ms);
    expect(answer).not.toMatch(ALL_CLEAR);
  });

  test("evictions are shown with their policy", async () => {
    const server = await startServer("--maxmemory", "3mb", "--maxmemory-policy", "volatile-ttl");
    const fill = (client: Redis) => client.set(randomBytes(8).toString("hex"), "x".repeat(200_000), "EX", 3000);
    for (let count = 0; count < 30; count += 1) await fill(server.client);
    await keepTrying(server.url, fill);
    const answer = await askUntil(server.url, /^Evicted keys: \d+ in .*volatile-ttl/m);
    expect(answer).not.toMatch(ALL_CLEAR);
  });

  test("a lost script is shown directly, by a console and in a trace, which agrees with its rows", async () => {
    const server = await startServer();
    await keepTrying(server.url, (client) => client.evalsha("0".repeat(40), 1, LOCK, "a-token-0123456789", 30_000));
    await askUntil(server.url, /^NOSCRIPT errors: /m);
    const readJson = async () => (await cli.run(["why", LOCK, "--json"], { REDLOCK_NODES: server.url })).out;
    await expect
      .poll(async () => JSON.parse(await readJson()).rising)
      .toMatchObject([{ counter: "errorstat_NOSCRIPT" }]);
    const traced = await askUntil(server.url, /EVALSHA.*These scripts ran no command.*NOSCRIPT errors/s, trace());
    expect(traced).not.toContain("saw no command");
    const { why } = await watch(server.url);
    await until(async () => /^NOSCRIPT errors: /m.test(await why()), "the console to show the errors");
  });

  test("replicas that are used as voters give no client a vote", async () => {
    const primary = await startServer("--repl-diskless-sync-delay", "0");
    const follow = () => startServer("--replicaof", "127.0.0.1", String(primary.port));
    const replicas = [await follow(), await follow()];
    for (const { client, url } of replicas) {
      await until(async () => (await client.info("replication")).includes("link_status:up"), "the replica's link");
      await keepTrying(url, acquire);
    }
    const nodes = [primary, ...replicas].map(({ url }, index) => `${url}#${"abc"[index]}`).join();
    const answer = await askUntil(nodes, /^READONLY errors: .* on b, c: .*only the primary's vote/m);
    expect(answer + (await run(nodes, "nodes"))).not.toMatch(ALL_CLEAR);
  });

  test("members of one Redis Cluster that are used as voters are counted once", async () => {
    const cluster = await startRedisCluster();
    onTestFinished(() => cluster.stop());
    const nodes = [0, 1, 2].map((index) => `${cluster.url(index)}#${"abc"[index]}`).join();
    expect(await run(nodes, "why", LOCK)).not.toMatch(FINDING);
    for (const index of [0, 1, 2]) await keepTrying(cluster.url(index), (client) => client.del(LOCK));
    const answer = await askUntil(nodes, /^MOVED errors: .* on a: .*one client for the whole Cluster/m);
    expect(answer + (await run(nodes, "nodes"))).not.toMatch(ALL_CLEAR);
  });

  test("a client that ignores redirects is a warning, and one that follows each redirect is none", async () => {
    const cluster = await startRedisCluster();
    onTestFinished(() => cluster.stop());
    const nodes = `${cluster.url(0)}#a`;
    await startConsoleForTest((env) => Object.assign(env, { REDLOCK_NODES: nodes }));
    const readIssues = async () => (await dataOf(callApi("causes"), issueListSchema)).causes;
    // The key is on the second shard.
    const send = (member: number) => cluster.member(member).client.unlink("lock:{c}");
    const isLasting = async () => {
      await send(0).catch(() => send(1));
      expect(await readIssues()).toEqual([]);
      return performance.now() - startedAt > 45_000;
    };
    const startedAt = performance.now();
    await until(isLasting, "the redirects to last longer than a fault needs", 90_000);
    await keepTrying(cluster.url(0), (client) => client.hset("lock:{c}", "holder", 1));
    await expect
      .poll(readIssues, { timeout: 60_000 })
      .toMatchObject([{ severity: "warning", fault: expect.stringMatching(/^MOVED errors keep occurring/) }]);
    await expect.poll(() => run(nodes, "nodes")).toContain("MOVED errors");
  }, 180_000);

  test("the console's own checks of a failed shard are no finding, also through several addresses", async () => {
    const cluster = await startRedisCluster();
    onTestFinished(() => cluster.stop());
    // A failover would end the checks.
    await cluster.member(5).client.config("SET", "cluster-replica-no-failover", "yes");
    await cluster
      .member(2)
      .client.call("SHUTDOWN", "NOSAVE")
      .catch(() => {});
    const nodes = [0, 1, 3].map((member, index) => `${cluster.url(member)}#${"abc"[index]}`).join();
    const { readRising } = await watch(nodes);
    const last = (await countCalls(cluster.member(0), "pttl")) + 30;
    const isOver = async () => {
      expect(await readRising()).toEqual([]);
      return (await countCalls(cluster.member(0), "pttl")) >= last;
    };
    await until(isOver, "the checks", 30_000);
    expect(await cluster.member(0).client.info("errorstats")).toContain("MOVED");
  });

  test("a server whose writes are paused is not called down", async () => {
    const server = await startServer();
    const running = await startConsole({ REDLOCK_NODES: server.url });
    onTestFinished(async () => void (await running.stop()));
    const readNode = async () => (await running.cluster()).nodes[0];
    await server.client.call("CLIENT", "PAUSE", 120_000, "WRITE");
    await until(async () => /writes may be paused/.test(`${(await readNode())?.faults}`), "the pause", 30_000);
    // The default time limits, since each command waits for them.
    const env = { REDLOCK_NODES: server.url, REDLOCK_NODE_TIMEOUT_MS: undefined };
    for (const words of [["why", LOCK], ["nodes"]]) {
      let answer = "";
      await until(async () => {
        const { out, err } = await cli.run(words, env);
        answer = out + err;
        return answer.includes("Responds, but not to scripts");
      }, `the answer of ${words[0]}`);
      expect(answer).not.toMatch(/\bdown\b|unreachable/);
    }
    await expect.poll(readNode).toMatchObject({ state: "slow", voting: false, openToOthers: false });
    await expect.poll(async () => (await running.lock("lock%3Afeed")).nodes[0]?.reason).toBe("no reply to scripts");
    await server.client.call("CLIENT", "UNPAUSE");
    await until(async () => (await readNode())?.voting === true, "the node to vote");
  });

  test("a key on one node is not said to be held by nobody while two of five are down", async () => {
    const { servers, stop } = await startRedisServers(5);
    onTestFinished(stop);
    await servers[0]?.client.set(LOCK, randomBytes(16).toString("hex"));
    for (const server of servers.slice(3)) await server.kill();
    const nodes = servers.map(({ url }, index) => `${url}#${"abcde"[index]}`).join();
    const answer = await askUntil(nodes, /^ {2}d, e: unknown\. Not read.*not every node could be read/ms);
    expect(answer).not.toContain("nobody holds");
  });

  test("a server that a script blocks has no uptime, and nothing suggests shutting it down", async () => {
    const server = await startServer("--lua-time-limit", "10");
    const running = await startConsole({ REDLOCK_NODES: server.url });
    onTestFinished(async () => void (await running.stop()));
    const readNode = async () => (await running.cluster()).nodes[0];
    await until(async () => typeof (await readNode())?.uptimeMs === "number", "the uptime");
    const other = new Redis(server.url);
    onTestFinished(() => other.disconnect());
    const script = other.eval("while true do end", 0).catch(() => {});
    await until(async () => /BUSY/.test(`${(await readNode())?.faults}`), "the script");
    expect(await readNode()).toMatchObject({ uptimeMs: null });
    expect(await askUntil(server.url, /BUSY.*SCRIPT KILL/)).not.toContain("SHUTDOWN");
    await server.client.script("KILL");
    await script;
  });

  test("refused connections are shown", async () => {
    const server = await startServer();
    const { why } = await watch(server.url);
    await until(async () => /No key/.test(await why()), "the console to connect");
    await server.client.config("SET", "maxclients", 1);
    const connect = () =>
      createConnection(server.port, "127.0.0.1")
        .resume()
        .on("error", () => {});
    const timer = setInterval(connect, 50);
    onTestFinished(() => clearInterval(timer));
    await expect.poll(why).toMatch(/^Refused connections: \d+ in .*maxclients/m);
  });

  test("an ACL's refusals, a wrong type and a script's own code are shown as text", async () => {
    const server = await startServer("--user", "app", "on", ">secret", "~other:*", "+@all");
    await server.client.hset("other:hash", "field", "value");
    await keepTrying(server.url.replace("//", "//app:secret@"), acquire);
    await keepTrying(server.url, (client) => client.get("other:hash"));
    await keepTrying(server.url, (client) => client.eval("return redis.error_reply('MINE\\27[2J failed')", 0));
    const answer = await askUntil(
      server.url,
      /^MINE\S+ errors: \d+ in \ds\.\nNOPERM errors: .*ACL LOG.*\nWRONGTYPE errors: /m,
    );
    expect(answer).not.toContain("\u001b");
  });

  test("errors of the past are not shown, and neither is an all-clear", async () => {
    const server = await startServer();
    await server.client.evalsha("0".repeat(40), 0).catch(() => {});
    const answer = await run(server.url, "why", LOCK);
    expect(answer).not.toMatch(FINDING);
    expect(answer).not.toMatch(ALL_CLEAR);
  });
});

test.each(["Reader", "Operator"] as const)(
  "a console with the Redis user %s finds nothing in its own start or a healthy application, and repeats no refused command",
  async (user) => {
    const server = await startServer();
    const url = await addRedisUser(server, user, ["-config", "-dbsize"]);
    for (let index = 0; index < 2000; index += 1) void server.client.hset(`lock:job:${index}`, "field", "value");
    await keepTrying(server.url, async (client) => (await acquire(client, "lock:busy")) && client.del("lock:busy"));
    const { readRising, why, stop } = await watch(url);
    const watchProbes = async (count: number): Promise<void> => {
      const last = (await countCalls(server, "time")) + count;
      const isOver = async () => {
        expect(await readRising()).toEqual([]);
        return (await countCalls(server, "time")) >= last;
      };
      await until(isOver, "the probes", 30_000);
    };
    await watchProbes(4);
    const refused = await countCalls(server, "config\\|get");
    expect(refused).toBeGreaterThan(0);
    await watchProbes(4);
    // One of these probes may be the one in twenty that asks for its three settings again.
    expect(await countCalls(server, "config\\|get")).toBeLessThanOrEqual(refused + 3);
    expect(await why()).not.toMatch(FINDING);
    // A direct command cannot tell that console's next refused command from an application's.
    await stop();
    expect(await run(url, "why", LOCK)).not.toMatch(FINDING);
  },
);

describe("a key that is there", () => {
  test("a renewal that fails every ten seconds on a Redis Cluster is shown beside its lock", async () => {
    const cluster = await startRedisCluster();
    onTestFinished(() => cluster.stop());
    const owner = "8743c9c0-0795-4907-87fd-6c719a6b4586:1";
    for (const { client } of [0, 1, 2].map((index) => cluster.member(index)))
      await client
        .eval("redis.call('hset',KEYS[1],ARGV[1],1) redis.call('expire',KEYS[1],600)", 1, LOCK, owner)
        .catch(String);
    const { readRising, why } = await watch(cluster.url(0));
    expect(await why()).not.toMatch(FINDING);
    const renew = () => cluster.member(0).client.eval("return 1", 2, "a", "b").catch(String);
    const timer = setInterval(renew, 10_000);
    onTestFinished(() => clearInterval(timer));
    const isReported = async () => (await readRising()).some(({ counter }) => counter === "errorstat_CROSSSLOT");
    await until(isReported, "the errors", 60_000);
    expect(await why()).toMatch(/^lock:feed: held.*^CROSSSLOT errors: /ms);
    await keepTrying(cluster.url(0), renew);
    await askUntil(cluster.url(0), /^lock:feed: held.*^CROSSSLOT errors: /ms);
  }, 120_000);

  test("a lock word outweighs a JSON value", async () => {
    const { client, url } = await startServer();
    await client.set("project_lock:7", '{"status":"CLOSING","owner":{"id":1}}');
    const answer = await run(url, "why", "project_lock:7", "--verbose");
    expect(answer).toMatch(/may be a lock.*force-expire/s);
    expect(answer).not.toContain("looks like data");
  });

  test("refused acquires outweigh a sign of data only if they offer a value of the stored form", async () => {
    const { client, url } = await startServer();
    await client.set("shared_cache_dataset", randomBytes(16).toString("hex"));
    await client.set("user:42", '{"name":"x"}');
    for (const [name, isLock] of Object.entries({ shared_cache_dataset: true, "user:42": false })) {
      expect(await run(url, "why", name)).toContain("looks like data");
      await keepTrying(url, (app) => acquire(app, name));
      await askUntil(url, /refused\D*(?:[3-9]|\d\d+) times/, trace(name));
      const answer = await run(url, "why", name, "--verbose");
      expect([answer.includes("looks like data"), answer.includes("force-expire")], answer).toEqual([!isLock, isLock]);
    }
  });

  test("nothing suggests that waiting will free a re-entered lock", async () => {
    const { client, url } = await startServer();
    await client.multi().hset("orders", "8743c9c0-0795-4907-87fd-6c719a6b4586:71", 5).pexpire("orders", 30_000).exec();
    const answer = await run(url, "why", "orders");
    expect(answer.split("\n")[1]).toContain("holds it 5 times");
    expect(answer + (await run(url, "why", "orders", "--verbose"))).not.toMatch(/expires soon|wait for the TTL/);
  });

  test("the command for a random token with a TTL identifies its hold", async () => {
    const { client, url } = await startServer();
    await client.set(LOCK, randomBytes(16).toString("hex"), "EX", 3000);
    const answer = await run(url, "why", LOCK);
    expect(answer).toContain(" --hold ");
    expect(answer).not.toContain("compares only the value");
  });

  test("a trace says that a cleaner deleted the lock with other keys", async () => {
    const { url } = await startServer();
    await keepTrying(`${url}?connectionName=worker`, acquire);
    await keepTrying(`${url}?connectionName=cleaner`, (client) => client.unlink("a", LOCK, "b", "c"));
    const finding = /deleted in one command with 3 other keys, whoever held it\. Another client sent it/;
    expect(await askUntil(url, finding, trace())).toMatch(finding);
  });

  test("a trace of holds that expire says what tells the causes apart", async () => {
    const { url } = await startServer();
    await keepTrying(url, (client) => client.set(LOCK, randomBytes(16).toString("hex"), "PX", 300, "NX"));
    const finding = /whether the work was still running at the expiry\. If so, .* If not, .*key prefix/;
    expect(await askUntil(url, finding, trace())).toMatch(finding);
  });
});
