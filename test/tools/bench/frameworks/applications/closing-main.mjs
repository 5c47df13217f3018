// A healthy worker whose connection closes now and then. Usage: node closing-main.mjs pool|timeout|haproxy|deployment|leader INDEX

import { setTimeout as sleep } from "node:timers/promises";
import Redlock from "redlock-5";
import { connections, note, subject } from "./jobs.mjs";

/** Redisson's, the shortest among the common pools. */
const POOL_IDLE_MS = 10_000;
/** Others then wait behind a closed connection for long enough that a crash would be critical. */
const LONG_JOB_MS = 45_000;
/** The console first sees enough short jobs to expect that connections stay open. */
const LONG_JOB_EVERY = 8;
const DEPLOY_EVERY_MS = 90_000;
const DEPLOY_STEP_MS = 10_000;
const RENEWED_TTL_MS = 10_000;

const [connection] = connections;
const redlock = new Redlock(connections, { retryCount: 0, automaticExtensionThreshold: 7000 });
const keys = [`locks:${subject}`];
const isDeployed = subject === "deployment" || subject === "leader";
const sinceDeployMs = (Date.now() - DEPLOY_STEP_MS * Number(process.argv[3])) % DEPLOY_EVERY_MS;
const stopAt = isDeployed ? Date.now() + DEPLOY_EVERY_MS - sinceDeployMs : Number.POSITIVE_INFINITY;

async function work() {
  const isLong = (await connection.incr(`jobs:${subject}`)) % LONG_JOB_EVERY === 0;
  // Behind a proxy, only the server knows the address.
  const address = /addr=(\S+)/.exec(await connection.client("INFO"))?.[1];
  note("start", "job", [address]);
  const noteClose = () => note("closed", "job");
  connection.once("close", noteClose);
  const eviction = subject === "pool" ? setTimeout(() => connection.disconnect(), POOL_IDLE_MS) : undefined;
  const jobMs = isLong ? LONG_JOB_MS : 1500;
  await sleep(subject === "leader" ? stopAt - Date.now() : jobMs);
  clearTimeout(eviction);
  connection.off("close", noteClose);
  note("end", "job");
  // A leader leaves its lock to expire, and a standby takes over.
  if (subject === "leader") process.exit();
  if (connection.status === "end") await connection.connect();
}

while (Date.now() < stopAt) {
  await redlock.using(keys, isDeployed ? RENEWED_TTL_MS : 300_000, work).catch((error) => {
    if (error.name !== "ExecutionError") throw error;
  });
  await sleep(700 + 600 * Math.random());
}
await connection.quit();
