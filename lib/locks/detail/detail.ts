import { isStuck, type LockDetail, type LockState } from "@/lib/contract";
import { quorumOf } from "@/lib/engine/core";
import type { InventoryOptions } from "../inventory-options";
import { type AdviceFacts, advise } from "../problems/advice";
import type { History } from "../timeline/history";
import { toLockEvent } from "../timeline/observation";
import { readTopology } from "../topology";
import { hintsOf } from "./hints";
import { nextChanceOf, obstaclesOf } from "./obstacles";
import { waitersOf } from "./waiters";

/** A lock with everything its own page shows. Reads its waiters from the nodes. */
export async function detailOf(
  lock: AdviceFacts,
  history: History,
  { masters, layouts, ownedByConsole }: Pick<InventoryOptions, "masters" | "layouts" | "ownedByConsole">,
): Promise<LockDetail> {
  const { usual, length } = history.factsOf(lock.resource);
  const { statuses, singleServer } = readTopology(masters);
  const isCounted = ({ node }: { readonly node: string }): boolean => singleServer === null || node === singleServer;
  const obstacles = obstaclesOf(lock, (node) => statuses.get(node));
  const counted = { ...lock, nodes: lock.nodes.filter(isCounted) };
  const n = singleServer === null ? masters.length : 1;
  return {
    ...lock,
    advice: advise(lock),
    stuck: isStuck(lock),
    hasBaseline: lock.usualHoldMs !== null || Boolean(lock.rule?.expectedHoldMs),
    oldHolderMayActForMs: lock.revoked ? boundOldHolderMs(counted) : undefined,
    hints: hintsOf(counted, layouts),
    obstacles,
    nextChance: nextChanceOf(obstacles.filter(isCounted)),
    quorum: quorumOf(n),
    n,
    timeline: history.timelineOf(lock.resource).map(toLockEvent),
    usual: { ...usual, expiry: length && { name: length.name, locks: length.locks, ms: Math.round(length.ms) } },
    waiters: await waitersOf(lock, { masters, layouts }),
    ownedByConsole: ownedByConsole(lock.resource),
  };
}

/** A revoke keeps each key's TTL, so the old holder's validity ends no later than the last key. Null = no end known. */
function boundOldHolderMs({ nodes, noExpiry }: LockState): number | null {
  const silent = nodes.filter(({ reading }) => reading === "unknown");
  if (noExpiry || silent.length >= quorumOf(nodes.length) || silent.some(({ isEnough }) => isEnough)) return null;
  return Math.max(...nodes.map(({ remainingMs }) => remainingMs ?? 0));
}
