import { expect, type Page } from "@playwright/test";
import { expectNoViolationsInBothThemes } from "../../support/browser/axe";
import { test } from "../../support/browser/one-page";
import { openPage } from "../../support/browser/open-page";
import { type RunningConsole, redisCli, startConsole } from "../../support/console/console";
import { until } from "../../support/until";

const LAPTOP = { width: 1280, height: 720 };
const PHONE = { width: 390, height: 844 };

async function expectAccessibleAtBothSizes(page: Page): Promise<void> {
  for (const size of [PHONE, LAPTOP]) {
    await page.setViewportSize(size);
    await expectNoViolationsInBothThemes(page);
    expect(await page.evaluate(() => document.documentElement.scrollWidth)).toBeLessThanOrEqual(size.width);
  }
}

let five: RunningConsole;
/** Watches the first of the five nodes as its only server. */
let single: RunningConsole;

test.beforeAll(async () => {
  five = await startConsole({ REDLOCK_MAX_TTL_MS: "10m" });
  single = await startConsole({ REDLOCK_NODES: `redis://${(await five.cluster()).nodes[0]?.address}` });
  await five.send("POST", "/api/v1/demonstration", { running: true });
  await five.send("POST", "/api/v1/locks", { resources: ["payroll"], ttlMs: 600_000, waitMs: 5000 });
  await until(async () => (await single.lock("payroll")).certainty === "confirmed", "the lock to be confirmed");
});

test.afterAll(async () => {
  await single?.stop();
  await five?.stop();
});

async function expectFirstScreen(page: Page, id: string, ...statuses: string[]): Promise<void> {
  const [status] = statuses;
  for (const [running, nodes] of [
    [five, 5],
    [single, 1],
  ] as const) {
    await until(async () => statuses.includes((await running.lock(id)).status), `${id} to be ${status}`, 90_000);
    await openPage(page, `${running.url}/locks/${id}`);
    await expectAccessibleAtBothSizes(page);
    const hasIssue = status !== "held" && status !== "free";
    const regions = status === "free" ? ["Facts", "Key search"] : ["Facts", "Validity"];
    if (status !== "free" && status !== "lost") regions.push("Holder");
    if (hasIssue) regions.push("Issue");
    if (nodes > 1 && status !== "free") regions.push("Per-node state");
    for (const name of regions)
      await expect(page.getByRole("region", { name, exact: true })).toBeInViewport({ ratio: 0.99 });
    expect(await page.locator("button.bg-accent").count()).toBeLessThanOrEqual(1);
    await page.getByRole("button", { name: hasIssue ? "All steps" : "Is it blocking something?" }).click();
    await expect(page.getByRole("region", { name: "Advice" })).toBeInViewport();
    await page.getByRole("button", { name: "Evidence" }).click();
    await expect(page.getByRole("list", { name: "Nodes", exact: true }).getByRole("listitem")).toHaveCount(nodes);
    await expectAccessibleAtBothSizes(page);
  }
}

for (const [what, id, ...statuses] of [
  ["healthy", "payroll", "held"],
  ["free", "unused", "free"],
  ["stuck", "invoices%3A2041", "stuck"],
  // Its holder reports no progress, which is suspect after one minute and stuck after five.
  ["hung", "reports%3Adaily-sales", "suspect", "stuck"],
] as const) {
  test(`a ${what} lock has its facts on the first screen, and its steps and evidence one click away`, ({ page }) =>
    expectFirstScreen(page, id, ...statuses));
}

test("the facts stay in place when a hold ends", async ({ page }) => {
  const address = (await five.cluster()).nodes[0]?.address ?? "";
  await redisCli(address, "SET", "lock:busy", "0123456789abcdef0123456789abcdef", "PX", "600000");
  await page.setViewportSize(LAPTOP);
  await openPage(page, `${single.url}/locks/lock%3Abusy`);
  const facts = page.getByRole("region", { name: "Facts" });
  await expect(page.getByRole("button", { name: "Trace…" })).toBeInViewport();
  const whileHeld = await facts.boundingBox();
  await redisCli(address, "DEL", "lock:busy");
  await expect(page.getByRole("region", { name: "Status" })).toHaveText("free");
  expect(await facts.boundingBox()).toEqual(whileHeld);
});

test("rows lead with the advised action or Release, and sort by waiters", async ({ page }) => {
  await until(
    async () => (await five.lock("reports%3Adaily-sales")).advice?.action === "request_release",
    "the hung holder",
    90_000,
  );
  await openPage(page, `${five.url}/locks`);
  await page.getByRole("button", { name: "Acquire a lock" }).click();
  await page
    .getByRole("dialog")
    .getByLabel(/^Lock name/)
    .fill("mine");
  await page.getByRole("button", { name: "Acquire", exact: true }).click();
  await page.getByRole("dialog").getByRole("button", { name: "Release" }).waitFor();
  await page.keyboard.press("Escape");
  await page.mouse.move(0, 0);
  await page.getByRole("button", { name: "Release mine", exact: true }).click();
  await expect(page.getByRole("region", { name: "Held here" })).toBeHidden();
  expect((await five.lock("mine")).verdict).toBe("free");
  await page.getByRole("button", { name: "Waiting", exact: true }).click();
  await expect(page).toHaveURL(/sort=-waiting/);
  await page.mouse.move(0, 0);
  await expect(page.locator("[data-row]").first()).toContainText("invoices:2041");
  const actions = page.getByRole("row", { name: "reports:daily-sales" }).getByRole("cell").last().getByRole("button");
  await expect(actions).toHaveText(["Request release…", ""]);
  // A fading toast has too little contrast.
  await expect(page.getByText("Released.")).toBeHidden();
  await expectAccessibleAtBothSizes(page);
});

test("a lost lock has them too, and the flush among its holds", async ({ page }) => {
  await Promise.all((await five.cluster()).nodes.map(({ address }) => redisCli(address, "FLUSHALL")));
  await openPage(page, `${five.url}/locks/payroll`);
  await expect(page.getByRole("region", { name: "Holds", exact: true })).toContainText("flush on a");
  await expectFirstScreen(page, "payroll", "lost");
});
