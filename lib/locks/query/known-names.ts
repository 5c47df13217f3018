import {
  type DoubleHolder,
  type HoldRecord,
  type KeyFilter,
  type KeyStanding,
  type LockState,
  maskDeclaredNames,
  maySeeLock,
  type Reader,
  showStoredDeclaredName,
} from "@/lib/contract";
import { hasLockWord, type Layouts } from "@/lib/masters/layouts";
import { isMaskedName, maskSessions } from "../common/mask-sessions";
import type { LockStore } from "../diagnose/lock-store";
import type { Patterns } from "../observe/mirror/patterns";
import { isCoveredByCycles } from "../recognize/proofs";

/** Which names are locks, and who may see them. Every answer is from memory. */
export class KnownNames {
  readonly #store: LockStore;
  readonly #patterns: Patterns;
  readonly #layouts: Layouts;

  constructor(store: LockStore, patterns: Patterns, layouts: Layouts) {
    this.#store = store;
    this.#patterns = patterns;
    this.#layouts = layouts;
  }

  /** Every listed lock, as last read. */
  listNames(): Iterable<Pick<LockState, "resource" | "confirmedBy" | "certainty">> {
    return this.#store.rows.all.values();
  }

  /** The confirmed locks that were held lately, once for each hold in memory. */
  listRecentNames(): Iterable<Pick<HoldRecord, "resource" | "observedBy">> {
    return this.#store.holds.table.listConfirmed();
  }

  /** The listed or recently held lock that a name with a masked session ID stands for. Any other name is returned as it is. */
  unmask(name: string): string {
    if (!isMaskedName(name)) return name;
    for (const locks of [this.listNames(), this.listRecentNames()])
      for (const { resource } of locks) if (maskSessions(resource) === name) return resource;
    return name;
  }

  /** Masks the IDs of all listed sessions in a text that is about no particular lock. */
  maskListedSessions(text: string | null): string | null {
    if (text === null || !/\S{16}/.test(text)) return text;
    return maskSessions(text, [...this.#store.rows.all.keys()]);
  }

  /**
   * Whether this lock is confirmed by the proof `cycles`: its name was taken and deleted again and again. For a name
   * that is not listed: whether that proof would confirm it if it were held.
   */
  isConfirmedByCycles(resource: string): boolean {
    const { rows, holds } = this.#store;
    const row = rows.all.get(resource);
    return row === undefined ? isCoveredByCycles(holds.familyRecords, resource) : row.confirmedBy === "cycles";
  }

  /**
   * The confirmed locks among those just read. A free name has no value to judge, so its family decides. A rule or a
   * configured pattern says nothing about the other names of a family.
   */
  selectConfirmed(read: readonly LockState[]): ReadonlySet<string> {
    const { families } = this.#store.holds;
    const observed = [
      ...read.filter(({ confirmedBy }) => ![null, "rule", "configuration"].includes(confirmedBy)),
      ...[...this.#store.rows.all.values(), ...this.listRecentNames()].filter(({ observedBy }) => observedBy),
    ];
    const ofLocks = new Set(observed.map(({ resource }) => families.find(resource)));
    const isConfirmed = ({ resource, certainty, verdict }: LockState): boolean =>
      certainty === "confirmed" ||
      (verdict === "free" && ofLocks.has(families.find(resource)) && !this.isMarkedAsData(resource));
    return new Set(read.filter(isConfirmed).map(({ resource }) => resource));
  }

  /** Whether a listed lock has this value, and it names a holder. */
  hasNamedHolder(resource: string, fingerprint: string): boolean {
    const row = this.#store.rows.all.get(resource);
    return row?.fingerprint === fingerprint && row.holderName !== null;
  }

  /**
   * Creates a filter for the keys that a reader may see. The current rules apply, also to older records.
   *
   * @param unlisted how to treat a name that is not listed now. The default suits stored records, which are about
   * confirmed locks.
   */
  createKeyFilter(reader: Reader, unlisted: KeyStanding = "confirmed"): KeyFilter {
    return (resource) => this.maySee(reader, resource, this.#store.rows.all.get(resource)?.certainty ?? unlisted);
  }

  /**
   * The filter for `auditEntryFor`. One can act on any key, so a name that is no longer listed counts as data, unless a
   * hold in memory or the name itself suggests a lock.
   */
  createAuditFilter(reader: Reader): KeyFilter {
    return (resource) => this.maySee(reader, resource, this.#findLastStanding(resource));
  }

  #findLastStanding(resource: string): KeyStanding {
    const row = this.#store.rows.all.get(resource);
    if (row !== undefined) return row.certainty;
    const holds = this.#store.holds.table.list(resource).map(({ hold }) => hold);
    if (holds.some(({ isConfirmed }) => isConfirmed)) return "confirmed";
    return holds.some(({ isObserved }) => isObserved) || hasLockWord(resource) ? "possible" : "data";
  }

  /** A holder's name from the database, as every reader may see it. */
  showStoredName(resource: string, name: string | null): string | null {
    return this.#layouts.isDeclared(resource) ? showStoredDeclaredName(name) : name;
  }

  showStoredHold(hold: HoldRecord): HoldRecord {
    return { ...hold, label: this.showStoredName(hold.resource, hold.label) };
  }

  showStoredIncident<Incident extends DoubleHolder>(incident: Incident): Incident {
    return this.#layouts.isDeclared(incident.lock.resource)
      ? { ...incident, ...maskDeclaredNames(incident) }
      : incident;
  }

  maySee(reader: Reader, resource: string, known: KeyStanding): boolean {
    return maySeeLock(reader, { resource, certainty: this.isMarkedAsData(resource) ? "data" : known });
  }

  isMarkedAsData(resource: string): boolean {
    return this.#patterns.isMarkedAs("not_locks", resource);
  }
}
