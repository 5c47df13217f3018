// A program as users of node-redlock 5 write it. Only the import names this engine.

import type { Redis } from "ioredis";
import type { Lock, RedlockAbortSignal, Settings } from "@/lib/engine/package";
import { until } from "../until";

export type Library = Pick<typeof import("@/lib/engine/package"), "default" | "ExecutionError" | "ResourceLockedError">;

const SETTINGS: Settings = {
  driftFactor: 0.01,
  retryCount: 2,
  retryDelay: 20,
  retryJitter: 10,
  automaticExtensionThreshold: 500,
  // node-redlock ignores it, and waits for a slow node without a limit.
  nodeTimeoutMs: 5000,
};

/** @returns what the program sees, which must not depend on the library */
export async function runNodeRedlockProgram(library: Library, clients: readonly Redis[]) {
  const { default: Redlock } = library;
  const redlock = new Redlock(clients, SETTINGS, {});
  redlock.on("error", (error) => {
    if (error instanceof library.ResourceLockedError) return;
    throw error;
  });
  await until(() => locksEverywhere(redlock, clients), "every node to be connected");
  const seen = {
    lock: await holdLock(redlock, clients),
    contended: await contend(redlock, library),
    using: await workUnderLock(redlock),
    messages: [
      ...(await Promise.all(
        [1.5, Number.NaN, "100"].map((ttl) => messageOf(() => redlock.acquire(["r"], ttl as number))),
      )),
      await messageOf(async () => new Redlock([])),
    ],
    size: redlock.clients.size,
  };
  await redlock.quit();
  return seen;
}

async function locksEverywhere(redlock: InstanceType<Library["default"]>, clients: readonly Redis[]) {
  const lock = await redlock.acquire(["first"], 60_000);
  const values = await Promise.all(clients.map((client) => client.get("first")));
  await lock.release();
  return values.every((value) => value === lock.value);
}

async function holdLock(redlock: InstanceType<Library["default"]>, clients: readonly Redis[]) {
  let lock: Lock = await redlock.acquire(["{a}1", "{a}2"], 5000);
  // Both libraries return when a majority has answered.
  const values = await Promise.all(clients.map((client) => client.get("{a}2")));
  const firstMs = lock.expiration - Date.now();
  lock = await lock.extend(60_000);
  const secondMs = lock.expiration - Date.now();
  await lock.release();
  const left = await Promise.all(clients.map((client) => client.exists("{a}1", "{a}2")));
  return {
    resources: lock.resources,
    isStored: values.filter((value) => value === lock.value).length >= 2,
    isValid: [firstMs > 3000 && firstMs <= 5000, secondMs > 50_000 && secondMs <= 60_000],
    expiration: lock.expiration,
    isReleased: left.filter((count) => count === 0).length >= 2,
  };
}

async function contend(redlock: InstanceType<Library["default"]>, { ExecutionError, ResourceLockedError }: Library) {
  const lock = await redlock.acquire(["b"], 60_000);
  const error: unknown = await redlock.acquire(["b"], 60_000, { retryCount: 1 }).catch((reason: unknown) => reason);
  if (!(error instanceof ExecutionError)) throw error;
  const attempts = await Promise.all(error.attempts);
  await lock.release();
  return attempts.map(({ membershipSize, quorumSize, votesFor, votesAgainst }) => ({
    sizes: [membershipSize, quorumSize, votesFor.size, votesAgainst.size],
    against: [...votesAgainst.values()].map((vote) => [vote instanceof ResourceLockedError, vote.message]),
  }));
}

async function workUnderLock(redlock: InstanceType<Library["default"]>) {
  const seen = async (signal: RedlockAbortSignal) => [signal.aborted, signal.error];
  return [await redlock.using(["c"], 5000, seen), await redlock.using(["c", "d"], 5000, { retryCount: 0 }, seen)];
}

async function messageOf(call: () => Promise<unknown>): Promise<string> {
  return call().then(
    () => "accepted",
    (error: Error) => error.message,
  );
}
