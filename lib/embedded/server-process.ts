import { type ChildProcess, spawn } from "node:child_process";
import { mkdir, readFile, rm } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import type { Keeper } from "./keeper-process";
import { readServerInfo } from "./server-info";

const READY_WITHIN_MS = 15_000;
const LOOK_EVERY_MS = 15;
/** How long a server has to write the last second of its log to disk, milliseconds. */
const END_WITHIN_MS = 3000;
const LOG_LINES = 3;

export interface ProcessView {
  /** stopped, killed: by an operator, until it is started again. dead: it exited by itself. */
  readonly state: "running" | "stopped" | "killed" | "paused" | "dead" | "starting";
  readonly pid: number | null;
  readonly link: "open" | "slow" | "partitioned";
}

/** Another process took the port before the server did. */
export class PortTakenError extends Error {
  override readonly name = "PortTakenError";
}

export interface ServerOptions {
  readonly program: string;
  readonly port: number;
  /** Absolute path, for data and log. */
  readonly folder: string;
  /** Ends it when the console is gone. */
  readonly keeper: Keeper;
  /** In addition to the default arguments. */
  readonly args: readonly string[];
  /** In addition to the environment of this process. */
  readonly env: Readonly<Record<string, string>>;
  onChange(): void;
}

/** One redis-server process. It can be started and ended repeatedly, always on the same port and in the same folder. */
export class ServerProcess {
  readonly #options: ServerOptions;
  #child: ChildProcess | null = null;
  #state: ProcessView["state"] = "stopped";
  /** The state after the process has exited: `dead` unless this class ended it. */
  #endsAs: "stopped" | "killed" | "dead" = "dead";

  constructor(options: ServerOptions) {
    this.#options = options;
  }

  get port(): number {
    return this.#options.port;
  }

  get state(): ProcessView["state"] {
    return this.#state;
  }

  get pid(): number | null {
    return this.#child?.pid ?? null;
  }

  /**
   * Starts it and waits until it replies with its data loaded. Without effect when it is running.
   *
   * @throws PortTakenError, or Error with the last lines of the server's log
   */
  async start(data: "keep" | "empty"): Promise<void> {
    if (this.pid !== null) return;
    const dataFolder = join(this.#options.folder, "data");
    if (data === "empty") await rm(dataFolder, { recursive: true, force: true });
    await mkdir(dataFolder, { recursive: true });
    // The last lines of the log are read when the start fails, so those of an earlier run must be gone.
    await rm(this.#logFile, { force: true });
    const child = this.#launch(dataFolder);
    this.#setState("starting");
    const deadline = performance.now() + READY_WITHIN_MS;
    while (this.#child === child) {
      const answer = await readServerInfo(this.port);
      // Another server on this port would reply as well.
      if (answer?.pid === child.pid && answer?.isLoading === false) {
        this.#setState("running");
        return;
      }
      if (performance.now() > deadline) {
        await this.end("SIGKILL", "dead");
        throw new Error(
          `${this.#options.program} was not ready within ${READY_WITHIN_MS / 1000}s: ${await this.#logTail()}`,
        );
      }
      await sleep(LOOK_EVERY_MS);
    }
    const words = await this.#logTail();
    if (/address already in use/i.test(words)) throw new PortTakenError(`Port ${this.port} is in use: ${words}`);
    throw new Error(`${this.#options.program} exited during startup: ${words}`);
  }

  /** Ends it with this signal, after a while with SIGKILL, and waits until it has exited. */
  async end(signal: "SIGTERM" | "SIGKILL", state: "stopped" | "killed" | "dead"): Promise<void> {
    const child = this.#child;
    this.#endsAs = state;
    if (child !== null) {
      const gone = new Promise<void>((resolve) => child.once("exit", () => resolve()));
      child.kill(signal);
      // A paused process only receives SIGTERM when it continues.
      if (signal === "SIGTERM") child.kill("SIGCONT");
      const timer = setTimeout(() => child.kill("SIGKILL"), END_WITHIN_MS);
      await gone;
      clearTimeout(timer);
    }
    this.#setState(state);
  }

  /** SIGSTOP. The kernel still accepts connections and bytes for it. */
  pause(): void {
    if (this.#state !== "running") return;
    this.#child?.kill("SIGSTOP");
    this.#setState("paused");
  }

  resume(): void {
    if (this.#state !== "paused") return;
    this.#child?.kill("SIGCONT");
    this.#setState("running");
  }

  get #logFile(): string {
    return join(this.#options.folder, "server.log");
  }

  #launch(dataFolder: string): ChildProcess {
    const usual = serverArguments(this.port, dataFolder, this.#logFile);
    const child = spawn(/* turbopackIgnore: true */ this.#options.program, [...usual, ...this.#options.args], {
      // Redis 7.2 and later exit if the locale is not installed.
      env: { ...process.env, LC_ALL: "C", ...this.#options.env },
      cwd: dataFolder,
      // A session of its own, so that Ctrl-C only reaches the console, which then ends its servers in order.
      detached: true,
      stdio: "ignore",
    });
    if (child.pid !== undefined) this.#options.keeper.watch(child.pid);
    child.unref();
    this.#child = child;
    this.#endsAs = "dead";
    const over = () => {
      if (this.#child !== child) return;
      this.#child = null;
      if (child.pid !== undefined) this.#options.keeper.forget(child.pid);
      this.#setState(this.#endsAs);
    };
    child.once("exit", over);
    // The process could not be started.
    child.once("error", over);
    return child;
  }

  async #logTail(): Promise<string> {
    try {
      const lines = (await readFile(this.#logFile, "utf8")).trimEnd().split("\n");
      return lines.slice(-LOG_LINES).join(" | ");
    } catch {
      return "no log output"; // It ended before it could open one.
    }
  }

  #setState(state: ProcessView["state"]): void {
    if (this.#state === state) return;
    this.#state = state;
    this.#options.onChange();
  }
}

function serverArguments(port: number, dataFolder: string, logFile: string): readonly string[] {
  const options: Readonly<Record<string, string>> = {
    port: String(port),
    bind: "127.0.0.1",
    "protected-mode": "yes",
    dir: dataFolder,
    logfile: logFile,
    daemonize: "no",
    // An append-only file and no snapshots, so that a node can restart with its data. Synced before each reply (2 ms per acquire instead of 0.6 on an
    // ordinary disk), so that it restarts with every vote, and needs no quarantine.
    appendonly: "yes",
    appendfsync: "always",
    save: "",
    // If a lock is evicted, two clients can hold it.
    "maxmemory-policy": "noeviction",
  };
  return Object.entries(options).flatMap(([name, value]) => [`--${name}`, value]);
}
