// node-redlock with a TTL that is shorter than half of its jobs. An overlap is a job during which another one of its name started.

import { setTimeout as sleep } from "node:timers/promises";
import { type DoubleHolder, isPossibleOverlap } from "@/lib/contract";
import { type Entry, listLoggedHolds, readLog } from "../frameworks/log";
import { type Rig, startRig, withCleanup } from "../frameworks/rig";
import type { Command } from "../frameworks/subjects";
import { Supervised } from "../frameworks/supervised";
import type { BenchRow } from "../support/bench";

const WORKER: Command = ["node", "redlock-main.mjs", "short-ttl", "1500", "1", "2", "3"];
const WORKERS = 3;
/** For the last jobs to end and be reported. */
const SETTLE_MS = 7000;

export function measureOverlaps(seconds: number): Promise<BenchRow[]> {
  return withCleanup(async (defer, signal) => {
    const trials = [];
    for (const masters of [1, 5])
      for (const identify of ["off", "on"])
        trials.push({
          masters,
          identify,
          rig: await startRig({ masters, identifiesHolders: identify === "on" }, defer),
        });
    for (const { rig } of trials)
      for (let count = 0; count < WORKERS; count += 1) {
        const worker = new Supervised(WORKER, {
          folder: rig.folder,
          ports: rig.servers.map(({ port }) => port),
          speed: 40,
        });
        defer(() => worker.stop());
        worker.start();
      }
    const endAt = Date.now() + 1000 * seconds;
    await sleep(1000 * seconds + SETTLE_MS, null, { signal });
    return Promise.all(trials.map(async ({ rig, ...row }) => ({ ...row, ...(await compare(rig, endAt)) })));
  });
}

async function compare({ call, folder }: Rig, endAt: number): Promise<BenchRow> {
  const { incidents } = await call("GET /incidents", { query: {} });
  const entries = readLog(folder, "short-ttl");
  const starts = entries.filter(({ event }) => event === "start");
  const holds = listLoggedHolds(entries)
    .filter(({ at }) => at < endAt)
    .map(({ job, at, endedAt }) => {
      const reports = incidents
        .filter((each) => each.kind === "double_holder")
        .filter((each) => each.lock.resource.endsWith(`:${job}`) && findFirstStart(each, starts) === at);
      return {
        isOverlap: starts.some((next) => next.job === job && next.at > at && next.at <= endedAt),
        isReported: reports.some((each) => !isPossibleOverlap(each)),
        isPossible: reports.some(isPossibleOverlap),
      };
    });
  return {
    holds: holds.length,
    overlapsInLog: holds.filter(({ isOverlap }) => isOverlap).length,
    reported: holds.filter(({ isOverlap, isReported }) => isOverlap && isReported).length,
    reportedAsPossible: holds.filter(({ isOverlap, isPossible }) => isOverlap && isPossible).length,
    falseReports: holds.filter(({ isOverlap, isReported, isPossible }) => !isOverlap && (isReported || isPossible))
      .length,
  };
}

/** The logged start that is closest to that of the incident's first hold. */
function findFirstStart({ lock, first }: DoubleHolder, starts: readonly Entry[]): number | undefined {
  const times = starts.filter(({ job }) => lock.resource.endsWith(`:${job}`)).map(({ at }) => at);
  return times.sort((a, b) => Math.abs(a - first.heldFrom) - Math.abs(b - first.heldFrom))[0];
}
