import { randomUUID } from "node:crypto";
import { join } from "node:path";
import type { Access } from "@/lib/access";
import type { Alerts } from "@/lib/alerts";
import { type ActionContext, type Caller, type ConsoleServices, releaseOwnLock } from "@/lib/api/actions";
import { ANONYMOUS, createCaller } from "@/lib/api/run-endpoint";
import { getCliProgram, getInvocation, getThreadPoolSize, isInImage, withDatabase } from "@/lib/config";
import { type ClusterSummary, countDropsFromNow, type ReadDrops } from "@/lib/contract";
import { type EmbeddedCluster, programFile } from "@/lib/embedded";
import { type Clock, type Clocks, waitAtMost } from "@/lib/engine/core";
import { nameLookups, systemClock } from "@/lib/engine/redis";
import { Lab } from "@/lib/lab";
import { Scheduler } from "@/lib/locks";
import { accessOf } from "./access";
import { type ClusterOptions, type ClusterRuntime, openCluster, startEmbedded } from "./cluster";
import { assessChange } from "./connections/change";
import { Connections } from "./connections/connections";
import { watchCpuShortage } from "./cpu-shortage";
import type { ClusterConfig, Config } from "./env";
import { StreamQuota } from "./events/quota";
import { loadGeneratedAdmin } from "./generated-admin";
import { followOthers, logAvailability, openRecords, type RecordOptions } from "./record";
import { Requests } from "./requests";
import { AccessLog } from "./telemetry/access-log";
import { configureLog, log } from "./telemetry/log";
import { type Tracing, tracingOf } from "./telemetry/tracing";

export const SYSTEM_CLOCKS: Clocks = { clock: systemClock, wallClock: () => Date.now() };

/** What exists once per console, however many clusters it has. */
export interface ConsoleRuntime extends ConsoleServices {
  readonly clocks: Clocks;
  readonly config: Config;
  readonly clusters: readonly ClusterRuntime[];
  readonly access: Access;
  readonly accessLog: AccessLog;
  readonly scheduler: Scheduler;
  readonly streamQuota: StreamQuota;
  /** Counts from the start of this console. */
  readonly readDrops: ReadDrops;
  readonly requests: Requests;
  readonly tracing: Tracing;
  /** Ends the whole console in order, in bounded time; a second call waits for the first. */
  readonly shutdown: () => Promise<void>;
}

/** The context of a command: one caller on one cluster, in a console of its own. */
export interface Runtime extends ActionContext {
  readonly console: ConsoleRuntime;
  readonly cluster: ClusterRuntime;
}

interface ConsoleOptions extends ClusterOptions, RecordOptions {
  readonly clocks?: Clocks;
  /** Id of the only cluster that is used; all when left out. */
  readonly only?: string;
  /** For commands, which start no servers: the URLs of the embedded nodes of a running console. */
  readonly embeddedNodes?: readonly string[];
  /** For commands: the Redis database to read instead of the one in the nodes' URLs. */
  readonly redisDatabase?: number;
}

/**
 * Opens the console without waiting for any master: a cluster that hangs delays only the requests to it.
 *
 * @throws BootError
 */
export async function openConsole(config: Config, options: ConsoleOptions = {}): Promise<ConsoleRuntime> {
  configureLog(config);
  nameLookups.setThreadPoolSize(getThreadPoolSize());
  const { clocks = SYSTEM_CLOCKS } = options;
  const clusters: ClusterRuntime[] = [];
  const requests = new Requests();
  const tracing = await tracingOf();
  const isCommand = options.measures === false;
  // A command has no other requests to serve.
  const scheduler = new Scheduler(systemClock, isCommand ? undefined : watchCpuShortage());
  const name = isCommand ? "command" : String(config.port);
  const generatedAdmin = config.hasGeneratedAdmin && !isCommand ? await loadGeneratedAdmin(config) : null;
  const { initial: records, add: addRecord } = await openRecords(config, clocks, name, options);
  if (!isCommand && records[0] !== undefined) logAvailability(records[0].store);
  /** Of closed clusters, by ID, while they deliver their last messages. */
  const retiredAlerts = new Map<string, Alerts>();
  const replaceCluster = async (id: string, next: ClusterConfig | null): Promise<void> => {
    const old = clusters.find((each) => each.config.id === id);
    const change = old && assessChange(old.config, next);
    if (change?.isUnchanged) return;
    const { clock } = clocks;
    const record = next && (await addRecord(next));
    if (old !== undefined && change !== undefined) {
      old.removal.abort();
      if (change.keepsLocks) old.holdings.retainMasters(old.masters, clock);
      await Promise.all([
        awaitShutdownSteps(clock, RELEASE_MS_MAX, [
          change.alertsEndReason === null ? old.alerts.stop() : old.alerts.retire(change.alertsEndReason),
        ]),
        change.keepsLocks
          ? awaitShutdownSteps(clock, RELEASE_MS_MAX, stopMonitoring(old))
          : stopClusters(console, [old], "Connection closed"),
      ]);
      retiredAlerts.set(id, old.alerts);
    }
    // The next cluster of this name sends what is still pending.
    if (next !== null) await awaitShutdownSteps(clock, RELEASE_MS_MAX, [retiredAlerts.get(id)?.stop()]);
    for (const [each, alerts] of retiredAlerts) if (!alerts.isRunning) retiredAlerts.delete(each);
    const holdings = change?.keepsLocks ? old?.holdings : undefined;
    const opened =
      record === null || requests.stopping.aborted ? [] : [openCluster(console, record, null, options, holdings)];
    // The shutdown has yet to release these locks.
    if (holdings !== undefined && opened.length === 0) return;
    clusters.splice(old === undefined ? clusters.length : clusters.indexOf(old), 1, ...opened);
  };
  let shuttingDown: Promise<void> | undefined;
  const console: ConsoleRuntime = {
    config,
    clocks,
    clusters,
    requests,
    tracing,
    cliProgram: getCliProgram(),
    isInImage: isInImage(),
    invocation: getInvocation(),
    lab: createLab(config),
    connections: new Connections(config, clusters, replaceCluster),
    access: accessOf(config, records, clocks.wallClock, generatedAdmin),
    accessLog: new AccessLog(),
    scheduler,
    streamQuota: new StreamQuota(scheduler),
    readDrops: countDropsFromNow(),
    stopping: requests.stopping,
    summaries: () => clusters.map(summarize),
    shutdown: () => (shuttingDown ??= shutDown(console, retiredAlerts)),
  };
  let embedded: EmbeddedCluster | null = null;
  try {
    for (const record of records.filter(({ config: { id } }) => (options.only ?? id) === id)) {
      const { embeddedNodes, redisDatabase } = options;
      const urls = record.config.nodes ?? embeddedNodes;
      const nodes = urls?.map((url) => (redisDatabase === undefined ? url : withDatabase(url, redisDatabase))) ?? null;
      const own = nodes === null ? await startEmbedded(record.config) : null;
      embedded ??= own;
      clusters.push(openCluster(console, { ...record, config: { ...record.config, nodes } }, own, options));
    }
    if (!isCommand) followOthers(records, clusters, clocks.clock, requests.ended);
    return console;
  } catch (error) {
    await Promise.allSettled([embedded?.stop(), ...records.map(({ audit }) => audit.close())]);
    throw error;
  }
}

function summarize({ config, status }: ClusterRuntime): ClusterSummary {
  const { environment, n, quorum, voting } = status();
  return { id: config.id, label: config.label, environment, n, quorum, voting };
}

/** Opens a console with one cluster, and waits until that is ready. @throws BootError */
export async function openSingleCluster(
  config: Config,
  caller: Caller,
  options: ConsoleOptions = {},
): Promise<Runtime> {
  const console = await openConsole(config, options);
  const [cluster] = console.clusters;
  if (cluster === undefined) throw new RangeError("The configuration has no cluster.");
  await cluster.ready;
  return { console, cluster, caller };
}

function createLab({ dataDir, readOnly, lab }: Config): Lab {
  return new Lab({
    folder: join(dataDir, "lab"),
    // The launcher creates it.
    clientProgram: programFile(".next/lab-client.mjs"),
    isReadOnly: readOnly,
    isAllowed: lab,
    newId: randomUUID,
  });
}

/** Time for requests to end, milliseconds: an action on nodes that hang takes a few of their time limits. */
const REQUESTS_MS_MAX = 3000;

/** Time for the console's own clients to release their locks, milliseconds. The others expire. */
const RELEASE_MS_MAX = 1500;
const CLOSE_MS_MAX = 1000;
/** Closing the database waits for pending writes. */
const DATABASE_CLOSE_MS_MAX = 2000;

/**
 * Ends the console in bounded time: requests first, so that every outcome is on record; then streams, since the server waits for them; then
 * clients that hold locks; then connections, the record and the embedded servers.
 */
async function shutDown(console: ConsoleRuntime, retiredAlerts: ReadonlyMap<string, Alerts>): Promise<void> {
  const { requests, lab, clusters, tracing } = console;
  const { clock } = console.clocks;
  await awaitShutdownSteps(clock, REQUESTS_MS_MAX, [requests.stop()]);
  requests.end();
  const alerts = [...clusters.map((cluster) => cluster.alerts), ...retiredAlerts.values()];
  await Promise.all([
    awaitShutdownSteps(clock, RELEASE_MS_MAX, [lab.close(), ...alerts.map((each) => each.stop())]),
    stopClusters(console, clusters, "Console shutdown"),
  ]);
  // A slow release still has to write its outcome, so the database closes last.
  await awaitShutdownSteps(clock, DATABASE_CLOSE_MS_MAX, [
    tracing.stop(),
    ...clusters.map(({ audit }) => audit.close()),
  ]);
  for (const { embedded } of clusters) await embedded?.stop();
}

/** @param reason for the release of the locks that the console keeps alive */
async function stopClusters(
  console: ConsoleRuntime,
  clusters: readonly ClusterRuntime[],
  reason: string,
): Promise<void> {
  const { clock } = console.clocks;
  const stops = clusters.flatMap(stopMonitoring);
  const caller = createCaller(ANONYMOUS, "console");
  const releases = clusters.flatMap((cluster) =>
    cluster.holdings.takeKeptAlive().map((lock) => releaseOwnLock({ console, cluster, caller }, lock, reason)),
  );
  await awaitShutdownSteps(clock, RELEASE_MS_MAX, [...releases, ...stops]);
  await awaitShutdownSteps(clock, CLOSE_MS_MAX, [
    ...releases,
    ...clusters.flatMap(({ masters }) => masters.map((master) => master.close())),
    ...clusters.map(({ holdings }) => holdings.closeRetainedMasters()),
  ]);
}

function stopMonitoring({ inventory, measuring, demonstration }: ClusterRuntime): (Promise<unknown> | undefined)[] {
  inventory.stop();
  return [measuring()?.stop(), demonstration?.stop()];
}

/** Waits for all steps, `limitMs` at most. A failure is logged. */
async function awaitShutdownSteps(
  clock: Clock,
  limitMs: number,
  steps: readonly (Promise<unknown> | undefined)[],
): Promise<void> {
  const logFailure = (error: unknown): void => log("warn", "A component did not shut down cleanly.", {}, error);
  await waitAtMost(clock, limitMs, Promise.all(steps.map((step) => step?.catch(logFailure))));
}
