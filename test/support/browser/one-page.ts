import { test as base, type Page } from "@playwright/test";

const DESKTOP = { width: 1280, height: 900 };

/**
 * Tests that share one page with each other and with those of other files: a new page compiles all scripts again, which takes more than a second of
 * processor time. Each test opens an address of its own in it, or goes on where the one before it ended.
 */
export const test = base.extend<object, { sharedPage: Page }>({
  sharedPage: [
    async ({ browser }, use) => {
      const context = await browser.newContext({ viewport: DESKTOP, reducedMotion: "reduce" });
      await use(await context.newPage());
      await context.close();
    },
    { scope: "worker" },
  ],
  page: async ({ sharedPage }, use) => {
    await asNew(sharedPage);
    await use(sharedPage);
    await sharedPage.unrouteAll({ behavior: "ignoreErrors" });
  },
});

/** Undoes what tests of other files have set. For a file that uses the page in `beforeAll`. */
export async function asNew(page: Page): Promise<Page> {
  await page.setViewportSize(DESKTOP);
  await page.emulateMedia({ colorScheme: "light" });
  await page.context().clearCookies();
  return page;
}
