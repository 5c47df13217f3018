// Takes a lock for each line of its input, and prints the nodes' states. Arguments: the engine, the kind of client, and host:port of each node.

const { createInterface } = require("node:readline");
const { Redis } = require("ioredis");
const { createClient } = require("redis");

const [engine, kind, ...addresses] = process.argv.slice(2);
const { Redlock } = require(engine);

// The application's own clients stay unconnected, since they would make lookups of their own.
const CLIENTS = {
  url: (address) => `redis://${address}`,
  ioredis: (address) => new Redis(`redis://${address}`, { lazyConnect: true }),
  "node-redis": (address) => createClient({ url: `redis://${address}` }),
  sentinel(address) {
    const [host, port] = address.split(":");
    if (!host.startsWith("silent")) return CLIENTS.url(address);
    return new Redis({ sentinels: [{ host, port: Number(port) }], name: host, lazyConnect: true });
  },
};

const redlock = new Redlock(addresses.map(CLIENTS[kind]), { nodeTimeoutMs: 2000 });
createInterface({ input: process.stdin }).on("line", async (name) => {
  await redlock.acquire(name, 60_000, { waitMs: 25_000 });
  console.log(`acquired ${name} ${JSON.stringify(await redlock.status())}`);
});
