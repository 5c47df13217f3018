import { randomBytes, randomUUID } from "node:crypto";
import { readFile } from "node:fs/promises";
import { expect, type Locator, type Page } from "@playwright/test";
import type { Cluster } from "@/lib/contract";
import { expectNoViolations } from "../../support/browser/axe";
import { test } from "../../support/browser/one-page";
import { openPage } from "../../support/browser/open-page";
import { SOAK_ONLY } from "../../support/browser/soak-only";
import { type RunningConsole, redisCli, startConsole } from "../../support/console/console";
import { startRedisServers, type TestServer } from "../../support/servers/redis-server";

// Acting on many locks at once, and saving the list, in one browser against the built product; every result checked with redis-cli.
test.describe.configure({ mode: "serial" });

let running: RunningConsole;
let nodes: Cluster["nodes"];
let page: Page;
const cleanUps: (() => Promise<unknown>)[] = [];

test.beforeAll(async () => {
  running = await startConsole({ REDLOCK_NODE_TIMEOUT_MS: "5000" });
  nodes = (await running.cluster()).nodes;
});

test.afterAll(async () => {
  await running.stop();
  for (const cleanUp of cleanUps.reverse()) await cleanUp();
});

test.beforeEach(({ page: shared }) => {
  page = shared;
});

/** What one redis-cli command answers on every node, in node order. */
function onNodes(...args: string[]): Promise<string[]> {
  return Promise.all(nodes.map((node) => redisCli(node.address, ...args)));
}

function tokenOf(name: string): string {
  return Buffer.from(name.padEnd(20, "-")).toString("hex");
}

async function setOnAllNodes(...resources: string[]) {
  for (const resource of resources) await onNodes("SET", resource, tokenOf(resource), "PX", "600000");
}

function box(resource: string): Locator {
  return page.getByRole("checkbox", { name: `Select ${resource}`, exact: true });
}

async function open(...resources: string[]): Promise<Locator> {
  await openPage(page, `${running.url}/locks`);
  for (const resource of resources) {
    await box(resource).click();
    await expect(box(resource)).toBeChecked();
  }
  await page.getByRole("button", { name: /^Force-expire…/ }).click();
  const dialog = page.getByRole("dialog");
  await expect(dialog.getByLabel("Reason")).toBeVisible();
  return dialog;
}

test("two of three selected locks are gone on all nodes after count and reason, the third is untouched", async () => {
  await setOnAllNodes("bulk:1", "bulk:2", "bulk:3");
  const dialog = await open("bulk:1", "bulk:2");
  await expect(dialog).toContainText(/Each lock: .*delete on 5 nodes/);
  // The dry run deletes nothing.
  expect(await onNodes("EXISTS", "bulk:1", "bulk:2", "bulk:3")).toEqual(Array(5).fill("3"));
  await expectNoViolations(page);
  await dialog.getByLabel("Reason").fill("stuck since the deployment");
  await expect(dialog.getByRole("button", { name: /^Force-expire 2/ })).toHaveAttribute("aria-disabled", "true");
  await dialog.getByLabel(/to confirm/).fill("2");
  await dialog.getByRole("button", { name: /^Force-expire 2$/ }).click();
  await expect(dialog.getByRole("status")).toContainText(/2 force-expired/);
  expect(await onNodes("EXISTS", "bulk:1", "bulk:2")).toEqual(Array(5).fill("0"));
  expect(await onNodes("GET", "bulk:3")).toEqual(Array(5).fill(tokenOf("bulk:3")));
  await dialog.getByRole("button", { name: "Done" }).click();
  await expect(page.getByRole("button", { name: /^Force-expire…/ })).toHaveCount(0);
});

test("a lock that changed hands after it was looked at is left alone and keeps its new token", async () => {
  await setOnAllNodes("bulk:4", "bulk:5");
  // The dialog repeats its preview every two seconds, which would drop the lock before the confirmation.
  await page.route(/\/bulk\/force-expire/, async (route) => {
    const { dryRun, items } = route.request().postDataJSON();
    if (!dryRun || items[0].holdId === undefined) await route.continue();
  });
  const dialog = await open("bulk:4", "bulk:5");
  const successor = tokenOf("the next holder");
  await onNodes("SET", "bulk:5", successor, "PX", "600000");
  await dialog.getByLabel("Reason").fill("stuck since the deployment");
  await dialog.getByLabel(/to confirm/).fill("2");
  await dialog.getByRole("button", { name: /^Force-expire 2$/ }).click();
  await expect(dialog.getByRole("status")).toContainText(/1 force-expired · 1 left alone/);
  await expect(dialog.getByRole("row", { name: /bulk:5/ })).toContainText("Another client holds it now");
  expect(await onNodes("EXISTS", "bulk:4")).toEqual(Array(5).fill("0"));
  expect(await onNodes("GET", "bulk:5")).toEqual(Array(5).fill(successor));
  await dialog.getByRole("button", { name: "Done" }).click();
});

test("a lock with several tokens cannot be selected together with others, and says why", async () => {
  const [a, b] = [tokenOf("one"), tokenOf("other")];
  await Promise.all(
    nodes.slice(0, 4).map((node, at) => redisCli(node.address, "SET", "bulk:split", at < 2 ? a : b, "PX", "600000")),
  );
  await openPage(page, `${running.url}/locks`);
  await expect(page.getByRole("checkbox", { name: /^Select bulk:split \(unavailable: several tokens/ })).toBeVisible();
});

test("the keyboard selects the focused row with x, and the narrow cards have the same boxes", async () => {
  await openPage(page, `${running.url}/locks`);
  const link = page.getByRole("link", { name: "bulk:3", exact: true });
  await expect(link).toBeVisible();
  await link.press("x");
  await expect(box("bulk:3")).toBeChecked();
  await page.setViewportSize({ width: 360, height: 844 });
  await expect(page.getByRole("table")).toHaveCount(0);
  // The time left stays whole: the name of the holder shrinks first.
  const cutOff = (timers: Element[]) =>
    timers.filter(({ parentElement: cell }) => cell !== null && cell.scrollWidth > cell.clientWidth).length;
  expect(await page.locator("[data-row]").getByRole("timer").evaluateAll(cutOff)).toBe(0);
  await expect(box("bulk:3")).toBeChecked();
  await page.getByRole("button", { name: "Clear", exact: true }).click();
  await expect(box("bulk:3")).not.toBeChecked();
});

test("the list is saved as CSV and JSON, as filtered, with fingerprints and never a token", async () => {
  await setOnAllNodes("bulk:3", "bulk:5");
  await openPage(page, `${running.url}/locks?q=bulk:3`);
  await expect(box("bulk:3")).toBeVisible();
  for (const format of ["CSV", "JSON"] as const) {
    const download = page.waitForEvent("download");
    await page.getByRole("button", { name: "Export", exact: true }).click();
    await page.getByRole("menuitem", { name: format }).click();
    const file = await download;
    expect(file.suggestedFilename()).toMatch(
      new RegExp(`^locks-\\d{4}-\\d\\d-\\d\\dT\\d\\d-\\d\\d-\\d\\dZ\\.${format.toLowerCase()}$`),
    );
    const text = await readFile(await file.path(), "utf8");
    expect(text).toContain(String((await running.lock("bulk%3A3")).holder?.fingerprint));
    expect(text).not.toContain(tokenOf("bulk:3"));
    expect(text).not.toContain("bulk:5");
  }
});

test(
  "with one node down, the Overview keeps a force-expired lock on display and calls its issue resolved",
  SOAK_ONLY,
  async () => {
    await onNodes("SET", "lock:no-ttl", tokenOf("no ttl"));
    await running.send("POST", "/api/v1/cluster/nodes/e/faults", { fault: "stop" });
    await page.setViewportSize({ width: 1280, height: 720 });
    await openPage(page, running.url);
    await page.locator("[data-cause]").filter({ hasText: "lock:no-ttl" }).click();
    const panel = page.getByRole("article", { name: "lock:no-ttl" });
    await panel.getByRole("button", { name: "Force-expire…" }).click();
    const dialog = page.getByRole("dialog");
    await expect(dialog.getByLabel("Reason")).toBeFocused();
    await expect(dialog.getByRole("button", { name: /^Force-expire/ })).toBeInViewport({ ratio: 1 });
    await page.keyboard.type("holder exited\n");
    await dialog.getByRole("button", { name: "Done" }).click();
    await expect(page.getByRole("region", { name: "Outcome" })).toContainText(/^Unfinished.*unfinished force-expire/);
    await page.getByRole("region", { name: "Outcome" }).getByRole("button", { name: "Why" }).click();
    await expect(page.getByRole("tooltip")).toHaveText("holder exited");
    await expect(page.getByRole("link", { name: "Open lock:no-ttl" })).toBeVisible();

    for (const node of ["c", "d"])
      await running.send("POST", `/api/v1/cluster/nodes/${node}/faults`, { fault: "stop" });
    await expect(page.getByRole("region", { name: "Outcome" })).toContainText(/^Unknown/);
  },
);

test("a search finds a folded session, but the count, an export and a bulk action leave the sessions out", async () => {
  const { servers, stop } = await startRedisServers(1);
  cleanUps.push(stop);
  const [{ client, url }] = servers as [TestServer];
  // Like the sessions, the invoice is only a possible lock.
  const locks = ["invoice:77", "lock:job:1", "session:9:lock"];
  const sessions = Array.from({ length: 30 }, (_, at) => `session:${1000 + at}`);
  for (const name of [...locks, ...sessions]) await client.set(name, randomBytes(20).toString("hex"), "PX", 600_000);
  const shared = await startConsole({ REDLOCK_NODES: url, REDLOCK_NODE_TIMEOUT_MS: "5000" });
  cleanUps.push(shared.stop);
  const listNames = async () => (await page.locator("[data-row-link]").allTextContents()).sort();

  await openPage(page, `${shared.url}/locks`);
  await expect(page.getByText("Not listed: 30 keys named like sessions")).toBeVisible();
  await page.getByLabel("Search locks").fill("session:1017");
  await expect.poll(listNames).toEqual(["session:1017"]);
  await page.getByLabel("Search locks").clear();
  await expect.poll(listNames).toEqual(locks);
  await expect(page.getByRole("button", { name: "All 3", exact: true })).toBeVisible();

  const download = page.waitForEvent("download");
  await page.getByRole("button", { name: "Export", exact: true }).click();
  await page.getByRole("menuitem", { name: "CSV" }).click();
  const [, ...lines] = (await readFile(await (await download).path(), "utf8")).trim().split("\n");
  expect(lines.map((line) => line.split(",")[0]).sort()).toEqual(locks);

  await box("lock:job:1").click();
  await page.getByRole("button", { name: "Select all 3 matches" }).click();
  await page.getByRole("button", { name: /^Force-expire…/ }).click();
  const dialog = page.getByRole("dialog");
  await expect(dialog).toContainText("Left alone: 30 keys named like sessions");
  for (const group of await dialog.getByRole("group", { name: "Holds to include" }).getByRole("checkbox").all())
    await group.check();
  await page.setViewportSize({ width: 1280, height: 720 });
  await expect(dialog.getByRole("list", { name: "Warnings" })).toBeVisible();
  for (const field of ["Reason", /to confirm/]) await expect(dialog.getByLabel(field)).toBeInViewport({ ratio: 1 });
  await dialog.getByLabel("Reason").fill("the workers have stopped");
  await dialog.getByLabel(/to confirm/).fill("3");
  await dialog.getByRole("button", { name: /^Force-expire 3/ }).click();
  await expect(dialog).toContainText("3 force-expired");
  expect(await client.exists(locks)).toBe(0);
  expect(await client.exists(sessions)).toBe(sessions.length);
});

test("a session is removed only on the operator's word, and Undo restores its value and expiry", async () => {
  const { servers, stop } = await startRedisServers(1);
  cleanUps.push(stop);
  const [{ client, url }] = servers as [TestServer];
  const value = randomUUID();
  await client.set("session:alice", value, "EX", 9000);
  const single = await startConsole({ REDLOCK_NODES: url, REDLOCK_NODE_TIMEOUT_MS: "5000" });
  cleanUps.push(single.stop);
  const dialog = page.getByRole("dialog");

  await openPage(page, `${single.url}/locks/session%3Aalice`);
  await page.getByRole("button", { name: "More actions", exact: true }).click();
  await page.getByRole("menuitem", { name: "Force-expire…" }).click();
  await dialog.getByLabel("Reason").fill("taken for a lock");
  await expect(dialog.getByRole("button", { name: /^Force-expire/ })).toHaveAttribute("aria-disabled", "true");
  await dialog.getByLabel("This key is a lock").check();
  await expectNoViolations(page);
  await dialog.getByRole("button", { name: "Force-expire", exact: true }).click();
  await expect(dialog.getByRole("button", { name: "Undo…" })).toBeVisible();
  expect(await client.exists("session:alice")).toBe(0);
  await dialog.getByRole("button", { name: "Done" }).click();
  await expect(page.getByRole("article").getByRole("button", { name: "Undo…" })).toBeVisible();

  await openPage(page, `${single.url}/history?kind=action`);
  await page.locator("summary", { hasText: "taken for a lock" }).click();
  await page.getByRole("button", { name: "Undo…" }).click();
  await expect(dialog).toContainText("a restored session is valid again");
  await expectNoViolations(page);
  await dialog.getByRole("button", { name: "Restore" }).click();
  await expect(dialog.getByRole("status")).toHaveText("Restored 1 key");
  expect(await client.get("session:alice")).toBe(value);
  expect(await client.ttl("session:alice")).toBeGreaterThan(8600);
  expect(await client.ttl("session:alice")).toBeLessThan(9000);
});
