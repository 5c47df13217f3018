// A worker process. It runs the jobs that its parent sends and reports when each is inside its critical section.
// Arguments: the client name, then the redis:// URLs of the nodes.

import { createRequire } from "node:module";
import { setTimeout as sleep } from "node:timers/promises";
import { Redis } from "ioredis";
import type { CallSettings, Lock } from "@/lib/engine/core";
import { Redlock } from "@/lib/engine/redis";
import { type JobPlan, monotonicMs, type Report } from "./protocol";

const RETRY_MS = 400;
/** The console counts renewals less than 500 ms apart as one. */
const RENEW_MS = 700;
const CLEANUP_MS = 2 * RETRY_MS;

interface Lease {
  readonly token: string;
  validUntil(): number;
  extend(): Promise<unknown>;
  release(): Promise<unknown>;
}

interface NodeRedlockLock {
  readonly value: string;
  extend(ttlMs: number): Promise<NodeRedlockLock>;
  release(): Promise<unknown>;
}

const [clientName, ...urls] = process.argv.slice(2);
const engine = new Redlock(urls, { clientName, nodeTimeoutMs: 3000, retryDelay: RETRY_MS });
const NodeRedlock = createRequire(import.meta.url)("redlock-5").default;
const nodeRedlock: { acquire(resources: string[], ttlMs: number): Promise<NodeRedlockLock> } = new NodeRedlock(
  urls.map((url) => new Redis(url, { lazyConnect: true }).on("error", () => undefined)),
  { retryCount: 0 },
);

/** Running `using()` jobs by resource. Aborting one ends its work. */
const routines = new Map<string, AbortController>();

function toSettings({ fair = false, label, intent, nestedIn = "" }: JobPlan): CallSettings {
  return { fair, label, intent, retryCount: -1, signal: routines.get(nestedIn)?.signal };
}

function toLease(lock: Lock, ttlMs: number): Lease {
  let validUntil = 0;
  return {
    token: lock.value,
    // Never decreases: advice must also be safe for a job that misses the notice of a revoke or force-expire.
    validUntil() {
      const now = monotonicMs();
      const remainingMs = lock.remaining();
      if (remainingMs > 0) validUntil = Math.max(validUntil, now + remainingMs);
      return validUntil;
    },
    extend: () => lock.extend(ttlMs),
    release: () => lock.release(),
  };
}

async function acquireWithNodeRedlock({ resource, ttlMs }: JobPlan): Promise<Lease> {
  let requestedAt = monotonicMs();
  let lock = await nodeRedlock.acquire([resource], ttlMs);
  return {
    token: lock.value,
    // Its default allowance for drift, applied to the monotonic clock.
    validUntil: () => requestedAt + 0.99 * ttlMs - 2,
    async extend() {
      const at = monotonicMs();
      lock = await lock.extend(ttlMs);
      requestedAt = at;
    },
    release: () => lock.release(),
  };
}

async function acquire(plan: JobPlan): Promise<Lease> {
  // node-redlock rejects while the lock is held.
  while (plan.library === "node-redlock") {
    const lease = await acquireWithNodeRedlock(plan).catch(() => sleep(RETRY_MS, null));
    if (lease !== null) return lease;
  }
  return toLease(await engine.acquire([plan.resource], plan.ttlMs, toSettings(plan)), plan.ttlMs);
}

function report(message: Report): void {
  process.send?.(message);
}

async function work(id: number, plan: JobPlan, lease: Lease, signal?: AbortSignal): Promise<void> {
  const at = monotonicMs();
  report({ kind: "entered", id, at, token: lease.token, validUntil: lease.validUntil() });
  const doneAt = at + (plan.workMs ?? Number.POSITIVE_INFINITY);
  const remainingMs = (): number => Math.min(doneAt, lease.validUntil()) - monotonicMs();
  while (remainingMs() > 0 && !signal?.aborted) {
    await sleep(Math.min(RENEW_MS, remainingMs()));
    // After a failed renewal the job continues for the validity it has left, which is the worst case that is allowed.
    if (plan.renews) await lease.extend().catch(() => undefined);
    report({ kind: "renewed", id, validUntil: lease.validUntil() });
  }
  // A lock that is released before the routine returns shows as an overlap.
  if (signal?.aborted) await sleep(CLEANUP_MS);
  report({ kind: "left", id, at: monotonicMs() });
}

function runRoutine(id: number, plan: JobPlan): Promise<void> {
  const settings = { ...toSettings(plan), rejectOnLost: false };
  return engine.using([plan.resource], plan.ttlMs, settings, (signal, { lock }) => {
    const routine = new AbortController();
    routines.set(plan.resource, routine);
    signal.addEventListener("abort", () => {
      report({ kind: "aborted", id });
      if (plan.onAbort === "stops") routine.abort();
    });
    return work(id, plan, toLease(lock, plan.ttlMs), routine.signal);
  });
}

async function run({ id, plan }: { readonly id: number; readonly plan: JobPlan }): Promise<void> {
  if (plan.onAbort !== undefined) return runRoutine(id, plan);
  const outer = routines.get(plan.nestedIn ?? "");
  let lease: Lease;
  try {
    lease = await acquire(plan);
  } catch (error) {
    if (!outer?.signal.aborted) throw error;
    return report({ kind: "aborted", id });
  }
  await work(id, plan, lease);
  // node-redlock rejects the release of a lock that it has lost.
  if (!plan.skipsRelease) await lease.release().catch(() => undefined);
  outer?.abort();
}

process.on("message", run);
process.on("disconnect", () => process.exit(0));
