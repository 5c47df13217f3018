import { access, mkdir, stat } from "node:fs/promises";
import { dirname } from "node:path";
import type { Transaction } from "kysely";
import { openDatabase, type StoreDatabase, type StorePlace } from "./database";
import { checkpoint } from "./sqlite-file";
import type { Tables } from "./tables";
import { lackOfRoom, WriteFailure } from "./write-failure";

/** Who writes: columns of most tables. */
export interface StoreOwner {
  readonly cluster: string;
  readonly console: string;
}

/** The database of a console, with the rows of one cluster. Writing can fail and recover; reading goes on meanwhile. */
export class Store {
  readonly owner: StoreOwner;
  readonly #place: StorePlace;
  readonly #opened: Opened;

  private constructor(place: StorePlace, owner: StoreOwner, opened: Opened) {
    this.#place = place;
    this.owner = owner;
    this.#opened = opened;
  }

  /** @throws WriteFailure with a sentence for the operator */
  static async open(place: StorePlace, owner: StoreOwner): Promise<Store> {
    if (place.kind === "file") await makeFolder(place);
    return new Store(place, owner, await openAt(place));
  }

  /** The same database, for the rows of another cluster. Closing one of them closes it for all. */
  forCluster(cluster: string): Store {
    return new Store(this.#place, { ...this.owner, cluster }, this.#opened);
  }

  get isFile(): boolean {
    return this.#place.kind === "file";
  }

  /** For reading. */
  get database(): StoreDatabase {
    return this.#opened.database;
  }

  /**
   * Runs `work` as one transaction. Resolves when it is on disk.
   *
   * @throws WriteFailure: nothing was written, unless a PostgreSQL server ended between the commit and its reply
   */
  async write(work: (transaction: Transaction<Tables>) => Promise<void>): Promise<void> {
    await this.#findFile();
    try {
      await this.database.transaction().execute(work);
    } catch (cause) {
      throw WriteFailure.of(this.#place, cause);
    }
  }

  /** Why an action cannot be recorded now; null when it can. */
  async lack(): Promise<WriteFailure | null> {
    return this.#place.kind === "file" ? lackOfRoom(this.#place.path) : null;
  }

  close(): Promise<void> {
    this.#opened.closed ??= this.#close();
    return this.#opened.closed;
  }

  async #close(): Promise<void> {
    const place = this.#place;
    // If the file was replaced, the log beside it belongs to the new one.
    if (place.kind === "file" && (await inoOf(place.path)) === this.#opened.ino) await checkpoint(this.database);
    await this.database.destroy();
  }

  /** SQLite would go on writing to a file that was deleted or moved away. */
  async #findFile(): Promise<void> {
    const place = this.#place;
    if (place.kind !== "file") return;
    if ((await inoOf(place.path)) === this.#opened.ino) return;
    this.#opened.reopening ??= reopen(place, this.#opened).finally(() => {
      this.#opened.reopening = null;
    });
    await this.#opened.reopening;
  }
}

/** A database that is open, shared by the stores of all clusters. */
interface Opened {
  database: StoreDatabase;
  /** The file that is open: another one may have been put in its place. */
  ino: number | null;
  /** Resolves when the new file is open. */
  reopening: Promise<void> | null;
  closed: Promise<void> | null;
}

async function openAt(place: StorePlace): Promise<Opened> {
  try {
    const database = await openDatabase(place);
    return { database, ino: place.kind === "file" ? await inoOf(place.path) : null, reopening: null, closed: null };
  } catch (cause) {
    throw WriteFailure.of(place, cause);
  }
}

async function reopen(place: FilePlace, opened: Opened): Promise<void> {
  // A folder that is gone is not made again: its disk may only be unmounted.
  if ((await inoOf(place.path)) === null) {
    await findFolder(place);
    // Completes a file that was moved away, before the new one discards its log.
    await checkpoint(opened.database);
  }
  const before = opened.database;
  const { database, ino } = await openAt(place);
  opened.database = database;
  opened.ino = ino;
  await before.destroy();
}

type FilePlace = Extract<StorePlace, { readonly kind: "file" }>;

async function makeFolder(place: FilePlace): Promise<void> {
  try {
    await mkdir(dirname(place.path), { recursive: true });
  } catch (cause) {
    throw WriteFailure.of(place, cause);
  }
}

async function findFolder(place: FilePlace): Promise<void> {
  try {
    await access(dirname(place.path));
  } catch (cause) {
    throw WriteFailure.of(place, cause);
  }
}

/** @returns null when there is no such file */
async function inoOf(path: string): Promise<number | null> {
  const found = await stat(path).catch(() => null);
  return found?.ino ?? null;
}
