import {
  CONSOLE_CLIENT_NAME,
  type HoldRecord,
  type IsRetired,
  type LockState,
  PURPOSES,
  type Reader,
  type Reading,
  selectConnection,
  shiftHold,
  type Waiting,
} from "@/lib/contract";
import { nodeId, quorumOf, type Verdict } from "@/lib/engine/core";
import { REVOKED_LAYOUT_ID } from "@/lib/masters/layouts";
import type { Failures } from "../common/failures";
import type { ResourceFacts } from "../holds/baselines/baselines";
import {
  findForcedClaims,
  findMarkerProof,
  findMissedKeys,
  hasReturned,
  isForceExpireUnfinished,
  listForced,
} from "../holds/forced-tokens";
import { Holds } from "../holds/holds";
import { ListConflicts } from "../holds/list-conflicts";
import { type Assessed, toNodeKeys, toReading } from "../holds/observation";
import { findRenewedOverlap, type Overlap, recallRenewedOverlap } from "../holds/overlaps";
import { findLostHold } from "../holds/validity";
import { claimsAfter, isRenewedOnMinority, type LockKnowledge, type PlacementClaim } from "../holds/verdict/claims";
import { hasExpiryMoved, hasOtherCountdown, type Period, spreadOf, unevenPeriod } from "../holds/verdict/compare";
import { Placements } from "../holds/verdict/placements";
import {
  completeReading,
  deferExpiries,
  type JudgedLock,
  judgedAt,
  keepLastKnown,
  readingView,
  unifyFingerprints,
  unreadFor,
} from "../holds/verdict/view";
import type { Client } from "../observe/clients/client";
import { epochOffsetOf, type ViewContext } from "../observe/context";
import type { KeyChange } from "../observe/mirror/column";
import { earliestEnd, type KeyState, latestEnd, type NodeKeyState } from "../observe/mirror/key-state";
import { Confirmations, type Declarations, type Proof } from "../recognize/confirmations";
import { isConfirmedByCycles } from "../recognize/proofs";
import { assess, findConditionRow, listEvidenceKinds } from "./assess/assess";
import { type Assessment, hasUnexplained, type LockFacts } from "./assess/facts";
import { hashLimits, isUneven } from "./assess/limits";
import { type AssessedLock, addHolderDetails, toLockState } from "./lock-state";
import { Neighbors } from "./neighbors";
import { BaselineCheck } from "./rows/baseline-check";
import { LockRows } from "./rows/lock-rows";
import { LockRow } from "./rows/row";
import { AccessWatch } from "./waits/accesses";
import { Conclusions } from "./waits/conclusions";
import { QueueWatch } from "./waits/queues";
import { Traces } from "./waits/traces";
import { isStillWaiting, WaitGraph } from "./waits/wait-graph";

const REVIEW_EVERY_MS = 1000;
/**
 * The number of lost locks that one call of `assessFreeLocks` assesses again. The others keep their last assessment.
 */
const LOST_ASSESSED_MAX = 12;
/**
 * While the loop is behind, lost locks are assessed at once until this many free locks have rows, so that the issue of
 * a large loss does not look small. The rest are assessed later.
 */
const LOST_UNDEFERRED_MAX = 1000;
/** The longest time that one sample of the waiters accounts for. A sample covers the time since the previous one. */
const SAMPLE_MS_MAX = 2000;

/** What the locks are judged by. */
export interface LockStoreOptions extends Declarations {
  /** Other programs use the servers too. */
  readonly isShared?: boolean;
  /** The operator's limit, milliseconds; null without one. */
  readonly maxTtlMs: number | null;
  readonly isRetired?: IsRetired;
}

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

/** One reading of a resource on all nodes, and what the votes add up to. */
interface TalliedReading extends JudgedLock {
  readonly resource: string;
  readonly states: readonly NodeKeyState[];
  readonly before: LockRow | undefined;
  readonly proof: Proof;
  readonly vacancy: LockFacts["vacancy"];
}

/** Stands in for the facts of a hold that could not be computed. */
const NO_HOLD_FACTS: ResourceFacts = new Holds().factsOf("");

/**
 * The listed locks, with one *row* each. Turns each reading into the current hold and its assessment, without I/O.
 *
 * - proof: why the key counts as a confirmed lock
 * - claim: what the readings prove about where a token's client locks, such as on a majority or on one server
 * - overlap on different masters (`rivals`): two holders have the lock at once, each with its keys on other nodes
 * - uneven period: a time in which the token's expiry differs unusually much between the nodes
 * - series, vacancy: a lock's repeated expiries or crashes; a leader's lock that has lost its holder
 * - keyless row: a free lock that is shown only because of its issue
 */
export class LockStore {
  readonly holds: Holds;
  readonly lists: ListConflicts;
  readonly neighbors = new Neighbors();
  readonly traces = new Traces();
  readonly conclusions = new Conclusions();
  readonly rows: LockRows;
  readonly accesses: AccessWatch;
  readonly queues: QueueWatch;
  readonly waits: WaitGraph;
  /** Called when the keys of a listed lock have gone. */
  onGone: (row: LockRow, now: number) => void = () => undefined;
  readonly #options: LockStoreOptions;
  readonly #failures: Failures | undefined;
  readonly #confirmations: Confirmations;
  readonly #placements = new Placements();
  /** Overlaps of two holders on different masters, by resource, until `takeMasterListOverlaps` returns them. */
  readonly #pendingOverlaps = new Map<string, Overlap>();
  readonly #baselines: BaselineCheck;
  /**
   * The resources that the last `assessFreeLocks` selected. The next call assesses them again to remove ended issues.
   */
  #requested: readonly string[] = [];
  #freeStates: readonly NodeKeyState[] = [];
  /** The results of `published`, cached by context, so that requests with the same context build each lock once. */
  readonly #published = new WeakMap<ViewContext, Map<LockRow, LockState>>();
  #reviewedAt = Number.NEGATIVE_INFINITY;
  #keylessAt = Number.NEGATIVE_INFINITY;
  #sampledAt = Number.POSITIVE_INFINITY;

  constructor(options: LockStoreOptions, failures?: Failures) {
    this.#failures = failures;
    this.#options = options;
    this.holds = new Holds(options.rules, options.isRetired);
    this.#confirmations = new Confirmations(options, this.holds.familyRecords);
    this.rows = new LockRows(this.holds.families);
    this.#baselines = new BaselineCheck(this.rows);
    this.accesses = new AccessWatch(this.rows);
    this.queues = new QueueWatch(this.rows, (...asked) => this.holds.findWaitingSince(...asked));
    this.waits = new WaitGraph(this.rows.all, (...asked) => this.holds.findWaitingSince(...asked));
    this.lists = new ListConflicts(this.holds);
  }

  /**
   * Stores a reading of a resource: counts the votes, updates the hold, assesses the lock and replaces its row. It
   * stops early in these cases, in order:
   *
   * 1. Nothing has changed since the last assessment: `same`.
   * 2. No unexpired key is left, or the key is not to be listed, even as a possible lock: its row is removed.
   * 3. The reading cannot tell yet whether an interrupted hold has lasted: `same`.
   * 4. A new verdict has the token on only some reachable nodes, and needs a second reading: `unconfirmed`.
   * 5. The trace has not reached the reading: `postponed`.
   *
   * @param asRead the key on each node, as the mirror has it
   * @param confirmed the `finding` of the previous, unconfirmed reading; false without one; true to store without a
   * second reading
   */
  judge(
    resource: string,
    asRead: readonly NodeKeyState[],
    context: ViewContext,
    confirmed: string | boolean,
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
    const counted = this.#tallyReading(resource, states, context);
    const { verdict, proof } = counted;
    if (!this.#confirmations.isListed(resource, states, proof, counted.recognition !== null))
      return this.#remove(resource, states, context, changes);
    // Case 3: the last hold was interrupted, as by an outage, and the verdict names no token. A node can reply before
    // it counts as reachable again, so the lock stays unlisted until a later reading shows whether that hold has
    // lasted.
    const isUnread = verdict.kind === "possibly_held" && verdict.fingerprint === null;
    if (before === undefined && isUnread && this.holds.listStates(resource).at(-1)?.isObserved === false)
      return { kind: "same" };
    if (confirmed !== true && needsSecondReading(counted)) {
      const finding = `${verdict.kind} ${states.map(({ silent, key }) => (silent === null ? key?.fingerprint : "?"))}`;
      if (finding !== confirmed) return { kind: "unconfirmed", finding };
    }

    const traced = context.holders?.compare(resource, states) ?? null;
    if (traced === "behind") return { kind: "postponed" };

    const isExpiryMoved = before !== undefined && hasExpiryMoved(before.states, states);
    this.holds.observe(resource, toReading(counted, context, isExpiryMoved, changes, this.holds.values, traced));
    context.holders?.attribute(resource);
    // Each extension gets time to reach all nodes, so an uneven period that is not yet a condition begins again with it.
    const isNewPeriod = isExpiryMoved && !hasUnexplained(before.assessment.conditions, "uneven_expiry");
    const { facts, uneven } = this.#gatherFacts(counted, isNewPeriod ? null : before?.uneven, context);
    const { claims } = counted.known;
    const assessment = this.#assess(facts);
    const row = new LockRow({ states, facts, assessment, proof, claims, uneven, before }, context);
    this.holds.noteAssessment(resource, summarizeForHold(facts, row));
    this.neighbors.noteLock(row);
    this.queues.noteLock(row);
    // An overlap that comes only from `recallRenewedOverlap` already has its incident.
    const rivals = facts.rivals && this.#findMasterListOverlap(resource, claims, context);
    if (rivals && facts.certainty === "confirmed") this.#pendingOverlaps.set(resource, rivals);
    this.#placements.observe(facts.hold.family, before, row);
    const isSame = before !== undefined && !hasOtherCountdown(before.states, states) && row.isShownLike(before);
    this.rows.put(row, !isSame);
    return { kind: isSame ? "same" : "changed" };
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
    this.#attempt(() => this.holds.settle(now));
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
    if (hasUnexplained(assessment.conditions, "lost") && !findLostHold(this.holds.listRelevant(resource), now))
      return true;
    if (row.family !== this.holds.families.find(resource)) return true;
    if (row.isKeyless) return false;
    const hold = this.#findHoldFacts(resource, row.purpose, row.recognition);
    return (
      row.limitsHash !== hashLimits(hold) ||
      (this.#options.isShared === true && this.#placements.isOutdated(hold.family, row)) ||
      (row.confirmedBy === null &&
        row.states.some(({ key }) => isConfirmedByCycles(this.holds.familyRecords, resource, key)))
    );
  }

  /** Assesses a reading without storing it. @param asRead by default the last one of a listed lock */
  inspect(
    resource: string,
    context: ViewContext,
    asRead: readonly NodeKeyState[] = this.statesOf(resource),
  ): AssessedLock {
    const before = this.rows.all.get(resource);
    const completed = completeReading(unifyFingerprints(asRead, before?.states), before?.states, context);
    // `listed` is the lock's row if this is the very reading that the row was made from. The result must then agree
    // with the row, by which lists filter and count. So it keeps the row's proof, and keys whose TTL has run out since
    // then still count as present (`deferExpiries`).
    const listed = before?.states === asRead ? before : undefined;
    const states = listed ? deferExpiries(completed, listed.at, context.now) : completed;
    // A deferred expiry would look like a renewal, so the row's claims are used instead of new ones.
    const counted = this.#tallyReading(resource, states, context, states === completed ? undefined : listed?.claims);
    const proof = listed ?? counted.proof;
    const { facts } = this.#gatherFacts({ ...counted, proof }, before?.uneven, context);
    return { states, known: counted.known, confirmedBy: proof.confirmedBy, facts, assessment: this.#assess(facts) };
  }

  /** The holds of a lock that are in memory, oldest first, with Unix times. @param isConfirmed see `Holds.list` */
  listHolds(resource: string, context: ViewContext, isConfirmed = false): HoldRecord[] {
    return this.holds
      .list(resource, isConfirmed)
      .map((hold) => shiftHold(hold.end === null ? { ...hold, seenAt: context.now } : hold, epochOffsetOf(context)));
  }

  /** Updates the rows of the free locks that may have an issue because of their earlier holds. No change of a key announces those. */
  assessFreeLocks(nodes: readonly string[], context: ViewContext): void {
    const { series, vacancies } = this.holds;
    const taken: string[] = [];
    for (const resource of this.holds.table.listTaken()) if (taken.push(resource) === LOST_ASSESSED_MAX) break;
    const names = [...taken, ...this.lists.listResources(), ...series.listFlagged(), ...vacancies.list(context.now)];
    for (const resource of new Set([...this.#requested, ...names]))
      if (!this.rows.all.has(resource)) this.#assessFree(resource, nodes, context);
    this.#requested = names;
    this.#keylessAt = context.now;
  }

  /** Calls `assessFreeLocks`, unless it ran within the last second. */
  assessFreeLocksIfDue(nodes: readonly string[], context: ViewContext): void {
    if (context.now - this.#keylessAt >= REVIEW_EVERY_MS) this.assessFreeLocks(nodes, context);
  }

  #assessFree(resource: string, nodes: readonly string[], context: ViewContext): void {
    if (this.#freeStates.length !== nodes.length)
      this.#freeStates = nodes.map((node) => ({ node: nodeId(node), key: null, silent: null, roundTripMs: null }));
    const states = this.#freeStates;
    const { facts, assessment, confirmedBy } = this.inspect(resource, context, states);
    const proof = { confirmedBy, observedBy: null };
    const row = new LockRow({ states, facts, assessment, claims: [], uneven: null, proof }, context);
    if (assessment.issue === null) this.rows.remove(resource);
    else this.rows.put(row, !this.rows.find(resource)?.isShownLike(row));
  }

  /**
   * Records the current waiters in the holds. A waiter of a fair lock is both in the queue and in its client's report,
   * and is counted once.
   */
  sampleWaiters({ now, clients, holders }: ViewContext): void {
    const forMs = Math.max(0, Math.min(SAMPLE_MS_MAX, now - this.#sampledAt));
    this.#sampledAt = now;
    for (const resource of new Set([
      ...(clients?.listAwaited() ?? []),
      ...this.queues.listAwaited(),
      ...(holders?.waiters.listRefusing() ?? []),
    ])) {
      if (this.#options.rules?.match(resource)?.kind === "not_locks") continue;
      const reported = (clients?.listWaiters(resource) ?? []).filter(isStillWaiting);
      const waiters = reported.map(({ id, name, host, pid, waitingMs }) => ({
        client: { id, name, host, pid },
        count: 1,
        waitingMs,
      }));
      const row = this.rows.all.get(resource);
      const hold = row?.confirmedBy ? this.holds.findCurrent(resource) : undefined;
      const { count = 0, longestMs = 0 } =
        combineWaiting(row && this.queues.measure(resource, row), hold && findTracedWaiting(hold)) ?? {};
      const others =
        count > waiters.length ? [{ client: null, count: count - waiters.length, waitingMs: longestMs }] : [];
      if (waiters.length + others.length > 0) this.holds.noteWaiting(resource, [...waiters, ...others], now, forMs);
    }
  }

  /** A listed lock as the API returns it. */
  published(resource: string, context: ViewContext, reader?: Reader): LockState {
    const row = this.rows.find(resource);
    const made = this.#published.get(context) ?? new Map<LockRow, LockState>();
    const lock = (row && made.get(row)) ?? {
      ...toLockState(this.inspect(resource, context, row?.states), context),
      family: this.holds.families.find(resource),
    };
    if (row !== undefined) this.#published.set(context, made.set(row, lock));
    return addHolderDetails(
      lock,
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
   * Assesses a lock. If that fails, it gets the status `possibly_held`, so that it can still be listed and acted on.
   */
  #assess(facts: LockFacts): Assessment {
    const assessment = facts.hold === NO_HOLD_FACTS ? undefined : this.#attempt(() => assess(facts));
    return (
      assessment ?? { status: "possibly_held", conditions: [], issue: null, reassessAt: facts.now + REVIEW_EVERY_MS }
    );
  }

  #findHoldFacts(...asked: Parameters<Holds["factsOf"]>): ResourceFacts {
    return this.#attempt(() => this.holds.factsOf(...asked)) ?? NO_HOLD_FACTS;
  }

  #attempt<Result>(work: () => Result): Result | undefined {
    return this.#failures === undefined ? work() : this.#failures.attempt("assessment", work);
  }

  /** Counts the nodes' votes in a reading, and looks for the proof that the key is a lock. */
  #tallyReading(
    resource: string,
    states: readonly NodeKeyState[],
    context: ViewContext,
    claims?: readonly PlacementClaim[],
  ): TalliedReading {
    const before = this.rows.all.get(resource);
    const holds = this.holds.listStates(resource);
    const forced = listForced(holds);
    const audited = findForcedClaims(forced, states, context);
    const known = this.#known(resource, before, mergeClaims(claims ?? claimsAfter(before, states, context), audited));
    const { verdict, recognition } = judgedAt(states, context, known);
    const hasWaiters = before !== undefined && this.#measureWaiting(resource, before) !== null;
    const vacancy =
      verdict.kind === "free"
        ? this.holds.vacancies.find(resource, this.#options.rules?.match(resource) ?? null, states, context)
        : null;
    // Only a confirmed lock has a series, a lost hold or a vacancy.
    const hasPast =
      vacancy !== null ||
      (verdict.kind === "free" && (this.holds.series.find(resource) ?? findLostHold(holds, context.now)) !== null);
    const wasCycled = holds.findLast(({ record }) => record.kind === "hold")?.record.observedBy === "cycles";
    const proof = this.#confirmations.prove(resource, states, before, context, {
      wasOnMasters: audited.length > 0,
      isContended: hasWaiters || this.lists.has(resource),
      pastProof: hasPast ? (wasCycled ? "cycles" : "behavior") : null,
      hasRetries: this.traces.confirms(resource, verdict.fingerprint),
      revokedProof: findMarkerProof(forced, verdict.fingerprint),
      storedProof: this.holds.findStoredProof(resource, states),
    });
    return { resource, states, before, known, verdict, recognition, proof, vacancy };
  }

  /**
   * Collects the facts that `assess` needs about one lock, and its current uneven period.
   *
   * @param unevenBefore the uneven period to continue; null or undefined to begin a new one
   */
  #gatherFacts(
    { resource, states, before, known, verdict, recognition, proof, vacancy }: TalliedReading,
    unevenBefore: Period | null | undefined,
    context: ViewContext,
  ): { readonly facts: LockFacts; readonly uneven: Period | null } {
    const { now } = context;
    const current = this.holds.findCurrent(resource);
    // While no node shows the token, an issue is still about the holder that was last seen.
    const isUnread = verdict.kind === "possibly_held" && before?.assessment.issue?.followsNodes === false;
    const fingerprint = verdict.fingerprint ?? (isUnread ? (current?.fingerprint ?? null) : null);
    const { rules, maxTtlMs } = this.#options;
    const holder = this.holds.continueAbsence(resource, context.clients?.findHolder(fingerprint, states) ?? null, now);
    const rule = rules?.match(resource) ?? null;
    const holds = this.holds.listRelevant(resource);
    const isRevoked = recognition?.id === REVOKED_LAYOUT_ID;
    // A key that is gone or revoked no longer shows its layout.
    const byLayout =
      verdict.kind === "free" || isRevoked
        ? holds.findLast(({ record }) => record.kind === "hold")?.record.layoutPurpose
        : recognition?.usage?.purpose;
    const purpose = holder?.holding.intent ?? this.holds.findPurpose(resource, byLayout);
    const hold = this.#findHoldFacts(resource, purpose, recognition);
    const { firstSeenAt } = hold;
    const spreadMs = spreadOf(states, fingerprint, now);
    const ownPeriod = before?.fingerprint === fingerprint ? (unevenBefore ?? null) : null;
    const uneven = isUneven(spreadMs, hold.fullMs)
      ? unevenPeriod(resource, states, fingerprint, context, ownPeriod)
      : null;
    const lost = rule?.kind === "not_locks" ? null : findLostHold(holds, now);
    // The recorded hold, if it is still open and has this token. It carries the connections and refusals from traces.
    const traced = current?.end === null && current.fingerprint === fingerprint ? current : undefined;
    const waiting = this.#measureWaiting(resource, { fingerprint, firstSeenAt });
    let readings: readonly Reading[] | undefined;
    const nodes = (): readonly Reading[] => {
      readings ??= states.map((state) => readingView(state, context, known));
      return readings;
    };
    const missedKeys = findMissedKeys(holds, { verdict, nodes, now, hold });
    const facts: LockFacts = {
      resource,
      now,
      verdict,
      certainty: proof.confirmedBy === null ? "possible" : "confirmed",
      confirmedBy: proof.confirmedBy,
      layout: recognition,
      key: selectKey(states, fingerprint, now),
      isRevoked,
      nodeCount: states.length,
      nodes,
      findUptimeMs: context.findUptimeMs,
      wrongServer: context.wrongServer,
      isInOutage:
        verdict.kind === "possibly_held" ||
        context.refusesWrites === true ||
        (verdict.kind === "at_risk" && context.votingNodes < quorumOf(states.length)),
      hold,
      holds,
      mayLackHolder: this.holds.table.mayLackHolder(resource, now),
      lost: lost && { client: context.clients?.findById(lost.record.client?.id ?? "") ?? null, ...lost },
      heldMs:
        mayBeHeld(verdict) && !isRevoked && firstSeenAt !== null ? now - (hold.maybeRetakenAt ?? firstSeenAt) : null,
      readAt: context.readAt,
      unreadMs: unreadFor(resource, states, context),
      spreadMs,
      unevenForMs: uneven && uneven.until - uneven.since,
      maxTtlMs,
      holder,
      isManual: proof.observedBy === "console" || holder?.client.name === CONSOLE_CLIENT_NAME,
      purpose,
      vacancy,
      rivals:
        this.#findMasterListOverlap(resource, known.claims, context) ??
        recallRenewedOverlap(this.holds.findCurrentState(resource), known.claims, now),
      listConflict: this.lists.findConflict(resource),
      isMinorityInUse:
        known.claims.some(isRenewedOnMinority) ||
        (holder?.validUntil !== undefined && known.claims.every(({ kind }) => kind !== "majority")),
      series: rule?.kind === "not_locks" ? null : this.holds.series.find(resource),
      waiting: combineWaiting(waiting, traced && findTracedWaiting(traced)),
      isWaitingTraced: !waiting?.count,
      connection:
        traced && holder === null && proof.observedBy !== "console" ? selectConnection(traced.connections) : undefined,
      countChangedAt: context.holders?.findCountChange(resource),
      refusals: traced?.refusals,
      neighbor: this.neighbors.find(resource, fingerprint, firstSeenAt),
      deadlock: this.waits.findDeadlock(resource, fingerprint),
      trace: this.traces.find(resource, fingerprint, firstSeenAt),
      tracedAt: this.traces.findEnd(resource),
      isData: this.conclusions.hasFoundData(resource) && states.some(({ key }) => key && key.valueKind !== "token"),
      isAccessed: this.accesses.isAccessed(resource, { fingerprint, firstSeenAt }),
      hasReturned: hasReturned(holds, fingerprint, states),
      missedKeys,
      isForceExpireUnfinished: isForceExpireUnfinished(missedKeys, { verdict, nodes, now, hold }),
      rule,
      areRulesLoaded: rules?.isLoaded !== false,
      previous: before?.firstSeenAt === firstSeenAt ? before.assessment : null,
    };
    return { facts, uneven };
  }

  /**
   * The overlap of two holders on different masters, if any. The clients' reports take precedence: an overlap that is
   * inferred from the keys counts only if the reports do not cover the second token.
   */
  #findMasterListOverlap(
    resource: string,
    claims: readonly PlacementClaim[],
    { clients }: ViewContext,
  ): Overlap | null {
    const reported = this.lists.findOverlap(resource);
    if (reported !== null || claims.length < 2) return reported;
    const renewed = findRenewedOverlap(this.holds.findCurrent(resource), claims);
    const isCovered =
      this.lists.has(resource) &&
      renewed?.first.client &&
      clients?.findClient(renewed.second.fingerprint, this.statesOf(resource));
    return isCovered ? null : renewed;
  }

  #measureWaiting(resource: string, hold: Pick<LockRow, "fingerprint" | "firstSeenAt">): Waiting | null {
    return combineWaiting(this.queues.measure(resource, hold), this.waits.measure(resource, hold.fingerprint));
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
    if (before !== undefined) this.#endHold(before, states, context, changes);
    if (this.rows.find(resource) ?? findLostHold(this.holds.listStates(resource), context.now)) {
      const nodes = states.map(({ node }) => node);
      // After a large loss, all holds are ended first. Those that are dropped from memory by then need no assessment.
      const isDeferred =
        before !== undefined && context.isBehind === true && this.rows.keylessCount >= LOST_UNDEFERRED_MAX;
      if (!isDeferred) this.#assessFree(resource, nodes, context);
      // A deferred lock is marked for a later assessment. For any other, a pending mark is cleared.
      this.holds.setRevised(resource, isDeferred);
    }
    return { kind: before === undefined ? "same" : "removed" };
  }

  #endHold(
    before: LockRow,
    states: readonly NodeKeyState[],
    context: ViewContext,
    changes: readonly KeyChange[],
  ): void {
    const { resource } = before;
    this.rows.remove(resource);
    // A key that is still there was hidden by a rule, or overwritten with data: nobody released it.
    const remains = states.some(({ key }) => key !== null && earliestEnd(key) > context.now);
    const isRuledOut = this.#options.rules?.match(resource)?.kind === "not_locks";
    const fullMs = this.holds.findCurrentState(resource)?.fullMs ?? null;
    const end = this.holds.remove(resource, toNodeKeys(resource, states, context, changes), isRuledOut);
    this.#confirmations.noteEnd(before, remains ? "unknown" : end, fullMs);
    if (!remains) this.onGone(before, context.now);
  }

  #known(resource: string, before: LockRow | undefined, claims: readonly PlacementClaim[]): LockKnowledge {
    const ruleOf = (layoutId: string) => this.#placements.ruleOf(this.holds.families.find(resource), layoutId);
    return { claims, holder: before?.fingerprint ?? null, isShared: this.#options.isShared === true, ruleOf };
  }
}

/**
 * Merges two measurements of the same waiters by taking the maximum. One waiter can be in a queue, in its client's
 * report and in a trace, so a sum would count it twice.
 */
function combineWaiting(one: Waiting | null | undefined, other: Waiting | null | undefined): Waiting | null {
  if (!one || !other) return one ?? other ?? null;
  return { count: Math.max(one.count, other.count), longestMs: Math.max(one.longestMs, other.longestMs) };
}

/**
 * The waiters that a trace shows, for a mutex or a leader's lock only. A client that is refused a scheduled task or a
 * unique job skips it, and so is not waiting, however often it tries.
 */
function findTracedWaiting({ refusals, purpose }: HoldRecord): Waiting | null {
  return purpose === "mutex" || purpose === "leader" ? (refusals?.waiting ?? null) : null;
}

function selectKey(states: readonly NodeKeyState[], fingerprint: string | null, now: number): KeyState | null {
  let other: KeyState | null = null;
  for (const { key, silent } of states) {
    if (key === null || silent !== null || latestEnd(key) < now) continue;
    if (key.fingerprint === fingerprint) return key;
    other ??= key;
  }
  return other;
}

function mayBeHeld({ kind }: Verdict): boolean {
  return kind === "held" || kind === "at_risk" || kind === "possibly_held";
}

/**
 * Whether a second reading must confirm a new verdict, because only some of the reachable nodes have the token. The
 * nodes are not read at one instant, so an acquire or a release may be under way.
 */
function needsSecondReading({ verdict: { kind, votes }, states, before }: TalliedReading): boolean {
  if (before?.verdict === kind && before.votes === votes) return false;
  return votes > 0 && votes < states.filter(({ silent }) => silent === null).length;
}

/**
 * Adds the claims from the audit log to those from the readings. An audited claim replaces only an inconclusive one.
 */
function mergeClaims(read: readonly PlacementClaim[], audited: readonly PlacementClaim[]): readonly PlacementClaim[] {
  let claims = read;
  for (const claim of audited) {
    const own = claims.find(({ fingerprint }) => fingerprint === claim.fingerprint);
    // Keys that return on several nodes do not show that their token had a majority before.
    const isOpen = own?.kind === "undetermined" || (own?.kind === "several" && claim.kind === "majority");
    if (own === undefined || isOpen) claims = [...claims.filter((each) => each !== own), claim];
  }
  return claims;
}

function summarizeForHold(facts: LockFacts, { assessment, observedBy, holderName }: LockRow): Assessed {
  const { now, holder, isInOutage, verdict } = facts;
  const { issue, status, conditions } = assessment;
  const { holderLabel, holderProcess = holderLabel } = facts.layout ?? {};
  const isOwn = (condition: Assessment["conditions"][number]): boolean => {
    const { followsNodes, appliesWhileFree } = findConditionRow(condition);
    return condition.severity !== null && condition.explainedBy === null && !followsNodes && !appliesWhileFree;
  };
  return {
    kind: "assessment",
    at: now,
    holder,
    isInOutage,
    isExempt: facts.isManual || PURPOSES[facts.purpose].age === null,
    purpose: facts.purpose,
    layoutPurpose: facts.layout?.usage?.purpose ?? "mutex",
    isOverdue: hasUnexplained(conditions, "held_long"),
    observedBy,
    isConfirmed: facts.certainty === "confirmed",
    label: holderProcess || null,
    holderName,
    isHolderAbsent: hasUnexplained(conditions, "holder_disconnected"),
    condition: issue && {
      evidence: listEvidenceKinds(assessment, verdict.votes),
      verdict: verdict.kind,
      status,
      severity: issue.severity,
    },
    isNotable: issue !== null && conditions.some(isOwn),
  };
}
