import type { Clock, MonotonicMs } from "@/lib/engine/core";
import type { ChangeFeed, Master } from "@/lib/masters";
import { prefixesOf } from "@/lib/masters/layouts";
import { AverageRate } from "./change-rate";
import { ChangeQueue } from "./changes";
import type { NodeColumn } from "./column";
import type { Patterns } from "./patterns";
import { refusalSentence, retryAfterMs } from "./scan-reasons";

/** From so many changes a second on, averaged over some seconds, polling costs less. */
const CHANGES_PER_SECOND_MAX = 25_000;
/** The same on a shared server that reports all of its keys: hardly any of them is a lock. */
const OTHERS_PER_SECOND_MAX = 2000;
/** Then, and after a change that was not reported, tracking is tried again after so long, milliseconds. */
const TRY_AGAIN_MS = 5 * 60_000;
/** When the tracking connection does not answer within this time, the node is polled, milliseconds. */
const PROOF_WITHIN_MS = 1000;
/** Replies that arrived before a time limit are processed within this time after it, milliseconds. */
const GRACE_MS = 5;
/** SWAPDB is not reported, so it is checked at every so many beats. */
const BEATS_PER_SWAP_CHECK = 2;

export interface FollowerSetup {
  readonly clock: Clock;
  readonly column: NodeColumn;
  readonly patterns: Patterns;
  /** Other programs use the servers, too. */
  readonly isShared: boolean;
  /** Stored keys may be outdated. `now`: start the scan again from the beginning; `again`: scan once more after this one. */
  onStale(why: string, when: "now" | "again"): void;
  /** `reason` changed. */
  onChange(): void;
}

/** Follows the changes on one node by client-side caching (`CLIENT TRACKING`), and gives the reason where that is not possible. */
export class Follower {
  readonly #setup: FollowerSetup;
  readonly #queue: ChangeQueue;
  readonly #master: Master;
  #feed: ChangeFeed | null = null;
  #isArmed = false;
  /** Counts feeds, so that late events of an earlier one are ignored. */
  #epoch = 0;
  /** Why changes are not followed; null when they are. */
  #reason: string | null = "connecting";
  /** When the last proof that succeeded began. */
  #provedAt: MonotonicMs | null = null;
  #proving: Promise<boolean> | null = null;
  #beats = 0;
  #cancelRetry: () => void = () => undefined;
  #rate = new AverageRate(0);
  #toldAt = Number.NEGATIVE_INFINITY;
  #swaps: number | null = null;
  /** Keys that a scan found changed and that were not reported so far. */
  readonly #missed = new Set<string>();
  #isStopped = false;

  constructor(setup: FollowerSetup) {
    this.#setup = setup;
    this.#master = setup.column.master;
    this.#queue = new ChangeQueue({
      ...setup,
      read: (resources) => setup.column.read(resources),
      onOverflow: () => setup.onStale("changes came faster than they could be read", "again"),
    });
  }

  /** Why changes are not followed, a sentence without its full stop; null when they are. */
  get reason(): string | null {
    return this.#reason;
  }

  get isFollowing(): boolean {
    return this.#reason === null;
  }

  /** Keys that changed and are not read yet. */
  get unread(): number {
    return this.#queue.size;
  }

  /** Whether a key changed and is not read yet. */
  isReading(resource: string): boolean {
    return this.#queue.has(resource);
  }

  open(): void {
    if (this.#isStopped) return;
    this.#epoch += 1;
    const epoch = this.#epoch;
    const isPresent = () => epoch === this.#epoch && !this.#isStopped;
    this.#feed = this.#master.follow(prefixesOf(this.#setup.patterns.all), {
      armed: () => isPresent() && this.#armed(),
      changed: (resources) => isPresent() && this.#changed(resources),
      lost: (reason, isRefused) => isPresent() && this.#lost(reason, isRefused),
    });
  }

  stop(): void {
    this.#isStopped = true;
    this.#cancelRetry();
    this.#queue.stop();
    void this.#feed?.close();
  }

  /**
   * Reads every key that changed before the call.
   * @returns false when that cannot be known now
   */
  prove(): Promise<boolean> {
    // One at a time: a node that hangs must not find many pings when it resumes.
    this.#proving ??= this.#prove().finally(() => {
      this.#proving = null;
    });
    return within(this.#setup.clock, PROOF_WITHIN_MS, this.#proving);
  }

  /** Every change before this time has been read; null before the first proof. */
  get provedAt(): MonotonicMs | null {
    return this.#provedAt;
  }

  /** Notices a tracking connection that no longer answers, and SWAPDB: neither is reported. */
  async beat(): Promise<void> {
    if (!this.#isArmed) return;
    this.#beats += 1;
    const checking = this.#beats % BEATS_PER_SWAP_CHECK === 0 ? this.#checkForSwap() : null;
    await Promise.all([this.prove(), checking]);
  }

  /** Keys that a scan found changed: each must have been reported, or be reported at once. */
  noteMissedChanges(resources: readonly string[]): void {
    for (const resource of resources) if (!this.#queue.has(resource)) this.#missed.add(resource);
  }

  /** Ends a scan that looked for missed changes. */
  async checkMissedChanges(): Promise<void> {
    if (!this.isFollowing || this.#missed.size === 0 || !(await this.prove())) return;
    const missed = this.#missed.size;
    this.#missed.clear();
    if (missed === 0) return;
    const what = missed === 1 ? "1 change was" : `${missed} changes were`;
    this.#giveUp(`${what} not told of: is there a proxy in between?`);
  }

  forgetMissedChanges(): void {
    this.#missed.clear();
  }

  #armed(): void {
    this.#isArmed = true;
    this.#swaps = null;
    this.#queue.clear();
    this.#rate = new AverageRate(this.#setup.clock.now());
    this.#setReason(null);
    this.#setup.onStale("the tracking connection is new", "now");
  }

  #changed(resources: readonly string[] | null): void {
    if (resources === null) {
      this.#setup.onStale("the node was flushed", "now");
      return;
    }
    this.#toldAt = this.#setup.clock.now();
    this.#count(resources.length);
    if (this.#missed.size > 0) for (const resource of resources) this.#missed.delete(resource);
    this.#queue.add(resources.filter((resource) => this.#setup.patterns.keeps(resource, false)));
  }

  #lost(reason: string, isRefused: boolean): void {
    this.#isArmed = false;
    this.#queue.clear();
    if (isRefused) {
      this.#setReason(refusalSentence(reason));
      this.#openIn(retryAfterMs(reason));
    } else this.#setReason(`the tracking connection is lost (${reason})`);
  }

  /** Closes the tracking connection although it works. */
  #giveUp(reason: string): void {
    this.#epoch += 1;
    this.#isArmed = false;
    this.#queue.clear();
    void this.#feed?.close();
    this.#setReason(reason);
    this.#openIn(TRY_AGAIN_MS);
  }

  #openIn(delayMs: number): void {
    this.#cancelRetry();
    this.#cancelRetry = this.#setup.clock.schedule(delayMs, () => this.open());
  }

  #count(changes: number): void {
    const perSecond = this.#rate.note(this.#setup.clock.now(), changes);
    if (perSecond <= OTHERS_PER_SECOND_MAX) return;
    const { isShared, patterns } = this.#setup;
    const tellsOthers = isShared && prefixesOf(patterns.all).length === 0;
    if (!tellsOthers && perSecond <= CHANGES_PER_SECOND_MAX) return;
    const remedy = tellsOthers ? "; REDLOCK_KEY_PATTERNS that all begin with some text would be followed" : "";
    this.#giveUp(`${perSecond} changes a second: asking at intervals costs less${remedy}`);
  }

  async #prove(): Promise<boolean> {
    const { clock } = this.#setup;
    const startedAt = clock.now();
    const feed = this.#feed;
    if (feed === null || !this.#isArmed) return false;
    const fence = feed.fence();
    const answered = fence.then(() => true);
    while (!(await within(clock, PROOF_WITHIN_MS, answered))) {
      // The reply comes after all changes, which may be very many.
      if (clock.now() - this.#toldAt < PROOF_WITHIN_MS) continue;
      // Polling the node then shows whether the node or only this connection hangs.
      if (feed === this.#feed && this.#isArmed) this.#setReason("the tracking connection does not answer");
      break;
    }
    const isCurrent = await fence;
    if (!isCurrent || feed !== this.#feed || !this.#isArmed) return false;
    this.#setReason(null);
    if (!(await this.#queue.caughtUp())) return false;
    this.#provedAt = startedAt;
    return true;
  }

  async #checkForSwap(): Promise<void> {
    const swaps = await this.#master.swaps();
    if (swaps === null) return;
    if (this.#swaps !== null && swaps !== this.#swaps) this.#setup.onStale("databases were exchanged", "now");
    this.#swaps = swaps;
  }

  #setReason(reason: string | null): void {
    if (reason === this.#reason) return;
    this.#reason = reason;
    this.#setup.onChange();
  }
}

/** Resolves to false after the time limit. Replies that arrived during a delay of this process are processed first. */
function within(clock: Clock, limitMs: number, work: Promise<boolean>): Promise<boolean> {
  return new Promise((resolve) => {
    const cancel = clock.schedule(limitMs, () => clock.schedule(GRACE_MS, () => resolve(false)));
    void work.then(resolve).finally(cancel);
  });
}
