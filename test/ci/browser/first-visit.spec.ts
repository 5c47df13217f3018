import { expect, test } from "@playwright/test";
import { expectNoViolations } from "../../support/browser/axe";
import { openPage } from "../../support/browser/open-page";
import { type RunningConsole, redisCli, startConsole } from "../../support/console/console";

const INTERNAL_TERMS = /hold ID|baseline|layout|verdict|this engine|client with prefix/i;

let running: RunningConsole;

test.beforeAll(async () => {
  running = await startConsole({ REDLOCK_NODE_TIMEOUT_MS: "5000" });
});

test.afterAll(() => running.stop());

test("a key without a TTL is inspected and released without internal terms or a choice to make", async ({ page }) => {
  const { nodes } = await running.cluster();
  const onNodes = (...args: string[]) => Promise.all(nodes.map(({ address }) => redisCli(address, ...args)));
  const expectPlainWords = async () => expect(await page.locator("body").innerText()).not.toMatch(INTERNAL_TERMS);
  await onNodes("SET", "lock:stuck", "abc123");

  for (const path of ["/nodes", "/locks", "/"]) {
    await openPage(page, running.url + path);
    await expect(page.getByRole("link", { name: "lock:stuck", exact: true })).toBeVisible();
    await expectPlainWords();
  }
  const issue = page.getByRole("article", { name: "lock:stuck" });
  await expect(issue.getByRole("button", { name: /^Force-expire/ })).toBeVisible();
  expect((await issue.innerText()).match(/no TTL|never expires/gi)).toHaveLength(1);
  await expect(page.getByRole("button", { name: "Locks of lock:stuck" })).toHaveCount(0);
  await expectNoViolations(page);

  await issue.getByRole("link", { name: "Open lock" }).click();
  await expect(page.getByRole("region", { name: "Facts" })).toBeVisible();
  await page
    .getByRole("button", { name: /^Force-expire/ })
    .first()
    .click();
  const dialog = page.getByRole("dialog");
  await dialog.getByLabel("Reason", { exact: true }).fill("holder crashed");
  await expectPlainWords();
  await expect(dialog.getByRole("checkbox")).toHaveCount(0);
  await dialog.getByRole("button", { name: "Force-expire", exact: true }).click();
  await expect.poll(() => onNodes("EXISTS", "lock:stuck")).toEqual(["0", "0", "0", "0", "0"]);
});
