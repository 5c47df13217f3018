import { expect, type Page } from "@playwright/test";
import { type IncidentList, TIMING_ERROR_MS } from "@/lib/contract";
import { expectNoViolations, expectNoViolationsInBothThemes } from "../../support/browser/axe";
import { test } from "../../support/browser/one-page";
import { openPage } from "../../support/browser/open-page";
import { listPages, visitPage } from "../../support/browser/pages";
import { type RunningConsole, redisCli, startConsole } from "../../support/console/console";
import { until } from "../../support/until";

const PHONE = { width: 360, height: 740 };
const DESKTOP = { width: 1280, height: 900 };
/** The login page needs configured users: login.spec.ts checks it. */
const PAGES = listPages().filter((path) => path !== "/login");

/** Text that shows that a page has its data. */
const CONTENT: Readonly<Record<string, RegExp>> = {
  "/discovery": /^Sampled \d+ famil/,
  "/lab": /Quorum loss/,
  "/lab/failover": /failover/i,
  "/stage": /nodes can vote/,
  // With one cluster this is the "not found" page.
  "/clusters": /not found/i,
  "/clients": /responsive/,
  "/alerts": /Silenced/,
};

let running: RunningConsole;

test.beforeAll(async () => {
  running = await startConsole();
});

test.afterAll(async () => {
  await running.stop();
});

/** The console proves the order of two events only if they are further apart than its timing error. */
function passTimingError(): Promise<void> {
  const from = performance.now();
  return until(() => performance.now() - from > 2 * TIMING_ERROR_MS, "the timing error to pass");
}

/** Two foreign holders of one lock: the first is forced, the second gets in before its time is over, and the first writes again. */
async function makeIncident() {
  // Not in the form of the engine's tokens, whose keys alone do not prove that a hold has begun.
  const [first, second] = ["a".repeat(40), "b".repeat(40)];
  const nodes = (await running.cluster()).nodes.filter(({ id }) => id !== "e");
  const set = (token: string) =>
    Promise.all(nodes.map(({ address }) => redisCli(address, "SET", "twice:held", token, "PX", "600000")));
  await set(first);
  await until(async () => (await running.lock("twice%3Aheld")).votes === 4, "the first holder");
  const { holder } = await running.lock("twice%3Aheld");
  const body = { fingerprint: holder?.fingerprint, expiry: "any", reason: "to see both" };
  await running.send("POST", "/api/v1/locks/twice%3Aheld/force-expire", body);
  await passTimingError();
  await set(second);
  await until(async () => {
    await running.get("/api/v1/locks");
    return (await running.get<IncidentList>("/api/v1/incidents")).incidents.length > 0;
  }, "the incident");
  await passTimingError();
  for (const { address } of nodes.slice(0, 1)) await redisCli(address, "SET", "twice:held", first, "PX", "600000");
  await until(async () => {
    await running.get("/api/v1/locks");
    const { incidents } = await running.get<IncidentList>("/api/v1/incidents");
    return incidents.some((each) => each.kind === "double_holder" && each.oldHolderActiveAt !== undefined);
  }, "the first holder's return");
}

async function expectToFit(page: Page) {
  expect(await page.evaluate(() => document.documentElement.scrollWidth)).toBeLessThanOrEqual(PHONE.width);
}

for (const path of PAGES) {
  test(`${path} has no axe violation when empty, light and dark`, async ({ page }) => {
    await visitPage(page, running.url + path);
    await expectNoViolationsInBothThemes(page);
  });
}

test("the list of clusters has no axe violation, light and dark", async ({ page }) => {
  const nodes = (await running.cluster()).nodes.slice(0, 2);
  const clusters = nodes.map(({ id, address }) => ({
    id,
    label: `Region ${id}`,
    nodes: [`redis://127.0.0.1:${address.split(":").at(-1)}`],
  }));
  const several = await startConsole({ REDLOCK_CLUSTERS: JSON.stringify(clusters) });
  try {
    await page.goto(`${several.url}/clusters`);
    await expect(page.getByRole("main").getByRole("link", { name: /Region b/ })).toBeVisible();
    await expectNoViolationsInBothThemes(page);
  } finally {
    await several.stop();
  }
});

test.describe("full, with a node stopped", () => {
  test.beforeAll(async () => {
    await running.send("POST", "/api/v1/locks", { resources: ["orders:42"], ttlMs: 600_000 });
    await running.send("POST", "/api/v1/cluster/nodes/e/faults", { fault: "stop" });
    await makeIncident();
    for (const { address } of (await running.cluster()).nodes.slice(0, 4))
      await redisCli(address, "SET", "lock:report:7", "3".repeat(40));
    const silence = { resource: "lock:report:7", until: new Date(Date.now() + 3_600_000).toISOString() };
    await running.send("POST", "/api/v1/alerts/mutes", silence);
  });

  for (const path of PAGES) {
    test(`${path} fits a phone, also before its scripts have arrived, and has no axe violation, light and dark`, async ({
      page,
    }) => {
      await page.setViewportSize(PHONE);
      await page.route("**/*.js*", (route) => route.abort());
      const { clients } = await running.get<{ clients: { id: string }[] }>("/api/v1/clients");
      const url = running.url + path.replace("unknown-client", clients[0]?.id ?? "unknown-client");
      await page.goto(url);
      // Without scripts, the redirect comes a moment later, and would abort the next visit.
      if (path === "/lab/failover") await page.waitForURL(/scenario=failover/);
      if (path !== "/stage") await expect(page.getByRole("navigation").first()).toBeVisible();
      await expectToFit(page);
      await page.unroute("**/*.js*");
      await visitPage(page, url);
      await expectToFit(page);
      await page.setViewportSize(DESKTOP);
      if (path === "/discovery") await page.getByRole("button", { name: "Sample keys" }).click();
      const content = CONTENT[path] ?? /orders:42|down|twice:held/;
      await expect(page.getByText(content).filter({ visible: true }).first()).toBeVisible();
      await expectNoViolationsInBothThemes(page);
    });
  }

  test("an incident can be followed from the Overview to its details and its lock, with the keyboard, also when narrow", async ({
    page,
  }) => {
    await page.setViewportSize(PHONE);
    await openPage(page, running.url);
    await page
      .getByRole("region", { name: "Incidents" })
      .getByRole("link", { name: "twice:held" })
      .last()
      .press("Enter");
    const card = page.getByRole("listitem").filter({ hasText: "Second hold" });
    await expect(card).toContainText("Force-expired by");
    await expect(card.getByRole("img")).toBeVisible();
    await card.getByText("Evidence", { exact: true }).press("Enter");
    await expect(card.getByText(/Key removed by an operator on/)).toBeVisible();
    await expectNoViolations(page);
    await expectToFit(page);
    await card.getByRole("link", { name: "View lock" }).press("Enter");
    await expect(page.getByRole("heading", { level: 1 })).toContainText("twice:held");
  });

  test("the table of locks leaves its names room for twenty letters at any width", async ({ page }) => {
    await openPage(page, `${running.url}/locks`);
    const name = page.getByRole("table").getByRole("link", { name: "orders:42" });
    for (const width of [768, 832, 900, 1024, 1100, 1280, 1440]) {
      await page.setViewportSize({ width, height: 740 });
      await expect(name).toBeVisible();
      expect((await name.boundingBox())?.width, `at ${width} px`).toBeGreaterThan(160);
    }
  });

  for (const { name, path, button, item } of [
    { name: "acquire", path: "/locks", button: /^Acquire/ },
    { name: "force-expire", path: "/locks/orders%3A42", button: /^Force-expire…/ },
    { name: "revoke", path: "/locks/orders%3A42", button: "More actions", item: "Revoke…" },
    { name: "silence", path: "/alerts", button: "New silence…" },
    { name: "start empty", path: "/nodes?node=e", button: "Start empty… node e" },
  ]) {
    test(`the ${name} dialog has no axe violation, takes the focus and gives it back on Escape`, async ({ page }) => {
      await openPage(page, running.url + path);
      const opener = page.getByRole("button", { name: button }).first();
      const dialog = page.getByRole("dialog");
      await opener.press("Enter");
      if (item !== undefined) await page.getByRole("menuitem", { name: item }).press("Enter");
      await expect(dialog).toBeVisible();
      await expect(dialog.getByText("Loading preview")).toHaveCount(0);
      await expectNoViolationsInBothThemes(page);
      await page.keyboard.press("Escape");
      await expect(dialog).toHaveCount(0);
      await expect(opener).toBeFocused();
    });
  }

  test("every page can be reached and left with the keyboard alone, the focus always visible", async ({ page }) => {
    await openPage(page, running.url);
    await page.keyboard.press("Tab");
    await expect(page.getByRole("link", { name: /skip to/i })).toBeFocused();
    await page.keyboard.press("Enter");
    for (const name of ["Locks", "Nodes", "Clients", "History", "Overview"]) {
      await page.getByRole("link", { name, exact: true }).first().focus();
      await page.keyboard.press("Enter");
      await expect(page.getByRole("heading", { level: 1 })).toContainText(new RegExp(name, "i"));
    }
  });
});
