import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, onTestFinished, test } from "vitest";
import { Alerts, type Facts } from "@/lib/alerts";
import { Store } from "@/lib/database";
import { causeOf, clusterOf } from "../../support/fakes/view-fixtures";
import { startWebhookReceiver, type WebhookReceiver } from "../../support/servers/webhook-receiver";
import { until } from "../../support/until";
import { takeOverWallClock, type WallClock } from "../../support/wall-clock";

// Alerts over a real store and a real receiver, with one issue for each of `names`.

const MINUTE_MS = 60_000;
const OWNER = { cluster: "main", console: "test" };
let folder: string;
let names: string[];
let evaluations: number;
let clock: WallClock;
let receiver: WebhookReceiver;

beforeEach(async () => {
  [names, evaluations, clock] = [[], 0, takeOverWallClock()];
  receiver = await startWebhookReceiver();
  folder = mkdtempSync(join(tmpdir(), "redlock-alerts-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
});
afterEach(() => {
  clock.restore();
  return receiver.close();
});

async function facts(): Promise<Facts> {
  evaluations += 1;
  const issues = names.map((resource) => {
    const items = [{ id: resource, resource, fingerprint: null }];
    const cause = causeOf({ id: `no_expiry-${resource}`, kind: "no_expiry", names: resource, items });
    return { ...cause, locks: items, describe: () => cause };
  });
  return {
    now: Date.now(),
    cluster: clusterOf(),
    issues,
    areCausesWhole: true,
    lockOf: () => undefined,
    incidents: [],
  };
}

async function start(afterMs = 0, unavailable?: Store): Promise<Alerts> {
  const store = unavailable ?? (await Store.open({ kind: "file", path: join(folder, "console.db") }, OWNER));
  const alerts = new Alerts({
    store,
    facts,
    everyMs: 20,
    copy: { path: join(folder, "copy.json"), database: "test" },
    frame: { cluster: "main", linkTo: (page) => page },
    webhooks: [{ url: receiver.url, form: "json", causes: ["no_expiry"], afterMs, name: "webhook" }],
    onFailure: (error) => expect.soft(unavailable, String(error)).toBeDefined(),
  });
  alerts.start();
  onTestFinished(async () => {
    await alerts.stop();
    await store.close();
  });
  return alerts;
}

function untilEvaluated(): Promise<void> {
  const before = evaluations;
  return until(() => evaluations > before + 2, "an evaluation");
}

async function expectMessages(...expected: string[]): Promise<void> {
  await until(() => receiver.received.length >= expected.length, "the messages");
  await untilEvaluated();
  expect(receiver.received.map(({ event, title }) => `${event} ${title}`)).toEqual(
    expected.map((text) => expect.stringMatching(text)),
  );
}

const createNames = (prefix: string, count: number): string[] =>
  Array.from({ length: count }, (_, index) => `${prefix}:${index}`);

test("a summary names the lock that differs from the storm, and resolves with its last alert", async () => {
  names = [...createNames("batch", 55), "ledger"];
  await start();
  await expectMessages("began 56 issues");
  expect(receiver.received[0]?.text).toBe("Affected: ledger, batch:*.");
  names = ["ledger"];
  await untilEvaluated();
  await expectMessages("began");
  names = [];
  await expectMessages("began", "ended 56 issues");
});

test("an issue that finds no room is announced, also when the overflow alert already fires", async () => {
  names = createNames("batch", 500);
  await start();
  await expectMessages("began 500 issues");
  names.push("ledger");
  await expectMessages("began", "began 1 issue");
  names.push("payroll");
  await untilEvaluated();
  clock.step(MINUTE_MS);
  await expectMessages("began", "began", "began 2 issues");
  expect(receiver.received[2]?.text).toContain("payroll");
  names = [];
  await expectMessages("began", "began", "began", "ended 500 issues", "ended 2 issues");
});

test("every resolved message arrives when more are due than the queue holds", async () => {
  const alerts = await start();
  for (let count = 10; count <= 110; count += 10) {
    names = createNames("batch", count);
    await until(() => receiver.received.length === count, "ten more messages");
  }
  names = [];
  await until(() => receiver.received.length === 220, "all resolved messages");
  expect(new Set(receiver.received.map(({ event, title }) => `${event} ${title}`)).size).toBe(220);
  expect(alerts.counts().failuresTotal).toBe(0);
});

test("a step of the clock neither shortens nor lengthens the delay of an alert", async () => {
  const alerts = await start(MINUTE_MS);
  names = ["ledger"];
  await untilEvaluated();
  for (const stepMs of [10 * MINUTE_MS, -20 * MINUTE_MS]) {
    clock.step(stepMs);
    await untilEvaluated();
    const ageMs = Date.now() - ((await alerts.list(Date.now())).alerts[0]?.since ?? 0);
    expect(Math.floor(ageMs / MINUTE_MS)).toBe(0);
  }
  expect(receiver.received).toEqual([]);
});

test("a failed message is retried after the clock has stepped back", async () => {
  const alerts = await start();
  receiver.answer(500);
  names = ["ledger"];
  await until(async () => (await alerts.list(Date.now())).deliveries[0]?.tries === 1, "the failure");
  receiver.answer(200);
  clock.step(-10 * MINUTE_MS);
  await expectMessages("began", "began");
});

function silence(alerts: Alerts, forMs: number): Promise<void> {
  const at = Date.now();
  return alerts.mute({ id: "s", at, until: at + forMs, person: "ann", reason: null, cause: null, node: null });
}

test("a silence applies again after the clock has stepped past its end and back", async () => {
  const alerts = await start();
  await silence(alerts, 5 * MINUTE_MS);
  for (const stepMs of [0, 10 * MINUTE_MS, -10 * MINUTE_MS]) {
    clock.step(stepMs);
    await untilEvaluated();
  }
  names = ["ledger"];
  await untilEvaluated();
  expect(await alerts.list(Date.now())).toMatchObject({ alerts: [{ isSilenced: true }], deliveries: [] });
});

test("a step back does not prolong a silence", async () => {
  await silence(await start(), 200);
  clock.step(-10 * MINUTE_MS);
  names = ["ledger"];
  await expectMessages("began");
});

test("another process's pending alert is not sent without the database if its issue is gone", async () => {
  const first = await start();
  receiver.answer(500);
  names = ["ledger"];
  await until(async () => (await first.list(Date.now())).deliveries[0]?.tries === 1, "the failure");
  await first.stop();
  receiver.answer(200);
  names = [];
  clock.step(MINUTE_MS);
  await start(0, Store.create({ kind: "file", path: join(folder, "unopened.db") }, OWNER));
  await untilEvaluated();
  await expectMessages("began");
});
