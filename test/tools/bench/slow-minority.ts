// What two distant nodes of five add to an operator's steps on another library's lock:
// `npm run bench -- slow-minority [--rounds 3] [--round-trip-ms 300] [--value locked]`
//
// Each step is timed with and without the delay. `roundTrips` is the difference, divided by one round trip.

import { execFile } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { forceExpireAnswerSchema, parseHoldId } from "@/lib/api/actions";
import { lockDetailSchema, resourceIdOf } from "@/lib/contract";
import { openInstance } from "@/lib/server/boot";
import { callApi, dataOf } from "../../support/console/api";
import { settled } from "../../support/console/settled";
import { Link } from "../../support/servers/link";
import { startRedisServers, type TestServer } from "../../support/servers/redis-server";
import { type BenchRow, median, rounded, sleep } from "./support/bench";
import { benchWords, numberOf } from "./support/bench-words";
import { bundleCommandLine } from "./support/bundle-command-line";

const NODES = 5;
const SLOW_NODES = 2;
/** Lets the console's time limits adapt to a new distance. */
const ADAPT_MS = 3000;
/** An operator reads for at least this long between two steps. */
const READING_MS = 1100;
const STEPS = ["page", "preview", "force-expire", "direct why"] as const;

type Times = Record<(typeof STEPS)[number], number>;

interface Stage {
  readonly servers: readonly TestServer[];
  /** The path of the bundled command line. */
  readonly program: string;
  /** The settings of a direct command. */
  readonly env: NodeJS.ProcessEnv;
  /** The value of each lock. */
  readonly value: string;
}

/** @returns a row per step */
export async function run(words: readonly string[]): Promise<readonly BenchRow[]> {
  const given = benchWords(words, ["--rounds", "--round-trip-ms", "--value"]);
  const rounds = numberOf(given, "--rounds", 3);
  const roundTripMs = numberOf(given, "--round-trip-ms", 300);
  const [near = [], far = []] = await measure([0, roundTripMs], rounds, given.get("--value") ?? "locked");
  return STEPS.map((step) => {
    const nearMs = median(near.map((times) => times[step]));
    const farMs = median(far.map((times) => times[step]));
    return {
      step,
      nearMs: rounded(nearMs, 0),
      farMs: rounded(farMs, 0),
      ratio: rounded(farMs / nearMs),
      roundTrips: rounded((farMs - nearMs) / roundTripMs),
    };
  });
}

/** @returns the times of all rounds, for each round trip of the slow nodes */
async function measure(roundTripsMs: readonly number[], rounds: number, value: string): Promise<Times[][]> {
  const dataFolder = mkdtempSync(join(tmpdir(), "redlock-bench-"));
  const { servers, stop } = await startRedisServers(NODES);
  const links = await Promise.all(servers.map(({ port }) => Link.start(port)));
  try {
    const program = await bundleCommandLine();
    process.env.REDLOCK_NODES = links.map(({ url }, index) => `${url}#n${index + 1}`).join();
    process.env.REDLOCK_DATA_DIR = join(dataFolder, "console");
    process.env.REDLOCK_LOG_LEVEL = "error";
    // With a data folder of its own, the command does not find the console.
    const env = { ...process.env, REDLOCK_DATA_DIR: join(dataFolder, "command") };
    const stage = { servers, program, env, value };
    const instance = await openInstance();
    try {
      const results: Times[][] = [];
      for (const roundTripMs of roundTripsMs) {
        for (const link of links.slice(-SLOW_NODES)) link.delay(roundTripMs / 2);
        await sleep(ADAPT_MS);
        const times: Times[] = [];
        for (let round = 0; round < rounds; round += 1)
          times.push(await timeSteps(stage, `lock:job-${roundTripMs}-${round}`));
        results.push(times);
      }
      return results;
    } finally {
      await instance.shutdown();
    }
  } finally {
    for (const link of links) link.close();
    await stop();
    rmSync(dataFolder, { recursive: true, force: true });
  }
}

/** @throws Error if a step left out a node, since its time would then mean nothing */
async function timeSteps({ servers, program, env, value }: Stage, resource: string): Promise<Times> {
  await Promise.all(servers.map(({ client }) => client.set(resource, value, "EX", 600, "NX")));
  await settled();
  const path = `locks/${resourceIdOf(resource)}`;

  const why = await time(() => promisify(execFile)(process.execPath, [program, "why", resource], { env }));
  // The hold ID in its command names the nodes that were not read.
  const printedId = /--hold (\S+)/.exec(why.result.stdout)?.[1];
  if (printedId === undefined || [...parseHoldId(printedId).nodes.values()].some(({ kind }) => kind === "unread"))
    throw new Error(`why missed a node:\n${why.result.stdout}`);

  const page = await time(() => dataOf(callApi(path), lockDetailSchema));
  if (page.result.votes !== NODES) throw new Error(`The page shows the key on ${page.result.votes} nodes.`);

  const request = { fingerprint: page.result.holder?.fingerprint, reason: "stuck job" };
  const forceExpire = async (more: object): Promise<string | undefined> => {
    const response = callApi(`${path}/force-expire`, { method: "POST", body: { ...request, ...more } });
    const { outcome, nodes, holdId } = await dataOf(response, forceExpireAnswerSchema);
    if (outcome !== "expired") throw new Error(`The force-expire missed a node: ${JSON.stringify(nodes)}`);
    return holdId;
  };
  const preview = await time(() => forceExpire({ dryRun: true }));
  const confirmation = await time(() => forceExpire({ holdId: preview.result }));
  return { page: page.ms, preview: preview.ms, "force-expire": confirmation.ms, "direct why": why.ms };
}

async function time<Result>(step: () => Promise<Result>): Promise<{ readonly result: Result; readonly ms: number }> {
  await sleep(READING_MS);
  const startedAt = performance.now();
  const result = await step();
  return { result, ms: performance.now() - startedAt };
}
