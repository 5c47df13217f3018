// Lets time pass on random locks, and compares what each warning announced with what happened.

import { expect, test } from "vitest";
import { ISSUES_OF_ALERT, type PendingAlert } from "@/lib/contract";
import { SeededRandom } from "@/lib/engine/testing";
import { readIssues } from "@/test/support/scorecard/observe";
import { type Settings, Simulation } from "@/test/support/scorecard/simulation";
import { LOCK } from "@/test/support/scorecard/world";
import { runs } from "../../support/soak";

/** Times are seconds. Nothing changes in a story after `SETTLED`. */
const [ACQUIRED, SETTLED, END] = [50, 175, 900];
const STEP = 5;
/** Waiters and progress keys are read every five seconds, and the test looks as often. */
const TOLERANCE = 12;
const ALERTING = Object.values(ISSUES_OF_ALERT).flat();

function createStory(seed: number): Simulation {
  const random = new SeededRandom(seed);
  const pick = <Value>(...values: Value[]): Value => values[Math.floor(values.length * random.fraction())] as Value;
  const simulation = new Simulation({
    seed,
    nodeCount: pick(1, 1, 3),
    library: pick("engine", "unidentified"),
    rules: pick<Settings["rules"]>({}, {}, {}, { [LOCK]: 400 }, { [LOCK]: "leader" as const }),
  });
  const { worker, at } = simulation;
  const [usual, holder] = [worker("usual"), worker("holder")];
  const normalHolds = pick(0, 7, 25);
  for (let run = 0; run < normalHolds; run += 1) at(2 * run, () => usual.acquire(LOCK, { ttl: 30, releaseAfter: 1 }));
  const timing = pick<{ ttl: number; renewEvery?: number }>(
    { ttl: 30, renewEvery: 10 },
    { ttl: 600, renewEvery: 10 },
    { ttl: 280 },
    { ttl: 3000 },
    { ttl: Number.POSITIVE_INFINITY },
  );
  const progress = pick(undefined, undefined, { every: 5 }, { every: 5, until: 30 });
  at(ACQUIRED, () => holder.acquire(LOCK, { ...timing, progress }));
  if (pick(true, false)) at(ACQUIRED + pick(5, 60), () => worker("waiter").wait(LOCK));
  if (pick(true, false, false)) at(ACQUIRED + 45, () => holder.kill());
  return simulation;
}

test("each alert comes when its warning announced it, and none where the warning said so", async () => {
  const checked = { announced: 0, ruledOut: 0 };
  const errors: string[] = [];
  for (let seed = 1; seed <= runs(60, 600); seed += 1) {
    const simulation = createStory(seed);
    const inventory = await simulation.startConsole();
    const said: (PendingAlert & { at: number })[] = [];
    let alertedAt: number | null = null;
    for (let at = SETTLED; at <= END && alertedAt === null; at += STEP) {
      await simulation.advanceTo(at);
      // An expiry is a change: another holder follows, or a leader is missing.
      if (simulation.truth.at(-1)?.startedAt !== simulation.truth.findLast(({ endedAt }) => !endedAt)?.startedAt) break;
      const [issue] = await readIssues(simulation, inventory);
      if (issue?.severity === "critical" && ALERTING.includes(issue.kind)) alertedAt = at;
      if (issue?.severity !== "warning") continue;
      if (issue.pendingAlert === undefined) errors.push(`seed ${seed}: a warning at ${at}s announces nothing`);
      else said.push({ ...issue.pendingAlert, at });
    }
    inventory.stop();
    const isWrong = ({ at, inMs }: (typeof said)[number]): boolean => {
      if (inMs === null) return alertedAt !== null;
      const dueAt = at + inMs / 1000;
      return alertedAt === null ? dueAt < simulation.now - TOLERANCE : Math.abs(alertedAt - dueAt) > TOLERANCE;
    };
    const wrong = said.find(isWrong);
    if (wrong) errors.push(`seed ${seed}: ${JSON.stringify(wrong)}, but it alerted at ${alertedAt}`);
    if (alertedAt !== null && said.length > 0) checked.announced += 1;
    if (said.some(({ reason }) => reason)) checked.ruledOut += 1;
  }
  expect(errors).toEqual([]);
  expect(Math.min(checked.announced, checked.ruledOut)).toBeGreaterThanOrEqual(5);
});
