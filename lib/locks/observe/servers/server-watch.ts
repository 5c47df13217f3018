import type { MasterStatus } from "@/lib/engine/redis";
import type { Failures } from "../../common/failures";
import type { Interruption } from "../mirror/follower";
import type { NodeWatch } from "../mirror/watch";
import { ClockSteps } from "./clock-steps";
import { type DatedStatus, findReplacement, findStart, hasStartedEmpty, listNewPrimaries } from "./replacement";
import { ReplicationOffsets } from "./replication";
import type { ServerDisruption } from "./server-disruption";
import type { ServerEvents } from "./server-events";

/** The number of disruptions kept of each kind. */
const DISRUPTIONS_MAX = 20;
/** The maximum age of a node's status while the console is active: the interval of the probes, plus a margin. */
const PROBE_MS = 1500;
/** Sentinels announce a promotion up to this long after it. */
const ANNOUNCE_MS = 3000;
/** The new primary of a shard is probed within this time of the first sign of its failover. */
const SHARD_FAILOVER_MS = 60_000;
const ALWAYS = Number.POSITIVE_INFINITY;
const NEVER = Number.NEGATIVE_INFINITY;

/**
 * Detects the *disruptions* of one node: occurrences that may have removed keys, such as a restart or a flush. Times
 * are monotonic milliseconds.
 *
 * An *interruption* of tracking shows when keys may have disappeared without a report, and starts an unexplained
 * disruption. The node's status shows the cause up to one probe later, and the disruption then gets a server *event*.
 * Keys that were written before its `keptUntil` may have survived: all with `ALWAYS`, and none with `NEVER`.
 */
export class ServerWatch {
  /** The recent disruptions, in the order of their last update. */
  disruptions: readonly ServerDisruption[] = [];
  readonly #watch: NodeWatch;
  readonly #failures: Failures;
  readonly #events: ServerEvents;
  readonly #clockSteps = new ClockSteps();
  /** The status at the previous comparison. */
  #before: DatedStatus | null = null;
  /** The replication offsets over time, which date the writes that a failover has lost. */
  readonly #marks = new ReplicationOffsets();
  #interruption: Interruption | null = null;
  /** The latest interruption while nothing explains it, and until when the node was unreachable after it. */
  #unexplained: { readonly disruption: ServerDisruption; until: number } | null = null;
  /**
   * A restart or failover that may have kept the keys. `#checkRestart` examines it once the node has been read again.
   */
  #unchecked: ServerDisruption | null = null;
  /** The latest Sentinel failover, and the time in which there may have been two masters. */
  #failover: { readonly event: string; readonly replacedAt: number; readonly from: number; until: number } | null =
    null;
  #epochOffsetMs = 0;
  /** The earliest time that the disruptions added or changed since the last `observe` affect; infinite without any. */
  #revisedFrom = ALWAYS;

  constructor(watch: NodeWatch, events: ServerEvents, failures: Failures) {
    this.#failures = failures;
    this.#watch = watch;
    this.#events = events;
  }

  /**
   * Updates the disruptions from the node's status and its latest interruption.
   *
   * @param epochOffsetMs the wall clock minus the monotonic clock
   * @returns the earliest time at which a key may have disappeared for a reason that is only known now; infinite if
   * nothing new is known
   */
  observe(now: number, epochOffsetMs: number): number {
    const status = this.#watch.column.master.status();
    this.#epochOffsetMs = epochOffsetMs;
    this.#noteInterruption(now);
    const step = this.#clockSteps.observe(status, now, epochOffsetMs);
    if (step !== null) this.#revise({ ...this.#create("clock", step.from, now), stepMs: step.stepMs });
    if (status.state !== "down" && status.state !== "loading") this.#compare(status, now);
    this.#noteTwoMasters(status);
    void this.#failures.settle("servers", this.#checkRestart());
    const revisedFrom = this.#revisedFrom;
    this.#revisedFrom = ALWAYS;
    return revisedFrom;
  }

  /**
   * Handles a new interruption of tracking. It joins a disruption of the same kind that a status has just shown, or
   * else becomes the unexplained one.
   */
  #noteInterruption(now: number): void {
    const { interruption, column } = this.#watch;
    if (this.#unexplained !== null && (column.isSilent || column.scan.problem === "unreachable"))
      this.#unexplained.until = now;
    if (interruption === null || interruption === this.#interruption) return;
    this.#interruption = interruption;
    const { kind, at, unread, prefixes } = interruption;
    const disruption = { ...this.#create(kind, at, at), unread, prefixes };
    // `unread` is null for a disruption that has no interruption yet.
    const counted = this.disruptions.find(
      (each) => each.kind === kind && each.unread === null && at - each.to < PROBE_MS,
    );
    // The probe uses another connection, so it can show a flush before the tracking message arrives.
    if (counted !== undefined) this.#revise({ ...counted, to: at, unread, prefixes }, counted);
    else {
      this.#put(disruption);
      this.#unexplained = { disruption, until: now };
    }
  }

  /**
   * Finds what happened since the previous status: a restart or failover (a *replacement* of the server), or else
   * flushes and evictions. A status shows the restarts and flushes before its `checkedAt`, so a new one happened
   * between the previous `checkedAt` and `now`.
   */
  #compare(status: MasterStatus, now: number): void {
    const { completeUntil = NEVER, counters } = status;
    const before = this.#before;
    const checkedAt = completeUntil === NEVER ? now - PROBE_MS - (status.lastAnswerMsAgo ?? 0) : completeUntil;
    // The previous address is kept until the run ID changes, because Sentinels name the new primary before it is
    // probed.
    const { address } = before?.status.runId === status.runId ? before : this.#watch.column.master;
    this.#before = { status, checkedAt, address };
    if (before === null) return;
    const replacement = findReplacement(before, this.#before, now);
    if (replacement !== null) this.#noteReplacement(replacement, before, this.#before, now);
    else {
      const old = before.status;
      // `flushes` counts the times that this database was found emptied, and `counters.flushes` the commands that empty
      // all databases. `possibleFlushes` may have been of another database, so they get no event.
      if (hasGrown(old.flushes, status.flushes) || hasGrown(old.counters?.flushes, counters?.flushes))
        this.#noteFlush(before.checkedAt, now);
      // While tracking is on, it reports a possible flush itself.
      else if (hasGrown(old.possibleFlushes, status.possibleFlushes) && !this.#watch.isFollowing)
        this.#revise(this.#create("flush", before.checkedAt, now));
      if (hasGrown(old.counters?.evictedKeys, counters?.evictedKeys)) this.#noteEvictions(before.checkedAt, now);
    }
    if (!status.replica) this.#marks.note(status, checkedAt, now);
    this.#followShards(status, checkedAt, now);
  }

  /**
   * Adds to recent failovers which writes a shard's new primary had received, and which keys are on that shard
   * (`covers`). That is done afterward, because a Redis Cluster names the new primary before a probe shows its offset.
   */
  #followShards({ shards = [] }: MasterStatus, checkedAt: number, now: number): void {
    for (const { replication, covers } of shards) {
      if (replication === undefined) continue;
      const promotion = this.#marks.takePromotion(replication);
      this.#marks.note(replication, checkedAt, now);
      if (promotion === null || promotion.mayHaveUntil === ALWAYS) continue;
      for (const disruption of this.disruptions.filter(
        ({ kind, to }) => kind === "failover" && now - to <= SHARD_FAILOVER_MS,
      ))
        if (disruption.covers === undefined)
          this.#revise({ ...disruption, keptUntil: promotion.mayHaveUntil, covers }, disruption);
    }
  }

  /**
   * Records a restart or failover, as the cause of the unexplained disruption. If there is none, tracking has not
   * noticed the new server, so it is interrupted first, which has the node read again. `keptUntil` depends on the case:
   *
   * - A failover to a replica that got no further than the former primary's sampled offsets: the time until which it
   *   may have received writes.
   * - Any other failover: `ALWAYS`, since the replica may have every write.
   * - A restart that is known to have started without keys: `NEVER`.
   * - Any other restart: `ALWAYS`.
   *
   * Except in the third case, `#checkRestart` may still lower it to `NEVER`.
   */
  #noteReplacement(kind: "restart" | "failover", before: DatedStatus, after: DatedStatus, now: number): void {
    const { checkedAt } = before;
    const { status } = after;
    // Cancels a pending `#checkRestart`: the counters of this server say nothing about the one before it.
    this.#unchecked = null;
    if (this.#findUnexplained(checkedAt) === null) {
      this.#watch.interrupt();
      this.#noteInterruption(now);
    }
    const disruption = this.#findUnexplained(checkedAt) ?? this.#create(kind, checkedAt, now);
    if (kind === "failover") {
      const { replicatedUntil = NEVER, mayHaveUntil = ALWAYS } = this.#marks.takePromotion(status) ?? {};
      const confirmed = this.#confirm(kind, disruption, mayHaveUntil);
      const { event } = confirmed;
      this.#unchecked = confirmed;
      if (event !== null) this.#events.notePrimaries(event, listNewPrimaries(before, after));
      // `formerMaster` is set after a Sentinel failover. There may have been two masters since the replica last had
      // every write, or, if that time is unknown, since `ANNOUNCE_MS` before the previous status.
      const replacedAt = status.formerMaster?.replacedAt;
      const from = replicatedUntil === NEVER ? checkedAt - ANNOUNCE_MS : replicatedUntil;
      if (event !== null && replacedAt !== undefined && replacedAt !== this.#failover?.replacedAt)
        this.#failover = { event, replacedAt, from, until: NEVER };
    } else {
      const startedAt = findStart(status, checkedAt, now);
      if (hasStartedEmpty(status)) this.#confirm(kind, disruption, NEVER, startedAt);
      else this.#unchecked = this.#confirm(kind, disruption, ALWAYS, startedAt);
    }
  }

  /** Extends the failover's period of two masters for as long as the former master is seen to accept writes. */
  #noteTwoMasters({ formerMaster }: MasterStatus): void {
    const failover = this.#failover;
    if (failover === null || formerMaster?.replacedAt !== failover.replacedAt) return;
    const { event, from, until } = failover;
    if (formerMaster.writableUntil <= until) return;
    failover.until = formerMaster.writableUntil;
    const toEpoch = (at: number): number => Math.round(at + this.#epochOffsetMs);
    this.#events.noteGap(event, { from: toEpoch(from), until: toEpoch(failover.until) });
  }

  /**
   * Checks whether a restart or failover lost the keys. A holder may release before the node is read again, so a
   * missing key counts as lost only if the new server has deleted nothing by then.
   */
  async #checkRestart(): Promise<void> {
    const restart = this.#unchecked;
    const { asOf, master } = this.#watch.column;
    if (restart === null || asOf === null || asOf <= restart.to) return;
    this.#unchecked = null;
    const { counters } = await master.probe();
    if (counters?.deletes === 0) this.#revise({ ...restart, keptUntil: NEVER }, restart);
  }

  /**
   * Records a flush that the status proves. It confirms the unexplained flush that tracking has reported, if there is
   * one. Otherwise it adds a disruption, unless this flush has one already (`isCounted`).
   */
  #noteFlush(checkedAt: number, now: number): void {
    const disruption = this.#findUnexplained(checkedAt);
    // One flush can show twice: first by its missing keys, and then in the next probe.
    const isCounted = this.disruptions.some(
      ({ kind, event, to }) => kind === "flush" && event !== null && to >= checkedAt,
    );
    if (disruption?.kind === "flush") this.#confirm("flush", disruption, NEVER);
    else if (!isCounted) this.#confirm("flush", this.#create("flush", checkedAt, now), NEVER);
  }

  /** Starts or extends a period of evictions, which is assumed to last until the next probe. */
  #noteEvictions(checkedAt: number, now: number): void {
    const last = this.disruptions.findLast(({ kind, to }) => kind === "eviction" && to >= checkedAt);
    const event = this.#addEvent("eviction", now);
    if (last === undefined) this.#revise({ ...this.#create("eviction", checkedAt, now + PROBE_MS), event });
    else this.#put({ ...last, to: now + PROBE_MS }, last);
  }

  /** The unexplained disruption, if it is recent enough for a change since the status at `checkedAt` to explain it. */
  #findUnexplained(checkedAt: number): ServerDisruption | null {
    return this.#unexplained !== null && this.#unexplained.until >= checkedAt - PROBE_MS
      ? this.#unexplained.disruption
      : null;
  }

  /**
   * Assigns a cause to a disruption, and records its server event.
   *
   * @param at the time of the event. A restart's is the server's start, whereas its disruption is the stop.
   */
  #confirm(
    kind: "restart" | "failover" | "flush",
    disruption: ServerDisruption,
    keptUntil: number,
    at = disruption.to,
  ): ServerDisruption {
    // No key of the node has survived. That is never assumed for a failover or a Redis Cluster.
    const isTotal = kind !== "failover" && keptUntil === NEVER && this.#before?.status.shards === undefined;
    const confirmed = { ...disruption, kind, keptUntil, isTotal, event: this.#addEvent(kind, at) };
    this.#unexplained = null;
    this.#revise(confirmed, disruption);
    return confirmed;
  }

  #addEvent(kind: Parameters<ServerEvents["add"]>[0], at: number): string {
    return this.#events.add(kind, this.#watch.column.master.id, Math.round(at + this.#epochOffsetMs));
  }

  #create(kind: ServerDisruption["kind"], from: number, to: number): ServerDisruption {
    return { kind, node: this.#watch.column.master.id, from, to, event: null, keptUntil: ALWAYS, unread: null };
  }

  /** Stores a disruption, and makes `observe` report that key losses since its start may have a new explanation. */
  #revise(disruption: ServerDisruption, replaced?: ServerDisruption): void {
    this.#put(disruption, replaced);
    this.#revisedFrom = Math.min(this.#revisedFrom, disruption.from - PROBE_MS);
  }

  /**
   * Stores a disruption. Each kind has its own bound, so that flushes of another database do not push out a restart.
   */
  #put(disruption: ServerDisruption, replaced?: ServerDisruption): void {
    const alike = this.disruptions.filter(
      ({ kind, event }) => kind === disruption.kind && !event === !disruption.event,
    );
    const oldest = alike.length < DISRUPTIONS_MAX ? undefined : alike[0];
    this.disruptions = [...this.disruptions.filter((each) => each !== replaced && each !== oldest), disruption];
  }
}

function hasGrown(before: number | null = null, after: number | null = null): boolean {
  return before !== null && after !== null && after > before;
}
