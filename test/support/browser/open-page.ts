import { expect, type Page } from "@playwright/test";

/** Opens a page of the console and waits until its scripts run: before that a click or a key does nothing. */
export async function openPage(page: Page, url: string) {
  await page.goto(url);
  await expect(page.locator("[data-connection=live]").filter({ visible: true })).toBeVisible();
}
