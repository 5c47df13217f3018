import { fork } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { nowMs } from "@/lib/lab";
import { type ApplicationLog, findSections, type LogLine } from "./application-log";
import type { DefaultClientOptions } from "./default-clients";

/** A loop that takes a lock, works until it is done or the lock's signal aborts, and releases the lock. */
export interface Job {
  /** Each call takes one of these at random. Null: a new name each time, so that only an outage can refuse the lock. */
  readonly resources: readonly string[] | null;
  /** Each section lasts for a random time in this range. */
  readonly workMs: readonly [least: number, most: number];
  /** The longest pause between two calls. */
  readonly restMs: number;
}

/** Measures the time without a grant, to about a tenth of a second. */
export const FREE_LOCKS: Job = { resources: null, workMs: [0, 0], restMs: 100 };

export interface ApplicationTask {
  readonly name: string;
  readonly client: DefaultClientOptions;
  readonly ttlMs: number;
  readonly jobs: readonly Job[];
  readonly seed: number;
}

/** A process that runs jobs and logs their sections. */
export interface Application {
  /** What it has logged so far. @throws Error if the process has exited by itself */
  readLog(untilMs?: number): ApplicationLog;
  kill(): void;
}

/**
 * Resolves once the process has loaded its library.
 *
 * @param program the bundled `application-main.ts`
 * @param folder for its log
 */
export async function startApplication(program: string, folder: string, task: ApplicationTask): Promise<Application> {
  mkdirSync(folder, { recursive: true });
  const file = join(folder, `${task.name}.jsonl`);
  writeFileSync(file, "");
  const child = fork(program, [JSON.stringify(task), file], { stdio: ["ignore", "inherit", "inherit", "ipc"] });
  const checkRunning = (): void => {
    const end = child.exitCode ?? child.signalCode;
    if (end !== null) throw new Error(`${task.name} exited with ${end}`);
  };
  await Promise.race([once(child, "message"), once(child, "exit")]);
  checkRunning();
  const fromMs = nowMs();
  return {
    readLog(untilMs = nowMs()) {
      checkRunning();
      // The last line is empty, or still being written.
      const texts = readFileSync(file, "utf8").split("\n").slice(0, -1);
      const lines = texts.map((text) => JSON.parse(text) as LogLine);
      return { fromMs, untilMs, sections: findSections(lines, untilMs) };
    },
    kill: () => void child.kill("SIGKILL"),
  };
}
