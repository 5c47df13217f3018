import { readdirSync } from "node:fs";
import { beforeAll, expect, test } from "vitest";
import type { Purpose } from "@/lib/contract";
import { RECORDINGS, type Recording, readRecording } from "@/test/support/frameworks/recording";
import { type Replayed, replay, type Sample } from "@/test/support/frameworks/replay";

/** Times are seconds after the fault. Without a limit, there must be no such issue. */
interface Expected {
  readonly purpose: Purpose;
  readonly issueBy?: number;
  readonly criticalBy?: number;
}

/** For the console's next reading and the next sample. */
const SLACK = 20;
/** Every recording continues this long after its fault. */
const RECORDED = 330;
const RUNNING_WORK = { issueBy: 30, criticalBy: 300 };

const EXPECTED: Readonly<Record<string, Expected>> = {
  // Laravel fails the killed job after `retry_after`, and releases its lock.
  "laravel-unique": { purpose: "unique" },
  "laravel-delayed": { purpose: "unique", issueBy: 900 },
  "laravel-overlap": { purpose: "mutex", ...RUNNING_WORK },
  "laravel-schedule": { purpose: "schedule", ...RUNNING_WORK },
  "laravel-one-server": { purpose: "expire" },
  celery: { purpose: "mutex", ...RUNNING_WORK },
  dogpile: { purpose: "mutex", ...RUNNING_WORK },
  bullmq: { purpose: "job", ...RUNNING_WORK },
  // Its TTL is 61 seconds.
  rq: { purpose: "leader", issueBy: 61 + 60, criticalBy: 61 + 900 },
  // It had paused for up to 300 seconds between renewals. The limit is half of its TTL.
  redbeat: { purpose: "leader", issueBy: 750, criticalBy: 750 },
  "sidekiq-unique-jobs": { purpose: "unique", issueBy: 900 },
  semaphore: { purpose: "shared" },
};

const load = (name: string): Recording => readRecording(`${RECORDINGS}/${name}.jsonl`);
const hasIssue = ({ issues }: Sample): boolean => issues.length > 0;
const isCritical = ({ issues }: Sample): boolean => issues.some(({ severity }) => severity === "critical");
const secondsOf = ({ issueBy, criticalBy }: Expected): number => (criticalBy ?? issueBy ?? RECORDED) + SLACK;

let replayed: Replayed;
beforeAll(async () => {
  replayed = await replay(Object.keys(EXPECTED).map(load), Math.max(...Object.values(EXPECTED).map(secondsOf)));
}, 120_000);

test("every recording has an expectation", () => {
  const recorded = readdirSync(RECORDINGS).map((file) => file.replace(".jsonl", ""));
  expect(recorded.sort()).toEqual(Object.keys(EXPECTED).sort());
});

test.each(Object.entries(EXPECTED))(
  "%s is quiet while healthy, and its fault is judged by its purpose",
  (name, expected) => {
    const { purpose, issueBy, criticalBy } = expected;
    const keys = new Set(load(name).writes.map(([, , key]) => key));
    expect(new Set([...keys].flatMap((key) => replayed.purposes.get(key) ?? []))).toEqual(new Set([purpose]));

    const samples = replayed.samples
      .filter(({ sinceFault }) => sinceFault <= secondsOf(expected))
      .map(({ sinceFault, issues }) => ({
        sinceFault,
        issues: issues.filter(({ items }) => items.some(({ resource }) => keys.has(resource))),
      }));
    const healthy = samples.filter(({ sinceFault }) => sinceFault < 0);
    expect(healthy.filter(isCritical)).toEqual([]);
    expect(healthy.filter(hasIssue).length / healthy.length).toBeLessThan(0.05);

    const faulty = samples.slice(healthy.length);
    if (issueBy === undefined) expect(faulty.filter(hasIssue)).toEqual([]);
    else
      expect(faulty.findLast(({ sinceFault }) => sinceFault <= issueBy + SLACK)?.issues).toMatchObject([{ locks: 1 }]);
    if (criticalBy === undefined) expect(faulty.filter(isCritical)).toEqual([]);
    else expect(faulty.at(-1)?.issues).toMatchObject([{ severity: "critical", locks: 1 }]);
  },
);

test("a rule's hold time finds the holder that hangs in a semaphore", async () => {
  const { samples } = await replay([load("semaphore")], 60 + SLACK, { rules: { "semaphore:*": 60 } });
  expect(samples.find(hasIssue)?.sinceFault).toBeGreaterThan(60 - SLACK);
  expect(samples.at(-1)?.issues).toMatchObject([{ names: "semaphore:exports" }]);
});
