// What must keep working although the restart guard is on by default, and the waits that it costs.

import { describe, test } from "vitest";
import type { Redlock, RedlockWarning } from "@/lib/engine/package";
import {
  ageMarkers,
  lockOnce,
  MARKER,
  PATIENT,
  restartWithData,
  startNodes,
  untilVoting,
} from "../../support/engine/default-guard";
import { loadReleasedEngine } from "../../support/released-engine";
import { imitate } from "../../support/servers/imitation";
import { Link } from "../../support/servers/link";
import { REDIS_CLOUD } from "../../support/servers/providers";
import type { TestServer } from "../../support/servers/redis-server";
import { until } from "../../support/until";

const ONCE = { retryCount: 0 };
const HOUR_MS = 3_600_000;
const KINDS = [{}, { fencing: true }, { fair: true }];

async function tryOnce(client: Redlock, resource = "job", ttlMs = 60_000, settings = {}): Promise<string> {
  const outcome = await client.tryAcquire([resource], ttlMs, { ...ONCE, ...settings });
  if (outcome.kind === "not_acquired") return outcome.refusal;
  await (await outcome.lock.release()).settled();
  return outcome.kind;
}

function collectWarnings(client: Redlock): RedlockWarning[] {
  const warnings: RedlockWarning[] = [];
  client.on("warning", (warning) => warnings.push(warning));
  return warnings;
}

async function readStat({ client }: TestServer, name: string): Promise<number> {
  return Number(new RegExp(`^${name}[:=](?:c\\w+=)?(\\d+)`, "m").exec(await client.info("everything"))?.[1] ?? 0);
}

/** Of one key only: the server also denies the commands of each probe, so its total grows with time. */
async function countDenials({ client }: TestServer, key: string): Promise<number> {
  const entries = (await client.call("ACL", "LOG", 128)) as unknown[][];
  const field = (entry: unknown[], name: string) => entry[entry.indexOf(name) + 1];
  return entries.reduce((sum, entry) => sum + (field(entry, "object") === key ? Number(field(entry, "count")) : 0), 0);
}

describe.concurrent("new nodes", () => {
  for (const settings of KINDS) {
    const kind = Object.keys(settings)[0] ?? "plain";

    test(`one grants at once: ${kind}`, async (context) => {
      const { connect } = await startNodes(context, 1);
      context.expect(await tryOnce(connect(), "job", 60_000, settings)).toBe("acquired");
    });

    test(`five grant at once, and two can stop right afterward: ${kind}`, async (context) => {
      const { servers, connect } = await startNodes(context, 5);
      const client = connect();
      context.expect(await tryOnce(client, "job", 60_000, settings)).toBe("acquired");
      await Promise.all([servers[0].kill(), servers[1].kill()]);
      context.expect(await tryOnce(client, "job", 60_000, settings)).toBe("acquired");
      context.expect(await tryOnce(connect(), "job", 60_000, settings)).toBe("acquired");
    });

    test(`five with two down grant to eight clients that start together: ${kind}`, async (context) => {
      const { servers, connect } = await startNodes(context, 5);
      await Promise.all([servers[0].kill(), servers[3].kill()]);
      const tries = Array.from({ length: 8 }, (_, index) => tryOnce(connect(), `job:${index}`, 60_000, settings));
      context.expect(await Promise.all(tries)).toEqual(Array(8).fill("acquired"));
    });
  }

  test("are all admitted although one is slow", async (context) => {
    const { servers, connect } = await startNodes(context, 5);
    const client = connect(servers, { nodeTimeoutMs: undefined });
    await untilVoting(client);
    await servers[0].client.call("CLIENT", "PAUSE", 200);
    await lockOnce(client);
    await Promise.all([servers[3].kill(), servers[4].kill()]);
    context.expect(await tryOnce(connect())).toBe("acquired");
  });

  test("give one lock to one of eight clients that start together", async (context) => {
    const { connect } = await startNodes(context, 5);
    const outcomes = await Promise.all(Array.from({ length: 8 }, () => connect().tryAcquire(["job"], 60_000)));
    context.expect(outcomes.filter(({ kind }) => kind === "acquired")).toHaveLength(1);
  });
});

describe.concurrent("with no option set", () => {
  test("a test suite may flush its nodes, one after another, before each test", async (context) => {
    const { servers, connect } = await startNodes(context, 3);
    const client = connect();
    for (let round = 0; round < 30; round += 1) {
      for (const { client: raw } of servers) {
        await raw.flushall();
        if (round % 2 === 1) context.expect(await tryOnce(client, "background")).toBe("acquired");
      }
      await client.acquire(["job"], 60_000, { ...ONCE, ...KINDS[round % 3] });
    }
  });

  for (const count of [1, 3]) {
    test(`${count} of three nodes restart with their data while a lock is held for an hour`, async (context) => {
      const { servers, connect } = await startNodes(context, 3);
      const client = connect();
      const lock = await client.acquire(["long"], HOUR_MS);
      for (const server of servers.slice(0, count)) {
        await until(async () => (await server.client.exists("long")) === 1, "the key");
        await restartWithData(server);
        await until(async () => (await server.client.get(MARKER))?.includes("restarted") === true, "the check");
        await untilVoting(client);
        context.expect(await tryOnce(client, "other", 3000)).toBe("acquired");
      }
      await ageMarkers(servers, 3100);
      await servers[2].kill();
      for (const settings of KINDS) context.expect(await tryOnce(client, "other", 3000, settings)).toBe("acquired");
      context.expect(lock.signal.aborted).toBe(false);
    });
  }

  test("a holder keeps its lock while three nodes restart empty in turn", async (context) => {
    const { servers, connect } = await startNodes(context, 3);
    const client = connect();
    const lock = await client.acquire(["leader"], 60_000);
    for (const server of servers) {
      await server.restart();
      await untilVoting(client);
      await lock.extend(60_000);
      await until(async () => (await server.client.get("leader")) === lock.token, "the key to be restored");
    }
    context.expect((await lock.release()).kind).toBe("released");
  });

  for (const [event, restart] of [
    ["with their data", restartWithData],
    ["empty", (server: TestServer) => server.restart()],
  ] as const) {
    test(`one of two cron jobs gets the lock with one call, after all nodes restarted ${event}`, async (context) => {
      const { servers, connect } = await startNodes(context, 3);
      const earlier = connect();
      await lockOnce(earlier);
      await earlier.quit();
      await Promise.all(servers.map(restart));
      const outcomes = await Promise.all([connect(), connect()].map((job) => job.tryAcquire(["cron"], HOUR_MS, ONCE)));
      context.expect(outcomes.map(({ kind }) => kind).sort()).toEqual(["acquired", "not_acquired"]);
    });
  }

  test("a call that won a quorum tries again without retries, if a rival's key is in the way", async (context) => {
    const { servers, connect } = await startNodes(context, 3);
    const client = connect();
    await lockOnce(client);
    await servers[0].client.flushall();
    await servers[1].client.set("job", "a rival's attempt");
    const acquiring = client.tryAcquire(["job"], 60_000, ONCE);
    // The failed attempt releases its keys, as the rival's does.
    await until(async () => (await servers[0].client.exists(MARKER)) === 1, "the first attempt");
    await servers[1].client.del("job");
    context.expect((await acquiring).kind).toBe("acquired");
  });

  test("nodes with an eviction policy vote, and only they are asked for their evictions", async (context) => {
    const { servers, connect } = await startNodes(context, 3);
    const [cache, other, stopped] = servers;
    await cache.client.config("SET", "maxmemory-policy", "allkeys-lru");
    await cache.client.config("SET", "maxmemory", "1gb");
    const client = connect();
    await lockOnce(client);
    await stopped.kill();
    for (let round = 0; round < 100; round += 1) context.expect(await tryOnce(client)).toBe("acquired");
    context.expect(await readStat(cache, "cmdstat_info")).toBeGreaterThan(100);
    context.expect(await readStat(other, "cmdstat_info")).toBeLessThan(50);
  });

  test("the smallest ACL locks with one warning for each node, which is asked for the marker once", async (context) => {
    const user = "--user app on >secret ~job* +eval +evalsha +get +set +del".split(" ");
    const { servers, connect } = await startNodes(context, 3, user);
    const client = connect(servers.map(({ url }) => url.replace("//", "//app:secret@")));
    const warnings = collectWarnings(client);
    const locks = Array.from({ length: 10 }, (_, index) => tryOnce(client, `job:${index}`));
    context.expect(await Promise.all(locks)).toEqual(Array(10).fill("acquired"));
    // A quorum does not wait for the third node, whose first denials may still be to come.
    await context.expect
      .poll(() => warnings.filter(({ code }) => code === "unguarded").length, { timeout: 30_000 })
      .toBe(3);
    const denials = await countDenials(servers[0], MARKER);
    context.expect(denials).toBeGreaterThan(0);
    for (let round = 0; round < 100; round += 1) context.expect(await tryOnce(client)).toBe("acquired");
    context.expect(await countDenials(servers[0], MARKER)).toBe(denials);
    const unguarded = warnings.filter(({ code }) => code === "unguarded").map(({ message }) => message);
    context.expect(unguarded).toEqual(Array(3).fill(context.expect.stringContaining("~redlock:{guard}:*")));
  });

  test("a missing password is named as the cause, and the node votes once it needs none", async (context) => {
    const { servers, connect } = await startNodes(context, 1);
    await servers[0].client.config("SET", "requirepass", "secret");
    const client = connect();
    await context.expect(client.acquire(["job"], 8000, ONCE)).rejects.toThrow("NOAUTH Authentication required");
    await servers[0].client.config("SET", "requirepass", "");
    await context.expect.poll(() => tryOnce(client)).toBe("acquired");
  });

  test("a user without INFO and TIME is still guarded against a flush", async (context) => {
    const user = "--user app on >secret ~* +eval +evalsha +get +set +del".split(" ");
    const { servers, connect } = await startNodes(context, 3, user);
    const client = connect(servers.map(({ url }) => url.replace("//", "//app:secret@")));
    await lockOnce(client);
    await servers[0].client.flushall();
    await servers[1].client.set("job", "the holder's last key");
    context.expect(await tryOnce(client)).toBe("held_by_other");
    context.expect(await tryOnce(client, "other")).toBe("acquired");
  });

  test("where scripts may not run INFO, it is tried once, and the run ID is checked for each connection", async (context) => {
    const { connect } = await startNodes(context, 0);
    const { url, server, stop } = await imitate({ ...REDIS_CLOUD, refusesInfoInScripts: true });
    context.onTestFinished(stop);
    const client = connect([url]);
    const countErrors = () => readStat(server, "errorstat_ERR");
    await lockOnce(client);
    const errors = await countErrors();
    for (let round = 0; round < 100; round += 1) context.expect(await tryOnce(client)).toBe("acquired");
    context.expect((await countErrors()) - errors).toBeLessThan(30);
    await restartWithData(server);
    await until(async () => (await server.client.get(MARKER))?.includes("restarted") === true, "the check");
    context.expect(await tryOnce(client)).toBe("acquired");
  });

  test("applications may spell addresses differently, share some nodes, and add one at a time", async (context) => {
    const { servers, connect } = await startNodes(context, 5);
    const link = await Link.start(servers[0].port);
    context.onTestFinished(() => link.close());
    for (let count = 1; count <= 5; count += 1)
      context.expect(await tryOnce(connect(servers.slice(0, count)))).toBe("acquired");
    context.expect(await tryOnce(connect([link.url, ...servers.slice(1)]))).toBe("acquired");
    context.expect(await tryOnce(connect(servers.slice(2)))).toBe("acquired");
  });

  test("clients with the full guard, also of the last release, keep their quarantine and their votes", async (context) => {
    const { servers, connect } = await startNodes(context, 3);
    const guard = { mode: "full", maxTtlMs: 60_000 } as const;
    const released = new (loadReleasedEngine().Redlock)(
      servers.map(({ url }) => url),
      { ...PATIENT, guard },
    );
    context.onTestFinished(() => released.quit());
    const [full, auto] = [connect(servers, { guard }), connect()];
    const tryAll = async () => [await tryOnce(full), await tryOnce(auto), await tryOnce(full), await tryOnce(released)];
    context
      .expect(await tryAll())
      .toEqual(["quorum_unreachable", "acquired", "quorum_unreachable", "quorum_unreachable"]);
    await full.bootstrap();
    context.expect(await tryAll()).toEqual(Array(4).fill("acquired"));
  });

  test("a drained node has no vote", async (context) => {
    const { servers, connect } = await startNodes(context, 1);
    const client = connect();
    await lockOnce(client);
    await servers[0].client.set("redlock:{guard}:node", "ab|0|cd|60000|0|drain");
    for (const settings of KINDS)
      await context
        .expect(client.acquire(["job"], 8000, { ...ONCE, ...settings }))
        .rejects.toThrow("drained by an operator");
  });

  test("with the guard off, no key stays in Redis", async (context) => {
    const { servers, connect } = await startNodes(context, 1);
    await lockOnce(connect(servers, { guard: { mode: "off" }, identify: false }));
    context.expect(await servers[0].client.keys("*")).toEqual([]);
  });
});

describe.concurrent("the waits", () => {
  test("after an empty restart of the only node, each lock waits for its own TTL", async (context) => {
    const { servers, connect } = await startNodes(context, 1);
    const client = connect();
    await lockOnce(client);
    await servers[0].restart();
    await until(async () => (await servers[0].client.get(MARKER))?.includes("emptied") === true, "the check");
    await ageMarkers(servers, 10_000);
    context.expect(await tryOnce(client, "job", 9000)).toBe("acquired");
    await context
      .expect(client.acquire(["job"], HOUR_MS, ONCE))
      .rejects.toThrow(/quarantined for another 1h.*without its data/);
    context.expect(await tryOnce(connect(), "job", HOUR_MS)).toBe("quorum_unreachable");
  });

  test("a process that saw an empty restart corrects one that took it for a first use", async (context) => {
    const { servers, connect } = await startNodes(context, 1);
    const link = await Link.start(servers[0].port);
    context.onTestFinished(() => link.close());
    const witness = connect([link.url]);
    await lockOnce(witness);
    link.hold("both");
    await servers[0].restart();
    const newcomer = connect();
    await lockOnce(newcomer);
    link.heal();
    await until(async () => (await servers[0].client.get(MARKER))?.includes("emptied") === true, "the check");
    context.expect(await tryOnce(newcomer)).toBe("quorum_unreachable");
  });

  test("a node that keeps evicting counts only while every node answers", async (context) => {
    const { servers, connect } = await startNodes(context, 3, ["--maxmemory-policy", "volatile-lru"]);
    const client = connect();
    await lockOnce(client);
    await servers[0].client.set("cached", "x".repeat(1_000_000), "EX", 600);
    await servers[0].client.config("SET", "maxmemory", 1);
    await servers[0].client.config("SET", "maxmemory", 0);
    context.expect(await tryOnce(client)).toBe("acquired");
    await servers[1].kill();
    await context.expect(client.acquire(["job"], 60_000, ONCE)).rejects.toThrow("it evicted keys");
    await ageMarkers([servers[0], servers[2]], 61_000);
    context.expect(await tryOnce(client)).toBe("acquired");
  });
});
