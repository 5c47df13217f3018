import type { Simulation } from "@/test/support/scorecard/simulation";
import { LOCK, type World } from "@/test/support/scorecard/world";

const FIVE = { nodes: "five masters" } as const;
const ENGINE = { ...FIVE, library: "engine" } as const;
const RENEWING = { ttl: 10, renewEvery: 2 };
const QUIET = { issues: [], evidence: { two_holders: false, different_masters: false }, incidents: [] } as const;

/** Two processes that hold different locks of one family. */
function holdApart({ worker }: Simulation, one?: string, other?: string) {
  return [
    worker("old", { masters: one }).acquire(LOCK, RENEWING),
    worker("new", { masters: other }).acquire("lock:orders:2", RENEWING),
  ] as const;
}

function holdTwice({ at, worker }: Simulation): void {
  worker("old", { masters: "abc" }).acquire(LOCK, { ...RENEWING, releaseAfter: 25 });
  at(5, () => worker("new", { masters: "cde" }).acquire(LOCK, { ...RENEWING, releaseAfter: 20 }));
}

const NO_LIST_ISSUE = { evidence: QUIET.evidence, locks: [LOCK, "lock:orders:2"], incidents: [] } as const;

export const MASTER_LIST_WORLDS: readonly World[] = [
  {
    row: 59,
    name: "two clients that report one lock on different masters are critical, and one alert",
    only: ENGINE,
    lateStart: 7,
    story: holdTwice,
    expected: [
      {
        during: [10, 24],
        issues: ["critical two_holders"],
        evidence: { two_holders: true },
        advice: "investigate",
        alerts: ["different_masters"],
      },
      { during: [30, 50], issues: ["warning different_masters"], evidence: { different_masters: true } },
    ],
  },
  {
    row: 59,
    name: "lists whose quorums need not intersect are a warning before any overlap, until one client stops",
    only: ENGINE,
    story(simulation) {
      const [old] = holdApart(simulation, "abc", "abcde");
      simulation.at(20, () => {
        old.release(LOCK);
        old.exit();
      });
    },
    expected: [
      { during: [4, 19], issues: ["warning different_masters"], incidents: [], alerts: [] },
      { during: [25, 30], ...QUIET },
    ],
  },
  {
    row: 59,
    name: "different lists are found from short locks that never meet",
    only: ENGINE,
    story({ at, worker }) {
      const workers = [worker("old", { masters: "abc" }), worker("new", { masters: "cde" })];
      for (let turn = 0; turn < 100; turn += 1)
        at(0.37 * turn, () => workers[turn % 2]?.acquire(`lock:orders:${turn}`, { ttl: 5, releaseAfter: 0.05 }));
    },
    expected: [{ during: [20, 45], issues: ["warning different_masters"], incidents: [] }],
  },
  {
    row: 59,
    name: "a step that adds or removes one master raises nothing about the lists",
    only: ENGINE,
    story: (simulation) => void holdApart(simulation, "abcd", "abcde"),
    expected: [{ during: [2, 20], ...QUIET }],
  },
  {
    row: 59,
    name: "different lists for different families raise nothing about the lists",
    only: ENGINE,
    story({ worker }) {
      worker("orders", { masters: "abcde" }).acquire(LOCK, RENEWING);
      worker("reports", { masters: "cde" }).acquire("lock:report", RENEWING);
    },
    expected: [{ during: [2, 20], evidence: QUIET.evidence, locks: [LOCK, "lock:report"] }],
  },
  {
    row: 59,
    name: "a rolling deployment with one list raises nothing",
    story({ at, worker }) {
      for (let turn = 0; turn < 4; turn += 1)
        at(5 * turn, () => {
          const next = worker("orders");
          next.wait(LOCK, { ...RENEWING, releaseAfter: 6, onRelease: () => next.exit() });
        });
    },
    expected: [{ during: [1, 30], ...QUIET }],
  },
  {
    row: 59,
    name: "partitioned clients and restarted servers are not taken for different lists",
    only: ENGINE,
    story(simulation) {
      const [one, other] = holdApart(simulation);
      simulation.at(5, () => simulation.restartNodes("abd"));
      simulation.at(12, () => {
        one.cutOff("de");
        other.cutOff("ab");
      });
    },
    expected: [{ during: [2, 30], ...NO_LIST_ISSUE }],
  },
  {
    row: 60,
    name: "a minority's token that is renewed three times beside a quorum is a possible overlap, without an alert",
    only: { ...FIVE, library: "unidentified" },
    story: holdTwice,
    expected: [
      { during: [6, 10], evidence: { two_holders: false }, incidents: [] },
      { during: [13, 24], issues: ["warning two_holders"], advice: "investigate", alerts: [] },
      { during: [27, 35], issues: [], incidents: ["possible different_masters 16s"] },
    ],
  },
  {
    row: 60,
    name: "failed renewals and a waiter's retries are no second holder",
    only: { ...FIVE, library: "unidentified" },
    story({ at, worker, onNodes }) {
      worker("holder", { masters: "abc" }).acquire(LOCK, RENEWING);
      // Two renewals reach d. A waiter writes its token on e again after each expiry.
      for (const time of [2, 3, 4]) at(time, () => onNodes("d", (node) => node.set(LOCK, "f".repeat(40), 3000)));
      for (let time = 10; time < 25; time += 2.01)
        at(time, () => onNodes("e", (node) => node.set(LOCK, "e".repeat(40), 2000)));
    },
    expected: [{ during: [1, 30], evidence: QUIET.evidence, incidents: [] }],
  },
];
