// As contender.py, with node-redlock, or with the server's own conditional commands.

const { Redis } = require("ioredis");
const Redlock = require("redlock-5").default;

const [port, library] = process.argv.slice(2);
const client = new Redis(Number(port));
const redlock = new Redlock([client], { retryCount: 0 });
const work = (ms) => new Promise((resolve) => setTimeout(resolve, ms));
const KEY = ":1:job";

async function acquire() {
  if (library === "node-redlock") return redlock.acquire([KEY], 60_000).catch(() => null);
  const token = crypto.randomUUID();
  const release = () => client.call(library, KEY, ...(library === "delex" ? ["IFEQ"] : []), token);
  const extend = (ms) => client.call("SET", KEY, token, "IFEQ", token, "PX", ms).then(() => ({ release }));
  return (await client.set(KEY, token, "PX", 60_000, "NX")) && { extend };
}

void client.client("INFO").then((info) => console.log(info.trim()));
process.stdin.once("data", async () => {
  for (let turn = 0; turn < 30; turn += 1) {
    const lock = await acquire();
    console.log(lock ? "acquired" : "refused");
    if (lock) {
      await work(10);
      await (await lock.extend(60_000)).release();
      console.log("renewed\ndeleted");
    }
    await work(turn % 7);
  }
  client.disconnect();
});
