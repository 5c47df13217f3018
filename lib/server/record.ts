import { hostname } from "node:os";
import { join } from "node:path";
import { type AuditEntry, setBounded } from "@/lib/contract";
import {
  addRows,
  FIRST_CLUSTER,
  isTransient,
  readValue,
  Store,
  StoredRules,
  type StorePlace,
  storedClusterName,
} from "@/lib/database";
import type { Clock, Clocks } from "@/lib/engine/core";
import { ActionRecord, AuditSpool, followActions, takeOverFile } from "@/lib/history";
import { LockRules, waitAtMost } from "@/lib/locks";
import type { ClusterRuntime } from "./cluster";
import { BootError, type ClusterConfig, type Config, clusterConfigsOf, ONLY_CLUSTER } from "./env";
import { log } from "./telemetry/log";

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
  readonly audit: ActionRecord;
  /** Shared by all clusters. */
  readonly spool: AuditSpool;
  /** Already loaded, unless the database is unavailable. */
  readonly rules: LockRules;
  readonly storedRules: StoredRules;
}

/**
 * Opens the database, and the audit log of each cluster in it. During an outage, it is opened in the background.
 *
 * @param name of this process on its machine
 * @param isOptional continue even if the database is misconfigured
 * @throws BootError for a failure that waiting does not fix
 */
export async function openRecords(
  config: Config,
  clocks: Clocks,
  name: string,
  isOptional = false,
): Promise<readonly OpenRecord[]> {
  const store = Store.create(storePlaceOf(config), { cluster: ONLY_CLUSTER, console: `${hostname()}:${name}` });
  const oldRecord = join(config.dataDir, "audit.jsonl");
  const configs = clusterConfigsOf(config);
  // Provisional until the database is read. No query can use it before then.
  let continued = configs[0]?.id ?? ONLY_CLUSTER;
  const clusters = configs.map((each) => {
    const own = store.forCluster(() => storedClusterName(each.id, continued));
    const rules = new LockRules(null);
    return { config: each, store: own, rules, storedRules: new StoredRules(own, (loaded) => rules.replace(loaded)) };
  });
  const firstAttempt = store.connect(async (opening) => {
    if (config.clusters !== null)
      continued = (await readValue(opening.database, FIRST_CLUSTER)) ?? (await choose(opening, continued));
    for (const { storedRules } of clusters) await storedRules.load(opening);
    await takeOverFile(opening, oldRecord);
  });
  const waitMs = isOptional ? OPTIONAL_OPEN_WAIT_MS : OPEN_WAIT_MS;
  await (store.isFile ? firstAttempt : waitAtMost(clocks.clock, waitMs, firstAttempt));
  const { failure } = store;
  if (failure !== null && !isTransient(failure) && !isOptional && !(config.readOnly && store.isFile)) {
    await store.close();
    const reason = failure.message.replace("; the console retries automatically", "");
    throw new BootError(`The audit log cannot be written. ${reason}`, { cause: failure });
  }
  const spool = new AuditSpool(store, {
    ...clocks,
    dataDir: config.dataDir,
    place: storePlaceOf(config),
    warn: (message) => log("error", message),
  });
  if (store.isAvailable) await spool.flush();
  return Promise.all(
    clusters.map(async (each) => ({
      ...each,
      spool,
      audit: await ActionRecord.open(each.store, each.config.id === continued ? oldRecord : null, {
        clock: clocks.clock,
        spool,
        cluster: config.clusters === null ? null : { id: each.config.id, first: continued },
      }),
    })),
  );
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
    runtime?.inventory.noteAction(entry);
    runtime?.events.noteAction(entry);
  };
  followActions(record.store, clock, note, ended);
  record.spool.follow((entry, cluster) => {
    // Without the database, the writer can only guess which cluster is the first, so its ID takes precedence.
    const named = records.find(({ config }) => config.id === cluster?.id);
    note(entry, named?.store.owner.cluster ?? storedClusterName(cluster?.id ?? null, cluster?.first ?? ""));
  }, ended);
}

/** @returns the id that is stored: another console may have been faster */
async function choose(store: Store, id: string): Promise<string> {
  await store.write((transaction) => addRows(transaction, "store_values", [{ name: FIRST_CLUSTER, value: id }]));
  return (await readValue(store.database, FIRST_CLUSTER)) ?? id;
}
