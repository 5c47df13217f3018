// Two consoles of one team, with the same masters and one PostgreSQL.

import { expect } from "@playwright/test";
import { test } from "../../support/browser/one-page";
import { openPage } from "../../support/browser/open-page";
import { type RunningConsole, startConsole } from "../../support/console/console";
import { startPostgres, type TestPostgres } from "../../support/servers/postgres";
import { startRedisServers, type TestServers } from "../../support/servers/redis-server";

let postgres: TestPostgres;
let servers: TestServers;
let consoles: readonly RunningConsole[] = [];

test.beforeAll(async () => {
  postgres = await startPostgres();
  servers = await startRedisServers(3);
  const environment = {
    REDLOCK_DATABASE_URL: await postgres.newDatabase(),
    REDLOCK_NODES: servers.servers.map(({ url }, index) => `${url}#${"abc"[index]}`).join(","),
  };
  consoles = [await startConsole(environment), await startConsole(environment)];
});

test.afterAll(async () => {
  for (const each of consoles) await each.stop();
  await servers.stop();
  await postgres.stop();
});

test("what is done on one console appears on the open pages of the other", async ({ page: desk }) => {
  const [first, second] = consoles;
  const record = await desk.context().newPage();
  await openPage(desk, second?.url ?? "");
  await openPage(record, `${second?.url}/history?range=7d&kind=action`);
  await first?.send("POST", "/api/v1/locks", { resources: ["orders:42"], ttlMs: 600_000 });
  const held = await first?.lock("orders%3A42");
  const body = { fingerprint: held?.holder?.fingerprint, reason: "its worker is gone" };
  expect(await first?.send("POST", "/api/v1/locks/orders%3A42/force-expire", body)).toMatchObject({ status: 200 });
  for (const page of [desk, record]) {
    await page.bringToFront();
    if (page === desk) await page.getByRole("button", { name: "Why", exact: true }).click();
    await expect(page.getByText("its worker is gone").first()).toBeVisible();
  }
  await record.close();
});
