import {
  type ClientDetail,
  type ClientList,
  type Cluster,
  type IssueList,
  includesFree,
  type LockList,
  type LockState,
  type LocksQuery,
  type Reader,
  type Review,
  SNAPSHOT_LOCKS_MAX,
  type StreamEvents,
} from "@/lib/contract";
import { waitAtMost } from "@/lib/engine/core";
import { batchKeys } from "@/lib/masters";
import { SharedWork } from "./common/shared-work";
import { Focus, type KeyTest } from "./diagnose/focus";
import { Issues, type IssuesNow } from "./diagnose/issues/issues";
import type { LockStore } from "./diagnose/lock-store";
import type { Listing } from "./diagnose/rows/lock-rows";
import { CatchUp, SETTLE_MS_MAX } from "./loop/catch-up";
import { Loop } from "./loop/loop";
import type { InventoryOptions } from "./loop/options";
import type { LockDifference } from "./loop/publisher";
import { RecordExchange } from "./loop/record-exchange";
import { Parts } from "./loop/wiring";
import type { Client } from "./observe/clients/client";
import type { ViewContext } from "./observe/context";
import { readTopology } from "./observe/topology";
import { describeClient, listClients } from "./query/client-list";
import { LockLookup } from "./query/detail/lock-lookup";
import { HeldFamilies, type HeldFamily } from "./query/held-families";
import { KeyHistory } from "./query/key-history";
import { NamesakeReader } from "./query/key-search/namesake-reader";
import { KnownNames } from "./query/known-names";
import { PageFeed, type PageView, pageOf } from "./query/page";
import { RestartChecker } from "./query/restart/restart-checker";
import { listTraceWarnings } from "./query/trace-warnings";
import { listUnprotectedLocks } from "./query/unprotected-locks";

/** How long the start waits for the first scans. */
const FIRST_READING_MS_MAX = 2000;

/**
 * The public interface of lib/locks, for one cluster. Its methods start and stop the loop, and list locks, issues,
 * families and clients. Its fields expose other parts of the module, such as the lookup of a single lock.
 */
export class Inventory {
  readonly clock: InventoryOptions["clock"];
  readonly lookup: LockLookup;
  readonly names: KnownNames;
  readonly keys: KeyHistory;
  readonly restarts: RestartChecker;
  /** Exchanges records with the database and the audit log. */
  readonly record: RecordExchange;
  readonly freshness: CatchUp;
  readonly shared: SharedWork;
  readonly scheduler: Parts["scheduler"];
  /** How complete and how current the list of locks is. */
  readonly progress: Parts["progress"];
  readonly clients: Parts["clients"];
  readonly tracing: Pick<Parts["tracing"], "describe" | "listen">;
  readonly serverEvents: Pick<Parts["serverEvents"], "list" | "onLoss">;
  /** The primaries and replicas behind the nodes. */
  readonly servers: Pick<Parts["servers"], "assess" | "refresh" | "pastFailovers">;
  /** How late the timers of this process have been. */
  readonly eventLoopDelay: Pick<Parts["delay"], "gap" | "recentMs">;
  readonly values: Pick<LockStore["holds"]["values"], "find">;
  /** What traces have concluded about each lock. */
  readonly conclusions: LockStore["conclusions"];
  readonly harms: Pick<LockStore["harms"], "add">;
  readonly traces: Pick<LockStore["traces"], "listBlocking">;
  /** The family of a name, or the present family of a stored pattern. */
  readonly familyOf: (name: string) => string;
  readonly #parts: Parts;
  readonly #loop: Loop;
  readonly #issues: Issues;
  readonly #held: HeldFamilies;

  constructor(options: InventoryOptions) {
    const parts = new Parts(options);
    const { mirror, store, clients, holders, traces, tracing, opened, possible } = parts;
    this.clock = options.clock;
    this.#parts = parts;
    this.#loop = new Loop(parts);
    this.#issues = new Issues(store);
    this.#held = new HeldFamilies(store);
    this.shared = new SharedWork(options.clock);
    this.freshness = new CatchUp(parts, this.shared);
    this.names = new KnownNames(store, mirror.patterns, options.layouts);
    const { names, freshness } = this;
    const namesakes = new NamesakeReader(options);
    this.lookup = new LockLookup({
      options,
      namesakes,
      mirror,
      clients,
      tracing,
      store,
      names,
      opened,
      possible,
      servers: parts.servers,
      freshness,
      progress: parts.progress,
    });
    this.keys = new KeyHistory({ clock: options.clock, view: parts.view, mirror, store, holders, traces });
    const { scheduler, servers } = parts;
    this.restarts = new RestartChecker({ options, mirror, store, scheduler, freshness, servers });
    this.record = new RecordExchange(parts);
    this.scheduler = scheduler;
    this.progress = parts.progress;
    this.clients = clients;
    this.tracing = tracing;
    this.servers = servers;
    this.serverEvents = parts.serverEvents;
    this.eventLoopDelay = parts.delay;
    this.values = store.holds.values;
    this.conclusions = store.conclusions;
    this.harms = store.harms;
    this.traces = store.traces;
    this.familyOf = this.record.familyOf;
  }

  /** For a command, before `start`: most locks that fail the test are then neither assessed nor listed. */
  focusOn(isAsked: KeyTest): void {
    this.#parts.store.focus = new Focus(isAsked, this.clients);
  }

  /** Starts reading. Resolves when every node was scanned, or after a short time: locks then appear as they are found. */
  async start(): Promise<void> {
    const { clock, isCliCommand } = this.#parts.options;
    if (!isCliCommand) void this.#parts.failures.settle("servers", this.servers.refresh());
    await waitAtMost(clock, FIRST_READING_MS_MAX, this.#loop.start());
    await waitAtMost(clock, SETTLE_MS_MAX, this.freshness.assess());
    await this.freshness.catchUpOnClients();
  }

  stop(): void {
    this.#loop.stop();
  }

  /**
   * Calls the listener with each published batch of changes to the locks.
   *
   * @returns a function that unsubscribes
   */
  subscribe(listener: (difference: LockDifference) => void): () => void {
    this.freshness.noteRequest();
    return this.#parts.publisher.subscribe(listener);
  }

  /** Reads resources again at once, because the console just acted on them, and publishes the result. */
  readonly refresh: (resources: readonly string[]) => Promise<void> = batchKeys(async (resources) => {
    const { mirror, assessor } = this.#parts;
    const kept = resources.filter((resource) => mirror.patterns.keeps(resource, false));
    if (kept.length > 0) await assessor.refresh(kept, true);
  }, queueMicrotask);

  /** One page of the list, after a short wait for current readings. */
  async list(query: LocksQuery, reader?: Reader): Promise<LockList> {
    if (this.#parts.options.isCliCommand) {
      await this.#awaitClientStatuses((client) => client.hasLocks);
      await this.freshness.catchUpOnWaiters();
      this.lookup.hasPolledAll = this.freshness.isOpen;
    }
    const context = this.#prepareList(query, await this.freshness.freshen());
    const page = pageOf(this.#parts.store, { ...query, reader }, context);
    return { readAt: context.readAt, ...page, scan: this.progress.scan() };
  }

  /** The first event of the stream. */
  async snapshot(): Promise<Omit<StreamEvents["snapshot"], "cluster">> {
    const context = await this.freshness.freshen();
    const { locks, total } = pageOf(this.#parts.store, { q: "", sort: "verdict", limit: SNAPSHOT_LOCKS_MAX }, context);
    return { readAt: context.readAt, locks, total, scan: this.progress.scan() };
  }

  /** Creates a feed of changes for one page of the list. Call its `next` whenever `subscribe` reports changes. */
  follow(view: PageView): PageFeed {
    const context = (): ViewContext => this.#prepareList(view, this.freshness.context());
    return new PageFeed(this.#parts.store, view, { context, scan: () => this.progress.scan() });
  }

  /** The given locks as they were last read, without those that are not listed. */
  findListed(resources: readonly string[], reader?: Reader): LockState[] {
    const { store } = this.#parts;
    const context = this.freshness.context();
    return resources.flatMap((name) => (store.rows.all.has(name) ? store.published(name, context, reader) : []));
  }

  /** The issues. @param isFresh false = as they were last read, without a request to any node */
  async issues(cluster: Cluster | (() => Cluster), isFresh: boolean = true): Promise<IssuesNow> {
    if (isFresh) await this.freshness.freshen();
    return this.#issues.at(typeof cluster === "function" ? cluster() : cluster, this.freshness.context());
  }

  /** The engine clients' locks that a bootstrap would expose to a second holder, after fresh readings. */
  async listUnprotected(): Promise<string[]> {
    const { store, options } = this.#parts;
    await Promise.all(options.masters.map((master) => master.probe()));
    const context = await this.freshness.freshen();
    return listUnprotectedLocks(store, readTopology(options.masters), context);
  }

  listTraceWarnings(reader: Reader): IssueList["traceWarnings"] {
    return listTraceWarnings(this.#parts.store, this.names, reader, this.freshness.context().readAt);
  }

  /** The confirmed locks by family. @param isFresh as for `issues` */
  async listFamilies(isFresh: boolean): Promise<readonly HeldFamily[]> {
    if (isFresh) await this.freshness.freshen();
    return this.#held.summarize(this.#listNodes(), this.freshness.context());
  }

  /** The possible locks that someone may see, by name pattern. @param isFresh as for `issues` */
  async review(reader: Reader, isFresh: boolean = true): Promise<Review> {
    if (isFresh) await this.freshness.freshen();
    const { readAt, now } = this.freshness.context();
    return { readAt, ...this.#parts.possible.review(reader, now) };
  }

  async listClients(): Promise<ClientList> {
    await this.#freshenClients(() => true);
    const { store, options } = this.#parts;
    return listClients(this.clients, store.rows.all.values(), Math.round(options.wallClock()));
  }

  /** @throws AppError not_found */
  async readClient(id: string): Promise<ClientDetail> {
    await this.#freshenClients(({ info }) => info.id === id);
    const { store, options } = this.#parts;
    return describeClient(this.clients, store.rows.all.values(), Math.round(options.wallClock()), id);
  }

  #freshenClients(isWanted: (client: Client) => boolean): Promise<void> {
    this.freshness.noteRequest();
    return this.#parts.options.isCliCommand ? this.#awaitClientStatuses(isWanted) : this.freshness.catchUpOnClients();
  }

  /**
   * For a CLI command: polls until the wanted clients have a status. It catches up on the locks first, since right
   * after the start some still wait for their second reading.
   */
  async #awaitClientStatuses(isWanted: (client: Client) => boolean): Promise<void> {
    await this.freshness.freshen();
    await this.clients.decide(isWanted);
    const missed = this.#parts.store.focus?.listMissed() ?? [];
    if (missed.length === 0) return;
    this.#parts.publisher.publish(missed);
    await this.freshness.assess();
    await this.clients.decide(isWanted);
  }

  /** Free locks that have an issue are assessed only when a list asks for them. */
  #prepareList(listing: Listing, context: ViewContext): ViewContext {
    if (includesFree(listing)) this.#parts.store.freeLocks.assessAllIfDue(this.#listNodes(), context);
    return context;
  }

  #listNodes(): string[] {
    return this.#parts.options.masters.map(({ id }) => id);
  }
}
