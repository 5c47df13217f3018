import { expect, type Page, test } from "@playwright/test";
import { openPage } from "../../support/browser/open-page";
import { listPages, visitPage } from "../../support/browser/pages";
import { SOAK_ONLY } from "../../support/browser/soak-only";
import { startConsole } from "../../support/console/console";
import { quickHash } from "../../support/fakes/quick-hash";
import { manualConfiguration, startNginx } from "../../support/servers/nginx";
import { startRedisServers } from "../../support/servers/redis-server";

const PATH = "/locks-console";
const LOCKS = ["lock:bulk:1", "lock:bulk:2", "lock:bulk:3"];

const cleanUps: (() => Promise<unknown>)[] = [];
test.afterEach(async () => {
  for (const cleanUp of cleanUps.splice(0).reverse()) await cleanUp();
});

/** Starts a console behind nginx, and logs in to its list of locks. */
async function logInBehindNginx(page: Page) {
  const context = page.context();
  const { servers, stop } = await startRedisServers(3);
  cleanUps.push(stop);
  for (const { client } of servers)
    for (const name of [...LOCKS, "orders:42"])
      await client.set(name, Buffer.from(name.padEnd(20)).toString("hex"), "PX", 600_000);
  const running = await startConsole({
    REDLOCK_NODES: servers.map(({ url }) => url).join(),
    REDLOCK_BASE_PATH: PATH,
    REDLOCK_TRUSTED_PROXIES: "127.0.0.1",
    REDLOCK_USERS: JSON.stringify([{ name: "ann", role: "admin", password: quickHash("correct horse") }]),
  });
  cleanUps.push(running.stop);
  const nginx = await startNginx(manualConfiguration(running.url));
  cleanUps.push(() => nginx.stop());
  const base = nginx.url + PATH;

  const errors: string[] = [];
  context.on("weberror", (error) => errors.push(String(error.error())));
  context.on("console", (message) => {
    const { url } = message.location();
    if (message.type() === "error" && !url.includes("unknown-client")) errors.push(`${url}: ${message.text()}`);
  });

  await page.goto(`${base}/locks`);
  await page.getByLabel("Name").fill("ann");
  await page.getByLabel("Password").fill("correct horse");
  await page.getByRole("button", { name: "Log in" }).click();
  await expect(page).toHaveURL(`${base}/locks`);
  return { servers, base, errors };
}

test("behind nginx, an operator logs in and gets live updates", async ({ page }) => {
  const { servers, errors } = await logInBehindNginx(page);
  await expect(page.locator("[data-connection=live]").filter({ visible: true })).toBeVisible();
  for (const { client } of servers) await client.set("lock:later", "ab".repeat(20), "PX", 600_000);
  await expect(page.getByRole("link", { name: "lock:later" })).toBeVisible();
  expect(errors).toEqual([]);
});

test(
  "behind nginx, an operator opens every page, and force-expires in bulk beside many tabs",
  SOAK_ONLY,
  async ({ page, context }) => {
    const { servers, base, errors } = await logInBehindNginx(page);

    await test.step("open every page", async () => {
      for (const path of listPages()) if (path !== "/login") await visitPage(page, base + path);
    });

    await test.step("open more streams than the browser has connections", async () => {
      await openPage(page, `${base}/locks`);
      for (const path of ["/lab", "/lab", "/lab", "/locks/orders%3A42"])
        await openPage(await context.newPage(), base + path);
      await expect(page.locator("[data-connection=polling]").filter({ visible: true })).toBeVisible();
      for (const { client } of servers) await client.set("lock:later", "ab".repeat(20), "PX", 600_000);
      await expect(page.getByRole("link", { name: "lock:later" })).toBeVisible();
    });

    await test.step("force-expire two of three", async () => {
      for (const name of LOCKS.slice(0, 2))
        await page.getByRole("checkbox", { name: `Select ${name}`, exact: true }).click();
      await expect(page.locator("[data-connection=live]").filter({ visible: true })).toBeVisible();
      await page.getByRole("button", { name: /^Force-expire…/ }).click();
      const dialog = page.getByRole("dialog");
      await dialog.getByLabel("Reason").fill("stuck since the deployment");
      await dialog.getByLabel(/to confirm/).fill("2");
      await dialog.getByRole("button", { name: /^Force-expire 2$/ }).click();
      await expect(dialog.getByRole("status")).toContainText("2 force-expired");
      for (const { client } of servers) expect(await client.keys("lock:bulk:*")).toEqual(["lock:bulk:3"]);
    });
    expect(errors).toEqual([]);
  },
);

test("behind nginx, a console without a login answers only health checks", async () => {
  const { servers, stop } = await startRedisServers(1);
  cleanUps.push(stop);
  const running = await startConsole({ REDLOCK_NODES: servers.map(({ url }) => url).join(), REDLOCK_BASE_PATH: PATH });
  cleanUps.push(running.stop);
  const nginx = await startNginx(manualConfiguration(running.url));
  cleanUps.push(() => nginx.stop());
  const readStatuses = (origin: string) =>
    Promise.all(
      ["/locks", "/api/v1/locks", "/healthz"].map(async (path) => (await fetch(origin + PATH + path)).status),
    );
  expect(await readStatuses(nginx.url)).toEqual([403, 403, 200]);
  expect(await readStatuses(running.url)).toEqual([200, 200, 200]);
});
