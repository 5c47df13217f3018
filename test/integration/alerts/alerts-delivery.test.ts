import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { expect, onTestFinished, test } from "vitest";
import { VirtualAlerts } from "../../support/console/virtual-alerts";
import { startWebhookReceiver, WEBHOOK_SECRET, type WebhookReceiver } from "../../support/servers/webhook-receiver";

async function startReceiver(): Promise<WebhookReceiver> {
  const receiver = await startWebhookReceiver();
  onTestFinished(() => receiver.close());
  return receiver;
}

async function startAlerts(url: string) {
  const world = await VirtualAlerts.open();
  world.webhooks = [{ url, headers: { Authorization: `Bearer ${WEBHOOK_SECRET}` } }];
  world.fetch = fetch;
  return { world, ...world.start() };
}

test("headers reach the receiver, and neither they nor its address are stored or listed", async () => {
  const [receiver, gone] = [await startReceiver(), await startReceiver()];
  const { world, sendTest, list } = await startAlerts(receiver.url);
  expect(await sendTest()).toBeNull();
  expect(receiver.requestHeaders).toMatchObject([{ authorization: `Bearer ${WEBHOOK_SECRET}` }]);
  await gone.close();
  world.webhooks = [{ url: gone.url }];
  const other = world.start();
  expect(await other.sendTest()).toBe("Webhook or proxy unreachable (ECONNREFUSED).");
  const rows = await world.store.database.selectFrom("store_values").selectAll().execute();
  expect(JSON.stringify([rows, await list(), await other.list()])).not.toContain(WEBHOOK_SECRET);
});

test("a redirect is not followed", async () => {
  const [receiver, other] = [await startReceiver(), await startReceiver()];
  receiver.answer(307, { location: other.url });
  expect(await (await startAlerts(receiver.url)).sendTest()).toContain("status 307 (redirects are not followed)");
  expect([receiver.received.length, other.received.length]).toEqual([1, 0]);
});

test("a request without a response times out", async () => {
  const silent = createServer().listen(0, "127.0.0.1");
  onTestFinished(() => silent.close().closeAllConnections());
  await once(silent, "listening");
  const { world, sendTest } = await startAlerts(`http://127.0.0.1:${(silent.address() as AddressInfo).port}`);
  const failure = sendTest();
  await once(silent, "request");
  await world.clock.advance(10_000);
  expect(await failure).toBe("Timed out after 10s.");
});
