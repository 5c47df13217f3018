import { CYCLED_MAX, type HoldRecord, type Learned, type Purpose, suggestPattern } from "@/lib/contract";
import { isTokenForm } from "@/lib/masters/layouts";
import { RecentMap } from "../common/recent-map";
import type { KeyState } from "../observe/mirror/key-state";
import { Families } from "./families";
import { TraceHabits } from "./trace-habits";

/** What the cycles that confirmed a name had in common. In a *cycle*, the name is taken and then deleted. */
interface Cycles {
  /** The lock library whose token format every cycle had; null if there is none. */
  readonly libraryId: string | null;
  /** A trace saw other clients refused during the cycles, so the key's value need not be a token. */
  readonly isContended?: boolean | undefined;
}

/**
 * What is known about a family. `cycles` and a scheduled task's `habits` are kept in the record of a single name
 * instead, and `layoutPurpose` in that of a name with its IDs masked. The normal hold times are in `holds/baselines`.
 */
export interface FamilyRecord {
  readonly name: string;
  /** One of its keys was a confirmed lock, whatever the rules say. */
  isConfirmed: boolean;
  /** The family's locks are taken on a single server, not on a quorum. */
  isOnOneServer: boolean;
  /** The client that one of its tokens named. That client's own record may be read later. */
  clientId: string | null;
  /** What a layout said about its keys, for the holds whose keys are never read. */
  layoutPurpose: Purpose | null;
  /** Set if its cycles have confirmed this name. */
  cycles: Cycles | null;
  /** The form of its confirmed locks' random tokens: length, capitals and punctuation, encoded by `findValueForm`. */
  tokenForm: number | null;
  /** How its holders behave in traces, such as from which hosts they release; null until a trace has shown any. */
  habits: TraceHabits | null;
}

type Lock = Pick<HoldRecord, "resource" | "purpose">;

/** The part of `Learned` that the records provide. */
type StoredRecords = Required<Pick<Learned, "families" | "cycled" | "traced">>;

/**
 * Keeps one record for each family, follows the merges of families, and converts the records to their stored form.
 * Families *merge* when a segment is found to vary: `lock:alice` and `lock:bob` become `lock:*`. A name's *pattern* is
 * its family as a glob, or the name itself if that glob would match unrelated names.
 */
export class FamilyRecords {
  readonly families = new Families();
  /**
   * The records, in one map for each reason to keep them: a confirmed `lock`, any `other` family, habits (`traced`),
   * cycles (`cycled`) or a layout's `purpose`. A record can be in several. Each map has its own bound, so that a stream
   * of cache keys displaces nothing that was learned.
   */
  readonly #kept = {
    lock: new RecentMap<FamilyRecord>(4000),
    other: new RecentMap<FamilyRecord>(4000),
    traced: new RecentMap<FamilyRecord>(4000),
    cycled: new RecentMap<FamilyRecord>(2 * CYCLED_MAX),
    purpose: new RecentMap<FamilyRecord>(2000),
  };
  /** The lock library of each pattern that has a name with cycles; null until one has a library. */
  #libraries: RecentMap<string> | null = null;
  #mergedVersion = 0;
  #onMerge: (from: FamilyRecord, into: FamilyRecord) => void = () => undefined;
  #hasChanged = false;
  /** False until a family has habits. This saves finding the family of every key where no trace has run. */
  #hasHabits = false;

  /** Sets the listener that is called when a family merges into a wider one, whose record takes over. */
  onMerge(listener: (from: FamilyRecord, into: FamilyRecord) => void): void {
    this.#onMerge = listener;
  }

  /** The record of a name's family. */
  find(resource: string): FamilyRecord | undefined {
    this.#followMerges();
    const name = this.families.find(resource);
    return this.#kept.lock.get(name) ?? this.#kept.other.get(name);
  }

  /** As `find`, but creates a missing record. @param isLock the name is confirmed as a lock, by a proof or a rule */
  open(resource: string, isLock: boolean = false): FamilyRecord {
    const known = this.find(resource);
    if (known === undefined) return this.#keep(isLock ? "lock" : "other", this.families.find(resource));
    if (isLock) this.#kept.lock.set(known.name, known);
    return known;
  }

  /** The families in which a lock was confirmed, also before the start. */
  listLocks(): string[] {
    return Array.from(this.#kept.lock.entries(), ([name]) => name);
  }

  /**
   * The purpose that a layout gave to the names that differ from this one only in an ID. It is not kept by family,
   * since a learned family may have several purposes.
   */
  findLayoutPurpose(resource: string): Purpose | null {
    return this.#kept.purpose.get(this.families.mask(resource))?.layoutPurpose ?? null;
  }

  noteLayoutPurpose(resource: string, purpose: Purpose): void {
    this.#keep("purpose", this.families.mask(resource)).layoutPurpose = purpose;
  }

  findHabits(lock: Lock): TraceHabits | null {
    return this.#kept.traced.get(this.#nameHabits(lock))?.habits ?? null;
  }

  openHabits(lock: Lock): TraceHabits {
    return this.#openHabits(this.#nameHabits(lock));
  }

  /** Whether releases in a trace have confirmed the family of a name. */
  isConfirmedByReleases(resource: string): boolean {
    return this.findHabits({ resource, purpose: "mutex" })?.isConfirmed === true;
  }

  /** Whether traces have shown clients contending for a name, or for several of its family. */
  isContended(resource: string): boolean {
    if (this.#kept.cycled.get(resource)?.cycles?.isContended) return true;
    return this.#hasHabits && this.findHabits({ resource, purpose: "mutex" })?.isContended === true;
  }

  /** Whether the family's locks are released from other hosts than those that take them. */
  isReleasedElsewhere(resource: string): boolean {
    return this.#hasHabits && this.findHabits({ resource, purpose: "mutex" })?.isReleasedElsewhere === true;
  }

  /** Records the form of a confirmed lock's token for its family. */
  noteTokenForm(resource: string, { valueKind, valueForm }: Pick<KeyState, "valueKind" | "valueForm">): void {
    if (valueKind === "token" && isTokenForm(valueForm)) this.open(resource, true).tokenForm = valueForm;
  }

  /**
   * The name under which a lock's habits are kept: its family, or its own name for a scheduled task. Some scheduled
   * tasks of one family run in the background and others do not.
   */
  #nameHabits({ resource, purpose }: Lock): string {
    return purpose === "schedule" ? resource : this.families.find(resource);
  }

  #openHabits(name: string): TraceHabits {
    const record = this.#keep("traced", name);
    this.#hasHabits = true;
    record.habits ??= new TraceHabits(() => {
      this.#hasChanged = true;
    });
    return record.habits;
  }

  /** Records that a name has been confirmed by its cycles. */
  noteCycles(resource: string, libraryId: string | null, isContended: boolean = false): void {
    this.#addCycles(resource, { libraryId, isContended });
    this.#hasChanged = true;
  }

  hasCycles(resource: string): boolean {
    return this.#kept.cycled.get(resource) !== undefined;
  }

  /** The lock library whose tokens a name of the same pattern had in its cycles. */
  findCycledLibrary(resource: string): string | undefined {
    if (this.#libraries === null) return undefined;
    this.#followMerges();
    return this.#libraries.get(this.#findPattern(resource));
  }

  #addCycles(name: string, { libraryId, isContended }: Cycles): void {
    const record = this.#keep("cycled", name);
    record.cycles = { libraryId, isContended: isContended || record.cycles?.isContended };
    this.#indexLibrary(name, libraryId);
  }

  #indexLibrary(name: string, libraryId: string | null): void {
    if (libraryId === null) return;
    this.#libraries ??= new RecentMap(2 * CYCLED_MAX);
    this.#libraries.set(this.#findPattern(name), libraryId);
  }

  #findPattern(resource: string): string {
    return suggestPattern(resource, this.families.find(resource));
  }

  /** Whether something worth storing was learned since the last call. */
  takeChanged(): boolean {
    const hasChanged = this.#hasChanged;
    this.#hasChanged = false;
    return hasChanged;
  }

  /** Returns the stored form, which contains only the names of confirmed locks. */
  toStored(): StoredRecords {
    return {
      families: this.families.listConfirmed(),
      cycled: Array.from(this.#kept.cycled.entries(), ([name, { cycles }]) => ({
        name,
        libraryId: cycles?.libraryId ?? null,
        ...(cycles?.isContended && { isContended: true }),
      })),
      traced: [...this.#kept.traced.entries()].flatMap(([name, { habits }]) => {
        const stored = habits?.toStored();
        return stored ? { name, ...stored } : [];
      }),
    };
  }

  restore({ families = [], cycled = [], traced = [] }: Partial<StoredRecords>): void {
    this.families.add(families);
    for (const { name, ...stored } of traced) this.#openHabits(name).restore(stored);
    for (const { name, ...cycles } of cycled) {
      this.#addCycles(name, cycles);
      this.open(name, true);
    }
  }

  /** Finds or creates the record of this exact name, and marks it as recent for one reason. */
  #keep(reason: "lock" | "other" | "traced" | "cycled" | "purpose", name: string): FamilyRecord {
    const { lock, other, traced, cycled, purpose } = this.#kept;
    const record =
      this.#kept[reason].get(name) ??
      lock.get(name) ??
      other.get(name) ??
      traced.get(name) ??
      cycled.get(name) ??
      purpose.get(name) ??
      createRecord(name);
    this.#kept[reason].set(name, record);
    return record;
  }

  /**
   * Moves the records of merged families to their new family. Habits and cycles stay with their old names, because they
   * must not confirm the other names of a wider family.
   */
  #followMerges(): void {
    if (this.#mergedVersion === this.families.version) return;
    this.#mergedVersion = this.families.version;
    const { lock, cycled } = this.#kept;
    for (const [before, from] of [...lock.entries()]) {
      const name = this.families.find(before);
      if (name === before) continue;
      lock.delete(before);
      if (lock.get(name)?.isConfirmed) continue;
      const into = this.#keep("lock", name);
      into.isConfirmed = from.isConfirmed;
      into.isOnOneServer = from.isOnOneServer;
      into.clientId = from.clientId;
      into.tokenForm = from.tokenForm;
      this.#onMerge(from, into);
    }
    this.#libraries &&= new RecentMap(2 * CYCLED_MAX);
    for (const [name, { cycles }] of cycled.entries()) this.#indexLibrary(name, cycles?.libraryId ?? null);
  }
}

function createRecord(name: string): FamilyRecord {
  return {
    name,
    isConfirmed: false,
    isOnOneServer: false,
    clientId: null,
    layoutPurpose: null,
    cycles: null,
    tokenForm: null,
    habits: null,
  };
}
