// A running console finds the keys with a lock's value in its list. A direct command must scan for them.

import { AUTOMATIC_SCAN_KEY_LIMIT, type LockDetail } from "@/lib/contract";
import type { Values } from "../command";
import type { Session } from "../session";

/** @returns `mayShareValue` if other keys may have the value, but not all were compared */
export async function addSameValue(
  lock: LockDetail,
  { exact, json }: Values,
  { direct, rights }: Session,
): Promise<{ readonly lock: LockDetail; readonly mayShareValue: boolean }> {
  const { related } = lock;
  const hasNone = related?.sameValueCount === 0 && !related.isSameValuePartial;
  if (direct === null || related === undefined || hasNone || lock.looksLikeData || exact || json)
    return { lock, mayShareValue: false };
  const { inventory, masters } = direct.cluster;
  const responding = masters.filter(({ id }) =>
    lock.nodes.some((each) => each.node === id && each.reading !== "unknown"),
  );
  const sizes = await Promise.all(
    responding.map(async (master) => (await master.keyspace())?.get(master.database) ?? AUTOMATIC_SCAN_KEY_LIMIT),
  );
  if (sizes.some((size) => size >= AUTOMATIC_SCAN_KEY_LIMIT)) return { lock, mayShareValue: true };
  await inventory.start();
  const found = inventory.lookup.findSameValue(lock, rights);
  return {
    lock: { ...lock, related: { locks: related.locks, ...found } },
    mayShareValue: found.sameValueCount === 0 && found.isSameValuePartial === true,
  };
}
