import { systemClock } from "@/lib/engine/redis";
import { getCluster } from "@/lib/server";
import type { ClusterRuntime } from "@/lib/server/cluster";
import { until } from "../until";

/** A cluster of a console, or an inventory without one. */
type Observer = Pick<ClusterRuntime, "inventory"> & Partial<Pick<ClusterRuntime, "measuring">>;

/**
 * Waits until every node is tracked and scanned, and all changes before the call are assessed and stored. It does not wait for what only
 * time brings, such as a threshold, a client's next report, or the statistics of a hold that has just ended.
 *
 * @param observer by default the first cluster of the console in this process
 */
export async function settled(observer?: Observer): Promise<void> {
  const since = systemClock.now();
  const { inventory, measuring } = observer ?? (await getCluster());
  const isTracking = (): boolean =>
    inventory.progress
      .scan()
      .nodes.every(({ mode, state, progress }) => mode === "tracking" && state === "complete" && progress === null);
  await until(
    async () => isTracking() && (await inventory.freshness.catchUpTo(since)) && isTracking(),
    "every node to be tracked, and its changes assessed",
  );
  await measuring?.()?.flush();
}
