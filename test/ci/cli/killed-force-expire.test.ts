import { once } from "node:events";
import { type AddressInfo, connect, createServer } from "node:net";
import { expect, onTestFinished, test } from "vitest";
import { fingerprintOf } from "@/lib/engine/redis";
import { makeCommandLine } from "../../support/console/command-line";
import { until } from "../../support/until";

const LOCK = "lock:import";
const TOKEN = "0123456789".repeat(4);
const TARGET = ["force-expire", LOCK, "--holder", fingerprintOf(TOKEN)];
const FINISH = [...TARGET, "--old-keys-only", "--reason", "finishing", "--yes"];

/** A proxy that forwards nothing from a deletion on, which is the first request with the token. @returns its URL */
async function startLosingDeletions(port: number): Promise<string> {
  const proxy = createServer((client) => {
    const server = connect(port, "127.0.0.1");
    let isCut = false;
    client.on("data", (chunk) => {
      isCut ||= chunk.includes(TOKEN);
      if (!isCut) server.write(chunk);
    });
    server.pipe(client);
    client.on("close", () => server.destroy()).on("error", () => server.destroy());
    server.on("error", () => client.destroy());
  });
  await once(proxy.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void proxy.close());
  return `redis://127.0.0.1:${(proxy.address() as AddressInfo).port}`;
}

/** Kills a direct force-expire when only node a has deleted its key. */
async function killAfterFirstNode() {
  const cli = await makeCommandLine();
  onTestFinished(() => cli.remove());
  const clients = cli.servers.map(({ client }) => client);
  const end = 1000 * Math.round(Date.now() / 1000) + 3_600_000 + 500;
  const acquire = () => Promise.all(clients.map((client) => client.set(LOCK, TOKEN, "PXAT", end)));
  const countKeys = () => Promise.all(clients.map((client) => client.exists(LOCK)));
  await acquire();
  const { holdId } = JSON.parse((await cli.run([...TARGET, "--dry-run", "--json"])).out);
  const cut = await Promise.all(cli.servers.slice(1).map(({ port }) => startLosingDeletions(port)));
  const REDLOCK_NODES = `${cli.nodes[0]},${cut[0]}#b,${cut[1]}#c`;
  const { child, finished } = cli.start([...TARGET, "--hold", holdId, "--reason", "stuck", "--yes"], { REDLOCK_NODES });
  await until(async () => (await clients[0]?.exists(LOCK)) === 0, "the first deletion");
  child.kill("SIGKILL");
  await finished;
  expect(await countKeys()).toEqual([0, 1, 1]);
  return { cli, acquire, countKeys };
}

test("a force-expire that was killed after one of three nodes is unfinished, and can be finished", async () => {
  const { cli, countKeys } = await killAfterFirstNode();
  expect((await cli.run(["why", LOCK])).out).toContain("--old-keys-only");
  const finish = await cli.run(FINISH);
  expect(finish.code, finish.err).toBe(0);
  expect(await countKeys()).toEqual([0, 0, 0]);
});

test("finishing it keeps a later hold with the same value", async () => {
  const { cli, acquire, countKeys } = await killAfterFirstNode();
  await acquire();
  expect((await cli.run(FINISH)).err).toContain("cannot be told from a new holder's key");
  expect(await countKeys()).toEqual([1, 1, 1]);
});
