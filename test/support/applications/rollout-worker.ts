// As rollout-worker.py, with node-redlock 5 or the engine. Arguments: library, ports, name, and the seconds of work and of pause.

import { setTimeout as sleep } from "node:timers/promises";
import { Redis } from "ioredis";
// @ts-expect-error its package.json does not export its types
import NodeRedlock from "redlock-5";
import { Redlock } from "@/lib/engine/package";

const [library, portList = "", name = "", work, pause] = process.argv.slice(2);
const ports = portList.split(",").map(Number);
const log = (event: string) => process.stdout.write(`${JSON.stringify({ event, at: Date.now() })}\n`);
const TTL_MS = 10_000;

async function doWork(signal: { readonly aborted: boolean }) {
  log("start");
  // Like most jobs, it does not stop when its lock is lost.
  await sleep(1000 * Number(work));
  log("end");
  if (signal.aborted) log("lost");
}

function connect(): () => Promise<unknown> {
  if (library === "engine") {
    const engine = new Redlock(ports.map((port) => `redis://127.0.0.1:${port}`));
    return () => engine.tryUsing([name], TTL_MS, doWork);
  }
  const clients = ports.map((port) => new Redis(port).on("error", () => undefined));
  const redlock = new NodeRedlock(clients, { retryCount: 0, automaticExtensionThreshold: 5000 });
  redlock.on("error", () => undefined);
  return () => redlock.using([name], TTL_MS, doWork);
}

const takeTurn = connect();
for (;;) {
  await sleep(1000 * Number(pause) * (0.5 + Math.random()));
  await takeTurn().catch(() => undefined);
}
