import { randomUUID } from "node:crypto";
import type { Redis } from "ioredis";
import { expect, onTestFinished, test } from "vitest";
import { assessAvailability, type HoldList, type IncidentList, resourceIdOf } from "@/lib/contract";
import { AlertWorld } from "../../support/console/alert-world";
import { startConsole } from "../../support/console/console";
import { startRedisServers } from "../../support/servers/redis-server";
import { IS_SOAK } from "../../support/soak";
import { until } from "../../support/until";

const LOCK = "lock:report";

async function start(args: string[]) {
  const { servers, stop } = await startRedisServers(1, args);
  onTestFinished(stop);
  const running = await startConsole({ REDLOCK_NODES: `${servers[0]?.url}` });
  onTestFinished(async () => {
    running.process.kill("SIGCONT");
    await running.stop();
  });
  return { running, redis: servers[0]?.client as Redis };
}

if (IS_SOAK)
  test.for(["0", "3"])(
    "a suspension is a gap in one hold and no outage, with a server timeout of %s",
    async (timeout) => {
      const { running, redis } = await start(["--timeout", timeout]);
      const read = () => running.get<HoldList>(`/api/v1/locks/${resourceIdOf(LOCK)}/holds`);
      // Loading a route stalls the console, and an acquire and a renewal that arrive together are estimated to be two holds.
      await read();
      await running.get("/api/v1/locks");
      await redis.set(LOCK, randomUUID(), "PX", 5000);
      let renewals = 0;
      const timer = setInterval(() => void redis.pexpire(LOCK, 5000).then(() => (renewals += 1)), 1250);
      onTestFinished(() => clearInterval(timer));
      const untilRenewed = (count: number, from = renewals) =>
        until(() => renewals >= from + count, "renewals", 60_000);
      await until(async () => ((await read()).holds[0]?.renewals ?? 0) > 1, "the hold");
      running.process.kill("SIGSTOP");
      await untilRenewed(3);
      const suspendedAt = Date.now();
      await untilRenewed(3);
      running.process.kill("SIGCONT");
      expect(assessAvailability(await running.cluster()).canLose).toBe(0);
      // Estimated holds are written within five seconds.
      await untilRenewed(6);
      const { holds, gaps } = await read();
      expect(holds.map(({ end }) => end)).toEqual([null]);
      expect(gaps.filter((gap) => gap.from < suspendedAt && suspendedAt < gap.until)).toHaveLength(1);
      expect((await running.get<IncidentList>("/api/v1/incidents")).incidents).toEqual([]);
    },
  );

test("the server closes the trace of a suspended console before it evicts a lock", async () => {
  const { running, redis } = await start(["--maxmemory", "100mb", "--maxmemory-policy", "volatile-lru"]);
  await redis.set(LOCK, randomUUID(), "PX", 600_000);
  const isTraced = async () => /flags=O/.test(String(await redis.client("LIST")));
  expect(await running.get("/api/v1/trace")).toMatchObject({ warnings: [] });
  const traced = running.send("POST", "/api/v1/trace", { durationMs: 30_000 });
  await until(isTraced, "the trace");
  await running.cluster();
  running.process.kill("SIGSTOP");
  for (let megabytes = 0; megabytes < 150; megabytes += 0.5) await redis.set("page", "x".repeat(2 ** 19));
  expect([await isTraced(), await redis.exists(LOCK)]).toEqual([false, 1]);
  running.process.kill("SIGCONT");
  expect((await traced).status).toBe(200);
});

test.for([
  ["CONFIG SET maxmemory 40mb", /has only \d+ MB of memory free/],
  ["CONFIG SET client-output-buffer-limit pubsub_0_0_0", /set a hard limit/],
  ["ACL SETUSER default resetchannels", /&__redis__:invalidate/],
] as const)(
  "after %s, a trace warns beforehand, and only a lack of memory needs an override",
  async ([command, warning]) => {
    const world = await AlertWorld.start();
    const [name = "", ...args] = command.split(" ").map((word) => word.replaceAll("_", " "));
    await world.redis.call(name, ...args);
    const { call } = await world.startConsole();
    expect((await call("GET /trace", {})).warnings).toEqual([expect.stringMatching(warning)]);
    const isShortOfMemory = command.includes("maxmemory");
    if (isShortOfMemory) await expect(call("POST /trace", { body: { durationMs: 50 } })).rejects.toThrow(warning);
    const body = { durationMs: 50, acceptMemoryRisk: isShortOfMemory };
    const { endedBy, notes } = await call("POST /trace", { body });
    expect([endedBy, notes[0]]).toEqual(["duration", expect.stringMatching(warning)]);
  },
);

test("killed connections are no outage, and a killed server is one", async () => {
  const world = await AlertWorld.start();
  const { cluster } = await world.startConsole();
  const seen: { voting: number; available: number }[] = [];
  cluster.masters[0]?.onChange(() => {
    const status = cluster.status();
    seen.push({ voting: status.voting, available: assessAvailability(status).available });
  });
  await world.redis.call("CLIENT", "KILL", "USER", "default");
  await until(() => seen.some(({ voting }) => voting === 0) && seen.at(-1)?.voting === 1, "new connections");
  expect(seen.filter(({ available }) => available === 0)).toEqual([]);
  await world.servers[0]?.kill();
  await until(() => seen.at(-1)?.available === 0, "the outage");
});
