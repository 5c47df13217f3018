import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { assert, expect, onTestFinished, test } from "vitest";
import { CONNECTIONS_FILE, readEnvironment } from "@/lib/config";
import { addRows } from "@/lib/database";
import { trimStore } from "@/lib/history";
import { SYSTEM_CLOCKS } from "@/lib/server/console";
import { openRecords } from "@/lib/server/record";

const HOUR_MS = 3_600_000;
const NOW = 1_800_000_000_000;
const NODE = "redis://127.0.0.1:1";

function toConnectionsFile(...ids: string[]): string {
  const tls = { cacert: "", cert: "", key: "" };
  const connections = ids.map((id) => ({ id, nodes: [NODE], keyPatterns: null, readOnly: false, tls }));
  return JSON.stringify({ version: 1, connections });
}

/**
 * The clusters that still have their alerts when the first has trimmed the file, after a stop of twice the retention.
 *
 * @param connections the file of saved connections, written after the start
 */
async function listKept(env: Record<string, string>, connections: string): Promise<string[]> {
  const dataDir = mkdtempSync(join(tmpdir(), "redlock-configured-"));
  const { config } = readEnvironment({ ...env, REDLOCK_DATA_DIR: dataDir });
  const [first] = (await openRecords(config, SYSTEM_CLOCKS, "test")).initial;
  assert(first);
  onTestFinished(() => first.audit.close().then(() => rmSync(dataDir, { recursive: true })));
  writeFileSync(join(dataDir, CONNECTIONS_FILE), connections);
  const { store, isClusterRemoved } = first;
  const at = NOW - 2 * HOUR_MS;
  for (const cluster of ["main 2", "shop", "staging"])
    await store.write(async (transaction) => {
      await addRows(transaction, "runs", [{ ...store.owner, cluster, since: at, until: at }]);
      await addRows(transaction, "store_values", [{ name: `alerts ${cluster}`, value: "{}" }]);
    });
  await trimStore(store, NOW, { retentionMs: HOUR_MS, maxBytes: null }, isClusterRemoved);
  const rows = store.database.selectFrom("store_values").select("name").where("name", "like", "alerts %");
  return (await rows.orderBy("name").execute()).map(({ name }) => name.replace("alerts ", ""));
}

test("after a long stop, the clusters in the settings keep their alerts, and a removed one does not", async () => {
  const clusters = JSON.stringify(["prod", "staging", "main"].map((id) => ({ id, nodes: [NODE] })));
  expect(await listKept({ REDLOCK_CLUSTERS: clusters }, toConnectionsFile())).toEqual(["main 2", "staging"]);
});

test("a saved connection keeps its alerts, even if it is not open", async () => {
  expect(await listKept({}, toConnectionsFile("shop"))).toEqual(["shop"]);
  expect(await listKept({ REDLOCK_NODES: NODE }, toConnectionsFile("shop"))).toEqual(["shop"]);
});

test("no cluster counts as removed while the saved connections cannot be read", async () => {
  expect(await listKept({}, "{")).toEqual(["main 2", "shop", "staging"]);
});
