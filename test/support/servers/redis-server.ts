import { type ChildProcess, spawn } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Redis } from "ioredis";
import { until } from "../until";

const RESTARTS_MAX = 20;

/** One real redis-server for a test, with a client that does not use the code under test. */
export interface TestServer {
  readonly port: number;
  /** `redis://` URL of database 0. */
  readonly url: string;
  readonly client: Redis;
  /** SIGSTOP: the kernel goes on accepting connections and bytes for it. */
  pause(): void;
  /** Signals are delivered asynchronously. Resolves when the process has stopped; at once on a system without /proc. */
  untilPaused(): Promise<void>;
  resume(): void;
  /** SIGKILL; resolves when it is gone. */
  kill(): Promise<void>;
  /** SIGTERM: it ends in order, with its append-only file on disk; resolves when it is gone. */
  shutDown(): Promise<void>;
  /** Starts it again on its port, empty. */
  restart(): Promise<void>;
}

/** Started servers, and their end. */
export interface TestServers {
  readonly servers: readonly TestServer[];
  /** Kills every server, also a paused one, and removes what they wrote. */
  stop(): Promise<void>;
}

/**
 * Starts `count` empty servers without persistence, each on a free port. Call `stop` in `afterAll`.
 *
 * @param env over that of this process
 * @param program another server program than the installed one
 */
export async function startRedisServers(
  count: number,
  args: readonly string[] = [],
  env: Readonly<Record<string, string>> = {},
  program = "redis-server",
): Promise<TestServers> {
  const folder = mkdtempSync(join(tmpdir(), "redlock-test-"));
  const start = () => startServer((port) => launch({ program, port, folder, args, env }));
  const starts = await Promise.allSettled(Array.from({ length: count }, start));
  const servers = starts.flatMap((start) => (start.status === "fulfilled" ? [start.value] : []));
  const stop = async () => {
    await Promise.all(
      servers.map(async (server) => {
        server.client.disconnect();
        await server.kill();
      }),
    );
    rmSync(folder, { recursive: true, force: true });
  };
  for (const outcome of starts) {
    if (outcome.status === "fulfilled") continue;
    await stop();
    throw outcome.reason;
  }
  return { servers, stop };
}

/** Ports of one test process. Each has its own, and gives each only once. They begin above 10080, to which `fetch` and browsers refuse to connect. */
const PORTS = 1237;
const firstPort = 10_100 + PORTS * (Number(process.env.VITEST_POOL_ID ?? process.env.TEST_PARALLEL_INDEX ?? 0) % 8);
let used = Math.floor(PORTS * Math.random());

/**
 * A port that was free a moment ago, and that no other test had: clients of a server that was killed connect to its port again and again.
 * It is below the ports that the system uses for outgoing connections, and below those of the lab.
 */
export async function freePort(): Promise<number> {
  for (let attempt = 0; attempt < 100; attempt += 1) {
    used += 1;
    const port = firstPort + (used % PORTS);
    if (await isFree(port)) return port;
  }
  throw new Error("no free port in 100 attempts");
}

function isFree(port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const server = createServer();
    server.once("error", () => resolve(false));
    server.listen({ port, host: "127.0.0.1", exclusive: true }, () => server.close(() => resolve(true)));
  });
}

async function startServer(launchOn: (port: number) => ChildProcess): Promise<TestServer> {
  let port = await freePort();
  let child = launchOn(port);
  // Another test file may have taken the port in between.
  for (let attempt = 0; attempt < 5 && !(await isUp(child)); attempt += 1) {
    port = await freePort();
    child = launchOn(port);
  }
  const client = new Redis({
    port,
    host: "127.0.0.1",
    lazyConnect: true,
    enableReadyCheck: false,
    retryStrategy: () => 20,
  });
  client.on("error", () => {
    // Killed servers are part of the tests.
  });
  await client.connect();
  const stop = async (signal?: "SIGTERM") => {
    await end(child, signal);
    // A command on a client that still counts as connected would wait for a reply.
    await until(() => client.status !== "ready", "the test's own client to notice that its server is gone");
  };
  return {
    port,
    url: `redis://127.0.0.1:${port}`,
    client,
    pause: () => void child.kill("SIGSTOP"),
    async untilPaused() {
      if (process.platform !== "linux") return;
      await until(() => /^State:\s+T/m.test(readFileSync(`/proc/${child.pid}/status`, "utf8")), "the server to stop");
    },
    resume: () => void child.kill("SIGCONT"),
    kill: () => stop(),
    shutDown: () => stop("SIGTERM"),
    async restart() {
      await end(child);
      child = launchOn(port);
      // Another test file may be finding out just now whether the port is free, for which it takes it.
      for (let attempt = 0; !(await isUp(child)); attempt += 1) {
        if (attempt === RESTARTS_MAX) throw new Error(`redis-server did not start again on port ${port}`);
        child = launchOn(port);
      }
      await until(() => client.status === "ready", "the test's own client to be connected again");
    },
  };
}

function launch({
  program,
  port,
  folder,
  args,
  env,
}: {
  readonly program: string;
  readonly port: number;
  readonly folder: string;
  readonly args: readonly string[];
  readonly env: Readonly<Record<string, string>>;
}): ChildProcess {
  const fixed = ["--port", String(port), "--bind", "127.0.0.1", "--dir", folder, "--save", "", "--appendonly", "no"];
  return spawn(program, [...fixed, ...args], {
    stdio: ["ignore", "pipe", "ignore"],
    env: { ...process.env, LC_ALL: "C", ...env },
  });
}

function isUp(child: ChildProcess): Promise<boolean> {
  return new Promise((resolve, reject) => {
    child.once("error", reject);
    child.once("exit", () => resolve(false));
    child.stdout?.on("data", (text: Buffer) => {
      if (text.includes("Ready to accept connections")) resolve(true);
    });
  });
}

async function end(child: ChildProcess, signal: "SIGKILL" | "SIGTERM" = "SIGKILL"): Promise<void> {
  if (child.exitCode !== null || child.signalCode !== null) return;
  const gone = new Promise((resolve) => child.once("exit", resolve));
  child.kill(signal);
  await gone;
}
