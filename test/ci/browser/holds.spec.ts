import { expect } from "@playwright/test";
import type { HoldList, Stats } from "@/lib/contract";
import { Redlock } from "@/lib/engine/redis";
import { expectNoViolationsInBothThemes } from "../../support/browser/axe";
import { test } from "../../support/browser/one-page";
import { openPage } from "../../support/browser/open-page";
import { type RunningConsole, startConsole } from "../../support/console/console";
import { until } from "../../support/until";

let running: RunningConsole;
let worker: Redlock;

/** One hold that expires before its holder releases it. */
test.beforeAll(async () => {
  running = await startConsole();
  const urls = (await running.cluster()).nodes.map(({ address }) => `redis://${address}`);
  worker = new Redlock(urls, { nodeTimeoutMs: 5000, retryCount: -1, clientName: "billing" });
  const readHold = async () => (await running.get<HoldList>("/api/v1/locks/invoice%3A7/holds")).holds[0];
  const lock = await worker.acquire(["invoice:7"], 8000);
  // A console that is stalled at the expiry records an unknown end, until the holder reports its late release.
  await until(async () => (await readHold())?.end != null, "the end of the hold");
  await lock.release().catch(() => undefined);
  await until(async () => (await readHold())?.releasedAt != null, "the late release");
});

test.afterAll(async () => {
  await worker?.quit();
  await running?.stop();
});

test("a free lock's page shows who held it and how that ended", async ({ page }) => {
  await openPage(page, `${running.url}/locks/invoice%3A7`);
  const holds = page.getByRole("region", { name: "Holds", exact: true });
  const chooseRange = async (item: string): Promise<void> => {
    await holds.getByRole("button", { name: /^Range:/ }).click();
    await page.getByRole("menu").getByText(item).click();
  };
  await expect(holds.getByRole("listitem")).toContainText(
    new RegExp(`billing \\(PID ${process.pid} .*expired.*released`),
  );
  await expectNoViolationsInBothThemes(page);
  await chooseRange("Last 5 minutes");
  await chooseRange("Earlier");
  await expect(page).toHaveURL(/from=.*to=/);
  await page.reload();
  await chooseRange("Earlier");
  await expect(holds).toContainText("No holds recorded in this range.");
});

test("Insights leads from a pattern to its expired hold", async ({ page }) => {
  await until(async () => (await running.get<Stats>("/api/v1/stats")).patterns[0]?.expired === 1, "the statistics");
  await openPage(page, `${running.url}/insights`);
  await expect(page.getByRole("row", { name: "invoice:*" })).toContainText(/100% \(1\).*billing/);
  await expectNoViolationsInBothThemes(page);
  await page.getByRole("link", { name: "invoice:*" }).click();
  const expired = page.getByRole("region", { name: "Expired holds" }).getByRole("link", { name: "invoice:7" });
  await expect(expired).toBeVisible();
  await expectNoViolationsInBothThemes(page);
  await expired.click();
  await expect(page.getByRole("region", { name: "Chosen time" })).toContainText(/held\..*billing/);
});
