// Results and errors as node-redlock 5 reports them. Applications compare the names and messages, so these must not change.

import type { Cluster, Redis } from "ioredis";
import { type AcquireVote, describeVote, type ExtendVote, type ReleaseVote } from "@/lib/engine/core";

export type Client = Redis | Cluster;
export type Vote = AcquireVote | ExtendVote | ReleaseVote;
export type Attempts = readonly Promise<ExecutionStats>[];

export type ClientExecutionResult =
  | { client: Client; vote: "for"; value: number }
  | { client: Client; vote: "against"; error: Error };

export type ExecutionStats = {
  readonly membershipSize: number;
  readonly quorumSize: number;
  readonly votesFor: Set<Client>;
  readonly votesAgainst: Map<Client, Error>;
};

export type ExecutionResult = { attempts: Attempts };

export const NO_QUORUM = "The operation was unable to achieve a quorum during its retry window.";
export const ALREADY_EXPIRED = "Cannot extend an already-expired lock.";

/** The vote of one node. Unlike in the main entry, no call rejects with it. */
export class ResourceLockedError extends Error {
  // A field is enumerable, so the message appears in JSON.
  override readonly message: string;
  override name = "ResourceLockedError";

  constructor(message: string) {
    super(message);
    this.message = message;
  }
}

export class ExecutionError extends Error {
  override readonly message: string;
  readonly attempts: Attempts;
  override name = "ExecutionError";

  constructor(message: string, attempts: Attempts) {
    super(message);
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
