/**
 * Wraps `work` so that the calls of one turn of the event loop share one run, with each key once. The run begins after
 * the last of them and before any I/O, so it is as fresh as a run of its own, and a lone caller does not wait.
 */
export function batchKeys<Result>(
  work: (keys: readonly string[]) => Promise<Result>,
): (keys: readonly string[]) => Promise<Result> {
  let next: { readonly keys: Set<string>; readonly result: Promise<Result> } | null = null;
  const begin = (keys: Set<string>): Promise<Result> => {
    next = null;
    return work([...keys]);
  };
  return (keys) => {
    if (next === null) {
      const all = new Set<string>();
      const result = new Promise<Result>((resolve) => atEndOfTurn(() => resolve(begin(all))));
      next = { keys: all, result };
    }
    for (const key of keys) next.keys.add(key);
    return next.result;
  };
}

/** Node runs a tick that a microtask has queued only after all other microtasks. */
export function atEndOfTurn(callback: () => void): void {
  queueMicrotask(() => process.nextTick(callback));
}
