import type { Page } from "@playwright/test";

/** What the policy has blocked on a page since now, and the errors of its scripts. */
export function reportsOf(page: Page): readonly string[] {
  const reports: string[] = [];
  page.on("pageerror", (error) => reports.push(String(error)));
  page.on("console", (message) => {
    if (message.text().includes("Content Security Policy")) reports.push(message.text());
  });
  return reports;
}
