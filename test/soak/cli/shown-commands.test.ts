import { execFileSync } from "node:child_process";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { lockWord } from "@/components/ui/command-line";
import { createLocalCall } from "@/lib/api/run-endpoint";
import { readEnvironment } from "@/lib/config";
import { type CommandWord, formatCommand, redisCliCommand, resourceIdOf } from "@/lib/contract";
import { openAsAdmin } from "../../support/console/admin-context";
import { type CommandLine, makeCommandLine } from "../../support/console/command-line";
import { MasterWorld } from "../../support/engine/test-master";
import { Authority, tlsArguments } from "../../support/servers/certificates";
import { freePort } from "../../support/servers/redis-server";

let cli: CommandLine;
beforeAll(async () => {
  cli = await makeCommandLine();
});
afterAll(() => cli.remove());

const shell = (script: string): string => execFileSync("sh", ["-c", script], { encoding: "utf8" });

test.each([
  ["-job", "- worker dead"],
  ['it\'s "$HOME" `x`', "--dry-run"],
  ["ü\0\x1b", 'it\'s "$HOME"; done!'],
])("the commands for the lock %j and the reason %j run in a shell", async (resource, reason) => {
  const clusters = ["eu", "us"].map((id, index) => ({ id, nodes: cli.nodes[index] }));
  const run = async (...words: CommandWord[]): Promise<string> => {
    const args = shell(formatCommand("printf '%s\\0'", words, "us"))
      .split("\0")
      .slice(0, -1);
    const { code, out, err } = await cli.run(args, { REDLOCK_NODES: "", REDLOCK_CLUSTERS: JSON.stringify(clusters) });
    expect(code, err).toBe(0);
    return out;
  };
  const { lock } = JSON.parse(await run("acquire", lockWord(resource), "--ttl", "60s", ["--note", reason], "--json"));
  expect(
    shell(redisCliCommand({ address: new URL(cli.nodes[1] ?? "").host, database: 0 }, resource, { type: "string" })),
  ).toContain(lock.token);
  await run("force-expire", lockWord(resource), "--holder", lock.fingerprint, "--yes", ["--reason", reason]);
  expect(await cli.servers[1]?.client.exists(resource)).toBe(0);
});

test("the redis-cli command runs on a node with TLS, a user and a database, and has no password", async () => {
  const [world, ca, port] = [new MasterWorld(), new Authority(), await freePort()];
  onTestFinished(() => world.clear().then(() => ca.remove()));
  const own = ca.issue("server");
  const { client } = await world.server(...tlsArguments(port, own, ca, "yes"));
  await client.select(2);
  await client.set("lock:a", "holder");
  await client.call("ACL", "SETUSER", "o$ps", "on", ">s3cret", "~*", "+@all");
  await client.call("ACL", "SETUSER", "default", "off");
  const url = `rediss://o$ps:s3cret@127.0.0.1:${port}/2?cacert=${ca.cert}&cert=${own.cert}&key=${own.key}`;
  const { out } = await cli.run(["nodes", "--json"], { REDLOCK_NODES: url });
  expect(out).not.toContain("s3cret");
  const commands = redisCliCommand(JSON.parse(out).nodes[0], "lock:a", { type: "string" }).split("; ");
  expect(commands.map((command) => shell(`echo s3cret | ${command}`)).join("")).toMatch(/holder\n.*-1\n/);
});

test("another console names the one that keeps a lock alive, and extends and releases it with the token", async () => {
  const open = async () => {
    const env = { REDLOCK_NODES: cli.nodes.join(), REDLOCK_DATA_DIR: cli.dataDir, REDLOCK_NODE_TIMEOUT_MS: "5000" };
    const runtime = await openAsAdmin(readEnvironment({ ...env, REDLOCK_LOG_LEVEL: "error" }).config);
    onTestFinished(runtime.console.shutdown);
    return createLocalCall(runtime, "request");
  };
  const [a, b] = [await open(), await open()];
  const acquire = () => a("POST /locks", { body: { resources: ["kept"], ttlMs: 60_000, keepAlive: true } });
  const token = (await acquire()).lock?.token ?? "";
  const params = { id: resourceIdOf("kept") };
  await expect
    .poll(() => b("POST /locks/{id}/release", { params, body: {} }).catch(String), { timeout: 15_000 })
    .toContain(`(PID ${process.pid})`);
  expect((await b("POST /locks/{id}/extend", { params, body: { token, ttlMs: 60_000 } })).outcome).toBe("extended");
  expect((await b("POST /locks/{id}/release", { params, body: { token } })).outcome).toBe("released");
  await acquire();
  expect((await a("POST /locks/{id}/release", { params, body: {} })).outcome).toBe("released");
});
