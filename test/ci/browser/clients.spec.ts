import { once } from "node:events";
import { expect } from "@playwright/test";
import { Redlock } from "@/lib/engine/redis";
import { expectNoViolations } from "../../support/browser/axe";
import { test } from "../../support/browser/one-page";
import { openPage } from "../../support/browser/open-page";
import { type RunningConsole, startConsole } from "../../support/console/console";

let running: RunningConsole;
let holder: Redlock;
let waiter: Redlock;

test.beforeAll(async () => {
  running = await startConsole();
  const urls = (await running.cluster()).nodes.map(({ address }) => `redis://${address}`);
  const settings = { nodeTimeoutMs: 5000, retryCount: -1 };
  holder = new Redlock(urls, { ...settings, clientName: "<b>exporter</b>" });
  waiter = new Redlock(urls, { ...settings, clientName: "billing" });
});

test.afterAll(async () => {
  await Promise.all([holder?.quit(), waiter?.quit()]);
  await running?.stop();
});

test("an operator finds a holder and requests release, and the waiter enters after the holder has stopped", async ({
  page,
}) => {
  const events: string[] = [];
  const holding = holder.using(["ledger"], 30_000, { label: "job 42" }, async (signal) => {
    events.push("holder entered");
    await once(signal, "abort");
    events.push("holder stopped");
  });
  await expect.poll(() => events).toEqual(["holder entered"]);
  const waiting = waiter.using(["ledger"], 30_000, async () => void events.push("waiter entered"));
  const finished = Promise.allSettled([holding, waiting]);

  await openPage(page, `${running.url}/clients`);
  const row = page.getByRole("row", { name: "<b>exporter</b>" });
  await expect(row.getByRole("cell", { name: /^responsive/ })).toBeVisible();
  await expect(page.getByRole("row", { name: "billing" })).toContainText(String(process.pid));
  await expectNoViolations(page);
  await page.getByRole("searchbox", { name: "Search clients" }).fill("exporter");
  await expect(page.getByRole("row", { name: "billing" })).toHaveCount(0);
  await expect(page).toHaveURL(/q=exporter/);
  await row.getByRole("link").click();
  await page.getByRole("region", { name: "Held locks (1)" }).getByRole("link", { name: "ledger" }).click();
  await page.getByRole("button", { name: "Evidence" }).click();
  await expect(page.getByRole("region", { name: "Facts", exact: true })).toContainText("job 42");
  await expect(page.getByRole("list", { name: "Waiting clients" })).toContainText("billing");

  // It moves out of the menu when it is advised, after 20 seconds of waiting. A busy machine needs as long to get here.
  await page.getByRole("button", { name: "Request release…" }).click();
  const dialog = page.getByRole("dialog");
  await dialog.getByRole("button", { name: "job is hung" }).click();
  await dialog.getByRole("button", { name: "Request release", exact: true }).click();
  await expect(dialog.getByRole("status").filter({ hasText: /^Released/ })).toBeVisible();
  await finished;
  expect(events).toEqual(["holder entered", "holder stopped", "waiter entered"]);
});

for (const [action, result] of [
  ["Force-expire", "2 force-expired"],
  ["Revoke", "2 revoked"],
]) {
  test(`${action} on a client's page affects all of its locks and no others`, async ({ page }) => {
    const own = [`${action}:1`, `${action}:2`];
    for (const resource of own) await holder.acquire([resource], 30_000);
    const other = await waiter.acquire([`${action}:other`], 30_000);
    await openPage(page, `${running.url}/clients`);
    await page.getByRole("link", { name: "<b>exporter</b>" }).click();
    await page.getByRole("button", { name: `${action} all 2 locks…` }).click();
    const dialog = page.getByRole("dialog");
    await dialog.getByLabel("Reason").fill("worker is hung");
    if (action === "Force-expire") await dialog.getByLabel("Accept an active holder (2 locks)").check();
    await dialog.getByLabel(/to confirm/).fill("2");
    await dialog.getByRole("button", { name: `${action} 2`, exact: true }).click();
    await expect(dialog).toContainText(`${result}`);
    for (const resource of own) {
      expect(await running.lock(encodeURIComponent(resource))).toMatchObject(
        action === "Revoke" ? { revoked: true } : { verdict: "free" },
      );
    }
    expect(await running.lock(`${action}%3Aother`)).toMatchObject({ verdict: "held", revoked: false });
    await other.release();
  });
}
