// Which nodes must stay connected for a lock, even if the application has kept only its token. No engine or node is retained here.

import type { LockNode } from "@/lib/engine/core";
import { performance } from "../timers";

/** Nodes outlive a garbage-collected instance by this long, milliseconds. So shorter locks need no entry. */
export const LINGER_MS = 30_000;

const SWEEP_SIZE_MIN = 64;

const listIds = new WeakMap<readonly LockNode[], symbol>();
/** By token, for the whole process, since another instance may extend or release the lock. */
const locks = new Map<string, { readonly listId: symbol; readonly expiresAt: number }>();
let sweepSize = SWEEP_SIZE_MIN;

export function addUnreleasedLock(token: string, ttlMs: number, nodes: readonly LockNode[]): void {
  if (ttlMs <= LINGER_MS) return;
  if (locks.size >= sweepSize) removeExpired();
  const listId = listIds.getOrInsertComputed(nodes, () => Symbol());
  locks.set(token, { listId, expiresAt: Math.max(performance.now() + ttlMs, locks.get(token)?.expiresAt ?? 0) });
}

export function removeUnreleasedLock(token: string): void {
  if (locks.size > 0) locks.delete(token);
}

/** Whether a lock on these nodes may still be valid. */
export function hasUnreleasedLock(nodes: readonly LockNode[]): boolean {
  const listId = listIds.get(nodes);
  if (listId === undefined) return false;
  removeExpired();
  return [...locks.values()].some((lock) => lock.listId === listId);
}

function removeExpired(): void {
  const now = performance.now();
  for (const [token, { expiresAt }] of locks) if (expiresAt < now) locks.delete(token);
  sweepSize = Math.max(SWEEP_SIZE_MIN, 2 * locks.size);
}
