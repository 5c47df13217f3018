import { quorumOf } from "@/lib/engine/core";
import {
  type ClientInfo,
  type ClientRecord,
  type ClientReply,
  type ClientRequest,
  clientChannel,
  fingerprintOf,
  INDEX_KEY,
  PROTOCOL_VERSION,
  parseRequest,
  ROLL_CALL_CHANNEL,
  recordKey,
  replyChannel,
  tokenPrefix,
} from "@/lib/engine/redis";
import { PausableClock } from "../engine/pausable-clock";
import type { Removal, SimulatedMaster } from "./simulated-master";

/** The engine's margin between the TTL of a lock and that of its client's record. */
const RECORD_MARGIN_MS = 300_000;
/** A process has run for this long when it appears in a story, so its end is no crash loop. */
const AGE_MS = 3_600_000;

/** The unidentified library works like redlock4j's fair lock: random tokens, and waiters in a sorted set beside the key. */
export type Library = "engine" | "unidentified";

/**
 * What a library does after a try without a quorum:
 * - cleans up, and tries again with the same token: node-redlock 4, redis-semaphore, redsync, redlock-py, Redisson
 * - new token, after a clean-up: pottery
 * - keeps its keys until the last retry, which they refuse: node-redlock 5 and its fork
 * - resets its keys' TTL in each retry, and counts them: aioredlock
 */
export const RETRY_STYLES = ["cleans up", "new token", "keeps its keys", "resets its keys"] as const;
export type RetryStyle = (typeof RETRY_STYLES)[number];
const CLEAN_UP_MS = 10;

/** Times are seconds. */
export interface LockOptions {
  /** Infinite for a key without a TTL. */
  readonly ttl: number;
  readonly renewEvery?: number;
  /** Without it, the worker never releases by itself. It may exceed the TTL. */
  readonly releaseAfter?: number;
  /** Waits for the lock again after each release. */
  readonly repeats?: boolean;
  readonly onRelease?: () => void;
  /** Sets the remaining TTL to this instead of deleting the key, as ShedLock does. */
  readonly releasesToTtl?: number;
  /** Renews with SET, whatever the key has, as RedLock.net does. */
  readonly rewrites?: boolean;
  /** A constant instead of a random token. */
  readonly value?: string;
  readonly intent?: "leader" | "expire";
  /** Reports progress at this interval, and stops after `until`. */
  readonly progress?: { readonly every: number; readonly until?: number };
  /** Without it, the holder cannot be asked. */
  readonly onReleaseRequest?: "release" | "ignore";
}

export interface WorkerOptions {
  readonly pid?: number;
  /** Its process starts now. */
  readonly isNew?: boolean;
  /** Its holds are no part of the story's truth. */
  readonly isBackground?: boolean;
  /** Seconds from the start of a node to the worker's new subscription. */
  readonly reconnectAfter?: number;
  /** Seconds that the votes on an acquire or a release take to arrive, and that a request or its report is under way. */
  readonly voteDelay?: number;
  readonly reportDelay?: () => number;
  /** The letters of the masters that it is configured with; all by default. */
  readonly masters?: string;
}

export interface Surroundings {
  readonly clock: ConstructorParameters<typeof PausableClock>[0];
  readonly masters: readonly SimulatedMaster[];
  /** Unix time in milliseconds, on every clock but the console's. */
  trueTime(): number;
  readonly truth: TrueHold[];
  randomHex(digits: number): string;
}

/** What really happened to a hold. Times are Unix time in milliseconds. */
export interface TrueHold {
  readonly resource: string;
  readonly token: string;
  readonly startedAt: number;
  /** By its last acquire or renewal on a quorum. */
  expiresAt: number;
  /** By its last renewal on any node. */
  keysExpireAt?: number;
  renewedAt?: number;
  readonly pid: number;
  releasedAt: number | null;
  /** On how many nodes it has its key, why the others went, and when too few were left to keep others out. */
  keys: number;
  readonly removals: Removal[];
  endedAt: number | null;
  quorumTakenBy?: Removal;
  /** A failover brought its keys back on a quorum. */
  isRestored?: boolean;
}

interface Call {
  readonly resource: string;
  readonly token: string;
  readonly options: LockOptions;
  /** The start of the wait or of the hold, monotonic milliseconds. */
  readonly since: number;
}

interface Holding extends Call {
  readonly truth: TrueHold;
  releaseRequestedAt?: number;
  progressAt?: number;
}

/** An application process that takes locks. */
export class Worker {
  readonly info: ClientInfo;
  readonly #isIdentified: boolean;
  readonly #reconnectMs: number;
  readonly #world: Surroundings;
  readonly #clock: PausableClock;
  readonly #holds = new Map<string, Holding>();
  readonly #waits = new Map<string, Call>();
  readonly #subscribers = new Map<SimulatedMaster, (message: string) => void>();
  readonly #lateReleases: (Call & { readonly heldMs: number })[] = [];
  readonly #options: WorkerOptions;
  #cutOffFrom = "";
  #latestLock: string | undefined;
  #state: "running" | "paused" | "ended" = "running";
  #recordExpiresAt = 0;

  constructor(name: string, library: Library, options: WorkerOptions & { readonly pid: number }, world: Surroundings) {
    const [id, startedAt] = [world.randomHex(12), world.trueTime() - (options.isNew ? 0 : AGE_MS)];
    this.info = { id, name, host: "app.test", pid: options.pid, startedAt, version: PROTOCOL_VERSION };
    this.#isIdentified = library === "engine";
    this.#reconnectMs = 1000 * (options.reconnectAfter ?? 0.2);
    this.#world = { ...world, masters: world.masters.filter(({ id }) => options.masters?.includes(id) ?? true) };
    this.#options = options;
    this.#clock = new PausableClock(world.clock);
  }

  /** @throws Error if the lock is not available, since the world would not be what it claims */
  acquire(resource: string, options: LockOptions): this {
    if (!this.tryAcquire(resource, options)) throw new Error(`${resource} is not available.`);
    return this;
  }

  tryAcquire(resource: string, options: LockOptions): boolean {
    return this.#tryAcquire(this.#createCall(resource, options));
  }

  /** Acquires the lock as soon as it is available. */
  wait(resource: string, options: LockOptions = { ttl: 30, releaseAfter: 1 }): this {
    if (this.#state !== "running" || this.#waits.has(resource)) return this;
    const call = this.#createCall(resource, options);
    this.#waits.set(resource, call);
    this.#setQueued(call, true);
    this.#clock.schedule(5, () => this.retry(resource));
    return this;
  }

  /** Waits only if the lock is not available now. */
  take(resource: string, options: LockOptions): void {
    if (!this.#tryAcquire(this.#createCall(resource, options))) this.wait(resource, options);
  }

  get hasEnded(): boolean {
    return this.#state === "ended";
  }

  /** Leaves the keys of a failed acquire on the nodes with these letters. */
  leaveKeys(resource: string, nodes: string, options: LockOptions): this {
    const { token } = this.#createCall(resource, options);
    for (const master of this.#writable) {
      const isWritten = nodes.includes(master.id) && master.getString(resource) === null;
      if (isWritten) master.set(resource, token, 1000 * options.ttl);
    }
    return this;
  }

  /**
   * Tries with one token until it has a quorum, as a library of several masters does: a failed try writes the free
   * nodes too.
   *
   * @returns `retry`, which says whether the lock was acquired, and `cleanUp`, which removes the keys of failed tries
   */
  contend(resource: string, options: LockOptions, style: RetryStyle): { retry(): boolean; cleanUp(): void } {
    let call = this.#createCall(resource, options);
    let tries = 0;
    const cleanUp = (): void => {
      for (const master of this.#findKeys(call)) master.delete(resource);
    };
    const retry = (): boolean => {
      if (style === "new token" && tries > 0) call = this.#createCall(resource, options);
      tries += 1;
      const own = style === "resets its keys" ? this.#findKeys(call) : [];
      if (this.#tryAcquire(call, own)) return true;
      const granting = this.#writable.filter((master) => master.getString(resource) === null || own.includes(master));
      for (const master of granting) master.set(resource, call.token, 1000 * options.ttl);
      if (style === "cleans up" || style === "new token") this.#clock.schedule(CLEAN_UP_MS, cleanUp);
      return false;
    };
    return { retry, cleanUp };
  }

  release(resource: string): void {
    const hold = this.#holds.get(resource);
    if (hold !== undefined) this.#release(hold);
  }

  kill(): void {
    for (const call of this.#waits.values()) this.#setQueued(call, false);
    for (const master of this.#world.masters) this.#unsubscribe(master);
    this.#waits.clear();
    this.#holds.clear();
    this.#state = "ended";
  }

  /** Closes its connections on purpose, without releasing. */
  exit(): void {
    for (const master of this.#writable) this.#writeRecord(master, this.#world.trueTime());
    this.kill();
  }

  pause(): void {
    if (this.#state !== "running") return;
    this.#state = "paused";
    this.#clock.pause();
  }

  resume(): void {
    if (this.#state !== "paused") return;
    this.#state = "running";
    this.#clock.resume();
    for (const resource of this.#waits.keys()) this.retry(resource);
  }

  /** Loses its connections to the nodes with these letters. */
  cutOff(nodes: string): void {
    this.#cutOffFrom = nodes;
    for (const master of this.#world.masters) if (nodes.includes(master.id)) this.#unsubscribe(master);
  }

  /** Monotonic milliseconds; undefined unless it waits for the lock. */
  waitingSince(resource: string): number | undefined {
    return this.#waits.get(resource)?.since;
  }

  retry(resource: string): void {
    const call = this.#waits.get(resource);
    if (call === undefined || !this.#tryAcquire(call)) return;
    this.#waits.delete(resource);
    this.#setQueued(call, false);
  }

  reconnect(master: SimulatedMaster): void {
    this.#unsubscribe(master);
    this.#clock.schedule(this.#reconnectMs, () => {
      if (this.#writable.includes(master)) this.#announce(master);
      for (const call of this.#waits.values()) this.#setQueued(call, true);
      for (const resource of this.#waits.keys()) this.retry(resource);
    });
  }

  get #now(): number {
    return this.#clock.now();
  }

  get #writable(): readonly SimulatedMaster[] {
    if (this.#state === "ended") return [];
    return this.#world.masters.filter(
      ({ id, isUp, isWritable }) => isUp && isWritable && !this.#cutOffFrom.includes(id),
    );
  }

  #isQuorum(masters: readonly SimulatedMaster[]): boolean {
    return masters.length >= quorumOf(this.#world.masters.length);
  }

  #findKeys({ resource, token }: Call): readonly SimulatedMaster[] {
    return this.#writable.filter((master) => master.getString(resource) === token);
  }

  #createCall(resource: string, options: LockOptions): Call {
    this.#cover(options);
    const prefix = this.#isIdentified ? tokenPrefix(this.info.id, options.intent) : "";
    return {
      resource,
      options,
      token: options.value ?? prefix + this.#world.randomHex(40 - prefix.length),
      since: this.#now,
    };
  }

  /** @param own the nodes that grant it although they have its key */
  #tryAcquire(call: Call, own: readonly SimulatedMaster[] = []): boolean {
    const { resource, token, options } = call;
    const free = this.#writable.filter((master) => master.getString(resource) === null || own.includes(master));
    if (this.#state !== "running" || !this.#isQuorum(free)) return false;
    for (const master of free) master.set(resource, token, 1000 * options.ttl);
    const expiresAt = this.#world.trueTime() + 1000 * options.ttl;
    this.#delay(this.#options.voteDelay, () => this.#beginHold(call, expiresAt, free.length));
    return true;
  }

  #delay(seconds: number | undefined, step: () => void): void {
    if (seconds) this.#clock.schedule(1000 * seconds, step);
    else step();
  }

  #beginHold(call: Call, expiresAt: number, keys: number): void {
    const { resource, token, options } = call;
    const startedAt = this.#world.trueTime();
    const truth = {
      resource,
      token,
      pid: this.info.pid,
      startedAt,
      expiresAt,
      releasedAt: null,
      keys,
      removals: [],
      endedAt: null,
    };
    const hold = { ...call, since: this.#now, truth };
    this.#world.truth.push(truth);
    this.#latestLock = resource;
    this.#holds.set(resource, hold);
    this.#schedule(hold, options.renewEvery, () => this.#renew(hold));
    this.#schedule(hold, options.progress?.every, () => this.#reportProgress(hold));
    // The work goes on when its lock is lost.
    if (options.releaseAfter !== undefined)
      this.#clock.schedule(1000 * options.releaseAfter, () => this.#release(hold));
    if (options.renewEvery === undefined) this.#schedule(hold, options.ttl, () => this.#holds.delete(resource));
  }

  #reportProgress(hold: Holding): void {
    const { every, until = Number.POSITIVE_INFINITY } = hold.options.progress ?? {};
    if (this.#now - hold.since > 1000 * until) return;
    hold.progressAt = this.#now;
    if (!this.#isIdentified) this.#writable[0]?.set(`${hold.resource}:redlock-progress`, "1", 86_400_000);
    this.#schedule(hold, every, () => this.#reportProgress(hold));
  }

  #release(hold: Holding): void {
    const { resource, token, options, truth } = hold;
    if (this.#state === "ended" || truth.releasedAt !== null) return;
    truth.releasedAt = this.#world.trueTime();
    if (this.#holds.get(resource) === hold) this.#holds.delete(resource);
    const masters = this.#findKeys(hold);
    for (const master of masters)
      if (options.releasesToTtl === undefined) master.delete(resource);
      else master.set(resource, token, 1000 * options.releasesToTtl);
    const { voteDelay } = this.#options;
    const calledAt = this.#now;
    if (!this.#isQuorum(masters))
      this.#delay(truth.releasedAt < truth.expiresAt ? voteDelay : 0, () =>
        this.#lateReleases.push({
          ...hold,
          since: calledAt,
          heldMs: Math.round(calledAt - hold.since),
        }),
      );
    if (options.repeats) this.wait(resource, options);
    options.onRelease?.();
  }

  /** A renewal without a quorum still extends the keys that it reaches, and is the last one. */
  #renew(hold: Holding): void {
    const masters = hold.options.rewrites ? this.#writable : this.#findKeys(hold);
    this.#cover(hold.options);
    for (const master of masters) master.set(hold.resource, hold.token, 1000 * hold.options.ttl);
    if (masters.length > 0) hold.truth.renewedAt = this.#world.trueTime();
    if (masters.length > 0) hold.truth.keysExpireAt = this.#world.trueTime() + 1000 * hold.options.ttl;
    if (this.#isQuorum(masters)) {
      hold.truth.expiresAt = this.#world.trueTime() + 1000 * hold.options.ttl;
      this.#schedule(hold, hold.options.renewEvery, () => this.#renew(hold));
    } else this.#holds.delete(hold.resource);
  }

  #schedule(hold: Call, seconds: number | undefined, step: () => void): void {
    if (seconds === undefined || !Number.isFinite(seconds)) return;
    this.#clock.schedule(1000 * seconds, () => {
      if (this.#holds.get(hold.resource) === hold) step();
    });
  }

  #setQueued({ resource, token, since }: Call, isQueued: boolean): void {
    if (this.#isIdentified) return;
    const key = `${resource}:queue`;
    for (const master of this.#writable) {
      const queue = new Map(master.getSortedSet(key));
      if (isQueued) queue.set(token, this.#world.trueTime() - (this.#now - since));
      else queue.delete(token);
      if (queue.size === 0) master.delete(key);
      else master.set(key, queue, Number.POSITIVE_INFINITY);
    }
  }

  /** Makes the client's record outlive a lock. */
  #cover({ ttl }: LockOptions): void {
    const lockExpiresAt = this.#now + (Number.isFinite(ttl) ? 1000 * ttl : 0);
    if (!this.#isIdentified || lockExpiresAt + RECORD_MARGIN_MS - 60_000 < this.#recordExpiresAt) return;
    this.#recordExpiresAt = lockExpiresAt + RECORD_MARGIN_MS;
    for (const master of this.#writable) this.#announce(master);
  }

  #announce(master: SimulatedMaster): void {
    if (!this.#writeRecord(master, null) || this.#subscribers.has(master)) return;
    const subscriber = (message: string): void => {
      const request = parseRequest(message);
      if (request === null || this.#state !== "running") return;
      const { reportDelay } = this.#options;
      this.#delay(reportDelay?.(), () => {
        const [reply, replyTo] = [this.#handle(request), request.replyTo];
        if (reply !== null && replyTo !== undefined)
          this.#delay(reportDelay?.(), () => master.channels.deliver(replyChannel(replyTo), JSON.stringify(reply)));
      });
    };
    this.#subscribers.set(master, subscriber);
    for (const channel of [ROLL_CALL_CHANNEL, clientChannel(this.info.id)])
      master.channels.subscribe(channel, subscriber);
  }

  #unsubscribe(master: SimulatedMaster): void {
    const subscriber = this.#subscribers.get(master);
    if (subscriber === undefined) return;
    this.#subscribers.delete(master);
    for (const channel of [ROLL_CALL_CHANNEL, clientChannel(this.info.id)])
      master.channels.unsubscribe(channel, subscriber);
  }

  /** @returns whether the client has a record */
  #writeRecord(master: SimulatedMaster, closedAt: number | null): boolean {
    const ttlMs = this.#recordExpiresAt - this.#now;
    if (ttlMs <= 0) return false;
    const record: ClientRecord = { ...this.info, subscription: "subscribed", runId: master.runId, closedAt };
    master.set(recordKey(this.info.id), JSON.stringify(record), ttlMs);
    const index = new Map(master.getSortedSet(INDEX_KEY)).set(this.info.id, this.#world.trueTime() + ttlMs);
    master.set(INDEX_KEY, index, Math.max(ttlMs, master.remainingMs(INDEX_KEY)));
    return true;
  }

  #handle(request: ClientRequest): ClientReply | null {
    const envelope = { id: request.id, client: this.info };
    if (request.kind === "report") return { kind: "report", ...envelope, ...this.#report(request.resource) };
    const hold = [...this.#holds.values()].find(({ token }) => fingerprintOf(token) === request.fingerprint);
    if (request.kind === "release") return { kind: "release", ...envelope, outcome: this.#requestRelease(hold) };
    if (hold !== undefined && !this.#isQuorum(this.#findKeys(hold))) this.#holds.delete(hold.resource);
    return null;
  }

  #requestRelease(hold: Holding | undefined): "requested" | "not_listening" | "not_held" {
    if (hold === undefined) return "not_held";
    if (hold.options.onReleaseRequest === undefined) return "not_listening";
    hold.releaseRequestedAt ??= this.#now;
    if (hold.options.onReleaseRequest === "release") this.#schedule(hold, 1, () => this.release(hold.resource));
    return "requested";
  }

  #report(only: string | undefined) {
    const select = <Each extends Call>(calls: ReadonlyMap<string, Each>) =>
      [...calls.values()].filter(({ resource }) => only === undefined || resource === only);
    const toEntry = ({ resource, options }: Call) => ({
      database: 0,
      resources: [resource],
      label: null,
      intent: options.intent ?? null,
    });
    const msAgo = (time: number): number => Math.round(this.#now - time);
    const holds = select(this.#holds).map((hold) => ({
      ...toEntry(hold),
      fingerprint: fingerprintOf(hold.token),
      heldMs: msAgo(hold.since),
      // Claims no validity, so that the stories test what the console reads from the nodes.
      validMs: 0,
      canRequestRelease: hold.options.onReleaseRequest !== undefined,
      releaseRequestedMsAgo: hold.releaseRequestedAt === undefined ? null : msAgo(hold.releaseRequestedAt),
      progress:
        hold.progressAt === undefined
          ? undefined
          : {
              msAgo: msAgo(hold.progressAt),
              longestGapMs: 1000 * (hold.options.progress?.every ?? 0),
              note: "row 1,200",
            },
    }));
    const waits = select(this.#waits).map((wait) => ({
      ...toEntry(wait),
      waitingMs: msAgo(wait.since),
      isFair: false,
    }));
    const keyspaces = [{ database: 0, keyPrefix: "" }];
    const lateReleases = this.#lateReleases
      .filter(({ since }) => msAgo(since) < 90_000)
      .map((call) => ({
        ...toEntry(call),
        fingerprint: fingerprintOf(call.token),
        releasedMsAgo: msAgo(call.since),
        heldMs: call.heldMs,
      }));
    const ids = [...this.#subscribers.keys()].flatMap(({ isUp, runId }) => (isUp && runId) || []);
    const serverLists = [{ database: 0, count: this.#world.masters.length, ids, latest: this.#latestLock }];
    return {
      keyspaces,
      holds,
      waits,
      lateReleases,
      serverLists,
      holdCount: holds.length,
      waitCount: waits.length,
    };
  }
}
