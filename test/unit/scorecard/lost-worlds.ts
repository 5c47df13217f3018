import type { Simulation } from "@/test/support/scorecard/simulation";
import { LOCK, type World } from "@/test/support/scorecard/world";
import { outlastTtl } from "./series-worlds";

const ALL = "abcde";
const OTHER = "lock:report";
const ENGINE = { library: "engine" } as const;
const UNIDENTIFIED = { library: "unidentified" } as const;

function flushAt({ at, onNodes }: Simulation, time: number): void {
  at(time, () => onNodes(ALL, (master) => master.flush("this")));
}

function evictAllDay({ at, onNodes }: Simulation): void {
  for (let time = 0.1; time < 40; time += 0.7)
    at(time, () =>
      onNodes(ALL, (master) => {
        master.set("cache:page", "<html>", 60_000);
        master.delete("cache:page", "eviction");
      }),
    );
}

/** Each takes a quorum of the keys, ten seconds into the story. */
const LOSSES: Record<string, (simulation: Simulation) => void> = {
  restart: ({ at, restartNodes }) => at(10, () => restartNodes("abc", { isEmpty: true })),
  flush: (simulation) => flushAt(simulation, 10.3),
  failover({ at, onNodes, restartNodes }) {
    onNodes("abc", (master) => master.cutReplication());
    at(10, () => restartNodes("abc", { isFailover: true }));
  },
};

const HARMLESS: Record<string, readonly [events: string[], story: (simulation: Simulation) => void]> = {
  "a cache that evicts all day": [["eviction 0"], evictAllDay],
  "a flush of another database": [
    [],
    ({ at, onNodes }) => at(11.99, () => onNodes(ALL, (master) => master.flush("another"))),
  ],
  "a restart with persistence": [["restart 0"], ({ at, restartNodes }) => at(10, () => restartNodes(ALL))],
  "a failover after replication": [
    ["failover 0"],
    ({ at, restartNodes }) => at(10, () => restartNodes(ALL, { isFailover: true })),
  ],
};

export const LOST_WORLDS: readonly World[] = [
  {
    row: 30,
    name: "the validity of a hold counts down without a quorum",
    story({ worker, at, stopNodes }) {
      worker("payroll").acquire(LOCK, { ttl: 40 });
      at(10, () => stopNodes("abc"));
    },
    expected: [{ during: [13, 30], issues: [], validUntil: 40, evidence: { lost: false } }],
  },
  ...Object.entries(LOSSES).map(
    ([cause, lose]): World => ({
      row: 31,
      name: `the locks lost in a ${cause} are one warning for their validity`,
      story(simulation) {
        lose(simulation);
        for (const name of [LOCK, OTHER]) simulation.worker("payroll").acquire(name, { ttl: 30 });
      },
      expected: [
        // After a restart or failover, an engine client first has 3s to reclaim its locks.
        {
          during: [13, 16],
          only: ENGINE,
          status: ["possibly_held", "lost"],
          advice: ["wait", "investigate"],
          validUntil: 30,
          alerts: [],
        },
        { during: [13, 16], only: cause === "flush" ? {} : UNIDENTIFIED, issues: ["warning lost"], status: "lost" },
        {
          during: [16, 28],
          issues: ["warning lost"],
          lockCount: 2,
          status: "lost",
          advice: "investigate",
          evidence: { lost: true },
          validUntil: 30,
          alerts: [],
        },
        {
          during: [31, 37],
          issues: [],
          validUntil: 30,
          ends: [`lost by ${cause}`],
          events: [`${cause} 2`],
          incidents: [],
        },
      ],
    }),
  ),
  {
    row: 31,
    name: "a lost lock that its client still reports is critical and alerts, until its release",
    only: ENGINE,
    isReadOnly: true,
    story(simulation) {
      simulation.worker("payroll").acquire(LOCK, { ttl: 300, releaseAfter: 30 });
      flushAt(simulation, 10);
    },
    expected: [
      { during: [12, 14], issues: ["warning lost"], alerts: [] },
      { during: [18, 29], issues: ["critical lost"], status: "lost", validUntil: 300, alerts: ["lost"] },
      { during: [32, 38], issues: [], validUntil: 30, alerts: [] },
    ],
  },
  {
    row: 32,
    name: "a lost lock is an issue for at most an hour",
    only: { ...UNIDENTIFIED, nodes: "one server", page: "closed" },
    rules: { [LOCK]: 86_400 },
    story(simulation) {
      simulation.worker("scheduler").acquire(LOCK, { ttl: 86_400, value: "b:1;" });
      flushAt(simulation, 10);
    },
    expected: [
      { during: [13, 3600], issues: ["warning lost"] },
      { during: [3615, 3625], issues: [], validUntil: 86_400 },
    ],
  },
  ...[0.01, 3].map(
    (delay): World => ({
      row: 32,
      name: `a constant value that is taken again ${delay}s after a flush is a possible overlap`,
      only: UNIDENTIFIED,
      rules: { [LOCK]: 600 },
      story(simulation) {
        simulation.worker("first").acquire(LOCK, { ttl: 300, value: "b:1;" });
        flushAt(simulation, 10.3);
        simulation.at(10.3 + delay, () =>
          simulation.worker("second").acquire(LOCK, { ttl: 300, value: "b:1;", releaseAfter: 5 }),
        );
      },
      expected: [
        {
          during: [20, 26],
          ends: ["lost by flush", "released"],
          incidents: ["possible flushed 5s"],
          alerts: ["flushed"],
        },
      ],
    }),
  ),
  {
    row: 33,
    name: "an overlap after a loss ends when either hold does, and is a fact if the first holder was active",
    story(simulation) {
      simulation.worker("first").acquire(LOCK, { ttl: 60, releaseAfter: 18 });
      flushAt(simulation, 10);
      simulation.at(15, () => simulation.worker("second").acquire(LOCK, { ttl: 60, releaseAfter: 8 }));
    },
    expected: [
      { during: [25, 31], only: ENGINE, issues: [], incidents: ["flushed 3s"], alerts: ["flushed"] },
      { during: [25, 31], only: UNIDENTIFIED, incidents: ["possible flushed 8s"], alerts: ["flushed"] },
    ],
  },
  {
    row: 33,
    name: "a release long after the second hold does not lengthen the overlap",
    only: ENGINE,
    story({ worker }) {
      worker("first").acquire(LOCK, { ttl: 3, releaseAfter: 60 });
      worker("second").wait(LOCK, { ttl: 3, releaseAfter: 1 });
    },
    expected: [{ during: [92, 98], ends: ["expired", "released"], incidents: ["outlasted_ttl 1s"] }],
  },
  ...(["deletion", "eviction"] as const).map(
    (cause): World => ({
      row: 34,
      name: `only its client's reports tell the ${cause} of a key from a release`,
      story({ worker, at, onNodes }) {
        worker("payroll").acquire(LOCK, { ttl: 60 });
        at(10.3, () => onNodes(ALL, (master) => master.delete(LOCK, cause)));
      },
      expected: [
        { during: [14, 25], only: ENGINE, issues: ["warning lost"], ends: [`lost by ${cause}`], validUntil: 60 },
        {
          during: [14, 25],
          only: UNIDENTIFIED,
          issues: [],
          ends: [cause === "eviction" ? "released or eviction" : "released"],
        },
      ],
    }),
  ),
  ...Object.entries(HARMLESS).map(
    ([name, [events, disrupt]]): World => ({
      row: 35,
      name: `${name} loses no lock`,
      story(simulation) {
        disrupt(simulation);
        simulation.worker("report").acquire(OTHER, { ttl: 60 });
        simulation.worker("first").acquire(LOCK, { ttl: 60, releaseAfter: 12 });
        simulation.worker("second").wait(LOCK, { ttl: 60, releaseAfter: 2, repeats: true });
      },
      expected: [{ during: [13, 25], issues: [], incidents: [], events }],
    }),
  ),
  {
    row: 36,
    name: "overlaps from a short TTL are critical, with one alert",
    only: ENGINE,
    story: outlastTtl,
    expected: [{ during: [20, 30], issues: ["critical expiring"], alerts: ["outlasted_ttl"] }],
  },
  {
    row: 37,
    name: "a force-expired lock shows its holder's validity, and is not lost",
    story({ worker, at, forceExpire }) {
      worker("payroll").acquire(LOCK, { ttl: 60 });
      at(10, () => forceExpire(LOCK));
    },
    expected: [{ during: [11, 25], issues: [], validUntil: 60, ends: ["force_expired"], alerts: [] }],
  },
  {
    name: "a killed holder's lock that expires a moment early after a restart of the console is not released",
    only: { nodes: "two of five down" },
    restartAt: 20,
    story({ worker, at, onNodes }) {
      const holder = worker("payroll").acquire(LOCK, { ttl: 120.1 });
      at(5, () => holder.kill());
      // The server's clock is slightly fast, and it reports the expiry.
      at(119.96, () => onNodes(ALL, (master) => master.delete(LOCK, "deletion")));
    },
    // Beside silent nodes, the hold ends only after the time for a reclaim.
    expected: [
      { during: [122, 128], issues: [] },
      { during: [125, 128], ends: ["unknown"] },
    ],
  },
  {
    name: "a crash loop with waiters stays the critical issue when a split blocks its lock",
    only: { ...ENGINE, nodes: "five masters" },
    story({ worker, at }) {
      for (const time of [0, 20, 40])
        at(time, () => {
          const process = worker("import", { isNew: true }).acquire(LOCK, { ttl: 15 });
          worker("mail").wait(LOCK);
          at(time + 3, () => process.kill());
        });
      at(60, () => {
        for (const nodes of ["ab", "cd"]) worker("rival").leaveKeys(LOCK, nodes, { ttl: 300 });
        worker("mail").wait(LOCK);
      });
    },
    expected: [{ during: [65, 90], issues: ["critical crash_loop"] }],
  },
];
