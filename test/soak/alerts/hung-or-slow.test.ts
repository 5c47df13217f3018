// Real jobs in real time, with no rule and no option.

import { spawn } from "node:child_process";
// biome-ignore lint/style/noRestrictedImports: the delays are the lengths of jobs
import { setTimeout as sleep } from "node:timers/promises";
import { expect, onTestFinished, test } from "vitest";
import { Redlock } from "@/lib/engine/package";
import { requireProgram } from "@/lib/setup/programs/find.mjs";
import { AlertWorld } from "../../support/console/alert-world";
import { until } from "../../support/until";

const python = requireProgram("python");
/** Seconds. The usual jobs give a baseline, by which the last one would be stuck after five minutes. */
const USUAL = Array<number>(22).fill(1);
const LONG = 480;

test("a hung job alerts after five minutes, and a slow one does not", async () => {
  const world = await AlertWorld.start(1, ["stuck"]);
  const url = world.servers[0]?.url ?? "";
  const { call } = await world.startConsole();
  const client = new Redlock([url]);
  const stop = new AbortController();
  onTestFinished(() => {
    stop.abort();
    return client.quit();
  });
  async function runEngine(name: string, reportsFor: number, lengths: readonly number[]): Promise<void> {
    for (const length of lengths)
      await client.using([name], 30_000, async (_, { lock }) => {
        for (let age = 0; age < length; age += 1) {
          if (age < reportsFor) lock.progress(`row ${age}`);
          await sleep(1000, null, stop);
        }
      });
  }
  function runPython(name: string, reportsFor: number, lengths: readonly number[]): void {
    const words = ["test/support/applications/progress.py", url, name, reportsFor, ...lengths].map(String);
    spawn(python, words, { stdio: "inherit", signal: stop.signal }).on("error", () => {});
  }
  await until(async () => (await client.tryAcquire(["warm-up"], 100)).kind === "acquired", "the first grant");
  const startedAt = Date.now();
  void Promise.allSettled([
    runEngine("engine-slow", LONG, [...USUAL, LONG]),
    runEngine("engine-hung", 10, [LONG]),
    runEngine("engine-quiet", 0, [LONG]),
  ]);
  runPython("python-slow", LONG, [...USUAL, LONG]);
  runPython("python-hung", 10, [LONG]);

  await sleep(290_000);
  expect(world.messages).toEqual([]);
  const { pendingAlert } = await call("GET /locks/{id}", { params: { id: "python-hung" } });
  expect(Date.now() + (pendingAlert?.inMs ?? 0) - startedAt).toBeGreaterThan(300_000);
  await sleep(90_000);
  const titles = ["Stuck lock: engine-hung", "Stuck lock: python-hung"];
  expect(world.messages.map(({ title }) => title).sort()).toEqual(titles);
  for (const { text } of world.messages) expect(text).toMatch(/^Last progress 5m/);
  for (const id of ["engine-slow", "python-slow", "engine-quiet"])
    expect(await call("GET /locks/{id}", { params: { id } })).toMatchObject({ status: "held" });

  await world.startConsole("later");
  await world.untilMessages(3);
  expect(world.messages[2]).toMatchObject({ title: titles[0] });
});
