// Results and errors as node-redlock 5 reports them. Applications compare the names and messages, so these must not change.

import type { Cluster, Redis } from "ioredis";
import { type AcquireVote, describeVote, type ExtendVote, type ReleaseVote } from "@/lib/engine/core";

export type Client = Redis | Cluster;
export type Vote = AcquireVote | ExtendVote | ReleaseVote;
export type Attempts = readonly Promise<ExecutionStats>[];

/** One client's vote. The type exists for code written for node-redlock; no call returns it. */
export type ClientExecutionResult =
  { client: Client; vote: "for"; value: number } | { client: Client; vote: "against"; error: Error };

/** The votes of one attempt. */
export type ExecutionStats = {
  /** The number of clients. */
  readonly membershipSize: number;
  /** The number of votes in favor that an operation needs. */
  readonly quorumSize: number;
  readonly votesFor: Set<Client>;
  /** The clients whose node refused or failed, each with the reason. */
  readonly votesAgainst: Map<Client, Error>;
};

/** The result of a release. `attempts` has the votes of each attempt, oldest first. */
export type ExecutionResult = { attempts: Attempts };

export const NO_QUORUM = "The operation was unable to achieve a quorum during its retry window.";
export const ALREADY_EXPIRED = "Cannot extend an already-expired lock.";

/**
 * One node's refusal: another token holds a resource there, or the lock is gone. It appears in `error` events and in
 * `votesAgainst`. Unlike in `redlock-console`, no call rejects with it.
 */
export class ResourceLockedError extends Error {
  // A field is enumerable, so the message appears in JSON.
  override readonly message: string;
  override name = "ResourceLockedError";

  constructor(message: string) {
    super(message);
    this.message = message;
  }
}

/** An acquire, extend or release did not reach a quorum, or the lock to extend had already expired. */
export class ExecutionError extends Error {
  override readonly message: string;
  /** The votes of each attempt, oldest first, up to the last 1,000. */
  readonly attempts: Attempts;
  override name = "ExecutionError";

  /** @param cause why the nodes could not decide the operation, as in an outage */
  constructor(message: string, attempts: Attempts, cause: string | null = null) {
    super(message, cause === null ? undefined : { cause });
    this.message = message;
    this.attempts = attempts;
  }
}

/** @returns null for a vote in favor */
export function voteToError(vote: Vote, resourceCount: number): Error | null {
  switch (vote.kind) {
    case "granted":
    case "extended":
    case "released":
      return null;
    case "refused":
    case "missing":
    case "gone":
      return new ResourceLockedError(`The operation was applied to: 0 of the ${resourceCount} requested resources.`);
    case "unreachable":
      return new Error("Connection is closed.", { cause: vote.reason });
    case "error":
      return new Error(vote.reason);
    default:
      return new Error(describeVote(vote));
  }
}
