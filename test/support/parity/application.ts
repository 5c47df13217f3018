import { type ChildProcess, fork } from "node:child_process";
import { once } from "node:events";
import type { RedisOptions } from "ioredis-5";
import { until } from "../until";

const TIMEOUT_MS = 20_000;

/** How an application connects. The default is a plain ioredis 5 client. */
export interface ClientSetup {
  readonly port: number;
  readonly ioredis?: "ioredis" | "ioredis-5";
  readonly via?: "client" | "cluster" | "url";
  readonly options?: RedisOptions;
}

/** Runs application-main.mjs in its own process, so that a test sees crashes and whether it exits. */
export class Application {
  readonly #child: ChildProcess;
  readonly #exited = new AbortController();
  #stderr = "";

  /** @param library package name or path of the lock library */
  constructor(library: string, setup: ClientSetup) {
    this.#child = fork("test/support/parity/application-main.mjs", [JSON.stringify({ library, ...setup })], {
      execArgv: [],
      stdio: ["ignore", "ignore", "pipe", "ipc"],
    });
    this.#child.stderr?.on("data", (text: Buffer) => {
      this.#stderr += text;
    });
    this.#child.once("exit", () => this.#exited.abort());
  }

  /** Runs one command at a time. */
  async call(command: string, argument?: string | number): Promise<unknown> {
    const timeout = AbortSignal.timeout(TIMEOUT_MS);
    const reply = once(this.#child, "message", { signal: AbortSignal.any([this.#exited.signal, timeout]) });
    if (this.#child.connected) this.#child.send({ command, argument });
    const [{ value, error }] = await reply.catch(() => {
      throw new Error(`${command}: the application ${timeout.aborted ? "timed out" : "exited"}\n${this.#stderr}`);
    });
    if (error !== undefined) throw new Error(error);
    return value;
  }

  /** Closes the IPC channel and waits for the process to exit by itself. */
  async exitCode(): Promise<number | null> {
    this.#child.disconnect();
    await until(() => this.#exited.signal.aborted, "the application to exit", TIMEOUT_MS);
    return this.#child.exitCode;
  }

  kill(): void {
    this.#child.kill("SIGKILL");
  }
}
