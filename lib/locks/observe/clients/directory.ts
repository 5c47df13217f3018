import type { ClientIdentity, HolderClient, LockHolding, WaitingClient } from "@/lib/contract";
import type { NodeKeyState } from "../mirror/key-state";

/** A reconnect or a short pause must not raise an issue, so an absence is recorded only after this time. */
export const ABSENT_MS = 3000;
/** How long a request waits for the clients, so that a slow node does not delay it. */
export const CLIENTS_MS_MAX = 300;

/** A holder's last report of progress. Times are monotonic milliseconds. */
export interface ReportedProgress {
  readonly at: number;
  /** There was no later report until this time. */
  readonly readAt: number;
  /** The longest time without a report in this hold, before `at`. */
  readonly longestGapMs: number;
  readonly note: string | null;
}

/** The client that holds one lock. */
export interface HolderFacts {
  readonly client: HolderClient;
  readonly holding: LockHolding;
  /** Durations on the monotonic clock, milliseconds. The last two are null unless the holder has reported them. */
  readonly statusForMs: number;
  readonly heldMs: number | null;
  readonly releaseRequestedMsAgo: number | null;
  readonly progress?: ReportedProgress | undefined;
  /** Its last call of `lock.check()`, monotonic, and the number of calls. */
  readonly checks?: { readonly at: number; readonly count: number } | undefined;
  /** The end of its validity by its own report, monotonic milliseconds. */
  readonly validUntil?: number | undefined;
  /**
   * Set if it disconnected without an orderly shutdown, as in a crash: since when, and how long its process had run by
   * then.
   */
  readonly loss: { readonly at: number; readonly processAgeMs: number } | null;
}

/**
 * A client's statement about one hold: that it still held the lock (`claim`), that it found the keys gone (`loss`), or
 * that it released the lock without the nodes showing that (`late_release`). The same statement can arrive several
 * times. Times are monotonic milliseconds.
 */
export interface HoldReport {
  readonly kind: "claim" | "loss" | "late_release";
  readonly client: ClientIdentity;
  /** The claim or release happened between `at` and `latestAt`. */
  readonly at: number;
  readonly latestAt: number;
  readonly receivedAt: number;
  /** The latest time at which the hold can have started, according to the client. */
  readonly startedAt: number;
}

/** What is known about clients, the processes that use this project's engine. Every method answers from memory. */
export interface ClientDirectory {
  /** @param states the lock's keys, whose token names the client */
  findHolder(fingerprint: string | null, states: readonly NodeKeyState[]): HolderFacts | null;
  /** The same object until the client's status changes. */
  findClient(fingerprint: string | null, states: readonly NodeKeyState[]): HolderClient | null;
  findById(clientId: string): HolderClient | null;
  /** A number that changes with the count of a lock's waiters, and with what its holder reports of it. */
  summarizeActivity(resource: string, fingerprint: string | null, client: HolderClient | null): number;
  /** One entry per waiting call, longest wait first. A disconnected client waits for nothing. */
  listWaiters(resource: string): readonly WaitingClient[];
  /** Every resource that has waiters. */
  listAwaited(): Iterable<string>;
}
