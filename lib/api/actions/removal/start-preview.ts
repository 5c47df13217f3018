// The first dry run of a removal: starts to watch the key, and reads what its hold ID records.

import { type Clock, sleep } from "@/lib/engine/core";
import { isOneOf, NO_TTL } from "@/lib/locks";
import { batchKeys, type Master } from "@/lib/masters";
import type { ActionContext } from "../context";
import { CLOCK_ERROR_MS, readClock } from "./hold-check";
import { findExpiry } from "./key-ages";
import { type Expiries, readExpiries, readTarget, type Target, type TargetNode } from "./read-target";
import type { RemovalRequest } from "./request";

/** How far the exact expiry of an unchanged key may be from its TTL's end, besides the round trip. */
const TTL_ERROR_MS = 20;

const pauses = new WeakMap<Clock, ReturnType<typeof batchKeys<void>>>();

/** The locks of a bulk action share one timer. After a timer each, they could no longer share their requests. */
function pauseTogether(clock: Clock): Promise<void> {
  return pauses.getOrInsertComputed(clock, () => batchKeys(() => sleep(clock, 2 * CLOCK_ERROR_MS), queueMicrotask))([]);
}

export interface Preview {
  readonly target: Target;
  readonly expiries: Expiries;
  /** The watch vouches for the hold from this monotonic time on. */
  readonly since: number;
  /** The nodes on which each change of the key will be seen. */
  readonly watched: readonly Master[];
}

/**
 * The operator sees the first reading, while the watch and the expiry come later. If the key is written in between,
 * they may be another hold's, so the preview starts again. After a second write, it records only what it is sure of.
 */
export async function startPreview(context: ActionContext, request: RemovalRequest, last?: Preview): Promise<Preview> {
  const { keys, clock } = context.cluster.inventory;
  const readFrom = clock.now();
  const target = await readTarget(context, request);
  const { resource, isEngineToken } = target;
  const nodes = target.nodes.filter(({ hasTarget }) => hasTarget);
  const watched = await keys.watchKey(
    resource,
    nodes.map(({ master }) => master),
  );
  // Otherwise the acquire of a very young hold would count as a change since the preview.
  if (watched.length > 0) await pauseTogether(clock);
  const since = clock.now();
  const expiries = await readExpiries(request, target);

  const isUnchanged = async (node: TargetNode): Promise<boolean> => {
    const { master, sentAt, readAt } = node;
    const time = expiries.get(master);
    if (keys.findKeyWatch(master.id, resource, readFrom) !== "none") return false;
    const earlier = last?.expiries.get(master) ?? (await target.earlyExpiries.get(master));
    // A node that has told an expiry, and now tells none, may have been between two holds.
    if (time === undefined) return earlier == null;
    if (earlier == null || !isOneOf(time, [earlier])) return false;
    if (last?.expiries.has(master)) return true;
    // An early reading uses another connection, and so may have come after the key's.
    const end = findExpiry(node) + readClock(context, master, resource) - clock.now();
    return time === NO_TTL ? !Number.isFinite(end) : isOneOf(time, [end], readAt - sentAt + TTL_ERROR_MS);
  };
  const preview = { target, since, expiries, watched };
  if (isEngineToken) return preview;
  const unchanged = await Promise.all(nodes.map(isUnchanged));
  if (unchanged.every(Boolean)) return preview;
  if (last === undefined) return startPreview(context, request, preview);
  const certain = new Map(expiries);
  for (const { master } of nodes.filter((_, index) => !unchanged[index])) certain.delete(master);
  return { ...preview, since: readFrom, expiries: certain };
}
