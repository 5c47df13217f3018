// Two consoles, each with its own server, under the same small commands at the same time.

import { execFileSync, fork } from "node:child_process";
import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { resolve } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { Redis } from "ioredis";
import { type Defer, withCleanup } from "../frameworks/rig";
import { type BenchRow, ended, RELEASE, rounded } from "../support/bench";
import type { Usage } from "./console-main";

const WARM_UP_MS = 10_000;
const ANSWER_MS = 60_000;

interface Load {
  readonly label: string;
  /** One in this many pairs of commands takes and releases a lock. The others use a cache. */
  readonly lockEvery: number;
}

export const LOADS: readonly Load[] = [
  { label: "a cache, 5 % locks", lockEvery: 20 },
  { label: "only locks", lockEvery: 1 },
];

export function measureCost(load: Load, perSecond: number, seconds: number): Promise<BenchRow[]> {
  return withCleanup(async (defer, signal) => {
    const folder = mkdtempSync(resolve("node_modules/.cache/redlock-bundle-"));
    defer(() => rmSync(folder, { recursive: true, force: true }));
    execFileSync(process.execPath, ["test/tools/bench/holders/bundle-main.mjs", folder], { timeout: ANSWER_MS });
    const measure = async (identify: string): Promise<BenchRow> => {
      const child = fork(resolve(folder, "console.mjs"), [identify]);
      defer(() => child.connected && ended(child));
      const receive = async (): Promise<Usage> =>
        (await once(child, "message", { signal: AbortSignal.timeout(ANSWER_MS) }))[0];
      const countAnswered = await startLoad((await receive()).port, load, perSecond, defer);
      const readAfter = async (ms: number): Promise<Usage & { commands: number }> => {
        await sleep(ms, null, { signal });
        const commands = countAnswered();
        child.send("usage");
        return { ...(await receive()), commands };
      };
      const first = await readAfter(WARM_UP_MS);
      const middle = await readAfter(500 * seconds);
      const last = await readAfter(500 * seconds);
      const rateOf = (field: "commands" | "redisSeconds" | "consoleSeconds"): number =>
        (1000 * (last[field] - first[field])) / (last.at - first.at);
      return {
        load: load.label,
        identify: [...new Set([first, middle, last].map(({ trace }) => trace))].join(", then "),
        commandsPerSecond: Math.round(rateOf("commands")),
        redisCpuPercent: rounded(100 * rateOf("redisSeconds")),
        consoleCpuPercent: rounded(100 * rateOf("consoleSeconds")),
        heapAtStartMb: rounded(first.heapMb),
        heapHalfwayMb: rounded(middle.heapMb),
        heapAtEndMb: rounded(last.heapMb),
      };
    };
    return Promise.all(["off", "on"].map(measure));
  });
}

/** It sends every millisecond, because larger batches would make the trace look cheaper. @returns the number of answers so far */
async function startLoad(port: number, { lockEvery }: Load, perSecond: number, defer: Defer): Promise<() => number> {
  const client = new Redis(port, "127.0.0.1");
  defer(() => client.disconnect());
  const release = String(await client.script("LOAD", RELEASE));
  const createPair = (index: number): Promise<unknown>[] => {
    const [key, token] = [`lock:order:${index % 1000}`, randomUUID()];
    // Tokens and the names that are read never repeat, so the heap would grow if the console kept them.
    return index % lockEvery === 0
      ? [client.set(key, token, "PX", 30_000, "NX"), client.evalsha(release, 1, key, token)]
      : [client.get(`page:${index}`), client.set(`product:${index % 1000}`, `{"views":${index}}`, "EX", 600)];
  };
  const startedAt = performance.now();
  let [pairs, answered] = [0, 0];
  const count = (results: PromiseSettledResult<unknown>[]): void => {
    answered += results.filter(({ status }) => status === "fulfilled").length;
  };
  const timer = setInterval(() => {
    const due = ((performance.now() - startedAt) * perSecond) / 1000;
    for (; 2 * pairs < due; pairs += 1) void Promise.allSettled(createPair(pairs)).then(count);
  }, 1);
  defer(() => clearInterval(timer));
  return () => answered;
}
