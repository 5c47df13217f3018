import { lstat, stat } from "node:fs/promises";
import { dirname } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { type Kysely, sql } from "kysely";
import type { Tables } from "./tables";

/** SQLite's default. A file of one page has no tables. */
const PAGE_BYTES = 4096;
/** How long a file may be empty because another process is creating it. */
const CREATION_MS_MAX = 2000;
/** How long a checkpoint waits for other connections. */
const CHECKPOINT_WAIT_MS = 500;

/** Damage that SQLite would not report when it opens the file. */
class DamagedFile extends Error {
  readonly code = "SQLITE_CORRUPT";
}

export function errorCode(error: unknown): string {
  return error instanceof Error && "code" in error ? String(error.code) : "unknown";
}

export function isDamage(error: unknown): error is Error {
  return ["SQLITE_CORRUPT", "SQLITE_NOTADB"].includes(errorCode(error));
}

/** @returns null when the file does not exist */
export async function fileSize(path: string): Promise<number | null> {
  try {
    return (await stat(path)).size;
  } catch (error) {
    if (errorCode(error) === "ENOENT") return null;
    throw error;
  }
}

/** Whether a file certainly does not exist. One in an unreadable folder, or behind a link to an unmounted disk, may. */
export async function isAbsent(path: string): Promise<boolean> {
  const isMissing = (error: unknown): boolean => errorCode(error) === "ENOENT";
  if (!(await lstat(path).then(() => false, isMissing))) return false;
  const folder = dirname(path);
  return stat(folder).then(
    () => true,
    () => folder !== path && isAbsent(folder),
  );
}

/**
 * Call before opening: SQLite pads a partial page with zeros, and treats an empty file as a new database and deletes its write-ahead log.
 *
 * @param waitMs 0 if no other process can be creating the file
 */
export async function checkLength(path: string, waitMs: number = CREATION_MS_MAX): Promise<void> {
  const deadline = performance.now() + waitMs;
  for (;;) {
    const hasLog = ((await fileSize(`${path}-wal`)) ?? 0) > 0;
    const { size, mtimeMs } = await stat(path);
    // After an interrupted checkpoint, the log still has the rest of a partial page.
    if (size % PAGE_BYTES !== 0 && !hasLog) throw new DamagedFile("it is truncated, or not a database");
    if (size > (hasLog ? 0 : PAGE_BYTES)) return;
    if (Date.now() - mtimeMs > CREATION_MS_MAX || performance.now() >= deadline) {
      throw new DamagedFile(size === 0 ? "it is empty" : "it has no tables; its -wal file may be missing");
    }
    await sleep(20);
  }
}

/** Reads every page. `integrity_check` also compares the indexes with their tables. */
export async function checkPages(database: Kysely<Tables>, check: "quick_check" | "integrity_check"): Promise<void> {
  const { rows } = await sql<Record<string, string>>`PRAGMA ${sql.raw(check)}(1)`.execute(database);
  if (rows[0]?.[check] !== "ok") throw new DamagedFile("it fails SQLite's integrity check");
}

/** Moves the write-ahead log into the main file, which closing omits if the file was moved. */
export async function checkpoint(database: Kysely<Tables>): Promise<void> {
  try {
    await sql`PRAGMA busy_timeout = ${sql.lit(CHECKPOINT_WAIT_MS)}`.execute(database);
    await sql`PRAGMA wal_checkpoint(TRUNCATE)`.execute(database);
  } catch {
    // On a full disk, for example. Nothing is lost: the rows stay in the log, which the next start reads.
  }
}
