import type { Cluster, RestartCheck } from "@/lib/contract";
import { keys } from "../requests/keys";
import { call } from "../requests/request";
import { POLL_MS, usePolled } from "./use-data";

/** An answer that is overdue by this time is not shown, as after a visit to another page. */
const AGE_MS_MAX = 10_000;
/** A check visits every lock, so its pause grows by one `POLL_MS` for this many. */
const LOCKS_PER_PAUSE = 5000;

/** Whether each node can restart without its data. Empty while there is no current answer. */
export function useRestartChecks({ readAt, nodes }: Cluster): readonly RestartCheck[] {
  const everyMs = POLL_MS * (1 + Math.floor(Math.max(...nodes.map(({ mirror }) => mirror.keys)) / LOCKS_PER_PAUSE));
  const state = usePolled(keys.restartChecks, () => call("GET /cluster/can-restart", { query: {} }), everyMs);
  const isCurrent =
    state.kind === "ready" && state.staleBecause === null && readAt - state.data.readAt < everyMs + AGE_MS_MAX;
  return isCurrent ? state.data.nodes : [];
}
