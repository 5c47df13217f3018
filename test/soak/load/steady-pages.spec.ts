// This file runs alone: other tests can make the nodes slow, and the Overview then moves to show that issue.

import { randomBytes } from "node:crypto";
import { expect, type Page, test } from "@playwright/test";
import { Redis } from "ioredis";
import { openPage } from "../../support/browser/open-page";
import { type RunningConsole, startConsole } from "../../support/console/console";

const SAMPLES = 100;
const SAMPLE_EVERY_MS = 250;
const HOLD_MS = 6000;

test.use({ viewport: { width: 1280, height: 720 } });
test.setTimeout(180_000);

let running: RunningConsole;

test.beforeEach(async () => {
  running = await startConsole();
});

test.afterEach(() => running.stop());

/** The sum since the page loaded, which is at least its Cumulative Layout Shift. */
function sumLayoutShifts(page: Page): Promise<number> {
  return page.evaluate(() => {
    const observer = new PerformanceObserver(() => undefined);
    observer.observe({ type: "layout-shift", buffered: true });
    return observer
      .takeRecords()
      .reduce((sum, entry) => sum + (entry as PerformanceEntry & { value: number }).value, 0);
  });
}

function countRows(page: Page): Promise<{ shown: number; ended: number; hidden: number }> {
  return page.evaluate(() => {
    const rows = [...document.querySelectorAll("[data-row]")];
    const shown = rows.filter((row) => row.getBoundingClientRect().top < window.innerHeight);
    const isHeld = (row: Element): boolean => row.querySelector("[data-verdict]") !== null;
    const withoutRow = Number(/(\d+) new lock/.exec(document.querySelector("main")?.textContent ?? "")?.[1] ?? 0);
    return {
      shown: shown.length,
      ended: shown.filter((row) => !isHeld(row)).length,
      hidden: withoutRow + rows.filter((row) => !shown.includes(row) && isHeld(row)).length,
    };
  });
}

async function expectSteadyPages(locks: Page, query: string): Promise<void> {
  const overview = await locks.context().newPage();
  await openPage(overview, running.url);
  await openPage(locks, `${running.url}/locks${query}`);
  const samples: Awaited<ReturnType<typeof countRows>>[] = [];
  await expect
    .poll(async () => samples.push(await countRows(locks)), { intervals: [SAMPLE_EVERY_MS], timeout: 120_000 })
    .toBe(SAMPLES);
  const shifts = { overview: await sumLayoutShifts(overview), locks: await sumLayoutShifts(locks) };
  const sum = (name: "shown" | "ended"): number => samples.reduce((total, sample) => total + sample[name], 0);
  console.log(`Layout shift ${JSON.stringify(shifts)}; ${sum("ended")} of ${sum("shown")} rows had ended`);
  expect(samples.some(({ hidden }) => hidden > 0)).toBe(true);
  expect(samples.filter(({ ended, hidden }) => ended > 0 && hidden > 0)).toEqual([]);
  expect(Math.max(shifts.overview, shifts.locks)).toBeLessThan(0.1);
}

test("the Overview holds still while the demonstration starts", async ({ page }) => {
  await openPage(page, running.url);
  await page.getByRole("button", { name: "Start demonstration clients" }).click();
  await page.locator("[data-cause]").nth(2).waitFor({ timeout: 120_000 });
  const shift = await sumLayoutShifts(page);
  console.log(`Layout shift ${shift}`);
  expect(shift).toBeLessThan(0.1);
});

test("beside the demonstration, the pages hold still and no ended row hides a held lock", async ({ page }) => {
  await running.send("POST", "/api/v1/demonstration", { running: true });
  await expect
    .poll(() => running.get("/api/v1/locks?q=is:stuck+invoices"), { timeout: 60_000 })
    .toMatchObject({ total: 12 });
  // The crashed holder's locks alone would fill the screen, and never end.
  await expectSteadyPages(page, "?q=-invoices");
});

test("beside holds of six seconds, the pages hold still and no ended row hides a held lock", async ({ page }) => {
  const clients = (await running.cluster()).nodes.map(({ address }) => new Redis(`redis://${address}`));
  const heldAtOnce = 30;
  let next = 1000;
  const timer = setInterval(() => {
    const token = randomBytes(16).toString("hex");
    next += 1;
    for (const client of clients)
      void client
        .pipeline()
        .set(`lock:job:${next}`, token, "PX", 30_000)
        .del(`lock:job:${next - heldAtOnce}`)
        .exec();
  }, HOLD_MS / heldAtOnce);
  try {
    await expect.poll(() => next).toBeGreaterThan(1000 + heldAtOnce);
    await expectSteadyPages(page, "");
  } finally {
    clearInterval(timer);
    await Promise.all(clients.map((client) => client.quit()));
  }
});
