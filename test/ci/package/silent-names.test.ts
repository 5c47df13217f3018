// Five nodes by name, two of whose lookups hang in Node's real thread pool.

import { execFileSync, spawn } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, beforeEach, expect, onTestFinished, test } from "vitest";
import { findOnPath } from "@/lib/setup/children.mjs";
import project from "@/package.json";
import { environment, INSTALL_MS_MAX, ROOT, START_MS_MAX } from "../../support/console/installed";
import { makePackages } from "../../support/console/packages";
import { freePort, startRedisServers } from "../../support/servers/redis-server";
import { skipOnThisMachine } from "../../support/skip";
import { until } from "../../support/until";

const folder = mkdtempSync(join(tmpdir(), "redlock-silent-names-"));
const resolver = join(folder, "resolver.so");
const compiler = process.platform === "linux" ? findOnPath(["cc", "gcc", "clang"], process.env.PATH) : null;

beforeAll(async () => {
  if (compiler === null) return;
  execFileSync(compiler, ["-shared", "-fPIC", "-o", resolver, "test/support/servers/silent-names.c", "-ldl"]);
  await makePackages();
}, INSTALL_MS_MAX);
beforeEach((context) => {
  if (compiler === null) skipOnThisMachine(context, "replacing the resolver needs Linux and a C compiler");
});
afterAll(() => rmSync(folder, { recursive: true, force: true }));

/** The silent names come first, so that they fill the pool before any other is looked up. */
async function startNodes() {
  const { servers, stop } = await startRedisServers(3);
  onTestFinished(stop);
  return {
    addresses: ["silent-a.test:6379", "silent-b.test:6379", ...servers.map(({ port }) => `node-${port}.test:${port}`)],
    closeConnections: () => Promise.all(servers.map(({ client }) => client.call("CLIENT", "KILL", "TYPE", "normal"))),
    countKeys: async (name: string) =>
      (await Promise.all(servers.map(({ client }) => client.exists(name)))).filter(Boolean).length,
  };
}

function start(command: string, words: string[], timeouts: number) {
  const env = { ...environment, UV_THREADPOOL_SIZE: undefined, LD_PRELOAD: resolver, SILENT_TIMEOUTS: `${timeouts}` };
  const child = spawn(command, words, { env, detached: true });
  // A lookup that never ends would hold up an orderly exit.
  onTestFinished(() => void process.kill(-Number(child.pid), "SIGKILL"));
  let printed = "";
  for (const stream of [child.stdout, child.stderr]) stream.setEncoding("utf8").on("data", (text) => (printed += text));
  const untilPrinted = (text: string) =>
    until(() => printed.includes(text), text, START_MS_MAX).catch(() => expect(printed).toContain(text));
  return { stdin: child.stdin, untilPrinted, printed: () => printed };
}

test.each(["url", "ioredis", "node-redis", "sentinel"])(
  "the engine keeps three votes after one lookup's timeout, also after a reconnect: %s",
  async (kind) => {
    const nodes = await startNodes();
    const program = ["test/support/applications/silent-names.cjs", join(ROOT, "dist/engine/index.cjs"), kind];
    const application = start(process.execPath, [...program, ...nodes.addresses], 2);
    application.stdin.write("first\n");
    await application.untilPrinted("acquired first");
    expect(await nodes.countKeys("first")).toBe(3);

    await application.untilPrinted("lookup hangs");
    await nodes.closeConnections();
    application.stdin.write("second\n");
    await application.untilPrinted("acquired second");
    expect(await nodes.countKeys("second")).toBe(3);
    expect(application.printed().match(/lookup hangs/g)).toHaveLength(1);
    // ioredis does not pass on why a Sentinel is unreachable.
    if (kind !== "sentinel") expect(application.printed()).toMatch(/name lookup timed out/i);
  },
);

test.each([
  ["the installed command", process.execPath, [project.bin["redlock-console"]]],
  ["npm start", "npm", ["start", "--"]],
])("the console keeps three votes from its start, also after a reconnect: %s", async (_, command, words) => {
  const nodes = await startNodes();
  const port = await freePort();
  const urls = nodes.addresses.map((address) => `redis://${address}`).join();
  const dataFolder = mkdtempSync(join(folder, "data-"));
  const flags = ["--port", `${port}`, "--data-dir", dataFolder, "--nodes", urls];
  await start(command, [...words, ...flags], 0).untilPrinted(`:${port}`);
  const request = async (path: string, body?: object) => {
    const init = body && { method: "POST", body: JSON.stringify(body) };
    return (await (await fetch(`http://127.0.0.1:${port}/api/v1${path}`, init)).json()).data;
  };
  const acquire = async (resource: string) =>
    (await request("/locks", { resources: [resource], ttlMs: 60_000 }))?.outcome;

  await expect.poll(() => acquire("first")).toBe("acquired");
  await nodes.closeConnections();
  await expect.poll(() => acquire("second")).toBe("acquired");
  expect(await nodes.countKeys("second")).toBe(3);
  await expect.poll(async () => (await request("/cluster")).voting).toBe(3);
  await expect.poll(async () => JSON.stringify((await request("/cluster")).nodes[0])).toMatch(/name lookup timed out/i);
});
