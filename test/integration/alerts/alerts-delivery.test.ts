import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, test } from "vitest";
import { Alerts, type Facts } from "@/lib/alerts";
import { Store } from "@/lib/database";
import { clusterNode, clusterOf, NODE_IDS } from "../../support/fakes/view-fixtures";
import { startWebhookReceiver, WEBHOOK_SECRET, type WebhookReceiver } from "../../support/servers/webhook-receiver";
import { until } from "../../support/until";

// Alerts over a real store and a real receiver, with a cluster that loses its quorum on request.

let folder: string;
let store: Store;
let receiver: WebhookReceiver;
let alerts: Alerts;
let failures: unknown[];
let voting = 5;

async function facts(): Promise<Facts> {
  const nodes = NODE_IDS.map((id, index) => clusterNode(id, { voting: index < voting }));
  const cluster = clusterOf({ nodes, voting, canLose: voting - 3 });
  return { now: Date.now(), cluster, issues: [], areCausesWhole: true, lockOf: () => undefined, incidents: [] };
}

beforeEach(async () => {
  voting = 5;
  failures = [];
  folder = mkdtempSync(join(tmpdir(), "redlock-alerts-"));
  store = await Store.open({ kind: "file", path: join(folder, "console.db") }, { cluster: "main", console: "test" });
  receiver = await startWebhookReceiver();
  alerts = new Alerts({
    ...{ store, facts, everyMs: 50, frame: { cluster: "main", linkTo: (page) => page } },
    webhooks: [{ url: receiver.url, form: "json", causes: ["no_quorum"], afterMs: 0, name: "the webhook" }],
    onFailure: (error) => failures.push(error),
  });
  alerts.start();
});
afterEach(async () => {
  await alerts.stop();
  await Promise.all([receiver.close(), store.close()]);
  rmSync(folder, { recursive: true, force: true });
});

const events = () => receiver.received.map(({ event }) => event);
const list = () => alerts.list(Date.now());

test("a message that is refused is sent again, and the page says why", async () => {
  receiver.answer(500);
  voting = 2;
  await until(async () => (await list()).deliveries[0]?.tries === 1, "the failure to be stored");
  expect((await list()).deliveries).toMatchObject([
    { webhook: "the webhook", state: "waiting", failure: "HTTP status 500." },
  ]);
  receiver.answer(200);
  await until(async () => (await list()).deliveries[0]?.state === "delivered", "the second try");
  const [first, second] = receiver.received;
  expect(second?.id).toBe(first?.id);
});

test("a redirect is not followed", async () => {
  const other = await startWebhookReceiver();
  receiver.answer(307, { location: other.url });
  const [webhook] = (await list()).webhooks;
  expect(await alerts.test(webhook?.id ?? "", Date.now())).toContain("status 307 (redirects are not followed)");
  expect([receiver.received.length, other.received.length]).toEqual([1, 0]);
  await other.close();
});

test("a receiver that is gone is named without its address", async () => {
  const [webhook] = (await list()).webhooks;
  await receiver.close();
  expect(await alerts.test(webhook?.id ?? "", Date.now())).toBe("Webhook unreachable (ECONNREFUSED).");
  expect(JSON.stringify(await list())).not.toContain(WEBHOOK_SECRET);
});

test("nothing is sent during a mute, and when it is ended what lasts is told", async () => {
  const mute = { ...{ id: "m1", person: "ann", reason: "new disks", cause: null, node: null }, at: Date.now() };
  await alerts.mute({ ...mute, until: Date.now() + 60_000 });
  voting = 2;
  await until(async () => (await list()).alerts.length === 1, "the problem to be seen");
  expect((await list()).deliveries).toEqual([]);
  expect(await alerts.unmute("m1")).toMatchObject({ person: "ann" });
  await until(() => receiver.received.length > 0, "the message");
  expect(events()).toEqual(["began"]);
});

test("a store that cannot be written does not silence the alerts", async () => {
  await until(
    async () => (await store.database.selectFrom("store_values").selectAll().execute()).length > 0,
    "a first look",
  );
  const { write } = store;
  store.write = () => Promise.reject(new Error("The disk is full."));
  voting = 2;
  await until(() => receiver.received.length > 0, "the message");
  voting = 5;
  await until(() => receiver.received.length > 1, "the message about the end");
  store.write = write;
  await until(
    async () => (await list()).deliveries.every(({ state }) => state === "delivered"),
    "the results to be stored",
  );
  expect([events(), failures.length]).toEqual([["began", "ended"], 1]);
});
