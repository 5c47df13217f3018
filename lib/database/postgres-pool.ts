// To work behind PgBouncer in transaction mode, the console uses no session locks, session settings, named prepared statements or LISTEN.

import { existsSync } from "node:fs";
import type { PostgresPool, PostgresPoolClient } from "kysely";
import type { CustomTypesConfig, PoolClient, QueryResult } from "pg";
import { isLoopback } from "@/lib/contract";

const CONNECTIONS_MAX = 5;
const CONNECT_TIMEOUT_MS = 5000;
const READ_ONLY_TRANSACTION = "25006";
const SYSTEM_CAS = /(?<=[?&]sslrootcert=)system(?=&|#|$)/;
/** Where Debian, Red Hat, and Alpine or macOS keep the trusted CAs. */
const CA_FILES = ["/etc/ssl/certs/ca-certificates.crt", "/etc/pki/tls/certs/ca-bundle.crt", "/etc/ssl/cert.pem"];

export interface Timeouts {
  readonly statementMs: number;
  /** The server ends a transaction whose client is silent for this long, which releases its locks. */
  readonly idleMs: number;
}

/** A pool that keeps no session state, so it works behind PgBouncer in transaction mode. */
export async function createPool(url: string, timeouts: Timeouts): Promise<PostgresPool> {
  // Loaded only here, since every command on the command line would wait for it.
  const { default: pg } = await import("pg");
  // PostgreSQL sends 64-bit integers as text. Those of the store are below 2^53.
  const types = {
    getTypeParser: (oid: number) => (oid === pg.types.builtins.INT8 ? Number : pg.types.getTypeParser(oid)),
  };
  const pool = new pg.Pool({
    connectionString: resolveSslMode(url),
    // TLS parameters in the URL override this.
    ssl: needsTls(url) || undefined,
    max: CONNECTIONS_MAX,
    connectionTimeoutMillis: CONNECT_TIMEOUT_MS,
    query_timeout: timeouts.statementMs,
    application_name: "redlock-console",
    types: types as CustomTypesConfig,
  });
  // After a failover, all connections lead to the old primary: one failure retires them all.
  let current = new WeakSet<PoolClient>();
  // Without error listeners for idle connections and those in use, the process would exit.
  pool.on("error", () => undefined);
  pool.on("connect", (client) => current.add(client.on("error", () => undefined)));

  function lease(client: PoolClient): PostgresPoolClient {
    let failure: unknown = null;
    async function send(text: string, values: unknown[] = []): Promise<QueryResult> {
      if (failure !== null) throw failure;
      try {
        return await client.query(text, values);
      } catch (error) {
        if (!(error instanceof pg.DatabaseError) || error.code === READ_ONLY_TRANSACTION || text === "rollback") {
          failure = error;
          if (current.has(client)) current = new WeakSet();
          // Closing in mid-transaction rolls it back, and makes PgBouncer close its server connection too.
          client.release(true);
        }
        throw error;
      }
    }
    return {
      // The other overload of `query` is for cursors, which are not configured.
      query: withServerTimeouts(send, timeouts) as PostgresPoolClient["query"],
      release() {
        if (failure === null) client.release();
      },
    };
  }

  return {
    async connect() {
      for (;;) {
        const client = await pool.connect();
        if (current.has(client)) return lease(client);
        client.release(true);
      }
    },
    end: () => pool.end(),
    options: pool.options,
  };
}

/** Whether the server is on another host, and PGSSLMODE does not ask for less than verified TLS. */
function needsTls(url: string): boolean {
  // biome-ignore lint/style/noProcessEnv: variables that pg reads too
  const { PGHOST, PGSSLMODE } = process.env;
  const { hostname, searchParams } = new URL(url);
  const host = searchParams.getAll("host").at(-1) || hostname || PGHOST || "localhost";
  const isSocket = /^(\/|%2f)/i.test(host);
  return !isSocket && !isLoopback(host) && PGSSLMODE !== "disable" && PGSSLMODE !== "no-verify";
}

/** Translates the TLS parameters of libpq for pg, which uses the last of repeated parameters. */
function resolveSslMode(url: string): string {
  if (SYSTEM_CAS.test(url)) {
    // Without a file, the CAs of Node.js apply. Anyone can get a certificate from a public CA, so the name must match.
    // biome-ignore lint/style/noProcessEnv: a variable of OpenSSL, which psql reads too
    const file = process.env.SSL_CERT_FILE ?? CA_FILES.find((path) => existsSync(path)) ?? "";
    return url.replace(SYSTEM_CAS, () => file).replace(/(?=#|$)/, "&sslmode=verify-full");
  }
  if (/[?&]uselibpqcompat=true(&|#|$)/.test(url)) return url;
  // pg treats these modes as `verify-full`, but warns that its next major version will verify less.
  return url.replace(/(?<=[?&]sslmode=)(prefer|require|verify-ca)(?=&|#|$)/g, "verify-full");
}

type Send = (text: string, values?: unknown[]) => Promise<unknown>;

/**
 * Runs every statement in a transaction with local timeouts: PgBouncer rejects them as startup parameters. Outside a transaction, a statement
 * that the client gave up on would keep its backend busy and commit later.
 */
function withServerTimeouts(send: Send, { statementMs, idleMs }: Timeouts): Send {
  const limits = `set local statement_timeout = ${statementMs}; set local idle_in_transaction_session_timeout = ${idleMs}`;
  // A failed rollback closes the connection. Its error must not replace the one that caused it.
  const rollback = () => send("rollback").catch(() => ({ rows: [] }));
  let isInTransaction = false;
  return async (text, values) => {
    if (text === "commit" || text === "rollback") {
      isInTransaction = false;
      return text === "commit" ? send(text) : rollback();
    }
    if (isInTransaction) return send(text, values);
    try {
      if (text === "begin" || text.startsWith("start transaction")) {
        await send(`${text}; ${limits}`);
        isInTransaction = true;
        return { rows: [] };
      }
      await send(`begin; ${limits}`);
      const result = await send(text, values);
      await send("commit");
      return result;
    } catch (error) {
      await rollback();
      throw error;
    }
  };
}
