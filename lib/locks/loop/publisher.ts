import { resourceIdOf, type Scan, type StreamEvents } from "@/lib/contract";
import { type Clock, sleep } from "@/lib/engine/core";
import type { Failures } from "../common/failures";
import { shareRuns } from "../common/shared-work";
import type { LockStore, Recheck } from "../diagnose/lock-store";
import type { LockRow } from "../diagnose/rows/row";
import type { ViewContext } from "../observe/context";
import type { KeyChange } from "../observe/mirror/column";
import type { Mirror } from "../observe/mirror/mirror";
import { scanSignature } from "../observe/mirror/scan-reasons";

/** An acquire or a release has reached all nodes after this time. */
const SECOND_READING_MS = 60;
/** A lock that changes hands all the time is shown as it is after this many readings. */
const READINGS_MAX = 15;
const READ_KEYS_MAX = 500;
const SECOND_READING: Recheck = { kind: "second_reading" };

export type LockDifference = StreamEvents["locks"];

interface PublisherSetup {
  readonly clock: Clock;
  readonly mirror: Mirror;
  readonly store: LockStore;
  readonly failures: Failures;
  context(): ViewContext;
  /** Learns what has happened to the servers, which may explain a reading. */
  checkServers(): void;
  scan(): Scan;
  /** Returns a resource to the backlog, because its assessment must wait for a reading or a trace. */
  postpone(resource: string): void;
  onChanged(row: LockRow): void;
}

/**
 * Passes the mirrored keys to the store, and tells the listeners what has changed.
 *
 * When nodes newly disagree, an acquire or a release may just be under way. The store then returns a *finding*, a text
 * of the verdict and each node's fingerprint, and the lock is read again. It is published when two readings in a row
 * have the same finding, when the nodes agree, or after `READINGS_MAX` readings.
 */
export class Publisher {
  readonly #setup: PublisherSetup;
  readonly #listeners = new Set<(difference: LockDifference) => void>();
  /** The findings that wait for a second reading, by resource. */
  readonly #awaitingSecondReading = new Map<string, { readonly finding: string; readonly readings: number }>();
  /** By resource, each node's first change since the lock was last judged. Its `write` is that of the latest change. */
  readonly #changes = new Map<string, KeyChange[]>();
  readonly #failed = new Set<string>();
  #publishedScan = "";
  #isStopped = false;

  constructor(setup: PublisherSetup) {
    this.#setup = setup;
  }

  get hasListeners(): boolean {
    return this.#listeners.size > 0;
  }

  /** Whether any lock waits for its second reading. */
  get needsSecondReading(): boolean {
    return this.#awaitingSecondReading.size > 0;
  }

  /** @returns unsubscribes */
  subscribe(listener: (difference: LockDifference) => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  noteChange(resource: string, change: KeyChange): void {
    // A change without any known time is not stored, since a scan can report a hundred thousand of them.
    if (![change.readAt, change.writtenAt, change.knownUntil].some(Number.isFinite)) return;
    const changes = this.#changes.get(resource) ?? [];
    const first = changes.find(({ node }) => node === change.node);
    if (first === undefined) this.#changes.set(resource, [...changes, change]);
    else changes[changes.indexOf(first)] = { ...first, isSingleWrite: false, write: change.write ?? first.write };
  }

  /** The locks whose assessment has thrown since the last call. */
  takeFailed(): readonly string[] {
    const failed = [...this.#failed];
    this.#failed.clear();
    return failed;
  }

  stop(): void {
    this.#isStopped = true;
    this.#listeners.clear();
    this.#awaitingSecondReading.clear();
  }

  /** Assesses locks from the mirror, and notifies the listeners. */
  publish(resources: readonly string[], findRecheck: (resource: string) => Recheck = () => SECOND_READING): void {
    if (this.#isStopped) return;
    const { mirror, store } = this.#setup;
    this.#setup.checkServers();
    const context = this.#setup.context();
    const roundTripsMs = mirror.columns.map(({ master }) => master.status().roundTripMs);
    const changed: string[] = [];
    const removed: string[] = [];
    const publishOne = (resource: string): void => {
      if (
        mirror.needsReading(resource) ||
        (store.rows.all.has(resource) && mirror.mayBeRenewed(resource, context.now))
      ) {
        this.#setup.postpone(resource);
        return;
      }
      // `review` drops keys that cannot be locks, or for which the mirror has no room. It keeps those of a listed lock,
      // so it runs again after `judge`, which may remove the lock from the list.
      mirror.admission.review(resource);
      const states = mirror.columns.map((column, index) => column.stateOf(resource, roundTripsMs[index] ?? null));
      const judgement = store.judge(resource, states, context, findRecheck(resource), this.#changes.get(resource));
      if (judgement.kind === "postponed") {
        this.#setup.postpone(resource);
        return;
      }
      mirror.admission.review(resource);
      const row = judgement.kind === "changed" ? store.rows.all.get(resource) : undefined;
      if (row !== undefined) this.#setup.onChanged(row);
      if (judgement.kind === "changed") changed.push(resource);
      else if (judgement.kind === "removed") removed.push(resourceIdOf(resource));
      if (judgement.kind === "unconfirmed") {
        this.#awaitingSecondReading.set(resource, {
          ...judgement,
          readings: (this.#awaitingSecondReading.get(resource)?.readings ?? 0) + 1,
        });
        return;
      }
      this.#awaitingSecondReading.delete(resource);
      this.#changes.delete(resource);
    };
    for (const resource of resources) {
      try {
        publishOne(resource);
      } catch (error) {
        this.#failed.add(resource);
        this.#setup.failures.note("assessment", error);
      }
    }
    this.#notify(context, changed, removed);
  }

  /** Rereads the locks that wait for a second reading, and publishes them. */
  readonly takeSecondReadings = shareRuns(async (): Promise<void> => {
    const doubts = [...this.#awaitingSecondReading];
    if (doubts.length > 0) await sleep(this.#setup.clock, SECOND_READING_MS);
    while (doubts.length > 0 && !this.#isStopped) {
      const slice = new Map(doubts.splice(0, READ_KEYS_MAX));
      if (!(await this.#setup.mirror.reread([...slice.keys()]))) continue;
      this.publish([...slice.keys()], (resource) => {
        const doubt = slice.get(resource);
        if (doubt === undefined) return SECOND_READING;
        return doubt.readings >= READINGS_MAX ? { kind: "none" } : { kind: "same_finding", finding: doubt.finding };
      });
    }
  });

  #notify(context: ViewContext, changed: readonly string[], removed: string[]): void {
    const scan = this.#setup.scan();
    const signature = scanSignature(scan);
    if (changed.length === 0 && removed.length === 0 && signature === this.#publishedScan) return;
    this.#publishedScan = signature;
    const { store } = this.#setup;
    let locks: LockDifference["changed"] | null = null;
    const difference: LockDifference = {
      readAt: context.readAt,
      // Made only when it is read: a page reads the rows that it shows instead.
      get changed() {
        locks ??= changed.map((resource) => store.published(resource, context));
        return locks;
      },
      removed,
      scan,
    };
    for (const listener of this.#listeners) this.#setup.failures.attempt("listeners", () => listener(difference));
  }
}
