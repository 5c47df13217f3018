import { readFile } from "node:fs/promises";
import { expect, type Page } from "@playwright/test";
import { test } from "../../support/browser/one-page";
import { openPage } from "../../support/browser/open-page";
import { type RunningConsole, redisCli, startConsole } from "../../support/console/console";

// A list far longer than a browser keeps, on five real nodes: what is on screen is drawn, the rest is a place to scroll to.
test.describe.configure({ mode: "serial" });

const LOCKS = 20_000;
/** Sets keys from ARGV[1] to ARGV[2], with tokens as node-redlock writes them. */
const FILL = `
for i = tonumber(ARGV[1]), tonumber(ARGV[2]) do
  redis.call('SET', string.format('many:%06d', i), string.format('%040x', i), 'PX', 3600000)
end`;
const NAMES = {
  first: "many:000001",
  second: "many:000002",
  last: `many:${String(LOCKS).padStart(6, "0")}`,
};

let running: RunningConsole;
let page: Page;

test.beforeAll(async () => {
  running = await startConsole();
  const { nodes } = await running.cluster();
  for (let from = 1; from <= LOCKS; from += 5000) {
    const to = String(Math.min(LOCKS, from + 4999));
    await Promise.all(nodes.map(({ address }) => redisCli(address, "EVAL", FILL, "0", String(from), to)));
  }
  await expect(async () => {
    expect((await running.get<{ total: number }>("/api/v1/locks?limit=1")).total).toBe(LOCKS);
  }).toPass({ timeout: 120_000 });
});

test.afterAll(async () => {
  await running?.stop();
});

test.beforeEach(({ page: shared }) => {
  page = shared;
});

const rows = () => page.locator("[data-row]");
const link = (name: string) => page.getByRole("link", { name, exact: true });

test("the first rows are there with the page, and only what is on screen is drawn", async () => {
  await openPage(page, `${running.url}/locks?sort=resource`);
  await expect(link(NAMES.first)).toBeVisible();
  await expect(page.getByRole("table")).toHaveAttribute("aria-rowcount", String(LOCKS + 1));
  expect(await rows().count()).toBeLessThan(200);
});

test("scrolling to the end shows the last name, at its place, without drawing more", async () => {
  await page.evaluate(() => window.scrollTo(0, document.documentElement.scrollHeight));
  await expect(link(NAMES.last)).toBeVisible();
  const last = page.getByRole("row").filter({ has: link(NAMES.last) });
  await expect(last).toHaveAttribute("aria-rowindex", String(LOCKS + 1));
  expect(await rows().count()).toBeLessThan(200);
});

test("a scroll past the drawn rows stays where it ends", async () => {
  await page.evaluate(() => window.scrollTo(0, 0));
  await expect(link(NAMES.first)).toBeVisible();
  await page.mouse.move(640, 500);
  await page.mouse.wheel(0, 42_000);
  await expect(link("many:001000")).toBeVisible();
  await expect.poll(() => page.evaluate(() => window.scrollY)).toBe(42_000);
});

test("while it is scrolled by the wheel rows keep coming", async () => {
  await page.evaluate(() => window.scrollTo(0, 0));
  await expect(link(NAMES.first)).toBeVisible();
  await page.mouse.move(640, 500);
  for (let turn = 0; turn < 40; turn += 1) await page.mouse.wheel(0, 400);
  await expect(async () => {
    const at = await page.evaluate(() => {
      const row = document.elementFromPoint(640, 500)?.closest("[data-row]");
      return row?.querySelector("[data-row-link]")?.textContent ?? null;
    });
    expect(at).toMatch(/^many:000[2-9]/);
  }).toPass();
  expect(await rows().count()).toBeLessThan(200);
});

test("the keyboard goes along the rows and to both ends of the list, wherever the screen is", async () => {
  await page.evaluate(() => window.scrollTo(0, 0));
  await link(NAMES.first).focus();
  await page.keyboard.press("j");
  await expect(link(NAMES.second)).toBeFocused();
  await page.evaluate(() => window.scrollTo(0, 100_000));
  await expect(link(NAMES.second)).toBeFocused();
  await page.keyboard.press("j");
  await expect(link("many:000003")).toBeFocused();
  await page.keyboard.press("End");
  await expect(link(NAMES.last)).toBeFocused();
  await page.keyboard.press("x");
  await expect(page.getByText("1 selected", { exact: true })).toBeVisible();
  await page.keyboard.press("Home");
  await expect(link(NAMES.first)).toBeFocused();
  await page.getByRole("button", { name: "Clear", exact: true }).click();
});

test("a filter over all of them answers, and its count is right", async () => {
  await page.getByLabel("Search locks").fill("many:0000");
  await expect(page.getByRole("table")).toHaveAttribute("aria-rowcount", String(99 + 1));
  await page.getByLabel("Search locks").fill("");
  await expect(page.getByRole("table")).toHaveAttribute("aria-rowcount", String(LOCKS + 1));
});

test("all that fits is selected and saved, also what was never on screen", async () => {
  const search = page.getByLabel("Search locks");
  const all = page.getByRole("checkbox", { name: "Select all" });
  // More than the rows around the screen that the page knows.
  await search.fill("many:000 9");
  const count = Array.from({ length: 999 }, (_, index) => String(index + 1)).filter((id) => id.includes("9")).length;
  await expect(page.getByRole("table")).toHaveAttribute("aria-rowcount", String(count + 1));
  await all.click();
  await page.getByRole("button", { name: `Select all ${count} matches` }).click();
  await expect(page.getByText(`All ${count} matches selected`)).toBeVisible();
  await expect(all).toBeChecked();
  const saving = page.waitForEvent("download");
  await page.getByRole("button", { name: "Export" }).click();
  await page.getByRole("menuitem", { name: /CSV/ }).click();
  const saved = await readFile(await (await saving).path(), "utf8");
  expect(new Set(saved.match(/^many:\d+/gm)).size).toBe(count);
  await page.getByRole("button", { name: "Clear", exact: true }).click();
  await search.fill("");
  await expect(page.getByRole("table")).toHaveAttribute("aria-rowcount", String(LOCKS + 1));
});

test("an ended lock keeps its row without actions, until the pointer leaves the list", async () => {
  await link(NAMES.first).hover();
  const { nodes } = await running.cluster();
  await Promise.all(nodes.map(({ address }) => redisCli(address, "DEL", NAMES.first)));
  const row = rows().filter({ has: link(NAMES.first) });
  await expect(row).toContainText("ended");
  await expect(row.getByRole("button")).toHaveCount(0);
  await page.mouse.move(0, 0);
  await expect(link(NAMES.first)).toHaveCount(0);
  await expect(rows().first()).toContainText(NAMES.second);
  await expect(page.getByRole("button", { name: `All ${(LOCKS - 1).toLocaleString("en-US")}` })).toBeVisible();
});
