import type { AcquireVote, Ballot, ExtendVote, ReleaseVote } from "./ports";
import type { NodeId, Token } from "./units";

/** A lock's resources and token: all that is needed to extend or release it, even from another process. */
export interface LockKey {
  /** The names of the locked resources. */
  readonly resources: readonly string[];
  /** The random value that proves ownership. Keep it secret: it is enough to release the lock. */
  readonly token: Token;
}

/** Stands in for the vote of a node that had not answered when the other votes decided the outcome. */
export interface Pending {
  readonly kind: "pending";
}

/** The nodes' votes that led to an outcome. */
export interface Counted<Vote> {
  /**
   * One ballot per configured node, from the last attempt. The vote of a node that had not answered when the outcome
   * was decided is `pending`. Empty when no request was sent.
   */
  readonly ballots: readonly Ballot<Vote | Pending>[];
  /** Resolves with the final ballots once every node has answered or timed out. */
  settled(): Promise<readonly Ballot<Vote>[]>;
}

/**
 * Why an acquire ended without a lock.
 * - `held_by_other`: other holders, or keys that are not locks, leave too few nodes for a quorum.
 * - `quorum_unreachable`: too few nodes answered or were allowed to vote.
 * - `too_late`: a quorum granted the lock, but too little validity was left.
 * - `deadline`: `waitMs` left no time for another attempt. The `ballots` say why the last one failed.
 * - `aborted`: the caller's signal aborted, or `shutdown()` was called.
 */
export type Refusal =
  /** Other holders, or keys that are not locks, leave too few nodes for a quorum. */
  | "held_by_other"
  /** Too few nodes answered, or could vote, for a quorum. */
  | "quorum_unreachable"
  /** A quorum granted, but too little of the validity was left. */
  | "too_late"
  /** The caller's deadline passed before another attempt. */
  | "deadline"
  /** The caller's AbortSignal fired, or the engine is shutting down. */
  | "aborted";

/**
 * The result of `tryAcquire()`: `acquired` with the `lock`, or `not_acquired` with the reason in `refusal`. Both are
 * truthy, so test `kind`.
 *
 * `attempts` is the number of attempts, including those that another caller of this process made in this call's place.
 * `Held` is the type of the lock.
 */
export type AcquireOutcome<Held> = Counted<AcquireVote> & { readonly attempts: number } & (
    | { readonly kind: "acquired"; readonly lock: Held }
    | { readonly kind: "not_acquired"; readonly refusal: Refusal }
  );

/**
 * The result of `tryUsing()`: `done` with the function's return `value`, or `not_acquired` with the reason in
 * `refusal`, in which case the function did not run.
 */
export type UsingOutcome<Value> =
  { readonly kind: "done"; readonly value: Value } | { readonly kind: "not_acquired"; readonly refusal: Refusal };

/**
 * The result of an extension. Its `kind` is one of:
 * - `extended`: a quorum confirmed it.
 * - `lost`: the lock has ended, or too few nodes still have it. Nothing was deleted.
 * - `unknown`: too few nodes confirmed it in time, or it left no more validity than `minValidityMs`. The lock keeps its
 *   remaining validity.
 * - `capped`: `maxExtensions` or `maxHoldMs` forbids it. The lock keeps its remaining validity.
 */
export type ExtendOutcome = Counted<ExtendVote> &
  (
    | {
        readonly kind: "extended";
        /** How long the lock may be relied on after the extension, in milliseconds. */
        readonly validityMs: number;
        /** Nodes on which the key was missing and is being restored. */
        readonly healing: readonly NodeId[];
      }
    /** A quorum can no longer confirm: the keys expired or have another holder. Nothing was deleted. */
    | { readonly kind: "lost" }
    /** Too few nodes answered. The lock keeps the validity it had. */
    | { readonly kind: "unknown" }
    /** `maxExtensions` or `maxHoldMs` is reached. No request was sent, and the lock keeps the validity it has. */
    | { readonly kind: "capped" }
  );

/** The result of a release, with each node's vote. */
export interface ReleaseOutcome extends Counted<ReleaseVote> {
  /**
   * What the release found.
   * - `released`: the keys were deleted on a quorum.
   * - `expired`: too few nodes still had the lock for a quorum, so it had already ended.
   * - `lost`: a quorum has another holder.
   * - `unknown`: too few nodes answered, or the lock was detached and nothing was sent. Remaining keys expire.
   */
  readonly kind: "released" | "expired" | "lost" | "unknown";
}
