import { spawnSync } from "node:child_process";
import { createHash } from "node:crypto";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, test } from "@playwright/test";
import type { Cluster } from "@/lib/contract";
import { openPage } from "../../support/browser/open-page";
import { redisCli, startConsole } from "../../support/console/console";
import { startPostgres } from "../../support/servers/postgres";

const cleanups: (() => unknown)[] = [];
test.afterEach(async () => {
  for (const cleanup of cleanups.splice(0).reverse()) await cleanup();
});
test.use({ permissions: ["clipboard-read", "clipboard-write"] });

test("the dialog's emergency command releases a lock while PostgreSQL is down", async ({ page }) => {
  test.slow();
  const folder = mkdtempSync(join(tmpdir(), "redlock-emergency-"));
  cleanups.push(() => rmSync(folder, { recursive: true, force: true }));
  const postgres = await startPostgres();
  cleanups.push(() => postgres.stop());
  const options = { encoding: "utf8", timeout: 30_000 } as const;
  const password = "a long enough password";
  const hash = spawnSync("npm", ["run", "-s", "password"], { ...options, input: `${password}\n` });
  const users = JSON.stringify([{ name: "ann", role: "admin", password: hash.stdout.trim() }]);
  const tokens = join(folder, "tokens.json");
  const sha256 = createHash("sha256").update("only for metrics").digest("hex");
  writeFileSync(tokens, JSON.stringify([{ name: "prometheus", role: "viewer", sha256 }]));
  const file = join(folder, "my settings.env");
  writeFileSync(
    file,
    `REDLOCK_DATABASE_URL=${await postgres.newDatabase()}\nREDLOCK_DATA_DIR=${folder}\nREDLOCK_NODE_TIMEOUT_MS=1000\nREDLOCK_USERS='${users}'\nREDLOCK_TOKENS_FILE=${tokens}\n`,
  );
  const running = await startConsole({ REDLOCK_ENV_FILE: file, REDLOCK_DATA_DIR: folder });
  cleanups.push(() => running.stop());
  await page.goto(`${running.url}/login`);
  await page.getByLabel("Name").fill("ann");
  await page.getByLabel("Password").fill(password);
  await page.getByRole("button", { name: "Log in" }).click();
  await expect(page).toHaveURL(`${running.url}/`);
  const api = `${running.url}/api/v1`;
  const { nodes }: Cluster = (await (await page.request.get(`${api}/cluster`)).json()).data;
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
  const copy = async (name: string): Promise<string> => {
    await dialog.getByRole("button", { name }).click();
    return page.evaluate(() => navigator.clipboard.readText());
  };
  const setup = await copy("setup command");
  const check = await copy("check command");
  const command = await copy("emergency command");
  await expect(dialog.getByRole("listitem").locator("code")).toHaveText([setup, check, command]);

  const { fingerprint } = (await (await page.request.get(`${api}/locks/orders%3A42`)).json()).data.holder;
  const holdId = /--hold (\S+)/.exec(command)?.[1];
  const expiry = /--expiry (\S+)/.exec(command)?.[1];
  const bulk = await page.request.post(`${api}/locks/bulk/force-expire`, {
    data: { items: [{ resource: "orders:42", fingerprint, holdId, expiry }], reason: "it's $dead" },
    headers: { origin: running.url },
  });
  expect(await bulk.json()).toMatchObject({ data: { items: [{ error: { details: { emergencyCommand: command } } }] } });

  const run = (script: string) => spawnSync("sh", ["-c", script], options);
  // If the token step is skipped, the CLI repeats it.
  expect(run(command).stderr).toContain(setup);
  expect(run(`${setup}\n${check}`).stdout).toContain(fingerprint);
  const done = run(`${setup}\n${command}`);
  expect(done.status, done.stderr).toBe(0);
  expect(await onNodes("EXISTS", "orders:42")).toEqual(Array(5).fill("0"));

  await postgres.restart();
  await expect(async () => {
    await openPage(page, `${running.url}/history`);
    await expect(page.locator("summary", { hasText: "it's $dead" })).toContainText("emergency", { timeout: 2000 });
  }).toPass();
});
