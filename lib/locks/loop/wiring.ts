import type { Clock } from "@/lib/engine/core";
import { Failures } from "../common/failures";
import { Scheduler } from "../common/scheduler";
import { LockStore } from "../diagnose/lock-store";
import { toListedLocks } from "../diagnose/rows/client-locks";
import { NodeServers } from "../diagnose/servers/node-servers";
import { Holders } from "../holds/holders/holders";
import { selectTracedKeys } from "../holds/holders/select-keys";
import { ShortHolds } from "../holds/short-holds/short-holds";
import { isRenewedOnMinority } from "../holds/verdict/claims";
import { ClientRegistry } from "../observe/clients/registry";
import { EventLoopDelay } from "../observe/event-loop-delay";
import type { Interest } from "../observe/interest";
import { Mirror } from "../observe/mirror/mirror";
import { IDLE_CHECK_MS, Pace } from "../observe/pace";
import { ServerEvents } from "../observe/servers/server-events";
import { ServerTraces } from "../observe/traces/server-traces";
import { OpenedKeys } from "../query/detail/opened-keys";
import { PossibleLocks } from "../query/review/review";
import { CycleWatch } from "../recognize/cycles/cycle-watch";
import { findTokenProof } from "../recognize/proofs";
import { applyPace } from "./adjust-pace";
import { Assessor } from "./assessor";
import { Backlog } from "./backlog";
import { ClientPoller } from "./client-poller";
import type { InventoryOptions } from "./options";
import { Progress } from "./progress";
import { Publisher } from "./publisher";
import { Reader } from "./reader";
import { Tracing } from "./tracing";
import { View } from "./view";

/** Creates the objects of one cluster and connects them. They refer to each other, so none may use another before all exist. */
export class Parts {
  /** The given options, with a clock that reports an exception in a timer to `failures`. */
  readonly options: InventoryOptions;
  readonly failures: Failures;
  readonly scheduler: Scheduler;
  /** Nothing is assessed before `open`, so that the nodes have time to answer. */
  readonly phase: { current: "starting" | "open" | "stopped" } = { current: "starting" };

  // observe
  readonly delay: EventLoopDelay;
  readonly pace: Pace;
  readonly mirror: Mirror;
  readonly serverEvents = new ServerEvents();
  readonly clients: ClientRegistry;
  readonly traces: ServerTraces;
  // recognize
  readonly cycles: CycleWatch;
  // holds
  readonly shortHolds: ShortHolds;
  readonly holders: Holders;
  // diagnose
  readonly store: LockStore;
  readonly servers: NodeServers;
  // query
  readonly possible: PossibleLocks;
  readonly opened: OpenedKeys;
  // loop
  readonly view = new View(this);
  readonly progress = new Progress(this);
  readonly reader = new Reader(this);
  readonly assessor = new Assessor(this);
  readonly tracing = new Tracing(this);
  readonly poller: ClientPoller;
  readonly backlog: Backlog;
  readonly publisher: Publisher;

  constructor(given: InventoryOptions) {
    const failures = new Failures(given.clock, given.onFailure ?? rethrow);
    const clock: Clock = {
      now: () => given.clock.now(),
      schedule: (delayMs, run, keepsAlive) =>
        given.clock.schedule(delayMs, () => failures.attempt("timers", run), keepsAlive),
    };
    const scheduler = given.scheduler ?? new Scheduler(clock);
    const options = { ...given, clock, scheduler };
    const { view, reader, assessor } = this;
    const reassess = (resource: string): void => assessor.reassess(resource);
    this.options = options;
    this.failures = failures;
    this.scheduler = scheduler;
    this.delay = new EventLoopDelay(clock);
    this.pace = new Pace(clock, options.idleCheckMs ?? IDLE_CHECK_MS, () => applyPace(this));
    this.poller = new ClientPoller(this);

    const store = new LockStore(options, failures);
    const { holds, rows } = store;
    this.store = store;
    this.servers = new NodeServers(options.masters, () => {
      const { epochOffsetMs } = view;
      return { now: clock.now(), toEpoch: (at) => Math.round(at + epochOffsetMs) };
    });
    this.possible = new PossibleLocks(store, options.rules);
    this.opened = new OpenedKeys({ ...options, isListed: (name) => rows.all.has(name), context: () => view.context() });

    const interest = this.#createInterest();
    const { isClient } = interest;
    const isTraced = (node: string): boolean => this.traces.isTraced(node);
    const isOverloaded = (): boolean => this.progress.lagMs > 0;
    const { pace } = this;
    const mirror = new Mirror({ ...options, ...interest, pace, listener: reader.listener, isTraced, isOverloaded });
    this.mirror = mirror;

    this.shortHolds = new ShortHolds({
      clock,
      scheduler,
      delay: this.delay,
      mirror,
      holds,
      isClient,
      failures,
      isTraced: (resource, at) => this.traces.isUnbroken(resource, at),
      readNewClients: () => this.poller.nameNewClients(),
    });
    this.cycles = new CycleWatch({
      clock,
      mirror,
      failures,
      records: holds.familyRecords,
      hasFewNames: (masked) => holds.baselines.expectations.hasFewNames(masked),
      onConfirmed: (resource) => this.shortHolds.noteCycled(resource),
    });
    this.traces = new ServerTraces(options.masters, clock, (node, nodeIndex) => ({
      ...selectTracedKeys({ holds, mirror, layouts: options.layouts }, nodeIndex),
      onEvents: (events) => this.holders.noteEvents(node, events),
      onDropped: (keyId) => this.holders.dropKey(keyId),
    }));
    this.holders = new Holders({
      clock,
      scheduler,
      layouts: options.layouts,
      rules: options.rules,
      isCliCommand: options.isCliCommand === true,
      holds,
      traces: this.traces,
      isClient,
      reassess,
      isSecondHolder: (resource, token) =>
        this.store.rows.all
          .get(resource)
          ?.claims.some((each) => each.fingerprint === token && isRenewedOnMinority(each)) === true,
      isTraceContinuous: () => this.tracing.isContinuous,
      onContradiction: (...found) => this.traces.continueFromReading(...found),
      onConfirmed: (resource, proof) => {
        if (proof === "releases") holds.familyRecords.open(resource, true).isConfirmed = true;
        else this.shortHolds.noteCycled(resource);
        assessor.reassessFamily(resource);
      },
      onUnread: (hold, purpose) => this.shortHolds.noteTraced(hold, purpose),
    });
    this.clients = new ClientRegistry({
      ...options,
      locks: toListedLocks(rows),
      failures,
      isVisible: (resource) => mirror.patterns.keeps(resource, false),
      readLocks: (resources) => mirror.readNow(resources),
      onChange: reassess,
      onReport: (...report) => this.poller.noteReport(...report),
      expectsReports: () => this.poller.expectsReports(),
    });
    this.backlog = new Backlog(
      function* listAll() {
        yield* mirror.table.resources();
        for (const { resource } of rows.groups.select(() => true))
          if (mirror.table.find(resource) === undefined) yield resource;
      },
      () => Math.max(mirror.table.size, rows.all.size),
    );
    this.publisher = new Publisher({
      clock,
      mirror,
      store,
      failures,
      context: () => view.context(),
      checkServers: () => failures.attempt("servers", () => reader.checkServers()),
      scan: () => this.progress.scan(),
      postpone: (resource) => this.backlog.add(resource),
      onChanged: (row) =>
        failures.attempt("estimates", () => {
          for (const part of [this.clients, this.shortHolds, this.cycles]) part.noteLock(row);
        }),
    });
  }

  #createInterest(): Interest {
    const { holds, rows, traces } = this.store;
    return {
      findCertainty: (resource) => rows.all.get(resource)?.certainty,
      hasListed: () => this.assessor.hasListed || rows.all.size > 0,
      isLockToken: (resource, fingerprint, content) =>
        traces.confirms(resource, fingerprint) || findTokenProof(holds.familyRecords, resource, content) !== null,
      isClient: (clientId) => this.clients.records.clients.has(clientId),
      listLockFamilies: () => this.failures.attempt("estimates", () => holds.familyRecords.listLocks()) ?? [],
      familyOf: (name) => holds.families.find(name),
    };
  }
}

function rethrow(_: string, error: unknown): never {
  throw error;
}
