import { randomUUID } from "node:crypto";
import { readFile, rm } from "node:fs/promises";
import { join } from "node:path";
import * as z from "zod";
import { type AuditEntry, auditEntrySchema, messageOf } from "@/lib/contract";
import {
  addEntries,
  errorCode,
  FIRST_CLUSTER,
  isCausedByRow,
  readValue,
  type Store,
  storedClusterName,
} from "@/lib/database";
import { type Clocks, repeat } from "@/lib/engine/core";
import { describeReadError, identifyDatabase, listFiles, type PendingOptions, writeDurably } from "./files";

export const AUDIT_SPOOL_FOLDER = "pending-audit";
const FILES_MAX = 10_000;
const UNWRITTEN_MAX = 1000;
const RETRY_MS = 2000;
const FOLLOW_MS = 500;

const fileSchema = z.object({
  version: z.literal(1),
  database: z.string(),
  console: z.string(),
  /** IDs of this cluster and of the first one in REDLOCK_CLUSTERS; null without that setting. */
  cluster: z.object({ id: z.string(), first: z.string() }).nullable(),
  entries: z.array(auditEntrySchema),
});
type SpoolFile = z.infer<typeof fileSchema>;
export type SpoolCluster = SpoolFile["cluster"];

/**
 * Audit entries that wait in the data folder for the database. A file never changes, and is deleted only after its commit. Entry IDs are unique in
 * the database, so any number of processes may import the same file.
 */
export class AuditSpool {
  readonly #store: Store;
  readonly #options: PendingOptions & Clocks;
  readonly #folder: string;
  readonly #stopRetrying: () => void;
  readonly #warnings = new Set<string>();
  /** Imported files that could not be deleted. */
  readonly #imported = new Set<string>();
  readonly #unwritten = new Set<() => Promise<void>>();
  #flushing: Promise<void> | null = null;
  #closed: Promise<void> | null = null;

  constructor(store: Store, options: PendingOptions & Clocks) {
    this.#store = store;
    this.#options = options;
    this.#folder = join(options.dataDir, AUDIT_SPOOL_FOLDER);
    this.#stopRetrying = repeat(options.clock, RETRY_MS, () => void this.flush());
  }

  /** Resolves when the entries are on disk. @throws Error with a message for the operator */
  async add(cluster: SpoolCluster, entries: [AuditEntry, ...AuditEntry[]]): Promise<void> {
    if (this.#store.isInMemory) return;
    const database = identifyDatabase(this.#options.place);
    const file: SpoolFile = { version: 1, database, console: this.#store.owner.console, cluster, entries };
    const [{ at, phase }] = entries;
    try {
      // An outcome is never refused: its action has been done.
      if (phase === "intent" && (await listFiles(this.#folder)).length >= FILES_MAX)
        throw new Error(`it already has ${FILES_MAX} files`);
      await writeDurably(join(this.#folder, `${at}-${phase}-${randomUUID()}.json`), file, this.#options);
    } catch (cause) {
      const why = messageOf(cause);
      const advice =
        "Free disk space or repair the folder, then try again. " +
        "If that cannot wait, select the nodes with --nodes and a folder on another disk with --data-dir; " +
        "the action may then be missing from the console's audit log (docs/emergency.md).";
      throw new Error(`${this.#folder} cannot be written (${why}). ${advice}`, { cause });
    }
  }

  /** Repeats a write at each flush until it succeeds. Its entry is only in memory meanwhile. */
  retry(write: () => Promise<void>): void {
    if (this.#unwritten.size < UNWRITTEN_MAX) this.#unwritten.add(write);
  }

  /** Moves pending entries into the audit log. If the database fails, they stay for the next attempt. */
  flush(): Promise<void> {
    this.#flushing ??= this.#importAll()
      .catch(() => undefined)
      .finally(() => {
        this.#flushing = null;
      });
    return this.#flushing;
  }

  /**
   * Reports the outcomes that other processes spool from now on. It reads their files and never waits for the database,
   * because a deleted key counts as released unless an action explains it within seconds.
   */
  follow(onAction: (entry: AuditEntry, cluster: SpoolCluster) => void, ended: AbortSignal): void {
    const since = this.#options.wallClock();
    const database = identifyDatabase(this.#options.place);
    let known: ReadonlySet<string> = new Set();
    const readNewFiles = async (): Promise<void> => {
      const names = await listFiles(this.#folder);
      const added = names.filter((name) => !known.has(name));
      known = new Set(names);
      for (const name of added) {
        // The import warns about files that cannot be used.
        const file = await readSpoolFile(join(this.#folder, name)).catch(() => null);
        if (file?.database !== database || file.console === this.#store.owner.console) continue;
        for (const entry of file.entries)
          if (entry.phase === "outcome" && entry.at >= since) onAction(entry, file.cluster);
      }
    };
    const schedule = (): void => {
      if (!ended.aborted) this.#options.clock.schedule(FOLLOW_MS, () => void readNewFiles().then(schedule, schedule));
    };
    schedule();
  }

  close(): Promise<void> {
    this.#stopRetrying();
    this.#closed ??= Promise.resolve(this.#flushing).then(() => this.flush());
    return this.#closed;
  }

  async #importAll(): Promise<void> {
    await Promise.allSettled([...this.#unwritten].map((write) => write().then(() => this.#unwritten.delete(write))));
    // The entries would be lost with the process.
    if (this.#store.isInMemory) return;
    const names = await listFiles(this.#folder).catch((error: unknown) => {
      this.#warnOnce(this.#folder, describeReadError(error));
      return [];
    });
    for (const name of names.filter((each) => !this.#imported.has(each))) {
      const path = join(this.#folder, name);
      const problem = await importAuditFile(this.#store, path, identifyDatabase(this.#options.place));
      if (problem === null) await rm(path, { force: true }).catch(() => this.#imported.add(name));
      else this.#warnOnce(path, problem);
    }
  }

  #warnOnce(path: string, problem: string): void {
    if (this.#warnings.has(path)) return;
    this.#warnings.add(path);
    this.#options.warn(`${path} was not imported into the audit log: ${problem}. See docs/emergency.md.`);
  }
}

async function readSpoolFile(path: string): Promise<SpoolFile> {
  return fileSchema.parse(JSON.parse(await readFile(path, "utf8")));
}

/**
 * @param database if given, a file for any other database is skipped
 * @returns why the file was skipped; null if its entries are in the audit log
 * @throws WriteFailure
 */
export async function importAuditFile(store: Store, path: string, database?: string): Promise<string | null> {
  let file: SpoolFile;
  try {
    file = await readSpoolFile(path);
  } catch (error) {
    // A file that is gone was imported by another process.
    return errorCode(error) === "ENOENT" ? null : describeReadError(error);
  }
  if (database !== undefined && file.database !== database) return `it belongs to the database ${file.database}`;
  try {
    await store.write(async (transaction) => {
      const first = await readValue(transaction, FIRST_CLUSTER);
      const { id, first: configuredFirst } = file.cluster ?? { id: null, first: "" };
      const cluster = storedClusterName(id, first ?? configuredFirst);
      await addEntries(transaction, file.entries, { cluster, console: file.console });
    });
    return null;
  } catch (error) {
    if (isCausedByRow(error)) return "the database rejected its contents";
    throw error;
  }
}
