import { readFileSync } from "node:fs";
import { expect, onTestFinished, test } from "vitest";
import { createHold } from "@/lib/contract";
import { addEntries, addRows, Store, type StorePlace } from "@/lib/database";
import { trimStore } from "@/lib/history";
import { encodeHold } from "@/lib/history/holds/hold-rows";
import { DAY_MS, describeStores, entry, NOW, OWNER } from "../../support/servers/both-stores";
import { query } from "../../support/servers/postgres";

const LIMITS = { retentionMs: 7 * DAY_MS, maxBytes: 1e9 };

/** Stores what a console leaves of a cluster that it last watched at `at`. */
function record(store: Store, cluster: string, at: number): Promise<void> {
  const address = `address of ${cluster}`;
  const hold = { ...createHold("orders:1", "0a1b2c3d", at), pattern: "orders:*", label: address };
  const values = ["possible holders", "alerts"].map((name) => ({ name: `${name} ${cluster}`, value: `"${address}"` }));
  const owner = { ...OWNER, cluster };
  return store.write(async (transaction) => {
    await addRows(transaction, "holds", [{ ...encodeHold(hold), cluster }]);
    await addRows(transaction, "runs", [{ ...owner, since: at, until: at }]);
    await addRows(transaction, "node_states", [{ ...owner, at, node: address, state: "admitted" }]);
    await addRows(transaction, "store_values", [...values, { name: `rule ${cluster}/1`, value: "{}" }]);
    await addEntries(transaction, [{ ...entry(cluster), at }], owner);
  });
}

/** The number of rows that have an address of this cluster. */
async function countAddresses({ database }: Store, cluster: string): Promise<number> {
  const tables = await Promise.all(
    (["holds", "node_states", "store_values"] as const).map((table) =>
      database.selectFrom(table).selectAll().execute(),
    ),
  );
  return tables.flat().filter((row) => JSON.stringify(row).includes(`address of ${cluster}`)).length;
}

async function open(place: StorePlace): Promise<Store> {
  const store = await Store.open(place, OWNER);
  onTestFinished(() => store.close());
  await record(store, "main", NOW);
  await record(store, "recent", NOW - 6 * DAY_MS);
  await record(store, "shop", NOW - 8 * DAY_MS);
  return store;
}

describeStores("a removed connection", (newPlace) => {
  test("loses its holds and addresses: by retention in SQLite, and by the manual's SQL in PostgreSQL", async () => {
    const place = await newPlace();
    const store = await open(place);
    const countAll = () => Promise.all(["main", "recent", "shop"].map((cluster) => countAddresses(store, cluster)));
    await trimStore(store, NOW, LIMITS, (cluster) => cluster !== "main");
    if (place.kind === "postgres") {
      // Another console may watch it, with a longer retention period.
      expect(await countAll()).toEqual([4, 4, 4]);
      const statement = /```sql\n(DO .+?)```/s.exec(readFileSync("docs/postgresql.md", "utf8"))?.[1] ?? "";
      await query(place.url, statement);
      const tables = await query(
        place.url,
        "SELECT table_name FROM information_schema.columns WHERE column_name = 'cluster' AND table_name LIKE 'redlock%'",
      );
      const kept = tables.map(({ table_name }) => String(table_name).replace("redlock_", ""));
      expect(kept.filter((name) => !statement.includes(`'${name}'`)).sort()).toEqual(["actions", "notes"]);
    }
    expect(await countAll()).toEqual([4, 4, 0]);
    const rules = store.database.selectFrom("store_values").select("name").where("name", "like", "rule %");
    expect(await rules.execute()).toHaveLength(3);
    expect(await store.database.selectFrom("actions").select("seq").execute()).toHaveLength(3);
  });
});
