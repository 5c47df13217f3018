// What the dialog of a force-expire says and does in five real situations. Every result is checked with redis-cli.

import { createRequire } from "node:module";
import { expect, type Locator, type Page } from "@playwright/test";
import { Redis } from "ioredis";
import type { Cluster } from "@/lib/contract";
import { Redlock } from "@/lib/engine/redis";
import { expectNoViolations } from "../../support/browser/axe";
import { test } from "../../support/browser/one-page";
import { openPage } from "../../support/browser/open-page";
import { type RunningConsole, redisCli, startConsole } from "../../support/console/console";
import { until } from "../../support/until";

// The package does not export its types; the compat entry has the same interface.
const NodeRedlock: typeof import("@/lib/engine/compat").default = createRequire(import.meta.url)("redlock-5").default;

const DEAD = "0b6f3c1e52a74d199c4e7a81d2f0b351";
const SUCCESSOR = "c41d77e09a3b4f528e1605b9f3a6d2c8";

test.describe.configure({ mode: "serial" });

let running: RunningConsole;
let nodes: Cluster["nodes"];
const cleanUps: (() => unknown)[] = [];

test.beforeAll(async () => {
  running = await startConsole({ REDLOCK_NODE_TIMEOUT_MS: "5000", REDLOCK_GUARD: "off" });
  nodes = (await running.cluster()).nodes;
});

test.afterAll(async () => {
  for (const cleanUp of cleanUps) await cleanUp();
  await running.stop();
});

const on = (ids: string, ...args: string[]): Promise<string[]> =>
  Promise.all(nodes.filter(({ id }) => ids.includes(id)).map(({ address }) => redisCli(address, ...args)));

async function setNodes(ids: string, state: "down" | "up"): Promise<void> {
  for (const id of ids)
    await (state === "down"
      ? running.send("POST", `/api/v1/cluster/nodes/${id}/faults`, { fault: "stop" })
      : running.send("DELETE", `/api/v1/cluster/nodes/${id}/faults`));
  const hasState = async () =>
    (await running.cluster()).nodes.every(
      (node) => !ids.includes(node.id) || (node.state === "down") === (state === "down"),
    );
  await until(hasState, `${ids} to be ${state}`);
}

/** Holds a lock with node-redlock's `using`, which renews it every second until the file ends. */
function keepRenewing(name: string): void {
  const clients = nodes.map(({ address }) => new Redis(`redis://${address}`).on("error", () => {}));
  const { promise: work, resolve: finish } = deferred();
  const redlock = new NodeRedlock(clients, { automaticExtensionThreshold: 29_000 }).on("error", () => {});
  const done = redlock.using([name], 30_000, () => work).catch(() => {});
  cleanUps.push(async () => {
    finish();
    await done;
    for (const client of clients) client.disconnect();
  });
}

function deferred() {
  let resolve = (): void => {};
  const promise = new Promise<void>((done) => {
    resolve = done;
  });
  return { promise, resolve };
}

async function openDialog(page: Page, name: string, button = "Force-expire…"): Promise<Locator> {
  await openPage(page, `${running.url}/locks/${encodeURIComponent(name)}`);
  await page.getByRole("button", { name: button, exact: true }).first().click();
  return page.getByRole("dialog");
}

const firstLine = (dialog: Locator): Locator =>
  dialog.getByRole("list", { name: "Warnings" }).getByRole("listitem").first();

test("no quorum: it says which keys stay", async ({ page }) => {
  await on("abcde", "SET", "payouts:79", DEAD, "PX", "1200000");
  await until(async () => (await running.lock("payouts%3A79")).verdict === "held", "the lock");
  await setNodes("cde", "down");
  const dialog = await openDialog(page, "payouts:79");
  await expect(firstLine(dialog)).toContainText(
    "No quorum: 3 of 5 nodes cannot be reached. Any keys on c, d and e stay",
  );
  await expect(dialog).toContainText("Deletes the key on a and b");
  await expect(dialog).not.toContainText("Available to others");
  await setNodes("cde", "up");
});

test("after a node returns, the default deletes the old key and spares the successor", async ({ page }) => {
  await on("abcde", "SET", "payouts:3", DEAD, "PX", "1200000");
  await until(async () => (await running.lock("payouts%3A3")).verdict === "held", "the lock");
  await setNodes("e", "down");
  let dialog = await openDialog(page, "payouts:3");
  await dialog.getByLabel("Reason").fill("holder crashed");
  await page.keyboard.press("Enter");
  await expect(dialog.getByRole("status")).toContainText("Partially applied");
  await on("abcd", "SET", "payouts:3", SUCCESSOR, "NX", "PX", "1200000");
  await setNodes("e", "up");

  dialog = await openDialog(page, "payouts:3", "Finish force-expire…");
  await expect(firstLine(dialog)).toHaveText(
    /^Node e still has a key with this value from before the force-expire .*new holder, which keeps it/,
  );
  await expect(dialog).toContainText("Deletes the old key on e");
  await expectNoViolations(page);
  await dialog.getByRole("button", { name: "Force-expire the new holder instead…" }).click();
  await expect(dialog).toContainText("This may be a new holder");
  await expect(dialog).toContainText("Deletes the key on a, b, c and d");

  dialog = await openDialog(page, "payouts:3", "Finish force-expire…");
  await dialog.getByLabel("Reason").fill("node e is back");
  await page.keyboard.press("Enter");
  await expect(dialog.getByRole("status")).toContainText("Force-expired");
  expect(await on("abcde", "GET", "payouts:3")).toEqual([SUCCESSOR, SUCCESSOR, SUCCESSOR, SUCCESSOR, ""]);
});

test("a disconnected holder: it names the process to check", async ({ page }) => {
  const urls = nodes.map(({ address }) => `redis://${address}`);
  const worker = new Redlock(urls, { clientName: "invoice-worker", nodeTimeoutMs: 5000 });
  await worker.acquire(["invoices:2041"], 2_520_000);
  await until(async () => (await running.lock("invoices%3A2041")).holder?.client != null, "the holder's name");
  await worker.quit();
  const dialog = await openDialog(page, "invoices:2041");
  await expect(firstLine(dialog)).toHaveText(
    new RegExp(
      `^invoice-worker disconnected.*It may still be working. Check that the holder's work has ended: PID ${process.pid} on`,
    ),
  );
  await expect(dialog).not.toContainText(/old holder/i);
});

test("a renewal changes the first line to say that the holder is alive, and moves no button", async ({ page }) => {
  await on("abcde", "SET", "exports:7", DEAD, "PX", "600000");
  const dialog = await openDialog(page, "exports:7");
  await expect(firstLine(dialog)).toContainText("cannot tell whether the holder is working");
  const findButton = async () => (await dialog.getByRole("button", { name: "Cancel" }).boundingBox())?.y ?? Number.NaN;
  const before = await findButton();
  // Each renewal waits for the next preview: two without a reading between them may be a release and an acquire.
  await expect(async () => {
    await on("abcde", "PEXPIRE", "exports:7", "600000");
    await (await page.waitForRequest(/force-expire/)).response();
    await expect(firstLine(dialog)).toContainText("The holder is alive: it renewed the lock", { timeout: 1000 });
    expect(await dialog.getByRole("list", { name: "Warnings" }).getAttribute("data-tone")).toBe("danger");
  }).toPass({ timeout: 30_000 });
  expect(Math.abs((await findButton()) - before)).toBeLessThanOrEqual(1);
});

test("a bulk preview counts the live holders, lists them first, and names the others", async ({ page }) => {
  for (const id of [1, 2, 3]) await on("abcde", "SET", `lock:batch:${id}`, "worker-2:32586", "PX", "600000");
  keepRenewing("lock:batch:9");
  await openPage(page, `${running.url}/locks?q=lock%3Abatch`);
  const rows = page.locator("[data-row]");
  await expect(rows).toHaveCount(4);
  for (const row of await rows.all()) await row.getByRole("checkbox").check();
  await page.getByRole("button", { name: "Force-expire…", exact: true }).last().click();
  const dialog = page.getByRole("dialog");
  await expect(firstLine(dialog)).toContainText("For 1 of these 4 locks, the holder is alive.");
  await dialog.getByLabel(/^Accept an active holder.*\(1 lock\)/).check();
  await dialog.getByRole("button", { name: "Show 3 other locks" }).click();
  await expect(dialog.locator("tbody tr")).toHaveText([/lock:batch:9.*renewed/, ...Array(3).fill(/worker-2:32586/)]);
  await expectNoViolations(page);
});

test("a bulk preview of sessions leads with the data warning", async ({ page }) => {
  for (const id of [1, 2, 3]) await on("a", "SET", `session:${id}`, `${DEAD.slice(1)}${id}`, "PX", "600000");
  await openPage(page, `${running.url}/locks?q=session%3A`);
  const rows = page.locator("[data-row]");
  await expect(rows).toHaveCount(3);
  for (const row of await rows.all()) await row.getByRole("checkbox").check();
  await page.getByRole("button", { name: "Force-expire…", exact: true }).last().click();
  await expect(firstLine(page.getByRole("dialog"))).toContainText("These keys may not be locks.");
});
