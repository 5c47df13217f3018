// What a direct `why` says on five masters while an application causes errors, or while the lock changes hands.

import { randomBytes } from "node:crypto";
import { Redis } from "ioredis";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { type CommandLine, makeCommandLine } from "../../support/console/command-line";
import { startRedisServers, type TestServer } from "../../support/servers/redis-server";
import { until } from "../../support/until";

let cli: CommandLine;
beforeAll(async () => {
  cli = await makeCommandLine();
});
afterAll(() => cli.remove());

async function startMasters(): Promise<readonly TestServer[]> {
  const { servers, stop } = await startRedisServers(5);
  onTestFinished(stop);
  return servers;
}

function keepSending({ url }: TestServer, send: (client: Redis) => Promise<unknown>): void {
  const client = new Redis(url).on("error", () => {});
  const timer = setInterval(() => void send(client).catch(() => {}), 50);
  onTestFinished(() => {
    clearInterval(timer);
    client.disconnect();
  });
}

/** The application runs in this process, and causes no error while that stalls. So `why` is asked until it has the line. */
async function askUntil(servers: readonly TestServer[], name: string, line: RegExp): Promise<string> {
  let answer = "";
  await until(async () => {
    answer = (await cli.run(["why", name], { REDLOCK_NODES: servers.map(({ url }) => url).join() })).out;
    return line.test(answer);
  }, String(line));
  return answer;
}

test("the errors of the nodes that lack a holder's key are shown, and no error elsewhere that cannot fail a release", async () => {
  const servers = await startMasters();
  const token = randomBytes(20).toString("hex");
  for (const { client } of servers.slice(0, 3)) await client.set("lock:feed", token, "EX", 600);
  for (const server of servers.slice(3)) keepSending(server, (client) => client.auth("worker", "wrong"));
  keepSending(servers[0] as TestServer, (client) => client.hget("lock:feed", "field"));
  const answer = await askUntil(servers, "lock:feed", /^WRONGPASS errors: .* on \S+, \S+: /m);
  expect(answer).not.toContain("WRONGTYPE");
});

test("the advice for a missing key is the remedy of the errors", async () => {
  const servers = await startMasters();
  for (const server of servers) keepSending(server, (client) => client.evalsha("f".repeat(40), 1, "lock:feed"));
  const answer = await askUntil(servers, "lock:feed", /^NOSCRIPT errors: /m);
  expect(answer).toContain("Make the client load its script again");
  expect(answer).not.toContain("another name");
});
