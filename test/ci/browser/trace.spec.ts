// A trace on a lock's page, with real servers. Each client has a loopback address of its own.

import { randomUUID } from "node:crypto";
// biome-ignore lint/style/noRestrictedImports: the clients' delays are what is traced
import { setTimeout as sleep } from "node:timers/promises";
import { expect } from "@playwright/test";
import { expectNoViolationsInBothThemes } from "../../support/browser/axe";
import { test } from "../../support/browser/one-page";
import { openPage } from "../../support/browser/open-page";
import { redisCli, startConsole } from "../../support/console/console";
import { connectFrom } from "../../support/locks/host-client";
import { startRedisServers } from "../../support/servers/redis-server";
import { until } from "../../support/until";

const LOCK = "lock:charge";
/** The time between two steps, so that the timeline shows them apart. */
const STEP_MS = 400;

for (const nodes of ["abcde", "a"])
  test(`with ${nodes.length === 1 ? "one server" : "five masters"}, the page leads with a deletion, and draws it`, async ({
    page,
  }) => {
    const redis = await startRedisServers(nodes.length);
    const running = await startConsole({ REDLOCK_NODES: redis.servers.map(({ url }) => url).join() });
    const cleanUps: (() => unknown)[] = [running.stop, redis.stop];
    try {
      const connect = (host: string) => connectFrom(host, redis.servers, LOCK, (close) => cleanUps.unshift(close));
      const [billing, other] = [await connect("127.0.0.11"), await connect("127.0.0.12")];
      await billing.send(nodes, "CLIENT", "SETNAME", "billing-1");
      await openPage(page, `${running.url}/locks/${encodeURIComponent(LOCK)}`);
      await page.getByRole("button", { name: "Trace…" }).click();
      const dialog = page.getByRole("dialog");
      await dialog.getByLabel("Duration").selectOption("30000");
      await dialog.getByRole("button", { name: "Start trace" }).click();
      for (const { port } of redis.servers)
        await until(async () => /flags=O/.test(await redisCli(`127.0.0.1:${port}`, "CLIENT", "LIST")), "MONITOR");

      const [first, refused, second, last] = [randomUUID(), randomUUID(), randomUUID(), randomUUID()];
      for (const step of [
        () => billing.acquire(nodes, first, 10_000),
        () => other.acquire(nodes, refused, 10_000),
        () => other.send(nodes, "DEL", LOCK),
        () => other.acquire(nodes, second, 10_000),
        () => other.release(nodes, second),
        () => billing.release(nodes, first),
        () => billing.acquire(nodes, last, 60_000),
      ]) {
        await sleep(STEP_MS);
        await step();
      }
      await expect(dialog.locator("[data-lanes]")).toContainText("release found no key");
      await dialog.getByRole("button", { name: "Stop" }).click();

      await expect(dialog).toHaveCount(0);
      const finding = page.getByText(/^127\.0\.0\.12 deleted the keys? of billing-1/);
      const lanes = page.locator("[data-lanes]");
      await expect(lanes).toContainText(/lost its keys.*second holder.*refused.*deleted another's keys/);
      await expectNoViolationsInBothThemes(page);
      await page.setViewportSize({ width: 390, height: 844 });
      await expect(finding).toBeInViewport();
      await page.reload();
      await expect(finding).toBeInViewport();
      await expect(lanes).toBeInViewport();
      await expect(page.getByRole("region", { name: "Trace warning" })).toHaveCount(0);
      expect(await page.evaluate(() => document.documentElement.scrollWidth)).toBe(390);
    } finally {
      for (const cleanUp of cleanUps) await cleanUp();
    }
  });
