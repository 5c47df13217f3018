// Locks through clients with a key prefix and a selected database. With "traced", it subscribes to ioredis as an APM agent does.

const { tracingChannel } = require("node:diagnostics_channel");
const { Redis } = require("ioredis");
// The test installs the packed engine beside this file.
const { Redlock } = require("redlock-console-engine");

const [mode, ...urls] = process.argv.slice(2);
const LOCKS = { plain: {}, größe: {}, fair: { fair: true }, fenced: { fencing: true } };
const isLock = (key) => key.replace("app:", "") in LOCKS;
const open = new Set();
const spans = new Set();
if (mode === "traced") {
  tracingChannel("ioredis:command").subscribe({
    start: (context) => open.add(context),
    asyncEnd(context) {
      open.delete(context);
      for (const key of context.args.filter(isLock)) spans.add(key);
    },
  });
}

async function main() {
  process.removeAllListeners("warning");
  const clients = urls.map((url) => new Redis(url, { keyPrefix: "app:" }));
  await Promise.all(clients.map((client) => client.select(2).then(() => client.script("FLUSH"))));
  const readKeys = async () => (await clients[0].keys("*")).filter(isLock).sort();
  const redlock = new Redlock(clients, { quorum: urls.length });
  const locks = await Promise.all(Object.entries(LOCKS).map(([name, own]) => redlock.acquire(name, 30_000, own)));
  await Promise.all(locks.map((lock) => lock.extend(30_000)));
  const held = await readKeys();
  await Promise.all(locks.map(async (lock) => (await lock.release()).settled()));
  const left = await readKeys();
  await redlock.quit();
  process.on("exit", () => console.log(JSON.stringify({ held, left, spans: [...spans].sort(), openSpans: open.size })));
}

void main();
