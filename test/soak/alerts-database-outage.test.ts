import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, test } from "vitest";
import { Alerts, type Facts } from "@/lib/alerts";
import { Store } from "@/lib/database";
import { clusterNode, clusterOf, NODE_IDS } from "../support/fakes/view-fixtures";
import { startPostgres, type TestPostgres } from "../support/servers/postgres";
import { startWebhookReceiver, type WebhookReceiver } from "../support/servers/webhook-receiver";
import { until } from "../support/until";

describe("alerts without the database", () => {
  let postgres: TestPostgres;
  let receiver: WebhookReceiver;
  let store: Store;
  let folder: string;
  let voting: number;
  /** The running consoles, each with its number of evaluations. */
  const consoles = new Map<Alerts, number>();

  beforeAll(async () => {
    postgres = await startPostgres();
  });
  afterAll(() => postgres.stop());
  beforeEach(async () => {
    voting = 5;
    folder = mkdtempSync(join(tmpdir(), "redlock-alerts-"));
    receiver = await startWebhookReceiver();
    store = await Store.open(
      { kind: "postgres", url: await postgres.newDatabase() },
      { cluster: "main", console: "test" },
    );
  });
  afterEach(async () => {
    await Promise.all([...consoles.keys()].map(stop));
    await Promise.all([receiver.close(), store.close()]);
    rmSync(folder, { recursive: true, force: true });
  });

  function start(name: string): Alerts {
    const alerts: Alerts = new Alerts({
      store,
      everyMs: 100,
      copy: { path: join(folder, name), database: "test" },
      frame: { cluster: "main", linkTo: (page) => page },
      webhooks: [{ url: receiver.url, form: "json", causes: ["no_quorum"], afterMs: 0, name: "webhook" }],
      onFailure: () => undefined,
      async facts(): Promise<Facts> {
        consoles.set(alerts, (consoles.get(alerts) ?? 0) + 1);
        const nodes = NODE_IDS.map((id, index) => clusterNode(id, { voting: index < voting }));
        const cluster = clusterOf({ nodes, voting, canLose: voting - 3 });
        return { now: Date.now(), cluster, issues: [], areCausesWhole: true, lockOf: () => undefined, incidents: [] };
      },
    });
    consoles.set(alerts, 0);
    alerts.start();
    return alerts;
  }

  async function stop(alerts: Alerts): Promise<void> {
    await alerts.stop();
    consoles.delete(alerts);
  }

  /** Also waits for more evaluations than a takeover needs, so that a repeat would show. */
  async function expectEvents(...expected: string[]): Promise<void> {
    const events = () => [...new Map(receiver.received.map(({ id, event }) => [id, event])).values()];
    await until(() => events().length >= expected.length, expected.join(", "));
    const before = [...consoles];
    await until(() => before.every(([alerts, count]) => (consoles.get(alerts) ?? 0) > count + 6), "more evaluations");
    expect(events()).toEqual(expected);
  }

  function untilMerged(...names: string[]): Promise<void> {
    const isMerged = (name: string) => JSON.parse(readFileSync(join(folder, name), "utf8")).unwritten === null;
    return until(() => names.every(isMerged), "the state to be stored");
  }

  test("each console fires while it is frozen, and one resolves afterwards", async () => {
    const both = [start("a"), start("b")];
    await expectEvents();
    postgres.freeze();
    voting = 2;
    await expectEvents("began", "began");
    for (const alerts of both)
      expect((await alerts.list(Date.now())).alerts).toMatchObject([{ cause: "no_quorum", endedAt: null }]);
    postgres.thaw();
    await untilMerged("a", "b");
    await expectEvents("began", "began");
    voting = 5;
    await expectEvents("began", "began", "ended");
  });

  test("a console with a damaged copy fires and resolves, and the stored alert does not resolve again", async () => {
    const first = start("a");
    voting = 2;
    await expectEvents("began");
    await postgres.crash();
    await stop(first);
    writeFileSync(join(folder, "b"), '{"stored":');
    start("b");
    await expectEvents("began", "began");
    voting = 5;
    await expectEvents("began", "began", "ended");
    await postgres.restart();
    await untilMerged("b");
    await expectEvents("began", "began", "ended");
  });

  test("a silence applies after a restart", async () => {
    const first = start("a");
    const at = Date.now();
    await first.mute({ id: "disks", person: "ann", reason: null, cause: null, node: null, at, until: at + 600_000 });
    await stop(first);
    await postgres.crash();
    voting = 2;
    const second = start("a");
    await expectEvents();
    expect((await second.list(Date.now())).alerts).toMatchObject([{ isSilenced: true }]);
    await postgres.restart();
    await untilMerged("a");
    await second.unmute("disks");
    await expectEvents("began");
  });

  test("an alert that only a stopped console has sent resolves when that console returns", async () => {
    await postgres.crash();
    voting = 2;
    const first = start("a");
    await expectEvents("began");
    await stop(first);
    voting = 5;
    start("b");
    await expectEvents("began");
    await postgres.restart();
    await untilMerged("b");
    start("a");
    await expectEvents("began", "ended");
  });
});
