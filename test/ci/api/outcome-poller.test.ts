import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import type { AuditEntry } from "@/lib/contract";
import { Store, type StorePlace } from "@/lib/database";
import { systemClock } from "@/lib/engine/redis";
import { DatabaseAuditLog, followActions } from "@/lib/history";
import { startPostgres, type TestPostgres } from "../../support/servers/postgres";
import { until } from "../../support/until";

// What a console learns of the actions of others, on a file of SQLite and on a PostgreSQL server.

const folder = mkdtempSync(join(tmpdir(), "redlock-new-actions-"));
let postgres: TestPostgres | null = null;

beforeAll(async () => {
  postgres = await startPostgres();
});
afterAll(async () => {
  await postgres?.stop();
  rmSync(folder, { recursive: true, force: true });
});

const entry = (id: string, phase: AuditEntry["phase"] = "outcome"): AuditEntry => ({
  ...{ id, correlationId: id, at: 1_800_000_000_000, phase, actor: "ann", action: "lock.revoked", target: "orders:42" },
  ...{ reason: "stuck", outcome: phase === "intent" ? null : "revoked", details: { n: 3 } },
});

const recordOf = async (place: StorePlace, console: string, cluster = "main") => {
  const store = await Store.open(place, { cluster, console });
  return { store, record: await DatabaseAuditLog.open(store, join(folder, "none")) };
};

describe.each([
  ["a file", async (): Promise<StorePlace> => ({ kind: "file", path: join(folder, "console.db") })],
  ["PostgreSQL", async (): Promise<StorePlace> => ({ kind: "postgres", url: (await postgres?.newDatabase()) ?? "" })],
])("a console that shares %s", (_, newPlace) => {
  test("is told each outcome of the others once, with its cluster, and none of its own", async () => {
    const place = await newPlace();
    const [here, there, staging] = [
      await recordOf(place, "a:1"),
      await recordOf(place, "b:1"),
      await recordOf(place, "b:1", "staging"),
    ];
    await there.record.append(entry("from before"));
    const ended = new AbortController();
    const seen: unknown[] = [];
    followActions(here.store, systemClock, (each, cluster) => seen.push([each, cluster]), ended.signal);
    // The first reading only finds out where the record ends.
    await here.record.list({ limit: 1 });
    await here.record.append(entry("own"));
    await there.record.append(entry("1", "intent"));
    await there.record.append(entry("1 done"));
    await until(() => seen.length === 1, "the first outcome");
    await staging.record.append(entry("2 done"));
    await until(() => seen.length > 1, "the second outcome");
    expect(seen).toEqual([
      [entry("1 done"), "main"],
      [entry("2 done"), "staging"],
    ]);
    ended.abort();
    for (const { record } of [here, there, staging]) await record.close();
  });
});

test("an outcome that was numbered first and committed last is not missed", async () => {
  const place: StorePlace = { kind: "postgres", url: (await postgres?.newDatabase()) ?? "" };
  const [here, slow, fast] = [await recordOf(place, "a:1"), await recordOf(place, "b:1"), await recordOf(place, "c:1")];
  const ended = new AbortController();
  const seen: string[] = [];
  followActions(here.store, systemClock, ({ id }) => seen.push(id), ended.signal);
  await here.record.list({ limit: 1 });
  await slow.store.write(async (transaction) => {
    const row = { ...{ id: "slow", correlation_id: "c", at: 1, phase: "outcome", cluster: "main", person: "ann" } };
    const rest = {
      console: "b:1",
      action: "lock.revoked",
      target: "a",
      reason: null,
      outcome: "revoked",
      details: "{}",
    };
    await transaction
      .insertInto("actions")
      .values({ ...row, ...rest })
      .execute();
    await fast.record.append(entry("fast"));
    await until(() => seen.length === 1, "the outcome that was committed first");
  });
  await until(() => seen.length === 2, "the other one");
  expect(seen).toEqual(["fast", "slow"]);
  ended.abort();
  for (const { record } of [here, slow, fast]) await record.close();
});
