// What to do while nodes are down, in the same words on the Overview and for each lock.

import { countOf } from "../../helpers/words";

export const BEFORE_EMPTY_START =
  "If a node has lost its keys, wait for the longest TTL before you start it. Otherwise it may grant held locks. Engine clients reclaim theirs.";

export const ASK_BEFORE_RESTART = "The command can-restart NODE says when the next node can be restarted.";

/** A restart or failover is recent for at least this long. */
export const RECENT_RESTART_MS = 10 * 60_000;

export const SEE_EXPOSED_LOCKS =
  "Before you restore a node, open its issue on the Overview. It lists locks that a second client can then acquire.";

const NOT_REACHED =
  /^(?:connection (?:refused|reset|closed|timed out)|no response|(?:host|network) unreachable|no such socket)/i;

interface Faulty {
  readonly state: string;
  readonly faults: readonly string[];
  readonly shards?: unknown;
}

/** Whether a node is down with a fault that has its own next step, such as an expired certificate or an unknown host. */
export function isRejection({ state, faults: [fault], shards }: Faulty): boolean {
  return state === "down" && fault !== undefined && shards === undefined && !NOT_REACHED.test(fault);
}

/** @param canLose the number of available nodes beyond the quorum; negative without a quorum */
export function adviseRestoring(down: number, { n, canLose }: Readonly<Record<"n" | "canLose", number>>): string {
  if (canLose < 0 && -canLose < down) return `Restore at least ${countOf(-canLose, "node")}.`;
  return `Restore the ${down === 1 ? "node" : "nodes"}${down < n ? ", and keep the others running" : ""}.`;
}

/** What besides persistence prevents a loss in an empty restart. @param usesEngine the holder that lost its lock does */
export function adviseOnGuard(usesEngine: boolean): string {
  const guard = usesEngine
    ? "The holder's restart guard cannot keep out other clients: check that all clients of this lock have it on."
    : "Or lock in every application with this project's engine, which has a restart guard.";
  return `${guard} ${ASK_BEFORE_RESTART}`;
}
