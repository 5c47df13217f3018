import { expect, onTestFinished, test } from "vitest";
import { type DoubleHolder, isPossibleOverlap } from "@/lib/contract";
import { fingerprintOf } from "@/lib/engine/redis";
import { SeededRandom } from "@/lib/engine/testing";
import { readHolderAlerts } from "@/test/support/scorecard/observe";
import { Simulation } from "@/test/support/scorecard/simulation";
import { LOCK } from "@/test/support/scorecard/world";

const NAMES = ["audit", "billing", "export", "import", "mail", "payroll", "report", "sync"].map((job) => `lock:${job}`);

async function start(nodeCount: number, seed = 1) {
  const simulation = new Simulation({ nodeCount, library: "engine", seed, isReadOnly: seed % 2 === 0 });
  const inventory = await simulation.startConsole();
  onTestFinished(() => inventory.stop());
  return { simulation, inventory };
}

test.for([1, 5])("a holder that finishes during an outage does not overlap its waiter: %i nodes", async (count) => {
  const { simulation, inventory } = await start(count);
  const { at, worker, restartNodes, incidents } = simulation;
  at(0, () => worker("first").acquire(LOCK, { ttl: 30, releaseAfter: 6 }));
  const waiter = worker("second");
  // The waiter is back before the console tracks the keys again, so only its report dates its hold.
  for (const master of simulation.masters) master.onChange(() => waiter.retry(LOCK));
  at(1, () => waiter.wait(LOCK, { ttl: 30, releaseAfter: 6 }));
  at(5, () => restartNodes("abcde", { isEmpty: true }, 1.6));
  await simulation.advanceTo(15);
  expect(simulation.truth).toHaveLength(2);
  expect(incidents.list()).toEqual([]);
  expect(await readHolderAlerts(simulation, inventory)).toEqual([]);
});

test("an alert says which of its overlaps are only possible", async () => {
  const { simulation, inventory } = await start(1);
  const { at, worker, onNodes } = simulation;
  for (const name of NAMES) {
    at(0, () => worker("first").acquire(name, { ttl: 60, releaseAfter: name === "lock:mail" ? 11 : 50 }));
    at(8, () => worker("second").acquire(name, { ttl: 60 }));
  }
  at(5, () => onNodes("a", (master) => master.flush("this")));
  await simulation.advanceTo(15);
  const [alert] = await readHolderAlerts(simulation, inventory);
  expect(alert?.title).toMatch(
    /^Two clients held a lock at the same time: \W?lock:mail\W?; possibly also .* and 2 more$/,
  );
  expect(alert?.text).toMatch(/^\W?lock:mail\W?: .*had not released.* \(possible overlap\): /);
});

test.for([1, 5])(
  "every overlap that is ever stated as a fact is in the clients' own logs: %i nodes",
  async (nodeCount) => {
    let count = 0;
    for (let seed = 1; seed <= 3; seed += 1) {
      const { simulation, inventory } = await start(nodeCount, seed);
      addRandomStory(simulation, seed);
      const facts = new Map<string, DoubleHolder>();
      for (let time = 0; time < 60; time += 0.25) {
        await simulation.advanceTo(time);
        for (const each of simulation.incidents.list()) if (!isPossibleOverlap(each)) facts.set(each.id, each);
      }
      inventory.stop();
      for (const { first, second, cause } of facts.values()) {
        const logs = simulation.truth.filter(({ token }) =>
          [first.fingerprint, second.fingerprint].includes(fingerprintOf(token)),
        );
        const until = Math.min(...logs.map(({ releasedAt }) => releasedAt ?? Number.POSITIVE_INFINITY));
        expect(logs).toHaveLength(2);
        expect(
          until - Math.max(...logs.map(({ startedAt }) => startedAt)),
          `seed ${seed}: ${cause.text}`,
        ).toBeGreaterThan(0);
      }
      count += facts.size;
    }
    expect(count).toBeGreaterThan(15);
  },
);

/** Delayed votes, late reports and restarts, among holders that sometimes outlast their TTL. */
function addRandomStory({ at, worker, restartNodes }: Simulation, seed: number): void {
  const random = new SeededRandom(seed);
  const between = (from: number, to: number): number =>
    Math.round(1000 * (from + (to - from) * random.fraction())) / 1000;
  for (const name of NAMES)
    for (let index = 0; index < 5; index += 1) {
      const ttl = Math.round(between(4, 20));
      const holder = worker(`${name.slice(5)}-${index}`, {
        reconnectAfter: Math.max(0, between(-1, 1)),
        voteDelay: between(0, ttl / 10),
        reportDelay: () => Math.max(0, between(-2, 1.5)),
      });
      at(between(0, 20), () => holder.wait(name, { ttl, releaseAfter: between(0.3, 9) }));
    }
  for (let time = between(4, 8); time < 40; time += between(5, 12))
    at(time, () => restartNodes("abcde", { isEmpty: between(0, 1) < 0.7 }, between(0.1, 3)));
}
