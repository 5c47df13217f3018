import { type HoldRecord, type LockState, type Reader, selectConnection, shiftHold } from "@/lib/contract";
import type { Failures } from "../common/failures";
import { Holds } from "../holds/holds";
import { toNodeKeys, toReading } from "../holds/observation";
import { ListConflicts } from "../holds/overlaps/list-conflicts";
import type { Overlap } from "../holds/overlaps/overlaps";
import { measureTtl } from "../holds/validity/ttl";
import { findLostHold } from "../holds/validity/validity";
import { hasExpiryMoved, hasOtherCountdown } from "../holds/verdict/compare";
import { Placements } from "../holds/verdict/placements";
import { completeReading, keepLastKnown, longestRemaining, unifyFingerprints } from "../holds/verdict/view";
import type { Client } from "../observe/clients/client";
import { epochOffsetOf, type ViewContext } from "../observe/context";
import type { KeyChange } from "../observe/mirror/column";
import { earliestEnd, type NodeKeyState } from "../observe/mirror/key-state";
import { Confirmations } from "../recognize/confirmations";
import { isConfirmedByCycles } from "../recognize/proofs";
import { hasUnexplained } from "./assess/facts";
import { hashLimits } from "./assess/limits";
import type { Focus } from "./focus";
import { FreeLocks } from "./free-locks";
import { summarizeForHold } from "./hold-summary";
import { LockInspector, type LockStoreOptions, type TalliedReading } from "./inspector";
import { addHolderDetails, markUnreadNodes, toLockState } from "./lock-state";
import { Neighbors } from "./neighbors";
import { ProgressKeys } from "./progress-keys";
import { BaselineCheck } from "./rows/baseline-check";
import { HeldBeforeOutage } from "./rows/held-before-outage";
import { LockRows } from "./rows/lock-rows";
import { LockRow } from "./rows/row";
import { AccessWatch } from "./waits/accesses";
import { Conclusions } from "./waits/conclusions";
import { QueueWatch } from "./waits/queues";
import { TraceHarms } from "./waits/trace-harms";
import { Traces } from "./waits/traces";
import { WaitGraph } from "./waits/wait-graph";
import { WaiterSampler } from "./waits/waiter-sampler";

const REVIEW_EVERY_MS = 1000;
/**
 * While the loop is behind, lost locks are assessed at once until this many free locks have rows, so that the issue of
 * a large loss does not look small. The rest are assessed later.
 */
const LOST_UNDEFERRED_MAX = 1000;
/** No lock is skipped until this many are listed. They cost little, and show the rest of the loop that locks exist. */
const UNSKIPPED_LOCKS = 100;

/** The result of `LockStore.judge`: what a reading changed, or why it was not stored yet. */
export type Judgement =
  | { readonly kind: "same" | "changed" | "removed" }
  /** The trace has not reached the reading yet, and will tell a renewal from a new hold. */
  | { readonly kind: "postponed" }
  /**
   * The nodes disagree, perhaps only because an acquire or a release is under way. Nothing changes until a second
   * reading has the same `finding`: the verdict and each node's fingerprint.
   */
  | { readonly kind: "unconfirmed"; readonly finding: string };

/** What a reading on which the nodes disagree needs before it is stored. */
export type Recheck =
  | { readonly kind: "none" }
  | { readonly kind: "second_reading" }
  /** This is the second reading. It must have the `finding` of the one before it. */
  | { readonly kind: "same_finding"; readonly finding: string };

/**
 * The listed locks, with one *row* each. Stores each reading as the current hold and the row, without I/O.
 * `inspector.ts` assesses the reading, and defines the terms.
 */
export class LockStore {
  readonly holds: Holds;
  readonly lists: ListConflicts;
  readonly neighbors = new Neighbors();
  readonly traces = new Traces();
  readonly conclusions = new Conclusions();
  readonly harms = new TraceHarms();
  readonly heldBeforeOutage = new HeldBeforeOutage();
  readonly rows: LockRows;
  readonly accesses: AccessWatch;
  readonly progressKeys: ProgressKeys;
  readonly queues: QueueWatch;
  readonly waits: WaitGraph;
  readonly inspector: LockInspector;
  readonly freeLocks: FreeLocks;
  readonly waiterSampler: WaiterSampler;
  /** Called when the keys of a listed lock have gone. */
  onGone: (row: LockRow, now: number) => void = () => undefined;
  /** Set by a command that asks only about some holders. */
  focus: Focus | undefined;
  readonly #options: LockStoreOptions;
  readonly #confirmations: Confirmations;
  readonly #placements = new Placements();
  /** Overlaps of two holders on different masters, by resource, until `takeMasterListOverlaps` returns them. */
  readonly #pendingOverlaps = new Map<string, Overlap>();
  readonly #baselines: BaselineCheck;
  /** The results of `published`, cached by context, so that requests with the same context build each lock once. */
  readonly #published = new WeakMap<ViewContext, Map<LockRow, LockState>>();
  #reviewedAt = Number.NEGATIVE_INFINITY;

  constructor(options: LockStoreOptions, failures?: Failures) {
    this.#options = options;
    this.holds = new Holds(options.rules, options.isRetired);
    this.#confirmations = new Confirmations(options, this.holds.familyRecords);
    this.rows = new LockRows(this.holds.families);
    this.#baselines = new BaselineCheck(this.rows);
    this.accesses = new AccessWatch(this.rows);
    this.progressKeys = new ProgressKeys(this.rows);
    this.queues = new QueueWatch(this.rows, (...asked) => this.holds.findWaitingSince(...asked));
    this.waits = new WaitGraph(this.rows.all, (...asked) => this.holds.findWaitingSince(...asked));
    this.lists = new ListConflicts(this.holds);
    this.inspector = new LockInspector(this, options, this.#confirmations, this.#placements, failures);
    this.freeLocks = new FreeLocks(this, this.inspector);
    this.waiterSampler = new WaiterSampler(this, options.rules);
  }

  /**
   * Stores a reading of a resource: counts the votes, updates the hold, assesses the lock and replaces its row. It
   * stops early in these cases, in order:
   *
   * 1. Nothing has changed since the last assessment: `same`.
   * 2. No unexpired key is left, or the key is not to be listed, even as a possible lock: its row is removed, unless
   *    its holder can still reclaim it.
   * 3. The reading cannot tell yet whether an interrupted hold has lasted: `same`.
   * 4. A new verdict has the token on only some reachable nodes, and needs a second reading: `unconfirmed`.
   * 5. The trace has not reached the reading: `postponed`.
   * 6. It is held, and `focus` does not need it: `same`.
   *
   * @param asRead the key on each node, as the mirror has it
   */
  judge(
    resource: string,
    asRead: readonly NodeKeyState[],
    context: ViewContext,
    recheck: Recheck = { kind: "none" },
    changes: readonly KeyChange[] = [],
  ): Judgement {
    const before = this.rows.all.get(resource);
    // `states` is the reading after three corrections: keys of one holder that differ by node get one fingerprint, a
    // silent node keeps its last known key, and facts that the keys alone do not show are added.
    const unified = keepLastKnown(unifyFingerprints(asRead, before?.states), before?.states);
    const states = completeReading(unified, before?.states, context);
    if (before?.isUntouched(states, context)) return { kind: "same" };
    if (!states.some(({ key }) => key !== null && earliestEnd(key) > context.now))
      return this.#remove(resource, states, context, changes);
    const { focus } = this;
    if (focus?.skipped.has(resource) && !focus.needs(resource, states)) {
      focus.skipped.set(resource, states);
      return { kind: "same" };
    }
    focus?.skipped.delete(resource);
    const counted = this.inspector.tallyReading(resource, states, context);
    const { verdict, proof } = counted;
    if (!this.#confirmations.isListed(resource, states, proof, counted.recognition !== null))
      return this.#remove(resource, states, context, changes);
    // Case 3: the last hold was interrupted, as by an outage, and no readable node has a token. A node can reply before
    // it counts as reachable again, so the lock stays unlisted until a later reading shows whether that hold has
    // lasted.
    const isUnread = verdict.kind === "possibly_held" && verdict.votes === 0;
    if (before === undefined && isUnread && this.holds.listStates(resource).at(-1)?.isObserved === false)
      return { kind: "same" };
    if (recheck.kind !== "none" && needsSecondReading(counted)) {
      const finding = `${verdict.kind} ${states.map(({ silent, key }) => (silent === null ? key?.fingerprint : "?"))}`;
      if (recheck.kind === "second_reading" || finding !== recheck.finding) return { kind: "unconfirmed", finding };
    }

    const traced = context.holders?.compare(resource, states) ?? null;
    if (traced === "behind") return { kind: "postponed" };
    if (this.#skip(counted, context)) return { kind: "same" };

    const isExpiryMoved = before !== undefined && hasExpiryMoved(before.states, states);
    this.holds.observe(resource, toReading(counted, context, isExpiryMoved, changes, this.holds.values, traced));
    context.holders?.attribute(resource);
    // Each extension gets time to reach all nodes, so an uneven period that is not yet a condition begins again with it.
    const isNewPeriod = isExpiryMoved && !hasUnexplained(before.assessment.conditions, "uneven_expiry");
    const { facts, uneven } = this.inspector.gatherFacts(counted, isNewPeriod ? null : before?.uneven, context);
    const { claims } = counted.known;
    const assessment = this.inspector.assess(facts);
    const row = new LockRow({ states, facts, assessment, proof, claims, uneven, before }, context);
    this.holds.noteAssessment(resource, summarizeForHold(facts, row));
    this.neighbors.noteLock(row);
    this.queues.noteLock(row);
    // An overlap that comes only from `recallRenewedOverlap` already has its incident.
    const rivals = facts.rivals && this.inspector.findMasterListOverlap(resource, claims, context);
    if (rivals && facts.certainty === "confirmed") this.#pendingOverlaps.set(resource, rivals);
    const { group } = counted.recognition ?? {};
    if (group !== undefined && verdict.quorum > 1 && verdict.votes >= verdict.quorum)
      this.holds.attempts.noteMajority(resource, group);
    this.#placements.observe(facts.hold.family, before, row);
    const isSame = before !== undefined && !hasOtherCountdown(before.states, states) && row.isShownLike(before);
    this.rows.put(row, !isSame);
    return { kind: isSame ? "same" : "changed" };
  }

  /**
   * Skips a held lock that `focus` does not need, after learning from it what the assessments of other locks use. A
   * lock with an open stored hold is assessed, since the overdue locks of a family are counted. So is one with several owners.
   */
  #skip({ resource, states, before, verdict, recognition, known }: TalliedReading, { now }: ViewContext): boolean {
    const { focus, holds, rows } = this;
    if (focus === undefined || before !== undefined || rows.all.size < UNSKIPPED_LOCKS) return false;
    if (verdict.kind !== "held" || recognition?.group !== undefined || focus.needs(resource, states)) return false;
    if (holds.listStates(resource).some(({ isObserved }) => !isObserved)) return false;
    const { kind, fingerprint, votes } = verdict;
    const remainingMs = longestRemaining(states, fingerprint, now);
    holds.noteStart(resource, remainingMs === null ? null : measureTtl(remainingMs, []));
    const placed = { verdict: kind, fingerprint, votes, states, recognition, claims: known.claims };
    this.#placements.observe(holds.families.find(resource), undefined, placed);
    focus.skipped.set(resource, states);
    return true;
  }

  /** The row that a reading would get, without storing it; null if the key would not be listed. */
  peek(resource: string, asRead: readonly NodeKeyState[], context: ViewContext): LockRow | null {
    const before = this.rows.all.get(resource);
    if (before?.isUntouched(asRead, context)) return before;
    const { states, known, confirmedBy, facts, assessment } = this.inspector.inspect(resource, context, asRead);
    const proof = { confirmedBy, observedBy: null };
    if (!this.#confirmations.isListed(resource, states, proof, facts.layout !== null)) return null;
    return new LockRow({ states, facts, assessment, proof, claims: known.claims, uneven: null, before }, context);
  }

  /** Compares the clients' lists of masters after a poll. @returns the locks to assess again */
  compareLists(clients: Iterable<Client>, isVisible: (resource: string) => boolean, now: number): string[] {
    const isLock = (name: string): boolean => isVisible(name) && this.#options.rules?.match(name)?.kind !== "not_locks";
    const changed = this.lists.update(clients, isLock, now);
    for (const resource of changed) {
      const overlap = this.lists.findOverlap(resource);
      if (overlap !== null) this.#pendingOverlaps.set(resource, overlap);
    }
    return changed;
  }

  /** The overlaps on different masters that were found since the last call. */
  takeMasterListOverlaps(): Overlap[] {
    const overlaps = [...this.#pendingOverlaps.values()];
    this.#pendingOverlaps.clear();
    return overlaps;
  }

  /** The locks whose assessment time alone may have changed. */
  takeDue(now: number): readonly string[] {
    return [...this.rows.takeDue(now), ...this.#review(now)].map(({ resource }) => resource);
  }

  /**
   * At most once a second, looks for rows whose keys are unchanged, but whose series, baseline or family has changed,
   * and marks them as outdated.
   */
  #review(now: number): readonly LockRow[] {
    if (now - this.#reviewedAt < REVIEW_EVERY_MS) return [];
    this.#reviewedAt = now;
    this.inspector.attempt(() => this.holds.settle(now));
    this.rows.keptOrders.expire(now);
    const due = [
      ...this.holds.series.takeChanged(now).flatMap((resource) => this.rows.all.get(resource) ?? []),
      ...this.#baselines.findOutdated(now, (row) => this.#isOutdated(row, now)),
    ];
    for (const row of due) row.isOutdated = true;
    return due;
  }

  /**
   * Whether a row must be assessed again although its keys are unchanged. That is so if:
   *
   * - it reports a lost hold that no longer counts;
   * - its name has moved to another family;
   * - the limits of its hold have changed;
   * - on shared servers, its verdict contradicts where its family is now known to lock;
   * - it is a possible lock that cycles now confirm.
   */
  #isOutdated(row: LockRow, now: number): boolean {
    const { resource, assessment } = row;
    if (hasUnexplained(assessment.conditions, "lost") && !findLostHold(this.holds.listRelevant(resource), { now }))
      return true;
    if (row.family !== this.holds.families.find(resource)) return true;
    if (row.isKeyless) return false;
    const hold = this.inspector.findHoldFacts(resource, row.purpose, row.recognition);
    return (
      row.limitsHash !== hashLimits(hold) ||
      (this.#options.isShared === true && this.#placements.isOutdated(hold.family, row)) ||
      (row.confirmedBy === null &&
        row.states.some(({ key }) => isConfirmedByCycles(this.holds.familyRecords, resource, key)))
    );
  }

  /** The holds of a lock that are in memory, oldest first, with Unix times. @param isConfirmed see `Holds.list` */
  listHolds(resource: string, context: ViewContext, isConfirmed = false): HoldRecord[] {
    return this.holds
      .list(resource, isConfirmed)
      .map((hold) => shiftHold(hold.end === null ? { ...hold, seenAt: context.now } : hold, epochOffsetOf(context)));
  }

  /** A listed lock as the API returns it. */
  published(resource: string, context: ViewContext, reader?: Reader): LockState {
    const row = this.rows.find(resource);
    const made = this.#published.get(context) ?? new Map<LockRow, LockState>();
    const lock = (row && made.get(row)) ?? {
      ...toLockState(this.inspector.inspect(resource, context, row?.states), context),
      family: this.holds.families.find(resource),
    };
    if (row !== undefined) this.#published.set(context, made.set(row, lock));
    return addHolderDetails(
      row?.isKeyless ? markUnreadNodes(lock, context) : lock,
      this.statesOf(resource),
      selectConnection(this.holds.findCurrent(resource)?.connections ?? []),
      reader,
    );
  }

  /** The keys of a listed lock, node by node; empty when it is not listed. */
  statesOf(resource: string): readonly NodeKeyState[] {
    return this.rows.all.get(resource)?.states ?? [];
  }

  /**
   * Takes a lock off the list and ends its hold. If it has a keyless row or a lost hold, it is assessed again as a free
   * lock, so that its issue stays visible.
   */
  #remove(
    resource: string,
    states: readonly NodeKeyState[],
    context: ViewContext,
    changes: readonly KeyChange[],
  ): Judgement {
    const before = this.rows.all.get(resource);
    if (before !== undefined && !this.#endHold(before, states, context, changes)) {
      const { facts, assessment } = this.inspector.inspect(resource, context, states);
      const row = new LockRow(
        { states, facts, assessment, proof: before, claims: before.claims, uneven: null, before },
        context,
      );
      const isSame = row.isShownLike(before);
      this.rows.put(row, !isSame);
      return { kind: isSame ? "same" : "changed" };
    }
    if (this.rows.find(resource) ?? findLostHold(this.holds.listStates(resource), context)) {
      const nodes = states.map(({ node }) => node);
      // After a large loss, all holds are ended first. Those that are dropped from memory by then need no assessment.
      const isDeferred =
        before !== undefined && context.isBehind === true && this.rows.keylessCount >= LOST_UNDEFERRED_MAX;
      if (!isDeferred) this.freeLocks.assess(resource, nodes, context);
      // A deferred lock is marked for a later assessment. For any other, a pending mark is cleared.
      this.holds.setRevised(resource, isDeferred);
    }
    return { kind: before === undefined ? "same" : "removed" };
  }

  /** @returns false if the lock stays listed, since its holder can still reclaim it */
  #endHold(
    before: LockRow,
    states: readonly NodeKeyState[],
    context: ViewContext,
    changes: readonly KeyChange[],
  ): boolean {
    const { resource } = before;
    // A key that is still there was hidden by a rule, or overwritten with data: nobody released it.
    const remains = states.some(({ key }) => key !== null && earliestEnd(key) > context.now);
    const isRuledOut = this.#options.rules?.match(resource)?.kind === "not_locks";
    const fullMs = this.holds.findCurrentState(resource)?.fullMs ?? null;
    const end = this.holds.remove(resource, toNodeKeys(resource, states, context, changes), isRuledOut);
    if (!remains && !isRuledOut && this.holds.isReclaimable(resource, context.now)) return false;
    this.rows.remove(resource);
    this.#confirmations.noteEnd(before, remains ? "unknown" : end, fullMs);
    if (!remains) this.onGone(before, context.now);
    return true;
  }
}

/**
 * Whether a second reading must confirm a new verdict, because only some of the reachable nodes have the token. The
 * nodes are not read at one instant, so an acquire or a release may be under way.
 */
function needsSecondReading({ verdict: { kind, votes }, states, before }: TalliedReading): boolean {
  if (before?.verdict === kind && before.votes === votes) return false;
  return votes > 0 && votes < states.filter(({ silent }) => silent === null).length;
}
