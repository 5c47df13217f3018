import type { Scan } from "@/lib/api/contract";
import type { Clock, Fault, MonotonicMs } from "@/lib/engine/core";
import type { KeyReading, Master, ReadAnswer } from "@/lib/masters";
import { isHelperKey, type Layouts } from "@/lib/masters/layouts";
import {
  FORBIDDEN,
  isChanged,
  keepFoundFlag,
  LEFT_OUT,
  latestEnd,
  type NodeKeyState,
  ReplyTimes,
  type StoredKey,
  storedKeyOf,
} from "./key-state";
import { type KeyTable, LeftOut, type Row } from "./key-table";
import type { Patterns } from "./patterns";
import { type Gap, gapIn, gapOf } from "./scan-reasons";

/**
 * A node that replied so recently is not reported as unreachable after a timeout: several requests are under way at a time, and one delay
 * makes them all late. Shorter than the interval between two scans.
 */
const REPLIED_RECENTLY_MS = 400;
/** So close to its expiry, the clocks of two nodes disagree whether a key still exists, milliseconds. */
const NEAR_END_MS = 1000;

/** How far a node has been read. */
export type ColumnScan = Pick<Scan["nodes"][number], "state" | "reason" | "problem">;

/** Told when what is known of a node changes: see `Publisher`. */
export interface ColumnListener {
  /** A key that is not mirrored was found or has changed. */
  keySkipped?(key: string): void;
  /** The key differs from the last reading by more than the time that passed. */
  keyChanged(resource: string): void;
  /** The node became unreachable or reachable. */
  reachabilityChanged(): void;
  /** How far the node was read, or whether it is tracked, changed. */
  scanChanged(): void;
}

export interface ColumnSetup {
  readonly master: Master;
  readonly clock: Clock;
  readonly table: KeyTable;
  /** The node's index in the table. */
  readonly nodeIndex: number;
  readonly listener: ColumnListener;
  readonly layouts: Layouts;
  readonly patterns: Patterns;
}

/** The keys of one node as they were last read, and whether the node can be reached. */
export class NodeColumn {
  readonly master: Master;
  readonly #setup: ColumnSetup;
  #silent: Gap | null = { reason: "not read yet" };
  /** Why all keys are being read again although the node answers. */
  #markStale: string | null = null;
  #lastReplyAt: number = Number.NEGATIVE_INFINITY;
  #hasBeenRead = false;
  readonly #leftOut = new LeftOut();
  #asOf: MonotonicMs | null = null;

  constructor(setup: ColumnSetup) {
    this.master = setup.master;
    this.#setup = setup;
  }

  /** Every key is known as it was then or later, monotonic time; null before the first complete scan. */
  get asOf(): MonotonicMs | null {
    return this.#asOf;
  }

  /** Keys kept. */
  get keys(): number {
    return this.#setup.table.countOf(this.#setup.nodeIndex);
  }

  get isSilent(): boolean {
    return this.#silent !== null;
  }

  get scan(): ColumnScan {
    if (this.#silent !== null) return { state: this.#hasBeenRead ? "running" : "unread", ...this.#silent };
    if (this.#markStale !== null) return { state: "running", reason: this.#markStale };
    const gap = gapIn(this.#setup.table, this.#setup.nodeIndex, this.#leftOut.isAny);
    return gap === null ? { state: "complete", reason: null } : { state: "running", ...gap };
  }

  /** The state of one key on this node. @param roundTripMs of the node now: looked up once for many resources */
  stateOf(resource: string, roundTripMs: number | null): NodeKeyState {
    const row = this.#setup.table.row(resource);
    const key = row[this.#setup.nodeIndex] ?? null;
    const isLeftOut = key === null && this.#leftOut.mayHave(row);
    const silent = this.#silent?.reason ?? (isLeftOut ? LEFT_OUT : refusalOf(key));
    return { node: this.master.id, key, silent, roundTripMs };
  }

  /** Stores what a scan found. @returns the keys whose type or token differs from the stored one */
  take(readings: readonly KeyReading[], sentAt: MonotonicMs): readonly string[] {
    this.#lastReplyAt = this.#setup.clock.now();
    const times = this.#timesSince(sentAt);
    const others: string[] = [];
    const { table, layouts, nodeIndex } = this.#setup;
    for (const reading of readings) {
      const { resource, type, remainingMs } = reading;
      const row = table.find(resource);
      if (!this.#belongs(resource, type, row)) continue;
      const before = row?.seen[nodeIndex] ?? null;
      const key = storedKeyOf(reading, times, layouts, row?.content);
      const isNearEnd = remainingMs !== null && remainingMs < NEAR_END_MS;
      const isOther = before?.type !== key?.type || before?.fingerprint !== key?.fingerprint;
      if (isOther && !isNearEnd && !(before === null && this.#leftOut.isAny)) others.push(resource);
      this.#put(resource, row, key);
    }
    return others;
  }

  /**
   * Ends a complete scan: keys that it did not find are removed.
   * @returns the keys that were gone before their expiry
   */
  finish(startedAt: MonotonicMs): readonly string[] {
    const { table, nodeIndex, clock, listener } = this.#setup;
    const gone: string[] = [];
    const now = clock.now();
    for (const [row, seen] of table.notShownSince(nodeIndex, startedAt)) {
      table.remove(row, nodeIndex);
      if (this.#silent === null) listener.keyChanged(row.resource);
      if (latestEnd(seen) > now + NEAR_END_MS) gone.push(row.resource);
    }
    this.#leftOut.readFrom(startedAt);
    this.#hasBeenRead = true;
    this.#markStale = null;
    this.confirm(startedAt);
    return gone;
  }

  /** Every key is known as it was then or later, and the node is reachable. */
  confirm(asOf: MonotonicMs): void {
    this.#lastReplyAt = Math.max(this.#lastReplyAt, asOf);
    this.#asOf = asOf;
    if (this.#silent === null) return;
    this.#silent = null;
    this.#setup.listener.reachabilityChanged();
  }

  /** Any stored key may be outdated: all of them are going to be read again. */
  markStale(reason: string): void {
    this.#markStale = reason;
  }

  /**
   * Reads some keys now. Those that the inventory does not keep are returned but not stored.
   * @returns the state of each key, or why it is unknown
   */
  async readNow(resources: readonly string[]): Promise<Map<string, NodeKeyState>> {
    const sentAt = this.#setup.clock.now();
    const answer = await this.read(resources);
    if (answer.kind !== "readings") {
      const silent = gapOf(answer).reason;
      return new Map(resources.map((resource) => [resource, { ...this.stateOf(resource, null), silent }]));
    }
    const times = this.#timesSince(sentAt);
    const { roundTripMs } = answer;
    return new Map(
      answer.readings.map((reading) => {
        const key = storedKeyOf(reading, times, this.#setup.layouts);
        return [reading.resource, { node: this.master.id, key, silent: refusalOf(key), roundTripMs }];
      }),
    );
  }

  /** Reads some keys and stores them. Never rejects. */
  async read(resources: readonly string[]): Promise<ReadAnswer> {
    const { clock, table, layouts } = this.#setup;
    const sentAt = clock.now();
    const answer = await this.master.read(resources);
    if (answer.kind !== "readings") {
      this.noteFault(answer);
      return answer;
    }
    this.#lastReplyAt = clock.now();
    const times = this.#timesSince(sentAt);
    for (const reading of answer.readings) {
      const { resource, type } = reading;
      const row = table.find(resource);
      if (this.#belongs(resource, type, row)) {
        this.#put(resource, row, storedKeyOf(reading, times, layouts, row?.content));
      }
    }
    return answer;
  }

  /** Marks the node as unreachable without waiting for a request to fail. */
  noteDown(gap: Gap): void {
    const wasReachable = this.#silent === null;
    this.#silent = gap;
    if (wasReachable) this.#setup.listener.reachabilityChanged();
  }

  /** A request failed. @returns whether the node counts as unreachable now */
  noteFault(fault: Fault): boolean {
    if (fault.kind === "timeout" && this.#setup.clock.now() - this.#lastReplyAt < REPLIED_RECENTLY_MS) return false;
    this.noteDown(gapOf(fault));
    return true;
  }

  /** The times of one reply, shared by all keys in it. Until the first scan has ended, a new key cannot be told from an old one. */
  #timesSince(sentAt: MonotonicMs): ReplyTimes {
    const isFound = this.#silent !== null || this.#markStale !== null;
    const nodeTimeMs = Date.now() + (this.master.status().clockOffsetMs ?? 0);
    return new ReplyTimes(sentAt, this.#setup.clock.now(), isFound, nodeTimeMs);
  }

  /** Whether the inventory keeps a key. One that is stored with the same type was checked before. */
  #belongs(resource: string, type: string, row: Row | undefined): boolean {
    if (row?.content?.type === type) return true;
    const isKept = this.#setup.patterns.keeps(resource, type !== "none") && !isHelperKey(resource, type);
    if (!isKept) this.noteSkipped(resource);
    return isKept;
  }

  noteSkipped(key: string): void {
    this.#setup.listener.keySkipped?.(key);
  }

  /** @param row what is known of it so far */
  #put(resource: string, row: Row | undefined, key: StoredKey | null): void {
    const { table, nodeIndex, listener } = this.#setup;
    const before = row?.seen[nodeIndex] ?? null;
    // A later request was answered first.
    if (before !== null && key !== null && before.sentAt > key.sentAt) return;
    if (key === null) {
      if (row !== undefined) table.remove(row, nodeIndex);
    } else if (row === undefined && !table.hasRoomFor(key)) {
      this.#leftOut.note(key);
      return;
    } else {
      table.put(row ?? table.add(resource), nodeIndex, keepFoundFlag(before, key));
    }
    // When an unreachable node comes back, all its locks are judged again.
    if (this.#silent === null && isChanged(before, key)) listener.keyChanged(resource);
  }
}

/** Why a key is unknown although the node answers. */
function refusalOf(key: StoredKey | null): string | null {
  return key?.content.isForbidden === true ? FORBIDDEN : null;
}
