// The part of `step` that adds to a hold what traces (`MONITOR`) and client lists (`CLIENT LIST`) show: when it was
// acquired, its holder's connection to each node, and *refusals*, the failed attempts of other clients to acquire it.
// `selectConnection` picks the connection that stands for the holder: an open one, or else the last to close. Times are
// monotonic milliseconds.

import { type HoldRecord, type RecordedConnection, selectConnection } from "@/lib/contract";
import type { Observation } from "../observation";
import type { HoldDraft } from "../state";

/**
 * Sets the hold's start to the traced acquire. Two kinds of hold keep their start: one on several masters, whose start
 * comes from readings of its keys, and one that may be stored already, since the start identifies a stored hold.
 * `pattern` is empty until a hold is counted or stored.
 */
export function applyTracedStart({ record, quorum }: HoldDraft, at: number): void {
  if (quorum > 1 || record.pattern !== "") return;
  record.startedAt = Math.round(Math.min(at, record.firstSeenAt));
  record.isStartExact = true;
}

export function applyConnections({ record, quorum }: HoldDraft, connections: readonly RecordedConnection[]): void {
  if (record.end !== null) return;
  record.connections = connections;
  // `provenFrom` is the latest time at which the hold can have begun. It had begun once its holder had used the lock on
  // a quorum of nodes (`usedAt`), which a trace dates more closely than the first reading does.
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

/**
 * When the hold's connection closed, if that looks like the end of its process; otherwise null. The three causes are
 * all closes of a connection in use. They differ in whether the family's holders are expected to keep their
 * connections: yes (`unexpected`), not known yet (`unlearned`), or no (`usual`).
 */
export function findAlarmingClose({ connections }: HoldRecord): number | null {
  const { closedAt = null, cause } = selectConnection(connections) ?? {};
  return cause === "unexpected" || cause === "unlearned" || cause === "usual" ? closedAt : null;
}
