// A worker that waits for the lock of each job. Usage: node redlock-main.mjs SUBJECT TTL_MS JOB…

import Redlock from "redlock-5";
import { connections, note, pause, work } from "./jobs.mjs";

const redlock = new Redlock(connections);
const [ttlMs, ...jobs] = process.argv.slice(3);

/** @param {string} job */
async function keepWorking(job) {
  for (;;) {
    note("wait", job);
    let lock = null;
    while (lock === null) lock = await redlock.acquire([`locks:account:${job}`], Number(ttlMs)).catch(() => null);
    await work(job);
    // It fails if the lock has expired.
    await lock.release().catch(() => {});
    await pause(40_000 * Math.random());
  }
}

await Promise.all(jobs.map(keepWorking));
