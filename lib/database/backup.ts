import { createReadStream, createWriteStream } from "node:fs";
import { access, constants, link, mkdir, mkdtemp, open, realpath, rename, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { dirname, join, resolve } from "node:path";
import { pipeline } from "node:stream/promises";
import { sql } from "kysely";
import { copyPostgres, countRows, mergeSqlite, type OnRows } from "./copy";
import { OWNER_ONLY, type StoreDatabase, type StorePlace, withConnection } from "./database";
import { inheritOwner } from "./inherit-owner";
import { migrateSqlite, readSchemaVersion } from "./migrator";
import { diagnosePostgres } from "./postgres-errors";
import { checkLength, checkPages, errorCode, fileSize, isDamage } from "./sqlite-file";
import { Store } from "./store";
import { WriteFailure } from "./write-failure";

/** A backup or restore failed. The message is for the operator. */
export class BackupError extends Error {
  override readonly name = "BackupError";
}

export interface Restored {
  /** Audit log entries in the backup. */
  readonly entries: number;
  /** The file was written with a write-ahead log that is not beside it, so it may lack its newest rows. */
  readonly mayBeIncomplete: boolean;
  /** The database did not exist before. */
  readonly isNew: boolean;
  /** What was left out because the database has its own version. */
  readonly warnings: readonly string[];
}

/** Names a database without its credentials. */
export function describeDatabase(place: StorePlace): string {
  if (place.kind === "file") return `SQLite database ${place.path}`;
  const url = URL.canParse(place.url) ? new URL(place.url) : null;
  return `PostgreSQL database ${url === null ? "of REDLOCK_DATABASE_URL" : url.host + url.pathname}`;
}

/**
 * Writes a snapshot to a new file, which appears only once it is verified. The source is not migrated, and the file has its schema version: a
 * backup made before an upgrade is the way back.
 *
 * @returns the number of audit log entries
 * @throws BackupError
 */
export async function createBackup(place: StorePlace, path: string, onRows: OnRows = () => undefined): Promise<number> {
  try {
    if (place.kind === "file") {
      if ((await fileSize(place.path)) === null) throw new Error("the database does not exist; check REDLOCK_DATA_DIR");
      await checkLength(place.path);
    }
    // SQLite would apply it to the new file.
    if ((await fileSize(`${path}-wal`)) !== null) throw new Error(`${path}-wal exists; choose another name`);
    await mkdir(dirname(path), { recursive: true });
    return await withTemporaryFile(dirname(resolve(path)), async (draft) => {
      await writeSnapshot(place, draft, onRows);
      const entries = await withConnection({ kind: "file", path: draft }, "raw", async (copy) => {
        await checkPages(copy, "integrity_check");
        return countRows(copy, "actions");
      });
      onRows(0);
      await publish(draft, path);
      return entries;
    });
  } catch (cause) {
    const reason = explain(isDamage(cause) && place.kind === "file" ? WriteFailure.of(place, cause) : cause);
    throw new BackupError(`Cannot back up ${describeDatabase(place)} to ${path}: ${reason}.`, { cause });
  }
}

/**
 * Adds the contents of a backup in one transaction.
 *
 * @param spareFolder takes the working copy where the temporary folder is not writable, as in a read-only container
 * @throws BackupError
 */
export async function restoreBackup(
  path: string,
  place: StorePlace,
  onRows: OnRows = () => undefined,
  spareFolder: string = dirname(resolve(path)),
): Promise<Restored> {
  try {
    // SQLite writes to a file to recover its log, and so does a migration: both get a private copy.
    return await withTemporaryFile(await chooseTemporaryFolder(spareFolder), async (copy) => {
      const log = `${await realpath(path)}-wal`;
      const hasLog = (await fileSize(log)) !== null;
      await pipeline(createReadStream(path), createWriteStream(copy));
      if (hasLog) await pipeline(createReadStream(log), createWriteStream(`${copy}-wal`));
      await checkLength(copy, 0);
      const mayBeIncomplete = !hasLog && (await isInWalMode(copy));
      return withConnection({ kind: "file", path: copy }, "encoded", async (source) => {
        await checkPages(source, "integrity_check");
        await readSchemaVersion(source);
        await migrateSqlite(source);
        const merged = await mergeInto(place, source, onRows);
        return { entries: await countRows(source, "actions"), mayBeIncomplete, ...merged };
      });
    });
  } catch (cause) {
    const isSourceDamaged = !(cause instanceof WriteFailure) && isDamage(cause);
    const reason = isSourceDamaged ? `the backup is damaged (${explain(cause)}); see docs/backup.md` : explain(cause);
    throw new BackupError(`Cannot restore ${path} into ${describeDatabase(place)}: ${reason}.`, { cause });
  }
}

async function writeSnapshot(place: StorePlace, path: string, onRows: OnRows): Promise<void> {
  await withConnection(place, "raw", async (source, namespace) => {
    const version = await readSchemaVersion(source, namespace);
    if (place.kind === "file") {
      await checkPages(source, "quick_check");
      await sql`VACUUM INTO ${path}`.execute(source);
      return;
    }
    await withConnection({ kind: "file", path }, "raw", async (target) => {
      await migrateSqlite(target, version);
      await target.transaction().execute((transaction) => copyPostgres(source, transaction, onRows));
    });
  });
}

async function mergeInto(
  place: StorePlace,
  source: StoreDatabase,
  onRows: OnRows,
): Promise<Pick<Restored, "isNew" | "warnings">> {
  if (
    place.kind === "file" &&
    (await fileSize(place.path)) === null &&
    (await fileSize(`${place.path}-wal`)) === null
  ) {
    // A new database appears only when it is complete, so a failure leaves no empty one for a console to start with.
    await mkdir(dirname(place.path), { recursive: true });
    return withTemporaryFile(
      dirname(resolve(place.path)),
      async (draft) => {
        await withConnection({ kind: "file", path: draft }, "encoded", async (target) => {
          await migrateSqlite(target);
          await target.transaction().execute((transaction) => mergeSqlite(source, transaction, onRows));
        });
        await publish(draft, place.path);
        return { isNew: true, warnings: [] };
      },
      inheritOwner,
    );
  }
  // Restored rows keep their own cluster and console.
  const store = await Store.open(place, { cluster: "", console: "" });
  try {
    const warnings = await store.write((transaction) => mergeSqlite(source, transaction, onRows));
    return { isNew: store.isNew, warnings };
  } finally {
    await store.close();
  }
}

/** Gives a finished file its name, durably and without replacing another file. */
async function publish(draft: string, path: string): Promise<void> {
  await flush(draft);
  try {
    await link(draft, path);
  } catch (error) {
    if ((await fileSize(path)) !== null) throw error;
    await rename(draft, path); // The file system has no hard links.
  }
  await flush(dirname(path)).catch(() => undefined); // Not every file system can flush a folder.
}

async function flush(path: string): Promise<void> {
  const file = await open(path, "r");
  await file.sync().finally(() => file.close());
}

/** Byte 18 of a SQLite file is 2 in WAL mode. */
async function isInWalMode(path: string): Promise<boolean> {
  const file = await open(path, "r");
  const { buffer } = await file.read(Buffer.alloc(1), 0, 1, 18).finally(() => file.close());
  return buffer[0] === 2;
}

async function chooseTemporaryFolder(spare: string): Promise<string> {
  try {
    await access(`${tmpdir()}/.`, constants.W_OK);
    return tmpdir();
  } catch {
    await mkdir(spare, { recursive: true });
    return spare;
  }
}

async function withTemporaryFile<Result>(
  parent: string,
  work: (path: string) => Promise<Result>,
  onCreated?: (path: string) => void,
): Promise<Result> {
  const folder = await mkdtemp(join(parent, ".redlock-partial-"));
  try {
    onCreated?.(folder);
    const path = join(folder, "copy.db");
    await writeFile(path, "", { mode: OWNER_ONLY, flag: "wx" });
    onCreated?.(path);
    return await work(path);
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
}

function explain(error: unknown): string {
  // Except for damage, its advice is about a running console.
  if (error instanceof WriteFailure && !isDamage(error.cause)) return explain(error.cause);
  if (["ENOSPC", "SQLITE_FULL"].includes(errorCode(error))) return "the disk is full";
  // An error with a path may be about the backup file, so it gets no advice on certificate files.
  const isFileError = error instanceof Error && ("path" in error || errorCode(error) === "EISDIR");
  const { text, isPermanent } = diagnosePostgres(error);
  if (isPermanent && !isFileError) return text;
  return (error instanceof Error ? error.message || errorCode(error) : String(error)).replace(/\.$/, "");
}
