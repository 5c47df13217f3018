import { spawn } from "node:child_process";
import { once } from "node:events";
import { rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { until } from "../until";
import { isUp } from "./postgres";
import { freePort } from "./redis-server";
import { prepareUnprivileged } from "./unprivileged";

export interface TestPgBouncer {
  /** The same database through PgBouncer. */
  readonly url: string;
  stop(): Promise<void>;
}

/** Starts a real PgBouncer in transaction mode, with default settings unless `settings` names others. */
export async function startPgBouncer(
  databaseUrl: string,
  settings: Readonly<Record<string, string | number>> = {},
): Promise<TestPgBouncer> {
  const { bin, options } = prepareUnprivileged("pgbouncer");
  const url = new URL(databaseUrl);
  const port = await freePort();
  const values = {
    listen_addr: "127.0.0.1",
    listen_port: port,
    unix_socket_dir: options.cwd,
    auth_type: "trust",
    auth_file: "users.txt",
    pool_mode: "transaction",
    ...settings,
  };
  const lines = Object.entries(values).map(([name, value]) => `${name} = ${value}\n`);
  const config = `[databases]\n* = host=${url.hostname} port=${url.port}\n[pgbouncer]\n${lines.join("")}`;
  writeFileSync(join(options.cwd, "pgbouncer.ini"), config);
  writeFileSync(join(options.cwd, "users.txt"), `"${url.username}" ""\n`);
  const child = spawn(join(bin, "pgbouncer"), ["pgbouncer.ini"], options);
  await once(child, "spawn");
  url.port = String(port);
  await until(() => isUp(url.href), "PgBouncer to answer");
  return {
    url: url.href,
    async stop() {
      child.kill("SIGKILL");
      await until(() => child.exitCode !== null || child.signalCode !== null, "PgBouncer to exit");
      rmSync(options.cwd, { recursive: true, force: true });
    },
  };
}
