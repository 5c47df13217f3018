// What really happened in a history. Times are milliseconds on the virtual clock.

import { fingerprintOf } from "@/lib/engine/redis";
import { revokedValue } from "@/lib/masters/layouts";
import type { SimulatedMaster } from "../simulated-master";
import type { Worker } from "../worker";

/** One key on one node. */
export interface TrueKey {
  readonly lock: string;
  readonly node: string;
  readonly value: string;
  readonly fingerprint: string;
  /** The same for all keys of one acquire. */
  readonly hold: string;
  readonly createdAt: number;
  /** Infinite without a TTL. */
  readonly expiresAt: number;
}

export interface Period {
  readonly from: number;
  until: number;
}

/** A force-expire or a revoke that has changed a key, or has sent a change and got no reply. */
export interface TrueRemoval {
  readonly lock: string;
  readonly fingerprint: string;
  /** When it began, when it changed its first key (infinite if none), and when it ended. */
  readonly from: number;
  readonly changedAt: number;
  readonly at: number;
  /** Those that it has changed. */
  readonly nodes: readonly string[];
}

/** What a preview showed. */
export interface TruePreview {
  readonly lock: string;
  readonly fingerprint: string;
  readonly from: number;
  readonly until: number;
  /** The keys that it said would be changed. */
  readonly shown: readonly TrueKey[];
  /** The nodes that it could not read. Every other node without a shown key is *spared*. */
  readonly unread: readonly string[];
}

export interface TrueHolder {
  readonly worker: Worker;
  /** When its process hung or died; infinite while it runs. */
  stoppedAt: number;
}

/** Hashing is a large part of a history's time. */
const fingerprints = new WeakMap<object, string>();

export function readTrueKey(master: SimulatedMaster, lock: string): TrueKey | null {
  const key = master.getKey(lock);
  if (typeof key?.value !== "string") return null;
  const { value, createdAt, expiresAt } = key;
  const fingerprint = fingerprints.get(key) ?? fingerprintOf(value);
  fingerprints.set(key, fingerprint);
  // A revoke reaches one node after another.
  const hold = isMarker(value) ? fingerprint : `${fingerprint}@${createdAt}`;
  return { lock, node: master.id, value, fingerprint, hold, createdAt, expiresAt };
}

export function isMarker(value: string): boolean {
  return value.startsWith(revokedValue(""));
}

export function isSameKey(one: TrueKey | null | undefined, other: TrueKey | null | undefined): boolean {
  return one?.hold === other?.hold && one?.expiresAt === other?.expiresAt;
}

export class Truth {
  /** The acquires and renewals of each lock, oldest first. */
  readonly writes = new Map<string, { readonly at: number; readonly node: string; readonly fingerprint: string }[]>();
  /** Every key that was written, by its lock and fingerprint. */
  readonly ends = new Map<string, (TrueKey & { readonly writtenAt: number })[]>();
  /** The previews of the force-expires that were carried out. A Finish is none of them, since it adds no key. */
  readonly confirmed: (TruePreview & { readonly confirmedAt: number })[] = [];
  /** The console knows nothing of the writes before this time. */
  consoleStartedAt = 0;
  readonly removals: TrueRemoval[] = [];
  /** The keys that went with an accepted holder. They may have other ends than its preview showed. */
  readonly acceptedKeys: TrueKey[] = [];
  /** The later holds that a force-expire took for the previewed one, or was allowed to. Finish may delete their keys. */
  readonly laterTargets = new Set<string>();
  /** The keys that were released or force-expired. */
  readonly deletions: { readonly lock: string; readonly node: string; readonly at: number }[] = [];
  readonly revokes: TrueRemoval[] = [];
  /** By `TrueKey.hold`. */
  readonly holders = new Map<string, TrueHolder>();
  /** When the console could not see a node: it was down, stalled or cut off. */
  readonly gaps: (Period & { readonly nodes: string })[] = [];
  /** When applications could not reach some node. */
  readonly partitions: Period[] = [];

  /** Whether the console could see a node throughout a period, apart from gaps of at most `toleranceMs`. */
  wasVisible(node: string, from: number, until: number, toleranceMs = 0): boolean {
    return this.gaps.every(
      (gap) => !gap.nodes.includes(node) || Math.min(gap.until, until) - Math.max(gap.from, from) < toleranceMs,
    );
  }

  listWrites(lock: string, fingerprint: string): readonly { readonly at: number; readonly node: string }[] {
    return this.writes.get(lock)?.filter((write) => write.fingerprint === fingerprint) ?? [];
  }
}
