import { once } from "node:events";
import { connect } from "node:net";
import { createInterface } from "node:readline";
import * as fc from "fast-check";
import { Redis } from "ioredis";
import { assert, expect, onTestFinished, test } from "vitest";
import type { KeyReading } from "@/lib/masters";
import { Traffic } from "@/lib/trace/effect/traffic";
import { CallReader } from "@/lib/trace/parse/calls";
import { toMonitorLine } from "../../support/locks/monitor-line";
import { startRedisServers, type TestServer } from "../../support/servers/redis-server";

const IF_OWN = "if(redis.call('get',KEYS[1])==ARGV[1])then";
/** `$` is the client's value. No TTL runs out, so the outcome does not depend on timing. */
const BY_ANYONE = [
  ...Array<string>(6).fill("SET k $ NX EX 600"),
  "SETNX k $",
  "SET k $ XX KEEPTTL",
  "SET k $ EX 600",
  "SET k $ NX PX 0",
  "GET k",
  "PTTL k",
  "DEL k",
  "GETDEL k",
  "PEXPIRE k 0 GT",
  "PEXPIRE k 0 LT",
  "PEXPIRE k 0 NX",
  "PEXPIRE k 0 XX",
  "RENAME k other",
  "COPY other k REPLACE",
  "APPEND k x",
  "FLUSHDB",
  `EVAL ${IF_OWN}\tredis.call('del',KEYS[1])end 1 k $`,
  `EVAL ${IF_OWN}\tredis.call('expire',KEYS[1],ARGV[2])end 1 k $ 600`,
  "EVAL if(not(redis.call('get',KEYS[1])))then\tredis.call('set',KEYS[1],ARGV[1],'ex',ARGV[2])end 1 k $ 600",
];
/** A trace takes whoever renews a lock for its holder, because a pool renews over any connection. */
const BY_HOLDER = ["EXPIRE k 900", "PERSIST k", "GETEX k PERSIST", "GETEX k EX 700", "PEXPIRE k 1 GT"];

function toReading(value: string | null): KeyReading {
  return { resource: "k", type: value === null ? "none" : "string", value, elements: null, remainingMs: null };
}

test("after random commands, a trace agrees with the server on the holder, or says that it cannot tell", async () => {
  const { servers, stop } = await startRedisServers(1);
  const [{ client: admin, url, port }] = servers as [TestServer];
  const clients = await Promise.all(
    ["worker-01", "worker-012", "worker-01:b"].map(async (value) => {
      const redis = new Redis(url);
      return { value, redis, address: /\baddr=(\S+)/.exec(String(await redis.client("INFO")))?.[1] };
    }),
  );
  const socket = connect(port, "127.0.0.1");
  onTestFinished(async () => {
    socket.destroy();
    for (const { redis } of clients) redis.disconnect();
    await stop();
  });
  socket.write("MONITOR\r\n");
  await once(socket, "data");
  const lines = createInterface(socket)[Symbol.asyncIterator]();
  const step = fc.tuple(fc.constantFrom(...clients), fc.constantFrom(...BY_ANYONE, ...BY_HOLDER));
  let named = 0;
  for (const sequence of await fc.sample(fc.array(step, { minLength: 2, maxLength: 12 }), { seed: 1, numRuns: 500 })) {
    const log: string[] = [];
    for (const [{ redis, value }, command] of sequence) {
      if (BY_HOLDER.includes(command) && (await admin.get("k")) !== value) continue;
      const [name = "", ...args] = command.replace("$", value).split(" ");
      log.push(`${value}: ${command} -> ${await redis.call(name, ...args).catch(String)}`);
    }
    const value = await admin.get("k");
    await admin.del("end", "k", "other");
    const traffic = new Traffic("k", { readBefore: () => toReading(null), showsScripts: () => true });
    const reader = new CallReader(0, (call) => traffic.add(call));
    for (let line = await lines.next(); !line.done && !line.value.includes('"del" "end"'); line = await lines.next())
      reader.add(toMonitorLine(line.value), 0);
    reader.end();
    const story = traffic.list()[0]?.trace.summarize(toReading(value), false, 1000);
    assert(story);
    const holders = story.clients.filter(({ role }) => role === "holder").map(({ address }) => address);
    // A plain SET stores data, so its sender is not called a holder.
    const mayNameNobody = story.isUncertain || sequence.some(([, command]) => command === "SET k $ EX 600");
    if (holders.length === 0 && mayNameNobody) continue;
    expect(holders, log.join("\n")).toEqual(
      clients.filter((each) => each.value === value).map(({ address }) => address),
    );
    named += holders.length;
  }
  expect(named).toBeGreaterThan(150);
});
