import { randomUUID } from "node:crypto";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { Redlock } from "@/lib/engine/redis";
import { type CommandLine, makeCommandLine } from "../../support/console/command-line";
import { startRedisServers, type TestServer } from "../../support/servers/redis-server";
import { until } from "../../support/until";

let commands: CommandLine;
beforeAll(async () => {
  commands = await makeCommandLine();
});
afterAll(() => commands.remove());

test("why names the waiters that a library makes visible", async () => {
  const { client, url } = commands.servers[0] as TestServer;
  await client.multi().hset("report", `${randomUUID()}:1`, 1).pexpire("report", 60_000).exec();
  const waiter = client.duplicate();
  onTestFinished(() => waiter.disconnect());
  await waiter.subscribe("redisson_lock__channel:{report}");
  expect((await commands.run(["why", "report"], { REDLOCK_NODES: url })).out).toMatch(/^Waiting: +1\b/m);
});

test("why opens with two holders", async () => {
  const more = await startRedisServers(2);
  onTestFinished(more.stop);
  const urls = [...commands.servers, ...more.servers].map(({ url }) => url);
  // Engines with one name are one client, whose report on a node omits the lists that lack this node.
  for (const [clientName, list] of Object.entries({ billing: urls.slice(0, 3), shipping: urls.slice(2) })) {
    // The restart guard would not count the second list's unused nodes while another has the key.
    const redlock = new Redlock(list, { clientName, nodeTimeoutMs: 5000, guard: { mode: "off" } });
    onTestFinished(() => redlock.quit());
    await redlock.acquire(["orders:1"], 120_000);
  }
  const ask = async () => (await commands.run(["why", "orders:1"], { REDLOCK_NODES: urls.join() })).out;
  // Clients register in the background.
  await expect.poll(ask, { timeout: 20_000 }).toMatch(/^Two clients hold it/);
});

test("why names the restart that took a lock's key from one of three masters", async () => {
  const [first, , last] = commands.servers as [TestServer, TestServer, TestServer];
  const token = randomUUID();
  for (const { client } of commands.servers) await client.set("lock:export", token, "PX", 120_000);
  await until(async () => Number(/uptime_in_seconds:(\d+)/.exec(await first.client.info())?.[1]) > 4, "some uptime");
  await last.kill();
  await last.restart();
  const { out } = await commands.run(["why", "lock:export"]);
  expect(out).toMatch(/^Held on only 2 of 3 nodes.*Node c restarted \w+ ago, and has no key/s);
});

test("a direct why stops advising a trace after one that saw nothing", async () => {
  const { client, url } = commands.servers[0] as TestServer;
  await client.set("tasks.sync", randomUUID(), "EX", 600);
  const run = async (...words: string[]) => (await commands.run(words, { REDLOCK_NODES: url })).out;
  expect(await run("why", "tasks.sync", "--verbose")).toContain("trace the lock");
  await run("trace", "tasks.sync", "--duration", "1s", "--yes");
  const answer = await run("why", "tasks.sync", "--verbose");
  expect(answer).toContain("force-expire tasks.sync");
  expect(answer).not.toContain("trace the lock");
});
