import { countDrops, type InferredHold, type Purpose, pushBounded } from "@/lib/contract";
import { type Clock, quorumOf } from "@/lib/engine/core";
import { confirmKey, hasLockWord, isConfirmedByAgreement, isNameTooLong, looksLikeLock } from "@/lib/masters/layouts";
import type { Failures } from "../../common/failures";
import type { Scheduler } from "../../common/scheduler";
import { findUncountedNodes, type ViewContext } from "../../observe/context";
import { type EventLoopDelay, isGap } from "../../observe/event-loop-delay";
import type { KeyState, NodeKeyState, TimedKeyReading } from "../../observe/mirror/key-state";
import type { Mirror } from "../../observe/mirror/mirror";
import type { Proof } from "../../recognize/confirmations";
import type { FamilyRecord, FamilyRecords } from "../../recognize/family-records";
import { isCoveredByCycles } from "../../recognize/proofs";
import type { Holds } from "../holds";
import type { HoldState } from "../state";
import { SKEW_MS } from "../verdict/attempts";
import { decode, type Span } from "./decode";
import { ExtraReadings } from "./extra-readings";
import { type Estimates, FamilyEstimates } from "./family-estimates";
import { createTimeline, type KeyTimeline, takeMessageRun } from "./key-timeline";
import { QuorumReader } from "./quorum-reader";
import { findMedian, findQuorumSpans, type NodeSpan } from "./quorum-spans";

/** The limit on names that are followed at a time. */
const NAMES_MAX = 30_000;
/** With this many names followed, a new one is added only if it is a known lock or contains a lock word. */
const UNCONFIRMED_NAMES_MAX = 5000;
/** The limit on the undecoded messages of one name on one node. */
const MESSAGES_MAX = 20_000;
/** A name is *quiet* this long after its last message. If its key still exists, it has been read by then. */
const QUIET_MS = 750;
/**
 * Messages wait this long for a reading, and a node's spans wait this long for those of other nodes. A longer hold is
 * not estimated, since readings record it.
 */
const WAIT_MS = 3000;
/** A name with more undecoded messages than this is *busy*: it has changed hands. */
const BUSY_MESSAGES = 2;
/** After an acquire with two writes, so many pairs of messages in its family are verified by a reading. */
const PAIRS_AFTER_TWO_WRITES = 20;
/** How long a family is ignored after one of its keys held data. */
const IGNORE_MS = 60_000;
/** How long the holds of an unconfirmed family wait for a confirmation. */
const PENDING_MS = 10 * 60_000;
/** The error of a recorded time. */
const SLACK_MS = 10;

/** The state of one name whose messages are being followed. */
interface Activity {
  family: FamilyRecord;
  /** What is learned about the family's messages, such as how many make one hold. */
  estimates: Estimates;
  /** A rule or a configured pattern confirms this name. */
  readonly isDeclared: boolean;
  /** Cycles (repeated acquires and deletes) confirm this name, but not every name of its family. */
  isCycled: boolean;
  /** Indexed by the node's position in the mirror. */
  readonly timelines: (KeyTimeline | undefined)[];
  /** The spans on single nodes that have not reached a quorum yet. */
  spans: NodeSpan[];
  /** Its holds take the place of the decoded ones. It stops when readings are no longer allowed. */
  reader: QuorumReader | null;
  lastAt: number;
  /** The node of the last message. */
  lastNode: number;
  decodedAt: number;
  /** The recorded holds that were first seen by this time have already been matched with their messages. */
  matchedUntil: number;
}

interface AssessedKeys extends Proof {
  readonly resource: string;
  readonly states: readonly NodeKeyState[];
}

interface ShortHoldsSetup {
  readonly clock: Clock;
  readonly scheduler: Scheduler;
  readonly delay: EventLoopDelay;
  readonly mirror: Mirror;
  readonly failures: Failures;
  readonly holds: Holds;
  isClient(clientId: string): boolean;
  /** Whether a trace counts the holds of a name that end at this time, so that no estimate is needed. */
  isTraced(resource: string, at: number): boolean;
  /** Reads the records of the engine's new clients, which an idle console would put off. */
  readNewClients(): Promise<void>;
}

/**
 * Counts and times the holds that end before they are read. Times are monotonic milliseconds.
 *
 * A tracking *message* says that a key changed, but not how: two messages 5 ms apart are probably a hold of 5 ms. Each
 * name has a *timeline* of messages on each node, whose `phase` counts the earlier messages of the hold under way.
 * `decode` turns a timeline into *spans*, the inferred holds on that node, and spans on a quorum of nodes make one
 * hold. On several masters, a `QuorumReader` finds the holds of contended locks instead. A hold is dropped if it is already *recorded* from a reading, and deferred while its family is unconfirmed.
 */
export class ShortHolds {
  readonly #records: FamilyRecords;
  readonly #estimates: FamilyEstimates;
  readonly #setup: ShortHoldsSetup;
  readonly #active = new Map<string, Activity>();
  readonly #extra = new ExtraReadings();
  #overflowAt = Number.NEGATIVE_INFINITY;
  /** There are several nodes, and each is an independent master. */
  #hasSeveralMasters = false;

  constructor(setup: ShortHoldsSetup) {
    this.#setup = setup;
    this.#records = setup.holds.familyRecords;
    this.#estimates = new FamilyEstimates(this.#records);
  }

  /** @returns whether the name is probably a lock's */
  noteMessage(resource: string, node: number, now: number): boolean {
    if (this.#isUndecodable(resource, node)) {
      this.#active.delete(resource);
      // The message counts as a lock's, so that a backlog is not mistaken for a high rate of other traffic.
      return true;
    }
    const activity = this.#active.get(resource) ?? this.#begin(resource, now);
    // A burst of locks must not pass for other traffic, which would end the tracking.
    if (activity === undefined) return this.#overflowAt === now;
    const { mirror } = this.#setup;
    const { family, estimates, timelines } = activity;
    timelines[node] ??= createTimeline(mirror.table.find(resource)?.seen[node] ?? null);
    const { times, phase } = timelines[node];
    pushBounded(times, now, MESSAGES_MAX, "short_holds");
    const isLock = family.isConfirmed || activity.isDeclared || activity.isCycled;
    const isNamedLock = isLock || hasLockWord(resource);
    if (this.#hasSeveralMasters) this.#followAttempts(resource, activity, node, now, isNamedLock);
    activity.lastAt = now;
    activity.lastNode = node;
    if (isLock) return true;
    // Acquires and releases usually alternate, so the key probably exists after an odd number of messages. A *probe*
    // then reads it, to find out whether it is a lock.
    const mayBeAcquire = (phase + times.length) % 2 === 1 && (estimates.isShortLived || isNamedLock);
    if (mayBeAcquire && this.#extra.admitProbe(estimates, now))
      void this.#setup.failures.settle("estimates", this.#probe(resource));
    return isNamedLock;
  }

  #followAttempts(resource: string, activity: Activity, node: number, now: number, isLock: boolean): void {
    const { mirror, holds, clock, failures } = this.#setup;
    const { columns } = mirror;
    const [one, other] = [columns[node]?.master.id, columns[activity.lastNode]?.master.id];
    if (one && other && one !== other && now - activity.lastAt <= SKEW_MS)
      holds.attempts.noteJointWrite(resource, one, other, now);
    if (activity.reader === null && isLock && this.#extra.mayReadQuorum(activity.estimates, now)) {
      const read = (index: number): Promise<KeyState | null | undefined> | null =>
        this.#extra.admitQuorumReading(activity.estimates, clock.now())
          ? (columns[index]?.peek(resource).catch((error) => void failures.note("estimates", error)) ?? null)
          : null;
      const onContention = (): void => {
        activity.estimates.contendedAt = clock.now();
      };
      // After the first message, the mirror's keys may be out of date.
      const earlierKeys = activity.lastNode === -1 ? [...(mirror.table.find(resource)?.seen ?? [])] : [];
      activity.reader = new QuorumReader(
        { resource, nodeCount: columns.length, attempts: holds.attempts, earlierKeys, read, onContention },
        now,
      );
    }
    activity.reader?.noteMessage(node, now);
  }

  /**
   * Whether a message must be skipped because it waited during a stall of the console. After a stall long enough to be
   * a gap (`isGap`), all are skipped. After a shorter one, those of a lock that was already held are, because renewals
   * that arrive together look like acquires and releases.
   */
  #isUndecodable(resource: string, node: number): boolean {
    const { delay, mirror, holds } = this.#setup;
    const stall = delay.findUnreadStall(mirror.watches[node]?.changesReadUntil ?? Number.POSITIVE_INFINITY);
    if (stall === undefined || isGap(stall)) return stall !== undefined;
    return (holds.findCurrent(resource)?.firstSeenAt ?? stall.from) < stall.from - QUIET_MS;
  }

  noteReading(resource: string, node: number, reading: TimedKeyReading): void {
    const activity = this.#active.get(resource);
    if (activity === undefined) return;
    const { key, receivedAt } = reading;
    // The key exists after two messages, so they may be an acquire with two writes.
    if (key !== null && isFirstPair(activity.timelines[node]))
      activity.estimates.pairsToVerify = PAIRS_AFTER_TWO_WRITES;
    // A key whose value looks like data takes the `else` branch: its family is ignored for a while, unless confirmed.
    if (key === null || activity.isDeclared || key.valueKind !== "other" || looksLikeLock(resource, key))
      activity.timelines[node]?.readings.push(reading);
    else {
      activity.estimates.ignoredUntil = receivedAt + IGNORE_MS;
      this.#active.delete(resource);
    }
  }

  /** Updates the family's record after a confirmed lock was assessed. */
  noteLock({ resource, confirmedBy, observedBy, states }: AssessedKeys): void {
    if (confirmedBy === null) return;
    const family = this.#records.open(resource, true);
    family.isConfirmed ||= observedBy !== null && observedBy !== "cycles";
    const hold = this.#setup.holds.listStates(resource).at(-1);
    if (states.length > 1 && hold?.record.kind === "hold") family.isOnOneServer = hold.quorum === 1;
  }

  /** Counts the deferred holds of a name or family that the `cycles` proof has just confirmed. */
  noteCycled(resource: string): void {
    const { clock, holds } = this.#setup;
    const activity = this.#active.get(resource);
    if (activity !== undefined) activity.isCycled = true;
    const isConfirmed = (name: string): boolean => isCoveredByCycles(this.#records, name);
    for (const hold of this.#estimates.takeDeferred(resource, isConfirmed)) holds.noteInferred(hold, clock.now());
  }

  /** Counts a hold that only a trace has shown. @param purpose if the trace shows it */
  noteTraced(hold: InferredHold, purpose?: Purpose): void {
    const { mirror, holds, clock } = this.#setup;
    const { resource } = hold;
    const isLock =
      this.#records.find(resource)?.isConfirmed ||
      mirror.patterns.confirms(resource) ||
      isCoveredByCycles(this.#records, resource);
    if (isLock) holds.noteInferred(hold, clock.now(), purpose);
    else this.#estimates.defer(resource, [hold]);
  }

  /** Whether the short holds of a family cannot be counted now. */
  isPartial(pattern: string, now: number): boolean {
    const answering = this.#setup.mirror.watches.filter(({ column }) => !column.isSilent);
    const isOnOneServer = this.#records.find(pattern)?.isOnOneServer;
    if (isOnOneServer && this.#setup.holds.lacksQuorum) return true;
    const needed = isOnOneServer ? Math.max(1, answering.length) : this.#quorum;
    return answering.filter((watch) => watch.isReported(pattern)).length < needed || now - this.#overflowAt < WAIT_MS;
  }

  /** Counts the holds that have ended. Call it at intervals, when all readings are assessed. */
  async settle(readStall: () => ViewContext["stall"], { lacksQuorum, notCounted }: ViewContext): Promise<void> {
    const { scheduler, holds, mirror } = this.#setup;
    holds.lacksQuorum = lacksQuorum === true;
    this.#hasSeveralMasters =
      mirror.columns.length > 1 && !mirror.columns.some(({ master }) => notCounted?.(master.id));
    // Names that arrive during the pauses wait for the next call.
    await scheduler.forEach("changes", [...this.#active.keys()], (name) => this.#settleName(name, readStall(), false));
    this.#countConfirmed();
  }

  /** Counts all holds at once, without waiting for more readings. */
  finish(stall: ViewContext["stall"]): void {
    for (const name of this.#active.keys()) this.#settleName(name, stall, true);
    this.#countConfirmed();
  }

  #countConfirmed(): void {
    const { clock, holds, isClient } = this.#setup;
    const now = clock.now();
    for (const hold of this.#estimates.takeConfirmed(now - PENDING_MS, isClient)) holds.noteInferred(hold, now);
  }

  #settleName(resource: string, stall: ViewContext["stall"], isLast: boolean): void {
    const activity = this.#active.get(resource);
    try {
      if (activity !== undefined) this.#settleLock(resource, activity, this.#setup.clock.now(), stall, isLast);
    } catch (error) {
      // The same messages would fail again in every turn.
      this.#active.delete(resource);
      this.#setup.failures.note("estimates", error);
    }
  }

  /**
   * Turns the waiting messages of one name into counted holds:
   * 1. While messages still arrive, asks for an early reading (`hurry`) where their number is ambiguous.
   * 2. Decodes them once the name is quiet. Before that, it does so every `QUIET_MS` if they are more than a single
   *    unread hold.
   * 3. Drops the holds that a trace or a reading has counted. The rest are counted if the name is a confirmed lock, and
   *    deferred otherwise.
   * 4. Stops following a quiet name once no hold is under way, or `WAIT_MS` after its last message.
   *
   * @param isLast this is the final call, from `finish`, so the name counts as quiet
   */
  #settleLock(resource: string, activity: Activity, now: number, stall: ViewContext["stall"], isLast: boolean): void {
    const { holds, mirror } = this.#setup;
    const { family, estimates, timelines, lastAt } = activity;
    const isQuiet = isLast || now - lastAt >= QUIET_MS;
    const isLock = family.isConfirmed || activity.isDeclared || activity.isCycled;
    // For a busy lock, a reading tells its acquires from its releases.
    if (isLock && !isQuiet && timelines.some(isBusy) && this.#extra.admitEarlyReading(estimates, now))
      for (const watch of mirror.watches) watch.hurry(resource);
    // For a first pair, a reading tells a whole hold (no key) from an acquire with two writes (the key exists).
    if (!isQuiet && estimates.pairsToVerify > 0 && (isLock || hasLockWord(resource)) && timelines.some(isFirstPair)) {
      estimates.pairsToVerify -= 1;
      for (const watch of mirror.watches) watch.hurry(resource);
    }
    if (!isQuiet && (now - activity.decodedAt < QUIET_MS || timelines.every(isSingleUnreadHold))) return;
    // A delayed console receives an acquire and its release together. So a hold shorter than a tenth of the recent
    // delay is counted without a duration.
    const shortestMs = this.#setup.delay.recentMs / 10;
    const spans = this.#decode(resource, activity, now, isQuiet).filter(
      ({ endedAt }) => !this.#setup.isTraced(resource, endedAt),
    );
    const inferred = this.#dropRecorded(resource, activity, spans, stall).map((span) => ({
      resource,
      endedAt: span.endedAt,
      heldMs:
        isDelayedByStall(span, stall) || span.endedAt - span.startedAt < shortestMs
          ? null
          : span.endedAt - span.startedAt,
    }));
    if (isLock) for (const hold of inferred) holds.noteInferred(hold, now);
    else if (inferred.length + activity.spans.length > 0) this.#estimates.defer(resource, inferred);
    if (
      isQuiet &&
      (now - lastAt > WAIT_MS || (timelines.every((timeline) => !timeline?.phase) && !activity.reader?.isOpen))
    )
      this.#active.delete(resource);
    else {
      // The family may have merged into a wider one.
      activity.family = this.#records.open(resource);
      activity.estimates = this.#estimates.of(activity.family);
    }
  }

  get #quorum(): number {
    return quorumOf(this.#setup.mirror.watches.length);
  }

  /**
   * Starts to follow a name. Returns undefined if the name is too long, if it is unconfirmed and its family is ignored,
   * or if a limit on names is reached. `NAMES_MAX` also sets `#overflowAt`, since locks may then go uncounted.
   */
  #begin(resource: string, now: number): Activity | undefined {
    if (isNameTooLong(resource)) return undefined;
    const { mirror } = this.#setup;
    const isDeclared = mirror.patterns.confirms(resource);
    const isCycled = isCoveredByCycles(this.#records, resource) && !mirror.patterns.isMarkedAs("not_locks", resource);
    const family = this.#records.open(resource, isDeclared || isCycled);
    const estimates = this.#estimates.of(family);
    const { size } = this.#active;
    const isLock = isDeclared || isCycled || family.isConfirmed;
    if (!isLock && (now < estimates.ignoredUntil || (size >= UNCONFIRMED_NAMES_MAX && !hasLockWord(resource))))
      return undefined;
    if (size >= NAMES_MAX) {
      countDrops("short_holds");
      this.#overflowAt = now;
      return undefined;
    }
    const activity = {
      family,
      estimates,
      isDeclared,
      isCycled,
      timelines: [],
      spans: [],
      reader: null,
      lastAt: now,
      lastNode: -1,
      decodedAt: now,
      matchedUntil: now - 1,
    };
    this.#active.set(resource, activity);
    return activity;
  }

  /** Reads a key on all nodes at once, and records in its family whether it is a lock. */
  async #probe(resource: string): Promise<void> {
    const columns = this.#setup.mirror.columns.filter(({ isSilent }) => !isSilent);
    const copies = findUncountedNodes(new Map(columns.map(({ master }) => [master.id, master.status()])));
    const found = await Promise.all(columns.map((column) => column.peek(resource)));
    const keys = found.filter((key) => key != null);
    // A replica or a second address of a server shows the same value for any key, so its agreement proves nothing.
    const onMasters = columns.map(({ master }, index) => (copies.has(master.id) ? null : found[index]));
    const isAgreed = (key: KeyState): boolean =>
      onMasters.filter((other) => other?.fingerprint === key.fingerprint).length > 1 &&
      isConfirmedByAgreement(resource, key, key.remainingMs !== null);
    if (keys.some(({ clientTag }) => clientTag)) void this.#setup.readNewClients();
    for (const key of keys) {
      const isLock = confirmKey(resource, key) !== null || isAgreed(key);
      const family = this.#records.open(resource, isLock);
      family.isConfirmed ||= isLock;
      family.isOnOneServer =
        this.#active.get(resource)?.timelines.filter(Boolean).length === 1 &&
        (key.recognition?.locksOn ?? "majority") !== "majority";
      family.clientId = key.clientTag?.clientId ?? null;
    }
  }

  /**
   * Decodes each node's messages into spans, and returns the holds that enough nodes show: a quorum, or one node if the
   * family is locked on one server or only cycles confirm the name. The other spans wait in `activity.spans`. The
   * family's `model` learns from the same messages how many of them make one hold.
   */
  #decode(resource: string, activity: Activity, now: number, isQuiet: boolean): readonly Span[] {
    const { family, estimates, timelines, spans } = activity;
    const { holds, mirror } = this.#setup;
    const { model } = estimates;
    activity.decodedAt = now;
    const isOneHold = spans.length === 0 && timelines.every(isSingleUnreadHold);
    let isCompared = false;
    for (const [node, timeline] of timelines.entries()) {
      const [startedAt, endedAt] = [timeline?.times[0], timeline?.times[1]];
      if (timeline === undefined) continue;
      // A shortcut for the usual case of just an acquire and a release. The model learns, once for all nodes, that the
      // key was free after 2 messages.
      if (isQuiet && isSingleUnreadHold(timeline) && startedAt !== undefined && endedAt !== undefined) {
        if (!isCompared) model.compare(2, false);
        isCompared = true;
        spans.push({ node, startedAt, endedAt });
        timelines[node] = undefined;
        continue;
      }
      const run = takeMessageRun(timeline, isQuiet || now - (startedAt ?? now) > WAIT_MS);
      model.learn(run);
      if (isQuiet) model.learnBurst(run);
      const decoded = decode(run, model, now);
      model.noteDecoded(decoded.spans.length, decoded.exceptions);
      timeline.phase = decoded.phase;
      timeline.startedAt = decoded.startedAt;
      for (const span of decoded.spans) if (span.endedAt - span.startedAt <= WAIT_MS) spans.push({ node, ...span });
    }
    estimates.isShortLived ||= spans.length > 0;
    const mayUseOneServer = family.isOnOneServer || (activity.isCycled && !family.isConfirmed);
    const isAlone = ({ node, endedAt }: NodeSpan): boolean =>
      !holds.mayBeFailedAttempt(resource, mirror.columns[node]?.master.id ?? "", endedAt);
    const alone = mayUseOneServer ? spans.filter(isAlone) : [];
    const others = alone.length === 0 ? spans : spans.filter((span) => !isAlone(span));
    const { holds: decoded, rest } =
      isOneHold && others.length >= this.#quorum
        ? { holds: [findMedian(others)], rest: [] }
        : findQuorumSpans(others, this.#quorum);
    // The attempts would count as holds on one server once nothing blocks them.
    activity.spans = mayUseOneServer ? [] : rest.filter(({ endedAt }) => now - endedAt <= WAIT_MS + QUIET_MS);
    // Spans that reach no quorum beside others that do are a sign of contention.
    if (rest.length > 0 && decoded.length > 0) estimates.contendedAt = now;
    const { reader } = activity;
    if (reader !== null && reader.until < now - WAIT_MS) activity.reader = null;
    const onQuorum = reader?.takeSpans(decoded, now - WAIT_MS - QUIET_MS) ?? decoded;
    return [...onQuorum, ...findQuorumSpans(alone, 1).holds]
      .filter(({ startedAt, endedAt }) => endedAt - startedAt <= WAIT_MS)
      .sort((a, b) => a.endedAt - b.endedAt);
  }

  /**
   * Returns the spans that are new holds. It removes the pauses between recorded holds, and for each confirmed recorded
   * hold the one span that repeats it. That span may also give the recorded hold more exact times (`noteTiming`).
   */
  #dropRecorded(
    resource: string,
    activity: Activity,
    spans: readonly Span[],
    stall: ViewContext["stall"],
  ): readonly Span[] {
    const { holds } = this.#setup;
    const recorded =
      spans.length === 0 ? [] : holds.listStates(resource).filter(({ record }) => record.kind === "hold");
    let rest = spans.filter((span) => !isPause(span, recorded));
    for (const hold of recorded) {
      const { record } = hold;
      // A recorded hold is also counted if its client was identified after its end.
      const isConfirmed = hold.isConfirmed || Boolean(hold.findHolder?.());
      if (!isConfirmed || record.firstSeenAt <= activity.matchedUntil) continue;
      // `heldAt` is a time within the recorded hold. Its span is the first that lasts until then, provided that it
      // began by the time the hold was first seen.
      const heldAt = Math.min(record.firstSeenAt, (record.startedAt + record.seenAt) / 2);
      const index = rest.findIndex(({ endedAt }) => endedAt >= heldAt - 1);
      const span = rest[index];
      if (span === undefined || span.startedAt > record.firstSeenAt + SLACK_MS) continue;
      if (record.seenAt - span.endedAt < QUIET_MS && !isDelayedByStall(span, stall))
        holds.noteTiming(hold, span.startedAt, span.endedAt);
      activity.matchedUntil = record.firstSeenAt;
      rest = rest.toSpliced(index, 1);
    }
    return rest;
  }
}

/**
 * Whether a span is really the pause from the end of one recorded hold to the start of the next. An expiry is reported
 * late, when the key is already known to be gone.
 */
function isPause({ startedAt, endedAt }: Span, recorded: readonly HoldState[]): boolean {
  const index = recorded.findIndex(({ record }) => record.firstSeenAt >= endedAt);
  const [before, next] = [recorded[index - 1]?.record, recorded[index]?.record];
  if (before === undefined || next === undefined || startedAt < before.seenAt - SLACK_MS) return false;
  const slackMs = before.end === "released" ? 1 : WAIT_MS;
  return startedAt - before.seenAt <= slackMs && next.startedAt - endedAt <= SLACK_MS;
}

/** Whether a span overlaps a stall of the console or closely follows it, so that its times are unreliable. */
function isDelayedByStall({ startedAt, endedAt }: Span, stall: ViewContext["stall"]): boolean {
  return stall !== undefined && endedAt >= stall.from && startedAt <= stall.until + 10 * SLACK_MS;
}

/**
 * Whether a name that was free has exactly two messages and no reading. They are an acquire and its release, or `SETNX`
 * and `EXPIRE`.
 */
function isFirstPair(timeline: KeyTimeline | undefined): boolean {
  return (
    timeline?.phase === 0 &&
    timeline.startedAt === Number.NEGATIVE_INFINITY &&
    timeline.times.length === 2 &&
    timeline.readings.length === 0
  );
}

function isBusy(timeline: KeyTimeline | undefined): boolean {
  return timeline !== undefined && timeline.phase + timeline.times.length > BUSY_MESSAGES;
}

/** Whether the messages make at most one hold, and no reading has found the key. */
function isSingleUnreadHold(timeline: KeyTimeline | undefined): boolean {
  return (
    !timeline ||
    (timeline.phase === 0 && timeline.times.length <= 2 && timeline.readings.every(({ key }) => key === null))
  );
}
