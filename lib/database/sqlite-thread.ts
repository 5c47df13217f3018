// Runs the process's SQLite connections in one worker thread. On the event loop, a slow disk would delay votes.

import type { DatabaseSync, SQLInputValue, StatementSync } from "node:sqlite";
import type { Worker } from "node:worker_threads";

/** A statement for a connection, which its first request opens. Without `sql`, it closes the connection. */
export interface SqliteRequest {
  readonly connection: number;
  readonly path: string;
  readonly sql?: string;
  readonly parameters?: readonly unknown[];
}

export interface SqliteResult {
  readonly rows: unknown[];
  readonly numAffectedRows?: bigint;
}

/** `errcode` is SQLite's extended result code, which a cloned error would lose. */
type Reply = SqliteResult | { readonly error: Error; readonly errcode?: number | undefined };

/** The names of SQLite's primary result codes, by their number. */
const RESULT_CODES = `OK ERROR INTERNAL PERM ABORT BUSY LOCKED NOMEM READONLY INTERRUPT IOERR CORRUPT NOTFOUND FULL
  CANTOPEN PROTOCOL EMPTY SCHEMA TOOBIG CONSTRAINT MISMATCH MISUSE NOLFS AUTH FORMAT RANGE NOTADB`.split(/\s+/);

/** Replies come in the order of the requests. */
const waiting: ((reply: Reply) => void)[] = [];
let worker: Worker | undefined;

/** @throws Error with a code such as SQLITE_BUSY */
export async function runInThread(request: SqliteRequest): Promise<SqliteResult> {
  worker ??= startWorker();
  worker.postMessage(request);
  const { promise, resolve } = Promise.withResolvers<Reply>();
  if (waiting.push(resolve) === 1) worker.ref();
  const reply = await promise;
  if (!("error" in reply)) return reply;
  if (reply.errcode === undefined) throw reply.error;
  throw Object.assign(new Error(reply.error.message), { code: `SQLITE_${RESULT_CODES[reply.errcode & 0xff]}` });
}

/** The thread gets its program as text, so that no bundle needs a second file. */
function startWorker(): Worker {
  const threads = process.getBuiltinModule("node:worker_threads");
  const started = new threads.Worker(`(${serve})()`, { eval: true, execArgv: [] });
  return started.on("message", (reply: Reply) => {
    waiting.shift()?.(reply);
    if (waiting.length === 0) started.unref();
  });
}

/** The thread's program. It can use nothing else of this file. */
function serve(): void {
  const { parentPort } = process.getBuiltinModule("node:worker_threads");
  const sqlite = process.getBuiltinModule("node:sqlite");
  const databases = new Map<number, DatabaseSync>();

  function run({ connection, path, sql, parameters = [] }: SqliteRequest): SqliteResult {
    if (sql === undefined) {
      databases.get(connection)?.close();
      databases.delete(connection);
      return { rows: [] };
    }
    const database = databases.getOrInsertComputed(connection, () => new sqlite.DatabaseSync(path));
    // After some errors, such as a full disk, SQLite has rolled back already.
    if (sql === "ROLLBACK" && !database.isTransaction) return { rows: [] };
    const statement = database.prepare(sql) as StatementSync & { close(): void };
    const values = parameters as SQLInputValue[];
    try {
      if (statement.columns().length > 0) return { rows: statement.all(...values) };
      return { rows: [], numAffectedRows: BigInt(statement.run(...values).changes) };
    } finally {
      statement.close();
    }
  }

  parentPort?.on("message", (request: SqliteRequest) => {
    try {
      parentPort.postMessage(run(request));
    } catch (error) {
      parentPort.postMessage({ error, errcode: (error as { errcode?: number }).errcode });
    }
  });
}
