import { expect, onTestFinished, test } from "vitest";
import { type AlertState, type Message, readState, type Silence } from "@/lib/alerts/state";
import { StateRow } from "@/lib/alerts/state-row";
import type { Rule } from "@/lib/contract";
import { createBackup, FIRST_CLUSTER, restoreBackup, Store, StoredRules, type StorePlace } from "@/lib/database";
import { DatabaseAuditLog } from "@/lib/history";
import { describeStores, entry, filePlace, OWNER } from "../../support/servers/both-stores";

const RULE: Rule = {
  id: "r",
  pattern: "orders:*",
  kind: "locks",
  expectedHoldMs: 500,
  runbookUrl: null,
  author: "ann",
  time: 1,
};
const PENDING: Message = {
  id: "m",
  event: "began",
  webhook: "w",
  cause: "stuck",
  title: "",
  text: "",
  nextStep: "",
  page: "/",
  since: 1,
  at: 1,
  tries: 0,
  nextAt: 1,
  failure: null,
};

function createSilence(id: string, until = Date.now() + 3_600_000): Silence {
  return { id, at: 1, until, person: "ann", reason: null, cause: null, node: null };
}

async function open(place: StorePlace, firstCluster: string): Promise<Store> {
  const store = await Store.open(place, OWNER);
  onTestFinished(() => store.close());
  await store.database.insertInto("store_values").values({ name: FIRST_CLUSTER, value: firstCluster }).execute();
  return store;
}

async function saveAlerts(store: Store, state: Partial<AlertState>): Promise<StateRow> {
  const row = new StateRow(store, (error) => expect.unreachable(String(error)));
  await row.save(await row.read(), { ...readState(null), ...state });
  return row;
}

describeStores("a restore into a used database", (newPlace) => {
  test.each([
    { first: "eu", storedName: "main" },
    { first: "us", storedName: "eu" },
  ])(
    "adds active silences to their cluster and reports what it skips (first cluster: $first)",
    async ({ first, storedName }) => {
      const [from, to, { path }] = [filePlace(), await newPlace(), filePlace()];
      const source = await open(from, "eu");
      const [active, own] = [createSilence("active"), createSilence("own")];
      await saveAlerts(source, {
        mutes: [active, createSilence("ended"), createSilence("expired", 2)],
        messages: [PENDING],
      });
      await new StoredRules(source, () => {}).save(RULE);
      await (await DatabaseAuditLog.open(source, null)).append(entry("1"));
      await createBackup(from, path);

      const target = (await open(to, first)).forCluster(storedName);
      const row = await saveAlerts(target, { leader: "running", mutes: [own] });
      await new StoredRules(target, () => {}).save({ ...RULE, expectedHoldMs: 900 });
      const audit = await DatabaseAuditLog.open(target, null);
      await audit.append({
        ...entry("2"),
        action: "alerts.unmuted",
        phase: "outcome",
        outcome: "unmuted",
        details: { id: "ended" },
      });
      for (const _ of [1, 2]) {
        const { warnings } = await restoreBackup(path, to);
        expect((await row.read()).state).toMatchObject({ leader: "running", mutes: [own, active], messages: [] });
        expect(warnings).toEqual([expect.stringContaining("deliveries (1)"), expect.stringContaining("orders:*")]);
        expect(await audit.list({ limit: 9 })).toHaveLength(2);
      }
    },
  );
});
