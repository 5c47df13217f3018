// Applications append `SUBJECT EVENT JOB PID TIME ADDRESS…` to the file `log`; the addresses are optional. A job logs `wait` if it may have to, then
// `start` and `end`, or `skip` if it gave up. The job that removes the file `SUBJECT.KIND` logs KIND and does what `RequestKind` says.
// A leader logs `lead` whenever it has written its lock. The benchmark adds `lost` for a job that it has ended.

import { closeSync, fstatSync, openSync, readSync } from "node:fs";
import { join } from "node:path";
import { append } from "@/lib/contract";

const OVERRUN_MS = 9500;

export interface Entry {
  readonly event: string;
  readonly job: string;
  readonly pid: number;
  /** Epoch milliseconds. */
  readonly at: number;
  /** Of the connection that it used last, for each master. */
  readonly addresses: readonly string[];
}

export interface LoggedHold extends Entry {
  readonly endedAt: number;
}

/** By folder. The console runs in this process, so each line is parsed only once. */
const parsed = new Map<string, { bytes: number; readonly bySubject: Map<string, Entry[]> }>();

export function readLog(folder: string, subject: string): Entry[] {
  const log = parsed.get(folder) ?? { bytes: 0, bySubject: new Map() };
  parsed.set(folder, log);
  const file = openSync(join(folder, "log"), "r");
  const added = Buffer.alloc(fstatSync(file).size - log.bytes);
  readSync(file, added, 0, added.length, log.bytes);
  closeSync(file);
  log.bytes += added.lastIndexOf("\n") + 1;
  for (const line of added.toString().split("\n").slice(0, -1)) {
    const [id = "", event = "", job = "", pid, at, ...addresses] = line.trimEnd().split(" ");
    append(log.bySubject, id, { event, job, pid: Number(pid), at: Number(at), addresses });
  }
  return [...(log.bySubject.get(subject) ?? [])];
}

/** The jobs that have finished, or else the one hold of a leader. */
export function listLoggedHolds(entries: readonly Entry[]): LoggedHold[] {
  const leads = entries.filter(({ event }) => event === "lead");
  if (leads[0]) return [{ ...leads[0], addresses: leads.flatMap(({ addresses }) => addresses), endedAt: Date.now() }];
  return pairEntries(entries).finished.sort((a, b) => a.at - b.at);
}

/** The starts of the jobs that have neither finished nor been lost. */
export function listRunning(entries: readonly Entry[]): Entry[] {
  return pairEntries(entries).running;
}

function pairEntries(entries: readonly Entry[]): { finished: LoggedHold[]; running: Entry[] } {
  const workers = new Set(entries.filter(({ event }) => event === "end").map(({ pid }) => pid));
  const finished: LoggedHold[] = [];
  const overruns = new Set<Entry | undefined>();
  let running: Entry[] = [];
  for (const entry of entries) {
    if (entry.event === "start") running.push(entry);
    if (entry.event === "overrun") overruns.add(running.findLast(({ pid }) => pid === entry.pid));
    if (entry.event !== "end" && entry.event !== "lost") continue;
    const starts = running.filter(({ job }) => job === entry.job);
    // The log names no threads, so only its length tells an overrun from another job of its process.
    const inProcess = starts.filter(({ pid }) => pid === entry.pid);
    const own =
      inProcess.find((start) => overruns.has(start) && entry.at - start.at >= OVERRUN_MS) ??
      inProcess.findLast((start) => !overruns.has(start)) ??
      inProcess[0];
    // A unique job starts in the process that queues it.
    const ended = own ? [own] : starts.filter(({ pid }) => !workers.has(pid));
    running = running.filter((start) => !ended.includes(start));
    if (entry.event === "end") finished.push(...ended.map((start) => ({ ...start, endedAt: entry.at })));
  }
  return { finished, running };
}

export function countWaiting(entries: readonly Entry[]): number {
  const byProcess = new Map<number, number>();
  for (const { event, pid } of entries) {
    const count = byProcess.get(pid) ?? 0;
    if (event === "wait") byProcess.set(pid, count + 1);
    else if (event === "start" || event === "skip") byProcess.set(pid, Math.max(0, count - 1));
    else if (event === "lost") byProcess.delete(pid);
  }
  return [...byProcess.values()].reduce((a, b) => a + b, 0);
}
