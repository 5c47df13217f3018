import { setTimeout as sleep } from "node:timers/promises";
import { countOf, type KeySearchGap } from "@/lib/contract";
import type { KeyScanner, ServerKeyspace } from "@/lib/masters";
import { type ScanPosition, shortHash } from "./cursor";

const SCAN_COUNT = 1000;
/** After waiting this long for replies, the scan pauses equally long, so it takes at most half of a server's time. */
const BURST_MS = 10;
/** Database numbers to try on a server that refuses INFO. */
const DATABASES_MAX = 1024;

interface ServerScan {
  readonly match: string | Buffer;
  /** The database that the console reads on this server. */
  readonly database: number;
  readonly mayReadOtherDatabases: boolean;
  /** A server with this many keys, or of unknown size, is skipped. */
  readonly keyLimit?: number;
  isOver(): boolean;
  onNames(database: number, names: readonly string[]): void;
  onGap(kind: KeySearchGap["kind"], message: string): void;
}

/**
 * Scans the databases of one server for key names, until `scan.isOver()` but for at least one step. What cannot be
 * searched is reported as a *gap*.
 *
 * The databases to scan normally come from INFO. If the server refuses INFO, the scan starts with the console's
 * database and then guesses the numbers 0, 1, 2 and so on. `position.nextDatabase` is the next guess, and is null if
 * the databases are known.
 *
 * @param from where an earlier call stopped. It is ignored if another server answers now.
 * @returns where to continue; null when nothing is left
 */
export async function scanServer(
  scanner: KeyScanner,
  scan: ServerScan,
  from?: ScanPosition,
): Promise<ScanPosition | null> {
  const keyspace = await scanner.open();
  if (keyspace.kind === "failed") {
    scan.onGap("node", `not searched (${keyspace.reason})`);
    return null;
  }
  const tooLarge = checkSize(keyspace, scan.keyLimit);
  if (tooLarge !== null) {
    scan.onGap("node", `not searched automatically (${tooLarge})`);
    return null;
  }
  if (keyspace.isClusterMember && scanner.shard === null)
    scan.onGap("node", "the other shards of its Redis Cluster are unknown and were not searched");
  const position = from?.serverId === shortHash(keyspace.serverId) ? from : planScan(keyspace, scan.database);
  let busyMs = 0;
  for (let steps = 0; ; steps += 1) {
    const [database] = position.pending;
    if (database === undefined) return null;
    if (steps > 0 && scan.isOver()) return position;
    const isOther = database !== scan.database;
    const startedAt = performance.now();
    const page =
      isOther && !scan.mayReadOtherDatabases
        ? ({ kind: "failed", reason: "your access is limited to some clusters" } as const)
        : await scanner.scan(database, position.cursor, scan.match, SCAN_COUNT);
    busyMs += performance.now() - startedAt;
    if (page.kind === "page") {
      scan.onNames(database, page.names);
      position.scannedKeys += SCAN_COUNT;
    } else if (position.nextDatabase !== null && isOther) {
      // A guessed database cannot be scanned, which ends the guessing. Only a failure is a gap: `no_database` means
      // that the server has no more databases.
      if (page.kind === "failed")
        scan.onGap("database", `other databases from ${database} on were not searched (${page.reason})`);
      return null;
    } else {
      scan.onGap(
        "database",
        `database ${database} was not searched (${page.kind === "failed" ? page.reason : "SELECT was refused"})`,
      );
    }
    position.cursor = page.kind === "page" ? page.cursor : "0";
    if (position.cursor === "0") advanceDatabase(position, scan);
    if (busyMs >= BURST_MS && !scan.isOver()) {
      await sleep(busyMs);
      busyMs = 0;
    }
  }
}

/** Why a server may be too large to scan; null if it is not. */
function checkSize({ databases }: ServerKeyspace, keyLimit: number | undefined): string | null {
  if (keyLimit === undefined) return null;
  if (databases === null) return "its size is unknown";
  const keys = [...databases.values()].reduce((sum, size) => sum + size, 0);
  return keys < keyLimit ? null : `it has at least ${countOf(keyLimit, "key")}`;
}

/** Small databases come first, so that a large cache does not delay a match beside it. */
function planScan({ serverId, databases }: ServerKeyspace, own: number): ScanPosition {
  const sizes = [...new Map([[own, 0], ...(databases ?? [])])].sort(([, a], [, b]) => a - b);
  return {
    serverId: shortHash(serverId),
    pending: sizes.map(([database]) => database),
    cursor: "0",
    nextDatabase: databases === null ? 0 : null,
    scannedKeys: 0,
    totalKeys: databases === null ? null : sizes.reduce((sum, [, keys]) => sum + Math.max(keys, SCAN_COUNT), 0),
  };
}

/** Moves on to the next database. While guessing, it adds the next number, skipping the console's own database. */
function advanceDatabase(position: ScanPosition, scan: ServerScan): void {
  position.pending.shift();
  if (position.nextDatabase === null) return;
  const next = position.nextDatabase + Number(position.nextDatabase === scan.database);
  position.nextDatabase = next + 1;
  if (next < DATABASES_MAX) position.pending.push(next);
  else scan.onGap("database", `databases from ${next} on were not searched (listing them needs INFO)`);
}
