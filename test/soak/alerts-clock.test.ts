import { randomUUID } from "node:crypto";
import { afterEach, beforeEach, describe, expect, onTestFinished, test } from "vitest";
import type { LocalCall } from "@/lib/api/run-endpoint";
import { AlertWorld, FIRING_AND_RESOLVED } from "../support/console/alert-world";
import { startAlertmanager } from "../support/servers/alertmanager";
import { until } from "../support/until";
import { takeOverWallClock, type WallClock } from "../support/wall-clock";

const STEP_MS = 10 * 60 * 1000;
const YEAR_MS = 365 * 24 * 60 * 60 * 1000;

let clock: WallClock;
beforeEach(() => {
  clock = takeOverWallClock();
});
afterEach(() => clock.restore());

async function listOutages(call: LocalCall): Promise<readonly { readonly until: number | null }[]> {
  const { events } = await call("GET /history", { query: { tz: "UTC" } });
  return events.filter((event) => event.kind === "outage");
}

describe("an alert fires and resolves in Alertmanager", () => {
  test.each([
    ["ahead, then back", STEP_MS, -STEP_MS],
    ["back, then ahead", -STEP_MS, STEP_MS],
    ["ahead for good", STEP_MS, 0],
    ["back while it fires", 0, -YEAR_MS],
    ["ahead while it fires", 0, YEAR_MS],
  ])("when the clock steps %s", async (_, beforeMs, duringMs) => {
    const world = await AlertWorld.start();
    const manager = await startAlertmanager();
    onTestFinished(() => manager.stop());
    world.webhooks.push({ url: manager.url, form: "alertmanager", afterMs: 0 });
    await world.startConsole();
    clock.step(beforeMs);
    await world.redis.set("lock:ledger", randomUUID());
    await until(async () => (await manager.alerts()).length === 1, "the alert to fire");
    clock.step(duringMs);
    await world.redis.del("lock:ledger");
    await until(async () => (await manager.alerts()).length === 0, "the alert to resolve");
    await world.untilMessages(2);
    expect(world.messages.map(({ event }) => event)).toEqual(FIRING_AND_RESOLVED);
  });
});

test.each([
  ["ahead and most of the way back", [STEP_MS, 60_000 - STEP_MS]],
  ["back", [-STEP_MS]],
])("an outage is recorded and notified after the clock has stepped %s", async (_, steps) => {
  const world = await AlertWorld.start();
  const { call } = await world.startConsole();
  for (const stepMs of steps) {
    clock.step(stepMs);
    const at = Date.now();
    const hasSample = async (): Promise<boolean> =>
      (await call("GET /history", { query: { from: String(at - 10_000), tz: "UTC" } })).locks.length > 0;
    if (stepMs > 0) await until(hasSample, "a measurement");
  }
  await world.server.kill();
  await expect.poll(() => listOutages(call), { timeout: 20_000 }).toMatchObject([{ until: null }]);
  await world.untilMessages(1);
  await world.server.restart();
  await expect.poll(() => listOutages(call), { timeout: 20_000 }).toMatchObject([{ until: expect.any(Number) }]);
  await world.untilMessages(2);
  expect(world.messages).toMatchObject(FIRING_AND_RESOLVED.map((event) => ({ event, cause: "no_quorum" })));
});

test("a start with the clock a year ahead deletes no history", async () => {
  const world = await AlertWorld.start();
  const first = await world.startConsole();
  await world.server.kill();
  await until(async () => (await listOutages(first.call)).length > 0, "the outage");
  await first.stop();
  clock.step(YEAR_MS);
  await (await world.startConsole()).stop();
  clock.step(-YEAR_MS);
  await world.server.restart();
  expect(await listOutages((await world.startConsole()).call)).toHaveLength(1);
});
