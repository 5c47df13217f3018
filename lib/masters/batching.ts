// Lets concurrent callers, such as the locks of a bulk action, share requests and socket writes.

import type { Connection } from "@/lib/engine/redis/node-api";

const waitingSends = new WeakMap<Connection, (() => void)[]>();

/**
 * Wraps `work` so that the calls of one turn of the event loop share one run, with each key once. The run begins after
 * the last of them and before any I/O, so it is as fresh as a run of its own, and a lone caller does not wait.
 *
 * @param defer `queueMicrotask` for callers that move in step. Unlike the default, it also runs on a virtual clock.
 */
export function batchKeys<Result>(
  work: (keys: readonly string[]) => Promise<Result>,
  defer: (callback: () => void) => void = atEndOfTurn,
): (keys: readonly string[]) => Promise<Result> {
  let next: { readonly keys: Set<string>; readonly result: Promise<Result> } | null = null;
  const begin = (keys: Set<string>): Promise<Result> => {
    next = null;
    return work([...keys]);
  };
  return (keys) => {
    if (next === null) {
      const all = new Set<string>();
      const result = new Promise<Result>((resolve) => defer(() => resolve(begin(all))));
      next = { keys: all, result };
    }
    for (const key of keys) next.keys.add(key);
    return next.result;
  };
}

/** Calls `send` at the end of this turn, in one socket write with the others for this connection. */
export function sendTogether<Result>(connection: Connection, send: () => Promise<Result>): Promise<Result> {
  const sends = waitingSends.getOrInsert(connection, []);
  if (sends.length === 0) {
    atEndOfTurn(() =>
      connection.together(() => {
        for (const each of sends.splice(0)) each();
      }),
    );
  }
  return new Promise((resolve) => sends.push(() => resolve(send())));
}

/** Node runs a tick that a microtask has queued only after all other microtasks. */
function atEndOfTurn(callback: () => void): void {
  queueMicrotask(() => process.nextTick(callback));
}
