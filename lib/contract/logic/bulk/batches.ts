// Reading and changing more locks than one request takes.

import type { LockList } from "../../schemas/locks/answers";

const PAGE_LOCKS = 1000;

/** The first `max` locks of a list, with the other fields of its first page. */
export async function readLockPages(
  readPage: (range: { readonly limit: number; readonly cursor?: string }) => Promise<LockList>,
  max: number,
): Promise<LockList> {
  const first = await readPage({ limit: Math.min(max, PAGE_LOCKS) });
  const locks = [...first.locks];
  let { nextCursor, total } = first;
  while (nextCursor !== null && locks.length < max) {
    const next = await readPage({ limit: Math.min(max - locks.length, PAGE_LOCKS), cursor: nextCursor });
    locks.push(...next.locks);
    ({ nextCursor, total } = next);
  }
  // Locks come and go between pages.
  return { ...first, locks, nextCursor, total: nextCursor === null ? locks.length : Math.max(total, locks.length) };
}

export interface BatchOptions {
  /** Ends the work after the locks in progress. */
  readonly signal?: AbortSignal;
  /** Called after each request. */
  readonly onProgress?: (done: number, total: number) => void;
}

/** Sends one batch after another. @returns the results of those that were sent */
export async function sendInBatches<Item, Result>(
  items: readonly Item[],
  size: number,
  send: (batch: readonly Item[]) => Promise<readonly Result[]>,
  { signal, onProgress }: BatchOptions,
): Promise<Result[]> {
  const results: Result[] = [];
  for (let start = 0; start < items.length && signal?.aborted !== true; start += size) {
    results.push(...(await send(items.slice(start, start + size))));
    onProgress?.(results.length, items.length);
  }
  return results;
}
