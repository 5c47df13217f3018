import { randomUUID } from "node:crypto";
import { expect, onTestFinished, test } from "vitest";
import type { LocalCall } from "@/lib/api/run-endpoint";
import { Redlock } from "@/lib/engine/package";
import { AlertWorld, FIRING_AND_RESOLVED } from "../support/console/alert-world";
import { startAlertmanager } from "../support/servers/alertmanager";
import { Link } from "../support/servers/link";
import { until } from "../support/until";

/** Locks without a TTL, each with a name pattern and therefore an issue of its own. */
function createKeys(prefix: string, count: number): Record<string, string> {
  return Object.fromEntries(Array.from({ length: count }, (_, index) => [`${prefix}:${index}:lock`, randomUUID()]));
}

/** Each is held by a client of its own that has disconnected, with enough time left to be critical. */
async function abandonLocks({ server }: AlertWorld, call: LocalCall, count: number): Promise<void> {
  const link = await Link.start(server.port);
  const clients: Redlock[] = [];
  onTestFinished(async () => void (await Promise.allSettled(clients.map((client) => client.quit()))));
  // One by one: the link accepts one connection per turn of the event loop, which it shares with the console and these clients.
  for (let index = 0; index < count; index += 1) {
    const client = new Redlock([link.url], { clientName: `worker ${index}`, nodeTimeoutMs: 5000 });
    clients.push(client);
    await client.acquire([`batch:${index}`], 1_200_000);
  }
  await until(
    async () =>
      (await call("GET /clients", {})).clients.filter(({ status }) => status === "responsive").length === count,
    "the clients",
  );
  link.close();
}

test.each<[string, (world: AlertWorld, call: LocalCall) => Promise<unknown>]>([
  ["55 silenced clients", (world, call) => abandonLocks(world, call, 55)],
  ["2,000 silenced issues of the same cause", (world) => world.redis.mset(createKeys("batch", 2000))],
])("an alert fires and resolves beside %s", async (_, createIssues) => {
  const world = await AlertWorld.start();
  const { call } = await world.startConsole();
  await call("POST /alerts/mutes", { body: { pattern: "batch*", until: Date.now() + 600_000 } });
  await createIssues(world, call);
  await until(async () => (await call("GET /alerts", {})).alerts.length >= 55, "the silenced alerts");
  await world.redis.set("lock:ledger", randomUUID());
  await world.untilMessages(1);
  await world.redis.del("lock:ledger");
  await world.untilMessages(2);
  expect(world.messages).toMatchObject(
    FIRING_AND_RESOLVED.map((event) => ({ event, title: "Lock with no TTL: lock:ledger" })),
  );
});

test.each([150, 3000])(
  "%i issues are one message in every format, hide no later alert, and resolve after a restart",
  async (count) => {
    const world = await AlertWorld.start();
    const manager = await startAlertmanager();
    onTestFinished(() => manager.stop());
    const [slack, teams] = [await world.addReceiver("slack"), await world.addReceiver("teams")];
    world.webhooks.push({ url: manager.url, form: "alertmanager", afterMs: 0 });
    const keys = createKeys("batch", count);
    await world.redis.mset(keys);
    const first = await world.startConsole();
    await world.untilMessages(1);
    await world.redis.set("lock:ledger", randomUUID());
    await world.untilMessages(2);
    await until(async () => (await manager.alerts()).length === 2, "both alerts in Alertmanager");
    // A message whose reply the console has not recorded is sent again after the restart.
    const listDeliveries = async () => (await first.call("GET /alerts", {})).deliveries;
    await until(async () => (await listDeliveries()).every(({ state }) => state === "delivered"), "the replies");
    await first.stop();

    const { call } = await world.startConsole();
    const [last = "", ...others] = Object.keys(keys);
    await world.redis.del("lock:ledger", ...others);
    await world.untilMessages(3);
    await until(async () => (await manager.alerts()).length === 1, "only the summary to be left");
    await world.redis.del(last);
    await world.untilMessages(4);
    await until(async () => (await manager.alerts()).length === 0, "the summary to resolve");
    expect(world.messages).toMatchObject([
      { event: "began", title: expect.stringContaining(`${count} issues`) },
      { event: "began", title: expect.stringContaining("lock:ledger") },
      { event: "ended", title: expect.stringContaining("lock:ledger") },
      { event: "ended", since: world.messages[0]?.since },
    ]);
    await until(() => slack.received.length + teams.received.length >= 8, "the chat messages");
    for (const { received } of [slack, teams])
      expect(received.map((body) => JSON.stringify(body).includes("Resolved: "))).toEqual([false, false, true, true]);
    expect((await call("GET /alerts", {})).alerts.filter(({ endedAt }) => endedAt === null)).toEqual([]);
  },
);
