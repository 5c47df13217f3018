import type { Socket } from "node:net";
import type { NodeId } from "@/lib/engine/core";
import { isDirect } from "../connection/address";
import type { Connection, Reply, Send } from "../connection/connection";
import { Denial } from "../connection/denial";
import type { NodeLimits } from "../connection/node-limits";
import type { Sentinels } from "../connection/sentinels";
import { withinLimit } from "../connection/time-limit";
import { ClockWatch } from "../guard/clock-watch";
import type { Clocks } from "../guard/clocks";
import type { Guard } from "../guard/guard";
import { CHECK_WITHIN_MS, NodeGuard } from "../guard/node-guard";
import { Rights } from "../guard/rights";
import type { ServerIds } from "../guard/server-ids";
import { ADMIT } from "../lua/scripts.generated";
import type { MasterStatus } from "../master";
import { runScript } from "../scripts/script";
import { admissionOf } from "../scripts/votes";
import { systemClock } from "../system";
import { clockReason, faultsOf, grantRefusal, type Outlook, unsafeReason, votingStatus } from "./condition";
import { type Facts, factsFromHello, factsFromInfo, NO_FACTS } from "./facts";
import { KnownFigures, readFigures, readInfoAndSettings, sendHeartbeat } from "./figures";
import type { Losses } from "./losses";
import { UnsafePeriods } from "./unsafe-periods";
import { unknownsOf } from "./writes";

export interface HealthOptions {
  readonly id: NodeId;
  readonly limits: NodeLimits;
  readonly losses: Losses;
  /** This and the next two are shared by the nodes that vote together. */
  readonly serverIds: ServerIds;
  readonly clocks: Clocks;
  readonly guard: Guard;
  readonly sentinels?: Sentinels | undefined;
}

/** No fence is issued further ahead of a clock than this, milliseconds. After that time the clocks have passed every lost fence. */
const FENCES_DOUBTFUL_MS = 10 * 60 * 1000;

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
  #lastSummary = "";

  constructor(options: HealthOptions) {
    this.#options = options;
    this.#figures = new KnownFigures(options.sentinels !== undefined);
    this.clock = new ClockWatch({
      ...options,
      isGuarded: options.guard.mode !== "off",
      // After the probe in flight, which may have checked the marker already.
      onFoundWrong: () => void (this.#probing ?? Promise.resolve()).then(() => this.probe()),
    });
    this.guard = new NodeGuard(options.guard, this.clock.time, () => this.#figures.identityOf(this.#facts));
    this.#rights = new Rights(options.guard.isReadOnly);
    this.#unsafePeriods = new UnsafePeriods(this.clock, this.guard);
    options.serverIds.register(options.id);
  }

  /** @param locks the connection of the votes @param reads that of all other commands */
  watch(locks: Connection, reads: Connection): void {
    this.#locks = locks;
    this.#reads = reads;
    this.#lastSummary = this.#summary();
  }

  /** Why no vote may be requested of this node, although it replies; null when one may. */
  unsafeReason(): string | null {
    // Not by `#outlook`, which has more than needed: this runs for every vote.
    const { deviationMs: clockDeviationMs } = this.clock;
    // An unverified marker is checked by the vote itself, but not without the run_id.
    const isBlind = this.#facts.runId === null && this.guard.standing().kind === "unverified";
    return (
      unsafeReason(this.#safety) ??
      clockReason({ clockDeviationMs, clockToleranceMs: this.#options.clocks.toleranceMs }) ??
      this.#unsafePeriods.reason ??
      (isBlind ? "its run_id is not known, which the restart guard needs" : null)
    );
  }

  /** Whether `unsafeReason` is a clock that is or was wrong, rather than one that is only in doubt. */
  get hasClockFault(): boolean {
    if (unsafeReason(this.#safety) !== null) return false;
    const isWrong = Math.abs(this.clock.deviationMs) > this.#options.clocks.toleranceMs;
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
  async onConnect(send: Send, socket: Socket): Promise<Reply> {
    const sentAt = systemClock.now();
    // Only the guard uses this.
    const direct = this.guard.isOn && isDirect(send, socket);
    const [{ info, hello }, isServer] = await Promise.all([
      readInfoAndSettings(send),
      direct,
      this.#rights.check(send),
    ]);
    this.#learn(info, hello, sentAt);
    this.guard.connected(isServer ? this.#facts.runId : null);
    return info;
  }

  status(): MasterStatus {
    const outlook = this.#outlook();
    return {
      ...votingStatus(outlook),
      role: this.#facts.role,
      version: this.#facts.version,
      runId: this.#facts.runId,
      uptimeMs: this.#facts.uptimeMs,
      roundTripMs: this.clock.roundTripMs,
      clockOffsetMs: this.clock.offsetMs,
      persistence: this.#figures.persistence,
      evictionPolicy: this.#facts.evictionPolicy,
      keys: this.#figures.keys,
      flushes: this.#options.losses.flushes,
      completeUntil: this.#options.losses.completeUntil,
      refusesGrants: grantRefusal(outlook) ?? this.#unsafePeriods.reason,
      faults: [...faultsOf(outlook), ...(this.guard.isOn ? [] : this.#options.losses.faults)],
      ...unknownsOf(this.#facts, this.#figures.configRefusal),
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
    const mayRunScripts = !this.#options.guard.isReadOnly && this.#rights.missing === null;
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

  /** Notifies the listeners if the state or condition has changed, or whether the node votes. */
  review(): void {
    const summary = this.#summary();
    if (summary === this.#lastSummary) return;
    this.#lastSummary = summary;
    for (const listener of [...this.#listeners]) listener();
  }

  async #read(isRoutine: boolean): Promise<void> {
    const reads = this.#reads;
    if (reads === null) return;
    // Written separately, or the other commands would count as part of its round trip.
    const time = this.clock.read(reads.send);
    const sentAt = systemClock.now();
    const [figures] = await Promise.all([reads.together(() => readFigures(reads.send)), time]);
    this.#learn(figures.info, figures.hello, sentAt);
    this.#figures.learn(this.#facts, figures);
    await this.#rights.checkSometimes(reads.send);
    if (!isRoutine || this.#unsafePeriods.cause !== null || this.guard.isCheckDue()) await this.#checkMarker(reads);
    this.review();
  }

  /** So that a quarantine begins when the node is back, and not with the next vote. */
  async #checkMarker(reads: Connection): Promise<void> {
    // Before the first reply to INFO nothing is known of the server, also not that it cannot be checked.
    if (!this.guard.isOn || this.#facts === NO_FACTS || unsafeReason(this.#outlook()) !== null) return;
    const { refusal, runId } = this.#facts;
    if (refusal !== null || runId === null) return this.guard.noteRefusal(refusal ?? "INFO does not tell its run_id");
    const { keys, args } = this.guard.words(this.guard.notAfter(CHECK_WITHIN_MS));
    const onQuarantine = this.#unsafePeriods.beginQuarantine();
    const sentAt = performance.now();
    const reply = await runScript(reads.send, ADMIT, { keys, args: [this.#unsafePeriods.cause ?? "", 0, ...args] });
    const admission = reply.kind === "answer" ? admissionOf(reply.value) : null;
    if (admission !== null) {
      if (this.guard.learnCheck(admission, sentAt) && admission.word !== "stale") onQuarantine();
    } else if (reply.kind === "error") this.guard.noteRefusal(reply.reason);
  }

  get #safety(): Parameters<typeof unsafeReason>[0] {
    const { id, serverIds, sentinels } = this.#options;
    // Without a connection the doubt is the reason for that.
    const sentinelDoubt = this.#locks?.isOpen ? (sentinels?.doubt ?? null) : null;
    return { facts: this.#facts, twin: serverIds.twinOf(id), missingRights: this.#rights.missing, sentinelDoubt };
  }

  #learn(info: Reply, hello: Reply | null, sentAt: number): void {
    if (info.kind === "answer") this.#facts = factsFromInfo(String(info.value), hello);
    else if (info.kind === "error") this.#facts = { ...this.#facts, ...factsFromHello(hello), refusal: info.reason };
    else return;
    this.#unsafePeriods.learn(this.#facts);
    this.#options.losses.learn(this.#facts, this.#figures.keys, sentAt);
    this.#options.serverIds.report(this.#options.id, this.#facts.runId);
  }

  #outlook(): Outlook {
    const answeredAt = Math.max(this.#locks?.lastAnswerAt ?? -1, this.#reads?.lastAnswerAt ?? -1);
    const unwatched = { isOpen: false, silentForMs: 0, cause: { code: "other", text: "connecting" } } as const;
    return {
      locks: this.#locks ?? unwatched,
      reads: this.#reads ?? unwatched,
      lastAnswerMsAgo: answeredAt < 0 ? null : Math.max(0, performance.now() - answeredAt),
      ...this.#safety,
      denial: this.denial.words,
      roundTripMs: this.clock.quickRoundTripMs,
      limits: this.#options.limits,
      missingForFair: this.#rights.missingForFair,
      standing: this.guard.standing(),
      areFencesDoubtful: performance.now() - this.#fencesGuessedAt < FENCES_DOUBTFUL_MS,
      clockDeviationMs: this.clock.deviationMs,
      clockToleranceMs: this.#options.clocks.toleranceMs,
    };
  }

  #summary(): string {
    const outlook = this.#outlook();
    const { state, condition, isVoting } = votingStatus(outlook);
    return `${state} ${condition} ${isVoting} ${outlook.standing.kind} ${this.#options.sentinels?.address}`;
  }
}
