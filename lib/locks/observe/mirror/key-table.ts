import { fingerprintOf } from "@/lib/engine/redis";
import { type DueEntry, DueHeap } from "../../common/due-heap";
import { DroppedKeys } from "./dropped-keys";
import { earliestEnd, type KeyContent, type StoredKey } from "./key-state";

/** Locks that are kept, of all nodes together. `Admission` derives the other limits from it. */
const ROWS_MAX = 250_000;
/** The measured heap that a listed lock takes in all parts of the console: a fixed amount, plus one for each node. */
const ROW_BYTES = 1650;
const NODE_KEY_BYTES = 300;
/**
 * The keys of one lock expire at about the same time on all nodes. A row's due time is moved only for a key that
 * expires more than this much earlier.
 */
const TOGETHER_MS = 50;

/** Length of the name prefixes that `findScanned` compares, and the size of their table. */
const PREFIX_LENGTH = 4;
const PREFIX_HASHES = 4093;

type Seen = readonly (StoredKey | null)[];

const NOTHING: Seen = [];

/**
 * Why a row is kept. `Admission` limits the rows of each rank separately.
 * - `lock`: it counts as a lock.
 * - `possible`: it only looks like one.
 * - `pending`: its rank depends on the keys of the other nodes.
 * - `tagged`: its token may name a client whose record is still unread. About 3 in 16 SHA-1 hashes have that form too,
 *   so a cache of such hashes takes memory, but displaces no confirmed lock.
 * - `unreadable`: the console's Redis user may not read the key.
 */
export type Rank = "lock" | "possible" | "pending" | "tagged" | "unreadable";

/** One resource with its key on each node. */
export class Row {
  readonly resource: string;
  /** When the first of its keys may have expired; null when none can. */
  due: RowDue | null = null;
  /** The stored key on each node, by node index; null where none is stored. */
  readonly seen: (StoredKey | null)[];
  /** The content of the key that was read last. The next node usually has the same, and then shares the object. */
  content: KeyContent | null = null;
  rank: Rank;
  /** Nodes that were found without the key since the row exists. */
  absentOn: number[] | null = null;

  constructor(resource: string, nodes: number, rank: Rank) {
    this.rank = rank;
    this.resource = resource;
    this.seen = new Array<StoredKey | null>(nodes).fill(null);
  }
}

interface RowDue extends DueEntry {
  readonly row: Row;
  isCurrent: boolean;
}

/** The stored keys of all nodes: one row for each resource, with one key for each node. */
export class KeyTable {
  readonly #rows = new Map<string, Row>();
  /** A filter for `findScanned`, indexed by `hashPrefix`: 1 if a row ever had a name with that hash. */
  readonly #prefixes = new Uint8Array(PREFIX_HASHES);
  readonly #counts: number[];
  /** For each node, the number of stored keys that may not be read, and the name of one. */
  readonly #forbidden: { count: number; example: string }[];
  readonly #due = new DueHeap<RowDue>();
  readonly #addListeners: ((resource: string) => void)[] = [];
  readonly rowsMax: number;
  readonly #bytesMax: number;
  #bytes = 0;
  /** Number of rows by rank. */
  readonly ranks: Record<Rank, number> = { lock: 0, possible: 0, pending: 0, tagged: 0, unreadable: 0 };
  /** For each node, the keys that may be locks but found no room or have overlong names. */
  readonly leftOut: readonly OmittedKeys[];
  /** For each node, the keys that were read and not stored. */
  readonly dropped: readonly DroppedKeys[];

  /**
   * @param nodes the number of nodes
   * @param rowsMax the number of locks to keep
   * @param bytesMax the heap budget for all rows
   */
  constructor(nodes: number, rowsMax = ROWS_MAX, bytesMax = Number.POSITIVE_INFINITY) {
    this.#bytesMax = bytesMax;
    this.rowsMax = rowsMax;
    this.leftOut = Array.from({ length: nodes }, () => new OmittedKeys());
    this.dropped = Array.from({ length: nodes }, () => new DroppedKeys());
    this.#counts = new Array<number>(nodes).fill(0);
    this.#forbidden = Array.from({ length: nodes }, () => ({ count: 0, example: "" }));
  }

  resources(): Iterable<string> {
    return this.#rows.keys();
  }

  listRows(): readonly Row[] {
    return [...this.#rows.values()];
  }

  /** How many keys of a node are stored. */
  countOf(node: number): number {
    return this.#counts[node] ?? 0;
  }

  /** Keys of a node that are there and may not be read, with the name of one of them. */
  forbiddenOf(node: number): { readonly count: number; readonly example: string } {
    return this.#forbidden[node] ?? { count: 0, example: "" };
  }

  /** The row of a resource; undefined when no node has it. */
  find(resource: string): Row | undefined {
    return this.#rows.get(resource);
  }

  /** As `find`, but much faster for a name that begins unlike every row, as most names in a scan do. */
  findScanned(resource: string): Row | undefined {
    return this.#prefixes[hashPrefix(resource)] === 0 ? undefined : this.find(resource);
  }

  /** The key of a resource on each node; empty when no node has it. */
  row(resource: string): Seen {
    return this.find(resource)?.seen ?? NOTHING;
  }

  /** The number of rows. */
  get size(): number {
    return this.#rows.size;
  }

  /** The fraction of the memory budget that the rows take, from 0 to about 1. */
  get memoryUsed(): number {
    return this.#bytes / this.#bytesMax;
  }

  /** About how many locks fit. */
  get capacity(): number {
    return Math.min(ROWS_MAX, Math.floor(this.#bytesMax / this.#bytesOf("")));
  }

  #bytesOf(resource: string): number {
    return ROW_BYTES + NODE_KEY_BYTES * this.#counts.length + 2 * resource.length;
  }

  /** The rows whose key on a node was last read before then, monotonic milliseconds. */
  listNotReadSince(node: number, since: number): readonly Row[] {
    const found: Row[] = [];
    this.#rows.forEach((row) => {
      if ((row.seen[node]?.sentAt ?? since) < since) found.push(row);
    });
    return found;
  }

  onAdd(listener: (resource: string) => void): void {
    this.#addListeners.push(listener);
  }

  /** Adds a row without keys. */
  add(resource: string, rank: Rank): Row {
    const row = new Row(resource, this.#counts.length, rank);
    this.ranks[rank] += 1;
    this.#bytes += this.#bytesOf(resource);
    this.#rows.set(resource, row);
    this.#prefixes[hashPrefix(resource)] = 1;
    for (const listener of this.#addListeners) listener(resource);
    return row;
  }

  setRank(row: Row, rank: Rank): void {
    this.ranks[row.rank] -= 1;
    this.ranks[rank] += 1;
    row.rank = rank;
  }

  delete(row: Row): void {
    for (const node of row.seen.keys()) this.remove(row, node);
  }

  put(row: Row, node: number, seen: StoredKey): void {
    if (row.seen[node] === null) this.#counts[node] = this.countOf(node) + 1;
    this.#countForbidden(row, node, seen);
    row.seen[node] = seen;
    row.content = seen.content;
    this.#noteEnd(row, earliestEnd(seen));
  }

  remove(row: Row, node: number): void {
    row.absentOn ??= [];
    if (!row.absentOn.includes(node)) row.absentOn.push(node);
    if (row.seen[node] == null) return;
    this.#countForbidden(row, node, null);
    row.seen[node] = null;
    this.#counts[node] = this.countOf(node) - 1;
    if (row.seen.some((seen) => seen !== null)) return;
    this.#rows.delete(row.resource);
    this.#bytes -= this.#bytesOf(row.resource);
    this.ranks[row.rank] -= 1;
    this.#setDue(row, null);
    this.#due.shrinkTo(this.#rows.size);
  }

  #noteEnd(row: Row, endAt: number): void {
    if ((row.due?.nextChangeAt ?? Number.POSITIVE_INFINITY) <= endAt + TOGETHER_MS) return;
    const due = { row, nextChangeAt: endAt, isCurrent: true };
    this.#setDue(row, due);
    this.#due.add(due);
  }

  #setDue(row: Row, due: RowDue | null): void {
    if (row.due !== null) row.due.isCurrent = false;
    row.due = due;
  }

  #countForbidden({ resource, seen }: Row, node: number, next: StoredKey | null): void {
    const isForbidden = next?.content.isForbidden === true;
    const forbidden = this.#forbidden[node];
    if (forbidden === undefined || isForbidden === (seen[node]?.content.isForbidden === true)) return;
    forbidden.count += isForbidden ? 1 : -1;
    // The first by name, so that several nodes name the same one.
    const isExample = isForbidden && (forbidden.count === 1 || resource < forbidden.example);
    if (isExample) forbidden.example = resource;
  }

  /** When the next key may expire. */
  get nextExpiryAt(): number {
    return this.#due.nextAt;
  }

  /** Removes the keys that expired by then, also those of unreachable nodes: Redis removes them, too. @returns their resources */
  expire(now: number): readonly string[] {
    const changed: string[] = [];
    for (const { row } of this.#due.take(now)) {
      this.#setDue(row, null);
      const over = row.seen.flatMap((seen, node) => (seen !== null && earliestEnd(seen) <= now ? [node] : []));
      for (const node of over) this.remove(row, node);
      for (const seen of row.seen) if (seen !== null) this.#noteEnd(row, earliestEnd(seen));
      if (over.length > 0) changed.push(row.resource);
    }
    return changed;
  }
}

function hashPrefix(name: string): number {
  let hash = 0;
  for (let at = 0; at < PREFIX_LENGTH && at < name.length; at += 1) hash = hash * 31 + name.charCodeAt(at);
  return hash % PREFIX_HASHES;
}

/** The most overlong names that are counted. */
const LONG_NAMES_MAX = 10_000;
const LOCK_RANKS: readonly Rank[] = ["lock", "pending", "tagged"];

/** Keys of one node that may be locks and were not stored. */
export class OmittedKeys {
  /** When a key of each rank last found no room (monotonic milliseconds), and whether more memory would have helped. */
  readonly #ranks = new Map<Rank, { readonly at: number; readonly lacksMemory: boolean }>();
  /** When each name that is too long to be listed was last read, by its fingerprint. */
  readonly #longNames = new Map<string, number>();

  note(rank: Rank, at: number, lacksMemory: boolean): void {
    this.#ranks.set(rank, { at: Math.max(at, this.#ranks.get(rank)?.at ?? at), lacksMemory });
  }

  /** @param at null when the key is gone, or is not a lock */
  noteLongName(resource: string, at: number | null): void {
    const id = fingerprintOf(resource);
    this.#longNames.delete(id);
    if (at !== null && this.#longNames.size < LONG_NAMES_MAX) this.#longNames.set(id, at);
  }

  /** A complete scan that began then has ended, so earlier notes no longer apply. */
  finishScan(startedAt: number): void {
    for (const [rank, { at }] of this.#ranks) if (at < startedAt) this.#ranks.delete(rank);
    for (const [id, at] of this.#longNames) if (at < startedAt) this.#longNames.delete(id);
  }

  get isAny(): boolean {
    return this.#ranks.size > 0;
  }

  get hasLocks(): boolean {
    return LOCK_RANKS.some((rank) => this.#ranks.has(rank));
  }

  /** Whether more memory would list more locks or, if none is missing, more possible locks. */
  get lacksMemory(): boolean {
    return (this.hasLocks ? LOCK_RANKS : [...this.#ranks.keys()]).some((rank) => this.#ranks.get(rank)?.lacksMemory);
  }

  get longNames(): number {
    return this.#longNames.size;
  }
}
