import { expect, test } from "@playwright/test";
import { type AuditEntry, LAB_SCENARIOS } from "@/lib/contract";
import { expectNoViolations } from "../../support/browser/axe";
import { type RunningConsole, redisCli, startConsole } from "../../support/console/console";

const KEY = "redlock-console:stage";

let running: RunningConsole;

test.beforeAll(async () => {
  running = await startConsole({ REDLOCK_NODE_TIMEOUT_MS: "5000" });
});

test.afterAll(() => running.stop());

test("the menu has every scenario in view", async ({ page }) => {
  await page.setViewportSize({ width: 1280, height: 720 });
  await page.goto(`${running.url}/stage`);
  await page.getByRole("button", { name: "Scenarios" }).click();
  const scenarios = page.getByRole("dialog", { name: "Scenarios" }).getByRole("button");
  await expect(scenarios).toHaveCount(LAB_SCENARIOS.length);
  for (const scenario of await scenarios.all()) await expect(scenario).toBeInViewport({ ratio: 1 });
});

test("Alice renews with two nodes stopped, loses the lock with three, and Reset restores all", async ({ page }) => {
  const addresses = (await running.cluster()).nodes.map(({ address }) => address);
  const onNodes = (count: number, command: string) =>
    Promise.all(addresses.slice(0, count).map((address) => redisCli(address, command, KEY)));
  const alice = page.getByRole("listitem", { name: "Alice" });
  const headline = page.getByRole("heading", { level: 1 });
  const expectNodes = (state: string, count: number) =>
    expect(page.getByRole("button", { name: new RegExp(`^Node .: ${state}`) })).toHaveCount(count);
  const press = async (key: string, text: string): Promise<void> => {
    await page.keyboard.press(key);
    await expect(headline).toContainText(text);
  };
  await page.goto(`${running.url}/stage`);
  await expectNodes("free", 5);
  await press("a", "Alice acquired the lock");
  const [token] = await onNodes(1, "GET");
  const firstExpiry = Number((await onNodes(1, "PTTL"))[0]) + Date.now();
  await press("5", "4 of 5");
  await press("4", "3 of 5");
  await expectNoViolations(page);
  await expect.poll(() => Date.now()).toBeGreaterThan(firstExpiry);
  expect(await onNodes(3, "GET")).toEqual([token, token, token]);
  await expect(alice).toContainText("Holds the lock");

  await page.keyboard.press("3");
  await expect(alice).toContainText(/Cannot renew\s*[\d.]+s validity left/);
  await expect(alice).toContainText("Only 2 nodes renewed, 3 needed");
  await expect(alice).toContainText("Lost");
  await press("b", "Bob was refused: no quorum");
  await expect.poll(() => onNodes(2, "EXISTS")).toEqual(["0", "0"]);
  const { entries } = await running.get<{ entries: AuditEntry[] }>("/api/v1/audit?action=lock.extended");
  expect(entries).toEqual([]);

  await page.reload();
  await expectNodes("down", 3);
  await page.getByRole("button", { name: "Reset" }).click();
  await expectNodes("free", 5);
  await press("a", "Alice acquired the lock");

  // The console would go on renewing a lock that was not released.
  await page.reload();
  await expect.poll(() => onNodes(5, "EXISTS")).toEqual(["0", "0", "0", "0", "0"]);
  await expectNodes("free", 5);
  // The stopped node misses Alice's release, and returns with her key.
  await press("a", "Alice acquired the lock");
  await press("5", "4 of 5");
  await press("a", "Alice released the lock");
  await press("b", "Bob acquired the lock");
  await page.getByRole("button", { name: "Reset" }).click();
  await expect(page.getByRole("button", { name: /^Node .: free/ })).toHaveCount(5, { timeout: 8000 });
  await expect.poll(() => onNodes(5, "EXISTS")).toEqual(["0", "0", "0", "0", "0"]);
});
