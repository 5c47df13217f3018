import {
  type AuditEntry,
  type ClientIdentity,
  closeAsUnknown,
  createHold,
  type Hold,
  type HoldRecord,
  isSameHold,
} from "@/lib/contract";
import type { VerdictKind } from "@/lib/engine/core";
import type { HolderFacts } from "../clients/directory";
import { ABSENT_MS } from "../clients/directory";
import { JUMP_MS, type NodeKeyState } from "../mirror/key-state";
import { RecentMap } from "../recent-map";
import type { LockRules } from "../rules";
import { Baselines, type UsualFor } from "./baseline";
import { type Disappearance, decideEnd } from "./ending";
import { HoldLedger } from "./ledger";
import { isHeld, type Observation } from "./observation";
import { readAction } from "./operator-actions";
import { findOverlapping } from "./overlaps";
import { HoldPatterns } from "./patterns";
import { type RenewalTimes, type Unrenewed, UsualIntervals } from "./renewal-times";
import { Series } from "./series";
import { MOMENT_MS } from "./timeline";
import { recallWatched, WAIT_GAP_MS, type Watched } from "./watched";

/** Ended holds that stay in memory, of names that were always released and of the others. The least recently changed name goes first. */
const RELEASED_MAX = 4000;
const TROUBLED_MAX = 10_000;
const ENDED_PER_NAME_MAX = 12;
/** The latest entries of each list in a hold. */
const ENTRIES_MAX = 10;
/** A hold is counted this long after its end, when an operator's action and the fate of its holder are known. One that lasts is stored then. */
const SETTLE_MS = 2500;
const RESUME_MS = 5000;
const SETTLING_MAX = 200_000;
const SETTLED_AT_ONCE = 10_000;
/** An action is recorded after its effect was read. An end that is further from it has another cause. */
const RECORD_LATE_MS = 5000;
/** A holder that dies within this time of its process's start has crashed, rather than been replaced. */
const CRASH_WITHIN_MS = 5 * 60_000;
/** The clients are checked once a second, so a holder that was found missing later than this after the end outlived its hold. */
const LOSS_NOTICED_MS = 1200;
/** Waiters that are found within this time after a hold was resumed are taken to be those that were recorded. */
const WAITERS_FOUND_MS = 15_000;

/** What an assessment needs of the current hold. Times are monotonic milliseconds. */
export interface ResourceFacts extends UsualFor {
  /** When the present token was seen first. */
  readonly firstSeenAt: number | null;
  readonly renewals: number;
  /** When the present token was last seen renewed on a quorum; null if it never was. */
  readonly lastRenewedAt: number | null;
  /** Largest remaining time seen of the present token, milliseconds. */
  readonly fullMs: number | null;
  /** Null when it is not known how often the lock is renewed. */
  readonly unrenewed: Unrenewed | null;
  /** It was stuck and critical before it was resumed. */
  readonly wasCritical: boolean;
}

/** What the assessment of a reading adds to its hold. */
export interface Assessed {
  readonly now: number;
  readonly isConfirmed: boolean;
  readonly observedBy: HoldRecord["observedBy"];
  readonly label: string | null;
  readonly holder: HolderFacts | null;
  readonly isHolderAbsent: boolean;
  readonly isInOutage: boolean;
  /** Null without an issue. */
  readonly condition: Omit<Hold["conditions"][number], "from" | "until"> | null;
  /** Its condition follows neither from the nodes nor from earlier holds. */
  readonly isNotable: boolean;
}

/** A hold with what only this process needs. */
interface Followed {
  readonly hold: HoldRecord;
  verdict: VerdictKind;
  fullMs: number | null;
  renewalTimes: RenewalTimes | null;
  findHolder: Observation["findHolder"];
  isShortened: boolean;
  isConfirmed: boolean;
  isNotable: boolean;
  isCounted: boolean;
  areWaitersKnown: boolean;
  watched: Watched | null;
}

/** The record of holds in memory: the current one of each listed lock, and the latest that ended. Times are monotonic milliseconds. */
export class Holds {
  readonly series = new Series();
  readonly ledger = new HoldLedger();
  readonly patterns = new HoldPatterns();
  /** One for each listed lock. It has ended already if only keys without a quorum remain. */
  readonly #current = new Map<string, Followed>();
  /** Oldest first. Kept apart, so that a stream of ordinary locks does not push out those that a series or a late report is about. */
  readonly #released = new RecentMap<readonly Followed[]>(RELEASED_MAX, ({ length }) => length);
  readonly #troubled = new RecentMap<readonly Followed[]>(TROUBLED_MAX, ({ length }) => length + 1);
  readonly #baselines: Baselines;
  readonly #intervals = new UsualIntervals();
  /** Stored holds that lasted, and until when they are assumed to. */
  readonly #unresumed = new Map<string, number>();
  #settling: { readonly followed: Followed; readonly at: number }[] = [];

  constructor(rules?: LockRules) {
    this.#baselines = new Baselines(rules);
  }

  factsOf(resource: string): ResourceFacts {
    const { hold, fullMs = null, renewalTimes = null, watched } = this.#current.get(resource) ?? {};
    const { firstSeenAt = null, renewals = 0 } = hold ?? {};
    const lastRenewedAt = hold?.renewedAt.findLast(({ ttlMs }) => ttlMs !== null)?.at ?? null;
    const unrenewed = renewals === 0 ? null : this.#intervals.unrenewed(resource, renewalTimes);
    const wasCritical = watched?.wasCritical === true;
    return { firstSeenAt, renewals, lastRenewedAt, fullMs, unrenewed, wasCritical, ...this.#baselines.of(resource) };
  }

  findCurrent(resource: string): HoldRecord | undefined {
    return this.#current.get(resource)?.hold;
  }

  /** A holder's absence has lasted since it was recorded, if it is the same now. */
  continueAbsence(resource: string, holder: HolderFacts | null, now: number): HolderFacts | null {
    const absence = holder && this.#current.get(resource)?.watched?.absence;
    if (absence?.status !== holder?.client.status || !absence || holder === null) return holder;
    return { ...holder, statusForMs: Math.max(holder.statusForMs, now - absence.since + ABSENT_MS) };
  }

  /** Since when waiters that are found now have waited, as far as the record knows. */
  findWaitingSince(resource: string, now: number): number {
    const watched = this.#current.get(resource)?.watched;
    return watched && now - watched.resumedAt <= WAITERS_FOUND_MS ? (watched.waitingSince ?? now) : now;
  }

  /** What had confirmed the lock, if one of its keys has the token of a hold that may be resumed. */
  findProof(resource: string, states: readonly NodeKeyState[]): HoldRecord["observedBy"] {
    const hold = this.#troubled.get(resource)?.at(-1)?.hold;
    const isThere = hold?.end === "unknown" && states.some(({ key }) => key?.fingerprint === hold.fingerprint);
    return isThere ? hold.observedBy : null;
  }

  /** Oldest first. @param isConfirmed only those of a confirmed lock */
  list(resource: string, isConfirmed = false): HoldRecord[] {
    return this.#listFollowed(resource).flatMap((followed) =>
      isConfirmed && !followed.isConfirmed ? [] : followed.hold,
    );
  }

  /** Adds a reading of a listed lock. */
  observe(resource: string, seen: Observation): void {
    const before = this.#current.get(resource);
    if (before !== undefined && continues(before.hold, seen)) {
      this.#update(before, seen);
      return;
    }
    const isHandedOver = before?.hold.end === null;
    if (before !== undefined) {
      const gone = seen.describeDisappearance();
      // The holder that a scan found may have had the lock for a long time.
      const isKnown = gone.isKnown && (!seen.isFound || gone.mayBeLost) && seen.verdict !== "possibly_held";
      this.#retire(before, { ...gone, isKnown }, seen.isRevoked ? "revoked" : undefined);
    }
    const followed = this.#resume(resource, seen) ?? this.#begin(resource, seen, isHandedOver);
    this.#current.set(resource, followed);
    this.#update(followed, seen);
  }

  /** The lock has left the list. @returns how its hold ended */
  remove(resource: string, gone: Disappearance, isHidden: boolean): HoldRecord["end"] {
    const followed = this.#current.get(resource);
    if (followed === undefined) return null;
    const { hold } = followed;
    // A release reaches one node after another, so a verdict of that moment was never true.
    if (gone.now - (hold.verdicts.at(-1)?.at ?? Number.NEGATIVE_INFINITY) < MOMENT_MS)
      hold.verdicts = hold.verdicts.slice(0, -1);
    hold.isHidden = isHidden;
    this.#retire(followed, isHidden ? { ...gone, isKnown: false } : gone);
    return hold.end;
  }

  /** Call it after `observe`. */
  noteAssessment(resource: string, assessed: Assessed): void {
    const followed = this.#current.get(resource);
    if (followed === undefined) return;
    const { hold } = followed;
    const { now, holder, condition } = assessed;
    if (assessed.isConfirmed && !followed.isConfirmed) this.#settleLater(followed, now);
    // A hold is recorded to its end, also where a restart has lost what confirmed its lock.
    followed.isConfirmed ||= assessed.isConfirmed;
    hold.label = assessed.label ?? hold.label;
    // Every other proof can be read from the keys again.
    if (assessed.observedBy === "behavior") hold.observedBy = assessed.observedBy;
    hold.isExcused ||= assessed.isInOutage && hold.end === null;
    if (holder !== null) this.#noteHolder(followed, holder, assessed.isHolderAbsent && hold.end === null, now);
    const last = hold.conditions.at(-1);
    const open = last?.until === null ? last : null;
    if (encodeCondition(open) === encodeCondition(condition)) return;
    this.#closeCondition(followed, now);
    followed.isNotable ||= assessed.isNotable;
    if (condition !== null) {
      const { evidence, verdict, status, severity } = condition;
      // Written out: V8 gives each result of a spread with added fields its own hidden class, which is larger than the object.
      hold.conditions = append(hold.conditions, { evidence, verdict, status, severity, from: now, until: null });
    }
    if (followed.isNotable) this.#offer(followed, now);
  }

  /** Adds a sample of those who wait for a confirmed lock. @param forMs the time that the sample stands for */
  noteWaiting(
    resource: string,
    waiters: readonly { readonly client: ClientIdentity | null; readonly count: number; readonly waitingMs: number }[],
    now: number,
    forMs: number,
  ): void {
    const count = waiters.reduce((sum, waiter) => sum + waiter.count, 0);
    this.ledger.noteWaiting(this.patterns.assign(resource, now), count * forMs);
    const followed = this.#current.get(resource);
    if (followed === undefined || followed.hold.end !== null) return;
    const { hold } = followed;
    const isFirst = hold.waits.length === 0;
    for (const { client, count, waitingMs } of waiters) {
      const wait = hold.waits.findLast(
        (each) => each.client?.id === client?.id && now - each.until <= Math.max(WAIT_GAP_MS, waitingMs),
      );
      if (wait !== undefined) Object.assign(wait, { until: now, count: Math.max(wait.count, count) });
      else if (hold.waits.length < 2 * ENTRIES_MAX)
        hold.waits = [...hold.waits, { client, count, from: Math.max(hold.startedAt, now - waitingMs), until: now }];
    }
    if (isFirst && hold.isCrash) this.series.noteCrash(hold, now);
  }

  /** Adds what an operator did, so that it is not shown as a release by the holder. @param entry with a monotonic time */
  noteAction(entry: AuditEntry): void {
    const action = readAction(entry);
    if (action === null) return;
    const { fingerprint, ...done } = action;
    // The action of another process arrives late, possibly after the next holder, who may use the same value.
    let followed = this.#listFollowed(entry.target).findLast(
      ({ hold }) => hold.fingerprint === fingerprint && hold.startedAt < done.at,
    );
    if (followed === undefined) {
      followed = follow({ ...closeAsUnknown(createHold(entry.target, fingerprint, done.at)), kind: "unseen" });
      this.#addEnded(followed);
    }
    followed.hold.actions = append(followed.hold.actions, done);
    applyActions(followed.hold);
    this.#offer(followed, done.at);
  }

  /** A holder reports that it released after its validity. @returns its hold and the one that overlapped it, the first time */
  noteLateRelease(resource: string, fingerprint: string, at: number, now: number): [HoldRecord, HoldRecord] | null {
    const followed = this.#listFollowed(resource).findLast(({ hold }) => hold.fingerprint === fingerprint);
    if (followed === undefined) return null;
    const { hold } = followed;
    // The validity ends shortly before the key, so the release may still have deleted it.
    if (hold.releasedAt !== null || hold.end === null || hold.end === "released") return null;
    hold.releasedAt = Math.max(at, hold.endedAt ?? at);
    if (hold.end === "unknown" && hold.expiresAt !== null && hold.expiresAt <= at)
      Object.assign(hold, { end: "expired", endedAt: hold.expiresAt, seenAt: hold.expiresAt });
    const holds = this.list(resource);
    if (followed.isCounted && followed.isConfirmed) this.series.noteEnd(hold, holds, now);
    this.#offer(followed, now);
    const second = findOverlapping(hold, holds);
    return second === undefined ? null : [hold, second];
  }

  /** The nodes are known to have lost a token. */
  noteLost(resource: string, fingerprint: string, now: number): void {
    const followed = this.#listFollowed(resource).findLast(({ hold }) => hold.fingerprint === fingerprint);
    if (followed?.hold.end !== "released") return;
    followed.hold.end = "lost";
    this.#offer(followed, now);
  }

  /** Continues from stored holds. @param holds oldest first @returns the listed locks to assess again */
  restore(holds: readonly HoldRecord[], now: number): string[] {
    const due: string[] = [];
    // Those that last come last, since they must stay in memory until their locks are read.
    for (const stored of holds.toSorted((a, b) => Number(a.end === null) - Number(b.end === null))) {
      const { resource } = stored;
      const current = this.#current.get(resource);
      // Found before the database was available: the next reading resumes the stored hold instead.
      if (stored.end === null && current?.hold.fingerprint === stored.fingerprint && !current.hold.isStartExact) {
        Object.assign(current.hold, closeAsUnknown(current.hold));
        this.#current.delete(resource);
        due.push(resource);
      } else if (this.list(resource).some((hold) => isSameHold(hold, stored))) continue;
      const followed = { ...follow(closeAsUnknown(stored)), isConfirmed: true, isCounted: stored.end !== null };
      const { hold } = followed;
      this.#addEnded(followed);
      this.ledger.noteStored(hold);
      if (hold.isCrash) this.series.noteCrash(hold, now);
      this.#intervals.learn(hold);
      if (stored.end === null) {
        // A baseline of short holds does not count while many long ones last, so these must be known from the first assessment on.
        this.#baselines.begin(resource, hold.firstSeenAt);
        this.#unresumed.set(resource, now + RESUME_MS);
        continue;
      }
      this.#baselines.noteTtl(resource, hold.ttlMs, !hold.isStartExact);
      this.#baselines.learn(hold);
      this.series.noteEnd(hold, this.list(resource), now, true);
    }
    this.#baselines.compare(now);
    return due;
  }

  /** Counts the holds that have ended a while ago. Call it at intervals. @param isLast also the others */
  settle(now: number, isLast = false): void {
    const waiting = this.#settling.findIndex(({ at }, index) => index === SETTLED_AT_ONCE || (at > now && !isLast));
    for (const { followed } of this.#settling.splice(0, waiting === -1 ? this.#settling.length : waiting)) {
      const { hold } = followed;
      if (hold.endedAt === null) this.#offer(followed, now);
      else if (isLast || now - hold.endedAt >= SETTLE_MS) this.#count(followed, now);
    }
    for (const [resource, until] of this.#unresumed) {
      if (until > now) break;
      this.#unresumed.delete(resource);
      if (this.findCurrent(resource)?.end !== null) this.#baselines.end(resource);
    }
    this.#baselines.compare(now);
  }

  #count(followed: Followed, now: number): void {
    const { hold } = followed;
    const holder = followed.findHolder?.() ?? null;
    followed.findHolder = null;
    followed.isConfirmed ||= holder !== null && !hold.isHidden;
    const wasLost = (holder?.loss?.at ?? now) <= (hold.endedAt ?? now) + LOSS_NOTICED_MS;
    if (holder !== null) this.#noteHolder(followed, holder, wasLost && hold.releasedAt === null, now);
    // Another process was given the token, and has released it.
    if (hold.end === "released") this.#setLoss(hold, null, now);
    if (followed.isCounted || hold.kind !== "hold") {
      this.#offer(followed, now);
      return;
    }
    followed.isCounted = true;
    this.#baselines.learn(hold);
    if (!followed.isConfirmed) return;
    hold.pattern = this.patterns.assign(hold.resource, now);
    this.series.noteEnd(hold, this.list(hold.resource), now);
    this.#offer(followed, now);
    this.ledger.count(hold, followed.areWaitersKnown);
  }

  #offer({ hold, isConfirmed, isNotable }: Followed, now: number): void {
    if (!isConfirmed || (hold.kind !== "hold" && hold.actions.length === 0)) return;
    hold.pattern ||= this.patterns.assign(hold.resource, now);
    const isRemarkable =
      hold.actions.length > 0 || hold.end === "lost" || (hold.holderLostAt ?? hold.releasedAt) !== null;
    this.ledger.offer(hold, isNotable || isRemarkable, now);
  }

  #noteHolder(followed: Followed, holder: HolderFacts, isAbsent: boolean, now: number): void {
    const { hold } = followed;
    const { id, name, host, pid, status } = holder.client;
    if (hold.client?.id !== id) hold.client = { id, name, host, pid };
    hold.isExcused ||= holder.holding.intent === "expire";
    followed.areWaitersKnown ||= status === "responsive";
    if (status === "responsive" && followed.watched?.absence) followed.watched = { ...followed.watched, absence: null };
    if (!hold.isStartExact && holder.heldMs !== null) hold.startedAt = Math.min(hold.startedAt, now - holder.heldMs);
    if (isAbsent && holder.loss !== null && !hold.isExcused) this.#setLoss(hold, holder.loss, now);
    else if (status === "responsive") this.#setLoss(hold, null, now);
  }

  #setLoss(hold: HoldRecord, loss: HolderFacts["loss"], now: number): void {
    if ((hold.holderLostAt === null) === (loss === null)) return;
    const wasCrash = hold.isCrash;
    hold.holderLostAt = loss?.at ?? null;
    hold.isCrash = loss !== null && loss.processAgeMs <= CRASH_WITHIN_MS;
    hold.pattern ||= this.patterns.assign(hold.resource, now);
    if (hold.isCrash || wasCrash) this.series.noteCrash(hold, now);
  }

  #begin(resource: string, seen: Observation, isHandedOver: boolean): Followed {
    const { at, writtenAt, remainingMs, isFound } = seen;
    const hold = createHold(resource, seen.fingerprint, Math.round(writtenAt));
    hold.kind = seen.isRevoked ? "marker" : "keys";
    hold.firstSeenAt = at;
    hold.isStartExact = !isFound;
    hold.isHandedOver = isHandedOver;
    hold.nodeCount = seen.nodeCount;
    hold.firstVerdict = seen.verdict;
    hold.firstVotes = seen.votes;
    hold.expiresAt = seen.expiresAt;
    // The last report may be that of the end of the hold before, which makes the TTL look longer than that one's.
    if (remainingMs !== null) {
      const [ttlMs, usualMs] = [
        roundTtl(remainingMs + at - writtenAt),
        this.#listEnded(resource).at(-1)?.hold.ttlMs ?? 0,
      ];
      hold.ttlMs = usualMs >= remainingMs ? Math.min(usualMs, ttlMs) : ttlMs;
    }
    if (hold.ttlMs !== null && hold.expiresAt !== null && !isFound)
      hold.startedAt = Math.min(Math.round(at), Math.max(hold.startedAt, hold.expiresAt - hold.ttlMs));
    this.#baselines.begin(resource, at);
    this.#baselines.noteTtl(resource, remainingMs, isFound);
    const followed = follow(hold);
    followed.fullMs = remainingMs;
    followed.findHolder = seen.findHolder;
    return followed;
  }

  /** The hold from before an outage or a restart of the console, if the lock still has its token. */
  #resume(resource: string, seen: Observation): Followed | undefined {
    const ended = this.#troubled.get(resource);
    const followed = ended?.findLast(({ hold }) => hold.kind === "hold" || hold.fingerprint === seen.fingerprint);
    if (ended === undefined || followed === undefined) return undefined;
    const { hold } = followed;
    const movedMs = seen.expiresAt === hold.expiresAt ? 0 : (seen.expiresAt ?? 0) - (hold.expiresAt ?? 0);
    const isSameKey = seen.isUnique || (seen.isFound && Math.abs(movedMs) < MOMENT_MS);
    if (hold.end !== "unknown" || hold.kind === "unseen" || hold.fingerprint !== seen.fingerprint || !isSameKey)
      return undefined;
    this.#troubled.set(
      resource,
      ended.filter((each) => each !== followed),
    );
    if (movedMs >= MOMENT_MS) hold.renewals += 1;
    // An expiry that has not moved proves that there was no renewal meanwhile.
    const isUnmoved = Math.abs(movedMs) < MOMENT_MS;
    followed.renewalTimes = isUnmoved ? this.#intervals.resume(hold, seen.expiry) : null;
    followed.watched = recallWatched(hold, seen.at);
    followed.findHolder = seen.findHolder;
    Object.assign(hold, { end: null, endedAt: null, isHidden: false });
    this.#settleLater(followed, seen.at);
    this.#baselines.begin(resource, hold.firstSeenAt);
    return followed;
  }

  #update(followed: Followed, seen: Observation): void {
    const { hold } = followed;
    const { at, verdict, votes, remainingMs } = seen;
    const hasQuorum = isHeld(verdict);
    // Unreachable nodes cannot explain that a quorum is free.
    const isGone = verdict === "free" || (!hasQuorum && verdict !== "possibly_held" && !seen.hasSameKeys);
    if (isGone && hold.kind === "hold") this.#end(followed, seen.describeDisappearance());
    if (hasQuorum && hold.kind === "keys") hold.kind = "hold";
    if (hasQuorum && hold.end !== null) Object.assign(hold, { end: null, endedAt: null });
    // A failed renewal still extends the keys on the minority that it reaches.
    const isRenewed = seen.isRenewed && hasQuorum;
    if (isRenewed && hold.renewals === 0 && followed.fullMs)
      hold.renewedAtPercent = Math.round((100 * Math.max(0, at - hold.firstSeenAt)) / followed.fullMs);
    if (isRenewed) hold.renewals += 1;
    const ttlMs = remainingMs === null ? null : roundTtl(remainingMs + at - seen.writtenAt);
    if (isRenewed || (remainingMs === null && followed.fullMs !== null)) {
      hold.renewedAt = append(hold.renewedAt, { at, ttlMs });
      hold.ttlMs = ttlMs;
    }
    if (hasQuorum || hold.kind !== "hold") {
      const isEarlier =
        (seen.expiresAt ?? Number.POSITIVE_INFINITY) < (hold.expiresAt ?? Number.NEGATIVE_INFINITY) - 2 * JUMP_MS;
      followed.isShortened =
        !isRenewed && (followed.isShortened || (isEarlier && seen.hasSameKeys && verdict === followed.verdict));
      hold.expiresAt = seen.expiresAt;
      hold.ttlMs ??= ttlMs;
    }
    if (hold.end === null && (hasQuorum || isHeld(followed.verdict) || hold.kind !== "hold")) hold.seenAt = at;
    followed.renewalTimes = this.#intervals.after(hold.resource, followed.renewalTimes, {
      at,
      expiry: seen.expiry,
      isRenewed,
    });
    // An acquire reaches one node after another.
    if (votes > hold.firstVotes && at - hold.firstSeenAt < MOMENT_MS && hold.renewals === 0)
      Object.assign(hold, { firstVerdict: verdict, firstVotes: votes, verdicts: [] });
    else if (verdict !== followed.verdict) {
      const isOutage = !isGone && (seen.hasSilentNodes || seen.hasSameKeys);
      hold.verdicts = append(hold.verdicts, { at, verdict, votes, isOutage });
    }
    hold.fingerprint = seen.fingerprint ?? hold.fingerprint;
    followed.verdict = verdict;
    followed.fullMs = followed.fullMs === null || remainingMs === null ? null : Math.max(followed.fullMs, remainingMs);
  }

  #end(followed: Followed, gone: Disappearance, cause?: "revoked"): void {
    const { hold } = followed;
    if (hold.end !== null) return;
    const { end, at } = decideEnd(hold, cause ? { ...gone, isKnown: true } : gone, followed.isShortened);
    hold.end = cause ?? end;
    hold.endedAt = Math.round(Math.max(hold.startedAt, Math.min(at, gone.now)));
    hold.seenAt = hold.endedAt;
    applyActions(hold);
    this.#baselines.end(hold.resource);
    this.#settleLater(followed, gone.now);
  }

  #retire(followed: Followed, gone: Disappearance, cause?: "revoked"): void {
    const { hold } = followed;
    const endsNow = hold.end === null && gone.isKnown;
    this.#end(followed, gone, cause);
    this.#closeCondition(followed, endsNow ? hold.seenAt : gone.now);
    this.#current.delete(hold.resource);
    followed.renewalTimes = null;
    this.#addEnded(followed);
  }

  #closeCondition({ hold, isNotable }: Followed, at: number): void {
    const last = hold.conditions.at(-1);
    if (last?.until !== null) return;
    last.until = Math.max(last.from, at);
    this.ledger.closeCondition(hold, last, isNotable);
  }

  #settleLater(followed: Followed, now: number): void {
    if (this.#settling.length < SETTLING_MAX) this.#settling.push({ followed, at: now + SETTLE_MS });
  }

  #addEnded(followed: Followed): void {
    const { resource, end } = followed.hold;
    const ended = [...this.#listEnded(resource), followed].sort((a, b) => a.hold.startedAt - b.hold.startedAt);
    const isTroubled = end !== "released" || this.#troubled.get(resource) !== undefined;
    if (isTroubled) this.#released.delete(resource);
    (isTroubled ? this.#troubled : this.#released).set(resource, ended.slice(-ENDED_PER_NAME_MAX));
  }

  #listEnded(resource: string): readonly Followed[] {
    return this.#troubled.get(resource) ?? this.#released.get(resource) ?? [];
  }

  #listFollowed(resource: string): readonly Followed[] {
    const [ended, current] = [this.#listEnded(resource), this.#current.get(resource)];
    return current === undefined ? ended : [...ended, current];
  }
}

function follow(hold: HoldRecord): Followed {
  return {
    hold,
    verdict: hold.verdicts.at(-1)?.verdict ?? hold.firstVerdict,
    fullMs: hold.ttlMs,
    renewalTimes: null,
    findHolder: null,
    isShortened: false,
    isConfirmed: false,
    isNotable: false,
    isCounted: false,
    areWaitersKnown: false,
    watched: null,
  };
}

/** Whether a reading shows the same hold. A value that repeats was taken again if it had ended, or expired before it was written. */
function continues({ fingerprint, end, expiresAt }: HoldRecord, seen: Observation): boolean {
  if (seen.fingerprint !== null && fingerprint !== null && seen.fingerprint !== fingerprint) return false;
  if (seen.isUnique || !isHeld(seen.verdict)) return true;
  if (!seen.isRenewed || expiresAt === null) return end === null;
  const gone = seen.describeDisappearance();
  return end === null && !((gone.reportedAt ?? expiresAt) > expiresAt && gone.watchedUntil(expiresAt) >= expiresAt);
}

function applyActions(hold: HoldRecord): void {
  const isCause = ({ action, at }: Hold["actions"][number]): boolean =>
    action === "force_expire" && Math.abs(at - (hold.endedAt ?? at)) < RECORD_LATE_MS;
  if ((hold.end === "released" || hold.end === "lost") && hold.actions.some(isCause)) hold.end = "force_expired";
}

function encodeCondition(condition: Assessed["condition"]): string {
  return condition === null
    ? ""
    : `${condition.status} ${condition.severity} ${condition.verdict} ${condition.evidence}`;
}

function append<Entry>(entries: readonly Entry[], entry: Entry): Entry[] {
  return [...entries.slice(1 - ENTRIES_MAX), entry];
}

/** A TTL is read a moment after it was set, and applications choose round numbers. */
function roundTtl(ms: number): number {
  for (const step of [1000, 500, 100]) {
    const near = Math.round(ms / step) * step;
    if (near > 0 && Math.abs(near - ms) <= Math.min(500, Math.max(50, ms / 20))) return near;
  }
  return Math.round(ms);
}
