// How long a range of the history takes to read, beside a small one: `npm run bench -- history [--json FILE] [--days 30] [--actions 20]`

import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Store, type StorePlace } from "@/lib/database";
import { readHistory } from "@/lib/history";
import { writeHistory } from "../../support/fakes/made-history";
import { startPostgres } from "../../support/servers/postgres";
import { rounded } from "./support/bench";
import { benchWords, numberOf } from "./support/bench-words";

const HOUR_MS = 60 * 60 * 1000;
const MINUTE_MS = 60_000;
const TIMES = 5;
const NODES = ["a", "b", "c", "d", "e"];

interface Row {
  readonly store: string;
  readonly hours: number;
  /** The median of a few readings. */
  readonly readMs: number;
  /** How many times as long as the smallest range. */
  readonly timesTheSmallest: number;
}

/** @returns a row per store and range */
export async function run(words: readonly string[]): Promise<readonly Row[]> {
  const given = benchWords(words, ["--days", "--actions"]);
  const hours = 24 * numberOf(given, "--days", 30);
  const actionsPerHour = numberOf(given, "--actions", 20);
  const folder = mkdtempSync(join(tmpdir(), "redlock-history-"));
  const postgres = await startPostgres();
  const places: [string, StorePlace][] = [["SQLite", { kind: "file", path: join(folder, "console.db") }]];
  places.push(["PostgreSQL", { kind: "postgres", url: await postgres.newDatabase() }]);
  try {
    const rows: Row[] = [];
    for (const [name, place] of places) rows.push(...(await rowsOf(name, place, { hours, actionsPerHour })));
    return rows;
  } finally {
    await postgres?.stop();
    rmSync(folder, { recursive: true, force: true });
  }
}

async function rowsOf(
  name: string,
  place: StorePlace,
  { hours, actionsPerHour }: { readonly hours: number; readonly actionsPerHour: number },
): Promise<readonly Row[]> {
  const store = await Store.open(place, { cluster: "main", console: "bench" });
  const to = Math.floor(Date.now() / HOUR_MS) * HOUR_MS;
  const from = to - hours * HOUR_MS;
  // One node fails each hour, and three at a time once a day.
  const outages = Array.from({ length: hours }, (_, hour) => ({
    at: from + hour * HOUR_MS + 20 * MINUTE_MS,
    nodes: hour % 24 === 3 ? ["b", "c", "d"] : [NODES[hour % NODES.length] ?? "a"],
    forMs: 3 * MINUTE_MS,
  }));
  await writeHistory(store, { from, to, outages, actionsPerHour });
  const rows: Row[] = [];
  for (const each of [1, 8, 7 * 24, hours]) {
    const readMs = await medianMs(() => readHistory(store, { from: to - each * HOUR_MS, to, tz: "UTC" }, Date.now()));
    const smallest = rows[0]?.readMs ?? readMs;
    rows.push({
      store: name,
      hours: each,
      readMs: rounded(readMs, 1),
      timesTheSmallest: rounded(readMs / smallest, 1),
    });
  }
  await store.close();
  return rows;
}

async function medianMs(read: () => Promise<unknown>): Promise<number> {
  const times: number[] = [];
  for (let time = 0; time < TIMES; time += 1) {
    const startedAt = performance.now();
    await read();
    times.push(performance.now() - startedAt);
  }
  return times.toSorted((a, b) => a - b)[Math.floor(TIMES / 2)] ?? 0;
}
