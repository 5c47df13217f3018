import type { Simulation } from "@/test/support/scorecard/simulation";
import { LOCK, type World } from "@/test/support/scorecard/world";
import { BLOCKING, buildBaseline, listLocks, NO_ISSUE, RENEWING, STUCK, UNUSUAL } from "./worlds";

const ONE = { nodes: "one server" } as const;
const ONE_ENGINE = { ...ONE, library: "engine" } as const;
const SHORT = { ttl: 30, releaseAfter: 1 };
const LEADER = "lock:cron:primary";
const THREAD = "6f0829ed-bfd3-4e6f-bba3-6f3d66cd176c:1";

function holdBriefly({ worker }: Simulation, names: readonly string[]): void {
  const billing = worker("billing");
  for (const name of names) billing.acquire(name, SHORT);
}

function listSlugs(count: number, prefix: string): string[] {
  return Array.from({ length: count }, (_, index) => `lock:page:${prefix}-${"x".repeat(index + 1)}:save`);
}

export const TRAFFIC_WORLDS: readonly World[] = [
  {
    row: 39,
    name: "one long job among short ones is a warning while nobody waits",
    story(simulation) {
      holdBriefly(simulation, listLocks(25, 100));
      simulation.at(5, () => simulation.worker("billing").acquire(LOCK, { ...RENEWING, releaseAfter: 60 }));
    },
    expected: [
      { during: [6, 34], ...NO_ISSUE },
      { during: [37, 64], ...UNUSUAL, advice: "investigate" },
    ],
  },
  ...[
    { kind: "numbers", normal: listLocks(25, 100), hung: listLocks(40) },
    { kind: "slugs", normal: listSlugs(25, "old"), hung: listSlugs(40, "new") },
  ].map(
    ({ kind, normal, hung }): World => ({
      row: 40,
      name: `holders that hang in several processes are one issue that grows, with ${kind} in their names`,
      only: ONE,
      story(simulation) {
        holdBriefly(simulation, normal);
        const workers = [simulation.worker("billing"), simulation.worker("billing")];
        for (const [index, name] of hung.entries())
          simulation.at(index < 3 ? 5 : 320, () => workers[index % 2]?.acquire(name, RENEWING));
      },
      expected: [
        { during: [38, 300], locks: hung.slice(0, 1), ...UNUSUAL, lockCount: 3 },
        { during: [308, 345], locks: hung.slice(0, 1), ...STUCK, lockCount: 3 },
        { during: [353, 360], locks: hung.slice(0, 1), ...STUCK, lockCount: 40 },
      ],
    }),
  ),
  {
    row: 41,
    name: "a hang that was released does not hide the next",
    only: ONE,
    story(simulation) {
      holdBriefly(simulation, listLocks(20, 100));
      for (const time of [5, 330])
        simulation.at(time, () => simulation.worker("billing").acquire(LOCK, { ...RENEWING, releaseAfter: 320 }));
    },
    expected: [
      { during: [308, 320], ...STUCK },
      { during: [363, 625], ...UNUSUAL },
      { during: [633, 645], ...STUCK },
    ],
  },
  {
    row: 42,
    name: "an undeclared leader is critical once, and not again after a hand-over",
    only: ONE,
    story({ worker }) {
      for (const name of ["cron", "cron"]) worker(name).wait(LEADER, { ...RENEWING, releaseAfter: 340, repeats: true });
    },
    expected: [
      { during: [315, 335], locks: [LEADER], ...STUCK },
      { during: [375, 675], locks: [LEADER], ...BLOCKING },
    ],
  },
  {
    row: 43,
    name: "a standby's wait closes a deadlock only if the same holds last for five minutes",
    only: ONE_ENGINE,
    story({ worker, at }) {
      const leader = worker("cron").acquire(LEADER, RENEWING);
      const standby = worker("cron").wait(LEADER);
      at(5, () => standby.acquire(LOCK, RENEWING));
      at(6, () => leader.wait(LOCK));
    },
    expected: [
      { during: [7, 298], evidence: { deadlock: false } },
      { during: [310, 320], issues: ["critical deadlock"], evidence: { deadlock: true } },
    ],
  },
  {
    row: 44,
    name: "a lock that an operator keeps alive is not compared with its family",
    only: ONE_ENGINE,
    story(simulation) {
      buildBaseline(simulation, SHORT);
      simulation.at(5, () => simulation.worker("redlock-console").acquire(LOCK, RENEWING));
    },
    expected: [{ during: [6, 50], ...NO_ISSUE, evidence: { held_long: false } }],
  },
  {
    name: "a thread that takes its lock again at once with the same value, unseen by a trace, is at most a warning",
    only: ONE_ENGINE,
    rules: { [LOCK]: 10 },
    story({ masters: [server], at }) {
      for (let round = 0; round < 15; round += 1) {
        at(2.02 * round, () => server?.set(LOCK, THREAD, 30_000));
        at(2.02 * round + 2, () => server?.delete(LOCK));
      }
    },
    expected: [
      { during: [1, 10], issues: [] },
      { during: [10, 30], status: ["held", "suspect", "free"], advice: ["none", "investigate"] },
    ],
  },
  {
    name: "a ShedLock that is kept for a least time raises no issue",
    only: ONE_ENGINE,
    story({ masters: [server], at }) {
      for (let round = 0; round < 5; round += 1) {
        const value = `ADDED:2030-01-01T00:00:0${round}Z@cron:${THREAD.slice(0, 36)}`;
        at(8 * round, () => server?.set(LOCK, value, 7000));
        at(8 * round + 1.5, () => server?.set(LOCK, value, 5500));
      }
    },
    expected: [{ during: [1, 45], issues: [] }],
  },
  {
    name: "the idle time of a small integer, which other keys share, gives no hint",
    only: ONE_ENGINE,
    story({ masters: [server], retryUnseen }) {
      server?.set(LOCK, "1", 600_000);
      retryUnseen(LOCK);
    },
    expected: [{ during: [30, 45], evidence: { accessed: false } }],
  },
];
