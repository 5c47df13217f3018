import { mkdtempSync, readdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Redis } from "ioredis";
import { afterAll, beforeAll, onTestFinished } from "vitest";
import { acquireAnswerSchema } from "@/lib/api/actions";
import { type AuditEntry, clusterSchema, lockDetailSchema, lockListSchema, resourceIdOf } from "@/lib/contract";
import { fingerprintOf } from "@/lib/engine/redis";
import { getCluster } from "@/lib/server";
import { openInstance } from "@/lib/server/boot";
import { getConsoleHandle } from "@/lib/server/http/console-handle";
import { restoreEnvironment } from "../environment.mjs";
import { startRedisServers, type TestServer, type TestServers } from "../servers/redis-server";
import { until } from "../until";
import { callApi, dataOf } from "./api";
import { confirmRemoval } from "./confirmed";
import { readDatabaseFile } from "./read-database-file";
import { recordIn } from "./record";
import { settled } from "./settled";

/** Time limit per node in these tests: wide, for a busy machine, but far below a test's patience. */
export const NODE_TIMEOUT_MS = 1000;

/** The same where an answer that is late must not change what became of an action. */
export const PATIENT_MS = 5000;

/** The default token of `setByHand`, and how it is shown. */
export const TOKEN = "0123456789abcdef0123456789abcdef";
export const FINGERPRINT = fingerprintOf(TOKEN);

/** The API over real servers, called as functions. */
export interface ApiConsole {
  /** Gives the running test new servers and a new console, which all other members then use. For flushes, outages, totals and fixed names. */
  ownConsole(): Promise<void>;
  /** @param name a, b, c, … */
  server(name: string): TestServer;
  cluster(): Promise<ReturnType<typeof clusterSchema.parse>>;
  detail(resource: string): Promise<ReturnType<typeof lockDetailSchema.parse>>;
  /** @param query with its question mark */
  list(query?: string): Promise<ReturnType<typeof lockListSchema.parse>>;
  acquire(resource: string, more?: object): Promise<ReturnType<typeof acquireAnswerSchema.parse>>;
  act(resource: string, verb: string, body: object): Promise<Response>;
  /** Previews a force-expire or a revoke, and confirms it with whatever the preview asks for. */
  remove(resource: string, verb: string, body: object): Promise<Response>;
  /** Writes on every server. @param write gets the server's number too */
  everywhere(write: (client: Redis, index: number) => Promise<unknown>): Promise<unknown>;
  /** Writes a lock past the console. @param names letters of the nodes that get it; all by default */
  setByHand(resource: string, names?: string, token?: string): Promise<void>;
  /** The value on every node. */
  holders(resource: string): Promise<(string | null)[]>;
  /** The bytes of the store's files, as latin-1 text. */
  recordText(): string;
  /** Every recorded action, newest first. */
  recorded(): Promise<readonly AuditEntry[]>;
}

/** Changes the environment that a console reads. */
type Prepare = (env: NodeJS.ProcessEnv) => unknown;

/** Where lib/server keeps the console of the process. */
const CONSOLE_GLOBALS = ["__redlockInstance", "__redlockConsole"];

const createDataDir = (): string => mkdtempSync(join(tmpdir(), "redlock-api-"));

/** Makes a new console the one that `callApi` and `getCluster` reach. @param onEnd gets the step that stops it and restores the previous one */
async function startConsole(dataDir: string, prepare: Prepare, onEnd: (stop: () => Promise<void>) => void) {
  const env = { ...process.env };
  const previous = Object.fromEntries(CONSOLE_GLOBALS.map((name) => [name, Reflect.get(globalThis, name)]));
  for (const name of CONSOLE_GLOBALS) Reflect.deleteProperty(globalThis, name);
  onEnd(async () => {
    await getConsoleHandle()?.shutdown();
    Object.assign(globalThis, previous);
    restoreEnvironment(env);
    rmSync(dataDir, { recursive: true, force: true });
  });
  process.env.REDLOCK_NODE_TIMEOUT_MS = String(NODE_TIMEOUT_MS);
  process.env.REDLOCK_DATA_DIR = dataDir;
  process.env.REDLOCK_LOG_LEVEL = "error";
  await prepare(process.env);
  await openInstance();
  await getCluster();
}

/**
 * A console in this process for the tests of one file. Its nodes are a local cluster that it starts, unless `prepare` names others.
 *
 * @returns the console's data folder
 */
export function startConsoleForFile(prepare: Prepare = () => {}): string {
  const dataDir = createDataDir();
  let stop: (() => Promise<void>) | undefined;
  beforeAll(() =>
    startConsole(dataDir, prepare, (step) => {
      stop = step;
    }),
  );
  afterAll(() => stop?.());
  return dataDir;
}

/** As `startConsoleForFile`, for the running test only. It hides the file's console until the test ends. */
export async function startConsoleForTest(prepare: Prepare = () => {}): Promise<string> {
  const dataDir = createDataDir();
  await startConsole(dataDir, prepare, onTestFinished);
  return dataDir;
}

/**
 * A console over `count` real servers that the tests of one file share. Nothing is reset between them, since the console would remember
 * that: a test names its keys with `ownName`, or calls `ownConsole`.
 *
 * @param env of the servers, over that of this process
 */
export function apiConsole(
  count: number,
  env: Readonly<Record<string, string>> = {},
  nodeTimeoutMs = NODE_TIMEOUT_MS,
): ApiConsole {
  const letters = "abcdefg".slice(0, count);
  let servers: TestServers;
  const connect: Prepare = (settings) => {
    settings.REDLOCK_NODES = servers.servers.map(({ url }, index) => `${url}#${letters[index]}`).join(",");
    settings.REDLOCK_NODE_TIMEOUT_MS = String(nodeTimeoutMs);
  };
  const untilReady = async (): Promise<void> => {
    await until(async () => (await cluster()).voting === count, "all nodes to vote");
    await settled();
  };

  // Hooks at the end run in reverse order: the console stops before its servers.
  afterAll(() => servers.stop());
  let dataDir = startConsoleForFile(async (settings) => {
    servers = await startRedisServers(count, [], env);
    connect(settings);
  });
  beforeAll(untilReady);

  async function ownConsole(): Promise<void> {
    const shared = { servers, dataDir };
    const own = await startRedisServers(count, [], env);
    onTestFinished(() => {
      ({ servers, dataDir } = shared);
      return own.stop();
    });
    servers = own;
    dataDir = await startConsoleForTest(connect);
    await untilReady();
  }

  const server = (name: string): TestServer => {
    const found = servers.servers[letters.indexOf(name)];
    if (found === undefined) throw new Error(`no server ${name}`);
    return found;
  };
  const cluster = () => dataOf(callApi("cluster"), clusterSchema);
  return {
    ownConsole,
    server,
    cluster,
    detail: (resource) => dataOf(callApi(`locks/${resourceIdOf(resource)}`), lockDetailSchema),
    list: (query = "") => dataOf(callApi(`locks${query}`), lockListSchema),
    acquire: (resource, more = {}) =>
      dataOf(
        callApi("locks", { method: "POST", body: { resources: [resource], ttlMs: 30_000, ...more } }),
        acquireAnswerSchema,
      ),
    act: (resource, verb, body) => callApi(`locks/${resourceIdOf(resource)}/${verb}`, { method: "POST", body }),
    remove: (resource, verb, body) => confirmRemoval(`locks/${resourceIdOf(resource)}/${verb}`, body),
    everywhere: (write) => Promise.all(servers.servers.map(({ client }, index) => write(client, index))),
    async setByHand(resource, names = letters, token = TOKEN) {
      await Promise.all([...names].map((name) => server(name).client.set(resource, token, "PX", 60_000)));
    },
    holders: (resource) => Promise.all(servers.servers.map(({ client }) => client.get(resource))),
    recordText: () =>
      readdirSync(dataDir)
        .filter((name) => name.startsWith("console.db"))
        .map((name) => readDatabaseFile(join(dataDir, name)))
        .join("\n"),
    recorded: () => recordIn(dataDir),
  };
}
