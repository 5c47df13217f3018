// Child process of a test: clients that take, extend and release locks on a majority of masters, as they should. It ends at the first message.
// Arguments: names of locks, a JSON list of redis:// URLs. Locks whose name begins with `renewed` are extended while they are held.
// Sends the name of each lock that a busy machine kept waiting: others can see that one on some masters only, or held for unusually long.

import { Redis } from "ioredis";

const DELETE = "if redis.call('GET', KEYS[1]) == ARGV[1] then return redis.call('DEL', KEYS[1]) end return 0";
const EXTEND =
  "if redis.call('GET', KEYS[1]) == ARGV[1] then return redis.call('PEXPIRE', KEYS[1], ARGV[2]) end return 0";
/** The console believes what it sees twice, 50 ms apart. */
const LATE_MS = 40;

const [names = "", urls = "[]"] = process.argv.slice(2);
/** @type {Redis[]} */
const masters = JSON.parse(urls).map((/** @type {string} */ url) => new Redis(url));

/** @param {number} ms */
const pause = (ms) => new Promise((resolve) => setTimeout(resolve, ms));
const token = () => Array.from({ length: 40 }, () => Math.floor(16 * Math.random()).toString(16)).join("");

let isOver = false;
const keptWaiting = new Set();

/** One holder after another, each with a token of its own. @param {string} name */
async function takeInTurns(name) {
  const isRenewed = name.startsWith("renewed");
  const ttlMs = isRenewed ? 2500 : 20_000;
  /** @param {number} usualMs @param {() => Promise<unknown>} step */
  const timed = async (usualMs, step) => {
    const startedAt = performance.now();
    await step();
    if (performance.now() - startedAt <= usualMs + LATE_MS || keptWaiting.has(name)) return;
    keptWaiting.add(name);
    process.send?.(name);
  };
  /** @param {(master: Redis) => Promise<unknown>} act */
  const everywhere = (act) => timed(0, () => Promise.all(masters.map(act)));
  while (!isOver) {
    const own = token();
    await everywhere((master) => master.set(name, own, "PX", ttlMs, "NX"));
    for (let step = 0; step < 4; step += 1) {
      const pauseMs = 50 + 250 * Math.random();
      await timed(pauseMs, () => pause(pauseMs));
      if (isRenewed) await everywhere((master) => master.eval(EXTEND, 1, name, own, ttlMs));
    }
    await everywhere((master) => master.eval(DELETE, 1, name, own));
  }
}

for (const event of ["message", "disconnect"]) {
  process.on(event, () => {
    isOver = true;
  });
}
await Promise.all(names.split(",").map(takeInTurns));
process.exit(0);
