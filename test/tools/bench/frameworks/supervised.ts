import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { closeSync, openSync } from "node:fs";
import { join } from "node:path";
import { prepare } from "./applications/prepare";
import type { Command } from "./subjects";

const RESTART_MS = 2000;
/** How long a process runs beside its replacement. */
const OVERLAP_MS = 5000;

export interface Environment {
  /** The working directory, where output is appended to `output`. */
  readonly folder: string;
  /** Of the servers; 127.0.0.1 by default. */
  readonly host?: string;
  readonly ports: readonly number[];
  /** Divides the pauses between jobs. */
  readonly speed: number;
}

/** A process that is started again whenever it exits. It has a process group of its own, because some workers fork. */
export class Supervised {
  readonly #spawn: () => ChildProcess;
  #child: ChildProcess | null = null;
  /** Replaced processes that are finishing their jobs. */
  readonly #leaving = new Set<ChildProcess>();
  #restart: NodeJS.Timeout | undefined;

  constructor(command: Command, { folder, host = "127.0.0.1", ports, speed }: Environment) {
    const { file, args, variables } = prepare(command);
    const env = {
      ...process.env,
      ...variables,
      REDIS_HOST: host,
      REDIS_PORT: ports.join(","),
      SPEED: String(speed),
      PYTHONPYCACHEPREFIX: folder,
    };
    this.#spawn = () => {
      const output = openSync(join(folder, "output"), "a");
      const child = spawn(file, args, { cwd: folder, env, detached: true, stdio: ["ignore", output, output] });
      closeSync(output);
      return child;
    };
  }

  /** Undefined while it does not run. */
  get pid(): number | undefined {
    return this.#child?.pid;
  }

  start(): void {
    this.#child = this.#spawn().once("exit", () => {
      this.#child = null;
      this.#restart = setTimeout(() => this.start(), RESTART_MS);
    });
  }

  /** A rolling deployment: starts a new process, and ends the old one with SIGTERM. Resolves once that has exited. */
  async replace(): Promise<void> {
    clearTimeout(this.#restart);
    const old = this.#child?.removeAllListeners("exit");
    this.start();
    if (old === undefined) return;
    this.#leaving.add(old);
    const signal = setTimeout(() => old.kill("SIGTERM"), OVERLAP_MS);
    await once(old, "exit");
    clearTimeout(signal);
    this.#leaving.delete(old);
  }

  stop(): void {
    clearTimeout(this.#restart);
    const children = [this.#child?.removeAllListeners("exit"), ...this.#leaving];
    this.#child = null;
    this.#leaving.clear();
    for (const child of children) if (child?.pid !== undefined) process.kill(-child.pid, "SIGKILL");
  }
}
