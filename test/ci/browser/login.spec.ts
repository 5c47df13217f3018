import { expect, type Page } from "@playwright/test";
import { expectNoViolationsInBothThemes } from "../../support/browser/axe";
import { test } from "../../support/browser/one-page";
import { SOAK_ONLY } from "../../support/browser/soak-only";
import { type RunningConsole, redisCli, startConsole } from "../../support/console/console";
import { quickHash } from "../../support/fakes/quick-hash";

const PASSWORD = "correct horse";
const LOCK = "/locks/orders%3A42";

let running: RunningConsole;

test.beforeAll(async () => {
  const password = quickHash(PASSWORD);
  const users = ["viewer", "operator", "admin"].map((role) => ({ name: `the ${role}`, role, password }));
  running = await startConsole({ REDLOCK_USERS: JSON.stringify(users) });
});

test.afterAll(async () => {
  await running.stop();
});

async function logIn(page: Page, name: string, password = PASSWORD) {
  await page.getByLabel("Name", { exact: true }).fill(name);
  await page.getByLabel("Password").fill(password);
  await page.getByRole("button", { name: "Log in" }).click();
}

/** Opens a page, logs in where it leads, and waits until the page is there and its scripts run. */
async function enter(page: Page, path: string, name: string) {
  await page.goto(running.url + path);
  await logIn(page, name);
  await expect(page.locator("[data-connection=live]").filter({ visible: true })).toBeVisible();
}

/** Status of a request that the page's own buttons would send. */
function statusOf(page: Page, path: string, body: object): Promise<number> {
  return page.evaluate(async ([url, text]) => (await fetch(url, { method: "POST", body: text })).status, [
    `/api/v1${path}`,
    JSON.stringify(body),
  ] as const);
}

test("a page without a login leads to the login page, which says what is wrong and leads back", async ({ page }) => {
  await page.goto(`${running.url}/locks?q=orders`);
  await expect(page).toHaveURL(/\/login\?next=/);
  await expectNoViolationsInBothThemes(page);
  await logIn(page, "the viewer", "wrong");
  await expect(page.getByRole("alert").filter({ hasText: "Invalid name or password." })).toBeVisible();
  await logIn(page, "the viewer");
  await expect(page).toHaveURL(`${running.url}/locks?q=orders`);
  await expect(page.getByRole("banner")).toContainText("the viewer");
});

for (const { role, lock, nodes } of [
  { role: "viewer", lock: false, nodes: false },
  { role: "operator", lock: true, nodes: false },
  { role: "admin", lock: true, nodes: true },
]) {
  test(
    `the ${role} sees the reason at what is not allowed, the server refuses it, and the logout ends all`,
    role === "operator" ? {} : SOAK_ONLY,
    async ({ page }) => {
      await enter(page, LOCK, `the ${role}`);
      const acquire = page.getByRole("button", { name: /^Acquire…/ });
      await expect(acquire).toHaveAccessibleName(lock ? "Acquire…" : /requires the operator role; yours is viewer/);
      const wanted = { resources: ["orders:42"], ttlMs: 100 };
      expect(await statusOf(page, "/locks", wanted)).toBe(lock ? 200 : 403);
      // An allowed request is refused for its fault, which does not exist.
      expect(await statusOf(page, "/cluster/nodes/a/faults", { fault: "none" })).toBe(nodes ? 400 : 403);
      await page.getByRole("button", { name: "Log out" }).click();
      await expect(page).toHaveURL(/\/login\?next=/);
      expect(await statusOf(page, "/locks", wanted)).toBe(401);
    },
  );
}

test(
  "when the session ends, a dialog keeps what was typed, and works again after the login",
  SOAK_ONLY,
  async ({ page }) => {
    await enter(page, "/locks", "the operator");
    await page.getByRole("button", { name: "Acquire a lock" }).first().click();
    const form = page.getByRole("dialog", { name: /Acquire/ });
    await form.getByLabel("Lock names").fill("typed:before");
    await page.evaluate(() => fetch("/api/v1/session", { method: "DELETE" }));
    const again = page.getByRole("dialog", { name: "Session expired" });
    await expect(again).toBeVisible();
    await expect(page.getByLabel("Lock names")).toBeHidden();
    await logIn(page, "the operator");
    await expect(again).toHaveCount(0);
    await expect(form.getByLabel("Lock names")).toHaveValue("typed:before");
    await form.getByRole("button", { name: "Acquire", exact: true }).click();
    await expect(form).toContainText(/Acquired|held/i);
  },
);

test("an ended session hides the data, and a viewer's login leaves nothing of the operator in any tab", async ({
  page,
}) => {
  const sessionId = "k3v9q0d7m2x8c5b1n6z4t7r2ya";
  const name = `PHPREDIS_SESSION:${sessionId}_LOCK`;
  await enter(page, "/locks", "the operator");
  const cluster = await page.evaluate(async () => (await (await fetch("/api/v1/cluster")).json()).data);
  for (const { address } of cluster.nodes) await redisCli(address, "SET", name, "host|1", "PX", "600000");
  await page.getByRole("button", { name: "Acquire a lock" }).first().click();
  const form = page.getByRole("dialog", { name: /Acquire/ });
  await form.getByLabel("Lock names").fill("of:the:operator");
  await form.getByRole("button", { name: "Acquire", exact: true }).click();
  const readStorage = () => page.evaluate(() => JSON.stringify({ ...sessionStorage }));
  await expect.poll(readStorage).toContain("of:the:operator");
  const other = await page.context().newPage();
  try {
    await other.goto(`${running.url}/locks`);
    await expect(other.locator("[data-connection=live]").filter({ visible: true })).toBeVisible();
    const rowsOf = (tab: Page) => tab.getByText(sessionId).filter({ visible: true });
    for (const tab of [page, other]) await expect(rowsOf(tab).first()).toBeVisible();
    await page.evaluate(() => fetch("/api/v1/session", { method: "DELETE" }));
    for (const tab of [page, other]) {
      await expect(tab.getByRole("dialog", { name: "Session expired" })).toBeVisible();
      await expect(rowsOf(tab)).toHaveCount(0);
    }
    await logIn(page, "the viewer");
    for (const tab of [page, other]) {
      await expect(tab.getByRole("banner")).toContainText("the viewer (viewer)");
      await expect(tab.getByText("PHPREDIS_SESSION:hidden-").first()).toBeVisible();
      expect(await tab.content()).not.toContain(sessionId);
    }
    await expect.poll(readStorage).not.toContain("of:the:operator");

    // No request of the first tab is refused here: only the other tab can tell it of the change.
    await other.goto(`${running.url}/login`);
    await logIn(other, "the admin");
    await expect(page.getByRole("banner")).toContainText("the admin (admin)");
  } finally {
    await other.close();
  }
});
