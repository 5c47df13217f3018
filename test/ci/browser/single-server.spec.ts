import { randomUUID } from "node:crypto";
import { expect, type Page } from "@playwright/test";
import { expectNoViolations } from "../../support/browser/axe";
import { test } from "../../support/browser/one-page";
import { openPage } from "../../support/browser/open-page";
import { type RunningConsole, startConsole } from "../../support/console/console";
import { startRedisServers, type TestServer, type TestServers } from "../../support/servers/redis-server";

const RUNBOOK = "https://wiki.example/leader";

let redis: TestServers;
let server: TestServer;
let running: RunningConsole;

test.beforeAll(async () => {
  redis = await startRedisServers(1, [
    "--maxmemory",
    "100mb",
    "--maxmemory-policy",
    "volatile-lru",
    "--rename-command",
    "CONFIG",
    "",
  ]);
  server = redis.servers[0] as TestServer;
  await server.client.set("team:7:leader", randomUUID());
  for (const id of [1, 2]) await server.client.set(`session:${id}`, randomUUID(), "EX", 3600);
  await server.client.multi().select(1).set("app:lock:geo_bulk:7", randomUUID()).select(0).exec();
  running = await startConsole({ REDLOCK_NODES: server.url });
});

test.afterAll(async () => {
  await running?.stop();
  await redis?.stop();
});

async function expectNoQuorumTerms(page: Page): Promise<void> {
  expect
    .soft(await page.locator("body").ariaSnapshot())
    .not.toMatch(/majority|quorum|\bvot(e|ing)|of 1 node|1 of 1\b/i);
}

test("an operator reviews possible locks, adds rules and finds a key by the name in a log", async ({ page }) => {
  const dialog = page.getByRole("dialog");
  const save = dialog.getByRole("button", { name: "Save rule", exact: true });
  const notifications = page.getByRole("region", { name: "Notifications" });
  const goTo = (name: string) => page.getByRole("navigation", { name: "Pages" }).getByRole("link", { name }).click();

  await test.step("possible locks prevent an all-clear", async () => {
    await page.goto(`${running.url}/stage?wall=1`);
    await expect(page.getByRole("link", { name: "1 key pattern may be a lock" })).toBeVisible();
    await expectNoQuorumTerms(page);
    await openPage(page, running.url);
    await expect(page.getByRole("main")).not.toContainText(/No issues|No locks held/);
    await expectNoQuorumTerms(page);
    await expect(page.getByRole("link", { name: "1 key pattern may be a lock" })).toBeVisible();
    await openPage(page, `${running.url}/locks?show=possible`);
    await expect(page.getByRole("row", { name: "possible lock" })).toHaveText([/team:7:leader/]);
    await page.getByText("Not listed: 2 keys").getByRole("button", { name: "Show" }).click();
    await expect(page.getByRole("row", { name: "possible lock" })).toHaveText([
      /team:7:leader.*no TTL/,
      /session:1/,
      /session:2/,
    ]);
    await expect(page.getByRole("button", { name: "No TTL 1" })).toBeVisible();
    await expectNoQuorumTerms(page);
  });

  await test.step("a bulk action warns first", async () => {
    await page.getByRole("checkbox", { name: "Select session:1" }).check();
    await page.getByRole("button", { name: /^Force-expire…/ }).click();
    await expect(dialog.getByRole("list", { name: "Warnings" })).toContainText("may not be a lock");
    await expectNoQuorumTerms(page);
    await dialog.getByRole("button", { name: "Cancel" }).click();
  });

  const patterns = page.getByRole("list", { name: /^(Families|Probably data)$/ }).getByRole("listitem");
  const hideSessions = page
    .getByRole("region", { name: "Review possible locks" })
    .getByRole("button", { name: "Mark as not locks" });

  await test.step("the review lists patterns, and sessions last", async () => {
    await page.getByRole("link", { name: "Review 3 possible locks" }).click();
    await page.getByText("Probably data: 1 family").click();
    await expect(patterns).toHaveText([/team:\*:leader.*No TTL/, /session:\*.*Probably data/]);
    await expectNoViolations(page);
    await expectNoQuorumTerms(page);
    await page.getByRole("checkbox", { name: "Select session:*" }).check();
  });

  await test.step("without a preview, a rule needs confirmation", async () => {
    await page.route(/rules\/preview/, (route) => route.abort());
    await hideSessions.click();
    await expect(dialog.getByLabel("Pattern")).toHaveValue("session:*");
    await dialog.getByRole("button", { name: "Cancel" }).click();
    await page.unrouteAll();
  });

  await test.step("one click saves a rule, and Undo removes it", async () => {
    await hideSessions.click();
    await expect(notifications).toContainText(/session:\*.*2 possible locks hidden/);
    await expect(patterns).toHaveCount(1);
    await notifications.getByRole("button", { name: "Undo" }).click();
    await page.getByText("Probably data: 1 family").click();
    await expect(patterns).toHaveCount(2);
    await expect(notifications).not.toContainText("hidden");
  });

  await test.step("keys marked as not locks leave the list and stay in Redis", async () => {
    await hideSessions.click();
    await notifications.getByRole("listitem").filter({ hasText: "hidden" }).getByLabel("Close").click();
    await expect(patterns).toHaveCount(1);
    expect(await server.client.exists("session:1", "session:2")).toBe(2);
  });

  await test.step("a confirmed lock raises an issue with its runbook", async () => {
    await page.getByRole("link", { name: "team:7:leader" }).click();
    await page.getByRole("button", { name: "Evidence" }).click();
    await expect(page.getByRole("region", { name: "Classification" })).toContainText("Not confirmed");
    await expectNoQuorumTerms(page);
    await page.getByRole("button", { name: "Force-expire…" }).click();
    await expect(dialog.getByRole("list", { name: "Warnings" })).toContainText("may not be a lock");
    await dialog.getByRole("button", { name: "Cancel" }).click();
    await page.getByRole("button", { name: "Mark as locks" }).click();
    await expect(notifications).toContainText("1 possible lock confirmed");
    await notifications.getByRole("button", { name: "Add hold time or runbook" }).click();
    await dialog.getByLabel("Expected hold time").fill("1 s");
    await dialog.getByLabel("Runbook URL").fill("wiki/leader");
    await save.click();
    await expect(dialog.getByLabel("Runbook URL")).toHaveAttribute("aria-invalid", "true");
    await expectNoViolations(page);
    await expectNoQuorumTerms(page);
    await dialog.getByLabel("Runbook URL").fill(RUNBOOK);
    await save.click();
    await expect(page.getByRole("link", { name: "Runbook" })).toHaveAttribute("href", RUNBOOK);
    await goTo("Overview");
    await expect(
      page.getByRole("article", { name: "team:7:leader" }).getByRole("link", { name: "Runbook" }),
    ).toBeVisible();
    await expectNoQuorumTerms(page);
  });

  await test.step("rules can be edited and deleted, and are audited", async () => {
    await goTo("Locks");
    await page.getByRole("link", { name: "Discovery" }).click();
    await page.getByRole("button", { name: "Sample keys" }).click();
    await expect(page.getByText(/^Sampled \d+ famil/)).toBeVisible();
    await expect(patterns.filter({ hasText: "session:*" })).toHaveCount(0);
    await expectNoQuorumTerms(page);
    const rules = page.getByRole("region", { name: "Rules" }).getByRole("listitem");
    await rules.filter({ hasText: "team:" }).getByRole("button", { name: "Edit rule" }).click();
    await dialog.getByLabel("Pattern").fill("team:?:leader");
    await save.click();
    await rules.filter({ hasText: "session:" }).getByRole("button", { name: "Delete" }).click();
    await dialog.getByRole("button", { name: "Delete rule" }).click();
    await expect(rules).toHaveText([/team:\?:leader.*1s/]);
    await goTo("History");
    await expect(page.getByText("Rule saved")).toHaveCount(5);
    await expectNoQuorumTerms(page);
    await goTo("Nodes");
    await expect(page.getByText("Node up")).toBeVisible();
    await expectNoQuorumTerms(page);
  });

  await test.step("a search finds possible locks, and a scan finds keys in other databases", async () => {
    await goTo("Locks");
    await page.getByLabel("Search locks").fill("session:2");
    await expect(page.getByRole("row", { name: "possible lock" })).toHaveText([/session:2/]);
    await page.getByLabel("Search locks").fill("geo_bulk:7");
    await page.getByRole("button", { name: /key names/i }).click();
    await expect(page.getByText("app:lock:geo_bulk:7", { exact: true })).toBeVisible();
    await expectNoQuorumTerms(page);
  });

  await test.step("Discovery asks before it hides a confirmed lock", async () => {
    await server.client.set("session:9:lock", randomUUID(), "EX", 3600);
    await page.getByLabel("Search locks").fill("session:9:lock");
    await expect(page.getByRole("link", { name: "session:9:lock", exact: true })).toBeVisible();
    await openPage(page, `${running.url}/discovery`);
    await page.getByText("Probably data: 1 family").click();
    await page.getByRole("checkbox", { name: "Select session:*", exact: true }).check();
    await hideSessions.click();
    await expect(dialog).toContainText("This hides 1 confirmed lock");
    await dialog.getByRole("button", { name: "Cancel" }).click();
  });

  await test.step("the command palette scans for a name that is not listed", async () => {
    await server.client.set("shop:import:9", "busy");
    await page.keyboard.press("Control+k");
    await dialog.getByRole("combobox").fill("import:9");
    await page.getByRole("option", { name: "Scan key names" }).click();
    await dialog.getByRole("link", { name: "shop:import:9" }).click();
    await expect(page).toHaveURL(/locks\/shop%3Aimport%3A9/);
    await expect(dialog).toHaveCount(0);
  });
});
