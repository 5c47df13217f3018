// The Overview, Locks and a lock's page say the same about locks that have lost keys on five external masters.

import { randomUUID } from "node:crypto";
import { expect, type Locator, type Page } from "@playwright/test";
import { test } from "../../support/browser/one-page";
import { openPage } from "../../support/browser/open-page";
import { type RunningConsole, startConsole } from "../../support/console/console";
import { startRedisServers, type TestServers } from "../../support/servers/redis-server";
import { until } from "../../support/until";

let group: TestServers;
let running: RunningConsole;

test.beforeEach(async () => {
  group = await startRedisServers(5);
  running = await startConsole({ REDLOCK_NODES: group.servers.map(({ url }) => url).join(",") });
  await running.send("POST", "/api/v1/rules", { pattern: "job-*", kind: "locks" });
});

test.afterEach(async () => {
  await running?.stop();
  await group?.stop();
});

const region = (page: Page, name: string): Locator => page.getByRole("region", { name, exact: true });

/** Asks the list, which has what the console has recorded. A lock's own route reads the nodes, and may be ahead of it. */
async function untilStatus(name: string, status: string): Promise<void> {
  const isListed = async () =>
    (await running.get<{ total: number }>(`/api/v1/locks?q=${name}+is:${status}`)).total === 1;
  await until(isListed, `${name} to be ${status}`, 30_000);
}

/** Writes one token to the first nodes, and waits for the status that this gives the lock. */
async function write(name: string, nodeCount: number, status: string): Promise<void> {
  const token = randomUUID();
  await Promise.all(group.servers.slice(0, nodeCount).map(({ client }) => client.set(name, token, "PX", 3_600_000)));
  await untilStatus(name, status);
}

async function openLock(page: Page, name: string): Promise<Locator> {
  await openPage(page, `${running.url}/locks/${name}`);
  return page.getByRole("main");
}

test("a lost lock has one validity on all pages, and is no leftover", async ({ page }) => {
  await write("job-lost", 3, "at_risk");
  await write("job-left", 2, "leftover");
  await group.servers[2]?.kill();
  await group.servers[2]?.restart();
  await untilStatus("job-lost", "lost");
  await untilStatus("job-left", "leftover");
  const validity = /5\dm( \d+s)?\s*old holder may rely on it/;

  await openPage(page, running.url);
  await expect(page.getByRole("row", { name: /job-lost/ })).toContainText(validity);
  await openLock(page, "job-lost");
  await expect(region(page, "Validity")).toContainText(validity);
  await openPage(page, `${running.url}/locks`);
  await expect(page.getByRole("row", { name: /job-lost/ })).toContainText(validity);
  await page.getByRole("button", { name: "Leftover 1" }).click();
  await expect(page.getByRole("row", { name: /job-/ })).toHaveText([/job-left/]);

  await openPage(page, `${running.url}/alerts`);
  await expect(page.getByRole("region", { name: "Pending alerts" })).toContainText(/Sends no alert|Alerts in/);
});

test("the counts include a lost lock whose last key is on a node that is down", async ({ page }) => {
  await write("job-gone", 3, "at_risk");
  await Promise.all(group.servers.slice(0, 3).map((server) => server.kill()));
  await untilStatus("job-gone", "possibly_held");
  await Promise.all(group.servers.slice(0, 2).map((server) => server.restart()));
  await untilStatus("job-gone", "lost");
  await until(async () => (await running.cluster()).voting === 4, "four voting nodes", 30_000);

  await openPage(page, `${running.url}/locks`);
  await expect(page.getByRole("row", { name: /job-/ })).toHaveCount(1);
  await expect(page.getByRole("group", { name: "Filter" }).getByRole("button")).toHaveText(["All 1", "With issues 1"]);
  await openPage(page, running.url);
  await expect(region(page, "State")).toContainText("1 lock affected");
  await expect(region(page, "State")).not.toContainText("unknown");
});

test("no page advises restoring nodes whose return would open a lock to a second client", async ({ page }) => {
  await write("job-safe", 5, "held");
  await Promise.all(group.servers.slice(3).map((server) => server.kill()));
  await until(async () => (await running.cluster()).voting === 3, "three voting nodes", 30_000);
  await write("job-exposed", 3, "at_risk");
  await group.servers[2]?.client.del("job-exposed");
  await untilStatus("job-exposed", "possibly_held");

  await openPage(page, running.url);
  await expect(region(page, "Affected locks")).toContainText("Before you restore a node, check that the holders");
  await expect(region(page, "Affected locks").getByRole("link")).toHaveText(["job-exposed"]);
  await expect(page.getByRole("main")).not.toContainText("Restore the nodes");
  for (const name of ["job-exposed", "job-safe"]) {
    const main = await openLock(page, name);
    await expect(main).toContainText("Before you restore a node");
    await expect(main).not.toContainText("Restore the nodes");
  }
  await openPage(page, `${running.url}/alerts`);
  await expect(page.getByRole("list", { name: "Alerts" })).toContainText("Before you restore a node");
});

test("a lock's page has the Overview's step for nodes that only reject the console", async ({ page }) => {
  await write("job-held", 5, "held");
  for (const { client } of group.servers.slice(0, 3)) {
    await client.config("SET", "requirepass", "changed");
    await client.call("CLIENT", "KILL", "USER", "default");
  }
  await untilStatus("job-held", "possibly_held");
  const step = "check the username and password in its URL";
  await expect.poll(async () => (await running.lock("job-held")).advice.nextStep).toContain(step);
  await openPage(page, running.url);
  await expect(page.getByRole("list", { name: "Faults" })).toContainText(step);
  const main = await openLock(page, "job-held");
  await expect(main).toContainText(step);
  await expect(main).not.toContainText("Restore");
});
