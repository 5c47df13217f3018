// Real workers of three libraries through Sentinel failovers with a lagging replica. Their logs judge the record.

import { spawn } from "node:child_process";
import { createRequire } from "node:module";
import { createInterface } from "node:readline";
import { Redis } from "ioredis";
import { expect, test } from "vitest";
import { isServerEvent } from "@/lib/contract";
import { fingerprintOf } from "@/lib/engine/redis";
import { SeededRandom } from "@/lib/engine/testing";
import { requireProgram } from "@/lib/setup/programs/find.mjs";
import { AlertWorld } from "../../support/console/alert-world";
import { elapse, type Rig, startRig, stopReplication, warmUp } from "../../support/engine/guard-rig";

const NodeRedlock = createRequire(import.meta.url)("redlock-5").default;
const python = requireProgram("python");
const TTL_MS = 30_000;
const SEEDS = Array.from({ length: 20 }, (_, index) => index + 1);

interface Step {
  step: "acquired" | "released";
  resource: string;
  token: string;
  at: number;
}

/** Two workers compete for each lock. */
const namesOf = (library: string) => [1, 1, 2, 2, 3, 3, 4, 4].map((number) => `lock:${library}:${number}`);

function startWorkers(rig: Rig, port: number, seed: number, log: Step[]) {
  const random = new SeededRandom(seed);
  const stop = new AbortController();
  const engine = rig.connect([`sentinel://127.0.0.1:${port}/main`]);
  const redis = new Redis({ sentinels: [{ host: "127.0.0.1", port }], name: "main" }).on("error", () => {});
  rig.stack.defer(() => redis.disconnect());
  for (const [library, client] of Object.entries({ engine, node: new NodeRedlock([redis]) }))
    for (const resource of namesOf(library)) {
      const work = async () => {
        const lock = await client.acquire([resource], TTL_MS, { retryCount: 0 });
        log.push({ step: "acquired", resource, token: lock.value, at: Date.now() });
        await elapse(200 + 12_000 * random.fraction(), "the job");
        const { kind = "released" } = await lock.release();
        if (kind === "released") log.push({ step: "released", resource, token: lock.value, at: Date.now() });
      };
      const loop = async () => {
        while (!stop.signal.aborted) {
          await work().catch(() => {});
          await elapse(100 + 900 * random.fraction(), "the pause between jobs");
        }
      };
      void loop();
    }
  const words = ["test/support/applications/short-jobs.py", port, seed, ...namesOf("python")].map(String);
  const child = spawn(python, words, { stdio: ["ignore", "pipe", "inherit"], signal: stop.signal });
  createInterface(child.on("error", () => {}).stdout).on("line", (line) => log.push(JSON.parse(line)));
  rig.stack.defer(() => stop.abort());
}

test.for(SEEDS)("a Sentinel failover's record agrees with the workers' logs: seed %i", async (seed, context) => {
  const rig = await startRig(context, 1);
  const [primary] = rig.servers;
  const replica = await rig.addReplica(primary);
  const port = (await rig.addSentinels(primary))[0]?.port ?? 0;
  const url = `sentinel://127.0.0.1:${port}/main`;
  await warmUp(rig.connect([url]));
  const { call } = await (await AlertWorld.start(1)).startConsole("a", { REDLOCK_NODES: url });
  const log: Step[] = [];
  const startedAt = Date.now();
  startWorkers(rig, port, seed, log);
  await elapse(6000, "the workers and the console's first scan");
  await stopReplication(primary, replica);
  const replicated = new Set(await replica.client.mget(["engine", "node", "python"].flatMap(namesOf)));
  await elapse(4000 * new SeededRandom(seed).fraction(), "the replica's lag");
  const killedAt = Date.now();
  await primary.kill();
  await elapse(20_000, "the failover, the reclaims and the next holders");

  const { events } = await call("GET /history", { query: { from: startedAt, to: Date.now() } });
  const [failover, ...others] = events.filter(isServerEvent);
  expect([failover?.kind, others]).toEqual(["failover", []]);
  const errors: string[] = [];
  const acquisitions = log.filter(({ step }) => step === "acquired");
  for (const { resource, token, at } of acquisitions) {
    const releasedAt = log.find((each) => each.step === "released" && each.token === token)?.at;
    const listed = failover?.holds.filter(({ fingerprint }) => fingerprint === fingerprintOf(token)) ?? [];
    const has = (fate: string) => listed.some((hold) => hold.fate === fate);
    const wasReleased = releasedAt !== undefined && releasedAt < killedAt;
    // A release that comes within milliseconds of the kill may be logged after it.
    const wasOpen = at < killedAt - 1000 && (releasedAt ?? Number.POSITIVE_INFINITY) > killedAt + 100;
    // A key that the replica lacked can be released only after a reclaim.
    const survived = replicated.has(token) || (releasedAt !== undefined && !wasReleased);
    const hasSuccessor = acquisitions.some((each) => each.resource === resource && each.at > at);
    const faults = {
      "an open hold is not listed": wasOpen && listed.length === 0,
      "a kept hold was lost": has("kept") && !survived,
      "a lost hold had been released, or has survived": has("lost") && (wasReleased || survived),
      "a hold that is back had not returned": has("back") && !replicated.has(token),
      "nobody followed": listed.some((hold) => hold.followedAfterMs !== undefined) && !hasSuccessor,
    };
    for (const [fault, applies] of Object.entries(faults))
      if (applies)
        errors.push(
          `${resource}: ${fault} ${JSON.stringify([at - killedAt, (releasedAt ?? 0) - killedAt, replicated.has(token), listed])}`,
        );
  }
  console.log(seed, JSON.stringify(failover?.fates));
  expect(errors).toEqual([]);
  expect(failover?.holds.length).toBeGreaterThan(5);
});
