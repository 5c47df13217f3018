// Asks lib/locks which of a target's keys an earlier force-expire should have deleted.

import { AppError, type AuditEntry } from "@/lib/contract";
import { waitAtMost } from "@/lib/engine/core";
import { parseToken } from "@/lib/engine/redis";
import { addLostOutcomes, entriesByLock, type KeyAges } from "@/lib/locks";
import type { ActionContext } from "../context";
import type { NodeResult } from "./answer";
import { createNoOldKeyError } from "./read-nodes";
import type { Expiries, Target, TargetNode } from "./read-target";
import type { RemovalRequest } from "./request";

const AUDIT_ENTRIES_MAX = 40;
/** A console knows the force-expires of other processes that are older than this. */
const UNKNOWN_FOR_MS = 30_000;
/** A preview must also work while the database hangs. */
const AUDIT_WAIT_MS = 500;
/** Finishing depends on the audit log, and waits longer. */
const RECORD_WAIT_MS = 5000;

const NOT_OLD = "it has the same value, but may be a new holder's";
const NO_RECORD = "Nothing was changed: the audit log could not be read, so it is unknown which keys are old.";

export interface AgedTarget extends Target {
  readonly ages: KeyAges;
  readonly expiries: Expiries;
}

/**
 * The latest force-expires of a lock. The console learns of other processes' actions only after a second, and loads
 * only the latest ones when it starts.
 *
 * @throws AppError record_unavailable, if only old keys are to be deleted
 */
export async function readForceExpires(
  { cluster: { audit, inventory } }: ActionContext,
  { resource, dryRun, oldKeysOnly }: RemovalRequest,
): Promise<readonly AuditEntry[]> {
  if (!dryRun && !oldKeysOnly) return [];
  const query = { resource, action: "lock.force_expired", limit: AUDIT_ENTRIES_MAX };
  // Refused attempts to finish can be so many that the partial force-expire is not among the latest entries.
  const queries = oldKeysOnly ? [query, { ...query, q: "partial" }] : [query];
  const reading = Promise.all(queries.map((each) => audit.list(each)));
  const lists = await waitAtMost(inventory.clock, oldKeysOnly ? RECORD_WAIT_MS : AUDIT_WAIT_MS, reading).catch(
    () => null,
  );
  if (lists == null && oldKeysOnly) throw new AppError("record_unavailable", NO_RECORD);
  const [latest = [], partial = []] = lists ?? [];
  return [...new Map([...partial, ...addLostOutcomes(latest)].map((entry) => [entry.id, entry])).values()];
}

/** For a list: the latest force-expires of all locks, by lock. One query serves the whole list. */
export async function readLatestForceExpires({
  cluster: { audit, inventory, wallClock },
}: ActionContext): Promise<ReadonlyMap<string, readonly AuditEntry[]>> {
  const from = Math.round(wallClock() - UNKNOWN_FOR_MS);
  const reading = audit.list({ action: "lock.force_expired", from, limit: AUDIT_ENTRIES_MAX });
  const entries = await waitAtMost(inventory.clock, AUDIT_WAIT_MS, reading).catch(() => null);
  return Map.groupBy(entries?.flatMap(entriesByLock) ?? [], ({ target }) => target);
}

export function addKeyAges(
  context: ActionContext,
  request: RemovalRequest,
  target: Target,
  expiries: Expiries,
): AgedTarget {
  const keys = target.nodes.map((node) => {
    const { master, reading, hasTarget, key, sentAt, readAt } = node;
    const own = reading.kind === "token" ? reading.fingerprint : null;
    return {
      node: master.id,
      isRead: reading.kind !== "unknown",
      fingerprint: hasTarget ? target.fingerprint : own,
      expiresAt: findExpiry(node),
      errorMs: readAt - sentAt,
      // The expiry that makes a key old is the one that its node compares, so no later hold can come in between.
      exactExpiry: expiries.get(master) ?? (request.oldKeysOnly ? null : undefined),
      hasClientTag: parseToken(key?.value ?? "") !== null,
    };
  });
  return { ...target, expiries, ages: context.cluster.inventory.keys.findAges(target, keys, request.forceExpires) };
}

/** When a node's key expires, on the monotonic clock; infinite without a TTL or a token. */
export function findExpiry({ reading, readAt }: TargetNode): number {
  return readAt + ((reading.kind === "token" ? reading.remainingMs : null) ?? Number.POSITIVE_INFINITY);
}

/** The nodes that have an old key with the target's value, or that cannot be read and may have one. */
export function listUnfinishedNodes({ nodes, ages, fingerprint }: AgedTarget): readonly TargetNode[] {
  return nodes.filter(({ master }) =>
    ages.keys.some(
      ({ node, age, isRead, unfinished }) =>
        node === master.id && unfinished?.fingerprint === fingerprint && (age === "old" || !isRead),
    ),
  );
}

/**
 * The results of the nodes that a force-expire missed, and whose key with the target's value is not known to be old.
 * Nodes that the request did not select count too, since one may have returned after the selection.
 */
export function listKeptNodes({ ages, fingerprint }: AgedTarget): NodeResult[] {
  return ages.keys
    .filter((key) => key.fingerprint === fingerprint && key.age === "unknown" && key.unfinished !== undefined)
    .map(({ node, expiresAt }) => {
      const remainingMs = Number.isFinite(expiresAt) ? Math.max(0, Math.round(expiresAt - ages.now)) : null;
      return { node, result: "changed", remainingMs, reason: NOT_OLD, isKept: true };
    });
}

/** The refusal of `oldKeysOnly` where no node has an old key whose exact expiry is known. */
export function refuseFinishing({ ages, fingerprint }: AgedTarget): AppError {
  const wasTarget = ages.forceExpires.some((removal) => removal.fingerprint === fingerprint);
  const unread = ages.keys.filter(({ isRead, unfinished }) => !isRead && unfinished?.fingerprint === fingerprint);
  const unclear = ages.keys.filter((key) => wasTarget && key.fingerprint === fingerprint && key.age !== "newer");
  return createNoOldKeyError(
    unread.map(({ node }) => node),
    unclear.map(({ node }) => node),
  );
}
