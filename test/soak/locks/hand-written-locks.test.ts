// A sample of the generated hand-written locks, on real servers and in real time.

import { expect, test } from "vitest";
import { AlertWorld } from "../../support/console/alert-world";
import { connectWorker, IDENTIFY, startWatching } from "../../support/console/holder-world";
import { chooseKind, findFaults, RULE, STORY_ENDS, writeStory } from "../../support/frameworks/hand-written-locks";
import { until } from "../../support/until";

const JOBS = "backup billing cleanup digest export import invoice payout report search sitemap upload".split(" ");

test.for(["tracking", "polling", "a trace"])("with %s, each page is true", { timeout: 120_000 }, async (mode) => {
  const world = await AlertWorld.start(1, ["stuck"]);
  if (mode === "polling") await world.redis.acl("SETUSER", "default", "-client|tracking");
  const { call, read } = await startWatching(world, mode === "a trace" ? IDENTIFY : {});
  await call("POST /rules", { body: { pattern: "lock:*", kind: "locks", expectedHoldMs: 1000 * RULE } });
  const urls = world.servers.map(({ url }) => url);
  const connect = () => Promise.all([1, 2, 3].map(() => connectWorker(urls)));
  const clients = await Promise.all(JOBS.map(connect));
  const startedAt = Date.now() / 1000;
  const waitUntil = (at: number) => until(() => Date.now() >= 1000 * (startedAt + at), `second ${at}`);

  const faults = new Set<string>();
  await Promise.all(
    JOBS.map(async (job, index) => {
      const key = `lock:${job}`;
      const story = writeStory(chooseKind(20 + index), key, startedAt);
      const play = async () => {
        for (const { at, client, command } of story.steps) {
          await waitUntil(at);
          const worker = clients[index]?.[client];
          if (command === undefined) worker?.kill();
          else await worker?.redis.call(command[0], ...command.slice(1));
        }
      };
      const check = async () => {
        for (let at = 4; at < STORY_ENDS; at += 4) {
          await waitUntil(at);
          for (const fault of findFaults(story, await read(key), startedAt))
            faults.add(`${JSON.stringify(story.kind)}: ${fault}`);
        }
      };
      await Promise.all([play(), check()]);
    }),
  );
  expect([...faults]).toEqual([]);
});
