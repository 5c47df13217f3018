// What traces show about each family. Times are monotonic milliseconds.

import type { Learned } from "@/lib/contract";
import { RecentMap } from "../common/recent-map";

const FAMILIES_MAX = 4000;
/** So many holds show how a family behaves. */
const HOLDS_MIN = 5;
const OUTLASTED_FOR_MS = 7 * 24 * 3_600_000;

type Stored = NonNullable<Learned["traced"]>[number];

interface Family extends Stored {
  /** By node, since a hold on five masters is released five times. */
  readonly ownReleases: Map<string, number>;
  readonly comparedTokens: Set<string>;
  /** It has a confirmed lock, so its name may be stored. */
  isLock: boolean;
}

export class TracedFamilies {
  readonly #families = new RecentMap<Family>(FAMILIES_MAX);
  #hasChanged = false;

  /** Whether its holders keep their connection until they release. `no`: one has not, within the last week. */
  keepsConnections(name: string, now: number): "yes" | "no" | "unknown" {
    const { outlastedAt = null, keepsConnections } = this.#families.get(name) ?? {};
    if (outlastedAt !== null && now - outlastedAt < OUTLASTED_FOR_MS) return "no";
    return keepsConnections ? "yes" : "unknown";
  }

  find(name: string): Readonly<Stored> | undefined {
    return this.#families.get(name);
  }

  /** A hold was released over the connection that had acquired it. */
  noteOwnRelease(name: string, node: string, comparesToken: boolean): void {
    const family = this.#open(name);
    const count = (family.ownReleases.get(node) ?? 0) + 1;
    family.ownReleases.set(node, count);
    family.comparesToken = comparesToken;
    family.keepsConnections ||= count >= HOLDS_MIN;
    this.#hasChanged ||= count === HOLDS_MIN;
  }

  /** Its holders must show again that they keep their connections. */
  forgetOwnReleases(name: string): void {
    const family = this.#open(name);
    family.ownReleases.clear();
    family.keepsConnections = false;
  }

  /** A hold was renewed or released after its connection had closed. */
  noteOutlasted(name: string, at: number): void {
    this.#open(name).outlastedAt = at;
    this.#hasChanged = true;
  }

  /** The connection of a confirmed lock was still open after this idle time. */
  noteOpen(name: string, idleMs: number): void {
    const family = this.#open(name);
    family.survivedIdleMs = Math.max(family.survivedIdleMs, idleMs);
    family.isLock = true;
  }

  /** A token was set only if absent, and deleted after a comparison. @returns whether that has just confirmed the family */
  noteLockCycle(name: string, fingerprint: string): boolean {
    const family = this.#open(name);
    if (family.isConfirmed || family.comparedTokens.add(fingerprint).size < HOLDS_MIN) return false;
    family.isConfirmed = true;
    this.#hasChanged = true;
    return true;
  }

  /** Whether something was learned since the last call. */
  takeChanged(): boolean {
    const hasChanged = this.#hasChanged;
    this.#hasChanged = false;
    return hasChanged;
  }

  list(epochOffsetMs: number): Stored[] {
    return Array.from(this.#families.entries()).flatMap(
      ([, { ownReleases: _, comparedTokens: __, isLock, ...stored }]) =>
        isLock || stored.isConfirmed ? shift(stored, epochOffsetMs) : [],
    );
  }

  restore(families: readonly Stored[], epochOffsetMs: number): void {
    for (const stored of families)
      Object.assign(this.#open(stored.name), shift(stored, -epochOffsetMs), { isLock: true });
  }

  #open(name: string): Family {
    const family = this.#families.get(name) ?? {
      name,
      keepsConnections: false,
      isConfirmed: false,
      comparesToken: false,
      survivedIdleMs: 0,
      outlastedAt: null,
      ownReleases: new Map(),
      comparedTokens: new Set(),
      isLock: false,
    };
    this.#families.set(name, family);
    return family;
  }
}

function shift(family: Stored, byMs: number): Stored {
  return { ...family, outlastedAt: family.outlastedAt === null ? null : Math.round(family.outlastedAt + byMs) };
}
