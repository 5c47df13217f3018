import type { RequestOf, VerbName, VoteOf, VoteSink } from "@/lib/engine/core";
import { inBackground } from "./background";
import type { ClientLink } from "./client-link";
import { withinLimit } from "./connection/time-limit";
import type { BootstrapAnswer, MasterStatus } from "./master";
import { sendWhenResumed } from "./resume";
import { clearInterval, setInterval } from "./timers";
import { type MasterNodeOptions, VotingNode } from "./voting-node";

const TICK_MS = 1000;

/** Without the full guard, ticks for which a probe or handshake is recent enough for a vote. */
const FRESH_TICKS = 2;

/** Ticks without a request until the node stops reconnecting and following a fault, without the full guard or a held lock. */
const IDLE_TICKS = 25;

/** The same once the application has closed its client, also with the full guard. */
const CLOSED_TICKS = 2;

/** How long requests are held back for a node that is resuming, milliseconds. */
const RESUME_WITHIN_MS = 3000;

/**
 * A master as an application uses it. Without the full guard it is probed only while it is in use or in trouble. A request after a pause waits for a new
 * handshake, so that no vote relies on an old role, clock reading or run_id.
 */
export class ApplicationNode extends VotingNode {
  readonly #link: ClientLink;
  readonly #isGuarded: boolean;
  readonly #onResume = new Set<() => void>();
  readonly #stopFollowing: () => void;
  #replacements = 0;
  #timer: NodeJS.Timeout | null = null;
  #stopSwitches: (() => void) | null = null;
  #quietTicks = 0;
  /** Since the last probe or handshake. */
  #uncheckedTicks = 0;
  /** `status()` was asked for since the last probe. */
  #isWatched = false;
  /** The last status, while the connections are suspended or resuming. */
  #lastStatus: MasterStatus | null = null;
  #resuming: Promise<void> | null = null;
  /** The application's client ended while the server was down, so its holders still need their checks. */
  #hasClientGivenUp = false;
  #isClosed = false;

  constructor(options: MasterNodeOptions, link: ClientLink) {
    super({ ...options, sockets: link.sockets, probeEveryMs: 0, quickStart: true });
    this.#link = link;
    this.#isGuarded = this.health.guard.isFull;
    this.#stopFollowing = link.onReplace(() => this.#followClient());
    this.#startTimer();
  }

  /** To be called before each request. @returns what the request must wait for, if the node was idle or its client is reconnecting. Never rejects. */
  use(): Promise<void> | null {
    this.#quietTicks = 0;
    // A connection that is not open has its handshake ahead.
    const isStale = this.#uncheckedTicks >= FRESH_TICKS && this.locks.isOpen;
    if ((isStale || this.#link.isInDoubt) && this.#resuming === null && !this.#isClosed) this.#suspend();
    return this.#lastStatus === null ? null : this.#resume();
  }

  override send<Name extends VerbName>(
    verb: Name,
    request: RequestOf<Name>,
    sink: VoteSink<VoteOf<Name>>,
    nodeIndex: number,
  ): void {
    // A release is no vote, so it needs no recent check.
    const needsNoCheck = verb === "release" && this.#lastStatus === null && !this.#link.isInDoubt;
    const resuming = needsNoCheck ? null : this.use();
    if (resuming === null) super.send(verb, request, sink, nodeIndex);
    else sendWhenResumed(resuming, { request, sink, nodeIndex }, () => super.send(verb, request, sink, nodeIndex));
  }

  /** Resolves when `status()` is no longer that of replaced connections. */
  async whenResumed(): Promise<void> {
    await this.#resuming;
  }

  override status(): MasterStatus {
    return this.#lastStatus ?? super.status();
  }

  /** Asks for a probe, of an idle node only if its last status was a fault: a readiness check would otherwise never see it recover. */
  refreshFault(): void {
    this.#isWatched = true;
    if (this.#lastStatus?.isVoting === false && !this.#link.isClosed) void this.#resume();
  }

  override onChange(listener: () => void): () => void {
    this.#onResume.add(listener);
    const stop = super.onChange(() => this.#lastStatus === null && listener());
    return () => {
      this.#onResume.delete(listener);
      stop();
    };
  }

  override async bootstrap(): Promise<BootstrapAnswer> {
    await this.use();
    return super.bootstrap();
  }

  override close(): Promise<void> {
    this.#isClosed = true;
    this.#stopFollowing();
    this.#lastStatus = null;
    this.#stopTimer();
    return super.close();
  }

  /** Holds requests back until the new sockets are open, so that their replacement costs no vote and is reported as no fault. */
  #followClient(): void {
    this.#replacements += 1;
    if (this.#lastStatus !== null) return;
    this.#suspend();
    void this.#resume();
  }

  #tick(): void {
    this.#quietTicks += 1;
    if (this.#resuming !== null) return;
    const isServerDown = this.locks.isReconnecting || (!this.locks.isOpen && this.locks.cause.code === "not_listening");
    const isHolding = this.health.guard.auto?.isWatched === true;
    this.#hasClientGivenUp = this.#link.isClosed && isHolding && (this.#hasClientGivenUp || isServerDown);
    const isAbandoned = this.#quietTicks >= CLOSED_TICKS && this.#link.isClosed && !this.#hasClientGivenUp;
    if (isAbandoned) void this.presences.withdraw();
    if (isAbandoned && !this.aside?.isBusy && !this.#hasWork) this.#disconnect();
    else if (this.#lastStatus !== null) return;
    else if (this.#quietTicks >= IDLE_TICKS && !this.#staysConnected && !this.#hasWork) this.#suspend();
    else if (this.#isProbeDue()) void this.#probe();
  }

  /** The holder of a lock must hear of a restart. */
  get #staysConnected(): boolean {
    return this.#isGuarded || this.health.guard.auto?.isWatched === true;
  }

  /** Counts a tick. Steady use renews the reading as it expires, so that only a request after a pause waits for one. */
  #isProbeDue(): boolean {
    this.#uncheckedTicks += 1;
    if (this.#isGuarded || this.#hasWork || this.health.isTroubled) return true;
    return this.#uncheckedTicks >= FRESH_TICKS && (this.#quietTicks === 1 || this.#isWatched);
  }

  /** A vote may still be awaited, or a release has yet to reach the server. The latter is given up with the client. */
  get #hasWork(): boolean {
    return (this.locks.isOpen && this.locks.hasUnanswered) || (this.outstandingReleases > 0 && !this.#link.isClosed);
  }

  async #probe(): Promise<void> {
    this.#uncheckedTicks = 0;
    this.#isWatched = false;
    // A reading connection that opens starts a probe itself.
    if (!this.reads.resume()) await this.health.probe(true);
    if (this.#lastStatus !== null || !this.locks.isOpen) return;
    const isReplica = this.#isReplica;
    if (!isReplica && this.health.status().runId === this.votingRunId) return;
    // After a probe of another server, the handshake reads the role of the one that votes.
    this.#suspend();
    if (isReplica) this.#link.reconnect();
    await this.#resume();
  }

  /** After a failover the address leads to the new primary, while old sockets stay with the demoted one. Sentinels report that themselves. */
  get #isReplica(): boolean {
    return this.locks.isOpen && this.sentinelName === null && this.health.status().role === "replica";
  }

  #suspend(): void {
    this.#lastStatus ??= super.status();
    this.locks.suspend();
    this.suspendReads();
  }

  #disconnect(): void {
    this.#suspend();
    this.#stopTimer();
    this.#link.sockets?.votes.dropIfUnused();
    this.#link.sockets?.reads.dropIfUnused();
    void this.subscriber.closeIfUnused();
  }

  #resume(): Promise<void> {
    this.#startTimer();
    this.#resuming ??= withinLimit(
      inBackground(() => this.#reopen()),
      RESUME_WITHIN_MS,
    ).then(() => {
      const before = this.status();
      this.#lastStatus = null;
      this.#resuming = null;
      this.#uncheckedTicks = 0;
      const { condition, warnings } = this.status();
      if (this.#isClosed || (condition === before.condition && warnings?.length === before.warnings?.length)) return;
      for (const listener of [...this.#onResume]) listener();
    });
    return this.#resuming;
  }

  async #reopen(): Promise<void> {
    let replacements: number;
    do {
      await this.#link.verify();
      replacements = this.#replacements;
      await this.#open();
    } while (
      this.#resuming !== null &&
      !this.#isClosed &&
      (replacements !== this.#replacements || this.#link.isInDoubt)
    );
  }

  async #open(): Promise<void> {
    const isOldSocket = this.#link.sockets?.votes.isReady === true;
    if (this.#isGuarded) this.reads.resume();
    const isOpen = await this.locks.whenOpen();
    if (!isOldSocket || (isOpen && !this.#isReplica)) return;
    if (isOpen) this.#link.reconnect();
    await this.locks.whenOpen();
  }

  #startTimer(): void {
    if (this.#isClosed || this.#timer !== null) return;
    this.#timer = inBackground(() => setInterval(() => this.#tick(), TICK_MS).unref());
    if (this.autoGuard !== undefined) this.#stopSwitches = inBackground(() => this.#link.followSwitches());
  }

  #stopTimer(): void {
    if (this.#timer !== null) clearInterval(this.#timer);
    this.#timer = null;
    this.#stopSwitches?.();
    this.#stopSwitches = null;
  }
}
