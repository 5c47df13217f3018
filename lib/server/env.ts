import { type Config, readTraceSettings } from "@/lib/config";

export type { Config };

/** The settings of one cluster, and those of the whole console. */
export interface ClusterConfig extends Config {
  /** In addresses, and in the store. */
  readonly id: string;
  readonly label: string;
}

/** Id of the only cluster of a console without `REDLOCK_CLUSTERS`. */
export const ONLY_CLUSTER = "main";

/** The settings of each cluster, in their order. */
export function clusterConfigsOf(config: Config): readonly ClusterConfig[] {
  if (config.clusters === null) return [{ ...config, id: ONLY_CLUSTER, label: ONLY_CLUSTER }];
  return config.clusters.map((cluster) => ({ ...config, ...cluster }));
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
