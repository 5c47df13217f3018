import { expect, onTestFinished, test } from "vitest";
import { fingerprintOf } from "@/lib/engine/redis";
import { makeCommandLine } from "../../support/console/command-line";
import { until } from "../../support/until";

const LOCK = "lock:import";
const TOKEN = "0123456789".repeat(4);
const TARGET = ["force-expire", LOCK, "--holder", fingerprintOf(TOKEN)];
const FINISH = [...TARGET, "--old-keys-only", "--reason", "finishing", "--yes"];

/** Kills a direct force-expire when only node a has deleted its key. @param fraction of the key's end, in milliseconds */
async function killAfterFirstNode(fraction: number) {
  const cli = await makeCommandLine();
  onTestFinished(() => cli.remove());
  const clients = cli.servers.map(({ client }) => client);
  const end = 1000 * Math.round(Date.now() / 1000) + 3_600_000 + fraction;
  const acquire = (at: number, nodes = clients) =>
    Promise.all(nodes.map((client) => client.set(LOCK, TOKEN, "PXAT", at)));
  const countKeys = () => Promise.all(clients.map((client) => client.exists(LOCK)));
  await acquire(end);
  const { holdId } = JSON.parse((await cli.run([...TARGET, "--dry-run", "--json"])).out);
  const paused = clients.slice(1);
  for (const client of paused) await client.call("CLIENT", "PAUSE", 60_000, "WRITE");
  const { child, finished } = cli.start([...TARGET, "--hold", holdId, "--reason", "stuck", "--yes"]);
  await until(async () => (await clients[0]?.exists(LOCK)) === 0, "the first deletion");
  child.kill("SIGKILL");
  await finished;
  for (const client of paused) {
    await client.call("CLIENT", "KILL", "TYPE", "normal");
    await client.call("CLIENT", "UNPAUSE");
  }
  expect(await countKeys()).toEqual([0, 1, 1]);
  return { cli, clients, end, acquire, countKeys };
}

test("a force-expire that was killed after one of three nodes is unfinished, and can be finished", async () => {
  const { cli, countKeys } = await killAfterFirstNode(500);
  expect((await cli.run(["why", LOCK])).out).toContain("--old-keys-only");
  const finish = await cli.run(FINISH);
  expect(finish.code, finish.err).toBe(0);
  expect(await countKeys()).toEqual([0, 0, 0]);
});

test.for([
  { name: "another end, on the missed nodes", fraction: 500, laterMs: 700, first: 1 },
  { name: "the same end, on all nodes", fraction: 500, laterMs: 0, first: 0 },
  { name: "the same fixed end, on the missed nodes", fraction: 0, laterMs: 0, first: 1 },
])("finishing it keeps a later hold with the same value and $name", async ({ fraction, laterMs, first }) => {
  const { cli, clients, end, acquire, countKeys } = await killAfterFirstNode(fraction);
  await acquire(end + laterMs, clients.slice(first));
  expect((await cli.run(FINISH)).err).toContain("cannot be told from a new holder's key");
  expect(await countKeys()).toEqual([1 - first, 1, 1]);
});
