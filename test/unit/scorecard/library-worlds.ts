// Libraries that do not identify themselves.

import { LOCK, type World } from "@/test/support/scorecard/world";
import { BLOCKING, NO_ISSUE, RENEWING, STUCK } from "./worlds";

const UNIDENTIFIED = { library: "unidentified" } as const;
const SUSPECT = { issues: ["warning stuck"], status: "suspect", advice: "investigate" } as const;
/** On one server, a token under this name is only a possible lock. */
const UNNAMED = "migrations";
const ONE_SERVER = { ...UNIDENTIFIED, nodes: "one server" } as const;

export const LIBRARY_WORLDS: readonly World[] = [
  {
    row: 23,
    name: "a lock that is renewed for five minutes without a baseline is a warning",
    only: UNIDENTIFIED,
    lateStart: 7,
    story: ({ worker }) => void worker("billing").acquire(LOCK, RENEWING),
    expected: [
      { during: [1, 298], ...NO_ISSUE, evidence: { renewed_long: false } },
      { during: [310, 330], ...SUSPECT, evidence: { renewed_long: true, accessed: false } },
    ],
  },
  {
    row: 23,
    name: "a rule for a leader answers endless renewal and repeated access",
    only: UNIDENTIFIED,
    rules: { [LOCK]: "leader" },
    story({ worker, retryUnseen }) {
      worker("scheduler").acquire(LOCK, RENEWING);
      retryUnseen(LOCK);
    },
    expected: [{ during: [1, 320], ...NO_ISSUE, advice: "none" }],
  },
  {
    row: 24,
    name: "waiters in a library's queue count like the engine's",
    only: UNIDENTIFIED,
    lateStart: 7,
    story({ worker, at }) {
      worker("export").acquire(LOCK, { ttl: 1800, releaseAfter: 60 });
      at(5, () => worker("mail").wait(LOCK));
    },
    expected: [
      { during: [1, 24], ...NO_ISSUE },
      { during: [40, 59], ...BLOCKING, waiting: 1, evidence: { queue_stalled: true } },
      { during: [63, 70], issues: [] },
    ],
  },
  {
    row: 25,
    name: "a client that retries unseen is a hint, which ends when it gives up",
    only: UNIDENTIFIED,
    lateStart: 2,
    story({ worker, retryUnseen }) {
      worker("billing").acquire(LOCK, { ttl: 600 });
      retryUnseen(LOCK, 50);
    },
    expected: [
      { during: [1, 18], ...NO_ISSUE },
      { during: [32, 50], ...SUSPECT, evidence: { accessed: true } },
      { during: [60, 70], ...NO_ISSUE },
    ],
  },
  {
    row: 25,
    name: "retries are noticed between the renewals of a holder",
    only: UNIDENTIFIED,
    story({ worker, retryUnseen }) {
      worker("billing").acquire(LOCK, RENEWING);
      retryUnseen(LOCK);
    },
    expected: [{ during: [35, 90], ...SUSPECT, evidence: { accessed: true } }],
  },
  {
    row: 26,
    name: "a trace confirms a lock while it keeps its value, and its waiters stay a warning",
    only: ONE_SERVER,
    restartAt: 100,
    story({ worker, at, trace }) {
      worker("deploy").acquire(UNNAMED, { ttl: 900, releaseAfter: 400 });
      at(10, () => trace(UNNAMED, 1));
      at(401, () => worker("deploy").acquire(UNNAMED, { ttl: 900 }));
    },
    expected: [
      { during: [1, 9], locks: [UNNAMED], issues: [], status: "possible" },
      { during: [12, 99], locks: [UNNAMED], ...BLOCKING, waiting: 1, advice: "investigate" },
      { during: [108, 398], locks: [UNNAMED], ...BLOCKING, advice: "investigate" },
      { during: [403, 410], locks: [UNNAMED], issues: [], status: "possible" },
    ],
  },
  {
    row: 26,
    name: "a later trace that finds nobody ends the warning",
    only: UNIDENTIFIED,
    story({ worker, at, trace }) {
      worker("export").acquire(LOCK, { ttl: 900 });
      at(10, () => trace(LOCK, 2));
      at(30, () => trace(LOCK, 0));
    },
    expected: [
      { during: [12, 29], ...BLOCKING, waiting: 2, evidence: { clients_refused: true } },
      { during: [32, 40], ...NO_ISSUE, evidence: { clients_refused: false } },
    ],
  },
  ...(["revoke", "forceExpire"] as const).map(
    (action): World => ({
      row: 27,
      name: `a token that returns after ${action === "revoke" ? "a revoke" : "a force-expire"} is critical`,
      only: UNIDENTIFIED,
      lateStart: 25,
      story(simulation) {
        simulation.worker("billing").acquire(LOCK, { ...RENEWING, rewrites: true });
        simulation.at(15, () => simulation[action](LOCK));
      },
      expected: [
        { during: [8, 14], only: { start: "early" }, ...NO_ISSUE, evidence: { token_returned: false } },
        { during: [22, 60], ...STUCK, advice: "investigate", evidence: { token_returned: true } },
      ],
    }),
  ),
  {
    row: 28,
    name: "dead waiters at the head of a fair queue block a name without a key until they time out",
    only: UNIDENTIFIED,
    lateStart: 100,
    story: ({ leaveInFairQueue }) => leaveInFairQueue(LOCK, 300),
    expected: [
      { during: [1, 298], issues: [], status: "blocked", advice: "wait" },
      { during: [302, 310], issues: [], status: "free", advice: "none" },
    ],
  },
  {
    row: 29,
    name: "renewal and access raise no issue for a key that may not be a lock",
    only: ONE_SERVER,
    story({ worker, retryUnseen }) {
      for (const key of [UNNAMED, "session:42"]) {
        worker("web").acquire(key, RENEWING);
        retryUnseen(key);
      }
    },
    expected: [{ during: [1, 320], locks: [UNNAMED, "session:42"], issues: [], status: "possible" }],
  },
];
