import { execFile } from "node:child_process";
import { randomUUID } from "node:crypto";
import { promisify } from "node:util";
import { expect } from "@playwright/test";
import { test } from "../../support/browser/one-page";
import { openPage } from "../../support/browser/open-page";
import { type RunningConsole, redisCli, startConsole } from "../../support/console/console";
import { startApache } from "../../support/servers/apache";
import { startRedisServers, type TestServers } from "../../support/servers/redis-server";

const SCHEDULE = "framework/schedule-abc";
const NAMES = [SCHEDULE, "lock:a//b/../holds", "lock:App\\Job%2F", "lock:a;b?c#d é", 'lock:{a}[b]|"c"&d=$e'];

let redis: TestServers;
let running: RunningConsole;

test.beforeAll(async () => {
  redis = await startRedisServers(1);
  running = await startConsole({ REDLOCK_NODES: String(redis.servers[0]?.url), REDLOCK_ALLOW_INSECURE: "1" });
});

test.afterAll(async () => {
  await running.stop();
  await redis.stop();
});

for (const settings of ["", "AllowEncodedSlashes On"]) {
  test(`pages and commands reach locks of any name behind Apache with ${settings || "its defaults"}`, async ({
    page,
  }) => {
    const address = String((await running.cluster()).nodes[0]?.address);
    const apache = await startApache(running.url, settings);
    try {
      expect((await fetch(`${apache.url}/api/v1/locks/${encodeURIComponent(SCHEDULE)}`)).status).toBe(404);
      for (const name of NAMES) {
        await redisCli(address, "SET", name, randomUUID(), "PX", "600000");
        const words = ["lib/setup/main.mjs", "start", "show", name, "--json", "--url", apache.url];
        const { stdout } = await promisify(execFile)(process.execPath, words, { timeout: 120_000 });
        expect(JSON.parse(stdout)).toMatchObject({ resource: name, verdict: "held" });

        await openPage(page, `${apache.url}/locks`);
        await expect(page.locator("[data-row-link]")).toHaveCount(1);
        await page.locator("[data-row-link]").click();
        await expect(page).toHaveURL(/\/locks\/./);
        await openPage(page, page.url());
        await page.getByRole("button", { name: /^Force-expire…/ }).click();
        const dialog = page.getByRole("dialog");
        await dialog.getByLabel("Reason").fill("its holder has stopped");
        await dialog.getByRole("button", { name: /^Force-expire/ }).click();
        await expect.poll(() => redisCli(address, "EXISTS", name)).toBe("0");
      }
    } finally {
      await page.goto("about:blank");
      await apache.stop();
    }
  });
}
