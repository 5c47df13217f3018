import { randomUUID } from "node:crypto";
import { join } from "node:path";
import { afterAll, beforeAll } from "vitest";
import type { AuditEntry } from "@/lib/contract";
import { Store } from "@/lib/database";
import { fingerprintOf } from "@/lib/engine/redis";
import { DatabaseAuditLog } from "@/lib/history";
import { startPostgres, type TestPostgres } from "../servers/postgres";
import { type CommandLine, makeCommandLine } from "./command-line";

export const TOKEN = "0123456789".repeat(4);
export let cli: CommandLine;
export let postgres: TestPostgres;

/** Starts three servers and PostgreSQL for the file. */
export function setUpEmergency(): void {
  beforeAll(async () => {
    [cli, postgres] = await Promise.all([makeCommandLine(), startPostgres()]);
  });
  afterAll(() => Promise.all([cli.remove(), postgres.stop()]));
}

export const createSettings = (url: string) => ({
  REDLOCK_DATABASE_URL: url,
  REDLOCK_DATA_DIR: join(cli.folder, randomUUID()),
});
export const countKeys = async (key: string): Promise<number> =>
  (await Promise.all(cli.servers.map(({ client }) => client.exists(key)))).filter(Boolean).length;

/** @returns the command that force-expires it */
export async function setLock(key: string, value = TOKEN): Promise<string[]> {
  const end = Date.now() + 600_000;
  await Promise.all(cli.servers.map(({ client }) => client.set(key, value, "PXAT", end)));
  return ["force-expire", key, "--holder", fingerprintOf(value), `--expiry=${end}`, "--reason=- it's $dead", "--yes"];
}

export async function readAudit(url: string): Promise<readonly AuditEntry[]> {
  const audit = await DatabaseAuditLog.open(
    await Store.open({ kind: "postgres", url }, { cluster: "main", console: "test" }),
    null,
  );
  return audit.list({ limit: 100 }).finally(() => audit.close());
}
