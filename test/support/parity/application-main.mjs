// An application that uses a lock library, controlled by a test over IPC. It has no handler for uncaught errors.

import { createRequire } from "node:module";

const require = createRequire(import.meta.url);
const { library, port, ioredis = "ioredis-5", via = "client", options = {} } = JSON.parse(process.argv[2]);
const { Redis, Cluster } = require(ioredis);
const Redlock = require(library).default;
const locks = new Map();
const warnings = [];
let client;
let redlock;

/** node-redlock follows a failover only with this ioredis setting. The engine must do without it. */
const reconnectOnError = library === "redlock-5" ? (error) => error.message.includes("READONLY") : null;

function createClient() {
  if (via === "url") return `redis://127.0.0.1:${port}`;
  const address = { host: "127.0.0.1", port };
  const created =
    via === "cluster"
      ? new Cluster([address], { redisOptions: options })
      : new Redis({ ...address, reconnectOnError, ...options });
  return created.on("error", () => {
    // The tests break connections on purpose.
  });
}

const commands = {
  construct() {
    client ??= createClient();
    redlock = new Redlock([client], { retryCount: 0 });
    redlock.on("warning", (warning) => warnings.push(warning.message));
  },
  async acquire(resource) {
    if (redlock === undefined) commands.construct();
    locks.set(resource, await redlock.acquire([resource], 30_000));
  },
  async release(resource) {
    await locks.get(resource).release();
  },
  async parallel(count) {
    const resources = Array.from({ length: count }, (_, index) => `parallel:${index}`);
    await Promise.all(resources.map(commands.acquire));
    await Promise.all(resources.map(commands.release));
  },
  /** Acquires before the event loop has seen what happened during the freeze. */
  freezeAndAcquire(resource) {
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 4000);
    return commands.acquire(resource);
  },
  setPassword(password) {
    client.options.password = password;
  },
  warnings: () => warnings,
  clientStatus: () => client.status,
  quit: () => client.quit(),
  disconnect: () => client.disconnect(),
};

process.on("message", async ({ command, argument }) => {
  try {
    process.send({ value: await commands[command](argument) });
  } catch (error) {
    process.send({ error: `${command}: ${error.name}: ${error.message}` });
  }
});
