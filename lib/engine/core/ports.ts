import type { Fingerprint, MonotonicMs, NodeId, Token } from "./units";

/** The time, as the engine reads it. In production `performance.now` and `setTimeout`; in the simulation a list of virtual timers. */
export interface Clock {
  /** Monotonic time in milliseconds; never the wall clock, which an administrator or NTP can set. */
  now(): MonotonicMs;
  /**
   * Runs `callback` once after `delayMs`. The timer keeps the process alive only with `keepsAlive`, which is for timers that a pending call waits for.
   * @returns cancels the call; without effect when it has already run
   */
  schedule(delayMs: number, callback: () => void, keepsAlive?: boolean): () => void;
  /**
   * Set on a test clock that advances only when told to. Its time stands still while the test awaits a call, so the
   * engine must not pause before it takes a free lock.
   */
  readonly isManual?: true;
}

/** Random values, as the engine needs them. */
export interface Random {
  /** A new token: 20 bytes from a secure source, as 40 hexadecimal digits. */
  token(): Token;
  /** Uniform in [0, 1), for delays only. */
  fraction(): number;
}

export interface TimedRequest {
  /** Unique in this process, and the same for all nodes. It becomes the ID of the markers that they lack. */
  readonly serial?: number;
  /** How much longer the engine may wait for the vote, milliseconds. Null or left out: the node's own timeout applies. */
  timeLeftMs?(): number | null;
}

/** Common to the requests for the keys of one lock. Each is sent at most once; the node applies it to all resources or to none. */
interface KeysRequest extends TimedRequest {
  readonly resources: readonly string[];
  readonly token: Token;
  readonly ttlMs: number;
  /**
   * True once the engine no longer needs the vote. A node that needs several commands (the server does not know the script, so its source must be sent)
   * checks this before each further command: one that is sent after the caller gave up would leave a key without an owner.
   */
  isCancelled(): boolean;
}

/** The fencing token that a node should issue with its grant, see `fencing.ts`. */
export interface FenceProposal {
  /**
   * The number to issue. A node that has already issued this or a higher one for any of the resources issues its
   * highest plus one.
   */
  readonly fence: number;
  /** A node that would have to issue more than this does not grant: one of the clocks is far wrong. */
  readonly limit: number;
}

/** A waiter's entry in the queue that a node keeps for a resource. The earliest `since` is first, then the lower name. */
export interface QueuePlace {
  /** Unique, and the same during one wait. */
  readonly waiter: string;
  /** When the wait began on the clocks of the nodes, milliseconds; null = not known, so that each node uses its own time. */
  readonly since: number | null;
  /** Counts the acquires of this waiter, from 1. A node ignores a round older than the last it has received. */
  readonly round: number;
  /** A waiter that has sent nothing for this long counts as dead, milliseconds. */
  readonly aliveForMs: number;
  /** How long a key that was handed to this waiter lives, unless the waiter acquires it, milliseconds. */
  readonly handOverMs: number;
}

export interface AcquireRequest extends KeysRequest {
  /** Left out, the node issues no fence. */
  readonly proposal?: FenceProposal;
  /**
   * For a fair lock: only the head of the queue is granted a free key, or a key with an earlier token of the same waiter, which `token` replaces in one
   * step. Any other waiter is added to the queue, and a free key is handed to the head. For a single resource, and only where the node has `handOver`.
   */
  readonly queue?: QueuePlace;
}

export interface ExtendRequest extends KeysRequest {
  /** For a takeover: a key with one of these tokens counts as the lock's too, and gets `token` in the same step. */
  readonly replaces?: readonly Token[] | undefined;
}

/** Restores the keys on a node that lost them, only where they are missing. `ttlMs` is what is left of the validity. */
export interface HealRequest extends KeysRequest {}

/** Raises the counters of all resources to `fence` if all of them hold `token`; otherwise none. */
export interface RaiseFenceRequest extends Pick<KeysRequest, "resources" | "token" | "isCancelled"> {
  readonly fence: number;
}

/** Gives a node without fence counters a first value: it issues only higher ones. Counters that exist are raised only in the guard mode `auto`. */
export interface RestoreFenceRequest extends Pick<KeysRequest, "isCancelled"> {
  readonly fence: number;
  /** So many nodes lost their counters together that `fence` may be too low. An operator should be told. */
  readonly isGuess: boolean;
  /** Sets `hasFences` in the marker with this ID. */
  readonly markerId?: string | undefined;
}

/** Deletes the keys that still hold `token`. Must be executed after an acquire of the same token that was sent earlier. */
export interface ReleaseRequest extends TimedRequest {
  readonly resources: readonly string[];
  readonly token: Token;
  /**
   * How long the keys can live at most, milliseconds from now. A node that is unreachable gets the release when it is back, if that is within this time.
   * Later the keys have expired.
   */
  readonly keepTryingForMs: number;
  /** The lock is still valid, so its keys hold the token unless another program has overwritten them. */
  readonly isValid?: boolean;
  /**
   * For a fair lock: removes this waiter from the queue, and hands the key to the head of the queue instead of deleting it. A key with an earlier token of
   * the waiter counts as its own. `round` is its last one; if the node has received a later round, only a key with `token` is handed over.
   */
  readonly queue?: Pick<QueuePlace, "waiter" | "round">;
}

/** What a node offers to waiters in its queues, besides `queue` in acquires and releases. */
export interface HandOver {
  /** The server's clock, approximately, milliseconds; null when it is not known. */
  now(): number | null;
  /**
   * Calls `onHandOver` when a key was handed to `waiter`, with the round whose token the key holds; with null when notifications may have been lost. A
   * notification is a hint to acquire now, not a vote.
   *
   * @returns stops it
   */
  listen(waiter: string, onHandOver: (round: number | null) => void): () => void;
}

/** The key that made a node refuse: another holder's lock, or a key of a type that no lock has. */
export interface Obstacle {
  /** The name of the resource whose key is in the way. */
  readonly resource: string;
  /** The fingerprint (a short hash) of the key's value; null when the key is not a string. */
  readonly holder: Fingerprint | null;
  /** Milliseconds until the key expires; null when it never does. */
  readonly remainingMs: number | null;
  /** Redis type name when the key is not a string (`hash`, `zset`, …), else null. */
  readonly foreignType: string | null;
  /** Waiters before this one in the node's queue. Only for a fair lock. */
  readonly ahead?: number;
}

/**
 * Why a node cast no vote.
 * - `timeout`: it did not answer in time.
 * - `unreachable`: it is disconnected or unresponsive.
 * - `quarantined`: the restart guard excludes it for another `forMs` milliseconds.
 * - `error`: the request failed, or the node is not safe to use. `reason` may be the server's own message.
 */
export type Fault =
  | { readonly kind: "timeout" }
  | {
      readonly kind: "unreachable";
      readonly reason: string;
      /**
       * How long the node has been unavailable, if the engine may wait for it. An acquire or extension was not sent and may be offered again. A release gets
       * a second vote if the node reconnects in time.
       */
      readonly downForMs?: number;
      /** The request may have been executed, so it must not be sent again. */
      readonly isReplyLost?: true;
    }
  | { readonly kind: "quarantined"; readonly forMs: number; readonly reason: string }
  /**
   * `lacksFence`: the node would have granted, but it has lost its fence counters, or never had any. `code` is `clock`
   * if the node is unsafe and its clock has a fault.
   */
  | { readonly kind: "error"; readonly reason: string; readonly lacksFence?: true; readonly code?: "clock" };

export type AcquireVote =
  /** With the fence that was issued, if one was proposed. */
  { readonly kind: "granted"; readonly fence?: number } | ({ readonly kind: "refused" } & Obstacle) | Fault;

/** A node's losses of keys, as the guard mode `auto` records them. Times are monotonic, and -Infinity for never. */
export interface Marker {
  /** New after each loss. Nodes have the same one only if one vote found all their markers missing. */
  readonly id: string;
  /** Of the last loss, see `describeLoss`. */
  readonly cause: string;
  /** Changes when the server restarts or is replaced. Where that cannot be read, it changes whenever it may have. */
  readonly run: string;
  /** When a restart, a flush and an eviction were last noticed. */
  readonly restartedAt: number;
  readonly flushedAt: number;
  readonly evictedAt: number;
  /** When it last restarted without its data, as a process saw. */
  readonly emptiedAt: number;
  /** When its marker was found missing, unless it is known to have restarted then or since. Such a node may be new. */
  readonly createdAt: number;
  /** Whether its fence counters were restored after the loss. */
  readonly hasFences: boolean;
}

/** A vote with the marker that the node had when it voted. A node without the guard mode `auto` has none. */
export type Marked<Vote> = Vote & { readonly marker?: Marker | undefined };

/** A `quarantined` vote with a marker is that of a node in its grace period, which does not have the key. */
export type MarkedVote = Marked<AcquireVote>;

/** A held lock whose keys a node is asked about. */
export interface CheckedLock extends Pick<KeysRequest, "resources" | "token"> {
  /** Raises the keys to this TTL. Set for all locks of a check, or for none. */
  readonly reclaim?: Reclaim;
}

/** What a holder restores on a node that has restarted. */
export interface Reclaim {
  readonly ttlMs: number;
  /** In the grace period, also writes keys that are absent, were handed to a waiter, or have a `replaced` token. */
  readonly mayWrite: boolean;
  /** The lock's fencing token, to which the counters are raised. */
  readonly fence: number | null;
  /** The tokens that the lock took over. */
  readonly replaced: readonly Token[];
}

/** What a node has of a lock. `extended` only says that it has all its keys. */
export type KeyAnswer = Marked<Exclude<ExtendVote, Fault>>;

/** What a node offers in the guard mode `auto`, besides the markers in its votes. */
export interface AutoGuard {
  /** The marker of its last reply. */
  readonly marker: Marker | undefined;
  /** Sent at once or not at all, in order with the votes. A node that is down tries to connect, also without locks. @returns one answer per lock */
  check(locks: readonly CheckedLock[], serial?: number): Promise<readonly Marked<ExtendVote>[]>;
  /** Calls back when the node can vote on a new connection, and keeps it connected. @returns stops it */
  onReconnect(listener: () => void): () => void;
}

export type ExtendVote =
  | { readonly kind: "extended" }
  /** No key: it expired, or the node was flushed or restarted empty. The key may be restored, but this is no vote. */
  | { readonly kind: "missing"; readonly resource: string }
  /** The key has another holder now. */
  | ({ readonly kind: "refused" } & Obstacle)
  | Fault;

export type HealVote = { readonly kind: "healed" } | ({ readonly kind: "refused" } & Obstacle) | Fault;

export type ReleaseVote =
  /** Every resource held the token and was deleted. */
  | { readonly kind: "released" }
  /** At least one resource had no key. Those that held the token were deleted. */
  | { readonly kind: "gone" }
  /** At least one resource holds something else. Those that held the token were deleted. */
  | ({ readonly kind: "refused" } & Obstacle)
  | Fault;

export type RaiseFenceVote =
  | { readonly kind: "raised" }
  | { readonly kind: "missing"; readonly resource: string }
  | ({ readonly kind: "refused" } & Obstacle)
  | Fault;

/** The highest fence that a node has issued; null when it has lost its counters, or never had any. */
export type FenceReading =
  { readonly kind: "high_water"; readonly fence: number | null; readonly marker?: Marker | undefined } | Fault;

export type RestoreFenceVote = { readonly kind: "restored" } | Fault;

/** Receives the votes of several nodes. */
export interface VoteSink<Vote> {
  /** @param nodeIndex as given with the request @param tookMs from the request to the reply */
  vote(nodeIndex: number, vote: Vote, tookMs: number): void;
}

/**
 * One independent Redis master, as the algorithm needs it.
 *
 * An implementation guarantees: the promises never reject; a request is executed at most once; requests to one node are executed in the order sent, so
 * that a release comes after the acquire of the same token; a node that is down answers `unreachable` at once. It needs no timers: the engine stops
 * waiting by itself.
 */
export interface LockNode {
  readonly id: NodeId;
  /** Left out, the node keeps no queues, and fair locks are not available. */
  readonly handOver?: HandOver | undefined;
  /** Left out, the node's votes have no marker. */
  readonly autoGuard?: AutoGuard | undefined;
  /** Time limit of a vote at the moment, by measured round trips. Left out, 50 ms. */
  readonly limits?: { readonly voteMs: number } | undefined;
  /** `runId` identifies the server, where it is known. */
  status?(): { readonly isVoting: boolean; readonly runId?: string | null };
  acquire(request: AcquireRequest): Promise<MarkedVote>;
  extend(request: ExtendRequest): Promise<Marked<ExtendVote>>;
  heal(request: HealRequest): Promise<HealVote>;
  release(request: ReleaseRequest): Promise<ReleaseVote>;
  raiseFence(request: RaiseFenceRequest): Promise<RaiseFenceVote>;
  readFence(): Promise<FenceReading>;
  restoreFence(request: RestoreFenceRequest): Promise<RestoreFenceVote>;
}

/** One node's answer to an acquire, extension or release. */
export interface Ballot<Vote> {
  /** The node's name, usually its address. */
  readonly node: NodeId;
  /** What the node answered, or why it did not; see its `kind`. */
  readonly vote: Vote;
  /** The time from the request to the answer, in milliseconds; null when the node has not answered. */
  readonly roundTripMs: number | null;
}
