// What the audit entry of a force-expire stores of each key, so that finishing it can decide that key again.

import { NO_TTL, type StoredRecord } from "@/lib/locks";
import type { ActionContext } from "../context";
import type { NodeResult } from "./answer";
import { readClock } from "./hold-check";
import { findRecord, nameNode, parseHoldId } from "./hold-id";
import { findExpiry } from "./key-ages";
import type { TargetNode } from "./read-target";
import type { RemovalRequest } from "./request";
import type { VerifiedTarget } from "./verify-target";

/** Expiry times that are this close are listed once. */
const SAME_EXPIRY_MS = 20;

/** `expiries` has the expiry times of the targeted keys as Unix time on the console's clock; null for no TTL. */
export function listStoredRecords(
  context: ActionContext,
  target: VerifiedTarget,
  results: readonly NodeResult[],
): { records: StoredRecord[]; expiries: (number | null)[] } {
  const { inventory, wallClock } = context.cluster;
  const epochOffsetMs = wallClock() - inventory.clock.now();
  const expiries: number[] = [];
  const records = target.selected.map((node): StoredRecord => {
    const { at, ...record } = findLatestRecord(context, target, node);
    const { kind, expiresAt } = record;
    let end = kind === "shown" && node.hasTarget ? findExpiry(node) + epochOffsetMs : null;
    if (kind === "shown" && expiresAt !== undefined && expiresAt !== NO_TTL)
      end = wallClock() + expiresAt - readClock(context, node.master, target.resource);
    if (expiresAt === NO_TTL) end = Number.POSITIVE_INFINITY;
    const { result, isKept } = results.find((each) => each.node === node.master.id) ?? {};
    if (end !== null && !isKept && !expiries.some((time) => time === end || Math.abs(time - end) < SAME_EXPIRY_MS))
      expiries.push(end);
    const isMissed = result === "unreachable" || (isKept && target.check.findRecord(node).kind === "unread");
    return { ...record, node: node.master.id, ...(isMissed && { at: Math.ceil(at + epochOffsetMs) }) };
  });
  return { records, expiries: expiries.map((time) => (Number.isFinite(time) ? Math.round(time) : null)) };
}

/** The same for the intent, from the hold ID, in case the process dies between two nodes. */
export function listIntendedRecords(
  context: ActionContext,
  { resource, fingerprint, holdId, expiry, nodes }: RemovalRequest,
): Partial<ReturnType<typeof listStoredRecords>> {
  const { masters, wallClock } = context.cluster;
  const hold = holdId === undefined ? null : parseHoldId(holdId);
  const willBeRefused = hold !== null && (hold.fingerprint !== fingerprint || (hold.isAlive && expiry !== "any"));
  if (masters.length === 1 || willBeRefused) return {};
  const clock = masters.find((master) => nameNode(master) === hold?.clock);
  const offsetMs = clock === undefined ? 0 : wallClock() - readClock(context, clock, resource);
  const at = hold === null ? undefined : Math.round(hold.at + offsetMs);
  const selected = masters.filter(({ id }) => nodes?.includes(id) ?? true);
  const records = selected.map((master): StoredRecord => {
    const record = hold === null ? ({ kind: "unread" } as const) : findRecord(hold, master);
    const expiresAt = record.kind === "shown" && record.expiries.length === 1 ? record.expiries[0] : undefined;
    return { node: master.id, kind: record.kind, expiresAt, at };
  });
  const ends = hold?.expiry ?? [NO_TTL];
  return { records, expiries: ends.map((time) => (time === NO_TTL ? null : Math.round(time + offsetMs))) };
}

/** The preview's record, unless the operator accepted a renewal, or the hold was seen to end. */
function findLatestRecord(
  context: ActionContext,
  { check, resource, fingerprint }: VerifiedTarget,
  node: TargetNode,
): Omit<StoredRecord, "node"> & { readonly at: number } {
  const key = check.keys.get(node.master);
  const record = check.findRecord(node);
  const at = check.since;
  if (key !== undefined && key.decision.kind !== "keep" && node.hasTarget)
    return { kind: "shown", expiresAt: key.expiresAt ?? undefined, at: node.sentAt };
  if (record.kind === "spared" || key?.watch === "ended") return { kind: "spared", at };
  if (record.kind === "shown" && record.expiries.length <= 1)
    return { kind: "shown", expiresAt: record.expiries[0], at };
  const { keys, clock } = context.cluster.inventory;
  const earlier = keys.findEarlierExpiry(node.master.id, resource, fingerprint, at);
  if (earlier === null) return { kind: "unread", at };
  const expiresAt = Math.round(readClock(context, node.master, resource) + earlier.expiresAt - clock.now());
  return { kind: "unread", expiresAt, errorMs: Math.ceil(earlier.errorMs), at };
}
