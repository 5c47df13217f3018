// Whether the console names each holder's connection, and tells a slow holder from a killed one.

import { type LockDetail, resourceIdOf } from "@/lib/contract";
import type { TestServer } from "../../../support/servers/redis-server";
import { type BenchRow, rounded, sleep } from "../support/bench";
import { findRecorded, judgeHolder, readHolds } from "./attribution";
import { type Bench, forceExpire, listKeys, type Trial, waitFor, watchDuring } from "./bench";
import { removeDeadWaitersDuring } from "./fair-queues";
import { countWaiting, type Entry, listLoggedHolds } from "./log";

const SHORT_HOLD_MS = 1000;
const POLL_MS = 500;
/** Both count from the start of the slow job, which takes over 20s. */
const SLOW_WATCH_FROM_MS = 1500;
const SLOW_WATCH_MS = 18_000;
const KILL_AFTER_MS = [1000, 30_000];
const KILLED_WATCH_MS = 45_000;
/** The lock of a killed holder is left to expire if it does so within this time. */
const EXPIRY_WAIT_MS = 31_000;
/** Between two faults, for the slow jobs to end and the next holds to be ordinary ones. */
const RECOVERY_MS = 8000;

export async function measureAttribution(bench: Bench): Promise<BenchRow[]> {
  const rows: BenchRow[] = [];
  const until = bench.observer.sampledAt;
  for (const trial of bench.trials.filter(({ keys }) => keys !== null)) {
    const all = listLoggedHolds(trial.application.read())
      .filter(({ event, endedAt }) => event === "lead" || endedAt < until)
      .map((hold) => (hold.addresses.length > 0 ? hold : { ...hold, addresses: listAddresses(bench, hold.pid) }));
    const logged = all.filter(({ at, endedAt }) => endedAt - at > SHORT_HOLD_MS);
    const counts = { right: 0, wrong: 0, unknown: 0, notRecorded: 0 };
    for (const job of new Set(logged.map(({ job }) => job))) {
      const holds = (await Promise.all(listKeys(bench, trial, job).map((key) => readHolds(bench.call, key)))).flat();
      for (const each of logged.filter((hold) => hold.job === job)) {
        const hold = findRecorded(
          each,
          all.filter((other) => other.job === job),
          holds,
        );
        const result = judgeHolder(each, hold);
        counts[result] += 1;
        if (result === "wrong") console.error(`Wrong holder in ${trial.label}: ${JSON.stringify([each, hold])}`);
      }
    }
    rows.push({ framework: trial.label, longHolds: logged.length, ...counts });
  }
  return rows;
}

function listAddresses({ recorders }: Bench, pid: number): string[] {
  return recorders.flatMap(({ connections }) => connections.flatMap((each) => (each.pid === pid ? each.address : [])));
}

/** A slow holder, then one that is killed early in its hold, and one that is killed late. @param minutes the limit for each job to start */
export function measurePairs(bench: Bench, minutes: number): Promise<BenchRow[]> {
  // A lock that a job can overrun expires before anything is due.
  const trials = bench.trials.filter(({ keys, application }) => keys !== null && !application.supports("overrun"));
  const measureEach = (kind: "slow" | "fault", measure: (trial: Trial) => Promise<BenchRow>): Promise<BenchRow[]> =>
    Promise.all(trials.filter(({ application }) => application.supports(kind)).map(measure));
  const measureAll = async (): Promise<BenchRow[]> => {
    const rows = await measureEach("slow", (trial) => measureSlow(bench, trial, minutes));
    for (const afterMs of KILL_AFTER_MS) {
      await sleep(RECOVERY_MS);
      rows.push(...(await measureEach("fault", (trial) => measureKill(bench, trial, afterMs, minutes))));
      await Promise.all(bench.trials.map((trial) => waitFor(bench, 1, () => clearLostLocks(bench, trial))));
      // RQ's scheduler tries for its lock only at its start.
      for (const { fault, application } of trials) if (fault === "leader killed") application.processes.start();
    }
    await sleep(RECOVERY_MS);
    return rows;
  };
  return watchDuring(bench, removeDeadWaitersDuring(bench, measureAll()));
}

async function measureSlow(bench: Bench, trial: Trial, minutes: number): Promise<BenchRow> {
  const job = await startJob(bench, trial, "slow", minutes);
  if (job) await sleep(job.at + SLOW_WATCH_FROM_MS - Date.now());
  const shown = job ? await followLock(bench, trial, job, () => Date.now() > job.at + SLOW_WATCH_MS) : [];
  return {
    framework: trial.label,
    slowHolder: [...new Set(shown.map(statusOf))].join(", ") || null,
    waiters: shown.at(-1)?.waiting?.count ?? null,
    waitersInLog: countWaiting(trial.application.read()),
  };
}

/** Subjects share processes, so the kill for another one may come first. */
async function measureKill(bench: Bench, trial: Trial, afterMs: number, minutes: number): Promise<BenchRow> {
  const { application, label } = trial;
  const job = await startJob(bench, trial, "fault", minutes);
  if (job === null) return { framework: label, killed: "no job has started" };
  await waitFor(bench, 1, () => Date.now() >= job.at + afterMs || application.findLoss(job) !== undefined);
  application.kill(job);
  const killedAt = application.findLoss(job)?.at ?? Date.now();
  const isOver = (lock?: LockDetail): boolean =>
    lock?.severity === "critical" || Date.now() > killedAt + KILLED_WATCH_MS || application.hasStartedAfter(job);
  const shown = await followLock(bench, trial, job, isOver);
  const closed = shown.find((lock) => statusOf(lock) === "closed");
  const withIssue = shown.filter(({ severity }) => severity === "warning" || severity === "critical");
  const secondsUntil = (lock?: LockDetail): number | null => (lock ? rounded((lock.readAt - killedAt) / 1000) : null);
  return {
    framework: label,
    killedAfterSeconds: rounded((killedAt - job.at) / 1000),
    closedAfterSeconds: secondsUntil(closed),
    issueAfterSeconds: secondsUntil(withIssue[0]),
    criticalAfterSeconds: secondsUntil(withIssue.find(({ severity }) => severity === "critical")),
    watchedSeconds: secondsUntil(shown.at(-1)),
    headline: withIssue.at(-1)?.diagnosis.headline ?? null,
    note: closed?.holder?.connection?.note ?? null,
  };
}

function statusOf({ holder }: LockDetail): string {
  return holder?.connection?.status ?? "not identified";
}

/** @returns null if no job has taken the request in time */
async function startJob(bench: Bench, trial: Trial, kind: "slow" | "fault", minutes: number): Promise<Entry | null> {
  const { application } = trial;
  const requestedAt = Date.now();
  application.request(kind);
  const job = await waitFor(bench, minutes, async () => {
    const taken = application.read().find(({ event, at }) => event === kind && at >= requestedAt);
    if (taken === undefined) await clearLostLocks(bench, trial);
    return taken;
  });
  application.withdraw(kind);
  return job;
}

/** Force-expires what killed jobs have left, unless it expires soon. @returns whether all of it is gone */
async function clearLostLocks(bench: Bench, trial: Trial): Promise<boolean> {
  const { application } = trial;
  const { client } = bench.servers[0] as TestServer;
  const lost = application.read().filter((entry) => entry.event === "lost" && !application.hasStartedAfter(entry));
  let isClear = true;
  for (const entry of lost)
    for (const key of listKeys(bench, trial, entry.job)) {
      const ttlMs = await client.pttl(key);
      if (ttlMs === -2) continue;
      isClear = false;
      // A job that has just acquired the lock logs that a moment later.
      await sleep(POLL_MS);
      if ((ttlMs >= 0 && ttlMs < EXPIRY_WAIT_MS) || application.hasStartedAfter(entry)) continue;
      const result = await forceExpire(bench, key);
      if (result === "force-expire") continue;
      console.error(`Deleting ${key}, whose force-expire was ${result}`);
      await Promise.all(bench.servers.map((server) => server.client.del(key)));
    }
  return isClear;
}

/** What the page of the job's lock shows. */
async function followLock(
  bench: Bench,
  trial: Trial,
  { job }: Entry,
  isOver: (last?: LockDetail) => boolean,
): Promise<LockDetail[]> {
  const key = listKeys(bench, trial, job).at(-1);
  const shown: LockDetail[] = [];
  for (; key !== undefined && !isOver(shown.at(-1)); await sleep(POLL_MS)) {
    bench.signal.throwIfAborted();
    shown.push(await bench.call("GET /locks/{id}", { params: { id: resourceIdOf(key) } }));
  }
  return shown;
}
