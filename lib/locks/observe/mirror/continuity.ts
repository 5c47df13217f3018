import type { Clock } from "@/lib/engine/core";
import { RecentMap } from "../../common/recent-map";
import type { Reports } from "./changes";
import { earliestEnd, type KeyState } from "./key-state";

/**
 * The size limit of each of the three maps of entries. A `RecentMap` always keeps the latest half of its limit, which
 * is enough for the keys of the largest bulk action.
 */
const KEYS_MAX = 10_000;
/** For this long after the preview of an action, each change of its key is read at once. */
const URGENT_MS = 5 * 60_000;
const NEVER = Number.NEGATIVE_INFINITY;

/**
 * What became of a key on one node since some time.
 *
 * - ended: it was found gone, or with another value
 * - kept: an unbroken trace shows that its hold never ended
 * - unchanged: it was tracked throughout, and never written
 * - renewed: it was tracked throughout, and found with the same value after each write
 * - rewritten: it was written, and may have been gone in between
 * - gap: no write was observed, but it was not tracked throughout
 */
export type KeyFate = "ended" | "kept" | "unchanged" | "renewed" | "rewritten" | "gap";

/** What is known about the changes of one key. Times are monotonic milliseconds. */
interface Entry {
  /** The key as read after its last reported change; null while it is gone. */
  key: KeyState | null;
  /** From this time on, every change of the key with its present value was reported. */
  since: number;
  /** When the key last disappeared or got another value. */
  endedAt: number;
  /** The time of the last report whose change may have been a release and a new acquire. */
  rewrittenAt: number;
  /** The time of the last report. */
  reportedAt: number;
  reports: number;
  /** How many of the reports are known to have been followed by a reading. */
  verified: number;
  /** Until this time, a report makes the key be read at once. */
  urgentUntil: number;
}

export type KeyTimes = Readonly<Pick<Entry, "key" | "since" | "reportedAt" | "rewrittenAt" | "reports">>;

/**
 * Tells a renewal from a release and a new acquire with the same value, on one node. An action needs that after its
 * *preview*, the step that shows the operator which hold it will remove.
 *
 * A *report* is a tracking message: it says that a key changed, but not how. So a change counts as a renewal only if it
 * is *verified*: the key was read, with the same value, before its next report. Two reports without a reading between
 * them may be a release and an acquire. Redis merges the changes of one event loop cycle into one report. A *stored*
 * key is one that the mirror has.
 */
export class Continuity {
  readonly #clock: Clock;
  readonly #findKey: (resource: string) => KeyState | null;
  readonly #listReports: (resource: string) => readonly Reports[];
  /**
   * The entries of previewed, existing and missing keys. Each has its own bound, so that locks that come and go
   * displace neither the lasting nor the previewed ones.
   */
  readonly #previewed = new RecentMap<Entry>(KEYS_MAX, undefined, (entry) => this.#forget(entry));
  readonly #held = new RecentMap<Entry>(KEYS_MAX, undefined, (entry) => this.#forget(entry));
  readonly #gone = new RecentMap<Entry>(KEYS_MAX);
  #interruptedAt = NEVER;
  /** No stored key whose entry was evicted was written after this time. A restored entry counts as tracked from it. */
  #forgottenUntil = NEVER;

  /**
   * @param findKey the key as it was last read
   * @param listReports the key's reports that are being read or wait, oldest first
   */
  constructor(
    clock: Clock,
    findKey: (resource: string) => KeyState | null,
    listReports: (resource: string) => readonly Reports[],
  ) {
    this.#clock = clock;
    this.#findKey = findKey;
    this.#listReports = listReports;
  }

  /** Changes before now may have gone unreported. */
  interrupt(): void {
    this.#interruptedAt = this.#clock.now();
  }

  /** Reads each change of a previewed key at once. @returns false if it is not mirrored */
  watch(resource: string): boolean {
    this.noteReading(resource);
    const entry = this.#find(resource);
    if (entry?.key == null) return false;
    entry.urgentUntil = this.#clock.now() + URGENT_MS;
    this.#previewed.set(resource, entry);
    return true;
  }

  /**
   * Compares the entry with the stored key. Call it when any reading has changed the stored key.
   * - A key without an entry gets one, with the report of its creation.
   * - If the key has appeared, disappeared or got another value, the entry starts over, and notes the end of the former
   *   value.
   * - If the value is the same, the entry keeps its reading until `verify` replaces it. A reading from before an
   *   interruption is replaced here, since a change may have gone unreported.
   */
  noteReading(resource: string): void {
    const [entry, key] = [this.#find(resource), this.#findKey(resource)];
    if (entry === undefined) {
      if (key === null) return;
      const created = createEntry(key, key.receivedAt);
      created.reportedAt = this.#listReports(resource).at(-1)?.lastAt ?? NEVER;
      this.#store(resource, created);
    } else if (entry.key?.fingerprint !== key?.fingerprint) {
      const now = this.#clock.now();
      // A replaced value had ended by the last report, which can be well before this reading. It cannot have ended
      // before it was last read.
      if (entry.key !== null) entry.endedAt = key === null ? now : Math.max(entry.key.sentAt, entry.reportedAt);
      entry.since = key?.receivedAt ?? now;
      entry.urgentUntil = NEVER;
      entry.key = key;
      this.#store(resource, entry);
    } else if (entry.key !== null && entry.key.sentAt < this.#interruptedAt) entry.key = key;
  }

  /** @returns whether the key should be read at once */
  noteReport(resource: string): boolean {
    const entry = this.#find(resource) ?? this.#restore(resource);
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
   * Marks the reports of these keys as followed by a reading. Call it after the reading, with the keys that were not
   * reported again meanwhile.
   *
   * @param reports by key, the reports that led to this reading
   * @param fence waits for the reports under way, since the reading may have seen a later change. A key that gets
   * another report by then stays unverified.
   */
  async verify(
    resources: readonly string[],
    reports: ReadonlyMap<string, Reports>,
    fence: () => Promise<boolean>,
  ): Promise<void> {
    const read = resources.flatMap((resource) => {
      const entry = this.#find(resource);
      if (entry === undefined) return [];
      this.noteReading(resource);
      if (entry.key === null) return [];
      entry.key = this.#findKey(resource);
      this.#store(resource, entry);
      return { entry, count: entry.reports, writtenAt: reports.get(resource)?.lastAt ?? entry.since };
    });
    if (read.length === 0 || !(await fence())) return;
    for (const { entry, count, writtenAt } of read) {
      if (entry.reports !== count) continue;
      entry.verified = count;
      entry.since = Math.min(entry.since, writtenAt);
    }
  }

  findTimes(resource: string): KeyTimes | undefined {
    return this.#find(resource);
  }

  countReports(resource: string): number {
    return this.#find(resource)?.reports ?? 0;
  }

  /** Whether the key has a report that no reading is known to have followed. */
  needsVerifying(resource: string): boolean {
    const entry = this.#find(resource);
    return entry !== undefined && this.#isUnverified(entry);
  }

  /**
   * What became of a key between the time `since` and now. Unless it has ended, two questions decide: whether it was
   * tracked throughout (`isUnbroken`), and whether a write was reported. Without a write it is `unchanged` if it was
   * tracked, and otherwise `gap`. With writes it is `renewed` if it was tracked and each of them was a verified
   * renewal, and otherwise `rewritten`.
   *
   * @param isCurrent every change until now was reported and read
   */
  findFate(resource: string, since: number, isCurrent: boolean): KeyFate {
    const entry = this.#find(resource) ?? this.#restore(resource);
    if (entry === undefined) return "gap";
    if (entry.endedAt > since) return "ended";
    const isUnbroken = isCurrent && Math.max(entry.since, this.#interruptedAt) <= since;
    if (entry.reportedAt < since) return isUnbroken ? "unchanged" : "gap";
    return isUnbroken && entry.rewrittenAt < since && !this.#isUnverified(entry) ? "renewed" : "rewritten";
  }

  #find(resource: string): Entry | undefined {
    return this.#held.get(resource) ?? this.#gone.get(resource) ?? this.#previewed.get(resource);
  }

  #store(resource: string, entry: Entry): void {
    (entry.key === null ? this.#held : this.#gone).delete(resource);
    (entry.key === null ? this.#gone : this.#held).set(resource, entry);
  }

  #forget({ key, since, reportedAt }: Entry): void {
    if (key !== null) this.#forgottenUntil = Math.max(this.#forgottenUntil, since, reportedAt);
  }

  /** Creates an entry for a stored key whose earlier entry was evicted; undefined if the key is not stored. */
  #restore(resource: string): Entry | undefined {
    const key = this.#findKey(resource);
    if (key === null) return undefined;
    const entry = createEntry(key, this.#forgottenUntil);
    this.#store(resource, entry);
    return entry;
  }

  /** Whether the last report still lacks its reading. A report from before an interruption does not count. */
  #isUnverified({ verified, reports, reportedAt }: Entry): boolean {
    return verified < reports && reportedAt >= this.#interruptedAt;
  }
}

function createEntry(key: KeyState, since: number): Entry {
  return {
    key,
    since,
    endedAt: NEVER,
    rewrittenAt: NEVER,
    reportedAt: NEVER,
    reports: 0,
    verified: 0,
    urgentUntil: NEVER,
  };
}
