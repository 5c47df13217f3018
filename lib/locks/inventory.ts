import {
  type AuditEntry,
  type ClientDetail,
  type ClientList,
  type Cluster,
  type LockDetail,
  type LockList,
  type LockState,
  type LocksQuery,
  maySeeKey,
  maySeeLock,
  type Reader,
  type Scan,
  SNAPSHOT_LOCKS_MAX,
  type StreamEvents,
} from "@/lib/api/contract";
import type { NodeId } from "@/lib/engine/core";
import type { Client } from "./clients/client";
import type { HolderFacts } from "./clients/directory";
import { describeClient, listClients } from "./clients/listing";
import { ClientRegistry } from "./clients/registry";
import { detailOf } from "./detail/detail";
import { describeForcedLeftovers } from "./detail/hints";
import { addWaitingClients, createQueueReader } from "./detail/waiters";
import type { InventoryOptions } from "./inventory-options";
import { PageFeed, type PageView, pageOf } from "./list/page";
import { LockStore } from "./lock-store";
import { Admission } from "./mirror/admission";
import type { ColumnListener } from "./mirror/column";
import { earliestEnd, type NodeKeyState, withoutContent } from "./mirror/key-state";
import { KeyTable } from "./mirror/key-table";
import { Patterns } from "./mirror/patterns";
import { PollScheduler } from "./mirror/poll-scheduler";
import { NodeWatch } from "./mirror/watch";
import { type AdviceFacts, advise } from "./problems/advice";
import { buildBlockingTree } from "./problems/blocking";
import { Causes, type CausesNow } from "./problems/causes";
import type { QueueReader } from "./problems/queues";
import { type LockDifference, Publisher } from "./publisher";
import { entriesByLock } from "./timeline/operator-actions";

/** How long the start waits for the first scans, milliseconds. */
const FIRST_READING_MS_MAX = 2000;
/** How long a list, and the start, waits for locks to be judged, milliseconds. */
const SETTLE_MS_MAX = 1000;
/** How long a read waits for the names of new clients, so that a slow node does not delay it. */
const CLIENTS_MS_MAX = 300;
/** A list checks so often whether to go on waiting, milliseconds. */
const STEP_MS = 100;
/** Between two scans for missed changes, milliseconds. */
const VERIFY_EVERY_MS = 30_000;
const READ_KEYS_MAX = 500;

/** All locks on all nodes, kept current by one loop for each node. */
export class Inventory {
  readonly clients: ClientRegistry;
  readonly #options: InventoryOptions;
  readonly #table: KeyTable;
  readonly #watches: readonly NodeWatch[];
  readonly #store: LockStore;
  readonly #queueReader: QueueReader;
  readonly #causes: Causes;
  readonly #scheduler: PollScheduler;
  readonly #patterns: Patterns;
  readonly #publisher: Publisher;
  readonly #unsubscribes: (() => void)[] = [];
  #isStopped = false;

  constructor(options: InventoryOptions) {
    this.#options = options;
    const { masters, clock, isShared = false, layouts, verifyEveryMs = VERIFY_EVERY_MS } = options;
    this.#patterns = new Patterns(options.patterns, options.rules);
    this.#table = new KeyTable(masters.length, options.rowsMax, options.memoryBytes);
    this.#store = new LockStore(options);
    this.#queueReader = createQueueReader(masters, layouts);
    this.#causes = new Causes(this.#store);
    this.clients = new ClientRegistry({
      masters,
      clock,
      wallClock: options.wallClock,
      rows: this.#store.rows.all,
      isVisible: (resource) => this.#patterns.keeps(resource, false),
      readLocks: (resources) => this.#scheduler.readNow(resources, this.#watches),
      onChange: (resource) => this.#publisher.keyChanged(resource),
    });
    const listener: ColumnListener = {
      keySkipped: (key) => this.clients.records.noteKey(key),
      keyChanged: (resource) => this.#publisher.keyChanged(resource),
      scanChanged: () => this.#publisher.scanChanged(),
      reachabilityChanged: () => this.#publisher.reachabilityChanged(),
    };
    let wasAnyListed = false;
    const hasListed = () => {
      wasAnyListed ||= this.#store.size > 0;
      return wasAnyListed;
    };
    const isActive = () => this.#scheduler.isActive();
    const admission = new Admission({
      ...options,
      table: this.#table,
      patterns: this.#patterns,
      findCertainty: (resource) => this.#store.rows.all.get(resource)?.asRead.certainty,
      isClientToken: (fingerprint) => this.clients.records.owners.has(fingerprint),
      isClient: (clientId) => this.clients.records.clients.has(clientId),
    });
    const own = { table: this.#table, admission, patterns: this.#patterns, listener, isActive, hasListed };
    const common = { clock, layouts, isShared, verifyEveryMs, ...own };
    this.#watches = masters.map((master, nodeIndex) => new NodeWatch({ ...common, master, nodeIndex }));
    this.#scheduler = new PollScheduler(clock, this.#watches, () => this.#sweep());
    const mirror = { table: this.#table, admission, watches: this.#watches, scheduler: this.#scheduler };
    this.#publisher = new Publisher(mirror, this.#store, { ...options, clients: this.clients });
    const unsubscribe = options.rules?.onChange(() => {
      this.#store.invalidate();
      for (const watch of this.#watches) watch.applyRules();
      this.#publisher.reachabilityChanged();
    });
    if (unsubscribe !== undefined) this.#unsubscribes.push(unsubscribe);
  }

  /** Starts reading. Resolves when every node was scanned, or after a short time: locks then appear as they are found. */
  async start(): Promise<void> {
    for (const watch of this.#watches) {
      this.#unsubscribes.push(watch.column.master.onChange(() => this.#statusChanged(watch)));
    }
    await this.#scheduler.soon(this.#begin(), FIRST_READING_MS_MAX);
    await this.#scheduler.soon(this.#publisher.settle(), SETTLE_MS_MAX);
    await this.#scheduler.soon(this.clients.start(), CLIENTS_MS_MAX);
  }

  stop(): void {
    this.#isStopped = true;
    this.clients.stop();
    this.#scheduler.stop();
    this.#publisher.stop();
    for (const unsubscribe of this.#unsubscribes.splice(0)) unsubscribe();
  }

  /** Calls back with each difference. While there are listeners, nodes are polled often. @returns unsubscribes */
  subscribe(listener: (difference: LockDifference) => void): () => void {
    const unsubscribe = this.#publisher.subscribe(listener);
    this.#scheduler.setWatched(true);
    return () => {
      unsubscribe();
      this.#scheduler.setWatched(this.#publisher.hasListeners);
    };
  }

  /** One page of the list, after a short wait for current readings. */
  async list(query: LocksQuery, reader?: Reader): Promise<LockList> {
    if (this.#options.waitsForStatus) {
      await this.#decideClients((client) => client.hasLocks);
      this.#updateWaits();
    }
    await this.#freshen();
    const context = this.#publisher.context();
    const page = pageOf(this.#store, { ...query, reader }, context);
    return { readAt: context.readAt, ...page, scan: this.scan() };
  }

  /** What needs attention now, by its cause. @param isFresh false = as it was last read, without a request to any node */
  async causes(cluster: Cluster, isFresh = true): Promise<CausesNow> {
    if (isFresh) await this.#freshen();
    const context = this.#publisher.context();
    return this.#causes.at(cluster, context, (resource) =>
      this.#addAdviceFacts(this.#store.published(resource, context), this.#store.statesOf(resource)),
    );
  }

  /** Advice for a listed lock, without a request to any node. */
  adviseListed(lock: LockState): LockDetail["advice"] {
    return advise(this.#addAdviceFacts(lock, this.#store.statesOf(lock.resource)));
  }

  /** Every listed lock, as last read. */
  listNames(): Iterable<Pick<LockState, "resource" | "confirmedBy" | "certainty">> {
    return this.#store.rows.all.values();
  }

  /** Whether someone may learn the name of a key. */
  isVisibleTo(reader: Reader, resource: string): boolean {
    const row = this.#store.rows.all.get(resource);
    return row === undefined ? maySeeKey(reader, resource) : maySeeLock(reader, row);
  }

  /** The first event of the stream. */
  async snapshot(): Promise<Omit<StreamEvents["snapshot"], "cluster">> {
    await this.#freshen();
    const context = this.#publisher.context();
    const { locks, total } = pageOf(this.#store, { q: "", sort: "verdict", limit: SNAPSHOT_LOCKS_MAX }, context);
    return { readAt: context.readAt, locks, total, scan: this.scan() };
  }

  /** The rows of one page; call `next` after each difference. */
  follow(view: PageView): PageFeed {
    return new PageFeed(this.#store, view, { context: () => this.#publisher.context(), scan: () => this.scan() });
  }

  /** One lock, read from every node now; also when it is free. */
  async detail(resource: string, reader?: Reader): Promise<LockDetail> {
    this.#scheduler.noteRequest();
    let states = await this.#readLock(resource);
    const fingerprint = this.#store.viewOf(resource, states, this.#publisher.context()).holder?.fingerprint;
    if (fingerprint !== undefined) await this.#identify(resource, fingerprint, states);
    if (this.#options.waitsForStatus) {
      await this.clients.decide((client) => client.view === this.clients.findClient(fingerprint ?? null, states));
      // That can take seconds, in which the lock may have been renewed or released.
      if (this.clients.records.clients.size > 0) states = await this.#readLock(resource);
    }
    if (this.#publisher.isOpen && this.#patterns.keeps(resource, false)) this.#publisher.publish([resource], false);
    if (this.#options.waitsForStatus) this.#updateWaits();
    const lock = this.#store.viewOf(resource, states, this.#publisher.context());
    if (reader !== undefined && !this.#mayOpen(reader, lock, states)) return this.#conceal(resource, states);
    const holder = this.clients.findHolder(lock.holder?.fingerprint ?? null, states);
    const statusReason = this.clients.records.clients.get(holder?.client.id ?? "")?.statusReason;
    const mayHaveClient = holder !== null || states.some(({ key }) => key?.clientTag);
    const notes = mayHaveClient ? [statusReason ?? [], this.clients.listNotes()].flat() : [];
    const detail = await detailOf(this.#addAdviceFacts(lock, states), this.#store.history, this.#options);
    return {
      ...detail,
      hints: [...detail.hints, ...describeForcedLeftovers(lock, (token) => this.#store.forced.has(resource, token))],
      blocking: buildBlockingTree(lock, this.#store.rows.all, this.clients),
      identityNote: notes.join(" ") || null,
      waiters: addWaitingClients(detail.waiters, this.clients.listWaiters(resource), holder?.client),
    };
  }

  #mayOpen(reader: Reader, lock: LockState, states: readonly NodeKeyState[]): boolean {
    if (lock.certainty === "confirmed" || this.isVisibleTo(reader, lock.resource)) return true;
    return states.every(({ key }) => key === null) && maySeeLock(reader, lock);
  }

  /** Shows only that the name is taken, and until when. A store without a past judges it, so that no earlier reading shows either. */
  async #conceal(resource: string, states: readonly NodeKeyState[]): Promise<LockDetail> {
    const store = new LockStore({
      isShared: this.#options.isShared,
      listsEverything: false,
      maxTtlMs: null,
      incidents: null,
    });
    const lock = store.viewOf(resource, states.map(withoutContent), this.#publisher.context());
    const mayNotBeLock = states.some(({ key }) => key !== null);
    const detail = await detailOf(
      { ...lock, rule: null, holding: null, lastRenewedAt: null, mayNotBeLock },
      store.history,
      this.#options,
    );
    const reason = "This key is not a lock that you have permission to inspect. Ask an operator to open it.";
    return mayNotBeLock ? { ...detail, advice: { action: "investigate", reason, check: null } } : detail;
  }

  /** Reads locks by name from every node, whether they are listed or not. */
  async readLocks(resources: readonly string[]): Promise<ReadonlyMap<string, LockState>> {
    const locks = new Map<string, LockState>();
    for (let from = 0; from < resources.length; from += READ_KEYS_MAX) {
      const read = await this.#scheduler.readNow(resources.slice(from, from + READ_KEYS_MAX), this.#watches);
      const context = this.#publisher.context();
      for (const [resource, states] of read) locks.set(resource, this.#store.viewOf(resource, states, context));
    }
    return locks;
  }

  /** The client that holds a lock under this fingerprint now. */
  async findHolder(resource: string, fingerprint: string): Promise<HolderFacts | null> {
    const listed = this.#store.statesOf(resource);
    const states = listed.some(({ key }) => key?.fingerprint === fingerprint) ? listed : await this.#readLock(resource);
    await this.#identify(resource, fingerprint, states);
    return this.clients.findHolder(fingerprint, states);
  }

  async listClients(): Promise<ClientList> {
    if (this.#options.waitsForStatus) await this.#decideClients(() => true);
    return listClients(this.clients, this.#store.rows.all.values(), Math.round(this.#options.wallClock()));
  }

  /** @throws AppError not_found */
  async readClient(id: string): Promise<ClientDetail> {
    if (this.#options.waitsForStatus) await this.#decideClients(({ info }) => info.id === id);
    return describeClient(this.clients, this.#store.rows.all.values(), Math.round(this.#options.wallClock()), id);
  }

  /** Right after the start, some locks still wait for their second reading. */
  async #decideClients(isWanted: (client: Client) => boolean): Promise<void> {
    await this.#freshen();
    await this.clients.decide(isWanted);
  }

  async #readLock(resource: string): Promise<readonly NodeKeyState[]> {
    return (await this.#scheduler.readNow([resource], this.#watches)).get(resource) ?? [];
  }

  #identify(resource: string, fingerprint: string, states: readonly NodeKeyState[]): Promise<void> {
    const done = this.clients.identify(resource, fingerprint, states);
    return this.#options.waitsForStatus ? done : this.#scheduler.soon(done, CLIENTS_MS_MAX);
  }

  #addAdviceFacts(lock: LockState, states: readonly NodeKeyState[]): AdviceFacts {
    const { lastRenewedAt } = this.#store.history.factsOf(lock.resource);
    const hasKey = lock.nodes.some(({ type }) => type !== null);
    const holding = this.clients.findHolder(lock.holder?.fingerprint ?? null, states)?.holding ?? null;
    const rule = this.#options.rules?.match(lock.resource) ?? null;
    const unknown = this.#options.rules?.isLoaded === false && { rulesUnavailable: true as const };
    const forced = this.#store.forced.isUnfinished(lock, lastRenewedAt) && { forceExpireUnfinished: true as const };
    return {
      ...lock,
      ...unknown,
      ...forced,
      rule,
      holding,
      lastRenewedAt,
      mayNotBeLock: hasKey && lock.certainty === "possible",
    };
  }

  /** Reads resources again at once, because the console just acted on them, and publishes what came of it. */
  async refresh(resources: readonly string[]): Promise<void> {
    const kept = resources.filter((resource) => this.#patterns.keeps(resource, false));
    if (kept.length === 0) return;
    await this.#scheduler.readNow(kept, this.#scheduler.answering);
    this.#publisher.publish(kept, true);
  }

  /** Adds an action of an operator to the timeline and to the incidents. */
  noteAction(entry: AuditEntry): void {
    for (const each of entriesByLock(entry)) this.#store.noteAction(each);
    this.#causes.noteAction(entry);
  }

  /** Adds a force-expire from before the start, for verdicts and advice only. */
  noteForceExpire(entry: AuditEntry): void {
    for (const each of entriesByLock(entry)) this.#store.noteForceExpire(each);
  }

  /** When the last known key of a node expires, milliseconds from now; null = never, or unknown. */
  lastKnownRemaining(node: NodeId, resource: string): number | null {
    const column = this.#watches.find((watch) => watch.column.master.id === node)?.column;
    const key = column?.stateOf(resource, null).key ?? null;
    if (key === null || key.remainingMs === null) return null;
    return Math.max(0, earliestEnd(key) - this.#options.clock.now());
  }

  /** How long a token's holder may still believe that it holds, whatever became of its keys, milliseconds; null = its past is not known. */
  promisedForMs(resource: string, fingerprint: string): number | null {
    return this.#store.promisedForMs(resource, fingerprint, this.#options.clock.now());
  }

  /** What the keys of one lock have in common where each node has another owner for it, also by unreachable nodes. */
  lastKnownGroup(resource: string, fingerprint: string): string | null {
    const shown = this.#store.statesOf(resource).map(({ key }) => key);
    const known = [...shown, ...this.#table.row(resource)].find((one) => one?.fingerprint === fingerprint);
    return known?.recognition?.group ?? null;
  }

  /** How complete the list is. */
  scan(): Scan {
    return this.#publisher.scan();
  }

  /** Whether the scan of a node is incomplete only because possible locks were left out. */
  lacksOnlyPossibleLocks(node: string): boolean {
    return this.#watches.some(({ column }) => column.master.id === node && column.lacksOnlyPossibleLocks);
  }

  async #begin(): Promise<void> {
    await this.#scheduler.start();
    await this.#nameNewClients();
    if (!this.#isStopped) this.#publisher.open();
  }

  async #nameNewClients(): Promise<void> {
    if (this.clients.records.hasUnread) await this.#scheduler.soon(this.clients.catchUp(), CLIENTS_MS_MAX);
  }

  async #freshen(): Promise<void> {
    this.#scheduler.noteRequest();
    let isSettled = false;
    const settled = this.#settled().finally(() => {
      isSettled = true;
    });
    // A list does not wait for a hundred thousand locks to be judged: `scan.unjudged` says how many it lacks.
    for (
      let waitedMs = 0;
      waitedMs < SETTLE_MS_MAX && !isSettled && this.#publisher.unjudged === 0;
      waitedMs += STEP_MS
    ) {
      await this.#scheduler.soon(settled, STEP_MS);
    }
  }

  async #settled(): Promise<void> {
    await this.#scheduler.freshen();
    await this.#nameNewClients();
    await this.#publisher.settle();
    // Else the list would lack locks that wait for a second reading.
    await this.#publisher.confirmVerdicts();
  }

  #statusChanged(watch: NodeWatch): void {
    const { state, faults } = watch.column.master.status();
    if (state === "down") watch.column.noteDown({ problem: "unreachable", reason: faults[0] ?? "the node is down" });
    else if (!watch.isFollowing) watch.wake();
    this.#publisher.noteStatus();
  }

  #updateWaits(): void {
    for (const resource of this.#store.waits.update(this.#publisher.context())) this.#publisher.keyChanged(resource);
  }

  async #sweep(): Promise<void> {
    const now = this.#options.clock.now();
    this.#publisher.forgetServerChanges();
    // Not awaited: a slow node must not delay the removal of expired keys.
    void this.#store.queues.poll(this.#queueReader, now, this.#options.wallClock());
    const due = this.#table.due(now);
    // A key may have been extended while this process was delayed.
    if (due.length > 0) await Promise.all(this.#watches.map((watch) => watch.catchUp()));
    for (const resource of this.#table.expire(due, now)) this.#publisher.keyChanged(resource);
    if (this.#store.waits.isDue(now)) this.#updateWaits();
    // Both clocks are read together: time between them would look like a step of the wall clock.
    const dueByTime = this.#store.due(this.#options.clock.now(), this.#options.wallClock());
    for (const resource of dueByTime) this.#publisher.keyChanged(resource);
  }
}
