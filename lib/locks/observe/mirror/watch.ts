import type { Scan } from "@/lib/contract";
import { sleep } from "@/lib/engine/core";
import { isProvenWithin } from "../../common/timing";
import type { Interest } from "../interest";
import { EARLY_MS, type Pace } from "../pace";
import type { Reports } from "./changes";
import { type ColumnSetup, NodeColumn } from "./column";
import type { KeyFate, KeyTimes } from "./continuity";
import { hasSurvivedFlush } from "./flush-check";
import { Follower, type Interruption, PROOF_WITHIN_MS } from "./follower";
import { NamePoller } from "./name-poller";
import { OutOfScopeKeys, type OutOfScopeKeysSetup } from "./out-of-scope-keys";
import { type PassEnd, Scanner, STEP_KEYS_MAX } from "./scanner";

/** The share of a server's time that its background scans may take. */
const DISCOVERY_SHARE = 0.02;
/**
 * The smaller share for scans that only verify tracking, and for scans during a trace, which receives each of their
 * commands.
 */
const REDUCED_SHARE = 0.003;
/** Without tracking, this part of the share goes to the names of known families and rules. */
const KNOWN_PART = 0.8;
/** From so many keys on, a start or a gap is followed by a pass that reads all names, but few values. */
const LARGE_KEYS = 100_000;
/** On a server with fewer keys, a scan costs little more than checking which database was flushed. */
const CHECKS_FLUSH_KEYS = 10_000;
/** Users are told that locks may be missing when the last complete pass began longer ago. */
const DISCOVERY_LATE_MS = 30_000;
/** The first scan for missed changes comes after `verifyEveryMs` divided by this number. */
const FIRST_VERIFY_SOONER = 6;
/** While the console is idle, scans for missed changes are this many idle checks apart. */
const IDLE_CHECKS_PER_VERIFICATION = 60;
/** The pause between two recovery scans, as a multiple of the duration of the first. */
const PAUSE_FACTOR = 4;
/** The most callers that wait for the next reading. Requests wait only briefly, so the oldest has already given up. */
const WAITING_MAX = 1000;
/** The time limit for catching up on one key: two fences and a reading, each with the time limit of a proof. */
const KEY_WITHIN_MS = 3 * PROOF_WITHIN_MS;
/** The delay before a failed scan is tried again. */
const RETRY_MS = 250;
/** How long the first scan waits for the tracking connection. If that is confirmed later, the scan must start again. */
const FEED_WITHIN_MS = 200;

export interface WatchSetup extends ColumnSetup, OutOfScopeKeysSetup, Pick<Interest, "familyOf"> {
  /** Other programs use the servers, too. */
  readonly isShared: boolean;
  /** The time between two scans for changes that tracking missed, in milliseconds. */
  readonly verifyEveryMs: number;
  readonly pace: Pace;
  /** Every key is listed, whatever its value. */
  readonly listsEverything?: boolean;
  /** Set for a CLI command, which reads every key before it answers. */
  readonly isCliCommand?: boolean;
  isTraced?(node: string): boolean;
  /** The console has too little CPU time for all its work. */
  isOverloaded?(): boolean;
}

/** How well the stored keys match the node. */
type WatchState =
  /** Changes may have been missed, so a scan is due. `isUrgent`: the scan under way starts again; otherwise another follows it. */
  | { readonly kind: "outdated"; readonly isUrgent: boolean }
  /** The recovery scan, which follows `outdated`, is under way at full speed. */
  | { readonly kind: "recovering" }
  /** Known locks are current. Scans within the budget look for others, since tracking is off or narrowed, or began after the last scan. */
  | { readonly kind: "discovering" }
  /** Every key was read since tracking of all keys began. Rare scans only verify that tracking misses nothing. */
  | { readonly kind: "read" }
  | { readonly kind: "stopped" };

/**
 * Keeps the mirror's keys of one node current. Each node has its own watch, so a node that hangs delays no other. Known
 * locks are followed by tracking (`Follower`) or polled by name (`NamePoller`), and others are discovered by scans.
 *
 * - The `column` stores this node's keys. They are current as of `column.asOf`, which is null before the first complete
 *   scan.
 * - A *pass* is one full scan. It is *void* if it was abandoned.
 * - A *proof* is a round trip on the tracking connection, followed by a reading of the keys reported until then.
 * - Tracking is *narrowed* when it covers only the prefixes of locks. A *gap* is an interruption of tracking.
 */
export class NodeWatch {
  readonly column: NodeColumn;
  readonly #setup: WatchSetup;
  /** Reads every key. */
  readonly #scanner: Scanner;
  /** Recovers a large server: it reads only stored keys, names like those of locks, and a sample of the rest. */
  readonly #sampleScanner: Scanner;
  /** Reads only new keys with the names of known families and rules. */
  readonly #knownScanner: Scanner;
  readonly #startedAt: number;
  readonly #follower: Follower;
  readonly #poller: NamePoller;
  readonly #outOfScope: OutOfScopeKeys;
  #state: WatchState = { kind: "outdated", isUrgent: true };
  /** Why and when the stored keys last became outdated. */
  #staleWhy = "";
  #staleAt = Number.NEGATIVE_INFINITY;
  /** Whether the next recovery scan must read every value. */
  #needsAll = false;
  #verifications = 0;
  #proofAt = Number.NEGATIVE_INFINITY;
  #wake: () => void = () => undefined;
  /** The callers of `nextReading` that still wait, oldest first. */
  readonly #waiting: { readonly since: number; readonly resolve: () => void }[] = [];

  constructor(setup: WatchSetup) {
    const { clock } = setup;
    this.#setup = setup;
    this.column = new NodeColumn({
      ...setup,
      followedUntil: (resource) => this.readUntil(resource),
      onStored: (resource) => this.#follower.continuity.noteReading(resource),
    });
    this.#outOfScope = new OutOfScopeKeys(setup);
    this.#scanner = new Scanner(this.column, clock);
    this.#sampleScanner = new Scanner(this.column, clock, "sample");
    this.#knownScanner = new Scanner(this.column, clock, "known");
    this.#startedAt = clock.now();
    this.#follower = new Follower({
      ...setup,
      column: this.column,
      waitingMax: setup.table.capacity,
      isStored: (resource) => setup.table.find(resource) !== undefined,
      onStale: (why, when) => this.#noteStale(why, when),
      onFlush: () => void this.#checkFlush().catch(setup.listener.failed),
      onChange: () => {
        if (this.#follower.narrowedBecause !== null) {
          if (this.#isRead) this.#enter({ kind: "discovering" });
          this.#staleWhy = "not every key was tracked for a while";
        }
        this.#poller.update(this.#isRead);
        this.wake();
        // Do not wait for the next turn.
        if (this.isFollowing) void this.#prove().catch(this.#setup.listener.failed);
      },
    });
    this.#poller = new NamePoller(setup, this.column, this.#follower);
  }

  /** How far the node has been read, and whether it is tracked or polled. */
  get scan(): Scan["nodes"][number] {
    const { reason, narrowedBecause } = this.#follower;
    const { scan } = this.column;
    const [asOf, now] = [this.followedUntil, this.#setup.clock.now()];
    const { passAgeMs } = this;
    // Locks may be missing (`mayLack`) if discovery depends on scans and the last full one is old, or if the latest
    // scan read only a sample.
    const isLate = asOf !== null && !this.#isFullyTracked && passAgeMs > DISCOVERY_LATE_MS;
    const mayLack = (isLate || (asOf !== null && this.column.isSampled)) && !this.column.isSilent;
    const unread = this.column.isSampled ? "the background scan has not read every value yet" : this.#staleWhy;
    const lateBecause = reason === null ? (narrowedBecause ?? unread) : "tracking is unavailable, as Nodes explains";
    return {
      node: this.column.master.id,
      ...(scan.state === "complete" ? this.#outOfScope.scan : scan),
      mode: reason === null ? "tracking" : "polling",
      modeReason: reason,
      ...(reason === null && narrowedBecause !== null && { narrowedReason: narrowedBecause }),
      keys: this.column.keys,
      progress: this.#isRead ? null : (this.#sampleScanner.progress ?? this.#scanner.progress),
      keysPerSecond: this.#scanner.keysPerSecond ?? this.#sampleScanner.keysPerSecond,
      ageMs: asOf === null ? null : Math.max(0, Math.round(now - asOf)),
      ...(mayLack && { discovery: { reason: lateBecause, passAgeMs } }),
    };
  }

  /** The time since the last scan of all keys began, or since the start if none has ended. */
  get passAgeMs(): number {
    return Math.round(this.#setup.clock.now() - (this.#scanner.completeFrom ?? this.#startedAt));
  }

  /** Whether the tracking connection works. `isTracked` and `#isFullyTracked` each require more. */
  get isFollowing(): boolean {
    return this.#follower.isFollowing;
  }

  /** Whether tracking reports the changes of a name, or of a family of names. */
  isReported(name: string): boolean {
    return this.#follower.isReported(name);
  }

  /** The unread reports of a key, oldest first; null if there are none, and one may have been missed. */
  listReports(resource: string): readonly Reports[] | null {
    const reports = this.#follower.queue.listReports(resource);
    return reports.length > 0 || this.isCurrent(resource) ? reports : null;
  }

  /** Includes a key in the next reading, if it has changed. */
  hurry(resource: string): void {
    this.#follower.queue.hurry(resource);
  }

  /**
   * Whether tracking works and has begun to take over from polling. A stored name is *pending*, and so left to the
   * poller, until tracking covers it and it has been read once since tracking began.
   */
  get isTracked(): boolean {
    return this.isFollowing && !this.#poller.areAllPending;
  }

  /** Since when every change has been reported, monotonic milliseconds; infinite unless it is now. */
  get trackedSince(): number {
    return this.isTracked ? this.#follower.trackedSince : Number.POSITIVE_INFINITY;
  }

  /** Since when the node has been tracked or polled without a gap; infinite unless it is now. */
  get watchedSince(): number {
    return Math.max(this.column.readableSince, this.isTracked ? this.trackedSince : 0);
  }

  findKeyTimes(resource: string): KeyTimes | undefined {
    return this.#follower.continuity.findTimes(resource);
  }

  #enter(state: WatchState): void {
    if (!this.#isStopped) this.#state = state;
  }

  get #isStopped(): boolean {
    return this.#state.kind === "stopped";
  }

  get #isOutdated(): boolean {
    return this.#state.kind === "outdated";
  }

  get #needsRecovery(): boolean {
    return this.#isOutdated || this.#state.kind === "recovering";
  }

  get #isUrgent(): boolean {
    return this.#state.kind === "outdated" && this.#state.isUrgent;
  }

  get #isRead(): boolean {
    return this.#state.kind === "read";
  }

  /** Nothing is left to discover, since every key was read and is tracked. */
  get #isFullyTracked(): boolean {
    return this.isFollowing && this.#isRead;
  }

  /** Whether tracking keeps the stored key of a lock current, apart from changes that are still under way. */
  isCurrent(resource: string): boolean {
    return this.#isFullyTracked || (!this.#poller.isPending(resource) && this.isReported(resource));
  }

  /** Every change of a lock before this time has been read; without a name, of every key. Monotonic milliseconds. */
  readUntil(resource?: string): number {
    const scannedAt = this.column.asOf ?? Number.NEGATIVE_INFINITY;
    if (resource === undefined || this.#isFullyTracked) return scannedAt;
    return Math.max(scannedAt, this.isCurrent(resource) ? this.changesReadUntil : this.#poller.findReadAt(resource));
  }

  /** As `readUntil`, for all known locks; null before the first complete scan. */
  get followedUntil(): number | null {
    const [{ asOf }, { readAt }] = [this.column, this.#poller];
    return asOf === null ? null : Math.max(asOf, this.isFollowing ? Math.min(readAt, this.changesReadUntil) : readAt);
  }

  /** Every change before this time has been read, monotonic milliseconds. */
  get changesReadUntil(): number {
    return this.#follower.provedAt ?? Number.NEGATIVE_INFINITY;
  }

  /** The latest interruption of tracking; null if there was none. */
  get interruption(): Interruption | null {
    return this.#follower.interruption;
  }

  /** Reads every key again, because the node has other data although tracking went on. */
  interrupt(): void {
    this.#follower.noteInterruption("gap");
    this.#noteStale("the server changed", "now");
  }

  /** How many changed keys were asked for and are not read yet. */
  get overdue(): number {
    return this.column.isSilent ? 0 : this.#follower.queue.overdue;
  }

  /** The age of the oldest change that may still be unread. */
  get lagMs(): number {
    return this.#follower.lagMs;
  }

  /** Reads and follows until `stop`. */
  async run(): Promise<void> {
    this.#follower.open();
    if (!this.isFollowing) await this.#pause(FEED_WITHIN_MS);
    let isRestart = false;
    while (!this.#isStopped) {
      const startedAt = this.#setup.clock.now();
      const isRecovery = this.#needsRecovery;
      const end: PassEnd = await this.#pass(isRestart).catch(async (error): Promise<PassEnd> => {
        this.#setup.listener.failed?.(error);
        await this.#pause(RETRY_MS);
        return "failed";
      });
      isRestart = isRecovery && end === "void" && this.#isUrgent;
      if (end === "void") continue;
      for (const { resolve } of this.#waiting.splice(0)) resolve();
      await this.#pause(this.#delayAfter(isRecovery ? this.#setup.clock.now() - startedAt : 0));
      while (this.#mayPutOffScan(startedAt)) await this.#pause(this.#setup.verifyEveryMs);
    }
  }

  #mayPutOffScan(lastScanAt: number): boolean {
    const { clock, pace } = this.#setup;
    if (!pace.isIdle || !this.#isFullyTracked) return false;
    return clock.now() - lastScanAt < IDLE_CHECKS_PER_VERIFICATION * pace.idleCheckMs;
  }

  stop(): void {
    this.#enter({ kind: "stopped" });
    this.#follower.stop();
    this.#wake();
  }

  /** Scans again, because keys that were skipped or missed may be wanted now. */
  rescan(why: string): void {
    this.#noteStale(why, "now");
  }

  /** Scans every key at full speed, even on a large server, as a CLI command does at its start. */
  readAllAgain(): void {
    this.#needsAll = true;
    this.#noteStale("new locks may be missing", "again");
  }

  /** Reads now instead of after the pause. */
  wake(): void {
    this.#wake();
  }

  /**
   * Reads the reported changes, and from time to time proves that there were no others.
   *
   * @param needsProof make that proof now, even if it is not due
   */
  async readChanges(needsProof: boolean): Promise<void> {
    const { clock, pace } = this.#setup;
    const now = clock.now();
    this.#follower.checkForSwap();
    this.#follower.updatePrefixes();
    void this.#pollNames().catch(this.#setup.listener.failed);
    // While the console is idle or short locks abound, very new keys are left for later, since many will be gone by
    // then.
    const putsOff = pace.isIdle || this.#follower.queue.hasManyShortLocks;
    if (needsProof || this.lagMs > 0 || now - this.#proofAt >= pace.intervalMs("proof") - EARLY_MS) {
      this.#proofAt = now;
      await this.#prove(putsOff);
    } else await (putsOff ? this.#follower.queue.readLasting() : this.#follower.queue.readAll());
  }

  /**
   * Polls the stored locks by name. It is skipped where a scan does the same work: on a small server, and during the
   * recovery of one that holds mostly locks.
   */
  async #pollNames(): Promise<void> {
    const { pace, table } = this.#setup;
    const size = this.#size;
    if (this.#isFullyTracked || size <= STEP_KEYS_MAX || (this.#needsRecovery && size < 4 * table.size)) return;
    if (!(await this.#poller.poll(pace.intervalMs("poll") - EARLY_MS)) || this.column.asOf === null) return;
    if (!this.#needsRecovery) this.column.noteReachable();
    this.#resolveWaiting(this.#poller.readAt);
  }

  async #prove(putsOff?: boolean): Promise<void> {
    await this.#follower.prove(putsOff);
    this.#confirm();
  }

  /** Reads every key that changed before the call. @returns false when the node is not tracked or too slow */
  async #catchUp(): Promise<boolean> {
    const calledAt = this.#setup.clock.now();
    // The loop need not repeat this proof.
    this.#proofAt = calledAt;
    // The proof under way may have begun before the call; the next one cannot.
    for (let proofs = 0; proofs < 2 && this.isFollowing; proofs += 1) {
      if (!(await this.#follower.prove())) return false;
      if (this.changesReadUntil >= calledAt) return true;
    }
    return false;
  }

  /**
   * Makes the follower read each change of a key at once, so that an action can tell whether its hold continued.
   * Call it after a reading of the key.
   *
   * @returns whether each change of the key will be seen
   */
  async watchKey(resource: string): Promise<boolean> {
    if (!this.isReported(resource)) return false;
    const { continuity } = this.#follower;
    const isStored = continuity.watch(resource);
    // A key that was written a moment ago is stored only after its report has been read.
    return (await this.catchUpOnKey(resource, true)) && (isStored || continuity.watch(resource));
  }

  /** What became of a key that was just read on this node. @param since monotonic milliseconds */
  async readKeyFate(resource: string, since: number): Promise<KeyFate> {
    const isCurrent = (await this.catchUpOnKey(resource, true)) && this.isReported(resource);
    return this.#follower.continuity.findFate(resource, since, isCurrent);
  }

  /** The same as far as it is known now, without asking the node. */
  findKnownFate(resource: string, since: number): KeyFate {
    return this.#follower.continuity.findFate(resource, since, false);
  }

  /**
   * Reads one key if it changed before the call, without waiting for other keys.
   *
   * @param isAfterReading see `ChangeFeed.fence`
   * @returns false when the node is not tracked or too slow
   */
  catchUpOnKey(resource: string, isAfterReading = false): Promise<boolean> {
    return isProvenWithin(this.#setup.clock, KEY_WITHIN_MS, this.#follower.proveKey(resource, isAfterReading));
  }

  /** Resolves when the tracked locks are known as they were at the call, or else the polled ones up to `maxAgeMs` before. It starts no scan. */
  async freshen(maxAgeMs: number): Promise<void> {
    const calledAt = this.#setup.clock.now();
    if (this.isTracked && (await this.#catchUp())) {
      this.#confirm();
      return;
    }
    if (calledAt - (this.followedUntil ?? Number.NEGATIVE_INFINITY) > maxAgeMs) await this.nextReading();
  }

  /** Resolves at the end of the next scan, or when tracking has shown that none is needed. */
  nextReading(): Promise<void> {
    if (this.#waiting.length >= WAITING_MAX) this.#waiting.shift()?.resolve();
    return new Promise((resolve) => this.#waiting.push({ since: this.#setup.clock.now(), resolve }));
  }

  /**
   * Runs one scan, and updates the state. It is a recovery scan if the keys are outdated or a shard of a Redis Cluster
   * has returned, and otherwise a background scan. Tracking can make the state `outdated` at any time meanwhile.
   *
   * @param isRestart the previous recovery scan was abandoned, so this one continues even if the keys become outdated
   * again. Otherwise, with `FLUSHDB` on another database every second, no scan would ever end.
   */
  async #pass(isRestart: boolean): Promise<PassEnd> {
    const isRecovery = this.#needsRecovery || this.column.hasReturnedShard;
    if (isRecovery && !this.#isRead) this.#enter({ kind: "recovering" });
    const checking = this.#outOfScope.look();
    const end = await (isRecovery ? this.#recover(isRestart) : this.#discover());
    // A failed recovery is repeated urgently. Otherwise `recovering` becomes `discovering`. If the keys became outdated
    // again during a restarted scan, the next one is not urgent, so that the server gets a pause.
    if (end === "failed" && isRecovery) this.#enter({ kind: "outdated", isUrgent: true });
    else if (this.#state.kind === "recovering") this.#enter({ kind: "discovering" });
    else if (isRestart && this.#isOutdated) this.#enter({ kind: "outdated", isUrgent: false });
    if (end !== "ended") return end;
    await checking;
    // Changes before `since` may have gone unreported, so only a scan that began later makes the keys current.
    const since = Math.max(this.#staleAt, this.#follower.trackedSince);
    // The end of the scan has cleared the column's stale mark, which is set again if another scan is due.
    if (this.#isOutdated) this.column.markStale(`rescanning: ${this.#staleWhy}`);
    else if (this.isFollowing && this.readUntil() >= since) {
      // `true`: all stored keys were read, so the names that tracking covers need no more polling. The state `read`
      // also requires that the scan read every key, not a sample, and that tracking covers every key.
      this.#poller.update(true);
      const isComplete = (this.#scanner.completeFrom ?? Number.NEGATIVE_INFINITY) >= since;
      this.#enter({ kind: isComplete && this.#follower.narrowedBecause === null ? "read" : "discovering" });
    }
    return end;
  }

  /** The number of keys on the server, or an estimate where it does not tell. */
  get #size(): number {
    return Math.max(this.#scanner.size, this.column.isSampled ? this.#sampleScanner.size : 0);
  }

  /**
   * Whether the server has many keys, and the configured patterns include `*`, so that a full scan must read them all.
   */
  get #isLarge(): boolean {
    return this.#size >= LARGE_KEYS && this.#setup.patterns.all.includes("*");
  }

  /** Runs the first scan, or the one after a gap. These are not limited to a share of the server's time. */
  async #recover(isRestart: boolean): Promise<PassEnd> {
    const { lockNames, isCliCommand, listsEverything } = this.#setup;
    const isVoid = (): boolean => this.#isStopped || (this.#isUrgent && !isRestart);
    const plan = { isVoid, notBefore: this.#staleAt };
    const needsAll = this.#needsAll || (this.column.asOf === null && (isCliCommand || listsEverything));
    if (!this.#isLarge || needsAll) {
      const end = await this.#scanner.pass(plan);
      if (end === "ended") this.#needsAll = false;
      return end;
    }
    lockNames.update();
    return this.#sampleScanner.pass(plan);
  }

  /**
   * Runs a background scan within its share. Where every key is tracked, it only looks for changes that were not
   * reported. A pass continues after a gap, since it can take longer than the time between two gaps. Only the next pass
   * then makes the node count as read.
   */
  async #discover(): Promise<PassEnd> {
    const { lockNames, isTraced, isOverloaded } = this.#setup;
    const isVerification = this.#isFullyTracked;
    const findShare = (): number =>
      isVerification || isTraced?.(this.column.master.id) ? REDUCED_SHARE : DISCOVERY_SHARE;
    const scansKnown = (): boolean => !this.isFollowing && this.#isLarge && lockNames.areAnyKnown;
    let isOver = false;
    const isVoid = (): boolean =>
      isOver ||
      this.#isStopped ||
      this.#isOutdated ||
      this.column.hasReturnedShard ||
      isVerification !== this.#isFullyTracked;
    this.#follower.forgetMissedChanges();
    const known = this.#isLarge && this.#scanKnown(() => KNOWN_PART * findShare(), scansKnown, isVoid);
    const end = await this.#scanner
      .pass({
        share: () => findShare() * (scansKnown() ? 1 - KNOWN_PART : 1),
        waitForTurn: () => this.#setup.scheduler.waitForTurn("background"),
        isSuspended: () => this.#isLarge && isOverloaded?.() === true,
        isVoid,
        onOthers: (others) => isVerification && this.#follower.noteMissedChanges(others),
      })
      .finally(() => {
        isOver = true;
        return known;
      });
    if (end === "ended" && isVerification) {
      this.#verifications += 1;
      await this.#follower.checkMissedChanges();
    }
    return end;
  }

  /**
   * Repeats scans for the new names of known families, beside the slow pass over all keys. Without tracking, only a
   * scan finds them.
   */
  async #scanKnown(share: () => number, isWanted: () => boolean, isOver: () => boolean): Promise<void> {
    while (!isOver()) {
      if (isWanted()) await this.#knownScanner.pass({ share, isVoid: () => isOver() || !isWanted() });
      if (!isOver()) await sleep(this.#setup.clock, RETRY_MS);
    }
  }

  /**
   * Rescans after a flush. Tracking does not say which database was flushed, so a server with many keys is checked
   * first, and is not scanned if its keys have survived.
   */
  async #checkFlush(): Promise<void> {
    const { master, table } = this.#setup;
    const { keys, shards } = master.status();
    if (!this.#needsRecovery && shards === undefined && (keys ?? 0) >= CHECKS_FLUSH_KEYS) {
      this.#follower.continuity.interrupt();
      if (await hasSurvivedFlush(master, table, keys ?? 0)) return;
    }
    this.#noteStale("the node was flushed", "now");
  }

  /**
   * The pause before the next scan. While tracking works, an urgent recovery starts at once, or after `RETRY_MS` on a
   * silent node, and any other recovery waits in proportion to the last. A fully tracked node is verified every
   * `verifyEveryMs`, sooner the first time. Other scans repeat at the polling interval.
   *
   * @param tookMs the duration of the last scan if it was a recovery; otherwise 0
   */
  #delayAfter(tookMs: number): number {
    const { verifyEveryMs, pace } = this.#setup;
    if (this.isFollowing && this.#isUrgent) return this.column.isSilent ? RETRY_MS : 0;
    if (this.isFollowing && this.#isOutdated) return PAUSE_FACTOR * tookMs;
    if (!this.#isFullyTracked) return pace.intervalMs("poll");
    return this.#verifications === 0 ? verifyEveryMs / FIRST_VERIFY_SOONER : verifyEveryMs;
  }

  /**
   * Records that changes may have been missed, which makes a recovery scan due.
   *
   * @param when `now`: the scan under way starts again, unless it is already a restart. `again`: a recovery scan under
   * way may end, and another follows it.
   */
  #noteStale(why: string, when: "now" | "again"): void {
    this.#follower.continuity.interrupt();
    this.#enter({ kind: "outdated", isUrgent: this.#isUrgent || when === "now" });
    this.#staleAt = this.#setup.clock.now();
    this.#poller.reset();
    this.#staleWhy = why;
    this.column.markStale(`rescanning: ${why}`);
    this.#wake();
  }

  /** After a proof all stored keys are current, also those of a node that was unreachable meanwhile. */
  #confirm(): void {
    const { provedAt } = this.#follower;
    const { asOf } = this.column;
    if (!this.#isFullyTracked || provedAt === null) return;
    if (asOf === null || provedAt > asOf) this.column.confirm(provedAt);
    this.#resolveWaiting(provedAt);
  }

  #resolveWaiting(readAt: number): void {
    while ((this.#waiting[0]?.since ?? Number.POSITIVE_INFINITY) <= readAt) this.#waiting.shift()?.resolve();
  }

  #pause(delayMs: number): Promise<void> {
    if (this.#isStopped) return Promise.resolve();
    return new Promise((resolve) => {
      const cancel = this.#setup.clock.schedule(delayMs, () => this.#wake());
      this.#wake = () => {
        cancel();
        this.#wake = () => undefined;
        resolve();
      };
    });
  }
}
