// A holder of any library reports progress with `SET KEY:redlock-progress 1 EX 86400`. The report's age is a day less
// that key's TTL, so no clocks are compared. Times are monotonic milliseconds.

import { setBounded } from "@/lib/contract";
import type { Master } from "@/lib/masters";
import { PROGRESS_SUFFIX } from "@/lib/masters/layouts";
import { isHeld } from "../holds/observation";
import type { ReportedProgress } from "../observe/clients/directory";
import type { LockRows } from "./rows/lock-rows";
import { Rotation } from "./rows/rotation";
import type { LockRow } from "./rows/row";

const KEY_TTL_MS = 86_400_000;
/** A shorter hold is read only when someone opens it. */
const HELD_MS = 25_000;
const READ_EVERY_MS = 5000;
/** Locks per rotation and turn of the loop. This bounds the load on Redis however many locks there are. */
const BATCH_SIZE = 100;
const DISCOVERY_BATCH_SIZE = 10;
const KEPT_MAX = 10_000;
/** Two readings of one report can differ by this much. */
const SAME_REPORT_MS = 1000;
/** The watched time before a hold's first known report counts as a gap up to this length, since reports may have been missed. */
const FIRST_GAP_MS_MAX = 5 * 60_000;

/** Reads and keeps the progress keys of locks. */
export class ProgressKeys {
  readonly #rows: LockRows;
  readonly #entries = new Map<string, ReportedProgress & Pick<LockRow, "firstSeenAt">>();
  // Separate rotations, so that many idle locks delay neither those that report, nor those that may soon alert.
  readonly #reporting: Rotation;
  readonly #unusual: Rotation;
  readonly #others: Rotation;
  #isPolling = false;
  /** When this process began to read progress keys. */
  #watchedFrom = Number.POSITIVE_INFINITY;

  constructor(rows: LockRows) {
    this.#rows = rows;
    this.#reporting = new Rotation(rows, BATCH_SIZE, READ_EVERY_MS);
    this.#unusual = new Rotation(rows, DISCOVERY_BATCH_SIZE, READ_EVERY_MS);
    this.#others = new Rotation(rows, DISCOVERY_BATCH_SIZE, READ_EVERY_MS);
  }

  /** The last report under this name, which may be an earlier holder's. */
  find(resource: string): ReportedProgress | undefined {
    return this.#entries.get(resource);
  }

  /** Reads the next locks. @returns those that have or had a report */
  async poll(masters: readonly Master[], now: number): Promise<readonly string[]> {
    this.#watchedFrom = Math.min(this.#watchedFrom, now);
    if (this.#isPolling) return [];
    const listReporting = () => {
      for (const resource of this.#entries.keys()) if (!this.#rows.all.has(resource)) this.#entries.delete(resource);
      return Array.from(this.#entries.keys(), (resource) => ({ resource }));
    };
    const list = (isUnusual: boolean): Iterable<LockRow | null> =>
      this.#rows.groups
        .select((row) => isHeld(row.verdict) && !row.isLikeData && isUnusual === row.evidence.length > 0)
        .map((row) => (now - (row.firstSeenAt ?? now) >= HELD_MS ? row : null));
    const isDue = (row: LockRow): boolean => !this.#entries.has(row.resource);
    const rows = [
      ...this.#reporting.take(now, listReporting),
      ...this.#unusual.take(now, () => list(true), isDue),
      ...this.#others.take(now, () => list(false), isDue),
    ];
    if (rows.length === 0) return [];
    this.#isPolling = true;
    const resources = rows.map(({ resource }) => resource);
    return this.read(resources, masters, now).finally(() => {
      this.#isPolling = false;
    });
  }

  /** The newest report on any node counts. @returns the locks that have or had a report */
  async read(resources: readonly string[], masters: readonly Master[], now: number): Promise<readonly string[]> {
    const keys = resources.map((resource) => resource + PROGRESS_SUFFIX);
    const answers = await Promise.all(masters.map((master) => master.readGuessed?.(keys)));
    const readings = answers.flatMap((answer) => (answer?.kind === "readings" ? answer.readings : []));
    const byKey = Map.groupBy(readings, ({ resource }) => resource);
    // A Redis Cluster's answer leaves out the keys of a shard that is down.
    const isComplete =
      answers.every((answer) => answer?.kind === "readings") && masters.every((master) => !master.listGaps?.()?.length);
    return resources.filter((resource) => {
      const ttlsMs = (byKey.get(resource + PROGRESS_SUFFIX) ?? []).map(({ remainingMs }) => remainingMs ?? 0);
      const ttlMs = Math.max(0, ...ttlsMs.filter((ms) => ms <= KEY_TTL_MS));
      if (ttlMs === 0) return isComplete && this.#entries.delete(resource);
      this.#note(resource, now - (KEY_TTL_MS - ttlMs), now, isComplete);
      return true;
    });
  }

  #note(resource: string, at: number, readAt: number, isComplete: boolean): void {
    const firstSeenAt = this.#rows.all.get(resource)?.firstSeenAt ?? null;
    const before = this.#entries.get(resource);
    // The node with the newest report did not reply.
    if (before !== undefined && !isComplete && at < before.at - SAME_REPORT_MS) return;
    const start = firstSeenAt ?? at;
    const isSameHold = before?.firstSeenAt === firstSeenAt && before.at >= start - SAME_REPORT_MS;
    const isNewer = isSameHold && at > before.at + SAME_REPORT_MS;
    const longestGapMs = isSameHold
      ? Math.max(before.longestGapMs, isNewer ? before.readAt - before.at : 0)
      : Math.max(0, Math.min(at - Math.max(start, this.#watchedFrom), FIRST_GAP_MS_MAX));
    setBounded(this.#entries, resource, { at, readAt, longestGapMs, note: null, firstSeenAt }, KEPT_MAX);
  }
}
