import { randomUUID } from "node:crypto";
import { expect, onTestFinished, test } from "vitest";
import { Redlock } from "@/lib/engine/package";
import { AlertWorld } from "../../support/console/alert-world";
import { PATIENT } from "../../support/engine/default-guard";
import { CommandLog } from "../../support/servers/command-log";

const LOCK = "lock:export";
const params = { id: LOCK };
const DAY_S = 86_400;

test("an engine client's checks and progress reach the console without a command", async () => {
  const world = await AlertWorld.start();
  const client = new Redlock(
    world.servers.map(({ url }) => url),
    PATIENT,
  );
  onTestFinished(() => client.quit());
  const lock = await client.acquire([LOCK], 600_000);
  const log = new CommandLog();
  onTestFinished(() => log.close());
  await log.watch(world.servers);
  for (let row = 1; row <= 1200; row += 1) lock.check();
  const other = await client.acquire(["lock:import"], 600_000);
  for (let row = 1; row <= 1200; row += 1) other.progress(`row ${row}`);
  await world.redis.echo("reported");
  await log.untilEachSaw("reported");
  expect(log.count("row ")).toBe(0);

  const { call } = await world.startConsole();
  const readFacts = async (id: string) => (await call("GET /locks/{id}", { params: { id } })).diagnosis.facts[0];
  await expect.poll(() => readFacts(LOCK)).toMatch(/^Last check .+ ago\. Checks so far: 1,200\.$/);
  await expect.poll(() => readFacts("lock:import")).toMatch(/^Last progress .+ ago: row 1200\.$/);
});

test("recent progress of any library leads the preview, and needs an accepted active holder", async () => {
  const world = await AlertWorld.start();
  await world.redis.set(LOCK, randomUUID(), "PX", 600_000);
  const { call } = await world.startConsole();
  const { holder } = await call("GET /locks/{id}", { params });
  const body = { fingerprint: holder?.fingerprint ?? "", reason: "it seems stuck" };
  const preview = () => call("POST /locks/{id}/force-expire", { params, body: { ...body, dryRun: true } });
  const { holdId, activeHolder } = await preview();
  expect(activeHolder).toBeUndefined();

  await world.redis.set(`${LOCK}:redlock-progress`, 1, "EX", DAY_S);
  await expect.poll(preview).toMatchObject({
    activeHolder: { reason: "alive" },
    situation: { kind: "alive", fact: expect.stringMatching(/^Last progress /) },
  });
  await expect(call("POST /locks/{id}/force-expire", { params, body: { ...body, holdId } })).rejects.toMatchObject({
    code: "lock_changed",
  });
  expect(await world.redis.exists(LOCK)).toBe(1);
  expect((await call("GET /locks", {})).locks.map(({ resource }) => resource)).toEqual([LOCK]);
});

test("an old report from before the console's start is a warning, which says why it sends no alert", async () => {
  const world = await AlertWorld.start(3);
  await world.everywhere((redis) => redis.set(LOCK, "6f1c2a9e-3b7d-4c58-9a10-5e2d8f4b7c63", "PX", 600_000));
  await world.redis.set(`${LOCK}:redlock-progress`, 1, "EX", DAY_S - 900);
  await world.servers[2]?.client.set(`${LOCK}:redlock-progress`, 1, "EX", DAY_S - 360);
  const { call } = await world.startConsole();
  await expect
    .poll(() => call("GET /locks/{id}", { params }))
    .toMatchObject({
      status: "suspect",
      diagnosis: { headline: expect.stringMatching(/^Last progress 6m.* ago, perhaps by an earlier holder/) },
      pendingAlert: { inMs: null, reason: expect.stringMatching(/^an earlier holder.* expected hold time/) },
    });
});
