import { createHash, randomUUID } from "node:crypto";
import { afterAll, beforeAll, beforeEach, expect, test } from "vitest";
import { type CommandLine, makeCommandLine } from "../../support/console/command-line";
import type { TestServer } from "../../support/servers/redis-server";

let commands: CommandLine;
let server: TestServer;
beforeAll(async () => {
  commands = await makeCommandLine();
  server = commands.servers[0] as TestServer;
});
afterAll(() => commands.remove());
beforeEach(() => Promise.all(commands.servers.map(({ client }) => client.flushall())));

async function fill(servers: readonly TestServer[], count: number, prefix: string, hasTtl = true): Promise<void> {
  for (const { client } of servers) {
    const pipeline = client.pipeline();
    for (let index = 0; index < count; index += 1) {
      const value = createHash("sha1").update(`${index}`).digest("hex");
      pipeline.call("SET", `${prefix}:${index}`, value, ...(hasTtl ? ["EX", 600] : []));
    }
    await pipeline.exec();
  }
}

const countProgressLines = (err: string): number => err.split("Scanning keys").length - 1;
/** A command that waits until its timeout prints about 120. */
const PROGRESS_LINES_MAX = 60;

test.each([1, 3])("on %i nodes, a long list has every lock and the right total", async (count) => {
  await fill(commands.servers.slice(0, count), 100_000, "lock");
  const { code, out, err } = await commands.run(["list"], { REDLOCK_NODES: commands.nodes.slice(0, count).join() });
  expect(err).toMatch(/^100000 locks$/m);
  expect([code, out.match(/^lock:/gm)?.length]).toEqual([0, 100_000]);
});

test("a name too long to recognize makes the list incomplete, without a wait", async () => {
  await server.client.hset("x".repeat(9000), `${randomUUID()}:1`, "1");
  const { code, err } = await commands.run(["list"]);
  expect(countProgressLines(err)).toBeLessThan(PROGRESS_LINES_MAX);
  expect([code, err]).toEqual([3, expect.stringMatching(/cannot be listed.*The list is incomplete/s)]);
});

test.each([
  ["a key", ["~lock:*", "~redlock:*", "+@all"]],
  ["SCAN", ["~*", "+@all", "-scan"]],
])("an ACL that forbids %s makes the list incomplete, without a wait", async (_what, rules) => {
  await server.client.call("ACL", "SETUSER", "reader", "reset", "on", ">secret", "&*", ...rules);
  await fill([server], 1, "lock");
  await fill([server], 1, "private:lock");
  const { code, err } = await commands.run(["list"], { REDLOCK_NODES: server.url.replace("//", "//reader:secret@") });
  expect(countProgressLines(err)).toBeLessThan(PROGRESS_LINES_MAX);
  expect([code, err]).toEqual([3, expect.stringMatching(/permission.*The list is incomplete/s)]);
});

test("hashes without a TTL count towards the limit for possible locks", async () => {
  await fill([server], 40_000, "digest", false);
  const { code, err } = await commands.run(["list", "--all", "--limit", "1"], { REDLOCK_NODES: server.url });
  expect(countProgressLines(err)).toBeLessThan(PROGRESS_LINES_MAX);
  expect([code, err]).toEqual([3, expect.stringMatching(/^1 of 25000 locks.*more than 25000 keys are possible/ims)]);
});

test("a node that never responds makes the list incomplete, without a wait", async ({ onTestFinished }) => {
  await fill(commands.servers, 1, "lock");
  server.pause();
  onTestFinished(() => server.resume());
  const { code, out, err } = await commands.run(["list"]);
  expect(countProgressLines(err)).toBeLessThan(PROGRESS_LINES_MAX);
  expect([code, out]).toEqual([3, expect.stringContaining("lock:0")]);
});
