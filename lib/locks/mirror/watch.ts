import type { Scan } from "@/lib/api/contract";
import { type ColumnSetup, NodeColumn } from "./column";
import { Elsewhere, type ElsewhereSetup } from "./elsewhere";
import { Follower } from "./follower";
import { type Budget, type PassEnd, Scanner } from "./scanner";

/** First scan: without pauses while the node answers as quickly as an idle one, else two thirds of its time. */
const READING: Budget = { restFactor: 0.5, ignoresIdle: true };
/** Scan for missed changes: 5 % of the node's time. */
const VERIFYING: Budget = { restFactor: 19, ignoresIdle: false };
/** The first such scan comes so many times sooner. */
const FIRST_VERIFY_SOONER = 6;
/** Polling interval while a page is open or requests come, and otherwise, milliseconds. */
const POLL_WATCHED_MS = 500;
const POLL_IDLE_MS = 5000;
/** A scan is followed by a pause of at least so many times its duration. */
const PAUSE_FACTOR = 4;
/** After a failed scan, milliseconds. */
const RETRY_MS = 250;
/** The first scan waits so long for the tracking connection, which would make it start again, milliseconds. */
const FEED_WITHIN_MS = 200;

export interface WatchSetup extends ColumnSetup, ElsewhereSetup {
  /** Other programs use the servers, too. */
  readonly isShared: boolean;
  /** Between two scans for missed changes, milliseconds. */
  readonly verifyEveryMs: number;
  /** A page is open, or requests come: poll often. */
  isActive(): boolean;
}

/** Keeps the keys of one node current, by tracking or by polling. A node that hangs delays no other. */
export class NodeWatch {
  readonly column: NodeColumn;
  readonly #setup: WatchSetup;
  readonly #scanner: Scanner;
  readonly #follower: Follower;
  readonly #elsewhere: Elsewhere;
  /** `now`: the scan under way must start again; `again`: another one must follow it. */
  #stale: "no" | "again" | "now" = "now";
  #staleWhy = "";
  /** The scan before this one was abandoned. */
  #wasVoid = false;
  /** A complete scan that began after tracking was enabled has ended. */
  #isRead = false;
  #verifications = 0;
  #wake: () => void = () => undefined;
  #waiting: (() => void)[] = [];
  #isStopped = false;

  constructor(setup: WatchSetup) {
    const { clock, patterns, listener } = setup;
    this.#setup = setup;
    this.column = new NodeColumn(setup);
    this.#elsewhere = new Elsewhere(setup);
    this.#scanner = new Scanner(this.column, clock, patterns.all);
    this.#follower = new Follower({
      ...setup,
      column: this.column,
      onStale: (why, when) => this.#noteStale(why, when),
      onChange: () => {
        listener.scanChanged();
        this.wake();
        // Do not wait for the next beat.
        if (this.isFollowing) void this.#prove();
      },
    });
  }

  /** How far the node has been read, and whether it is tracked or polled. */
  get scan(): Scan["nodes"][number] {
    const { reason } = this.#follower;
    const { asOf, scan } = this.column;
    return {
      node: this.column.master.id,
      ...(scan.state === "complete" ? this.#elsewhere.scan : scan),
      mode: reason === null ? "tracking" : "polling",
      modeReason: reason,
      keys: this.column.keys,
      progress: this.#isRead ? null : this.#scanner.progress,
      keysPerSecond: this.#scanner.keysPerSecond,
      ageMs: asOf === null ? null : Math.max(0, Math.round(this.#setup.clock.now() - asOf)),
    };
  }

  get isFollowing(): boolean {
    return this.#follower.isFollowing;
  }

  /** Whether stored keys are current but for changes under way. Otherwise they are as old as the last scan. */
  get isCurrent(): boolean {
    return this.isFollowing && this.#isRead;
  }

  /** Every change before this time has been read, monotonic milliseconds. */
  get changesReadUntil(): number {
    return this.#follower.provedAt ?? Number.NEGATIVE_INFINITY;
  }

  /** Keys that changed on the node and are not read yet. */
  get unread(): number {
    return this.column.isSilent ? 0 : this.#follower.unread;
  }

  /** Whether a key changed and is not read yet. */
  isReading(resource: string): boolean {
    return !this.column.isSilent && this.#follower.isReading(resource);
  }

  /** Reads and follows until `stop`. */
  async run(): Promise<void> {
    this.#follower.open();
    if (!this.isFollowing) await this.#pause(FEED_WITHIN_MS);
    while (!this.#isStopped) {
      const startedAt = this.#setup.clock.now();
      const end = await this.#pass();
      this.#wasVoid = end === "void" && this.#stale === "now";
      if (end === "void") continue;
      for (const resolve of this.#waiting.splice(0)) resolve();
      await this.#pause(this.#delayAfter(end, this.#setup.clock.now() - startedAt));
    }
  }

  stop(): void {
    this.#isStopped = true;
    this.#follower.stop();
    this.#wake();
  }

  /** Reads now instead of after the pause. */
  wake(): void {
    this.#wake();
  }

  /** Checks the tracking connection while nothing changes. */
  async beat(): Promise<void> {
    await this.#follower.beat();
    this.#confirm();
  }

  async #prove(): Promise<void> {
    await this.#follower.prove();
    this.#confirm();
  }

  /** Reads every key that changed before the call. @returns false when the node is not tracked or too slow */
  async catchUp(): Promise<boolean> {
    const calledAt = this.#setup.clock.now();
    // The proof under way may have begun before the call; the next one cannot.
    for (let proofs = 0; proofs < 2 && this.isFollowing; proofs += 1) {
      if (!(await this.#follower.prove())) return false;
      if (this.changesReadUntil >= calledAt) return true;
    }
    return false;
  }

  /** Resolves when every key is known as it was at the time of the call; on a polled node up to `maxAgeMs` before. */
  async freshen(maxAgeMs: number): Promise<void> {
    const calledAt = this.#setup.clock.now();
    if (this.#isRead && (await this.catchUp())) {
      this.#confirm();
      return;
    }
    const { asOf } = this.column;
    if (asOf !== null && calledAt - asOf <= maxAgeMs) return;
    const read = this.nextReading();
    if (!this.isFollowing) this.wake();
    await read;
  }

  /** Resolves at the end of the next complete scan. */
  nextReading(): Promise<void> {
    return new Promise((resolve) => this.#waiting.push(resolve));
  }

  async #pass(): Promise<PassEnd> {
    const isVerification = this.isFollowing && this.#stale === "no";
    this.#stale = "no";
    this.#follower.forgetMissedChanges();
    const checking = this.#elsewhere.look();
    const isVoid = () => this.#isStopped || this.#stale === "now" || (isVerification && !this.isFollowing);
    const end = await this.#scanner.pass(isVerification ? VERIFYING : READING, isVoid, (others) => {
      if (isVerification) this.#follower.noteMissedChanges(others);
    });
    if (end === "failed" && !this.#isRead) this.#stale = "now";
    if (end !== "ended") return end;
    await checking;
    this.#setup.listener.scanChanged();
    if (this.#stale !== "no") this.column.markStale(this.#staleWhy);
    if (isVerification) {
      this.#verifications += 1;
      await this.#follower.checkMissedChanges();
    } else if (this.isFollowing && this.#stale === "no") this.#isRead = true;
    return end;
  }

  #delayAfter(end: PassEnd, tookMs: number): number {
    if (this.isFollowing) {
      if (this.#stale === "again") return PAUSE_FACTOR * tookMs;
      if (this.#stale === "now") return this.column.isSilent ? RETRY_MS : 0;
      const { verifyEveryMs } = this.#setup;
      return this.#verifications === 0 ? verifyEveryMs / FIRST_VERIFY_SOONER : verifyEveryMs;
    }
    const pollMs = this.#setup.isActive() ? POLL_WATCHED_MS : POLL_IDLE_MS;
    return end === "ended" ? Math.max(pollMs, PAUSE_FACTOR * tookMs) : pollMs;
  }

  #noteStale(why: string, when: "now" | "again"): void {
    // With FLUSHDB on another database every second, no scan would ever end.
    if (this.#stale !== "now") this.#stale = this.#wasVoid ? "again" : when;
    if (when === "now") this.#scanner.restart();
    this.#isRead = false;
    this.#staleWhy = `reading everything again: ${why}`;
    this.column.markStale(this.#staleWhy);
    this.#setup.listener.scanChanged();
    this.#wake();
  }

  /** After a proof all stored keys are current, also those of a node that was unreachable meanwhile. */
  #confirm(): void {
    const { provedAt } = this.#follower;
    const { asOf } = this.column;
    if (!this.isFollowing || !this.#isRead || this.#stale !== "no" || provedAt === null) return;
    if (asOf === null || provedAt > asOf) this.column.confirm(provedAt);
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
