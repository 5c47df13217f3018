import type { Clock } from "@/lib/engine/core";
import { mayReuseValue } from "@/lib/masters/layouts";
import { RecentMap } from "../recent-map";
import type { Reports } from "./changes";
import { earliestEnd, type KeyState } from "./key-state";

/** Twice the locks of the largest bulk action. A key that drops out counts as unwatched. */
const KEYS_MAX = 10_000;
/** For this long after a preview, each change of its key is read at once. */
const URGENT_MS = 5 * 60_000;
const NEVER = Number.NEGATIVE_INFINITY;

/**
 * What became of a key on one node since some time.
 *
 * - ended: it was found gone, or with another value
 * - renewed: it was written, and found with the same value after each write
 * - rewritten: it was written, and may have been gone in between
 * - unknown: no write was observed, or the key was not watched throughout
 */
export type KeyFate = "ended" | "renewed" | "rewritten" | "unknown";

/** Times are monotonic milliseconds. */
interface Entry {
  /** As read after its last reported change; null while it is gone. */
  key: KeyState | null;
  since: number;
  endedAt: number;
  rewrittenAt: number;
  reportedAt: number;
  reports: number;
  /** How many of the reports a reading is known to have followed. */
  verified: number;
  urgentUntil: number;
}

/**
 * Tells a renewal from a release and a new acquire with the same value, on one node. Tracking reports that a key changed, but not how. So a change
 * counts as a renewal only if the key was read between it and the next one. Redis merges the changes of one event loop cycle into one report.
 */
export class Continuity {
  readonly #clock: Clock;
  readonly #findKey: (resource: string) => KeyState | null;
  readonly #entries = new RecentMap<Entry>(KEYS_MAX);
  #interruptedAt = NEVER;

  /** @param findKey the key as it was last read */
  constructor(clock: Clock, findKey: (resource: string) => KeyState | null) {
    this.#clock = clock;
    this.#findKey = findKey;
  }

  /** Changes before now may have gone unreported. */
  interrupt(): void {
    this.#interruptedAt = this.#clock.now();
  }

  /** Watches a key closely, whatever its value. @returns false if it is not mirrored */
  watch(resource: string): boolean {
    this.noteReading(resource);
    const key = this.#findKey(resource);
    if (key === null) return false;
    const entry = this.#entries.get(resource) ?? createEntry(key);
    entry.urgentUntil = this.#clock.now() + URGENT_MS;
    this.#entries.set(resource, entry);
    return true;
  }

  /** Call it when any reading has changed the stored key. */
  noteReading(resource: string): void {
    const [entry, key] = [this.#entries.get(resource), this.#findKey(resource)];
    if (entry === undefined) {
      if (key !== null && !key.clientTag && mayReuseValue(key.recognition))
        this.#entries.set(resource, createEntry(key));
    } else if (entry.key?.fingerprint !== key?.fingerprint) {
      const now = this.#clock.now();
      // Another value was there by the time of its report, which can be well before this reading.
      if (entry.key !== null) entry.endedAt = key === null ? now : Math.max(entry.key.sentAt, entry.reportedAt);
      entry.since = key?.receivedAt ?? now;
      entry.urgentUntil = NEVER;
      entry.key = key;
    } else if (entry.key !== null && entry.key.sentAt < this.#interruptedAt) entry.key = key;
  }

  /** @returns whether the key should be read at once */
  noteReport(resource: string): boolean {
    const entry = this.#entries.get(resource);
    if (entry === undefined) return false;
    const now = this.#clock.now();
    // An acquire that finds the key expired deletes and writes it in one change.
    const mayHaveExpired = entry.key !== null && earliestEnd(entry.key) <= now;
    if (mayHaveExpired || this.#isUnverified(entry)) entry.rewrittenAt = now;
    entry.reportedAt = now;
    entry.reports += 1;
    return now < entry.urgentUntil;
  }

  /**
   * Call it when reported keys were read, with those that were not reported again meanwhile.
   *
   * @param fence see `ChangeFeed`: the reading may have seen a later change, whose report is still under way
   */
  async verify(
    resources: readonly string[],
    reports: ReadonlyMap<string, Reports>,
    fence: () => Promise<boolean>,
  ): Promise<void> {
    const read = resources.flatMap((resource) => {
      const entry = this.#entries.get(resource);
      if (entry === undefined) return [];
      this.noteReading(resource);
      if (entry.key === null) return [];
      entry.key = this.#findKey(resource);
      this.#entries.set(resource, entry);
      return { entry, count: entry.reports, writtenAt: reports.get(resource)?.lastAt ?? entry.since };
    });
    if (read.length === 0 || !(await fence())) return;
    for (const { entry, count, writtenAt } of read) {
      if (entry.reports !== count) continue;
      entry.verified = count;
      entry.since = Math.min(entry.since, writtenAt);
    }
  }

  findFate(resource: string, since: number): KeyFate {
    const entry = this.#entries.get(resource);
    if (entry === undefined) return "unknown";
    if (entry.endedAt > since) return "ended";
    if (entry.reportedAt < since) return "unknown";
    if (entry.rewrittenAt >= since || this.#isUnverified(entry)) return "rewritten";
    return Math.max(entry.since, this.#interruptedAt) <= since ? "renewed" : "unknown";
  }

  #isUnverified({ verified, reports, reportedAt }: Entry): boolean {
    return verified < reports && reportedAt >= this.#interruptedAt;
  }
}

function createEntry(key: KeyState): Entry {
  return {
    key,
    since: key.receivedAt,
    endedAt: NEVER,
    rewrittenAt: NEVER,
    reportedAt: NEVER,
    reports: 0,
    verified: 0,
    urgentUntil: NEVER,
  };
}
