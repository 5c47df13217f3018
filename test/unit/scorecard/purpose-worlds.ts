import { LOCK, type World } from "@/test/support/scorecard/world";

const NO_TTL = Number.POSITIVE_INFINITY;
const FRAMEWORK = { nodes: "one server", library: "unidentified" } as const;

/** Those that take hours or days are in test/unit/locks/holds/recurring-jobs.test.ts. */
export const PURPOSE_WORLDS: readonly World[] = [
  {
    row: 46,
    name: "locks without a TTL come and go, and an orphan among them is found by its age",
    only: FRAMEWORK,
    story({ worker, at }) {
      const queue = worker("queue");
      for (let run = 0; run < 5; run += 1) at(4 * run, () => queue.acquire(LOCK, { ttl: NO_TTL, releaseAfter: 3 }));
      at(20, () => queue.acquire(LOCK, { ttl: NO_TTL }));
    },
    expected: [
      { during: [1, 20], issues: [] },
      { during: [22, 48], issues: [], status: "held", evidence: { no_expiry: true } },
      { during: [53, 318], issues: ["warning no_expiry"], status: "no_expiry", advice: "investigate" },
      { during: [323, 335], issues: ["critical no_expiry"], advice: "investigate" },
    ],
  },
  {
    row: 47,
    name: "a missing TTL is critical where all of the family had one",
    only: FRAMEWORK,
    story({ worker, at }) {
      const billing = worker("billing");
      for (let id = 2; id < 7; id += 1) billing.acquire(`lock:orders:${id}`, { ttl: 10, releaseAfter: 3 });
      at(8, () => billing.acquire(LOCK, { ttl: NO_TTL }));
      at(20, () => billing.acquire("lock:orders:9", { ttl: NO_TTL, releaseAfter: 2 }));
    },
    expected: [{ during: [16, 45], issues: ["critical no_expiry"], status: "no_expiry" }],
  },
  {
    row: 48,
    name: "an orphan from before the console's start is a warning after a minute",
    only: { ...FRAMEWORK, start: "late" },
    lateStart: 3,
    story: ({ worker }) => void worker("queue").acquire(LOCK, { ttl: NO_TTL }),
    expected: [
      { during: [5, 60], issues: [] },
      { during: [66, 80], issues: ["warning no_expiry"], advice: "investigate" },
    ],
  },
  {
    row: 51,
    name: "a leader's lock that stays free after its expiry is an issue until it has a new holder",
    rules: { [LOCK]: "leader" },
    restartAt: 95,
    story({ worker, at }) {
      const scheduler = worker("scheduler");
      scheduler.acquire(LOCK, { ttl: 10, renewEvery: 3 });
      at(10, () => scheduler.kill());
      at(120, () => worker("scheduler").acquire(LOCK, { ttl: 10, renewEvery: 3 }));
    },
    expected: [
      { during: [25, 75], issues: [], status: "free", evidence: { no_leader: false } },
      { during: [85, 94], issues: ["warning no_leader"], status: "no_leader", evidence: { no_leader: true } },
      { during: [103, 118], issues: ["warning no_leader"], advice: "investigate" },
      { during: [123, 135], issues: [], status: "held" },
    ],
  },
];
