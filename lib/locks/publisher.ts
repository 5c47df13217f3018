import { resourceIdOf, type Scan, type StreamEvents } from "@/lib/api/contract";
import type { Clock } from "@/lib/engine/core";
import { membershipOf, type ViewContext } from "./context";
import type { LockStore } from "./lock-store";
import type { ColumnListener, NodeColumn } from "./mirror/column";
import { scanSignature, withoutFigures } from "./mirror/scan-reasons";
import { Backlog, type BacklogSetup } from "./verdict/backlog";
import { CONFIRM_AFTER_MS } from "./verdict/unconfirmed";

/** Changes within this time are published together, milliseconds: about as long as an acquire takes on all nodes. */
const SETTLE_MS = 3;
/** So many locks are judged in one turn of the event loop, in a few milliseconds. */
const CHUNK = 500;

export type LockDifference = StreamEvents["locks"];

export interface PublisherOptions extends Omit<BacklogSetup, "now"> {
  readonly clock: Clock;
  columns(): readonly NodeColumn[];
  readonly store: LockStore;
  context(): ViewContext;
  scan(): Scan;
  /**
   * Reads changed resources again on the nodes that are not current. Never rejects.
   * @param isDisputed also wait for changes under way on the other nodes @returns up to when all reachable nodes are known, monotonic ms
   */
  confirm(changed: readonly string[], isDisputed: boolean): Promise<number>;
}

/** Collects the changes that the nodes report, has the changed locks judged together, and notifies the listeners. */
export class Publisher implements ColumnListener {
  readonly #options: PublisherOptions;
  readonly #listeners = new Set<(difference: LockDifference) => void>();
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

  constructor(options: PublisherOptions) {
    this.#options = options;
    const { clock } = options;
    this.#backlog = new Backlog({ ...options, now: () => clock.now() });
  }

  /** Before that nothing is judged: during the first scans every lock seems to be on a minority. */
  get isOpen(): boolean {
    return this.#isOpen;
  }

  get hasListeners(): boolean {
    return this.#listeners.size > 0;
  }

  /** How many locks wait to be judged; 0 when they are few. */
  get backlog(): number {
    const { changed, affected } = this.#backlog;
    return this.#isBehind || affected > CHUNK ? changed + affected : 0;
  }

  open(): void {
    this.#isOpen = true;
    this.#nodeStates = this.#nodeStatesNow();
    // No node has been read yet.
    if (this.#options.columns().some(({ isSilent }) => !isSilent)) this.reachabilityChanged();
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
    const nodeStates = this.#nodeStatesNow();
    if (nodeStates === this.#nodeStates) return;
    this.#nodeStates = nodeStates;
    this.reachabilityChanged();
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
    const { store } = this.#options;
    const context = this.#options.context();
    const heard = this.#options
      .columns()
      .map((column) => ({ column, roundTripMs: column.master.status().roundTripMs }));
    const changed: string[] = [];
    const removed: string[] = [];
    for (const resource of resources) {
      const states = heard.map(({ column, roundTripMs }) => column.stateOf(resource, roundTripMs));
      const judgement = store.judge(resource, states, context, isCertain);
      if (judgement.kind === "changed") changed.push(resource);
      else if (judgement.kind === "removed") removed.push(resourceIdOf(resource));
      if (judgement.kind === "unconfirmed")
        this.#unconfirmed.set(resource, judgement.isDisputed ? context.now : Number.NEGATIVE_INFINITY);
      else this.#unconfirmed.delete(resource);
    }
    if (this.#unconfirmed.size > 0) this.#checkAgainSoon();
    this.#notify(context, changed, removed);
  }

  #notify(context: ViewContext, changed: readonly string[], removed: string[]): void {
    const scan = this.#options.scan();
    const scanText = scanSignature(scan);
    if (changed.length === 0 && removed.length === 0 && scanText === this.#publishedScan) return;
    this.#publishedScan = scanText;
    const { store } = this.#options;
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

  #settleSoon(delayMs = SETTLE_MS): void {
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
    const changesReadUntil = await this.#options.confirm(changed, isDisputed);
    const sure = changed.filter((resource) => neededOf(resource) <= changesReadUntil);
    if (sure.length < changed.length) this.#checkAgainSoon();
    return sure;
  }

  #nodeStatesNow(): string {
    const columns = this.#options.columns();
    const nodes = columns.map(({ master }) => ({ node: master.id }));
    // How long a node has been unreachable changes no lock.
    const silences = columns.map(({ isSilent, scan }) => (isSilent ? withoutFigures(scan.reason) : null));
    return JSON.stringify([membershipOf(nodes, this.#options.context()), silences]);
  }
}
