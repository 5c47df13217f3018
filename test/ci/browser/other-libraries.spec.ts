import { type ChildProcess, execFileSync, spawn } from "node:child_process";
import { expect, type Locator } from "@playwright/test";
import { requireProgram } from "@/lib/setup/programs/find.mjs";
import { test } from "../../support/browser/one-page";
import { openPage } from "../../support/browser/open-page";
import { type RunningConsole, startConsole } from "../../support/console/console";
import { startRedisServers, type TestServer, type TestServers } from "../../support/servers/redis-server";
import { until } from "../../support/until";

/** Debian's libraries are visible only to Debian's interpreters. */
const INTERPRETERS = {
  cjs: () => process.execPath,
  py: () => requireProgram("python"),
  php: () => requireProgram("php"),
};
/** Without Laravel's usual prefix, some of its random tokens pass for names, and a trace does not confirm those. */
const PREFIXES = { cjs: "billing", py: "reports", php: "laravel_database" };
const LANGUAGES = ["cjs", "py", "php"] as const;

type Worker = { readonly name: string; readonly child: ChildProcess; hasAcquired: boolean };

let redis: TestServers;
let server: TestServer;
let running: RunningConsole;
let dataKeys: string[];
const holders: Worker[] = [];
const waiters: Worker[] = [];
const overrunning: Worker[] = [];

function startWorker(language: (typeof LANGUAGES)[number], job: string, behavior: string): Worker {
  // The ID gives each job a name pattern of its own, and so an issue of its own.
  const name = `${PREFIXES[language]}_${job}:1`;
  const args = [`test/support/applications/worker.${language}`, `${server.port}`, name, behavior];
  const child = spawn(INTERPRETERS[language](), args, { stdio: ["ignore", "pipe", "ignore"] });
  const worker = { name, child, hasAcquired: false };
  child.stdout.once("data", () => Object.assign(worker, { hasAcquired: true }));
  return worker;
}

const listNames = (workers: readonly Worker[]): string[] => [...new Set(workers.map(({ name }) => name))].sort();

test.beforeAll(async () => {
  redis = await startRedisServers(1);
  server = redis.servers[0] as TestServer;
  for (const language of ["py", "php"] as const)
    execFileSync(INTERPRETERS[language](), [
      `test/support/applications/shop.${language}`,
      `${server.port}`,
      "populate",
    ]);
  dataKeys = await server.client.keys("*");
  for (const language of LANGUAGES)
    holders.push(startWorker(language, "migrations", "crash"), startWorker(language, "export", "hang"));
  await until(() => holders.every(({ hasAcquired }) => hasAcquired), "the holders");
  for (const language of LANGUAGES) {
    waiters.push(startWorker(language, "migrations", "once"), startWorker(language, "export", "once"));
    overrunning.push(startWorker(language, "sync", "overrun"), startWorker(language, "sync", "overrun"));
  }
  await until(() => overrunning.every(({ hasAcquired }) => hasAcquired), "the overrunning workers");
  running = await startConsole({ REDLOCK_NODES: server.url });
});

test.afterAll(async () => {
  for (const { child } of [...holders, ...waiters, ...overrunning]) child.kill("SIGKILL");
  await running?.stop();
  await redis?.stop();
});

test("a late console on a shared server finds crashed and hung holders and short TTLs without their names", async ({
  page,
}) => {
  const dialog = page.getByRole("dialog");
  const issues = page.locator("[data-cause]");
  const lock = page.getByRole("article");
  const traced = lock.getByRole("tabpanel", { name: "Commands" });
  const refused = dialog.getByRole("list", { name: "Refused keys" }).getByRole("listitem");
  const readRefused = async (badge: string) =>
    (await refused.filter({ hasText: badge }).getByRole("link").allInnerTexts()).sort();
  const expectIssues = async (status: string, names: readonly string[], timeout?: number, list: Locator = issues) => {
    for (const name of names)
      await expect(list.filter({ hasText: name })).toContainText(status, { timeout, ignoreCase: true });
    await expect(list).toHaveCount(names.length);
  };

  await test.step("Discovery offers a trace, which names the locks", async () => {
    await openPage(page, `${running.url}/discovery`);
    await page.getByRole("button", { name: "Find a blocking key…" }).click();
    await dialog.getByRole("button", { name: "Start trace" }).click();
    await expect(dialog.getByText(/^Traced node/)).toBeVisible();
    expect(await readRefused("confirmed lock")).toEqual(listNames(waiters));
    expect(await readRefused("may not be a lock")).toEqual(listNames(overrunning));
    const overview = await page.context().newPage();
    await openPage(overview, running.url);
    await expectIssues("blocking", listNames(waiters), undefined, overview.locator("[data-cause]"));
    await overview.close();
  });

  await test.step("keys that changed hands are confirmed from the result, with an undo", async () => {
    const rows = await refused.filter({ hasText: "changed hands" }).all();
    const mark = async (row: Locator): Promise<void> => {
      await row.getByRole("button", { name: "Mark as locks" }).click();
      await expect(row).toContainText("marked as locks");
    };
    await mark(rows[0] as Locator);
    await page.getByRole("button", { name: "Undo" }).click();
    await expect(rows[0] as Locator).toContainText("may not be a lock");
    for (const row of rows) await mark(row);
  });

  await test.step("a result leads to its lock", async () => {
    const link = refused.getByRole("link").first();
    const name = (await link.textContent()) ?? "";
    await link.click();
    await expect(page.getByRole("heading", { level: 1, name })).toBeVisible();
    await lock.getByRole("tab", { name: "Commands" }).click();
    await expect(traced).toContainText("1 connection refused");
    await page.getByRole("navigation", { name: "Pages" }).getByRole("link", { name: "Overview" }).click();
    expect(waiters.filter(({ hasAcquired }) => hasAcquired)).toEqual([]);
  });

  for (const { name, child } of holders) {
    await test.step(`${name} is force-expired, and the blocked client proceeds`, async () => {
      await issues.filter({ hasText: name }).click();
      await expect(lock).toHaveAccessibleName(name);
      await lock.getByRole("button", { name: "All steps" }).click();
      await expect(lock.getByRole("region", { name: "Advice" })).toContainText("Clients were refused");
      await lock.getByRole("button", { name: "Evidence" }).click();
      // Symfony can use its token again, so its connection is not followed after the trace.
      const holder = name.startsWith(PREFIXES.php) ? /seen at .* in a trace/i : /:\d+.*, connection open/;
      await expect(lock.getByRole("definition").filter({ hasText: holder })).toHaveCount(
        name.includes("export") ? 1 : 0,
      );
      child.kill("SIGKILL");
      await lock.getByRole("button", { name: "Force-expire…" }).click();
      await dialog.getByLabel("Reason").fill("its process is gone");
      // A holder that has just renewed still counts as alive.
      for (const accept of await dialog.getByLabel(/^Accept an active holder/).all()) await accept.check();
      await dialog.getByRole("button", { name: "Force-expire", exact: true }).click();
      await expect(dialog.getByText("Force-expired", { exact: true })).toBeVisible();
      await dialog.getByRole("button", { name: "Done" }).click();
      await until(() => waiters.some((waiter) => waiter.name === name && waiter.hasAcquired), "the blocked client");
      await expect(page.getByRole("region", { name: "Outcome" })).toContainText(
        new RegExp(`${name}.*Acquired by another client`),
      );
    });
  }

  await test.step("the short TTLs are the only issues left, and no data was deleted", async () => {
    await expectIssues("expires unreleased", listNames(overrunning), 60_000);
    await issues.first().click();
    await lock.getByRole("button", { name: "All steps" }).click();
    await expect(lock).toContainText("the TTL is too short");
    expect(await server.client.exists(dataKeys)).toBe(dataKeys.length);
  });
});
