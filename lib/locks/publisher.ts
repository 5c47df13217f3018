import { resourceIdOf, type Scan, type StreamEvents } from "@/lib/contract";
import { contextOf, membershipOf, type ViewContext } from "./context";
import type { InventoryOptions } from "./inventory-options";
import { CONFIRM_AFTER_MS, type LockStore } from "./lock-store";
import type { Admission } from "./mirror/admission";
import type { ColumnListener, NodeColumn } from "./mirror/column";
import type { KeyTable } from "./mirror/key-table";
import type { PollScheduler } from "./mirror/poll-scheduler";
import { scanSignature, withoutFigures } from "./mirror/scan-reasons";
import type { NodeWatch } from "./mirror/watch";
import { ServerChanges } from "./timeline/server-changes";

/** Changes within this time are published together, milliseconds: about as long as an acquire takes on all nodes. */
const SETTLE_MS = 3;
/** The same during a first scan, when each batch costs a read on every node. */
const FIRST_SCAN_SETTLE_MS = 100;
/** So many locks are judged in one turn of the event loop, in a few milliseconds. */
const CHUNK = 500;

export type LockDifference = StreamEvents["locks"];

type PublisherOptions = Pick<InventoryOptions, "masters" | "clock" | "wallClock" | "ownerOf"> &
  Pick<ViewContext, "clients">;

/** The local copy of the nodes' keys, and the readers that keep it current. */
interface Mirror {
  readonly table: KeyTable;
  readonly admission: Admission;
  readonly watches: readonly NodeWatch[];
  readonly scheduler: PollScheduler;
}

/** Collects the changes that the nodes report, has the changed locks judged together, and notifies the listeners. */
export class Publisher implements ColumnListener {
  readonly #options: PublisherOptions;
  readonly #mirror: Mirror;
  readonly #columns: readonly NodeColumn[];
  readonly #store: LockStore;
  readonly #listeners = new Set<(difference: LockDifference) => void>();
  readonly #serverChanges = new ServerChanges();
  /** To be judged. */
  readonly #backlog: Backlog;
  /** Locks that wait for a second reading, and up to when all nodes must be known by then; minus infinity where nodes agree. */
  readonly #unconfirmed = new Map<string, number>();
  #cancelSettle: (() => void) | null = null;
  #settleAt: number | null = null;
  #cancelSecondLook: (() => void) | null = null;
  #settling: Promise<void> | null = null;
  /** More locks wait than are judged in one turn. */
  #isBehind = false;
  #isOpen = false;
  #publishedScan = "";
  /** What the states of the nodes add to every lock, as text. */
  #nodeStates = "";

  constructor(mirror: Mirror, store: LockStore, options: PublisherOptions) {
    const { table, watches } = mirror;
    this.#options = options;
    this.#mirror = mirror;
    this.#columns = watches.map(({ column }) => column);
    this.#store = store;
    this.#backlog = new Backlog({
      now: () => options.clock.now(),
      *everything() {
        yield* table.resources();
        for (const resource of store.resources()) if (table.row(resource).length === 0) yield resource;
      },
      count: () => Math.max(table.size, store.size),
      isComing: (resource) => watches.some((watch) => watch.isReading(resource)),
    });
  }

  /** Nothing is judged before the nodes have had time to answer. */
  get isOpen(): boolean {
    return this.#isOpen;
  }

  get hasListeners(): boolean {
    return this.#listeners.size > 0;
  }

  /** How many locks wait to be read or judged; 0 when they are few. */
  get unjudged(): number {
    const { changed, affected } = this.#backlog;
    const waiting = this.#isBehind || affected > CHUNK ? changed + affected : 0;
    return Math.max(waiting, this.#mirror.scheduler.unread);
  }

  /** How complete the list is. */
  scan(): Scan {
    const nodes = this.#mirror.watches.map(({ scan }) => scan);
    const complete = nodes.filter(({ state }) => state === "complete").length;
    const unjudged = this.unjudged;
    return { complete, n: nodes.length, nodes, ...(unjudged > 0 ? { unjudged } : {}) };
  }

  /** The current time and node states, which every verdict depends on. */
  context(): ViewContext {
    const { masters, clock, wallClock, ownerOf, clients } = this.#options;
    const asOf = new Map<string, number | null>(this.#columns.map((column) => [column.master.id, column.asOf]));
    const readUntil = (node: string) => asOf.get(node) ?? Number.NEGATIVE_INFINITY;
    return {
      ...contextOf(masters, { now: clock.now(), readAt: Math.round(wallClock()) }),
      ownerOf,
      readUntil,
      serverChangedAt: this.#serverChanges.changedAt,
      clients,
    };
  }

  open(): void {
    this.#isOpen = true;
    this.#nodeStates = this.#nodeStatesNow();
    // No node has been read yet.
    if (this.#columns.some(({ isSilent }) => !isSilent)) this.reachabilityChanged();
  }

  stop(): void {
    this.#isOpen = false;
    this.#cancelSettle?.();
    this.#cancelSecondLook?.();
    this.#listeners.clear();
  }

  /** Differences from now on. @returns unsubscribes */
  subscribe(listener: (difference: LockDifference) => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /** The state of a node changed. Most such changes affect no lock. */
  noteStatus(): void {
    this.#serverChanges.observe(this.#columns, this.#options.clock.now());
    const nodeStates = this.#nodeStatesNow();
    if (nodeStates === this.#nodeStates) return;
    this.#nodeStates = nodeStates;
    this.reachabilityChanged();
  }

  /** Once the locks lost in a failover have left the list, a missing key is a release again. */
  forgetServerChanges(): void {
    const { changed, affected } = this.#backlog;
    if (this.#settling === null && changed + affected === 0) this.#serverChanges.forgetScanned(this.#columns);
  }

  /** All locks are judged again. */
  reachabilityChanged(): void {
    this.#backlog.addEverything();
    this.#settleSoon(this.#backlog.affectedDelayMs);
  }

  /** The lock is judged again. */
  keyChanged(resource: string): void {
    this.#backlog.add(resource);
    this.#settleSoon();
  }

  scanChanged(): void {
    this.#settleSoon();
  }

  /** Judges and publishes everything that changed. Never rejects. */
  settle(): Promise<void> {
    this.#cancelSettle?.();
    this.#cancelSettle = null;
    this.#settleAt = null;
    if (!this.#isOpen) return Promise.resolve();
    this.#settling ??= this.#work().finally(() => {
      this.#settling = null;
      this.#isBehind = false;
      const { changed, affected, affectedDelayMs } = this.#backlog;
      if (changed > 0) this.#settleSoon();
      else if (affected > 0) this.#settleSoon(affectedDelayMs);
    });
    return this.#settling;
  }

  /** Judges unconfirmed verdicts a second time, after `CONFIRM_AFTER_MS`. */
  async confirmVerdicts(): Promise<void> {
    if (this.#unconfirmed.size === 0) return;
    await new Promise<void>((resolve) => this.#options.clock.schedule(CONFIRM_AFTER_MS, resolve));
    this.#checkAgain();
    await this.settle();
  }

  /** Judges resources by the stored keys. @param isCertain without a second reading: the console itself just acted */
  publish(resources: readonly string[], isCertain: boolean): void {
    const store = this.#store;
    const context = this.context();
    this.#serverChanges.observe(this.#columns, context.now);
    const heard = this.#columns.map((column) => ({ column, roundTripMs: column.master.status().roundTripMs }));
    const changed: string[] = [];
    const removed: string[] = [];
    for (const resource of resources) {
      if (this.#mirror.scheduler.needsReading(resource)) {
        this.keyChanged(resource);
        continue;
      }
      // Before judging, for the limits; after it, to drop keys that left the list.
      this.#mirror.admission.review(resource);
      const states = heard.map(({ column, roundTripMs }) => column.stateOf(resource, roundTripMs));
      const judgement = store.judge(resource, states, context, isCertain);
      if (judgement.kind === "changed") changed.push(resource);
      else if (judgement.kind === "removed") removed.push(resourceIdOf(resource));
      this.#mirror.admission.review(resource);
      if (judgement.kind === "unconfirmed")
        this.#unconfirmed.set(resource, judgement.isDisputed ? context.now : Number.NEGATIVE_INFINITY);
      else this.#unconfirmed.delete(resource);
    }
    if (this.#unconfirmed.size > 0) this.#checkAgainSoon();
    this.#notify(context, changed, removed);
  }

  #notify(context: ViewContext, changed: readonly string[], removed: string[]): void {
    const scan = this.scan();
    const scanText = scanSignature(scan);
    if (changed.length === 0 && removed.length === 0 && scanText === this.#publishedScan) return;
    this.#publishedScan = scanText;
    const store = this.#store;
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
    for (const listener of this.#listeners) listener(difference);
  }

  #checkAgainSoon(): void {
    this.#cancelSecondLook ??= this.#options.clock.schedule(CONFIRM_AFTER_MS, () => this.#checkAgain());
  }

  #checkAgain(): void {
    this.#cancelSecondLook?.();
    this.#cancelSecondLook = null;
    for (const resource of this.#unconfirmed.keys()) this.#backlog.add(resource);
    this.#settleSoon();
  }

  get #settleMs(): number {
    return this.#columns.some(({ isSilent, asOf }) => !isSilent && asOf === null) ? FIRST_SCAN_SETTLE_MS : SETTLE_MS;
  }

  #settleSoon(delayMs = this.#settleMs): void {
    if (!this.#isOpen || this.#settling !== null) return;
    const at = this.#options.clock.now() + delayMs;
    if (this.#settleAt !== null && this.#settleAt <= at) return;
    this.#cancelSettle?.();
    this.#settleAt = at;
    this.#cancelSettle = this.#options.clock.schedule(delayMs, () => void this.settle());
  }

  async #work(): Promise<void> {
    for (;;) {
      const changed = await this.#confirmed(this.#backlog.takeChanged(CHUNK));
      // Changes that arrived meanwhile are included.
      for (const resource of changed) this.#backlog.drop(resource);
      const batch = [...changed, ...this.#backlog.takeAffected(CHUNK - changed.length)];
      if (!this.#isOpen) return;
      this.publish(batch, false);
      if (batch.length < CHUNK) return;
      this.#isBehind = true;
      // Let requests and timers run.
      await new Promise<void>((resolve) => this.#options.clock.schedule(0, resolve));
    }
  }

  /** @returns without disputed locks that some node has not reported yet: it may be slow, or become unreachable */
  async #confirmed(changed: readonly string[]): Promise<readonly string[]> {
    if (changed.length === 0) return changed;
    const neededOf = (resource: string) => this.#unconfirmed.get(resource) ?? Number.NEGATIVE_INFINITY;
    const isDisputed = changed.some((resource) => Number.isFinite(neededOf(resource)));
    const changesReadUntil = await this.#mirror.scheduler.confirm(changed, isDisputed);
    const sure = changed.filter((resource) => neededOf(resource) <= changesReadUntil);
    if (sure.length < changed.length) this.#checkAgainSoon();
    return sure;
  }

  #nodeStatesNow(): string {
    const columns = this.#columns;
    const nodes = columns.map(({ master }) => ({ node: master.id }));
    // How long a node has been unreachable changes no lock.
    const silences = columns.map(({ isSilent, scan }) => (isSilent ? withoutFigures(scan.reason) : null));
    return JSON.stringify([membershipOf(nodes, this.context()), silences]);
  }
}

/** When a node becomes unreachable or reachable, all locks are judged after this time, milliseconds: other nodes often follow. */
const AFFECTED_MS = 150;
/** When there are more locks than this, judging all of them is followed by a pause as long as it took, at most so long. */
const AFFECTED_FEW = 1000;
const AFFECTED_REST_MS_MAX = 500;

interface BacklogSetup {
  /** Monotonic milliseconds. */
  now(): number;
  /** Every resource that a node has or that is published. May change while it is iterated. */
  everything(): Iterable<string>;
  /** How many those are, about. */
  count(): number;
  /** Whether a key changed and is not read yet on some node. */
  isComing(resource: string): boolean;
}

/** A lock that is still being read on some node waits for it so long at most, milliseconds; longer while very many locks wait. */
const COMING_MS_MAX = 25;
const COMING_MANY_MS_MAX = 500;
const MANY = 1000;
/** So many of them are skipped in one search. */
const COMING_MAX = 1000;

/**
 * Resources that wait to be judged: those that changed, and all of them when a node became unreachable or reachable.
 *
 * All resources are iterated, not copied: copying a hundred thousand would take a tenth of a second.
 */
export class Backlog {
  readonly #setup: BacklogSetup;
  /** Since when each waits. */
  readonly #changed = new Map<string, number>();
  #lap: Iterator<string> | null = null;
  #lapDone = 0;
  /** All resources are wanted again. The lap under way is finished first, or the last ones would never be judged. */
  #isLapWanted = false;
  #lapSince = 0;
  #notBefore = Number.NEGATIVE_INFINITY;

  constructor(setup: BacklogSetup) {
    this.#setup = setup;
  }

  /** How many wait because they changed. */
  get changed(): number {
    return this.#changed.size;
  }

  /** About how many wait because of a node. */
  get affected(): number {
    if (this.#lap !== null) return Math.max(1, this.#setup.count() - this.#lapDone);
    return this.#isLapWanted ? this.#setup.count() : 0;
  }

  /** How long those should wait now, milliseconds. */
  get affectedDelayMs(): number {
    if (this.affected <= AFFECTED_FEW) return AFFECTED_MS;
    return Math.max(AFFECTED_MS, this.#notBefore - this.#setup.now());
  }

  add(resource: string): void {
    if (!this.#changed.has(resource)) this.#changed.set(resource, this.#setup.now());
  }

  addEverything(): void {
    this.#isLapWanted = true;
  }

  /** It was judged already. */
  drop(resource: string): void {
    this.#changed.delete(resource);
  }

  /** Takes resources that changed. */
  takeChanged(max: number): readonly string[] {
    const batch: string[] = [];
    const now = this.#setup.now();
    const comingMsMax = this.#changed.size > MANY ? COMING_MANY_MS_MAX : COMING_MS_MAX;
    let coming = 0;
    for (const [resource, since] of this.#changed) {
      if (batch.length >= max || coming >= COMING_MAX) return batch;
      if (now - since < comingMsMax && this.#setup.isComing(resource)) {
        coming += 1;
        continue;
      }
      batch.push(resource);
      this.#changed.delete(resource);
    }
    return batch;
  }

  /** Takes resources that wait because of a node. */
  takeAffected(max: number): readonly string[] {
    const batch: string[] = [];
    if (this.affected > AFFECTED_FEW && this.#setup.now() < this.#notBefore) return batch;
    while (batch.length < max) {
      const next = this.#nextAffected();
      if (next === null) break;
      batch.push(next);
    }
    return batch;
  }

  #nextAffected(): string | null {
    if (this.#lap === null) {
      if (!this.#isLapWanted) return null;
      this.#isLapWanted = false;
      this.#lap = this.#setup.everything()[Symbol.iterator]();
      this.#lapDone = 0;
      this.#lapSince = this.#setup.now();
    }
    const { value, done } = this.#lap.next();
    if (done !== true) {
      this.#lapDone += 1;
      return value;
    }
    this.#lap = null;
    const now = this.#setup.now();
    this.#notBefore = now + Math.min(AFFECTED_REST_MS_MAX, now - this.#lapSince);
    return null;
  }
}
