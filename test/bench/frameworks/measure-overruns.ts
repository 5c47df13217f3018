// Whether the console tells holds apart that follow each other at once, and reports those that overlap.

import { type BenchRow, sleep } from "../support/bench";
import { compareOverlaps, findBurst, readHolds } from "./attribution";
import { type Bench, type Trial, waitFor, watchDuring } from "./bench";
import { listLoggedHolds } from "./log";

const OVERRUNS = 10;
const LIMIT_MINUTES = 2;
/** For the last hold to end and be recorded. */
const SETTLE_MS = 5000;

/** Also causes the overruns, which `measureOverlaps` compares. */
export async function measureBursts(bench: Bench): Promise<BenchRow[]> {
  const measure = async (trial: Trial): Promise<BenchRow[]> => {
    const { application } = trial;
    if (application.supports("overrun")) await causeOverruns(bench, trial);
    else if (application.supports("burst")) return [await measureBurst(bench, trial)];
    return [];
  };
  return (await watchDuring(bench, Promise.all(bench.trials.map(measure)))).flat();
}

/** Of the whole run so far. */
export async function measureOverlaps({ call, trials }: Bench): Promise<BenchRow[]> {
  const { incidents } = await call("GET /incidents", { query: {} });
  const overlaps = incidents.filter((incident) => incident.kind === "double_holder");
  return trials
    .filter(({ keys }) => keys !== null)
    .map(({ label, isOwn, application }) => ({
      framework: label,
      ...compareOverlaps(
        application.read(),
        overlaps.filter(({ lock }) => isOwn(lock.resource)),
      ),
    }));
}

async function causeOverruns(bench: Bench, { application }: Trial): Promise<void> {
  const endAt = Date.now() + 60_000 * LIMIT_MINUTES;
  for (let count = 0; count < OVERRUNS && Date.now() < endAt; count += 1) {
    application.request("overrun");
    await waitFor(bench, 1, () => {
      const entries = application.read();
      const overrun = entries.filter(({ event }) => event === "overrun")[count];
      const start =
        overrun &&
        entries.findLast(({ event, pid, at }) => event === "start" && pid === overrun.pid && at <= overrun.at);
      return start && listLoggedHolds(entries).some(({ pid, at }) => pid === start.pid && at === start.at);
    });
  }
  application.withdraw("overrun");
  await sleep(SETTLE_MS);
}

async function measureBurst(bench: Bench, trial: Trial): Promise<BenchRow> {
  const { application, label } = trial;
  application.request("burst");
  const burst = await waitFor(bench, LIMIT_MINUTES, () => findBurst(application.read()));
  if (burst === null) return { framework: label, burstInLog: null, burstInRecord: null };
  await sleep(SETTLE_MS);
  const recorded = (
    await Promise.all([...bench.observer.listed.keys()].filter(trial.isOwn).map((key) => readHolds(bench.call, key)))
  ).flat();
  const isInBurst = (at: number): boolean => burst.from <= at && at <= burst.until;
  return {
    framework: label,
    burstInLog: application.read().filter(({ event, at }) => event === "start" && isInBurst(at)).length,
    burstInRecord: recorded.filter(({ startedAt }) => isInBurst(startedAt)).length,
  };
}
