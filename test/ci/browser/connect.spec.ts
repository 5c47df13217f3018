import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { createRequire } from "node:module";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, type Page } from "@playwright/test";
import { expectNoViolationsInBothThemes } from "../../support/browser/axe";
import { test } from "../../support/browser/one-page";
import { openPage } from "../../support/browser/open-page";
import { SOAK_ONLY } from "../../support/browser/soak-only";
import { startConsole } from "../../support/console/console";
import { Authority, tlsArguments } from "../../support/servers/certificates";
import { freePort, startRedisServers, type TestServer } from "../../support/servers/redis-server";

const NodeRedlock = createRequire(import.meta.url)("redlock-5").default;
const cleanUps: (() => unknown)[] = [];
test.afterEach(async () => {
  for (const cleanUp of cleanUps.splice(0).reverse()) await cleanUp();
});

/** @param checkDialog called while the dialog shows a refusal, and again while it shows a success */
async function connectAndFreeLock(page: Page, checkDialog?: (page: Page) => Promise<void>) {
  const [ca, port] = [new Authority(), await freePort()];
  const { servers, stop } = await startRedisServers(1, tlsArguments(port, ca.issue("server"), ca, "no"));
  const [server] = servers as [TestServer];
  const settings = { REDLOCK_DATA_DIR: mkdtempSync(join(tmpdir(), "redlock-connect-")) };
  cleanUps.push(
    stop,
    () => ca.remove(),
    () => rmSync(settings.REDLOCK_DATA_DIR, { recursive: true }),
  );
  await server.client.config("SET", "requirepass", "hunter2");
  await server.client.set("cache:home", "<html>", "EX", 600);
  const redlock = new NodeRedlock([server.client], { retryCount: 0 });
  await redlock.acquire(["invoice:77"], 3_600_000);
  await expect(redlock.acquire(["invoice:77"], 1000)).rejects.toThrow();
  const running = await startConsole(settings);
  cleanUps.push(running.stop);

  await openPage(page, running.url);
  await expect(page.getByRole("button", { name: "Cluster: Embedded" })).toBeVisible();
  await page.getByRole("button", { name: "Connect your Redis" }).click();
  const dialog = page.getByRole("dialog");
  const press = (name: string) => dialog.getByRole("button", { name, exact: true }).click();
  await dialog.getByLabel("Addresses").fill(`redis-cli --tls -h 127.0.0.1 -p ${port}`);
  await press("Connect");
  await expect(dialog.getByRole("status")).toContainText("unknown CA");
  await expect(dialog.getByText("CN=server")).toBeVisible();
  await checkDialog?.(page);
  await press("Pin certificate");
  await expect(dialog.getByRole("status")).toContainText("password is wrong or missing");
  await expect(dialog.getByLabel("Password")).toBeFocused();
  await dialog.getByText("More options").first().click();
  await dialog.getByLabel("CA certificate").fill(readFileSync(ca.cert, "utf8"));
  await press("Test");
  await expect(dialog.getByRole("status")).toContainText("password is wrong or missing");
  await dialog.getByLabel("Password").fill("hunter2");
  await press("Test");
  await expect(dialog.getByRole("status")).toContainText("one server");
  await checkDialog?.(page);
  await press("Connect");

  await expect(page.getByRole("button", { name: "Cluster: my-redis" })).toBeVisible();
  await page.getByRole("button", { name: "Mark as locks" }).click();
  await expect
    .poll(() => running.get("/api/v1/locks/invoice%3A77?cluster=my-redis"))
    .toMatchObject({ certainty: "confirmed" });
  await page.getByRole("link", { name: "invoice:77" }).first().click();
  await expect(page.getByRole("heading", { level: 1 })).toContainText("invoice:77");
  await page.getByRole("button", { name: /^Force-expire…/ }).click();
  await dialog.getByLabel("Reason").fill("its worker is gone");
  await press("Force-expire");
  await expect(dialog.getByRole("status")).toContainText("Force-expired");
  await redlock.acquire(["invoice:77"], 600_000);
  expect(running.output()).not.toContain("hunter2");
  return { first: running, server, settings, port, dialog, press };
}

test("from an empty data folder to a freed node-redlock lock behind a password and TLS", async ({ page }) => {
  await connectAndFreeLock(page);
});

test(
  "a connection is made in an accessible dialog, outlasts a restart, and is edited and removed",
  SOAK_ONLY,
  async ({ page }) => {
    const { first, server, settings, port, dialog, press } = await connectAndFreeLock(
      page,
      expectNoViolationsInBothThemes,
    );
    await first.stop();
    // The console starts although the connection hangs.
    server.pause();
    const running = await startConsole(settings);
    cleanUps.push(running.stop);
    server.resume();
    await page.goto(running.url);
    await page.getByRole("link", { name: "my-redis" }).click();
    await expect(page.getByRole("link", { name: "invoice:77" }).first()).toBeVisible();
    await page.getByRole("button", { name: "Cluster: my-redis" }).click();
    await page.getByRole("menuitem", { name: "Edit connection" }).click();
    await expect(dialog).toContainText(`REDLOCK_NODES='rediss://:PASSWORD@127.0.0.1:${port}'`);
    await dialog.getByLabel("Read-only").check();
    await press("Save");
    await expect(page.getByRole("banner")).toContainText("read-only");
    await page.goto(`${running.url}/clusters`);
    await expect(page.getByText("Loading…")).toHaveCount(0);
    await page.getByRole("button", { name: "Edit my-redis" }).click();
    await press("Remove…");
    await press("Remove");
    await expect(page.getByRole("button", { name: "Cluster: Embedded" })).toBeVisible();
  },
);
