import { readFile } from "node:fs/promises";
import { expect, type Page } from "@playwright/test";
import { expectNoViolations } from "../../support/browser/axe";
import { test } from "../../support/browser/one-page";
import { openPage } from "../../support/browser/open-page";
import { type RunningConsole, startConsole } from "../../support/console/console";

/** The longest scenario waits for a quarantine; the rest is a busy machine. */
const VERDICT_WITHIN_MS = 70_000;

// `npm run soak` plays every scenario without a browser. What is left to show here is that the page starts one and comes to its verdict.
const SCENARIOS = [
  { title: "Quorum loss", scenario: "five-masters", n: 3, seen: "killed (SIGKILL)" },
  { title: "Safe release", scenario: "single-instance", n: 1, seen: "two holders" },
];

let running: RunningConsole;

test.beforeAll(async () => {
  running = await startConsole();
});

test.afterAll(async () => {
  await running.stop();
});

/** The lab plays one run at a time: what a test leaves on would keep the next one from starting its own. */
test.afterEach(async () => {
  const { run } = await running.get<{ run: { id: string; isOn: boolean } | null }>("/api/v1/lab");
  if (run?.isOn !== true) return;
  // The page that started the run still drives it, and only the driver may end it.
  const viewer = "after-each";
  await running.send("POST", `/api/v1/lab/runs/${run.id}/driver`, { viewer });
  expect(await running.send("DELETE", `/api/v1/lab/runs/${run.id}?viewer=${viewer}`)).toMatchObject({ status: 200 });
});

const verdictOf = (page: Page) => page.getByRole("region", { name: "Result" });
/** The log is folded. */
const recordOf = (page: Page) => page.getByRole("region", { name: "Event log", includeHidden: true });

async function exportRun(page: Page, format: string): Promise<string> {
  await page.getByRole("button", { name: "Export", exact: true }).click();
  const [file] = await Promise.all([
    page.waitForEvent("download"),
    page.getByRole("menuitem", { name: format }).click(),
  ]);
  return readFile(await file.path(), "utf8");
}

async function expectMet(page: Page) {
  await expect(verdictOf(page).getByText("As expected")).toBeVisible({ timeout: VERDICT_WITHIN_MS });
  await expect(verdictOf(page).getByText("no", { exact: true })).toHaveCount(0);
}

for (const { title, scenario, n, seen } of SCENARIOS) {
  test(`${scenario}: from opening the page to the verdict`, async ({ page }) => {
    await openPage(page, `${running.url}/lab?predict=0`);
    await page.getByRole("radio", { name: new RegExp(title) }).check();
    if (n > 1) await page.getByLabel("Node count", { exact: true }).selectOption(String(n));
    await page.getByRole("button", { name: "Run", exact: true }).click();
    await expect(page.getByRole("heading", { name: new RegExp(`^${title}.*: ${n} node`) })).toBeVisible();
    await expectMet(page);
    await expect(recordOf(page)).toContainText(seen);
    expect(new URL(page.url()).searchParams.get("scenario") ?? "single-instance").toBe(scenario);
    await page.setViewportSize({ width: 360, height: 740 });
    expect(await page.evaluate(() => document.documentElement.scrollWidth)).toBeLessThanOrEqual(360);
  });
}

test("with the keyboard alone, narrow and without motion, from opening the page to the verdict", async ({ page }) => {
  await page.setViewportSize({ width: 360, height: 740 });
  await page.emulateMedia({ reducedMotion: "reduce" });
  await openPage(page, `${running.url}/lab`);
  const scenario = page.getByRole("combobox", { name: "Scenario" });
  await scenario.focus();
  // To the last one, and to the one before it.
  await page.keyboard.press("End");
  await page.keyboard.press("ArrowUp");
  await expect(scenario).toHaveValue("operator-hand");
  await tabTo(page, "Run");
  await page.keyboard.press("Enter");
  for (const question of ["The operator force-expires the lock", "Now the operator revokes"]) {
    const card = page.getByRole("region", { name: "Prediction" });
    await expect(card).toContainText(question, { timeout: VERDICT_WITHIN_MS });
    await expect(card).toBeFocused();
    await page.keyboard.press("Tab");
    await page.keyboard.press("Enter");
  }
  await expectMet(page);
  await expect(page.getByRole("region", { name: "Score" })).toContainText("Correct predictions: 1 of 2");
  expect(await page.evaluate(() => document.documentElement.scrollWidth)).toBeLessThanOrEqual(360);
});

test("foreseen, replayed, presented and saved, without a violation of axe", async ({ page }) => {
  await openPage(page, `${running.url}/lab/single-instance?seed=3&predict=1`);
  await page.getByRole("button", { name: "Run", exact: true }).click();
  const prediction = page.getByRole("region", { name: "Prediction" });
  await prediction.getByRole("button", { name: "Nobody's" }).click({ timeout: VERDICT_WITHIN_MS });
  await expect(prediction.getByText("Alice sends a plain DEL.")).toBeVisible({ timeout: VERDICT_WITHIN_MS });
  await expect(verdictOf(page).getByText("Checks appear when the run ends")).toBeVisible();
  await expect(recordOf(page)).not.toContainText("sent DEL");
  for (const colorScheme of ["light", "dark"] as const) {
    await page.emulateMedia({ colorScheme, reducedMotion: "reduce" });
    await expectNoViolations(page);
  }
  await prediction.getByRole("button", { name: "Refused" }).click();
  await expectMet(page);
  await expect(page.getByRole("region", { name: "Score" })).toContainText("Correct predictions: 1 of 2");
  await expectNoViolations(page);

  await page.getByRole("slider", { name: "Playback position" }).press("Home");
  await expect(verdictOf(page).getByText("Checks appear when the run ends")).toBeVisible();
  const hasBelief = async () => (await recordOf(page).textContent())?.includes("Alice acquired") ?? false;
  for (let steps = 0; steps < 10 && !(await hasBelief()); steps += 1) {
    await page.getByRole("button", { name: "Step forward" }).click();
  }
  await expect(recordOf(page)).toContainText("Alice acquired");
  await expect(recordOf(page)).not.toContainText("Bob acquired");
  await expect(page.getByRole("list", { name: "Clients" })).toContainText("Holds the lock");

  const { run } = JSON.parse(await exportRun(page, "JSON"));
  expect(run).toMatchObject({ scenario: "single-instance", seed: 3, state: "met" });
  expect(await exportRun(page, "SVG")).toContain("two holders");

  await page.getByRole("link", { name: "Present", exact: true }).click();
  await expect(page.getByText(/^Step 1 of/)).toBeVisible();
  await expect(page.getByRole("navigation", { name: "Pages" })).toBeHidden();
  for (let steps = 0; steps < 10; steps += 1) await page.keyboard.press("ArrowRight");
  await expect(page.getByRole("list", { name: "Protected resources" })).toContainText("2 holders: Bob and Carol");
  await page.getByRole("link", { name: "Exit" }).click();
  await expect(page.getByRole("heading", { name: /seed 3/ })).toBeVisible();
});

test("all nodes are to be seen beside an open question on a low screen", async ({ page }) => {
  await page.setViewportSize({ width: 1280, height: 720 });
  await page.goto(`${running.url}/lab/crash-restart?present=1&seed=9&predict=1`);
  await expect(page).toHaveURL(/\/stage\?/);
  await page.getByRole("button", { name: /^Run/ }).click();
  await expect(page.getByRole("region", { name: "Prediction" })).toBeVisible({ timeout: VERDICT_WITHIN_MS });
  const nodes = page.getByRole("list", { name: "Nodes" }).getByRole("listitem");
  await expect(nodes).toHaveCount(5);
  for (const node of await nodes.all()) await expect(node).toBeInViewport({ ratio: 1 });
});

test("the sandbox: two pages see one run; one drives and does harm, the other one takes over and ends it", async ({
  page,
  context,
}) => {
  const address = `${running.url}/lab?scenario=sandbox&seed=5&n=3`;
  const other = await context.newPage();
  await Promise.all([openPage(page, address), openPage(other, address)]);
  await page.getByRole("button", { name: "Run", exact: true }).click();
  const commands = page.getByRole("region", { name: "Commands" });
  await expect(recordOf(page)).toContainText("The sandbox is open", { timeout: VERDICT_WITHIN_MS });
  await expectNoViolations(page);
  await commands.getByRole("group", { name: "node a" }).getByRole("button", { name: "kill" }).click();
  await expect(recordOf(other)).toContainText(/node a killed/i, { timeout: VERDICT_WITHIN_MS });
  await other.getByRole("button", { name: "Take control", exact: true }).click();
  await expect(page.getByText("Controlled by another page. Viewers: 2.")).toBeVisible();
  await other.getByRole("button", { name: "End and check", exact: true }).click();
  for (const each of [page, other]) {
    await expect(verdictOf(each).getByText("As expected")).toBeVisible({ timeout: VERDICT_WITHIN_MS });
  }
  await other.close();
});

test("an earlier run is opened from the list, and by its address from another page, while a newer one is there", async ({
  page,
  context,
}) => {
  const play = async (seed: number) => {
    const { body } = await running.send("POST", "/api/v1/lab/runs", { scenario: "five-masters", seed, n: 1 });
    return (body.data as unknown as { id: string }).id;
  };
  const earlier = await play(11);
  const isOver = async () => (await running.get<{ state: string }>(`/api/v1/lab/runs/${earlier}`)).state === "met";
  await expect.poll(isOver, { timeout: VERDICT_WITHIN_MS }).toBe(true);
  await play(12);
  await openPage(page, `${running.url}/lab?scenario=five-masters`);
  await expect(page.getByRole("heading", { name: /seed 12/ })).toBeVisible();
  await page.getByText(/^Recent runs/).click();
  await page.locator(`a[href*="run=${earlier}"]`).click();
  await expect(page.getByRole("heading", { name: /seed 11/ })).toBeVisible();
  await expectMet(page);
  const other = await context.newPage();
  await openPage(other, page.url());
  await expect(other.getByRole("heading", { name: /seed 11/ })).toBeVisible();
  await expectNoViolations(other);
  await other.close();
  await page.goBack();
  await expect(page.getByRole("heading", { name: /seed 12/ })).toBeVisible();
});

/** Presses Tab until the button that begins so has the focus. It must be near. */
async function tabTo(page: Page, begins: string) {
  const reached: string[] = [];
  while (reached.length < 6) {
    await page.keyboard.press("Tab");
    const text = await page.evaluate(() => document.activeElement?.textContent ?? "");
    if (text.startsWith(begins)) return;
    reached.push(text.slice(0, 30));
  }
  throw new Error(`no button "${begins}" after ${reached.length} presses of Tab, but: ${reached.join(" | ")}`);
}
