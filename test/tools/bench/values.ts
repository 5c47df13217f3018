// How the time that a trace needs for one command grows with the size of its value:
// `npm run bench -- values [--kilobytes 500,5000,50000] [--runs 5]`

import { randomBytes } from "node:crypto";
import type { Redis } from "ioredis";
import { ConnectionUse } from "@/lib/locks/observe/traces/connection-use";
import { ServerKeys } from "@/lib/locks/observe/traces/server-keys";
import { type CallListener, createMasters, type MasterNode } from "@/lib/masters";
import { startRedisServers, type TestServer } from "../../support/servers/redis-server";
import { type BenchRow, median, rounded } from "./support/bench";
import { benchWords, listOf, numberOf } from "./support/bench-words";

const KEY = "lock:large";
const VALUES: Readonly<Record<string, (bytes: number) => Buffer>> = {
  JSON: (bytes) => Buffer.alloc(bytes, '{"id":4711,"name":"Ann","tags":["new","paid"]},'),
  binary: (bytes) => randomBytes(bytes),
  plain: (bytes) => Buffer.alloc(bytes, "lorem ipsum "),
};

export async function run(words: readonly string[]): Promise<readonly BenchRow[]> {
  const given = benchWords(words, ["--kilobytes", "--runs"]);
  const sizes = listOf(given, "--kilobytes", ["500", "5000", "50000"]).map(Number);
  // The default limit would end the trace at the largest value.
  const { servers, stop } = await startRedisServers(1, ["--client-output-buffer-limit", "pubsub 1gb 0 0"]);
  const [{ url, client }] = servers as [TestServer];
  const [master] = createMasters([url]) as [MasterNode];
  const rows: BenchRow[] = [];
  try {
    await master.whenTried();
    for (const [kind, createValue] of Object.entries(VALUES)) {
      // Warms up the compiler.
      await measure(master, client, createValue(5_000_000));
      let previousMs: number | null = null;
      for (const kilobytes of sizes) {
        const value = createValue(1000 * kilobytes);
        const times: number[] = [];
        while (times.length < numberOf(given, "--runs", 5)) times.push(await measure(master, client, value));
        const ms = median(times);
        rows.push({
          value: kind,
          sizeMb: kilobytes / 1000,
          "console CPU, ms": rounded(ms),
          "times the row above": previousMs && rounded(ms / previousMs),
        });
        previousMs = ms;
      }
    }
    return rows;
  } finally {
    await master.close();
    await stop();
  }
}

/** The processor time from sending the value until a timed trace and the keys of *Identify holders* have both taken it in, milliseconds. */
async function measure(master: MasterNode, client: Redis, value: Buffer): Promise<number> {
  const yes = (): boolean => true;
  const keys = new ServerKeys(
    {
      findExpiry: () => null,
      isListed: yes,
      isConfirmed: yes,
      mayAcquire: yes,
      hasHolds: yes,
      onEvents() {},
      onDropped() {},
    },
    new ConnectionUse(),
    0,
  );
  const end = new AbortController();
  let before: NodeJS.CpuUsage | undefined;
  let used: NodeJS.CpuUsage | undefined;
  const listener: CallListener = {
    started() {
      before = process.cpuUsage();
      void client.set(KEY, value, "PX", 60_000, "NX");
    },
    called(call) {
      keys.add(call, performance.now());
      if (keys.find(KEY) === undefined) return;
      used ??= process.cpuUsage(before);
      end.abort();
    },
    ended() {},
  };
  await client.del(KEY);
  await master.trace({
    durationMs: 600_000,
    maxBytes: Number.POSITIVE_INFINITY,
    signal: end.signal,
    listen: () => listener,
  });
  if (used === undefined) throw new Error("The trace ended before it had read the value.");
  return (used.user + used.system) / 1000;
}
