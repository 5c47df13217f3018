import { expect } from "@playwright/test";
import { expectNoViolations } from "../../support/browser/axe";
import { test } from "../../support/browser/one-page";
import { openPage } from "../../support/browser/open-page";
import { type RunningConsole, startConsole } from "../../support/console/console";
import { startRedisServers, type TestServer, type TestServers } from "../../support/servers/redis-server";

const CACHE = "laravel_database_laravel_cache:";
const MUTEX = `${CACHE}framework/schedule-${"a1".repeat(20)}`;
const TOKEN = "aB3dE5gH7jK9mN1p";

let redis: TestServers;
let running: RunningConsole;

test.beforeAll(async () => {
  redis = await startRedisServers(1);
  running = await startConsole({});
});

test.afterAll(async () => {
  await running?.stop();
  await redis?.stop();
});

test("an admin connects the cache's database, and hides the cache without its mutex", async ({ page }) => {
  const { client, url } = redis.servers[0] as TestServer;
  await client.set("lock:1", TOKEN, "EX", 600);
  await client.select(1);
  await client.set(MUTEX, TOKEN, "EX", 86_400);
  for (const letter of "abcdefghijklmnopqrstuvwxyz") await client.set(`${CACHE}${letter}`, "i:1;");
  await expect(
    await page.request.post(`${running.url}/api/v1/connections`, { data: { id: "shop", nodes: url } }),
  ).toBeOK();

  await openPage(page, `${running.url}/?cluster=shop`);
  const notice = page.getByRole("region", { name: "Other databases" });
  await expect(notice).toContainText("database 1 has 27 keys");
  await notice.getByRole("button", { name: "Sample other databases" }).click();
  await expect(notice).toContainText("Laravel scheduler mutex");
  await expectNoViolations(page);
  await notice.getByRole("button", { name: "Connect database 1" }).click();
  await page.waitForURL(/cluster=shop-db1/);
  await expect(page.getByRole("link", { name: /schedule-/ }).first()).toBeVisible();

  await client.del(MUTEX);
  await openPage(page, `${running.url}/discovery?cluster=shop-db1`);
  await page.getByRole("button", { name: "Sample keys" }).click();
  await page.getByText(/^Sampled/).waitFor();
  await page.getByText(/^Probably data:/).click();
  await page.getByRole("checkbox", { name: `Select ${CACHE}*` }).check();
  await page.getByRole("button", { name: "Mark as not locks" }).click();
  await expect(page.getByRole("dialog")).toContainText(`free now: ${MUTEX}`);
  await page.getByRole("button", { name: "Save rule", exact: true }).click();
  await expect(page.getByRole("region", { name: "Rules" }).getByRole("listitem")).toHaveText([/schedule-/, /cache:\*/]);
});
