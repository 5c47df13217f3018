import type { HoldRecord, Learned } from "@/lib/contract";
import { RecentMap } from "../recent-map";
import type { Families } from "./families";
import { BLOCKING_STUCK_MS, findExtremeMs, findUnusualMs } from "./hold-limits";
import { type Normal, NormalHolds } from "./normal-holds";

/** Those with one hold are kept apart, so that a stream of slugs does not push out a nightly job. */
const RECURRING_MAX = 4000;
const SINGLE_MAX = 2000;
const STORED_MAX = 1000;
/** So many names that exceed their family at once have a common cause. */
const SEVERAL = 3;

/** How long a lock is expected to be held. */
export interface Expectation {
  /** Of its name with the IDs masked, and of the learned family that this belongs to. Null with too few holds. */
  readonly own: Normal | null;
  readonly shared: Normal | null;
  /** It has only the expectation of a learned family, whose names may be different jobs. */
  readonly isTentative: boolean;
}

/** Learns the normal holds of each family. Thirty named jobs look like thirty slugs, so the names in a learned family also have their own. */
export class Expectations {
  readonly #families: Families;
  readonly #recurring = new RecentMap<NormalHolds>(RECURRING_MAX);
  readonly #single = new RecentMap<NormalHolds>(SINGLE_MAX);
  /** The locks that are held unusually long now, by family. */
  readonly #overdue = new Map<string, Set<string>>();
  /** The names whose holds a learned family has too. */
  readonly #joined = new WeakSet<NormalHolds>();
  #version = 0;
  #isChanged = false;

  constructor(families: Families) {
    this.#families = families;
  }

  find(resource: string): Expectation {
    this.#followMerges();
    const [name, family] = [this.#families.mask(resource), this.#families.find(resource)];
    const own = this.#recurring.get(name)?.summarize() ?? null;
    const shared = name === family ? null : (this.#recurring.get(family)?.summarize() ?? null);
    const isTentative = own === null && shared !== null && (this.#overdue.get(family)?.size ?? 0) < SEVERAL;
    return { own, shared, isTentative };
  }

  noteOverdue(resource: string, isOverdue: boolean): void {
    if (!isOverdue && this.#overdue.size === 0) return;
    const family = this.#families.find(resource);
    const names = this.#overdue.get(family);
    if (isOverdue) this.#overdue.set(family, (names ?? new Set<string>()).add(resource));
    else if (names?.delete(resource) && names.size === 0) this.#overdue.delete(family);
  }

  /** Only a hold that was seen from its start to its release says how long the work takes. A stuck one would hide the next. */
  learn(hold: HoldRecord, isConfirmed: boolean): void {
    const { resource, startedAt, seenAt, renewals } = hold;
    // Its family is stored with the expectations, even if no hold is ever learned.
    this.#isChanged ||= isConfirmed;
    if (hold.end !== "released" || !hold.isStartExact || hold.isExempt || hold.actions.length > 0) return;
    const heldMs = Math.round(seenAt - startedAt);
    const { own, shared } = this.find(resource);
    const normal = own ?? shared;
    const isStuck =
      hold.conditions.some(({ status, severity }) => status === "stuck" && severity === "critical") ||
      (own === null ? hasBlocked(hold) : heldMs > findExtremeMs(own));
    if (isStuck) return;
    for (const holds of this.#listLearners(resource, isConfirmed)) {
      if (normal !== null && heldMs > findUnusualMs(normal)) holds.addUnusual(seenAt, heldMs, renewals);
      else holds.add(seenAt, heldMs, renewals);
    }
  }

  /** A hold that was too short to be read. Had it been long, it would have been. */
  count(resource: string, heldMs: number): void {
    for (const holds of this.#listLearners(resource, true)) holds.count(heldMs);
  }

  /** Null if nothing has changed since the last call. @param epochOffsetMs see `ViewContext` */
  take(epochOffsetMs: number): Learned["expectations"] | null {
    this.#followMerges();
    if (!this.#isChanged) return null;
    this.#isChanged = false;
    const all = [...this.#recurring.entries(), ...this.#single.entries()].flatMap(([, holds]) =>
      holds.isConfirmed ? holds : [],
    );
    const families = all.filter((holds) => !this.#joined.has(holds)).slice(0, STORED_MAX);
    return [...new Set([...families, ...all])].slice(0, STORED_MAX).map((holds) => holds.store(epochOffsetMs));
  }

  /** Call it after the stored families were added. */
  restore(stored: Learned["expectations"], epochOffsetMs: number): void {
    this.#followMerges();
    for (const each of stored) this.#open(each.name, each.holds > 1).merge(each, -epochOffsetMs, true);
  }

  #listLearners(resource: string, isConfirmed: boolean): NormalHolds[] {
    this.#followMerges();
    this.#isChanged ||= isConfirmed;
    const [name, family] = [this.#families.mask(resource), this.#families.find(resource)];
    const learners = name === family ? [this.#open(name)] : [this.#open(name), this.#open(family, true)];
    for (const holds of learners) holds.isConfirmed ||= isConfirmed;
    return learners;
  }

  #open(name: string, isRecurring = false): NormalHolds {
    const known = this.#recurring.get(name) ?? this.#single.get(name);
    const holds = known ?? new NormalHolds(name);
    if (known !== undefined) this.#single.delete(name);
    else if (this.#families.find(name) !== name) this.#joined.add(holds);
    (known !== undefined || isRecurring ? this.#recurring : this.#single).set(name, holds);
    return holds;
  }

  /** A new family starts with the holds of its names. */
  #followMerges(): void {
    if (this.#version === this.#families.version) return;
    this.#version = this.#families.version;
    this.#isChanged = true;
    for (const [name, holds] of [...this.#recurring.entries(), ...this.#single.entries()]) {
      const family = this.#joined.has(holds) ? name : this.#families.find(name);
      if (family === name) continue;
      this.#joined.add(holds);
      this.#open(family, true).merge(holds.store(0), 0, holds.isConfirmed);
    }
    const overdue = [...this.#overdue.values()].flatMap((names) => [...names]);
    this.#overdue.clear();
    for (const resource of overdue) this.noteOverdue(resource, true);
  }
}

/** Whether it has kept a client waiting for minutes, as a hung job or a leader does. */
export function hasBlocked({ waits }: HoldRecord): boolean {
  return waits.some(({ from, until }) => until - from >= BLOCKING_STUCK_MS);
}
