// Turns traces and client lists into observations of the holds that readings saw. Times are monotonic milliseconds.

import type { Identification, InferredHold, Purpose, RecordedConnection } from "@/lib/contract";
import { parseToken } from "@/lib/engine/redis";
import { type CallListener, hasEffect, type KeyUse, mayBeToken, VALUE_BYTES_MAX } from "@/lib/masters";
import { hasLockWord, isBeyondNames, looksLikeLock, NO_FORM } from "@/lib/masters/layouts";
import type { Failures } from "../../common/failures";
import { forEachInSlices, sleep } from "../../common/timing";
import type { ThreadsOfLock, TracedChange, TraceView } from "../../observe/context";
import type { KeyFate, KeyQuery } from "../../observe/mirror/continuity";
import { earliestEnd, type NodeKeyState } from "../../observe/mirror/key-state";
import type { Mirror } from "../../observe/mirror/mirror";
import type { Sources } from "../../observe/sources";
import type { EntryCount } from "./entry-count";
import type { ServerTrace } from "../../observe/traces/server-trace";
import { ServerTraces } from "../../observe/traces/server-traces";
import type { TracedHold } from "./traced-hold";
import type { KeyEvent, TracedKey } from "../../observe/traces/traced-key";
import { findTokenProof, mayProveByContention } from "../../recognize/proofs";
import type { LockRules } from "../../recognize/rules";
import { isProbablyUnique } from "../../recognize/value-scope";
import type { Slot } from "../hold-table";
import type { Holds } from "../holds";
import { isLasting } from "../state";
import { describeValue, hasSameExpiry, isCertainAcquire, TIME_ERROR_MS } from "./attribution";
import { type LateRelease, LateReleases } from "./late-releases";
import { Learning } from "./learning";
import { Matches } from "./matches";
import { type OwnedKey, Owners } from "./owners";
import { takeRefusals } from "./refusals";
import { UnreadHolds } from "./unread-holds";

/** Connections and waiters are sampled at this interval. A new connection is looked up sooner. */
const SAMPLE_MS = 900;
const NEW_CONNECTION_MS = 200;
/** The trace and the mirror have both seen a change within this time. */
const SETTLE_MS = 750;
/** An action waits this long for the trace to reach its reading, and checks at the second interval. */
const CATCH_UP_MS_MAX = 500;
const CATCH_UP_STEP_MS = 1;

interface HoldersSetup extends Pick<Sources, "masters" | "clock" | "layouts" | "identifiesHolders" | "waitsForStatus"> {
  readonly rules?: LockRules;
  readonly holds: Holds;
  readonly mirror: Mirror;
  readonly failures: Failures;
  /** The wall clock minus the monotonic one. */
  epochOffsetMs(): number;
  isClient(clientId: string): boolean;
  reassess(resource: string): void;
  /** A trace has confirmed this name or its family. */
  onConfirmed(resource: string, proof: "releases" | "contention"): void;
  /** A trace has shown a hold that no reading has. */
  onUnread(hold: InferredHold, purpose?: Purpose): void;
}

export class Holders implements TraceView {
  readonly #setup: HoldersSetup;
  readonly #traces: ServerTraces;
  readonly #matches: Matches;
  readonly #owners: Owners;
  readonly #unread: UnreadHolds;
  readonly #learning: Learning;
  /** The locks whose holds have a connection, those with refused clients or threads, and those to compare with the trace again. */
  readonly #connected = new Set<string>();
  readonly #refusing = new Set<string>();
  readonly #awaitedByThreads = new Set<string>();
  #unsettled = new Set<string>();
  readonly #lateReleases = new LateReleases();
  #checking: Promise<void> | null = null;
  #recheckedAt = Number.NEGATIVE_INFINITY;
  #sampledAt = Number.NEGATIVE_INFINITY;

  constructor(setup: HoldersSetup) {
    const { holds, mirror, layouts, clock } = setup;
    this.#setup = setup;
    this.#traces = new ServerTraces(setup.masters, setup.clock, (node, index) => ({
      findExpiry(resource, at) {
        const key = mirror.table.find(resource)?.seen[index];
        // The mirror may already have read what this command wrote.
        const seenAt = Math.min(key?.receivedAt ?? at, holds.findCurrent(resource)?.firstSeenAt ?? at);
        return key && seenAt < at - TIME_ERROR_MS ? earliestEnd(key) : null;
      },
      isListed: (resource) => holds.findCurrent(resource) !== undefined,
      isConfirmed: (resource) => holds.findCurrentState(resource)?.isConfirmed === true,
      hasHolds: (resource) => holds.listStates(resource).some(({ isConfirmed }) => isConfirmed),
      mayAcquire: (...asked) => this.#mayAcquire(...asked),
      releasesByTtl: (resource, value) => describeValue(resource, value, layouts).recognition?.releasesByTtl === true,
      onEvent: (resource, key, event) => this.#noteEvent(node, resource, key, event),
    }));
    this.#matches = new Matches(this.#traces, layouts, clock);
    const parts = { ...setup, traces: this.#traces, matches: this.#matches };
    this.#owners = new Owners(parts);
    this.#unread = new UnreadHolds(parts);
    this.#learning = new Learning(setup);
  }

  /** A command runs no continuous trace. */
  get #isContinuous(): boolean {
    return this.#setup.identifiesHolders?.() === true && !this.#setup.waitsForStatus;
  }

  get #isTracing(): boolean {
    return this.#traces.all.some(({ keys }) => keys !== null);
  }

  isTraced(node: string): boolean {
    return this.#traces.all.some((trace) => trace.node === node && trace.keys !== null);
  }

  /** Whether traces count the holds of a name that end at this time. */
  isCounting(resource: string, at: number): boolean {
    return this.#traces.isUnbroken(resource, at);
  }

  /** Counts the traced holds that still wait for a reading. */
  finish(): void {
    this.#unread.settle(Number.POSITIVE_INFINITY);
  }

  /** The state of *Identify holders* on a node; undefined for a command, which cannot know what the console's trace does. */
  describe(node: string): Identification | undefined {
    if (!this.#setup.identifiesHolders?.()) return { state: "off", since: null, reason: null };
    if (!this.#isContinuous) return undefined;
    if (this.#traces.all.length === 0) this.#traces.update();
    return this.#traces.describe(node, this.#setup.epochOffsetMs());
  }

  /** For a timed trace, whose results then stay with the holds. */
  listen(node: string, serverId: string): CallListener | undefined {
    this.#traces.update();
    return this.#traces.find(node, serverId)?.listen(() => this.#settle());
  }

  stop(): void {
    for (const trace of this.#traces.all) trace.close();
  }

  /** A trace lags. @returns whether the trace of a key has shown every command until now */
  async catchUp(node: string, resource: string): Promise<boolean> {
    const { clock, masters } = this.#setup;
    const now = clock.now();
    const keys = this.#traces.findKey(node, resource)?.keys;
    if (keys === undefined) return false;
    // The trace shows a script when the next command marks its end.
    const master = masters.find(({ id }) => id === node);
    await Promise.all([master?.readExpiry?.(resource), master?.readExpiry?.(resource)]);
    while (keys.readUntil < now && clock.now() - now < CATCH_UP_MS_MAX) await sleep(clock, CATCH_UP_STEP_MS);
    return keys.readUntil >= now;
  }

  /** What an unbroken trace shows about a key from some time until its fresh reading; null without such a trace. */
  async readKeyFate({ node, resource, expiresAt }: KeyQuery, since: number): Promise<KeyFate | null> {
    const { keys, key } = this.#traces.findKey(node, resource) ?? {};
    if (keys === undefined || key === undefined) return null;
    const isCurrent = await this.catchUp(node, resource);
    const fate = key.findFate(since, expiresAt);
    const isUnbroken = isCurrent && key.completeFrom <= since && keys.showsScripts && keys.find(resource) === key;
    return fate === "ended" || isUnbroken ? fate : null;
  }

  /** The count of a reentrant lock whose holder keeps locking and unlocking without ever releasing it; null for any other lock. */
  findCyclingCount(node: string, resource: string): EntryCount | null {
    const { end, count } = this.#traces.findKey(node, resource)?.key.latest ?? {};
    return end === null && count?.isCycling ? count : null;
  }

  findCountChange(resource: string): number | undefined {
    if (!this.#isTracing) return undefined;
    return this.#listTraced(resource).find(({ count }) => count?.isCycling)?.count?.changedAt;
  }

  listAwaitedByThreads(): Iterable<string> {
    return this.#awaitedByThreads;
  }

  findThreads(resource: string): ThreadsOfLock | null {
    if (!this.#awaitedByThreads.has(resource)) return null;
    const now = this.#setup.clock.now();
    const waits = this.#traces.all.flatMap(({ keys }) => keys?.find(resource)?.threadWaits?.list(now) ?? []);
    const { thread } = this.#listTraced(resource).find(({ isShared, end }) => !isShared && end === null) ?? {};
    return thread && waits.length > 0 ? { holder: thread, waits } : null;
  }

  /** The current hold of a lock, as the traces of its nodes show it. */
  #listTraced(resource: string): TracedHold[] {
    const slot = this.#setup.holds.table.current.get(resource);
    return slot === undefined ? [] : this.#matches.listTraced(slot);
  }

  /** The locks whose refused clients are being sampled. */
  listRefusing(): Iterable<string> {
    return this.#refusing;
  }

  /** Call it in each turn of the loop. */
  async turn(): Promise<void> {
    const { clock, mirror, failures } = this.#setup;
    if (!this.#isContinuous) this.stop();
    if (!this.#isContinuous && !this.#isTracing && this.#connected.size + this.#refusing.size === 0) return;
    const now = clock.now();
    this.#traces.update();
    // The model of a traced key starts from its reading.
    const isScanned = ({ node }: ServerTrace): boolean =>
      mirror.columns.some(({ master, asOf }) => master.id === node && asOf !== null);
    if (this.#isContinuous)
      for (const trace of this.#traces.all.filter(isScanned)) void failures.settle("clients", trace.watch());
    this.#recheckAfterTrace();
    this.#settle();
    this.#reportLateReleases(now);
    this.#unread.settle(now);
    if (now - this.#sampledAt >= SAMPLE_MS) this.#sample(now);
    if (this.#checking === null)
      await this.checkConnections(this.#owners.hasNewConnection ? NEW_CONNECTION_MS : SAMPLE_MS);
  }

  #sample(now: number): void {
    this.#sampledAt = now;
    for (const { keys, connections } of this.#traces.all) {
      keys?.review(now);
      connections.forgetOld(now);
    }
    for (const resource of this.#refusing) this.#sampleRefusals(resource, now);
    for (const resource of this.#awaitedByThreads)
      if (!this.#traces.all.some(({ keys }) => keys?.find(resource)?.threadWaits?.list(now).length))
        this.#awaitedByThreads.delete(resource);
  }

  /** Lists the clients of each server, unless that was done within `maxAgeMs`, and updates the holds. */
  async checkConnections(maxAgeMs: number = NEW_CONNECTION_MS): Promise<void> {
    await this.#checking;
    if (this.#connected.size === 0) return;
    this.#checking ??= this.#check(maxAgeMs).finally(() => {
      this.#checking = null;
    });
    await this.#checking;
  }

  async #check(maxAgeMs: number): Promise<void> {
    this.#traces.update();
    const listed = await Promise.all(this.#traces.all.map((trace) => trace.listClients(maxAgeMs)));
    if (!listed.includes(true)) return;
    this.#owners.hasNewConnection = false;
    await forEachInSlices(this.#setup.clock, this.#connected, (resource) => {
      if (this.#update(resource, (slot) => this.#owners.follow(slot))) this.#setup.reassess(resource);
    });
  }

  compare(resource: string, states: readonly NodeKeyState[]): TracedChange | "behind" | null {
    const slot = this.#isTracing ? this.#setup.holds.table.current.get(resource) : undefined;
    return slot === undefined ? null : this.#matches.compare(slot, states);
  }

  /** @returns whether its connections have changed */
  attribute(resource: string): boolean {
    const record = this.#setup.holds.findCurrent(resource);
    // A command has only the waiters that the console has stored.
    if (record?.refusals?.waiting && !this.#setup.waitsForStatus) this.#refusing.add(resource);
    if (!this.#isTracing && !record?.connections.length) return false;
    return this.#update(resource, (slot) =>
      slot.hold.keys.flatMap(({ node, key, silent }) => {
        const { hold } = slot;
        const known = hold.record.connections.find((each) => each.node === node);
        const isOwn = silent === null && key !== null && key.fingerprint === hold.record.fingerprint;
        return (isOwn ? this.#attributeKey(slot, node, { hold, key, known }) : known) ?? [];
      }),
    );
  }

  /** The end of a trace can take the connection from a hold that no reading would change. */
  #recheckAfterTrace(): void {
    const tracedUntil = Math.max(...this.#traces.all.map((trace) => trace.tracedUntil));
    if (tracedUntil <= this.#recheckedAt) return;
    this.#recheckedAt = tracedUntil;
    for (const resource of this.#connected) this.#unsettled.add(resource);
  }

  #settle(): void {
    const resources = this.#unsettled;
    this.#unsettled = new Set();
    for (const resource of resources) {
      const { keys = [] } = this.#setup.holds.findCurrentState(resource) ?? {};
      // A new hold with the same value may differ too little from the last for a reading to count as a change.
      const change = this.compare(resource, keys);
      if ((change !== "behind" && change?.fate === "ended") || this.attribute(resource)) this.#setup.reassess(resource);
    }
  }

  /** @returns whether the connections have changed */
  #update(resource: string, find: (slot: Slot) => readonly RecordedConnection[]): boolean {
    const { holds, clock } = this.#setup;
    const slot = holds.table.current.get(resource);
    if (slot === undefined || !isLasting(slot.hold) || slot.hold.record.kind !== "hold") {
      this.#connected.delete(resource);
      return false;
    }
    const { connections: before, client, purpose } = slot.hold.record;
    // The engine's clients report themselves, and a shared lock has no single holder.
    const connections = client !== null || purpose === "shared" ? [] : find(slot);
    if (connections.length > 0) this.#connected.add(resource);
    else this.#connected.delete(resource);
    if (connections.length === before.length && connections.every((each, index) => each === before[index]))
      return false;
    holds.noteTraced(slot, { kind: "connections", connections }, clock.now());
    return true;
  }

  #attributeKey(slot: Slot, node: string, owned: OwnedKey): RecordedConnection | undefined {
    const { clock, holds } = this.#setup;
    const { hold, key, known } = owned;
    const followed = this.#traces.findKey(node, hold.record.resource);
    if (followed === undefined) return this.#owners.keepUntraced(owned);
    const { keys, key: traced } = followed;
    const isUnique = isProbablyUnique(holds.values.find(key));
    const found = this.#matches.findHoldOfKey(slot, followed, key);
    if (found !== undefined) {
      const isAcquired = isCertainAcquire(found, traced, hold, isUnique);
      if (found !== this.#matches.findTraced(slot, node)) this.#match(slot, node, found, isAcquired);
      const connection = this.#owners.name(owned, followed, found, isAcquired);
      if (connection !== null) return connection;
    }
    // The trace or the mirror may only be ahead of the other. The record then keeps who held the lock.
    const isSettled =
      clock.now() - Math.max(traced.writtenAt, key.receivedAt) > SETTLE_MS && keys.readUntil > key.receivedAt;
    const isAgreed = hasSameExpiry(traced, key);
    const isTraceAhead = traced.writtenAt > key.sentAt;
    if (isTraceAhead && traced.expiresAt === null) return known;
    if (!isSettled && (isTraceAhead || !isAgreed)) {
      this.#unsettled.add(hold.record.resource);
      return known;
    }
    if (!isAgreed && !isTraceAhead) traced.reset(earliestEnd(key), clock.now());
    return isUnique || (isAgreed && traced.writtenAt < (known?.usedAt ?? 0))
      ? this.#owners.keepUntraced(owned)
      : undefined;
  }

  #match(slot: Slot, node: string, traced: TracedHold, isAcquired: boolean): void {
    const { holds, clock } = this.#setup;
    const isFirst = this.#matches.findTraced(slot, node) === undefined;
    this.#matches.add(slot, node, traced);
    if (isFirst && isAcquired) holds.noteTraced(slot, { kind: "traced_start", at: traced.seenFrom }, clock.now());
    this.#noteEnd(node, traced);
  }

  #noteEnd(node: string, traced: TracedHold): void {
    const { holds, clock } = this.#setup;
    const { end, shortenedAt } = traced;
    const slot = this.#matches.findRecorded(traced);
    // Where tracking took a later hold for this one, the record lasts as long as that.
    if (end === null || slot === undefined || this.#matches.findTraced(slot, node) !== traced) return;
    holds.noteTraced(slot, { kind: "traced_end", end: { ...end, node, shortenedAt } }, clock.now());
  }

  #mayAcquire(resource: string, use: KeyUse, hasRoom: boolean): boolean {
    const { mirror, layouts, holds } = this.#setup;
    const write = use.effects.find(({ kind }) => kind === "create" || kind === "write" || kind === "join");
    if (write === undefined || isBeyondNames(resource)) return false;
    const { kind, value = "" } = write;
    const looksLikeAcquire = (): boolean => {
      if (kind === "join") return use.script !== null && mayBeToken(value) && hasEffect(use, "expire");
      if ((kind !== "create" && use.script === null) || value.length > VALUE_BYTES_MAX) return false;
      const content = describeValue(resource, value, layouts);
      if (looksLikeLock(resource, content) || findTokenProof(holds.familyRecords, resource, content)) return true;
      const isOnlyIfAbsent = hasEffect(use, "create", "probe", "compare");
      return hasRoom && isOnlyIfAbsent && content.valueForm !== NO_FORM && mayProveByContention(resource, content);
    };
    return (
      (hasLockWord(resource) ||
        mirror.patterns.confirms(resource) ||
        holds.listStates(resource).length > 0 ||
        looksLikeAcquire()) &&
      mirror.patterns.keeps(resource, false)
    );
  }

  #noteEvent(node: string, resource: string, { usedAt, latest }: TracedKey, event: KeyEvent): void {
    const { holds } = this.#setup;
    switch (event.kind) {
      case "acquired":
        if (latest?.acquirer) holds.values.noteAcquire(node, latest.acquirer.address, latest.acquirer.values);
        break;
      case "written":
      case "refused":
        if (holds.findCurrent(resource) !== undefined)
          (event.kind === "written" ? this.#unsettled : this.#refusing).add(resource);
        break;
      case "thread_refused":
        this.#awaitedByThreads.add(resource);
        break;
      case "thread_seen":
        this.#traces
          .findKey(node, resource)
          ?.trace.connections.noteClient(event.thread.clientId, event.address, usedAt);
        break;
      case "released_late":
        this.#lateReleases.add({ ...event, resource, node, at: usedAt });
        break;
      case "ended":
        this.#handleEnd(node, resource, event);
        break;
      default:
        event satisfies never;
    }
  }

  #handleEnd(node: string, resource: string, { hold, end, release }: Extract<KeyEvent, { kind: "ended" }>): void {
    this.#noteEnd(node, hold);
    this.#unread.add({ resource, node, hold, end });
    if (end.kind !== "released") return;
    const recorded = this.#matches.findRecorded(hold)?.hold;
    const at = release === null ? (hold.shortenedAt ?? end.at) : end.at;
    const proof = this.#learning.noteRelease({ resource, node, hold, use: release, at, recorded });
    if (proof !== null) this.#setup.onConfirmed(resource, proof);
  }

  #sampleRefusals(resource: string, now: number): void {
    const { holds, isClient, reassess } = this.#setup;
    const slot = holds.table.current.get(resource);
    const keys = this.#traces.all.flatMap((trace) => trace.keys?.find(resource) ?? []);
    // The engine's clients report their own waits. A timed trace has its own result.
    const isWaiter = (token: string | null): boolean =>
      this.#isContinuous && !isClient(parseToken(token ?? "")?.clientId ?? "");
    const refusals = slot && takeRefusals(slot.hold.record, keys, isWaiter, now);
    if (!refusals?.waiting) this.#refusing.delete(resource);
    if (!slot || !refusals) return;
    holds.noteTraced(slot, refusals, now);
    reassess(resource);
  }

  #reportLateReleases(now: number): void {
    for (const release of this.#lateReleases.takeFirst(now - SETTLE_MS, this.#traces.all)) {
      const slot = this.#matches.findRecorded(release.hold);
      if (slot === undefined || !this.#setup.holds.mayBeReleasedLate(slot)) continue;
      this.#recordSuccessor(release, slot);
      this.#setup.holds.noteTraced(
        slot,
        { kind: "traced_release", at: release.at, isProven: release.token !== null },
        now,
      );
    }
  }

  /** An overlap needs both holds in the record, and the second may have been too short for a reading. */
  #recordSuccessor({ resource, successor }: LateRelease, first: Slot): void {
    const { holds, layouts } = this.#setup;
    const [value] = successor?.acquirer?.values ?? [];
    if (!successor?.end || value === undefined || first.hold.quorum > 1) return;
    const isRecorded = holds.list(resource).some(({ startedAt }) => startedAt > first.hold.record.startedAt);
    const { fingerprint } = describeValue(resource, value, layouts);
    if (!isRecorded) holds.noteUnreadSuccessor(first, fingerprint, successor.seenFrom, successor.end.at);
  }
}
