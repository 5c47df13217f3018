import {
  type AuditEntry,
  type ClientDetail,
  type ClientList,
  type Cluster,
  type HoldChanges,
  type HolderConnection,
  type HoldRecord,
  type Identification,
  type IssuePeriod,
  includesFree,
  type KeyFilter,
  type KeyStanding,
  type Learned,
  type LockDetail,
  type LockList,
  type LockState,
  type LocksQuery,
  maySeeKey,
  maySeeLock,
  mergeHolds,
  type PossibleHolder,
  type Reader,
  type Review,
  type Scan,
  SNAPSHOT_LOCKS_MAX,
  type StreamEvents,
  selectConnection,
  shiftHold,
  toApiConnection,
} from "@/lib/contract";
import type { NodeId } from "@/lib/engine/core";
import type { CallListener, Master } from "@/lib/masters";
import { findNeighbor } from "@/lib/masters/layouts";
import type { Client } from "./observe/clients/client";
import type { HolderFacts } from "./observe/clients/directory";
import { describeClient, listClients } from "./query/client-list";
import type { ClientRegistry } from "./observe/clients/registry";
import { epochOffsetOf, type ViewContext } from "./observe/context";
import { detailOf } from "./query/detail/detail";
import { describeForcedLeftovers } from "./query/detail/hints";
import { addTracedWaiters, adviseAfterTrace, describeTrace, suggestTraceMs } from "./query/detail/trace";
import { describeUnknownHolder } from "./query/detail/unknown-holder";
import { addWaitingClients } from "./query/detail/waiters";
import { HeldFamilies, type HeldFamily } from "./query/held-families";
import { findForceExpire, listForced } from "./holds/forced-tokens";
import { entriesByLock } from "./holds/operator-actions";
import { hasSharerOf } from "./holds/sharers";
import type { InventoryOptions } from "./inventory-options";
import { listActionOutcomes } from "./diagnose/issues/action-outcomes";
import { Causes, type CausesNow } from "./diagnose/issues/issues";
import { NamesakeReader } from "./query/key-search/namesake-reader";
import type { Listing, LockRows } from "./diagnose/rows/lock-rows";
import { PageFeed, type PageView, pageOf } from "./query/page";
import type { LockRow } from "./diagnose/rows/row";
import { compareAges, selectFirst } from "./diagnose/rows/traits";
import { nameHolder, toLockState } from "./diagnose/lock-state";
import { LockStore } from "./diagnose/lock-store";
import type { KeyFate, KeyQuery } from "./observe/mirror/continuity";
import { earliestEnd, type NodeKeyState, withoutContent } from "./observe/mirror/key-state";
import type { Mirror } from "./observe/mirror/mirror";
import type { NodeWatch } from "./observe/mirror/watch";
import { CLIENTS_MS_MAX, Monitor } from "./loop/loop";
import type { LockDifference } from "./loop/publisher";
import { SharedWork } from "./common/shared-work";
import { waitAtMost } from "./common/timing";
import { buildBlockingTree } from "./diagnose/waits/blocking";
import type { Traced } from "./diagnose/waits/traces";

/** How long the start waits for the first scans, milliseconds. */
const FIRST_READING_MS_MAX = 2000;
/** How long a list, and the start, waits for locks to be assessed, milliseconds. */
const SETTLE_MS_MAX = 1200;
/** A list checks so often whether to go on waiting, milliseconds. */
const STEP_MS = 100;
const READ_KEYS_MAX = 500;
const NO_HOLDS: Promise<readonly HoldRecord[]> = Promise.resolve([]);

/** What the rest of the console may ask about locks. The monitor keeps the answers current. */
export class Inventory {
  readonly clients: ClientRegistry;
  readonly namesakes: NamesakeReader;
  readonly shared: SharedWork;
  readonly serverEvents: Pick<Monitor["serverEvents"], "list" | "onLoss">;
  readonly ownDelay: Pick<Monitor["delay"], "gap" | "recentMs">;
  readonly conclusions: LockStore["conclusions"];
  readonly traces: Pick<LockStore["traces"], "listBlocking">;
  readonly #options: InventoryOptions;
  readonly #monitor: Monitor;
  readonly #mirror: Mirror;
  readonly #store: LockStore;
  readonly #causes: Causes;
  readonly #held: HeldFamilies;
  /** A command has polled the holders and waiters of all locks, and the loop keeps them current from then on. */
  #hasPolledAll = false;
  /** A command is meant to watch keys only from its start, and a console always. Monotonic milliseconds. */
  #watchesFrom = Number.POSITIVE_INFINITY;

  constructor(options: InventoryOptions) {
    this.#options = options;
    this.namesakes = new NamesakeReader(options);
    this.shared = new SharedWork(options.clock);
    this.#monitor = new Monitor(options);
    this.#mirror = this.#monitor.mirror;
    this.#store = this.#monitor.store;
    this.clients = this.#monitor.clients;
    this.serverEvents = this.#monitor.serverEvents;
    this.ownDelay = this.#monitor.delay;
    this.conclusions = this.#store.conclusions;
    this.traces = this.#store.traces;
    this.#causes = new Causes(this.#store);
    this.#held = new HeldFamilies(this.#store);
  }

  /** Starts reading. Resolves when every node was scanned, or after a short time: locks then appear as they are found. */
  async start(): Promise<void> {
    const { clock, waitsForStatus } = this.#options;
    this.#watchesFrom = waitsForStatus ? clock.now() : Number.NEGATIVE_INFINITY;
    await waitAtMost(clock, FIRST_READING_MS_MAX, this.#monitor.start());
    await waitAtMost(clock, SETTLE_MS_MAX, this.#monitor.settle());
    await this.#monitor.catchUpOnClients();
  }

  stop(): void {
    this.#monitor.stop();
  }

  /** Someone uses the console, so it must not be idle. */
  noteRequest(): void {
    this.#monitor.pace.noteActivity();
  }

  /** Catches up for a moment. @returns whether the list has every change before this monotonic time */
  catchUpTo(since: number): Promise<boolean> {
    return this.#monitor.catchUpTo(since);
  }

  /** Calls back with each difference. @returns unsubscribes */
  subscribe(listener: (difference: LockDifference) => void): () => void {
    this.noteRequest();
    return this.#monitor.publisher.subscribe(listener);
  }

  /** One page of the list, after a short wait for current readings. */
  async list(query: LocksQuery, reader?: Reader): Promise<LockList> {
    if (this.#options.waitsForStatus) {
      await this.#decideClients((client) => client.hasLocks);
      await this.#monitor.catchUpOnWaiters();
      this.#hasPolledAll = this.#monitor.isOpen;
    }
    const context = this.#prepareList(query, await this.#freshen());
    const page = pageOf(this.#store, { ...query, reader }, context);
    return { readAt: context.readAt, ...page, scan: this.scan() };
  }

  #prepareList(listing: Listing, context: ViewContext): ViewContext {
    const nodes = this.#options.masters.map(({ id }) => id);
    if (includesFree(listing)) this.#store.updateKeyless(nodes, context);
    return context;
  }

  /** What needs attention now, by its cause. @param isFresh false = as it was last read, without a request to any node */
  async causes(cluster: Cluster | (() => Cluster), isFresh = true): Promise<CausesNow> {
    if (isFresh) await this.#freshen();
    return this.#causes.at(typeof cluster === "function" ? cluster() : cluster, this.#monitor.context());
  }

  /** The confirmed locks by family. @param isFresh see `causes` */
  async listFamilies(isFresh: boolean): Promise<readonly HeldFamily[]> {
    if (isFresh) await this.#freshen();
    const nodes = this.#options.masters.map(({ id }) => id);
    return this.#held.summarize(nodes, this.#monitor.context());
  }

  /** Those of these locks that are listed, as they were last read. */
  findListed(resources: readonly string[], reader?: Reader): LockState[] {
    const context = this.#monitor.context();
    return resources.flatMap((name) =>
      this.#store.rows.all.has(name) ? this.#store.published(name, context, reader) : [],
    );
  }

  /** The possible locks that someone may see, by name pattern. @param isFresh see `causes` */
  async review(reader: Reader, isFresh = true): Promise<Review> {
    if (isFresh) await this.#freshen();
    const { readAt, now } = this.#monitor.context();
    return { readAt, ...this.#store.possible.review(reader, now) };
  }

  /** The names of the locks with the worst issues, and how many locks there are. */
  listProblems(max: number): { readonly resources: string[]; readonly counters: ReturnType<LockRows["counters"]> } {
    const { rows } = this.#store;
    const problems = rows.list({ q: "is:problem", sort: "attention" }, this.#monitor.context());
    const resources: string[] = [];
    for (const { resource, isKeyless } of problems) if (!isKeyless && resources.push(resource) >= max) break;
    return { resources, counters: rows.counters() };
  }

  /** Every listed lock, as last read. */
  listNames(): Iterable<Pick<LockState, "resource" | "confirmedBy" | "certainty">> {
    return this.#store.rows.all.values();
  }

  /** The confirmed locks that were held lately, once for each hold. */
  listRecentNames(): Iterable<Pick<HoldRecord, "resource" | "observedBy">> {
    return this.#store.holds.listConfirmed();
  }

  /** Whether only its cycles confirm a lock, or would if it were held. */
  isConfirmedByCycles(resource: string): boolean {
    const row = this.#store.rows.all.get(resource);
    return row === undefined ? this.#store.holds.cycled.covers(resource) : row.confirmedBy === "cycles";
  }

  /** Whether a listed lock has this value, and it names a holder. */
  hasNamedHolder(resource: string, fingerprint: string): boolean {
    const row = this.#store.rows.all.get(resource);
    return row?.fingerprint === fingerprint && row.holderName !== null;
  }

  /**
   * Which keys someone may see. The present rules decide, also for what was recorded before them.
   *
   * @param unlisted what a name counts as that is not listed now. Records are of confirmed locks.
   */
  createKeyFilter(reader: Reader, unlisted: KeyStanding = "confirmed"): KeyFilter {
    return (resource) => {
      const known = this.#store.rows.all.get(resource)?.certainty ?? unlisted;
      return this.#maySee(reader, resource, known);
    };
  }

  #maySee(reader: Reader, resource: string, known: KeyStanding): boolean {
    const isData = this.#mirror.patterns.isMarkedAs("not_locks", resource);
    return maySeeLock(reader, { resource, certainty: isData ? "data" : known });
  }

  /** The first event of the stream. */
  async snapshot(): Promise<Omit<StreamEvents["snapshot"], "cluster">> {
    const context = await this.#freshen();
    const { locks, total } = pageOf(this.#store, { q: "", sort: "verdict", limit: SNAPSHOT_LOCKS_MAX }, context);
    return { readAt: context.readAt, locks, total, scan: this.scan() };
  }

  /** The rows of one page; call `next` after each difference. */
  follow(view: PageView): PageFeed {
    const context = (): ViewContext => this.#prepareList(view, this.#monitor.context());
    return new PageFeed(this.#store, view, { context, scan: () => this.scan() });
  }

  /**
   * One lock as it is on every node now; also when it is free.
   *
   * @param stored its holds in the database, for the timeline
   * @param shownTo see `nameHolder`; a command conceals no key, since its user has the nodes' passwords
   */
  async detail(
    resource: string,
    reader?: Reader,
    stored: Promise<readonly HoldRecord[]> = NO_HOLDS,
    shownTo: Reader | undefined = reader,
  ): Promise<LockDetail> {
    this.noteRequest();
    const monitor = this.#monitor;
    let states = (await this.#findUntouched(resource)) ?? (await this.#readLock(resource));
    const { verdict, layout } = this.#store.inspect(resource, monitor.context(), states).facts;
    const { fingerprint } = verdict;
    if (fingerprint !== null) await this.#identify(resource, fingerprint, states);
    // A poll visits every listed lock, so one for each lock of a bulk action would take quadratic time.
    const mustPoll = this.#options.waitsForStatus && !this.#hasPolledAll;
    if (mustPoll) {
      await this.clients.decide((client) => client.view === this.clients.findClient(fingerprint, states));
      // That can take seconds, in which the lock may have been renewed or released.
      if (this.clients.records.clients.size > 0) states = await this.#readLock(resource);
    }
    const earlier = await stored;
    this.#resumeStoredHold(resource, states);
    if (monitor.isOpen && this.#mirror.patterns.keeps(resource, false)) monitor.publisher.publish([resource]);
    if (mustPoll) await monitor.catchUpOnWaiters();
    else if (this.#store.holds.findCurrent(resource)?.connections.length)
      await waitAtMost(this.#options.clock, CLIENTS_MS_MAX, monitor.holders.checkConnections());
    if (findNeighbor(layout?.id)) await this.#readNeighbor(resource, states);
    const context = monitor.context();
    const assessed = this.#store.inspect(resource, context, states);
    const lock = toLockState(assessed, context);
    if (reader !== undefined && !this.#mayOpen(reader, lock, states)) return this.#conceal(resource, states);
    const { holder } = assessed.facts;
    const statusReason = this.clients.records.clients.get(holder?.client.id ?? "")?.statusReason;
    const mayHaveClient = holder !== null || states.some(({ key }) => key?.clientTag);
    const notes = mayHaveClient ? [statusReason ?? [], this.clients.listNotes()].flat() : [];
    const holds = mergeHolds(earlier, this.#store.listHolds(resource, context));
    const outcomes = listActionOutcomes(assessed.facts.holds, context.now);
    const hasSleepers = outcomes.some(({ stillBlocked }) => stillBlocked.includes("waiters_not_woken"));
    const showsAddresses = shownTo !== undefined && maySeeKey(shownTo, resource);
    const facts = { ...assessed.facts, hasSleepers, showsAddresses };
    const wasForced = (token: string): boolean => findForceExpire(listForced(facts.holds), token) !== undefined;
    const detail = await detailOf({ ...assessed, facts }, holds, context, this.#options);
    const maySeeAddresses = reader === undefined || maySeeKey(reader, resource);
    const identifications = this.#options.masters.map(({ id }) => this.describeIdentification(id));
    const lastTrace = describeTrace(facts, this.conclusions, context, maySeeAddresses);
    return {
      ...nameHolder(detail, states, facts.connection, shownTo),
      unknownHolder: describeUnknownHolder(facts, identifications),
      refusals: facts.refusals
        ? { count: facts.refusals.count, hosts: showsAddresses ? [...facts.refusals.hosts] : [] }
        : undefined,
      hints: [...detail.hints, ...describeForcedLeftovers(lock, wasForced)],
      blocking: buildBlockingTree(lock, this.#store.rows.all, this.clients),
      identityNote: notes.join(" ") || null,
      waiters: addTracedWaiters(
        addWaitingClients(detail.waiters, this.clients.listWaiters(resource), holder?.client),
        facts,
        identifications.some((node) => node?.state === "on"),
      ),
      trace: lastTrace,
      advice: adviseAfterTrace(detail.advice, lastTrace),
      traceMs: suggestTraceMs(holds.at(-1)),
    };
  }

  #readNeighbor(resource: string, states: readonly NodeKeyState[]): Promise<void> {
    const { verdict, layout, hold, now } = this.#store.inspect(resource, this.#monitor.context(), states).facts;
    const lock = {
      resource,
      states,
      fingerprint: verdict.fingerprint,
      firstSeenAt: hold.firstSeenAt,
      recognition: layout,
    };
    return this.#store.neighbors.read(lock, this.#options.masters, now);
  }

  /** The keys of a lock whose idle time is being sampled, if tracking proves them current. A page that read them each second would hide its waiters. */
  async #findUntouched(resource: string): Promise<readonly NodeKeyState[] | null> {
    if (!this.#store.accesses.isSampled(resource)) return null;
    const askedAt = this.#options.clock.now();
    await this.#mirror.freshen();
    const isProven = this.#mirror.watches.every(
      (watch) => watch.column.isSilent || (watch.isCurrent(resource) && watch.changesReadUntil >= askedAt),
    );
    if (!isProven) return null;
    return this.#mirror.columns.map((column) => column.stateOf(resource, column.master.status().roundTripMs));
  }

  /** A command that reads one lock runs no loop, which would do this. */
  #resumeStoredHold(resource: string, states: readonly NodeKeyState[]): void {
    const last = this.#store.holds.list(resource).at(-1);
    if (this.#monitor.isOpen || last?.end !== "unknown") return;
    if (states.some(({ key }) => key?.fingerprint === last.fingerprint || hasSharerOf(last, key?.recognition?.sharers)))
      this.#store.judge(resource, states, this.#monitor.context(), true);
  }

  #mayOpen(reader: Reader, lock: LockState, states: readonly NodeKeyState[]): boolean {
    const { resource, certainty } = lock;
    if (certainty === "confirmed") return this.#maySee(reader, resource, certainty);
    return this.createKeyFilter(reader, states.every(({ key }) => key === null) ? "possible" : "data")(resource);
  }

  /** Shows only that the name is taken, and until when. A store without a past judges it, so that no earlier reading shows either. */
  async #conceal(resource: string, states: readonly NodeKeyState[]): Promise<LockDetail> {
    const store = new LockStore({
      isShared: this.#options.isShared,
      listsEverything: false,
      maxTtlMs: null,
    });
    const context = { ...this.#monitor.context(), clients: undefined };
    const detail = await detailOf(
      store.inspect(resource, context, states.map(withoutContent)),
      [],
      context,
      this.#options,
    );
    const reason = "This key is not a lock that you have permission to inspect. Ask an operator to open it.";
    if (!detail.mayNotBeLock) return detail;
    return { ...detail, advisedAction: undefined, advice: { action: "investigate", reason, check: null } };
  }

  /** Reads locks by name from every node, whether they are listed or not. */
  async readLocks(resources: readonly string[]): Promise<ReadonlyMap<string, LockState>> {
    const locks = new Map<string, LockState>();
    for (let from = 0; from < resources.length; from += READ_KEYS_MAX) {
      const read = await this.#mirror.readNow(resources.slice(from, from + READ_KEYS_MAX));
      const context = this.#monitor.context();
      for (const [resource, states] of read)
        locks.set(resource, toLockState(this.#store.inspect(resource, context, states), context));
    }
    return locks;
  }

  /** Prepares `readKeyFate` for a key that was just read. @returns on how many of these nodes each of its changes will be seen */
  async watchKey(resource: string, masters: readonly Master[]): Promise<number> {
    const watched = await Promise.all(masters.map(({ id }) => this.#findWatch(id)?.watchKey(resource)));
    return watched.filter(Boolean).length;
  }

  /** What became of a key on one node within the last `periodMs`. */
  async readKeyFate(query: KeyQuery, periodMs: number): Promise<KeyFate> {
    const since = this.#options.clock.now() - periodMs;
    const tracked = (await this.#findWatch(query.node)?.readKeyFate(query.resource, since)) ?? "gap";
    if (tracked === "ended" || tracked === "unchanged") return tracked;
    const fate = (await this.#monitor.holders.readKeyFate(query, since)) ?? tracked;
    return fate === "gap" && since < this.#watchesFrom ? "unwatched" : fate;
  }

  #findWatch(node: string): NodeWatch | undefined {
    return this.#mirror.watches.find(({ column }) => column.master.id === node);
  }

  /** The client that holds a lock under this fingerprint now. */
  async findHolder(resource: string, fingerprint: string): Promise<HolderFacts | null> {
    const listed = this.#store.statesOf(resource);
    const states = listed.some(({ key }) => key?.fingerprint === fingerprint) ? listed : await this.#readLock(resource);
    await this.#identify(resource, fingerprint, states);
    return this.clients.findHolder(fingerprint, states);
  }

  async listClients(): Promise<ClientList> {
    await this.#freshenClients(() => true);
    return listClients(this.clients, this.#store.rows.all.values(), Math.round(this.#options.wallClock()));
  }

  /** @throws AppError not_found */
  async readClient(id: string): Promise<ClientDetail> {
    await this.#freshenClients(({ info }) => info.id === id);
    return describeClient(this.clients, this.#store.rows.all.values(), Math.round(this.#options.wallClock()), id);
  }

  #freshenClients(isWanted: (client: Client) => boolean): Promise<void> {
    this.noteRequest();
    return this.#options.waitsForStatus ? this.#decideClients(isWanted) : this.#monitor.catchUpOnClients();
  }

  /** Right after the start, some locks still wait for their second reading. */
  async #decideClients(isWanted: (client: Client) => boolean): Promise<void> {
    await this.#freshen();
    await this.clients.decide(isWanted);
  }

  async #readLock(resource: string): Promise<readonly NodeKeyState[]> {
    return (await this.#mirror.readNow([resource])).get(resource) ?? [];
  }

  #identify(resource: string, fingerprint: string, states: readonly NodeKeyState[]): Promise<void> {
    const done = this.clients.identify(resource, fingerprint, states);
    return this.#options.waitsForStatus ? done : waitAtMost(this.#options.clock, CLIENTS_MS_MAX, done);
  }

  /** Reads resources again at once, because the console just acted on them, and publishes what came of it. */
  async refresh(resources: readonly string[]): Promise<void> {
    const kept = resources.filter((resource) => this.#mirror.patterns.keeps(resource, false));
    if (kept.length > 0) await this.#monitor.refresh(kept, true);
  }

  /** The holds of a confirmed lock that are in memory, oldest first, and the pattern that counts them. */
  async listHolds(resource: string): Promise<{ readonly holds: readonly HoldRecord[]; readonly pattern: string }> {
    if (this.#monitor.isOpen) await this.#freshen();
    else this.#resumeStoredHold(resource, await this.#readLock(resource));
    const holds = this.#store.listHolds(resource, this.#monitor.context(), true);
    return { holds, pattern: this.familyOf(holds.at(-1)?.pattern || resource) };
  }

  /** The family of a name, or the present family of a stored pattern. */
  readonly familyOf = (name: string): string => this.#store.holds.families.find(name);

  /** Adds the families that another console has learned. */
  addFamilies(families: Learned["families"]): void {
    this.#store.holds.families.add(families);
  }

  /** Null if nothing was learned since the last call. Only the families of confirmed locks are stored. */
  takeLearned(): Learned | null {
    const context = this.#monitor.context();
    const { families, expectations: all, traced, cycled } = this.#store.holds;
    const expectations = all.take(epochOffsetOf(context), [traced.takeChanged(), cycled.takeChanged()].includes(true));
    return (
      expectations && {
        at: context.readAt,
        families: families.listConfirmed(),
        expectations,
        cycled: cycled.list(),
        traced: traced.list(epochOffsetOf(context)),
      }
    );
  }

  /** Whether the short holds of a family cannot be counted now. */
  isPartial(pattern: string): boolean {
    return this.#monitor.shortHolds.isPartial(pattern, this.#options.clock.now());
  }

  /** See `HoldLedger.take`. */
  takeHolds(isLast = false): HoldChanges {
    const context = this.#monitor.context();
    if (isLast) this.#monitor.finishShortHolds();
    if (isLast) this.#store.holds.settle(context.now, true);
    return this.#store.holds.ledger.take(context.now, epochOffsetOf(context), isLast);
  }

  /** See `HoldLedger.takePeriods`. */
  takeIssuePeriods(resources: readonly string[]): IssuePeriod[] {
    const { holds } = this.#store;
    const current = resources.flatMap((resource) => holds.findCurrent(resource) ?? []);
    return holds.ledger.takePeriods(current, epochOffsetOf(this.#monitor.context()));
  }

  /** Continues from stored holds: their ages, expectations and series. @param holds oldest first */
  restoreHolds(holds: readonly HoldRecord[], learned: Learned | null = null): void {
    const context = this.#monitor.context();
    this.addFamilies(learned?.families ?? []);
    this.#store.holds.expectations.restore(learned?.expectations ?? [], epochOffsetOf(context));
    this.#store.holds.traced.restore(learned?.traced ?? [], epochOffsetOf(context));
    this.#store.holds.cycled.restore(learned?.cycled ?? []);
    for (const { resource } of holds) this.#monitor.shortHolds.families.open(resource, true);
    for (const { name } of learned?.cycled ?? []) this.#monitor.shortHolds.families.open(name, true);
    const learnedAt = learned === null ? undefined : learned.at - epochOffsetOf(context);
    const monotonic = holds.map((hold) => shiftHold(hold, -epochOffsetOf(context)));
    for (const resource of this.#store.holds.restore(monotonic, context.now, learnedAt))
      this.#monitor.reassess(resource);
  }

  /** Adds an action of an operator to the holds of its locks. @param isStored see `Holds.noteAction`; call `restoreHolds` first */
  noteAction(entry: AuditEntry, isStored = false): void {
    const epochOffsetMs = epochOffsetOf(this.#monitor.context());
    const entries = entriesByLock(entry);
    this.conclusions.note(entry);
    for (const each of entries) this.#store.holds.noteAction(each, epochOffsetMs, isStored);
    for (const resource of [...entries.map(({ target }) => target), ...this.#store.traces.note(entry, epochOffsetMs)])
      if (this.#store.rows.all.has(resource)) this.#monitor.reassess(resource);
  }

  /** The state of *Identify holders* on a node; undefined for a command, which runs no continuous trace. */
  describeIdentification(node: string): Identification | undefined {
    return this.#monitor.holders.describe(node, this.#monitor.epochOffsetMs);
  }

  /** Lets the holds keep what a timed trace of this server shows. */
  listenToTrace(node: string, serverId: string): CallListener | undefined {
    return this.#monitor.holders.listen(node, serverId);
  }

  /** The connection of a lock's current hold, with its address. The caller decides who may see that. */
  findConnection(resource: string): HolderConnection | null {
    const hold = this.#store.holds.findCurrent(resource);
    return hold?.end === null
      ? toApiConnection(selectConnection(hold.connections), true, this.#monitor.epochOffsetMs)
      : null;
  }

  /** The possible locks whose connection is known, those that were seen first at the front. */
  listPossibleHolders(max: number): PossibleHolder[] {
    const { epochOffsetMs } = this.#monitor;
    const traced: LockRow[] = [];
    for (const row of this.#store.rows.all.values()) if (row.connection && row.confirmedBy === null) traced.push(row);
    return selectFirst(traced, max, compareAges).flatMap((row) => {
      const { resource, fingerprint, renewals, noExpiry, endAt } = row;
      const connection = toApiConnection(row.connection, true, epochOffsetMs);
      const expiresAt = noExpiry || renewals > 0 ? null : Math.round(endAt + epochOffsetMs);
      return fingerprint === null || connection === null ? [] : { resource, fingerprint, expiresAt, connection };
    });
  }

  /** See `Traces.add`. */
  noteTrace(traced: Omit<Traced, "at">): void {
    this.#store.traces.add({ ...traced, at: this.#options.clock.now() });
    this.#monitor.reassess(traced.resource);
  }

  /** See `suggestTraceMs`. */
  suggestTraceMs(resource: string): number {
    return suggestTraceMs(this.#store.holds.list(resource).at(-1));
  }

  /** When the last known key of a node expires, milliseconds from now; null = never, or unknown. */
  lastKnownRemaining(node: NodeId, resource: string): number | null {
    const column = this.#mirror.columns.find(({ master }) => master.id === node);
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
    const known = [...shown, ...this.#mirror.table.row(resource)].find((one) => one?.fingerprint === fingerprint);
    return known?.recognition?.group ?? null;
  }

  /** How complete the list is. */
  scan(): Scan {
    return this.#monitor.scan();
  }

  /** Whether the scan of a node is incomplete only because possible locks were left out. */
  lacksOnlyPossibleLocks(node: string): boolean {
    return this.#mirror.columns.some((column) => column.master.id === node && column.lacksOnlyPossibleLocks);
  }

  /** See `Monitor.behindMs`. */
  get behindMs(): number {
    return this.#monitor.behindMs;
  }

  /** @returns the moment after the reading, which all callers that shared it have in common */
  async #freshen(): Promise<ViewContext> {
    this.noteRequest();
    let context: ViewContext | undefined;
    const settled = this.shared
      .run(["catch up"], () => this.#monitor.catchUp().then(() => this.#monitor.context()))
      .then((moment) => {
        context = moment;
      });
    // A list does not wait for a hundred thousand locks to be assessed: `scan.unjudged` says how many it lacks.
    for (let waitedMs = 0; waitedMs < SETTLE_MS_MAX && !context && this.#monitor.unjudged === 0; waitedMs += STEP_MS)
      await waitAtMost(this.#options.clock, STEP_MS, settled);
    return context ?? this.#monitor.context();
  }
}
