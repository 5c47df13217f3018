import { randomBytes } from "node:crypto";
import type { Page } from "@playwright/test";
import { Redis } from "ioredis";
import { systemClock } from "@/lib/engine/redis";
import { createWorkload, generateJobs, type Job, playEvents, WORKLOAD_TTL_MS } from "../../../support/workload/jobs";
import { type BenchRow, rounded, sleep } from "./bench";
import { metrics } from "./bench-scroll";

/** Until the longer holds have added up, and the console has confirmed the families. */
const WARM_UP_MS = 10_000;
const MEASURED_MS = 10_000;
const RELEASE = "if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('del', KEYS[1]) else return 0 end";

/** Layout shift and processor time of Locks and the Overview, without any input, beside a healthy application. */
export async function besideTraffic(page: Page, url: string, ports: readonly number[]): Promise<BenchRow[]> {
  const stop = startTraffic(ports);
  try {
    await sleep(WARM_UP_MS);
    return [await watch(page, url, "/locks"), await watch(page, url, "/")];
  } finally {
    await stop();
  }
}

async function watch(page: Page, url: string, path: string): Promise<BenchRow> {
  await page.goto(url + path);
  await page.locator("[data-connection=live]").waitFor();
  await sleep(1000);
  const session = await page.context().newCDPSession(page);
  await session.send("Performance.enable", { timeDomain: "threadTicks" });
  const before = await metrics(session);
  const shift = await page.evaluate(async (forMs) => {
    let sum = 0;
    new PerformanceObserver((list) => {
      for (const entry of list.getEntries()) sum += (entry as unknown as { value: number }).value;
    }).observe({ type: "layout-shift" });
    await new Promise((resolve) => setTimeout(resolve, forMs));
    return sum;
  }, MEASURED_MS);
  const after = await metrics(session);
  const seconds = (after.get("TaskDuration") ?? 0) - (before.get("TaskDuration") ?? 0);
  return {
    what: `${path} beside an application`,
    "layout shift in 10 s": rounded(shift, 3),
    "CPU %": rounded((100_000 * seconds) / MEASURED_MS),
  };
}

/** Acquires, renews and releases the locks of the workload. @returns ends it, and releases them all */
function startTraffic(ports: readonly number[]): () => Promise<void> {
  const clients = ports.map((port) => new Redis(port));
  const held = new Map<string, string>();
  const onAll = (send: (client: Redis) => Promise<unknown>) => Promise.all(clients.map(send));
  const release = (resource: string): Promise<unknown> => {
    const token = held.get(resource) ?? "";
    held.delete(resource);
    return onAll((client) => client.eval(RELEASE, 1, resource, token));
  };
  const renewals = setInterval(() => {
    for (const resource of held.keys()) void onAll((client) => client.pexpire(resource, WORKLOAD_TTL_MS));
  }, WORKLOAD_TTL_MS / 2);
  const timers: NodeJS.Timeout[] = [];
  const acquire = ({ resource, holdMs }: Job): void => {
    if (held.has(resource)) return;
    const token = randomBytes(16).toString("hex");
    held.set(resource, token);
    void onAll((client) => client.set(resource, token, "PX", WORKLOAD_TTL_MS, "NX"));
    timers.push(setTimeout(() => void release(resource), holdMs));
  };
  const stopJobs = playEvents(generateJobs(createWorkload(1, 1)), systemClock, systemClock.now(), acquire);
  return async () => {
    stopJobs();
    clearInterval(renewals);
    for (const timer of timers) clearTimeout(timer);
    await Promise.all([...held.keys()].map(release));
    await onAll((client) => client.quit());
  };
}
