import {
  type HoldRecord,
  type KeyFilter,
  type KeyStanding,
  type LockState,
  maySeeLock,
  type Reader,
} from "@/lib/contract";
import type { LockStore } from "../diagnose/lock-store";
import type { Patterns } from "../observe/mirror/patterns";
import { isCoveredByCycles } from "../recognize/proofs";

/** Which names are locks, and who may see them. Every answer is from memory. */
export class KnownNames {
  readonly #store: LockStore;
  readonly #patterns: Patterns;

  constructor(store: LockStore, patterns: Patterns) {
    this.#store = store;
    this.#patterns = patterns;
  }

  /** Every listed lock, as last read. */
  listNames(): Iterable<Pick<LockState, "resource" | "confirmedBy" | "certainty">> {
    return this.#store.rows.all.values();
  }

  /** The confirmed locks that were held lately, once for each hold in memory. */
  listRecentNames(): Iterable<Pick<HoldRecord, "resource" | "observedBy">> {
    return this.#store.holds.table.listConfirmed();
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

  maySee(reader: Reader, resource: string, known: KeyStanding): boolean {
    const isData = this.#patterns.isMarkedAs("not_locks", resource);
    return maySeeLock(reader, { resource, certainty: isData ? "data" : known });
  }
}
