import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { Alerts, type Facts } from "@/lib/alerts";
import { post } from "@/lib/alerts/post";
import { readEnvironment } from "@/lib/config";
import { Store } from "@/lib/database";
import { createOutboundFetch } from "@/lib/server/outbound-fetch";
import { clusterNode, clusterOf, NODE_IDS } from "../support/fakes/view-fixtures";
import { startAlertmanager } from "../support/servers/alertmanager";
import { startTinyproxy } from "../support/servers/tinyproxy";
import { startWebhookReceiver, type WebhookReceiver } from "../support/servers/webhook-receiver";
import { until } from "../support/until";

/** Alerts with their own database, for five nodes of which `nodes.voting` are available. */
async function startAlerts(entry: object, nodes = { voting: 5 }, env: Record<string, string> = {}) {
  const { config, errors } = readEnvironment({ REDLOCK_ALERTS: JSON.stringify([{ afterMs: 0, ...entry }]), ...env });
  expect(errors).toEqual([]);
  const folder = mkdtempSync(join(tmpdir(), "redlock-delivery-"));
  const store = await Store.open(
    { kind: "file", path: join(folder, "console.db") },
    { cluster: "main", console: "test" },
  );
  const facts = async (): Promise<Facts> => {
    const { voting } = nodes;
    const cluster = clusterOf({
      nodes: NODE_IDS.map((id, index) => clusterNode(id, { voting: index < voting })),
      voting,
      canLose: voting - 3,
    });
    return { now: Date.now(), cluster, issues: [], areCausesWhole: true, lockOf: () => undefined, incidents: [] };
  };
  const alerts = new Alerts({
    store,
    facts,
    everyMs: 50,
    webhooks: config.alerts,
    fetch: createOutboundFetch(config),
    frame: { cluster: "main", linkTo: (page) => `https://locks.example.com${page}` },
    onFailure: (error) => expect.soft(error).toBeUndefined(),
  });
  alerts.start();
  onTestFinished(async () => {
    await alerts.stop();
    await store.close();
    rmSync(folder, { recursive: true });
  });
  const list = () => alerts.list(Date.now());
  return {
    alerts,
    store,
    list,
    sendTest: async () => alerts.test((await list()).webhooks[0]?.id ?? "", Date.now()),
    untilDelivery: (state: string) =>
      until(async () => (await list()).deliveries.some((each) => each.state === state && each.tries > 0), state),
  };
}

async function startReceiver(): Promise<WebhookReceiver> {
  const receiver = await startWebhookReceiver();
  onTestFinished(() => receiver.close());
  return receiver;
}

test("headers reach the receiver and are neither stored nor listed", async () => {
  const receiver = await startReceiver();
  const { sendTest, store, list } = await startAlerts({
    url: receiver.url,
    headers: { Authorization: "Bearer S3CRET" },
  });
  expect(await sendTest()).toBeNull();
  expect(receiver.requestHeaders).toMatchObject([{ authorization: "Bearer S3CRET" }]);
  const rows = await store.database.selectFrom("store_values").selectAll().execute();
  expect(JSON.stringify([rows, await list()])).not.toContain("S3CRET");
});

test.each([400, 401, 404, 410])("status %i fails at once and is counted", async (status) => {
  const receiver = await startReceiver();
  receiver.answer(status);
  const { alerts, untilDelivery } = await startAlerts({ url: receiver.url }, { voting: 2 });
  await untilDelivery("failed");
  expect([receiver.received.length, alerts.counts().failuresTotal]).toEqual([1, 1]);
});

test.each([
  ["120", 120_000],
  ["0", 1000],
  ["999999", 1_800_000],
  ["Fri, 01 Jan 2021 00:01:00 GMT", 60_000],
  ["-1", null],
  ["soon", null],
])("Retry-After: %s sets a delay of %s ms", async (value, delayMs) => {
  const receiver = await startReceiver();
  receiver.answer(429, { "retry-after": value, date: "Fri, 01 Jan 2021 00:00:00 GMT" });
  const { failure } = await post({ url: receiver.url, form: "json", causes: [], afterMs: 0, name: "" }, {});
  expect(failure).toMatchObject(delayMs === null ? { kind: "temporary" } : { waitMs: delayMs });
});

test("a message that waits for a retry holds back only its own resolved message", async () => {
  const receiver = await startReceiver();
  receiver.answer(500);
  const nodes = { voting: 2 };
  const { untilDelivery } = await startAlerts({ url: receiver.url }, nodes);
  const clock = vi.spyOn(Date, "now").mockReturnValue(Date.now());
  onTestFinished(() => clock.mockRestore());
  await untilDelivery("waiting");
  receiver.answer(200);
  nodes.voting = 3;
  await untilDelivery("delivered");
  clock.mockReturnValue(Date.now() + 5000);
  await until(() => receiver.received.length === 4, "the retry");
  expect(receiver.received.map(({ cause, event }) => `${cause} ${event}`)).toEqual([
    "no_quorum began",
    "one_failure_away began",
    "no_quorum began",
    "no_quorum ended",
  ]);
});

test("Retry-After pauses all messages to the webhook", async () => {
  const receiver = await startReceiver();
  receiver.answer(429, { "retry-after": "120" });
  const nodes = { voting: 2 };
  const { untilDelivery, list } = await startAlerts({ url: receiver.url }, nodes);
  await untilDelivery("waiting");
  receiver.answer(200);
  const clock = vi.spyOn(Date, "now").mockReturnValue(Date.now() + 60_000);
  onTestFinished(() => clock.mockRestore());
  nodes.voting = 3;
  await until(async () => (await list()).deliveries.length === 3, "the next messages");
  nodes.voting = 5;
  await until(async () => (await list()).deliveries.length === 4, "the last message");
  expect(receiver.received).toHaveLength(1);
  clock.mockReturnValue(Date.now() + 60_000);
  const now = performance.now.bind(performance);
  const steady = vi.spyOn(performance, "now").mockImplementation(() => now() + 120_000);
  onTestFinished(() => steady.mockRestore());
  await until(() => receiver.received.length === 5, "all messages");
});

describe("Alertmanager", () => {
  test("merges the alerts of two consoles, keeps them firing during a silence, and resolves them", async () => {
    const receiver = await startReceiver();
    const manager = await startAlertmanager(receiver.url);
    onTestFinished(() => manager.stop());
    const nodes = { voting: 2 };
    const entry = { url: new URL(manager.url).origin, form: "alertmanager", labels: { env: "test" } };
    for (const { alerts, untilDelivery } of [await startAlerts(entry, nodes), await startAlerts(entry, nodes)]) {
      await untilDelivery("delivered");
      const at = Date.now();
      await alerts.mute({ id: "s", person: "ann", reason: "known", cause: null, node: null, at, until: at + 600_000 });
    }
    const firing = await manager.alerts();
    expect(firing).toMatchObject([{ labels: { alertname: "RedlockNoQuorum", severity: "critical", env: "test" } }]);
    await until(() => receiver.received.length === 1, "the notification");

    const now = performance.now.bind(performance);
    const clock = vi.spyOn(performance, "now").mockImplementation(() => now() + 30_000);
    onTestFinished(() => clock.mockRestore());
    await until(async () => ((await manager.alerts())[0]?.endsAt ?? "") > (firing[0]?.endsAt ?? ""), "the re-send");

    nodes.voting = 5;
    await until(() => receiver.received.length === 2, "the resolved notification");
    expect(receiver.received.map(({ status }) => status)).toEqual(["firing", "resolved"]);
    expect(await manager.alerts()).toEqual([]);
  });

  test("does not take a test for an outage", async () => {
    const manager = await startAlertmanager();
    onTestFinished(() => manager.stop());
    expect(await (await startAlerts({ url: manager.url, form: "alertmanager" })).sendTest()).toBeNull();
    expect(await manager.alerts()).toMatchObject([
      { labels: { alertname: "RedlockTest", severity: "info", cause: "test" } },
    ]);
  });
});

test("webhooks use the proxy except for NO_PROXY, and report its refusals", async () => {
  const receiver = await startReceiver();
  const proxy = await startTinyproxy("BasicAuth ann S3CRET\nConnectPort 443");
  onTestFinished(() => proxy.stop());
  const withLogin = proxy.url.replace("//", "//ann:S3CRET@");
  const send = async (env: Record<string, string>, url = receiver.url) =>
    (await startAlerts({ url }, undefined, env)).sendTest();
  expect(await send({ HTTP_PROXY: withLogin })).toBeNull();
  expect(await send({ HTTP_PROXY: withLogin.replace("http://", "") })).toBeNull();
  expect(await send({ HTTP_PROXY: withLogin, NO_PROXY: "example.com, 127.0.0.1" })).toBeNull();
  expect(receiver.requestHeaders.map(({ via }) => via !== undefined)).toEqual([true, true, false]);
  expect(await send({ HTTP_PROXY: proxy.url })).toContain("status 407. Check the credentials");
  expect(await send({ HTTPS_PROXY: withLogin }, receiver.url.replace("http", "https"))).toBe(
    "The proxy responded with HTTP status 403.",
  );
  expect(await send({ HTTP_PROXY: withLogin.replace("http", "ftp") })).toMatch(/^HTTP_PROXY must be a URL/);
});
