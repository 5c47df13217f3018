// Learns from traces how the holders of one family behave: whether they keep their connection until the release, and
// whether other hosts release their locks. Traces can also confirm a family as locks, in two independent ways: by its
// releases (`isConfirmed`) or by contention (`isContended`). Times are monotonic milliseconds.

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
  /** Confirmed by releases: several tokens were set only if absent, and deleted after a comparison. */
  isConfirmed = false;
  /** Confirmed by contention: several names of the family were taken, refused to others and deleted. */
  isContended = false;
  /** The latest release over the acquiring connection compared the token. */
  comparesToken = false;
  /** The family has a lock that was confirmed by any proof, so the family's name may be stored. */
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

  /**
   * Whether other hosts release the family's locks, as when a web process queues a job for a worker. That must be true
   * of each of the last `RECENT_HOLDS` releases, or of all if there are fewer, and of at least `RELEASES_MIN`.
   */
  get isReleasedElsewhere(): boolean {
    return this.#sinceOwnHost >= Math.max(RELEASES_MIN, Math.min(RECENT_HOLDS, this.#releases));
  }

  noteRelease({ node, isFromOwnHost, showsConnection }: Release): void {
    // `#releases` is the highest count of any node. A node's first release counts as a copy of the latest one on the
    // other nodes: if they have shown 7, its count starts at 7. The very first node adds a new release.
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

  /**
   * Notes a name that was set only if absent, refused to others and deleted.
   *
   * @returns whether that has just set `isContended`
   */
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
      // The times are not stored. With NaN, `noteOutlasted` takes no new hold for a duplicate of this one.
      startedAt: Number.NaN,
      closedAt: Number.NaN,
      position: this.#releasesWithConnection - since,
    }));
  }
}
