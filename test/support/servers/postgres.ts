import { type ChildProcess, execFileSync, spawn } from "node:child_process";
import { realpathSync, rmSync } from "node:fs";
import { join } from "node:path";
import pg from "pg";
import type { TestContext } from "vitest";
import { findProgram, requireProgram } from "@/lib/setup/programs/find.mjs";
import { listChildren } from "../child-processes";
import { skipOnThisMachine } from "../skip";
import { until } from "../until";
import { freePort } from "./redis-server";
import { prepareUnprivileged } from "./unprivileged";

/** The client that belongs to the server. */
export const findPsql = (): string => join(realpathSync(requireProgram("postgres")), "../psql");

let isInstalled: boolean | undefined;

/** Whether the tests that need PostgreSQL run. In CI they always do, so they fail there without it. */
export function runsPostgresTests(): boolean {
  isInstalled ??= findProgram("postgres") !== null;
  return isInstalled || Boolean(process.env.CI);
}

export function skipWithoutPostgres(context: TestContext): void {
  if (!runsPostgresTests()) skipOnThisMachine(context, "no PostgreSQL");
}

/** A real PostgreSQL server for a test. */
export interface TestPostgres {
  /** URL of a new, empty database. */
  newDatabase(): Promise<string>;
  /** Ends it without a checkpoint. */
  crash(): Promise<void>;
  /** Starts it again on its data. */
  restart(): Promise<void>;
  /** Suspends all of its processes: connections stay open and get no response. */
  freeze(): void;
  thaw(): void;
  /** Ends it and deletes its data. */
  stop(): Promise<void>;
}

export async function startPostgres(): Promise<TestPostgres> {
  const { bin, options } = prepareUnprivileged("postgres");
  const folder = options.cwd;
  const data = join(folder, "data");
  execFileSync(join(bin, "initdb"), ["-D", data, "-A", "trust", "-U", "test", "-E", "UTF8", "--no-sync"], options);
  const port = await freePort();
  const url = (name: string) => `postgres://test@127.0.0.1:${port}/${name}`;
  const start = async (): Promise<ChildProcess> => {
    const child = spawn(join(bin, "postgres"), ["-D", data, "-p", String(port), "-k", folder], options);
    await until(() => isUp(url("postgres")), "PostgreSQL to answer");
    return child;
  };
  let frozen: number[] = [];
  const thaw = () => {
    for (const pid of frozen.reverse()) signal(pid, "SIGCONT");
    frozen = [];
  };
  const end = async (child: ChildProcess) => {
    thaw();
    child.kill("SIGQUIT"); // At once, and with all of its processes.
    await until(() => child.exitCode !== null || child.signalCode !== null, "PostgreSQL to end");
  };
  let server = await start();
  let databases = 0;
  return {
    async newDatabase() {
      databases += 1;
      await query(url("postgres"), `CREATE DATABASE test${databases}`);
      return url(`test${databases}`);
    },
    crash: () => end(server),
    async restart() {
      server = await start();
    },
    freeze() {
      if (server.pid === undefined || !server.kill("SIGSTOP")) throw new Error("PostgreSQL is not running");
      // Each backend has its own process group.
      frozen = [server.pid, ...listChildren(server.pid)];
      for (const pid of frozen) signal(pid, "SIGSTOP");
    },
    thaw,
    async stop() {
      await end(server);
      rmSync(folder, { recursive: true, force: true });
    },
  };
}

function signal(pid: number, name: NodeJS.Signals): void {
  try {
    process.kill(pid, name);
  } catch {
    // The backend has exited.
  }
}

export function isUp(url: string): Promise<boolean> {
  return query(url, "SELECT 1").then(
    () => true,
    () => false,
  );
}

/** Runs SQL on a new connection. @returns the rows of a single statement */
export async function query(connectionString: string, text: string): Promise<Record<string, unknown>[]> {
  const client = new pg.Client({ connectionString });
  await client.connect();
  return (await client.query(text).finally(() => client.end())).rows;
}
