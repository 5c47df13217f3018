// Each library as its README shows it: no option of the library or of ioredis is set.

import { setTimeout as pauseMs } from "node:timers/promises";
import { Redis } from "ioredis";
import { Redlock } from "@/lib/engine/redis";
import { type ClientKind, loadLibrary, type Peer } from "./clients";

/** `engine-off` has one option, and shows what the guard contributes. */
export type DefaultClientKind = Exclude<ClientKind, "engine-full">;

/** A URL, or the Sentinels that watch a primary. */
export type Endpoint = string | { readonly name: string; readonly sentinels: { host: string; port: number }[] };

export interface DefaultClientOptions {
  readonly kind: DefaultClientKind;
  /** One for each node. */
  readonly endpoints: readonly Endpoint[];
  /** Folder with the project's package.json, from which the libraries are resolved. */
  readonly root: string;
}

/** Runs `work` under a lock that is extended automatically. Rejects if the lock is refused or lost. */
type Using = (resource: string, ttlMs: number, work: (signal: AbortSignal) => Promise<void>) => Promise<void>;

export function createDefaultClient({ kind, endpoints, root }: DefaultClientOptions): Using {
  const clients = endpoints.map((endpoint) =>
    typeof endpoint === "string" ? new Redis(endpoint) : new Redis(endpoint),
  );
  for (const client of clients) client.on("error", ignoreFault);
  if (kind === "engine" || kind === "engine-off") {
    const redlock = kind === "engine" ? new Redlock(clients) : new Redlock(clients, { guard: { mode: "off" } });
    return (resource, ttlMs, work) => redlock.using([resource], ttlMs, work);
  }
  const Library = loadLibrary(root, kind);
  const peer = new Library(clients, {});
  peer.on("error", ignoreFault);
  if (kind === "redlock-4") return emulateUsing(peer);
  return (resource, ttlMs, work) => peer.using([resource], ttlMs, work);
}

function ignoreFault(): void {
  // Faults are injected on purpose, and an `error` event without a listener would end the process.
}

/** Version 4 has no `using`. This extends at half the TTL, and aborts when that fails or the validity ends. */
function emulateUsing(peer: Peer): Using {
  return async (resource, ttlMs, work) => {
    let lock = await peer.lock(resource, ttlMs);
    const ended = new AbortController();
    const abort = (): void => ended.abort();
    let expiry: NodeJS.Timeout | undefined;
    const keepAlive = async (): Promise<void> => {
      while (!ended.signal.aborted) {
        clearTimeout(expiry);
        expiry = setTimeout(abort, Math.max(0, lock.expiration - Date.now()));
        await pauseMs(ttlMs / 2, undefined, { signal: ended.signal });
        lock = await lock.extend(ttlMs);
      }
    };
    keepAlive().catch(abort);
    await work(ended.signal);
    abort();
    clearTimeout(expiry);
    await lock.unlock();
  };
}
