import { keyFromBytes } from "@/lib/engine/core";
import {
  type ClientFactory,
  type Connection,
  type DrainAnswer,
  drain,
  faultOf,
  IS_SENTINEL,
  keyArgument,
  type MasterNodeOptions,
  type MasterStatus,
  queueKey,
  type Reply,
  runScript,
  type Script,
  type ScriptInput,
  type Send,
  UNEXPECTED,
  undrain,
  VotingNode,
  whileAnswering,
  withinLimit,
} from "@/lib/engine/redis/node-api";
import type { ReleaseRecipe } from "@/lib/masters/layouts";
import { batchKeys, sendTogether } from "./batching";
import { changeKey, findSender } from "./change-key";
import { ClientAccess } from "./client-access";
import { ClusterIds } from "./cluster/cluster-ids";
import type { Member } from "./cluster/member";
import { RedisCluster } from "./cluster/redis-cluster";
import { limitToSlot } from "./cluster/release";
import { REDIRECTION } from "./cluster/router";
import { ShardFeed } from "./cluster/shard-feed";
import { FailoverWatch } from "./failover-watch";
import { finishRelease } from "./finish-release";
import { FormerMaster } from "./former-master";
import { type GuardedReply, KeyGuard } from "./key-guard";
import { type KeyScanner, ServerKeyScanner } from "./key-scanner";
import { COMPARE_AND_SWAP, READ_EXPIRY, RELEASE_BY_RECIPE } from "./lua/scripts.generated";
import type {
  ChangeAnswer,
  ChangeFeed,
  ChangeListener,
  IdleTime,
  Master,
  ReadAnswer,
  ReadOptions,
  ScanAnswer,
  ScanStep,
  ShardGap,
  WaiterAnswer,
} from "./master";
import { OwnConnections } from "./own-connections";
import { ReadServer } from "./read-server";
import { FieldReader } from "./reading/field-reader";
import { IdleTimes } from "./reading/idle-times";
import { KeyLosses } from "./reading/key-losses";
import { KeySizes } from "./reading/key-sizes";
import { NoTouch } from "./reading/no-touch";
import { KeyReader, readKeyspace, readSwaps } from "./reading/reader";
import { ReportOrder } from "./reading/report-order";
import { Tracking } from "./reading/tracking";
import { readValue, type ValueAnswer } from "./reading/value-reader";
import { type Audience, readWaiters } from "./reading/waiter-reader";
import { NodeReplication } from "./replication/node-replication";
import { ServerLog } from "./replication/server-log";
import { type RisingCounter, RisingCounters, sumRising } from "./rising-counters";
import { recipeInput } from "./scripts";
import { checkMonitorBuffer } from "./trace/monitor-buffer";
import { type TraceAnswer, type TraceRequest, trace } from "./trace/trace";
import { findTraceObstacle, type ServerAccess, type TracedServer, toTracedServer } from "./trace/traced-server";

/** Reading a value takes several round trips, and may transfer megabytes. */
const VALUE_LIMIT_MS = 3000;
/** The reply of PTTL for a key that does not exist. */
const NO_KEY = -2;
const ACROSS_SLOTS = "the keys of this lock are in different hash slots, so they cannot be compared atomically";
const SLOT_MOVING = "the key's hash slot is moving to another server; try again afterward";

/** One server that can have a key: the node's own, or a shard. */
interface KeyServer {
  readonly server: ReadServer;
  readonly keyGuard: KeyGuard;
}

function readChange(reply: GuardedReply): {
  answer: ChangeAnswer;
  failed: readonly unknown[];
} {
  if (reply.kind === "touched") return { answer: { kind: "changed" }, failed: [] };
  if (reply.kind === "timeout") return { answer: reply, failed: [] };
  if (reply.kind === "lost")
    return { answer: { kind: "unreachable", reason: reply.reason, isReplyLost: true }, failed: [] };
  if (reply.kind === "error" && REDIRECTION.test(reply.reason))
    return { answer: { kind: "error", reason: SLOT_MOVING }, failed: [] };
  if (reply.kind !== "answer") return { answer: faultOf(reply), failed: [] };
  const [code, ...failed] = [reply.value].flat();
  const kind = (["done", "changed", "gone"] as const)[Number(code)];
  return { answer: kind === undefined ? UNEXPECTED : { kind }, failed };
}

/** One Redis or Valkey master, or one whole Redis Cluster, with everything that a console reads and changes on it. */
export class MasterNode extends VotingNode implements Master {
  readonly clients: ClientAccess = new ClientAccess(() => this.#route(this.reads), this.subscriber);
  readonly cliArguments: readonly string[];
  readonly replication: NodeReplication;
  readonly #createClient: ClientFactory;
  readonly #own: OwnConnections;
  readonly #counters: RisingCounters;
  readonly #order: ReportOrder;
  readonly #sizes: KeySizes;
  readonly #keys: KeyReader;
  readonly #fields = new FieldReader();
  readonly #noTouch: NoTouch;
  readonly #idleTimes = new IdleTimes();
  readonly #losses: KeyLosses;
  readonly #failover: FailoverWatch;
  readonly #server: ReadServer;
  readonly #keyGuard: KeyGuard;
  readonly #listeners = new Set<() => void>();
  /** One callback per open change feed. It reopens the feed on the shards once the node turns out to be a cluster. */
  readonly #feeds = new Set<() => void>();
  /** For each script of an operator's actions, the epoch of the connection on which its source was last sent. */
  readonly #sourceSentIn = new Map<Script, number>();
  #cluster: RedisCluster | null = null;
  #formerMaster: FormerMaster | null = null;
  /** The latest warning of any change feed that the server does not limit its output buffer; null if there is none. */
  #bufferWarning: string | null = null;
  #isClosed = false;

  constructor(
    given: MasterNodeOptions & {
      readonly clusterIds?: ClusterIds;
      readonly cliArguments?: readonly string[];
      readonly declaredHashes?: readonly string[];
    },
  ) {
    const own = new OwnConnections();
    const options = { ...given, createClient: own.adopt(given.createClient) };
    const { clusterIds = new ClusterIds() } = options;
    const failover = new FailoverWatch(options.createClient);
    let cluster: RedisCluster | null = null;
    // Subscriptions must outlive the configured member of a cluster.
    const createClient: ClientFactory = (safe) => (cluster?.members.reachable[0] ?? failover).createClient(safe);
    const losses = new KeyLosses();
    const counters = new RisingCounters(own.errors);
    const order = new ReportOrder(counters);
    const findAddress = (): string => given.sentinels?.address ?? given.address;
    const log = new ServerLog(order, findAddress);
    const server = new ReadServer(log);
    super({ ...options, createClient, infoWatch: server }, losses);
    const { locks, reads, limits, health } = this;
    server.attach({ locks, reads, limits, isBehindProxy: () => health.isBehindProxy });
    this.#server = server;
    this.replication = new NodeReplication({
      log,
      reads,
      createClient: given.createClient,
      sentinels: given.sentinels,
      findAddress,
      findMembers: () => this.#cluster?.members,
    });
    this.#order = order;
    this.#counters = counters;
    this.cliArguments = options.cliArguments ?? [];
    this.#own = own;
    this.#failover = failover;
    this.#keyGuard = new KeyGuard(failover.createClient);
    this.#losses = losses;
    this.#createClient = createClient;
    this.#noTouch = new NoTouch(this.reads, () => this.health.status().version);
    this.#sizes = new KeySizes(options.declaredHashes);
    this.#keys = new KeyReader(this.reads, this.limits, this.#noTouch, this.#sizes);
    this.#losses.readWith(
      (resources) => this.#keys.read(resources),
      () => this.health.status().marker,
    );
    if (options.sentinels === undefined) failover.start(() => this.status());
    else
      options.sentinels.onFailover = (place) => {
        void this.#formerMaster?.close();
        if (!this.#isClosed) this.#formerMaster = new FormerMaster(options.createClient, place);
      };
    clusterIds.register(this.id);
    this.health.onChange(() => {
      if (cluster === null && !this.#isClosed && this.health.status().isCluster && this.#isConnected)
        cluster = this.#joinCluster(options, clusterIds);
      this.#notify();
    });
  }

  get #isConnected(): boolean {
    return this.locks.isOpen || this.reads.isOpen;
  }

  #joinCluster({ createClient, guard }: MasterNodeOptions, clusterIds: ClusterIds): RedisCluster {
    this.#own.errors = clusterIds.ownErrors;
    const cluster = new RedisCluster({
      id: this.id,
      createClient,
      sendToSeed: (...words) => (this.locks.isOpen ? this.locks : this.reads).send(...words),
      limits: this.limits,
      sizes: this.#sizes,
      clusterIds,
      guard,
      onChange: () => this.#notify(),
    });
    this.#cluster = cluster;
    this.verbs.cluster = cluster.votes;
    this.sendToCluster = cluster.send;
    for (const reopen of this.#feeds) reopen();
    return cluster;
  }

  /**
   * Returns where to send commands: the given connection, or the cluster's router. A cluster always counts as usable
   * here. It reports an outage per command, because that depends on the key.
   */
  #route(own: Connection): Pick<Connection, "send" | "isUsable" | "isDown"> {
    return this.#cluster === null ? own : { send: this.#cluster.send, isUsable: true, isDown: false };
  }

  #notify(): void {
    for (const listener of [...this.#listeners]) listener();
  }

  override onChange(listener: () => void): () => void {
    const entry = (): void => listener();
    this.#listeners.add(entry);
    return () => this.#listeners.delete(entry);
  }

  override estimateTime(resource?: string): number | null {
    if (this.#cluster !== null && resource !== undefined)
      return this.#cluster.findShard(resource)?.estimateTime() ?? null;
    return this.#cluster?.members.readable[0]?.estimateTime() ?? super.estimateTime();
  }

  override status(): MasterStatus {
    const status = this.#cluster?.status(super.status()) ?? this.#readServerStatus();
    if (this.#bufferWarning === null) return status;
    return { ...status, notes: [`Warning: ${this.#bufferWarning}`, ...(status.notes ?? [])] };
  }

  #readServerStatus(): MasterStatus {
    const { possibleFlushes } = this.#losses;
    const status = super.status();
    // Most consoles watch no fair locks, so a permission that only those need raises no issue.
    const { missingForFair } = this.health;
    const faults = status.faults.filter((fault) => fault !== missingForFair);
    const notes = missingForFair === null ? status.notes : [...(status.notes ?? []), missingForFair];
    return Object.assign(status, { faults, notes, possibleFlushes, formerMaster: this.#formerMaster?.status });
  }

  listRising(): readonly RisingCounter[] {
    return sumRising(this.#listCounters().flatMap((counters) => counters.list()));
  }

  listLastingErrors(): readonly string[] {
    return RisingCounters.listLasting(this.#listCounters());
  }

  needsSecondReading(names?: readonly string[]): boolean {
    return this.#listCounters().some((counters) => counters.needsSecondReading(names));
  }

  #listCounters(): readonly RisingCounters[] {
    if (this.#cluster !== null) return this.#cluster.members.reachable.map(({ counters }) => counters);
    return this.reads.isDown ? [] : [this.#counters];
  }

  /** Resolves when the present attempt to connect has succeeded or failed. */
  async whenTried(): Promise<void> {
    await Promise.all([this.locks.whenTried(), this.reads.whenTried()]);
    await this.#cluster?.members.ready;
  }

  override async probe(): Promise<MasterStatus> {
    await super.probe();
    await this.#cluster?.probe();
    return this.status();
  }

  override setProbeInterval(intervalMs: number | null): void {
    super.setProbeInterval(intervalMs);
    this.replication.setInterval(intervalMs);
  }

  override async close(): Promise<void> {
    this.#isClosed = true;
    this.#failover.close();
    this.clients.close();
    await Promise.all([super.close(), this.#keyGuard.close(), this.replication.close()]);
    await this.#formerMaster?.close();
    await this.#cluster?.close();
  }

  async read(resources: readonly string[], options?: ReadOptions): Promise<ReadAnswer> {
    return this.#readKeys(
      () => this.#keys.read(resources, options),
      ({ reader }) => reader.read(resources, options),
    );
  }

  readAvailable(resources: readonly string[], options?: ReadOptions): Promise<ReadAnswer> {
    return this.#readKeys(
      () => this.#keys.read(resources, options),
      ({ reader }) => reader.readAvailable(resources, options),
    );
  }

  readGuessed(resources: readonly string[]): Promise<ReadAnswer> {
    return this.#readKeys(
      () => this.#keys.readGuessed(resources),
      ({ reader }) => reader.readAvailable(resources),
    );
  }

  readIdle(resources: readonly string[]): Promise<readonly (IdleTime | null)[] | null> {
    const isCluster = this.#cluster !== null;
    const { send } = this.#route(this.reads);
    const doReadsTouch = isCluster || !this.#noTouch.isOn;
    return this.#idleTimes.read(resources, { send, limitMs: this.limits.readMs, isCluster, doReadsTouch });
  }

  async areGone(resources: readonly string[]): Promise<boolean> {
    return this.#cluster === null && this.#keys.areGone(resources);
  }

  listGaps(): readonly ShardGap[] | null {
    if (this.#cluster === null) return null;
    // Reads wait until the members are ready, so they leave nothing out before that.
    return this.#cluster.members.isReady ? this.#cluster.members.listGaps() : [];
  }

  async scan(step: ScanStep): Promise<ScanAnswer> {
    return this.#readKeys(
      () => this.#keys.scan(step),
      ({ reader }) => reader.scan(step),
    );
  }

  async #readKeys<Answer extends ReadAnswer | ScanAnswer>(
    fromServer: () => Promise<Answer>,
    fromCluster: (cluster: RedisCluster) => Promise<Answer>,
  ): Promise<Answer> {
    if (this.#cluster === null) {
      const answer = await fromServer();
      if (answer.kind === "error" && this.health.status().role === "sentinel")
        return { ...answer, reason: IS_SENTINEL };
      // Cluster mode may have been detected in the meantime.
      if (this.#cluster === null) return this.#idleTimes.noteRead(this.#losses.noteKeys(answer));
    }
    return this.#idleTimes.noteRead(await fromCluster(this.#cluster));
  }

  follow(prefixes: readonly string[], listener: ChangeListener): ChangeFeed {
    const losses = this.#losses;
    const watched: ChangeListener = {
      armed: () => listener.armed(),
      dropped: (keys) => listener.dropped?.(keys),
      bufferChecked: (warning) => {
        this.#bufferWarning = warning;
        listener.bufferChecked?.(warning);
      },
      changed(resources) {
        if (resources === null) losses.noteFlush();
        else losses.noteChanges(resources);
        listener.changed(resources);
      },
      lost: (reason, isRefused) => {
        if (isRefused) this.#feeds.delete(reopen);
        listener.lost(reason, isRefused);
      },
    };
    const open = (): ChangeFeed =>
      this.#cluster === null
        ? new Tracking({
            createClient: this.#createClient,
            limits: this.limits,
            server: this.#server,
            prefixes,
            listener: watched,
          })
        : new ShardFeed(this.#cluster.members, prefixes, {
            ...watched,
            changed: (resources) => listener.changed(resources),
          });
    let feed = open();
    const reopen = (): void => {
      void feed.close();
      listener.lost("connecting to the shards", false);
      feed = open();
    };
    this.#feeds.add(reopen);
    return {
      fence: (isAfterReading) => feed.fence(isAfterReading && this.#order.isKnown),
      close: () => {
        this.#feeds.delete(reopen);
        return feed.close();
      },
    };
  }

  swaps(): Promise<number | null> {
    if (this.#cluster !== null) return Promise.resolve(null);
    return readSwaps(this.reads, this.limits.readMs);
  }

  async keyspace(): Promise<ReadonlyMap<number, number> | null> {
    if (this.#cluster === null) return readKeyspace(this.reads, this.limits.readMs);
    const shards = await Promise.all(
      this.#cluster.members.readable.map(({ reads }) => readKeyspace(reads, this.limits.readMs)),
    );
    if (shards.length === 0 || shards.includes(null)) return null;
    const keys = shards.reduce((sum, shard) => sum + (shard?.get(0) ?? 0), 0);
    return new Map(keys === 0 ? [] : [[0, keys]]);
  }

  async releaseLock(
    recipe: ReleaseRecipe,
    isUntouched?: (isGuarded: boolean) => Promise<boolean>,
  ): Promise<ChangeAnswer> {
    const isCluster = this.#cluster !== null;
    const scripted = isCluster ? limitToSlot(recipe) : recipe;
    if (scripted === null) return { kind: "error", reason: ACROSS_SLOTS };
    const resource = keyFromBytes(Buffer.from(recipe.key, "latin1"));
    // Most locks have no fair queue. Asking right behind the release saves them the round trip of a hand-over.
    let queueTtl: Promise<Reply> | undefined;
    const { answer, failed } = await this.#change(
      resource,
      RELEASE_BY_RECIPE,
      recipeInput(scripted),
      isUntouched,
      (connection) => {
        if (!isCluster) queueTtl = connection.send("PTTL", queueKey(resource));
      },
    );
    if (answer.kind !== "done") return answer;
    const done = scripted.steps.filter((_, index) => !failed.includes(index + 1));
    const send = this.#cluster?.send ?? this.#sendToReadServer;
    const [wakeFailure] = await Promise.all([
      finishRelease(
        { missed: recipe.steps.filter((step) => !done.includes(step)), sharded: isCluster ? recipe.steps : [] },
        { send, count: (audience) => this.waiters(audience) },
        this.limits.actionMs,
      ),
      this.#grantIfQueued(resource, queueTtl),
    ]);
    return wakeFailure === null ? answer : { ...answer, wakeFailure };
  }

  /** @param queueTtl the reply to a PTTL of the lock's queue, which the server ran after the release */
  async #grantIfQueued(resource: string, queueTtl: Promise<Reply> | undefined): Promise<void> {
    const reply = queueTtl && (await whileAnswering(this.locks, queueTtl, this.limits.actionMs));
    if (reply?.kind !== "answer" || reply.value !== NO_KEY) await this.grantNextWaiter(resource);
  }

  async grantNextWaiter(resource: string): Promise<void> {
    // A cluster has no fair locks.
    if (this.#cluster !== null) return;
    await whileAnswering(this.locks, this.scripts.grantNextWaiter(resource), this.limits.actionMs);
  }

  async compareAndSwap(
    resource: string,
    seen: Buffer,
    replacement: Buffer,
    expiresAt?: readonly number[],
    isUntouched?: (isGuarded: boolean) => Promise<boolean>,
  ): Promise<ChangeAnswer> {
    const args = [seen, replacement, ...(expiresAt === undefined ? [] : [expiresAt.join()])];
    return (await this.#change(resource, COMPARE_AND_SWAP, { keys: [keyArgument(resource)], args }, isUntouched))
      .answer;
  }

  async writeIfAbsent(resource: string, value: Buffer, ttlMs: number | null): Promise<ChangeAnswer> {
    const send = this.#cluster?.send ?? this.#sendToReadServer;
    const request = send("SET", keyArgument(resource), value, "NX", ...(ttlMs === null ? [] : ["PX", ttlMs]));
    const reply = await withinLimit(request, this.limits.actionMs);
    return reply.kind === "answer" ? { kind: reply.value === null ? "changed" : "done" } : readChange(reply).answer;
  }

  canGuard(resource: string): boolean {
    const found = this.#cluster?.findShard(resource) ?? { server: this.#server, keyGuard: this.#keyGuard };
    return found.server.hasRunId && !found.keyGuard.isRefused;
  }

  async readExpiry(resource: string): Promise<number | null> {
    const shared = this.#cluster === null ? await this.#readExpiriesTogether([resource]) : null;
    // One forbidden key fails the whole script, and a sharding proxy runs it on the shard of its first key.
    const needsOwn = shared === null || (shared.size > 1 && shared.get(resource) === NO_KEY);
    const time = (needsOwn ? await this.#readExpiries([resource]) : shared).get(resource);
    return time === undefined || time === NO_KEY ? null : time;
  }

  readonly #readExpiriesTogether = batchKeys((resources) => this.#readExpiries(resources));

  /** @param resources of one server @returns `NO_KEY` for each after an error, and nothing without a reply */
  async #readExpiries(resources: readonly string[]): Promise<ReadonlyMap<string, number>> {
    const found = await this.#findServer(resources[0] ?? "");
    if (typeof found === "string") return new Map();
    const serverId = await found.server.identify();
    const connection = findSender(found.server.listRoutes(), serverId);
    if (connection === undefined) return new Map();
    const send = this.#cluster?.followRedirections(connection.send) ?? connection.send;
    const request = this.#runActionScript(send, READ_EXPIRY, { keys: resources.map(keyArgument), args: [] });
    const reply = await whileAnswering(connection, request, this.limits.actionMs);
    if (reply.kind !== "answer" && reply.kind !== "error") return new Map();
    const times = reply.kind === "answer" && Array.isArray(reply.value) ? reply.value : [];
    return new Map(resources.map((resource, index) => [resource, Number(times[index] ?? NO_KEY)]));
  }

  /**
   * Changes the lock of any client by a script that returns 0 done, 1 changed or 2 gone, and then the numbers of its
   * failed steps.
   *
   * @param afterSend called right after each time that the script is sent without the guard
   */
  async #change(
    resource: string,
    script: Script,
    input: ScriptInput,
    isUntouched: ((isGuarded: boolean) => Promise<boolean>) | undefined,
    afterSend?: (connection: Connection) => void,
  ): Promise<{ answer: ChangeAnswer; failed: readonly unknown[] }> {
    const found = await this.#findServer(resource);
    if (typeof found === "string") return readChange({ kind: "not_sent", reason: found });
    const { server, keyGuard } = found;
    const reply = await changeKey<Connection, GuardedReply>({
      server: await server.identify(),
      isUntouched,
      listRoutes: () => server.listRoutes(),
      sendGuarded: (isAccepted, isUntouched) => keyGuard.run({ script, input, isAccepted, isUntouched }, this.limits),
      send: (connection) => {
        const sendHere: Send = (...words) => {
          const sent = connection.send(...words);
          afterSend?.(connection);
          return sent;
        };
        // A redirect leads to a server on which the key was not checked, which is safe only if the script identifies it.
        const send = (isUntouched === undefined && this.#cluster?.followRedirections(sendHere)) || sendHere;
        const run = (): Promise<Reply> => this.#runActionScript(send, script, input);
        // A key that only the watch identifies is changed at once after its check.
        const request = isUntouched === undefined ? sendTogether(connection, run) : run();
        return whileAnswering(connection, request, this.limits.actionMs);
      },
    });
    return readChange(reply.kind === "no_route" ? { kind: "not_sent", reason: server.describeMissingRoute() } : reply);
  }

  /** @returns why nothing can be sent, if the server is down */
  async #findServer(resource: string): Promise<KeyServer | string> {
    if (this.#cluster !== null) return this.#cluster.findServer(resource);
    return this.locks.isDown ? this.locks.reason : { server: this.#server, keyGuard: this.#keyGuard };
  }

  readonly #sendToReadServer: Send = async (...words) => {
    const serverId = await this.#server.identify();
    const connection = findSender(this.#server.listRoutes(), serverId);
    return connection?.send(...words) ?? { kind: "not_sent", reason: this.#server.describeMissingRoute() };
  };

  /**
   * Runs a script that a server has rarely seen before. The first call on a connection sends the source, since the hash
   * would most likely cost another round trip.
   */
  #runActionScript(send: Send, script: Script, input: ScriptInput): Promise<Reply> {
    const { epoch } = this.locks;
    if (this.#cluster !== null || this.#sourceSentIn.get(script) === epoch) return runScript(send, script, input);
    this.#sourceSentIn.set(script, epoch);
    return send("EVAL", script.source, input.keys.length, ...input.keys, ...input.args);
  }

  async readFields(key: string, fields: readonly string[]): Promise<readonly (Buffer | null)[] | null> {
    const { send, isUsable } = this.#route(this.reads);
    const values = isUsable ? await withinLimit(this.#fields.read(send, key, fields), this.limits.readMs) : null;
    return Array.isArray(values) ? values : null;
  }

  async readValue(resource: string): Promise<ValueAnswer> {
    const limitMs = Math.max(this.limits.readMs, VALUE_LIMIT_MS);
    if (this.#cluster !== null) return withinLimit(this.#cluster.readValue(resource), limitMs);
    if (!this.reads.isUsable) return { kind: "unreachable", reason: this.reads.reason };
    this.#noTouch.request();
    return withinLimit(readValue(this.reads.send, resource), limitMs);
  }

  waiters(source: Audience): Promise<WaiterAnswer> {
    return withinLimit(
      this.#cluster?.readWaiters(source) ??
        sendTogether(this.reads, () => readWaiters(this.reads, source, this.#sizes)),
      this.limits.readMs,
    );
  }

  async createKeyScanners(): Promise<readonly KeyScanner[]> {
    return (
      this.#cluster?.createKeyScanners() ?? [new ServerKeyScanner(this.#createClient, this.database, null, this.#sizes)]
    );
  }

  async trace(request: TraceRequest): Promise<TraceAnswer> {
    const owner = request.reading && (await this.#cluster?.locate(request.reading.resource));
    return trace(this, this.#listServers(owner ? [owner] : undefined), request);
  }

  async listTraceRisks(): Promise<readonly string[]> {
    const buffers = await Promise.all(
      this.#listServers().map(({ createClient }) => checkMonitorBuffer(this, createClient)),
    );
    return buffers.flatMap((buffer) => buffer?.risk ?? []);
  }

  async findTraceObstacle(signal: AbortSignal): Promise<string | null> {
    const reasons = await Promise.all(this.#listServers().map((access) => findTraceObstacle(this, access, signal)));
    return reasons.find((reason) => reason !== null) ?? null;
  }

  listTracedServers(): readonly TracedServer[] {
    return this.#listServers().map((access) => toTracedServer(this, access));
  }

  #listServers(shards: readonly Member[] | undefined = this.#cluster?.members.primaries): ServerAccess[] {
    const identify = (server: VotingNode): string => `${server.address} ${server.status().runId}`;
    const own = this.#own;
    if (shards === undefined)
      return [{ id: identify(this), createClient: this.#createClient, reads: this.reads, server: this.#server, own }];
    return shards.map((shard) => {
      const { createClient, reads, server } = shard;
      return { id: identify(shard), createClient, reads, server, own };
    });
  }

  drain(): Promise<DrainAnswer> {
    return drain(this.guarded).finally(() => this.health.review());
  }

  undrain(): Promise<DrainAnswer> {
    return undrain(this.guarded).finally(() => this.health.review());
  }
}
