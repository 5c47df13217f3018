import { randomUUID } from "node:crypto";
import { join } from "node:path";
import type { Alerts } from "@/lib/alerts";
import { type ClusterServices, type ConsoleServices, Holdings } from "@/lib/api/actions";
import { type Cluster, CONSOLE_CLIENT_NAME, messageOf } from "@/lib/contract";
import { EMBEDDED_CLUSTER, Notes } from "@/lib/database";
import { type EmbeddedCluster, startEmbeddedCluster } from "@/lib/embedded";
import { type Clock, type Clocks, type EngineOptions, linkSignals, TTL_MS_MAX, waitAtMost } from "@/lib/engine/core";
import { EngineIdentity, type Guard, systemRandom } from "@/lib/engine/redis";
import { HoldRecorder } from "@/lib/history";
import { Demonstration, DemonstrationRoster } from "@/lib/lab";
import { Discovery, entriesByLock, type Scheduler } from "@/lib/locks";
import { createMasters, type Master, type MasterNode } from "@/lib/masters";
import { layoutsWith } from "@/lib/masters/layouts";
import { alertsOf } from "./alerting";
import { clusterOf } from "./cluster-view";
import { BootError, type ClusterConfig, type Config } from "./env";
import { EventHub } from "./events/hub";
import { admitOwnCluster, announceAddresses, announceGuard, guardOf } from "./guard";
import { type Measuring, startMeasuring } from "./measuring";
import { OwnStalls } from "./own-stalls";
import { incidentsOf, inventoryOf, patternsRead } from "./readings";
import type { OpenRecord } from "./record";
import { createPastLoader, type LoadPast } from "./stored-past";
import { log } from "./telemetry/log";
import { Tally } from "./telemetry/tally";
import type { Tracing } from "./telemetry/tracing";

/** Everything long-lived of one cluster. */
export interface ClusterRuntime extends ClusterServices {
  readonly clock: Clock;
  readonly config: ClusterConfig;
  readonly alerts: Alerts;
  readonly events: EventHub;
  /** Resolves when its nodes are connected and read, or slow ones have had their time. */
  readonly ready: Promise<void>;
  readonly tally: Tally;
  /** Aborted when its connection is replaced or removed. */
  readonly removal: AbortController;
  /** The measurements for the history. Null before the cluster is ready, and for a command. */
  readonly measuring: () => Measuring | null;
  /** Only with the option `defersPast`. */
  readonly loadPast?: LoadPast | undefined;
}

export interface ClusterOptions {
  /** Whether all keys are read for the list. Without it only single locks are read, on request. */
  readonly readsAll?: boolean;
  /** No stored holds or actions are loaded until `loadPast` is called. */
  readonly defersPast?: boolean;
  /** Whether nodes and locks are measured for the history. */
  readonly measures?: boolean;
  /** Shown as the holder of the locks that this process acquires. */
  readonly clientName?: string;
}

/** Connects to the masters of a cluster. Unreachable masters are not an error: the pages show them. @throws BootError */
export function openCluster(
  console: ConsoleServices & { readonly tracing: Tracing; readonly clocks: Clocks; readonly scheduler: Scheduler },
  { config, store, audit, rules, storedRules, isClusterRemoved }: OpenRecord,
  embedded: EmbeddedCluster | null,
  { readsAll = true, defersPast = false, measures = true, clientName = CONSOLE_CLIENT_NAME }: ClusterOptions,
  holdings: Holdings = new Holdings(),
): ClusterRuntime {
  const { clocks } = console;
  const { clock, wallClock } = clocks;
  const urls = embedded === null ? (config.nodes ?? []) : embedded.nodes.map(({ url }) => url);
  const { masters, guard } = connect(urls, config, embedded);
  announceAddresses(masters);
  const maxTtlMs = config.refusesLongerTtl ? config.maxTtlMs : TTL_MS_MAX;
  const incidents = incidentsOf(clocks);
  const tally = new Tally(incidents);
  const identity = new EngineIdentity(clientName);
  const engine = console.tracing.engineOf(masters, {
    ...engineOptions(config, clocks, maxTtlMs, tally),
    identity,
  });
  const layouts = layoutsWith(config.layouts);
  const nodeTimeoutMs = fixedTimeoutMs(config);
  const roster = new DemonstrationRoster(config.dataDir);
  const isRetired = config.recordId === EMBEDDED_CLUSTER ? roster.isRetired : (): boolean => false;
  // Demonstration clients exit with their console, also when that is killed.
  if (embedded !== null && measures) roster.retireAll();
  const listRevokes = () => audit.list({ action: "lock.revoked", limit: 500 });
  const demonstration =
    embedded === null
      ? null
      : new Demonstration({ embedded, masters, guard, maxTtlMs, nodeTimeoutMs, roster, listRevokes });
  const inventory = inventoryOf(config, clocks, {
    masters,
    embedded,
    holdings,
    incidents,
    layouts,
    rules,
    scheduler: console.scheduler,
    isCliCommand: !measures,
    identifiesHolders: () => config.identifyHolders || demonstration?.isRunning === true,
    isRetired,
  });
  const recorder = new HoldRecorder(store, wallClock, inventory.record);
  const { correct } = new OwnStalls(() => inventory.eventLoopDelay.recentMs);
  let largeAuditLog: Cluster["largeAuditLog"];
  const cluster = (): Cluster => ({
    ...clusterOf(
      {
        config,
        guard,
        masters,
        embedded,
        demonstration,
        correct,
        servers: inventory.servers.assess(),
        describeIdentification: (node) => inventory.tracing.describe(node),
        scan: inventory.progress.scan(),
        behindMs: inventory.progress.behindMs,
      },
      wallClock(),
    ),
    ...(store.failure && { databaseOutage: { message: store.failure.message, rulesLoaded: rules.isLoaded } }),
    ...(largeAuditLog && { largeAuditLog }),
  });
  const onClusterChange = (listener: () => void) => onAnyChange([...masters, embedded, demonstration, store], listener);
  const events = new EventHub({ ...clocks, inventory, cluster, incidents, onClusterChange });
  const alerts = alertsOf(config, {
    ...clocks,
    store,
    rules,
    cluster,
    inventory,
    incidents,
    clusters: console.summaries,
    isRetired,
  });
  const patterns = { patternsSet: config.keyPatterns, patternsRead: patternsRead(config) };
  const removal = new AbortController();
  const stopping = linkSignals([console.stopping, removal.signal]).signal;
  storedRules.follow(stopping);
  let measuring: Measuring | null = null;
  const loadPast = createPastLoader({ store, audit }, inventory, clocks);
  const begin = async (): Promise<void> => {
    await Promise.all([connected(masters, clock), defersPast || loadPast()]);
    announceGuard(guard, config);
    if (embedded !== null && guard.isFull) await admitOwnCluster(masters, clock);
    if (readsAll && !stopping.aborted) await inventory.start();
    if (!measures || stopping.aborted) return;
    alerts.start();
    measuring = startMeasuring({
      ...clocks,
      store,
      inventory,
      incidents,
      recorder,
      cluster,
      onClusterChange,
      config,
      isClusterRemoved,
      onAuditLogSize: (large) => {
        largeAuditLog = large;
      },
    });
  };
  return {
    config,
    masters,
    engine,
    layouts,
    inventory,
    incidents,
    recorder,
    audit,
    store,
    holdings,
    embedded,
    demonstration,
    events,
    tally,
    removal,
    maxTtlMs,
    alerts,
    status: cluster,
    ...clocks,
    newId: randomUUID,
    newToken: () => systemRandom.token(),
    ready: begin(),
    rules,
    storedRules,
    patternsRead: patterns.patternsRead,
    notes: new Notes(store),
    discovery: new Discovery({ masters, ...clocks, layouts, rules, ...patterns }),
    guard,
    onAction: (entry) => {
      for (const each of [inventory.record, events]) each.noteAction(entry);
      for (const each of entriesByLock(entry)) tally.noteAction(each);
    },
    onAuditFailure: (error) => log("error", "An outcome could not be written to the audit log.", {}, error),
    measuring: () => measuring,
    loadPast: defersPast ? loadPast : undefined,
  };
}

function engineOptions({ clockErrorMs }: Config, clocks: Clocks, maxTtlMs: number, tally: Tally): EngineOptions {
  const settings = { clockErrorMs, maxTtlMs };
  return { ...clocks, random: systemRandom, settings, onEvent: (event) => tally.noteEngine(event) };
}

export async function startEmbedded({ dataDir, clusterCount }: ClusterConfig): Promise<EmbeddedCluster> {
  try {
    return await startEmbeddedCluster({
      folder: join(dataDir, "cluster"),
      // Local shards and replicas often use the usual ports too, and their connection does not list them.
      hasRandomPorts: clusterCount > 1,
      log: (line) => log("info", line),
    });
  } catch (cause) {
    throw new BootError(`The embedded cluster did not start: ${messageOf(cause)}`, { cause });
  }
}

function connect(
  urls: readonly string[],
  config: Config,
  embedded: EmbeddedCluster | null,
): { readonly masters: readonly MasterNode[]; readonly guard: Guard } {
  try {
    const guard = guardOf(config, embedded, urls);
    const { clockErrorMs } = config;
    // A request that waits for its batch is dropped once the quorum is lost, and a healthy node would be shown without a vote.
    const options = { nodeTimeoutMs: fixedTimeoutMs(config), clockErrorMs, guard, coalesce: false };
    const declaredHashes = config.layouts.filter(({ type }) => type === "hash").map(({ pattern }) => pattern);
    return { guard, masters: createMasters(urls, { ...options, declaredHashes }) };
  } catch (cause) {
    throw new BootError(`REDLOCK_NODES: ${messageOf(cause)}`, { cause });
  }
}

/** Undefined when the time limits follow the round trips of the nodes. */
function fixedTimeoutMs({ isNodeTimeoutFixed, nodeTimeoutMs }: Config): number | undefined {
  return isNodeTimeoutFixed ? nodeTimeoutMs : undefined;
}

function onAnyChange(
  sources: readonly ({ onChange(listener: () => void): () => void } | null)[],
  listener: () => void,
): () => void {
  const unsubscribes = sources.flatMap((source) => (source === null ? [] : [source.onChange(listener)]));
  return () => {
    for (const unsubscribe of unsubscribes) unsubscribe();
  };
}

/** TLS and a login take several round trips, and a Redis Cluster needs them twice. */
const FIRST_MASTER_MS_MAX = 3500;
/** This long after the first master, the console starts even if others are not connected, milliseconds. */
const CONNECT_MS_MAX = 1500;

/** Waits until every master is known, or has had its time. */
async function connected(masters: readonly MasterNode[], clock: Clock): Promise<void> {
  await waitAtMost(clock, FIRST_MASTER_MS_MAX, Promise.race(masters.map((master) => master.whenTried())));
  const { promise: known, resolve } = Promise.withResolvers<void>();
  const unsubscribe = onAnyChange(masters, () => masters.every(isKnown) && resolve());
  if (!masters.every(isKnown)) await waitAtMost(clock, CONNECT_MS_MAX, known);
  unsubscribe();
}

/** Whether a master answers, and the restart guard has told whether it may vote. */
function isKnown(master: Master): boolean {
  const { state, condition, quarantineReason } = master.status();
  const isBeingChecked = condition === "quarantined" && quarantineReason === null;
  return state === "loading" || (state === "up" && !isBeingChecked);
}
