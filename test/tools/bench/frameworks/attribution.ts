// Compares what the console has recorded with what the applications have logged.

import type { Call } from "@/lib/api/run-endpoint";
import { type DoubleHolder, type Hold, isExpectedOverlap, isPossibleOverlap, resourceIdOf } from "@/lib/contract";
import { type Entry, type LoggedHold, listLoggedHolds } from "./log";

/** How far the time of an incident may be from the logged start of its second hold. */
const INCIDENT_ERROR_MS = 1500;
/** A job can outlast its key, so a record that begins this close to it is its own, whatever their ends are. */
const SAME_START_MS = 25;
const BURST_HOLDS = 155;

export async function readHolds(call: Call, key: string): Promise<Hold[]> {
  const { holds } = await call("GET /locks/{id}/holds", { params: { id: resourceIdOf(key) }, query: { limit: 1000 } });
  return holds;
}

/** A busy console dates holds late, so each record belongs to the job whose times fit best. @param jobs all those of the lock */
export function findRecorded(job: LoggedHold, jobs: readonly LoggedHold[], holds: readonly Hold[]): Hold | undefined {
  const distance = ({ at, endedAt }: LoggedHold, hold: Hold): number => {
    // On several masters, only `provenFrom` has the time of the traced acquire.
    const startMs = Math.min(Math.abs(hold.startedAt - at), Math.abs((hold.provenFrom ?? hold.startedAt) - at));
    return startMs + (startMs <= SAME_START_MS ? 0 : Math.abs((hold.endedAt ?? endedAt) - endedAt));
  };
  return holds
    .filter(
      ({ isEstimated, startedAt, endedAt }) => !isEstimated && startedAt < job.endedAt && job.at <= (endedAt ?? job.at),
    )
    .filter((hold) => jobs.every((other) => distance(other, hold) >= distance(job, hold)))
    .sort((a, b) => distance(job, a) - distance(job, b))[0];
}

export function judgeHolder(logged: LoggedHold, hold: Hold | undefined): "right" | "wrong" | "unknown" | "notRecorded" {
  if (hold === undefined) return "notRecorded";
  if (!hold.connection?.address) return "unknown";
  return logged.addresses.includes(hold.connection.address) ? "right" : "wrong";
}

/** An overlap is caused if another job starts during an overrun. A force-expired holder that stays silent makes no false report. */
export function compareOverlaps(entries: readonly Entry[], incidents: readonly DoubleHolder[]) {
  const holds = listLoggedHolds(entries);
  const starts = entries.filter(({ event }) => event === "start");
  const listSuccessors = (hold: LoggedHold): Entry[] =>
    starts.filter(({ job, at }) => job === hold.job && hold.at < at && at < hold.endedAt);
  const isAbout = (hold: LoggedHold, incident: DoubleHolder): boolean =>
    listSuccessors(hold).some(({ at }) => Math.abs(at - incident.at) < INCIDENT_ERROR_MS);
  const overruns = entries.filter(({ event }) => event === "overrun");
  const reports = overruns
    .flatMap((overrun) => holds.findLast(({ pid, at }) => pid === overrun.pid && at <= overrun.at) ?? [])
    .filter((hold) => listSuccessors(hold).length > 0)
    .map((hold) => incidents.filter((incident) => isAbout(hold, incident)));
  // Readers hold a lock together, so without an overrun no two jobs count as an overlap.
  const isReal = (incident: DoubleHolder): boolean =>
    overruns.length > 0 && holds.some((hold) => isAbout(hold, incident));
  return {
    overlapsCaused: reports.length,
    reported: reports.filter((found) => !found.every(isPossibleOverlap)).length,
    reportedAsPossible: reports.filter((found) => found.length > 0 && found.every(isPossibleOverlap)).length,
    falseOverlaps: incidents.filter((incident) => !isExpectedOverlap(incident) && !isReal(incident)).length,
  };
}

/** The time from the first hold of the burst to its last; null until that has ended. */
export function findBurst(entries: readonly Entry[]): { readonly from: number; readonly until: number } | null {
  const burst = entries.find(({ event }) => event === "burst");
  const ends = entries.filter(({ event, pid, at }) => event === "end" && pid === burst?.pid && at > burst.at);
  const last = ends[BURST_HOLDS - 1];
  return burst && last ? { from: burst.at, until: last.at } : null;
}
