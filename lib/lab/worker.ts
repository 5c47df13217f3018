import type { Clock, Lock, LockNode, Random, RedlockEngine } from "@/lib/engine/core";
import type { Master } from "@/lib/masters";

/** One demonstration client, with its own connections and engine, and a signal that ends its work. */
export interface Worker {
  readonly engine: RedlockEngine;
  readonly nodes: readonly LockNode[];
  readonly clock: Clock;
  readonly random: Random;
  readonly signal: AbortSignal;
  /** Locks that it acquired and may still hold, including forgotten ones. */
  readonly held: Set<Lock>;
}

/** Time between two checks whether a new client is connected, milliseconds. */
const CONNECT_STEP_MS = 20;
const CONNECT_STEPS_MAX = 50;

/** Waits between `fromMs` and `toMs`, or until the work ends. */
export function pause({ clock, random, signal }: Worker, fromMs: number, toMs: number): Promise<void> {
  return new Promise((resolve) => {
    if (signal.aborted) {
      resolve();
      return;
    }
    const end = (): void => {
      cancel();
      signal.removeEventListener("abort", end);
      resolve();
    };
    const cancel = clock.schedule(fromMs + random.fraction() * (toMs - fromMs), end);
    signal.addEventListener("abort", end);
  });
}

/** One of `items`, at random. */
export function pick<Item>({ random }: Worker, items: readonly [Item, ...Item[]]): Item {
  return items[Math.floor(random.fraction() * items.length)] ?? items[0];
}

/** Tries to acquire a lock; null when that failed, or the work has ended. */
export async function take(worker: Worker, resource: string, ttlMs: number, waitMs = 0): Promise<Lock | null> {
  const outcome = await worker.engine.tryAcquire([resource], ttlMs, { waitMs, signal: worker.signal });
  for (const lock of worker.held) if (lock.remaining() === 0) worker.held.delete(lock);
  if (outcome.kind === "not_acquired") return null;
  worker.held.add(outcome.lock);
  return outcome.lock;
}

/** Waits for most of the connections. A node that is down must not stop the client. */
export async function connected(worker: Worker, masters: readonly Master[]): Promise<void> {
  for (let step = 0; step < CONNECT_STEPS_MAX && !worker.signal.aborted; step += 1) {
    if (masters.every((master) => master.status().state === "up")) return;
    await pause(worker, CONNECT_STEP_MS, CONNECT_STEP_MS);
  }
}

/** Releases all locks on every node that replies in time. Never rejects. */
export async function releaseAll(worker: Worker): Promise<void> {
  // A majority decides a release, but the connections are closed next, so slower nodes must have received it.
  await Promise.all([...worker.held].map(async (lock) => (await lock.release()).settled()));
  worker.held.clear();
}
