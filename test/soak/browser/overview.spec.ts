import { expect, type Locator, type Page } from "@playwright/test";
import { Redis } from "ioredis";
import type { AuditList, Cluster } from "@/lib/contract";
import { expectNoViolationsInBothThemes } from "../../support/browser/axe";
import { test } from "../../support/browser/one-page";
import { openPage } from "../../support/browser/open-page";
import { type RunningConsole, startConsole } from "../../support/console/console";

// A night on the Overview: 300 locks on five real nodes, of which one has an unusually long TTL; then others never expire; then nodes stop.
test.describe.configure({ mode: "serial" });

const PHONE = { width: 390, height: 844 };
/** Sets 300 locks with random-looking tokens. The 137th has a far longer expiry than the others. */
const FILL = `
for i = 1, 300 do
  redis.call('SET', 'order:' .. i, string.format('%040x', i * 7919), 'PX', i == 137 and 360000000 or 1800000)
end`;

let running: RunningConsole;
let nodes: Cluster["nodes"];
let clients: Redis[] = [];
let page: Page;

test.beforeAll(async () => {
  running = await startConsole();
  nodes = (await running.cluster()).nodes;
  clients = nodes.map(({ address }) => new Redis(`redis://${address}`, { retryStrategy: () => null }));
  await onNodes("EVAL", FILL, "0");
  await expect(async () => {
    expect((await running.get<{ total: number }>("/api/v1/locks?limit=1")).total).toBe(300);
  }).toPass();
});

test.afterAll(async () => {
  for (const client of clients) client.disconnect();
  await running?.stop();
});

test.beforeEach(({ page: shared }) => {
  page = shared;
});

/** The replies to one command, in node order. It is sent on open connections, because a lock that reaches its nodes slowly is an issue meanwhile. */
function onNodes(command: string, ...args: string[]): Promise<string[]> {
  return Promise.all(clients.map(async (client) => String(await client.call(command, ...args))));
}

const cards = () => page.locator("[data-cause]");
const families = () => page.getByRole("table", { name: "Families" });
const card = (text: string | RegExp) => cards().filter({ hasText: text });

test("the unusual one of 300 locks is found and force-expired with four clicks, and it alone", async () => {
  await page.setViewportSize({ width: 1280, height: 720 });
  let clicks = 0;
  const click = async (target: Locator) => {
    clicks += 1;
    await target.click();
  };
  await openPage(page, running.url);
  await expect(cards()).toHaveCount(1);
  await click(card("order:137"));
  const panel = page.getByRole("article", { name: "order:137" });
  await expect(panel.getByRole("heading")).toHaveText("order:137 has an unusual TTL");
  // The validity is the TTL of 100 hours less one percent for clock drift.
  await expect(panel).toContainText("4d 2h left");
  await expect(panel.getByRole("button", { name: "All steps" })).toBeInViewport({ ratio: 1 });
  await expect(panel.getByRole("button", { name: "Force-expire…" })).toBeInViewport({ ratio: 1 });
  await expect(families().getByRole("img").first()).toBeInViewport();
  await click(panel.getByRole("button", { name: "Force-expire…" }));
  const dialog = page.getByRole("dialog");
  await click(dialog.getByRole("button", { name: "holder crashed" }));
  await click(dialog.getByRole("button", { name: "Force-expire", exact: true }));
  await expect(dialog.getByRole("status")).toContainText("Force-expired");
  expect(clicks).toBeLessThanOrEqual(4);
  expect(await onNodes("EXISTS", "order:137")).toEqual(Array(5).fill("0"));
  expect((await running.get<{ total: number }>("/api/v1/locks?limit=1")).total).toBe(299);
});

test("afterwards the Overview says whether another client has taken it", async () => {
  await page.getByRole("dialog").getByRole("button", { name: "Done" }).click();
  const followed = page.getByRole("status", { name: "Follow-up" });
  await expect(followed).toContainText("No new holder observed");
  await onNodes("SET", "order:137", "ab".repeat(20), "PX", "1800000");
  await expect(followed).toContainText(/Acquired by another client within \d/);
  await expect(page.getByRole("region", { name: "State" })).toContainText("No issues300 held");
  await page.getByRole("button", { name: "Dismiss" }).click();
  await expect(families().getByRole("img").first()).toBeInViewport();
  await expect(page.getByRole("button", { name: "Acquire", exact: true })).toBeInViewport();
});

test("ten busy families fit on the first screen and hold still, and one's own lock comes into sight", async () => {
  const names = Array.from("abcdefghi", (letter) => `lock:task-${letter}`);
  // Each round takes two locks of every family, and releases those of the round before.
  const ROUND = `
for _, name in ipairs(KEYS) do for i = 1, 2 do
  redis.call('SET', name .. ':' .. (2 * ARGV[1] + i), redis.sha1hex(name .. ARGV[1] .. i), 'PX', 30000)
  redis.call('DEL', name .. ':' .. (2 * ARGV[1] + i - 2))
end end`;
  let round = 0;
  const next = () => onNodes("EVAL", ROUND, `${names.length}`, ...names, `${++round}`);
  await next();
  await expect(families().getByRole("button", { name: /^Locks of/ })).toHaveCount(10);
  await openPage(page, running.url);
  await families()
    .getByRole("button", { name: `Locks of ${names[0]}:*` })
    .dispatchEvent("click");
  for (const last = round + 10; round < last; await next())
    await expect(families().getByRole("link", { name: `${names[0]}:${2 * round + 1}`, exact: true })).toBeVisible();
  const shift = await page.evaluate(() => {
    const observer = new PerformanceObserver(() => undefined);
    observer.observe({ type: "layout-shift", buffered: true });
    return observer
      .takeRecords()
      .reduce((sum, entry) => sum + (entry as PerformanceEntry & { value: number }).value, 0);
  });
  expect(shift).toBeLessThan(0.1);
  await expect(families().getByRole("button", { name: "Locks of order:*" })).toBeInViewport();
  await expectNoViolationsInBothThemes(page);
  await onNodes("DEL", ...names.flatMap((name) => [1, 2].map((index) => `${name}:${2 * round + index}`)));

  await page.getByRole("button", { name: "Acquire", exact: true }).press("Enter");
  await page.getByRole("dialog").getByLabel("Lock names").fill("order:999");
  await page.getByRole("dialog").getByRole("button", { name: "Acquire", exact: true }).press("Enter");
  await expect(page.getByRole("dialog").getByRole("status").first()).toContainText("Acquired");
  await page.keyboard.press("Escape");
  await families().getByRole("button", { name: "Release order:999" }).press("Enter");
  await expect.poll(() => onNodes("EXISTS", "order:999")).toEqual(Array(5).fill("0"));
});

test("locks that only lack a TTL must be selected, and get one entry in the record that names them all", async () => {
  for (const id of ["1", "2", "3"]) await onNodes("SET", `job:${id}`, id.repeat(40));
  await card("3 × job:*").click();
  await expect(page.getByRole("link", { name: "Show 3 in Locks" })).toBeVisible();
  await expect(page.getByRole("button", { name: "Force-expire 3 locks…" })).toBeHidden();
  await page.getByRole("link", { name: "Show 3 in Locks" }).click();
  for (const id of ["1", "2", "3"]) await page.getByRole("checkbox", { name: `Select job:${id}`, exact: true }).click();
  await page.getByRole("button", { name: /^Force-expire…/ }).click();
  const dialog = page.getByRole("dialog");
  await dialog.getByLabel("Reason").fill("left over");
  await dialog.getByLabel("Ticket").fill("INC-4711");
  await dialog.getByLabel(/to confirm/).fill("3");
  await dialog.getByRole("button", { name: "Force-expire 3" }).click();
  await expect(dialog.getByRole("status")).toContainText("3 force-expired");
  await dialog.getByRole("button", { name: "Done" }).click();
  expect(await onNodes("EXISTS", "job:1", "job:2", "job:3")).toEqual(Array(5).fill("0"));
  const { entries } = await running.get<AuditList>("/api/v1/audit?resource=job%3A2");
  expect(entries.map(({ phase, outcome, reason }) => [phase, outcome, reason])).toEqual([
    ["outcome", "expired", "left over, INC-4711"],
    ["intent", null, "left over, INC-4711"],
  ]);
  expect(entries[0]?.details).toMatchObject({ resources: expect.arrayContaining(["job:1", "job:2", "job:3"]) });
  await openPage(page, running.url);
});

test("a note on a lock is there for the next shift, on its card and its page, until it is done", async () => {
  await onNodes("SET", "export:ledger", "cd".repeat(20));
  await openPage(page, running.url);
  await card("export:ledger").click();
  await page.getByRole("button", { name: "Evidence" }).click();
  await page.getByLabel("Handover note").fill("Mira asks the ledger team at nine");
  await page.getByRole("button", { name: "Add note" }).click();
  await expect(card("Mira asks the ledger team at nine")).toBeVisible();
  expect(await onNodes("EXISTS", "export:ledger")).toEqual(Array(5).fill("1"));
  await page.getByRole("link", { name: "Open lock" }).click();
  await expect(page.getByRole("heading", { level: 1 })).toContainText("export:ledger");
  await page.getByRole("tab", { name: "Notes 1" }).click();
  await page.getByRole("list", { name: "Notes" }).getByRole("button", { name: "Resolve" }).click();
  await expect(page.getByRole("list", { name: "Notes" })).toHaveCount(0);
});

test("all locks that follow from three stopped nodes are one card", async () => {
  for (const node of ["c", "d", "e"]) {
    await running.send("POST", `/api/v1/cluster/nodes/${node}/faults`, { fault: "stop" });
  }
  await openPage(page, running.url);
  await expect(page.getByRole("article", { name: "3 nodes are down" })).toContainText("View locks");
  // The one that never expires is a problem of its own.
  await expect(cards()).toHaveCount(2);
});

test("arrow keys choose a card, the URL names it, and Enter opens it", async () => {
  await cards().first().focus();
  await page.keyboard.press("ArrowDown");
  await expect(cards().nth(1)).toBeFocused();
  await expect(page).toHaveURL(/cause=no_expiry-/);
  await page.reload();
  await expect(page.getByRole("article", { name: "export:ledger" })).toBeVisible();
  await cards().first().press("Enter");
  await expect(page.getByRole("article", { name: "3 nodes are down" })).toBeVisible();
});

test("on a phone a card opens in place of the list; nothing is cut off, and axe finds nothing", async () => {
  await expectNoViolationsInBothThemes(page);
  await page.setViewportSize(PHONE);
  const fits = async () => expect(await page.evaluate(() => document.documentElement.scrollWidth)).toBe(PHONE.width);
  await openPage(page, running.url);
  await fits();
  await card("export:ledger").click();
  await expect(page.getByRole("heading", { name: "export:ledger" })).toBeInViewport();
  await expect(cards().first()).toBeHidden();
  await fits();
  await expectNoViolationsInBothThemes(page);
  await page.goBack();
  await expect(cards().first()).toBeVisible();
});
