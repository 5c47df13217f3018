import { expect, type Page } from "@playwright/test";
import axe, { type RunOnly } from "axe-core";

const WCAG_2_2_AA: RunOnly = { type: "tag", values: ["wcag2a", "wcag2aa", "wcag21aa", "wcag22aa"] };
/** Those of its rules whose result a theme can change. */
const COLOR_RULES: RunOnly = { type: "rule", values: ["color-contrast", "link-in-text-block"] };

/**
 * Fails with the rules of WCAG 2.2 AA that the page breaks, and where: page, theme, width and element.
 *
 * @param within selector of the part that is checked
 */
export async function expectNoViolations(page: Page, within = "html", runOnly = WCAG_2_2_AA) {
  // Not with @axe-core/playwright: it loads axe several times for each check, which takes longer than the check.
  if (!(await page.evaluate(() => "axe" in window))) await page.evaluate(axe.source);
  const violations = await page.evaluate(
    async ([selector, rules]) => {
      // A link that is half under the header where the page happens to be scrolled is no small target.
      window.scrollTo({ top: 0, behavior: "instant" });
      const { axe: inPage } = window as unknown as { axe: typeof axe };
      const found = await inPage.run(selector, { resultTypes: ["violations"], runOnly: rules });
      return found.violations.map(({ id, nodes }) => `${id}: ${nodes.map(({ target }) => target).join(" | ")}`);
    },
    [within, runOnly] as const,
  );
  const theme = await page.locator("html").getAttribute("data-theme");
  expect(violations, `${page.url()}, ${theme}, ${page.viewportSize()?.width} px wide`).toEqual([]);
}

/** The same in the light and in the dark theme of a page that follows the system. */
export async function expectNoViolationsInBothThemes(page: Page, within?: string) {
  for (const colorScheme of ["light", "dark"] as const) {
    await page.emulateMedia({ colorScheme });
    await expect(page.locator("html")).toHaveAttribute("data-theme", colorScheme);
    await expectNoViolations(page, within, colorScheme === "light" ? WCAG_2_2_AA : COLOR_RULES);
  }
}
