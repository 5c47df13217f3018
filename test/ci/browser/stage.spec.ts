import { expect, type Page } from "@playwright/test";
import type { Lab } from "@/lib/contract";
import { expectNoViolationsInBothThemes } from "../../support/browser/axe";
import { asNew, test } from "../../support/browser/one-page";
import { type RunningConsole, startConsole } from "../../support/console/console";

// Present mode is shown on a projector and operated by keyboard. The tests continue each other.

let running: RunningConsole;
let page: Page;

test.beforeAll(async ({ sharedPage }) => {
  running = await startConsole();
  page = await asNew(sharedPage);
  await page.goto(`${running.url}/stage`);
});
test.afterAll(() => running.stop());

const headline = () => page.getByRole("heading", { level: 1 });

const client = (name: string) => page.getByRole("listitem", { name });

test("by keyboard alone, two clients compete and the quorum is lost and regained", async () => {
  const id = encodeURIComponent("redlock-console:stage");
  await expect(page.getByRole("button", { name: /^Node .: free/ })).toHaveCount(5);
  await page.keyboard.press("a");
  await expect(headline()).toContainText("Alice acquired the lock");
  await page.keyboard.press("b");
  await expect(headline()).toHaveText("Bob was refused: Alice holds the lock");
  await expect(client("Alice")).toContainText("Holds the lock");
  await expect(client("Bob")).toContainText("Refused");
  await expect(page.getByRole("button", { name: /^Node .: Alice/ })).toHaveCount(5);
  await page.keyboard.press("Space");
  await expect(headline()).toHaveText("Alice released the lock");
  await expect(page.getByRole("button", { name: /^Node .: free/ })).toHaveCount(5);

  for (const key of ["3", "4", "5"]) {
    await page.keyboard.press(key);
    await expect(page.getByRole("button", { name: `Node ${"abcde"[Number(key) - 1]}: down` })).toBeVisible();
  }
  await expect(headline()).toHaveText("Quorum lost: 2 of 5 nodes can vote, 3 needed");
  await page.keyboard.press("b");
  await expect(headline()).toContainText("Bob was refused: no quorum");
  expect((await running.cluster()).voting).toBe(2);

  await page.keyboard.press("3");
  await expect(headline()).toHaveText("3 of 5 nodes can vote, 3 needed");
  await page.keyboard.press("b");
  await expect(headline()).toHaveText("Bob acquired the lock: 3 votes, 3 needed");
  expect((await running.lock(id)).votes).toBe(3);
  await page.keyboard.press("b");
  await expect.poll(async () => (await running.lock(id)).verdict).toBe("free");
});

test("it fits screens from a phone to a projector without scrolling, and has no axe violation", async () => {
  for (const [width, height] of [
    [390, 844],
    [1280, 720],
    [1920, 1080],
  ] as const) {
    await page.setViewportSize({ width, height });
    const isCut = () =>
      page.locator("[data-stage]").evaluate(({ scrollWidth, scrollHeight, clientWidth, clientHeight }) => {
        return scrollWidth > clientWidth || scrollHeight > clientHeight;
      });
    // The discs move to their new places.
    await expect.poll(isCut, `${width} × ${height}`).toBe(false);
  }
  await expectNoViolationsInBothThemes(page);
});

test("the wallboard shows the state and what is missing", async () => {
  await page.goto(`${running.url}/stage?wall=1`);
  await expect(headline()).toHaveText("At risk");
  await expect(page.getByRole("list")).toContainText(/2 nodes (are )?down/);
  await expect(page.locator("span[data-off]").first()).toHaveCSS("text-decoration-line", "none");
  await expect(page.getByRole("img", { name: /^Last 24 hours/ })).toBeVisible();
  await expectNoViolationsInBothThemes(page);
  await page.keyboard.press("Escape");
  await expect(headline()).toContainText("3 needed");
});

test("the fencing scenario shows the late write overwrite one resource and be rejected by the other", async () => {
  const { scenarios } = await running.get<Lab>("/api/v1/lab");
  const { title = "", expected = "" } = scenarios.find(({ id }) => id === "sleeping-client") ?? {};
  await page.getByRole("button", { name: "Scenarios" }).click();
  await page.getByRole("button", { name: title }).click();
  await expect(page.getByText(/^Step 1 of/)).toBeVisible({ timeout: 60_000 });
  await page.keyboard.press("ArrowLeft");
  await expect(page.getByText("Step 1 of 7", { exact: true })).toBeVisible({ timeout: 60_000 });
  await page.keyboard.press("ArrowRight");
  await expect(client("Alice")).toContainText("Believes it holds the lock");
  await page.keyboard.press("ArrowRight");
  const resources = page.getByRole("list", { name: "Protected resources" }).getByRole("listitem");
  await expect(resources).toContainText(["Alice overwrote Bob's value", /Alice's write rejected.*#1 < #2/]);
  await expect(client("Bob")).toContainText("Holds the lock");
  await expectNoViolationsInBothThemes(page);
  for (let step = 3; step < 7; step += 1) await page.keyboard.press("ArrowRight");
  await expect(headline()).toHaveText(expected);
});
