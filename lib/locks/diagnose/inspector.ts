import {
  CONSOLE_CLIENT_NAME,
  findValidUntil,
  type HoldRecord,
  type IsRetired,
  type Reading,
  selectConnection,
  type Waiting,
} from "@/lib/contract";
import { quorumOf, type Verdict } from "@/lib/engine/core";
import { REVOKED_LAYOUT_ID } from "@/lib/masters/layouts";
import type { Failures } from "../common/failures";
import type { ResourceFacts } from "../holds/baselines/baselines";
import { Holds } from "../holds/holds";
import { type NodeKeys, toNodeKeys } from "../holds/observation";
import type { ListConflicts } from "../holds/overlaps/list-conflicts";
import { findRenewedOverlap, type Overlap, recallRenewedOverlap } from "../holds/overlaps/overlaps";
import { findForcedClaims, findRevokeProof, hasReturned, listForced } from "../holds/removals/forced-tokens";
import { gatherMissedKeys } from "../holds/removals/old-keys";
import { findRestartDoubts } from "../holds/validity/restart-doubt";
import { findLostHold } from "../holds/validity/validity";
import { measureTokenAgeMs } from "../holds/verdict/attempts";
import { claimsAfter, isRenewedOnMinority, type LockKnowledge, type PlacementClaim } from "../holds/verdict/claims";
import { type Period, spreadOf, unevenPeriod } from "../holds/verdict/compare";
import { listDoubtfulOwners, measureOwnerDoubtMs } from "../holds/verdict/owners";
import type { Placements } from "../holds/verdict/placements";
import {
  completeReading,
  deferExpiries,
  type JudgedLock,
  judgedAt,
  readingView,
  unifyFingerprints,
  unreadFor,
} from "../holds/verdict/view";
import type { ViewContext } from "../observe/context";
import { type KeyState, latestEnd, type NodeKeyState } from "../observe/mirror/key-state";
import type { Confirmations, Declarations, Proof } from "../recognize/confirmations";
import { assess } from "./assess/assess";
import { type Assessment, isHeld, type LockFacts } from "./assess/facts";
import { isUneven } from "./assess/limits";
import { attributeProgress } from "./assess/progress";
import type { AssessedLock } from "./lock-state";
import type { Neighbors } from "./neighbors";
import type { ProgressKeys } from "./progress-keys";
import type { LockRows } from "./rows/lock-rows";
import type { LockRow } from "./rows/row";
import type { AccessWatch } from "./waits/accesses";
import type { Conclusions } from "./waits/conclusions";
import type { QueueWatch } from "./waits/queues";
import type { Traces } from "./waits/traces";
import type { WaitGraph } from "./waits/wait-graph";
import { combineWaiting, findTracedWaiting } from "./waits/waiting";

/** The delay before an assessment that has failed is tried again. */
const RETRY_MS = 1000;

/** What the locks are judged by. */
export interface LockStoreOptions extends Declarations {
  /** Other programs use the servers too. */
  readonly isShared?: boolean;
  /** The operator's limit, milliseconds; null without one. */
  readonly maxTtlMs: number | null;
  readonly isRetired?: IsRetired;
}

/** The parts of `LockStore` that have facts about a lock. */
export interface LockRecords {
  readonly holds: Holds;
  readonly lists: ListConflicts;
  readonly neighbors: Neighbors;
  readonly progressKeys: ProgressKeys;
  readonly traces: Traces;
  readonly conclusions: Conclusions;
  readonly rows: LockRows;
  readonly accesses: AccessWatch;
  readonly queues: QueueWatch;
  readonly waits: WaitGraph;
}

/** One reading of a resource on all nodes, and what the votes add up to. */
export interface TalliedReading extends JudgedLock {
  readonly resource: string;
  readonly states: readonly NodeKeyState[];
  readonly before: LockRow | undefined;
  readonly proof: Proof;
  readonly vacancy: LockFacts["vacancy"];
}

/** Stands in for the facts of a hold that could not be computed. */
const NO_HOLD_FACTS: ResourceFacts = new Holds().factsOf("");
const NO_AGE: Partial<ResourceFacts> = { firstSeenAt: null, maybeRetakenAt: undefined, occupiedSince: undefined };
const NO_RENEWALS: Partial<ResourceFacts> = { renewals: 0, lastRenewedAt: null, rhythm: null, unrenewed: null };
/** After a failover, a healthy holder may renew on the former primary until that is demoted. */
const FOLLOWS_FAILOVER_MS = 30_000;

/** Gives a holder time to find the only node's new primary, unless its renewals had stopped before. */
function allowForFailover(hold: ResourceFacts, states: readonly NodeKeyState[], context: ViewContext): ResourceFacts {
  const { unrenewed } = hold;
  const failoverAt = unrenewed && states.length === 1 ? context.findFailoverAt?.(states[0]?.node ?? "") : undefined;
  if (!unrenewed || failoverAt === undefined || unrenewed.shownAt + unrenewed.limitMs < failoverAt) return hold;
  const limitMs = Math.max(unrenewed.limitMs, failoverAt + FOLLOWS_FAILOVER_MS - unrenewed.shownAt);
  return { ...hold, unrenewed: { ...unrenewed, limitMs } };
}

/**
 * Counts the votes in a reading of one lock, gathers its facts and assesses them. It changes no row or hold.
 *
 * - proof: why the key counts as a confirmed lock
 * - claim: what the readings prove about where a token's client locks, such as on a majority or on one server
 * - overlap on different masters (`rivals`): two holders have the lock at once, each with its keys on other nodes
 * - uneven period: a time in which the token's expiry differs unusually much between the nodes
 * - series, vacancy: a lock's repeated expiries or crashes; a leader's lock that has lost its holder
 */
export class LockInspector {
  readonly #parts: LockRecords;
  readonly #options: LockStoreOptions;
  readonly #confirmations: Confirmations;
  readonly #placements: Placements;
  readonly #failures: Failures | undefined;

  constructor(
    parts: LockRecords,
    options: LockStoreOptions,
    confirmations: Confirmations,
    placements: Placements,
    failures?: Failures,
  ) {
    this.#parts = parts;
    this.#options = options;
    this.#confirmations = confirmations;
    this.#placements = placements;
    this.#failures = failures;
  }

  /** Assesses a reading without storing it. @param asRead by default the last one of a listed lock */
  inspect(
    resource: string,
    context: ViewContext,
    asRead: readonly NodeKeyState[] = this.#parts.rows.all.get(resource)?.states ?? [],
  ): AssessedLock {
    const before = this.#parts.rows.all.get(resource);
    const completed = completeReading(unifyFingerprints(asRead, before?.states), before?.states, context);
    // `listed` is the lock's row if this is the very reading that the row was made from. The result must then agree
    // with the row, by which lists filter and count. So it keeps the row's proof, and keys whose TTL has run out since
    // then still count as present (`deferExpiries`).
    const listed = before?.states === asRead ? before : undefined;
    const states = listed ? deferExpiries(completed, listed.at, context.now) : completed;
    // A deferred expiry would look like a renewal, so the row's claims are used instead of new ones.
    const counted = this.tallyReading(resource, states, context, states === completed ? undefined : listed?.claims);
    const proof = listed ?? counted.proof;
    // A fresh reading can show a loss before the mirror does.
    const nodeKeys = listed || mayBeHeld(counted.verdict) ? undefined : toNodeKeys(resource, states, context, []);
    const { facts } = this.gatherFacts({ ...counted, proof }, before?.uneven, context, nodeKeys);
    return { states, known: counted.known, confirmedBy: proof.confirmedBy, facts, assessment: this.assess(facts) };
  }

  /**
   * Assesses a lock. If that fails, it gets the status `possibly_held`, so that it can still be listed and acted on.
   */
  assess(facts: LockFacts): Assessment {
    const assessment = facts.hold === NO_HOLD_FACTS ? undefined : this.attempt(() => assess(facts));
    return assessment ?? { status: "possibly_held", conditions: [], issue: null, reassessAt: facts.now + RETRY_MS };
  }

  findHoldFacts(...asked: Parameters<Holds["factsOf"]>): ResourceFacts {
    return this.attempt(() => this.#parts.holds.factsOf(...asked)) ?? NO_HOLD_FACTS;
  }

  /** Records a failure of the work, and then returns undefined. */
  attempt<Result>(work: () => Result): Result | undefined {
    return this.#failures === undefined ? work() : this.#failures.attempt("assessment", work);
  }

  /** Counts the nodes' votes in a reading, and looks for the proof that the key is a lock. */
  tallyReading(
    resource: string,
    states: readonly NodeKeyState[],
    context: ViewContext,
    claims?: readonly PlacementClaim[],
  ): TalliedReading {
    const before = this.#parts.rows.all.get(resource);
    const holds = this.#parts.holds.listStates(resource);
    const forced = listForced(holds);
    const audited = findForcedClaims(forced, states, context);
    const read = claims ?? claimsAfter(before, { resource, states, attempts: this.#parts.holds.attempts }, context);
    const known = this.#known(resource, before, mergeClaims(read, audited));
    const { verdict, recognition } = judgedAt(states, context, known);
    const hasWaiters = before !== undefined && this.#measureWaiting(resource, before) !== null;
    const vacancy =
      verdict.kind === "free"
        ? this.#parts.holds.vacancies.find(resource, this.#options.rules?.match(resource) ?? null, states, context)
        : null;
    // Only a confirmed lock has a series, a lost hold or a vacancy. It stays confirmed while a reclaim is awaited.
    const hasPast =
      vacancy !== null ||
      (before?.observedBy != null && this.#parts.holds.reclaims.has(resource)) ||
      (verdict.kind === "free" && (this.#parts.holds.series.find(resource) ?? findLostHold(holds, context)) !== null);
    const wasCycled = holds.findLast(({ record }) => record.kind === "hold")?.record.observedBy === "cycles";
    const proof = this.#confirmations.prove(resource, states, before, context, {
      wasOnMasters: audited.length > 0,
      isContended: hasWaiters || this.#parts.lists.has(resource),
      hasProgress: verdict.kind !== "free" && this.#parts.progressKeys.find(resource) !== undefined,
      pastProof: hasPast ? (wasCycled ? "cycles" : "behavior") : null,
      hasRetries: this.#parts.traces.confirms(resource, verdict.fingerprint),
      revokedProof: findRevokeProof(forced, verdict.fingerprint),
      storedProof: this.#parts.holds.findStoredProof(resource, states),
    });
    return { resource, states, before, known, verdict, recognition, proof, vacancy };
  }

  /**
   * Collects the facts that `assess` needs about one lock, and its current uneven period.
   *
   * @param unevenBefore the uneven period to continue; null or undefined to begin a new one
   * @param nodeKeys the reading, if it has not been added to the holds
   */
  gatherFacts(
    { resource, states, before, known, verdict: tallied, recognition, proof, vacancy }: TalliedReading,
    unevenBefore: Period | null | undefined,
    context: ViewContext,
    nodeKeys?: NodeKeys,
  ): { readonly facts: LockFacts; readonly uneven: Period | null } {
    const { now } = context;
    const awaitsReclaim = !mayBeHeld(tallied) && this.#parts.holds.isReclaimable(resource, now, nodeKeys);
    const verdict: Verdict = awaitsReclaim ? { ...tallied, kind: "possibly_held", freeFromMs: null } : tallied;
    const current = this.#parts.holds.findCurrent(resource);
    // While no node shows the token, an issue is still about the holder that was last seen.
    const isUnread = verdict.kind === "possibly_held" && before?.assessment.issue?.followsNodes === false;
    const fingerprint = verdict.fingerprint ?? (isUnread ? (current?.fingerprint ?? null) : null);
    const { rules, maxTtlMs } = this.#options;
    const holder = this.#parts.holds.continueAbsence(
      resource,
      context.clients?.findHolder(fingerprint, states) ?? null,
      now,
    );
    const rule = rules?.match(resource) ?? null;
    const holds = this.#parts.holds.listRelevant(resource);
    const isRevoked = recognition?.id === REVOKED_LAYOUT_ID;
    // A key that is gone or revoked no longer shows its layout.
    const byLayout =
      verdict.kind === "free" || isRevoked
        ? holds.findLast(({ record }) => record.kind === "hold")?.record.layoutPurpose
        : recognition?.usage?.purpose;
    const purpose = holder?.holding.intent ?? this.#parts.holds.findPurpose(resource, byLayout);
    // The loss of the quorum does not bring back a hold that has ended.
    const hasHoldEnded = verdict.kind === "possibly_held" && current !== undefined && hasKnownEnd(current);
    const recorded = this.findHoldFacts(resource, purpose, recognition);
    // A fresh reading can show another token than the recorded hold, whose renewals say nothing about it.
    const isOtherToken = !isRevoked && fingerprint !== null && fingerprint !== (current?.fingerprint ?? fingerprint);
    const isPartlyKnown = (hasHoldEnded || isOtherToken) && recorded !== NO_HOLD_FACTS;
    const hold = isPartlyKnown
      ? { ...recorded, ...(hasHoldEnded && NO_AGE), ...(isOtherToken && NO_RENEWALS) }
      : allowForFailover(recorded, states, context);
    const { firstSeenAt } = hold;
    const spreadMs = spreadOf(states, fingerprint, now);
    const ownPeriod = before?.fingerprint === fingerprint ? (unevenBefore ?? null) : null;
    const uneven = isUneven(spreadMs, hold.fullMs)
      ? unevenPeriod(resource, states, fingerprint, context, ownPeriod)
      : null;
    const lost = rule?.kind === "not_locks" ? null : findLostHold(holds, context);
    // The recorded hold, if it is still open and has this token. It carries the connections and refusals from traces.
    const traced = current?.end === null && current.fingerprint === fingerprint ? current : undefined;
    const waiting = this.#measureWaiting(resource, { fingerprint, firstSeenAt });
    let readings: readonly Reading[] | undefined;
    const nodes = (): readonly Reading[] => {
      readings ??= states.map((state) => readingView(resource, state, context, known));
      return readings;
    };
    const missed = gatherMissedKeys(resource, holds, states, context);
    const isExplained = (token: string): boolean =>
      token === missed.missedKeys?.fingerprint ||
      holds.some(({ record }) => record.kind === "hold" && record.fingerprint === token && hasKnownEnd(record));
    const knownTtlMs = Math.max(hold.fullMs ?? 0, hold.length?.ms ?? 0);
    const restartDoubts = findRestartDoubts(
      { resource, verdict, states, listed: before?.states ?? [], knownTtlMs, readings: nodes, isExplained },
      context,
    );
    const mayHaveOwners = recognition?.group !== undefined && verdict.margin !== null && isHeld({ verdict });
    const owners = mayHaveOwners ? listDoubtfulOwners(resource, states, fingerprint, context) : undefined;
    const ownerDoubtMs = mayHaveOwners ? measureOwnerDoubtMs(resource, states, fingerprint, context) : 0;
    // The layout names the owner on the first node, who may be another client with the same thread number.
    const mayNameOther = (owners !== undefined || ownerDoubtMs > 0) && recognition?.sharers === undefined;
    const facts: LockFacts = {
      resource,
      now,
      verdict,
      certainty: proof.confirmedBy === null ? "possible" : "confirmed",
      confirmedBy: proof.confirmedBy,
      layout: recognition && mayNameOther ? { ...recognition, holderLabel: null, holderProcess: null } : recognition,
      key: selectKey(states, fingerprint, now),
      isRevoked,
      nodeCount: states.length,
      nodes,
      servers: context,
      wrongServer: context.wrongServer,
      isInOutage:
        verdict.kind === "possibly_held" ||
        context.refusesWrites === true ||
        (verdict.kind === "at_risk" && context.votingNodes < quorumOf(states.length)),
      hold,
      hasHoldEnded,
      awaitsReclaim,
      reclaimableUntil: awaitsReclaim && current !== undefined ? findValidUntil(current) : undefined,
      holds,
      restartDoubts,
      mayLackHolder: this.#parts.holds.table.mayLackHolder(resource, now),
      lost: lost && { client: context.clients?.findById(lost.record.client?.id ?? "") ?? null, ...lost },
      heldMs:
        mayBeHeld(verdict) && !isRevoked && firstSeenAt !== null ? now - (hold.maybeRetakenAt ?? firstSeenAt) : null,
      readAt: context.readAt,
      unreadMs: unreadFor(resource, states, context),
      spreadMs,
      unevenForMs: uneven && uneven.until - uneven.since,
      maxTtlMs,
      holder,
      progress:
        mayBeHeld(verdict) && !isRevoked
          ? attributeProgress(this.#parts.progressKeys.find(resource), { holder, hold, holds })
          : undefined,
      isManual: proof.observedBy === "console" || holder?.client.name === CONSOLE_CLIENT_NAME,
      purpose,
      vacancy,
      rivals:
        this.findMasterListOverlap(resource, known.claims, context) ??
        recallRenewedOverlap(this.#parts.holds.findCurrentState(resource), known.claims, now),
      listConflict: this.#parts.lists.findConflict(resource),
      isMinorityInUse:
        known.claims.some(isRenewedOnMinority) ||
        (holder?.validUntil !== undefined && known.claims.every(({ kind }) => kind !== "majority")),
      measureAgeMs: (token) => measureTokenAgeMs(resource, states, token, context),
      claims: known.claims,
      owners,
      ownerDoubtMs,
      hasRival: known.claims.some(({ kind }) => kind === "rival"),
      series: rule?.kind === "not_locks" ? null : this.#parts.holds.series.find(resource),
      waiting: combineWaiting(waiting, traced && findTracedWaiting(traced)),
      isWaitingTraced: !waiting?.count,
      connection:
        traced && holder === null && proof.observedBy !== "console" ? selectConnection(traced.connections) : undefined,
      countChangedAt: context.holders?.findCountChange(resource),
      refusals: traced?.refusals,
      neighbor: this.#parts.neighbors.find(resource, fingerprint, firstSeenAt),
      deadlock: this.#parts.waits.findDeadlock(resource, fingerprint),
      trace: this.#parts.traces.find(resource, fingerprint, firstSeenAt),
      tracedAt: this.#parts.traces.findEnd(resource),
      isData:
        this.#parts.conclusions.hasFoundData(resource) && states.some(({ key }) => key && key.valueKind !== "token"),
      isAccessed: this.#parts.accesses.isAccessed(resource, { fingerprint, firstSeenAt }),
      hasReturned: hasReturned(holds, fingerprint, states),
      missedKeys: missed.missedKeys,
      unclearKeys: missed.unclearKeys,
      unreadKeys: missed.unreadKeys,
      isForceExpireUnfinished: missed.isForceExpireUnfinished,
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
  findMasterListOverlap(resource: string, claims: readonly PlacementClaim[], { clients }: ViewContext): Overlap | null {
    const reported = this.#parts.lists.findOverlap(resource);
    if (reported !== null || claims.length < 2) return reported;
    const renewed = findRenewedOverlap(this.#parts.holds.findCurrent(resource), claims);
    const isCovered =
      this.#parts.lists.has(resource) &&
      renewed?.first.client &&
      clients?.findClient(renewed.second.fingerprint, this.#parts.rows.all.get(resource)?.states ?? []);
    return isCovered ? null : renewed;
  }

  #measureWaiting(resource: string, hold: Pick<LockRow, "fingerprint" | "firstSeenAt">): Waiting | null {
    return combineWaiting(
      this.#parts.queues.measure(resource, hold),
      this.#parts.waits.measure(resource, hold.fingerprint),
    );
  }

  #known(resource: string, before: LockRow | undefined, claims: readonly PlacementClaim[]): LockKnowledge {
    const ruleOf = (layoutId: string) => this.#placements.ruleOf(this.#parts.holds.families.find(resource), layoutId);
    return { claims, holder: before?.fingerprint ?? null, isShared: this.#options.isShared === true, ruleOf };
  }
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

function hasKnownEnd({ end }: HoldRecord): boolean {
  return end !== null && end !== "unknown";
}

function mayBeHeld({ kind }: Verdict): boolean {
  return kind === "held" || kind === "at_risk" || kind === "possibly_held";
}

/**
 * Adds the claims from the audit log to those from the readings. An audited claim replaces only an inconclusive one.
 */
function mergeClaims(read: readonly PlacementClaim[], audited: readonly PlacementClaim[]): readonly PlacementClaim[] {
  let claims = read;
  for (const claim of audited) {
    const own = claims.find(({ fingerprint }) => fingerprint === claim.fingerprint);
    // Keys that return on several nodes do not show that their token had a majority before.
    const isOpen =
      own?.kind === "undetermined" ||
      own?.kind === "rival" ||
      own?.kind === "attempt" ||
      (own?.kind === "several" && claim.kind === "majority");
    if (own === undefined || isOpen) claims = [...claims.filter((each) => each !== own), claim];
  }
  return claims;
}
