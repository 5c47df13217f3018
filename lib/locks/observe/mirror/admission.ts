// The mirror has limited memory, so each of its rows has a *rank*, which says why it is kept and which limit applies:
// - lock: the key is known to be a lock
// - tagged: its token may name a client of the engine whose record is still unread
// - pending: the same value on another master may confirm it, so it waits until those are read
// - possible: it only looks like a lock
// - unreadable: the console's Redis user may not read it
//
// A key without a rank is dropped as `data`. These tests come from `masters/layouts`:
// - `confirmKey`: this key alone proves a lock
// - `looksLikeLock`: this key alone is at least a possible lock
// - `mayBeListed`: it looks like a lock, or could be listed if another master had the same value
// - `hasLockWord`: the name has a whole word such as `lock`. `LOCK_LIKE_NAME` is looser, and matches inside words.

import type { KeyReading, Master, ScanStep } from "@/lib/masters";
import {
  confirmKey,
  hasLockWord,
  isConfirmedByAgreement,
  type Layouts,
  LOCK_LIKE_NAME,
  looksLikeLock,
  mayBeListed,
} from "@/lib/masters/layouts";
import { findUncountedNodes } from "../context";
import type { Interest } from "../interest";
import type { DropReason } from "./dropped-keys";
import { hasOtherExpiry, type KeyContent, type KeyExpiry, type StoredKey } from "./key-state";
import type { KeyTable, Rank, Row } from "./key-table";
import type { Patterns } from "./patterns";
import { SeenValues } from "./seen-values";

/**
 * Row limits, as multiples of `KeyTable.rowsMax`. Each rank has its own, so that none crowds out another.
 * `RECOGNISED_ROOM` is for `lock` and `tagged` keys that a layout recognizes; other keys of these ranks get 1.
 */
const RECOGNISED_ROOM = 1.4;
/**
 * A key that only looks like a lock becomes `pending` while that rank is below this limit. One whose value was also
 * seen on another node may fill the rank up to 1.
 */
const PENDING_ROOM = 0.5;
/** The limit for `possible` keys, and separately for `unreadable` ones. */
export const POSSIBLE_ROOM = 0.1;
/** Possible locks whose name suggests a lock still fit when sessions have used up `POSSIBLE_ROOM`. */
const NAMED_ROOM = 0.4;
/**
 * The fraction of the memory budget, used by all rows together, at which a rank gets no more rows. The rest is reserved
 * for keys that are more certainly locks.
 */
const MEMORY_SHARE_MAX: Readonly<Record<Rank, number>> = {
  lock: 1,
  pending: 0.9,
  tagged: 0.7,
  possible: 0.5,
  unreadable: 0.5,
};

interface AdmissionSetup extends Partial<Pick<Interest, "findCertainty" | "isLockToken" | "isClient">> {
  readonly table: KeyTable;
  readonly patterns: Patterns;
  readonly layouts: Layouts;
  readonly masters: readonly Master[];
  /** Every key that matches the patterns is listed, whatever its value. */
  readonly listsEverything: boolean;
}

/**
 * Decides which names get a row in the key table. A row stores the key of every node, whatever its value. A node may have skipped its key before
 * the row existed, so it is read again before the lock is judged: see `NodeColumn.needsReading`.
 */
export class Admission {
  /** Tells a scan which keys it may skip because of their value; undefined when it may skip none. */
  readonly filter: ScanStep["filter"];
  readonly #setup: AdmissionSetup;
  readonly #seen = new SeenValues();

  constructor(setup: AdmissionSetup) {
    const { table, patterns, layouts, masters, listsEverything } = setup;
    this.#setup = setup;
    const mustRead = (resource: string): boolean =>
      layouts.needsAnyValue(resource) ||
      patterns.isMarkedAs("locks", resource) ||
      table.findScanned(resource) !== undefined;
    // With several masters, a short value with a TTL is read too, since the same value on another master can list it.
    this.filter = listsEverything ? undefined : { mustRead, readsExpiring: masters.length > 1 };
  }

  /**
   * Whether a scan must read a key's value, although that resets its idle time and so affects eviction. It must if:
   * - the name has a lock word, or is marked as a lock
   * - the name has a row without this node's key (`stored` is null)
   * - the row has this node's key, and that was unreadable, has another expiry now, or is a confirmed lock
   * - the name has no row (`stored` is undefined), and the key is new or has another expiry (`reason` is null), or was
   *   dropped for lack of room and would fit now
   */
  needsContent(resource: string, key: KeyExpiry, node: number): boolean {
    const { table, patterns, findCertainty } = this.#setup;
    if (hasLockWord(resource) || patterns.isMarkedAs("locks", resource)) return true;
    const stored = table.findScanned(resource)?.seen[node];
    if (stored === null) return true;
    if (stored !== undefined)
      return stored.content.isForbidden || hasOtherExpiry(stored, key) || findCertainty?.(resource) === "confirmed";
    const reason = table.dropped[node]?.find(resource, key) ?? null;
    return reason === null || (reason !== "data" && this.#hasRoom(reason, resource, null));
  }

  /**
   * Keeps a key on the list of dropped keys, which forgets those that a scan does not note again. Call it for a key
   * without a row that a scan skipped. The key keeps its earlier reason. Without one, as when it is too short for a
   * token, it gets `data`.
   */
  keepDropped(resource: string, key: KeyExpiry, node: number): void {
    this.#drop(resource, key, node, this.#setup.table.dropped[node]?.find(resource, key) ?? "data");
  }

  /** Adds a row for a key that has none. @returns undefined if the key cannot be listed, or there is no room */
  admit(resource: string, key: StoredKey, node: number): Row | undefined {
    const rank = this.#rankKey(resource, key, node);
    if (rank !== null && this.#hasRoom(rank, resource, key)) return this.#setup.table.add(resource, rank);
    this.#drop(resource, key, node, rank ?? "data");
    return undefined;
  }

  /** As `looksLikeLock`, but also true for a key that a rule, a known client or a known token makes a lock. */
  resemblesLock(resource: string, key: StoredKey): boolean {
    return this.#isLock(resource, key) || looksLikeLock(resource, key.content);
  }

  /** Whether a key is a confirmed lock, or becomes one as soon as a second master is read. */
  readonly mayBeConfirmed = ({ resource, remainingMs }: KeyReading, content: KeyContent): boolean => {
    const { patterns, findCertainty, masters } = this.#setup;
    if (patterns.confirms(resource) || findCertainty?.(resource) === "confirmed") return true;
    if (confirmKey(resource, content) !== null) return true;
    return masters.length > 1 && isConfirmedByAgreement(resource, content, remainingMs !== null);
  };

  /**
   * The first rank of a name, from its key on one node; null for data. Unlike `#rankRow`, it lacks the other nodes'
   * keys, so with several masters it ranks two kinds of key as `pending`:
   * - one whose value may have been seen on another node
   * - one that looks like a lock by itself, within `PENDING_ROOM`, and if it would also fit as `possible`, the rank
   *   that it gets should no other node confirm it
   */
  #rankKey(resource: string, key: StoredKey, node: number): Rank | null {
    const { table, masters } = this.#setup;
    if (this.#isLock(resource, key)) return "lock";
    if (mayNameClient(key)) return "tagged";
    if (key.content.isForbidden) return "unreadable";
    if (!this.#mayBeListed(resource, key)) return null;
    if (masters.length === 1) return "possible";
    // `add` returns whether another node may have had the same value under this name.
    if (this.#seen.add(resource, key.fingerprint, node)) return "pending";
    if (!looksLikeLock(resource, key.content)) return null;
    const mayWait = this.#hasRoom("possible", resource, key) && table.ranks.pending < table.rowsMax * PENDING_ROOM;
    return mayWait ? "pending" : "possible";
  }

  /**
   * Notes that a key is not stored. `dropped` lets the next scan skip it. `leftOut` records that the list of locks
   * is incomplete, so it gets only the keys that had a rank but no room.
   */
  #drop(resource: string, key: KeyExpiry, node: number, reason: DropReason): void {
    const { leftOut, dropped, memoryUsed, ranks, rowsMax } = this.#setup.table;
    const mayGrow = ranks.lock < rowsMax * RECOGNISED_ROOM;
    if (reason !== "data") leftOut[node]?.note(reason, key.sentAt, mayGrow && memoryUsed >= MEMORY_SHARE_MAX[reason]);
    dropped[node]?.note(resource, key, reason);
  }

  /**
   * Ranks a row again, or removes it, after its name was read on every node that answers. The row of a listed lock,
   * which has a `certainty`, stays and is ranked by that. Any other row gets the rank from `#rankRow`, and is removed
   * if it has none or its new rank has no room.
   */
  review(resource: string): void {
    const { table, patterns, findCertainty } = this.#setup;
    const row = table.find(resource);
    if (row === undefined) return;
    const certainty = findCertainty?.(resource);
    // Removing a listed row would look like a release. It is reviewed again when it leaves the list.
    if (certainty !== undefined) {
      table.setRank(row, certainty === "confirmed" || this.#setup.listsEverything ? "lock" : "possible");
      return;
    }
    const keys = row.seen.filter((key) => key !== null);
    const rank = this.#rankRow(row, keys);
    if (rank === row.rank) return;
    if (rank !== null && keys.some((key) => this.#hasRoom(rank, resource, key))) {
      table.setRank(row, rank);
      return;
    }
    for (const [node, key] of row.seen.entries()) {
      if (key === null) continue;
      // A key that a rule hides must be read again when the rule is removed.
      if (!patterns.isMarkedAs("not_locks", resource)) this.#drop(resource, key, node, rank ?? "data");
      if (row.seen.length > 1) this.#seen.add(resource, key.fingerprint, node);
    }
    table.delete(row);
  }

  /**
   * The rank of a row from its keys on all nodes, so never `pending`; null if it is data or marked as not a lock. A
   * value that several nodes share makes it at least `possible` if it passes `mayBeListed`, and can confirm it if two
   * of those nodes are independent masters.
   */
  #rankRow({ resource, seen }: Row, keys: readonly StoredKey[]): Rank | null {
    if (this.#setup.patterns.isMarkedAs("not_locks", resource)) return null;
    if (keys.some((key) => this.#isLock(resource, key))) return "lock";
    const candidates = keys.filter((key) => this.#mayBeListed(resource, key));
    const shared = candidates.filter((key) => isShared(key, keys));
    if (shared.length > 0) {
      const { masters } = this.#setup;
      const copies = findUncountedNodes(new Map(masters.map((master) => [master.id, master.status()])));
      const independent = masters.map(({ id }, node) => (copies.has(id) ? null : (seen[node] ?? null)));
      const confirms = (key: StoredKey): boolean =>
        isShared(key, independent) && isConfirmedByAgreement(resource, key.content, key.remainingMs !== null);
      if (shared.some(confirms)) return "lock";
    }
    if (keys.some(mayNameClient)) return "tagged";
    if (shared.length > 0 || candidates.some((key) => looksLikeLock(resource, key.content))) return "possible";
    return keys.some(({ content }) => content.isForbidden) ? "unreadable" : null;
  }

  #isLock(resource: string, { content, fingerprint, clientTag }: StoredKey): boolean {
    const { listsEverything, patterns, isLockToken, isClient } = this.#setup;
    if (listsEverything || patterns.isMarkedAs("locks", resource)) return true;
    if (clientTag && isClient?.(clientTag.clientId)) return true;
    return (
      confirmKey(resource, content) !== null ||
      (fingerprint !== null && isLockToken?.(resource, fingerprint, content) === true)
    );
  }

  #mayBeListed(resource: string, { content, remainingMs }: StoredKey): boolean {
    return mayBeListed(resource, content, { hasExpiry: remainingMs !== null, nodeCount: this.#setup.masters.length });
  }

  #hasRoom(rank: Rank, resource: string, key: StoredKey | null): boolean {
    const { ranks, rowsMax, memoryUsed } = this.#setup.table;
    if (memoryUsed >= MEMORY_SHARE_MAX[rank]) return false;
    if (rank === "pending") return ranks.pending < rowsMax;
    if (rank === "lock" || rank === "tagged") return ranks[rank] < rowsMax * (key?.recognition ? RECOGNISED_ROOM : 1);
    return ranks[rank] < rowsMax * (LOCK_LIKE_NAME.test(resource) ? NAMED_ROOM : POSSIBLE_ROOM);
  }
}

/**
 * Whether a key may be a lock of the engine: its token has the form that names a client, and it has a TTL, which the
 * engine always sets. Random values can have that form too. But a client's record may be read after its locks, or
 * never, so such keys are ranked `tagged` and are exempt from the limit for possible locks.
 */
function mayNameClient({ clientTag, remainingMs }: StoredKey): boolean {
  return Boolean(clientTag) && remainingMs !== null;
}

function isShared({ fingerprint }: StoredKey, keys: readonly (StoredKey | null)[]): boolean {
  return fingerprint !== null && keys.filter((key) => key?.fingerprint === fingerprint).length > 1;
}
