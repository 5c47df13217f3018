// What a command is compared with: `ping` sends one command with ioredis, and `read` reads every key of every node.

const { Redis } = require("ioredis");

const [work, nodes = ""] = process.argv.slice(2);
const urls = nodes.split(",").map((url) => url.replace(/#.*/, ""));

/** @param {import("ioredis").Redis} client */
async function readKeys(client) {
  for await (const keys of client.scanStream({ count: 1000 })) if (keys.length > 0) await client.mget(keys);
}

const clients = (work === "ping" ? urls.slice(0, 1) : urls).map((url) => new Redis(url));
Promise.all(clients.map((client) => (work === "ping" ? client.ping() : readKeys(client)))).then(() => process.exit());
