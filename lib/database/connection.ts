import { access, mkdir, stat } from "node:fs/promises";
import { dirname } from "node:path";
import { DummyDriver, Kysely, SqliteAdapter, SqliteIntrospector, SqliteQueryCompiler, type Transaction } from "kysely";
import { countDrops, SerialQueue } from "@/lib/contract";
import { Availability, isDatabaseFailure } from "./availability";
import { IN_MEMORY, openDatabase, type StoreDatabase, type StorePlace } from "./database";
import { checkpoint, errorCode } from "./sqlite-file";
import type { Tables } from "./tables";
import { isCausedByRow, WriteFailure } from "./write-failure";

export type Write<Result> = (transaction: Transaction<Tables>) => Promise<Result>;

/** Reads and writes that bypass the circuit breaker. */
export type DirectAccess = Pick<Connection, "database" | "write">;

/** A file has one connection. Only this many reads queue for it at a time, so that an action's entry does not wait for every viewer. */
const QUEUED_READS_MAX = 4;
/** Further reads are refused. Callers stop waiting for a slow disk, but their reads stay in line. */
const WAITING_READS_MAX = 5000;

/** Builds queries before the database is open. The circuit breaker rejects all of them. */
const UNOPENED = new Kysely<Tables>({
  dialect: {
    createAdapter: () => new SqliteAdapter(),
    createDriver: () => new DummyDriver(),
    createIntrospector: (database) => new SqliteIntrospector(database),
    createQueryCompiler: () => new SqliteQueryCompiler(),
  },
});

/** Opens, reopens and closes the database that the stores of all clusters share. */
export class Connection {
  readonly place: StorePlace;
  readonly availability: Availability;
  isNew = false;
  /** The latest reads of a file. None rejects. */
  readonly #reads: Promise<unknown>[] = [];
  readonly #writes = new Set<Promise<unknown>>();
  /** For `Store.runInTurn`. */
  readonly turns = new SerialQueue();
  #waitingReads = 0;
  #prepare: ((direct: DirectAccess) => Promise<void>) | null = null;
  #direct: StoreDatabase = UNOPENED;
  #guarded: StoreDatabase;
  #writeFailure: WriteFailure | null = null;
  /** The file that is open: another one may have been put in its place. */
  #inode: number | null = null;
  /** The latest attempt to open the database. */
  #opening: Promise<unknown> = Promise.resolve();
  #reopening: Promise<void> | null = null;
  #closed: Promise<void> | null = null;

  constructor(place: StorePlace) {
    this.place = place;
    this.availability = new Availability({
      probe: () => this.#probe(),
      detectsSilence: place.kind === "postgres",
      explain: (cause) => (isDatabaseFailure(cause) ? cause : WriteFailure.of(place, cause)),
    });
    this.availability.onChange(() => {
      this.#writeFailure = null;
    });
    this.#guarded = this.#guard(UNOPENED);
  }

  get database(): StoreDatabase {
    return this.#guarded;
  }

  get failure(): WriteFailure | null {
    return this.availability.failure ?? this.#writeFailure;
  }

  connect(prepare: (direct: DirectAccess) => Promise<void>): Promise<void> {
    this.#prepare = prepare;
    return this.availability.check();
  }

  async write<Result>(work: Write<Result>): Promise<Result> {
    if (this.#closed !== null) throw WriteFailure.ofClosed();
    const written = this.#write(work);
    this.#writes.add(written);
    return written.finally(() => this.#writes.delete(written));
  }

  async #write<Result>(work: Write<Result>): Promise<Result> {
    try {
      const written = await this.availability.run(async (abandoned) => {
        await this.#findFile();
        return this.#direct.transaction().execute(async (transaction) => {
          // A database that resumes must not commit what was reported as failed.
          abandoned.throwIfAborted();
          const result = await work(transaction);
          abandoned.throwIfAborted();
          return result;
        });
      });
      this.#writeFailure = null;
      return written;
    } catch (error) {
      if (isDatabaseFailure(error) && !isCausedByRow(error) && errorCode(error.cause) !== "unknown")
        this.#writeFailure = error;
      throw error;
    }
  }

  close(): Promise<void> {
    this.#closed ??= this.#close();
    return this.#closed;
  }

  async #close(): Promise<void> {
    const { place, availability } = this;
    availability.stop();
    // An exit while a file is being created would leave it empty.
    await Promise.allSettled([...this.#reads, ...(place.kind === "file" ? [...this.#writes, this.#opening] : [])]);
    const destroyed = this.#direct.destroy();
    // The pool would wait for its queries to a frozen server.
    if (place.kind === "postgres" && availability.failure !== null) destroyed.catch(() => undefined);
    else await destroyed;
  }

  async #probe(): Promise<void> {
    if (this.#direct === UNOPENED) {
      if (this.place.kind === "file" && this.place !== IN_MEMORY)
        await mkdir(dirname(this.place.path), { recursive: true });
      await this.#open();
    } else if (this.availability.failure !== null) await this.#findFile();
    // A slow reopening triggers a probe, which must not query the file that is being replaced.
    await this.#reopening;
    const database = this.#direct;
    await database.selectFrom("store_values").select("name").limit(1).execute();
    await this.#prepare?.({ database, write: (work) => database.transaction().execute(work) });
    this.#prepare = null;
  }

  async #open(): Promise<void> {
    if (this.#closed !== null) throw WriteFailure.ofClosed();
    const opening = openDatabase(this.place, () => {
      this.isNew = true;
    });
    this.#opening = opening;
    const database = await opening;
    this.#inode = this.place.kind === "file" ? await readInode(this.place.path) : null;
    this.#direct = database;
    this.#guarded = this.#guard(database);
    if (this.#closed !== null) await database.destroy();
  }

  /** Kysely's plugins see no errors, so this wraps the executor. Adding a plugin creates a copy with its own. */
  #guard(database: StoreDatabase): StoreDatabase {
    const copy = database.withPlugin({
      transformQuery: ({ node }) => node,
      transformResult: async ({ result }) => result,
    });
    copy.getExecutor().provideConnection = (consumer) =>
      this.availability.run(async () => {
        if (this.#closed !== null) throw WriteFailure.ofClosed();
        if (database === UNOPENED) throw new Error("the database was still being opened");
        return this.#readInTurn(() => database.getExecutor().provideConnection(consumer));
      });
    return copy;
  }

  #readInTurn<Result>(read: () => Promise<Result>): Promise<Result> {
    if (this.place.kind !== "file") return read();
    if (this.#waitingReads >= WAITING_READS_MAX) {
      countDrops("database_reads");
      throw WriteFailure.ofOverload(this.place.path);
    }
    this.#waitingReads += 1;
    const earlier = this.#reads.length < QUEUED_READS_MAX ? undefined : this.#reads.shift();
    const result = earlier?.then(read) ?? read();
    this.#reads.push(
      Promise.allSettled([result]).then(() => {
        this.#waitingReads -= 1;
      }),
    );
    return result;
  }

  /** SQLite would go on writing to a file that was deleted or moved away. */
  async #findFile(): Promise<void> {
    const { place } = this;
    if (place.kind !== "file" || (await readInode(place.path)) === this.#inode) return;
    this.#reopening ??= this.#reopen(place.path).finally(() => {
      this.#reopening = null;
    });
    await this.#reopening;
  }

  async #reopen(path: string): Promise<void> {
    const before = this.#direct;
    if ((await readInode(path)) === null) {
      // A folder that is gone is not created again: its disk may only be unmounted.
      await access(dirname(path));
      // Completes a file that was moved away, before the new one discards its log.
      await checkpoint(before);
    }
    await this.#open();
    await Promise.all(this.#reads);
    await before.destroy();
  }
}

/** @returns null when there is no such file */
async function readInode(path: string): Promise<number | null> {
  const found = await stat(path).catch(() => null);
  return found?.ino ?? null;
}
