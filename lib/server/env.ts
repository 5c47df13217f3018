import {
  type Config,
  listHosts,
  ONLY_CLUSTER,
  readSavedConnections,
  readTraceSettings,
  type SavedConnection,
  writeTlsFiles,
} from "@/lib/config";
import { messageOf } from "@/lib/contract";
import { EMBEDDED_CLUSTER, inheritOwner } from "@/lib/database";
import { avoidPorts } from "@/lib/embedded";

export type { Config };

/** The settings of one cluster, and those of the whole console. */
export interface ClusterConfig extends Config {
  /** In addresses. */
  readonly id: string;
  readonly label: string;
  /** Names its rows and files: see `storedClusterName`. Null for REDLOCK_NODES. */
  readonly recordId: string | null;
  /** How many clusters shared the console's memory when this one was opened. */
  readonly clusterCount: number;
}

export { ONLY_CLUSTER };

/** The settings of each cluster, in their order. @throws BootError if the saved connections cannot be read */
export function clusterConfigsOf(config: Config): readonly ClusterConfig[] {
  const { clusters, nodes } = config;
  if (clusters !== null)
    return clusters.map((each) => ({ ...config, ...each, recordId: each.id, clusterCount: clusters.length }));
  const main = { ...config, id: ONLY_CLUSTER, label: ONLY_CLUSTER };
  if (nodes !== null) return [{ ...main, recordId: null, clusterCount: 1 }];
  try {
    const saved = readSavedConnections(config.dataDir);
    const clusterCount = 1 + saved.length;
    return [
      { ...main, recordId: EMBEDDED_CLUSTER, clusterCount },
      ...saved.map((each) => configureConnection(config, each, clusterCount)),
    ];
  } catch (error) {
    throw new BootError(messageOf(error));
  }
}

/** Reserves its ports and writes its TLS files. It inherits the cluster settings, except for credentials. */
export function configureConnection(config: Config, connection: SavedConnection, clusterCount: number): ClusterConfig {
  const { id, keyPatterns, readOnly } = connection;
  avoidPorts(listHosts(connection).map(({ port }) => port));
  return {
    ...config,
    id,
    label: id,
    recordId: id,
    clusterCount,
    nodes: writeTlsFiles(config.dataDir, connection, inheritOwner),
    keyPatterns: keyPatterns ?? config.keyPatterns,
    readOnly: readOnly || config.readOnly,
    identifyHolders: connection.identifyHolders ?? config.identifyHolders,
    showValues: connection.showValues === true,
    guard: config.isGuardChosen ? config.guard : "auto",
  };
}

/** The console cannot start, for a reason that its operator can remove. Only the message is shown, without a stack. */
export class BootError extends Error {
  override readonly name = "BootError";
}

export function readTraceEnv(): ReturnType<typeof readTraceSettings> {
  return readTraceSettings(process.env);
}

/** Whether Next is building. It imports routes and pages for that, and nothing may be started. */
export function isBuilding(): boolean {
  return process.env.NEXT_PHASE === "phase-production-build";
}

/** The options of this Node.js process. Later ones override earlier ones. */
export function readNodeFlags(): string {
  return [process.env.NODE_OPTIONS, ...process.execArgv].join(" ");
}
