import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { gunzipSync } from "node:zlib";
import { sql } from "kysely";
import { afterAll, expect, test } from "vitest";
import { openDatabase, Store } from "@/lib/database";
import { DatabaseAuditLog, readHistory } from "@/lib/history";

const folder = mkdtempSync(join(tmpdir(), "redlock-old-store-"));
afterAll(() => rmSync(folder, { recursive: true, force: true }));

const AT = 1_797_744_000_000;

test("a store of commit 4265af9 opens whole", async () => {
  const path = join(folder, "console.db");
  writeFileSync(path, gunzipSync(readFileSync(join(import.meta.dirname, "store-of-4265af9.db.gz"))));
  const store = await Store.open({ kind: "file", path }, { cluster: "main", console: "console-1:3000" });
  const record = await DatabaseAuditLog.open(store, "");
  expect(await record.list({ limit: 9 })).toMatchObject([
    { id: "a-3", target: "a", details: { resources: ["a", "b"] } },
    { id: "a-2", outcome: "expired", details: { nodes: [{ node: "a", result: "deleted" }] } },
    { id: "a-1", phase: "intent", reason: "INC-4711: its worker is dead", at: AT },
  ]);
  expect(await record.list({ limit: 9, resource: "b" })).toHaveLength(1);
  expect(await store.database.selectFrom("notes").select(["resource", "text"]).execute()).toEqual([
    { resource: "orders:42", text: "Leave it until the import has ended." },
  ]);
  expect(await store.database.selectFrom("problem_holds").select("resource").execute()).toEqual([{ resource: "job" }]);
  const { quorum, nodes, locks } = await readHistory(store, { from: AT, to: AT + 20_000, tz: "UTC" }, Date.now());
  expect(quorum.map(({ voting }) => voting)).toEqual([3, 1]);
  expect(nodes.map(({ node, states }) => [node, states.map(({ state }) => state)])).toEqual([
    ["a", ["admitted"]],
    ["b", ["admitted", "unreachable"]],
  ]);
  // When consoles were running follows from the measurements.
  expect(quorum.at(-1)).toMatchObject({ voting: 1 });
  expect(
    (await readHistory(store, { from: AT, to: AT + 3_600_000, tz: "UTC" }, Date.now())).quorum.at(-1)?.voting,
  ).toBeNull();
  expect(locks).toMatchObject([{ held: 5, leftover: 1 }, { held: 5 }]);
  await record.close();
});

test("old stores get the same tables as a new one", async () => {
  /** The statements that made its tables and indexes. */
  const tablesOf = async (path: string) => {
    const database = await openDatabase({ kind: "file", path });
    const { rows } = await sql<{ name: string }>`select name, sql from sqlite_master order by name`.execute(database);
    await database.destroy();
    return rows;
  };
  const expected = await tablesOf(join(folder, "new.db"));
  expect(expected.map(({ name }) => name)).toContain("hold_times");
  const samples = readdirSync(import.meta.dirname).filter((name) => name.endsWith(".db.gz"));
  expect(samples.length).toBeGreaterThan(1);
  for (const name of samples) {
    const path = join(folder, name);
    writeFileSync(path, gunzipSync(readFileSync(join(import.meta.dirname, name))));
    expect(await tablesOf(path), name).toEqual(expected);
  }
});
