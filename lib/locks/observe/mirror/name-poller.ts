import { RecentMap } from "../../common/recent-map";
import type { ColumnSetup, NodeColumn } from "./column";
import type { Follower } from "./follower";

const BATCH = 500;
/** The number of recent lock names that are still read after their locks have ended, since many are taken again. */
const RECENT_MAX = 400;
/** The number of keys that may be data whose existence one round checks. Reading them would change their idle times. */
const CHECKED_MAX = 25;
/** A round is followed by a pause of at least so many times its duration. */
const PAUSE_FACTOR = 9;
const NEVER = Number.NEGATIVE_INFINITY;

/**
 * Polls the stored locks of one node by name, in rounds, where tracking does not keep them current. Times are monotonic
 * milliseconds.
 *
 * - A name is *stored* if it is in the mirror's `table`. The `column` reads this node's keys into that table.
 * - A name is *reported* if the `follower` receives its changes by tracking. *Narrowed* tracking covers only the
 *   prefixes of locks.
 * - A stored name is *pending*, and so polled, until it is reported and has been read once since tracking began.
 */
export class NamePoller {
  readonly #setup: ColumnSetup;
  readonly #column: NodeColumn;
  readonly #follower: Follower;
  /** The pending names; null if every stored name is pending. */
  #pending: Set<string> | null = null;
  readonly #recent = new RecentMap<true>(RECENT_MAX);
  /** The locks that the last complete round read. `readAt` is when that round began. */
  #read: ReadonlySet<string> = new Set();
  readAt = NEVER;
  #pausedUntil = NEVER;
  #checkedUpTo = 0;

  constructor(setup: ColumnSetup, column: NodeColumn, follower: Follower) {
    this.#setup = setup;
    this.#column = column;
    this.#follower = follower;
    setup.table.onAdd((name) => {
      if (this.#pending !== null && !follower.isReported(name)) this.#pending.add(name);
    });
  }

  get areAllPending(): boolean {
    return this.#pending === null;
  }

  isPending(name: string): boolean {
    return this.#pending?.has(name) ?? true;
  }

  findReadAt(name: string): number {
    return this.#read.has(name) ? this.readAt : NEVER;
  }

  /** Makes every stored name pending. Call it when changes may have gone unreported. */
  reset(): void {
    this.#pending = null;
  }

  /** Call it when the tracked prefixes have changed. @param areAllRead a scan has read every stored key since then */
  update(areAllRead: boolean): void {
    if (!this.#follower.isFollowing) this.reset();
    else if (areAllRead) this.#pending = new Set();
    if (this.#pending === null || this.#follower.narrowedBecause === null) return;
    for (const name of this.#setup.table.resources()) if (!this.#follower.isReported(name)) this.#pending.add(name);
  }

  /** @returns whether a round was due and succeeded */
  async poll(intervalMs: number): Promise<boolean> {
    const { clock, master } = this.#setup;
    const startedAt = clock.now();
    if (startedAt < Math.max(this.#pausedUntil, this.readAt + intervalMs)) return false;
    this.#pausedUntil = Number.POSITIVE_INFINITY;
    try {
      return await this.#readRound(startedAt);
    } finally {
      const tookMs = clock.now() - startedAt - 2 * (master.status().roundTripMs ?? 0);
      // Cap the duration at 0.02 ms per key, far more than the server needs. The rest is console or network delay.
      this.#pausedUntil = clock.now() + PAUSE_FACTOR * Math.min(tookMs, this.#read.size / 50);
    }
  }

  /**
   * Reads one round, and returns whether the node answered. The pending names fall into two groups:
   *
   * - `locks` are read in full: names that count as locks (rank `lock`), and names that narrowed tracking reports.
   *   Recent lock names that are not reported are added, even if they are no longer stored.
   * - `others` may be data. A few of them are checked for existence, and read only if they are gone.
   */
  async #readRound(startedAt: number): Promise<boolean> {
    const { table } = this.#setup;
    const follower = this.#follower;
    if (follower.isFollowing) this.#pending ??= new Set(table.resources());
    const pending = this.#pending;
    const [locks, others] = [new Set<string>(), [] as string[]];
    for (const name of pending ?? table.resources()) {
      const rank = table.find(name)?.rank;
      if (rank === undefined) pending?.delete(name);
      else if (rank === "lock" || (follower.narrowedBecause !== null && follower.isReported(name))) locks.add(name);
      else others.push(name);
    }
    for (const name of locks) this.#recent.set(name, true);
    for (const [name] of this.#recent.entries()) if (!follower.isReported(name)) locks.add(name);
    const names = [...locks, ...(await this.#findGone(others))];
    const tracked = names.filter((name) => follower.isReported(name));
    for (let from = 0; from < names.length; from += BATCH)
      if ((await this.#column.read(names.slice(from, from + BATCH))).kind !== "readings") return false;
    // A reported name stops being pending once it is read, provided that tracking covered the whole round.
    if (follower.trackedSince <= startedAt) for (const name of tracked) pending?.delete(name);
    // An empty round sends no request, so a silent node is probed to find out whether it has returned.
    if (names.length === 0 && this.#column.isSilent && (await this.#setup.master.probe()).state !== "up") return false;
    this.#read = locks;
    this.readAt = startedAt;
    return true;
  }

  /** Checks the next `CHECKED_MAX` of these names, in rotation, and returns those whose keys are gone. */
  async #findGone(names: readonly string[]): Promise<string[]> {
    const from = this.#checkedUpTo < names.length ? this.#checkedUpTo : 0;
    this.#checkedUpTo = from + CHECKED_MAX;
    const checked = names.slice(from, this.#checkedUpTo);
    const answers = await Promise.all(checked.map((name) => this.#setup.master.areGone?.([name])));
    return checked.filter((_, index) => answers[index]);
  }
}
