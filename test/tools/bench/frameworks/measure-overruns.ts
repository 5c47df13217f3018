// Whether the console tells holds apart that follow each other at once, and reports those that overlap.

import { type BenchRow, sleep } from "../support/bench";
import { compareOverlaps, findBurst, readHolds } from "./attribution";
import { type Bench, type Trial, waitFor, watchDuring } from "./bench";
import { listLoggedHolds } from "./log";

const OVERRUNS = 10;
const LIMIT_MINUTES = 2;
/** For the next hold to end and be recorded. */
const SETTLE_MS = 5000;

/** Also causes the overruns, which `measureOverlaps` compares. */
export async function measureBursts(bench: Bench): Promise<BenchRow[]> {
  const measure = async (trial: Trial): Promise<BenchRow[]> => {
    const { application } = trial;
    if (application.supports("overrun")) await causeOverruns(bench, trial);
    else if (application.supports("burst") && trial.locksEachJob !== false) return [await measureBurst(bench, trial)];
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
    await sleep(SETTLE_MS);
  }
  application.withdraw("overrun");
}

/** The record keeps only a sample of such a busy minute, so the statistics count the holds. */
async function measureBurst(bench: Bench, { application, label, isOwn }: Trial): Promise<BenchRow> {
  const { call, observer, runtime } = bench;
  const keys = [...observer.listed.keys()].filter(isOwn);
  const families = new Set(keys.map(runtime.cluster.inventory.familyOf));
  const count = async (): Promise<{ shown: number; logged: number }> => {
    const { patterns } = await call("GET /stats", { query: { from: String(observer.startedAt) } });
    const shown = patterns.reduce((sum, { pattern, holds }) => sum + (families.has(pattern) ? holds : 0), 0);
    return { shown, logged: application.countFinished() };
  };
  const before = await count();
  application.request("burst");
  const burst = await waitFor(bench, LIMIT_MINUTES, () => findBurst(application.read()));
  await sleep(SETTLE_MS);
  const after = await count();
  const recorded = (await Promise.all(keys.map((key) => readHolds(call, key)))).flat();
  const lengths = recorded
    .filter(({ startedAt }) => burst !== null && burst.from <= startedAt && startedAt <= burst.until)
    .map(({ startedAt, endedAt }) => (endedAt ?? Date.now()) - startedAt);
  return {
    framework: label,
    burst: burst === null ? "unfinished" : "finished",
    holds: after.shown - before.shown,
    holdsInLog: after.logged - before.logged,
    longestInRecordMs: Math.max(...lengths),
  };
}
