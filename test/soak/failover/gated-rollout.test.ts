import { spawn } from "node:child_process";
import { join } from "node:path";
import { createInterface } from "node:readline";
// biome-ignore lint/style/noRestrictedImports: an ungated rollout only pauses between its restarts
import { setTimeout as sleep } from "node:timers/promises";
import { expect, onTestFinished, test } from "vitest";
import { requireProgram } from "@/lib/setup/programs/find.mjs";
import { type CommandLine, makeCommandLine } from "../../support/console/command-line";
import { runMaintenanceScript } from "../../support/console/rollout";
import { sharedBundle } from "../../support/shared-bundle";
import { until } from "../../support/until";

const ROUNDS = 5;
const TIMEOUT = { timeout: 3_600_000 };
/** Library, lock, and the seconds of work and of pause. Each has two workers. redis-py uses only c. */
const APPLICATIONS = [
  ["node-redlock", "lock:invoices", 3, 4],
  ["node-redlock", "lock:nightly", 60, 6],
  ["engine", "lock:orders", 3, 4],
  ["redis-py", "lock:export", 3, 6],
] as const;

interface Hold {
  readonly name: string;
  readonly start: number;
  end: number;
  isLost: boolean;
}

/** @returns the holds in the applications' own logs, which keep growing */
async function startApplications({ servers }: CommandLine, applications: readonly (typeof APPLICATIONS)[number][]) {
  const { folder, build } = sharedBundle({ worker: "test/support/applications/rollout-worker.ts" });
  await build();
  const holds: Hold[] = [];
  for (const [library, name, work, pause] of [...applications, ...applications]) {
    const words = [name, String(work), String(pause)];
    const child =
      library === "redis-py"
        ? spawn(requireProgram("python"), [
            "test/support/applications/rollout-worker.py",
            `${servers[2]?.port}`,
            ...words,
          ])
        : spawn(process.execPath, [
            join(folder, "worker.mjs"),
            library,
            servers.map(({ port }) => port).join(),
            ...words,
          ]);
    onTestFinished(() => void child.kill("SIGKILL"));
    let hold: Hold;
    createInterface(child.stdout).on("line", (line) => {
      const { event, at } = JSON.parse(line);
      if (event === "start") {
        hold = { name, start: at, end: Number.POSITIVE_INFINITY, isLost: false };
        holds.push(hold);
      } else if (event === "end") hold.end = at;
      else hold.isLost = true;
    });
  }
  await until(
    () => applications.every(([, name]) => holds.some((hold) => hold.name === name)),
    "a hold of each",
    60_000,
  );
  return holds;
}

const isOverlapped = (hold: Hold, all: readonly Hold[]) =>
  all.some((other) => other.name === hold.name && other.start > hold.start && other.start < hold.end);

async function setUp(applications: readonly (typeof APPLICATIONS)[number][] = APPLICATIONS) {
  const commands = await makeCommandLine();
  onTestFinished(commands.remove);
  return { commands, holds: await startApplications(commands, applications) };
}

test("without the gate, empty restarts give locks two holders", TIMEOUT, async () => {
  const { commands, holds } = await setUp();
  for (let round = 0; round < ROUNDS; round += 1)
    for (const server of commands.servers) {
      await server.restart();
      await sleep(5000);
    }
  const overlapped = holds.filter((hold) => isOverlapped(hold, holds)).map(({ name }) => name);
  console.log(`Without the gate: ${holds.length} holds, overlaps: ${overlapped.join(" ")}`);
  expect(overlapped).not.toEqual([]);
});

test(
  "with the gate, no lock that was held when the passing check began is lost, and each round ends",
  TIMEOUT,
  async () => {
    const { commands, holds } = await setUp();
    const restarts: { checkedAt: number; at: number }[] = [];
    let checkedAt = 0;
    for (let round = 0; round < ROUNDS; round += 1) {
      const code = await runMaintenanceScript(commands, "systemctl", {
        words: ["--json"],
        // A check ends after it began, so this covers more holds than the promise does.
        onLine(line) {
          checkedAt = Number(/"readAt": ?(\d+)/.exec(line)?.[1] ?? checkedAt);
        },
        async restart(node) {
          restarts.push({ checkedAt, at: Date.now() });
          await commands.servers["abc".indexOf(node)]?.restart();
        },
      });
      expect(code).toBe(0);
    }
    const covered = holds.filter(({ start, end }) => restarts.some((each) => start <= each.checkedAt && end > each.at));
    await until(() => covered.every(({ end }) => Number.isFinite(end)), "the last holds to end", 90_000);
    const isHarmed = (hold: Hold) => hold.isLost || isOverlapped(hold, holds);
    console.log(
      `With the gate: ${holds.length} holds, ${covered.length} across a restart, ${holds.filter(isHarmed).length} harmed`,
    );
    expect(covered.length).toBeGreaterThan(0);
    expect(covered.filter(isHarmed)).toEqual([]);
  },
);

test("on healthy, busy nodes without locks on one server, the gate passes within ten seconds", TIMEOUT, async () => {
  const busy = ["node-redlock", "engine"].flatMap((library) =>
    [0.005, 0.05, 1].map((work) => [library, `lock:${library}:${work}`, work, 0.01]),
  );
  const { commands } = await setUp(busy as never);
  const tookMs: number[] = [];
  for (const node of "abcabcabc") {
    const startedAt = performance.now();
    expect(await commands.start(["can-restart", node, "--wait", "10s"]).finished).toMatchObject({ code: 0 });
    tookMs.push(Math.round(performance.now() - startedAt));
  }
  console.log(`On busy nodes, the gate took: ${tookMs.join(" ")} ms`);
  expect(Math.max(...tookMs)).toBeLessThan(10_000);
});
