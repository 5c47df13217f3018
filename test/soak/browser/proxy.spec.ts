// The console as companies offer it: below a path of an nginx, with the configuration of the manual.

import { expect, type Page } from "@playwright/test";
import { test } from "../../support/browser/one-page";
import { openPage } from "../../support/browser/open-page";
import { type RunningConsole, redisCli, startConsole } from "../../support/console/console";
import { manualConfiguration, type RunningNginx, startNginx } from "../../support/servers/nginx";

const PATH = "/locks-console";
/** One every five seconds: for three minutes, while nginx ends a connection that is idle for one. */
const PINGS = 36;

let running: RunningConsole;

test.beforeAll(async () => {
  running = await startConsole({
    REDLOCK_BASE_PATH: PATH,
    REDLOCK_TRUSTED_PROXIES: "127.0.0.1",
    REDLOCK_ALLOW_INSECURE: "1",
  });
});

test.afterAll(async () => {
  await running.stop();
});

/** Sets a lock past the console. Then it appears on the page, which is behind a proxy, and can be force-expired there. */
async function expectToShowAndFree(page: Page, resource: string) {
  const { nodes } = await running.cluster();
  for (const node of nodes) await redisCli(node.address, "SET", resource, "0123456789abcdef", "PX", "600000");
  await page.getByRole("link", { name: resource }).click();
  await expect(page).toHaveURL(new RegExp(`${PATH}/locks/${encodeURIComponent(resource)}$`));
  await page.getByRole("button", { name: "Force-expire…" }).click();
  const dialog = page.getByRole("dialog");
  await dialog.getByRole("button", { name: "holder crashed" }).click();
  await dialog.getByRole("button", { name: "Force-expire", exact: true }).click();
  await expect(dialog.getByRole("status")).toContainText("Force-expired");
}

/** What went wrong on a page, and what it requested elsewhere than below the path. */
function problemsOf(page: Page): string[] {
  const problems: string[] = [];
  page.on("pageerror", (error) => problems.push(String(error)));
  page.on("response", (response) => {
    const { pathname } = new URL(response.url());
    const isBelow = pathname === PATH || pathname.startsWith(`${PATH}/`);
    if (!isBelow || response.status() >= 400) problems.push(`${response.status()} ${pathname}`);
  });
  return problems;
}

for (const { title, configure } of [
  { title: "that keeps the path", configure: (text: string) => text },
  {
    title: "that removes the path",
    configure: (text: string) => text.replace(/(location .+?) \{/, "$1/ {").replace(/(proxy_pass .+?);/, "$1/;"),
  },
]) {
  test(`behind an nginx ${title}, pages work, show changes at once, and free a lock`, async ({ page }) => {
    const nginx: RunningNginx = await startNginx(configure(manualConfiguration(running.url)));
    try {
      const problems = problemsOf(page);
      await openPage(page, nginx.url + PATH);
      const current = page.getByRole("navigation", { name: "Pages" }).locator("[aria-current=page]");
      await expect(current).toHaveText("Overview");
      for (const name of ["Nodes", "History", "Lab", "Locks"]) {
        await page.getByRole("navigation").getByRole("link", { name }).first().click();
        await expect(page).toHaveURL(new RegExp(`${PATH}/${name.toLowerCase()}`));
        await expect(page.getByRole("heading", { name, level: 1 })).toBeVisible();
      }
      await expectToShowAndFree(page, "orders:42");
      expect(problems).toEqual([]);
    } finally {
      await nginx.stop();
    }
  });
}

test("an unused connection stays open for longer than the 60 s of a proxy", async () => {
  const { headers } = await fetch(`${running.url}${PATH}/healthz`);
  const [, seconds] = /timeout=(\d+)/.exec(headers.get("keep-alive") ?? "") ?? [];
  expect(Number(seconds)).toBeGreaterThan(60);
});

test("a page stays connected through an nginx that ends idle connections", async ({ page }) => {
  const nginx = await startNginx(manualConfiguration(running.url));
  try {
    const streams: string[] = [];
    page.on("request", (request) => {
      if (request.url().includes("/api/v1/events")) streams.push(request.url());
    });
    await openPage(page, `${nginx.url}${PATH}/locks`);
    const opened = streams.length;
    // The stream of the lab sends only pings while no scenario runs.
    const errors = await page.evaluate(
      ([url = "", count]) =>
        new Promise<number>((resolve) => {
          const source = new EventSource(url);
          let [left, failed] = [Number(count), 0];
          source.onerror = () => {
            failed += 1;
          };
          source.addEventListener("ping", () => {
            left -= 1;
            if (left > 0) return;
            source.close();
            resolve(failed);
          });
        }),
      [`${PATH}/api/v1/lab/events`, String(PINGS)],
    );
    // A page changes its stream while its parts load. Only a reconnection repeats a URL.
    const repeated = streams.filter((url, index) => index >= opened && streams.indexOf(url) < index);
    expect({ errors, repeated }).toEqual({ errors: 0, repeated: [] });
    await expectToShowAndFree(page, "orders:43");
  } finally {
    await nginx.stop();
  }
});
