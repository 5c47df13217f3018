import { type Clock, type MonotonicMs, sleep } from "@/lib/engine/core";
import type { ScanAnswer } from "@/lib/masters";
import type { NodeColumn, ScanScope } from "./column";

/** ended: every key was read. failed: the node became unreachable. void: the scan must start again. */
export type PassEnd = "ended" | "failed" | "void";

/** A long rest is checked at this interval, since a flush must not wait for its end. Milliseconds. */
const REST_STEP_MS = 100;

/** A scan that has used less than its share may catch up on this much time, so that a small server is read without a rest. */
const CATCH_UP_MS = 2000;
/**
 * Bounds of the server's time for one key, and for one name. They are needed because the measured time of a step also
 * includes delays of the console and the network.
 */
const KEY_COST_MS = { min: 0.002, max: 0.02 };
const NAME_COST_MS = { min: 0.0005, max: 0.003 };

/** How one pass of a scan is throttled and canceled. */
interface Plan {
  /**
   * The fraction of the server's time that the scan may use. Without it, the scan rests only while the server answers
   * more slowly than an idle one.
   */
  share?(): number;
  /** The scan rests while this is true. */
  isSuspended?(): boolean;
  /** Awaited after each rest, in a scan that other work may delay. */
  waitForTurn?(): Promise<void>;
  /** An interrupted pass is not continued if it began earlier, monotonic milliseconds. */
  readonly notBefore?: number;
  /** Whether the pass must be abandoned. Checked after each step. */
  isVoid(): boolean;
  /** Called with keys that differ from the stored ones. */
  onOthers?(resources: readonly string[]): void;
}

/** One request of a scan, under way. */
interface Step {
  readonly cursor: string;
  /** Keys to look at. */
  readonly count: number;
  readonly sentAt: MonotonicMs;
  readonly answer: Promise<ScanAnswer>;
}

/**
 * Scans the keys of one node in steps, and rests between them to limit the server's load. A *pass* is one full scan.
 * The node's `NodeColumn`, its part of the mirror, sends each step and stores the keys.
 *
 * The *scope* says which keys are read. `all`: every key. `sample`: stored keys, names like those of locks, and a
 * sample of the rest. `known`: only new keys with names like those of locks, so it finds no deletion.
 */
export class Scanner {
  readonly #column: NodeColumn;
  readonly #clock: Clock;
  readonly #scope: ScanScope;
  readonly #stepSize = new StepSize();
  /** The sum of the steps' `COUNT` in this pass, which estimates the keys scanned. */
  #looked = 0;
  #startedAt = 0;
  #isRunning = false;
  #keysPerSecond: number | null = null;
  /** The position at which an interrupted pass continues. The cursor is valid only on the server with this run ID. */
  #resumeFrom: { readonly cursor: string; readonly startedAt: MonotonicMs; readonly runId: string | null } | null =
    null;
  /** `#looked` of the previous pass. */
  #lookedBefore = 0;
  /** The time until which the steps so far have used up the scan's share. The scan rests until then. */
  #spentUntil = Number.NEGATIVE_INFINITY;
  /** When the last complete pass began. */
  completeFrom: MonotonicMs | null = null;

  constructor(column: NodeColumn, clock: Clock, scope: ScanScope = "all") {
    this.#column = column;
    this.#clock = clock;
    this.#scope = scope;
  }

  /** The number of keys on the server, or an estimate where it does not tell. */
  get size(): number {
    return this.#column.master.status().keys ?? Math.max(this.#looked, this.#lookedBefore);
  }

  /** How far the running pass has come, 0 to 1; 0 if the number of keys is unknown, and null if no pass is running. */
  get progress(): number | null {
    const { keys } = this.#column.master.status();
    if (!this.#isRunning) return null;
    return keys === null ? 0 : Math.min(0.99, this.#looked / Math.max(1, keys));
  }

  /** Keys read per second, pauses included, in the present or last scan. */
  get keysPerSecond(): number | null {
    return this.#keysPerSecond;
  }

  /** Scans the node, or continues an interrupted pass: else a large node would never be read completely. */
  async pass(plan: Plan): Promise<PassEnd> {
    const { notBefore = Number.NEGATIVE_INFINITY } = plan;
    if (
      this.#resumeFrom === null ||
      this.#resumeFrom.startedAt <= notBefore ||
      this.#resumeFrom.runId !== this.#column.master.status().runId
    ) {
      this.#resumeFrom = null;
      this.#lookedBefore = this.#looked;
      this.#looked = 0;
      this.#startedAt = this.#clock.now();
    }
    const waitMs = plan.share === undefined ? 0 : this.#spentUntil - this.#clock.now();
    if (waitMs > 0 && !(await this.#rest(waitMs, plan))) return "void";
    this.#isRunning = true;
    try {
      return await this.#walk(plan);
    } finally {
      this.#isRunning = false;
    }
  }

  async #walk(plan: Plan): Promise<PassEnd> {
    const { cursor: from, startedAt } = this.#resumeFrom ?? { cursor: "0", startedAt: this.#clock.now() };
    const { runId, shards } = this.#column.master.status();
    // After a failure other than a timeout, another server may answer, on which the cursor is invalid. So the pass
    // starts again. The exception is the long pass over all keys that follows a sampled one: it keeps its cursor, and
    // detects another server by the run ID.
    const outlastsOutage = this.#scope === "all" && this.#column.isSampled && runId !== null && shards === undefined;
    for (let step: Step | null = this.#requestStep(from, startedAt); step !== null;) {
      this.#resumeFrom = step.cursor === "0" ? null : { cursor: step.cursor, startedAt, runId };
      const answer: ScanAnswer = await step.answer;
      if (plan.isVoid()) return "void";
      if (answer.kind !== "page") {
        this.#stepSize.failed();
        if (this.#column.noteFault(answer)) {
          if (answer.kind !== "timeout" && !outlastsOutage) this.#resumeFrom = null;
          return "failed";
        }
        step = this.#requestStep(step.cursor, startedAt); // once more, from the same place
        continue;
      }
      if (outlastsOutage && runId !== this.#column.master.status().runId) return "failed";
      const { sentAt } = step;
      const restMs = Math.max(this.#account(step, plan), plan.isSuspended?.() ? REST_STEP_MS : 0);
      const cursor: string | null = answer.cursor === "0" ? null : answer.cursor;
      // The node reads the next keys while these are stored.
      step = cursor === null || restMs > 0 ? null : this.#requestStep(cursor, startedAt);
      const others = this.#column.take(answer.readings, sentAt, answer.skipped);
      plan.onOthers?.(others);
      if (cursor === null || step !== null) continue;
      if (!(await this.#rest(restMs, plan))) return "void";
      step = this.#requestStep(cursor, startedAt);
    }
    this.#resumeFrom = null;
    // A scan of a Redis Cluster misses migrating keys, so the stored keys that it missed are read by name. `finish`
    // then removes those that are gone.
    if (this.#scope !== "known" && !(await this.#column.readUnseen(startedAt))) return "failed";
    if (plan.isVoid()) return "void";
    const gone = await this.#column.finish(startedAt, this.#scope);
    if (gone === null) return "failed";
    plan.onOthers?.(gone);
    this.completeFrom = startedAt;
    return "ended";
  }

  /** @returns how long to rest after a step that was just answered */
  #account({ count, sentAt }: Step, { share }: Plan): number {
    const { keys, roundTripMs } = this.#column.master.status();
    const now = this.#clock.now();
    this.#noteLooked(count, keys);
    // One round trip for the names, one for the keys.
    const networkMs = 2 * (roundTripMs ?? 0);
    const restMs = this.#stepSize.answered(now - sentAt, networkMs);
    // A sampled scan requests names ahead, which makes some steps so quick that normal ones would count as slow. So it
    // rests only after a step that took at least `SLOW_MS` beyond the network's time.
    if (share === undefined) return this.#scope === "sample" && now - sentAt < SLOW_MS + networkMs ? 0 : restMs;
    const looked = Math.min(count, keys ?? count);
    const { min, max } = this.#scope === "all" ? KEY_COST_MS : NAME_COST_MS;
    // The server's time for the step: the measured time without the network's, kept within the bounds for each key.
    // With a share of 0.1, a cost of 5 ms uses up 50 ms.
    const costMs = Math.min(now - sentAt, looked * max, Math.max(now - sentAt - networkMs, looked * min));
    this.#spentUntil = Math.max(this.#spentUntil, sentAt - CATCH_UP_MS) + costMs / share();
    return this.#spentUntil - now;
  }

  /** @returns false if the pass became void meanwhile */
  async #rest(restMs: number, { isVoid, isSuspended, waitForTurn }: Plan): Promise<boolean> {
    for (let leftMs = restMs; leftMs > 0 && !isVoid(); leftMs -= REST_STEP_MS)
      await sleep(this.#clock, Math.min(leftMs, REST_STEP_MS));
    while (isSuspended?.() && !isVoid()) await sleep(this.#clock, REST_STEP_MS);
    await waitForTurn?.();
    return !isVoid();
  }

  #requestStep(cursor: string, startedAt: MonotonicMs): Step {
    // Names alone take about half the time of a step that also reads the keys.
    const count = this.#stepSize.keys * (this.#scope === "all" ? 1 : 2);
    return {
      cursor,
      count,
      sentAt: this.#clock.now(),
      answer: this.#column.scanStep(startedAt, cursor, count, this.#scope),
    };
  }

  #noteLooked(count: number, total: number | null): void {
    this.#looked += count;
    const seconds = Math.max(1, this.#clock.now() - this.#startedAt) / 1000;
    const keys = total ?? this.#looked;
    this.#keysPerSecond = Math.round(Math.min(this.#looked, Math.max(keys, 1)) / seconds);
  }
}

/** The `COUNT` of a step: its initial value, its maximum when steps are quick, and its minimum after failures. */
const KEYS = 500;
export const STEP_KEYS_MAX = 1000;
const KEYS_MIN = 25;
/**
 * A step that is faster than this doubles the size of the next. One that takes over twice this time, and longer than
 * usual, resets the size to `KEYS`.
 */
const SLOW_MS = 20;
/**
 * On an idle node, a step takes up to this many times as long as the quickest one, because its keys are longer or other
 * nodes use the processor. The allowance is capped at `SLOW_MS` plus the round trip. Otherwise a node whose steps are
 * all slow would never get a rest.
 */
const IDLE_SPREAD = 4;
/** Shorter rests are accumulated, because a timer is not precise enough for them. */
const REST_MS_MIN = 2;

/** Adapts the size of a scan's steps, and the rests between them, to how quickly the node answers. */
export class StepSize {
  #keys = KEYS;
  /** The quickest step of the present length, milliseconds. */
  #quickestMs = Number.POSITIVE_INFINITY;
  #owedMs = 0;

  /** Keys to look at in the next step. */
  get keys(): number {
    return this.#keys;
  }

  /**
   * A step was answered.
   *
   * @param roundTripMs what the node takes to answer anything
   * @returns how long to leave the node alone now, milliseconds; 0 = go on
   */
  answered(tookMs: number, roundTripMs = 0): number {
    this.#quickestMs = Math.min(this.#quickestMs, tookMs);
    const idleMs = Math.min(IDLE_SPREAD * this.#quickestMs, SLOW_MS + roundTripMs);
    if (tookMs < SLOW_MS || this.#keys < KEYS) this.#setKeys(Math.min(STEP_KEYS_MAX, this.#keys * 2));
    else if (tookMs > Math.max(2 * SLOW_MS, idleMs)) this.#setKeys(KEYS);
    this.#owedMs += Math.max(0, tookMs - idleMs) / 2;
    if (this.#owedMs < REST_MS_MIN) return 0;
    const restMs = this.#owedMs;
    this.#owedMs = 0;
    return restMs;
  }

  /** A step brought no answer. */
  failed(): void {
    this.#setKeys(Math.max(KEYS_MIN, Math.round(this.#keys / 2)));
  }

  #setKeys(keys: number): void {
    if (keys === this.#keys) return;
    this.#keys = keys;
    this.#quickestMs = Number.POSITIVE_INFINITY;
  }
}
