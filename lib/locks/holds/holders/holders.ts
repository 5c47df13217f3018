// Receives the events of traces, and passes on what they mean for holds. Times are monotonic milliseconds.

import type { TracedChange, TraceView } from "../../observe/context";
import type { NodeKeyState } from "../../observe/mirror/key-state";
import type { KeyEvent, KeyEvents } from "../../observe/traces/key-events";
import { decideTracedEnd } from "../ending/ending";
import type { EntryCount } from "./entry-count";
import { HoldConnections } from "./hold-connections";
import { KeyHolds, type Outcome } from "./key-holds";
import { LateReleases, recordLateRelease } from "./late-releases";
import { ReleaseLearner } from "./learning";
import { HoldMatcher, listTraced, TRACE_LAG_MS } from "./matches";
import type { HoldersSetup } from "./setup";
import { TracedWaiters } from "./traced-waiters";
import { UnreadHolds } from "./unread-holds";

const WRITES: ReadonlySet<KeyEvent["kind"]> = new Set(["found", "acquired", "ttl_set", "deleted", "overwritten"]);

export class Holders implements TraceView {
  readonly connections: HoldConnections;
  readonly waiters: TracedWaiters;
  readonly #setup: HoldersSetup;
  readonly #byKey = new Map<number, KeyHolds>();
  readonly #matches: HoldMatcher;
  readonly #unread: UnreadHolds;
  readonly #learning: ReleaseLearner;
  readonly #lateReleases = new LateReleases();

  constructor(setup: HoldersSetup) {
    this.#setup = setup;
    this.#matches = new HoldMatcher(setup, this.#byKey);
    this.connections = new HoldConnections(setup, this.#matches);
    this.waiters = new TracedWaiters(setup, this.#byKey);
    this.#unread = new UnreadHolds(setup);
    this.#learning = new ReleaseLearner(setup);
  }

  noteEvents(node: string, { keyId, resource, at, events }: KeyEvents): void {
    const { holds, layouts } = this.#setup;
    const key = this.#byKey.getOrInsertComputed(keyId, () => new KeyHolds(resource, layouts));
    for (const outcome of key.add(events, at)) {
      if (outcome.kind === "ended") this.#noteEnd(node, resource, outcome);
      else this.#lateReleases.add({ ...outcome, resource, at });
    }
    const isListed = holds.findCurrent(resource) !== undefined;
    const acquirer = key.latest?.acquirer;
    for (const { kind } of events) {
      if (kind === "acquired" && acquirer) holds.values.noteAcquire(node, acquirer.address, acquirer.values);
      if (kind === "thread_refused") this.waiters.noteRefusedThread(resource);
      if (isListed && kind === "refused") this.waiters.noteRefusal(resource);
      if (isListed && WRITES.has(kind)) this.connections.noteWrite(resource);
    }
  }

  dropKey(keyId: number): void {
    this.#byKey.delete(keyId);
  }

  /**
   * Records the writes, late releases and unread holds (those that only a trace saw) that had to wait for the mirror,
   * or for the traces of other nodes. Call it in each turn of the loop.
   */
  settle(now: number): void {
    this.connections.compareWritten();
    for (const release of this.#lateReleases.takeFirst(now - TRACE_LAG_MS, this.#setup.traces.all))
      recordLateRelease(this.#setup, release, now);
    this.#unread.settle(now);
  }

  /** Samples the waiters, and forgets old traced holds. Call it about once a second. */
  sample(now: number): void {
    for (const key of this.#byKey.values()) key.forgetOld(now);
    this.waiters.sample(now);
  }

  /** Counts the traced holds that still wait for a reading. */
  finish(): void {
    this.#unread.settle(Number.POSITIVE_INFINITY);
  }

  /** Whether the traces show that the hold was kept or has ended; `behind` until they reach the reading in `states`. */
  compare(resource: string, states: readonly NodeKeyState[]): TracedChange | "behind" | null {
    return this.#matches.compare(resource, states);
  }

  /** Sets the connections of a lock's current hold from the trace, and resumes sampling its stored waiters. */
  attribute(resource: string): void {
    this.waiters.resumeStored(resource);
    this.connections.attribute(resource);
  }

  /** The count of a reentrant lock, if it rises and falls without reaching zero. */
  findCyclingCount(node: string, resource: string): EntryCount | null {
    const followed = this.#setup.traces.findKey(node, resource);
    const { end, count } = (followed && this.#byKey.get(followed.key.id)?.latest) ?? {};
    return end === null && count?.isCycling ? count : null;
  }

  /** When the count of a reentrant lock last changed; undefined unless a trace shows the count cycling. */
  findCountChange(resource: string): number | undefined {
    const { traces, holds } = this.#setup;
    if (!traces.isRunning) return undefined;
    return listTraced(holds.table.current.get(resource)).find(({ count }) => count?.isCycling)?.count?.changedAt;
  }

  #noteEnd(node: string, resource: string, { hold, end, deletion }: Extract<Outcome, { kind: "ended" }>): void {
    this.#matches.recordEnd(node, hold);
    this.#unread.add({ resource, node, hold, end });
    if (decideTracedEnd(end) !== "released") return;
    const at = deletion === null ? (end.lastTtlAt ?? end.at) : end.at;
    const proof = this.#learning.noteRelease({ resource, node, hold, deletion, at, recorded: hold.recorded?.hold });
    if (proof !== null) this.#setup.onConfirmed(resource, proof);
  }
}
