import { type ChildProcess, fork } from "node:child_process";
import type { ClientOptions } from "./clients";

/** The task of a process that holds a lock. */
export interface HolderTask {
  readonly client: ClientOptions;
  readonly ttlMs: number;
  /** What it checks before each write: the validity of its lock, or only the signal of `using()`. */
  readonly way: "validity" | "signal";
}

/** Sent by it over its channel. */
export type HolderNews =
  /** It wrote to its resource; a time of `nowMs`. */
  | { readonly kind: "wrote"; readonly atMs: number }
  /** It has stopped writing, or was given no lock. */
  | { readonly kind: "ended" };

/** A process that holds the lock. */
export interface Holder {
  /** Times of its reported writes, see `nowMs`. */
  readonly writes: readonly number[];
  hasEnded(): boolean;
  stop(): void;
  resume(): void;
  kill(): void;
}

/** @param file the bundled holder */
export function startHolder(file: string, task: HolderTask): Holder {
  const child: ChildProcess = fork(file, [JSON.stringify(task)], { stdio: ["ignore", "inherit", "inherit", "ipc"] });
  const writes: number[] = [];
  let hasEnded = false;
  child.on("message", (message) => {
    const news = message as HolderNews;
    if (news.kind === "wrote") writes.push(news.atMs);
    else hasEnded = true;
  });
  child.once("exit", () => {
    hasEnded = true;
  });
  return {
    writes,
    hasEnded: () => hasEnded,
    stop: () => void child.kill("SIGSTOP"),
    resume: () => void child.kill("SIGCONT"),
    kill: () => void child.kill("SIGKILL"),
  };
}
