// The table `holds`: one row for each stored hold.

import { hash } from "node:crypto";
import { sql, type Transaction } from "kysely";
import * as z from "zod";
import { areRecordsOfSameHold, createHold, type HoldRecord, shiftHold } from "@/lib/contract";
import { addRows, lockValue, type Store, type Tables } from "@/lib/database";

/** Two consoles date the start of one hold within this time, unless one of them found it later. */
const START_TOLERANCE_MS = 2000;
const LOCKS_PER_QUERY = 50;
/** The most patterns whose latest holds a starting console reads, for its baselines and series. */
const PATTERNS_READ_MAX = 400;
const HOLDS_PER_PATTERN = 100;
/** A hold that was ongoing when the console stopped was written at most this long before the newest row. */
const LASTING_WITHIN_MS = 3 * 60_000;
const LASTING_MAX = 2500;
/**
 * How far back lost holds are read. A lost lock is an issue for up to an hour, by when it may no longer be among the
 * latest holds of its pattern.
 */
const LOST_WITHIN_MS = 60 * 60_000;

const DEFAULTS = new Map(Object.entries(createHold("", null, 0)).map(([name, value]) => [name, JSON.stringify(value)]));

/** Ranks the ways in which a hold can end. Later evidence can replace an end with one of a higher rank. */
const END_RANKS = { unknown: 0, released: 1, expired: 1, lost: 2, force_expired: 3, revoked: 3 } as const;

export const holdRowSchema = z.object({
  resource_hash: z.number(),
  started_at: z.number(),
  until: z.number(),
  resource: z.string(),
  pattern: z.string(),
  details: z.string(),
});
type HoldRow = z.infer<typeof holdRowSchema>;

/**
 * Makes a hold's row. `details` has the remaining fields that differ from the defaults of `createHold`, with times
 * relative to the hold's start.
 */
export function encodeHold(hold: HoldRecord): HoldRow {
  const { resource, pattern, startedAt: _, seenAt: __, ...rest } = shiftHold(hold, -hold.startedAt);
  const details = Object.entries(rest).filter(([name, value]) => JSON.stringify(value) !== DEFAULTS.get(name));
  return {
    resource_hash: hashResource(resource),
    started_at: hold.startedAt,
    until: hold.seenAt,
    resource,
    pattern,
    details: JSON.stringify(Object.fromEntries(details)),
  };
}

export function decodeHold({ resource, pattern, started_at, until, details }: HoldRow): HoldRecord {
  const hold = { ...createHold(resource, null, 0), ...JSON.parse(details), pattern, seenAt: until - started_at };
  return shiftHold(hold, started_at);
}

/** A 48-bit hash of a name, for the index. The name itself may be too long, and a number keeps the index small. */
function hashResource(resource: string): number {
  return hash("sha1", Buffer.from(resource, "utf16le"), "buffer").readUIntBE(0, 6);
}

/**
 * Locks the cluster's `holds` row in `store_values` until the transaction ends, so that consoles write in turn.
 *
 * @returns the row's value: the `Writer` as JSON
 */
export function lockHolds(transaction: Transaction<Tables>, cluster: string): Promise<string> {
  return lockValue(transaction, `holds ${cluster}`);
}

/**
 * Adds holds, and replaces any console's stored version of each unless that has more information. Call `lockHolds`
 * first.
 */
export async function writeHolds(
  transaction: Transaction<Tables>,
  cluster: string,
  rows: readonly HoldRow[],
): Promise<void> {
  // A hold must be compared with those of its lock that were written before it, so a query reads each lock only once.
  let locks = [...Map.groupBy(rows, (row) => row.resource_hash).values()];
  for (let round = 0; locks.length > 0; round += 1) {
    for (let from = 0; from < locks.length; from += LOCKS_PER_QUERY) {
      const next = locks.slice(from, from + LOCKS_PER_QUERY).flatMap((ofLock) => ofLock[round] ?? []);
      const near = Map.groupBy(await readNear(transaction, cluster, next), (row) => row.resource_hash);
      const writes = next.flatMap((row) => planWrite(row, near.get(row.resource_hash) ?? []) ?? []);
      await applyWrites(transaction, cluster, writes);
    }
    locks = locks.filter((ofLock) => ofLock.length > round + 1);
  }
}

/**
 * The stored holds that may be versions of `rows`. It uses one query, because actions wait for the transaction, and
 * each query waits for the event loop.
 */
function readNear(transaction: Transaction<Tables>, cluster: string, rows: readonly HoldRow[]): Promise<HoldRow[]> {
  const queries = rows.map(({ resource_hash, started_at, until }) => {
    const near = transaction
      .selectFrom("holds")
      .selectAll()
      .where((build) => build.and({ cluster, resource_hash }))
      .where("started_at", "<=", Math.max(until, started_at + START_TOLERANCE_MS))
      .orderBy("started_at", "desc")
      .limit(20);
    return transaction.selectFrom(near.as("near")).selectAll();
  });
  return queries.reduce((all, query) => all.unionAll(query)).execute();
}

interface HoldWrite {
  readonly row: HoldRow;
  /** The starts of the stored versions that it replaces. Each console dates a hold itself. */
  readonly starts: readonly number[];
}

/** @returns null if a stored version knows more */
function planWrite(row: HoldRow, near: readonly HoldRow[]): HoldWrite | null {
  const hold = decodeHold(row);
  const same = near
    .map(decodeHold)
    .filter((other) => other.startedAt === hold.startedAt || areRecordsOfSameHold(hold, other));
  return same.some((other) => knowsMore(other, hold)) ? null : { row, starts: same.map(({ startedAt }) => startedAt) };
}

/** Replaces rows in at most two statements, since thousands of ongoing holds are written again every minute. */
async function applyWrites(
  transaction: Transaction<Tables>,
  cluster: string,
  writes: readonly HoldWrite[],
): Promise<void> {
  const replacing = writes.filter(({ starts }) => starts.length > 0);
  if (replacing.length > 0)
    await transaction
      .deleteFrom("holds")
      .where((build) =>
        build.or(
          replacing.map(({ row: { resource_hash }, starts }) =>
            build.and({ cluster, resource_hash }).and("started_at", "in", starts),
          ),
        ),
      )
      .execute();
  const rows = writes.map(({ row }) => ({ ...row, cluster }));
  await addRows(transaction, "holds", rows);
}

/**
 * Whether the stored version of a hold has more information than the new one. Versions arrive in any order: from two
 * queues, other consoles and spool files.
 */
function knowsMore(stored: HoldRecord, hold: HoldRecord): boolean {
  const lead = END_RANKS[stored.end ?? "unknown"] - END_RANKS[hold.end ?? "unknown"];
  if (lead !== 0) return lead > 0;
  return hold.end === null ? stored.seenAt > hold.seenAt : countFindings(stored) > countFindings(hold);
}

function countFindings({
  actions,
  releasedAt,
  lostBy,
  mayBeLostBy,
  loss,
  rerunAfterMs,
  connections,
}: HoldRecord): number {
  const findings = [releasedAt, lostBy, mayBeLostBy, loss?.event ?? null, rerunAfterMs, connections[0] ?? null];
  return actions.length + findings.filter((each) => each !== null).length;
}

/** The stored holds of a lock that began before `to`, newest first, back to the last one that began before `from`. */
export async function readHoldsOf(
  { database, ownRows }: Store,
  resource: string,
  { from, to, limit }: { readonly from: number; readonly to: number; readonly limit: number },
): Promise<HoldRecord[]> {
  const latest = database
    .selectFrom("holds")
    .selectAll()
    .where(ownRows("started_at"))
    .where("resource_hash", "=", hashResource(resource))
    .orderBy("started_at", "desc");
  const within = await latest.where("started_at", "<=", to).where("started_at", ">=", from).limit(limit).execute();
  const before =
    within.length < limit && from > 0 ? await latest.where("started_at", "<", from).limit(1).execute() : [];
  return [...within, ...before].filter((row) => row.resource === resource).map(decodeHold);
}

/** The first patterns of the stored holds, in the order of the index. */
export async function listPatterns({ database, ownRows }: Store): Promise<string[]> {
  // One step in the index for each pattern: DISTINCT would read all rows.
  const first = sql`SELECT min(pattern) FROM ${sql.table("holds")} WHERE ${ownRows("started_at")}`;
  const { rows } = await sql<{ name: string | null }>`
    WITH RECURSIVE found(name) AS (
      ${first} UNION ALL SELECT (${first} AND pattern > found.name) FROM found WHERE found.name IS NOT NULL
    ) SELECT name FROM found LIMIT ${sql.lit(PATTERNS_READ_MAX)}`.execute(database);
  return rows.flatMap(({ name }) => name ?? []);
}

/** The patterns under which the holds of these locks are stored. */
export async function listPatternsOf({ database, ownRows }: Store, resources: readonly string[]): Promise<string[]> {
  const holds = database.selectFrom("holds").where(ownRows("started_at"));
  const rows = await holds.where("resource_hash", "in", resources.map(hashResource)).select("pattern").execute();
  return [...new Set(rows.map(({ pattern }) => pattern))];
}

/**
 * The holds that a starting console loads, oldest first: those that were ongoing when the last console stopped, those
 * lost recently, and the latest of each pattern.
 *
 * @param patterns reads only the holds that are stored under these
 */
export async function readRecentHolds(store: Store, patterns?: readonly string[]): Promise<HoldRecord[]> {
  const { database, ownRows } = store;
  const all = database.selectFrom("holds").where(ownRows("started_at")).selectAll().orderBy("until", "desc");
  const [last] = await all.limit(1).execute();
  if (last === undefined) return [];
  const latest = patterns === undefined ? all : all.where("pattern", "in", patterns);
  const rows = await latest
    .where("until", ">=", last.until - LASTING_WITHIN_MS)
    .where("details", "not like", '%"endedAt":%')
    .limit(LASTING_MAX)
    .execute();
  const lost = latest.where("until", ">=", last.until - LOST_WITHIN_MS).where("details", "like", '%"loss":%');
  rows.push(...(await lost.limit(LASTING_MAX).execute()));
  const parts = (patterns ?? (await listPatterns(store)))
    .slice(0, PATTERNS_READ_MAX)
    .map((name) => sql`SELECT * FROM ${all.where("pattern", "=", name).limit(HOLDS_PER_PATTERN)} AS part`);
  if (parts.length > 0)
    rows.push(...(await sql<Tables["holds"]>`${sql.join(parts, sql` UNION ALL `)}`.execute(database)).rows);
  const unique = new Map(rows.map((row) => [`${row.resource_hash} ${row.started_at}`, row]));
  return [...unique.values()].map(decodeHold).sort((a, b) => a.startedAt - b.startedAt);
}
