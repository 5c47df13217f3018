import { chromium, type Page } from "@playwright/test";
import { expect, test } from "vitest";
import { LOCK_STATUS_LABELS, type LockList } from "@/lib/contract";
import { requireProgram } from "@/lib/setup/programs/find.mjs";
import { CHROMIUM_ARGS } from "../../support/browser/chromium";
import { type RunningConsole, startConsole } from "../../support/console/console";
import { occupyCores } from "../../support/load/busy-cores";
import { startClients, WRITES_TO_FILL } from "../../support/load/load-clients";
import { measureIdleHeapMb, REPORT_HEAP, sampleHeapMb } from "../../support/load/load-memory";
import { listedLocks, StreamPage } from "../../support/load/load-pages";
import { disturbNodes, type Ledger, ledgerOf, phasesOf, readRecord, useLocks } from "../../support/load/load-people";
import { until } from "../../support/until";
import { sleep } from "../../tools/bench/support/bench";

const MINUTES = Number(process.env.LOAD_SOAK_MINUTES ?? 5);
const FOR_MS = MINUTES * 60_000;
const WRITES_PER_SECOND = 200;
const PEOPLE = 5;
/** Caches and bounded lists fill during the first part of the load. The second part is checked for leaks. */
const WARM_UP_MS = 0.4 * FOR_MS;
/** Actions whose events the console keeps for pages that reconnect. */
const KEPT_EVENTS = 500;
const FILL_MS_MAX = 120_000;
/** The heap under load is measured this long before the load ends. */
const MEASURE_MS = 5000;
/** Bounded lists still fill in the second part: about 1 MB was measured, and 5.6 MB with 400 bytes leaked by each change of a lock. */
const RETAINED_MB_MAX = 3;
/** Only catches a queue without a bound: work in flight took up to 15 MB on a machine that ran this test twice at once. */
const BACKLOG_MB_MAX = 40;
const STREAMS = 47;
/** Lists that pages show: all locks, the first and the last ones, and a search. */
const QUERIES = ["", "sort=resource&limit=50", "sort=-resource&limit=100", "sort=resource&limit=50&q=orders:1"];
const BROWSER_PATHS = ["/", "/nodes", "/locks?sort=resource"];
const ROWS = 10;
/** Two empty lists would agree as well. */
const LISTED_MIN = 20;

test(
  `50 pages, ${WRITES_PER_SECOND} lock writes a second and failing nodes for ${MINUTES} min: exact record, right pages, flat memory`,
  async () => {
    const console = await startConsole({ NODE_OPTIONS: `${process.env.NODE_OPTIONS ?? ""} ${REPORT_HEAP}` });
    const browser = await chromium.launch({
      executablePath: requireProgram("chromium"),
      args: CHROMIUM_ARGS,
    });
    const streams = QUERIES.map((query, kind) => {
      const count = Math.ceil((STREAMS - kind) / QUERIES.length);
      return { query, pages: Array.from({ length: count }, () => new StreamPage(console, query)) };
    });
    const pages = streams.flatMap((each) => each.pages);
    const clients = startClients((await console.cluster()).nodes.map(({ address }) => `redis://${address}`));
    try {
      const shown = await Promise.all(BROWSER_PATHS.map(() => browser.newPage()));
      await Promise.all(shown.map((page, index) => page.goto(console.url + BROWSER_PATHS[index])));
      const answered: Ledger = new Map();
      const load = { console, clients, pages, answered };
      await fillBoundedLists(load);
      const warmUp = await applyLoad(load, WARM_UP_MS);
      const last = await applyLoad(load, FOR_MS - WARM_UP_MS, warmUp.idleMb + RETAINED_MB_MAX);
      await clients.hold(LISTED_MIN);
      for (const { query, pages } of streams) await areRight(console, query, pages);
      await until(() => isRight(console, shown[2]), "the browser to show the locks as they are");

      const entries = await readRecord(console);
      expect(ledgerOf(entries)).toEqual(answered);
      expect([...phasesOf(entries).values()].filter((phases) => phases.join() !== "intent,outcome")).toEqual([]);
      expect(last.idleMb - warmUp.idleMb, "MB retained").toBeLessThan(RETAINED_MB_MAX);
      expect(last.loadedMb - last.idleMb, "MB of backlog").toBeLessThan(BACKLOG_MB_MAX);
      expect(warmUp.granted + last.granted).toBeGreaterThan((WRITES_PER_SECOND * FOR_MS) / 2000);
    } finally {
      await Promise.all([...pages.map((page) => page.close()), browser.close(), clients.close()]);
      await console.stop();
    }
  },
  FOR_MS + 9 * 60_000,
);

interface Load {
  readonly console: RunningConsole;
  readonly clients: ReturnType<typeof startClients>;
  readonly pages: readonly StreamPage[];
  readonly answered: Ledger;
}

/** By work done, and before the cores are occupied: in a fixed time, a starved console would fill them only during the measurement. */
async function fillBoundedLists({ console, clients, answered }: Load): Promise<void> {
  await clients.fillExpiredHolds();
  const filled = new AbortController();
  const people = Array.from({ length: PEOPLE }, (_, index) =>
    useLocks(console, answered, `lock:person:${index}`, filled.signal),
  );
  const endsAt = performance.now() + FILL_MS_MAX;
  let granted = 0;
  while (([...answered.values()].flat().length < KEPT_EVENTS || granted < WRITES_TO_FILL) && performance.now() < endsAt)
    granted += (await clients.write(WRITES_PER_SECOND, 5000)).granted;
  filled.abort();
  await Promise.all(people);
}

/**
 * Runs the load, then lets the console idle with its streams open, and measures the heap in both states.
 * Only the idle heap shows a small leak: work in flight takes megabytes, and more on a busier machine.
 */
async function applyLoad(
  { console, clients, pages, answered }: Load,
  forMs: number,
  expectedMb = Number.POSITIVE_INFINITY,
) {
  for (const page of pages) page.resumePolling();
  occupyCores(forMs);
  const ended = AbortSignal.timeout(forMs);
  const names = Array.from({ length: PEOPLE }, (_, index) => `lock:person:${index}`);
  const [{ granted }, loadedMb] = await Promise.all([
    clients.write(WRITES_PER_SECOND, forMs),
    sleep(forMs - MEASURE_MS).then(() => sampleHeapMb(console)),
    disturbNodes(console, answered, forMs),
    ...names.map((name) => useLocks(console, answered, name, ended)),
  ]);
  await Promise.all(pages.map((page) => page.pausePolling()));
  return { granted, loadedMb, idleMb: await measureIdleHeapMb(console, expectedMb) };
}

async function areRight(console: RunningConsole, query: string, pages: readonly StreamPage[]): Promise<void> {
  const agree = async () => {
    const fresh = await listedLocks(console, query);
    return fresh.length >= LISTED_MIN && pages.every((page) => page.shown() === fresh.join("\n"));
  };
  await until(agree, `the pages of "${query}" to show the locks as they are`);
}

/** Whether the first rows of the page Locks are those of a new request, once the user has asked for any new locks. */
async function isRight(console: RunningConsole, page: Page | undefined): Promise<boolean> {
  // The button exists only while a lock has no row, and can disappear at any moment.
  await page?.getByRole("button", { name: /new locks?$/ }).evaluateAll(([button]: HTMLElement[]) => button?.click());
  const { locks } = await console.get<LockList>(`/api/v1/locks?sort=resource&limit=${ROWS}`);
  const rows = (await page?.locator("[data-row]").allInnerTexts()) ?? [];
  return locks.every(
    (lock, index) =>
      rows[index]?.includes(lock.resource) === true && rows[index].includes(LOCK_STATUS_LABELS[lock.status]),
  );
}
