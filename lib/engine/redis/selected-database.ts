// Which logical database an application's client is using. `select` changes it without changing the client's options.

import type { Redis } from "ioredis";
import { withinLimit } from "./connection/time-limit";
import { withPromises } from "./follow/node-redis";
import { type GivenClient, type IoredisClient, isIoredis, type NodeRedisClient } from "./given-clients";

/** How long an acquire waits for a node-redis client to report or change its database, milliseconds. */
const REPLY_TIMEOUT_MS = 1000;

export interface SelectedDatabase {
  /** Undefined: the one in the client's options or URL. */
  readonly database: number | undefined;
  /** Set while `database` is about to change. Never rejects. */
  readonly pending: Promise<unknown> | null;
}

const FIXED: SelectedDatabase = { database: undefined, pending: null };

const watched = new WeakMap<NodeRedisClient, SelectedDatabase>();

export function watchDatabase(client: GivenClient): SelectedDatabase {
  if (typeof client === "string") return FIXED;
  if (isIoredis(client)) return client.isCluster ? FIXED : watchIoredis(client);
  return watched.getOrInsertComputed(client, () => new NodeRedisDatabase(client));
}

function watchIoredis(client: IoredisClient): SelectedDatabase {
  const state = client as Partial<Record<"condition" | "prevCondition", { readonly select?: number } | null>>;
  return {
    pending: null,
    get database() {
      // While ioredis 5 reconnects, `condition` is reset and `prevCondition` has the database it will return to.
      return (state.prevCondition ?? state.condition)?.select ?? (client as Redis).options.db;
    },
  };
}

/** The methods of node-redis 4 to 6 that can select a database, and where its number is in their arguments. */
const SELECTING_METHODS: Readonly<Record<string, (args: readonly unknown[]) => unknown>> = {
  select: (args) => args.find((arg) => typeof arg !== "object"),
  SELECT: (args) => args.find((arg) => typeof arg !== "object"),
  sendCommand: ([command]) => (Array.isArray(command) && /^select$/i.test(command[0]) ? command[1] : undefined),
  multiExecutor: (args) => args[1],
  _executeMulti: (args) => args[1],
  _executePipeline: (args) => args[1],
};

interface CommandSender {
  sendCommand(command: readonly string[]): Promise<unknown>;
}

/** node-redis keeps its database in a private field and emits no event. So the server is asked once, and later calls are observed. */
class NodeRedisDatabase implements SelectedDatabase {
  database: number | undefined;
  pending: Promise<unknown> | null = null;
  #changes = 0;
  #applied = 0;

  constructor(client: NodeRedisClient) {
    const promised = withPromises(client as NodeRedisClient & CommandSender);
    if (client.isOpen) {
      const reported = queryDatabase(promised).catch(() => undefined);
      this.#expect(reported);
      void withinLimit(reported, REPLY_TIMEOUT_MS).then((database) => {
        if (typeof database !== "number" && client.isOpen) warnUnknownDatabase();
      });
    }
    for (const target of new Set([client, promised])) this.#observe(target);
  }

  #observe(client: object): void {
    const expect = this.#expect.bind(this);
    for (const [name, findDatabase] of Object.entries(SELECTING_METHODS)) {
      const method: unknown = Reflect.get(client, name);
      if (typeof method !== "function") continue;
      Reflect.set(client, name, function (this: unknown, ...args: unknown[]): unknown {
        const result: unknown = method.apply(this, args);
        const database = findDatabase(args);
        if (database !== undefined) expect(Promise.resolve(result).then(() => Number(database)));
        return result;
      });
    }
  }

  #expect(change: Promise<number | undefined>): void {
    const order = ++this.#changes;
    const applied = change.then(
      (database) => {
        if (database === undefined || order < this.#applied) return;
        this.#applied = order;
        this.database = database;
      },
      () => {}, // A refused SELECT changes nothing, and its caller gets the error.
    );
    this.pending = withinLimit(Promise.all([this.pending, applied]), REPLY_TIMEOUT_MS).then(() => {
      if (order === this.#changes) this.pending = null;
    });
  }
}

async function queryDatabase(client: CommandSender): Promise<number | undefined> {
  const line = await client.sendCommand(["CLIENT", "INFO"]).catch(async () => {
    // Redis 6.0 has no CLIENT INFO.
    const id = await client.sendCommand(["CLIENT", "ID"]);
    const clients = String(await client.sendCommand(["CLIENT", "LIST"])).split("\n");
    return clients.find((each) => each.startsWith(`id=${id} `));
  });
  const database = / db=(\d+)/.exec(String(line))?.[1];
  return database === undefined ? undefined : Number(database);
}

function warnUnknownDatabase(): void {
  process.emitWarning(
    "Redlock could not read the database of a node-redis client (its server is down, slow or refuses CLIENT INFO) and uses the one in its options. " +
      "This matters only if the client called select() earlier: then set `database` in its options instead.",
    { code: "REDLOCK_DATABASE_UNKNOWN" },
  );
}
