// HEALTHY_MINUTES shortens the run. Every case needs two minutes to occur.

import { expect, test } from "vitest";
import { startHaproxy } from "../../support/servers/haproxy";
import type { TestServer } from "../../support/servers/redis-server";
import { findRecorded, judgeHolder, readHolds } from "../../tools/bench/frameworks/attribution";
import { listLoggedHolds, readLog } from "../../tools/bench/frameworks/log";
import { type Defer, isIdentifying, type Rig, startRig, withCleanup } from "../../tools/bench/frameworks/rig";
import type { Command } from "../../tools/bench/frameworks/subjects";
import { Supervised } from "../../tools/bench/frameworks/supervised";
import { sleep } from "../../tools/bench/support/bench";

const DURATION_MS = 60_000 * Number(process.env.HEALTHY_MINUTES ?? 20);
/** The pool's limit is below both, so each closes the connections of its own case. */
const PROXY_IDLE_MS = 13_000;
const SERVER_TIMEOUT = ["--timeout", "16"];
const IDLE_CASES = ["pool", "timeout", "haproxy"];
const NODE_CASES = [...IDLE_CASES, "deployment", "leader"];
const BACKGROUND = "laravel-background";

test("healthy holders whose connections close give no alert", { timeout: DURATION_MS + 120_000 }, () =>
  withCleanup(async (defer, signal) => {
    const rig = await startRig({ masters: 1, identifiesHolders: true, serverArgs: SERVER_TIMEOUT }, defer);
    await startApplications(rig, defer);
    const keys = new Set<string>();
    const awaited = new Set<string>();
    for (const endAt = Date.now() + DURATION_MS; Date.now() < endAt; await sleep(5000)) {
      signal.throwIfAborted();
      expect(await isIdentifying(rig.call)).toBe(true);
      for (const { resource, waiting } of (await rig.call("GET /locks", { query: {} })).locks) {
        keys.add(resource);
        if (waiting?.count) awaited.add(resource);
      }
    }

    expect.soft(rig.webhook.received).toEqual([]);
    for (const name of NODE_CASES) {
      expect.soft([...awaited]).toContain(`locks:${name}`);
      await checkHolders(rig, name, `locks:${name}`);
    }
    await checkHolders(rig, BACKGROUND, [...keys].find((key) => key.includes("framework/schedule-")) ?? BACKGROUND);
  }),
);

async function startApplications({ servers, folder }: Rig, defer: Defer): Promise<void> {
  const { port } = servers[0] as TestServer;
  const proxyPort = await startHaproxy(port, PROXY_IDLE_MS, defer);
  const commands = NODE_CASES.flatMap((name) =>
    ["0", "1"].map((index): Command => ["node", "closing-main.mjs", name, index]),
  );
  commands.push(["php", "laravel.php", "background"]);
  for (const command of commands) {
    const worker = new Supervised(command, {
      folder,
      ports: [command.includes("haproxy") ? proxyPort : port],
      speed: 10,
    });
    defer(() => worker.stop());
    worker.start();
  }
}

/** Silence proves something only if the console knew the holders and saw their connections close. */
async function checkHolders({ call, folder }: Rig, name: string, key: string): Promise<void> {
  const entries = readLog(folder, name);
  const recorded = await readHolds(call, key);
  const jobs = listLoggedHolds(entries).filter(({ at, endedAt }) => endedAt - at > 1000);
  const results = jobs.map((job) => judgeHolder(job, findRecorded(job, jobs, recorded)));
  const right = results.filter((result) => result === "right").length;
  const closedInWork = jobs.filter(
    (job) => (findRecorded(job, jobs, recorded)?.connection?.closedAt ?? job.endedAt) < job.endedAt,
  );
  const warnings = recorded.flatMap(({ conditions }) => conditions.flatMap(({ evidence }) => evidence));
  console.log(
    `${name}: ${right} of ${jobs.length} identified, ${closedInWork.length} closed during work; conditions: ${[...new Set(warnings)].join(", ") || "none"}`,
  );
  expect.soft(results, name).not.toContain("wrong");
  expect.soft(right / jobs.length, `${name}: identified`).toBeGreaterThanOrEqual(0.95);
  if (IDLE_CASES.includes(name))
    expect
      .soft(
        entries.map(({ event }) => event),
        name,
      )
      .toContain("closed");
  if (name === "deployment")
    expect.soft(new Set(entries.map(({ pid }) => pid)).size, "deployed workers").toBeGreaterThan(2);
  else if (name === "leader")
    expect
      .soft(
        recorded.map(({ connection }) => connection?.status),
        name,
      )
      .toContain("closed");
  else expect.soft(closedInWork.length, `${name}: closed during work`).toBeGreaterThan(0);
}
