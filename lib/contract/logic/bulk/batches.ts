// Sending more items than one request takes.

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
