import type { AuditEntry, LockState, Reading, Waiting } from "@/lib/contract";
import { quorumOf, type Verdict } from "@/lib/engine/core";
import { REVOKED_LAYOUT_ID } from "@/lib/masters/layouts";
import { assess } from "./assess/assess";
import { has, type LockFacts } from "./assess/facts";
import { isUneven, summarizeExpectation } from "./assess/limits";
import { Confirmations, type Proof } from "./confirmations";
import { selectDeciding, toEpoch, type ViewContext } from "./context";
import type { LockStoreOptions } from "./inventory-options";
import { LockRows } from "./list/lock-rows";
import { LockRow } from "./list/row";
import { type AssessedLock, toLockState } from "./lock-state";
import { earliestEnd, type NodeKeyState } from "./mirror/key-state";
import { History } from "./timeline/history";
import type { Observation } from "./timeline/observation";
import { Placements } from "./timeline/placements";
import { expiryOf } from "./timeline/renewal-times";
import { type Claim, claimsAfter, isEnough, type Known } from "./verdict/claims";
import {
  hasExpiryMoved,
  hasLostKey,
  hasSameKeys,
  isExtended,
  type Period,
  promisedBy,
  promisedForMs,
  spreadOf,
  unevenPeriod,
} from "./verdict/compare";
import { ForcedTokens } from "./verdict/forced-tokens";
import {
  completeReading,
  type Judged,
  judgedAt,
  keepLastKnown,
  longestRemaining,
  readingView,
  unifyFingerprints,
  unreadFor,
} from "./verdict/view";
import { QueueWatch } from "./waits/queues";
import { WaitGraph } from "./waits/wait-graph";

/** Baselines change without a change of the lock, so this many locks are compared with theirs in each interval, in turn. */
const REVIEWED_LOCKS = 2000;
const REVIEW_EVERY_MS = 1000;

/** What a reading changed. */
export type Judgement =
  | { readonly kind: "same" | "changed" | "removed" }
  /** The nodes disagree, perhaps only because an acquire or a release is under way. Nothing changes until a second reading has this finding too. */
  | { readonly kind: "unconfirmed"; readonly finding: string };

/** One reading of a resource on all nodes, and what the votes add up to. */
interface Counted extends Judged {
  readonly resource: string;
  readonly states: readonly NodeKeyState[];
  readonly before: LockRow | undefined;
  readonly proof: Proof;
}

/** The listed locks. Turns each reading into the current hold and its assessment, without I/O. */
export class LockStore {
  readonly history: History;
  readonly forced = new ForcedTokens();
  readonly rows = new LockRows();
  readonly queues: QueueWatch = new QueueWatch(this.rows.all);
  readonly waits: WaitGraph = new WaitGraph(this.rows.all);
  readonly #options: LockStoreOptions;
  readonly #confirmations: Confirmations;
  readonly #placements = new Placements();
  #reviewed: Iterator<LockRow> = this.rows.all.values();
  #reviewedAt = Number.NEGATIVE_INFINITY;

  constructor(options: LockStoreOptions) {
    this.#options = options;
    this.#confirmations = new Confirmations(options);
    this.history = new History(options.holdTimes, options.rules);
  }

  /**
   * Stores a reading of a resource.
   *
   * @param confirmed the finding of the previous reading, or true if none is needed
   */
  judge(
    resource: string,
    asRead: readonly NodeKeyState[],
    context: ViewContext,
    confirmed: string | boolean,
  ): Judgement {
    const before = this.rows.all.get(resource);
    const unified = keepLastKnown(unifyFingerprints(asRead, before?.states), before?.states);
    const states = completeReading(unified, before?.states, context);
    // An incident also needs readings in which nothing changed.
    const isFollowed = this.#options.incidents?.isFollowing(resource) === true;
    if (!isFollowed && before?.isUntouched(states, context)) return { kind: "same" };
    this.#watchForOverlap(resource, before, states, context, isFollowed);
    if (!states.some(({ key }) => key !== null && earliestEnd(key) > context.now))
      return this.#remove(before, states, context);
    const counted = this.#count(resource, states, context);
    const { verdict, proof } = counted;
    if (!this.#confirmations.isListed(resource, states, proof, counted.recognition !== null))
      return this.#remove(before, states, context);
    if (confirmed !== true && isInDoubt(counted)) {
      const finding = `${verdict.kind} ${states.map(({ silent, key }) => (silent === null ? key?.fingerprint : "?"))}`;
      if (finding !== confirmed) return { kind: "unconfirmed", finding };
    }

    const isExpiryMoved = before !== undefined && hasExpiryMoved(before.states, states);
    this.history.observe(resource, observe(counted, isExpiryMoved, context));
    // Each extension gets time to reach all nodes, so an uneven period that is not yet a condition begins again with it.
    const isNewPeriod = isExpiryMoved && !has(before.assessment.conditions, "uneven_expiry");
    const { facts, uneven } = this.#gatherFacts(counted, isNewPeriod ? null : before?.uneven, context);
    const { claims } = counted.known;
    const promised = promisedBy(before, states, verdict);
    const row = new LockRow({ states, facts, assessment: assess(facts), proof, claims, promised, uneven }, context);
    this.#placements.observe(resource, before, row);
    const isSame = before !== undefined && !isExpiryMoved && row.isShownLike(before);
    this.rows.put(row, !isSame);
    return { kind: isSame ? "same" : "changed" };
  }

  /** The locks whose assessment time alone may have changed. */
  takeDue(now: number): readonly string[] {
    return [...this.rows.takeDue(now), ...this.#review(now)].map(({ resource }) => resource);
  }

  #review(now: number): readonly LockRow[] {
    if (now - this.#reviewedAt < REVIEW_EVERY_MS) return [];
    this.#reviewedAt = now;
    this.history.settle(now);
    this.rows.keptOrders.expire(now);
    const due: LockRow[] = [];
    for (let left = REVIEWED_LOCKS; left > 0; left -= 1) {
      const { value: row, done } = this.#reviewed.next();
      if (done === true) {
        this.#reviewed = this.rows.all.values();
        break;
      }
      const isPlacedAnew = this.#options.isShared === true && this.#placements.isOutdated(row.resource, row);
      if (!isPlacedAnew && row.expectation === summarizeExpectation(this.history.factsOf(row.resource))) continue;
      row.isOutdated = true;
      due.push(row);
    }
    return due;
  }

  /** Assesses a reading without storing it. @param asRead by default the last one of a listed lock */
  inspect(
    resource: string,
    context: ViewContext,
    asRead: readonly NodeKeyState[] = this.statesOf(resource),
  ): AssessedLock {
    const before = this.rows.all.get(resource);
    const states = completeReading(unifyFingerprints(asRead, before?.states), before?.states, context);
    const counted = this.#count(resource, states, context);
    // A listed lock is shown as it is filtered and counted.
    const proof = before?.states === asRead ? before : counted.proof;
    const { facts } = this.#gatherFacts({ ...counted, proof }, before?.uneven, context);
    return { states, known: counted.known, confirmedBy: proof.confirmedBy, facts, assessment: assess(facts) };
  }

  /** A listed lock as the API returns it. */
  published(resource: string, context: ViewContext): LockState {
    return toLockState(this.inspect(resource, context), context);
  }

  /** The keys of a listed lock, node by node; empty when it is not listed. */
  statesOf(resource: string): readonly NodeKeyState[] {
    return this.rows.all.get(resource)?.states ?? [];
  }

  /** See `promisedForMs`; null also for a lock that is not listed. */
  promisedForMs(resource: string, fingerprint: string, now: number): number | null {
    const last = this.rows.all.get(resource);
    const known = this.#known(resource, last, last?.claims ?? []);
    const promisedMs = promisedForMs(last?.promised ?? [], fingerprint, now, (key) => isEnough(key, known));
    // A force-expired key that returns with its node looks like one that never had a quorum.
    return promisedMs === 0 && this.forced.has(resource, fingerprint) ? null : promisedMs;
  }

  /** @param epochOffsetMs see `ViewContext` */
  noteAction(entry: AuditEntry, epochOffsetMs: number): void {
    this.forced.note(entry, epochOffsetMs);
    this.history.noteAction({ ...entry, at: entry.at - epochOffsetMs });
    this.#options.incidents?.noteAction(entry);
  }

  #count(resource: string, states: readonly NodeKeyState[], context: ViewContext): Counted {
    const before = this.rows.all.get(resource);
    const audited = this.forced.findClaims(resource, states, context);
    const known = this.#known(resource, before, mergeClaims(claimsAfter(before, states, context), audited));
    const { verdict, recognition } = judgedAt(states, context, known);
    const hasWaiters = before !== undefined && this.#measureWaiting(resource, before) !== null;
    const proof = this.#confirmations.prove(resource, states, before, context, hasWaiters, audited.length > 0);
    return { resource, states, before, known, verdict, recognition, proof };
  }

  #gatherFacts(
    { resource, states, before, known, verdict, recognition, proof }: Counted,
    unevenBefore: Period | null | undefined,
    context: ViewContext,
  ): { readonly facts: LockFacts; readonly uneven: Period | null } {
    const { now } = context;
    const { fingerprint } = verdict;
    const { rules, maxTtlMs } = this.#options;
    const hold = this.history.factsOf(resource);
    const { firstSeenAt } = hold;
    const isRevoked = recognition?.id === REVOKED_LAYOUT_ID;
    const spreadMs = spreadOf(states, fingerprint, now);
    const uneven = isUneven(spreadMs, hold.fullMs)
      ? unevenPeriod(states, fingerprint, context, unevenBefore ?? null)
      : null;
    let readings: readonly Reading[] | undefined;
    const nodes = (): readonly Reading[] => {
      readings ??= states.map((state) => readingView(state, context, known));
      return readings;
    };
    const facts: LockFacts = {
      resource,
      now,
      verdict,
      certainty: proof.confirmedBy === null ? "possible" : "confirmed",
      layout: recognition,
      isRevoked,
      nodeCount: states.length,
      nodes,
      isInOutage:
        verdict.kind === "possibly_held" ||
        context.refusesWrites === true ||
        (verdict.kind === "at_risk" && context.votingNodes < quorumOf(states.length)),
      hold,
      heldMs: mayBeHeld(verdict) && !isRevoked && firstSeenAt !== null ? now - firstSeenAt : null,
      unreadMs: unreadFor(states, context),
      spreadMs,
      unevenForMs: uneven && uneven.until - uneven.since,
      maxTtlMs,
      holder: context.clients?.findHolder(fingerprint, states) ?? null,
      waiting: this.#measureWaiting(resource, { fingerprint, firstSeenAt }),
      deadlock: this.waits.findDeadlock(resource, fingerprint),
      isForceExpireUnfinished: this.forced.isUnfinished({ resource, verdict, nodes, now, hold }),
      rule: rules?.match(resource) ?? null,
      areRulesLoaded: rules?.isLoaded !== false,
      previous: before?.firstSeenAt === firstSeenAt ? before.assessment : null,
    };
    return { facts, uneven };
  }

  /** A fair waiter is both in the queue and in its client's report, so the counts are not added up. */
  #measureWaiting(resource: string, hold: Pick<LockRow, "fingerprint" | "firstSeenAt">): Waiting | null {
    const queued = this.queues.measure(resource, hold);
    const reported = this.waits.measure(resource, hold.fingerprint);
    if (queued === null || reported === null) return queued ?? reported;
    return { count: Math.max(queued.count, reported.count), longestMs: Math.max(queued.longestMs, reported.longestMs) };
  }

  #remove(before: LockRow | undefined, states: readonly NodeKeyState[], context: ViewContext): Judgement {
    if (before === undefined) return { kind: "same" };
    const { resource } = before;
    this.rows.remove(resource);
    // The mirror drops a key at its earliest end, up to a round trip before the node does.
    const isEnded = before.states.every(({ key }) => key === null || earliestEnd(key) <= context.now + 1);
    const deciding = selectDeciding(states, context);
    const isKnown = deciding.filter(({ silent }) => silent === null).length >= quorumOf(deciding.length);
    // A key that is still there was hidden by a rule, or overwritten with data: nobody released it.
    const isHidden = states.some(({ key }) => key !== null && earliestEnd(key) > context.now);
    const early = mayBeLost(before.states, context) ? "missing" : "released";
    const going = !isKnown ? "unknown" : isEnded ? "expired" : early;
    this.#confirmations.noteEnd(before, isHidden ? "unknown" : going, this.history.factsOf(resource));
    const isRuledOut = this.#options.rules?.match(resource)?.kind === "not_locks";
    this.history.end(resource, { at: context.now, going: isRuledOut ? "hidden" : going });
    return { kind: "removed" };
  }

  #known(resource: string, before: LockRow | undefined, claims: readonly Claim[]): Known {
    const ruleOf = (layoutId: string) => this.#placements.ruleOf(resource, layoutId);
    return { claims, holder: before?.fingerprint ?? null, isShared: this.#options.isShared === true, ruleOf };
  }

  #watchForOverlap(
    resource: string,
    before: LockRow | undefined,
    states: readonly NodeKeyState[],
    context: ViewContext,
    isFollowed: boolean,
  ): void {
    if (!isFollowed && !(before?.certainty === "confirmed" && hasLostKey(before.states, states))) return;
    const { now, readAt } = context;
    const heldFrom = before?.firstSeenAt == null ? null : toEpoch(before.firstSeenAt, context);
    this.#options.incidents?.observe(resource, before?.states ?? [], { now, readAt, states }, heldFrom);
  }
}

function mayBeHeld({ kind }: Verdict): boolean {
  return kind === "held" || kind === "at_risk" || kind === "possibly_held";
}

/** The nodes are not read at one instant, so a new verdict is in doubt while a reachable node lacks the token. */
function isInDoubt({ verdict: { kind, votes }, states, before }: Counted): boolean {
  if (before?.verdict === kind && before.votes === votes) return false;
  return votes > 0 && votes < states.filter(({ silent }) => silent === null).length;
}

/** The audit log decides what the readings leave open. */
function mergeClaims(read: readonly Claim[], audited: readonly Claim[]): readonly Claim[] {
  let claims = read;
  for (const claim of audited) {
    const own = claims.find(({ fingerprint }) => fingerprint === claim.fingerprint);
    if (own === undefined || own.kind === "undetermined") claims = [...claims.filter((each) => each !== own), claim];
  }
  return claims;
}

function observe(
  { states, before, verdict, recognition }: Counted,
  isExpiryMoved: boolean,
  context: ViewContext,
): Observation {
  const { now, clients } = context;
  const { fingerprint } = verdict;
  return {
    at: now,
    verdict: verdict.kind,
    fingerprint,
    votes: verdict.votes,
    membership: states.length,
    remainingMs: longestRemaining(states, now),
    isRenewed: isExpiryMoved && isExtended(before?.states ?? [], states, fingerprint),
    expiry: expiryOf(states, fingerprint, context.readUntil),
    isPartlyUnknown:
      before !== undefined &&
      (states.some(({ silent }) => silent !== null) || hasSameKeys(before, { states, at: now })),
    isFound: states.every(({ key }) => key?.isFound !== false),
    isRevoked: recognition?.id === REVOKED_LAYOUT_ID,
    findClientName: states.some(({ key }) => key?.clientTag)
      ? () => clients?.findClient(fingerprint, states)?.name
      : null,
  };
}

/** Whether a failover or restart can explain why all these keys are gone. */
function mayBeLost(states: readonly NodeKeyState[], { serverChangedAt, singleServer }: ViewContext): boolean {
  if (!serverChangedAt?.size) return false;
  // Replicas lose what their primary loses.
  return states.every(
    ({ node, key }) => key === null || key.sentAt < (serverChangedAt.get(singleServer ?? node) ?? key.sentAt),
  );
}
