// The record of holds after a week at 1,000 locks a second, beside that after an hour: `npm run bench -- holds [--json FILE] [--hours 168]`

import { mkdtempSync, rmSync, statSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { sql } from "kysely";
import { createHold, type HoldRecord } from "@/lib/contract";
import { addRows, Store, type StorePlace } from "@/lib/database";
import { readHolds, readStats } from "@/lib/history";
import { addFigures, addHold, createFigures } from "@/lib/history/holds/figures";
import { encodeHold } from "@/lib/history/holds/hold-rows";
import { createSlice, type Slice, STEPS_MS, writeSlices } from "@/lib/history/holds/stats-rows";
import { trimStore } from "@/lib/history/recording/trim";
import { HoldBudget } from "@/lib/locks/holds/records/budget";
import { startPostgres } from "../../support/servers/postgres";
import { type BenchRow, median, rounded } from "./support/bench";
import { benchWords, numberOf } from "./support/bench-words";

const [MINUTE_MS, HOUR_MS] = [60_000, 3_600_000];
/** Ever-new names, and their holds per minute. */
const BUSY = { "orders:*": 36_000, "invoice:*": 12_000, "cart:*:lock": 6000, "user:*": 4000, "mail:*": 2000 };
/** One name that is held all the time. */
const FIXED = { resource: "settle", perMinute: 12 };
const SAMPLE = 200;
const CLIENT = { id: "0a1b2c3d4e5f", name: "checkout-api", host: "checkout-api-7d9f8b6c5-x2k4q", pid: 2947 };

function generate(pattern: string, startedAt: number, index: number): HoldRecord {
  const heldMs = Math.round(300 * 2 ** (4 * Math.abs(Math.sin(index))));
  const id = startedAt + index;
  return {
    ...createHold(pattern.replace("*", String(id)), (id % 2 ** 32).toString(16), startedAt),
    ...{ pattern, client: CLIENT, ttlMs: 10_000, nodeCount: 5, firstVotes: 5, firstSeenAt: startedAt + 130 },
    ...{ expiresAt: startedAt + 10_000, end: "released", endedAt: startedAt + heldMs, seenAt: startedAt + heldMs },
  };
}

/** One minute: its figures, scaled from a sample, and the holds that the budget admits. */
function generateMinute(at: number, budget: HoldBudget): { slice: Slice; holds: HoldRecord[] } {
  const slice = { ...createSlice(at), observedMs: MINUTE_MS };
  const holds: HoldRecord[] = [];
  for (const [pattern, count] of Object.entries({ ...BUSY, [FIXED.resource]: FIXED.perMinute })) {
    const [figures, size] = [createFigures(), Math.min(count, SAMPLE)];
    for (let index = 0; index < size; index += 1) {
      const hold = generate(pattern, at + (index * MINUTE_MS) / size, index);
      const isStored = budget.admit(pattern, "ordinary", at);
      addHold(figures, hold, isStored);
      if (isStored) holds.push(hold);
    }
    figures.holds = count;
    for (const range of Object.keys(figures.durations).map(Number))
      figures.durations[range] = ((figures.durations[range] ?? 0) * count) / size;
    slice.figures.set(pattern, addFigures(createFigures(), figures, 3));
  }
  return { slice, holds };
}

async function fill(store: Store, from: number, to: number): Promise<void> {
  const [budget, { cluster }, partMs] = [new HoldBudget(), store.owner, Math.max(...STEPS_MS)];
  // The first minute of a busy pattern has a larger budget.
  generateMinute(from - MINUTE_MS, budget);
  for (let start = from; start < to; start += partMs) {
    const length = Math.min(partMs, to - start) / MINUTE_MS;
    const minutes = Array.from({ length }, (_, index) => generateMinute(start + index * MINUTE_MS, budget));
    const rows = minutes.flatMap(({ holds }) => holds.map((hold) => ({ ...encodeHold(hold), cluster })));
    await store.write(async (transaction) => {
      await addRows(transaction, "holds", rows);
      await writeSlices(
        transaction,
        cluster,
        minutes.map(({ slice }) => slice),
      );
    });
    await trimStore(store, start, { retentionMs: 168 * HOUR_MS, maxBytes: null });
  }
}

async function open(
  place: StorePlace,
  hours: number,
  now: number,
): Promise<{ store: Store; hours: number; megabytes: number }> {
  const store = await Store.open(place, { cluster: "main", console: "bench" });
  await fill(store, now - hours * HOUR_MS, now);
  if (place.kind === "file") return { store, hours, megabytes: statSync(place.path).size / 2 ** 20 };
  await store.write(async (transaction) => void (await sql`ANALYZE`.execute(transaction)));
  const { rows } = await sql<{ bytes: number }>`SELECT pg_database_size(current_database()) AS bytes`.execute(
    store.database,
  );
  return { store, hours, megabytes: (rows[0]?.bytes ?? 0) / 2 ** 20 };
}

async function compare(name: string, newPlace: () => Promise<StorePlace>, hours: number): Promise<BenchRow[]> {
  const now = Math.floor(Date.now() / MINUTE_MS) * MINUTE_MS;
  const stores = [await open(await newPlace(), 1, now), await open(await newPlace(), hours, now)] as const;
  const asked = { resource: FIXED.resource, pattern: FIXED.resource, holds: [], limit: 200 };
  const reads: Record<string, (store: Store, from: number) => Promise<unknown>> = {
    "Insights, last hour": (store) => readStats(store, { from: now - HOUR_MS, to: now }, now),
    "Insights, all data": (store, from) => readStats(store, { from, to: now }, now),
    "a lock's latest holds": (store) => readHolds(store, asked, now),
    "a lock's oldest hour": (store, from) => readHolds(store, { ...asked, from, to: from + HOUR_MS }, now),
  };
  const rows: BenchRow[] = [];
  for (const [what, read] of Object.entries(reads)) {
    const times: [number[], number[]] = [[], []];
    for (let round = 0; round < 31; round += 1)
      for (const [index, each] of stores.entries()) {
        const startedAt = performance.now();
        await read(each.store, now - each.hours * HOUR_MS);
        times[index]?.push(performance.now() - startedAt);
      }
    const [hourMs = 0, weekMs = 0] = times.map(median);
    const figures = { withAnHourMs: rounded(hourMs), withAllMs: rounded(weekMs), ratio: rounded(weekMs / hourMs, 2) };
    rows.push({ database: `${name}, ${Math.round(stores[1].megabytes)} MB`, reading: what, ...figures });
  }
  for (const { store } of stores) await store.close();
  return rows;
}

export async function run(words: readonly string[]): Promise<readonly BenchRow[]> {
  const hours = numberOf(benchWords(words, ["--hours"]), "--hours", 168);
  const folder = mkdtempSync(join(tmpdir(), "redlock-holds-"));
  const postgres = await startPostgres();
  try {
    const newFile = async (): Promise<StorePlace> => ({
      kind: "file",
      path: join(mkdtempSync(join(folder, "db-")), "console.db"),
    });
    const rows = await compare("SQLite", newFile, hours);
    return [
      ...rows,
      ...(await compare("PostgreSQL", async () => ({ kind: "postgres", url: await postgres.newDatabase() }), hours)),
    ];
  } finally {
    await postgres?.stop();
    rmSync(folder, { recursive: true, force: true });
  }
}
