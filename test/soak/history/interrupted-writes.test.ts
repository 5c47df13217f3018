import { type AddressInfo, connect, createServer, type Socket } from "node:net";
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import type { Call } from "@/lib/api/run-endpoint";
import { AlertWorld } from "../../support/console/alert-world";
import { startPostgres, type TestPostgres } from "../../support/servers/postgres";
import { until } from "../../support/until";

/** In the text of the write that is interrupted. */
const MARK = "ledger";

interface FailingDatabase {
  readonly url: string;
  hasFailed(): boolean;
  recover(): void;
}

/** A TCP proxy that goes down once PostgreSQL has committed the first write of `MARK` to a table, before or after it passes on the reply. */
async function failAtCommit(databaseUrl: string, table: string, isReplyLost: boolean): Promise<FailingDatabase> {
  const url = new URL(databaseUrl);
  const port = Number(url.port);
  const sockets = new Set<Socket>();
  let state: "armed" | "down" | "recovered" = "armed";
  const proxy = createServer((client) => {
    const server = connect(port, "127.0.0.1");
    for (const socket of [client, server]) {
      sockets.add(socket);
      socket.on("error", () => undefined).on("close", () => [client, server].map((each) => each.end()));
    }
    let sent = "";
    client.on("data", (chunk) => {
      if (state === "down") return void client.destroy();
      sent = String(chunk).includes("begin") ? "" : sent + chunk;
      server.write(chunk);
    });
    server.on("data", (chunk) => {
      const isWrite = new RegExp(`(insert into|update) \\S*${table}`).test(sent) && sent.includes(MARK);
      if (state !== "armed" || !isWrite || !String(chunk).includes("COMMIT")) return void client.write(chunk);
      state = "down";
      if (!isReplyLost) client.write(chunk);
      for (const socket of sockets) socket.end();
    });
  });
  await new Promise<void>((resolve) => proxy.listen(0, "127.0.0.1", resolve));
  onTestFinished(() => {
    for (const socket of sockets) socket.destroy();
    proxy.close();
  });
  url.port = String((proxy.address() as AddressInfo).port);
  return {
    url: url.href,
    hasFailed: () => state === "down",
    recover() {
      state = "recovered";
    },
  };
}

const UNTIL = Date.now() + 3_600_000;
const WRITES: Record<
  string,
  { table: string; write(call: Call): Promise<unknown[]>; list(call: Call): Promise<unknown[]> }
> = {
  note: {
    table: "notes",
    write: async (call) =>
      (await call("POST /locks/{id}/notes", { params: { id: "job" }, body: { text: MARK } })).notes,
    list: async (call) => (await call("GET /locks/{id}/notes", { params: { id: "job" } })).notes,
  },
  rule: {
    table: "store_values",
    write: async (call) => (await call("POST /rules", { body: { pattern: MARK, kind: "locks" } })).rules,
    list: async (call) => (await call("GET /rules", {})).rules,
  },
  silence: {
    table: "store_values",
    write: async (call) => (await call("POST /alerts/mutes", { body: { pattern: MARK, until: UNTIL } })).mutes,
    list: async (call) => (await call("GET /alerts", {})).mutes,
  },
};

describe.each(Object.entries(WRITES))("a %s", (_, { table, write, list }) => {
  let postgres: TestPostgres;
  beforeAll(async () => {
    postgres = await startPostgres();
  });
  afterAll(() => postgres.stop());

  async function start(isReplyLost: boolean): Promise<{ database: FailingDatabase; call: Call }> {
    const database = await failAtCommit(await postgres.newDatabase(), table, isReplyLost);
    const world = await AlertWorld.start();
    return { database, call: (await world.startConsole("a", { REDLOCK_DATABASE_URL: database.url })).call };
  }

  test("is confirmed when the database fails right after its commit", async () => {
    const { database, call } = await start(false);
    expect(await write(call)).toHaveLength(1);
    expect(database.hasFailed()).toBe(true);
  });

  test("exists once when the reply to its commit is lost and the request is repeated", async () => {
    const { database, call } = await start(true);
    await write(call).catch((error: Error) => expect(error.message).toContain("safe to repeat"));
    expect(database.hasFailed()).toBe(true);
    database.recover();
    await until(async () => (await write(call).catch(() => null)) !== null, "the repeat to succeed");
    expect(await list(call)).toHaveLength(1);
  });
});
