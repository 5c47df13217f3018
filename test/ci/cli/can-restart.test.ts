import { randomBytes } from "node:crypto";
import { afterAll, beforeAll, beforeEach, describe, expect, onTestFinished, test } from "vitest";
import { Redlock } from "@/lib/engine/package";
import { makeCommandLine } from "../../support/console/command-line";
import { apiTokenOf, makeRoutedCommandLine, type RoutedCommandLine } from "../../support/console/command-routes";
import { runMaintenanceScript } from "../../support/console/rollout";
import { lockOnce, MARKER, PATIENT, restartWithData } from "../../support/engine/default-guard";
import type { TestServer } from "../../support/servers/redis-server";
import { startBehindSentinels, startReplicated } from "../../support/servers/replicated";
import { until } from "../../support/until";

type Three = readonly [TestServer, TestServer, TestServer];

/** As node-redlock and redis-py write it. */
const newToken = () => randomBytes(16).toString("hex");

async function hold(servers: readonly TestServer[], name: string, token = newToken(), ttlMs = 300_000) {
  for (const { client } of servers) await client.set(name, token, "PX", ttlMs);
  return token;
}

async function setUp() {
  const commands = await makeCommandLine();
  onTestFinished(commands.remove);
  return { ...commands, servers: commands.servers as Three };
}

describe.each(["directly", "through a console"] as const)("%s", (route) => {
  let commands: RoutedCommandLine;
  let a: TestServer;
  let b: TestServer;
  let c: TestServer;
  beforeAll(async () => {
    commands = await makeRoutedCommandLine(route);
    [a, b, c] = commands.servers as Three;
  });
  beforeEach(async () => {
    for (const { client } of commands.servers) for (const key of await client.keys("*")) await client.del(key);
  });
  afterAll(() => commands.remove());
  const check = (...words: string[]) => commands.run(["can-restart", ...words]);

  test("a node can restart if every lock keeps a quorum without it", async () => {
    await hold([a, b, c], "billing:lock:daily");
    await hold([a, b], "billing:lock:hourly");
    await c.client.set("cache:page:7", "<html>", "PX", 300_000);
    expect(await check("c", "--wait", "20s")).toMatchObject({ code: 0, out: expect.stringMatching(/^Yes\./) });
  });

  test("a lock with a bare quorum and a lock on that server alone are named, the moment they are acquired", async () => {
    await hold([a, c], "billing:lock:nightly");
    await hold([c], "lock:export", newToken(), 200_000);
    const { code, out } = await check("c");
    expect(out).toMatch(
      /^Not yet\. If c loses its data, 2 locks are lost:\nLOCK +KEYS +WITHOUT c +TTL LEFT\nbilling:lock:nightly +a c +1 of 3 .*\nlock:export.* +c +none /,
    );
    expect(code).toBe(1);
    expect(await check("b", "--wait", "20s")).toMatchObject({ code: 0 });
    expect(await check("c", "--keeps-data", "--wait", "20s")).toMatchObject({ code: 0 });
  });

  test("a key that expires long before its lock does not count", async () => {
    await hold([b], "billing:lock:nightly", await hold([a, c], "billing:lock:nightly"), 100_000);
    expect(JSON.parse((await check("c", "--json")).out)).toMatchObject({
      answer: "not_yet",
      locks: [{ resource: "billing:lock:nightly", nodes: ["a", "b", "c"], keysLeft: 1 }],
    });
    expect(await check("b", "--wait", "20s")).toMatchObject({ code: 0 });
  });

  test("a waiter's key beside the holder's quorum does not count", async () => {
    await hold([a, b], "billing:lock:nightly");
    await hold([c], "billing:lock:nightly");
    expect(await check("c", "--wait", "20s")).toMatchObject({ code: 0 });
  });

  test("--wait passes once the lock is released", async () => {
    await hold([c], "lock:export");
    const waiting = commands.start(["can-restart", "c", "--wait", "2m"]);
    let progress = "";
    waiting.child.stderr.on("data", (text) => {
      progress += text;
    });
    await until(() => progress.includes("Waiting for lock:export"), "the first check");
    await c.client.del("lock:export");
    expect(await waiting.finished).toMatchObject({ code: 0 });
  });

  test("an interrupted wait does not pass", async () => {
    await hold([c], "lock:export");
    const waiting = commands.start(["can-restart", "c", "--wait", "2m"]);
    waiting.child.stderr.once("data", () => waiting.child.kill("SIGINT"));
    expect((await waiting.finished).code).not.toBe(0);
  });

  test("many locks are counted, and ten are listed", async () => {
    const writes = Array.from({ length: 1500 }, (_, id) => ["set", `lock:job:${id}`, newToken(), "PX", "300000"]);
    await c.client.pipeline(writes).exec();
    const read = async () => JSON.parse((await check("c", "--json")).out);
    await expect.poll(read).toMatchObject({ answer: "not_yet", lockCount: 1500, locks: { length: 10 } });
  });

  test("an unknown node is an error that lists the nodes", async () => {
    expect(await check("d")).toMatchObject({ code: 2, err: expect.stringContaining("The nodes are: a, b, c.") });
  });

  if (route === "through a console")
    test("a viewer gets the answer, but no session ID", async () => {
      const id = "8f3kq0d9s7a6m5n4b3v2c1x0zz";
      await c.client.set(`PHPREDIS_SESSION:${id}_LOCK`, "web-1|4242", "PX", 300_000);
      const headers = { authorization: `Bearer ${apiTokenOf("wall")}` };
      const text = await (await fetch(`${commands.url}/api/v1/cluster/can-restart`, { headers })).text();
      const { nodes } = JSON.parse(text).data;
      expect(nodes[2]).toMatchObject({ node: "c", answer: "not_yet", lockCount: 1 });
      expect(text).not.toContain(id);
      expect(Buffer.from(nodes[2].locks[0].pathId.slice(1), "base64url").toString()).not.toContain(id);
    });

  test("no node can restart while another is down, and the keys of that one are unknown", async () => {
    await b.kill();
    for (const words of [["c"], ["c", "--keeps-data"]])
      await expect
        .poll(() => check(...words))
        .toMatchObject({
          code: 1,
          out: "Not yet. Without c, 1 node can grant locks, and a quorum needs 2: b is down.\n",
        });
    expect(await check("b")).toMatchObject({ code: 3, out: expect.stringMatching(/^Unknown\. b was not read/) });
    expect(await check("b", "--keeps-data", "--wait", "20s")).toMatchObject({ code: 0 });
    await b.restart();
  });
});

test("it never passes for keys that the Redis user may not list", async () => {
  const { servers, nodes, run } = await setUp();
  await hold([servers[2]], "lock:export");
  for (const { client } of servers) await client.acl("SETUSER", "blind", "on", ">secret", "~*", "&*", "+@all", "-scan");
  const env = { REDLOCK_NODES: nodes.map((url) => url.replace("//", "//blind:secret@")).join() };
  expect(await run(["can-restart", "c"], env)).toMatchObject({ code: 3 });
});

test("without tracking, it sees a lock that was acquired while it waited for another", async () => {
  const { servers, nodes, start } = await setUp();
  const [, , c] = servers;
  for (const { client } of servers)
    await client.acl("SETUSER", "poll", "on", ">secret", "~*", "&*", "+@all", "-client");
  await c.client.eval("for i = 1, 20000 do redis.call('SET', 'page:' .. i, 'x') end", 0);
  await hold([c], "lock:export");
  const env = { REDLOCK_NODES: nodes.map((url) => url.replace("//", "//poll:secret@")).join() };
  const waiting = start(["can-restart", "c", "--wait", "15s"], env);
  await new Promise((resolve) =>
    waiting.child.stderr.on("data", (text) => `${text}`.includes("Waiting") && resolve(0)),
  );
  await hold([c], "report:lock");
  await c.client.del("lock:export");
  expect(await waiting.finished).toMatchObject({ code: 1, out: expect.stringContaining("report:lock") });
});

test("it waits after another node's loss, but only once an engine client has found it", async () => {
  const { servers, nodes, run } = await setUp();
  const application = new Redlock([...nodes], PATIENT);
  await lockOnce(application);
  expect(await run(["can-restart", "b"])).toMatchObject({ code: 0 });
  await servers[0].restart();
  await until(async () => {
    await lockOnce(application);
    return (await servers[0].client.exists(MARKER)) === 1;
  }, "the application to record the loss");
  await application.quit();
  const refusal = /^Not yet\. Wait .*, until engine clients trust a again: it restarted without its data/;
  expect(await run(["can-restart", "b"])).toMatchObject({ code: 1, out: expect.stringMatching(refusal) });
  await servers[0].restart();
  expect(await run(["can-restart", "b"])).toMatchObject({ code: 0 });
});

test("a single Redis needs no other node, but no held lock", async () => {
  const { run, servers } = await setUp();
  const check = () => run(["can-restart", "main"], { REDLOCK_NODES: `${servers[0].url}#main` });
  expect(await check()).toMatchObject({ code: 0, out: "Yes. No held lock depends on main.\n" });
  await hold([servers[0]], "leader:lock");
  expect(await check()).toMatchObject({ code: 1 });
  await servers[0].kill();
  const env = { REDLOCK_NODES: `${servers[0].url}#main` };
  expect(await run(["can-restart", "main", "--keeps-data"], env)).toMatchObject({ code: 3 });
});

test("a read lock counts while one reader stays, although others come and go", async () => {
  const { servers, run } = await setUp();
  const { client } = servers[2];
  const reader = (thread: number) => `3f2b8c1e-5a47-4d09-9c36-7e1f0a2b4d68:${thread}`;
  await client.multi().hset("lock:catalog", "mode", "read", reader(1), 1).pexpire("lock:catalog", 300_000).exec();
  let thread = 2;
  const swap = () =>
    client.multi().hdel("lock:catalog", reader(thread)).hset("lock:catalog", reader(++thread), 1).exec();
  const timer = setInterval(swap, 10);
  const answer = await run(["can-restart", "c", "--wait", "2s"]).finally(() => clearInterval(timer));
  expect(answer).toMatchObject({ code: 1, out: expect.stringContaining("lock:catalog") });
});

test("a primary's locks count despite its replicas, and with its data it needs one in sync", async () => {
  const { run } = await setUp();
  const { primary, replicas, unlink } = await startReplicated({ replicas: 1 });
  const env = { REDLOCK_NODES: `${primary.url}#main,${replicas[0]?.url}#copy` };
  await hold([primary], "leader:lock");
  expect(await run(["can-restart", "main"], env)).toMatchObject({ code: 1 });
  expect(await run(["can-restart", "copy"], env)).toMatchObject({ code: 0 });
  expect(await run(["can-restart", "main", "--keeps-data", "--wait", "30s"], env)).toMatchObject({ code: 0 });
  await unlink();
  await expect
    .poll(() => run(["can-restart", "main", "--keeps-data"], env))
    .toMatchObject({ code: 1, out: expect.stringContaining("is in sync, so a failover could lose locks") });
});

describe("the manual's scripts", () => {
  test("an empty rollout waits for a lock that has lost a key, and then ends", async () => {
    const commands = await setUp();
    const { servers } = commands;
    await hold(servers, "billing:lock:nightly");
    const events: string[] = [];
    const code = await runMaintenanceScript(commands, "systemctl", {
      async restart(node) {
        events.push(node);
        await servers["abc".indexOf(node)]?.restart();
      },
      onLine(line) {
        if (!line.includes("Waiting for billing:lock:nightly") || events.includes("released")) return;
        events.push("released");
        for (const { client } of servers) void client.del("billing:lock:nightly");
      },
    });
    expect({ code, events }).toEqual({ code: 0, events: ["a", "released", "b", "c"] });
  });

  test("a rollout with data ends while a lock is held, which keeps its keys", async () => {
    const commands = await setUp();
    const { servers } = commands;
    const token = await hold([servers[1]], "leader:lock");
    const restart = (node: string) => restartWithData(servers["abc".indexOf(node)] as TestServer);
    expect(await runMaintenanceScript(commands, "systemctl", { words: ["--keeps-data"], restart })).toBe(0);
    expect(await servers[1].client.get("leader:lock")).toBe(token);
  });

  test("a planned failover keeps a held lock, and ends with one primary", async () => {
    const commands = await setUp();
    const { url, primary, sentinels, untilPromoted } = await startBehindSentinels();
    const token = await hold([primary], "leader:lock");
    const env = { REDLOCK_NODES: `${url}#main`, SENTINEL_URL: `redis://127.0.0.1:${sentinels[0]?.port}` };
    const lines: string[] = [];
    const code = await runMaintenanceScript(commands, "FAILOVER", { env, onLine: (line) => lines.push(line) });
    expect(code, lines.join("\n")).toBe(0);
    expect(await primary.client.info("replication"), lines.join("\n")).toContain("role:slave");
    expect(await (await untilPromoted()).client.get("leader:lock")).toBe(token);
  });
});
