import { expect, type Locator, type Page } from "@playwright/test";
import { expectNoViolations, expectNoViolationsInBothThemes } from "../../support/browser/axe";
import { test } from "../../support/browser/one-page";
import { openPage } from "../../support/browser/open-page";
import { type RunningConsole, startConsole } from "../../support/console/console";

// Getting around and showing: the command palette, the time zone, the wallboard, hidden nodes.

let running: RunningConsole;

test.beforeAll(async () => {
  running = await startConsole();
  await running.send("POST", "/api/v1/locks", { resources: ["orders:42"], ttlMs: 600_000 });
  await running.send("POST", "/api/v1/cluster/nodes/e/faults", { fault: "stop" });
});

test.afterAll(async () => {
  await running.stop();
});

const open = (page: Page, path: string) => openPage(page, running.url + path);

async function openPalette(page: Page): Promise<Locator> {
  await page.keyboard.press("Control+k");
  const input = page.getByRole("combobox", { name: "Page, lock, node or action" });
  await expect(input).toBeFocused();
  return input;
}

test("the palette leads with the keyboard alone to a page, a held lock, a free one and a node", async ({ page }) => {
  const go = async (text: string, first: RegExp) => {
    await (await openPalette(page)).fill(text);
    await expect(page.getByRole("option", { name: first })).toHaveAttribute("aria-selected", "true");
    await page.keyboard.press("Enter");
  };
  await open(page, "/");
  await go("locks", /^Locks$/);
  await expect(page).toHaveURL(/\/locks$/);
  await go("ders:4", /^orders:42/);
  await expect(page.getByRole("heading", { level: 1 })).toContainText("orders:42");
  await go("nobody:has/it", /^Open “nobody:has\/it”/);
  await expect(page.getByRole("heading", { level: 1 })).toContainText("nobody:has/it");
  await go("node d", /^Node d/);
  await expect(page.getByRole("article", { name: "Node d", exact: true })).toBeInViewport();
});

test("the palette acquires nothing by itself, and gives the focus back", async ({ page }) => {
  await open(page, "/locks");
  const button = page.getByRole("button", { name: /^Search pages/ });
  await button.focus();
  await (await openPalette(page)).fill("fresh:name");
  await page.getByRole("option", { name: "Acquire “fresh:name”…" }).click();
  const dialog = page.getByRole("dialog", { name: "Acquire a lock" });
  await expect(dialog.getByLabel("Lock names")).toHaveValue(/fresh:name/);
  expect((await running.lock("fresh%3Aname")).verdict).toBe("free");
  await page.keyboard.press("Escape");
  await expect(dialog).toHaveCount(0);
  await expect(button).toBeFocused();
});

test("the palette fits a wide and a narrow screen and has no axe violation there, light and dark", async ({ page }) => {
  await open(page, "/");
  for (const width of [1280, 390]) {
    await page.setViewportSize({ width, height: 800 });
    await page.getByRole("button", { name: /^Search pages/ }).click();
    await expect(page.getByRole("option", { name: /^Locks/ })).toBeVisible();
    await expectNoViolationsInBothThemes(page, "[role=dialog]");
    await page.getByRole("combobox").fill("or");
    await expect(page.getByRole("option", { name: /^orders:42/ })).toBeVisible();
    await expectNoViolationsInBothThemes(page, "[role=dialog]");
    expect(await page.evaluate(() => document.documentElement.scrollWidth)).toBeLessThanOrEqual(width);
    await page.keyboard.press("Escape");
    await expect(page.getByRole("combobox")).toHaveCount(0);
  }
});

test("the header names the zone, and a link shows times in UTC to everybody", async ({ browser }) => {
  const page = await browser.newPage({ timezoneId: "Asia/Kolkata" });
  await open(page, "/");
  const header = page.getByRole("banner");
  await expect(header).toContainText("GMT+5:30");
  await page.getByRole("button", { name: /^Settings/ }).click();
  await page.getByRole("menuitemradio", { name: "UTC" }).click();
  await expect(header).toContainText("UTC");
  await expect(page).toHaveURL(/[?&]tz=utc/);
  await page.getByRole("link", { name: "Nodes", exact: true }).click();
  await expect(page).toHaveURL(/\/nodes\?tz=utc/);
  const elsewhere = await browser.newPage({ timezoneId: "Asia/Kolkata" });
  await elsewhere.goto(`${running.url}/locks/orders%3A42?tz=utc`);
  await expect(elsewhere.getByRole("banner")).toContainText("UTC");
  await elsewhere.close();
  await page.close();
});

test("the wallboard shows and cannot change anything, hides the pointer, and is left with Escape", async ({ page }) => {
  await page.goto(`${running.url}/stage?wall=1`);
  await expect(page.getByRole("navigation")).toHaveCount(0);
  await expect(page.getByRole("button", { name: /demonstration/i })).toHaveCount(0);
  await expect(page.getByRole("heading", { level: 1 })).toHaveText("1 issue");
  await expectNoViolations(page);
  await expect(page.locator(".shell")).toHaveCSS("cursor", "none");
  await page.mouse.move(200, 200);
  await expect(page.locator(".shell")).not.toHaveCSS("cursor", "none");
  await openPalette(page);
  await page.keyboard.press("Escape");
  await expect(page.getByRole("combobox")).toHaveCount(0);
  await expect(page).toHaveURL(/wall=1/);
  await page.keyboard.press("Escape");
  await expect(page).toHaveURL(/\/stage$/);
});

test("a node hidden from view still counts, and the page does not let anybody forget it", async ({ page }) => {
  await open(page, "/nodes#node-e");
  const votes = page.getByText(/^\d of 5 nodes voting/);
  const before = await votes.textContent();
  await page.getByRole("button", { name: "Hide node e from view" }).click();
  await expect(page.getByRole("button", { name: /^Node / })).toHaveCount(4);
  await expect(page.getByText("1 hidden")).toBeVisible();
  await expect(page.getByText("(down)")).toBeVisible();
  expect(await votes.textContent()).toBe(before);
  await expect(page).toHaveURL(/hide=e/);
  await page.reload();
  await expect(page.getByText("1 hidden")).toBeVisible();
  await page.getByRole("button", { name: "Show all" }).click();
  await expect(page.getByRole("button", { name: /^Node / })).toHaveCount(5);
});
