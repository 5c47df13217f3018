import { expect, test } from "@playwright/test";
import { type FirefoxTab, withFirefox } from "../../support/browser/firefox";
import { type RunningConsole, redisCli, startConsole } from "../../support/console/console";

const DIALOG = "[role=dialog]";
let running: RunningConsole;

test.beforeAll(async () => {
  running = await startConsole();
});

test.afterAll(() => running.stop());

async function acquire(tab: FirefoxTab, resource: string): Promise<void> {
  await tab.open(`${running.url}/locks`);
  await tab.click("Acquire a lock");
  await tab.fill("Lock names", resource);
  await tab.fill("TTL", "10m");
  await tab.click("Acquire");
}

test("in Firefox, an operator inspects a lock, frees it, and acquires only with a quorum", async () => {
  const { nodes } = await running.cluster();
  const onNodes = (...args: string[]) => Promise.all(nodes.map(({ address }) => redisCli(address, ...args)));
  const stopNode = (node: string) => running.send("POST", `/api/v1/cluster/nodes/${node}/faults`, { fault: "stop" });
  const errors = await withFirefox(async (tab) => {
    await test.step("a new lock appears in the open list, and its page shows the holder", async () => {
      await tab.open(`${running.url}/locks`);
      await onNodes("SET", "lock:stuck", "0123456789abcdef0123456789abcdef", "PX", "600000");
      await tab.click("lock:stuck");
      await expect.poll(() => tab.read("h1")).toContain("lock:stuck");
      await tab.click("Evidence");
      const { holder } = await running.lock("lock%3Astuck");
      await expect.poll(() => tab.read("main")).toContain(String(holder?.fingerprint));
    });

    await test.step("a force-expire deletes it on every node", async () => {
      await tab.click("Force-expire…");
      await expect.poll(() => tab.read(`${DIALOG} li`)).toContain("Deletes the key on all 5 nodes");
      await tab.fill("Reason", "its holder is gone");
      await tab.click("Force-expire");
      await expect.poll(() => tab.read(DIALOG)).toContain("Force-expired");
      expect(await onNodes("EXISTS", "lock:stuck")).toEqual(Array(5).fill("0"));
    });

    await test.step("three of five nodes are enough for a lock, and two are not", async () => {
      for (const node of "de") await stopNode(node);
      await acquire(tab, "orders:1");
      await expect.poll(() => tab.read(DIALOG)).toContain("Acquired");
      expect((await tab.read(`${DIALOG} tr`)).match(/granted/g)).toHaveLength(3);
      await stopNode("c");
      await acquire(tab, "orders:2");
      await expect.poll(() => tab.read(DIALOG)).toContain("Acquire failed");
    });
  });
  expect(errors).toEqual([]);
});
