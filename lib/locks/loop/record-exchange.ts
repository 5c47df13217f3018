import {
  type AuditEntry,
  type HoldChanges,
  type HoldRecord,
  type IssuePeriod,
  type KeyFilter,
  type Learned,
  type PossibleHolder,
  shiftHold,
  toApiConnection,
} from "@/lib/contract";
import type { LockRows } from "../diagnose/rows/lock-rows";
import type { LockRow } from "../diagnose/rows/row";
import { compareAges, selectFirst } from "../diagnose/rows/traits";
import type { TracedFinding } from "../diagnose/waits/traces";
import { entriesByLock } from "../holds/removals/operator-actions";
import type { Parts } from "./wiring";

/** What goes to the database and the audit log, and what comes back from them. Times outside lib/locks are Unix times. */
export class RecordExchange {
  readonly #parts: Parts;

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  /** The family of a name, or the present family of a stored pattern. */
  readonly familyOf = (name: string): string => this.#parts.store.holds.families.find(name);

  /** Whether the short holds of a family cannot be counted now. */
  isPartial(pattern: string): boolean {
    return this.#parts.shortHolds.isPartial(pattern, this.#parts.options.clock.now());
  }

  /** The holds that have begun, changed or ended since the last call. @param isLast the console stops, so nothing waits for more readings */
  takeHolds(isLast: boolean = false): HoldChanges {
    const { options, store, shortHolds, holders, view, failures } = this.#parts;
    const now = options.clock.now();
    if (isLast) {
      failures.attempt("estimates", () => holders.finish());
      failures.attempt("estimates", () => shortHolds.finish(view.stall));
      store.holds.settle(now, true);
    }
    return store.holds.ledger.take(now, view.epochOffsetMs, isLast);
  }

  /** The lasting conditions of these locks, and all that have ended since the last call. */
  takeIssuePeriods(resources: readonly string[]): IssuePeriod[] {
    const { store, view } = this.#parts;
    const current = resources.flatMap((resource) => store.holds.findCurrent(resource) ?? []);
    return store.holds.ledger.takePeriods(current, view.epochOffsetMs);
  }

  /** The names of the locks with the worst issues, and how many locks there are. */
  listProblems(max: number): { readonly resources: string[]; readonly counters: ReturnType<LockRows["counters"]> } {
    const { store, view } = this.#parts;
    const problems = store.rows.list({ q: "is:problem", sort: "attention" }, view.context());
    const resources: string[] = [];
    for (const { resource, isKeyless } of problems) if (!isKeyless && resources.push(resource) >= max) break;
    return { resources, counters: store.rows.counters() };
  }

  /** The possible locks whose connection is known, the oldest first. */
  listPossibleHolders(max: number): PossibleHolder[] {
    const { epochOffsetMs } = this.#parts.view;
    const traced: LockRow[] = [];
    for (const row of this.#parts.store.rows.groups.select(({ confirmedBy }) => confirmedBy === null))
      if (row.connection) traced.push(row);
    return selectFirst(traced, max, compareAges).flatMap((row) => {
      const { resource, fingerprint, renewals, noExpiry, endAt } = row;
      const connection = toApiConnection(row.connection, true, epochOffsetMs);
      const expiresAt = noExpiry || renewals > 0 ? null : Math.round(endAt + epochOffsetMs);
      return fingerprint === null || connection === null ? [] : { resource, fingerprint, expiresAt, connection };
    });
  }

  /** Null if nothing was learned since the last call. */
  takeLearned(): Learned | null {
    const { options, store, view } = this.#parts;
    const { familyRecords, baselines } = store.holds;
    const { epochOffsetMs } = view;
    const expectations = baselines.expectations.take(epochOffsetMs, familyRecords.takeChanged());
    const at = Math.round(options.wallClock());
    return expectations && { at, ...familyRecords.toStored(), expectations };
  }

  /** Adds the families that another console has learned. */
  addFamilies(families: Learned["families"]): void {
    this.#parts.store.holds.families.add(families);
  }

  /** Continues from stored holds: their ages, expectations and series. @param holds oldest first */
  restoreHolds(holds: readonly HoldRecord[], learned: Learned | null = null): void {
    const { options, store, view, assessor } = this.#parts;
    const { familyRecords, baselines } = store.holds;
    const { epochOffsetMs } = view;
    familyRecords.restore(learned ?? {});
    baselines.expectations.restore(learned?.expectations ?? [], epochOffsetMs);
    for (const { resource } of holds) familyRecords.open(resource, true);
    const learnedAt = learned === null ? undefined : learned.at - epochOffsetMs;
    const monotonic = holds.map((hold) => shiftHold(hold, -epochOffsetMs));
    for (const resource of store.holds.restore(monotonic, options.clock.now(), learnedAt)) assessor.reassess(resource);
  }

  /**
   * Adds an action of an operator to the holds of its locks.
   *
   * @param isStored it was done before the start; call `restoreHolds` first
   * @param isRestored whether that was done for a lock. The holds of the others do not get the action.
   */
  noteAction(entry: AuditEntry, isStored: boolean = false, isRestored: KeyFilter = () => true): void {
    const { store, view, assessor } = this.#parts;
    const { epochOffsetMs } = view;
    const entries = entriesByLock(entry).filter(({ target }) => isRestored(target));
    store.conclusions.note(entry);
    store.harms.note(entry);
    for (const each of entries) store.holds.noteAction(each, epochOffsetMs, isStored);
    for (const resource of [...entries.map(({ target }) => target), ...store.traces.note(entry, epochOffsetMs)])
      if (store.rows.all.has(resource)) assessor.reassess(resource);
  }

  /** Adds a timed trace of this process, which has more than its entry in the audit log. */
  noteTrace(traced: Omit<TracedFinding, "at">): void {
    const { options, store, assessor } = this.#parts;
    store.traces.add({ ...traced, at: options.clock.now() });
    assessor.reassess(traced.resource);
  }
}
