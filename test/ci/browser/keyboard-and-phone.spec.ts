import { expect } from "@playwright/test";
import { expectNoViolationsInBothThemes } from "../../support/browser/axe";
import { test } from "../../support/browser/one-page";
import { openPage } from "../../support/browser/open-page";
import { type RunningConsole, redisCli, startConsole } from "../../support/console/console";

// What only a browser can show: where the focus goes, and how a phone lays out and colors a page.

let running: RunningConsole;

test.beforeAll(async () => {
  running = await startConsole({ REDLOCK_NODE_TIMEOUT_MS: "5000" });
});

test.afterAll(async () => {
  await running.stop();
});

test("the focus stays in the page after a dialog that Ctrl K opened, and after Release", async ({ page }) => {
  await openPage(page, `${running.url}/locks/mine`);
  await page.keyboard.press("Control+k");
  await page.getByRole("combobox").fill("trace refused");
  await page.getByRole("option", { name: "Find a blocking key…" }).click();
  await expect(page.getByRole("dialog", { name: /being refused/ })).toBeVisible();
  await page.keyboard.press("Escape");
  await expect(page.getByRole("main")).toBeFocused();

  const tray = page.getByRole("region", { name: "Held here" });
  for (const [place, next] of [
    [page.getByRole("article"), page.getByRole("button", { name: "Trace…" })],
    [tray, page.getByRole("main")],
  ] as const) {
    await page.getByRole("button", { name: "Acquire…" }).press("Enter");
    await page.getByRole("dialog").getByLabel("TTL", { exact: true }).fill("10m");
    await page.getByRole("dialog").getByRole("button", { name: "Acquire", exact: true }).press("Enter");
    await expect(page.getByRole("dialog").getByRole("status").first()).toContainText("Acquired");
    await page.keyboard.press("Escape");
    await expect(page.locator(":focus")).toHaveCount(1);
    if (place === tray) await tray.locator("summary").press("Enter");
    await place.getByRole("button", { name: "Release", exact: true }).press("Enter");
    await expect(tray).toBeHidden();
    await expect(next).toBeFocused();
  }
});

test("a phone has five squares in one row, readable warnings, and a select in the style of the buttons", async ({
  page,
}) => {
  const { nodes } = await running.cluster();
  for (const { address } of nodes.slice(0, 3))
    await redisCli(address, "SET", "lock:report", "a".repeat(40), "PX", "3590000");
  await page.setViewportSize({ width: 390, height: 800 });
  await openPage(page, `${running.url}/locks`);
  const card = page.locator("[data-row]").filter({ hasText: "lock:report" });
  const status = card.getByRole("button", { name: "at risk" });
  await expect(status).toHaveCSS("color", await page.locator("body").evaluate((body) => getComputedStyle(body).color));
  const tops = await card
    .locator("[data-pip]")
    .evaluateAll((pips) => pips.map((pip) => pip.getBoundingClientRect().top));
  expect(tops).toEqual(Array(5).fill(tops[0]));
  await expect(card.getByRole("timer")).toBeInViewport({ ratio: 1 });
  const border = await page
    .getByRole("button", { name: "Export" })
    .evaluate((button) => getComputedStyle(button).borderColor);
  await expect(page.getByLabel("Sort")).toHaveCSS("border-color", border);
  await expect(page.getByLabel("Sort")).toHaveCSS("appearance", "none");
  await openPage(page, `${running.url}/locks/lock:report`);
  await expect(page.getByRole("region", { name: "Issue" })).toBeVisible();
  await expectNoViolationsInBothThemes(page);
});
