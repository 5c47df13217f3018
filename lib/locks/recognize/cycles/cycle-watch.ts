import type { Clock } from "@/lib/engine/core";
import { confirmKey, hasLockWord } from "@/lib/masters/layouts";
import type { Failures } from "../../common/failures";
import { RecentMap } from "../../common/recent-map";
import type { TimedKeyReading } from "../../observe/mirror/key-state";
import type { Mirror } from "../../observe/mirror/mirror";
import type { Proof } from "../confirmations";
import type { FamilyRecords } from "../family-records";
import { PROOFS } from "../proofs";
import { CycleCount } from "./cycle-count";
import { CYCLED_NAME_LENGTH_MAX } from "./names";
import { ProbeBudget } from "./probe-budget";

const NEW_MAX = 10_000;
const RECURRING_MAX = 2000;
const IGNORED_MAX = 10_000;
const IGNORE_MS = 10 * 60_000;
/**
 * A name is probed from this message on: after one acquire and one release, the third may be a second acquire. Most
 * names are used once, and cost no probe.
 */
const FIRST_PROBED_MESSAGE = 3;
const PROBES_AT_ONCE = 2;
/** After so many probes without progress, a name is not probed for a time that doubles up to the limit. */
const FUTILE_PROBES_MAX = 16;
const PAUSE_MS = 5000;
const PAUSE_MS_MAX = 6 * 3_600_000;

/** A name whose cycles are being counted. */
interface Candidate {
  /** Replicas repeat each change, so only one node is followed. */
  readonly node: number;
  readonly cycles: CycleCount;
  messages: number;
  mostCycles: number;
  probesUnderWay: number;
  /** Probes since `mostCycles`, the highest count of cycles so far, last rose. */
  futileProbes: number;
  pausedUntil: number;
}

interface CycleWatchSetup {
  readonly clock: Clock;
  readonly mirror: Mirror;
  readonly failures: Failures;
  readonly records: FamilyRecords;
  /** Whether only a few names have this masked form. */
  hasFewNames(masked: string): boolean;
  onConfirmed(resource: string): void;
}

/**
 * Confirms locks whose name and value alone prove nothing, by counting their *cycles*: a key gets a new token, which is
 * then deleted before it expires. `CycleCount` decides when the cycles suffice. A *message* is a node's notification
 * that a key has changed. Holds can end before the next regular reading, so some messages start a *probe*, which reads
 * the key at once. A *masked* name has `*` in place of its IDs. Times are monotonic milliseconds.
 */
export class CycleWatch {
  readonly #setup: CycleWatchSetup;
  /**
   * New candidates are kept apart from those with cycles, so that a stream of one-time names does not evict a lock that
   * is taken once an hour.
   */
  readonly #new = new RecentMap<Candidate>(NEW_MAX);
  readonly #recurring = new RecentMap<Candidate>(RECURRING_MAX);
  readonly #ignoredUntil = new RecentMap<number>(IGNORED_MAX);
  readonly #budget = new ProbeBudget();

  constructor(setup: CycleWatchSetup) {
    this.#setup = setup;
  }

  /**
   * Counts a message, and starts a probe if the name is eligible and the budget allows one.
   *
   * @param isKnown the name probably belongs to a confirmed family, so it neither becomes a candidate nor is probed
   */
  noteMessage(resource: string, node: number, now: number, isKnown: boolean): void {
    const candidate = isKnown ? this.#find(resource) : this.#open(resource, node, now);
    if (candidate?.node !== node) return;
    candidate.cycles.noteMessage();
    candidate.messages += 1;
    if (isKnown || candidate.messages < FIRST_PROBED_MESSAGE) return;
    if (now < candidate.pausedUntil || candidate.probesUnderWay >= PROBES_AT_ONCE) return;
    const { records, failures } = this.#setup;
    // Checks the name before its first probe. The key's layout may be unknown, so the check assumes the most
    // lenient one: Laravel's locks may have `cache` in their names.
    if (candidate.messages === FIRST_PROBED_MESSAGE && !this.#isEligible(resource, "laravel"))
      this.#ignore(resource, now);
    else if (this.#budget.admit(resource, records.families.mask(resource), candidate.cycles.count, now))
      void failures.settle("estimates", this.#probe(resource, candidate, now));
  }

  /**
   * Passes a reading to the name's `CycleCount`. A reading without a key can end a cycle, and one with a token can
   * start one. A name is ignored for `IGNORE_MS` if it has a token but is ineligible, or if it is a candidate and has
   * any other kind of key.
   */
  noteReading(resource: string, node: number, reading: TimedKeyReading, isProbe: boolean = false): void {
    const { key, receivedAt } = reading;
    // A token that its layout or name already confirms (`confirmKey`) needs no cycles, and does not count here.
    const isToken = key?.valueKind === "token" && confirmKey(resource, key) === null;
    const candidate = isToken ? this.#open(resource, node, receivedAt) : this.#find(resource);
    if (candidate?.node !== node) return;
    if (key !== null && !(isToken && this.#isEligible(resource, key.recognition?.id))) {
      this.#ignore(resource, receivedAt);
      return;
    }
    candidate.cycles.noteReading(reading, isProbe);
    this.#noteProgress(resource, candidate);
  }

  /**
   * Treats a change in the mirror as a reading, for a name whose changes tracking does not report on that node. A key
   * with `isFound` is skipped: it was discovered, as by a scan, and not seen being written.
   */
  noteChange(resource: string, nodeId: string): void {
    const { mirror, clock } = this.#setup;
    const node = mirror.watches.findIndex(({ column }) => column.master.id === nodeId);
    if (mirror.watches[node]?.isReported(resource) !== false) return;
    const key = mirror.table.find(resource)?.seen[node] ?? null;
    const now = clock.now();
    if (!key?.isFound) this.noteReading(resource, node, { key, sentAt: now, receivedAt: now });
  }

  /** Stops counting the cycles of a lock that is already confirmed. */
  noteLock({ resource, confirmedBy }: Proof & { readonly resource: string }): void {
    if (confirmedBy !== null && this.#find(resource) !== undefined) this.#ignore(resource, this.#setup.clock.now());
  }

  #noteProgress(resource: string, candidate: Candidate): void {
    const { records, hasFewNames, onConfirmed } = this.#setup;
    const { cycles } = candidate;
    if (cycles.isLock) {
      this.#forget(resource);
      this.#budget.release(resource, records.families.mask(resource));
      records.noteCycles(resource, cycles.libraryId);
      onConfirmed(resource);
    } else if (cycles.count > candidate.mostCycles) {
      candidate.mostCycles = cycles.count;
      candidate.futileProbes = 0;
      // In a family with many names, a name counts as recurring only from its second cycle.
      if (cycles.count === 1 && !hasFewNames(records.families.mask(resource))) return;
      this.#new.delete(resource);
      this.#recurring.set(resource, candidate);
    }
  }

  async #probe(resource: string, candidate: Candidate, sentAt: number): Promise<void> {
    const { mirror, clock } = this.#setup;
    candidate.futileProbes += 1;
    const pauses = candidate.futileProbes / FUTILE_PROBES_MAX;
    if (Number.isInteger(pauses)) candidate.pausedUntil = sentAt + Math.min(PAUSE_MS_MAX, PAUSE_MS * 2 ** (pauses - 1));
    candidate.probesUnderWay += 1;
    const key = await mirror.columns[candidate.node]?.peek(resource).finally(() => {
      candidate.probesUnderWay -= 1;
    });
    if (key !== undefined) this.noteReading(resource, candidate.node, { key, sentAt, receivedAt: clock.now() }, true);
  }

  /**
   * Whether cycles may confirm this name. It excludes names with a word such as `lock`, which a token alone confirms,
   * names that a rule or a configured pattern decides, and names that suggest data or may contain a secret.
   */
  #isEligible(resource: string, layoutId: string | undefined): boolean {
    const { patterns } = this.#setup.mirror;
    if (hasLockWord(resource) || patterns.confirms(resource) || patterns.isMarkedAs("not_locks", resource))
      return false;
    return !PROOFS.cycles.behavior.excludesName(resource, layoutId);
  }

  #find(resource: string): Candidate | undefined {
    return this.#recurring.get(resource) ?? this.#new.get(resource);
  }

  /** As `#find`, but creates a missing candidate, unless the name is too long or ignored. */
  #open(resource: string, node: number, now: number): Candidate | undefined {
    const known = this.#find(resource);
    // If the followed node has become silent, the count starts again on this node.
    if (known !== undefined && (known.node === node || !this.#setup.mirror.columns[known.node]?.isSilent)) return known;
    if (resource.length > CYCLED_NAME_LENGTH_MAX || now < (this.#ignoredUntil.get(resource) ?? now)) return undefined;
    const candidate: Candidate = {
      node,
      cycles: new CycleCount(),
      messages: 0,
      mostCycles: 0,
      probesUnderWay: 0,
      futileProbes: 0,
      pausedUntil: now,
    };
    this.#recurring.delete(resource);
    this.#new.set(resource, candidate);
    return candidate;
  }

  #ignore(resource: string, now: number): void {
    this.#forget(resource);
    this.#ignoredUntil.set(resource, now + IGNORE_MS);
  }

  #forget(resource: string): void {
    this.#new.delete(resource);
    this.#recurring.delete(resource);
  }
}
