import { AppError } from "@/lib/contract";
import type { ClusterRuntime } from "./cluster";
import type { ConsoleRuntime } from "./console";
import type { ConsoleHandle } from "./http/console-handle";

/** Holds the console of this process. Pages, routes and instrumentation.ts each have their own copy of this module. */
export const home = globalThis as typeof globalThis & {
  __redlockInstance?: Promise<ConsoleRuntime>;
  __redlockConsole?: ConsoleHandle;
};

/**
 * The console of this process, which `boot` opens. Its masters may not be connected yet.
 *
 * @throws BootError when the console cannot start
 */
export function getConsole(): Promise<ConsoleRuntime> {
  return (
    home.__redlockInstance ??
    Promise.reject(new Error("The console has not started. If this is a Next.js build, make this page dynamic."))
  );
}

/**
 * One cluster, once it is ready.
 *
 * @param id the first one when left out
 * @throws AppError not_found
 * @throws BootError when the console cannot start
 */
export async function getCluster(id?: string): Promise<ClusterRuntime> {
  const { clusters } = await getConsole();
  const cluster = id === undefined ? clusters[0] : clusters.find(({ config }) => config.id === id);
  if (cluster === undefined) {
    const ids = clusters.map(({ config }) => config.id).join(", ");
    throw new AppError("not_found", `Unknown cluster. Available: ${ids}.`);
  }
  await cluster.ready;
  return cluster;
}
