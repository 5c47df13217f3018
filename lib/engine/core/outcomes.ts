import type { AcquireVote, Ballot, ExtendVote, ReleaseVote } from "./ports";
import type { NodeId, Token } from "./units";

/** All that is needed to extend or release a lock, also from another process. */
export interface LockKey {
  readonly resources: readonly string[];
  readonly token: Token;
}

/** The node had not answered when the other votes decided. */
export interface Pending {
  readonly kind: "pending";
}

/** The votes behind an outcome. */
export interface Counted<Vote> {
  /**
   * One ballot per configured node, of the last attempt. Nodes that had not answered when the other votes decided are pending. Empty when no request
   * was sent.
   */
  readonly ballots: readonly Ballot<Vote | Pending>[];
  /** The ballots once every node has answered or its time limit has passed. */
  settled(): Promise<readonly Ballot<Vote>[]>;
}

/** Why an acquire ended without a lock. */
export type Refusal =
  /** Other holders, or keys that are not locks, leave too few nodes for a majority. */
  | "held_by_other"
  /** Too few nodes answered, or could vote, for a majority. */
  | "quorum_unreachable"
  /** A majority granted, but too little of the validity was left. */
  | "too_late"
  /** The caller's deadline passed before another attempt. */
  | "deadline"
  /** The caller's AbortSignal fired. */
  | "aborted";

/** `Held` is the acquired lock. `attempts` includes those that another caller of this process made in its place. */
export type AcquireOutcome<Held> = Counted<AcquireVote> & { readonly attempts: number } & (
    | { readonly kind: "acquired"; readonly lock: Held }
    | { readonly kind: "not_acquired"; readonly refusal: Refusal }
  );

/** Of `tryUsing`. */
export type UsingOutcome<Value> =
  | { readonly kind: "done"; readonly value: Value }
  | { readonly kind: "not_acquired"; readonly refusal: Refusal };

export type ExtendOutcome = Counted<ExtendVote> &
  (
    | {
        readonly kind: "extended";
        readonly validityMs: number;
        /** Nodes on which the key was missing and is being restored. */
        readonly healing: readonly NodeId[];
      }
    /** A majority can no longer confirm: the keys expired or have another holder. Nothing was deleted. */
    | { readonly kind: "lost" }
    /** Too few nodes answered. The lock keeps the validity it had. */
    | { readonly kind: "unknown" }
    /** `maxExtensions` or `maxHoldMs` is reached. No request was sent, and the lock keeps the validity it has. */
    | { readonly kind: "capped" }
  );

export interface ReleaseOutcome extends Counted<ReleaseVote> {
  /**
   * released: deleted on a majority. expired: too few nodes still had the keys for a majority, and none has them now. lost: a majority has another
   * holder. unknown: too few nodes answered; the remaining keys expire.
   */
  readonly kind: "released" | "expired" | "lost" | "unknown";
}
