import type { Fault, LockNode, NodeId } from "@/lib/engine/core";
import type { BootstrapAnswer, DrainAnswer, MasterStatus, TimeLimits } from "@/lib/engine/redis";
import type { ClientAccess } from "./client-access";
import type { KeyScanner } from "./key-scanner";
import type { Bytes, ReleaseRecipe, WaiterSource } from "./layouts";
import type { ValueAnswer } from "./reading/value-reader";
import type { Replication } from "./replication/readings";
import type { RisingCounter } from "./rising-counters";
import type { TraceAnswer, TraceRequest } from "./trace/trace";
import type { TracedServer } from "./trace/traced-server";

/** Limits for the content that is read of one key. */
export const ELEMENTS_MAX = 16;
export const ELEMENT_BYTES_MAX = 4096;

/** Longest string that can be a token, bytes. A longer one is reported without its value. */
export const VALUE_BYTES_MAX = 1024;

/** One key on one node. */
export interface KeyReading {
  readonly resource: string;
  /** Redis type name; `none` when there is no key, `unknown` when the key is there and may not be read. */
  readonly type: string;
  /** The value of a string of at most `VALUE_BYTES_MAX` bytes, else null. Secret: it is enough to release the lock. */
  readonly value: Bytes | null;
  /** The content of a hash, sorted set, list or set; null for every other type, and when it may not be read. */
  readonly elements: Elements | null;
  /** Milliseconds until the key expires; null when it never does, or when there is no key. */
  readonly remainingMs: number | null;
}

/** The name and remaining TTL of a key whose content was not read. */
export type KeyTtl = Pick<KeyReading, "resource" | "remainingMs">;

/** Part of the content of a key that is not a string: enough to recognise a lock. Secret like a value. */
export interface Elements {
  /** Number of fields, members or items. */
  readonly size: number;
  /**
   * Up to `ELEMENTS_MAX` elements: field, value, … of a hash; member, score, … of a sorted set, lowest score first; the members of a set. Of a
   * larger hash only the field `mode`, or one of the locks that Redisson keeps there; of a larger set nothing. No lock is a list, so a list has none.
   */
  readonly words: readonly Bytes[];
  /** The elements are too large for a lock, so `words` is empty. */
  readonly isTooLarge?: true;
}

export interface ReadOptions {
  /** An operator opens or changes the key, so it is read even if it was too large at an earlier reading. */
  readonly isRequested?: boolean;
}

export type ReadAnswer =
  { readonly kind: "readings"; readonly readings: readonly KeyReading[]; readonly roundTripMs: number } | Fault;

/** The arguments of one SCAN command. */
export interface ScanStep {
  /** "0" for the first step. */
  readonly cursor: string;
  readonly match: string;
  readonly count: number;
  /** When given, only keys with one of these prefixes are read. */
  readonly prefixes?: readonly string[];
  /** Names that the caller has read already, or does not want. They may be missing from the answer. */
  isKnown?(resource: string): boolean;
  /**
   * Whether to read a key's content although that resets its idle time. Not called on a connection with `CLIENT
   * NO-TOUCH`, where reads leave the idle time unchanged.
   */
  needsContent?(key: KeyTtl): boolean;
  /** The caller requests the next step at once, so its SCAN may be sent while this step's keys are being read. */
  readonly readsAhead?: boolean;
  /**
   * This is the caller's first scan, so it has no earlier TTLs to compare with. The TTLs may then be left unread, and
   * `needsContent` gets `remainingMs: null` for every key.
   */
  readonly isFirst?: boolean;
  /** Allows the server to skip strings that are too short for a token. */
  readonly filter?: {
    /** Names that are read whatever their value. */
    mustRead(resource: string): boolean;
    /** Short strings are read if they have a TTL. */
    readonly readsExpiring: boolean;
  };
}

/** The keys of one scan step, already read. After the last step `cursor` is "0". */
export type ScanAnswer =
  | {
      readonly kind: "page";
      readonly cursor: string;
      readonly readings: readonly KeyReading[];
      /** The keys that exist but were not read. Filled only if `needsContent` was called. */
      readonly skipped?: readonly KeyTtl[];
    }
  | Fault;

export type ChangeAnswer =
  | {
      readonly kind: "done";
      /** Why clients that wait for the lock may not have been woken. */
      readonly wakeFailure?: string;
    }
  /** The key has another value than the one that was read before. */
  | { readonly kind: "changed" }
  | { readonly kind: "gone" }
  | Fault;

/** The waiters for a lock on one node. */
export type WaiterAnswer =
  | {
      readonly kind: "waiters";
      readonly count: number;
      /** The first `WAITERS_MAX` entries of the queue; null where the client keeps none. Secret like a token. */
      readonly entries: readonly Buffer[] | null;
      /** One per entry, where the queue is a sorted set. */
      readonly scores: readonly number[] | null;
      /** The ACL rule without which the count may be too low. */
      readonly missingGrant?: string;
    }
  | Fault;

/** How long a key has not been used. */
export interface IdleTime extends Pick<KeyReading, "remainingMs"> {
  /** In milliseconds, but with a resolution of one second. */
  readonly idleMs: number;
  /** Time since a read by this process may last have reset the idle time; infinite if its reads do not reset it. */
  readonly readMsAgo: number;
}

/** The most waiters whose queue entries are read. Further waiters are only counted. */
export const WAITERS_MAX = 50;

/** Receives the changes of keys on one master. */
export interface ChangeListener {
  /** From now on every change is reported. Keys that were read before may have changed, and should be read again. */
  armed(): void;
  /** These keys changed, in any database; null: all keys may have changed (FLUSHALL, FLUSHDB). */
  changed(resources: readonly string[] | null): void;
  /**
   * Changes are no longer reported.
   * @param isRefused the server does not support or permit it, so the feed has ended. Otherwise it reconnects by itself.
   */
  lost(reason: string, isRefused: boolean): void;
  /** Reports how many changed keys were discarded because the backlog was too large. `lost` and `armed` follow. */
  dropped?(keys: number): void;
  /** Called before `armed`, and after later checks. @param warning null if the server bounds what it buffers for this feed */
  bufferChecked?(warning: string | null): void;
}

/** Hash slots of a Redis Cluster that cannot be read. */
export interface ShardGap {
  /** The address that the shard announces, if nothing answers there. */
  readonly unreachableAddress?: string;
  /** Stays the same as long as the gap covers the same slots. */
  readonly id: string;
  readonly reason: string;
  covers(resource: string): boolean;
}

export interface ChangeFeed {
  /**
   * Resolves to true when every change before this call was reported; to false when that cannot be confirmed in time.
   *
   * @param isAfterReading the caller has the reply to a reading of this node, and needs only the changes up to that
   * reading. This can save a round trip.
   */
  fence(isAfterReading?: boolean): Promise<boolean>;
  close(): Promise<void>;
}

/**
 * One Redis master: a `LockNode`, and what an operator's console needs.
 *
 * The methods of `LockNode` have no time limit, since the engine has one. All others return `timeout` after theirs, and `unreachable` at once when
 * there is no connection. Nothing rejects.
 */
export interface Master extends LockNode {
  readonly id: NodeId;
  /** host:port, to be shown and passed to redis-cli; without credentials. */
  readonly address: string;
  /** Arguments of redis-cli for TLS and the login; without the password. */
  readonly cliArguments?: readonly string[];
  /** What its Sentinels call it; null when the address is fixed. */
  readonly sentinelName?: string | null;
  /** Logical database. */
  readonly database: number;
  readonly limits: TimeLimits;
  /**
   * Access to the records and channels of the engine's clients. Without it, no holder is identified through this node.
   */
  readonly clients?: ClientAccess;
  /** The servers behind this node. */
  readonly replication?: Replication;
  status(): MasterStatus;
  /**
   * The time on the node's clock, Unix milliseconds; null before its first reading. Unlike `clockOffsetMs`, it does not move with one late reply.
   *
   * @param resource in a Redis Cluster, selects the clock of the shard that has this key
   */
  estimateTime?(resource?: string): number | null;
  /** Reads the state of the node and updates `status()`. */
  probe(): Promise<MasterStatus>;
  /** Slows down the routine probes; null restores them. */
  setProbeInterval?(intervalMs: number | null): void;
  /** Calls back when the state or condition changes, or whether the node votes. @returns unsubscribes */
  onChange(listener: () => void): () => void;
  read(resources: readonly string[], options?: ReadOptions): Promise<ReadAnswer>;
  /** As `read`, but keys on unread shards of a Redis Cluster are left out instead of failing the call. */
  readAvailable?(resources: readonly string[], options?: ReadOptions): Promise<ReadAnswer>;
  /** As `readAvailable`, for names that are probably missing or forbidden. Those may be left out. */
  readGuessed?(resources: readonly string[]): Promise<ReadAnswer>;
  /** Whether none of these keys exists, by one command. False also when that is not known. */
  areGone?(resources: readonly string[]): Promise<boolean>;
  /** What `scan` and `readAvailable` leave out now; null unless the node is a Redis Cluster. `onChange` reports changes. */
  listGaps?(): readonly ShardGap[] | null;
  scan(step: ScanStep): Promise<ScanAnswer>;
  /**
   * Reports changes of keys, over a connection of its own.
   * @param prefixes only of keys with one of these; none = every key. No prefix may begin with another one.
   */
  follow(prefixes: readonly string[], listener: ChangeListener): ChangeFeed;
  /** How often databases were exchanged (SWAPDB), which `follow` does not report before Redis 8; null when the server does not tell. */
  swaps(): Promise<number | null>;
  /** Number of keys by logical database, without empty ones; null when the server does not tell. */
  keyspace(): Promise<ReadonlyMap<number, number> | null>;
  /**
   * Releases a lock as its own client would, if it still is exactly what the recipe expects, in one atomic step. Then calls `grantNextWaiter`.
   *
   * The change is sent at most once, and only to the server that `read` reaches. If it was sent and no reply came, the answer is `timeout` or has `isReplyLost`.
   *
   * @param isUntouched called once the server watches the key. If it returns false, or the key is written afterward, the
   * answer is `changed`. Where WATCH is not possible, it is called anew right before an unguarded change.
   */
  releaseLock(recipe: ReleaseRecipe, isUntouched?: (isGuarded: boolean) => Promise<boolean>): Promise<ChangeAnswer>;
  /** False if the key's server is known to allow no `WATCH`, or cannot be told from another by its run ID. */
  canGuard?(resource: string): boolean;
  /** Writes a string. The answer is `changed` if the key exists. */
  writeIfAbsent(resource: string, value: Buffer, ttlMs: number | null): Promise<ChangeAnswer>;
  /** Hands a free key to the first waiter for a fair lock, if there is one. To be called after a release that ignored the queue. */
  grantNextWaiter(resource: string): Promise<void>;
  /** Replaces the value if it still is exactly `seen`, in one atomic step. The remaining time stays. Otherwise as `releaseLock`. */
  compareAndSwap(
    resource: string,
    seen: Buffer,
    replacement: Buffer,
    expiresAt?: readonly number[],
    isUntouched?: (isGuarded: boolean) => Promise<boolean>,
  ): Promise<ChangeAnswer>;
  /**
   * When a key expires, as Unix time in milliseconds on the node's clock; -1 without a TTL, null without a key or a reply. Given such times as
   * `expiresAt`, `releaseLock` and `compareAndSwap` only change a key that expires at one of them.
   */
  readExpiry?(resource: string): Promise<number | null>;
  /** The values of some fields of a hash; null if it cannot be read. */
  readFields?(key: Bytes, fields: readonly string[]): Promise<readonly (Buffer | null)[] | null>;
  /** The start of a key's value, for display. */
  readValue?(resource: string): Promise<ValueAnswer>;
  /** Reads who waits for a lock, where its client stores that. */
  waiters(source: WaiterSource): Promise<WaiterAnswer>;
  /**
   * Reads the idle time of each key; an item is null if its key is missing. The whole result is null if the server
   * reports no idle times, or if another console's reads may reset them. This process tracks its own reads of a key
   * only from the first call that names the key.
   */
  readIdle?(resources: readonly string[]): Promise<readonly (IdleTime | null)[] | null>;
  /** For a search of key names: one new scanner per server, so one per shard of a Redis Cluster. The caller closes them. */
  createKeyScanners?(): Promise<readonly KeyScanner[]>;
  /** Finds the connections that use a key, or try to take any, with MONITOR. */
  trace?(request: TraceRequest): Promise<TraceAnswer>;
  /**
   * Lists the reasons why a console that stalls during a trace could fill the memory of this node's servers; empty if
   * it cannot.
   */
  listTraceRisks?(): Promise<readonly string[]>;
  /** Why MONITOR should not run on this node by default: it is busy, or has one of those risks. Otherwise null. */
  findTraceObstacle?(signal: AbortSignal): Promise<string | null>;
  /** The errors and evictions that keep occurring on this node's servers, the most frequent first. */
  listRising?(): readonly RisingCounter[];
  /** The counters of the errors that have kept occurring, and that no healthy client causes. */
  listLastingErrors?(): readonly string[];
  /** Whether the next probe may add to `listRising`, because the node has too few recent readings. */
  needsSecondReading?(counters?: readonly string[]): boolean;
  /** The servers on which MONITOR can run for this node: its one server, or the primaries of a Redis Cluster. */
  listTracedServers?(): readonly TracedServer[];
  /**
   * Ends a quarantine at once, after an operator has confirmed that no lock can be held now. Only with a *restart
   * guard*, which keeps a node that may have lost its keys from voting for a while: its *quarantine*.
   */
  bootstrap(): Promise<BootstrapAnswer>;
  /** Excludes the node from votes for a planned restart. Only with the full restart guard, and only while it votes. */
  drain(): Promise<DrainAnswer>;
  /** Lets a drained node vote again: at once if this process drained it, else after a quarantine. */
  undrain(): Promise<DrainAnswer>;
  close(): Promise<void>;
}
