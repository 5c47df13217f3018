import { fileURLToPath } from "node:url";
import react from "@vitejs/plugin-react";
import { defineConfig } from "vitest/config";
import { BaseSequencer, type TestSpecification } from "vitest/node";
import { isolateFromSettings } from "./test/support/environment.mjs";

isolateFromSettings();

const root = fileURLToPath(new URL(".", import.meta.url));

const alias = {
  "@": root.replace(/\/$/, ""),
  // Next replaces this package at build time; outside Next importing it would throw.
  "server-only": `${root}test/support/fakes/empty.ts`,
};

/** Slow files that only `npm run soak` runs. `npm test` has faster tests of the same features. */
const SLOW = [
  "test/integration/alerts/alerts-locks.test.ts",
  "test/integration/alerts/alerts-once.test.ts",
  "test/integration/api/api-lab.test.ts",
  "test/integration/cli/command-line-settings.test.ts",
  "test/integration/engine/fault-checker.test.ts",
  "test/integration/engine/redlock-embedded.test.ts",
  "test/integration/engine/script-mutants.test.ts",
  "test/integration/locks/incidents.test.ts",
  "test/integration/masters/master-sentinel.test.ts",
  "test/integration/server/tracing.test.ts",
  "test/unit/setup/package.test.ts",
];

/** Files that use `vi.mock`, which needs modules of their own. */
const ISOLATED = [
  "test/integration/engine/engine-follow.test.ts",
  "test/unit/engine/redis/clean-up.test.ts",
  "test/unit/engine/redis/silence-watch.test.ts",
];

/**
 * The first soak file occupies every core for five minutes. The others run beside it, in this order, and take as long together. A busy
 * machine cannot fail them: they run on virtual time, or wait for fixed periods of the product.
 */
const UNDER_LOAD = [
  "test/soak/company-load.test.ts",
  "test/soak/history-memory.test.ts",
  "test/soak/random-faults.test.ts",
  "test/soak/scorecard.test.ts",
  "test/soak/alerts-clock.test.ts",
  "test/soak/alerts-nodes.test.ts",
  "test/soak/random-inputs.test.ts",
  "test/soak/mutants.test.ts",
  "test/soak/shrinking.test.ts",
];

/** Soak files that keep a core busy, or that fail when others do. Two run at a time, in this order: those that need a quiet machine come last. */
const HEAVY = [
  "test/soak/package.test.ts",
  "test/soak/package-runtimes.test.ts",
  "test/soak/other-servers.test.ts",
  "test/unit/setup/package.test.ts",
  "test/soak/deploy.test.ts",
  "test/soak/lab-scenarios.test.ts",
  "test/soak/memory-limits.test.ts",
  "test/soak/mirror-faults.test.ts",
  "test/soak/stream-load.test.ts",
  "test/soak/possible-lock-alerts.test.ts",
  "test/soak/garbage.test.ts",
];

/** The longest of the other files. One that started late would run alone at the end of its project. */
const LONGEST = [
  "test/integration/locks/advice-safety.test.ts",
  "test/integration/released/released-data.test.ts",
  "test/soak/advice-safety.test.ts",
  "test/soak/hold-record.test.ts",
  "test/soak/parity.test.ts",
  "test/soak/alert-storms.test.ts",
  "test/soak/fault-checker.test.ts",
  "test/soak/cli-list.test.ts",
  "test/soak/fault-scenarios.test.ts",
  "test/soak/differential.test.ts",
  "test/soak/engine-idle.test.ts",
  "test/soak/released-commands.test.ts",
];

/** Files that mostly wait for fixed periods of the product. */
const WAITING = /(api-sentinel|master-hung|alerts|verdict-replica)\.test/;

/** Starts with the files that have an order, and puts each waiting file between some that need the processor. All at once would leave it idle. */
class Mixed extends BaseSequencer {
  override async sort(files: TestSpecification[]) {
    const sorted = await super.sort(files);
    const first = [...ISOLATED, ...UNDER_LOAD, ...HEAVY, ...LONGEST].flatMap((path) =>
      sorted.filter(({ moduleId }) => moduleId.endsWith(path)),
    );
    const rest = sorted.filter((file) => !first.includes(file));
    const waiting = rest.filter(({ moduleId }) => WAITING.test(moduleId));
    const busy = rest.filter((file) => !waiting.includes(file));
    const mixed = busy.flatMap((file, index) => (index % 3 === 0 ? [...waiting.splice(0, 1), file] : file));
    return [...first, ...mixed, ...waiting];
  }
}

export default defineConfig({
  root,
  resolve: { alias },
  test: {
    sequence: { sequencer: Mixed },
    // With `isolate: false` test files share modules, globals and the document, which halves the time: each test must undo
    // what it changes, and `vi.mock` does not work. A worker ends where the next file is of another project, so a group
    // has one project, except that the isolated files start the integration tests.
    projects: [
      {
        resolve: { alias },
        test: {
          name: "isolated",
          include: ISOLATED,
          testTimeout: 120_000,
          hookTimeout: 60_000,
          maxWorkers: 5,
          sequence: { groupOrder: 2 },
        },
      },
      {
        resolve: { alias },
        test: {
          name: "unit",
          include: ["test/unit/**/*.test.ts"],
          exclude: [...SLOW, ...ISOLATED],
          environment: "node",
          testTimeout: 60_000,
          isolate: false,
          maxWorkers: 2,
          sequence: { groupOrder: 0 },
        },
      },
      {
        plugins: [react()],
        resolve: { alias: { ...alias, "next/navigation": `${root}test/support/fakes/next-navigation.ts` } },
        test: {
          name: "component",
          include: ["test/unit/**/*.test.tsx"],
          environment: "happy-dom",
          isolate: false,
          maxWorkers: 2,
          sequence: { groupOrder: 1 },
          // A busy machine takes more than the usual five seconds for a few clicks.
          testTimeout: 30_000,
        },
      },
      {
        resolve: { alias },
        test: {
          name: "integration",
          include: ["test/integration/**/*.test.ts"],
          exclude: [...SLOW, ...ISOLATED],
          environment: "node",
          // On a machine that does ten other things the longest take half a minute.
          testTimeout: 120_000,
          hookTimeout: 60_000,
          isolate: false,
          setupFiles: ["test/support/one-process.ts"],
          // More than a build server has cores: these tests mostly wait for servers and for time limits.
          maxWorkers: 5,
          sequence: { groupOrder: 2 },
        },
      },
      {
        resolve: { alias },
        test: {
          // Long tests on real redis-servers, which `npm test` leaves to `npm run soak`.
          name: "soak",
          include: ["test/soak/**/*.test.ts", ...SLOW],
          exclude: [...UNDER_LOAD, ...HEAVY],
          environment: "node",
          testTimeout: 600_000,
          hookTimeout: 60_000,
          // Each uses about a quarter of a core.
          maxWorkers: 5,
          sequence: { groupOrder: 3 },
        },
      },
      {
        resolve: { alias },
        test: {
          name: "soak-load",
          include: UNDER_LOAD,
          environment: "node",
          testTimeout: 600_000,
          hookTimeout: 60_000,
          // The load, two files that wait, and two that compute.
          maxWorkers: 5,
          sequence: { groupOrder: 4 },
        },
      },
      {
        resolve: { alias },
        test: {
          name: "soak-heavy",
          include: HEAVY,
          environment: "node",
          testTimeout: 600_000,
          hookTimeout: 60_000,
          maxWorkers: 2,
          sequence: { groupOrder: 5 },
        },
      },
    ],
  },
});
