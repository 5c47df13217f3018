// One process of the demonstration. Like an application, it uses only the package's public entry.

import { randomInt } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import { Redlock, type RedlockSettings } from "@/lib/engine/package";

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

function runJob(resource: string, label: string, durationMs: number, jobTtlMs = ttlMs): Promise<void> {
  const work = (signal: AbortSignal): Promise<void> => sleep(durationMs, undefined, { signal });
  return redlock.using([resource], Math.min(jobTtlMs, ttlMs), { label }, work);
}

function waitForAbort(signal: AbortSignal): Promise<unknown> {
  return new Promise((resolve) => signal.addEventListener("abort", resolve));
}

/** Healthy, but needs the locks of the crashed and the hung process. */
function serveCheckouts(): Promise<unknown> {
  return Promise.all([
    repeat(() => runJob(`orders:${randomInt(1000, 1040)}`, "place order", randomInt(1500, 4500))),
    repeat(() => runJob("stock:9981", "reserve stock", randomInt(500, 1500))),
    repeat(() => runJob(`cart:${randomInt(10_000, 100_000)}:lock`, "update cart", randomInt(350, 700), 5000)),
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

/** Healthy. Several services share a few customers, so some of them wait. */
function updateCustomers(label: string): Promise<never> {
  return repeat(() => runJob(`customers:${randomInt(301, 307)}`, label, randomInt(400, 1600), 10_000));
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
  "payment-service": () =>
    Promise.all([transfer("accounts:1001", "accounts:1002", "payment 7731"), updateCustomers("save card")]),
  "refund-service": () => transfer("accounts:1002", "accounts:1001", "refund 518"),
  "mail-worker": () => Promise.all([repeat(sendNewsletter), updateCustomers("record delivery")]),
};

// The only message is the request to stop.
process.on("message", () => void redlock.shutdown({ graceMs: 0 }).finally(() => process.exit()));
process.on("disconnect", () => process.exit());
// A job rejects when an operator ends it. The service keeps running.
SERVICES[task.name]().catch(() => {});
