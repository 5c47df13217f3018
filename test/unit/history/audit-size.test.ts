import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { assert, expect, onTestFinished, test } from "vitest";
import { readEnvironment } from "@/lib/config";
import type { Cluster } from "@/lib/contract";
import { addRows } from "@/lib/database";
import { findLargeAuditLog } from "@/lib/history";
import { SYSTEM_CLOCKS } from "@/lib/server/console";
import { trimmed } from "@/lib/server/measuring";
import { openRecords } from "@/lib/server/record";

const ENTRIES = 20;
const HOUR_MS = 3_600_000;

/** Trims a database with 2 MB of audit log entries and one measurement, as if its limit were 1 MB. */
async function trim(env: Record<string, string>) {
  const dataDir = mkdtempSync(join(tmpdir(), "redlock-audit-size-"));
  const { config } = readEnvironment({ ...env, REDLOCK_DATA_DIR: dataDir });
  const [record] = (await openRecords(config, SYSTEM_CLOCKS, "test")).initial;
  assert(record);
  const { store, audit } = record;
  onTestFinished(() => audit.close().then(() => rmSync(dataDir, { recursive: true })));
  const at = Date.now() - 3 * HOUR_MS;
  const entry = { correlationId: "c", phase: "outcome", actor: "ann", action: "lock.acquired", target: "a" } as const;
  const details = { long: "x".repeat(100_000) };
  for (let id = 0; id < ENTRIES; id++)
    await audit.append({ ...entry, id: `${id}`, at: at + id, reason: null, outcome: "acquired", details });
  const hold = { resource: "a", fingerprint: "f", since: at, until: at, verdict: "held", evidence: "[]" };
  await store.write((transaction) =>
    addRows(transaction, "problem_holds", [{ cluster: store.owner.cluster, ...hold }]),
  );
  let notice: Cluster["largeAuditLog"];
  const onAuditLogSize = (large: typeof notice) => {
    notice = large;
  };
  await trimmed({ ...record, config: { ...config, storeMaxMb: 1 }, wallClock: Date.now, onAuditLogSize }, 0);
  const entries = (await audit.list({ action: "lock.acquired", limit: 99 })).length;
  const measurements = (await store.database.selectFrom("problem_holds").selectAll().execute()).length;
  return { store, entries, measurements, notice };
}

test("under the default limit, a large audit log is kept, displaces no history, and is reported", async () => {
  const { store, ...outcome } = await trim({});
  const notice = { message: expect.stringMatching(/takes 2 MB.*No entries are deleted/) };
  expect(outcome).toEqual({ entries: ENTRIES, measurements: 1, notice });
  expect(await findLargeAuditLog(store, 3_000_000)).toBeNull();
});

test("a limit that was set still trims the audit log", async () => {
  expect(await trim({ REDLOCK_STORE_MAX_MB: "500" })).toMatchObject({
    entries: 18,
    measurements: 0,
    notice: undefined,
  });
});
