// The part of `step` that adds what traces and client lists show. Times are monotonic milliseconds.

import { type HoldRecord, type RecordedConnection, selectConnection, TIMING_ERROR_MS } from "@/lib/contract";
import type { End } from "./ending";
import type { Observation } from "./observation";
import type { Draft, Ending, HoldState } from "./state";

/** On several masters, the readings date a hold. Its start identifies it once it is stored. */
export function applyTracedStart({ record, quorum }: Draft, at: number): void {
  if (quorum > 1 || record.pattern !== "") return;
  record.startedAt = Math.round(Math.min(at, record.firstSeenAt));
  record.isStartExact = true;
}

/** The commands decide how a hold ended, unless the readings show that something else took its key first. */
export function applyTracedEnd(read: End, { tracedEnd, record, quorum }: HoldState, { noticedAt }: Ending): End {
  const isByCommand = read.loss === null && read.mayBeLostBy === null;
  if (tracedEnd === null || tracedEnd.kind === "unknown" || quorum > 1 || !isByCommand) return read;
  const { kind, node, at } = tracedEnd;
  if (at > noticedAt + TIMING_ERROR_MS) return read;
  const endedAt = Math.round(Math.max(record.startedAt, Math.min(at, noticedAt)));
  if (kind !== "deleted") return { ...read, end: kind, endedAt };
  // Where one process takes a lock and another releases it, a delete from another host is normal.
  if (!mayBeOutlasted(record)) return { ...read, end: "released", endedAt };
  const loss: End["loss"] = { cause: "deleted", event: null, nodes: [{ node, fate: "deleted", at }], earlyMs: null };
  return { ...read, end: "lost", endedAt, lostBy: "deletion", loss };
}

/** Whether work that continues after the end of such a hold overlaps with the next holder's. */
export function mayBeOutlasted({ purpose, client, isExcused }: HoldRecord): boolean {
  return (purpose === "mutex" || purpose === "schedule") && client === null && !isExcused;
}

export function applyConnections({ record, quorum }: Draft, connections: readonly RecordedConnection[]): void {
  if (record.end !== null) return;
  record.connections = connections;
  // A trace dates the acquire more closely than the first reading does.
  const grantedAt = connections.map(({ usedAt }) => usedAt).sort((a, b) => a - b)[quorum - 1];
  if (grantedAt !== undefined)
    record.provenFrom = Math.min(record.provenFrom ?? Number.POSITIVE_INFINITY, Math.ceil(grantedAt));
}

/** Someone renews the lock, so a connection that had closed before says nothing about its holder. */
export function applyRenewal({ record }: Draft, renewedAt: number): void {
  const { status, closedAt } = selectConnection(record.connections) ?? {};
  if (status === "closed" && renewedAt > (closedAt ?? renewedAt))
    record.connections = record.connections.map((each) => ({ ...each, status: "unknown" }));
}

export function applyRefusals(
  { record }: Draft,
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
