import { expect, type Locator, type Page } from "@playwright/test";
import type { AuditList, Cluster } from "@/lib/contract";
import { expectNoViolations } from "../support/browser/axe";
import { asNew, test } from "../support/browser/one-page";
import { openPage } from "../support/browser/open-page";
import { SOAK_ONLY } from "../support/browser/soak-only";
import { type RunningConsole, redisCli, startConsole } from "../support/console/console";
import { until } from "../support/until";

// The whole story an operator goes through, in one browser against the built product, every number checked with redis-cli.
test.describe.configure({ mode: "serial" });

let running: RunningConsole;
let nodes: Cluster["nodes"];
let page: Page;
const problems: string[] = [];

test.beforeAll(async ({ sharedPage }) => {
  running = await startConsole();
  nodes = (await running.cluster()).nodes;
  page = await asNew(sharedPage);
  page.on("pageerror", (error) => problems.push(String(error)));
  page.on("console", (message) => {
    if (message.type() === "error") problems.push(message.text());
  });
});

test.afterAll(async () => {
  await running.stop();
});

/** What one redis-cli command answers on every node that runs, in node order. */
function onNodes(...args: string[]): Promise<string[]> {
  return Promise.all(nodes.map((node) => redisCli(node.address, ...args)));
}

function row(resource: string): Locator {
  return page.getByRole("row").filter({ has: page.getByRole("link", { name: resource, exact: true }) });
}

async function acquireInPage(resource: string, ttl: string): Promise<Locator> {
  await openPage(page, `${running.url}/locks`);
  await page.getByRole("button", { name: "Acquire a lock" }).first().click();
  const dialog = page.getByRole("dialog");
  await dialog.getByLabel("Lock names").fill(resource);
  await dialog.getByLabel("TTL", { exact: true }).fill(ttl);
  await dialog.getByRole("button", { name: "Acquire", exact: true }).click();
  return dialog;
}

async function pressOnNode(node: string, button: string, then: string) {
  await openPage(page, `${running.url}/nodes#node-${node}`);
  const card = page.getByRole("article", { name: `Node ${node}`, exact: true });
  await card.getByRole("button", { name: `${button} node ${node}` }).click();
  await expect(card.getByText(then).first()).toBeVisible();
}

test("one click fills an empty console with living locks, a second one stops the clients", async () => {
  await openPage(page, running.url);
  await page.getByRole("button", { name: "Start demonstration clients" }).click();
  await until(
    async () => (await running.get<{ total: number }>("/api/v1/locks")).total > 2,
    "the locks of the clients",
  );
  await page.getByRole("button", { name: "Stop demonstration" }).click();
  await expect(page.getByRole("button", { name: "Start demonstration clients" })).toBeVisible();
  expect((await running.cluster()).demonstration.running).toBe(false);
});

test("a lock acquired in the page has one token and a TTL on each of the five nodes, and its row counts down", async () => {
  const dialog = await acquireInPage("orders:42", "10m");
  await expect(dialog.getByRole("status")).toContainText("Acquired");
  const token = await dialog.locator("code").first().textContent();
  expect(token).toMatch(/^[0-9a-f]{40}$/);
  expect(await onNodes("GET", "orders:42")).toEqual(Array(5).fill(token));
  for (const ttl of await onNodes("PTTL", "orders:42")) {
    expect(Number(ttl)).toBeGreaterThan(500_000);
    expect(Number(ttl)).toBeLessThanOrEqual(600_000);
  }
  await dialog.getByRole("button", { name: "Close", exact: true }).last().click();
  await expect(row("orders:42")).toContainText("held");
  const before = await row("orders:42").textContent();
  await expect(row("orders:42")).not.toHaveText(before ?? "");
});

test("with two nodes stopped a second acquire still succeeds, and both locks are at risk", async () => {
  await pressOnNode("d", "Stop", "down");
  await running.send("POST", "/api/v1/cluster/nodes/e/faults", { fault: "stop" });
  const dialog = await acquireInPage("orders:43", "10m");
  await expect(dialog.getByRole("status")).toContainText("Acquired");
  await expect(dialog.getByRole("row").filter({ hasText: "granted" })).toHaveCount(3);
  await expect(dialog.getByRole("row").filter({ hasText: "no reply" })).toHaveCount(2);
  await dialog.getByRole("button", { name: "Close", exact: true }).last().click();
  await expect(row("orders:42")).toContainText("at risk");
  await expect(row("orders:43")).toContainText("at risk");
});

test("with a third stopped an acquire is refused with each node's vote, and nobody can tell who holds the locks", async () => {
  await running.send("POST", "/api/v1/cluster/nodes/c/faults", { fault: "stop" });
  const dialog = await acquireInPage("orders:44", "10s");
  await expect(dialog.getByRole("status")).toContainText("Acquire failed");
  for (const [node, vote] of Object.entries({
    a: "granted",
    b: "granted",
    c: "no reply",
    d: "no reply",
    e: "no reply",
  })) {
    const ballot = dialog.getByRole("row").filter({ has: page.getByRole("rowheader", { name: node, exact: true }) });
    await expect(ballot).toContainText(vote);
  }
  await dialog.getByRole("button", { name: "Close", exact: true }).last().click();
  await expect(row("orders:42")).toContainText("unknown");
  await expect(row("orders:43")).toContainText("unknown");
  // The two grants of the refused acquire were taken back.
  expect(await redisCli(nodes[0]?.address ?? "", "EXISTS", "orders:44")).toBe("0");
  expect(await redisCli(nodes[1]?.address ?? "", "EXISTS", "orders:44")).toBe("0");
});

test("started again with their data the nodes hold the first lock as before", async () => {
  await pressOnNode("c", "Start with data", "up");
  for (const node of ["d", "e"]) await running.send("DELETE", `/api/v1/cluster/nodes/${node}/faults`);
  await openPage(page, `${running.url}/locks`);
  await expect(row("orders:42").getByRole("button", { name: "held", exact: true })).toBeVisible();
  expect(new Set(await onNodes("GET", "orders:42")).size).toBe(1);
  // orders:43 was never on d and e: three of five still hold it.
  await expect(row("orders:43")).toContainText("at risk");
});

test("a lock set by hand on all nodes is force-expired with a reason, is gone everywhere, and cannot be expired twice", async () => {
  expect(await onNodes("SET", "by:hand", "set-by-hand-7f3a", "NX", "PX", "600000")).toEqual(Array(5).fill("OK"));
  await openPage(page, `${running.url}/locks`);
  await expect(row("by:hand")).toContainText("held");
  await expectNoViolations(page);
  await row("by:hand").getByRole("link", { name: "by:hand" }).click();
  await expect(page.getByRole("heading", { level: 1 })).toContainText("by:hand");
  const fingerprint = (await running.lock("by%3Ahand")).holder?.fingerprint;
  await page.getByRole("button", { name: /^Force-expire…/ }).click();
  const dialog = page.getByRole("dialog");
  await expect(dialog).toContainText(String(fingerprint));
  // The dry run tells before the click and deletes nothing.
  await expect(dialog.getByRole("list", { name: "Preview per node" })).toContainText("Deletes the key on all 5 nodes");
  expect(await onNodes("EXISTS", "by:hand")).toEqual(Array(5).fill("1"));
  await expectNoViolations(page);
  await dialog.getByLabel("Reason").fill("stuck since the deployment");
  await dialog.getByRole("button", { name: /^Force-expire$/ }).click();
  await expect(dialog.getByRole("status")).toContainText(/Force-expired/);
  expect(await onNodes("EXISTS", "by:hand")).toEqual(Array(5).fill("0"));

  const again = await running.send("POST", "/api/v1/locks/by%3Ahand/force-expire", {
    fingerprint,
    reason: "once more",
  });
  expect(again).toMatchObject({ status: 409, body: { error: { code: "lock_changed" } } });
});

test("a key on two nodes only reads leftover", SOAK_ONLY, async () => {
  for (const node of nodes.slice(0, 2))
    await redisCli(node.address, "SET", "half:there", "0123456789abcdef0123456789abcdef", "PX", "600000");
  await openPage(page, `${running.url}/locks`);
  await expect(row("half:there")).toContainText("leftover");
});

test("a revoked lock cannot be extended by its holder and keeps others out for the time that remains", async () => {
  const won = await running.send("POST", "/api/v1/locks", { resources: ["revoke:me"], ttlMs: 600_000 });
  const { token, fingerprint } = (won.body.data as unknown as { lock: { token: string; fingerprint: string } }).lock;
  await openPage(page, `${running.url}/locks/revoke%3Ame`);
  await page.getByRole("button", { name: "More actions", exact: true }).click();
  await page.getByRole("menuitem", { name: "Revoke…" }).click();
  const dialog = page.getByRole("dialog");
  await expect(dialog).toContainText(fingerprint);
  await dialog.getByLabel("Reason").fill("holder is off the rails");
  await dialog.getByRole("button", { name: "Revoke", exact: true }).click();
  await expect(dialog.getByRole("status")).toContainText("Revoked");
  for (const value of await onNodes("GET", "revoke:me")) expect(value).toMatch(/^revoked:/);
  for (const ttl of await onNodes("PTTL", "revoke:me")) expect(Number(ttl)).toBeGreaterThan(500_000);
  const extended = await running.send("POST", "/api/v1/locks/revoke%3Ame/extend", { token, ttlMs: 600_000 });
  expect(extended.body.data).toMatchObject({ outcome: "lost" });
  const second = await running.send("POST", "/api/v1/locks", { resources: ["revoke:me"], ttlMs: 1000 });
  expect(second.body.data).toMatchObject({ outcome: "not_acquired" });
});

test("a lock held in the page is extended and released there", async () => {
  const dialog = await acquireInPage("mine:1", "10m");
  await expect(dialog.getByRole("status")).toContainText("Acquired");
  await dialog.getByRole("button", { name: "Close", exact: true }).last().click();
  // Instead of waiting until much of the ten minutes is over.
  await onNodes("PEXPIRE", "mine:1", "300000");
  const tray = page.getByRole("region", { name: "Held here" });
  await tray.getByText(/^You hold/).click();
  const mine = tray.getByRole("listitem").filter({ hasText: "mine:1" });
  await mine.getByRole("button", { name: "Extend" }).click();
  await until(async () => (await onNodes("PTTL", "mine:1")).every((ttl) => Number(ttl) > 400_000), "the extension");
  await onNodes("PEXPIRE", "mine:1", "300000");
  await mine.getByRole("link", { name: "mine:1" }).click();
  await page.getByRole("article", { name: "mine:1" }).getByRole("button", { name: "Extend" }).click();
  await until(async () => (await onNodes("PTTL", "mine:1")).every((ttl) => Number(ttl) > 400_000), "the second one");
  await mine.getByRole("button", { name: "Release" }).click();
  await until(async () => (await onNodes("EXISTS", "mine:1")).every((exists) => exists === "0"), "the release");
});

test("a trace that is started on the Commands tab ends there", async () => {
  await openPage(page, `${running.url}/locks/traced:1`);
  const tab = page.getByRole("tab", { name: "Commands" });
  await tab.click();
  await page.getByRole("button", { name: "Trace commands…" }).click();
  await page.getByLabel("Duration").selectOption("2000");
  await page.getByRole("button", { name: "Start trace" }).click();
  await expect(tab).toBeFocused();
  await expect(page.getByRole("tabpanel", { name: "Commands" })).toContainText("Ended");
});

test("a lock acquired on its own page is exactly that one, and its token stays on the screen though the page shows it as held", async () => {
  await openPage(page, `${running.url}/locks/%20two%0Alines`);
  await page.getByRole("button", { name: "Acquire…" }).click();
  const dialog = page.getByRole("dialog");
  await dialog.getByRole("button", { name: "Acquire", exact: true }).click();
  await expect(page.getByRole("button", { name: /^Force-expire…/, includeHidden: true })).toBeEnabled();
  await expect(dialog.getByRole("status").first()).toContainText("Acquired");
  const token = await dialog.locator("code").first().textContent();
  expect(await onNodes("GET", " two\nlines")).toEqual(Array(5).fill(token));
  await dialog.getByRole("button", { name: "Release" }).click();
  await expect(dialog.getByText("No longer held.")).toBeVisible();
});

test("an acquire that is cancelled while it waits is given up by the console, too", async () => {
  await onNodes("SET", "busy:1", "0123456789abcdef0123456789abcdef", "PX", "600000");
  await openPage(page, `${running.url}/locks`);
  await page.getByRole("button", { name: "Acquire a lock" }).first().click();
  const dialog = page.getByRole("dialog");
  await dialog.getByLabel("Lock names").fill("busy:1");
  await dialog.getByLabel("Wait timeout").fill("60s");
  await dialog.getByLabel("Keep alive").check();
  await dialog.getByRole("button", { name: "Acquire", exact: true }).click();
  await expect(dialog.getByText("Acquiring…")).toBeVisible();
  const outcomes = async () => {
    const { entries } = await running.get<AuditList>("/api/v1/audit?resource=busy%3A1");
    return entries.map(({ phase, outcome }) => outcome ?? phase);
  };
  await until(async () => (await outcomes()).includes("intent"), "the request");
  await dialog.getByRole("button", { name: "Cancel" }).click();
  await until(async () => (await outcomes()).includes("not_acquired: aborted"), "its end");
});

test("a paused node keeps neither a page nor an answer waiting", async () => {
  await running.send("POST", "/api/v1/cluster/nodes/b/faults", { fault: "pause" });
  const lock = await running.lock("orders%3A42");
  expect(lock.nodes.find(({ node }) => node === "b")?.reading).toBe("unknown");
  expect(lock.nodes.filter(({ reading }) => reading === "token")).toHaveLength(4);
  await openPage(page, `${running.url}/locks`);
  await expect(row("orders:42")).toBeVisible();
  await running.send("DELETE", "/api/v1/cluster/nodes/b/faults");
});

test(
  "a kept-alive lock that loses its quorum is shown as lost on every page until it is dismissed",
  SOAK_ONLY,
  async () => {
    await until(async () => (await running.cluster()).voting === 5, "all nodes to vote");
    await openPage(page, `${running.url}/locks`);
    await page.getByRole("button", { name: "Acquire a lock" }).first().click();
    const dialog = page.getByRole("dialog");
    await dialog.getByLabel("Lock names").fill("kept:1");
    await dialog.getByLabel("TTL", { exact: true }).fill("6s");
    await dialog.getByLabel("Keep alive").check();
    await dialog.getByRole("button", { name: "Acquire", exact: true }).click();
    await expect(dialog).toContainText("kept alive");
    await dialog.getByRole("button", { name: "Close", exact: true }).last().click();
    for (const node of "cde") await running.send("POST", `/api/v1/cluster/nodes/${node}/faults`, { fault: "stop" });
    const kept = page.getByRole("region", { name: "Held here" }).getByRole("listitem").filter({ hasText: "kept:1" });
    const loss = /Lost\. .*2 of 5 nodes extended it, 3 needed.*a, b: extended/;
    await expect(kept).toContainText(loss, { timeout: 30_000 });
    await openPage(page, `${running.url}/nodes`);
    await expect(kept).toContainText(loss);
    await kept.getByRole("button", { name: "Dismiss" }).click();
    await expect(kept).toBeHidden();
    for (const node of "cde") await running.send("DELETE", `/api/v1/cluster/nodes/${node}/faults`);
  },
);

test("the browser saw no error on the way", () => {
  expect(problems.filter((problem) => !/Failed to load resource|ERR_/.test(problem))).toEqual([]);
});
