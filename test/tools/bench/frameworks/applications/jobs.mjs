// The connections, the work and the log of the Node.js applications. The first argument is the subject.

import { appendFileSync, existsSync, rmSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { Redis } from "ioredis";

export const subject = process.argv[2];
/** One to each master. */
export const connections = String(process.env.REDIS_PORT)
  .split(",")
  .map((port) => new Redis(Number(port), process.env.REDIS_HOST ?? "127.0.0.1", { maxRetriesPerRequest: null }));

const listAddresses = () => connections.map(({ stream }) => `${stream?.localAddress}:${stream?.localPort}`);

/** @param {string} event @param {string} job @param {string[]} addresses */
export function note(event, job, addresses = listAddresses()) {
  appendFileSync("log", `${subject} ${event} ${job} ${process.pid} ${Date.now()} ${addresses.join(" ")}\n`);
}

/** @param {string} job */
export async function work(job) {
  note("start", job);
  for (const [request, ms] of Object.entries({ fault: 86_400_000, slow: 20_000 })) {
    if (!existsSync(`${subject}.${request}`)) continue;
    rmSync(`${subject}.${request}`);
    note(request, job);
    await sleep(ms);
  }
  await sleep(500 + 2500 * Math.random());
  note("end", job);
}

/** @param {number} ms at normal speed */
export function pause(ms) {
  return sleep(ms / Number(process.env.SPEED));
}
