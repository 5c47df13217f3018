import { type ChildProcess, spawn } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Redis } from "ioredis";
import { until } from "../until";
import { freePort, type TestServer } from "./redis-server";

/** A silent master counts as down after this time, milliseconds. */
const DOWN_AFTER_MS = 500;

export interface TestSentinel {
  readonly port: number;
  readonly client: Redis;
  /** Kills it, and starts it with the state that it has saved. */
  restart(): Promise<void>;
  stop(): Promise<void>;
}

/** Real Sentinel processes. */
export class TestSentinels {
  readonly #folder = mkdtempSync(join(tmpdir(), "redlock-sentinels-"));
  readonly #started: TestSentinel[] = [];
  readonly #program: string;

  /** @param program another server program than the installed one */
  constructor(program = "redis-server") {
    this.#program = program;
  }

  /** Starts a Sentinel for each of the masters, which may differ. @param settings more lines of its configuration */
  async start(
    name: string,
    masters: readonly Pick<TestServer, "port">[],
    settings: readonly string[] = [],
  ): Promise<readonly TestSentinel[]> {
    const sentinels: TestSentinel[] = [];
    for (const master of masters) sentinels.push(await this.#start(name, master, masters.length, settings));
    return sentinels;
  }

  async stop(): Promise<void> {
    await Promise.all(this.#started.splice(0).map((sentinel) => sentinel.stop()));
    rmSync(this.#folder, { recursive: true, force: true });
  }

  async #start(
    name: string,
    master: Pick<TestServer, "port">,
    count: number,
    settings: readonly string[],
  ): Promise<TestSentinel> {
    const port = await freePort();
    const file = join(this.#folder, `${port}.conf`);
    const lines = [
      `port ${port}`,
      "bind 127.0.0.1",
      `sentinel monitor ${name} 127.0.0.1 ${master.port} ${Math.floor(count / 2) + 1}`,
      `sentinel down-after-milliseconds ${name} ${DOWN_AFTER_MS}`,
      `sentinel failover-timeout ${name} 5000`,
      ...settings,
    ];
    writeFileSync(file, lines.join("\n"));
    const launch = () =>
      spawn(this.#program, [file, "--sentinel"], { stdio: "ignore", env: { ...process.env, LC_ALL: "C" } });
    let child = launch();
    const client = new Redis({
      port,
      host: "127.0.0.1",
      enableReadyCheck: false,
      protocol: 2,
      retryStrategy: () => 20,
    });
    client.on("error", () => {
      // It may not listen yet, and tests stop it.
    });
    const sentinel = {
      port,
      client,
      async restart() {
        await end(child);
        await until(() => client.status !== "ready", "the Sentinel to be gone");
        child = launch();
        await until(() => client.status === "ready", "the Sentinel to be up");
      },
      stop() {
        client.disconnect();
        return end(child);
      },
    };
    this.#started.push(sentinel);
    await until(() => client.status === "ready", "the Sentinel to be up");
    return sentinel;
  }
}

/** Waits until each Sentinel knows the others and a replica, so that a failover can begin. */
export async function untilReady(sentinels: readonly TestSentinel[], name: string): Promise<void> {
  for (const { client } of sentinels) {
    await until(async () => {
      const words = (await client.call("SENTINEL", "MASTER", name)) as string[];
      const value = (field: string) => Number(words[words.indexOf(field) + 1]);
      return value("num-other-sentinels") === sentinels.length - 1 && value("num-slaves") > 0;
    }, "the Sentinels to know each other and the replica");
  }
}

async function end(child: ChildProcess): Promise<void> {
  if (child.exitCode !== null || child.signalCode !== null) return;
  const gone = new Promise((resolve) => child.once("exit", resolve));
  child.kill("SIGKILL");
  await gone;
}
