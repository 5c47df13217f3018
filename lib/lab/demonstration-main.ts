// One process of the demonstration. Like an application, it takes locks through the package's public entry.

import { randomInt } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import { Redlock, type RedlockSettings } from "@/lib/engine/package";
import { systemClock } from "@/lib/engine/redis";
import { createWorkload, generateJobs, playEvents, WORKLOAD_TTL_MS } from "./workload";

export interface ServiceTask {
  readonly name:
    | "checkout-api"
    | "invoice-worker"
    | "report-builder"
    | "payment-service"
    | "refund-service"
    | "mail-worker";
  readonly urls: readonly string[];
  readonly settings: RedlockSettings;
  /** The longest TTL that it may request. */
  readonly maxTtlMs: number;
}

const INVOICES = ["invoices:2041", "invoices:2042"];
const REPORT = "reports:daily-sales";
const WAIT = { retryCount: -1, retryDelay: 400 };
/** It chooses the names of the healthy locks. */
const WORKLOAD_SEED = 1;
/** More jobs of one family would make the list flicker. */
const JOBS_PER_SECOND_MAX = 1;
/** A longer job could add a warning to the staged issues. */
const JOB_MS_MAX = 15_000;

const task: ServiceTask = JSON.parse(process.argv[2] ?? "");
const ttlMs = Math.min(15_000, task.maxTtlMs);
const redlock = new Redlock(task.urls, { ...task.settings, ...WAIT, clientName: task.name });

/** Runs a job forever. It may fail, for example while nodes are stopped. */
async function repeat(job: () => Promise<unknown>): Promise<never> {
  for (;;) {
    await job().catch(() => {});
    await sleep(randomInt(500, 1500));
  }
}

function runJob(resource: string, label: string, durationMs: number): Promise<void> {
  const work = (signal: AbortSignal): Promise<void> => sleep(durationMs, undefined, { signal });
  return redlock.using([resource], ttlMs, { label }, work);
}

function waitForAbort(signal: AbortSignal): Promise<unknown> {
  return new Promise((resolve) => signal.addEventListener("abort", resolve));
}

/** Plays one process's share of the healthy workload, with arrivals of its own. */
function startHealthyJobs(): void {
  const workload = createWorkload(WORKLOAD_SEED, 1);
  const families = workload.families.flatMap(({ arrivals, ...family }) =>
    "perSecond" in arrivals
      ? { ...family, arrivals: { perSecond: Math.min(arrivals.perSecond, JOBS_PER_SECOND_MAX) } }
      : [],
  );
  const jobs = generateJobs({ ...workload, families, seed: randomInt(2 ** 31) });
  playEvents(jobs, systemClock, systemClock.now(), ({ replica, resource, family, holdMs }) => {
    if (replica !== 0) return;
    // Its retries are limited, so that jobs do not pile up while nodes are stopped.
    const options = { label: family.label, retryCount: 10 };
    const work = (signal: AbortSignal): Promise<void> => sleep(Math.min(holdMs, JOB_MS_MAX), undefined, { signal });
    redlock.using([resource], Math.min(WORKLOAD_TTL_MS, ttlMs), options, work).catch(() => {});
  });
}

/** Healthy, but needs the locks of the crashed and the hung process. */
function serveCheckouts(): Promise<unknown> {
  startHealthyJobs();
  return Promise.all([
    repeat(() => runJob(REPORT, "add sale", 400)),
    ...INVOICES.map((invoice) => repeat(() => runJob(invoice, "add line item", 400))),
  ]);
}

/** The console kills this process after the message, and keeps the token to clean up when the demonstration stops. */
async function renderInvoices(): Promise<void> {
  const lock = await redlock.acquire(INVOICES, task.maxTtlMs, { label: "render invoices" });
  await sleep(Math.min(1000, task.maxTtlMs / 4));
  process.send?.({ resources: INVOICES, token: lock.value, remainingMs: lock.remaining() });
}

/** Hangs like a query without a timeout, while the engine keeps extending the lock. */
function buildReport(): Promise<unknown> {
  return redlock.using([REPORT], ttlMs, { label: "query sales warehouse" }, waitForAbort);
}

/** The TTL is shorter than the work and is never extended, so the other worker starts before this one has finished. */
async function sendNewsletter(): Promise<void> {
  const lock = await redlock.acquire(["newsletter:weekly"], Math.min(3000, ttlMs), { label: "send newsletter" });
  await sleep(5000);
  await lock.release();
}

/** Two transfers in opposite directions deadlock. */
function transfer(from: string, to: string, label: string): Promise<unknown> {
  const work = async (signal: AbortSignal): Promise<void> => {
    // Makes the race certain, however late the other process starts.
    while ((await redlock.inspect(to)).holder === null) await sleep(200, undefined, { signal });
    await sleep(500, undefined, { signal });
    await redlock.using([to], ttlMs, { label, signal }, (inner) => sleep(500, undefined, { signal: inner }));
  };
  // Ends at once when it is stopped: a shutdown leaves the lock of a running function to expire.
  return redlock.using([from], ttlMs, { label }, (signal) => Promise.race([work(signal), waitForAbort(signal)]));
}

const SERVICES: Record<ServiceTask["name"], () => Promise<unknown>> = {
  "checkout-api": serveCheckouts,
  "invoice-worker": renderInvoices,
  "report-builder": buildReport,
  "payment-service": () => transfer("accounts:1001", "accounts:1002", "payment 7731"),
  "refund-service": () => transfer("accounts:1002", "accounts:1001", "refund 518"),
  "mail-worker": () => repeat(sendNewsletter),
};

// The only message is the request to stop.
process.on("message", () => void redlock.shutdown({ graceMs: 0 }).finally(() => process.exit()));
process.on("disconnect", () => process.exit());
// A job rejects when an operator ends it. The service keeps running.
SERVICES[task.name]().catch(() => {});
