import {
  type AutoGuard,
  type NodeId,
  type RequestOf,
  SendingNode,
  type VerbName,
  type Verbs,
  type VoteOf,
  type VoteSink,
} from "@/lib/engine/core";
import type { SharedSockets } from "./client-link";
import { type ClientFactory, Connection, type Send } from "./connection/connection";
import { NodeLimits } from "./connection/node-limits";
import { OnDemandConnection } from "./connection/on-demand";
import type { Sentinels } from "./connection/sentinels";
import { Subscriber } from "./connection/subscriber";
import { withinLimit } from "./connection/time-limit";
import { Clocks } from "./guard/clocks";
import { type Guard, noGuard } from "./guard/guard";
import { bootstrap } from "./guard/operator-changes";
import { ServerIds } from "./guard/server-ids";
import { Health, type InfoWatch } from "./health/health";
import { Losses } from "./health/losses";
import { Presences } from "./identity/presence";
import type { BootstrapAnswer, MasterStatus } from "./master";
import { clearInterval, performance, setInterval } from "./timers";
import { CleanUp, releaseResultOf, sendRelease } from "./voting/clean-up";
import { HandOverListener } from "./voting/hand-over-listener";
import { LockChecks } from "./voting/lock-checks";
import { LockVerbs } from "./voting/lock-verbs";
import { ScriptVerbs } from "./voting/script-verbs";

/** Default of `probeEveryMs`. */
const PROBE_EVERY_MS = 1000;

/** How long `close` waits to record that an idle client has closed. */
const WITHDRAW_TIMEOUT_MS = 250;

export interface MasterNodeOptions {
  readonly id: NodeId;
  readonly address: string;
  readonly database: number;
  readonly createClient: ClientFactory;
  readonly sockets?: SharedSockets | undefined;
  /** Set when `database` is not the one in which `sockets` connect. */
  readonly selectedDatabase?: number | undefined;
  /** Without the full guard, leaves to the first probe whatever the first lock does not need, including the reading connection. */
  readonly quickStart?: boolean;
  /** They know the address, which can change. */
  readonly sentinels?: Sentinels | undefined;
  /** Time limit of a vote, milliseconds; left out, it follows the node's round trips, see `NodeLimits`. */
  readonly nodeTimeoutMs?: number;
  /** Time between two probes, milliseconds; 0 = only when `probe` is called. Default 1000. */
  readonly probeEveryMs?: number;
  /** Shared by all masters that vote together, to find those that are the same server. */
  readonly serverIds?: ServerIds;
  /** Shared by all masters that vote together, to find clocks that disagree. */
  readonly clocks?: Clocks;
  /** Shared by all masters that vote together. Default off. */
  readonly guard?: Guard;
  /** Whether requests of one turn of the event loop are sent together, see `Batcher`. Default true. */
  readonly coalesce?: boolean;
  readonly infoWatch?: InfoWatch;
}

/**
 * One Redis or Valkey master through ioredis, as far as locks need it.
 *
 * Two connections: one for votes and all other changes of locks, whose order matters; the other for reading (keys, scans, probes), so that a slow
 * reply never delays a vote.
 */
export class VotingNode extends SendingNode {
  readonly id: NodeId;
  readonly database: number;
  readonly limits: NodeLimits;
  readonly handOver: HandOverListener;
  readonly autoGuard: AutoGuard | undefined;
  readonly subscriber: Subscriber;
  readonly presences: Presences;
  /** For nodes with shared sockets, whose other connections are suspended while idle. */
  protected readonly aside: OnDemandConnection | undefined;
  protected readonly health: Health;
  protected readonly locks: Connection;
  protected readonly reads: Connection;
  protected readonly verbs: LockVerbs;
  protected readonly scripts: ScriptVerbs;
  /** Of the server that receives the votes. Probes reach another one if the address moved before their connection opened. */
  protected votingRunId: string | null = null;
  /** Reaches every shard, where the node stands for a whole Redis Cluster. */
  protected sendToCluster: Send | null = null;
  readonly #cleanUp: CleanUp;
  readonly #probeEveryMs: number;
  #probing: NodeJS.Timeout | null = null;
  readonly #address: string;
  readonly #sentinels: Sentinels | undefined;
  readonly #hasLazyReads: boolean;
  #wasOpen = false;
  #isReadingOnVotes = false;
  readonly #firstOutcome = Promise.withResolvers<void>();
  /** As `firstContact`, but a handshake that is only slow does not resolve it. */
  readonly firstOutcome: Promise<void> = this.#firstOutcome.promise;
  readonly #firstContact = Promise.withResolvers<void>();
  /** Resolves when the first attempt to connect has succeeded or failed. Before that `status()` has no information. */
  readonly firstContact: Promise<void> = this.#firstContact.promise;

  constructor(options: MasterNodeOptions, losses: Losses = new Losses()) {
    super();
    const { id, address, database, createClient, sentinels, coalesce = true, probeEveryMs = PROBE_EVERY_MS } = options;
    const { serverIds = new ServerIds(), clocks = new Clocks(), guard = noGuard() } = options;
    const { sockets, selectedDatabase, quickStart = false, infoWatch } = options;
    this.#hasLazyReads = quickStart && !guard.isFull;
    this.id = id;
    this.#address = address;
    this.#sentinels = sentinels;
    this.database = database;
    const limits = new NodeLimits(options.nodeTimeoutMs);
    this.limits = limits;
    this.health = new Health({ id, serverIds, clocks, guard, limits, losses, sentinels, quickStart, infoWatch });
    sentinels?.start(() => this.health.review(), guard.mode === "auto" && !guard.isReadOnly);
    this.locks = new Connection({
      transport: sockets?.votes,
      database: selectedDatabase,
      createClient,
      silentAfterMs: () => limits.voteMs,
      onRoundTrip: (roundTripMs, now) => limits.measured(roundTripMs, now),
      onConnect: async (send, socket) => {
        this.#wasOpen = false;
        this.verbs.onConnect(send);
        const reply = await this.health.onConnect(send, socket);
        this.votingRunId = this.health.status().runId;
        return reply;
      },
      onChange: () => {
        this.#firstContact.resolve();
        if (this.locks.isOpen || this.locks.cause.code !== "silent") this.#firstOutcome.resolve();
        if (this.locks.isOpen) this.#cleanUp.repeatWaiting();
        if (this.locks.isOpen && !this.#wasOpen) this.#onOpen();
        this.health.review();
      },
      beforeSend: () => this.verbs.flush(),
    });
    this.reads = new Connection({
      transport: sockets?.reads,
      database: selectedDatabase,
      isLazy: this.#hasLazyReads,
      createClient,
      silentAfterMs: () => limits.readMs,
      onConnect: (send) => this.health.onReadsConnect(send),
      onChange: () => {
        this.health.review();
        if (this.reads.isOpen && this.#isReadingOnVotes) this.#watch(false);
        if (this.reads.isOpen && !this.reads.hasUnanswered) void this.health.probe();
      },
    });
    this.#cleanUp = new CleanUp(async (release) => releaseResultOf(await sendRelease(this.locks.send, release)));
    const setup = { connection: this.locks, limits, health: this.health, cleanUp: this.#cleanUp };
    this.scripts = new ScriptVerbs(setup);
    this.verbs = new LockVerbs(setup, this.scripts, coalesce);
    const { auto } = this.health.guard;
    this.autoGuard = auto && new LockChecks(setup, auto, this.verbs);
    this.subscriber = sockets?.subscriber ?? new Subscriber(createClient);
    this.handOver = new HandOverListener(this.subscriber, this.health.clock.time);
    const aside =
      sockets && new OnDemandConnection({ createClient, transport: sockets.reads, database: selectedDatabase });
    this.aside = aside;
    this.presences = new Presences({
      database,
      keyPrefix: this.locks.keyPrefix,
      subscriber: this.subscriber,
      send: (...words) =>
        this.sendToCluster?.(...words) ??
        (aside && !this.locks.isOpen && this.subscriber.isOpen ? aside : this.locks).send(...words),
      sendAside: (...words) => (this.sendToCluster ?? (aside ?? this.reads).send)(...words),
      server: () => this.subscriber.runId ?? this.votingRunId ?? this.address,
      runId: () => (this.subscriber.isOpen && !this.health.isBehindProxy ? this.subscriber.runId : null),
      isBehindProxy: () => this.health.isBehindProxy,
    });
    losses.onFlush = () => this.presences.restore();
    this.#watch(this.#hasLazyReads);
    this.#probeEveryMs = probeEveryMs;
    if (probeEveryMs > 0) this.#probeEvery(probeEveryMs);
  }

  /** Probes less often; or with null, at once and then as configured. */
  setProbeInterval(intervalMs: number | null): void {
    if (this.#probing === null) return;
    clearInterval(this.#probing);
    this.#probeEvery(Math.max(intervalMs ?? 0, this.#probeEveryMs));
    if (intervalMs === null) void this.health.probe(true);
  }

  #probeEvery(intervalMs: number): void {
    this.#probing = setInterval(() => void this.health.probe(true), intervalMs).unref();
  }

  get sentinelName(): string | null {
    return this.#sentinels?.name ?? null;
  }

  /** See `Master.address`. */
  get address(): string {
    return this.#sentinels?.address ?? this.#address;
  }

  /** Releases that this node has not confirmed yet. */
  get outstandingReleases(): number {
    return this.#cleanUp.size;
  }

  send<Name extends VerbName>(
    verb: Name,
    request: RequestOf<Name>,
    sink: VoteSink<VoteOf<Name>>,
    nodeIndex: number,
  ): void {
    const verbs: Verbs = this.verbs;
    // V8 is fast only where a lookup always has the same name.
    const send = verb === "acquire" ? verbs.acquire : verb === "release" ? verbs.release : verbs[verb];
    (send as Verbs[Name]).call(verbs, request, sink, nodeIndex);
  }

  status(): MasterStatus {
    return this.health.status();
  }

  /** The time on the server's clock, Unix milliseconds, from the most exact of its recent readings; null before the first. */
  estimateTime(): number | null {
    const { offset } = this.health.clock.time;
    return offset && performance.now() + offset.ms;
  }

  probe(): Promise<MasterStatus> {
    return this.health.probe();
  }

  onChange(listener: () => void): () => void {
    return this.health.onChange(listener);
  }

  async bootstrap(): Promise<BootstrapAnswer> {
    // The marker also records whether the node keeps its votes through a restart, so that has to be known first.
    await this.health.probe();
    const answer = await bootstrap(this.guarded);
    await this.health.probe();
    return answer;
  }

  #onOpen(): void {
    this.#wasOpen = true;
    const { isOpen, runId } = this.subscriber;
    // After a failover the subscription may have stayed with the old primary.
    if (isOpen && runId !== null && this.votingRunId !== null && runId !== this.votingRunId)
      this.subscriber.reconnect();
    this.presences.restore();
  }

  protected suspendReads(): void {
    this.reads.suspend();
    this.#watch(this.#hasLazyReads);
  }

  /** Until a lazy reading connection is open, that of the votes takes its place. */
  #watch(isReadingOnVotes: boolean): void {
    this.#isReadingOnVotes = isReadingOnVotes;
    this.health.watch(this.locks, isReadingOnVotes ? this.locks : this.reads);
  }

  /** For an operator's changes to the restart guard. */
  protected get guarded(): Parameters<typeof bootstrap>[0] {
    return { connection: this.locks, guard: this.health.guard, limits: this.limits };
  }

  /** Waits for replies still due, no longer than the time limit of a vote, then closes the connections. */
  async close(): Promise<void> {
    if (this.#probing !== null) clearInterval(this.#probing);
    this.#probing = null;
    this.verbs.flush();
    const withdrawn = this.presences.close();
    if (this.aside?.isBusy) await withinLimit(withdrawn, WITHDRAW_TIMEOUT_MS);
    // Replies come in order, so all others are here when that to PING is.
    if (this.locks.isUsable && this.locks.hasUnanswered) await withinLimit(this.locks.send("PING"), this.limits.voteMs);
    this.#cleanUp.stop();
    this.#firstContact.resolve();
    this.#firstOutcome.resolve();
    await Promise.all([
      this.#sentinels?.close(),
      this.locks.close(),
      this.reads.close(),
      this.aside?.close(),
      this.handOver.close(),
    ]);
  }
}
