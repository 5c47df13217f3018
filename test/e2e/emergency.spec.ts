import { spawnSync } from "node:child_process";
import { createHash } from "node:crypto";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, test } from "@playwright/test";
import { openPage } from "../support/browser/open-page";
import { redisCli, startConsole } from "../support/console/console";
import { postgresPrograms, startPostgres } from "../support/servers/postgres";

const cleanups: (() => unknown)[] = [];
test.afterEach(async () => {
  for (const cleanup of cleanups.splice(0).reverse()) await cleanup();
});
test.use({ permissions: ["clipboard-read", "clipboard-write"] });

test("the dialog's emergency command releases a lock while PostgreSQL is down", { tag: "@long" }, async ({ page }) => {
  test.slow();
  const folder = mkdtempSync(join(tmpdir(), "redlock-emergency-"));
  cleanups.push(() => rmSync(folder, { recursive: true, force: true }));
  const postgres = await startPostgres(postgresPrograms() ?? "");
  cleanups.push(() => postgres.stop());
  const file = join(folder, "my settings.env");
  writeFileSync(
    file,
    `REDLOCK_DATABASE_URL=${await postgres.newDatabase()}\nREDLOCK_DATA_DIR=${folder}\nREDLOCK_NODE_TIMEOUT_MS=1000\n`,
  );
  const running = await startConsole({ REDLOCK_ENV_FILE: file, REDLOCK_DATA_DIR: folder });
  cleanups.push(() => running.stop());
  const { nodes } = await running.cluster();
  const onNodes = (...words: string[]): Promise<string[]> =>
    Promise.all(nodes.map(({ address }) => redisCli(address, ...words)));
  await onNodes("SET", "orders:42", createHash("sha1").update("holder").digest("hex"), "PX", "600000");
  await postgres.crash();

  await openPage(page, `${running.url}/history`);
  await expect(page.getByText("History is unavailable")).toBeVisible();
  await expect(page.getByText("REDLOCK_DATABASE_URL")).toHaveCount(1);

  await openPage(page, `${running.url}/locks/orders%3A42`);
  const dialog = page.getByRole("dialog");
  await page.getByRole("button", { name: "Trace…" }).click();
  await expect(dialog).toContainText("Database unavailable.");
  await dialog.getByRole("button", { name: "Cancel" }).click();
  await page.getByRole("button", { name: /^Force-expire…/ }).click();
  await expect(dialog).toContainText("Database unavailable.");
  await dialog.getByLabel("Reason").fill("it's $dead");
  await dialog.getByRole("button", { name: /^Force-expire$/ }).click();
  await dialog.getByRole("button", { name: /emergency command/ }).click();
  const command = await page.evaluate(() => navigator.clipboard.readText());
  await expect(dialog.getByRole("alert").locator("code")).toHaveText(command);

  const items = [{ resource: "orders:42", fingerprint: (await running.lock("orders%3A42")).holder?.fingerprint }];
  const bulk = await running.send("POST", "/api/v1/locks/bulk/force-expire", { items, reason: "it's $dead" });
  expect(bulk.body).toMatchObject({ data: { items: [{ error: { details: { emergencyCommand: command } } }] } });

  // With a login but no API token, the refusal says how to create one.
  const options = { encoding: "utf8", timeout: 30_000 } as const;
  const hash = spawnSync("npm", ["run", "-s", "password"], { ...options, input: "a long enough password\n" });
  const REDLOCK_USERS = JSON.stringify([{ name: "ann", role: "admin", password: hash.stdout.trim() }]);
  const run = (script: string) =>
    spawnSync("sh", ["-c", script], { ...options, env: { ...process.env, REDLOCK_USERS } });
  const { stderr } = run(command);
  expect(stderr).toContain("REDLOCK_TOKENS has none");
  const done = run(`${/export REDLOCK_TOKEN=.*/.exec(stderr)?.[0]}\n${command}`);
  expect(done.status, done.stderr).toBe(0);
  expect(await onNodes("EXISTS", "orders:42")).toEqual(Array(5).fill("0"));

  await postgres.restart();
  await expect(async () => {
    await openPage(page, `${running.url}/history`);
    await expect(page.locator("summary", { hasText: "it's $dead" })).toContainText("emergency", { timeout: 2000 });
  }).toPass();
});
