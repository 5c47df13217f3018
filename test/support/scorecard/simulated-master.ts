import type { LossCause } from "@/lib/contract";
import { nodeId } from "@/lib/engine/core";
import type { MasterStatus } from "@/lib/engine/redis";
import type { VirtualClock } from "@/lib/engine/testing";
import type {
  ChangeFeed,
  ChangeListener,
  ClientAccess,
  IdleTime,
  KeyReading,
  Master,
  ReadAnswer,
  ScanAnswer,
  ScanStep,
  WaiterAnswer,
} from "@/lib/masters";
import { globMatcher, type WaiterSource } from "@/lib/masters/layouts";
import type { ConsoleProcess } from "./console-process";
import { SimulatedClientAccess } from "./simulated-client-access";

const DOWN = { kind: "unreachable", reason: "connection refused" } as const;
const FIRST_UPTIME_MS = 86_400_000;

/** A hash whose values are numbers. */
export class Hash extends Map<string, number> {}

/** A string, a `Hash`, or a sorted set with its lowest score first. */
type Value = string | ReadonlyMap<string, number>;

export type Removal = LossCause | "released" | "expired" | "clock";

export interface Key {
  readonly value: Value;
  /** When it got this value, in monotonic milliseconds. The keys of one acquire have the same time. */
  readonly createdAt: number;
  /** Monotonic milliseconds; infinite without a TTL. */
  readonly expiresAt: number;
  readonly cancelExpiry: (() => void) | null;
}

export interface Comeback {
  readonly isEmpty?: boolean;
  readonly isFailover?: boolean;
  /** It has the keys of the last `cutReplication`. */
  readonly isFromSnapshot?: boolean;
}

interface Feed {
  readonly prefixes: readonly string[];
  readonly listener: ChangeListener;
}

interface MasterSetup {
  readonly clock: VirtualClock;
  readonly hasRunId: boolean;
  readonly refusesTracking?: boolean;
  /** The server is the only shard of a Redis Cluster. */
  readonly isCluster?: boolean;
  readonly process?: ConsoleProcess;
  /** The node's clock minus the console's, milliseconds. */
  readonly clockOffsetMs: () => number;
  readonly onDelete: (key: string, removal: Removal) => void;
  readonly onSet?: (master: SimulatedMaster, key: string) => void;
}

/** A Redis server and the console's connection to it, on virtual time. It replies at once. */
export class SimulatedMaster implements Master {
  readonly id;
  readonly address;
  readonly database = 0;
  readonly limits = { voteMs: 50, readMs: 1000, actionMs: 3000 };
  readonly channels = new SimulatedClientAccess(this);
  /** The class has private fields, so no other class has its type. */
  readonly clients = this.channels as Pick<ClientAccess, keyof ClientAccess> as ClientAccess;
  isUp = true;
  isWritable = true;
  #isCutOff = false;
  readonly #setup: MasterSetup;
  readonly #keys = new Map<string, Key>();
  /** When an application last used each key. The console's reads do not count, as on Redis 7.2 and later. */
  readonly #usedAt = new Map<string, number>();
  readonly #feeds = new Set<Feed>();
  readonly #listeners = new Set<() => void>();
  /** The keys that have changed during `runInOneCycle`. */
  #unreported: Set<string> | null = null;
  #starts = 1;
  #failovers = 0;
  #startedAt = -FIRST_UPTIME_MS;
  stoppedAt = 0;
  #commands = 0;
  #probeEveryMs = 1000;
  #probesCountedUntil = 0;
  #probed: Partial<MasterStatus> = {};
  #counters = { evictedKeys: 0, loadedKeys: 0, flushes: 0, deletes: 0, replicationOffset: 1, promotionOffset: 0 };
  #flushes = 0;
  #persistence = "aof always";
  #clockJumpMs = 0;
  /** What the replica had when its link was cut; null while it is in sync. */
  #replica: { readonly keys: ReadonlyMap<string, Key>; readonly offset: number } | null = null;

  constructor(name: string, setup: MasterSetup) {
    this.id = nodeId(name);
    this.address = `${name}.test:6379`;
    this.#setup = setup;
  }

  get runId(): string | null {
    return this.#setup.hasRunId ? `run-${this.#starts}-of-${this.id}` : null;
  }

  /** Commands that the console has sent, including the probes that a master sends by itself. A script counts as one. */
  get commands(): number {
    return this.#commands + Math.floor((this.#now - this.#probesCountedUntil) / this.#probeEveryMs);
  }

  /** Counts commands of the console. @returns whether they reach the server */
  receive(count = 1): boolean {
    if (this.isReachable) this.#commands += count;
    return this.isReachable;
  }

  /** Whether the console can reach it. */
  get isReachable(): boolean {
    return this.isUp && !this.#isCutOff;
  }

  getKey(key: string): Key | undefined {
    return this.#keys.get(key);
  }

  getString(key: string): string | null {
    const value = this.#keys.get(key)?.value;
    return typeof value === "string" ? value : null;
  }

  getSortedSet(key: string): ReadonlyMap<string, number> {
    const value = this.#keys.get(key)?.value;
    return typeof value === "object" ? value : new Map();
  }

  /** Infinite without a TTL, 0 without a key. */
  remainingMs(key: string): number {
    return (this.#keys.get(key)?.expiresAt ?? this.#now) - this.#now;
  }

  set(key: string, value: Value, ttlMs: number): void {
    this.#put(key, value, ttlMs);
    this.touch(key);
    this.#setup.onSet?.(this, key);
    this.#notify(key);
  }

  /** Tracking reports each key once for all commands that the server runs in one cycle of its event loop. */
  runInOneCycle(run: () => void): void {
    const keys = new Set<string>();
    this.#unreported = keys;
    run();
    this.#unreported = null;
    for (const key of keys) this.#notify(key);
  }

  touch(key: string): void {
    this.#usedAt.set(key, this.#now);
  }

  delete(key: string, removal: "released" | "deletion" | "eviction" = "released"): void {
    if (!this.#remove(key, removal)) return;
    this.#counters[removal === "eviction" ? "evictedKeys" : "deletes"] += 1;
    this.#notify(key);
  }

  /** Tracking reports the flush of any database, and does not say which. */
  flush(database: "this" | "another" | "all"): void {
    this.#catchUpOnProbes();
    if (database === "all") this.#counters.flushes += 1;
    if (database !== "another") {
      if (this.#keys.size > 0 || database === "all") this.#flushes += 1;
      for (const key of [...this.#keys.keys()]) this.#remove(key, "flush");
    }
    for (const { listener } of this.#feeds) listener.changed(null);
  }

  jumpClock(ms: number): void {
    this.#catchUpOnProbes();
    this.#clockJumpMs += ms;
    for (const [key, { value }] of [...this.#keys])
      if (this.remainingMs(key) > ms) this.#put(key, value, this.remainingMs(key) - ms);
      else if (this.#remove(key, "clock")) this.#notify(key);
  }

  cutReplication(): void {
    this.#replica ??= { keys: new Map(this.#keys), offset: this.#counters.replicationOffset };
  }

  stop(): void {
    if (!this.isUp) return;
    this.#catchUpOnProbes();
    this.isUp = false;
    this.channels.dropSubscriptions();
    if (!this.#isCutOff) this.#disconnect();
  }

  /** Only the console loses its connections, or gets them back. */
  setCutOff(isCutOff: boolean): void {
    if (isCutOff === this.#isCutOff) return;
    this.#catchUpOnProbes();
    this.#isCutOff = isCutOff;
    if (!this.isUp) return;
    if (isCutOff) this.#disconnect();
    else this.#reconnect();
  }

  #disconnect(): void {
    this.stoppedAt = this.#now;
    for (const { listener } of this.#feeds) listener.lost(DOWN.reason, false);
    for (const listener of this.#listeners) listener();
  }

  #reconnect(): void {
    for (const listener of this.#listeners) listener();
    for (const feed of this.#feeds) this.#arm(feed);
  }

  /** The console loses its connections for this time, while the server keeps running. */
  interrupt(ms: number): void {
    this.stop();
    this.#setup.clock.schedule(ms, () => {
      this.isUp = true;
      this.#reconnect();
    });
  }

  /** Replaces a stopped server with a new process, or with its replica. */
  start({ isEmpty = false, isFailover = false, isFromSnapshot = false }: Comeback): void {
    if (this.isUp) return;
    const replica = isFailover || isFromSnapshot ? this.#replica : null;
    const kept = new Map(
      isEmpty ? [] : [...(replica?.keys ?? this.#keys)].filter(([, key]) => key.expiresAt > this.#now),
    );
    const offset = replica?.offset ?? this.#counters.replicationOffset;
    for (const [key, { value }] of [...this.#keys])
      if (kept.get(key)?.value !== value) this.#remove(key, isFailover ? "failover" : "restart");
    for (const [key, { value, expiresAt, createdAt }] of replica === null ? [] : kept)
      this.#put(key, value, expiresAt - this.#now, createdAt);
    const promotionOffset = isFailover ? offset + 1 : 0;
    this.#counters = {
      evictedKeys: 0,
      loadedKeys: kept.size,
      flushes: 0,
      deletes: 0,
      replicationOffset: offset,
      promotionOffset,
    };
    this.#persistence = isEmpty ? "none" : "aof always";
    this.#replica = null;
    this.isUp = true;
    this.#starts += 1;
    this.#failovers += Number(isFailover);
    this.#startedAt = isFailover ? -FIRST_UPTIME_MS : this.#now;
    this.#noteProbe(this.#now);
    this.#reconnect();
  }

  /** As after a failed write to disk: keys can still be read. */
  refuseWrites(): void {
    this.isWritable = false;
    for (const listener of this.#listeners) listener();
  }

  status(): MasterStatus {
    const status = this.#describeServer();
    if (!this.#setup.isCluster) return status;
    const { runId, keys, counters } = status;
    const problem = this.isUp ? null : DOWN.reason;
    const address = `${this.id}.test:${7000 + this.#failovers}`;
    return {
      ...status,
      runId: `cluster-${this.id}`,
      memberRunIds: runId === null ? [] : [runId],
      replicationId: null,
      formerReplicationId: null,
      counters: { evictedKeys: counters?.evictedKeys, flushes: counters?.flushes },
      shards: [{ address, runId, keys, problem, slots: 16_384, replicas: 1, replication: status, covers: () => true }],
    };
  }

  #describeServer(): MasterStatus {
    const isUp = this.isReachable;
    this.#catchUpOnProbes();
    const { completeUntil = 0, clockOffsetMs, counters } = this.#probed;
    return {
      state: isUp ? "up" : "down",
      condition: isUp ? "admitted" : "unreachable",
      isVoting: isUp,
      quarantinedForMs: 0,
      quarantineReason: null,
      isUndrainable: false,
      role: "master",
      version: "7.0.15",
      runId: this.runId,
      uptimeMs: (isUp ? this.#now : this.stoppedAt) - this.#startedAt,
      roundTripMs: 0,
      clockOffsetMs: this.#setup.clockOffsetMs() + (clockOffsetMs ?? 0),
      persistence: this.#persistence,
      evictionPolicy: "noeviction",
      keys: this.#keys.size,
      flushes: this.#flushes,
      counters,
      completeUntil,
      replicationId: `${this.id}-${this.#starts}`,
      formerReplicationId: counters?.promotionOffset ? `${this.id}-${this.#starts - 1}` : null,
      refusesGrants: this.isWritable ? null : "the disk is full",
      refusesWrites: !this.isWritable,
      lastAnswerMsAgo: isUp ? 0 : this.#now - this.stoppedAt,
      faults: isUp ? [] : [DOWN.reason],
    };
  }

  async probe(): Promise<MasterStatus> {
    if (this.receive()) this.#noteProbe(this.#now);
    return this.status();
  }

  setProbeInterval(intervalMs: number | null): void {
    const everyMs = intervalMs ?? 1000;
    if (everyMs === this.#probeEveryMs) return;
    this.#commands = this.commands;
    this.#probesCountedUntil = this.#now;
    this.#probeEveryMs = everyMs;
  }

  onChange(listener: () => void): () => void {
    const delayed = this.#delay(listener);
    this.#listeners.add(delayed);
    return () => this.#listeners.delete(delayed);
  }

  async read(resources: readonly string[]): Promise<ReadAnswer> {
    if (resources.length > 0 && !this.receive()) return DOWN;
    return { kind: "readings", readings: resources.map((resource) => this.#read(resource)), roundTripMs: 0 };
  }

  async readGuessed(resources: readonly string[]): Promise<ReadAnswer> {
    const answer = await this.read(resources);
    if (answer.kind !== "readings") return answer;
    return { ...answer, readings: answer.readings.filter(({ type }) => type !== "none") };
  }

  async scan({ match, prefixes = [], isKnown }: ScanStep): Promise<ScanAnswer> {
    if (!this.receive()) return DOWN;
    const matches = globMatcher(match);
    const names = [...this.#keys.keys()].filter((key) => matches(key) && hasPrefix(key, prefixes) && !isKnown?.(key));
    const answer = await this.read(names);
    return answer.kind === "readings" ? { kind: "page", cursor: "0", readings: answer.readings } : answer;
  }

  follow(prefixes: readonly string[], listener: ChangeListener): ChangeFeed {
    const { armed, changed, lost } = listener;
    const feed = {
      prefixes,
      listener: { armed: this.#delay(armed), changed: this.#delay(changed), lost: this.#delay(lost) },
    };
    this.#feeds.add(feed);
    this.#arm(feed);
    return { fence: async () => this.receive(), close: async () => void this.#feeds.delete(feed) };
  }

  async swaps(): Promise<number | null> {
    return this.receive() ? 0 : null;
  }

  async keyspace(): Promise<ReadonlyMap<number, number> | null> {
    return this.receive() ? new Map(this.#keys.size === 0 ? [] : [[0, this.#keys.size]]) : null;
  }

  async waiters(source: WaiterSource): Promise<WaiterAnswer> {
    if (!this.receive("key" in source ? 2 : 1)) return DOWN;
    if (!("key" in source)) return { kind: "waiters", count: 0, entries: null, scores: null };
    const queue = this.getSortedSet(source.key);
    const entries = [...queue.keys()].map((entry) => Buffer.from(entry));
    return { kind: "waiters", count: queue.size, entries, scores: [...queue.values()] };
  }

  async readIdle(resources: readonly string[]): Promise<readonly (IdleTime | null)[] | null> {
    if (!this.receive()) return null;
    return resources.map((resource) => {
      const { type, remainingMs } = this.#read(resource);
      const seconds = Math.floor(this.#now / 1000) - Math.floor((this.#usedAt.get(resource) ?? 0) / 1000);
      return type === "none" ? null : { idleMs: 1000 * seconds, remainingMs, readMsAgo: Number.POSITIVE_INFINITY };
    });
  }

  async close(): Promise<void> {}

  acquire = rejectWrite;
  extend = rejectWrite;
  heal = rejectWrite;
  release = rejectWrite;
  raiseFence = rejectWrite;
  readFence = rejectWrite;
  restoreFence = rejectWrite;
  releaseLock = rejectWrite;
  compareAndSwap = rejectWrite;
  writeIfAbsent = rejectWrite;
  grantNextWaiter = rejectWrite;
  bootstrap = rejectWrite;
  drain = rejectWrite;
  undrain = rejectWrite;

  #delay<Args extends unknown[]>(listener: (...args: Args) => void): (...args: Args) => void {
    const { process } = this.#setup;
    return process === undefined ? listener : (...args) => process.deliver(() => listener(...args));
  }

  get #now(): number {
    return this.#setup.clock.now();
  }

  /** The figures of a status are as old as the last probe. Call it before they change. */
  #catchUpOnProbes(): void {
    const at = this.#now - (this.#now % this.#probeEveryMs);
    if (this.isReachable && at > (this.#probed.completeUntil ?? -1)) this.#noteProbe(at);
  }

  #noteProbe(completeUntil: number): void {
    this.#probed = { completeUntil, counters: { ...this.#counters }, clockOffsetMs: this.#clockJumpMs };
  }

  #put(key: string, value: Value, ttlMs: number, restoredFrom?: number): void {
    this.#catchUpOnProbes();
    const before = this.#keys.get(key);
    before?.cancelExpiry?.();
    const createdAt = restoredFrom ?? (before?.value === value ? before.createdAt : this.#now);
    const cancelExpiry = Number.isFinite(ttlMs)
      ? this.#setup.clock.schedule(ttlMs, () => this.#remove(key, "expired"))
      : null;
    this.#keys.set(key, { value, createdAt, expiresAt: this.#now + ttlMs, cancelExpiry });
    this.#counters.replicationOffset += 1;
  }

  /** An expiry is not reported: a server with many keys may take minutes to notice it. */
  #remove(key: string, removal: Removal): boolean {
    this.#catchUpOnProbes();
    this.#keys.get(key)?.cancelExpiry?.();
    if (!this.#keys.delete(key)) return false;
    this.#usedAt.delete(key);
    this.#setup.onDelete(key, removal);
    return true;
  }

  #read(resource: string): KeyReading {
    const key = this.#keys.get(resource);
    if (key === undefined) return { resource, type: "none", value: null, elements: null, remainingMs: null };
    const { value, expiresAt } = key;
    const remainingMs = Number.isFinite(expiresAt) ? Math.round(expiresAt - this.#now) : null;
    if (typeof value === "string") return { resource, type: "string", value, elements: null, remainingMs };
    const words = [...value].slice(0, 16).flat().map(String);
    const type = value instanceof Hash ? "hash" : "zset";
    return { resource, type, value: null, elements: { size: value.size, words }, remainingMs };
  }

  #arm(feed: Feed): void {
    queueMicrotask(() => {
      if (!this.#feeds.has(feed)) return;
      if (this.#setup.refusesTracking) feed.listener.lost("unknown command", true);
      else if (this.receive()) feed.listener.armed();
      else feed.listener.lost(DOWN.reason, false);
    });
  }

  #notify(key: string): void {
    if (!this.isReachable || this.#setup.refusesTracking) return;
    if (this.#unreported !== null) this.#unreported.add(key);
    else for (const { prefixes, listener } of this.#feeds) if (hasPrefix(key, prefixes)) listener.changed([key]);
  }
}

function hasPrefix(key: string, prefixes: readonly string[]): boolean {
  return prefixes.length === 0 || prefixes.some((prefix) => key.startsWith(prefix));
}

function rejectWrite(): never {
  throw new Error("An inventory must only read.");
}
