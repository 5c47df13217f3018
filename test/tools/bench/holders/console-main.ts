// A console with its own server, in a process that does nothing else. It sends its usage at the start and for each message. Argument: on|off

import { once } from "node:events";
import type { TestServer } from "../../../support/servers/redis-server";
import { startRig, withCleanup } from "../frameworks/rig";
import { heapBytes, serverCpuSeconds } from "../support/bench";

export interface Usage {
  readonly port: number;
  readonly at: number;
  readonly redisSeconds: number;
  /** Without the forced garbage collections. */
  readonly consoleSeconds: number;
  readonly heapMb: number;
  /** The state of the trace, with the reason of a pause. */
  readonly trace: string;
}

function readCpuSeconds(): number {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1e6;
}

await withCleanup(async (defer, signal) => {
  const { servers, call } = await startRig({ masters: 1, identifiesHolders: process.argv[2] === "on" }, defer);
  const { port, client } = servers[0] as TestServer;
  let collectingSeconds = 0;
  const report = async (): Promise<void> => {
    const { state, reason } = (await call("GET /cluster", {})).nodes[0]?.identification ?? {};
    const trace = [state, reason].filter(Boolean).join(": ");
    const redisSeconds = await serverCpuSeconds(client);
    const [at, consoleSeconds] = [Date.now(), readCpuSeconds() - collectingSeconds];
    const heapMb = heapBytes() / 2 ** 20;
    collectingSeconds = readCpuSeconds() - consoleSeconds;
    process.send?.({ port, at, redisSeconds, consoleSeconds, heapMb, trace } satisfies Usage);
  };
  process.on("message", report);
  await report();
  if (!signal.aborted) await Promise.race([once(process, "disconnect"), once(signal, "abort")]);
});
process.exit();
