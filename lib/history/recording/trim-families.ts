// Makes room by deleting the oldest holds of whichever family has the most.

import { setImmediate as yieldTurn } from "node:timers/promises";
import { type SqlBool, sql } from "kysely";
import { maskIds } from "@/lib/contract";
import type { Store, Tables } from "@/lib/database";
import { DELETED_AT_ONCE, deleteAndRecord } from "./delete-rows";

/** A family or a name with no more stored holds is quiet. A week of an hourly job fits. */
const QUIET_HOLDS_MAX = 200;
/** Among more names than this, it is usual that each has few holds. */
const NAMES_MAX = 100;
/** In one busy family, so that its quiet names cannot displace other families. */
const SPARED_HOLDS_MAX = 5000;
const COUNTED_AT_ONCE = 20_000;
/** Roughly, a row's numbers and index entries. It only decides when the size is measured again. */
const ROW_OVERHEAD_BYTES = 200;

/** `encodeHold` leaves out fields that have their default. Quotes in users' text are escaped and cannot match. */
const PROBLEM_FIELDS = ["conditions", "actions", "loss", "lostBy", "releasedAt", "holderLostAt", "rerunAfterMs"];
const HAS_PROBLEM = sql<SqlBool>`(${sql.join(
  PROBLEM_FIELDS.map((field) => sql`details LIKE ${`%"${field}":%`}`),
  sql` OR `,
)} OR details LIKE '%"end":"lost"%' OR (details LIKE '%"end":"expired"%' AND details NOT LIKE '%"isExcused":%'
  AND (details NOT LIKE '%"purpose":%' OR details LIKE '%"purpose":"job"%' OR details LIKE '%"purpose":"leader"%')))`;

/** `ordinary` spares quiet families, quiet names and holds with a problem. */
type Scope = "ordinary" | "any";
type Name = Pick<Tables["holds"], "resource" | "resource_hash">;

interface Family {
  readonly store: Store;
  readonly pattern: string;
  /** Holds that ended by then have been deleted or spared. */
  after: number;
  /** The number of later ones. */
  remaining: number;
  spared: number;
  /** By the hash of a name. */
  readonly isQuiet: Map<number, boolean>;
}

/** @param stores the clusters that share a limit @param measureExcess bytes above it */
export async function trimFamilies(
  stores: readonly Store[],
  scope: Scope,
  measureExcess: () => Promise<number>,
): Promise<void> {
  let excess = await measureExcess();
  if (excess <= 0) return;
  // Going further would take a transaction for each rare name.
  const kept = scope === "ordinary" ? QUIET_HOLDS_MAX : QUIET_HOLDS_MAX / 10;
  const families = (await Promise.all(stores.map(countFamilies))).flat().filter(({ remaining }) => remaining > kept);
  for (let freed = 0; excess > 0; ) {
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
    // Measuring is slow in PostgreSQL, but other consoles may be making room too.
    if (freed >= excess / 4) [excess, freed] = [await measureExcess(), 0];
  }
}

/** Reads the index in parts. Holds that ended in the same millisecond as the last of a part are not counted. */
async function countFamilies(store: Store): Promise<Family[]> {
  const counts = new Map<string, number>();
  for (let last: { pattern: string; latest: number } | undefined = { pattern: "", latest: -1 }; last !== undefined; ) {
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

/** A family that is too large for one statement keeps its estimate. */
async function recount({ store, pattern, after, remaining }: Family): Promise<number> {
  const total = (await countPart(store, pattern, after)).find((count) => count.pattern === pattern)?.total ?? 0;
  return total < COUNTED_AT_ONCE ? total : remaining;
}

type Count = { readonly pattern: string; readonly total: number; readonly latest: number };

async function countPart({ database, owner }: Store, pattern: string, after: number): Promise<Count[]> {
  const { rows } = await sql<Count>`
    SELECT pattern, count(*) AS total, max(until) AS latest FROM (
      SELECT pattern, until FROM ${sql.table("holds")}
      WHERE cluster = ${owner.cluster} AND (pattern, until) > (${pattern}, ${after})
      ORDER BY pattern, until LIMIT ${sql.lit(COUNTED_AT_ONCE)}
    ) AS part GROUP BY pattern ORDER BY pattern`.execute(database);
  return rows;
}

/** @returns about the bytes of the holds that it went through. Another console may have deleted them first. */
async function deleteOldest(family: Family, count: number, scope: Scope): Promise<number> {
  const { store, pattern, after } = family;
  const isRemaining = sql<SqlBool>`cluster = ${store.owner.cluster} AND pattern = ${pattern} AND until > ${after}`;
  // Reading ahead shows whether the family still has enough later holds.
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
      isMasked: maskIds(resource) === pattern,
    }));
  });
  return oldest.reduce(
    (sum, row) => sum + row.bytes + row.resource.length + 2 * pattern.length + ROW_OVERHEAD_BYTES,
    0,
  );
}

/** A nightly job can share its family with busy locks. Among many names, only those without an ID count. @returns their hashes */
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
