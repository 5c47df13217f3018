// The part of `step` that adds what traces and client lists show. Times are monotonic milliseconds.

import { type HoldRecord, type RecordedConnection, selectConnection } from "@/lib/contract";
import type { Observation } from "./observation";
import type { HoldDraft } from "./state";

/**
 * Sets the hold's start to the traced acquire. It skips a hold on several masters, which the readings date, and one
 * that may be stored already (it has a pattern), since the start identifies a stored hold.
 */
export function applyTracedStart({ record, quorum }: HoldDraft, at: number): void {
  if (quorum > 1 || record.pattern !== "") return;
  record.startedAt = Math.round(Math.min(at, record.firstSeenAt));
  record.isStartExact = true;
}

export function applyConnections({ record, quorum }: HoldDraft, connections: readonly RecordedConnection[]): void {
  if (record.end !== null) return;
  record.connections = connections;
  // A trace dates the acquire more closely than the first reading does.
  const grantedAt = connections.map(({ usedAt }) => usedAt).sort((a, b) => a - b)[quorum - 1];
  if (grantedAt !== undefined)
    record.provenFrom = Math.min(record.provenFrom ?? Number.POSITIVE_INFINITY, Math.ceil(grantedAt));
}

/**
 * Marks the hold's connections as unknown if the lock was renewed after its connection had closed. The close then says
 * nothing about the holder.
 */
export function doubtClosedConnection({ record }: HoldDraft, renewedAt: number): void {
  const { status, closedAt } = selectConnection(record.connections) ?? {};
  if (status === "closed" && renewedAt > (closedAt ?? renewedAt))
    record.connections = record.connections.map((each) => ({ ...each, status: "unknown" }));
}

export function applyRefusals(
  { record }: HoldDraft,
  { count, lastAt, waiting, hosts, extendsTtl }: Extract<Observation, { kind: "refusals" }>,
): void {
  if (record.end !== null) return;
  const closedAt = selectConnection(record.connections)?.closedAt ?? Number.POSITIVE_INFINITY;
  const firstAfterCloseAt =
    [record.refusals?.firstAfterCloseAt, lastAt].find((at) => at != null && at >= closedAt) ?? null;
  const total = (record.refusals?.count ?? 0) + count;
  record.refusals = { count: total, lastAt, firstAfterCloseAt, waiting, hosts, extendsTtl };
}

/** When the hold's connection closed, if it did so in a way that looks like the end of its process. */
export function findAlarmingClose({ connections }: HoldRecord): number | null {
  const { closedAt = null, cause } = selectConnection(connections) ?? {};
  return cause === "unexpected" || cause === "unlearned" || cause === "usual" ? closedAt : null;
}
