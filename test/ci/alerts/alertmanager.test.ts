import { randomUUID } from "node:crypto";
import { expect, onTestFinished, test } from "vitest";
import { AlertWorld, expectBriefHolds, FIRING_AND_RESOLVED } from "../../support/console/alert-world";
import { createIssues, MINUTE_MS, VirtualAlerts } from "../../support/console/virtual-alerts";
import { type RunningAlertmanager, startAlertmanager } from "../../support/servers/alertmanager";
import { startWebhookReceiver } from "../../support/servers/webhook-receiver";
import { cases } from "../../support/soak";
import { until } from "../../support/until";

const STEP_MS = 10 * MINUTE_MS;
const YEAR_MS = 365 * 24 * 60 * MINUTE_MS;

async function startManager(forwardTo?: string): Promise<RunningAlertmanager> {
  const manager = await startAlertmanager(forwardTo);
  onTestFinished(() => manager.stop());
  return manager;
}

test("Alertmanager merges the alerts of two consoles, keeps them firing, resolves them, and takes no test for an outage", async () => {
  const pager = await startWebhookReceiver();
  onTestFinished(() => pager.close());
  const manager = await startManager(pager.url);
  const worlds = [await VirtualAlerts.open(), await VirtualAlerts.open()] as const;
  for (const world of worlds) {
    world.webhooks = [{ url: new URL(manager.url).origin, form: "alertmanager", labels: { env: "test" } }];
    world.fetch = fetch;
    world.voting = 2;
    const { silence } = world.start();
    await world.advance();
    await silence(10 * MINUTE_MS);
  }
  const firing = await manager.alerts();
  expect(firing).toMatchObject([{ labels: { alertname: "RedlockNoQuorum", severity: "critical", env: "test" } }]);
  await until(() => pager.received.length === 1, "the notification");

  await worlds[0].advance(30_000);
  expect(Date.parse((await manager.alerts())[0]?.endsAt ?? "")).toBeGreaterThan(Date.parse(firing[0]?.endsAt ?? ""));

  for (const world of worlds) {
    world.voting = 5;
    await world.advance();
  }
  await until(() => pager.received.length === 2, "the resolved notification");
  expect(pager.received.map(({ status }) => status)).toEqual(["firing", "resolved"]);

  expect(await worlds[0].start().sendTest()).toBeNull();
  expect(await manager.alerts()).toMatchObject([
    { labels: { alertname: "RedlockTest", severity: "info", cause: "test" } },
  ]);
});

test("Alertmanager notifies again when a firing alert gains a lock, and resolves everything at its end", async () => {
  const pager = await startWebhookReceiver();
  onTestFinished(() => pager.close());
  const manager = await startManager(pager.url);
  const world = await VirtualAlerts.open();
  world.webhooks = [{ url: manager.url, form: "alertmanager" }];
  world.fetch = fetch;
  world.start();
  for (const [index, [issue]] of [createIssues(["lock:job:20"]), createIssues(["lock:job:21"])].entries()) {
    world.issues = issue ? [{ ...issue, id: "no_expiry-lock:job:*" }] : [];
    await world.advance(2 * MINUTE_MS);
    await until(() => pager.received.length === index + 1, "a notification");
  }
  expect(pager.received[1]).toMatchObject({
    status: "firing",
    commonAnnotations: { summary: "Lock with no TTL: lock:job:21" },
  });
  world.issues = [];
  await world.advance();
  expect(await manager.alerts()).toEqual([]);
});

test.each(
  cases<[string, number, number]>(
    [["ahead, then back", STEP_MS, -STEP_MS]],
    [
      ["back, then ahead", -STEP_MS, STEP_MS],
      ["ahead for good", STEP_MS, 0],
      ["back while it fires", 0, -YEAR_MS],
      ["ahead while it fires", 0, YEAR_MS],
    ],
  ),
)("an alert fires and resolves in Alertmanager when the clock steps %s", async (_, beforeMs, duringMs) => {
  const world = await AlertWorld.start(1, ["no_expiry"]);
  const manager = await startManager();
  world.webhooks.push({ url: manager.url, form: "alertmanager", causes: ["no_expiry"], afterMs: 0 });
  await expectBriefHolds((await world.startConsole()).call);
  world.wallLeadMs += beforeMs;
  await world.redis.set("lock:ledger", randomUUID());
  await until(async () => (await manager.alerts()).length === 1, "the alert to fire");
  world.wallLeadMs += duringMs;
  await world.redis.del("lock:ledger");
  await until(async () => (await manager.alerts()).length === 0, "the alert to resolve");
  await world.untilMessages(2);
  expect(world.messages.map(({ event }) => event)).toEqual(FIRING_AND_RESOLVED);
});
