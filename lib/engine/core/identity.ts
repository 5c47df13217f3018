// The ports between the engine and whatever announces its process on the nodes. Locking never depends on them.

import type { LockKey } from "./outcomes";
import type { LockNode } from "./ports";
import type { Fingerprint, Token } from "./units";

/**
 * Tells the console how a lock is meant to be used, so that it does not report that use as a problem.
 * - `leader`: the lock is held indefinitely while others wait, as in a leader election.
 * - `expire`: the lock is left to expire instead of being released.
 */
export type LockIntent = "leader" | "expire";

/** The process that holds a lock, as it describes itself. The values are not authenticated. */
export interface HolderClient {
  /** An identifier of the process and its `clientName`. It changes when the process restarts. */
  readonly id: string;
  /** The process's `clientName` setting; by default, its script's file name. */
  readonly name: string;
  /** The host name of the process's machine. */
  readonly host: string;
  /** The process ID on that machine. */
  readonly pid: number;
}

/**
 * Publishes on the nodes which process holds which lock, so that the console can name holders. The engine calls it.
 *
 * `nodes` is always the very array from the engine's constructor or from `currentNodes`, so it identifies the database.
 */
export interface Identity {
  /** A new lock token that names this client. Called once per acquire attempt. */
  token(intent: LockIntent | undefined): Token;
  /** The intent that a token of any client was made with. */
  intentOf(token: Token): LockIntent | undefined;
  fingerprint(token: Token): Fingerprint;
  /** Called once, at the end of the engine's constructor. */
  attach(activity: Activity): void;
  /** An acquire or an extension is about to be sent. The token may be another client's. Must not throw. */
  announce?(nodes: readonly LockNode[], token: Token, ttlMs: number): void;
  /** The lock's keys may now last for `ttlMs`. Called after each acquire, takeover and extension, before the holder learns of it. Must not throw. */
  recordGrant?(key: LockKey, ttlMs: number, nodes: readonly LockNode[]): void;
  /** A lock was extended without its handle. The token may be another client's. Must not throw. */
  recordExtensionByToken?(key: LockKey, ttlMs: number, nodes: readonly LockNode[]): void;
  /** A release or a takeover has shown that the lock is gone. Called before the caller learns of it. Must not throw. */
  recordRelease?(key: LockKey): void;
  /** The holder is releasing a lock whose validity has ended, or has found it lost. Called once for each. Must not throw. */
  recordLateRelease(release: LateRelease): void;
  /** Null when the holder is not identified. */
  findHolder(resource: string, fingerprint: Fingerprint, nodes: readonly LockNode[]): Promise<HolderClient | null>;
}

interface CallReport {
  readonly nodes: readonly LockNode[];
  /** The resources as the application named them, without a key prefix. */
  readonly resources: readonly string[];
  readonly label: string | null;
  readonly intent: LockIntent | null;
}

export interface HoldReport extends CallReport {
  readonly fingerprint: Fingerprint;
  readonly heldMs: number;
  readonly validMs: number;
  /** The holder has the lock's signal, so a release request reaches it. */
  readonly canRequestRelease: boolean;
  /** Time since the first release request; null without one. */
  readonly releaseRequestedMsAgo: number | null;
  /** The last call of `progress`, and the longest time without one before that. */
  readonly progress?:
    | { readonly msAgo: number; readonly longestGapMs: number; readonly note: string | null }
    | undefined;
  /** The last call of `check`, and the number of calls. */
  readonly checks?: { readonly msAgo: number; readonly count: number } | undefined;
}

/** A release that came after the lock was lost, or that no quorum confirmed. */
export interface LateRelease extends CallReport {
  readonly fingerprint: Fingerprint;
  /** The time from the grant to the call of `release`. */
  readonly heldMs: number;
  /** The time since the call of `release`. */
  readonly releasedMsAgo?: number;
  /** It is no release: the holder's check has found the keys gone. The times are those of that check. */
  readonly isLoss?: boolean;
}

/** One waiting call. */
export interface WaitReport extends CallReport {
  readonly waitingMs: number;
  readonly isFair: boolean;
}

/** Offered by the engine: its current locks and waits, and what an operator can ask of them. */
export interface Activity {
  /** All nodes that the engine is configured with. */
  nodes?(): readonly LockNode[];
  holds(): readonly HoldReport[];
  /** Longest wait first. */
  waits(): readonly WaitReport[];
  /** The nodes of each lock that has ended while its `using` function still runs. */
  overruns(): readonly (readonly LockNode[])[];
  /** Aborts the holder's signal, and releases nothing. `resource` guards against two tokens with one fingerprint. */
  requestRelease(
    fingerprint: string,
    details?: { readonly reason?: string; readonly resource?: string },
  ): "requested" | "not_listening" | "not_held";
  /** Reads the lock on the nodes, and ends it if no quorum can have it. Never rejects. */
  verify(fingerprint: string): Promise<"lost" | "held" | "unknown" | "not_held">;
}
