// How the holders of one family behave in traces. Times are monotonic milliseconds.

import type { Learned } from "@/lib/contract";

/** The number of released holds from which a family's habits count as known. */
const RELEASES_MIN = 5;
/** Habits are those of this many latest holds. */
const RECENT_HOLDS = 20;
/**
 * A family's holders count as not keeping their connections after this many holds that outlasted theirs. A single one
 * may be a reconnect.
 */
const OUTLASTED_MIN = 2;
/** Connections that are found closed within this time may have closed together. */
const SAME_CLOSE_MS = 1500;

type StoredHabits = Omit<NonNullable<Learned["traced"]>[number], "name">;

export interface Release {
  readonly node: string;
  /** Whether the release came from a host that acquired or renewed the hold; null where that is not known. */
  readonly isFromOwnHost: boolean | null;
  /**
   * Whether it is known if the holder's connection lasted until the release. A short hold may end before the clients
   * are listed.
   */
  readonly showsConnection: boolean;
}

/** A hold that was renewed or released after its connection had closed. */
interface Outlasted {
  /** The start of the hold, and when its connection was found closed. */
  readonly startedAt: number;
  readonly closedAt: number;
  /** The value of `#releasesWithConnection` when this hold was noted. */
  readonly position: number;
}

export class TraceHabits {
  /** Its releases have confirmed the family as locks. */
  isConfirmed = false;
  /** Several of its names were taken, refused to others and deleted. */
  isContended = false;
  /** The latest release over the acquiring connection compared the token. */
  comparesToken = false;
  /** It has a confirmed lock, so its name may be stored. */
  isLock = false;
  /** The number of releases on each node. A hold on five masters is released five times, and must count once. */
  readonly #releasesByNode = new Map<string, number>();
  #releases = 0;
  /** The number of consecutive releases from other hosts than the holder's. */
  #sinceOwnHost = 0;
  /** The number of releases with `showsConnection`. It measures how many holds ago an `Outlasted` hold was. */
  #releasesWithConnection = 0;
  #outlasted: readonly Outlasted[] = [];
  readonly #comparedTokens = new Set<string>();
  readonly #contendedNames = new Set<string>();
  readonly #onChange: () => void;

  /** @param onChange called when something was learned that is worth storing */
  constructor(onChange: () => void) {
    this.#onChange = onChange;
  }

  /** Whether its holders keep their connection until they release. */
  get keepsConnections(): "yes" | "no" | "unknown" {
    if (this.#listOutlasted().length >= OUTLASTED_MIN) return "no";
    return this.#releases >= RELEASES_MIN ? "yes" : "unknown";
  }

  /** Its locks are released from other hosts than those that take them, as when a web process queues a job for a worker. */
  get isReleasedElsewhere(): boolean {
    return this.#sinceOwnHost >= Math.max(RELEASES_MIN, Math.min(RECENT_HOLDS, this.#releases));
  }

  noteRelease({ node, isFromOwnHost, showsConnection }: Release): void {
    // A node's first release is taken to repeat the latest one that another node has shown, if any has.
    const count = (this.#releasesByNode.get(node) ?? this.#releases - Number(this.#releasesByNode.size > 0)) + 1;
    this.#releasesByNode.set(node, count);
    if (count <= this.#releases) return;
    const { keepsConnections, isReleasedElsewhere } = this;
    this.#releases = count;
    if (isFromOwnHost !== null) this.#sinceOwnHost = isFromOwnHost ? 0 : this.#sinceOwnHost + 1;
    if (showsConnection) this.#releasesWithConnection += 1;
    if (keepsConnections !== this.keepsConnections || isReleasedElsewhere !== this.isReleasedElsewhere)
      this.#onChange();
  }

  /** A hold was renewed or released after a close that looked like the end of its process. */
  noteOutlasted(startedAt: number, closedAt: number): void {
    const isSame = (each: Outlasted): boolean =>
      each.startedAt === startedAt || Math.abs(each.closedAt - closedAt) < SAME_CLOSE_MS;
    if (this.#listOutlasted().some(isSame)) return;
    this.#outlasted = [
      ...this.#outlasted.slice(1 - OUTLASTED_MIN),
      { startedAt, closedAt, position: this.#releasesWithConnection },
    ];
    this.#onChange();
  }

  #listOutlasted(): readonly Outlasted[] {
    if (this.#outlasted.length === 0) return this.#outlasted;
    return this.#outlasted.filter(({ position }) => this.#releasesWithConnection - position <= RECENT_HOLDS);
  }

  /** A token was set only if absent, and deleted after a comparison. @returns whether that has just confirmed the family */
  noteComparedRelease(fingerprint: string, tokensMin: number): boolean {
    if (this.isConfirmed || this.#comparedTokens.add(fingerprint).size < tokensMin) return false;
    this.isConfirmed = true;
    this.#onChange();
    return true;
  }

  /** A name was set only if absent, refused to others and deleted. @returns whether that has just confirmed the family */
  noteContendedName(resource: string, namesMin: number): boolean {
    if (this.isContended || this.#contendedNames.add(resource).size < namesMin) return false;
    this.isContended = true;
    this.#onChange();
    return true;
  }

  /** Returns the stored form; null unless the family is a confirmed lock's, since other names can be secrets. */
  toStored(): StoredHabits | null {
    const { isLock, isConfirmed, isContended, comparesToken } = this;
    if (!isLock && !isConfirmed && !isContended) return null;
    return {
      keepsConnections: this.keepsConnections === "yes",
      isConfirmed,
      isContended,
      comparesToken,
      survivedIdleMs: 0,
      outlastedAt: null,
      releases: { count: Math.min(RECENT_HOLDS, this.#releases), sinceOwnHost: this.#sinceOwnHost },
      outlasted: this.#listOutlasted().map(({ position }) => this.#releasesWithConnection - position),
    };
  }

  restore(stored: StoredHabits): void {
    const { count = stored.keepsConnections ? RELEASES_MIN : 0, sinceOwnHost = 0 } = stored.releases ?? {};
    this.isConfirmed = stored.isConfirmed;
    this.isContended = stored.isContended === true;
    this.comparesToken = stored.comparesToken;
    this.isLock = true;
    this.#releasesByNode.clear();
    this.#releases = count;
    this.#sinceOwnHost = sinceOwnHost;
    this.#outlasted = (stored.outlasted ?? []).map((since) => ({
      startedAt: Number.NaN,
      closedAt: Number.NaN,
      position: this.#releasesWithConnection - since,
    }));
  }
}
