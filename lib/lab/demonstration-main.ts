// One process of the demonstration. Like an application, it takes locks through the package's public entry.

import { randomInt } from "node:crypto";
import { once } from "node:events";
import { setTimeout as sleep } from "node:timers/promises";
import { type Lock, Redlock, type RedlockSettings } from "@/lib/engine/package";
import { PlainClient } from "./demonstration-plain-client";

export interface ServiceTask {
  readonly name: "checkout-api" | "invoice-worker" | "report-builder" | "mail-worker" | "image-resizer";
  readonly urls: readonly string[];
  readonly settings: RedlockSettings;
  /** The longest TTL that it may request. */
  readonly maxTtlMs: number;
}

const INVOICES = Array.from({ length: 12 }, (_, index) => `invoices:${2041 + index}`);
const REPORT = "reports:daily-sales";
const WAIT = { retryCount: -1, retryDelay: 400 };
/** A numeric ID forms a family from its first name on. The names sort after the faulty ones, so that a new issue moves few rows. */
const HEALTHY_JOBS = [
  { prefix: "shop:lock:cart:", label: "update cart", workers: 3, typicalMs: 1500 },
  { prefix: "shop:lock:payment:", label: "capture payment", workers: 2, typicalMs: 4000 },
  { prefix: "shop:lock:export:", label: "export orders", workers: 2, typicalMs: 12_000 },
];

const task: ServiceTask = JSON.parse(process.argv[2] ?? "");
const ttlMs = Math.min(15_000, task.maxTtlMs);
/** The latest lock from `acquire`. A shutdown would leave it to expire, so it is released first. */
let plainLock: Lock | undefined;

/** Runs a job forever. It may fail, for example while nodes are stopped. */
async function repeat(job: () => Promise<unknown>): Promise<never> {
  for (;;) {
    await sleep(randomInt(300, 900));
    await job().catch(() => {});
  }
}

/** The durations stay close to the typical one, because an outlier would be an issue. */
function startWorkers(count: number, typicalMs: number, job: (id: number, durationMs: number) => Promise<void>): void {
  for (let worker = 0; worker < count; worker += 1)
    void repeat(() => job(randomInt(10_000, 100_000), (typicalMs * randomInt(70, 130)) / 100));
}

/** The only message is the request to stop. */
function onStop(shutdown: () => Promise<unknown>): void {
  process.on("message", () => void shutdown().finally(() => process.exit()));
}

function connect(): Redlock {
  const redlock = new Redlock(task.urls, { ...task.settings, ...WAIT, clientName: task.name });
  onStop(() => Promise.all([plainLock?.release(), redlock.shutdown({ graceMs: 0 })]));
  return redlock;
}

/** Healthy, but needs the locks of the crashed and the hung process. */
async function serveCheckouts(): Promise<void> {
  const redlock = connect();
  const runJob = (resource: string, label: string, durationMs: number): Promise<void> =>
    redlock.using([resource], ttlMs, { label }, (signal) => sleep(durationMs, undefined, { signal }));
  const queueFor = async (resource: string, label: string): Promise<void> => {
    // The faulty process gets the lock first, however late it starts.
    while (!(await redlock.inspect(resource).catch(() => null))?.holder) await sleep(200);
    await repeat(() => runJob(resource, label, 400));
  };
  for (const { prefix, label, workers, typicalMs } of HEALTHY_JOBS)
    startWorkers(workers, typicalMs, (id, durationMs) => runJob(prefix + id, label, durationMs));
  await Promise.all([
    queueFor(REPORT, "add sale"),
    ...INVOICES.slice(0, 2).map((name) => queueFor(name, "add line item")),
  ]);
}

/** The console kills this process after the message, and keeps the token to clean up when the demonstration stops. */
async function renderInvoices(): Promise<void> {
  plainLock = await connect().acquire(INVOICES, task.maxTtlMs, { label: "render invoices" });
  await sleep(Math.min(1000, task.maxTtlMs / 4));
  process.send?.({ resources: INVOICES, token: plainLock.value, remainingMs: plainLock.remaining() });
}

/** One job hangs like a query without a timeout, and one is only slow. The engine keeps extending both locks. */
function buildReports(): Promise<unknown> {
  const redlock = connect();
  const hung = redlock.using([REPORT], ttlMs, { label: "query sales warehouse" }, (signal, { lock }) => {
    lock.progress("sent the query");
    return once(signal, "abort");
  });
  const slow = redlock.using(
    ["reports:yearly-archive"],
    ttlMs,
    { label: "archive orders" },
    async (signal, { lock }) => {
      for (let page = 1; ; page += 1) {
        lock.progress(`page ${page}`);
        await sleep(2000, undefined, { signal });
      }
    },
  );
  return Promise.all([hung, slow]);
}

/** The TTL is shorter than the work and is never extended. There is only one such worker, so no holds overlap. */
function sendNewsletters(): Promise<never> {
  const redlock = connect();
  return repeat(async () => {
    plainLock = await redlock.acquire(["newsletter:weekly"], Math.min(4000, ttlMs), { label: "send newsletter" });
    await sleep(5000);
    await plainLock.release();
  });
}

async function resizeImages(): Promise<void> {
  const client = new PlainClient(task.urls, task.name);
  onStop(() => client.shutdown());
  startWorkers(3, ttlMs / 2, (id, durationMs) => client.using(`shop:lock:image:${id}`, ttlMs, () => sleep(durationMs)));
}

const SERVICES: Record<ServiceTask["name"], () => Promise<unknown>> = {
  "checkout-api": serveCheckouts,
  "invoice-worker": renderInvoices,
  "report-builder": buildReports,
  "mail-worker": sendNewsletters,
  "image-resizer": resizeImages,
};

process.on("disconnect", () => process.exit());
// A job rejects when an operator ends it. The service keeps running.
SERVICES[task.name]().catch(() => {});
