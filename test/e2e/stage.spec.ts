import { expect, type Page } from "@playwright/test";
import { expectNoViolationsInBothThemes } from "../support/browser/axe";
import { asNew, test } from "../support/browser/one-page";
import { type RunningConsole, startConsole } from "../support/console/console";

// The stage is shown on a projector, so it never scrolls, and four keys show what a quorum does.

let running: RunningConsole;
let page: Page;

test.beforeAll(async ({ sharedPage }) => {
  running = await startConsole();
  page = await asNew(sharedPage);
  await page.goto(`${running.url}/stage`);
});
test.afterAll(() => running.stop());

const headline = () => page.getByRole("heading", { level: 1 });

test("four keys show that three stopped nodes refuse a lock", async () => {
  await expect(headline()).toContainText("Five nodes keep the lock");
  for (const key of ["3", "4", "5"]) {
    await page.keyboard.press(key);
    await expect(page.getByRole("button", { name: `Node ${"abcde"[Number(key) - 1]}: stopped` })).toBeVisible();
  }
  await page.keyboard.press("Space");
  await expect(headline()).toContainText("2 of 5: refused, because 3 nodes are stopped.");
  expect((await running.cluster()).voting).toBe(2);
});

test("a click brings a node back, and Space takes the lock and gives it back", async () => {
  await page.getByRole("button", { name: "Node c" }).click();
  await expect(headline()).toContainText("so all the others must say yes");
  await page.keyboard.press("Space");
  await expect(headline()).toContainText("the lock is yours, because 3 of 5 nodes said yes.");
  const id = encodeURIComponent("redlock-console:stage");
  expect((await running.lock(id)).votes).toBe(3);
  await page.keyboard.press("Space");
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

test("the wallboard has one word for the state, and what is missing", async () => {
  await page.goto(`${running.url}/stage?wall=1`);
  await expect(headline()).toHaveText("Fragile");
  await expect(page.getByRole("list")).toContainText("2 nodes are down");
  await expect(page.getByRole("img", { name: /^The last 24 hours/ })).toBeVisible();
  await expectNoViolationsInBothThemes(page);
  await page.keyboard.press("Escape");
  await expect(headline()).toContainText("must say yes");
});

test("a scenario plays in steps of one sentence, and the last one is the lesson @long", async () => {
  await page.getByRole("button", { name: "Play a scenario" }).click();
  await page.getByRole("button", { name: "Why a replica is not enough" }).click();
  await expect(headline()).toContainText("follows", { timeout: 60_000 });
  // The run goes on for some seconds after its first steps are shown.
  await expect
    .poll(
      async () => {
        await page.keyboard.press("ArrowRight");
        return headline().textContent();
      },
      { timeout: 120_000 },
    )
    .toContain("Replication is asynchronous");
});
