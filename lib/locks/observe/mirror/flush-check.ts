import type { Master } from "@/lib/masters";
import type { KeyTable } from "./key-table";

/** The fractions of the database's keys, and of the sampled locks, that must remain if another database was flushed. */
const KEYS_LEFT_MIN = 0.9;
const LOCKS_LEFT_MIN = 0.5;
const LOCKS_READ_MAX = 100;

/**
 * Whether the console's database survived a flush. Tracking reports a flush without saying of which database. A flushed
 * database may have been filled again by now, but hardly with the same locks.
 *
 * @param keysBefore the size of the database before the flush
 */
export async function hasSurvivedFlush(master: Master, table: KeyTable, keysBefore: number): Promise<boolean> {
  const locks: string[] = [];
  for (const name of table.resources())
    if (table.find(name)?.rank === "lock" && locks.push(name) === LOCKS_READ_MAX) break;
  const [sizes, answer] = await Promise.all([master.keyspace(), master.read(locks)]);
  if (answer.kind !== "readings" || (sizes?.get(master.database) ?? 0) < KEYS_LEFT_MIN * keysBefore) return false;
  return answer.readings.filter(({ type }) => type !== "none").length >= LOCKS_LEFT_MIN * locks.length;
}
