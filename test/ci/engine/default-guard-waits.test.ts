// The default guard's longest wait, and what it does a minute after a loss. The tests run together to share that minute.

import { describe, test, vi } from "vitest";
import {
  challenge,
  DAY_MS,
  elapse,
  GRACE_MS,
  HEARS_ALL,
  HOUR_MS,
  hold,
  LOCK,
  MARGIN_MS,
  MINUTE_MS,
  ONCE,
  restartWithData,
  SHORT_TTL_MS,
  startHolderProcess,
  startRig,
  stopReplication,
  switchRoles,
  tryLock,
  untilGranted,
  warmUp,
} from "../../support/engine/guard-rig";
import type { TestServer } from "../../support/servers/redis-server";
import { until } from "../../support/until";

vi.setConfig({ maxConcurrency: 20 });

const LONGEST_WAIT_MS = 30_000;

const overAMinute = (reason: string) => elapse(MINUTE_MS + 2000, reason);

describe.concurrent("with no option set", () => {
  test("a lock of a day waits at most 30s after the only node restarts empty", async (context) => {
    const { servers, connect } = await startRig(context, 1);
    const client = connect();
    await untilGranted(client, "daily", DAY_MS);
    await servers[0].restart();
    await untilGranted(client, "daily", DAY_MS, LONGEST_WAIT_MS + MARGIN_MS);
  });

  test("a short lock waits only for its own TTL, although a lock of 30 days was taken once", async (context) => {
    const { servers, connect } = await startRig(context, 1);
    const client = connect();
    await untilGranted(client, "monthly", 30 * DAY_MS);
    await servers[0].restart();
    await untilGranted(client, "job", SHORT_TTL_MS, SHORT_TTL_MS + MARGIN_MS);
  });

  test("calls during the wait after an empty restart are quorum_unreachable, and write no key", async (context) => {
    const rig = await startRig(context, 1);
    const [server] = rig.servers;
    const clients = [rig.connect(), rig.connect()];
    await warmUp(...clients);
    await server.restart();
    await server.client.watch(LOCK);
    const outcomes = new Set<string>();
    const stops = clients.map((client) =>
      rig.repeat(async () => outcomes.add(await tryLock(client, LOCK, HOUR_MS, ONCE)), 10),
    );
    await elapse(3 * GRACE_MS, "the calls go on after the grace period");
    await Promise.all(stops.map((stop) => stop()));
    context.expect([...outcomes]).toEqual(["quorum_unreachable"]);
    // Redis discards the transaction if the watched key has been written.
    context.expect(await server.client.multi().ping().exec()).not.toBeNull();
  });

  test("a refusal after an empty restart names the time left, and bootstrap ends the wait", async (context) => {
    const { servers, connect } = await startRig(context, 1);
    const client = connect();
    await warmUp(client);
    await servers[0].restart();
    await until(() => client.status().every(({ condition }) => condition !== "unreachable"), "the node");
    await context.expect(client.acquire([LOCK], 20_000)).rejects.toThrow(/\b\d+(\.\d)?s\b/);
    await context.expect.poll(() => client.bootstrap()).toMatchObject([{ kind: "done" }]);
    context.expect(await tryLock(client, LOCK, HOUR_MS)).toBe("acquired");
  });

  test("a minute after a restart, a released lock of 30 days has no effect", async (context) => {
    const { servers, connect } = await startRig(context, 3);
    const [, , c] = servers;
    const client = connect();
    await untilGranted(client, "monthly", 30 * DAY_MS);
    await Promise.all(servers.map(restartWithData));
    // A loss is dated when a process first notices it.
    await warmUp(client, ...servers.map((server) => connect([server])));
    await overAMinute("the restart is a recent loss for a minute");
    await c.client.set(LOCK, "a leftover");
    context.expect(await tryLock(client, LOCK, 10_000)).toBe("acquired");

    const patient = connect(servers, HEARS_ALL);
    await warmUp(patient);
    c.pause();
    const { kind, ballots } = await patient.tryAcquire(["job"], 30_000);
    const votes = ballots.map(({ vote }) => vote.kind);
    c.resume();
    context.expect({ kind, votes }).toEqual({ kind: "acquired", votes: ["granted", "granted", "pending"] });
  });

  test("a test suite with a new client for each test may flush servers that are over a minute old", async (context) => {
    const { servers, connect } = await startRig(context, 3);
    await overAMinute("a missing marker on a younger server counts as a restart");
    const times: number[] = [];
    for (let round = 0; round < 7; round += 1) {
      for (const { client } of servers) await client.flushall();
      const startedAt = performance.now();
      const outcome = await connect().tryAcquire(["leaked"], HOUR_MS);
      times.push(performance.now() - startedAt);
      context.expect(outcome.kind).toBe("acquired");
      await outcome.settled();
    }
    // A busy machine may delay a few calls. A grace period would delay them all.
    context.expect(times.filter((ms) => ms >= GRACE_MS).length).toBeLessThan(3);
  });

  for (const [event, restart] of [
    ["with their data", restartWithData],
    ["empty", (server: TestServer) => server.restart()],
  ] as const) {
    test(`one of two cron jobs gets the lock with its first call, long after the nodes restarted ${event}`, async (context) => {
      const { servers, connect } = await startRig(context, 3);
      const earlier = connect();
      await warmUp(earlier);
      await earlier.quit();
      await Promise.all(servers.map(restart));
      await overAMinute("the servers must be old");
      const outcomes = await Promise.all([connect(), connect()].map((job) => job.tryAcquire(["cron"], HOUR_MS, ONCE)));
      context.expect(outcomes.map(({ kind }) => kind).sort()).toEqual(["acquired", "not_acquired"]);
    });
  }

  test("a cron job gets the lock with its first call, long after a failover", async (context) => {
    const { servers, connect, addReplica } = await startRig(context, 1);
    const [primary] = servers;
    const replica = await addReplica(primary);
    const earlier = connect();
    await warmUp(earlier);
    await earlier.quit();
    await stopReplication(primary, replica);
    await switchRoles(primary, replica);
    await overAMinute("the servers must be old");
    context.expect(await tryLock(connect([replica]), "cron", HOUR_MS, ONCE)).toBe("acquired");
  });

  test("a lock is still held after its holder's event loop was blocked for a minute", async (context) => {
    const rig = await startRig(context, 3);
    const holder = await startHolderProcess(rig, HOUR_MS);
    await elapse(1200, "a holder checks its lock after a second");
    context.expect(await holder.block(MINUTE_MS)).toBe(true);
    context.expect(await tryLock(rig.connect(), LOCK)).toBe("held_by_other");
  });

  test("a lock is still held after Redis was down for a minute and kept its data", async (context) => {
    const rig = await startRig(context, 1);
    const [server] = rig.servers;
    const lock = await hold(rig.connect());
    await server.client.save();
    await server.kill();
    await elapse(MINUTE_MS, "the node's downtime");
    await server.restart();
    await challenge(context, rig, lock, rig.connect())();
  });
});
