import type { AuditEntry, LockState } from "@/lib/contract";
import { quorumOf, type Verdict, type VerdictKind } from "@/lib/engine/core";
import { REVOKED_LAYOUT_ID } from "@/lib/masters/layouts";
import { Confirmations, type Proof } from "./confirmations";
import type { ViewContext } from "./context";
import type { LockStoreOptions } from "./inventory-options";
import { LockRows } from "./list/lock-rows";
import { kindsOf, LockRow } from "./list/row";
import { earliestEnd, type NodeKeyState } from "./mirror/key-state";
import { assessStatus, dropExpected } from "./problems/holder-evidence";
import { assessStall, QueueWatch } from "./problems/queues";
import { describeDeadlock, WaitGraph } from "./problems/waits";
import { isOutdated } from "./timeline/evidence";
import { History } from "./timeline/history";
import { Placements } from "./timeline/placements";
import { expiryOf } from "./timeline/renewal-times";
import { type Claim, claimsAfter, isEnough, type Known } from "./verdict/claims";
import { hasExpiryMoved, hasLostKey, hasSameKeys, isExtended, promisedBy, promisedForMs } from "./verdict/compare";
import { ForcedTokens } from "./verdict/forced-tokens";
import {
  assess,
  completeReading,
  judgedAt,
  keepLastKnown,
  lockStateOf,
  longestRemaining,
  nextHoldersEnd,
  unifyFingerprints,
} from "./verdict/view";

/** New evidence by time alone is looked for so often, milliseconds: it goes through all locks. */
const EVIDENCE_EVERY_MS = 500;
/** The interval grows with the number of locks: 2 s for 100,000. */
const EVIDENCE_LOCKS_PER_MS = 50;
/** Usual durations change with every release. Each time one of so many parts of all locks is compared with them. */
const USUAL_PARTS = 10;

/** What a reading changed. */
export type Judgement =
  | { readonly kind: "same" | "changed" | "removed" }
  /** To be judged again after a second reading; `isDisputed`: once all changes on all nodes were read. */
  | { readonly kind: "unconfirmed"; readonly isDisputed: boolean };

/** The published locks with their past. */
export class LockStore {
  readonly history: History;
  readonly forced = new ForcedTokens();
  readonly #options: LockStoreOptions;
  readonly rows = new LockRows((row, context, isBrief) => this.#renewed(row, context, isBrief));
  readonly queues: QueueWatch = new QueueWatch(this.rows.all);
  readonly waits: WaitGraph = new WaitGraph(this.rows.all);
  /** Where the comparison with usual durations goes on. */
  #place = this.rows.all.values();
  readonly #confirmations: Confirmations;
  readonly #placements = new Placements();
  readonly #unconfirmed = new UnconfirmedVerdicts();
  #evidenceAt = Number.NEGATIVE_INFINITY;

  constructor(options: LockStoreOptions) {
    this.#options = options;
    this.#confirmations = new Confirmations(options);
    this.history = new History(options.holdTimes, options.rules);
  }

  resources(): Iterable<string> {
    return this.rows.all.keys();
  }

  get size(): number {
    return this.rows.all.size;
  }

  /** A published lock as the API answers it. */
  published(resource: string, context: ViewContext): LockState {
    return this.viewOf(resource, this.statesOf(resource), context);
  }

  /** The keys of a published lock, node by node; empty when it is not published. */
  statesOf(resource: string): readonly NodeKeyState[] {
    return this.#lastRead(resource)?.states ?? [];
  }

  /** See `promisedForMs`; null also for a lock that is not published. */
  promisedForMs(resource: string, fingerprint: string, now: number): number | null {
    const last = this.#lastRead(resource);
    const known = this.#known(resource, last, last?.claims ?? []);
    const promisedMs = promisedForMs(last?.promised ?? [], fingerprint, now, (key) => isEnough(key, known));
    // A force-expired key that returns with its node looks like one that never had a quorum.
    return promisedMs === 0 && this.forced.has(resource, fingerprint) ? null : promisedMs;
  }

  /** One lock as the API returns it. @param states a reading of it, published or not */
  viewOf(resource: string, states: readonly NodeKeyState[], context: ViewContext): LockState {
    const before = this.#lastRead(resource);
    const alike = completeReading(unifyFingerprints(states, before?.states), before?.states, context);
    const known = this.#known(resource, before, this.#findClaims(resource, before, alike, context));
    const judged = judgedAt(alike, context, known);
    const { maxTtlMs } = this.#options;
    const facts = this.history.factsOf(resource);
    const { evidence } = this.#assess(resource, alike, facts, context, judged, {
      maxTtlMs,
      unevenBefore: before?.uneven,
    });
    // A listed lock is shown as it is filtered and counted.
    const { confirmedBy } = before?.states === states ? before : this.#prove(resource, alike, before, context);
    return lockStateOf(resource, alike, { facts, evidence, confirmedBy }, context, judged);
  }

  /** Makes the next judgement of every lock a full one, although its keys are unchanged. */
  invalidate(): void {
    for (const { asRead } of this.rows.all.values()) asRead.moreAt = Number.NEGATIVE_INFINITY;
  }

  noteForceExpire(entry: AuditEntry): void {
    const row = this.#lastRead(entry.target);
    if (this.forced.note(entry) && row !== undefined) row.moreAt = Number.NEGATIVE_INFINITY;
  }

  noteAction(entry: AuditEntry): void {
    this.noteForceExpire(entry);
    this.history.noteAction(entry);
    this.#options.incidents?.noteAction(entry);
  }

  /** Resources to be judged again although no key changed: there is new evidence, or an incident is being followed. */
  *due(now: number, readAt: number): Iterable<string> {
    const { incidents } = this.#options;
    incidents?.tick(now, readAt);
    yield* incidents?.wanted() ?? [];
    if (now - this.#evidenceAt < Math.max(EVIDENCE_EVERY_MS, this.size / EVIDENCE_LOCKS_PER_MS)) return;
    this.#evidenceAt = now;
    this.history.settle(readAt);
    this.rows.keptOrders.expire(now);
    for (let left = Math.ceil(this.size / USUAL_PARTS); left > 0; left -= 1) {
      const { value, done } = this.#place.next();
      // The next round begins with the next call.
      if (done === true) {
        this.#place = this.rows.all.values();
        break;
      }
      if (this.#isOutdated(value.resource, value.asRead, readAt)) value.asRead.moreAt = now;
    }
    const due: string[] = [];
    this.rows.all.forEach(({ asRead }, resource) => {
      if (asRead.moreAt <= now) due.push(resource);
    });
    yield* due;
  }

  #isOutdated(resource: string, row: LockRow, readAt: number): boolean {
    if (this.#options.isShared === true && this.#placements.isOutdated(resource, row)) return true;
    return isOutdated(row, kindsOf(row), this.history.factsOf(resource), readAt);
  }

  /**
   * Judges a reading of a resource and stores the result.
   * @param isCertain publish without a second reading: the console itself just acted
   */
  judge(resource: string, asRead: readonly NodeKeyState[], context: ViewContext, isCertain: boolean): Judgement {
    const before = this.#lastRead(resource);
    const states = completeReading(
      keepLastKnown(unifyFingerprints(asRead, before?.states), before?.states),
      before?.states,
      context,
    );
    // An incident also needs readings in which nothing changed.
    const isFollowed = this.#options.incidents?.isFollowing(resource) === true;
    if (before && !isFollowed && before.moreAt > context.now && before.isUntouched(states, context)) {
      this.#unconfirmed.drop(resource);
      return { kind: "same" };
    }
    this.#watch(resource, before, states, context);
    const known = this.#known(resource, before, this.#findClaims(resource, before, states, context));
    const judged = judgedAt(states, context, known);
    const { verdict, recognition } = judged;
    const isThere = states.some(({ key }) => key !== null && earliestEnd(key) > context.now);
    const proof = this.#prove(resource, states, before, context);
    const isListed = this.#confirmations.isListed(resource, states, proof, recognition !== null);
    if (!isThere || !isListed) return this.#remove(resource, before, states, context);
    const isOther = before?.verdict !== verdict.kind || before.votes !== verdict.votes;
    const isStartling = isOther && !isCertain && needsSecondReading(verdict, states);
    if (isStartling && this.#unconfirmed.needsConfirmation(resource, verdict, states, context.now)) {
      return { kind: "unconfirmed", isDisputed: isDisputed(verdict, states) };
    }
    this.#unconfirmed.drop(resource);

    const isExpiryMoved = before !== undefined && hasExpiryMoved(before.states, states);
    this.history.observe(resource, {
      at: context.readAt,
      verdict: verdict.kind,
      fingerprint: verdict.fingerprint,
      votes: verdict.votes,
      membership: states.length,
      remainingMs: longestRemaining(states, context.now),
      isRenewed: isExpiryMoved && isExtended(before.states, states, verdict.fingerprint),
      expiry: expiryOf(states, verdict.fingerprint, context.readUntil),
      isPartlyUnknown:
        before !== undefined &&
        (states.some(({ silent }) => silent !== null) || hasSameKeys(before, { states, at: context.now })),
      isFound: states.every(({ key }) => key?.isFound !== false),
      isRevoked: recognition?.id === REVOKED_LAYOUT_ID,
      findClientName: states.some(({ key }) => key?.clientTag)
        ? () => context.clients?.findClient(verdict.fingerprint, states)?.name
        : null,
    });
    // Each extension gets time to reach all nodes, so the period begins again with it.
    const unevenBefore = isExpiryMoved ? null : before?.uneven;
    const facts = this.history.factsOf(resource);
    const { maxTtlMs } = this.#options;
    const { evidence, uneven, moreInMs } = this.#assess(resource, states, facts, context, judged, {
      maxTtlMs,
      unevenBefore,
    });
    const moreAt = Math.min(context.now + moreInMs, nextHoldersEnd(states, context.now));
    const promised = promisedBy(before, states, verdict);
    const { claims } = known;
    const row = new LockRow(
      { resource, states, verdict, recognition, proof, facts, evidence, moreAt, claims, promised, uneven },
      context,
    );
    this.#placements.observe(resource, before, row);
    const isSame = before !== undefined && !isExpiryMoved && row.isShownLike(before);
    this.rows.put(row, !isSame);
    return { kind: isSame ? "same" : "changed" };
  }

  /** The audit log decides what the readings leave open. */
  #findClaims(
    resource: string,
    before: LockRow | undefined,
    states: readonly NodeKeyState[],
    context: ViewContext,
  ): readonly Claim[] {
    let claims = claimsAfter(before, states, context);
    for (const audited of this.forced.findClaims(resource, states, context)) {
      const read = claims.find(({ fingerprint }) => fingerprint === audited.fingerprint);
      if (read === undefined || read.kind === "undetermined")
        claims = [...claims.filter((claim) => claim !== read), audited];
    }
    return claims;
  }

  #prove(resource: string, states: readonly NodeKeyState[], before: LockRow | undefined, context: ViewContext): Proof {
    const hasWaiters =
      before !== undefined &&
      (this.queues.measureStall(resource, before) ?? this.waits.measureStall(resource, before.fingerprint)) !== null;
    const wasOnSeveralMasters = this.forced.findClaims(resource, states, context).length > 0;
    return this.#confirmations.prove(resource, states, before, context, hasWaiters, wasOnSeveralMasters);
  }

  /** The evidence from a lock's keys and past, its holder and its waiters. */
  #assess(resource: string, ...reading: Parameters<typeof assess>): ReturnType<typeof assess> {
    const [states, facts, context, { verdict }] = reading;
    const { fingerprint } = verdict;
    const assessed = assess(...reading);
    const { evidence, uneven } = assessed;
    const holder = context.clients?.findHolder(fingerprint, states) ?? null;
    const isHeld = verdict.kind === "held" || verdict.kind === "at_risk";
    const status = holder !== null && isHeld ? assessStatus(holder.client, context.readAt) : null;
    if (status !== null) evidence.push(...status.evidence);
    const deadlock = this.waits.findDeadlock(resource, fingerprint);
    if (deadlock !== null) evidence.push(describeDeadlock(deadlock));
    const stalls = [
      this.queues.measureStall(resource, { fingerprint, firstSeenAt: facts.firstSeenAt }),
      this.waits.measureStall(resource, fingerprint),
    ].filter((each) => each !== null);
    const stall = assessStall(stalls, facts, evidence, holder !== null);
    if (stall !== null) evidence.push(stall);
    if (holder === null) return assessed;
    const moreInMs = Math.min(assessed.moreInMs, status?.moreInMs ?? Number.POSITIVE_INFINITY);
    return { evidence: dropExpected(evidence, holder, facts.renewals), uneven, moreInMs };
  }

  /** The row of a published lock as it was last read; `rows` has what time alone has made of it since. */
  #lastRead(resource: string): LockRow | undefined {
    return this.rows.all.get(resource)?.asRead;
  }

  /** A row after some time in which no key changed. */
  #renewed({ asRead, evidence, moreAt }: LockRow, context: ViewContext, isBrief: boolean): LockRow {
    const { resource, states, claims, promised, uneven } = asRead;
    const judged = judgedAt(states, context, this.#known(resource, asRead, claims));
    const { verdict, recognition } = judged;
    const same = { resource, states, verdict, recognition, proof: asRead, facts: asRead, claims, promised, uneven };
    if (isBrief) return new LockRow({ ...same, evidence, moreAt }, context, asRead);
    const { maxTtlMs } = this.#options;
    const facts = this.history.factsOf(resource);
    const assessed = this.#assess(resource, states, facts, context, judged, { maxTtlMs, unevenBefore: uneven });
    const next = { evidence: assessed.evidence, moreAt: context.now + assessed.moreInMs };
    return new LockRow({ ...same, ...next }, context, asRead);
  }

  #remove(
    resource: string,
    before: LockRow | undefined,
    states: readonly NodeKeyState[],
    context: ViewContext,
  ): Judgement {
    this.#unconfirmed.drop(resource);
    if (before === undefined) return { kind: "same" };
    this.rows.remove(resource);
    // The mirror drops a key at its earliest end, up to a round trip before the node does.
    const isEnded = before.states.every(({ key }) => key === null || earliestEnd(key) <= context.now + 1);
    const deciding = states.filter(({ node }) => node === (context.singleServer ?? node));
    const isKnown = deciding.filter(({ silent }) => silent === null).length >= quorumOf(deciding.length);
    // A key that is still there was hidden by a rule, or overwritten with data: nobody released it.
    const isHidden = states.some(({ key }) => key !== null && earliestEnd(key) > context.now);
    const early = mayBeLost(before.states, context) ? "missing" : "released";
    const going = !isKnown ? "unknown" : isEnded ? "expired" : early;
    this.#confirmations.noteEnd(before, isHidden ? "unknown" : going, this.history.factsOf(resource));
    const isRuledOut = this.#options.rules?.match(resource)?.kind === "not_locks";
    this.history.end(resource, { at: context.readAt, going: isRuledOut ? "hidden" : going });
    return { kind: "removed" };
  }

  #known(resource: string, before: LockRow | undefined, claims: readonly Claim[]): Known {
    const ruleOf = (layoutId: string) => this.#placements.ruleOf(resource, layoutId);
    return { claims, holder: before?.fingerprint ?? null, isShared: this.#options.isShared === true, ruleOf };
  }

  #watch(resource: string, before: LockRow | undefined, states: readonly NodeKeyState[], context: ViewContext): void {
    const { incidents } = this.#options;
    if (incidents === null) return;
    const hasLostAny = before?.certainty === "confirmed" && hasLostKey(before.states, states);
    if (!hasLostAny && !incidents.isFollowing(resource)) return;
    const { now, readAt } = context;
    const { firstSeenAt } = this.history.factsOf(resource);
    incidents.observe(resource, before?.states ?? [], { now, readAt, states }, firstSeenAt);
  }
}

/** Whether a failover or restart can explain why all these keys are gone. */
function mayBeLost(states: readonly NodeKeyState[], { serverChangedAt, singleServer }: ViewContext): boolean {
  if (!serverChangedAt?.size) return false;
  // Replicas lose what their primary loses.
  return states.every(
    ({ node, key }) => key === null || key.sentAt < (serverChangedAt.get(singleServer ?? node) ?? key.sentAt),
  );
}

/** N readings are no snapshot: an acquire under way looks like a leftover. Such verdicts are published when a second reading gives the same. */
const ALARMING: readonly VerdictKind[] = ["split", "leftover", "at_risk"];
/** Between the two readings, milliseconds: longer than an acquire takes to reach all nodes. */
export const CONFIRM_AFTER_MS = 60;
/** After so many different verdicts in a row the latest is published. Not after a time: this process may have been delayed. */
const LOOKS_MAX = 15;

interface Unconfirmed {
  /** The verdict, and the token on each node: without the tokens, two different states could count as the same. */
  readonly finding: string;
  readonly lookedAt: number;
  readonly looks: number;
}

/** Verdicts that wait for a second reading. */
export class UnconfirmedVerdicts {
  readonly #unconfirmed = new Map<string, Unconfirmed>();

  /** @returns whether another reading is needed before the verdict is published */
  needsConfirmation(resource: string, { kind }: Verdict, states: readonly NodeKeyState[], now: number): boolean {
    const tokens = states.map(({ silent, key }) => (silent === null ? key?.fingerprint : "silent"));
    const finding = `${kind} ${tokens.join()}`;
    const doubt = this.#unconfirmed.get(resource);
    const looks = (doubt?.looks ?? 0) + 1;
    const isConfirmed = doubt?.finding === finding && now - doubt.lookedAt >= CONFIRM_AFTER_MS - 10;
    if (isConfirmed || looks > LOOKS_MAX) return false;
    const lookedAt = doubt?.finding === finding ? doubt.lookedAt : now;
    this.#unconfirmed.set(resource, { finding, lookedAt, looks });
    return true;
  }

  /** The verdict was published, or changed. */
  drop(resource: string): void {
    this.#unconfirmed.delete(resource);
  }
}

/** An alarming verdict, or nodes that disagree: perhaps only an acquire or a release under way. */
function needsSecondReading(verdict: Verdict, states: readonly NodeKeyState[]): boolean {
  return ALARMING.includes(verdict.kind) || (verdict.votes > 0 && isDisputed(verdict, states));
}

/** Whether a reachable node lacks the token: its stored key may be outdated. */
export function isDisputed({ votes }: Verdict, states: readonly NodeKeyState[]): boolean {
  return votes < states.filter(({ silent }) => silent === null).length;
}
