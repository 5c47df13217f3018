// Load time of the Clients page on a built console: `npm run bench -- clients [--json FILE] [--clients 1000] [--masters 5] [--rounds 7]`

import { createRequire } from "node:module";
import { join } from "node:path";
import type { Browser } from "@playwright/test";
import { Redis } from "ioredis";
import { Redlock } from "@/lib/engine/package";
import { requireProgram } from "@/lib/setup/programs/find.mjs";
import { CHROMIUM_ARGS } from "../../support/browser/chromium";
import { type RunningConsole, startConsole } from "../../support/console/console";
import { startRedisServers } from "../../support/servers/redis-server";
import { until } from "../../support/until";
import { type BenchRow, median, rounded, sleep } from "./support/bench";
import { benchWords, numberOf } from "./support/bench-words";

const NAME = "bench-worker-";
/** One process cannot serve the 15,000 sockets and their probes that 1,000 separate clients would have. */
const CLIENTS_PER_CONNECTION = 50;
const TTL_MS = 3_600_000;
/** Between loads, so that they do not all use the same cached replies. */
const PAUSE_MS = 2500;

export async function run(words: readonly string[]): Promise<readonly BenchRow[]> {
  const given = benchWords(words, ["--clients", "--masters", "--rounds"]);
  const count = numberOf(given, "--clients", 1000);
  const rounds = numberOf(given, "--rounds", 7);
  const { servers, stop } = await startRedisServers(numberOf(given, "--masters", 5));
  const urls = servers.map(({ url }) => url);
  const clients: Redlock[] = [];
  let running: RunningConsole | undefined;
  try {
    running = await startConsole({ REDLOCK_NODES: urls.join(",") });
    let connections: Redis[] = [];
    for (let index = 1; index <= count; index += 1) {
      if (index % CLIENTS_PER_CONNECTION === 1) connections = urls.map((url) => new Redis(url));
      // Each name is a client of its own, with its own record and subscription.
      const client = new Redlock(connections, { clientName: `${NAME}${index}`, nodeTimeoutMs: 5000 });
      clients.push(client);
      await client.acquire([`bench:${index}`], TTL_MS);
      if (index % 100 === 0) console.info(`${index} of ${count} clients started`);
    }
    return await measureLoads(running, count, rounds);
  } finally {
    await running?.stop();
    await Promise.allSettled(clients.map((client) => client.quit()));
    await stop();
  }
}

async function measureLoads(running: RunningConsole, count: number, rounds: number): Promise<BenchRow[]> {
  const countResponsive = async (): Promise<number> => {
    const { clients } = await running.get<{ clients: { name: string; status: string }[] }>("/api/v1/clients");
    return clients.filter(({ name, status }) => name.startsWith(NAME) && status === "responsive").length;
  };
  await until(async () => (await countResponsive()) === count, "every client to be listed as responsive", 120_000);

  const measure = async (what: string, load: () => Promise<unknown>): Promise<BenchRow> => {
    const times: number[] = [];
    for (let round = 0; round < rounds; round += 1) {
      await sleep(PAUSE_MS);
      const startedAt = performance.now();
      await load();
      times.push(performance.now() - startedAt);
    }
    return { what, clients: count, "p50 ms": rounded(median(times)), "max ms": rounded(Math.max(...times)) };
  };

  // Bundled, Playwright would not find its own files.
  const { chromium } = createRequire(join(process.cwd(), "package.json"))("@playwright/test");
  const browser: Browser = await chromium.launch({
    executablePath: requireProgram("chromium"),
    args: CHROMIUM_ARGS,
  });
  try {
    const page = await browser.newPage({ viewport: { width: 1280, height: 900 } });
    return [
      await measure("GET /clients", countResponsive),
      await measure("Clients page, first rows", async () => {
        await page.goto(`${running.url}/clients`, { waitUntil: "commit" });
        await page.getByText(NAME).first().waitFor();
      }),
    ];
  } finally {
    await browser.close();
  }
}
