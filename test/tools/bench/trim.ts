// How long an action's audit entry waits while a full SQLite database is trimmed: `npm run bench -- trim [--mb 500]`

import { randomUUID } from "node:crypto";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { sql } from "kysely";
import { createHold } from "@/lib/contract";
import { addRows, Store } from "@/lib/database";
import { DatabaseAuditLog, readHoldsOf, trimStore } from "@/lib/history";
import { encodeHold } from "@/lib/history/holds/hold-rows";
import { rounded } from "./support/bench";
import { benchWords, numberOf } from "./support/bench-words";

const DAY_MS = 24 * 60 * 60_000;
const WEEK_MS = 7 * DAY_MS;
const MEGABYTE = 1024 * 1024;
const HOLD_BYTES = 600;
const WRITTEN_AT_ONCE = 100_000;
const ACTION_PAUSE_MS = 20;

/** The limit is a tenth below the size. */
export async function run(words: readonly string[]): Promise<readonly Record<string, number>[]> {
  const holds = Math.round((numberOf(benchWords(words, ["--mb"]), "--mb", 500) * MEGABYTE) / HOLD_BYTES);
  const folder = mkdtempSync(join(tmpdir(), "redlock-trim-"));
  const store = await Store.open(
    { kind: "file", path: join(folder, "console.db") },
    { cluster: "main", console: "bench" },
  );
  try {
    const now = Date.now();
    await fill(store, holds, now - WEEK_MS);
    const bytes = await measureBytes(store);
    const audit = await DatabaseAuditLog.open(store, null);
    const [startedAt, done] = [performance.now(), new AbortController()];
    const [waits] = await Promise.all([
      timeActions(audit, done.signal),
      trimStore(store, now, { retentionMs: WEEK_MS, maxBytes: 0.9 * bytes }).finally(() => done.abort()),
    ]);
    return [
      {
        trimSeconds: rounded((performance.now() - startedAt) / 1000, 1),
        beforeMb: Math.round(bytes / MEGABYTE),
        afterMb: Math.round((await measureBytes(store)) / MEGABYTE),
        actions: waits.length,
        medianWaitMs: Math.round(waits[Math.floor(waits.length / 2)] ?? 0),
        longestWaitMs: Math.round(waits.at(-1) ?? 0),
        nightlyHoldsKept: (await readHoldsOf(store, "nightly", { from: 0, to: now, limit: 9 })).length,
      },
    ];
  } finally {
    await store.close();
    rmSync(folder, { recursive: true, force: true });
  }
}

/** A week of ten busy families and one nightly job. The busy rows are made in SQL, which is much faster. */
async function fill(store: Store, holds: number, from: number): Promise<void> {
  const encodeAt = (at: number): ReturnType<typeof encodeHold> =>
    encodeHold({
      ...createHold("nightly", "0a1b2c3d", at),
      pattern: "nightly",
      label: "x".repeat(350),
      end: "released",
      endedAt: at,
    });
  const nightly = Array.from({ length: 7 }, (_, day) => ({ ...encodeAt(from + day * DAY_MS + 1), cluster: "main" }));
  await store.write((transaction) => addRows(transaction, "holds", nightly));
  const at = sql`${sql.lit(from)} + n * ${sql.lit(Math.floor(WEEK_MS / holds))}`;
  const prefix = sql`'queue' || char(103 + n % 10) || ':'`;
  for (let first = 0; first < holds; first += WRITTEN_AT_ONCE) {
    const last = Math.min(holds, first + WRITTEN_AT_ONCE) - 1;
    const insert = sql`
      WITH RECURSIVE numbers(n) AS (SELECT ${sql.lit(first)} UNION ALL SELECT n + 1 FROM numbers WHERE n < ${last})
      INSERT INTO holds (cluster, resource_hash, started_at, until, resource, pattern, details)
      SELECT 'main', n * 2654435761 % 4294967296, ${at}, ${at}, ${prefix} || n, ${prefix} || '*', ${encodeAt(0).details}
      FROM numbers`;
    await store.write((transaction) => insert.execute(transaction));
  }
}

/** Counts from when each action was due, so a blocked event loop is included. @returns milliseconds, shortest first */
async function timeActions(audit: DatabaseAuditLog, done: AbortSignal): Promise<number[]> {
  const waits: number[] = [];
  while (!done.aborted) {
    const [id, dueAt] = [randomUUID(), performance.now() + ACTION_PAUSE_MS];
    await sleep(ACTION_PAUSE_MS);
    await audit.append({
      id,
      correlationId: id,
      at: Date.now(),
      phase: "intent",
      actor: "ann",
      action: "lock.acquired",
      target: "a",
      reason: null,
      outcome: null,
      details: {},
    });
    waits.push(performance.now() - dueAt);
  }
  return waits.sort((a, b) => a - b);
}

async function measureBytes({ database }: Store): Promise<number> {
  const { rows } = await sql<{ bytes: number }>`
    SELECT (page_count - freelist_count) * page_size AS bytes
    FROM pragma_page_count(), pragma_freelist_count(), pragma_page_size()`.execute(database);
  return rows[0]?.bytes ?? 0;
}
