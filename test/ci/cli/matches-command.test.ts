// Acting on all matches from a command, while no console runs.

import { randomBytes, randomUUID } from "node:crypto";
import { afterAll, afterEach, beforeAll, expect, onTestFinished, test } from "vitest";
import { fingerprintOf, ROLL_CALL_CHANNEL } from "@/lib/engine/redis";
import { bundleWorker, hasEntered, Worker } from "../../support/advice-safety/workers";
import { type CommandLine, makeCommandLine } from "../../support/console/command-line";
import { traceDuring } from "../../support/locks/trace-during";
import type { TestServer } from "../../support/servers/redis-server";
import { cases, IS_SOAK } from "../../support/soak";
import { until } from "../../support/until";

const HOUR_MS = 3_600_000;
const program = bundleWorker();
let cli: CommandLine;
beforeAll(async () => {
  cli = await makeCommandLine();
});
afterAll(() => cli.remove());
// Every later search would wait for the holders that a test has killed.
afterEach(() => Promise.all(cli.servers.map(({ client }) => client.flushall())));

const set = (name: string, value: string) =>
  Promise.all(cli.servers.map(({ client }) => client.set(name, value, "PX", HOUR_MS)));
const confirm = (count: number): string[] => ["--reason", "test", "--yes", "--count", String(count)];

async function hold(name: string, count: number): Promise<Worker> {
  const worker = new Worker(program, name, cli.servers);
  onTestFinished(() => worker.kill());
  for (let id = 0; id < count; id += 1)
    worker.start({ library: "engine", resource: `lock:${name}:${id}`, ttlMs: HOUR_MS });
  await until(() => worker.jobs.every(hasEntered), "the locks");
  await until(async () => new RegExp(`${name} .* responsive`).test((await cli.run(["clients"])).out), "the client");
  return worker;
}

test("the locks of killed and paused holders are stuck, and unknown holders are counted", async () => {
  const [killed, paused] = [await hold("job:killed", 3), await hold("job:paused", 2), await hold("job:live", 3)];
  await cli.run(["rules", "add", "lock:job:*"]);
  await set("lock:job:other", randomUUID());
  await killed.kill();
  paused.pause();
  const { code, err } = await cli.run(["force-expire", "--search", "lock:job:*", ...confirm(5)]);
  expect(code, err).toBe(0);
  expect(err).toContain("For 1 held lock, it is unknown whether the holder is still running");
  const left = await cli.servers[0]?.client.keys("lock:job:*");
  expect(left?.sort()).toEqual(["lock:job:live:0", "lock:job:live:1", "lock:job:live:2", "lock:job:other"]);
});

test("with Identify holders, a holder that the command does not know needs --include-connected", async () => {
  await cli.run(["rules", "add", "lock:young:*"]);
  await set("lock:young:1", randomUUID());
  const words = ["force-expire", "--search", "lock:young:*", "--include", "held", ...confirm(1)];
  const settings = { REDLOCK_IDENTIFY_HOLDERS: "1" };
  expect((await cli.run(words, settings)).err).toContain("no (--include-connected)");
  expect(await cli.servers[0]?.client.exists("lock:young:1")).toBe(1);
  expect((await cli.run([...words, "--include-connected"], settings)).code).toBe(0);
  expect(await cli.servers[0]?.client.exists("lock:young:1")).toBe(0);
});

/** The words of the command that a dry run printed. None of its values has a space or a quote. */
async function previewCommand(search: string): Promise<string[]> {
  const words = ["--search", search, "--include", "held,possible", "--reason", "test", "--dry-run"];
  const [, command = ""] = /run: .*? (force-expire .*)/.exec((await cli.run(["force-expire", ...words])).err) ?? [];
  return command.replaceAll("'", "").split(" ");
}
const remove = (name: string) => Promise.all(cli.servers.map(({ client }) => client.del(name)));
const exists = async (name: string) => (await cli.servers[0]?.client.exists(name)) === 1;

test.each(
  cases<[string, string, () => string]>(
    [["the same value", "lock:two:1", () => "1"]],
    [
      ["another name", "lock:two:2", () => randomBytes(16).toString("hex")],
      ["another token", "lock:two:1", () => randomBytes(16).toString("hex")],
    ],
  ),
)("the command that a dry run prints spares a later hold with %s", async (_, later, createValue) => {
  onTestFinished(async () => void (await remove(later)));
  await set("lock:two:1", createValue());
  const command = await previewCommand("lock:two:*");
  await remove("lock:two:1");
  await set(later, createValue());
  expect((await cli.run(command)).code).toBe(1);
  expect(await exists(later)).toBe(true);
  expect((await cli.run(await previewCommand("lock:two:*"))).code).toBe(0);
  expect(await exists(later)).toBe(false);
});

test("a dry run with a long preview ID first offers a short command that asks for confirmation", async () => {
  await cli.run(["rules", "add", "lock:many:*"]);
  for (let id = 0; id < 100; id += 1) await set(`lock:many:${id}`, "locked");
  const words = ["force-expire", "--search", "lock:many:*", "--include", "held", "--reason", "test"];
  const { err } = await cli.run([...words, "--dry-run", "--yes", "--count", "100"]);
  const [interactive, unattended = ""] = Array.from(err.matchAll(/run: .*? (force-expire .*)/g), ([, line]) => line);
  expect(interactive?.replaceAll("'", "")).toContain(words.join(" "));
  expect(interactive).not.toMatch(/--(yes|count|preview|dry-run)/);
  expect((await cli.run(unattended.replaceAll("'", "").split(" "))).code).toBe(0);
  expect(await cli.servers[0]?.client.keys("lock:many:*")).toEqual([]);
});

test("keys without a TTL that nothing watches go only with --expiry any, which the preview names", async () => {
  await cli.run(["rules", "add", "job_lock:*"]);
  await Promise.all(cli.servers.map(({ client }) => client.mset("job_lock:1", "locked", "job_lock:2", "locked")));
  const words = ["force-expire", "--search", "job_lock:*", "--include", "no_expiry", "--reason", "test"];
  const refused = await cli.run([...words, "--yes", "--count", "2"]);
  expect(refused.err).toMatch(/a later holder with the same value\. To accept that, add --expiry any/);
  expect([refused.code, await exists("job_lock:1")]).toEqual([1, true]);
  const { err } = await cli.run([...words, "--expiry", "any", "--dry-run"]);
  const [, command = ""] = /run: .*? (force-expire .*)/.exec(err) ?? [];
  expect((await cli.run(command.replaceAll("'", "").split(" "))).code).toBe(0);
  expect(await cli.servers[0]?.client.keys("job_lock:*")).toEqual([]);
});

if (IS_SOAK)
  test("the refusal of a counter that every attempt raises says to stop the clients", async () => {
    await cli.run(["rules", "add", "lock:attempts"]);
    await set("lock:attempts", "8");
    const words = ["force-expire", "lock:attempts", "--holder", fingerprintOf("7"), "--reason", "test", "--yes"];
    expect((await cli.run(words)).err).toMatch(/holds a number.*stop new attempts/s);
    expect(await exists("lock:attempts")).toBe(true);
  });

test.each(["--hold", "--expiry"])(
  "a repeated force-expire with %s spares the next holder of a constant",
  async (flag) => {
    const name = `lock:repeat:${flag.slice(2)}`;
    const acquire = () => Promise.all(cli.servers.map(({ client }) => client.set(name, "1", "PX", HOUR_MS)));
    const words = ["force-expire", name, "--holder", fingerprintOf("1"), "--reason", "test"];
    const preview = async () => JSON.parse((await cli.run([...words, "--dry-run", "--json"])).out);
    await acquire();
    const { holdId, expiry } = await preview();
    const command = [...words, "--yes", flag, flag === "--hold" ? holdId : expiry];
    expect((await cli.run(command)).code).toBe(0);
    await acquire();
    expect((await cli.run(command)).code).toBe(1);
    expect(await exists(name)).toBe(true);
    expect((await cli.run([...words, "--yes", "--hold", (await preview()).holdId])).code).toBe(0);
  },
);

if (IS_SOAK)
  test("all holders are polled a few times, and not for every few locks", async () => {
    const names = (await hold("many", 400)).jobs.map(({ resource }) => resource);
    onTestFinished(async () => void (await Promise.all(cli.servers.map(({ client }) => client.del(names)))));
    const monitor = await cli.servers[0]?.client.monitor();
    onTestFinished(() => monitor?.disconnect());
    let polls = 0;
    monitor?.on("monitor", (_, [, channel]: string[]) => {
      if (channel === ROLL_CALL_CHANNEL) polls += 1;
    });
    const startedAt = performance.now();
    const search = ["--search", "lock:many:*", "--include", "held", "--expiry=any"];
    const { out } = await cli.run(["force-expire", ...search, "--dry-run"]);
    expect(out).toContain("400 holds will be force-expired");
    // The loop adds at most one poll in 875 ms, however many locks there are.
    expect(polls).toBeLessThan(15 + (performance.now() - startedAt) / 875);
    expect(polls).toBeGreaterThan(0);
  });

test.each(
  cases<[string, string[]]>(
    [["the key", ["~other:*"]]],
    [
      ["scripts", ["~*", "-@scripting"]],
      ["deleting", ["~*", "-del", "-unlink"]],
    ],
  ),
)("a Redis user without permission for %s is told so", async (what, rules) => {
  const token = randomUUID();
  await set("lock:denied:1", token);
  for (const { client } of cli.servers)
    await client.call("ACL", "SETUSER", "ops", "reset", "on", ">secret", "&*", "+@all", ...rules);
  const env = { REDLOCK_NODES: cli.nodes.join(",").replaceAll("://", "://ops:secret@") };
  const single = ["lock:denied:1", "--holder", fingerprintOf(token), "--expiry=any", "--reason", "test", "--yes"];
  const search = ["--search", "lock:denied:*", "--include", "held,possible"];
  if (what === "scripts") {
    // Without scripts, the console cannot read an exact expiry, so it first asks to accept an active holder.
    search.push("--expiry=any");
    const { out } = await cli.run(["force-expire", ...search, "--dry-run", "--json"], env);
    search.push("--preview", JSON.parse(out).previewId);
  }
  for (const words of what === "the key" ? [single] : [single, [...search, ...confirm(1)]]) {
    const { code, out, err } = await cli.run(["force-expire", ...words], env);
    expect(code).not.toBe(0);
    expect(out + err).toMatch(/refused.*(NOPERM|permission|can't run)/i);
    expect(out + err).not.toMatch(/unreachable|unavailable:|no reply/i);
  }
});

if (IS_SOAK)
  test("trace says how to tell a pool from two leaders, and that clients may wait silently", async () => {
    const name = "rq:scheduler-lock:default";
    const { client: admin } = cli.servers[0] as TestServer;
    const clients = [admin.duplicate(), admin.duplicate()];
    onTestFinished(() => {
      for (const client of clients) client.disconnect();
    });
    await admin.set(name, "4242", "EX", 61);
    const tracing = cli.run(["trace", name, "--yes", "--duration", "30s"], { REDLOCK_NODES: cli.nodes[0] ?? "" });
    const { out, err } = await traceDuring(admin, tracing, async () => {
      for (const client of [...clients, ...clients]) await client.expire(name, 61);
    });
    expect(err).toMatch(/pool.*two leaders.*PIDs/s);
    expect(out).toContain("clients may be waiting");
    for (const { stream } of clients) expect(err).toContain(`sport = :${stream.localPort}`);
  });

test("trace --until-holder names a holder that renews, and gives no all-clear for a silent one", async () => {
  const env = { REDLOCK_NODES: cli.nodes[0] ?? "" };
  const [client, token] = [cli.servers[0]?.client, randomUUID()];
  await client?.set("lock:renewed", token, "PX", HOUR_MS);
  const words = ["trace", "lock:renewed", "--until-holder", "--yes", "--json"];
  expect((await cli.run([...words, "--duration", "300ms"], env)).code).toBe(3);
  const renew = "if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('pexpire', KEYS[1], ARGV[2]) end";
  const timer = setInterval(() => void client?.eval(renew, 1, "lock:renewed", token, HOUR_MS), 1000);
  onTestFinished(() => clearInterval(timer));
  const { code, out, err } = await cli.run(words, env);
  expect(code, err).toBe(0);
  expect(JSON.parse(out).connection.status).toBe("open");
  expect(await client?.call("CLIENT", "INFO")).toContain(` addr=${JSON.parse(out).connection.address} `);
});

if (IS_SOAK)
  test("without a console, `why` has the age in a value and the job beside a lock", async () => {
    const since = Date.now() - 72 * HOUR_MS;
    await cli.servers[0]?.client
      .multi()
      .hset("uniquejobs:8f3a:LOCKED", "job", since / 1000)
      .hset("bull:mail:7", { name: "send-invoice", processedOn: since, pb: "pod-a" })
      .set("bull:mail:7:lock", `${randomUUID()}:1`, "PX", HOUR_MS)
      .exec();
    const why = async (name: string): Promise<string> => (await cli.run(["why", name])).out.replace(/\s+/g, " ");
    expect(await why("uniquejobs:8f3a:LOCKED")).toContain("Held for about 3d, according to its value");
    expect(await why("bull:mail:7:lock")).toContain('"send-invoice" started about 3d ago on worker pod-a');
  });
