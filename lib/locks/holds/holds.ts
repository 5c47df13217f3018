import {
  type AuditEntry,
  areRecordsOfSameHold,
  createHold,
  findExactTtl,
  findValidUntil,
  type HoldRecord,
  type InferredHold,
  type IsRetired,
  isRerun,
  PURPOSES,
  type Purpose,
  pushBounded,
  TIMING_ERROR_MS,
} from "@/lib/contract";
import type { Recognition } from "@/lib/masters/layouts";
import { RecentMap } from "../common/recent-map";
import type { HoldReport } from "../observe/clients/directory";
import { ABSENT_MS, type HolderFacts } from "../observe/clients/directory";
import type { NodeKeyState } from "../observe/mirror/key-state";
import type { ServerDisruption } from "../observe/servers/server-disruption";
import { FamilyRecords } from "../recognize/family-records";
import type { LockRules } from "../recognize/rules";
import { ValueScopes } from "../recognize/value-scope";
import { beginHold, continuesHold } from "./apply/apply-readings";
import { findAlarmingClose } from "./apply/apply-traces";
import { hasSharerOf } from "./apply/sharers";
import { Baselines, type ResourceFacts } from "./baselines/baselines";
import { EventFates } from "./ending/event-fates";
import { AwaitedReclaims, mayBeReclaimed } from "./ending/reclaims";
import { Series } from "./ending/series";
import { createSecondPrimaryLoss, createUnseenLoss, type SecondPrimaryKey } from "./ending/unseen-loss";
import { Vacancies } from "./ending/vacancies";
import { type Assessed, isHeld, type NodeKeys, type Observation, type Reading, type Waiter } from "./observation";
import { isContested, listOverlaps, mayOverlap } from "./overlaps/overlaps";
import { type HoldEntry, HoldTable } from "./records/hold-table";
import { HoldLedger } from "./records/ledger";
import { readAction, readRestored, type TokenRemoval } from "./removals/operator-actions";
import {
  CLAIMS_FOR_PROOF,
  createEstimatedState,
  createState,
  type HoldState,
  hasEngineToken,
  isLasting,
  restoreState,
  toRecord,
} from "./state";
import { type HoldEvent, step } from "./step";
import { recallTtl } from "./validity/ttl";
import { findLostHold } from "./validity/validity";
import { Attempts } from "./verdict/attempts";

/**
 * The delay after which an ended hold is counted, when an operator's action and the fate of its holder are known. A
 * hold that still lasts is offered for storage this long after it is confirmed or resumed.
 */
const SETTLE_MS = 2500;
/** A waiter acquires within this time of a release. */
const RETRY_MS = 250;
/** An attempt that the restart guard refuses normally keeps its keys for less than this. */
const REFUSED_MS = 1000;
const SETTLING_MAX = 200_000;
/** The most holds that one call reconsiders or counts, so that it takes only a few milliseconds. */
const SETTLED_AT_ONCE = 250;
/** Waiters that are found within this time after a hold was resumed are taken to be those that were recorded. */
const WAITERS_FOUND_MS = 15_000;

type TracedObservation = Extract<Observation, { kind: "connections" | "refusals" | `traced_${string}` }>;

/** The changes to holds since the last `takeNews`, on which the rest of the console must act. */
export interface HoldNews {
  /**
   * Locks to check for overlaps: a hold has changed, and an earlier holder may have worked on after its keys had gone.
   */
  readonly overlapping: Set<string>;
  /** Locks to assess again, since more is known than at their last assessment. */
  readonly revised: Set<string>;
  readonly lost: HoldRecord[];
  /** Locks whose lost holds were dropped from memory. */
  readonly forgotten: string[];
  /** Lost holds that their clients still report. */
  readonly claimed: HoldRecord[];
}

/**
 * The record of one cluster's holds. It passes each observation to `step` for the holds that it concerns, and acts on
 * the resulting events. Times are monotonic milliseconds.
 *
 * - `table` keeps each lock's current and past holds in memory. A name's *tier* decides how soon they are dropped.
 * - `series` finds the locks whose holds keep expiring, or whose holders keep crashing.
 * - `ledger` buffers holds for the database. A hold is *offered* to it, and stored if its budget allows.
 * - A hold is *resumed* when a reading finds its token again after an outage or a restart of the console.
 * - Only a record of the kind `hold` had a holder. `keys` never had a quorum, `marker` is what a revoke wrote, and
 *   `unseen` is known only from an operator's action.
 */
export class Holds {
  readonly familyRecords = new FamilyRecords();
  readonly families = this.familyRecords.families;
  readonly values = new ValueScopes();
  readonly attempts = new Attempts();
  readonly reclaims = new AwaitedReclaims();
  readonly baselines: Baselines;
  readonly series: Series;
  readonly ledger = new HoldLedger();
  readonly vacancies = new Vacancies();
  readonly table = new HoldTable((resource) => this.#news.forgotten.push(resource));
  readonly eventFates = new EventFates(this.table, this.reclaims);
  /** When a short hold last followed another one of its lock so closely that its client may have waited. */
  retakenAt = Number.NEGATIVE_INFINITY;
  /** See `ViewContext.lacksQuorum`. */
  lacksQuorum = false;
  readonly #inferredEnds = new RecentMap<number>(2000);
  readonly #actedOn = new RecentMap<true>(20_000);
  readonly #rules: LockRules | undefined;
  readonly #isRetired: IsRetired;
  readonly #settling: { readonly entry: HoldEntry; readonly at: number }[] = [];
  /** When the last of a hold's entries in `#settling` is due. */
  readonly #settlesAt = new Map<HoldEntry, number>();
  #disruptions: readonly ServerDisruption[] = [];
  /** Holds whose end the latest disruptions may explain. */
  readonly #unexplained = new Set<HoldEntry>();
  #isBehind = false;
  #news = createNews();

  constructor(rules?: LockRules, isRetired: IsRetired = () => false) {
    this.baselines = new Baselines(this.families, rules);
    this.series = new Series(isRetired);
    this.#isRetired = isRetired;
    this.#rules = rules;
  }

  factsOf(resource: string, purpose: Purpose = "mutex", layout: Recognition | null = null): ResourceFacts {
    return this.baselines.compare(resource, this.findCurrentState(resource), purpose, layout);
  }

  /** What a lock is for, unless its holder declares that: by a rule, its layout, or the habits of its family. */
  findPurpose(resource: string, byLayout: Purpose | null | undefined): Purpose {
    const purpose = this.#rules?.match(resource)?.intent;
    if (purpose !== undefined) return purpose;
    if (byLayout && byLayout !== "mutex") return byLayout;
    return this.familyRecords.isReleasedElsewhere(resource) ? "unique" : "mutex";
  }

  findCurrent(resource: string): HoldRecord | undefined {
    return this.table.current.get(resource)?.hold.record;
  }

  findCurrentState(resource: string): HoldState | undefined {
    return this.table.current.get(resource)?.hold;
  }

  /**
   * Whether a short key on only this node may be a failed attempt at a quorum, rather than a hold on one server: no
   * quorum can be granted, it went together with another node's, or the current hold has its keys on other nodes.
   */
  mayBeFailedAttempt(resource: string, node: string, endedAt: number): boolean {
    if (this.lacksQuorum || this.attempts.isWrittenJointly(resource, node, endedAt)) return true;
    const { keys = [], record } = this.findCurrentState(resource) ?? {};
    const own = keys.filter(({ key }) => key !== null && key.fingerprint === record?.fingerprint);
    return own.length > 0 && !own.some((each) => each.node === node);
  }

  noteTraced(entry: HoldEntry, observation: TracedObservation, now: number): void {
    this.#step(entry, observation, now);
  }

  /** Adds a hold that only a trace has shown, and that began before the holder of an earlier one had finished. It is counted with the short holds. */
  noteUnreadSuccessor(first: HoldEntry, fingerprint: string | null, startedAt: number, endedAt: number): void {
    const { resource, pattern, purpose } = first.hold.record;
    const hold = createEstimatedState({ resource, endedAt, heldMs: endedAt - startedAt }, pattern, purpose);
    Object.assign(hold.record, { fingerprint, provenFrom: Math.ceil(startedAt), provenUntil: Math.floor(endedAt) });
    this.table.close({ hold });
  }

  /**
   * Extends the holder's `statusForMs` back to the absence that was recorded before the hold was resumed, if the holder
   * still has the same status.
   */
  continueAbsence(resource: string, holder: HolderFacts | null, now: number): HolderFacts | null {
    const absence = holder && this.table.current.get(resource)?.hold.watched?.absence;
    if (absence?.status !== holder?.client.status || !absence || holder === null) return holder;
    return { ...holder, statusForMs: Math.max(holder.statusForMs, now - absence.since + ABSENT_MS) };
  }

  /** Since when waiters that are found now have waited, as far as the record knows. */
  findWaitingSince(resource: string, now: number): number {
    const watched = this.table.current.get(resource)?.hold.watched;
    return watched && now - watched.resumedAt <= WAITERS_FOUND_MS ? (watched.waitingSince ?? now) : now;
  }

  /** What had confirmed the lock, if one of its keys has the token of a hold that may be resumed. */
  findStoredProof(resource: string, states: readonly NodeKeyState[]): HoldRecord["observedBy"] {
    const hold = this.table.listPast(resource).at(-1)?.hold;
    const isThere =
      hold?.isObserved === false && states.some(({ key }) => key?.fingerprint === hold.record.fingerprint);
    return isThere ? hold.record.observedBy : null;
  }

  /** Oldest first. */
  listStates(resource: string): readonly HoldState[] {
    return this.table.list(resource).map(({ hold }) => hold);
  }

  /** Oldest first, without the lost holds of retired clients, on which nobody can rely. */
  listRelevant(resource: string): readonly HoldState[] {
    return this.listStates(resource).filter(({ record }) => record.end !== "lost" || !this.#isRetired(record.client));
  }

  /**
   * The records of a lock's holds, oldest first.
   *
   * @param isConfirmed lists only the holds of a confirmed lock
   */
  list(resource: string, isConfirmed = false): HoldRecord[] {
    return this.listStates(resource)
      .filter(
        (hold) =>
          (hold.isConfirmed || !isConfirmed) && (hold.record.kind !== "unseen" || hold.record.actions.length > 0),
      )
      .map(toRecord);
  }

  /** Sets whether the next news asks for an assessment of the lock. */
  setRevised(resource: string, isRevised: boolean): void {
    if (isRevised) this.#news.revised.add(resource);
    else this.#news.revised.delete(resource);
  }

  /** The latest names on which an operator has acted. */
  *listActedOn(): Iterable<string> {
    for (const [resource] of this.#actedOn.entries()) yield resource;
  }

  /** What became of the holds in recent restarts and failovers, by event. It lists each only when that is due. */
  accountForEvents(now: number): ReturnType<EventFates["update"]> {
    return this.eventFates.update(this.#disruptions, now);
  }

  /** What has happened since the last call. */
  takeNews(): HoldNews {
    const news = this.#news;
    this.#news = createNews();
    return news;
  }

  /**
   * Adds a reading of a listed lock. If it does not continue the current hold, that hold is closed, and the reading
   * resumes an earlier hold or begins a new one. Past holds whose holders may still rely on the lock get the reading as
   * an `absence`.
   */
  observe(resource: string, seen: Reading): void {
    const hold = this.findCurrentState(resource);
    const isOwn = seen.fingerprint === null || seen.fingerprint === hold?.record.fingerprint;
    if (!isOwn) this.reclaims.giveUp(resource);
    else if (isHeld(seen.verdict)) this.reclaims.discard(resource);
    else if (this.#awaitsReclaim(resource, seen)) {
      this.reclaims.postpone(resource, seen.at, () => this.#observe(resource, seen));
      return;
    }
    this.#observe(resource, seen);
  }

  /**
   * Whether the lock's holder has lost keys and can still reclaim them.
   *
   * @param nodeKeys a reading that has not been added
   */
  isReclaimable(resource: string, now: number, nodeKeys?: NodeKeys): boolean {
    const record = this.findCurrent(resource);
    if (record === undefined || findValidUntil(record) <= now) return false;
    return nodeKeys ? this.#awaitsReclaim(resource, { kind: "absence", nodeKeys }) : this.reclaims.has(resource);
  }

  #awaitsReclaim(resource: string, observation: Observation): boolean {
    const hold = this.findCurrentState(resource);
    return this.reclaims.has(resource) || (hold !== undefined && mayBeReclaimed(hold, observation, this.#disruptions));
  }

  #observe(resource: string, seen: Reading): void {
    const absence = { kind: "absence", nodeKeys: seen.nodeKeys, next: seen } as const;
    this.#stepPast(resource, absence, seen.at);
    let entry = this.table.current.get(resource);
    if (entry === undefined || !continuesHold(entry.hold, seen, this.#disruptions)) {
      const before = (entry ?? this.table.listPast(resource).at(-1))?.hold;
      if (entry !== undefined) this.#close(entry, absence, seen.at);
      const overwrite = entry?.hold.record.overwrite ?? null;
      entry = this.#findResumable(resource, seen) ?? this.#begin(resource, seen, before, overwrite);
      this.table.open(entry);
    }
    const { renewalTimes, record } = entry.hold;
    this.#step(entry, seen, seen.at);
    // A renewal with `fromMs` raised the TTL greatly. It is offered for storage at once, because CLI commands learn of
    // it only from the stored hold.
    const { renewedAt } = entry.hold.record;
    if (renewedAt !== record.renewedAt && renewedAt.at(-1)?.fromMs !== undefined) this.#offer(entry, seen.at);
    this.baselines.intervals.noteRenewals(this.families.find(resource), renewalTimes, entry.hold.renewalTimes);
    const isNew = record.kind !== "hold" && entry.hold.record.kind === "hold";
    if (!isNew || !this.#isContested(resource, seen.at) || !hasEngineToken(entry.hold)) return;
    entry.hold = { ...entry.hold, mayBeRefused: true };
    this.#settleLater(entry, seen.at);
  }

  #isContested(resource: string, at: number): boolean {
    return this.reclaims.has(resource) || this.table.list(resource).some(({ hold }) => isContested(hold, at));
  }

  /** Learns a lock's family and the usual TTL from the start of a hold. */
  noteStart(resource: string, ttl: Reading["ttl"]): void {
    this.families.note(resource);
    this.baselines.noteStart(resource, ttl);
  }

  /**
   * Closes the current hold of a lock that has left the list.
   *
   * @returns how the hold ended; null while it may be reclaimed
   */
  remove(resource: string, nodeKeys: NodeKeys, isHidden: boolean): HoldRecord["end"] {
    if (!this.#awaitsReclaim(resource, { kind: "absence", nodeKeys, isHidden }))
      return this.#remove(resource, nodeKeys, isHidden);
    this.reclaims.postpone(resource, nodeKeys.at, () => this.#remove(resource, nodeKeys, isHidden));
    return null;
  }

  #remove(resource: string, nodeKeys: NodeKeys, isHidden: boolean): HoldRecord["end"] {
    const entry = this.table.current.get(resource);
    if (entry === undefined) return null;
    this.#stepPast(resource, { kind: "absence", nodeKeys }, nodeKeys.at);
    this.#close(entry, { kind: "absence", nodeKeys, isHidden }, nodeKeys.at);
    return toRecord(entry.hold).end;
  }

  /** Adds the lock's assessment to its current hold. Call it after `observe`. */
  noteAssessment(resource: string, assessed: Assessed): void {
    const entry = this.table.current.get(resource);
    if (entry !== undefined) this.#step(entry, assessed, assessed.at);
    if (entry?.hold.record.kind === "hold" && entry.hold.record.rerunAfterMs === null && assessed.purpose === "job") {
      const first = this.#findFirstRun(resource, entry.hold.record.startedAt, entry);
      if (first !== undefined) this.#noteRerun(first, entry, assessed.at);
    }
    this.baselines.expectations.noteOverdue(resource, assessed.isOverdue);
    if (assessed.isConfirmed && assessed.layoutPurpose !== "mutex")
      this.familyRecords.noteLayoutPurpose(resource, assessed.layoutPurpose);
  }

  /** Adds a hold of a confirmed family that no reading has shown. It never enters an overlap or the longest normal hold. */
  noteInferred(inferred: InferredHold, now: number, byLayout?: Purpose): void {
    const purpose = this.findPurpose(
      inferred.resource,
      byLayout ?? this.familyRecords.findLayoutPurpose(inferred.resource),
    );
    const { age } = PURPOSES[purpose];
    if (!isCountable(purpose, inferred.heldMs) || this.#isContested(inferred.resource, inferred.endedAt)) return;
    // A short hold that seems to begin after the current hold did is taken for a write to that hold's key.
    const { valueSince = null, record } = this.findCurrentState(inferred.resource) ?? {};
    const isRewrite = (valueSince ?? record?.firstSeenAt ?? now) < inferred.endedAt - (inferred.heldMs ?? 0);
    const hold = isRewrite ? { ...inferred, isRewrite } : inferred;
    const pattern = this.families.assign(hold.resource, now);
    this.ledger.countInferred(hold, pattern);
    const first = purpose === "job" ? this.#findFirstRun(hold.resource, hold.endedAt - (hold.heldMs ?? 0)) : undefined;
    // A rerun of a job becomes a hold in the table, so that it can be recorded with its first run.
    if (first === undefined) this.ledger.offerInferred(hold, pattern, purpose, now);
    else {
      const entry = { hold: createEstimatedState(hold, pattern, purpose) };
      this.table.close(entry);
      this.#noteRerun(first, entry, now);
    }
    if (hold.heldMs !== null && age !== null && !isRewrite)
      this.baselines.expectations.count(hold.resource, hold.heldMs, age);
    const freeMs =
      hold.endedAt - (hold.heldMs ?? 0) - (this.#inferredEnds.get(hold.resource) ?? Number.NEGATIVE_INFINITY);
    if (freeMs < RETRY_MS) this.retakenAt = now;
    this.#inferredEnds.set(hold.resource, hold.endedAt);
  }

  /**
   * Sets the start and end of a released hold to the arrival times of the messages of its acquire and release, since a
   * reading can overtake a message. Times that an overlap depends on stay as they were read.
   */
  noteTiming(hold: HoldState, startedAt: number, endedAt: number): void {
    const { resource, end, renewals, isStartExact } = hold.record;
    if (end !== "released" || renewals > 0 || !isStartExact || hold.isCounted || hold.tracedEnd !== null) return;
    // A message that waited for the console does not date the release.
    if (hold.ending?.departures.some(({ stalledAt }) => stalledAt !== undefined)) return;
    const entries = this.table.list(resource);
    const entry = entries.find((each) => each.hold === hold);
    if (entry !== undefined && !entries.some((each) => mayOverlap(each.hold, startedAt)))
      this.#step(entry, { kind: "timing", startedAt, endedAt }, endedAt);
  }

  /** Adds a sample of those who wait for a confirmed lock. @param forMs the time that the sample stands for */
  noteWaiting(resource: string, waiters: readonly Waiter[], now: number, forMs: number): void {
    const count = waiters.reduce((sum, waiter) => sum + waiter.count, 0);
    this.ledger.noteWaiting(this.families.assign(resource, now), count * forMs);
    const entry = this.table.current.get(resource);
    if (entry !== undefined) this.#step(entry, { kind: "waiters", at: now, waiters }, now);
  }

  /**
   * Adds what an operator did to one lock.
   *
   * @param epochOffsetMs see `ViewContext`
   * @param isStored it was done before the start, so the stored hold has it
   */
  noteAction(auditEntry: AuditEntry, epochOffsetMs: number, isStored = false): void {
    const restored = readRestored(auditEntry);
    // A restored key is no token that has returned, and leaves nothing to finish.
    const isKept = ({ at, fingerprint }: TokenRemoval): boolean =>
      at > auditEntry.at - epochOffsetMs || !restored.includes(fingerprint ?? "");
    for (const entry of restored.length === 0 ? [] : this.table.list(auditEntry.target))
      entry.hold = { ...entry.hold, tokenRemovals: entry.hold.tokenRemovals.filter(isKept) };
    const done = readAction(auditEntry, epochOffsetMs);
    if (done === null) return;
    this.reclaims.giveUp(auditEntry.target);
    const entries = this.table.list(auditEntry.target);
    const { fingerprint, action, tokenRemoval } = done;
    const own = entries.filter(({ hold }) => hold.record.fingerprint === fingerprint);
    if (own.some(({ hold }) => hold.tokenRemovals.some(({ id }) => id === auditEntry.id))) return;
    // The action of another process arrives late, possibly after the next holder, who may use the same value.
    let entry = own.findLast(({ hold }) => hold.record.startedAt < action.at);
    if (entry === undefined) {
      const record: HoldRecord = { ...createHold(auditEntry.target, fingerprint, action.at), kind: "unseen" };
      entry = { hold: { ...createState(record), isObserved: false } };
      this.table.close(entry);
    }
    this.#step(entry, { kind: "action", action: isStored ? null : action, tokenRemoval }, action.at);
    this.table.updateTier(auditEntry.target);
    this.#actedOn.set(auditEntry.target, true);
  }

  /** Adds what a client reports of a hold. Most reports repeat what is known. */
  noteReport(resource: string, fingerprint: string, report: HoldReport, now: number): void {
    if (!this.reclaims.has(resource)) this.#noteReport(resource, fingerprint, report, now);
    else this.reclaims.postpone(resource, now, () => this.#noteReport(resource, fingerprint, report, now));
  }

  #noteReport(resource: string, fingerprint: string, report: HoldReport, now: number): void {
    const entry = this.table
      .list(resource)
      .findLast(({ hold: { record } }) => record.kind === "hold" && record.fingerprint === fingerprint);
    if (entry === undefined) return;
    if (entry.hold.mayBeRefused) entry.hold = { ...entry.hold, mayBeRefused: false };
    const { record, finishedAt } = entry.hold;
    // A `claim` says that the client still holds the lock. A report is skipped in two cases:
    // - No release is known: it is a claim of a lasting hold whose start is proven, and the lock has no past holds.
    // - A release is known: it is a claim, or its time is not clearly later than that release.
    const isRepeated =
      record.releasedAt === null
        ? report.kind === "claim" &&
          isLasting(entry.hold) &&
          record.provenFrom !== null &&
          this.table.listPast(resource).length === 0
        : report.kind === "claim" || report.at < (finishedAt ?? record.releasedAt) + TIMING_ERROR_MS;
    // A loss may be reported together with the release that followed it.
    if (report.kind === "loss" ? entry.hold.claims < CLAIMS_FOR_PROOF : !isRepeated) this.#step(entry, report, now);
  }

  /**
   * Records a hold that only the former master of a failover had, once its client reports that it lost the lock.
   *
   * @param event the failover in whose gap the hold began
   */
  noteUnseenLoss(resource: string, fingerprint: string, report: HoldReport, event: string, now: number): void {
    this.#addLoss(createUnseenLoss(resource, fingerprint, report, event), now);
  }

  /** Records the hold of a key that only a second primary has. */
  noteSecondPrimary(resource: string, key: SecondPrimaryKey, now: number): void {
    this.#addLoss(createSecondPrimaryLoss(resource, key, now), now);
  }

  /** Adds a lost hold to a lock that has other holds, unless its token is known. */
  #addLoss(hold: HoldState, now: number): void {
    const { record } = hold;
    const { resource, fingerprint } = record;
    const others = this.list(resource, true);
    if (others.length === 0 || others.some((each) => each.fingerprint === fingerprint)) return;
    const entry = { hold };
    this.table.close(entry);
    this.#offer(entry, now);
    this.eventFates.noteLost(entry);
    this.#news.lost.push(record);
    this.#news.revised.add(resource);
    this.#news.overlapping.add(resource);
  }

  /**
   * Replaces the list of known server disruptions.
   *
   * @param revisedFrom the holds that have ended since then, and those that lack keys, are explained again
   */
  noteDisruptions(disruptions: readonly ServerDisruption[], revisedFrom: number, now: number): void {
    this.#disruptions = disruptions;
    if (revisedFrom > now) return;
    for (const entry of this.table.listAll()) {
      const { ending, departures } = entry.hold;
      if (ending ? ending.noticedAt >= revisedFrom : departures.length > 0) this.#unexplained.add(entry);
    }
    this.#explain(now, SETTLED_AT_ONCE);
  }

  #explain(now: number, max: number): void {
    let left = max;
    for (const entry of this.#unexplained) {
      if (left === 0) return;
      left -= 1;
      this.#unexplained.delete(entry);
      this.#step(entry, { kind: "disruptions", at: now }, now);
    }
  }

  /**
   * Loads stored holds into memory, and learns from them.
   *
   * @param holds oldest first
   * @param learnedAt the holds that ended before this time are already in the expectations
   * @returns the locks to assess again
   */
  restore(holds: readonly HoldRecord[], now: number, learnedAt = Number.NEGATIVE_INFINITY): string[] {
    const due: string[] = [];
    // Holds without an end are loaded last, since they must stay in memory until their locks are read.
    for (const stored of holds.toSorted((a, b) => Number(a.end === null) - Number(b.end === null))) {
      const { resource } = stored;
      // An estimated hold is one that no reading saw. Only those that reran a job are loaded.
      if (stored.isEstimated && stored.rerunAfterMs === null) continue;
      const current = this.table.current.get(resource);
      // If the lock was read before the database was available, its current hold can duplicate this stored one: it has
      // the same holder and an unknown start. The duplicate is dropped uncounted, and the next reading resumes the
      // stored hold. Any other stored hold that is already in memory is skipped.
      if (
        stored.end === null &&
        current !== undefined &&
        (current.hold.record.fingerprint === stored.fingerprint || hasSharerOf(stored, current.hold.record.sharers)) &&
        !current.hold.record.isStartExact
      ) {
        current.hold = { ...current.hold, isObserved: false, isCounted: true };
        this.table.current.delete(resource);
        due.push(resource);
      } else if (this.list(resource).some((hold) => areRecordsOfSameHold(hold, stored))) continue;
      const entry = { hold: restoreState(stored) };
      this.table.close(entry);
      this.ledger.noteStored(entry);
      if (stored.end === "lost" && findLostHold([entry.hold], { now })) due.push(resource);
      if (stored.isCrash) this.series.noteCrash(stored, now);
      if (stored.rerunAfterMs !== null) this.series.noteRerun(stored, findExactTtl(stored), now);
      if (stored.isEstimated) continue;
      this.baselines.intervals.learn(this.families.note(resource), stored);
      this.vacancies.noteEnd(entry, this.#rules?.match(resource) ?? null);
      // The rest learns from ended, exclusive holds. Those that ended within `SETTLE_MS` before `learnedAt` had not
      // been counted by then. The two `true` arguments say that the hold is confirmed, and that it is a stored one.
      if (stored.end === null || stored.purpose === "shared") continue;
      this.baselines.noteStart(resource, recallTtl(stored));
      this.baselines.noteTtlAtEnd(stored);
      if (stored.seenAt > learnedAt - SETTLE_MS) this.baselines.expectations.learn(stored, true);
      this.series.noteEnd(stored, this.list(resource), now, true);
    }
    for (const { resource, releasedAt } of holds) if (releasedAt !== null) this.#noteOutlasted(resource, now);
    return due;
  }

  /** Whether `settle` has left work that is due. */
  get isBehind(): boolean {
    return this.#isBehind || this.#unexplained.size > 0;
  }

  /**
   * Counts the holds that ended `SETTLE_MS` ago, and offers the due holds for storage. Call it at intervals, and again
   * while `isBehind`.
   *
   * @param isLast handles all queued holds in this call, including those that are not due yet
   */
  settle(now: number, isLast = false): void {
    const max = isLast ? Number.POSITIVE_INFINITY : SETTLED_AT_ONCE;
    for (const resource of this.reclaims.listOverdue(isLast ? Number.POSITIVE_INFINITY : now)) {
      this.reclaims.giveUp(resource);
      this.#news.revised.add(resource);
    }
    this.#explain(now, max);
    if (this.#unexplained.size > 0) return;
    // The index of the first entry that stays queued, because it is not due or exceeds `max`; -1 if none stays.
    const waiting = this.#settling.findIndex(({ at }, index) => index === max || (at > now && !isLast));
    this.#isBehind = waiting === max;
    for (const { entry, at } of this.#settling.splice(0, waiting === -1 ? this.#settling.length : waiting)) {
      const { hold } = entry;
      const isQueuedAgain = (this.#settlesAt.get(entry) ?? at) > at;
      if (!isQueuedAgain) this.#settlesAt.delete(entry);
      if (!isLasting(hold)) {
        // This entry was queued while the hold lasted. The hold's end has queued a later one, which settles it.
        if (isQueuedAgain) continue;
        const { end, startedAt, seenAt, renewals } = hold.record;
        const holder = hold.findHolder?.() ?? null;
        // A slow node prolongs an attempt. A client that responds would have reported a hold of that length.
        const isUnreported = renewals === 0 && holder?.client.status === "responsive";
        const isRefused = hold.mayBeRefused && end === "released" && (seenAt - startedAt < REFUSED_MS || isUnreported);
        const isAttempt = isRefused || this.attempts.hasFailed(hold);
        this.#step(entry, { kind: "settled", at: now, holder, isAttempt }, now);
      }
      if (hold.mayBeRefused) entry.hold = { ...entry.hold, mayBeRefused: false };
      this.#offer(entry, now);
      this.#noteOverlapping(hold.record);
    }
  }

  #settleLater(entry: HoldEntry, now: number): void {
    if (this.#settling.length < SETTLING_MAX) this.#settlesAt.set(entry, now + SETTLE_MS);
    pushBounded(this.#settling, { entry, at: now + SETTLE_MS }, SETTLING_MAX, "settling_holds");
  }

  #step(entry: HoldEntry, observation: Observation, now: number): void {
    const { hold, events } = step(entry.hold, observation, this.#disruptions);
    entry.hold = hold;
    for (const event of events) this.#handle(event, entry, now);
    this.#noteOverlapping(hold.record);
  }

  #noteOverlapping({ resource, startedAt }: HoldRecord): void {
    if (this.table.listPast(resource).some((each) => mayOverlap(each.hold, startedAt)))
      this.#news.overlapping.add(resource);
  }

  #handle(event: HoldEvent, entry: HoldEntry, now: number): void {
    const { record, isConfirmed, isCounted, isNotable } = entry.hold;
    const { resource } = record;
    switch (event.kind) {
      case "confirmed":
      case "resumed":
      case "left":
        if (event.kind === "confirmed" && record.kind === "hold" && record.isStartExact && record.purpose !== "shared")
          this.ledger.countStart(this.families.find(resource), record.startedAt);
        if (event.kind === "left") {
          this.baselines.expectations.noteOverdue(resource, false);
          this.vacancies.noteEnd(entry, this.#rules?.match(resource) ?? null);
        }
        this.#settleLater(entry, now);
        break;
      case "lost":
      case "claimed":
        this.eventFates.noteLost(entry);
        this.#news[event.kind].push(record);
        this.#news.revised.add(resource);
        break;
      case "released_late":
        this.series.noteLateRelease(resource, entry.hold.isReleasedAfterLastTtl);
        if (isCounted && isConfirmed) this.#addToSeries(entry, now);
        this.#revise(entry, now);
        this.#noteOutlasted(resource, now);
        break;
      case "start_proven":
        if (this.table.listPast(resource).some(({ hold }) => mayOverlap(hold, record.startedAt)))
          this.#noteOutlasted(resource, now);
        break;
      case "revised":
        this.#revise(entry, now);
        break;
      case "outlasted_connection":
        this.familyRecords.openHabits(record).noteOutlasted(record.firstSeenAt, findAlarmingClose(record) ?? now);
        break;
      case "crash":
        this.series.noteCrash(this.#assignPattern(entry, now), now);
        break;
      case "counted":
        if (!isCountable(record.purpose, record.end === "released" ? record.seenAt - record.startedAt : null)) break;
        this.baselines.noteTtlAtEnd(record);
        if (entry.hold.valueSince === null) this.baselines.expectations.learn(record, isConfirmed);
        if (!isConfirmed) break;
        this.#addToSeries(entry, now);
        this.ledger.count(entry);
        break;
      case "condition_ended":
        this.ledger.endCondition(record, event, isNotable);
        break;
      default:
        event satisfies never;
    }
  }

  /**
   * Applies an observation to the past holds whose holders may still rely on the lock. A holder that has lost its
   * quorum may still renew or release its other keys.
   */
  #stepPast(resource: string, observation: Observation, now: number): void {
    for (const entry of this.table.listPast(resource))
      if (mayOverlap(entry.hold, now)) this.#step(entry, observation, now);
  }

  #close(entry: HoldEntry, observation: Observation, now: number): void {
    this.#step(entry, observation, now);
    this.table.close(entry);
  }

  #begin(
    resource: string,
    seen: Reading,
    before: HoldState | undefined,
    overwrite: HoldRecord["overwrite"],
  ): HoldEntry {
    this.noteStart(resource, seen.ttl);
    return { hold: beginHold(resource, seen, before, overwrite) };
  }

  /** The hold from before an outage or a restart of the console, if the lock still has its token. */
  #findResumable(resource: string, seen: Reading): HoldEntry | undefined {
    const entry = this.table
      .listPast(resource)
      .findLast(({ hold: { record } }) => record.kind === "hold" || record.fingerprint === seen.fingerprint);
    return entry?.hold.isObserved === false && continuesHold(entry.hold, seen, this.#disruptions) ? entry : undefined;
  }

  /** Offers a changed hold for storage. If it has ended, also updates its tier and asks for a new assessment. */
  #revise(entry: HoldEntry, now: number): void {
    const { resource, end } = entry.hold.record;
    this.#offer(entry, now);
    if (end === null) return;
    this.table.updateTier(resource);
    this.#news.revised.add(resource);
  }

  #addToSeries(entry: HoldEntry, now: number): void {
    const record = this.#assignPattern(entry, now);
    if (this.series.noteEnd(record, this.list(record.resource), now))
      this.#step(entry, { kind: "family", fields: { isInExpiringPattern: true } }, now);
  }

  /** The latest hold of a job, if a hold that starts at this time runs that job again. @param second that hold, if it is recorded */
  #findFirstRun(resource: string, startedAt: number, second?: HoldEntry): HoldEntry | undefined {
    const last = this.table.list(resource).findLast((entry) => entry !== second && entry.hold.record.kind === "hold");
    return last?.hold.isConfirmed && isRerun(last.hold.record, startedAt) ? last : undefined;
  }

  #noteRerun(first: HoldEntry, second: HoldEntry, now: number): void {
    const { seenAt } = first.hold.record;
    this.#step(second, { kind: "family", fields: { rerunAfterMs: second.hold.record.startedAt - seenAt } }, now);
    this.series.noteRerun(this.#assignPattern(second, now), findExactTtl(first.hold.record), now);
    this.#assignPattern(first, now);
    for (const entry of [first, second]) this.ledger.offer(entry, true, now);
  }

  /** Tells `series` of the latest overlap, if any, in which a holder worked on after its lock had expired. */
  #noteOutlasted(resource: string, now: number): void {
    const overlaps = listOverlaps(this.listStates(resource)).filter(
      ({ first }) => first.end === "expired" && !first.isExcused,
    );
    const overlap =
      overlaps.findLast(({ activeAt }) => activeAt !== null) ?? overlaps.findLast((each) => each.followsLastTtl);
    if (overlap !== undefined)
      this.series.noteOverlap(overlap.first, this.list(resource), now, overlap.activeAt !== null);
  }

  #assignPattern(entry: HoldEntry, now: number): HoldRecord {
    const pattern = this.families.assign(entry.hold.record.resource, now);
    if (pattern !== entry.hold.record.pattern) this.#step(entry, { kind: "family", fields: { pattern } }, now);
    return toRecord(entry.hold);
  }

  /** Offers a hold of a confirmed lock to the ledger for storage. */
  #offer(entry: HoldEntry, now: number): void {
    const { record, isConfirmed, isNotable } = entry.hold;
    if (!isConfirmed || (record.kind !== "hold" && record.actions.length === 0)) return;
    if (record.pattern === "") this.#assignPattern(entry, now);
    const isRemarkable =
      record.actions.length > 0 ||
      record.end === "lost" ||
      (record.holderLostAt ?? record.releasedAt ?? record.rerunAfterMs) !== null;
    this.ledger.offer(entry, isNotable || isRemarkable, now);
  }
}

/**
 * Whether a hold counts in statistics and baselines. One that only tested whether the lock is free does not, nor does a
 * change among the holders of a shared lock.
 */
function isCountable(purpose: Purpose, heldMs: number | null): boolean {
  return purpose !== "shared" && (heldMs === null || Math.max(0, heldMs) >= (PURPOSES[purpose].age?.probeMs ?? 0));
}

function createNews(): HoldNews {
  return { overlapping: new Set(), revised: new Set(), lost: [], forgotten: [], claimed: [] };
}
