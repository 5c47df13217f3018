import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { readEnvironment } from "@/lib/config";
import { Store, StoredRules } from "@/lib/database";
import { DatabaseAuditLog } from "@/lib/history";
import { SYSTEM_CLOCKS } from "@/lib/server/console";
import { type OpenRecord, openRecords } from "@/lib/server/record";

function createFolder() {
  const folder = mkdtempSync(join(tmpdir(), "redlock-embedded-record-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  return folder;
}

async function write({ audit, storedRules }: Pick<OpenRecord, "audit" | "storedRules">, id: string, at = Date.now()) {
  await audit.append({
    id,
    at,
    correlationId: id,
    phase: "outcome",
    actor: "ann",
    action: "lock.acquired",
    target: id,
    reason: null,
    outcome: "acquired",
    details: {},
  });
  await storedRules.save({
    id,
    pattern: id,
    kind: "locks",
    expectedHoldMs: null,
    runbookUrl: null,
    author: "ann",
    time: at,
  });
}

async function writeEarlier(folder: string, cluster: string) {
  const store = await Store.open({ kind: "file", path: join(folder, "console.db") }, { cluster, console: "old" });
  await write(
    { audit: await DatabaseAuditLog.open(store, null), storedRules: new StoredRules(store, () => {}) },
    "old",
    1,
  );
  await store.write((database) =>
    database
      .insertInto("runs")
      .values({ ...store.owner, since: 1, until: 2 })
      .execute(),
  );
  await store.close();
}

/** Adds an action and a rule, and returns the names of all that are visible. */
async function visit(folder: string, name: string, env = {}) {
  const { config } = readEnvironment({ REDLOCK_DATA_DIR: folder, ...env });
  const record = (await openRecords(config, SYSTEM_CLOCKS, "test")).initial[0] as OpenRecord;
  await write(record, name);
  const names = (await record.audit.list({ limit: 10 })).map(({ id }) => id).sort();
  await record.audit.close();
  expect(record.rules.all.map(({ id }) => id).sort()).toEqual(names);
  return names;
}

test("embedded and configured nodes share only what an earlier version stored", async () => {
  const folder = createFolder();
  await writeEarlier(folder, "main");
  expect(await visit(folder, "demo")).toEqual(["demo", "old"]);
  expect(await visit(folder, "own", { REDLOCK_NODES: "redis://a" })).toEqual(["old", "own"]);
  expect(await visit(folder, "again")).toEqual(["again", "demo", "old"]);
});

test("a saved connection keeps its records as the first configured cluster", async () => {
  const folder = createFolder();
  await writeEarlier(folder, "staging");
  const REDLOCK_CLUSTERS = '[{"id":"staging","nodes":["redis://a"]}]';
  expect(await visit(folder, "new", { REDLOCK_CLUSTERS })).toEqual(["new", "old"]);
});
