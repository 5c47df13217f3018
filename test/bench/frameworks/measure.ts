// Three phases of the benchmark: healthy work, a fault in every application, and the repair.

import { join } from "node:path";
import { formatAdvice, labelAdvice, resourceIdOf } from "@/lib/contract";
import { writeRecording } from "../../support/frameworks/recording";
import { type BenchRow, sleep } from "../support/bench";
import type { Application } from "./application";
import type { KeyTest, Observer } from "./observer";
import type { Rig } from "./rig";
import type { Subject } from "./subjects";

/** BullMQ takes up to 90 seconds to run the job of a stopped worker again. */
const RECOVERY_MINUTES = 2;

export interface Trial extends Subject {
  readonly application: Application;
  readonly isOwn: KeyTest;
}

export interface Bench extends Rig {
  readonly observer: Observer;
  readonly trials: readonly Trial[];
  readonly signal: AbortSignal;
}

export async function measureHealthy(bench: Bench, minutes: number): Promise<BenchRow[]> {
  const { runtime, call, observer, trials } = bench;
  await watch(bench, minutes);
  const { patterns } = await call("GET /stats", { query: { from: String(observer.startedAt) } });
  const families = new Map<string, string>();
  for (const key of observer.listed.keys())
    families.set(key, (await runtime.cluster.inventory.lookup.listHolds(key)).pattern);
  const listFamilies = (isOwn: KeyTest): string[] => [...families].flatMap(([key, name]) => (isOwn(key) ? name : []));
  const summarize = ({ label, isOwn, locksEachJob }: Pick<Trial, "label" | "isOwn" | "locksEachJob">): BenchRow => {
    const found = [...observer.listed].filter(([key]) => isOwn(key));
    const possible = found.filter(([, certainty]) => certainty === "possible").length;
    // The console counts by family, so subjects that share one are added up on both sides.
    const own = listFamilies(isOwn);
    const shown = patterns.filter(({ pattern }) => own.includes(pattern));
    const sharing = trials.filter(
      (each) => each.label === label || listFamilies(each.isOwn).some((name) => own.includes(name)),
    );
    const total = (counts: number[]): number | null =>
      locksEachJob === false ? null : counts.reduce((a, b) => a + b, 0);
    return {
      framework: label,
      locksFound: found.length - possible,
      possibleLocks: possible,
      holds: total(shown.map(({ holds }) => holds)),
      holdsInLog: total(sharing.map(({ application }) => application.countFinished())),
      warningPercent: observer.percentWith(isOwn, "warning"),
      criticalPercent: observer.percentWith(isOwn, "critical"),
      alerts: countAlerts(bench, isOwn),
    };
  };
  const isOther: KeyTest = (key) => !trials.some(({ isOwn }) => isOwn(key));
  const label = bench.servers.length === 1 ? "Their other keys" : `Other keys on ${bench.servers.length} masters`;
  return [...trials.map(summarize), summarize({ label, isOwn: isOther, locksEachJob: false })];
}

export async function causeFaults(bench: Bench, minutes: number): Promise<void> {
  for (const { application } of bench.trials) application.request("fault");
  await watch(bench, minutes);
}

export function saveRecordings({ trials, observer }: Bench, folder: string): void {
  const { startedAt } = observer;
  for (const { id, isOwn, application } of trials) {
    const writes = observer.writes.filter(([, , key]) => isOwn(key));
    if (writes.length > 0 && application.faultAt !== null)
      writeRecording(join(folder, `${id}.jsonl`), { startedAt, faultAtMs: application.faultAt - startedAt, writes });
  }
}

/** @returns a row for each fault, then the advice that was shown, for comparison with the repair */
export async function measureRepairs(bench: Bench): Promise<BenchRow[]> {
  const { trials } = bench;
  const findings = trials.map((trial) => describeFinding(bench, trial));
  const repairs = await Promise.all(trials.map((trial) => repair(bench, trial)));
  await watch(bench, RECOVERY_MINUTES, () => trials.every(({ application }) => application.hasContinued()));
  return [
    ...trials.map(({ application }, at) => ({
      ...findings[at],
      repair: repairs[at]?.action ?? null,
      continued: application.hasContinued() ? "yes" : "no",
      duplicates: application.countDuplicates(),
    })),
    ...repairs.flatMap(({ shown }) => (shown ? [shown] : [])),
  ];
}

export async function watch(
  { runtime, observer, trials, signal }: Bench,
  minutes: number,
  isDone = () => false,
): Promise<void> {
  for (const endAt = Date.now() + 60_000 * minutes; Date.now() < endAt && !isDone(); await sleep(500)) {
    signal.throwIfAborted();
    for (const { application } of trials) application.checkFault();
    await observer.sample(runtime);
  }
}

function countAlerts({ webhook, observer }: Bench, isOwn: KeyTest): number {
  const keys = [...observer.listed.keys()].filter(isOwn);
  const fired = webhook.received.filter(({ event }) => event === "began").map((body) => JSON.stringify(body));
  return fired.filter((body) => keys.some((key) => body.includes(key))).length;
}

function describeFinding(bench: Bench, { label, fault, isOwn, application: { faultAt } }: Trial): BenchRow {
  const samples = faultAt === null ? [] : bench.observer.listIssues(isOwn, faultAt);
  const critical = samples.find(({ issues }) => issues.some(({ severity }) => severity === "critical"));
  const secondsUntil = (at?: number): number | null => (at && faultAt ? Math.round((at - faultAt) / 1000) : null);
  return {
    framework: label,
    fault: faultAt === null ? null : fault,
    issueAfterSeconds: secondsUntil(samples[0]?.at),
    criticalAfterSeconds: secondsUntil(critical?.at),
    alerts: countAlerts(bench, isOwn),
  };
}

/** Acts as an operator who has made the advised check, and so knows whether the holder hangs or is gone. */
async function repair(
  { runtime, call, observer }: Bench,
  trial: Trial,
): Promise<{ action: string | null; shown?: BenchRow }> {
  const { application, fault, isOwn } = trial;
  if (application.faultAt === null) return { action: null };
  if (application.hasContinued()) return { action: "not needed" };
  const reported = observer.listIssues(isOwn, application.faultAt).at(-1)?.issues[0]?.items ?? [];
  const key = [...reported, ...runtime.cluster.inventory.names.listNames()].map(({ resource }) => resource).find(isOwn);
  if (key === undefined) return { action: null };
  const params = { id: resourceIdOf(key) };
  const lock = await call("GET /locks/{id}", { params });
  const { advice, holder } = lock;
  const shown = { lock: key, advice: formatAdvice(advice, labelAdvice(advice, lock)) };
  if (fault === "leader killed") {
    application.start();
    return { action: "start it", shown };
  }
  // If the advice is to remove the lock of a live worker, the duplicate that follows must be counted.
  if (fault === "worker hangs" && advice.action !== "force_expire") {
    application.endFaultyJob();
    return { action: "stop the worker", shown };
  }
  const body = { fingerprint: holder?.fingerprint ?? "", reason: "Its job is gone." };
  const expire = async (): Promise<string> => {
    const { expiry } = await call("POST /locks/{id}/force-expire", { params, body: { ...body, dryRun: true } });
    await call("POST /locks/{id}/force-expire", { params, body: { ...body, expiry } });
    return "force-expire";
  };
  return { action: await expire().catch((error: Error) => `refused: ${error.message}`), shown };
}
