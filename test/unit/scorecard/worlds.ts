import type { Simulation } from "@/test/support/scorecard/simulation";
import type { LockOptions } from "@/test/support/scorecard/worker";
import { LOCK, type World } from "@/test/support/scorecard/world";

export const RENEWING = { ttl: 30, renewEvery: 10 };
export const NO_ISSUE = { issues: [], status: "held" } as const;
export const BLOCKING = { issues: ["warning stuck"], status: "blocking" } as const;
export const STUCK = { issues: ["critical stuck"], status: "stuck" } as const;
export const UNUSUAL = { issues: ["warning stuck"], status: "suspect" } as const;
const GONE = { issues: [], status: "free" } as const;
const ENGINE = { library: "engine" } as const;
const UNIDENTIFIED = { library: "unidentified" } as const;
const HARMLESS = ["none", "wait", "investigate", "request_release"] as const;

export function listLocks(count: number, first = 1): string[] {
  return Array.from({ length: count }, (_, index) => `lock:orders:${first + index}`);
}

/** Nineteen locks are held from 0s on. With `LOCK`, their family has too many names for each to be a job of its own. */
export function buildBaseline({ worker }: Simulation, options: LockOptions): void {
  const billing = worker("billing");
  for (const lock of listLocks(19, 100)) billing.acquire(lock, options);
}

const healthy: World[] = [
  {
    row: 1,
    name: "short jobs raise no issue",
    lateStart: 10,
    story({ worker, at }) {
      const billing = worker("billing");
      for (const [index, lock] of listLocks(30).entries())
        at(index, () => billing.acquire(lock, { ttl: 30, releaseAfter: 0.4 + 0.3 * (index % 3) }));
    },
    expected: [{ during: [1, 35], issues: [] }],
  },
  {
    row: 1,
    name: "a hot lock that keeps changing hands raises no issue, although someone always waits",
    lateStart: 5,
    story({ worker }) {
      for (const name of ["billing", "mail", "export"])
        worker(name).wait(LOCK, { ttl: 30, releaseAfter: 1.3, repeats: true });
    },
    expected: [{ during: [1, 40], issues: [], status: ["held", "free"], advice: "none" }],
  },
  {
    row: 2,
    name: "a leader with standbys raises no issue",
    only: ENGINE,
    lateStart: 320,
    story({ worker }) {
      for (let count = 0; count < 3; count += 1) worker("scheduler").wait(LOCK, { ...RENEWING, intent: "leader" });
    },
    expected: [{ during: [3, 330], ...NO_ISSUE, advice: "none" }],
  },
  {
    row: 2,
    name: "a time slot that is left to expire raises no issue after its holder has exited",
    only: ENGINE,
    lateStart: 10,
    story({ worker, at }) {
      const cron = worker("cron").acquire(LOCK, { ttl: 3600, intent: "expire" });
      worker("cron").wait(LOCK);
      at(5, () => cron.exit());
    },
    expected: [{ during: [3, 40], ...NO_ISSUE, advice: "none" }],
  },
];

const longJob: World = {
  row: 3,
  name: "a waiter behind a holder within the TTL it asked for is a warning, also after five minutes",
  lateStart: 7,
  story({ worker, at }) {
    worker("export").acquire(LOCK, { ttl: 1800 });
    at(5, () => worker("mail").wait(LOCK));
  },
  expected: [
    { during: [1, 24], ...NO_ISSUE },
    { during: [28, 39], only: ENGINE, ...BLOCKING, waiting: 1 },
    { during: [40, 330], ...BLOCKING, waiting: 1, advice: HARMLESS },
  ],
};

const beyondRule: World = {
  row: 5,
  name: "a renewing holder beyond its expected hold time is critical",
  rules: { "lock:orders:*": 20 },
  lateStart: 5,
  story({ worker }) {
    worker("billing").acquire(LOCK, { ttl: 15, renewEvery: 5, onReleaseRequest: "ignore" });
    worker("mail").wait(LOCK);
  },
  expected: [
    { during: [1, 19], ...NO_ISSUE, evidence: { held_long: false } },
    { during: [28, 40], only: ENGINE, ...STUCK, evidence: { held_long: true }, advice: "request_release" },
    { during: [28, 40], only: UNIDENTIFIED, ...STUCK, evidence: { held_long: true }, advice: "revoke" },
  ],
};

const blocking: World[] = [
  longJob,
  {
    row: 3,
    name: "a TTL that is never renewed excuses a hold for at most an hour",
    only: { ...ENGINE, start: "late" },
    lateStart: 3580,
    story({ worker, at }) {
      worker("export").acquire(LOCK, { ttl: 7200 });
      at(3000, () => worker("mail").wait(LOCK, { ttl: 600 }));
    },
    expected: [
      { during: [3585, 3598], ...BLOCKING },
      { during: [3604, 3615], ...STUCK },
    ],
  },
  {
    row: 4,
    name: "waiters behind a renewing holder are a warning after 20s and critical after five minutes",
    lateStart: 7,
    story({ worker, at }) {
      worker("billing").acquire(LOCK, RENEWING);
      for (const name of ["mail", "export"]) at(5, () => worker(name).wait(LOCK));
    },
    expected: [
      { during: [1, 24], ...NO_ISSUE },
      { during: [40, 304], ...BLOCKING, waiting: 2, advice: "investigate" },
      { during: [320, 330], ...STUCK, waiting: 2, advice: "investigate", evidence: { queue_stalled: true } },
    ],
  },
  {
    row: 4,
    name: "a hung holder is asked to release first, and revoked if it ignores that",
    only: { ...ENGINE, start: "late" },
    lateStart: 310,
    story({ worker, at, requestRelease, revoke }) {
      worker("billing").acquire(LOCK, { ...RENEWING, onReleaseRequest: "ignore" });
      worker("mail").wait(LOCK);
      at(331, () => requestRelease(LOCK));
      at(355, () => revoke(LOCK));
    },
    expected: [
      { during: [322, 330], ...STUCK, advice: "request_release" },
      { during: [334, 340], ...STUCK, advice: "wait" },
      { during: [344, 354], ...STUCK, advice: "revoke" },
      { during: [357, 365], issues: [], status: ["revoked", "at_risk"], advice: "wait" },
    ],
  },
  {
    name: "a revoked lock that keeps a client waiting is a warning until it is force-expired",
    story({ worker, at, revoke, forceExpire }) {
      worker("billing").acquire(LOCK, { ttl: 3600 });
      at(5, () => revoke(LOCK));
      at(15, () => worker("mail").wait(LOCK, { ttl: 30 }));
      at(40, () => forceExpire(LOCK));
    },
    only: ENGINE,
    expected: [
      { during: [7, 14], issues: [], status: ["revoked", "at_risk"], advice: "wait" },
      { during: [19, 39], ...BLOCKING, waiting: 1, advice: "force_expire" },
      { during: [43, 50], evidence: { queue_stalled: false } },
    ],
  },
  {
    row: 4,
    name: "the warning ends when a slow holder releases on request",
    only: ENGINE,
    lateStart: 22,
    story({ worker, at, requestRelease }) {
      worker("billing").acquire(LOCK, { ...RENEWING, onReleaseRequest: "release" });
      worker("mail").wait(LOCK);
      at(33, () => requestRelease(LOCK));
    },
    expected: [
      { during: [25, 32], ...BLOCKING, advice: "request_release" },
      { during: [37, 43], ...GONE },
    ],
  },
  beyondRule,
  {
    row: 5,
    name: "a renewing holder beyond its baseline is critical",
    story(simulation) {
      const { worker, at } = simulation;
      buildBaseline(simulation, { ttl: 15, releaseAfter: 10 });
      at(15, () => worker("billing").acquire(LOCK, { ttl: 15, renewEvery: 5 }));
      at(16, () => worker("mail").wait(LOCK));
    },
    expected: [
      { during: [17, 24], ...NO_ISSUE },
      { during: [48, 58], ...STUCK, waiting: 1, advice: "revoke" },
    ],
  },
  {
    row: 5,
    name: "waiters raise no issue within the expected hold time",
    rules: { "lock:orders:*": 600 },
    lateStart: 5,
    story({ worker }) {
      worker("billing").acquire(LOCK, RENEWING);
      worker("mail").wait(LOCK);
    },
    expected: [{ during: [20, 45], ...NO_ISSUE, waiting: 1, advice: "none" }],
  },
  {
    row: 5,
    name: "waiters raise no issue within the baseline",
    story(simulation) {
      const { worker, at } = simulation;
      buildBaseline(simulation, { ttl: 60, releaseAfter: 30 });
      at(32, () => worker("billing").acquire(LOCK, RENEWING));
      at(33, () => worker("mail").wait(LOCK));
    },
    expected: [
      { during: [48, 61], ...NO_ISSUE, waiting: 1, advice: "none" },
      { during: [72, 80], ...BLOCKING },
    ],
  },
];

/** The worlds in which a holder falls silent. They differ in what the console sees of it, and in the advice. */
function listAbsences(fate: "kill" | "pause"): World[] {
  const isKilled = fate === "kill";
  const [row, deploymentRow, word] = isKilled ? [6, 7, "killed"] : [8, 8, "paused"];
  const holder = isKilled ? "disconnected" : "unresponsive";
  const critical = { issues: ["critical client"], status: "stuck", holder, pid: 4242 } as const;
  const warning = { issues: ["warning client"], status: "stuck", holder } as const;
  return [
    {
      row,
      name: `a ${word} holder that blocks others for over 30s is critical until its lock ends`,
      only: ENGINE,
      lateStart: 7,
      story({ worker, at }) {
        const billing = worker("billing", { pid: 4242 }).acquire(LOCK, { ttl: 60 });
        worker("mail").wait(LOCK);
        at(5, () => billing[fate]());
      },
      expected: [
        { during: [1, 4], ...NO_ISSUE },
        { during: [15, 21], ...critical, waiting: 1 },
        { during: [22, 48], ...critical, advice: isKilled ? "force_expire" : "investigate" },
        { during: [52, 59], ...critical, advice: "wait" },
        { during: [63, 69], ...GONE },
      ],
    },
    {
      row,
      name: `a ${word} holder with over ten minutes left is critical without waiters`,
      only: ENGINE,
      lateStart: 7,
      story({ worker, at }) {
        const billing = worker("billing", { pid: 4242 }).acquire(LOCK, { ttl: 660 });
        at(5, () => billing[fate]());
      },
      expected: [{ during: [15, 30], ...critical, advice: "investigate" }],
    },
    {
      row,
      name: `a ${word} holder whose lock expires within 30s is a warning, even with waiters`,
      only: ENGINE,
      lateStart: 4,
      story({ worker, at }) {
        const billing = worker("billing", { pid: 4242 }).acquire(LOCK, RENEWING);
        worker("mail").wait(LOCK);
        at(2, () => billing[fate]());
      },
      expected: [{ during: [12, 29], ...warning, pid: 4242, clearsAt: 30 }],
    },
    {
      row,
      name: `${word} processes that block others are one critical issue each`,
      only: ENGINE,
      lateStart: 4,
      story({ worker, at }) {
        for (const locks of [listLocks(2, 1), listLocks(2, 3)]) {
          const billing = worker("billing");
          for (const lock of locks) billing.acquire(lock, { ttl: 120 });
          for (const lock of locks) worker("mail").wait(lock);
          at(2, () => billing[fate]());
        }
      },
      expected: [{ during: [12, 20], issues: ["critical client", "critical client"], lockCount: 2, status: "stuck" }],
    },
    {
      row: deploymentRow,
      name: `20 ${word} workers whose locks expire within 30s are one warning, with the time at which it clears`,
      only: ENGINE,
      lateStart: 4,
      story({ worker, at }) {
        for (const lock of listLocks(20)) {
          const billing = worker("billing").acquire(lock, RENEWING);
          at(2, () => billing[fate]());
        }
      },
      expected: [
        { during: [12, 29], ...warning, lockCount: 20, clearsAt: 30 },
        { during: [32, 38], ...GONE },
      ],
    },
  ];
}

/** A holder of another library renews every 5s and is killed after its renewal at 25s. A paused one looks the same. */
function stopRenewing({ worker, at }: Simulation, ttl: number, lock = LOCK): void {
  const billing = worker("billing").acquire(lock, { ttl, renewEvery: 5 });
  at(27, () => billing.kill());
}

const absent: World[] = [
  ...listAbsences("kill"),
  ...listAbsences("pause"),
  {
    row: 6,
    name: "stopped renewals are critical if others wait and over 30s is left",
    only: UNIDENTIFIED,
    story(simulation) {
      stopRenewing(simulation, 60);
      simulation.at(20, () => simulation.worker("mail").wait(LOCK));
    },
    expected: [
      { during: [1, 27], ...NO_ISSUE },
      { during: [37, 70], ...STUCK, evidence: { stopped_renewing: true }, advice: "investigate" },
    ],
  },
  {
    row: 6,
    name: "stopped renewals are critical after a third of the TTL if over ten minutes are left",
    only: UNIDENTIFIED,
    story: (simulation) => stopRenewing(simulation, 930),
    expected: [
      { during: [37, 330], issues: ["warning stuck"] },
      { during: [338, 345], ...STUCK, advice: "investigate" },
    ],
  },
  {
    row: 6,
    name: "a console that saw no renewal of an unidentified holder reports only the waiters",
    only: { ...UNIDENTIFIED, start: "late" },
    lateStart: 30,
    story(simulation) {
      stopRenewing(simulation, 120);
      simulation.worker("mail").wait(LOCK);
    },
    expected: [{ during: [62, 70], ...BLOCKING, evidence: { stopped_renewing: false }, advice: HARMLESS }],
  },
  {
    row: 7,
    name: "a deployment of 20 unidentified workers is one warning",
    only: UNIDENTIFIED,
    story(simulation) {
      for (const lock of listLocks(20)) stopRenewing(simulation, 30, lock);
    },
    expected: [
      { during: [37, 54], issues: ["warning stuck"], status: "stuck", lockCount: 20, clearsAt: 55 },
      { during: [57, 63], ...GONE },
    ],
  },
  {
    row: 7,
    name: "three leaders that end in turn are the same warning",
    only: ENGINE,
    lateStart: 4,
    story({ worker, at }) {
      const leaders = [0, 1, 2, 3].map(() => worker("scheduler").wait(LOCK, { ...RENEWING, intent: "leader" }));
      for (const [turn, leader] of leaders.slice(0, 3).entries()) at(2 + 30 * turn, () => leader.kill());
    },
    expected: [0, 30, 60].map((start) => ({
      during: [start + 12, start + 29],
      issues: ["warning client"],
      status: "stuck",
      clearsAt: start + 30,
    })),
  },
  {
    row: 7,
    name: "a cron job that exits with a five-minute lock is a warning",
    only: ENGINE,
    lateStart: 4,
    story({ worker, at }) {
      const cron = worker("cron").acquire(LOCK, { ttl: 300 });
      at(2, () => cron.exit());
    },
    expected: [{ during: [12, 30], issues: ["warning client"], status: "stuck", clearsAt: 300, advice: HARMLESS }],
  },
  {
    row: 7,
    name: "deployments of two services are one warning each",
    only: ENGINE,
    lateStart: 4,
    story({ worker, at }) {
      for (const [index, lock] of listLocks(4).entries()) {
        const holder = worker(index % 2 === 0 ? "billing" : "mail").acquire(lock, RENEWING);
        at(2, () => holder.kill());
      }
    },
    expected: [{ during: [12, 20], issues: ["warning client", "warning client"], lockCount: 2 }],
  },
  {
    row: 8,
    name: "the issue of a paused holder ends when it resumes",
    only: ENGINE,
    lateStart: 4,
    story({ worker, at }) {
      const billing = worker("billing").acquire(LOCK, { ttl: 120, renewEvery: 10 });
      at(2, () => billing.pause());
      at(21, () => billing.resume());
    },
    expected: [
      { during: [12, 20], issues: ["warning client"], status: "stuck", advice: "investigate" },
      { during: [25, 35], ...NO_ISSUE, holder: "responsive" },
    ],
  },
];

/** Each worker holds one lock, and from 3s on waits for the next one's. */
export function formCycle({ worker, at }: Simulation, size: number): void {
  const locks = listLocks(size);
  for (const [index, lock] of locks.entries()) {
    const holder = worker(`service-${index}`).acquire(lock, { ...RENEWING, onReleaseRequest: "release" });
    at(3, () => holder.wait(locks[(index + 1) % size] ?? LOCK));
  }
}

const deadlocks: World[] = [
  ...[2, 3].map(
    (size): World => ({
      row: 9,
      name: `a deadlock of ${size} processes is one critical issue, which one release ends`,
      only: ENGINE,
      lateStart: 5,
      story(simulation) {
        formCycle(simulation, size);
        simulation.at(31, () => simulation.requestRelease(LOCK));
      },
      expected: [
        { during: [12, 30], issues: ["critical deadlock"], lockCount: size, advice: "request_release" },
        { during: [12, 30], locks: listLocks(size), status: "stuck", waiting: 1 },
        { during: [36, 42], evidence: { deadlock: false }, status: "free" },
      ],
    }),
  ),
  {
    row: 9,
    name: "a deadlock of unidentified processes shows as locks that block others",
    only: UNIDENTIFIED,
    lateStart: 5,
    story: (simulation) => formCycle(simulation, 2),
    expected: [{ during: [38, 45], ...BLOCKING, lockCount: 2, locks: listLocks(2), advice: "investigate" }],
  },
];

const unfinishedForceExpire: World = {
  row: 11,
  name: "a force-expire is to be finished when nodes return with the key",
  only: { nodes: "five masters" },
  lateStart: 8,
  story({ worker, at, stopNodes, startNodes, forceExpire }) {
    const billing = worker("billing").acquire(LOCK, { ttl: 3600 });
    at(2, () => billing.kill());
    at(3, () => stopNodes("de"));
    at(4, () => forceExpire(LOCK));
    at(6, () => startNodes("de"));
    at(21, () => forceExpire(LOCK));
  },
  expected: [
    { during: [10, 20], issues: ["warning leftover"], status: "leftover", advice: "force_expire" },
    { during: [22, 28], ...GONE },
  ],
};

const nodes: World[] = [
  {
    row: 10,
    name: "without a quorum the outage is the only issue, and no lock is stuck",
    rules: { "lock:orders:*": 35 },
    lateStart: 30,
    story({ worker, at, stopNodes }) {
      worker("billing").acquire(LOCK, { ttl: 120, renewEvery: 5 });
      at(20, () => worker("mail").wait(LOCK));
      at(27, () => stopNodes("ade"));
    },
    expected: [{ during: [29, 70], issues: [], status: "possibly_held", advice: "wait" }],
  },
  {
    row: 10,
    name: "a lock that cannot be renewed because the nodes refuse writes is not stuck",
    rules: { "lock:orders:*": 10 },
    lateStart: 5,
    story({ worker, at, refuseWrites }) {
      worker("billing").acquire(LOCK, { ttl: 120, renewEvery: 5 });
      worker("mail").wait(LOCK);
      at(3, () => refuseWrites("abc"));
    },
    expected: [{ during: [6, 40], issues: [], status: ["held", "at_risk", "possibly_held"], advice: HARMLESS }],
  },
  {
    row: 10,
    name: "a holder that exits because of an outage adds no issue",
    lateStart: 7,
    story({ worker, at, stopNodes }) {
      const billing = worker("billing").acquire(LOCK, { ttl: 900 });
      at(3, () => stopNodes("ade"));
      at(5, () => billing.exit());
    },
    expected: [{ during: [6, 25], issues: [], status: "possibly_held", advice: "wait" }],
  },
  unfinishedForceExpire,
  {
    row: 11,
    name: "an unfinished force-expire stays an issue during the next outage",
    only: { nodes: "five masters" },
    lateStart: 12,
    story(simulation) {
      unfinishedForceExpire.story(simulation);
      simulation.at(10, () => simulation.stopNodes("a"));
    },
    expected: [{ during: [14, 20], issues: ["warning leftover"], advice: "force_expire" }],
  },
  {
    row: 12,
    name: "a leftover that blocks nobody raises no issue",
    only: { nodes: "five masters" },
    lateStart: 3,
    story: ({ worker }) => worker("billing").leaveKeys(LOCK, "ab", { ttl: 3600 }),
    expected: [{ during: [2, 20], issues: [], status: "leftover", advice: "none" }],
  },
  {
    row: 12,
    name: "a split that blocks nobody raises no issue",
    only: { nodes: "five masters" },
    lateStart: 3,
    story({ worker }) {
      for (const node of "ab") worker("billing").leaveKeys(LOCK, node, { ttl: 3600 });
    },
    expected: [{ during: [2, 20], issues: [], status: ["leftover", "split"], advice: "none" }],
  },
  {
    row: 13,
    name: "a lock without a TTL on several masters is critical, and says nothing about its holder",
    only: { nodes: ["five masters", "two of five down"] },
    lateStart: 3,
    story({ worker }) {
      worker("billing").acquire(LOCK, { ttl: Number.POSITIVE_INFINITY });
      worker("mail").wait(LOCK);
    },
    expected: [
      {
        during: [2, 40],
        issues: ["critical no_expiry"],
        status: "no_expiry",
        evidence: { no_expiry: true },
        advice: "investigate",
      },
    ],
  },
];

/** The same world, up to 60s, with the console's wall clock stepped an hour each way. */
function stepClock(world: World | undefined, time: number): World[] {
  if (world === undefined) throw new Error("No such world.");
  const expected = world.expected.filter(({ during }) => during[0] < 60);
  return [3600, -3600].map((step) => ({
    ...world,
    row: 14,
    name: `${world.name}, when the clock steps ${step > 0 ? "forward" : "back"}`,
    lateStart: undefined,
    story(simulation) {
      world.story(simulation);
      simulation.at(time, () => simulation.stepWallClock(step));
    },
    expected: expected.map((each) => ({ ...each, during: [each.during[0], Math.min(60, each.during[1])] })),
  }));
}

export const SCORECARD: readonly World[] = [
  ...healthy,
  ...blocking,
  ...absent,
  ...deadlocks,
  ...nodes,
  ...stepClock({ ...longJob, name: "a waiter is a warning after 20s" }, 15),
  ...stepClock(beyondRule, 12),
  ...stepClock(listAbsences("kill")[0], 9),
  ...stepClock(unfinishedForceExpire, 14),
];
