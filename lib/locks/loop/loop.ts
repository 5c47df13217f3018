import type { Scan, ServerEvent } from "@/lib/contract";
import type { Clock } from "@/lib/engine/core";
import { Backlog } from "./backlog";
import { ClientRegistry } from "../observe/clients/registry";
import { contextOf, membershipOf, type ViewContext } from "../observe/context";
import { CycleWatch } from "../recognize/cycles/cycle-watch";
import { createQueueReader } from "../query/detail/waiters";
import { Failures } from "../common/failures";
import { Holders } from "../holds/holders/holders";
import type { HoldReport } from "../holds/observation";
import { listOverlaps } from "../holds/overlaps";
import type { HoldState } from "../holds/state";
import { listFormerHolders } from "../holds/validity";
import type { InventoryOptions } from "../inventory-options";
import { Rotation } from "../diagnose/rows/rotation";
import type { LockRow } from "../diagnose/rows/row";
import { LockStore } from "../diagnose/lock-store";
import type { KeyChange } from "../observe/mirror/column";
import { Mirror } from "../observe/mirror/mirror";
import type { NodeWatch } from "../observe/mirror/watch";
import { OwnDelay, type Stall } from "../observe/own-delay";
import { IDLE_CHECK_MS, Pace } from "../observe/pace";
import { Publisher } from "./publisher";
import { ServerEvents } from "../observe/servers/server-events";
import { ServerWatch } from "../observe/servers/server-watch";
import { shareRuns } from "../common/shared-work";
import { ShortHolds } from "../holds/short-holds/short-holds";
import { sleep, waitAtMost } from "../common/timing";
import type { QueueReader } from "../diagnose/waits/queues";

const TURN_MS = 250;
/** This many locks are assessed at a time, in a few milliseconds. Requests are answered in between. */
const SLICE = 100;
/** The list says that it is behind when more locks than this wait, or when it has taken longer than this to assess them. */
const BEHIND_LOCKS = 1000;
const BEHIND_MS = 100;
/** No scan counts as complete while changes have waited for this long. */
const LAGGING_MS = 2000;
const LAGGING = "the console is behind, so recent changes are missing";
/** Locks on too few nodes are read again while the console is behind: so many in a turn, and each at most at this interval. */
const REREAD_MAX = 500;
const REREAD_EVERY_MS = 1000;
/** Locks that an idle console reads again to learn whether they last. */
const VERIFIED_MAX = 250;
/** A lock that stays listed for this time keeps the console active. */
const LASTING_MS = 400;
/** How long a request waits for the clients, so that a slow node does not delay it. */
export const CLIENTS_MS_MAX = 300;
/** A smaller difference between two readings of both clocks is not a step of the wall clock. */
const CLOCK_STEP_MS = 50;
/** Holders that are asked at a time to verify their locks. The others are asked when they report them. */
const NOTICES_MAX = 1000;
const AFTER_EVENT_MS = 10_000;
/** Waiters are sampled for this time after a lock was taken again at once. */
const RETAKEN_FOR_MS = 10_000;
const RESCAN_AFTER_MS = 5000;
/** The console has connected again and caught up within this time of a gap. */
const AFTER_GAP_MS = 10_000;
const CLIENTS_PER_TURN = 10;

/** The one loop of a cluster: it reads what has changed, updates and assesses those locks, and publishes the difference. */
export class Monitor {
  readonly mirror: Mirror;
  readonly store: LockStore;
  readonly clients: ClientRegistry;
  readonly holders: Holders;
  readonly publisher: Publisher;
  readonly pace: Pace;
  readonly delay: OwnDelay;
  readonly shortHolds: ShortHolds;
  readonly #cycles: CycleWatch;
  readonly serverEvents = new ServerEvents();
  readonly #options: InventoryOptions;
  readonly #failures: Failures;
  readonly #backlog: Backlog;
  readonly #queueReader: QueueReader;
  readonly #minorities: Rotation;
  readonly #servers: readonly ServerWatch[];
  readonly #unsubscribes: (() => void)[] = [];
  #state: "starting" | "open" | "stopped" = "starting";
  #cancelTurn = (): void => undefined;
  #cancelRescan: (() => void) | null = null;
  #statusAt = Number.NEGATIVE_INFINITY;
  #statusRead: Promise<unknown> = Promise.resolve();
  #nextSampleAt = Number.NEGATIVE_INFINITY;
  #nodeStates = "";
  #epochOffsetMs = Number.NEGATIVE_INFINITY;
  #hasListed = false;
  /** Since when the backlog has been longer than one slice. */
  #slicingSince = Number.POSITIVE_INFINITY;

  constructor(given: InventoryOptions) {
    const failures = new Failures(given.clock, given.onFailure ?? rethrow);
    const clock: Clock = {
      now: () => given.clock.now(),
      schedule: (delayMs, run, keepsAlive) =>
        given.clock.schedule(delayMs, () => failures.attempt("timers", run), keepsAlive),
    };
    const options = { ...given, clock };
    const { masters } = options;
    this.#options = options;
    this.#failures = failures;
    this.delay = new OwnDelay(clock);
    this.store = new LockStore(options, failures);
    this.#minorities = new Rotation(this.store.rows, REREAD_MAX, REREAD_EVERY_MS);
    this.#queueReader = createQueueReader(masters, options.layouts);
    this.pace = new Pace(clock, options.idleCheckMs ?? IDLE_CHECK_MS, () => this.#applyPace());
    const rows = this.store.rows.all;
    const add = (resource: string): void => this.#backlog.add(resource);
    const isClient = (clientId: string): boolean => this.clients.records.clients.has(clientId);
    this.mirror = new Mirror({
      ...options,
      pace: this.pace,
      listener: {
        keyChanged: (resource, change) => {
          const stall = this.#findStall(change);
          this.publisher.noteChange(resource, stall === undefined ? change : { stall, ...change });
          add(resource);
          failures.attempt("estimates", () => this.#cycles.noteChange(resource, change.node));
        },
        keyReported: (resource, node, at) =>
          failures.attempt("estimates", () => {
            const isKnown = this.shortHolds.noteMessage(resource, node, at);
            this.#cycles.noteMessage(resource, node, at, isKnown);
            return isKnown;
          }) ?? true,
        keyRead: (resource, node, key, { sentAt, receivedAt }) =>
          failures.attempt("estimates", () => {
            const sighting = { key, sentAt, receivedAt };
            this.shortHolds.noteReading(resource, node, sighting);
            this.#cycles.noteReading(resource, node, sighting);
          }),
        keySkipped: (key) => failures.attempt("clients", () => this.clients.records.noteKey(key)),
        failed: (error) => this.#noteReadingFailure(error),
        reachabilityChanged: () => this.#backlog.addAll(),
      },
      hasListed: () => this.#hasListed || rows.size > 0,
      findCertainty: (resource) => rows.get(resource)?.certainty,
      isLockToken: (resource, fingerprint, content) =>
        this.clients.records.owners.has(fingerprint) ||
        this.store.traces.confirms(resource, fingerprint) ||
        this.store.holds.cycled.confirms(resource, content),
      isClient,
      isTraced: (node) => this.holders.isTraced(node),
      listLockFamilies: () => failures.attempt("estimates", () => this.shortHolds.families.listLocks()) ?? [],
      familyOf: (name) => this.store.holds.families.find(name),
    });
    const { mirror, store } = this;
    this.shortHolds = new ShortHolds({
      clock,
      delay: this.delay,
      mirror,
      holds: store.holds,
      isClient,
      failures,
      readNewClients: () => this.#nameNewClients(),
    });
    this.#cycles = new CycleWatch({
      clock,
      mirror,
      failures,
      holds: store.holds,
      onConfirmed: (resource) => this.shortHolds.noteCycled(resource),
    });
    this.holders = new Holders({
      ...options,
      holds: store.holds,
      mirror,
      failures,
      isClient,
      reassess: (resource) => this.reassess(resource),
      onConfirmed: (resource) => this.#confirmFamily(resource),
    });
    this.#servers = mirror.watches.map((watch) => new ServerWatch(watch, this.serverEvents, failures));
    this.#backlog = new Backlog(
      function* () {
        yield* mirror.table.resources();
        for (const { resource } of store.rows.groups.select(() => true))
          if (mirror.table.find(resource) === undefined) yield resource;
      },
      () => Math.max(mirror.table.size, rows.size),
    );
    this.clients = new ClientRegistry({
      ...options,
      rows: store.rows,
      failures,
      isVisible: (resource) => mirror.patterns.keeps(resource, false),
      readLocks: (resources) => mirror.readNow(resources),
      onChange: (resource) => this.reassess(resource),
      onReport: (...report) => this.#noteReport(...report),
      expectsReports: () => this.#expectsReports(),
    });
    this.publisher = new Publisher({
      clock,
      mirror,
      store,
      failures,
      context: () => this.context(),
      checkServers: () => failures.attempt("servers", () => this.#checkServers()),
      scan: () => this.scan(),
      postpone: add,
      onChanged: (row) =>
        failures.attempt("estimates", () => {
          this.clients.noteLock(row);
          this.shortHolds.noteLock(row);
          this.#cycles.noteLock(row);
        }),
    });
    if (options.rules !== undefined) this.#unsubscribes.push(options.rules.onChange(() => this.#applyRules()));
  }

  async #turn(): Promise<void> {
    await this.#failures.settle("estimates", this.#settleShortHolds());
    try {
      await this.mirror.collect();
    } catch (error) {
      this.#noteReadingFailure(error);
    }
    await this.#assessBacklog();
    if (!this.isOpen) return;
    void this.#failures.settle("assessment", this.publisher.resolveDoubts());
    if (this.#lagMs > 0) void this.#failures.settle("assessment", this.#rereadMinorities());
    void this.#failures.settle("clients", this.holders.turn());
    const { masters, clock } = this.#options;
    void this.#failures.settle("clients", this.store.neighbors.poll(this.store.rows.all, masters, clock.now()));
    await this.#settleHolds();
    await this.#adjustPace();
    this.#pollStatus();
  }

  /** The change that completes such a lock may wait behind many others, so the nodes are asked directly. */
  readonly #rereadMinorities = shareRuns(async (): Promise<void> => {
    const isMinority = ({ verdict }: LockRow): boolean => verdict === "leftover" || verdict === "split";
    const rows = this.#minorities.take(this.#options.clock.now(), () => this.store.rows.groups.select(isMinority));
    const resources = rows.map(({ resource }) => resource);
    if (resources.length > 0) await this.refresh(resources, false);
  });

  /** The store counts a few holds with each review. After an event that ended many, the rest follows here. */
  async #settleHolds(): Promise<void> {
    const { clock } = this.#options;
    const { holds } = this.store;
    // The list comes first.
    const forMs = this.#backlog.size > BEHIND_LOCKS ? TURN_MS / 25 : TURN_MS / 2;
    for (const until = clock.now() + forMs; holds.isBehind && this.isOpen && clock.now() < until; ) {
      this.#failures.attempt("assessment", () => holds.settle(clock.now()));
      await sleep(clock, 0);
    }
  }

  async #settleShortHolds(): Promise<void> {
    await this.shortHolds.settle(() => this.#stall);
  }

  /** See `ShortHolds.finish`. */
  finishShortHolds(): void {
    this.#failures.attempt("estimates", () => this.shortHolds.finish(this.#stall));
  }

  /** The changes that were being read are lost, so the nodes are scanned again, but not in every turn. */
  #noteReadingFailure(error: unknown): void {
    this.#failures.note("reading", error);
    this.#cancelRescan ??= this.#options.clock.schedule(RESCAN_AFTER_MS, () => {
      this.#cancelRescan = null;
      for (const watch of this.mirror.watches) watch.rescan("an internal error");
    });
  }

  readonly #assessBacklog = shareRuns(() =>
    this.#assessSlices().catch((error) => {
      // The locks that were taken from the backlog are not known here.
      this.#backlog.addAll();
      this.#failures.note("assessment", error);
      // Open pages learn of the failure from an empty difference.
      this.#failures.attempt("listeners", () => this.publisher.publish([]));
    }),
  );

  async #assessSlices(): Promise<void> {
    if (!this.isOpen) return;
    const { clock } = this.#options;
    const startedAt = clock.now();
    this.#addDue();
    for (;;) {
      // A flush is one event: its locks are judged when every flushed node has dropped them, not once for each node.
      if (this.#backlog.size > SLICE) await Promise.allSettled(this.mirror.columns.map(({ removal }) => removal));
      const { changed, others } = this.#backlog.take(SLICE);
      await this.mirror.complete(changed, others);
      for (const resource of changed) this.#backlog.drop(resource);
      this.publisher.publish([...changed, ...others]);
      this.#spreadNews();
      this.#hasListed ||= this.store.rows.all.size > 0;
      const isDone = changed.length + others.length < SLICE;
      this.#slicingSince = isDone ? Number.POSITIVE_INFINITY : Math.min(this.#slicingSince, clock.now());
      if (isDone || clock.now() - startedAt >= TURN_MS || !this.isOpen) return;
      await sleep(clock, 0);
    }
  }

  /** Adds the locks that time or the states of the nodes have changed. */
  #addDue(): void {
    const { columns } = this.mirror;
    const context = this.context();
    const membership = membershipOf(
      columns.map(({ master }) => ({ node: master.id })),
      context,
    );
    const nodeStates = `${membership} ${columns.map(({ isSilent, scan }) => isSilent && scan.problem)}`;
    if (nodeStates !== this.#nodeStates) this.#backlog.addAll();
    this.#nodeStates = nodeStates;
    this.#spreadNews();
    for (const resource of this.publisher.takeFailed()) this.reassess(resource);
    for (const resource of this.mirror.expire(this.#recentGap)) this.#backlog.add(resource);
    for (const resource of this.store.takeDue(context.now)) this.#backlog.add(resource);
  }

  #checkServers(): void {
    const now = this.#options.clock.now();
    const epochOffsetMs = this.epochOffsetMs;
    const revisedFrom = Math.min(...this.#servers.map((server) => server.observe(now, epochOffsetMs)));
    this.store.holds.noteUpsets(
      this.#servers.flatMap(({ upsets }) => upsets),
      revisedFrom,
      now,
    );
  }

  #noteReport(resource: string, fingerprint: string, report: HoldReport): void {
    const { clock } = this.#options;
    const { holds } = this.store;
    const startedAt = report.startedAt + this.#epochOffsetMs;
    const isInGap = ({ gap }: ServerEvent): boolean =>
      gap !== undefined && gap.from <= startedAt && startedAt <= gap.until;
    const failover =
      report.kind === "late_release" && report.isExact ? this.serverEvents.list().find(isInGap) : undefined;
    if (failover) holds.noteUnseenLoss(resource, fingerprint, report, failover.id, clock.now());
    holds.noteReport(resource, fingerprint, report, clock.now());
  }

  /** A server event can also take the records by which clients are found. */
  #expectsReports(): boolean {
    const { clock, wallClock, notifiesHolders } = this.#options;
    const { holds } = this.store;
    if (notifiesHolders && this.serverEvents.list().some(({ at }) => Math.abs(wallClock() - at) < AFTER_EVENT_MS))
      return true;
    if (this.clients.records.clients.size === 0) return false;
    const isResponsive = ({ record }: HoldState): boolean =>
      this.clients.findById(record.client?.id ?? "")?.status === "responsive";
    for (const resource of holds.listTakenFromClients()) {
      const states = holds.listStates(resource);
      if (states.some(isResponsive) && listFormerHolders(states, clock.now()).some(isResponsive)) return true;
    }
    return false;
  }

  /** Acts on what has happened to the holds. */
  #spreadNews(): void {
    const { clock, incidents, notifiesHolders, rules } = this.#options;
    const { holds } = this.store;
    const { lost, forgotten, claimed, revised, overlapping } = holds.takeNews();
    for (const resource of forgotten) if (!this.store.rows.all.has(resource)) this.store.rows.remove(resource);
    for (const hold of lost) this.#failures.attempt("incidents", () => this.serverEvents.noteLost(hold));
    for (const { client, fingerprint } of [...lost, ...claimed].slice(0, NOTICES_MAX)) {
      if (client === null || fingerprint === null) continue;
      // Its next reports show whether it knows.
      this.pace.noteActivity();
      if (notifiesHolders)
        void this.#failures.settle("clients", this.clients.send(client.id, { kind: "verify", fingerprint }));
    }
    for (const resource of revised) this.reassess(resource);
    for (const overlap of this.store.takeRivals())
      this.#failures.attempt("incidents", () => incidents?.note(overlap, clock.now(), this.#epochOffsetMs));
    for (const resource of overlapping)
      this.#failures.attempt("incidents", () => {
        for (const overlap of listOverlaps(holds.listStates(resource), incidents?.has)) {
          const { end, observedBy } = overlap.first;
          // An incident alerts, which cycles alone do not justify.
          if (observedBy === "cycles" && !this.mirror.patterns.confirms(resource)) continue;
          if (end !== "expired" || rules?.match(resource)?.intent !== "expire")
            incidents?.note(overlap, clock.now(), this.#epochOffsetMs);
        }
      });
  }

  /** Reads the clients, the queues and the idle times, without holding up the loop. */
  #pollStatus(): void {
    const now = this.#options.clock.now();
    if (now - this.#statusAt < this.pace.intervalMs("status") - TURN_MS / 2) {
      void this.#failures.settle("clients", this.#sampleShortWaits(now));
      return;
    }
    this.#statusAt = now;
    const polled = this.clients.poll().then(() => {
      this.#compareLists();
      this.#spreadNews();
      this.#updateWaits();
      this.store.sampleWaiters(this.context());
    });
    this.#statusRead = this.#failures.settle("clients", polled);
    void this.#failures.settle("clients", this.#pollQueues());
    if (this.pace.isIdle || this.#options.waitsForStatus) return;
    const sampled = this.store.accesses.poll(this.#options.masters, now).then((resources) => {
      for (const resource of resources) this.reassess(resource);
    });
    void this.#failures.settle("clients", sampled);
  }

  /** Waits behind short holds come and go between two polls, and the console may be idle meanwhile. */
  async #sampleShortWaits(now: number): Promise<void> {
    const { clients, store } = this;
    const count = clients.records.clients.size;
    if (count === 0 || now < this.#nextSampleAt || now - store.holds.retakenAt > RETAKEN_FOR_MS) return;
    this.#nextSampleAt = Number.POSITIVE_INFINITY;
    await this.#failures.settle(
      "clients",
      clients.pollWaiters().then(() => store.sampleWaiters(this.context())),
    );
    // Many clients give as many samples with fewer polls.
    const turns = clients.isContended ? Math.min(4, Math.ceil(count / CLIENTS_PER_TURN)) : 4;
    this.#nextSampleAt = now + (turns - 0.5) * TURN_MS;
  }

  async #pollQueues(): Promise<void> {
    for (const resource of await this.store.queues.poll(this.#queueReader, this.#options.clock.now()))
      this.reassess(resource);
  }

  /** For a command, which cannot wait for the next turn. The first poll may have begun before the locks were read. */
  async catchUpOnWaiters(): Promise<void> {
    await this.#pollQueues();
    await this.#pollQueues();
    await this.holders.checkConnections();
    this.#compareLists();
    this.#updateWaits();
  }

  /** The console is active while a page is open, a node is in trouble, or a confirmed lock is held for more than a moment. */
  async #adjustPace(): Promise<void> {
    const { mirror, publisher, pace } = this;
    const isTroubled = mirror.columns.some(({ isSilent, master }) => {
      const { state, condition } = master.status();
      return isSilent || state !== "up" || condition === "quarantined";
    });
    if (isTroubled || publisher.hasListeners || this.#failures.isVital) return pace.noteActivity();
    const seenBefore = this.#options.clock.now() - LASTING_MS;
    const findLasting = (max: number): readonly LockRow[] => this.store.rows.findConfirmed(seenBefore, max);
    const unverified = pace.isIdle ? findLasting(VERIFIED_MAX).map(({ resource }) => resource) : [];
    // A polled node has not reported their release.
    if (unverified.length > 0) await this.refresh(unverified, false);
    if (findLasting(1).length > 0) pace.noteActivity();
    else pace.update();
  }

  #applyPace(): void {
    if (this.#state === "stopped") return;
    for (const watch of this.mirror.watches) {
      watch.column.master.setProbeInterval?.(this.pace.isIdle ? this.pace.intervalMs("status") : null);
      if (!this.pace.isIdle && !watch.isFollowing) watch.wake();
    }
  }

  #confirmFamily(resource: string): void {
    const { families } = this.store.holds;
    const family = families.find(resource);
    this.shortHolds.families.open(resource, true).isConfirmed = true;
    const isAffected = (row: LockRow): boolean => (row.confirmedBy ?? "cycles") === "cycles" && row.family === family;
    for (const row of this.store.rows.groups.select(isAffected)) this.reassess(row.resource);
  }

  #applyRules(): void {
    const hidden: string[] = [];
    for (const row of this.store.rows.all.values()) {
      row.isOutdated = true;
      if (this.mirror.patterns.isMarkedAs("not_locks", row.resource)) hidden.push(row.resource);
    }
    // Streams do not wait for the next turn, so hidden locks leave the list at once, as far as that delays no request.
    if (hidden.length > 0) this.#failures.attempt("assessment", () => this.publisher.publish(hidden.slice(0, SLICE)));
    for (const resource of hidden) this.#backlog.add(resource);
    for (const watch of this.mirror.watches) watch.rescan("the rules changed");
    this.#backlog.addAll();
  }

  #noteStatus(watch: NodeWatch): void {
    const { state, faults } = watch.column.master.status();
    if (state === "down") watch.column.noteDown({ problem: "unreachable", reason: faults[0] ?? "the node is down" });
    else if (!watch.isFollowing) watch.wake();
    this.#checkServers();
  }

  #scheduleTurn(delayMs: number): void {
    const { clock } = this.#options;
    if (this.#state === "stopped") return;
    this.#cancelTurn();
    this.#cancelTurn = this.delay.schedule(delayMs, () => {
      const startedAt = clock.now();
      this.#measureDelay();
      // An idle console would take up to a check to catch up.
      if (this.#recentGap !== undefined) this.pace.noteActivity();
      void this.#failures
        .settle("assessment", this.#turn())
        .finally(() => this.#scheduleTurn(Math.max(0, startedAt + TURN_MS - clock.now())));
    });
  }

  /** A scan can end before the reports that waited during a stall are read. */
  #findStall({ node, knownUntil, writtenAt, changedAt }: KeyChange): Stall | undefined {
    const isReported = Number.isFinite(Math.min(writtenAt, changedAt));
    const watch = isReported ? this.mirror.watches.find(({ column }) => column.master.id === node) : undefined;
    return this.delay.findUnreadStall(watch?.changesReadUntil ?? knownUntil);
  }

  get #recentGap(): Stall | undefined {
    const { gap } = this.delay;
    return gap !== undefined && this.#options.clock.now() - gap.until <= AFTER_GAP_MS ? gap : undefined;
  }

  get #stall(): Stall | undefined {
    return this.#recentGap ?? this.delay.stall;
  }

  /** Keeps a timer pending during a long turn. */
  #measureDelay(): void {
    this.#cancelTurn = this.delay.schedule(TURN_MS / 2, () => this.#measureDelay());
  }

  /** Resolves when the first scans have ended, or when it is time to show the locks found so far. */
  async start(): Promise<void> {
    for (const watch of this.mirror.watches)
      this.#unsubscribes.push(
        watch.column.master.onChange(() => this.#failures.attempt("servers", () => this.#noteStatus(watch))),
      );
    this.#scheduleTurn(TURN_MS);
    await this.mirror.start();
    await this.#nameNewClients();
    if (this.#state === "starting") this.#state = "open";
  }

  stop(): void {
    this.#state = "stopped";
    this.#cancelTurn();
    this.#cancelRescan?.();
    this.clients.stop();
    this.holders.stop();
    this.mirror.stop();
    this.publisher.stop();
    for (const unsubscribe of this.#unsubscribes.splice(0)) unsubscribe();
  }

  /** Nothing is assessed before the nodes have had time to answer. */
  get isOpen(): boolean {
    return this.#state === "open";
  }

  /** A turn out of order, for a request: afterwards the list is as the nodes were at the call. */
  async catchUp(): Promise<void> {
    await this.mirror.freshen().catch((error) => this.#noteReadingFailure(error));
    await this.#nameNewClients();
    await this.settle();
  }

  /** One step of catching up. @returns whether every change before `since` (monotonic milliseconds) has been read and assessed */
  async catchUpTo(since: number): Promise<boolean> {
    this.pace.noteActivity();
    await this.mirror.freshen();
    const isRead = this.mirror.watches.every(({ followedUntil }) => followedUntil !== null && followedUntil >= since);
    await this.#nameNewClients();
    await this.settle();
    return isRead && this.#backlog.size === 0 && !this.publisher.hasDoubts;
  }

  /** Assesses what has been read. */
  async settle(): Promise<void> {
    await this.#assessBacklog();
    await this.#failures.settle("assessment", this.publisher.resolveDoubts());
  }

  /** Polls the clients, unless that was done within the current interval. */
  async catchUpOnClients(): Promise<void> {
    this.#pollStatus();
    await waitAtMost(this.#options.clock, CLIENTS_MS_MAX, this.#statusRead);
  }

  /** Reads locks and publishes them at once. @param isCertain without a second reading, because the console itself has just acted */
  async refresh(resources: readonly string[], isCertain: boolean): Promise<void> {
    await this.mirror.reread(resources).catch((error) => this.#noteReadingFailure(error));
    this.publisher.publish(resources, () => isCertain);
  }

  /** Something other than its keys has changed for a lock. */
  reassess(resource: string): void {
    const row = this.store.rows.all.get(resource);
    if (row !== undefined) row.isOutdated = true;
    this.#backlog.add(resource);
  }

  #compareLists(): void {
    const isVisible = (resource: string): boolean => this.mirror.patterns.keeps(resource, false);
    const clients = this.clients.records.clients.values();
    for (const resource of this.store.compareLists(clients, isVisible, this.#options.clock.now()))
      this.reassess(resource);
  }

  #updateWaits(): void {
    for (const resource of this.store.waits.update(this.context())) this.reassess(resource);
  }

  /** How complete the list is. */
  scan(): Scan {
    const { watches } = this.mirror;
    const isLagging = this.#lagMs >= LAGGING_MS;
    const nodes = watches.map(({ scan }) =>
      isLagging && scan.state === "complete" && scan.problem === undefined
        ? { ...scan, state: "running" as const, reason: LAGGING }
        : scan,
    );
    const complete = nodes.filter(({ state }) => state === "complete").length;
    const failure = this.#failures.describe();
    const unjudged = Math.max(this.unjudged, Number(this.#failures.isVital));
    return { complete, n: nodes.length, nodes, ...(unjudged > 0 ? { unjudged } : {}), ...(failure && { failure }) };
  }

  /** How many locks wait to be read or assessed; 0 when they are few. */
  get unjudged(): number {
    const waiting = Math.max(this.#backlog.size, ...this.mirror.watches.map(({ overdue }) => overdue));
    const isSlow = this.#options.clock.now() - this.#slicingSince >= BEHIND_MS;
    return waiting > BEHIND_LOCKS || isSlow ? waiting : 0;
  }

  /** For how long reported changes have waited to be read or assessed; 0 while the loop keeps up. */
  get #lagMs(): number {
    const assessingMs = this.#options.clock.now() - this.#slicingSince;
    return Math.max(0, assessingMs, ...this.mirror.watches.map(({ lagMs }) => lagMs));
  }

  /** The age of the oldest change that may be missing from the list, on the nodes that respond; 0 while the loop keeps up. */
  get behindMs(): number {
    const now = this.#options.clock.now();
    const unread = this.mirror.watches.flatMap(({ column, isTracked, followedUntil, overdue }) =>
      column.isSilent || (isTracked && overdue <= BEHIND_LOCKS) ? [] : (followedUntil ?? []),
    );
    return Math.round(now - Math.min(now - this.#lagMs, now - this.delay.overdueMs, ...unread));
  }

  /** The current time and node states, which every assessment depends on. */
  context(): ViewContext {
    const { masters, clock, wallClock, ownerOf } = this.#options;
    const now = clock.now();
    const watches = new Map<string, NodeWatch>(this.mirror.watches.map((watch) => [watch.column.master.id, watch]));
    return {
      ...contextOf(masters, { now, readAt: Math.round(wallClock()) }),
      epochOffsetMs: this.epochOffsetMs,
      ownerOf,
      readUntil: (node, resource) => Math.min(now, watches.get(node)?.readUntil(resource) ?? Number.NEGATIVE_INFINITY),
      stall: this.#stall,
      isBehind: this.#backlog.size > BEHIND_LOCKS,
      clients: this.clients,
      holders: this.holders,
    };
  }

  /** The wall clock minus the monotonic one. */
  get epochOffsetMs(): number {
    const offsetMs = this.#options.wallClock() - this.#options.clock.now();
    if (Math.abs(offsetMs - this.#epochOffsetMs) > CLOCK_STEP_MS) this.#epochOffsetMs = offsetMs;
    return this.#epochOffsetMs;
  }

  async #nameNewClients(): Promise<void> {
    if (this.clients.records.hasUnread)
      await waitAtMost(this.#options.clock, CLIENTS_MS_MAX, this.#failures.settle("clients", this.clients.catchUp()));
  }
}

function rethrow(_: string, error: unknown): never {
  throw error;
}
