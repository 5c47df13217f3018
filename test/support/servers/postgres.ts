import { type ChildProcess, execFileSync, spawn } from "node:child_process";
import { chmodSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir, userInfo } from "node:os";
import { join } from "node:path";
import pg from "pg";
import { until } from "../until";
import { freePort } from "./redis-server";

export { postgresPrograms } from "@/lib/setup/postgres.mjs";

/** A real PostgreSQL server for a test. */
export interface TestPostgres {
  /** URL of a new, empty database. */
  newDatabase(): Promise<string>;
  /** Ends it without a checkpoint. */
  crash(): Promise<void>;
  /** Starts it again on its data. */
  restart(): Promise<void>;
  stop(): Promise<void>;
}

/** @param programs as `postgresPrograms` found them */
export async function startPostgres(programs: string): Promise<TestPostgres> {
  const folder = mkdtempSync(join(tmpdir(), "redlock-postgres-"));
  // PostgreSQL refuses to run as root.
  const isRoot = userInfo().uid === 0;
  const user = isRoot ? { uid: idOf("-u"), gid: idOf("-g") } : {};
  if (isRoot) execFileSync("chown", ["postgres", folder]);
  chmodSync(folder, 0o700);
  const data = join(folder, "data");
  const options = { ...user, cwd: folder, stdio: "ignore" } as const;
  execFileSync(join(programs, "initdb"), ["-D", data, "-A", "trust", "-U", "test", "--no-sync"], options);
  const port = await freePort();
  const url = (name: string) => `postgres://test@127.0.0.1:${port}/${name}`;
  const start = async (): Promise<ChildProcess> => {
    const child = spawn(join(programs, "postgres"), ["-D", data, "-p", String(port), "-k", folder], options);
    await until(() => isUp(url("postgres")), "PostgreSQL to answer");
    return child;
  };
  const end = async (child: ChildProcess) => {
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
    async stop() {
      await end(server);
      rmSync(folder, { recursive: true, force: true });
    },
  };
}

function idOf(option: "-u" | "-g"): number {
  return Number(execFileSync("id", [option, "postgres"], { encoding: "utf8" }));
}

function isUp(url: string): Promise<boolean> {
  return query(url, "SELECT 1").then(
    () => true,
    () => false,
  );
}

async function query(connectionString: string, text: string): Promise<void> {
  const client = new pg.Client({ connectionString });
  await client.connect();
  await client.query(text).finally(() => client.end());
}
