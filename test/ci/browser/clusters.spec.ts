import { expect, type Page } from "@playwright/test";
import { test } from "../../support/browser/one-page";
import { type RunningConsole, startConsole } from "../../support/console/console";
import { startRedisServers, type TestServers } from "../../support/servers/redis-server";

// One console for two clusters of real servers: `eu` has three, `us` has one.

let servers: TestServers;
let running: RunningConsole;

test.beforeAll(async () => {
  servers = await startRedisServers(4);
  const nodes = servers.servers.map(({ url }, index) => `${url}#${"abcx"[index]}`);
  running = await startConsole({
    REDLOCK_CLUSTERS: JSON.stringify([
      { id: "eu", label: "Europe", nodes: nodes.slice(0, 3), environment: "production" },
      { id: "us", label: "America", nodes: nodes.slice(3) },
    ]),
  });
  for (const cluster of ["eu", "us"]) {
    const body = { resources: [`job:${cluster}`], ttlMs: 600_000 };
    expect((await running.send("POST", `/api/v1/locks?cluster=${cluster}`, body)).status).toBe(200);
  }
});
test.afterAll(async () => {
  await running.stop();
  await servers.stop();
});

const lockLink = (page: Page, name: string) => page.getByRole("link", { name, exact: true });

test("the first page shows the state of each cluster, and leads to the Overview of one", async ({ page }) => {
  servers.servers[3]?.pause();
  await page.goto(running.url);
  const [eu, us] = [page.getByRole("region", { name: "Europe" }), page.getByRole("region", { name: "America" })];
  await expect(us).toContainText("Node unavailable");
  await expect(eu).toContainText("3 of 3 nodes voting");
  await expect(eu).toContainText("No issues");
  servers.servers[3]?.resume();
  await expect(us).toContainText("Node up");
  await page.getByRole("link", { name: "Europe" }).click();
  await expect(page).toHaveURL(`${running.url}/?cluster=eu`);
  await expect(page.locator("header")).toHaveAttribute("data-environment", "production");
  const families = page.getByRole("table", { name: "Families" });
  await expect(families.getByRole("link", { name: "job:eu", exact: true }).first()).toBeVisible();
  await expect(families).not.toContainText("job:us");
});

test("two tabs show two clusters, and the switch keeps the page", async ({ page: first }) => {
  const second = await first.context().newPage();
  await first.goto(`${running.url}/locks?q=job&cluster=eu`);
  await second.goto(`${running.url}/locks?q=job&cluster=us`);
  await expect(lockLink(first, "job:eu")).toBeVisible();
  await expect(lockLink(second, "job:us")).toBeVisible();
  await expect(lockLink(second, "job:eu")).toHaveCount(0);
  // Each link keeps the cluster.
  await lockLink(second, "job:us").click();
  await expect(second).toHaveURL(/\/locks\/job%3Aus\?cluster=us$/);
  await expect(second.getByText("on x", { exact: true })).toBeVisible();
  await second.close();

  // The switch loads the page anew, so no cache, stream or dialog of the other cluster is left.
  await first.evaluate(() => Object.assign(window, { isOld: true }));
  await first.getByRole("button", { name: "Cluster: Europe" }).click();
  await first.getByRole("menuitem", { name: "America" }).click();
  await expect(first).toHaveURL(`${running.url}/locks?q=job&cluster=us`);
  await expect(lockLink(first, "job:us")).toBeVisible();
  await expect(lockLink(first, "job:eu")).toHaveCount(0);
  expect(await first.evaluate(() => "isOld" in window)).toBe(false);
  await first.goBack();
  await expect(lockLink(first, "job:eu")).toBeVisible();
  await expect(lockLink(first, "job:us")).toHaveCount(0);
});
