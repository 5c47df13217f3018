import type { AuditEntry, LockEvent } from "@/lib/contract";
import type { VerdictKind } from "@/lib/engine/core";
import type { LockRules } from "../rules";
import { ClientNames } from "./client-names";
import {
  type Arrival,
  describeArrival,
  GOING_TEXTS,
  type Going,
  isHeld,
  longer,
  NO_EXPIRY_TEXT,
  type Observation,
  renewedText,
  type TimelineEvent,
  verdictText,
} from "./observation";
import { isTakeAway, readTakeAway } from "./operator-actions";
import { RecentMap } from "./recent-map";
import { type RenewalTimes, type Unrenewed, UsualIntervals } from "./renewal-times";
import { MOMENT_MS, ShortOutages } from "./short-outages";
import { type Hold, type HoldTimes, type UsualFor, UsualTimes } from "./usual-times";

/** Resources whose timeline is kept; the least recently changed is removed first. */
const TIMELINES_MAX = 5000;
const EVENTS_MAX = 50;
/** An action is recorded after its effect was read. An event that is older than this has another cause, milliseconds. */
const RECORD_LATE_MS = 5000;

/** What is known of a lock's past. Times here and in timelines are monotonic milliseconds. */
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
}

interface Present extends Arrival {
  firstSeenAt: number;
  fingerprint: string | null;
  verdict: VerdictKind;
  /** Nodes with the token in the last event of the timeline. */
  votes: number;
  renewals: number;
  lastRenewedAt: number | null;
  renewedAtPercent: number | null;
  renewalTimes: RenewalTimes | null;
  fullMs: number | null;
  /** Whether its duration counts for usual durations. False for a revoked lock, and for one that a scan found, since its start is unknown. */
  isHold: boolean;
}

interface Timeline {
  readonly events: TimelineEvent[];
  /** What the last end added to the usual durations. It is removed when the record shows that an operator ended the lock. */
  lastHold: Hold | null;
  /** The token of the lock when too few nodes were reachable to know whether it ended. */
  unknown: Present | null;
}

/** The past of each resource, with limits: first seen, renewals, new holders, ends, and what is usual. */
export class History {
  /** One for each lock that exists. Without a limit, since the past of an existing lock must stay known. */
  readonly #present = new Map<string, Present>();
  readonly #timelines = new RecentMap<Timeline>(TIMELINES_MAX);
  readonly #usual: UsualTimes;
  readonly #intervals = new UsualIntervals();
  readonly #outages = new ShortOutages();
  readonly #clientNames = new ClientNames();

  constructor(holdTimes?: HoldTimes, rules?: LockRules) {
    this.#usual = new UsualTimes(holdTimes, rules);
  }

  factsOf(resource: string): ResourceFacts {
    const present = this.#present.get(resource);
    const {
      firstSeenAt = null,
      renewals = 0,
      lastRenewedAt = null,
      fullMs = null,
      renewalTimes = null,
    } = present ?? {};
    const unrenewed = renewals === 0 ? null : this.#intervals.unrenewed(resource, renewalTimes);
    return { firstSeenAt, renewals, lastRenewedAt, fullMs, unrenewed, ...this.#usual.of(resource) };
  }

  timelineOf(resource: string): readonly TimelineEvent[] {
    return this.#timelines.get(resource)?.events ?? [];
  }

  observe(resource: string, seen: Observation): void {
    const present = this.#present.get(resource) ?? this.#foundAgain(resource, seen);
    if (present === undefined) {
      this.#begin(resource, seen, false);
      return;
    }
    const isOther =
      seen.fingerprint !== null && present.fingerprint !== null && seen.fingerprint !== present.fingerprint;
    // Unreachable nodes cannot explain that a quorum is free.
    const isFreed = seen.verdict === "free" && isHeld(present.verdict);
    const mayBeOutage = seen.isPartlyUnknown && !isFreed;
    if (isOther || !mayBeOutage) this.#settle(resource, present, seen.at);
    if (isOther) {
      // A holder that a scan found may have had the lock for a long time.
      if (!seen.isFound && !seen.isRevoked) this.#endHold(resource, present, seen.at);
      this.#begin(resource, seen, true);
      return;
    }
    // Keys on unreachable nodes keep the lock listed after its end.
    if (isFreed) present.isHold = false;
    if (isHeld(seen.verdict) && !isHeld(present.verdict) && !seen.isRevoked) {
      const first = this.timelineOf(resource).findLast(({ isAcquisition }) => isAcquisition !== undefined);
      if (first?.fingerprint === seen.fingerprint) first.isAcquisition = true;
    }
    // A failed renewal still extends the keys on the minority that it reaches.
    const isRenewed = seen.isRenewed && isHeld(seen.verdict);
    if (isRenewed) {
      if (present.renewals === 0) present.renewedAtPercent = overAt(present, seen.at);
      present.renewals += 1;
      present.lastRenewedAt = seen.at;
      this.#note(resource, seen, "renewed", renewedText(seen));
    }
    present.renewalTimes = this.#intervals.after(resource, present.renewalTimes, {
      at: seen.at,
      expiry: seen.expiry,
      isRenewed,
    });
    if (this.#isStillArriving(resource, present, seen)) {
      present.votes = seen.votes;
      this.#outages.take(resource, seen.at);
    } else if (seen.verdict !== present.verdict) {
      if (mayBeOutage) this.#outages.note(resource, present.verdict, seen);
      else this.#noteVerdict(resource, present.verdict, seen);
    }
    if (seen.remainingMs === null && present.fullMs !== null) this.#note(resource, seen, "verdict", NO_EXPIRY_TEXT);
    present.verdict = seen.verdict;
    present.fingerprint = seen.fingerprint ?? present.fingerprint;
    present.fullMs = longer(present.fullMs, seen.remainingMs);
  }

  end(resource: string, { at, going }: { readonly at: number; readonly going: Going }): void {
    const present = this.#present.get(resource);
    if (present === undefined) return;
    this.#settle(resource, present, at);
    const { fingerprint } = present;
    const { events } = this.#timelineOf(resource);
    const last = events.at(-1);
    // A release reaches one node after another, so a verdict of that moment was never true.
    const isTransient = last?.kind === "verdict" && at - last.at < MOMENT_MS;
    if (isTransient) events.pop();
    const mayContinue = going !== "expired" && going !== "released";
    // Of a lock that was already free, only keys on unreachable nodes end now. They may have another token.
    if (mayContinue || isTransient || present.verdict !== "free")
      this.#note(resource, { at, fingerprint }, mayContinue ? "verdict" : going, GOING_TEXTS[going]);
    if (mayContinue) this.#timelineOf(resource).unknown = present;
    else this.#endHold(resource, present, at);
    this.#present.delete(resource);
    this.#usual.end(resource);
  }

  /** Adds the outages that have lasted until `at` to the timelines, and updates usual durations and client names. */
  settle(at: number): void {
    this.#usual.compare(at);
    this.#clientNames.retry(at);
    for (const resource of this.#outages.lasting(at)) this.#settle(resource, this.#present.get(resource), at);
  }

  /** Adds what an operator did through this console, so that it is not shown as a release by the holder. */
  noteAction(entry: AuditEntry): void {
    const { outcome, at, target } = entry;
    if (!isTakeAway(entry) || outcome === null) return;
    if (outcome === "none" || outcome === "failed" || outcome.startsWith("refused")) return;
    const isForced = entry.action === "lock.force_expired";
    const { fingerprint, text } = readTakeAway(entry);
    const timeline = this.#timelineOf(target);
    const { events } = timeline;
    // The action of another process arrives late, possibly after the next holder, who may use the same value.
    const start = events.findLastIndex(
      (event) => ["seen", "handed_over"].includes(event.kind) && event.fingerprint === fingerprint && event.at < at,
    );
    const ends = events.slice(start + 1).filter(({ kind }) => ["released", "expired", "handed_over"].includes(kind));
    const [end] = ends;
    if (isForced && end?.kind === "released" && end.fingerprint === fingerprint && at - end.at < RECORD_LATE_MS) {
      if (ends.length === 1 && timeline.lastHold !== null) {
        this.#usual.takeBack(target, timeline.lastHold);
        timeline.lastHold = null;
      }
      Object.assign(end, { at: Math.min(at, end.at), kind: "forced", text });
      return;
    }
    const present = this.#present.get(target);
    if (present?.fingerprint === fingerprint) present.isHold = false;
    this.#note(target, { at, fingerprint }, isForced ? "forced" : "revoked", text);
  }

  /** The token from before most nodes became unreachable, if the lock still has it. */
  #foundAgain(resource: string, { fingerprint }: Observation): Present | undefined {
    const timeline = this.#timelines.get(resource);
    const unknown = timeline?.unknown ?? null;
    if (timeline === undefined || unknown === null) return undefined;
    timeline.unknown = null;
    if (unknown.fingerprint !== fingerprint) return undefined;
    // It may have been renewed meanwhile.
    unknown.renewalTimes = null;
    this.#present.set(resource, unknown);
    this.#usual.begin(resource, unknown.firstSeenAt);
    return unknown;
  }

  /** An acquire reaches one node after another: the first event is updated as long as more nodes show the new token. */
  #isStillArriving(resource: string, present: Present, seen: Observation): boolean {
    if (seen.votes <= present.votes || seen.at - present.firstSeenAt >= MOMENT_MS) return false;
    const { events } = this.#timelineOf(resource);
    const last = events.at(-1);
    if (last?.kind !== "seen" && last?.kind !== "handed_over") return false;
    Object.assign(last, describeArrival(present, seen));
    return true;
  }

  /** Adds a verdict that only changed because nodes were unreachable, if that has lasted. Otherwise the verdict before it counts again. */
  #settle(resource: string, present: Present | undefined, at: number): void {
    const outage = this.#outages.take(resource, at);
    if (outage === null) return;
    if (outage.hasLasted) this.#noteVerdict(resource, outage.was, outage.seen);
    else if (present !== undefined) present.verdict = outage.was;
  }

  #noteVerdict(resource: string, was: VerdictKind, seen: Observation): void {
    this.#note(resource, seen, "verdict", verdictText(was, seen));
  }

  #begin(resource: string, seen: Observation, isReplacement: boolean): void {
    const { at, fingerprint, verdict, votes, remainingMs, isFound } = seen;
    this.#usual.begin(resource, at, remainingMs, isFound);
    const isRepeated =
      fingerprint !== null && this.timelineOf(resource).some((event) => event.fingerprint === fingerprint);
    const first: TimelineEvent = { at, fingerprint, ...describeArrival({ isReplacement, isRepeated }, seen) };
    this.#append(resource, first);
    this.#clientNames.add(first, seen.findClientName);
    this.#present.set(resource, {
      isReplacement,
      isRepeated,
      firstSeenAt: at,
      fingerprint,
      verdict,
      votes,
      renewals: 0,
      lastRenewedAt: null,
      renewedAtPercent: null,
      renewalTimes: this.#intervals.after(resource, null, seen),
      fullMs: remainingMs,
      isHold: !isFound && !seen.isRevoked,
    });
  }

  #endHold(resource: string, { firstSeenAt, isHold, ...past }: Present, at: number): void {
    if (!isHold) return;
    const { renewals, renewedAtPercent } = past;
    const hold = { heldMs: Math.max(0, at - firstSeenAt), renewals, renewedAtPercent };
    this.#usual.note(resource, hold);
    this.#timelineOf(resource).lastHold = hold;
  }

  #note(
    resource: string,
    { at, fingerprint }: { readonly at: number; readonly fingerprint: string | null },
    kind: LockEvent["kind"],
    text: string,
  ): void {
    this.#append(resource, { at, kind, text, fingerprint });
  }

  #append(resource: string, event: TimelineEvent): void {
    const { events } = this.#timelineOf(resource);
    events.push(event);
    if (events.length > EVENTS_MAX) events.shift();
  }

  #timelineOf(resource: string): Timeline {
    const timeline = this.#timelines.get(resource) ?? { events: [], lastHold: null, unknown: null };
    this.#timelines.set(resource, timeline);
    return timeline;
  }
}

/** How much of a token's time has passed, per cent; null when it never expires. */
function overAt({ firstSeenAt, fullMs }: Present, at: number): number | null {
  return fullMs === null || fullMs === 0 ? null : Math.round((100 * Math.max(0, at - firstSeenAt)) / fullMs);
}
