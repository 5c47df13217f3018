// Usage: node node-main.mjs bullmq|semaphore

import { Queue, Worker } from "bullmq";
import { Semaphore } from "redis-semaphore";
import { connections, pause, subject, work } from "./jobs.mjs";

const [connection] = connections;

/** @param {string} job */
async function keepExporting(job) {
  for (;;) {
    const semaphore = new Semaphore(connection, "exports", 3);
    await semaphore.acquire();
    await work(job);
    await semaphore.release();
    await pause(40_000 * Math.random());
  }
}

if (subject === "semaphore") await Promise.all(["a", "b", "c"].map(keepExporting));
else {
  const queue = new Queue("mail", { connection });
  new Worker("mail", ({ id }) => work(String(id)), { connection });
  for (;;) await Promise.all([queue.add("send", {}), pause(15_000)]);
}
