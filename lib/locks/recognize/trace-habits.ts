// How the holders of one family behave in traces. Times are monotonic milliseconds.

import type { Learned } from "@/lib/contract";

/** So many releases show that holders keep their connections. */
const RELEASES_MIN = 5;
const OUTLASTED_FOR_MS = 7 * 24 * 3_600_000;

type StoredHabits = Omit<NonNullable<Learned["traced"]>[number], "name">;

export class TraceHabits {
  /** Its releases have confirmed the family as locks. */
  isConfirmed = false;
  /** The latest release over the acquiring connection compared the token. */
  comparesToken = false;
  /** The longest idle time after which the connection of a confirmed lock was still open. */
  survivedIdleMs = 0;
  /** It has a confirmed lock, so its name may be stored. */
  #isLock = false;
  #keepsConnections = false;
  #outlastedAt: number | null = null;
  /** By node, since a hold on five masters is released five times. */
  readonly #ownReleases = new Map<string, number>();
  readonly #comparedTokens = new Set<string>();
  readonly #onChange: () => void;

  /** @param onChange called when something was learned that is worth storing */
  constructor(onChange: () => void) {
    this.#onChange = onChange;
  }

  /** Whether its holders keep their connection until they release. `no`: one has not, within the last week. */
  keepsConnections(now: number): "yes" | "no" | "unknown" {
    if (this.#outlastedAt !== null && now - this.#outlastedAt < OUTLASTED_FOR_MS) return "no";
    return this.#keepsConnections ? "yes" : "unknown";
  }

  /** Another ordinary release would show nothing new. */
  get isSettled(): boolean {
    return this.isConfirmed && this.#keepsConnections && this.comparesToken;
  }

  /** A hold was released over the connection that had acquired it. */
  noteOwnRelease(node: string, comparesToken: boolean): void {
    const count = (this.#ownReleases.get(node) ?? 0) + 1;
    this.#ownReleases.set(node, count);
    this.comparesToken = comparesToken;
    this.#keepsConnections ||= count >= RELEASES_MIN;
    if (count === RELEASES_MIN) this.#onChange();
  }

  /** Its holders must show again that they keep their connections. */
  forgetOwnReleases(): void {
    this.#ownReleases.clear();
    this.#keepsConnections = false;
  }

  /** A hold was renewed or released after its connection had closed. */
  noteOutlasted(at: number): void {
    this.#outlastedAt = at;
    this.#onChange();
  }

  /** The connection of a confirmed lock was still open after this idle time. */
  noteOpen(idleMs: number): void {
    this.survivedIdleMs = Math.max(this.survivedIdleMs, idleMs);
    this.#isLock = true;
  }

  /** A token was set only if absent, and deleted after a comparison. @returns whether that has just confirmed the family */
  noteComparedRelease(fingerprint: string, tokensMin: number): boolean {
    if (this.isConfirmed || this.#comparedTokens.add(fingerprint).size < tokensMin) return false;
    this.isConfirmed = true;
    this.#onChange();
    return true;
  }

  /** Null unless the family is a confirmed lock's, since other names can be secrets. */
  toStored(epochOffsetMs: number): StoredHabits | null {
    if (!this.#isLock && !this.isConfirmed) return null;
    const { isConfirmed, comparesToken, survivedIdleMs } = this;
    const outlastedAt = this.#outlastedAt === null ? null : Math.round(this.#outlastedAt + epochOffsetMs);
    return { keepsConnections: this.#keepsConnections, isConfirmed, comparesToken, survivedIdleMs, outlastedAt };
  }

  restore(stored: StoredHabits, epochOffsetMs: number): void {
    this.isConfirmed = stored.isConfirmed;
    this.comparesToken = stored.comparesToken;
    this.survivedIdleMs = stored.survivedIdleMs;
    this.#isLock = true;
    this.#keepsConnections = stored.keepsConnections;
    this.#outlastedAt = stored.outlastedAt === null ? null : Math.round(stored.outlastedAt - epochOffsetMs);
  }
}
