// As worker.py, with node-redlock 5.

const { Redis } = require("ioredis");
const { default: Redlock } = require("redlock-5");

const [port, name, behavior] = process.argv.slice(2);
const redlock = new Redlock([new Redis(Number(port))], { retryCount: -1 });

async function work() {
  if (behavior === "hang") {
    return redlock.using([name], 30_000, { automaticExtensionThreshold: 29_000 }, () => {
      console.log("acquired");
      return new Promise(() => {});
    });
  }
  const lock = await redlock.acquire([name], behavior === "overrun" ? 1500 : 600_000);
  console.log("acquired");
  if (behavior !== "overrun") process.exit();
  setTimeout(() => redlock.release(lock, { retryCount: 0 }).then(work, work), 2500);
}

void work();
