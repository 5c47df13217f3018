import { createRequire } from "node:module";
import { join } from "node:path";
import { Redis } from "ioredis";
import { type Lock, RedlockEngine } from "@/lib/engine/core";
import { Guard, Redlock, systemClock, systemRandom } from "@/lib/engine/redis";
import { createMasters } from "@/lib/masters";
import { watchFences } from "./fence-watch";

/** The engine in each guard mode. `engine` has no option set, apart from the retries that every client gets. */
export const ENGINES = { auto: "engine", full: "engine-full", off: "engine-off" } as const;

/** To compare with. */
export const LIBRARIES = ["redlock-5", "redlock-4", "sesamecare"] as const;

export const CLIENTS = [...Object.values(ENGINES), ...LIBRARIES] as const;

export type ClientKind = (typeof CLIENTS)[number];

export function isEngine(kind: ClientKind): kind is (typeof ENGINES)[keyof typeof ENGINES] {
  return kind.startsWith("engine");
}

export function hasGuard(kind: ClientKind): boolean {
  return kind === ENGINES.auto || kind === ENGINES.full;
}

/** How a lock was won. */
export interface Votes {
  readonly token: string;
  /** The nodes that granted or refused it within their timeouts. */
  readonly answered: readonly number[];
}

/** A lock as its holder has it. */
export interface HeldLock {
  /** Null = none was requested. */
  readonly fence: number | null;
  /** Resolves once every node has answered or timed out. Only the engine has it, for an acquire with `options`. */
  readonly votes?: Promise<Votes>;
  /** Milliseconds of validity left by the client's own word; zero or less when there is none. */
  remainingMs(): number;
  /** Rejects when it did not work. */
  extend(ttlMs: number): Promise<void>;
  /** Never rejects: the failed release of an expired lock is no error here. */
  release(): Promise<void>;
  /** Extends by itself and calls back after each success; null where the client has no such thing. @returns ends it */
  readonly keepAlive: ((ttlMs: number, onExtended: () => void) => () => void) | null;
}

export interface AcquireWishes {
  readonly isFenced: boolean;
  readonly isFair?: boolean;
}

/** The functions that the checker needs of every client. */
export interface LockClient {
  /**
   * Rejects when the lock is not to be had.
   *
   * @param options `isFenced`: with a fence, which only the engine has; then in a single try, since order counts from the try that won.
   *   `isFair`: in the order of the waiters, which only the engine has; waits for up to two lifetimes of a lock, also for a fence
   */
  acquire(resource: string, ttlMs: number, options?: AcquireWishes): Promise<HeldLock>;
  /** Runs under a lock that is extended by itself; null where the client cannot. */
  readonly using:
    | ((resource: string, ttlMs: number, routine: (isAborted: () => boolean) => Promise<void>) => Promise<void>)
    | null;
  /** Breaks the connections of the client. */
  disconnect(): void;
}

export interface ClientOptions {
  readonly kind: ClientKind;
  readonly urls: readonly string[];
  /** Used only by `engine-full`, as are `fences` and `nodeTimeoutMs`. */
  readonly guard: { readonly members: readonly string[]; readonly maxTtlMs: number };
  /** What concerns the fences of the engine; by default its wall clock is right. */
  readonly fences?: {
    /** How far its wall clock is ahead, milliseconds. */
    readonly skewMs: number;
    /** See `watchFences`. */
    readonly onGuess: () => void;
  };
  readonly retryCount: number;
  readonly retryDelayMs: number;
  readonly nodeTimeoutMs: number;
  /** Time limit of ioredis for the libraries; null = none, its default. The engine has its own. */
  readonly commandTimeoutMs: number | null;
  /** Folder with the project's package.json, from which the libraries are resolved. */
  readonly root: string;
}

export function createClient(options: ClientOptions): LockClient {
  const { kind } = options;
  return isEngine(kind) ? engineClient(options) : peerClient(options, kind);
}

/** The engine over the connections of one worker, and what ends these. */
function engineOf({
  kind,
  urls,
  guard,
  fences,
  retryCount,
  retryDelayMs,
  nodeTimeoutMs,
}: ClientOptions): [RedlockEngine, () => void] {
  const retries = { retryCount, retryDelay: retryDelayMs, retryJitter: retryDelayMs / 2 };
  if (kind !== "engine-full") {
    const redlock = new Redlock(urls, kind === "engine-off" ? { ...retries, guard: { mode: "off" } } : retries);
    return [redlock, () => void redlock.quit()];
  }
  // Not `Redlock`: it names the members by its URLs, and each worker has links, hence URLs, of its own.
  const masters = createMasters(urls, { nodeTimeoutMs, guard: new Guard({ mode: "full", ...guard }) });
  const close = () => {
    for (const master of masters) void master.close();
  };
  if (fences !== undefined) watchFences(masters, fences.onGuess);
  const wallClock = () => Date.now() + (fences?.skewMs ?? 0);
  const ports = { clock: systemClock, random: systemRandom, wallClock };
  return [new RedlockEngine(masters, { ...ports, settings: { ...retries, nodeTimeoutMs } }), close];
}

function engineClient(options: ClientOptions): LockClient {
  const [redlock, disconnect] = engineOf(options);
  const heldLock = (lock: Lock): HeldLock => ({
    fence: lock.fencingToken,
    remainingMs: () => lock.remaining(),
    extend: async (ms) => void (await lock.extend(ms)),
    release: async () => void (await lock.release()),
    keepAlive(ms, onExtended) {
      const onExtend = ({ kind }: { readonly kind: string }): void => {
        if (kind === "extended") onExtended();
      };
      return redlock.keepAlive(lock, ms, { onExtend }).stop;
    },
  });
  return {
    async acquire(resource, ttlMs, wishes) {
      // Scenarios read the error of `acquire`. Random runs need the ballots, which only `tryAcquire` returns.
      if (wishes === undefined) return heldLock(await redlock.acquire([resource], ttlMs));
      const { isFenced, isFair } = wishes;
      const patience = isFair ? { fair: true, waitMs: 2 * ttlMs } : { retryCount: isFenced ? 0 : options.retryCount };
      const outcome = await redlock.tryAcquire([resource], ttlMs, { fencing: isFenced, ...patience });
      if (outcome.kind === "not_acquired") throw new Error(outcome.refusal);
      const votes = outcome.settled().then((ballots) => ({
        token: outcome.lock.token,
        answered: ballots.flatMap(({ vote }, node) => (vote.kind === "granted" || vote.kind === "refused" ? node : [])),
      }));
      return { ...heldLock(outcome.lock), votes };
    },
    using: (resource, ttlMs, routine) => redlock.using([resource], ttlMs, (signal) => routine(() => signal.aborted)),
    disconnect,
  };
}

/** As far as it is used; `expiration` is a date. */
interface PeerLock {
  readonly expiration: number;
  extend(ttlMs: number): Promise<PeerLock>;
  /** Version 4. */
  unlock(): Promise<unknown>;
  /** Version 5 and the one made from it. */
  release(): Promise<unknown>;
}

export interface Peer {
  lock(resource: string, ttlMs: number): Promise<PeerLock>;
  acquire(resources: readonly string[], ttlMs: number): Promise<PeerLock>;
  using(resources: readonly string[], ttlMs: number, routine: (signal: AbortSignal) => Promise<void>): Promise<void>;
  on(event: string, listener: () => void): void;
}

type PeerClass = new (clients: readonly Redis[], settings: object) => Peer;

const PACKAGES = { "redlock-5": "redlock-5", "redlock-4": "redlock-4", sesamecare: "@sesamecare-oss/redlock" } as const;

function peerClient(options: ClientOptions, name: keyof typeof PACKAGES): LockClient {
  const { urls, retryCount, retryDelayMs, commandTimeoutMs } = options;
  const limit = commandTimeoutMs === null ? {} : { commandTimeout: commandTimeoutMs };
  const clients = urls.map((url) => new Redis(url, limit));
  for (const client of clients) {
    client.on("error", () => {
      // Faults are inflicted on purpose.
    });
  }
  const Class = loadLibrary(options.root, name);
  const peer = new Class(clients, { retryCount, retryDelay: retryDelayMs, retryJitter: retryDelayMs / 2 });
  peer.on("error", () => {
    // As above; without a listener version 5 would end the process.
  });
  const isVersion4 = name === "redlock-4";
  return {
    async acquire(resource, ttlMs) {
      if (isVersion4) return held(await peer.lock(resource, ttlMs), (lock) => lock.unlock());
      return held(await peer.acquire([resource], ttlMs), (lock) => lock.release());
    },
    using: isVersion4
      ? null
      : (resource, ttlMs, routine) => peer.using([resource], ttlMs, (signal) => routine(() => signal.aborted)),
    disconnect() {
      for (const client of clients) client.disconnect();
    },
  };
}

function held(first: PeerLock, release: (lock: PeerLock) => Promise<unknown>): HeldLock {
  let lock = first;
  return {
    fence: null,
    remainingMs: () => lock.expiration - Date.now(),
    async extend(ttlMs) {
      lock = await lock.extend(ttlMs);
    },
    async release() {
      try {
        await release(lock);
      } catch {
        // These libraries reject when the lock has expired or a node is away.
      }
    },
    keepAlive: null,
  };
}

export function loadLibrary(root: string, library: keyof typeof PACKAGES): PeerClass {
  const name = PACKAGES[library];
  type Module = PeerClass & { readonly default?: PeerClass; readonly Redlock?: PeerClass };
  try {
    const module = createRequire(join(root, "package.json"))(name) as Module;
    return module.Redlock ?? module.default ?? module;
  } catch (cause) {
    throw new Error(`${name} is not installed; delete node_modules/.installed, and retry`, { cause });
  }
}
