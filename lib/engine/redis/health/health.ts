import type { Socket } from "node:net";
import type { Marker, NodeId, NodeWarning } from "@/lib/engine/core";
import { isDirect } from "../connection/address";
import { SILENT, serverCause } from "../connection/cause";
import { type Connection, DOWN_AFTER_MS, GIVE_UP_AFTER_MS, type Reply, type Send } from "../connection/connection";
import { hasAnswered } from "../connection/connection-reason";
import { Denial } from "../connection/denial";
import type { NodeLimits } from "../connection/node-limits";
import type { Sentinels } from "../connection/sentinels";
import { withinLimit } from "../connection/time-limit";
import { NodeAutoGuard } from "../guard/auto-guard";
import { parseMarker } from "../guard/auto-marker";
import { ClockWatch } from "../guard/clock-watch";
import type { Clocks } from "../guard/clocks";
import type { Guard } from "../guard/guard";
import { CHECK_WITHIN_MS, NodeGuard } from "../guard/node-guard";
import { canAskForRights, Rights } from "../guard/rights";
import type { ServerIds } from "../guard/server-ids";
import { timeOf } from "../guard/server-time";
import { ACQUIRE, ADMIT, EXTEND, RELEASE } from "../lua/scripts.generated";
import type { MasterStatus } from "../master";
import { AUTO_MARKER_KEY } from "../scripts/keys";
import { runScript, type Script } from "../scripts/script";
import { LOCK_SCRIPTS } from "../scripts/verbs";
import { parseGuardReply } from "../scripts/votes";
import { systemClock } from "../system";
import { performance, wallNow } from "../timers";
import {
  clockReason,
  faultsOf,
  findWrongServer,
  grantRefusal,
  isLoginRefused,
  type Outlook,
  readReplicaStatus,
  unsafeReason,
  votingStatus,
} from "./condition";
import { type Facts, factsFromHello, factsFromInfo, NO_FACTS } from "./facts";
import { type InfoReplies, KnownFigures, readFigures, readInfo, readInfoAndSettings, sendHeartbeat } from "./figures";
import type { Losses } from "./losses";
import { ProxyFallback } from "./proxy-fallback";
import { RefusedCommands } from "./refused-commands";
import { UnsafePeriods } from "./unsafe-periods";
import { describeMarkerError, Warnings, warnOfNoGuard } from "./warnings";
import { deletionRefusal, unknownsOf } from "./writes";

/** Receives the replies to INFO that the handshake and the probes read anyway. */
export interface InfoWatch {
  /** Called before INFO is sent. @returns the function that takes the reply */
  beginReading(isHandshake: boolean): (info: string) => void;
}

export interface HealthOptions {
  readonly infoWatch?: InfoWatch | undefined;
  readonly id: NodeId;
  readonly limits: NodeLimits;
  readonly losses: Losses;
  /** This and the next two are shared by the nodes that vote together. */
  readonly serverIds: ServerIds;
  readonly clocks: Clocks;
  readonly guard: Guard;
  readonly sentinels?: Sentinels | undefined;
  /** Without the full guard, reads only what votes and warnings need, and leaves rare scripts to be loaded by their first use. */
  readonly quickStart?: boolean | undefined;
}

/** No fence is issued further ahead of a clock than this, milliseconds. After that time the clocks have passed every lost fence. */
const FENCES_DOUBTFUL_MS = 10 * 60 * 1000;

const MARKER_LENGTH_MAX = 4096;

/** The last known state of one node. Reads it again with each probe, and notifies listeners when it changes. */
export class Health {
  readonly clock: ClockWatch;
  readonly guard: NodeGuard;
  readonly denial = new Denial();
  readonly #unsafePeriods: UnsafePeriods;
  readonly #options: HealthOptions;
  readonly #listeners = new Set<() => void>();
  #locks: Connection | null = null;
  #reads: Connection | null = null;
  #facts: Facts = NO_FACTS;
  readonly #figures: KnownFigures;
  /** When its fence counters were last restored with a value that may be too low; monotonic. */
  #fencesGuessedAt = Number.NEGATIVE_INFINITY;
  /** The probe in flight. */
  #probing: Promise<void> | null = null;
  readonly #rights: Rights;
  readonly #proxy = new ProxyFallback();
  readonly #refused = new RefusedCommands();
  readonly #warnings = new Warnings();
  readonly #isQuick: boolean;
  /** The handshake left scripts and permissions to a probe. */
  #isSetupDue = false;
  /** Of the last handshake. One that is repeated on the same socket finds the scripts still loaded. */
  #socket: Socket | null = null;
  /** See `isDirect`. */
  #isDirect = false;
  /** The marker of the guard mode auto, by the last probe. An application does not read it. */
  #marker: Marker | undefined;
  /** Since when handshakes have got the time from the server, but not their last reply; monotonic. */
  #unfinishedSince: number | null = null;
  #lastSummary = "";

  constructor(options: HealthOptions) {
    this.#options = options;
    this.#isQuick = options.quickStart === true && !options.guard.isFull;
    this.#figures = new KnownFigures(options.sentinels !== undefined);
    this.clock = new ClockWatch({
      ...options,
      isGuarded: options.guard.isFull,
      needsFastReading: !this.#isQuick,
      // After the probe in flight, which may have checked the marker already.
      onFoundWrong: () => void (this.#probing ?? Promise.resolve()).then(() => this.probe()),
    });
    const auto = options.guard.mode === "auto" ? this.#createAutoGuard() : undefined;
    this.guard = new NodeGuard(options.guard, this.clock.time, () => this.#figures.identityOf(this.#facts), auto);
    this.#rights = new Rights(options.guard);
    this.#unsafePeriods = new UnsafePeriods(this.clock, this.guard);
    options.serverIds.register(options.id);
  }

  #createAutoGuard(): NodeAutoGuard {
    return new NodeAutoGuard({
      send: async (...words) => this.#locks?.send(...words) ?? { kind: "not_sent", reason: "connecting" },
      isSingleServer: () => this.isSingleServer,
      onRefusal: () => this.review(),
    });
  }

  /** @param locks the connection of the votes @param reads that of all other commands */
  watch(locks: Connection, reads: Connection): void {
    this.#locks = locks;
    this.#reads = reads;
    this.#lastSummary = this.#summary();
  }

  /** Why no vote may be requested of this node, although it replies; null when one may. */
  unsafeReason(): string | null {
    // Before a login, Redis answers a command as long as a guarded vote with a protocol error, and closes the connection.
    const { refusal } = this.#facts;
    if (this.guard.auto !== undefined && refusal?.startsWith("NOAUTH")) return refusal;
    // Not by `#outlook`, which has more than needed: this runs for every vote.
    const { barringDeviationMs: clockDeviationMs } = this.clock;
    // An unverified marker is checked by the vote itself, but not without the run_id.
    const isBlind = this.#facts.runId === null && this.guard.standing().kind === "unverified";
    return (
      unsafeReason(this.#safety) ??
      clockReason({ clockDeviationMs, clockToleranceMs: this.#options.clocks.toleranceMs }) ??
      this.#unsafePeriods.reason ??
      (isBlind ? "its run_id is unknown, and the restart guard requires it" : null)
    );
  }

  /** Whether `unsafeReason` is a clock that is or was wrong, rather than one that is only in doubt. */
  get hasClockFault(): boolean {
    if (unsafeReason(this.#safety) !== null) return false;
    const isWrong = Math.abs(this.clock.barringDeviationMs) > this.#options.clocks.toleranceMs;
    return isWrong || this.clock.wasWrong || this.clock.time.doubt === "moved" || this.#unsafePeriods.cause === "clock";
  }

  /** The guard refused a vote, or the server's clock was read on the connection of the votes. */
  barred(): void {
    this.clock.report();
    if (this.clock.time.doubt !== null) void this.probe();
    this.review();
  }

  /** Its fence counters were restored with a value that may be too low. */
  fencesGuessed(): void {
    this.#fencesGuessedAt = performance.now();
    this.review();
  }

  /** Reads the state of the server and the permissions of the user on a new connection of the votes, before the first vote. */
  async onConnect(unadapted: Send, socket: Socket): Promise<Reply> {
    const send = this.#proxy.adapt(unadapted);
    const sentAt = systemClock.now();
    const beganAt = performance.now();
    const noteInfo = this.#options.infoWatch?.beginReading(true);
    const isRepeated = this.#isQuick && socket === this.#socket;
    if (socket !== this.#socket) this.guard.auto?.noteConnection();
    this.#socket = socket;
    if (!isRepeated) this.#isSetupDue = this.#isQuick || this.#proxy.isActive;
    socket.cork();
    const replies = Promise.all([
      this.#readFirstTime(send),
      isRepeated || (this.#isSetupDue ? this.#loadScripts(send, [ACQUIRE, EXTEND, RELEASE]) : this.#setUp(send)),
      // Only the guard uses this.
      this.#options.guard.mode !== "off" &&
        !this.guard.isReadOnly &&
        (isRepeated ? this.#isDirect : isDirect(send, socket)),
      this.#isQuick ? readInfo(send) : readInfoAndSettings(send),
    ]);
    socket.uncork();
    const [, , isServer, figures] = await replies;
    const { info, hello } = figures;
    // A proxy that does not support a command closes the connection at once.
    const wasHeldBack =
      this.#unfinishedSince !== null && !hasAnswered(info) && performance.now() - beganAt >= DOWN_AFTER_MS;
    if (!wasHeldBack) this.#unfinishedSince = null;
    this.#learn(figures, sentAt, noteInfo);
    this.#isDirect = isServer;
    this.guard.connected(isServer ? this.#facts.runId : null);
    if (this.guard.isFull) return info;
    const isAnswered = hasAnswered(hello ?? info);
    if (!wasHeldBack) this.#proxy.noteHandshake(isAnswered);
    // There may never be a probe. Where the check has to run every command, a single lock goes without it.
    if (this.#isQuick && isAnswered && (isRepeated || canAskForRights(this.#facts.version)))
      void this.#checkRights(send).then(() => this.review());
    // A server that turns a connection away sends one error. Several replies show that it only refuses INFO.
    return isAnswered && !this.#proxy.isActive ? { kind: "answer", value: null } : info;
  }

  /** The first commands on a new reading connection. A proxy is checked now, before another command makes it close the connection. */
  async onReadsConnect(send: Send): Promise<Reply> {
    if (this.#proxy.isActive) await this.#proxy.verify(send);
    return send(this.#proxy.isActive ? "PING" : "TIME");
  }

  /** See `Rights.missing`. */
  get missingRights(): string | null {
    return this.#rights.missing;
  }

  /** See `Rights.missingForFair`. */
  get missingForFair(): string | null {
    return this.#rights.missingForFair;
  }

  /** Whether the node has a fault or an open question that only a probe can end. */
  get isTroubled(): boolean {
    const outlook = this.#outlook();
    const { state, condition } = votingStatus(outlook);
    if (state !== "up" || condition !== "admitted" || grantRefusal(outlook) !== null) return true;
    return this.#unsafePeriods.reason !== null || (this.#proxy.isActive && !this.#proxy.isConfirmed);
  }

  get isBehindProxy(): boolean {
    return this.#proxy.isActive;
  }

  /** Whether all keys are known to be on one server, so that unrelated keys may share a script call. */
  get isSingleServer(): boolean {
    const { isStandalone, isCluster, runId } = this.#facts;
    // Some proxies forward INFO to one of their servers, but refuse TIME.
    return isStandalone && !isCluster && runId !== null && !this.#proxy.isActive && !this.clock.isUnavailable;
  }

  status(): MasterStatus {
    const outlook = this.#outlook();
    const { evictedKeys, loadedKeys, deletes, replicationOffset, promotionOffset } = this.#facts;
    const { isCluster, flushes: ofAll, databaseFlushes } = this.#facts;
    const flushes = isCluster && ofAll !== null ? ofAll + (databaseFlushes ?? 0) : ofAll;
    return {
      ...votingStatus(outlook),
      isReconnecting: this.#isReconnecting,
      holdsBackScripts: outlook.holdsBackScripts,
      role: this.#facts.role,
      roleName: this.#facts.roleName,
      version: this.#facts.version,
      runId: this.#facts.runId,
      // The uptime before INFO was refused would look like a recent restart.
      uptimeMs: this.#facts.refusal === null ? this.#facts.uptimeMs : null,
      roundTripMs: this.clock.roundTripMs,
      clockOffsetMs: this.clock.offsetMs,
      persistence: this.#figures.persistence,
      evictionPolicy: this.#facts.evictionPolicy,
      keys: this.#figures.keys,
      flushes: this.#options.losses.flushes,
      counters: { evictedKeys, loadedKeys, flushes, deletes, replicationOffset, promotionOffset },
      marker: this.#marker,
      completeUntil: this.#options.losses.completeUntil,
      refusesGrants: grantRefusal(outlook) ?? this.#unsafePeriods.reason,
      refusesWrites: grantRefusal({ facts: this.#facts, denial: null }) !== null,
      isLoginRefused: isLoginRefused(outlook),
      refusesDeletions: deletionRefusal(this.#facts) ?? this.#rights.missingForScripts ?? undefined,
      refusesDel: this.#rights.missingForDel ?? undefined,
      isBehindProxy: this.#proxy.isConfirmed,
      replica: readReplicaStatus(this.#facts),
      wrongServer: this.#locks?.isOpen ? findWrongServer(outlook) : null,
      replicaAddresses: this.#facts.replicaAddresses,
      formerReplicationId: this.#facts.formerReplicationId,
      faults: [...faultsOf(outlook), ...(this.guard.isFull ? [] : this.#options.losses.faults)],
      warnings: this.#listWarnings(),
      // Only the guard depends on the persistence settings.
      ...unknownsOf(this.#facts, this.guard.isFull ? this.#figures.configRefusal : null),
      isCluster: this.#facts.isCluster,
      replicationId: this.#facts.replicationId,
    };
  }

  /**
   * Reads the state of the node. Waits no longer than the time limit of a reading. There is one probe at a time, which callers share.
   *
   * @param isRoutine leaves out the check of the marker if votes have shown since the last probe that it is fine
   */
  async probe(isRoutine = false): Promise<MasterStatus> {
    const mayRunScripts = !this.#options.guard.isReadOnly && this.#rights.missing === null && !this.#proxy.isActive;
    const heartbeat = this.#locks === null ? null : sendHeartbeat(this.#locks, this.#options.limits, mayRunScripts);
    this.#probing ??= this.#read(isRoutine).finally(() => {
      this.#probing = null;
    });
    await withinLimit(Promise.all([this.#probing, heartbeat]), this.#options.limits.readMs);
    return this.status();
  }

  onChange(listener: () => void): () => void {
    // Wrapped, so that a function that was added twice is called twice, and each can be removed.
    const entry = () => listener();
    this.#listeners.add(entry);
    return () => this.#listeners.delete(entry);
  }

  /** Notifies the listeners if the state or condition has changed, whether the node votes, or which warnings it has. */
  review(): void {
    const { isLoading, role } = this.#facts;
    if (this.#locks?.isUsable && !isLoading && role !== "replica") this.guard.auto?.announceReconnect();
    const summary = this.#summary();
    if (summary === this.#lastSummary) return;
    this.#lastSummary = summary;
    for (const listener of [...this.#listeners]) listener();
  }

  /** Every vote request contains a deadline on the server's clock. */
  async #readFirstTime(send: Send): Promise<void> {
    const sentAt = performance.now();
    const reply = await send("TIME");
    const time = reply.kind === "answer" ? timeOf(reply.value) : null;
    this.#unfinishedSince = time === null ? null : (this.#unfinishedSince ?? sentAt);
    if (hasAnswered(reply)) this.clock.isUnavailable = time === null;
    if (time === null) return;
    this.clock.time.learn(time, { sentAt, receivedAt: performance.now() });
    // Now and not with the first probe: until then votes of a node with a wrong clock would count.
    this.barred();
  }

  #loadScripts(send: Send, scripts: readonly Script[]): void {
    if (!this.guard.isReadOnly) for (const { source } of scripts) void send("SCRIPT", "LOAD", source);
  }

  #setUp(send: Send): Promise<void> {
    this.#isSetupDue = false;
    if (!this.#isQuick) this.#loadScripts(send, LOCK_SCRIPTS);
    return this.#rights.check(send);
  }

  #checkRights(send: Send, isOpen = true, isRoutine = true): Promise<void> {
    if (this.#isSetupDue && isOpen && !this.#proxy.isActive) return this.#setUp(send);
    return this.#rights.checkSometimes(send, isRoutine);
  }

  #listWarnings(): readonly NodeWarning[] {
    if (this.guard.isFull || this.#facts === NO_FACTS || this.#facts.role === "sentinel") return [];
    const { runId, evictionPolicy, refusal } = this.#facts;
    const commands = this.#rights.unavailable.join(", ").toUpperCase();
    const unavailable = [
      runId === null && "restarts and duplicate servers (INFO)",
      evictionPolicy === null && "eviction (INFO)",
      this.clock.isUnavailable && "clock steps and late requests (TIME)",
      this.#proxy.isConfirmed && "permissions, and all but one of the servers behind the proxy",
      this.#proxy.isActive &&
        !this.#proxy.isConfirmed &&
        "permissions, since a proxy such as twemproxy may be in front",
      commands !== "" && `those that need ${commands} in scripts`,
    ].filter((check) => check !== false);
    // Such a server refuses commands that it does support.
    const isRefusing = this.#facts.isLoading || ["busy", "login"].includes(serverCause(refusal ?? "").code);
    const offsetMs = this.clock.isWrong && this.clock.barringDeviationMs === 0 ? this.clock.deviationMs : 0;
    const warnings = this.#warnings.list(this.#facts, offsetMs, isRefusing ? [] : unavailable);
    const markerError = this.guard.auto?.refusal ?? null;
    return markerError === null ? warnings : [...warnings, warnOfNoGuard(describeMarkerError(markerError))];
  }

  async #read(isRoutine: boolean): Promise<void> {
    const reads = this.#reads;
    if (reads === null) return;
    if (this.#proxy.isActive) await this.#proxy.verify(reads.send);
    const send = this.#proxy.adapt(reads.send);
    // Written separately, or the other commands would count as part of its round trip.
    const time = this.#proxy.isActive ? null : this.clock.read(send);
    const sentAt = systemClock.now();
    const noteInfo = this.#options.infoWatch?.beginReading(false);
    const sendAllowed = this.#refused.skip(send, isRoutine);
    const reading = reads.together(() => (this.#isQuick ? readInfo(sendAllowed) : readFigures(sendAllowed)));
    const [figures] = await Promise.all([reading, time, this.#readAutoMarker(sendAllowed)]);
    this.#learn(figures, sentAt, noteInfo);
    this.#figures.learn(this.#facts, figures);
    await this.#checkRights(send, reads.isOpen, isRoutine);
    if (!isRoutine || this.#unsafePeriods.cause !== null || this.guard.isCheckDue()) await this.#checkMarker(reads);
    this.review();
  }

  /** Writes nothing, so a loss shows only after an engine client has voted on the node. */
  async #readAutoMarker(send: Send): Promise<void> {
    if (this.#isQuick || this.#options.guard.mode === "off" || this.#facts.isCluster) return;
    const reply = await send("GETRANGE", AUTO_MARKER_KEY, 0, MARKER_LENGTH_MAX);
    const offsetMs = this.clock.time.offset?.ms ?? wallNow() - performance.now();
    if (reply.kind === "answer") this.#marker = parseMarker(String(reply.value), offsetMs);
  }

  /** So that a quarantine begins when the node is back, and not with the next vote. */
  async #checkMarker(reads: Connection): Promise<void> {
    // Before the first reply to INFO nothing is known of the server, also not that it cannot be checked.
    if (!this.guard.isFull || this.#facts === NO_FACTS || unsafeReason(this.#outlook()) !== null) return;
    const { refusal, runId } = this.#facts;
    if (refusal !== null || runId === null) return this.guard.noteRefusal(refusal ?? "INFO does not report its run_id");
    const { keys, args } = this.guard.words(this.guard.notAfter(CHECK_WITHIN_MS));
    const onQuarantine = this.#unsafePeriods.beginQuarantine();
    const sentAt = performance.now();
    const reply = await runScript(reads.send, ADMIT, { keys, args: [this.#unsafePeriods.cause ?? "", 0, ...args] });
    const admission = reply.kind === "answer" ? parseGuardReply(reply.value) : null;
    if (admission !== null) {
      if (this.guard.learnCheck(admission, sentAt) && admission.word !== "stale") onQuarantine();
    } else if (reply.kind === "error") this.guard.noteRefusal(reply.reason);
  }

  get #safety(): Parameters<typeof unsafeReason>[0] {
    const { id, serverIds, sentinels } = this.#options;
    // Without a connection the doubt is the reason for that.
    const sentinelDoubt = this.#locks?.isOpen ? (sentinels?.doubt ?? null) : null;
    return {
      facts: this.#facts,
      isGuarded: this.guard.isFull,
      twin: serverIds.twinOf(id),
      missingRights: this.#rights.missing,
      sentinelDoubt,
      isNamedBySentinel: sentinels !== undefined,
    };
  }

  #learn({ info, hello, refusesAll }: InfoReplies, sentAt: number, noteInfo?: (info: string) => void): void {
    if (info.kind === "answer") noteInfo?.(String(info.value));
    const before = this.#facts;
    if (info.kind === "answer") this.#facts = factsFromInfo(String(info.value), hello);
    else if (info.kind === "error")
      this.#facts = { ...this.#facts, ...factsFromHello(hello), refusal: info.reason, refusesAll };
    else return;
    if (info.kind === "answer") this.guard.auto?.learn(this.#facts);
    this.#warnings.learn(before, this.#facts);
    this.#unsafePeriods.learn(this.#facts);
    const wasDurable = this.#figures.identityOf(before).durability === "1";
    this.#options.losses.learn(this.#facts, this.#figures.keys, sentAt, wasDurable, this.#options.sentinels?.address);
    this.#options.serverIds.report(this.#options.id, this.#facts.runId);
  }

  #outlook(): Outlook {
    const answeredAt = Math.max(this.#locks?.lastAnswerAt ?? -1, this.#reads?.lastAnswerAt ?? -1);
    const unwatched = { isOpen: false, silentForMs: 0, cause: { code: "other", text: "connecting" } } as const;
    return {
      locks: this.#locks ?? unwatched,
      reads: this.#reads ?? unwatched,
      holdsBackScripts: this.#holdsBackScripts,
      lastAnswerMsAgo: answeredAt < 0 ? null : Math.max(0, performance.now() - answeredAt),
      ...this.#safety,
      denial: this.denial.words,
      roundTripMs: this.clock.quickRoundTripMs,
      limits: this.#options.limits,
      missingForFair: this.#rights.missingForFair,
      standing: this.guard.standing(),
      areFencesDoubtful: performance.now() - this.#fencesGuessedAt < FENCES_DOUBTFUL_MS,
      clockDeviationMs: this.clock.barringDeviationMs,
      clockToleranceMs: this.#options.clocks.toleranceMs,
    };
  }

  /** A handshake begins with TIME, which CLIENT PAUSE WRITE lets through, and waits at its first script. */
  get #holdsBackScripts(): boolean {
    if (this.#unfinishedSince === null || this.#locks?.cause !== SILENT) return false;
    const now = performance.now();
    // A server that hangs later never lets a handshake begin, if the login comes first.
    const isResponding = now - (this.#locks.lastAnswerAt ?? 0) < 2 * GIVE_UP_AFTER_MS;
    return isResponding && now - this.#unfinishedSince >= DOWN_AFTER_MS;
  }

  get #isReconnecting(): boolean {
    return (
      this.#locks?.isReconnecting === true || (this.#locks?.isUsable === true && this.#reads?.isReconnecting === true)
    );
  }

  #summary(): string {
    const outlook = this.#outlook();
    const { state, condition, isVoting } = votingStatus(outlook);
    const warnings = this.#listWarnings().map(({ code }) => code);
    const replication = `${this.#facts.replicationId} ${this.#facts.isLinkedToPrimary} ${this.#facts.replicaAddresses}`;
    return `${replication} ${warnings} ${state} ${outlook.holdsBackScripts} ${this.#isReconnecting} ${condition} ${isVoting} ${outlook.standing.kind} ${this.#options.sentinels?.address}`;
  }
}
