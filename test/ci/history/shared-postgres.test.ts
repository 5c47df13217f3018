import { execFileSync } from "node:child_process";
import { chmodSync, chownSync, copyFileSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { getCACertificates, setDefaultCACertificates } from "node:tls";
import { gunzipSync } from "node:zlib";
import { sql } from "kysely";
import { afterAll, beforeAll, describe, expect, onTestFinished, test, vi } from "vitest";
import { createBackup, openDatabase, restoreBackup, Store } from "@/lib/database";
import { isTransient } from "@/lib/database/availability";
import { countRows } from "@/lib/database/copy";
import type { StoreDatabase } from "@/lib/database/database";
import { createPool } from "@/lib/database/postgres-pool";
import { DatabaseAuditLog, MeasurementRecorder } from "@/lib/history";
import { writeMeasurement } from "../../support/fakes/made-history";
import { entry, filePlace, measurement, NOW, OWNER } from "../../support/servers/both-stores";
import { Authority } from "../../support/servers/certificates";
import { startPgBouncer } from "../../support/servers/pgbouncer";
import { findPsql, isUp, query, startPostgres, type TestPostgres } from "../../support/servers/postgres";
import { until } from "../../support/until";

const PASSWORD = "not-for-the-log";
const at = (url: string) => ({ kind: "postgres", url }) as const;
const asRole = (url: string, role: string): string => url.replace("test@", `${role}:${PASSWORD}@`);
const insert = (database: StoreDatabase, name: string) =>
  database.insertInto("store_values").values({ name, value: "" }).execute();

/** Starts, records an action and a measurement, and stops. @returns the number of audit log entries */
async function record(url: string, id = "new"): Promise<number> {
  const store = await Store.open(at(url), OWNER);
  try {
    await (await DatabaseAuditLog.open(store, null)).append(entry(id));
    await writeMeasurement(new MeasurementRecorder(store), measurement(NOW));
    return await countRows(store.database, "actions");
  } finally {
    await store.close();
  }
}

async function expectRefusal(url: string, pattern: RegExp): Promise<void> {
  const error: unknown = await record(url).catch((failure: unknown) => failure);
  expect(String(error)).toMatch(pattern);
  expect(String(error)).not.toMatch(new RegExp(`${PASSWORD}|retries`));
  expect(isTransient(error)).toBe(false);
}

/** Whether PostgreSQL sees the console's connection as encrypted. */
async function isEncrypted(url: string): Promise<boolean | undefined> {
  const store = await Store.open(at(url), OWNER);
  const read = sql<{ ssl: boolean }>`select ssl from pg_stat_ssl where pid = pg_backend_pid()`;
  return (await read.execute(store.database).finally(() => store.close())).rows[0]?.ssl;
}

async function throughPgBouncer(url: string): Promise<string> {
  const bouncer = await startPgBouncer(url);
  onTestFinished(() => bouncer.stop());
  return bouncer.url;
}

describe("a company's PostgreSQL", () => {
  let postgres: TestPostgres;
  beforeAll(async () => {
    postgres = await startPostgres();
  });
  afterAll(() => postgres.stop());

  test("the manual's set-up works for a database owner who may create roles, but is no superuser", async () => {
    const url = await postgres.newDatabase();
    await query(url, `CREATE ROLE dba LOGIN CREATEROLE; ALTER DATABASE ${new URL(url).pathname.slice(1)} OWNER TO dba`);
    await query(
      asRole(url, "dba"),
      /```sql\n(CREATE ROLE.+?)```/s.exec(readFileSync("docs/postgresql.md", "utf8"))?.[1] ?? "",
    );
    expect(await record(asRole(url, "redlock"))).toBe(1);
    expect(await query(url, "SELECT id FROM redlock.redlock_actions")).toHaveLength(1);
  });

  test("the console works beside tables of the same names, which its role cannot access", async () => {
    const url = await postgres.newDatabase();
    await query(
      url,
      "CREATE ROLE guest LOGIN; CREATE SCHEMA app; GRANT USAGE ON SCHEMA app TO guest; GRANT CREATE ON SCHEMA public TO guest",
    );
    const names = ["sessions", "actions", "notes", "runs", "kysely_migration", "kysely_migration_lock"];
    for (const schema of ["public", "app"]) {
      const tables = names.map((name) => `CREATE TABLE ${schema}.${name} (name text PRIMARY KEY);`);
      await query(url, `${tables.join("")} CREATE INDEX actions_target ON ${schema}.actions (name)`);
    }
    const [guest, backup] = [asRole(url, "guest"), filePlace().path];
    await expect(createBackup(at(guest), backup)).rejects.toThrow("no Redlock Console tables");
    expect(await record(guest)).toBe(1);
    expect(await createBackup(at(guest), backup)).toBe(1);
    const unprefixed =
      "SELECT relname FROM pg_class WHERE relowner = 'guest'::regrole AND relname !~ '^(redlock_|pg_toast)'";
    expect(await query(url, unprefixed)).toEqual([]);
  });

  test.each([
    ["alice", "alice"],
    ["bob", '"Lock.Console"'],
  ])("role %s needs only its schema %s, and another role only DML permissions", async (role, schema) => {
    const url = await postgres.newDatabase();
    const writer = `${role}_writer`;
    await query(
      url,
      `CREATE ROLE ${role} LOGIN; CREATE ROLE ${writer} LOGIN; REVOKE CREATE ON SCHEMA public FROM PUBLIC`,
    );
    await expectRefusal(asRole(url, role), /permission denied for schema public.*GRANT USAGE, CREATE/);
    await query(url, `CREATE SCHEMA ${schema} AUTHORIZATION ${role}; GRANT USAGE ON SCHEMA ${schema} TO ${writer}`);
    expect(await record(asRole(url, role))).toBe(1);
    await expectRefusal(asRole(url, writer), /permission denied for table.*GRANT SELECT/);
    await query(url, `GRANT SELECT, INSERT, UPDATE, DELETE ON ALL TABLES IN SCHEMA ${schema} TO ${writer}`);
    expect(await record(asRole(url, writer), "second")).toBe(2);
    // A permission granted later must not start a second, empty audit log.
    await query(url, "GRANT CREATE ON SCHEMA public TO PUBLIC");
    expect(await record(asRole(url, role), "third")).toBe(3);
  });

  test("concurrent starts through PgBouncer succeed after a failed start that leaked a lock, and leave no session state", async () => {
    const url = await throughPgBouncer(await postgres.newDatabase());
    await query(
      url,
      "CREATE TABLE sessions (id int); CREATE TABLE kysely_migration (name text, timestamp text); SELECT pg_advisory_lock(3853314791062309107)",
    );
    await Promise.all([..."abcdef"].map((id) => record(url, id)));
    expect(await record(url)).toBe(7);
    expect(await query(url, "SELECT 1 FROM pg_locks WHERE locktype = 'advisory'")).toHaveLength(1);
    expect(
      await query(url, "SELECT name FROM pg_settings WHERE name ~ 'timeout|search_path' AND source = 'session'"),
    ).toEqual([]);
    expect(await query(url, "SELECT * FROM kysely_migration")).toEqual([]);
  });

  test.each(["d922d57", "f8b98465"])(
    "a store of %s stays in place and exchanges backups with a new one",
    async (commit) => {
      const direct = await postgres.newDatabase();
      const input = gunzipSync(readFileSync(`test/released/data/${commit}-postgres.sql.gz`));
      execFileSync(findPsql(), ["-Xq", direct], { input });
      const { length } = await query(direct, "SELECT 1 FROM actions");
      const [old, fresh] = [await throughPgBouncer(direct), await postgres.newDatabase()];
      const [there, back] = [filePlace().path, filePlace().path];
      expect(await record(old)).toBe(length + 1);
      await createBackup(at(old), there);
      await restoreBackup(there, at(fresh));
      expect(await record(fresh, "newer")).toBe(length + 2);
      await createBackup(at(fresh), back);
      await restoreBackup(back, at(old));
      expect(await query(direct, "SELECT 1 FROM actions")).toHaveLength(length + 2);
    },
  );

  test("a stored sample with prefixed tables opens whole", async () => {
    const url = await postgres.newDatabase();
    const input = gunzipSync(readFileSync("test/released/data/prefixed-postgres.sql.gz"));
    execFileSync(findPsql(), ["-Xq", url], { input });
    const { length } = await query(url, "SELECT 1 FROM redlock_actions");
    expect(length).toBeGreaterThan(2);
    expect(await record(url, "after the upgrade")).toBe(length + 1);
  });

  test.each([
    ["directly", 1],
    ["through PgBouncer", 3],
  ])("read-only connections are discarded %s", async (route, failuresMax) => {
    const direct = await postgres.newDatabase();
    await record(direct);
    const alter = `ALTER DATABASE ${new URL(direct).pathname.slice(1)} SET default_transaction_read_only =`;
    await query(direct, `${alter} on`);
    const url = route === "directly" ? direct : await throughPgBouncer(direct);
    const database = await openDatabase(at(url));
    onTestFinished(() => database.destroy());
    await Promise.all([1, 2, 3].map(() => sql`SELECT pg_sleep(0.1)`.execute(database)));
    await query(direct, `BEGIN READ WRITE; ${alter} off; COMMIT`);
    await expect(insert(database, "refused")).rejects.toMatchObject({ code: "25006" });
    for (let attempt = 1; attempt < failuresMax; attempt++)
      await insert(database, `retry ${attempt}`).catch(() => null);
    await expect(insert(database, "written")).resolves.toMatchObject([{ numInsertedOrUpdatedRows: BigInt(1) }]);
  });

  test("a name that the database's encoding cannot store is refused with the fix", async () => {
    const url = await postgres.newDatabase();
    await query(url, "CREATE DATABASE latin ENCODING 'LATIN1' LOCALE 'C' TEMPLATE template0");
    const latin = new URL("/latin", url).href;
    await expect(record(latin, "orders:日本")).rejects.toThrow(/22P05.*ENCODING 'UTF8'/);
    expect(await record(latin, "orders:42")).toBe(1);
  });

  test("a write to a read-only server is refused with one instruction", async () => {
    const url = await postgres.newDatabase();
    await record(url);
    await query(url, `ALTER DATABASE ${new URL(url).pathname.slice(1)} SET default_transaction_read_only = on`);
    await expect(record(url, "refused")).rejects.toThrow(
      "(25006). Check that the URL points to a writable primary; a running console retries automatically.",
    );
  });

  test("a transaction that timed out or whose client went silent is rolled back and releases its locks", async () => {
    const url = await throughPgBouncer(await postgres.newDatabase());
    await query(url, "CREATE TABLE items (name text PRIMARY KEY)");
    const pool = await createPool(url, { statementMs: 2000, idleMs: 2000 });
    onTestFinished(() => pool.end());
    const late = await pool.connect();
    await late.query("begin", []);
    postgres.freeze();
    await expect(late.query("INSERT INTO items VALUES ('late')", []).finally(postgres.thaw)).rejects.toThrow("timeout");
    await expect(late.query("commit", [])).rejects.toThrow("timeout");
    late.release();
    const silent = await pool.connect();
    await silent.query("begin", []);
    await silent.query("INSERT INTO items VALUES ('locked')", []);
    await query(url, "INSERT INTO items VALUES ('locked')");
    await expect(silent.query("commit", [])).rejects.toThrow();
    silent.release();
    expect(await query(url, "SELECT name FROM items")).toEqual([{ name: "locked" }]);
  });

  test("another host needs verified TLS, and connection errors give the cause and the fix", async () => {
    const url = await postgres.newDatabase();
    await expectRefusal(`${url}x`, /does not exist.*CREATE DATABASE/);
    await expectRefusal(`${url}?sslmode=verify-full`, /does not support SSL.*Enable TLS/);
    // The same server, by an address that is not a loopback address.
    const remote = url.replace("127.0.0.1", "0.0.0.0");
    await expectRefusal(remote, /does not support SSL.*sslrootcert.*sslmode=disable/);
    const pooled = await throughPgBouncer(url);
    await expectRefusal(asRole(pooled, "nobody"), /Check the user and password/);
    await expectRefusal(`${pooled}?options=-csearch_path=x`, /unsupported startup parameter.*ALTER ROLE/);

    const authority = new Authority();
    onTestFinished(() => authority.remove());
    const { cert, key } = authority.issue("server", { names: "IP:127.0.0.1,IP:0.0.0.0" });
    const data = String((await query(url, "SHOW data_directory"))[0]?.data_directory);
    const { uid, gid } = statSync(data);
    for (const [name, source] of Object.entries({ "server.crt": cert, "server.key": key })) {
      copyFileSync(source, join(data, name));
      chownSync(join(data, name), uid, gid);
      chmodSync(join(data, name), 0o600);
    }
    writeFileSync(
      join(data, "pg_hba.conf"),
      "hostssl all carol all scram-sha-256\nhost all test all trust\nlocal all test trust\n",
    );
    for (const text of [
      "CREATE ROLE carol LOGIN PASSWORD 'other'",
      "ALTER SYSTEM SET ssl = on",
      "SELECT pg_reload_conf()",
    ])
      await query(url, text);
    await until(() => isUp(`${url}?sslmode=no-verify`), "TLS");
    const trusted = `${url}?sslmode=require&sslrootcert=${authority.cert}`;
    await expectRefusal(`${url}?sslmode=require`, /certificate.*sslrootcert=/);
    await expectRefusal(remote, /certificate.*sslrootcert=.*sslmode=disable/);
    await expectRefusal(`${url}?host=0.0.0.0`, /certificate.*sslrootcert=/);
    const socket = String((await query(url, "SHOW unix_socket_directories"))[0]?.unix_socket_directories);
    for (const plain of [
      url,
      `${remote}?sslmode=disable`,
      `${remote}?host=${socket}`,
      url.replace("127.0.0.1", encodeURIComponent(socket)),
    ])
      expect(await isEncrypted(plain), plain).toBe(false);
    for (const mode of ["disable", "no-verify"]) {
      vi.stubEnv("PGSSLMODE", mode);
      expect(await isEncrypted(remote), mode).toBe(mode === "no-verify");
    }
    vi.unstubAllEnvs();
    const defaults = getCACertificates();
    setDefaultCACertificates([readFileSync(authority.cert, "utf8")]);
    try {
      expect(await isEncrypted(remote)).toBe(true);
    } finally {
      setDefaultCACertificates(defaults);
    }
    await expectRefusal(`${trusted}.missing`, /no such file.*readable PEM/);
    const otherName = trusted.replace("127.0.0.1", "localhost");
    const onlyCa = "sslmode=verify-ca&uselibpqcompat=true";
    await expectRefusal(otherName.replace("require", "verify-ca"), RegExp(`host name from the server's .*${onlyCa}`));
    await expectRefusal(`${url}?${onlyCa}`, /For a private CA, add sslrootcert=/);
    await expectRefusal(`${url}?sslrootcert=system`, /For a private CA, add sslrootcert=/);
    vi.stubEnv("SSL_CERT_FILE", authority.cert);
    onTestFinished(() => void vi.unstubAllEnvs());
    await expectRefusal(`${url.replace("127.0.0.1", "localhost")}?sslrootcert=system&${onlyCa}`, /host name from/);
    await expectRefusal(asRole(url, "carol"), /no pg_hba.conf entry.*sslmode/);
    expect(await record(trusted)).toBe(1);
    expect(await record(otherName.replace("sslmode=require", onlyCa), "only the CA")).toBe(2);
    expect(await record(`${url}?sslrootcert=system`, "the system's CAs")).toBe(3);
    await expectRefusal(asRole(trusted, "carol"), /password authentication failed for user "carol".*Check the user/);
    await expectRefusal(trusted.replace("test@", "carol@"), /Check the user and password/);
    await expectRefusal(`${pooled}x`, /does not exist.*CREATE DATABASE/);
  });
});
