import { randomUUID } from "node:crypto";
import { join } from "node:path";
import type { Access } from "@/lib/access";
import type { Alerts } from "@/lib/alerts";
import { type ActionContext, Holdings } from "@/lib/api/actions";
import type { Cluster, ClusterSummary } from "@/lib/api/contract";
import { type EmbeddedCluster, programFile, startEmbeddedCluster } from "@/lib/embedded";
import { type EngineOptions, TTL_MS_MAX } from "@/lib/engine/core";
import { type Guard, systemClock, systemRandom } from "@/lib/engine/redis";
import { HoldTimes, Notes } from "@/lib/history";
import { Demonstration, Lab } from "@/lib/lab";
import { entriesByLock } from "@/lib/locks";
import { createMasters, type Master } from "@/lib/masters";
import { layoutsWith } from "@/lib/masters/layouts";
import { accessOf } from "./access";
import { alertsOf } from "./alerting";
import { clusterOf } from "./cluster-view";
import { connected } from "./connected";
import { endInOrder, once } from "./ending";
import { BootError, type ClusterConfig, type Config } from "./env";
import { EventHub } from "./events/hub";
import { admitOwnCluster, announceAddresses, announceGuard, guardOf } from "./guard";
import { startMeasuring } from "./measuring";
import { discoveryOf, incidentsOf, inventoryOf } from "./readings";
import { followOthers, type OpenRecord, openRecords } from "./record";
import { Requests } from "./requests";
import { log } from "./telemetry/log";
import { Tally } from "./telemetry/tally";
import { type Tracing, tracingOf } from "./telemetry/tracing";

/** Everything long-lived of one cluster. Requests, lab and signals are those of the whole console. */
export interface Runtime extends ActionContext {
  readonly config: ClusterConfig;
  readonly alerts: Alerts;
  readonly access: Access;
  readonly events: EventHub;
  readonly requests: Requests;
  /** Resolves when its nodes are connected and read, or slow ones have had their time. */
  readonly ready: Promise<void>;
  /** Aborts when the console ends: streams must close, or the server would wait for them. */
  readonly shutdownSignal: AbortSignal;
  readonly tally: Tally;
  /** Ends the measurements for the history. */
  readonly stopMeasuring: () => Promise<void>;
  /** Ends the whole console in order, in bounded time; a second call waits for the first. */
  readonly shutdown: () => Promise<void>;
}

/** The pages have no login, so the record cannot name their users. */
const ACTOR_WITHOUT_LOGIN = "operator (no login)";

interface ComposeOptions {
  /** Who acts, for the record. */
  readonly actor?: string;
  /** Whether all keys are read for the list. Without it only single locks are read, on request. */
  readonly readsAll?: boolean;
  /** Whether nodes and locks are measured for the history. */
  readonly measures?: boolean;
  /** Id of the only cluster that is used; all when left out. */
  readonly only?: string;
}

/** What all clusters of a console share. */
interface Shared extends Pick<Runtime, "requests" | "lab" | "access" | "clusters" | "shutdown"> {
  readonly tracing: Tracing;
}

/**
 * Builds the runtime of one cluster from the configuration. Unreachable masters are not an error: the pages show them.
 *
 * @throws BootError with a sentence for the operator
 */
export async function compose(config: Config, options: ComposeOptions = {}): Promise<Runtime> {
  const [runtime] = await composeAll(config, options);
  if (runtime === undefined) throw new RangeError("The configuration has no cluster.");
  await runtime.ready;
  return runtime;
}

/**
 * Builds a runtime for each cluster of the configuration, without waiting for any master: a cluster that hangs delays only the requests to it.
 *
 * @throws BootError with a sentence for the operator
 */
export async function composeAll(config: Config, options: ComposeOptions = {}): Promise<readonly Runtime[]> {
  const runtimes: Runtime[] = [];
  const [requests, lab] = [new Requests(), labOf(config)];
  const clusters = () => runtimes.map(summaryOf);
  const tracing = await tracingOf();
  const shutdown = once(() => endInOrder({ requests, lab, runtimes, tracing }));
  const isCommand = options.measures === false;
  const records = await openRecords(config, isCommand ? "command" : String(config.port));
  const shared = { requests, lab, access: accessOf(config, records), clusters, shutdown, tracing };
  let embedded: EmbeddedCluster | null = null;
  try {
    embedded = config.clusters === null && config.nodes === null ? await startCluster(config) : null;
    const used = records.filter(({ config: { id } }) => (options.only ?? id) === id);
    for (const record of used) runtimes.push(assemble(record, { ...shared, embedded, ...options }));
    if (!isCommand) followOthers(records, runtimes, requests.ended);
    return runtimes;
  } catch (error) {
    await Promise.allSettled([embedded?.stop(), ...records.map(({ audit }) => audit.close())]);
    throw error;
  }
}

function summaryOf({ config, cluster }: Runtime): ClusterSummary {
  const { environment, n, quorum, voting } = cluster();
  return { id: config.id, label: config.label, environment, n, quorum, voting };
}

function assemble(
  { config, store, audit }: OpenRecord,
  parts: ComposeOptions & Shared & { readonly embedded: EmbeddedCluster | null },
): Runtime {
  const { embedded, requests, lab, actor = ACTOR_WITHOUT_LOGIN, readsAll = true, measures = true } = parts;
  const urls = embedded === null ? (config.nodes ?? []) : embedded.nodes.map(({ url }) => url);
  const { masters, guard } = connect(urls, config, embedded);
  announceAddresses(masters);
  const maxTtlMs = config.refusesLongerTtl ? config.maxTtlMs : TTL_MS_MAX;
  const [incidents, holdTimes] = [incidentsOf(masters), new HoldTimes()];
  const tally = new Tally(incidents);
  const engine = parts.tracing.engineOf(masters, engineOptions(config, maxTtlMs, tally));
  const holdings = new Holdings();
  const layouts = layoutsWith(config.layouts);
  const nodeTimeoutMs = fixedTimeoutMs(config);
  const demonstration = embedded === null ? null : new Demonstration({ urls, guard, nodeTimeoutMs });
  const inventory = inventoryOf(config, { masters, embedded, holdings, demonstration, incidents, layouts, holdTimes });
  const cluster = (): Cluster => clusterOf({ config, guard, masters, embedded, demonstration, scan: inventory.scan() });
  const onClusterChange = (listener: () => void) => onAnyChange([...masters, embedded, demonstration], listener);
  const events = new EventHub({ inventory, cluster, incidents, onClusterChange });
  const alerts = alertsOf(config, { store, cluster, inventory, incidents, clusters: parts.clusters });
  let stopMeasuring = async (): Promise<void> => undefined;
  const begin = async (): Promise<void> => {
    await connected(masters);
    announceGuard(guard, config);
    if (embedded !== null && guard.mode !== "off") await admitOwnCluster(masters);
    if (readsAll) await inventory.start();
    if (!measures || requests.stopping.aborted) return;
    alerts.start();
    stopMeasuring = startMeasuring({ store, inventory, incidents, holdTimes, cluster, onClusterChange, config });
  };
  return {
    ...{ config, masters, engine, layouts, inventory, incidents, audit, store, holdings, embedded, demonstration, lab },
    ...{ events, requests, cluster, clusters: parts.clusters, access: parts.access, tally, maxTtlMs, actor, alerts },
    ...{ wallClock: Date.now, newId: randomUUID, newToken: () => systemRandom.token() },
    ready: begin(),
    mayChange: () => true,
    notes: new Notes(store),
    discovery: discoveryOf(config, masters, layouts),
    stopping: requests.stopping,
    isGuarded: guard.mode !== "off",
    onAction: (entry) => {
      for (const each of [inventory, events]) each.noteAction(entry);
      for (const each of entriesByLock(entry)) tally.noteAction(each);
    },
    onAuditFailure: (error) => log("error", "An outcome could not be recorded.", {}, error),
    shutdownSignal: requests.ended,
    stopMeasuring: () => stopMeasuring(),
    shutdown: parts.shutdown,
  };
}

function engineOptions({ clockErrorMs }: Config, maxTtlMs: number, tally: Tally): EngineOptions {
  const settings = { clockErrorMs, maxTtlMs };
  const ports = { clock: systemClock, random: systemRandom, wallClock: Date.now };
  return { ...ports, settings, onEvent: (event) => tally.noteEngine(event) };
}

function labOf({ dataDir, readOnly, lab }: Config): Lab {
  return new Lab({
    folder: join(dataDir, "lab"),
    // The launcher creates it.
    clientProgram: programFile(".next/lab-client.mjs"),
    isReadOnly: readOnly,
    isAllowed: lab,
    newId: randomUUID,
  });
}

async function startCluster({ dataDir }: Config): Promise<EmbeddedCluster> {
  try {
    return await startEmbeddedCluster({
      folder: join(dataDir, "cluster"),
      log: (line) => log("info", line),
    });
  } catch (cause) {
    throw new BootError(`The embedded cluster did not start: ${reasonOf(cause)}`, { cause });
  }
}

function connect(
  urls: readonly string[],
  config: Config,
  embedded: EmbeddedCluster | null,
): { readonly masters: readonly Master[]; readonly guard: Guard } {
  try {
    const guard = guardOf(config, embedded, urls);
    const { clockErrorMs } = config;
    return { guard, masters: createMasters(urls, { nodeTimeoutMs: fixedTimeoutMs(config), clockErrorMs, guard }) };
  } catch (cause) {
    throw new BootError(`REDLOCK_NODES: ${reasonOf(cause)}`, { cause });
  }
}

/** Undefined when the time limits follow the round trips of the nodes. */
function fixedTimeoutMs({ isNodeTimeoutFixed, nodeTimeoutMs }: Config): number | undefined {
  return isNodeTimeoutFixed ? nodeTimeoutMs : undefined;
}

function reasonOf(cause: unknown): string {
  return cause instanceof Error ? cause.message : String(cause);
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
