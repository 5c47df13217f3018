import { defineConfig } from "@playwright/test";
import { CHROMIUM_ARGS } from "./support/browser/chromium";

/** Of what these show, `npm test` has tests without a browser. */
const LONG_FILES =
  /(bulk|clients|clusters|content-policy|lab|login|many-locks|overview|palette|proxy|shared-record|single-server|single-sign-on)\.spec/;

export default defineConfig({
  testDir: "./e2e",
  outputDir: "../test-results",
  // One more than a build server has cores, since some tests mostly wait. Each has a browser, and a console with five redis-servers.
  workers: 3,
  fullyParallel: false,
  timeout: 330_000,
  // A limit for a busy machine, not a measure of speed.
  expect: { timeout: 30_000 },
  reporter: [["list"]],
  use: {
    launchOptions: { executablePath: process.env.CHROMIUM_PATH ?? "/usr/bin/chromium", args: CHROMIUM_ARGS },
    viewport: { width: 1280, height: 900 },
    actionTimeout: 60_000,
    screenshot: "only-on-failure",
  },
  projects: [
    { name: "browser", grepInvert: [LONG_FILES, /@long/] },
    // Tests tagged @soak are longer here: see test/support/soak.ts.
    { name: "soak", grep: [LONG_FILES, /@soak/, /@long/] },
  ],
});
