import { randomUUID } from "node:crypto";
import { fileURLToPath } from "node:url";
import react from "@vitejs/plugin-react";
import { defineConfig, type TestUserConfig } from "vitest/config";
import { isolateFromSettings } from "./test/support/environment.mjs";

isolateFromSettings();

const root = fileURLToPath(new URL(".", import.meta.url));

const alias = {
  "@": root.replace(/\/$/, ""),
  // Next replaces this package at build time; outside Next importing it would throw.
  "server-only": `${root}test/support/fakes/empty.ts`,
};

/** Files share modules and globals, which halves the time. So each test must undo what it changes, and `vi.mock` needs `test/isolated`. */
const SHARED = { isolate: false, setupFiles: ["test/support/seed.ts", "test/support/one-process.ts"] };
const long = (TEST_FOLDER: string) => ({ testTimeout: 600_000, env: { TEST_FOLDER, TEST_RUN: randomUUID() } });

/** Tests with servers mostly wait, so they get more workers than there are cores. */
const WITH_SERVERS = { maxWorkers: 4 };

/** The files in `test/ci` that can share a process. */
const CONSOLE_TESTS = "test/ci/{access,alerts,api,cli,failover,history,lab,locks,masters,trace}/**/*.test.ts";

/** Their holders must reclaim within 2s of real time, so they run while no other tests compete for the processors. */
const GUARD_TESTS = "test/ci/engine/default-guard-*.test.ts";

/** The projects run in this order. test/README.md says which command runs which folder. */
const PROJECTS: Record<string, TestUserConfig> = {
  unit: { ...SHARED, include: ["test/unit/**/*.test.ts"] },
  component: {
    include: ["test/unit/**/*.test.tsx"],
    isolate: false,
    environment: "happy-dom",
    setupFiles: ["test/support/seed.ts", "test/support/web-storage.ts"],
    alias: { "next/navigation": `${root}test/support/fakes/next-navigation.ts` },
  },
  isolated: { ...WITH_SERVERS, include: ["test/isolated/**/*.test.ts"] },
  integration: { ...SHARED, ...WITH_SERVERS, include: ["test/integration/**/*.test.ts"] },
  ci: {
    ...long("ci"),
    ...WITH_SERVERS,
    include: ["test/ci/**/*.test.ts"],
    exclude: ["test/ci/simulation/**", CONSOLE_TESTS, GUARD_TESTS],
  },
  console: { ...SHARED, ...long("ci"), ...WITH_SERVERS, include: [CONSOLE_TESTS] },
  guard: { ...long("ci"), ...WITH_SERVERS, include: [GUARD_TESTS] },
  simulation: { ...SHARED, ...long("ci"), include: ["test/ci/simulation/**/*.test.ts"] },
  soak: {
    ...long("soak"),
    ...WITH_SERVERS,
    include: ["test/soak/**/*.test.ts"],
    exclude: ["test/soak/{load,deploy}/**"],
  },
  load: { ...long("soak"), maxWorkers: 1, include: ["test/soak/{load,deploy}/**/*.test.ts"] },
};

/** The seed of a random order of files and tests. Vitest's own flags for that would replace each project's `groupOrder`. */
const { TEST_SHUFFLE } = process.env;
if (TEST_SHUFFLE && !/^\d+$/.test(TEST_SHUFFLE)) throw new Error("TEST_SHUFFLE must be a whole number.");

export default defineConfig({
  root,
  test: {
    sequence: TEST_SHUFFLE ? { shuffle: true, seed: Number(TEST_SHUFFLE) } : {},
    projects: Object.entries(PROJECTS).map(([name, own], groupOrder) => ({
      plugins: name === "component" ? [react()] : [],
      resolve: { alias },
      test: {
        name,
        setupFiles: ["test/support/seed.ts"],
        // Limits for a busy machine, not measures of speed.
        testTimeout: 120_000,
        hookTimeout: 60_000,
        expect: { poll: { timeout: 30_000 } },
        maxWorkers: 2,
        // Fewer garbage collections, and no second compilation of a module for the next project or run.
        execArgv: ["--max-semi-space-size=64"],
        fsModuleCache: true,
        // The short files of `console` fill the workers that the long ones of `ci` leave idle.
        sequence: { groupOrder: name === "console" ? groupOrder - 1 : groupOrder },
        ...own,
      },
    })),
  },
});
