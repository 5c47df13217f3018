import { createCaller } from "@/lib/api/run-endpoint";
import type { Clocks } from "@/lib/engine/core";
import { type Config, openSingleCluster, type Runtime } from "@/lib/server";

/** Opens a console in this process, for tests that run actions directly. */
export async function openAsAdmin(config: Config, clocks?: Clocks): Promise<Runtime> {
  const caller = createCaller({ name: null, role: "admin", patterns: null, clusters: null });
  return openSingleCluster(config, caller, { clocks });
}
