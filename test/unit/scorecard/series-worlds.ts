import type { Simulation } from "@/test/support/scorecard/simulation";
import type { LockOptions } from "@/test/support/scorecard/worker";
import { LOCK, type World } from "@/test/support/scorecard/world";
import { buildBaseline, listLocks, NO_ISSUE, RENEWING, STUCK, UNUSUAL } from "./worlds";

const ENGINE = { library: "engine" } as const;
const EXPIRING = { issues: ["warning expiring"], evidence: { expiring: true }, advice: "investigate" } as const;
const QUIET = { issues: [], evidence: { expiring: false, crash_loop: false } } as const;
/** A confirmed lock of any library, without an expectation that the stories reach. */
const CONFIRMED = { "lock:orders:*": 7200 };

export function outlastTtl({ worker }: Simulation, more: Partial<LockOptions> = {}): void {
  for (const name of ["settle-1", "settle-2"])
    worker(name).wait(LOCK, { ttl: 3, releaseAfter: 5, repeats: true, ...more });
}

/** A new process every 40s, which dies 5s after it has acquired. */
function crash(
  { worker, at }: Simulation,
  count: number,
  options: Partial<LockOptions> = {},
  end: "kill" | "exit" = "kill",
): void {
  for (let index = 0; index < count; index += 1)
    at(40 * index, () => {
      const process = worker("import", { isNew: true }).wait(LOCK, { ttl: 20, ...options });
      at(40 * index + 5, () => process[end]());
    });
}

const expiring: World[] = [
  {
    row: 16,
    name: "work that outlasts its TTL is one issue, critical where overlaps are a fact, also after a restart of the console",
    rules: CONFIRMED,
    restartAt: 60,
    story: (simulation) => outlastTtl(simulation),
    expected: [
      { during: [1, 4], ...QUIET },
      { during: [4, 8], only: { library: "unidentified" }, ...QUIET },
      { during: [20, 55], only: { library: "unidentified" }, ...EXPIRING },
      { during: [66.5, 69], only: { library: "unidentified" }, ...EXPIRING },
      { during: [20, 55], only: { library: "engine" }, ...EXPIRING, issues: ["critical expiring"] },
      { during: [66.5, 69], only: { library: "engine" }, ...EXPIRING, issues: ["critical expiring"] },
    ],
  },
  {
    row: 16,
    name: "a lock that expires before it is taken again stays a warning while it is free, for 15 minutes",
    rules: CONFIRMED,
    story({ worker, at }) {
      const poller = worker("poller");
      for (let index = 0; index < 3; index += 1) at(5 * index, () => poller.acquire(LOCK, { ttl: 3 }));
    },
    expected: [
      { during: [18, 900], ...EXPIRING, status: "expiring" },
      { during: [920, 925], ...QUIET },
    ],
  },
  {
    row: 16,
    name: "the warning ends when the holders release in time",
    rules: CONFIRMED,
    story({ worker, at }) {
      const poller = worker("poller");
      for (let index = 0; index < 14; index += 1)
        at(4 * index, () => poller.acquire(LOCK, { ttl: 3, releaseAfter: index < 3 ? undefined : 2 }));
    },
    expected: [
      { during: [16, 40], ...EXPIRING },
      { during: [58, 65], ...QUIET },
    ],
  },
  {
    row: 17,
    name: "a tenth of a pattern's locks expiring is one warning, also after a restart of the console",
    rules: CONFIRMED,
    restartAt: 70,
    story({ worker, at }) {
      const billing = worker("billing");
      for (const [index, lock] of listLocks(60).entries())
        at(index, () => billing.acquire(lock, { ttl: 4, releaseAfter: index % 10 === 0 ? undefined : 1.5 }));
    },
    expected: [
      { during: [1, 23], ...QUIET },
      { during: [30, 68], ...EXPIRING },
      { during: [77, 85], ...EXPIRING },
    ],
  },
  {
    row: 18,
    name: "names that are used once and left to expire raise no issue",
    rules: CONFIRMED,
    story({ worker, at }) {
      const mail = worker("mail");
      for (const [index, lock] of listLocks(30).entries()) at(index, () => mail.acquire(lock, { ttl: 3 }));
    },
    expected: [{ during: [1, 40], ...QUIET }],
  },
  {
    row: 18,
    name: "a time slot with a fixed name raises no issue",
    rules: CONFIRMED,
    story({ worker, at }) {
      const cron = worker("cron");
      for (let index = 0; index < 5; index += 1) at(60 * index, () => cron.acquire(LOCK, { ttl: 20 }));
    },
    expected: [{ during: [1, 280], ...QUIET }],
  },
  {
    row: 18,
    name: "a TTL that its holder shortens counts as a release",
    rules: CONFIRMED,
    story({ worker, at }) {
      const cron = worker("cron");
      for (let index = 0; index < 8; index += 1)
        at(5 * index, () => cron.acquire(LOCK, { ttl: 30, releaseAfter: 1.5, releasesToTtl: 3 }));
    },
    expected: [{ during: [1, 45], ...QUIET }],
  },
  {
    row: 2,
    name: "a rule declares a lock left to expire",
    rules: { [LOCK]: "expire" },
    story: (simulation) => outlastTtl(simulation),
    expected: [{ during: [1, 40], ...QUIET }],
  },
  {
    row: 2,
    name: "a rule declares a leader",
    rules: { [LOCK]: "leader" },
    lateStart: 10,
    story({ worker }) {
      for (let count = 0; count < 3; count += 1) worker("scheduler").wait(LOCK, RENEWING);
    },
    expected: [{ during: [3, 330], ...NO_ISSUE, advice: "none" }],
  },
];

const crashLoops: World[] = [
  {
    row: 19,
    name: "three crashes soon after the start are one issue, also between them and after a restart, until 15 minutes pass without one",
    only: ENGINE,
    restartAt: 200,
    story: (simulation) => crash(simulation, 4),
    expected: [
      { during: [65, 79], ...QUIET },
      { during: [92, 195], issues: ["warning crash_loop"], evidence: { crash_loop: true } },
      { during: [207, 1020], issues: ["warning crash_loop"], status: "crash_loop", advice: "investigate" },
      { during: [1030, 1035], ...QUIET },
    ],
  },
  {
    row: 19,
    name: "a crash loop is critical if anyone waited",
    only: ENGINE,
    story(simulation) {
      crash(simulation, 3);
      simulation.at(42, () => simulation.worker("mail").wait(LOCK));
    },
    expected: [{ during: [92, 130], issues: ["critical crash_loop"] }],
  },
  {
    row: 19,
    name: "a crash loop is found although each lock expires before its holder is missed",
    only: ENGINE,
    story: (simulation) => crash(simulation, 3, { ttl: 2, renewEvery: 0.6 }),
    expected: [{ during: [92, 110], issues: ["warning crash_loop"] }],
  },
  {
    row: 19,
    name: "jobs that exit on purpose are no crash loop",
    only: ENGINE,
    story: (simulation) => crash(simulation, 4, { ttl: 10 }, "exit"),
    expected: [{ during: [135, 150], ...QUIET }],
  },
  {
    row: 19,
    name: "holders of a lock that is left to expire are no crash loop",
    only: ENGINE,
    story: (simulation) => crash(simulation, 4, { intent: "expire" }),
    expected: [{ during: [1, 150], ...QUIET }],
  },
];

const baselines: World[] = [
  {
    row: 20,
    name: "a hold beyond its baseline stays critical after a restart of the console",
    only: ENGINE,
    restartAt: 50,
    story(simulation) {
      buildBaseline(simulation, { ttl: 15, releaseAfter: 4 });
      simulation.at(7, () => simulation.worker("mail").wait(LOCK));
      simulation.at(6, () => simulation.worker("billing").acquire(LOCK, { ttl: 15, renewEvery: 5 }));
    },
    expected: [
      { during: [42, 49], ...STUCK, evidence: { held_long: true } },
      { during: [56.5, 62], ...STUCK, evidence: { held_long: true } },
    ],
  },
  {
    row: 21,
    name: "holds that expired, were forced or lost their holder do not raise the baseline",
    only: ENGINE,
    story(simulation) {
      const { worker, at, forceExpire } = simulation;
      buildBaseline(simulation, { ttl: 60, releaseAfter: 2 });
      worker("billing").acquire("lock:orders:7", { ttl: 60 }).acquire("lock:orders:8", { ttl: 60 });
      at(50, () => forceExpire("lock:orders:8"));
      at(70, () => worker("billing").acquire(LOCK, { ttl: 15, renewEvery: 5 }));
    },
    expected: [{ during: [102, 110], ...UNUSUAL, evidence: { held_long: true } }],
  },
];

export const SERIES_WORLDS = [...expiring, ...crashLoops, ...baselines];
