// Makes room in the database by deleting the oldest holds of whichever family has the most. A family is the holds with
// one stored `pattern`, such as `orders:*`. A row's `until` is the time at which its hold was last seen.

import { setImmediate as yieldTurn } from "node:timers/promises";
import { type SqlBool, sql } from "kysely";
import { maskIds } from "@/lib/contract";
import type { Store, Tables } from "@/lib/database";
import { DELETED_AT_ONCE, deleteAndRecord } from "./delete-rows";

/** A family or a name with at most this many stored holds is called quiet. A week of an hourly job fits. */
const QUIET_HOLDS_MAX = 200;
/** The most names that are checked for being quiet at once. Among more names, it is normal that each has few holds. */
const NAMES_MAX = 100;
/** The most holds of quiet names that one busy family keeps, so that they cannot displace other families. */
const SPARED_HOLDS_MAX = 5000;
const COUNTED_AT_ONCE = 20_000;
/** The approximate size of a row's numbers and index entries. It only decides when the size is measured again. */
const ROW_OVERHEAD_BYTES = 200;

/**
 * Fields whose presence in `details` marks a hold with a problem: `encodeHold` leaves out fields that have their
 * default. Quotes in users' text are escaped and cannot match.
 */
const PROBLEM_FIELDS = ["conditions", "actions", "loss", "lostBy", "releasedAt", "holderLostAt", "rerunAfterMs"];
/**
 * Matches a hold that has one of those fields, was lost, or expired. An expiry counts only if the hold has no
 * `isExcused` (a declared intent, or an outage), and its purpose is the default, `job` or `leader`.
 */
const HAS_PROBLEM = sql<SqlBool>`(${sql.join(
  PROBLEM_FIELDS.map((field) => sql`details LIKE ${`%"${field}":%`}`),
  sql` OR `,
)} OR details LIKE '%"end":"lost"%' OR (details LIKE '%"end":"expired"%' AND details NOT LIKE '%"isExcused":%'
  AND (details NOT LIKE '%"purpose":%' OR details LIKE '%"purpose":"job"%' OR details LIKE '%"purpose":"leader"%')))`;

/**
 * Which holds may be deleted. `ordinary` spares quiet families, quiet names and holds with a problem. `any` spares only
 * the latest few holds of each family.
 */
type Scope = "ordinary" | "any";
type Name = Pick<Tables["holds"], "resource" | "resource_hash">;

/** The progress of trimming one family. */
interface Family {
  readonly store: Store;
  readonly pattern: string;
  /** Holds that ended by then have been deleted or spared. */
  after: number;
  /** The number of holds that ended later than `after`. */
  remaining: number;
  /** The number of holds that are kept because their names are quiet. */
  spared: number;
  /** Whether each name checked so far is quiet, by its `resource_hash`. */
  readonly isQuiet: Map<number, boolean>;
}

/**
 * Deletes holds until the store fits its size limit, or no family has enough holds left. Each round takes the family
 * with the most remaining holds, and deletes up to a quarter of them.
 *
 * @param stores the clusters that share the limit
 * @param measureExcess returns the bytes above the limit
 */
export async function trimFamilies(
  stores: readonly Store[],
  scope: Scope,
  measureExcess: () => Promise<number>,
): Promise<void> {
  let excess = await measureExcess();
  if (excess <= 0) return;
  // The holds that each family keeps. Keeping fewer would take a transaction for each of the many small families.
  const kept = scope === "ordinary" ? QUIET_HOLDS_MAX : QUIET_HOLDS_MAX / 10;
  const families = (await Promise.all(stores.map(countFamilies))).flat().filter(({ remaining }) => remaining > kept);
  for (let freed = 0; excess > 0;) {
    const [busiest] = families.sort((a, b) => b.remaining - a.remaining);
    if (busiest === undefined || busiest.remaining <= kept) return;
    // Another console may have trimmed it since. With the old count, both would keep choosing the same family.
    const remaining = await recount(busiest);
    if (remaining < busiest.remaining) {
      busiest.remaining = remaining;
      [excess, freed] = [await measureExcess(), 0];
      continue;
    }
    const count = Math.min(DELETED_AT_ONCE, Math.ceil(busiest.remaining / 4), busiest.remaining - kept);
    freed += await deleteOldest(busiest, count, scope);
    // `freed` estimates the bytes deleted since the last measurement. Measuring is slow in PostgreSQL, so it is not
    // repeated in each round. It is repeated well before `freed` reaches the excess, since other consoles may be making
    // room too.
    if (freed >= excess / 4) [excess, freed] = [await measureExcess(), 0];
  }
}

/**
 * Counts the holds of each family, reading the index in chunks. Holds beyond a chunk that ended in the same millisecond
 * as its last one are missed.
 */
async function countFamilies(store: Store): Promise<Family[]> {
  const counts = new Map<string, number>();
  for (let last: { pattern: string; latest: number } | undefined = { pattern: "", latest: -1 }; last !== undefined;) {
    const rows = await countPart(store, last.pattern, last.latest);
    for (const { pattern, total } of rows) counts.set(pattern, (counts.get(pattern) ?? 0) + total);
    last = rows.at(-1);
    await yieldTurn();
  }
  return [...counts].map(([pattern, remaining]) => ({
    store,
    pattern,
    remaining,
    after: -1,
    spared: 0,
    isQuiet: new Map(),
  }));
}

/** Counts a family's remaining holds again. A family that is too large for one statement keeps its estimate. */
async function recount({ store, pattern, after, remaining }: Family): Promise<number> {
  const total = (await countPart(store, pattern, after)).find((count) => count.pattern === pattern)?.total ?? 0;
  return total < COUNTED_AT_ONCE ? total : remaining;
}

type Count = { readonly pattern: string; readonly total: number; readonly latest: number };

/**
 * Counts, by family, the next `COUNTED_AT_ONCE` holds in the order of pattern and end time. It starts with the holds of
 * `pattern` that ended later than `after`, and continues into the following families.
 */
async function countPart({ database, owner }: Store, pattern: string, after: number): Promise<Count[]> {
  const { rows } = await sql<Count>`
    SELECT pattern, count(*) AS total, max(until) AS latest FROM (
      SELECT pattern, until FROM ${sql.table("holds")}
      WHERE cluster = ${owner.cluster} AND (pattern, until) > (${pattern}, ${after})
      ORDER BY pattern, until LIMIT ${sql.lit(COUNTED_AT_ONCE)}
    ) AS part GROUP BY pattern ORDER BY pattern`.execute(database);
  return rows;
}

/**
 * Deletes a family's next `count` holds, oldest first, except those that `scope` spares.
 *
 * @returns the approximate bytes of the holds examined. Another console may have deleted them first.
 */
async function deleteOldest(family: Family, count: number, scope: Scope): Promise<number> {
  const { store, pattern, after } = family;
  const isRemaining = sql<SqlBool>`cluster = ${store.owner.cluster} AND pattern = ${pattern} AND until > ${after}`;
  // The query reads `ahead` more holds than are to be deleted, and the last `ahead` of its result stay. So if another
  // console has trimmed the family since it was counted, fewer holds are deleted here, or none.
  const ahead = Math.min(QUIET_HOLDS_MAX, family.remaining - count);
  const next = await store.database
    .selectFrom("holds")
    .select(["resource", "resource_hash", "until", sql<number>`length(details)`.as("bytes")])
    .where(isRemaining)
    .orderBy("until")
    .limit(count + ahead)
    .execute();
  const oldest = next.slice(0, -ahead);
  const last = oldest.at(-1);
  family.remaining = last === undefined ? 0 : family.remaining - count;
  if (last === undefined) return 0;
  family.after = last.until;
  const quiet = scope === "ordinary" ? await findQuietNames(family, next) : [];
  await deleteAndRecord(store, async (transaction) => {
    let query = transaction.deleteFrom("holds").where(isRemaining).where("until", "<=", last.until);
    if (scope === "ordinary") query = query.where((build) => build.not(HAS_PROBLEM));
    if (quiet.length > 0) query = query.where("resource_hash", "not in", quiet);
    const rows = await query.returning(["resource", "started_at", "until"]).execute();
    return rows.map(({ resource, started_at: from, until }) => ({
      what: "holds",
      cause: "size",
      from,
      until,
      pattern,
      // True if the pattern is just the name with its IDs masked, and not a wider, learned family. `mayAffectLock` uses
      // it to tell which locks may have lost holds.
      isMasked: maskIds(resource) === pattern,
    }));
  });
  return oldest.reduce(
    (sum, row) => sum + row.bytes + row.resource.length + 2 * pattern.length + ROW_OVERHEAD_BYTES,
    0,
  );
}

/**
 * The hashes of the quiet names among `rows`: a nightly job can share its family with busy locks. Among more than
 * `NAMES_MAX` names, only those without an ID are checked.
 */
async function findQuietNames(family: Family, rows: readonly Name[]): Promise<number[]> {
  const { store, isQuiet } = family;
  const names = [...new Map(rows.map((row) => [row.resource_hash, row.resource]))];
  const candidates = [names, names.filter(([, name]) => maskIds(name) === name)].find(
    ({ length }) => length <= NAMES_MAX,
  );
  for (const [hash] of candidates ?? []) {
    if (isQuiet.has(hash) || family.spared >= SPARED_HOLDS_MAX) continue;
    const { length } = await store.database
      .selectFrom("holds")
      .select("started_at")
      .where((build) => build.and({ cluster: store.owner.cluster, resource_hash: hash }))
      .limit(QUIET_HOLDS_MAX + 1)
      .execute();
    isQuiet.set(hash, length <= QUIET_HOLDS_MAX);
    if (length <= QUIET_HOLDS_MAX) family.spared += length;
  }
  return names.flatMap(([hash]) => (isQuiet.get(hash) ? hash : []));
}
