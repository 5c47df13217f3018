import type { Cluster, RestartCheck } from "@/lib/contract";
import { keys } from "../requests/keys";
import { call } from "../requests/request";
import { usePolled } from "./use-data";

/** An answer that is older than the nodes' state by this time is not shown, as after a visit to another page. */
const AGE_MS_MAX = 10_000;

/** Whether each node can restart without its data. Empty while there is no current answer. */
export function useRestartChecks({ readAt }: Pick<Cluster, "readAt">): readonly RestartCheck[] {
  const state = usePolled(keys.restartChecks, () => call("GET /cluster/can-restart", { query: {} }));
  const isCurrent = state.kind === "ready" && state.staleBecause === null && readAt - state.data.readAt < AGE_MS_MAX;
  return isCurrent ? state.data.nodes : [];
}
