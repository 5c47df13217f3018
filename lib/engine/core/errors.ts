import { formatDuration } from "./duration";
import type { AcquireOutcome, ExtendOutcome, Pending, Refusal, ReleaseOutcome } from "./outcomes";
import type { AcquireVote, Ballot, ExtendVote, HealVote, ReleaseVote } from "./ports";
import type { NodeId } from "./units";

type FailedAcquire = Extract<AcquireOutcome<unknown>, { readonly kind: "not_acquired" }>;
type FailedExtend = Exclude<ExtendOutcome, { readonly kind: "extended" }>;
type AnyVote = AcquireVote | ExtendVote | HealVote | ReleaseVote | Pending;

/** The nodes' votes in one attempt, in node-redlock's format. `ExecutionError.attempts` has one for each attempt. */
export interface ExecutionStats {
  /** The number of configured nodes; 0 if the call failed before any node was contacted. */
  readonly membershipSize: number;
  /** The number of votes in favor that the call needed; 0 if no node was contacted. */
  readonly quorumSize: number;
  /**
   * The nodes that granted or extended the lock. Each is represented by the ioredis client that was passed to
   * `new Redlock`, or by its name if it was passed in another form.
   */
  readonly votesFor: Set<unknown>;
  /** The nodes that refused or failed, represented as in `votesFor`, each with the reason as an error. */
  readonly votesAgainst: Map<unknown, Error>;
}

interface ErrorDetails {
  readonly cause?: unknown;
  readonly attempts?: () => readonly Promise<ExecutionStats>[];
}

/**
 * An acquire or extension failed. This is also the base class of `ResourceLockedError` and `LockLostError`. If nodes
 * voted, the message lists each vote, and `outcome` has the votes as data.
 */
export class ExecutionError extends Error {
  override readonly name: string = "ExecutionError";
  /**
   * The outcome of the failed acquire or extension, with each node's vote. Null when the error has another origin, such
   * as `lock.check()` on an expired lock.
   */
  readonly outcome: FailedAcquire | FailedExtend | null;
  readonly #attempts: () => readonly Promise<ExecutionStats>[];

  constructor(message: string, outcome: FailedAcquire | FailedExtend | null, options: ErrorDetails = {}) {
    super(message, options);
    this.outcome = outcome;
    this.#attempts = options.attempts ?? (() => []);
  }

  /**
   * The votes of the latest attempts (about a hundred at most), oldest first, in node-redlock's format. Each promise
   * resolves when every node has answered or timed out. They are computed on each read.
   */
  get attempts(): readonly Promise<ExecutionStats>[] {
    return this.#attempts();
  }
}

/** An acquire failed because a resource is already locked on so many nodes that no quorum is left. */
export class ResourceLockedError extends ExecutionError {
  override readonly name = "ResourceLockedError";
}

/** The lock is no longer held: its validity has ended, too few nodes have it for a quorum, or it was released. */
export class LockLostError extends ExecutionError {
  override readonly name = "LockLostError";
}

/**
 * `shutdown()` was called: no more locks are granted, and holders should finish and release. It is the abort reason of
 * each lock's signal, and the `cause` of the error of a refused `acquire`.
 */
export class ShutdownError extends Error {
  override readonly name = "ShutdownError";

  constructor() {
    super("redlock is shutting down");
  }
}

/**
 * The abort reason of a lock's signal when an operator asks the holder, through the console, to finish and release. The
 * lock is still held.
 */
export class ReleaseRequestedError extends Error {
  override readonly name = "ReleaseRequestedError";
  /** The reason that the operator gave; null without one. */
  readonly reason: string | null;

  constructor(resources: readonly string[], reason?: string) {
    super(`an operator requested the release of ${resources.join(", ")}${reason ? `: ${reason}` : ""}`);
    this.reason = reason || null;
  }
}

const HELD_HERE =
  ". The holder is this process. Locks are not reentrant: if the call is nested, remove it; if not, raise waitMs";
const DENIALS: readonly AnyVote["kind"][] = ["refused", "missing", "gone"];
const END_QUARANTINE = ". Wait, or if you are sure that no client holds any lock, call bootstrap()";

/**
 * Builds the error that `acquire` throws.
 * @param details its `cause` is the reason of the caller's signal, or a `ShutdownError`, if that ended the wait
 */
export function acquireError(
  resources: readonly string[],
  outcome: FailedAcquire,
  {
    isHeldHere = false,
    isContested = false,
    ...details
  }: ErrorDetails & { readonly isHeldHere?: boolean; readonly isContested?: boolean | undefined },
): ExecutionError {
  const tries = outcome.attempts === 1 ? "1 attempt" : `${outcome.attempts} attempts`;
  const refusal = isHeldHere && outcome.refusal === "held_by_other" ? "already held" : describeRefusal(outcome.refusal);
  const why = details.cause instanceof ShutdownError ? details.cause.message : refusal;
  const reason = `${why} (${describeBallots(outcome.ballots)})`;
  const isQuarantined = outcome.ballots.some(({ vote }) => vote.kind === "quarantined");
  const count = (isCounted: (kind: string) => boolean): number =>
    outcome.ballots.filter(({ vote }) => isCounted(vote.kind)).length;
  // A deadline does not tell why the lock was not available. The votes do.
  const faults = count((kind) => kind !== "refused" && kind !== "granted" && kind !== "pending");
  const wasRefused = count((kind) => kind === "refused") > 0 && (isContested || 2 * faults < outcome.ballots.length);
  const isLocked = outcome.refusal === "held_by_other" || (outcome.refusal === "deadline" && wasRefused);
  const lockedNote = isHeldHere ? HELD_HERE : "";
  const outageNote = isQuarantined ? END_QUARANTINE : "";
  const note = isLocked ? lockedNote : outageNote;
  const message = `could not acquire ${resources.join(", ")} in ${tries}: ${reason}${note}`;
  return isLocked ? new ResourceLockedError(message, outcome, details) : new ExecutionError(message, outcome, details);
}

/** Why the nodes could not decide an operation. Null if they did: they have another holder's lock, or none. */
export function describeOutage(outcome: FailedAcquire | FailedExtend | ReleaseOutcome): string | null {
  const votes = describeBallots(outcome.ballots);
  // A lock that expires during an outage is lost, although no node said so.
  const hasExpired = outcome.kind === "lost" && !outcome.ballots.some(({ vote }) => DENIALS.includes(vote.kind));
  if (outcome.kind === "unknown" || hasExpired) return `too few nodes confirmed it in time (${votes})`;
  if (outcome.kind !== "not_acquired" || outcome.refusal === "held_by_other") return null;
  const isQuarantined = outcome.ballots.some(({ vote }) => vote.kind === "quarantined");
  return `${describeRefusal(outcome.refusal)} (${votes})${isQuarantined ? END_QUARANTINE : ""}`;
}

export function extendError(
  resources: readonly string[],
  outcome: FailedExtend,
  details: ErrorDetails = {},
): ExecutionError {
  const names = resources.join(", ");
  switch (outcome.kind) {
    case "lost":
      return new LockLostError(`lost ${names} (${describeBallots(outcome.ballots)})`, outcome, details);
    case "unknown":
      return new ExecutionError(`could not extend ${names} (${describeBallots(outcome.ballots)})`, outcome, details);
    case "capped":
      return new ExecutionError(
        `${names} has reached its extension limit (count or total hold time)`,
        outcome,
        details,
      );
    default:
      return outcome satisfies never;
  }
}

/** @returns null unless the release found that a quorum no longer had the lock */
export function releaseLossError(resources: readonly string[], outcome: ReleaseOutcome): LockLostError | null {
  if (outcome.kind !== "expired" && outcome.kind !== "lost") return null;
  return new LockLostError(
    `lost ${resources.join(", ")} before its release (${describeBallots(outcome.ballots)})`,
    null,
  );
}

/** One vote in words, without secrets: `orders:42 held by 8f3a91c2, 1200 ms left`. */
export function describeVote(vote: AnyVote): string {
  switch (vote.kind) {
    case "refused":
      return `${describeHolder(vote)}, ${vote.remainingMs === null ? "no TTL" : `${Math.round(vote.remainingMs)} ms left`}`;
    case "missing":
      return `does not have ${vote.resource}`;
    case "timeout":
      return "did not answer in time";
    case "unreachable":
      return `unreachable: ${vote.reason}`;
    case "quarantined":
      return `quarantined for another ${formatDuration(vote.forMs)}: ${vote.reason}`;
    case "error":
      return `error: ${vote.reason}`;
    case "granted":
    case "extended":
    case "healed":
    case "released":
    case "gone":
      return vote.kind;
    case "pending":
      return "response pending";
    default:
      return vote satisfies never;
  }
}

/**
 * Formats an outcome's `ballots` as one line for a log, without tokens:
 * `a: granted; b: orders:42 held by 8f3a91c2, 1200 ms left`.
 */
export function describeBallots(ballots: readonly Ballot<AnyVote>[]): string {
  if (ballots.length === 0) return "no node was contacted";
  return ballots.map((ballot) => `${ballot.node}: ${describeVote(ballot.vote)}`).join("; ");
}

/** Why an acquire ended without a lock, as one clause. */
export function describeRefusal(refusal: Refusal): string {
  switch (refusal) {
    case "held_by_other":
      return "held by another client";
    case "quorum_unreachable":
      return "no quorum of available nodes";
    case "too_late":
      return "quorum reached with too little validity left";
    case "deadline":
      return "the deadline passed while waiting";
    case "aborted":
      return "aborted by the caller";
    default:
      return refusal satisfies never;
  }
}

function describeHolder({ holder, foreignType, resource }: Extract<AnyVote, { readonly kind: "refused" }>): string {
  if (foreignType !== null) return `${resource} is a ${foreignType}, not a lock`;
  return `${resource} held by ${holder ?? "somebody else"}`;
}

type Settled = () => Promise<readonly Ballot<AcquireVote | ExtendVote>[]>;

/**
 * Returns the function that computes `ExecutionError.attempts` on request.
 * @param clientOf maps a node to what represents it in the result
 */
export function lazyAttemptStats(
  { settled, latest = [settled] }: { readonly settled: Settled; readonly latest?: readonly Settled[] },
  resources: readonly string[],
  quorum: number,
  clientOf: (node: NodeId) => unknown = (node) => node,
): () => readonly Promise<ExecutionStats>[] {
  return () => latest.map((attempt) => countVotes(attempt, resources.length, quorum, clientOf));
}

async function countVotes(
  settled: Settled,
  count: number,
  quorum: number,
  clientOf: (node: NodeId) => unknown,
): Promise<ExecutionStats> {
  const ballots = await settled();
  const votesFor = new Set<unknown>();
  const votesAgainst = new Map<unknown, Error>();
  for (const { node, vote } of ballots) {
    if (vote.kind === "granted" || vote.kind === "extended") votesFor.add(clientOf(node));
    else votesAgainst.set(clientOf(node), errorOf(vote, count));
  }
  const quorumSize = ballots.length === 0 ? 0 : quorum;
  return { membershipSize: ballots.length, quorumSize, votesFor, votesAgainst };
}

/**
 * Converts a negative vote to an error with the message of node-redlock or ioredis, which programs compare. Its `cause`
 * has the details.
 */
function errorOf(vote: Exclude<AcquireVote | ExtendVote, { kind: "granted" | "extended" }>, count: number): Error {
  const cause = describeVote(vote);
  if (vote.kind === "unreachable") return new Error("Connection is closed.", { cause });
  if (vote.kind !== "refused" && vote.kind !== "missing") return new Error(cause);
  const message = `The operation was applied to: 0 of the ${count} requested resources.`;
  return new ResourceLockedError(message, null, { cause });
}
