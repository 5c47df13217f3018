// A worker process. It runs the jobs that its parent sends and reports when each is inside its critical section.
// Arguments: the redis:// URLs of the nodes.

import { createRequire } from "node:module";
import { setTimeout as sleep } from "node:timers/promises";
import { Redis } from "ioredis";
import { Redlock } from "@/lib/engine/redis";
import { type JobPlan, monotonicMs, type Report } from "./protocol";

const RETRY_MS = 400;
/** The console counts renewals less than 500 ms apart as one. */
const RENEW_MS = 700;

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

const urls = process.argv.slice(2);
const engine = new Redlock(urls, { nodeTimeoutMs: 3000, retryDelay: RETRY_MS });
const NodeRedlock = createRequire(import.meta.url)("redlock-5").default;
const nodeRedlock: { acquire(resources: string[], ttlMs: number): Promise<NodeRedlockLock> } = new NodeRedlock(
  urls.map((url) => new Redis(url)),
  { retryCount: 0 },
);

async function acquireWithEngine({ resource, ttlMs, fair = false }: JobPlan): Promise<Lease> {
  const lock = await engine.acquire([resource], ttlMs, { fair, retryCount: -1 });
  return {
    token: lock.value,
    validUntil: () => monotonicMs() + lock.remaining(),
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
  return acquireWithEngine(plan);
}

function report(message: Report): void {
  process.send?.(message);
}

async function run({ id, plan }: { readonly id: number; readonly plan: JobPlan }): Promise<void> {
  const lease = await acquire(plan);
  const at = monotonicMs();
  report({ kind: "entered", id, at, token: lease.token, validUntil: lease.validUntil() });
  const doneAt = at + (plan.workMs ?? Number.POSITIVE_INFINITY);
  const remainingMs = (): number => Math.min(doneAt, lease.validUntil()) - monotonicMs();
  while (remainingMs() > 0) {
    await sleep(Math.min(RENEW_MS, remainingMs()));
    if (!plan.renews) continue;
    // After a failed renewal the job continues for the validity it has left, which is the worst case that is allowed.
    await lease.extend().then(
      () => report({ kind: "renewed", id, validUntil: lease.validUntil() }),
      () => undefined,
    );
  }
  report({ kind: "left", id, at: monotonicMs() });
  // node-redlock rejects the release of a lock that it has lost.
  if (!plan.skipsRelease) await lease.release().catch(() => undefined);
}

process.on("message", run);
process.on("disconnect", () => process.exit(0));
