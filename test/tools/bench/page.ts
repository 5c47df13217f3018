// What the first page and the Locks page cost a browser, on a built console with five real nodes:
// `npm run bench -- page [--rows size,list,scroll,traffic] [--console FOLDER] [LOCKS]`

import { createRequire } from "node:module";
import { join } from "node:path";
import type { Browser, Page } from "@playwright/test";
import { requireProgram } from "@/lib/setup/programs/find.mjs";
import { CHROMIUM_ARGS } from "../../support/browser/chromium";
import { type RunningConsole, redisCli, startConsole } from "../../support/console/console";
import { startRedisServers } from "../../support/servers/redis-server";
import { until } from "../../support/until";
import { type BenchRow, percentile, rounded, sleep } from "./support/bench";
import { during, startMeasuredConsole } from "./support/bench-cost";
import { metrics, scrolling } from "./support/bench-scroll";
import { besideTraffic } from "./support/bench-traffic";
import { benchWords, listOf } from "./support/bench-words";

const FILL = `
for i = tonumber(ARGV[1]), tonumber(ARGV[2]) do
  redis.call('SET', string.format('many:%06d', i), string.format('%040x', i), 'PX', 3600000)
end`;
const FILL_STEP = 5000;
const READ_MS_MAX = 300_000;
/** Long enough for whatever a page loads once it is idle. */
const LATE_LOADS_MS = 5000;
const OPENINGS = 5;
const FILTERS = ["many:0000", "many:001", "holder:0f", "verdict:held 77", "many:00001"];

/** @param words how many locks, 100,000 when not given */
export async function run(words: readonly string[]): Promise<readonly BenchRow[]> {
  const isCount = (word: string): boolean => /^\d+$/.test(word);
  const locks = Number(words.find(isCount) ?? 100_000);
  const given = benchWords(
    words.filter((word) => !isCount(word)),
    ["--rows", "--console"],
  );
  const parts = listOf(given, "--rows", ["size", "list", "scroll", "traffic"]);
  // Bundled it would not find its own files.
  const { chromium } = createRequire(join(process.cwd(), "package.json"))("@playwright/test");
  const browser = await chromium.launch({ executablePath: requireProgram("chromium"), args: CHROMIUM_ARGS });
  const measure = async (running: RunningConsole, ports: readonly number[]): Promise<BenchRow[]> => {
    const page: Page = await browser.newPage({ viewport: { width: 1280, height: 720 } });
    const traffic = parts.includes("traffic") ? await besideTraffic(page, running.url, ports) : [];
    if (!parts.includes("list") && !parts.includes("scroll")) return traffic;
    await page.goto("about:blank");
    await page.setViewportSize({ width: 1280, height: 900 });
    await fill(running, locks);
    const rows: BenchRow[] = [];
    if (parts.includes("list"))
      rows.push(await serverCost(running), await openings(running, page), await filters(page));
    await page.goto(`${running.url}/locks?sort=resource`);
    await page.locator("[data-connection=live]").waitFor();
    if (parts.includes("scroll")) rows.push(...(await scrolling(page)), await standing(page));
    return [...rows.map((row) => ({ locks, ...row })), ...traffic];
  };
  const checkout = given.get("--console") ?? process.cwd();
  try {
    const sizes = parts.includes("size")
      ? [await during(await startConsole({}, checkout), (running) => firstPageSize(running, browser))]
      : [];
    if (parts.every((part) => part === "size")) return sizes;
    const rows = await during(await startRedisServers(5), async ({ servers }) => {
      const ports = servers.map(({ port }) => port);
      return during(await startMeasuredConsole(checkout, servers), (running) => measure(running, ports));
    });
    return [...sizes, ...rows];
  } finally {
    await browser.close();
  }
}

/** What a browser with an empty cache downloads for the Overview of the demonstration, before any input. */
async function firstPageSize(running: RunningConsole, browser: Browser): Promise<BenchRow> {
  await running.send("POST", "/api/v1/demonstration", { running: true });
  const page = await browser.newPage({ viewport: { width: 1280, height: 720 } });
  await page.goto(running.url);
  await page.locator("[data-cause]").first().waitFor({ timeout: READ_MS_MAX });
  await sleep(LATE_LOADS_MS);
  const files = await page.evaluate(() =>
    (performance.getEntriesByType("resource") as PerformanceResourceTiming[]).map(({ name, encodedBodySize }) => ({
      path: new URL(name).pathname,
      bytes: encodedBodySize,
    })),
  );
  await page.close();
  const kbOf = (type: RegExp): number =>
    Math.round(files.reduce((sum, { path, bytes }) => sum + (type.test(path) ? bytes : 0), 0) / 1000);
  return { what: "first page, compressed", javascriptKb: kbOf(/\.js$/), fontsKb: kbOf(/\.woff2?$/) };
}

async function fill(running: RunningConsole, locks: number): Promise<void> {
  const { nodes } = await running.cluster();
  for (let from = 1; from <= locks; from += FILL_STEP) {
    const to = String(Math.min(locks, from + FILL_STEP - 1));
    await Promise.all(nodes.map(({ address }) => redisCli(address, "EVAL", FILL, "0", String(from), to)));
  }
  const known = async () => (await running.get<{ total: number }>("/api/v1/locks?limit=1")).total === locks;
  await until(known, "the console to know all locks", READ_MS_MAX);
}

/** The document as the server makes it, and one page of the API. */
async function serverCost({ url }: RunningConsole): Promise<BenchRow> {
  const took = async (path: string) => {
    const times: number[] = [];
    for (let round = 0; round < 2 * OPENINGS; round += 1) {
      const startedAt = performance.now();
      await (await fetch(url + path)).arrayBuffer();
      times.push(performance.now() - startedAt);
    }
    return { first: times[0] ?? Number.NaN, median: percentile(times, 0.5) };
  };
  const page = await took("/locks?sort=resource");
  const api = await took("/api/v1/locks?sort=resource&limit=200");
  const bytes = (await (await fetch(`${url}/locks?sort=resource`)).arrayBuffer()).byteLength;
  return {
    what: "the server",
    firstDocumentMs: rounded(page.first),
    documentMs: rounded(page.median),
    documentKb: rounded(bytes / 1024),
    listMs: rounded(api.median),
  };
}

async function openings({ url }: RunningConsole, page: Page): Promise<BenchRow> {
  const shown: number[] = [];
  const live: number[] = [];
  for (let round = 0; round < OPENINGS; round += 1) {
    await page.goto("about:blank");
    await page.goto(`${url}/locks?sort=resource`, { waitUntil: "commit" });
    await page.getByRole("link", { name: "many:000001", exact: true }).waitFor();
    shown.push(await page.evaluate(() => performance.now()));
    await page.locator("[data-connection=live]").waitFor();
    live.push(await page.evaluate(() => performance.now()));
  }
  return {
    what: "page load",
    firstRowsMs: rounded(percentile(shown, 0.5)),
    liveMs: rounded(percentile(live, 0.5)),
  };
}

async function filters(page: Page): Promise<BenchRow> {
  const times: number[] = [];
  for (const text of FILTERS) {
    times.push(await answered(page, text));
    await answered(page, "");
  }
  return {
    what: "filter latency",
    p50Ms: rounded(percentile(times, 0.5)),
    worstMs: rounded(Math.max(...times)),
  };
}

/** Fills in a filter. @returns milliseconds until the list has its rows, on the page's own clock */
async function answered(page: Page, text: string): Promise<number> {
  const before = await page.getByRole("table").getAttribute("aria-rowcount");
  const search = page.getByLabel("Search locks");
  const changed = page.evaluate(
    (count) =>
      new Promise<number>((resolve) => {
        let startedAt: number | null = null;
        document.addEventListener("input", () => (startedAt ??= performance.now()), { once: true, capture: true });
        const look = () => {
          const now = document.querySelector("table")?.getAttribute("aria-rowcount");
          const isBusy = document.querySelector("[aria-busy=true]") !== null;
          if (startedAt !== null && now !== count && !isBusy) resolve(performance.now() - startedAt);
          else requestAnimationFrame(look);
        };
        look();
      }),
    before,
  );
  await search.fill(text);
  return await changed;
}

/** Processor time and memory of the page without any input. */
async function standing(page: Page): Promise<BenchRow> {
  const session = await page.context().newCDPSession(page);
  await session.send("Performance.enable", { timeDomain: "threadTicks" });
  await page.evaluate(() => window.scrollTo(0, 0));
  await sleep(1000);
  const before = await metrics(session);
  await sleep(5000);
  const after = await metrics(session);
  await session.send("HeapProfiler.collectGarbage");
  const kept = await metrics(session);
  const seconds = (name: string) => (after.get(name) ?? 0) - (before.get(name) ?? 0);
  return {
    what: "standing still",
    "CPU %": rounded((100 * seconds("TaskDuration")) / 5),
    "heap MB": rounded((kept.get("JSHeapUsedSize") ?? 0) / 2 ** 20),
    "DOM nodes": await page.evaluate(() => document.querySelectorAll("*").length),
    "of them in a row": await page.evaluate(
      () => document.querySelector("[data-row]")?.querySelectorAll("*").length ?? 0,
    ),
    "rows drawn": await page.evaluate(() => document.querySelectorAll("[data-row]").length),
  };
}
