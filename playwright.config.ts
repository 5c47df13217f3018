import { defineConfig } from "@playwright/test";
import { requireProgram } from "./lib/setup/programs/find.mjs";
import { CHROMIUM_ARGS } from "./test/support/browser/chromium";
import { isolateFromSettings } from "./test/support/environment.mjs";

isolateFromSettings();
// Workers inherit it, and so do not search again.
process.env.CHROMIUM_PATH ||= requireProgram("chromium");

/** Of what these show, `npm test` has tests without a browser. */
const LONG_FILES =
  /(bulk|clients|clusters|content-policy|lab|login|many-locks|overview|palette|proxy|shared-record|single-server|single-sign-on)\.spec/;

/** Waits for three minutes, so it starts first, in an additional worker. */
const WAITING_FILE = "proxy.spec.ts";

const SOAK_TESTS = [LONG_FILES, /@long/];

/** One more than a build server has cores, since some tests mostly wait. Each has a browser, and a console with five redis-servers. */
const WORKERS = 3;

export default defineConfig({
  testDir: "test/e2e",
  workers: WORKERS + 1,
  fullyParallel: false,
  timeout: 330_000,
  // A limit for a busy machine, not a measure of speed.
  expect: { timeout: 30_000 },
  reporter: [["list"]],
  use: {
    launchOptions: { executablePath: process.env.CHROMIUM_PATH, args: CHROMIUM_ARGS },
    viewport: { width: 1280, height: 900 },
    actionTimeout: 60_000,
    screenshot: "only-on-failure",
  },
  projects: [
    { name: "browser", grepInvert: SOAK_TESTS, workers: WORKERS },
    { name: "soak-waiting", grep: SOAK_TESTS, testMatch: WAITING_FILE, workers: 1 },
    { name: "soak", grep: SOAK_TESTS, testIgnore: WAITING_FILE, workers: WORKERS },
  ],
});
