import { earliestEnd, type KeyExpiry, latestEnd } from "./key-state";

/**
 * Why the mirror did not store a key. `data` means that it is not taken for a lock. The others are the key's `Rank`, a
 * class of keys with its own limit in the mirror, which had no room: a lock, a possible lock, a key that waits for the
 * other nodes to be read, one whose value may name a client, and one that the console may not read.
 */
const REASONS = ["data", "lock", "possible", "pending", "tagged", "unreadable"] as const;
export type DropReason = (typeof REASONS)[number];

/** The low bits of an entry are its reason, counted from 1. The other 29 are a hash, so a new key passes for a known one about once in ten million. */
const REASON_BITS = 3;
const REASON_MASK = 2 ** REASON_BITS - 1;
/** Expiry times are compared at this resolution, milliseconds. */
const STEP_MS = 1000;
const LOAD_MAX = 0.7;
const ENTRIES_MIN = 1024;
/** The bound of a filter, which takes about 30 MB when full. Keys that do not fit are read by every scan. */
const ENTRIES_MAX = 5_000_000;

/**
 * Remembers the keys of one node that were read and not stored, so that the next scan need not read them. A key is known by its name and its
 * expiry time, which changes with nearly every write. It is forgotten when a whole scan has not found it.
 *
 * Without tracking, a write that keeps the expiry time is therefore missed, such as a token written over data without a TTL.
 */
export class DroppedKeys {
  #current = new HashFilter(ENTRIES_MIN);
  #previous = new HashFilter(0);
  /** Whether `find` was ever called. Until then, `note` stores nothing. */
  #isUsed = false;
  /** False during the first scan, to which every key is new, so that `find` skips the lookup. */
  #hasScanEnded = false;

  /** Sizes the filter for a first scan of this many keys. A filter that has grown step by step is slow. */
  expect(keys: number): void {
    if (this.#current.size === 0) this.#current = new HashFilter(Math.max(ENTRIES_MIN, keys));
  }

  /** @returns null for a key that is new or has another expiry time */
  find(resource: string, key: KeyExpiry): DropReason | null {
    this.#isUsed = true;
    if (!this.#hasScanEnded) return null;
    const name = hashName(resource);
    for (let step = stepOf(earliestEnd(key)); step <= stepOf(latestEnd(key) + 1); step += 1) {
      const code = this.#current.find(name, step) || this.#previous.find(name, step);
      if (code !== 0) return REASONS[code - 1] ?? null;
    }
    return null;
  }

  note(resource: string, key: KeyExpiry, reason: DropReason): void {
    if (!this.#isUsed) return;
    const name = hashName(resource);
    // The round trip of the reading makes the expiry uncertain, so each step in which it may lie gets an entry.
    for (let step = stepOf(earliestEnd(key)); step <= stepOf(latestEnd(key) + 1); step += 1)
      this.#current.set(name, step, REASONS.indexOf(reason) + 1);
  }

  finishScan(): void {
    this.#hasScanEnded = true;
    this.#previous = this.#current;
    this.#current = new HashFilter(Math.max(ENTRIES_MIN, 1.1 * this.#previous.size));
  }
}

function stepOf(endAt: number): number {
  return Number.isFinite(endAt) ? Math.floor(endAt / STEP_MS) : -1;
}

/** Two independent hashes: one chooses the place of an entry, the other is stored. */
interface NameHash {
  readonly place: number;
  readonly check: number;
}

function hashName(name: string): NameHash {
  let [place, check] = [name.length, ~name.length];
  for (let at = 0; at < name.length; at += 1) {
    place = mix(place ^ name.charCodeAt(at), 0x9e3779b1);
    check = mix(check ^ name.charCodeAt(at), 0x85ebca6b);
  }
  return { place, check };
}

function mix(value: number, factor: number): number {
  const product = Math.imul(value, factor);
  return product ^ (product >>> 15);
}

/**
 * A hash set that maps a name and an expiry time to a reason code, in four bytes per entry, with linear probing.
 * Entries cannot be rehashed without their names, so it grows by adding tables.
 */
class HashFilter {
  size = 0;
  readonly #tables: Int32Array[] = [];
  readonly #expected: number;
  #room = 0;

  constructor(expected: number) {
    this.#expected = expected;
  }

  /** @returns the code of the entry; 0 without one */
  find(name: NameHash, step: number): number {
    for (const table of this.#tables) {
      const entry = table[findSlot(table, name, step)] ?? 0;
      if (entry !== 0) return entry & REASON_MASK;
    }
    return 0;
  }

  set(name: NameHash, step: number, code: number): void {
    if (this.#room === 0 && this.size < ENTRIES_MAX) {
      this.#room = Math.ceil(Math.min(Math.max(this.#expected, this.size), ENTRIES_MAX - this.size));
      this.#tables.push(new Int32Array(Math.ceil(this.#room / LOAD_MAX)));
    }
    for (const table of this.#tables) {
      const slot = findSlot(table, name, step);
      if (table[slot] === 0) {
        if (table !== this.#tables.at(-1) || this.#room === 0) continue;
        this.#room -= 1;
        this.size += 1;
      }
      table[slot] = checkOf(name, step) | code;
      return;
    }
  }
}

function checkOf({ check }: NameHash, step: number): number {
  return mix(check ^ step, 0x9e3779b1) << REASON_BITS;
}

/** The slot of an entry, or the empty one where it belongs. */
function findSlot(table: Int32Array, name: NameHash, step: number): number {
  const check = checkOf(name, step);
  let slot = (mix(name.place ^ step, 0x85ebca6b) >>> 0) % table.length;
  while (table[slot] !== 0 && ((table[slot] ?? 0) & ~REASON_MASK) !== check) slot = (slot + 1) % table.length;
  return slot;
}
