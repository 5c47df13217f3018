// A possible lock is a key that is not yet confirmed as a lock. Its holds are not stored, because its name may be a
// secret such as a session ID. So that a CLI command can still show the holder's connection, one row of `store_values`
// has the current connections, each under a hash of the name and the holder.

import { hash } from "node:crypto";
import * as z from "zod";
import { holderConnectionSchema, type LockState, type PossibleHolder } from "@/lib/contract";
import { readValue, type Store, writeValue } from "@/lib/database";

const HOLDERS_MAX = 500;
/** An unchanged row is written again at this interval. One that has missed two writes is from a console that has stopped. */
const REFRESH_MS = 30_000;
/** The most by which two readings of the same expiry time differ. */
const EXPIRY_ERROR_MS = 1000;

const rowSchema = z.object({
  at: z.number(),
  holders: z.record(
    z.string(),
    z.object({ expiresAt: z.number().nullable(), connection: holderConnectionSchema.strip() }),
  ),
});

function nameRow({ owner }: Store): string {
  return `possible holders ${owner.cluster}`;
}

function hashHold(resource: string, fingerprint: string): string {
  return hash("sha256", `${fingerprint} ${resource}`, "base64url");
}

/** Keeps the row up to date. A console that knows no such holder leaves it to the others. */
export class PossibleHolderWriter {
  readonly #store: Store;
  readonly #list: (max: number) => readonly PossibleHolder[];
  #written = { at: 0, text: "{}" };

  constructor(store: Store, list: (max: number) => readonly PossibleHolder[]) {
    this.#store = store;
    this.#list = list;
  }

  /** @param now epoch milliseconds @throws WriteFailure */
  async write(now: number): Promise<void> {
    const entries = this.#list(HOLDERS_MAX).map(({ resource, fingerprint, ...rest }) => [
      hashHold(resource, fingerprint),
      rest,
    ]);
    const holders = Object.fromEntries(entries);
    const text = JSON.stringify(holders);
    const isFresh = entries.length === 0 || Math.abs(now - this.#written.at) < REFRESH_MS;
    if (text === this.#written.text && isFresh) return;
    const row = { name: nameRow(this.#store), value: JSON.stringify({ at: now, holders }) };
    await this.#store.write((database) => writeValue(database, row));
    this.#written = { at: now, text };
  }
}

/** Adds the stored connections to these locks. @param maySee whether the reader may see the address of a lock's holder */
export async function addPossibleHolders<Lock extends LockState>(
  store: Store,
  locks: readonly Lock[],
  maySee: (resource: string) => boolean,
): Promise<Lock[]> {
  const isUnnamed = ({ certainty, holder }: Lock): boolean =>
    certainty === "possible" && holder !== null && !holder.connection && !holder.client;
  const row = locks.some(isUnnamed) ? await readRow(store) : null;
  return locks.map((lock) => {
    const { resource, holder, readAt, nodes } = lock;
    if (row === null || holder === null || !isUnnamed(lock) || Math.abs(readAt - row.at) > 3 * REFRESH_MS) return lock;
    const stored = row.holders[hashHold(resource, holder.fingerprint)];
    if (stored === undefined) return lock;
    // With another expiry, the same value may have been set again by someone else.
    const expiresAt = readAt + Math.max(...nodes.map(({ remainingMs }) => remainingMs ?? 0));
    if (stored.expiresAt !== null && Math.abs(expiresAt - stored.expiresAt) > EXPIRY_ERROR_MS) return lock;
    const hidden = maySee(resource) ? {} : { address: null, name: null, library: null };
    return { ...lock, holder: { ...holder, connection: { ...stored.connection, ...hidden } } };
  });
}

/** Null if it is missing or unreadable, or the database is down. */
async function readRow(store: Store): Promise<z.infer<typeof rowSchema> | null> {
  try {
    return rowSchema.parse(JSON.parse((await readValue(store.database, nameRow(store))) ?? ""));
  } catch {
    return null;
  }
}
