import type { Simulation } from "@/test/support/scorecard/simulation";
import { LOCK, type World } from "@/test/support/scorecard/world";

const RENEWED = { ttl: 30, renewEvery: 10 };
const ALL_UP = { nodes: ["one server", "five masters"] } as const;
const HANGS = { ...RENEWED, progress: { every: 5, until: 40 } };

/** Holds of a second, until the time 50. */
function learnBaseline({ worker, at }: Simulation): void {
  const usual = worker("usual");
  for (let run = 0; run < 25; run += 1) at(2 * run, () => usual.acquire(LOCK, { ttl: 30, releaseAfter: 1 }));
}

export const PROGRESS_WORLDS: readonly World[] = [
  {
    name: "a job that reports progress is held however long, and only blocking once others wait",
    only: ALL_UP,
    story(simulation) {
      const { worker, at } = simulation;
      learnBaseline(simulation);
      at(50, () => worker("slow").acquire(LOCK, { ...RENEWED, progress: { every: 5 } }));
      at(400, () => worker("next").wait(LOCK));
    },
    expected: [
      { during: [52, 399], issues: [], status: "held", advice: "none", evidence: { no_progress: false } },
      { during: [440, 800], issues: ["warning stuck"], status: "blocking", advice: "wait" },
    ],
  },
  {
    name: "a job that stops reporting alerts after five minutes on its first run",
    only: ALL_UP,
    story: ({ worker }) => void worker("hung").acquire(LOCK, HANGS),
    expected: [
      { during: [1, 98], issues: [] },
      { during: [135, 338], issues: ["warning stuck"], status: "suspect", evidence: { no_progress: true } },
      { during: [348, 400], issues: ["critical stuck"], status: "stuck", advice: "investigate" },
    ],
  },
  {
    name: "a console that starts after a hang alerts for an engine client, and warns where the key may be an earlier holder's",
    only: { ...ALL_UP, start: "late" },
    lateStart: 400,
    story: ({ worker }) => void worker("hung").acquire(LOCK, HANGS),
    expected: [
      // Until the console has seen a renewal, the lock may be about to expire.
      { during: [411, 500], only: { library: "engine" }, issues: ["critical stuck"], status: "stuck" },
      { during: [435, 500], only: { library: "unidentified" }, issues: ["warning stuck"], status: "suspect" },
    ],
  },
  {
    name: "a job that reports every four minutes is healthy",
    only: ALL_UP,
    story: ({ worker }) => void worker("batch").acquire(LOCK, { ...RENEWED, progress: { every: 240 } }),
    expected: [{ during: [1, 1000], issues: [], status: "held" }],
  },
  {
    name: "an earlier holder's progress says nothing about a holder that reports none",
    only: ALL_UP,
    story({ worker, at }) {
      worker("reporting").acquire(LOCK, { ...RENEWED, progress: { every: 5 }, releaseAfter: 40.5 });
      at(40.6, () => worker("quiet").acquire(LOCK, RENEWED));
    },
    expected: [{ during: [42, 330], issues: [], evidence: { no_progress: false } }],
  },
  {
    name: "a rule's hold time delays the alert for a hang, and still alerts for slow work",
    only: ALL_UP,
    rules: { "lock:orders:*": 500 },
    story({ worker }) {
      worker("hung").acquire(LOCK, HANGS);
      worker("slow").acquire("lock:orders:2", { ...RENEWED, progress: { every: 5 } });
    },
    expected: [
      { during: [135, 495], issues: ["warning stuck"], lockCount: 1 },
      { during: [505, 530], locks: [LOCK, "lock:orders:2"], issues: ["critical stuck"], status: "stuck" },
    ],
  },
  {
    name: "a leader that stops reporting progress is left alone",
    only: ALL_UP,
    rules: { [LOCK]: "leader" },
    story: ({ worker }) => void worker("leader").acquire(LOCK, HANGS),
    expected: [{ during: [1, 420], issues: [] }],
  },
  {
    name: "a progress key shows that a key under any name is a lock",
    only: { nodes: "one server", library: "unidentified" },
    story: ({ worker }) => void worker("hung").acquire("nightly-export", HANGS),
    expected: [{ during: [348, 400], locks: ["nightly-export"], issues: ["critical stuck"], status: "stuck" }],
  },
  {
    name: "a lock that was taken with a far longer TTL than usual alerts like any long hold",
    only: ALL_UP,
    story(simulation) {
      learnBaseline(simulation);
      simulation.at(50, () => simulation.worker("leaky").acquire(LOCK, { ttl: 3600 }));
    },
    expected: [{ during: [355, 400], issues: ["critical stuck"], status: "stuck" }],
  },
];
