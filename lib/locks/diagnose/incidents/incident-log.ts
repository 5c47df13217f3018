import { countDrops, type DoubleHolder, type HoldRecord, isExpectedOverlap, isPossibleOverlap } from "@/lib/contract";
import type { Clocks } from "@/lib/engine/core";
import { fingerprintOf } from "@/lib/engine/redis";
import { RecentMap } from "../../common/recent-map";
import type { Overlap } from "../../holds/overlaps/overlaps";
import { describeOverlap } from "./report";

/**
 * The number of incidents that stay listed. Up to `BURST_MAX` stay if they are from the last `BURST_MS`, so that the
 * alerts and the history can read all of a burst.
 */
const INCIDENTS_MAX = 200;
const BURST_MS = 60_000;
const BURST_MAX = 5000;
/** Work that outlasts its TTL tends to do so every time, so only this many cases per pattern and minute become incidents. */
const OUTLASTED_PER_MINUTE_MAX = { doubtful: 3, observed: 60 };
const OUTLASTED_PATTERNS_MAX = 1000;
/**
 * How long a possible overlap waits for the first holder to report that it had released in time. The lock is checked
 * again when the second hold settles.
 */
const REPORT_MS = 2000;
/** The successors that an incident remembers, so that it counts none twice. */
const COUNTED_MAX = 32;

interface Entry {
  incident: DoubleHolder;
  /** The `firstSeenAt` of the second hold that the incident describes. */
  reportedAt: number;
  /**
   * The `firstSeenAt` of the latest holds that are counted in the incident's `successors`, in ascending order. They can
   * arrive in another order.
   */
  counted: readonly number[];
  /** The clock offset when the incident was created, kept so that a step of the wall clock does not move it. */
  readonly epochOffsetMs: number;
}

/**
 * Publishes overlaps as incidents, one for each first hold, and keeps the latest of them current.
 *
 * In an *overlap*, a `second` hold starts while the holder of the `first` may still rely on the lock. It is *proven* if
 * the first holder is known to have been active after that (`activeAt`), and otherwise *possible*. A possible overlap
 * after an operator removed the lock is *expected*. An incident's `successors` counts the holds that overlap its first
 * hold.
 */
export class IncidentLog {
  /** When the console started, Unix time. */
  readonly since: number;
  /** The incidents by the key of their first hold, oldest first. */
  readonly #entries = new Map<string, Entry>();
  /** The first holds already considered for an incident: each once as a possible overlap, and once as a proven one. */
  readonly #considered = new RecentMap<true>(8 * BURST_MAX);
  /** The times of the latest incidents with the cause `outlasted_ttl`, by pattern. */
  readonly #outlastedAt = new RecentMap<readonly number[]>(OUTLASTED_PATTERNS_MAX);
  readonly #listeners = new Set<(incident: DoubleHolder) => void>();
  readonly #startedAt: number;

  constructor({ clock, wallClock }: Clocks) {
    this.since = Math.round(wallClock());
    this.#startedAt = clock.now();
  }

  /** Newest first. */
  list(): readonly DoubleHolder[] {
    return Array.from(this.#entries.values(), ({ incident }) => incident).reverse();
  }

  /** Calls back with each new incident, and again when an overlap is no longer expected. @returns unsubscribes */
  onIncident(listener: (incident: DoubleHolder) => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /** Whether a listed incident describes exactly this pair of holds. */
  readonly has = (first: HoldRecord, second: HoldRecord): boolean =>
    this.#entries.get(toKey(first))?.reportedAt === second.firstSeenAt;

  /**
   * Creates the incident of an overlap, unless it is left out, or updates the existing one.
   *
   * @param now monotonic milliseconds
   * @param epochOffsetMs see `ViewContext`
   */
  note(overlap: Overlap, now: number, epochOffsetMs: number): void {
    const { first, second } = overlap;
    const key = toKey(first);
    const entry = this.#entries.get(key);
    if (entry !== undefined) this.#revise(entry, overlap, now);
    else if (this.#admit(key, overlap, now)) {
      const report = describeOverlap(overlap, epochOffsetMs);
      const id = `${report.at}-${fingerprintOf(`${report.first.heldFrom} ${first.resource}`)}`;
      const incident = { ...report, id, successors: 1, updatedAt: Math.round(now + epochOffsetMs) };
      const { firstSeenAt } = second;
      this.#entries.set(key, { incident, epochOffsetMs, reportedAt: firstSeenAt, counted: [firstSeenAt] });
      this.#trim(incident.at);
      for (const listener of this.#listeners) listener(incident);
    }
  }

  /**
   * Updates an incident from an overlap of its first hold. The incident describes one second hold (`reportedAt`), and
   * only counts the others. So an overlap with that hold refreshes the description, one with a hold that is not counted
   * yet (`isNew`) adds a successor, and any other changes nothing unless it is the first proven one.
   */
  #revise(entry: Entry, overlap: Overlap, now: number): void {
    const { incident: before, epochOffsetMs } = entry;
    const { firstSeenAt } = overlap.second;
    // A proven overlap replaces the possible one that the incident describes.
    if (overlap.activeAt !== null && isPossibleOverlap(before)) entry.reportedAt = firstSeenAt;
    const isForgotten = firstSeenAt < (entry.counted.at(-COUNTED_MAX) ?? Number.NEGATIVE_INFINITY);
    const isNew = !isForgotten && !entry.counted.includes(firstSeenAt);
    if (isNew) entry.counted = [...entry.counted, firstSeenAt].sort((a, b) => a - b).slice(-COUNTED_MAX);
    else if (firstSeenAt !== entry.reportedAt) return;
    const report = firstSeenAt === entry.reportedAt ? describeOverlap(overlap, epochOffsetMs) : {};
    const revised = { ...before, ...report, at: before.at, successors: (before.successors ?? 1) + Number(isNew) };
    if (JSON.stringify(revised) === JSON.stringify(before)) return;
    entry.incident = { ...revised, updatedAt: Math.round(now + epochOffsetMs) };
    if (isExpectedOverlap(before) && !isExpectedOverlap(revised))
      for (const listener of this.#listeners) listener(entry.incident);
  }

  /**
   * Whether an overlap becomes a new incident. `activeAt` is null for a possible overlap. It is left out if:
   * - the first holder may still turn out to have released in time; it can be admitted after `REPORT_MS`
   * - its first hold was already considered
   * - it happened before this console started
   * - the first hold expired, and its pattern has reached `OUTLASTED_PER_MINUTE_MAX`
   */
  #admit(firstKey: string, { first, second, activeAt }: Overlap, now: number): boolean {
    // A release can still become known from the holder's report (`client`), or, for a deleted key, from the trace of
    // its connection.
    const mayShowRelease = first.client !== null || (first.lostBy === "deletion" && first.connections.length > 0);
    const mayHaveReleased = (first.end === "lost" || first.end === "expired") && mayShowRelease && activeAt === null;
    if (mayHaveReleased && now - second.firstSeenAt < REPORT_MS) return false;
    // Possible and proven overlaps are considered separately, since one that was left out can still be proven later.
    const turn = `${activeAt === null} ${firstKey}`;
    if (this.#considered.get(turn)) return false;
    // An overlap from before the start was for an earlier console to publish.
    if (Math.max(second.firstSeenAt, first.releasedAt ?? second.firstSeenAt) < this.#startedAt) return false;
    this.#considered.set(turn, true);
    if (first.end !== "expired") return true;
    // Possible and proven overlaps are counted separately, so that the possible ones cannot use up the limit.
    const share = `${activeAt === null} ${first.pattern}`;
    const recent = (this.#outlastedAt.get(share) ?? []).filter((at) => now - at < 60_000);
    // A possible overlap is `doubtful` and gets the lower limit, since a client of the engine would have proven a real
    // one. The exception is a holder with a traced connection, whose plain DEL cannot prove an overlap.
    const kind = activeAt === null && first.connections.length === 0 ? "doubtful" : "observed";
    if (recent.length >= OUTLASTED_PER_MINUTE_MAX[kind]) {
      countDrops("overlaps");
      return false;
    }
    this.#outlastedAt.set(share, [...recent, now]);
    return true;
  }

  #trim(at: number): void {
    for (const [key, { incident }] of this.#entries) {
      if (this.#entries.size <= (Math.abs(at - incident.at) < BURST_MS ? BURST_MAX : INCIDENTS_MAX)) return;
      this.#entries.delete(key);
    }
  }
}

function toKey({ firstSeenAt, resource }: HoldRecord): string {
  return `${firstSeenAt} ${resource}`;
}
