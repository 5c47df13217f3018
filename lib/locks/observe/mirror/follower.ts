import { countDrops } from "@/lib/contract";
import { type MonotonicMs, monotonicMs } from "@/lib/engine/core";
import type { ChangeFeed, Master, ReadAnswer } from "@/lib/masters";
import { prefixesOf } from "@/lib/masters/layouts";
import { EARLY_MS, type Pace } from "../pace";
import { within } from "../../common/timing";
import { AverageRate, ChangeQueue, type ChangeQueueSetup, MOMENT_MS, type Reports } from "./changes";
import { Continuity } from "./continuity";
import { coverWithPrefixes } from "./lock-names";
import { refusalSentence, retryAfterMs } from "./scan-reasons";
import { type SamplerSetup, WriteSampler } from "./write-sampler";

/** From so many changes a second on, averaged over some seconds, tracking ends. */
const CHANGES_PER_SECOND_MAX = 25_000;
/** From so many changes of other keys on, tracking on a shared server is narrowed to the prefixes of locks. */
const OTHERS_PER_SECOND_MAX = 2000;
/** The same from so many bytes of their names, where the server would buffer them without limit for a suspended console. */
const OTHER_BYTES_PER_SECOND_MAX = 10_000;
const OTHER_BYTES_WINDOW_MS = 5000;
/** Tracking that was ended or narrowed is tried again after this time. */
const TRY_AGAIN_MS = 5 * 60_000;
/** An idle console waits at least so many of its checks before it tries again. */
const IDLE_CHECKS_PER_RETRY = 6;
/** Narrowed tracking gets the prefixes of new families at this interval, and samples all writes at the second. */
const PREFIXES_EVERY_MS = 1000;
const SAMPLE_EVERY_MS = 30_000;
/** When the tracking connection does not answer within this time, the node is polled. */
export const PROOF_WITHIN_MS = 1000;

/** A moment after which keys may be gone without a report: the tracking connection ended, or some database of the server was flushed. */
export interface Interruption {
  readonly kind: "gap" | "flush";
  /** Monotonic milliseconds. */
  readonly at: number;
  /** See `ChangeQueue.listUnread`. These may have been released just before. */
  readonly unread: ReadonlyMap<string, number>;
  /** Set if only these were tracked. */
  readonly prefixes?: readonly string[] | undefined;
}

interface FollowerSetup extends Pick<ChangeQueueSetup, "waitingMax" | "isStored">, SamplerSetup {
  readonly pace: Pace;
  /** Other programs use the servers, too. */
  readonly isShared: boolean;
  /** Stored keys may be outdated. `now`: start the scan again from the beginning; `again`: scan once more after this one. */
  onStale(why: string, when: "now" | "again"): void;
  /** `reason` or the tracked prefixes changed. */
  onChange(): void;
}

/** Follows the changes on one node by client-side caching (`CLIENT TRACKING`), and gives the reason where that is not possible. */
export class Follower {
  readonly #setup: FollowerSetup;
  readonly queue: ChangeQueue;
  readonly continuity: Continuity;
  /** Resolves when `continuity` knows of all readings so far. */
  verifying: Promise<void> = Promise.resolve();
  interruption: Interruption | null = null;
  readonly #master: Master;
  #feed: ChangeFeed | null = null;
  #isArmed = false;
  /** A feed with other prefixes, which takes over when it is armed. */
  #successor: ChangeFeed | null = null;
  /** Null while every mirrored key is tracked. */
  #prefixes: readonly string[] | null = null;
  /** Since when the present prefixes have been tracked, monotonic milliseconds. */
  trackedSince = Number.POSITIVE_INFINITY;
  readonly #sampler: WriteSampler;
  /** Why changes are not followed; null when they are. */
  #reason: string | null = "connecting";
  /** When the last proof that succeeded began. */
  #provedAt: MonotonicMs | null = null;
  #proving: Promise<boolean> | null = null;
  /** When the oldest proof began that has not succeeded, or the last one if it was slow; null while they keep up. */
  #unreadSince: number | null = null;
  #swapCheckAt = Number.NEGATIVE_INFINITY;
  #cancelRetry: () => void = () => undefined;
  #rate = new AverageRate(0);
  #othersRate = new AverageRate(0);
  #isBufferBounded = true;
  #otherNames = { since: 0, bytes: 0 };
  /** `allowsAll`: a family without a literal prefix may still make the server report every key. */
  #narrowed: {
    readonly why: string;
    readonly since: number;
    checkedAt: number;
    sampleAt: number;
    allowsAll: boolean;
  } | null = null;
  #toldAt = Number.NEGATIVE_INFINITY;
  #swaps: number | null = null;
  /** Keys that a scan found changed and that were not reported so far. */
  readonly #missed = new Set<string>();
  #isStopped = false;

  constructor(setup: FollowerSetup) {
    this.#setup = setup;
    this.#master = setup.column.master;
    this.#sampler = new WriteSampler(setup);
    this.continuity = new Continuity(setup.clock, (resource) => setup.column.stateOf(resource, null).key);
    this.queue = new ChangeQueue({
      ...setup,
      read: (resources, reports) => this.#read(resources, reports),
      areGone: (resources) => setup.column.areGone(resources),
      onOverflow: () => setup.onStale("keys changed faster than they could be read", "again"),
    });
  }

  /** Why changes are not followed, a sentence without its full stop; null when they are. */
  get reason(): string | null {
    return this.#reason;
  }

  get isFollowing(): boolean {
    return this.#reason === null;
  }

  /** Why only the prefixes of locks are tracked; null unless that is so. */
  get narrowedBecause(): string | null {
    return this.#prefixes === null ? null : (this.#narrowed?.why ?? "tracking is being widened");
  }

  /** Whether the changes of a name, or of a family of names, are reported and read. */
  isReported(name: string): boolean {
    if (this.#prefixes === null || !this.isFollowing) return this.isFollowing;
    return this.#prefixes.some((prefix) => name.startsWith(prefix)) && this.#mayBeLock(name);
  }

  #mayBeLock(name: string): boolean {
    return this.#setup.lockNames.includes(name) || this.#sampler.isCandidate(name);
  }

  open(): void {
    this.#narrowed = null;
    this.#follow(null);
  }

  /** Keeps narrowed tracking on the known families, and looks for new ones. */
  updatePrefixes(): void {
    const [narrowed, now] = [this.#narrowed, this.#setup.clock.now()];
    if (narrowed === null || !this.#isArmed || now - narrowed.checkedAt < PREFIXES_EVERY_MS) return;
    narrowed.checkedAt = now;
    const wanted = [...this.#setup.lockNames.prefixes, ...this.#sampler.prefixes];
    const prefixes = coverWithPrefixes(wanted.filter((prefix) => prefix !== "" || narrowed.allowsAll));
    if (this.#successor === null && prefixes.join("\n") !== this.#prefixes?.join("\n")) this.#follow(prefixes);
    if (now < narrowed.sampleAt) return;
    narrowed.sampleAt = now + (this.#isBufferBounded ? SAMPLE_EVERY_MS : TRY_AGAIN_MS);
    this.#sampler.start(
      (name) => this.isReported(name),
      ({ writesPerSecond, bytesPerSecond }) => {
        const fillsBuffer = !this.#isBufferBounded && bytesPerSecond > OTHER_BYTES_PER_SECOND_MAX;
        if (now - narrowed.since >= TRY_AGAIN_MS && writesPerSecond <= OTHERS_PER_SECOND_MAX && !fillsBuffer)
          this.open();
      },
    );
  }

  #close(): void {
    const feeds = [this.#feed, this.#successor];
    this.#feed = null;
    this.#successor = null;
    this.#isArmed = false;
    this.#sampler.stop();
    for (const feed of feeds) void feed?.close();
  }

  /** A feed that works is closed only after its successor is armed, so that a change of the prefixes leaves no gap. */
  #follow(prefixes: readonly string[] | null): void {
    if (this.#isStopped) return;
    const isSuccessor = this.#isArmed;
    if (isSuccessor) void this.#successor?.close();
    else this.#close();
    const tracked = prefixes === null || prefixes.includes("") ? prefixesOf(this.#setup.patterns.all) : prefixes;
    const feed: ChangeFeed = this.#master.follow(tracked, {
      armed: () => {
        if (feed === this.#feed || feed === this.#successor) this.#armed(feed, prefixes);
      },
      changed: (resources) => {
        if (feed === this.#feed) this.#changed(resources);
        // Both feeds may report this change, so it is read but not counted.
        else if (this.#isArmed) this.#enqueue(resources);
      },
      dropped: (keys) => countDrops("tracking_messages", keys),
      bufferChecked: (warning) => {
        if (feed === this.#feed) this.#isBufferBounded = warning === null;
      },
      lost: (reason, isRefused) => {
        if (feed === this.#feed || (feed === this.#successor && isRefused)) this.#lost(reason, isRefused);
      },
    });
    if (isSuccessor) this.#successor = feed;
    else this.#feed = feed;
  }

  stop(): void {
    this.#isStopped = true;
    this.#cancelRetry();
    this.queue.clear();
    this.#close();
  }

  /**
   * Reads every key that changed before the call.
   * @param putsOff not the new keys of the last moment
   * @returns false when that cannot be known now
   */
  prove(putsOff: boolean = this.#setup.pace.isIdle): Promise<boolean> {
    // One at a time: a node that hangs must not find many pings when it resumes.
    this.#proving ??= this.#prove(putsOff).finally(() => {
      this.#proving = null;
    });
    return within(this.#setup.clock, PROOF_WITHIN_MS, this.#proving);
  }

  /** Every change before this time has been read; null before the first proof. */
  get provedAt(): MonotonicMs | null {
    return this.#provedAt;
  }

  /** The age of the oldest change that may still wait to be read, whether in the socket or in the queue; 0 while proofs keep up. */
  get lagMs(): number {
    const lagMs = this.isFollowing && this.#unreadSince !== null ? this.#setup.clock.now() - this.#unreadSince : 0;
    return lagMs < PROOF_WITHIN_MS ? 0 : lagMs;
  }

  noteInterruption(kind: Interruption["kind"]): void {
    if (!this.#isArmed) return;
    const prefixes = this.#prefixes ?? undefined;
    this.interruption = { kind, at: this.#setup.clock.now(), unread: this.queue.listUnread(), prefixes };
  }

  /** SWAPDB is not reported. */
  checkForSwap(): void {
    const { clock, pace } = this.#setup;
    if (!this.#isArmed || clock.now() - this.#swapCheckAt < pace.intervalMs("status") - EARLY_MS) return;
    // One at a time, also on a node that hangs.
    const startedAt = clock.now();
    this.#swapCheckAt = Number.POSITIVE_INFINITY;
    void this.#master.swaps().then((swaps) => {
      this.#swapCheckAt = startedAt;
      if (swaps === null) return;
      if (this.#swaps !== null && swaps !== this.#swaps) this.#setup.onStale("databases were swapped", "now");
      this.#swaps = swaps;
    });
  }

  /** Keys that a scan found changed: each must have been reported, or be reported at once. */
  noteMissedChanges(resources: readonly string[]): void {
    for (const resource of resources) if (!this.queue.has(resource)) this.#missed.add(resource);
  }

  /** Ends a scan that looked for missed changes. */
  async checkMissedChanges(): Promise<void> {
    if (!this.isFollowing || this.#missed.size === 0 || !(await this.prove())) return;
    const missed = this.#missed.size;
    this.#missed.clear();
    if (missed === 0) return;
    const what = missed === 1 ? "1 change was" : `${missed} changes were`;
    this.#giveUp(`${what} not reported by tracking, possibly because of a proxy`);
  }

  forgetMissedChanges(): void {
    this.#missed.clear();
  }

  async #read(resources: readonly string[], reports: ReadonlyMap<string, Reports>): Promise<ReadAnswer> {
    const answer = await this.#setup.column.read(resources, reports);
    const feed = this.#feed;
    if (answer.kind !== "readings" || feed === null || !this.isFollowing) return answer;
    const settled = resources.filter((resource) => !this.queue.isWaiting(resource));
    const verified = this.continuity.verify(settled, reports, () => feed.fence());
    this.verifying = this.verifying.then(() => verified);
    return answer;
  }

  #armed(feed: ChangeFeed, prefixes: readonly string[] | null): void {
    const { clock, onStale, onChange } = this.#setup;
    const predecessor = feed === this.#feed ? null : this.#feed;
    const isUninterrupted = predecessor !== null && this.#isArmed;
    if (feed === this.#successor) this.#successor = null;
    this.#feed = feed;
    this.#prefixes = prefixes;
    this.#isArmed = true;
    this.trackedSince = clock.now();
    this.#otherNames = { since: clock.now(), bytes: 0 };
    if (isUninterrupted) {
      // After a reconnection the rates go on, since too many messages may have caused it.
      this.#rate = new AverageRate(clock.now());
      this.#othersRate = new AverageRate(clock.now());
      this.continuity.interrupt();
      void within(clock, PROOF_WITHIN_MS, predecessor.fence()).then((hasDelivered) => {
        void predecessor.close();
        if (!hasDelivered) onStale("the tracking connection is new", "again");
      });
      onChange();
      return;
    }
    void predecessor?.close();
    this.#swaps = null;
    this.#unreadSince = null;
    this.#setReason(null);
    this.queue.clear();
    onStale("the tracking connection is new", "now");
  }

  /** Under narrowed tracking, data that shares a prefix with locks is not read. @param resources null for a flush @returns those that will be read */
  #enqueue(resources: readonly string[] | null): string[] {
    const { patterns, column, isStored, listener, onStale } = this.#setup;
    if (resources === null) {
      this.noteInterruption("flush");
      onStale("the node was flushed", "now");
      return [];
    }
    const kept: string[] = [];
    let isUrgent = false;
    for (const resource of resources) {
      if (this.#missed.size > 0) this.#missed.delete(resource);
      if (this.#prefixes !== null && !isStored(resource) && !this.#mayBeLock(resource)) continue;
      if (this.continuity.noteReport(resource)) isUrgent = true;
      if (patterns.keeps(resource, false)) kept.push(resource);
      else column.noteSkipped(resource);
    }
    this.queue.add(kept);
    if (isUrgent) void this.queue.readLasting().catch(listener.failed);
    return kept;
  }

  #changed(resources: readonly string[] | null): void {
    const { clock, listener, nodeIndex } = this.#setup;
    this.#toldAt = clock.now();
    const locks = this.#enqueue(resources).filter((name) => listener.keyReported?.(name, nodeIndex, this.#toldAt));
    if (resources === null) return;
    if (!this.#isBufferBounded) this.#countOtherBytes(measureNames(resources) - measureNames(locks));
    if (this.#isArmed) this.#count(resources.length, resources.length - locks.length);
  }

  #lost(reason: string, isRefused: boolean): void {
    this.noteInterruption("gap");
    this.#isArmed = false;
    this.queue.clear();
    if (isRefused) this.#giveUp(refusalSentence(reason), retryAfterMs(reason));
    else this.#setReason(`the tracking connection was lost (${reason})`);
  }

  #giveUp(reason: string, retryMs: number = TRY_AGAIN_MS): void {
    const { clock, pace } = this.#setup;
    this.#close();
    this.#narrowed = null;
    this.#prefixes = null;
    this.queue.clear();
    this.#setReason(reason);
    this.#cancelRetry();
    const idleMs = pace.isIdle ? IDLE_CHECKS_PER_RETRY * pace.idleCheckMs : 0;
    this.#cancelRetry = clock.schedule(Math.max(retryMs, idleMs), () => this.open());
  }

  #count(changes: number, others: number): void {
    const perSecond = this.#rate.note(this.#toldAt, changes);
    const othersPerSecond = this.#othersRate.note(this.#toldAt, others);
    if (perSecond <= OTHERS_PER_SECOND_MAX) return;
    const { isShared, patterns } = this.#setup;
    const tellsOthers = isShared && this.#narrowed === null && prefixesOf(patterns.all).length === 0;
    if (tellsOthers && othersPerSecond > OTHERS_PER_SECOND_MAX)
      this.#narrow("the server is too busy to track every key");
    else if (perSecond > CHANGES_PER_SECOND_MAX) this.#reduce(`${perSecond} changes per second: polling is cheaper`);
  }

  /** Does not wait for the end of the window, since the console may be suspended before that. */
  #countOtherBytes(bytes: number): void {
    if (this.#toldAt - this.#otherNames.since >= OTHER_BYTES_WINDOW_MS)
      this.#otherNames = { since: this.#toldAt, bytes: 0 };
    this.#otherNames.bytes += bytes;
    if (this.#otherNames.bytes <= (OTHER_BYTES_PER_SECOND_MAX * OTHER_BYTES_WINDOW_MS) / 1000) return;
    const why = "other keys change too often for a tracking connection whose output buffer has no limit";
    if (this.#narrowed === null) this.#narrow(why);
    else this.#reduce(why);
  }

  #narrow(why: string): void {
    const since = this.#setup.clock.now();
    const allowsAll = this.#isBufferBounded;
    const sampleAt = since + (allowsAll ? PREFIXES_EVERY_MS : TRY_AGAIN_MS);
    this.#narrowed = { why, since, sampleAt, allowsAll, checkedAt: Number.NEGATIVE_INFINITY };
    this.updatePrefixes();
  }

  /** Stops tracking the families without a prefix, or else all. Narrowing that has only just begun gets time to take effect. */
  #reduce(why: string): void {
    const narrowed = this.#narrowed;
    if (narrowed && this.#successor && this.#toldAt - narrowed.since < OTHER_BYTES_WINDOW_MS) return;
    if (narrowed?.allowsAll && this.#prefixes?.includes("")) narrowed.allowsAll = false;
    else this.#giveUp(why);
  }

  async #prove(putsOff: boolean): Promise<boolean> {
    const { clock } = this.#setup;
    const startedAt = clock.now();
    const feed = this.#feed;
    if (feed === null || !this.#isArmed) return false;
    this.#unreadSince ??= startedAt;
    const fence = feed.fence();
    const answered = fence.then(() => true);
    while (!(await within(clock, PROOF_WITHIN_MS, answered))) {
      // The reply comes after all changes, which may be very many.
      if (clock.now() - this.#toldAt < PROOF_WITHIN_MS) continue;
      // Polling the node then shows whether the node or only this connection hangs.
      if (feed === this.#feed && this.#isArmed) this.#setReason("the tracking connection does not respond");
      break;
    }
    const isCurrent = await fence;
    if (!isCurrent || feed !== this.#feed || !this.#isArmed) return false;
    this.#setReason(null);
    if (!(await (putsOff ? this.queue.readSettled() : this.queue.readAll()))) return false;
    this.#unreadSince = clock.now() - startedAt < PROOF_WITHIN_MS ? null : startedAt;
    this.#provedAt = putsOff ? monotonicMs(startedAt - MOMENT_MS) : startedAt;
    return true;
  }

  #setReason(reason: string | null): void {
    if (reason === this.#reason) return;
    this.#reason = reason;
    this.#setup.onChange();
  }
}

/** Their total size in bytes. */
function measureNames(names: readonly string[]): number {
  return names.reduce((bytes, name) => bytes + Buffer.byteLength(name), 0);
}
