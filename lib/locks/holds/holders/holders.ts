// Turns traces and client lists into observations of the holds that readings saw. Times are monotonic milliseconds.

import { type Identification, PURPOSES, type RecordedConnection } from "@/lib/contract";
import { parseToken } from "@/lib/engine/redis";
import { type CallListener, hasEffect, type KeyUse, mayBeToken, VALUE_BYTES_MAX } from "@/lib/masters";
import { hasLockWord, isBeyondNames, looksLikeLock } from "@/lib/masters/layouts";
import type { Failures } from "../../common/failures";
import { forEachInSlices, sleep } from "../../common/timing";
import type { KeyFate, KeyQuery } from "../../observe/mirror/continuity";
import { earliestEnd, type KeyState } from "../../observe/mirror/key-state";
import type { Mirror } from "../../observe/mirror/mirror";
import type { Sources } from "../../observe/sources";
import { findClient, followConnection } from "../../observe/traces/connection-status";
import type { ServerTrace } from "../../observe/traces/server-trace";
import { ServerTraces } from "../../observe/traces/server-traces";
import type { KeyEvent, TracedKey } from "../../observe/traces/traced-key";
import type { LockRules } from "../../recognize/rules";
import { isProbablyUnique, type LockValue } from "../../recognize/value-scope";
import { isOutlasted } from "../apply-traces";
import type { Holds } from "../holds";
import { isProbablySameHold } from "../same-hold";
import { type HoldState, isLasting } from "../state";
import { describeValue, findWriter, hasSameExpiry, TIME_ERROR_MS } from "./attribution";
import { LateReleases } from "./late-releases";
import { learnFromRelease } from "./learning";
import { takeRefusals } from "./refusals";

/** Connections and waiters are sampled at this interval. A new connection is looked up sooner. */
const SAMPLE_MS = 900;
const NEW_CONNECTION_MS = 200;
/** The trace and the mirror have both seen a change within this time. */
const SETTLE_MS = 750;
/** An action waits this long for the trace to reach its reading, and checks at the second interval. */
const CATCH_UP_MS_MAX = 500;
const CATCH_UP_STEP_MS = 5;

interface HoldersSetup extends Pick<Sources, "masters" | "clock" | "layouts" | "identifiesHolders" | "waitsForStatus"> {
  readonly rules?: LockRules;
  readonly holds: Holds;
  readonly mirror: Mirror;
  readonly failures: Failures;
  /** The wall clock minus the monotonic one. */
  epochOffsetMs(): number;
  isClient(clientId: string): boolean;
  reassess(resource: string): void;
  /** A trace has confirmed the family of this name. */
  onConfirmed(resource: string): void;
}

export class Holders {
  readonly #setup: HoldersSetup;
  readonly #traces: ServerTraces;
  /** The locks whose holds have a connection, those with refused clients, and those to compare with the trace again. */
  readonly #connected = new Set<string>();
  readonly #refusing = new Set<string>();
  #unsettled = new Set<string>();
  readonly #lateReleases = new LateReleases();
  #checking: Promise<void> | null = null;
  #hasNewConnection = false;
  #recheckedAt = Number.NEGATIVE_INFINITY;
  #sampledAt = Number.NEGATIVE_INFINITY;

  constructor(setup: HoldersSetup) {
    const { holds, mirror } = setup;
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
      mayAcquire: (resource, use) => this.#mayAcquire(resource, use),
      onEvent: (...event) => this.#noteEvent(node, ...event),
    }));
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

  /** What an unbroken trace shows about a key from some time until its fresh reading; null without such a trace. */
  async readKeyFate({ node, resource, expiresAt }: KeyQuery, since: number): Promise<KeyFate | null> {
    const { clock, masters } = this.#setup;
    const readAt = clock.now();
    const { trace, traced } = this.#findTraced(node, resource) ?? {};
    const keys = trace?.keys;
    if (keys == null || traced === undefined) return null;
    // A trace lags. Once it shows this command, it has shown all commands before the reading.
    await masters.find(({ id }) => id === node)?.readExpiry?.(resource);
    while (keys.readUntil < readAt && clock.now() - readAt < CATCH_UP_MS_MAX) await sleep(clock, CATCH_UP_STEP_MS);
    const fate = traced.findFate(since, expiresAt);
    const isUnbroken =
      keys.readUntil >= readAt && keys.completeFrom <= since && keys.showsScripts && keys.find(resource) === traced;
    return fate === "ended" || isUnbroken ? fate : null;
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
    if (now - this.#sampledAt >= SAMPLE_MS) {
      this.#sampledAt = now;
      for (const { keys } of this.#traces.all) keys?.forgetUnused(now);
      for (const resource of this.#refusing) this.#sampleRefusals(resource, now);
    }
    if (this.#checking === null) await this.checkConnections(this.#hasNewConnection ? NEW_CONNECTION_MS : SAMPLE_MS);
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
    this.#hasNewConnection = false;
    await forEachInSlices(this.#setup.clock, this.#connected, (resource) => {
      if (this.#update(resource, (hold) => this.#follow(hold))) this.#setup.reassess(resource);
    });
  }

  /** Call it after each reading of a listed lock, before its assessment. @returns whether its connections have changed */
  attribute(resource: string): boolean {
    const record = this.#setup.holds.findCurrent(resource);
    // A command has only the waiters that the console has stored.
    if (record?.refusals?.waiting && !this.#setup.waitsForStatus) this.#refusing.add(resource);
    if (!this.#isTracing && !record?.connections.length) return false;
    return this.#update(resource, (hold) =>
      hold.keys.flatMap(({ node, key, silent }) => {
        const known = hold.record.connections.find((each) => each.node === node);
        const isOwn = silent === null && key !== null && key.fingerprint === hold.record.fingerprint;
        return (isOwn ? this.#attributeKey(hold, node, key, known) : known) ?? [];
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
    for (const resource of resources) if (this.attribute(resource)) this.#setup.reassess(resource);
  }

  /** @returns whether the connections have changed */
  #update(resource: string, find: (hold: HoldState) => readonly RecordedConnection[]): boolean {
    const { holds, clock } = this.#setup;
    const hold = holds.findCurrentState(resource);
    if (hold === undefined || !isLasting(hold) || hold.record.kind !== "hold") {
      this.#connected.delete(resource);
      return false;
    }
    const { connections: before, client, purpose } = hold.record;
    // The engine's clients report themselves, and a shared lock has no single holder.
    const connections = client !== null || purpose === "shared" ? [] : find(hold);
    if (connections.length > 0) this.#connected.add(resource);
    else this.#connected.delete(resource);
    if (connections.length === before.length && connections.every((each, index) => each === before[index]))
      return false;
    holds.noteTraced(resource, { kind: "connections", connections }, clock.now());
    return true;
  }

  /** Where a key has moved to another shard, the one that saw it last. */
  #findTraced(node: string, resource: string): { readonly trace: ServerTrace; readonly traced: TracedKey } | undefined {
    const found = this.#traces.all.flatMap((trace) => {
      const traced = trace.node === node ? trace.keys?.find(resource) : undefined;
      return traced === undefined ? [] : { trace, traced };
    });
    return found.sort((a, b) => b.traced.usedAt - a.traced.usedAt)[0];
  }

  #attributeKey(
    hold: HoldState,
    node: string,
    key: KeyState,
    known: RecordedConnection | undefined,
  ): RecordedConnection | undefined {
    const { clock, holds, layouts } = this.#setup;
    const { record } = hold;
    const { trace, traced } = this.#findTraced(node, record.resource) ?? {};
    if (trace?.keys == null || traced === undefined) return known && this.#keepUntraced(hold, key, known);
    const writer = findWriter({
      traced,
      key,
      hold,
      layouts,
      isUnique: this.#isUnique(key),
    });
    if (writer === null) {
      // The trace or the mirror may only be ahead of the other. The record then keeps who held the lock.
      const isSettled =
        clock.now() - Math.max(traced.writtenAt, key.receivedAt) > SETTLE_MS && trace.keys.readUntil > key.receivedAt;
      const isAgreed = hasSameExpiry(traced, key);
      const isTraceAhead = traced.writtenAt > key.sentAt;
      if (isTraceAhead && traced.expiresAt === null) return known;
      if (!isSettled && (isTraceAhead || !isAgreed)) {
        this.#unsettled.add(record.resource);
        return known;
      }
      if (!isAgreed && !isTraceAhead) traced.reset(earliestEnd(key));
      return this.#isUnique(key) || (isAgreed && traced.writtenAt < (known?.usedAt ?? 0))
        ? known && this.#keepUntraced(hold, key, known)
        : undefined;
    }
    const { address, at, kind } = writer;
    // A port that is used after its close belongs to a new connection.
    const isKnown = known?.address === address && known.server === trace.server.id && at <= (known.closedAt ?? at);
    if (isKnown || (kind === "ttl_change" && known !== undefined)) return known;
    if (kind !== "acquire" && isOutlasted(record)) holds.familyRecords.openHabits(record).noteOutlasted(at);
    // Clients on a Unix socket share one address.
    if (!/:[1-9]\d*$/.test(address) || address.startsWith("unix:")) return undefined;
    this.#hasNewConnection = true;
    return {
      node,
      server: trace.server.id,
      address,
      id: null,
      name: null,
      library: null,
      usedAt: at,
      status: "unknown",
      closedAt: null,
    };
  }

  #isUnique(value: LockValue): boolean {
    return isProbablyUnique(this.#setup.holds.values.find(value));
  }

  /** A hold keeps its connection through a time without a trace only if it is probably still the same hold. */
  #keepUntraced(hold: HoldState, key: KeyState, known: RecordedConnection): RecordedConnection | undefined {
    const fate = this.#findFateSinceUse(hold, key, known);
    return isProbablySameHold(fate, this.#setup.holds.values.find(key)) ? known : undefined;
  }

  /** What is known to have become of a key since its connection last used it. */
  #findFateSinceUse({ record, watched }: HoldState, key: KeyState, known: RecordedConnection): KeyFate {
    // A command continues from a running console, whose trace has stored every change of holder but that of the last seconds.
    const isDistinct =
      key.type !== "string" || key.valueKind === "token" || (key.remainingMs !== null && record.renewals === 0);
    if (this.#setup.waitsForStatus && watched !== null && isDistinct) return "kept";
    const { keys, tracedUntil = Number.NEGATIVE_INFINITY } = this.#traces.find(known.node, known.server) ?? {};
    if (keys && keys.completeFrom <= known.usedAt) return "kept";
    const changedAt = Math.max(known.usedAt, record.renewedAt.at(-1)?.at ?? known.usedAt);
    return key.remainingMs !== null && changedAt <= tracedUntil ? "unchanged" : "gap";
  }

  #follow(hold: HoldState): readonly RecordedConnection[] {
    const { clock, holds } = this.#setup;
    const { record, isConfirmed, departures } = hold;
    const learned = holds.familyRecords.findHabits(record);
    const isLeft =
      PURPOSES[record.purpose].ignores.includes("connection_closed") ||
      departures.some(({ shortenedTo }) => shortenedTo !== null);
    const habits = {
      keepsConnections: isLeft ? "no" : (learned?.keepsConnections(clock.now()) ?? "unknown"),
      survivedIdleMs: learned?.survivedIdleMs ?? 0,
    } as const;
    return record.connections.map((connection): RecordedConnection => {
      if (connection.closedAt !== null) return connection;
      const snapshot = this.#traces.find(connection.node, connection.server)?.snapshot;
      if (this.#traces.hasRestarted(connection.server))
        return { ...connection, status: "closed", closedAt: clock.now(), cause: "server" };
      if (!snapshot) return connection.status === "unknown" ? connection : { ...connection, status: "unknown" };
      if (isConfirmed)
        holds.familyRecords
          .openHabits(record)
          .noteOpen((snapshot.sentAt > connection.usedAt && findClient(connection, snapshot)?.idleMs) || 0);
      return followConnection(connection, snapshot, habits);
    });
  }

  #mayAcquire(resource: string, use: KeyUse): boolean {
    const { mirror, layouts } = this.#setup;
    const write = use.effects.find(({ kind }) => kind === "create" || kind === "write" || kind === "join");
    if (write === undefined || isBeyondNames(resource)) return false;
    const { kind, value = "" } = write;
    const looksLikeAcquire = (): boolean =>
      kind === "join"
        ? use.script !== null && mayBeToken(value) && hasEffect(use, "expire")
        : (kind === "create" || use.script !== null) &&
          value.length <= VALUE_BYTES_MAX &&
          looksLikeLock(resource, describeValue(resource, value, layouts));
    return (
      (hasLockWord(resource) ||
        mirror.patterns.confirms(resource) ||
        this.#setup.holds.listStates(resource).length > 0 ||
        looksLikeAcquire()) &&
      mirror.patterns.keeps(resource, false)
    );
  }

  #noteEvent(
    node: string,
    resource: string,
    { usedAt: at, acquirer }: TracedKey,
    event: KeyEvent,
    { address }: KeyUse,
  ): void {
    const isListed = this.#setup.holds.findCurrent(resource) !== undefined;
    if (event.kind === "written" && acquirer?.at === at)
      this.#setup.holds.values.noteAcquire(node, acquirer.address, acquirer.values);
    if (event.kind === "written" && isListed) this.#unsettled.add(resource);
    else if (event.kind === "refused" && isListed) this.#refusing.add(resource);
    else if (event.kind === "released_late") this.#lateReleases.add({ ...event, resource, at });
    else if (event.kind === "released" && learnFromRelease({ resource, node, address, at, ...event }, this.#setup))
      this.#setup.onConfirmed(resource);
  }

  #sampleRefusals(resource: string, now: number): void {
    const { holds, isClient, reassess } = this.#setup;
    const hold = holds.findCurrent(resource);
    const keys = this.#traces.all.flatMap((trace) => trace.keys?.find(resource) ?? []);
    // The engine's clients report their own waits. A timed trace has its own result.
    const isWaiter = (token: string | null): boolean =>
      this.#isContinuous && !isClient(parseToken(token ?? "")?.clientId ?? "");
    const refusals = hold && takeRefusals(hold, keys, isWaiter, now);
    if (!refusals?.waiting) this.#refusing.delete(resource);
    if (!refusals) return;
    holds.noteTraced(resource, refusals, now);
    reassess(resource);
  }

  #reportLateReleases(now: number): void {
    const { holds, layouts } = this.#setup;
    for (const { resource, token, at } of this.#lateReleases.takeFirst(now - SETTLE_MS, this.#traces.all)) {
      const content = describeValue(resource, token, layouts);
      if (this.#isUnique(content)) holds.noteTracedRelease(resource, content.fingerprint, at, now);
    }
  }
}
