import { randomBytes } from "node:crypto";
import { expect, type Locator } from "@playwright/test";
import { Redis } from "ioredis";
import { test } from "../../support/browser/one-page";
import { openPage } from "../../support/browser/open-page";
import { type RunningConsole, redisCli, startConsole } from "../../support/console/console";

const LONG_NAME = "lock:billing:invoice-export:eu-west:2026-0042";
const HUGE_NAME = "lock:".padEnd(2000, "W");

let running: RunningConsole;
let addresses: string[];
let clients: Redis[] = [];

/** Writes a lock without a TTL, which is an issue at once. */
async function writeLock(resource: string): Promise<void> {
  const token = randomBytes(20).toString("hex");
  await Promise.all(addresses.map((address) => redisCli(address, "SET", resource, token)));
}

/** Whether the text extends beyond the element's box. */
function isCut(link: Locator): Promise<boolean> {
  return link.evaluate((element) => {
    const range = document.createRange();
    range.selectNodeContents(element);
    const [text, box] = [range.getBoundingClientRect(), element.getBoundingClientRect()];
    return text.right > box.right + 1 || text.bottom > box.bottom + 1;
  });
}

/** The last piece of text in an element; null if it extends beyond the element's box. */
function readShownEnd(name: Locator): Promise<string | null> {
  return name.evaluate((element) => {
    const range = document.createRange();
    range.selectNodeContents(element.querySelector("bdi") ?? element);
    return range.getBoundingClientRect().right <= element.getBoundingClientRect().right + 1
      ? range.toString().slice(-12)
      : null;
  });
}

test.beforeAll(async () => {
  running = await startConsole({ REDLOCK_MAX_TTL_MS: "10m" });
  addresses = (await running.cluster()).nodes.map(({ address }) => address);
  clients = addresses.map((address) => new Redis(`redis://${address}`));
  for (const name of [LONG_NAME, HUGE_NAME, "orders:1", "orders:2"]) await writeLock(name);
});

test.afterAll(async () => {
  for (const client of clients) client.disconnect();
  await running?.stop();
});

test("a lock is force-expired from the list in three clicks plus the reason", async ({ page }) => {
  await openPage(page, `${running.url}/locks`);
  await expect(page.getByRole("columnheader", { name: "Validity" })).toBeVisible();
  const dialog = page.getByRole("dialog");
  const forceExpire = page.getByRole("button", { name: "Force-expire orders:1" });
  await page.getByRole("link", { name: "orders:1" }).hover();
  await expect(forceExpire).toHaveCSS("opacity", "1");
  await forceExpire.click();
  await dialog.getByRole("textbox", { name: "Reason" }).fill("worker was terminated");
  await dialog.getByRole("button", { name: "Force-expire", exact: true }).click();
  await expect(page.locator("[data-row]", { hasText: "orders:1" })).toContainText(/ended|lost/);
  await expect(dialog).toContainText("Force-expired");
  await dialog.getByRole("button", { name: "Done" }).click();
  expect((await running.lock("orders%3A1")).verdict).toBe("free");
  expect((await running.lock("orders%3A2")).verdict).toBe("held");
});

test("a row's menu works by keyboard and gets the focus back", async ({ page }) => {
  await openPage(page, `${running.url}/locks`);
  const more = page.getByRole("button", { name: "More actions for orders:2" });
  await more.press("Enter");
  await expect(page.getByRole("menuitem", { name: "Force-expire" })).toBeFocused();
  await page.keyboard.press("ArrowDown");
  await expect(page.getByRole("menuitem", { name: "Revoke" })).toBeFocused();
  await page.keyboard.press("Enter");
  await expect(page.getByRole("dialog", { name: /Revoke.*orders:2/ })).toBeVisible();
  await page.keyboard.press("Escape");
  await expect(more).toBeFocused();
});

for (const width of [390, 1280]) {
  test(`at ${width} px a name takes at most two lines and keeps its end, and 2,000 bytes break no layout`, async ({
    page,
  }) => {
    await page.setViewportSize({ width, height: 720 });
    await openPage(page, `${running.url}/locks`);
    for (const name of [LONG_NAME, HUGE_NAME]) {
      const link = page.getByRole("link", { name, exact: true });
      expect((await link.boundingBox())?.height).toBeLessThan(width === 390 ? 30 : 42);
      expect(await readShownEnd(link.locator("[title]"))).toBe(name.slice(-12));
    }
    expect(await page.evaluate(() => document.documentElement.scrollWidth)).toBeLessThanOrEqual(width);
    await page.getByRole("button", { name: "More actions for lock:WWW" }).click();
    await page.getByRole("menuitem", { name: "Force-expire" }).click();
    const dialog = page.getByRole("dialog");
    await dialog.getByRole("textbox", { name: "Reason" }).click();
    expect(await dialog.evaluate((element) => element.scrollWidth - element.clientWidth)).toBe(0);
  });
}

test("the palette finds force-expire by its common names from another page", async ({ page }) => {
  await openPage(page, `${running.url}/nodes`);
  await page.keyboard.press("Control+k");
  const input = page.getByRole("combobox", { name: "Page, lock, node or action" });
  for (const name of ["Alerts", "Discovery", "Present"]) {
    await input.fill(name);
    await expect(page.getByRole("option").first()).toHaveText(name);
  }
  const option = page.getByRole("option", { name: "Force-expire orders:2 no TTL" });
  for (const word of ["force", "expire", "unlock", "release"]) {
    await input.fill(word);
    await expect(option).toBeVisible();
    await input.fill(`${word} orders:2`);
    await expect(option).toHaveAttribute("aria-selected", "true");
  }
  await page.keyboard.press("Enter");
  await expect(page.getByRole("dialog", { name: /Force-expire.*orders:2/ })).toBeVisible();
  expect((await running.lock("orders%3A2")).verdict).toBe("held");
});

test("long status details fit a phone", async ({ page }) => {
  const token = "nhB9nTcrtoJr2B01QqQZ1g==";
  await Promise.all(
    addresses
      .slice(0, 3)
      .map((address, days) => redisCli(address, "SET", "lock:catalog", token, "EX", String(86_400 * (days + 1)))),
  );
  const row = page.locator("[data-row]", { hasText: "lock:catalog" });
  await page.setViewportSize({ width: 390, height: 720 });
  await openPage(page, `${running.url}/locks`);
  expect(await isCut(row.getByText(/uneven TTLs, TTL above maximum/))).toBe(false);
  await page.setViewportSize({ width: 1280, height: 720 });
});

test("rows hold still: new locks wait, and a row never acts on a successor", async ({ page }) => {
  // On open connections: a lock that reaches its nodes slowly is an issue meanwhile, and so gets a row at once.
  const write = (name: string) => {
    const token = randomBytes(16).toString("hex");
    return Promise.all(clients.map((client) => client.set(name, token, "PX", 300_000)));
  };
  for (let index = 10; index < 25; index += 1) await write(`lock:still:${index}`);
  await expect.poll(() => running.get("/api/v1/locks?q=lock:still:*+verdict:held")).toMatchObject({ total: 15 });
  await page.setViewportSize({ width: 1280, height: 720 });
  await openPage(page, `${running.url}/locks?q=lock:still:*&sort=resource`);
  const first = page.locator("[data-row]").first();
  await first.getByRole("button", { name: /^Force-expire/ }).focus();
  for (const index of [1, 2]) await write(`lock:still:${index}`);
  // Right after one update of the list, the next is drawn by a timer, for which React delays its effects.
  await page.waitForFunction(() => document.body.textContent?.includes("2 new locks"));
  await write("lock:still:10");
  const more = page.getByRole("button", { name: "3 new locks" });
  await expect(more).toBeVisible();
  await expect(first).toContainText("ended");
  await expect(first.getByRole("button")).toHaveCount(0);
  await expect(first.getByRole("link", { name: "lock:still:10" })).toBeFocused();
  await more.press("Enter");
  await expect(first.getByRole("link")).toHaveText("lock:still:1");
  await expect(page.getByRole("button", { name: "Force-expire lock:still:10" })).toBeVisible();
});

// Last, because the flush puts the nodes in quarantine.
test("a lock that has lost all its keys is listed as an issue, and only where that is asked for", async ({ page }) => {
  await running.send("POST", "/api/v1/locks", { resources: ["payout:7"], ttlMs: 300_000 });
  await openPage(page, `${running.url}/locks?q=payout:*`);
  const row = page.locator("[data-row]", { hasText: "payout:7" });
  await expect(row).toContainText("held");
  await Promise.all(addresses.map((address) => redisCli(address, "FLUSHALL")));
  await expect(row).toContainText("lost");
  await openPage(page, `${running.url}/locks`);
  await expect(row).toContainText("lost");
  expect(await running.get("/api/v1/locks?q=is:problem+payout")).toMatchObject({ total: 1, problems: 0 });
  expect(await running.get("/api/v1/locks")).toMatchObject({ total: 0, counts: { free: 0 } });
});

test("long names that differ only in the middle show that part", async ({ page }) => {
  const nameOf = (region: string) =>
    `lock:acme-production:billing-service:tenant-reconciliation:${region}:monthly-statement-export:generate-and-upload`;
  for (const region of ["north", "south"]) await writeLock(nameOf(region));
  for (const width of [390, 1280]) {
    await page.setViewportSize({ width, height: 720 });
    await openPage(page, `${running.url}/locks?q=acme`);
    const link = page.getByRole("link", { name: nameOf("south"), exact: true });
    await expect(link.locator("bdi")).toHaveText(/^south:/);
    const [part, box] = [await link.locator("bdi").boundingBox(), await link.boundingBox()];
    const offset = Number(part?.x) - Number(box?.x);
    expect(offset).toBeGreaterThanOrEqual(0);
    expect(offset).toBeLessThan(Number(box?.width) / 2);
  }
});
