import { appendFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { type Entry, listRunning, readLog } from "./log";
import type { Processes } from "./processes";
import { type RequestKind, SUBJECTS, type Subject } from "./subjects";

const DEFAULT_REQUESTS: readonly RequestKind[] = ["fault", "slow"];
/** Each takes the place of an ordinary fault in the subject that supports it. */
const SPECIAL_FAULTS = ["deadlock", "leak"] as const;

/** A worker can take a unique job before the process that queued it has logged its start. */
const LATE_START_MS = 500;

/** One subject's jobs, and what their log says. */
export class Application {
  /** Epoch milliseconds. */
  faultAt: number | null = null;
  readonly faultKind: "fault" | (typeof SPECIAL_FAULTS)[number];
  /** Subjects that list their requests hang, since they share processes. The phase `pairs` kills their holders. */
  readonly fault: Subject["fault"];
  readonly processes: Processes;
  readonly #subject: Subject;
  readonly #folder: string;
  #faultRequestedAt = Number.POSITIVE_INFINITY;

  constructor(subject: Subject, folder: string, processes: Processes) {
    this.#subject = subject;
    this.#folder = folder;
    this.processes = processes;
    this.faultKind = SPECIAL_FAULTS.find((kind) => this.supports(kind)) ?? "fault";
    this.fault = subject.requests ? "worker hangs" : subject.fault;
  }

  supports(kind: RequestKind): boolean {
    return (this.#subject.requests ?? DEFAULT_REQUESTS).includes(kind);
  }

  request(kind: RequestKind): void {
    writeFileSync(join(this.#folder, `${this.#subject.id}.${kind}`), "");
  }

  withdraw(kind: RequestKind): void {
    rmSync(join(this.#folder, `${this.#subject.id}.${kind}`), { force: true });
  }

  requestFault(): void {
    this.#faultRequestedAt = Date.now();
    this.request(this.faultKind);
  }

  /** Completes the fault once a job has taken the request. */
  checkFault(): void {
    if (this.faultAt !== null || this.findFault() === undefined) return;
    this.faultAt = Date.now();
    if (this.fault !== "worker hangs") this.endFaultyJob();
  }

  endFaultyJob(): void {
    const entry = this.findFault();
    if (entry === undefined) return;
    if (this.fault === "queue cleared") this.#noteLost(this.#subject.id, entry);
    else this.kill(entry);
  }

  /** Kills the process of that job, with its jobs of other subjects, unless it has been killed for one of those. */
  kill(entry: Entry): void {
    if (this.findLoss(entry) !== undefined) return;
    process.kill(entry.pid, "SIGKILL");
    for (const { id } of SUBJECTS)
      for (const job of listRunning(readLog(this.#folder, id))) if (job.pid === entry.pid) this.#noteLost(id, job);
    if (this.findLoss(entry) === undefined) this.#noteLost(this.#subject.id, entry);
    if (this.fault === "leader killed") this.processes.stop();
  }

  findLoss({ pid, at }: Entry): Entry | undefined {
    return this.read().find((each) => each.event === "lost" && each.pid === pid && each.at >= at);
  }

  #noteLost(subject: string, { job, pid }: Entry): void {
    appendFileSync(join(this.#folder, "log"), `${subject} lost ${job} ${pid} ${Date.now()}\n`);
  }

  countFinished(): number {
    return this.read().filter(({ event }) => event === "end").length;
  }

  /** Whether the job that had the fault has started again. */
  hasContinued(): boolean {
    const fault = this.findFault();
    return fault !== undefined && this.hasStartedAfter(fault);
  }

  hasStartedAfter({ job, at }: Entry): boolean {
    return this.read().some((each) => each.event === "start" && each.job === job && each.at > at + LATE_START_MS);
  }

  /** Jobs that started while one of the same name was unfinished, since the fault was requested. */
  countDuplicates(): number {
    const unfinished = new Map<string, number>();
    let duplicates = 0;
    for (const { event, job, pid } of this.#readSinceFault()) {
      if (event === "start" && unfinished.has(job)) duplicates += 1;
      if (event === "start") unfinished.set(job, pid);
      else if (event === "end" || event === "lost") unfinished.delete(job);
      if (event === "lost") for (const [other, owner] of unfinished) if (owner === pid) unfinished.delete(other);
    }
    return duplicates;
  }

  findFault(): Entry | undefined {
    return this.#readSinceFault().find(({ event }) => event === this.faultKind);
  }

  #readSinceFault(): Entry[] {
    return this.read().filter(({ at }) => at >= this.#faultRequestedAt);
  }

  read(): Entry[] {
    return readLog(this.#folder, this.#subject.id);
  }
}
