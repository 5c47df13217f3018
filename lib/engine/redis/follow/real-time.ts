// ioredis connects and reports its status through `process.nextTick`, which the fake timers of Jest stop.

import type { Cluster, Redis } from "ioredis";
import { nextTick } from "../timers";

/** Makes one of the engine's own clients independent of fake timers. Call it before the client connects. */
export function runInRealTime(own: Redis | Cluster): void {
  callWithRealTicks(own, "setStatus");
  if (!own.isCluster) callWithRealTicks(Reflect.get(own, "connector"), "connect");
}

export function startConnecting(client: Redis | Cluster): void {
  // The failure is also an `error` event.
  client.connect().catch(() => {});
}

function callWithRealTicks(owner: object, name: string): void {
  const method = Reflect.get(owner, name) as (...args: unknown[]) => unknown;
  Reflect.set(owner, name, (...args: unknown[]): unknown => {
    const installed = process.nextTick;
    if (installed === nextTick) return method.apply(owner, args);
    process.nextTick = nextTick;
    try {
      return method.apply(owner, args);
    } finally {
      process.nextTick = installed;
    }
  });
}
