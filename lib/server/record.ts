import { hostname } from "node:os";
import { join } from "node:path";
import { readSavedConnections } from "@/lib/config";
import { type AuditEntry, setBounded } from "@/lib/contract";
import {
  addRows,
  EMBEDDED_CLUSTER,
  FIRST_CLUSTER,
  IN_MEMORY,
  isAbsent,
  isTransient,
  readValue,
  Store,
  StoredRules,
  type StorePlace,
  separateEmbeddedRows,
  storedClusterName,
} from "@/lib/database";
import { type Clock, type Clocks, waitAtMost } from "@/lib/engine/core";
import { AuditSpool, DatabaseAuditLog, followActions, importLegacyAuditFile } from "@/lib/history";
import { LockRules } from "@/lib/locks";
import type { ClusterRuntime } from "./cluster";
import { BootError, type ClusterConfig, type Config, clusterConfigsOf, ONLY_CLUSTER } from "./env";
import { log } from "./telemetry/log";
import { claimDatabase } from "./unnamed-nodes";

/** After these times, work begins without PostgreSQL. The first exceeds its connection timeout. */
const OPEN_WAIT_MS = 6000;
const OPTIONAL_OPEN_WAIT_MS = 2000;
/** More than the number of pending audit files. */
const NOTED_ACTIONS_MAX = 20_000;

/** Where the settings put the store. */
export function storePlaceOf({ dataDir, databaseUrl }: Config): StorePlace {
  return databaseUrl === null
    ? { kind: "file", path: join(dataDir, "console.db") }
    : { kind: "postgres", url: databaseUrl };
}

/** The rows of one cluster in the store. */
export interface OpenRecord {
  readonly config: ClusterConfig;
  readonly store: Store;
  /** Closes the store as well, for all clusters. */
  readonly audit: DatabaseAuditLog;
  /** Shared by all clusters. */
  readonly spool: AuditSpool;
  /** Already loaded, unless the database is unavailable. */
  readonly rules: LockRules;
  readonly storedRules: StoredRules;
  /** Whether the cluster with this stored name is neither in the settings nor a saved connection. */
  readonly isClusterRemoved: (cluster: string) => boolean;
}

/** The database, and the clusters that use it. */
export interface Records {
  /** Of the clusters that existed at the start. */
  readonly initial: readonly OpenRecord[];
  add(config: ClusterConfig): Promise<OpenRecord>;
}

export interface RecordOptions {
  /** For commands that only read, and `--emergency`: even a misconfigured database is no error. */
  readonly isDatabaseOptional?: boolean;
  /** For commands that only read: where no SQLite file exists, the database is in memory. */
  readonly createsNoFile?: boolean;
  /** For a console that serves pages: a SQLite database that belongs to other nodes is refused. */
  readonly checksNodes?: boolean;
}

/**
 * Opens the database, and the audit log of each cluster in it. During an outage, it is opened in the background.
 *
 * @param name of this process on its machine
 * @throws BootError for a failure that waiting does not fix
 */
export async function openRecords(
  config: Config,
  clocks: Clocks,
  name: string,
  { isDatabaseOptional: isOptional = false, createsNoFile = false, checksNodes = false }: RecordOptions = {},
): Promise<Records> {
  const configs = clusterConfigsOf(config);
  const place = storePlaceOf(config);
  const isInMemory = createsNoFile && place.kind === "file" && (await isAbsent(place.path));
  const store = Store.create(isInMemory ? IN_MEMORY : place, {
    cluster: ONLY_CLUSTER,
    console: `${hostname()}:${name}`,
  });
  const oldRecord = join(config.dataDir, "audit.jsonl");
  // Provisional until the database is read. No query can use it before then.
  let continued = configs[0]?.id ?? ONLY_CLUSTER;
  const isClusterRemoved = (cluster: string): boolean =>
    listConfiguredIds(config)?.every((id) => storedClusterName(id, continued) !== cluster) ?? false;
  const createParts = (each: ClusterConfig): Omit<OpenRecord, "audit" | "spool" | "isClusterRemoved"> => {
    const own = store.forCluster(() => storedClusterName(each.recordId, continued));
    const rules = new LockRules(null);
    return { config: each, store: own, rules, storedRules: new StoredRules(own, (loaded) => rules.replace(loaded)) };
  };
  const clusters = configs.map(createParts);
  const firstAttempt = store.connect(async (opening) => {
    continued =
      (await readValue(opening.database, FIRST_CLUSTER)) ??
      (config.clusters === null ? ONLY_CLUSTER : await choose(opening, continued));
    await importLegacyAuditFile(opening, oldRecord);
    const sharedUntil = await separateEmbeddedRows(opening, clocks.wallClock());
    for (const each of clusters) {
      if (each.config.recordId === EMBEDDED_CLUSTER) each.store.inheritsUntil = sharedUntil;
      await each.storedRules.load(opening);
    }
  });
  const waitMs = isOptional ? OPTIONAL_OPEN_WAIT_MS : OPEN_WAIT_MS;
  await (store.isFile ? firstAttempt : waitAtMost(clocks.clock, waitMs, firstAttempt));
  const { failure } = store;
  if (failure !== null && !isTransient(failure) && !isOptional && !(config.readOnly && store.isFile)) {
    await store.close();
    const reason = failure.message.replace("; the console retries automatically", "");
    throw new BootError(`The audit log cannot be written. ${reason}`, { cause: failure });
  }
  if (checksNodes && store.isFile && store.isAvailable && config.clusters === null && config.nodes !== null) {
    await claimDatabase(store, config.nodes, config.dataDir).catch(async (error) => {
      await store.close();
      throw error;
    });
  }
  const spool = new AuditSpool(store, {
    ...clocks,
    dataDir: config.dataDir,
    place,
    warn: (message) => log("error", message),
  });
  if (store.isAvailable) await spool.flush();
  const complete = async (parts: ReturnType<typeof createParts>): Promise<OpenRecord> => {
    const { recordId: id } = parts.config;
    const hasOldRecord = id === null || id === continued || id === EMBEDDED_CLUSTER;
    const fallback = { clock: clocks.clock, spool, cluster: id === null ? null : { id, first: continued } };
    return {
      ...parts,
      spool,
      isClusterRemoved,
      audit: await DatabaseAuditLog.open(parts.store, hasOldRecord ? oldRecord : null, fallback),
    };
  };
  return {
    initial: await Promise.all(clusters.map(complete)),
    async add(each) {
      const parts = createParts(each);
      await parts.storedRules.refresh();
      return complete(parts);
    },
  };
}

/**
 * The `recordId` of each configured cluster, whether or not it is open; null if the saved connections cannot be read.
 * Those are read each time, because they change at run time. They also count while the settings name other nodes.
 */
function listConfiguredIds({ clusters, nodes, dataDir }: Config): (string | null)[] | null {
  const fromSettings = clusters?.map(({ id }) => id) ?? [nodes === null ? EMBEDDED_CLUSTER : null];
  try {
    return [...fromSettings, ...readSavedConnections(dataDir).map(({ id }) => id)];
  } catch {
    return null;
  }
}

/** Logs each outage and recovery once. */
export function logAvailability(store: Store): void {
  const report = (): void => {
    if (store.failure === null) log("info", "The database is available.");
    else log("warn", `Running without the database. ${store.failure.message}`);
  };
  if (!store.isAvailable) report();
  store.onChange(report);
}

/** Lets the pages show what other consoles and the command line do, as if it were done here. It is not counted in the metrics. */
export function followOthers(
  records: readonly OpenRecord[],
  runtimes: readonly ClusterRuntime[],
  clock: Clock,
  ended: AbortSignal,
): void {
  const [record] = records;
  if (record === undefined) return;
  // A pending entry arrives again when it reaches the database.
  const noted = new Map<string, true>();
  const note = (entry: AuditEntry, cluster: string): void => {
    if (noted.has(entry.id)) return;
    setBounded(noted, entry.id, true, NOTED_ACTIONS_MAX);
    const runtime = runtimes.find(({ store }) => store.owner.cluster === cluster);
    runtime?.inventory.record.noteAction(entry);
    runtime?.events.noteAction(entry);
  };
  followActions(record.store, clock, note, ended);
  record.spool.follow((entry, cluster) => {
    // Without the database, the writer can only guess which cluster is the first, so its ID takes precedence.
    const named = runtimes.find(({ config }) => config.recordId === cluster?.id);
    note(entry, named?.store.owner.cluster ?? storedClusterName(cluster?.id ?? null, cluster?.first ?? ""));
  }, ended);
}

/** @returns the id that is stored: another console may have been faster */
async function choose(store: Store, first: string): Promise<string> {
  // A saved connection that moves into the settings keeps its own rows.
  const runs = store.database.selectFrom("runs").select("since").where("cluster", "=", first);
  const id = (await runs.limit(1).executeTakeFirst()) ? ONLY_CLUSTER : first;
  await store.write((transaction) => addRows(transaction, "store_values", [{ name: FIRST_CLUSTER, value: id }]));
  return (await readValue(store.database, FIRST_CLUSTER)) ?? id;
}
