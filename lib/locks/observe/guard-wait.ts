// What the markers of the guard mode `auto` mean for engine clients. The engine's own functions decide that.

import type { ClusterNode } from "@/lib/contract";
import {
  describeLoss,
  findGrantTime,
  findLossTime,
  type MarkedVote,
  type Marker,
  quorumOf,
  RECENT_LOSS_MS,
  voteIfFree,
  WAIT_MS_MAX,
} from "@/lib/engine/core";
import type { MasterStatus } from "@/lib/engine/redis";
import type { Topology } from "./topology";

/** How long a free lock with a long TTL has to wait. It is 0 without a quorum, since no wait would help then. */
export function measureGuardWaitMs(topology: Topology, now: number = performance.now()): number {
  const votes = listDeciding(topology).map((status) => predictVote(status, now));
  const request = { quorum: quorumOf(votes.length), ttlMs: WAIT_MS_MAX, isFenced: false, startedAt: now };
  const waitMs = findGrantTime(votes, request) - now;
  return Number.isFinite(waitMs) ? Math.min(WAIT_MS_MAX, Math.max(0, Math.ceil(waitMs))) : 0;
}

/** A node's loss of keys in the last minute. The first use of a quorum is one only during its grace period. */
export function findRecentLoss({ marker, state }: MasterStatus, topology: Topology): ClusterNode["recentLoss"] {
  if (marker === undefined || state === "down") return undefined;
  const now = performance.now();
  const agoMs = Math.max(0, Math.round(now - findLossTime(marker)));
  if (agoMs >= RECENT_LOSS_MS) return undefined;
  const quarantinedForMs = measureGuardWaitMs(topology, now);
  const isInGracePeriod = voteIfFree(marker, now).kind === "quarantined";
  if (!isInGracePeriod && isFirstUse(marker, listDeciding(topology))) return undefined;
  const { cause } = marker;
  // The marker is no longer missing, and nothing shows that such a node ever had a lock.
  const reason =
    cause === "missing" ? "it is new to the engine, or was flushed or restarted empty" : describeLoss(cause);
  return { cause, reason, agoMs, quarantinedForMs, isEmptied: marker.emptiedAt + RECENT_LOSS_MS > now };
}

/** Whether the marker was created with those of a quorum, or before every other loss that the nodes remember. */
function isFirstUse(marker: Marker, statuses: readonly MasterStatus[]): boolean {
  if (marker.cause !== "started" && marker.cause !== "missing") return false;
  const others = statuses.filter((status) => status.marker?.id !== marker.id);
  if (statuses.length - others.length >= quorumOf(statuses.length)) return true;
  return others.every((other) => other.marker !== undefined && findLossTime(other.marker) > findLossTime(marker));
}

function listDeciding({ statuses, singleServer }: Topology): MasterStatus[] {
  return [...statuses].flatMap(([node, status]) => (node === (singleServer ?? node) ? status : []));
}

/** The quarantine of the mode `full` does not concern these clients, but a drain does. */
function predictVote(status: MasterStatus, now: number): MarkedVote {
  const { state, condition, holdsBackScripts, refusesWrites, replica, marker } = status;
  const isAbsent = state === "down" || state === "loading" || condition === "drained";
  return isAbsent || holdsBackScripts || refusesWrites || replica ? { kind: "timeout" } : voteIfFree(marker, now);
}
