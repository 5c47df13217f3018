// The pages while five external masters without labels lose a minority, lose the quorum, and recover.

import { randomUUID } from "node:crypto";
import { expect, type Locator, type Page } from "@playwright/test";
import { expectNoViolations } from "../../support/browser/axe";
import { test } from "../../support/browser/one-page";
import { openPage } from "../../support/browser/open-page";
import { type RunningConsole, startConsole } from "../../support/console/console";
import { startRedisServers, type TestServer, type TestServers } from "../../support/servers/redis-server";
import { until } from "../../support/until";

const LOCKS = ["payouts:77", "payouts:78", "payouts:79", "orders:1", "orders:2", "orders:3"];
const RESTART_WARNING = "If a node has lost its keys, wait for the longest TTL before you start it.";

test.describe.configure({ mode: "serial" });

let groups: readonly TestServers[] = [];
let servers: readonly TestServer[];
let running: RunningConsole;

test.beforeAll(async () => {
  // Started one by one, so that each has its own folder for its data.
  groups = await Promise.all(Array.from({ length: 5 }, () => startRedisServers(1, ["--appendonly", "yes"])));
  servers = groups.flatMap((group) => group.servers);
  running = await startConsole({ REDLOCK_NODES: servers.map(({ url }) => url).join(",") });
  for (const pattern of ["payouts:*", "orders:*"])
    await running.send("POST", "/api/v1/rules", { pattern, kind: "locks" });
  for (const name of LOCKS) {
    const token = randomUUID();
    await Promise.all(servers.map(({ client }) => client.set(name, token, "PX", 600_000)));
  }
  await until(async () => (await running.lock("orders%3A3")).votes === 5, "the locks");
});

test.afterAll(async () => {
  await running?.stop();
  await Promise.all(groups.map((group) => group.stop()));
});

const nameNodes = (some: readonly TestServer[]): string => some.map(({ port }) => `:${port}`).join(", ");
const region = (page: Page, name: string): Locator => page.getByRole("region", { name, exact: true });

async function untilVoting(count: number): Promise<void> {
  await until(async () => (await running.cluster()).voting === count, `${count} voting nodes`, 30_000);
}

/** The page's text, without the names of the copy buttons, which only screen readers get. */
async function readText(page: Page): Promise<string> {
  const texts = await page.getByRole("main").allInnerTexts();
  return texts.join("\n").replace(/^Copy .*$/gm, "");
}

/** No whole address is in view, and axe finds nothing. */
async function expectReadable(page: Page): Promise<void> {
  expect(await readText(page)).not.toContain("127.0.0.1");
  await expectNoViolations(page);
}

/** The state line and the table count the same locks under the same words. */
async function expectOverview(page: Page, voting: number, held: string, column: string): Promise<void> {
  await page.setViewportSize({ width: 1280, height: 720 });
  await openPage(page, running.url);
  await expect(region(page, "State")).toContainText(`${LOCKS.length} ${held}${voting} of 5 voting`);
  const families = page.getByRole("table", { name: "Families" });
  await expect(families.getByRole("columnheader").nth(1)).toHaveText(column);
  await expect(families.locator("tbody td:first-of-type")).toHaveText([/^3 held/, /^3 held/]);
  await expect(families).toBeInViewport({ ratio: 1 });
  await expectReadable(page);
}

/** Each node that is down is named once, in its row. */
async function expectLockPage(page: Page, down: readonly TestServer[]): Promise<void> {
  await openPage(page, `${running.url}/locks/payouts%3A79`);
  const rows = region(page, "Per-node state").getByRole("listitem");
  await expect(rows.filter({ hasText: /down for .*Connection refused/ })).toHaveCount(down.length);
  await expect(rows.locator("[data-pip=token]")).toHaveCount(5 - down.length);
  await expect(region(page, "Held for")).toContainText(/\ds/);
  await expect(rows.last()).toBeInViewport({ ratio: 1 });
  await expect(page.getByText("Loading…")).toHaveCount(0);
  const text = await readText(page);
  for (const server of down) expect(text.split(nameNodes([server]))).toHaveLength(2);
  expect(text).not.toContain("ECONNREFUSED");
  await expectReadable(page);
}

async function expectNodesPage(page: Page, summary: string, down: readonly TestServer[]): Promise<void> {
  await openPage(page, `${running.url}/nodes`);
  await expect(page.getByText(summary)).toBeVisible();
  await expect(page.getByRole("columnheader", { name: /down/ })).toHaveCount(down.length);
  await expect(page.getByText(`${LOCKS.length} locks`, { exact: true })).toBeVisible();
  await expect(page.getByRole("cell", { name: `${5 - down.length} of 5`, exact: true })).toHaveCount(LOCKS.length);
  await expect(page.getByText(/after the longest TTL, if it has lost locks of other libraries/)).toHaveCount(
    Math.min(1, down.length),
  );
  await expectReadable(page);
}

test("with a minority down, the pages say that one more failure stops locking", async ({ page }) => {
  const down = servers.slice(3);
  await Promise.all(down.map((server) => server.shutDown()));
  await untilVoting(3);
  await expectOverview(page, 3, "held", "Held now");
  const issue = page.getByRole("article", { name: "2 nodes are down" });
  await expect(issue.getByRole("heading")).toHaveText("2 nodes are down, so one more failure stops locking");
  await expect(issue).toContainText(RESTART_WARNING);
  await expectLockPage(page, down);
  await expectNodesPage(page, "3 of 5 nodes voting, 3 needed", down);
});

test("without a quorum, the counts are those from before the outage", async ({ page }) => {
  const down = servers.slice(2);
  await down[0]?.shutDown();
  await untilVoting(2);
  await expectOverview(page, 2, "held before the outage", "Held before the outage");
  const issue = page.getByRole("article", { name: "3 nodes are down" });
  await expect(issue.getByRole("heading")).toHaveText("3 nodes are down, so no lock can be acquired or extended");
  await expect(issue).toContainText(`Restore at least 1 node. ${RESTART_WARNING}`);
  await expect(issue.getByRole("listitem")).toHaveText([new RegExp(`^${nameNodes(down)} down for .*refused$`)]);
  await expect(issue.getByRole("link", { name: "View locks" })).toBeVisible();
  // Figures such as "52s" are no words.
  expect((await readText(page)).match(/(?<!\S)\p{L}/gu)?.length).toBeLessThanOrEqual(85);
  await page.getByRole("button", { name: "Notices and incidents" }).click();
  await expect(region(page, "Incidents")).toContainText(/Ongoing|in progress/);

  await expectLockPage(page, down);
  await expect(region(page, "Per-node state").locator("p")).toHaveCount(0);
  await expect(region(page, "Holder")).toHaveCount(0);
  await expect(region(page, "Validity")).toContainText("Treat the lock as held");
  await page.getByRole("button", { name: nameNodes(down.slice(0, 1)), exact: true }).click();
  await expect(page.getByRole("tooltip")).toHaveText(`127.0.0.1:${down[0]?.port}`);
  await expectNodesPage(page, "2 of 5 nodes available, 3 needed", down);
});

test("after the recovery, the locks are held again and History has one outage", async ({ page }) => {
  await Promise.all(servers.slice(2).map((server) => server.restart()));
  await untilVoting(5);
  await expectOverview(page, 5, "held", "Held now");
  await expectLockPage(page, []);

  await openPage(page, `${running.url}/history#50%`);
  await expect(page.getByRole("list", { name: "Events" }).getByRole("listitem").first()).toBeInViewport({ ratio: 1 });
  await expect(page.getByRole("main")).toHaveCSS("font-variant-ligatures", "none");
  const timeline = region(page, "Timeline");
  await expect(timeline.getByText("1 incident", { exact: true })).toBeVisible();
  await expect(page.getByText("2 of 5 nodes available: no quorum")).toHaveCount(1);
  await expect(timeline.getByText(`max ${LOCKS.length} held`)).toBeVisible();
  await expect(timeline.locator("b").filter({ hasText: /^\D+$/ })).toHaveText(["Quorum", "Locks", "Issues"]);
  await expectReadable(page);
  await page.getByRole("button", { name: "Show actions and nodes" }).click();
  await expect(timeline.locator("bdi")).toHaveText(servers.map((server) => nameNodes([server])));
});
