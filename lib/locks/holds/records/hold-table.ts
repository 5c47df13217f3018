import { crc32 } from "node:zlib";
import { findValidUntil, type HoldRecord } from "@/lib/contract";
import { RecentMap } from "../../common/recent-map";
import type { TracedHold } from "../holders/traced-hold";
import { type HoldState, isDispossessed, NONE } from "../state";

/**
 * The size limits of the three tiers of past holds, roughly in holds. All past holds of a name are in one tier:
 * `#taken` if a hold was lost or an operator removed its keys, else `#unreleased` if one was not released, else
 * `#released`. A full tier drops its least recently changed names.
 */
const RELEASED_MAX = 4000;
const UNRELEASED_TIER_MAX = 10_000;
const TAKEN_MAX = 40_000;
/** The most names that `listTakenFromClients` returns. */
const TAKEN_FROM_CLIENTS_MAX = 1000;
/**
 * The past holds that are kept per name: the latest ones, and the latest that were not released or had their keys
 * taken. For each of the latter, the hold that followed it is kept too.
 */
const LATEST_MAX = 12;
const UNRELEASED_PER_NAME_MAX = 6;
const FORGOTTEN_HASHES = 2 ** 17;
/** A dropped hold without a TTL is remembered for a week. */
const FORGOTTEN_MS_MAX = 7 * 24 * 3_600_000;

/** One hold in the table. The entry keeps its identity, while each `step` replaces the state in `hold`. */
export interface HoldEntry {
  hold: HoldState;
  /** The same hold as the trace of each node shows it. */
  traced?: Map<string, TracedHold>;
  /** Since when its latest reading has waited for a trace to catch up. */
  awaitsTraceSince?: number | undefined;
}

/** The holds in memory: the current one of each listed lock, and the latest ones before. */
export class HoldTable {
  /** The current hold of each listed lock, by name. The hold has already ended if only keys without a quorum remain. */
  readonly current = new Map<string, HoldEntry>();
  /**
   * The tiers: past holds by name, oldest first. They are separate so that a stream of ordinary locks does not evict
   * the holds that a series of expiries or crashes, a loss or an action refers to.
   */
  readonly #released = new RecentMap<readonly HoldEntry[]>(RELEASED_MAX, ({ length }) => length);
  readonly #unreleased = new RecentMap<readonly HoldEntry[]>(
    UNRELEASED_TIER_MAX,
    ({ length }) => length + 1,
    (entries) => this.#forget(entries),
  );
  readonly #taken = new RecentMap<readonly HoldEntry[]>(
    TAKEN_MAX,
    ({ length }) => length + 1,
    (entries) => this.#forget(entries),
  );
  readonly #takenFromClients = new RecentMap<true>(TAKEN_FROM_CLIENTS_MAX);
  readonly #onForget: (resource: string) => void;
  /** By a hash of the name: until when the holder of a dropped hold may rely on it. A collision only makes another lock's validity unknown. */
  readonly #forgottenUntil = new Map<number, number>();

  /** @param onForget called when a lost hold is dropped from memory */
  constructor(onForget: (resource: string) => void) {
    this.#onForget = onForget;
  }

  /** Whether a hold of this name may have been dropped while its holder can still rely on it. */
  mayLackHolder(resource: string, now: number): boolean {
    return this.#forgottenUntil.size > 0 && (this.#forgottenUntil.get(hashName(resource)) ?? now) > now;
  }

  #forget(entries: readonly HoldEntry[]): void {
    for (const { hold } of entries) {
      const { resource, seenAt } = hold.record;
      if (hold.record.end === "lost") this.#onForget(resource);
      const until = Math.min(findValidUntil(hold.record), seenAt + FORGOTTEN_MS_MAX);
      if (!hold.isConfirmed || until <= seenAt) continue;
      const hash = hashName(resource);
      this.#forgottenUntil.set(hash, Math.max(until, this.#forgottenUntil.get(hash) ?? until));
    }
  }

  /** Oldest first. */
  list(resource: string): readonly HoldEntry[] {
    const [past, current] = [this.listPast(resource), this.current.get(resource)];
    return current === undefined ? past : [...past, current];
  }

  listPast(resource: string): readonly HoldEntry[] {
    return this.#taken.get(resource) ?? this.#unreleased.get(resource) ?? this.#released.get(resource) ?? NONE;
  }

  /** The names of which a hold was lost, or had its keys removed by an operator. */
  *listTaken(): Iterable<string> {
    for (const [resource] of this.#taken.entries()) yield resource;
  }

  /** The latest names of `listTaken` that have a hold of a known client. */
  *listTakenFromClients(): Iterable<string> {
    for (const [resource] of this.#takenFromClients.entries()) yield resource;
  }

  *listAll(): Iterable<HoldEntry> {
    yield* this.current.values();
    for (const tier of [this.#taken, this.#unreleased, this.#released])
      for (const [, entries] of tier.entries()) yield* entries;
  }

  /** The holds of confirmed locks that are in memory. */
  *listConfirmed(): Iterable<HoldRecord> {
    for (const { hold } of this.listAll()) if (hold.isConfirmed) yield hold.record;
  }

  /** Makes a hold the current one of its lock. */
  open(entry: HoldEntry): void {
    const { resource } = entry.hold.record;
    const past = this.listPast(resource);
    this.current.set(resource, entry);
    if (past.includes(entry))
      this.updateTier(
        resource,
        past.filter((each) => each !== entry),
      );
  }

  /** Makes a hold a past one. */
  close(entry: HoldEntry): void {
    const { resource } = entry.hold.record;
    if (this.current.get(resource) === entry) this.current.delete(resource);
    const past = [...this.listPast(resource), entry].sort((a, b) => a.hold.record.startedAt - b.hold.record.startedAt);
    this.updateTier(resource, trim(past));
  }

  /** Moves a name to the tier that its holds call for. */
  updateTier(resource: string, past: readonly HoldEntry[] = this.listPast(resource)): void {
    const current = this.current.get(resource);
    const hasTaken = past.some(hadKeysTaken) || (current !== undefined && hadKeysTaken(current));
    const own = hasTaken ? this.#taken : past.some(isUnreleased) ? this.#unreleased : this.#released;
    for (const tier of [this.#taken, this.#unreleased, this.#released]) if (tier !== own) tier.delete(resource);
    own.set(resource, past);
    if (hasTaken && this.list(resource).some(({ hold }) => hold.record.client))
      this.#takenFromClients.set(resource, true);
  }
}

function hashName(resource: string): number {
  return crc32(resource) % FORGOTTEN_HASHES;
}

/** Whether the hold lost its keys without a release or an expiry, or an operator force-expired or revoked its token. */
function hadKeysTaken({ hold }: HoldEntry): boolean {
  return isDispossessed(hold.record) || hold.tokenRemovals.length > 0;
}

function isUnreleased({ hold }: HoldEntry): boolean {
  return hold.record.end !== "released";
}

function trim(entries: readonly HoldEntry[]): readonly HoldEntry[] {
  if (entries.length <= LATEST_MAX) return entries;
  const kept = [hadKeysTaken, isUnreleased].flatMap((test) => entries.filter(test).slice(-UNRELEASED_PER_NAME_MAX));
  const next = kept.map((entry) =>
    entries.slice(entries.indexOf(entry) + 1).find(({ hold }) => hold.record.kind === "hold"),
  );
  return entries.filter(
    (entry, index) => index >= entries.length - LATEST_MAX || kept.includes(entry) || next.includes(entry),
  );
}
