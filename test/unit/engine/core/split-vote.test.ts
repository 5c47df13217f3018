import { expect, test } from "vitest";
import type { CallSettings, Settings } from "@/lib/engine/core";
import { makeRig } from "@/test/support/engine/redlock-rig";

interface Zones {
  readonly masters: number;
  readonly clients: number;
  readonly down?: number;
  readonly settings?: Partial<Settings>;
  readonly call?: CallSettings;
}

/** Each client is next to one master and 4 ms from the others. All start each job at the same instant. @returns how often each job ran */
async function runJobs({ masters, clients, down = 0, settings, call = {} }: Zones) {
  const { clock, servers, join } = makeRig(masters, settings);
  for (const server of servers.slice(masters - down)) server.stop();
  const engines = Array.from({ length: clients }, (_, zone) => {
    const { engine, links } = join();
    for (const [index, link] of links.entries()) link.delay(index === zone % (masters - down) ? 0 : 4);
    return engine;
  });
  const work = () => new Promise<void>((resolve) => clock.schedule(2000, resolve));
  const runs = new Set<number>();
  for (let job = 0; job < 40; job += 1) {
    const calls = engines.map((engine) => engine.tryUsing(`job:${job}`, 10_000, call, work));
    runs.add((await clock.until(Promise.all(calls))).filter(({ kind }) => kind === "done").length);
  }
  return [...runs];
}

test.each<Zones>([
  { masters: 3, clients: 3 },
  { masters: 3, clients: 3, down: 1 },
  { masters: 5, clients: 20, down: 2 },
  { masters: 4, clients: 4 },
  { masters: 3, clients: 3, settings: { fair: true } },
  { masters: 3, clients: 3, settings: { retryCount: 0 }, call: { retryCount: 1, retryJitter: 0 } },
])("every job runs once after a split vote: %j", async (zones) => {
  expect(await runJobs(zones)).toEqual([1]);
});

test.each([{ settings: { retryCount: 0 } }, { call: { retryCount: 0 } }])("%j is one attempt", async (given) => {
  expect(await runJobs({ masters: 3, clients: 3, ...given })).toEqual([0]);
});

test.each([0, 1, 2])("a lock that a quorum holds is refused at once, with %i of five masters down", async (down) => {
  const { clock, servers, engine, join } = makeRig(5);
  await clock.until(join().engine.acquire("r", 10_000));
  for (const server of servers.slice(0, down)) server.stop();
  const calledAt = clock.now();
  expect(await clock.until(engine.tryAcquire("r", 10_000))).toMatchObject({ refusal: "held_by_other", attempts: 1 });
  expect(clock.now() - calledAt).toBe(1);
});
