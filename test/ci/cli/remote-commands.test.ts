// What only a command that asks a running console does.

import { execFileSync } from "node:child_process";
import { randomBytes } from "node:crypto";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { bundleWorker, findOverlaps, hasEntered, Worker } from "../../support/advice-safety/workers";
import { apiTokenOf, makeRoutedCommandLine, type RoutedCommandLine } from "../../support/console/command-routes";
import { recordIn } from "../../support/console/record";
import { until } from "../../support/until";

const HOUR_MS = 3_600_000;
const program = bundleWorker();
let cli: RoutedCommandLine;
beforeAll(async () => {
  cli = await makeRoutedCommandLine("through a console");
}, 300_000);
afterAll(() => cli.remove());

const as = (name: string) => ({ REDLOCK_TOKEN: apiTokenOf(name) });
const set = (name: string, value = randomBytes(20).toString("hex")) =>
  Promise.all(cli.servers.map(({ client }) => client.set(name, value, "PX", HOUR_MS)));
const exists = async (name: string) => (await cli.servers[0]?.client.exists(name)) === 1;

/** The arguments of the last command, as a shell reads them. */
function readLastCommand(out: string): string[] {
  const line = out.match(/(?<=^ {2}npm start --).*/gm)?.at(-1);
  return execFileSync("sh", ["-c", `printf '%s\\n' ${line}`], { encoding: "utf8" })
    .trimEnd()
    .split("\n");
}

test("an operator finds a killed holder's lock, and frees it with the command that why prints", async () => {
  const [killed, next] = ["killed", "next"].map((name) => new Worker(program, name, cli.servers)) as [Worker, Worker];
  onTestFinished(async () => void (await Promise.all([killed.kill(), next.kill()])));
  const plan = { library: "engine", resource: "invoice 7's $HOME", ttlMs: HOUR_MS } as const;
  const first = killed.start(plan);
  await until(() => hasEntered(first), "the lock");
  await expect.poll(async () => (await cli.run(["clients"])).out).toMatch(/killed .* responsive/);
  const second = next.start(plan);
  await killed.kill();

  const env = { ...as("oncall"), REDLOCK_CONSOLE_URL: undefined };
  const ask = (...words: string[]) => cli.run([...words, "--url", cli.url], env);
  await expect
    .poll(() => ask("list", "is:problem"))
    .toMatchObject({ code: 0, out: expect.stringContaining("invoice") });
  const readAdvice = async () => JSON.parse((await ask("why", plan.resource, "--json")).out).advice;
  await expect.poll(readAdvice).toMatchObject({ action: "force_expire" });
  const { out, err } = await ask("why", plan.resource);
  const advice = await readAdvice();
  expect(out).toContain(`${advice.summary} ${advice.nextStep}\n`);
  expect((await ask("why", plan.resource, "--verbose")).out).toContain(
    `  1. ${advice.steps[0]}\n  2. ${advice.steps[1]}\n`,
  );
  expect((out + err).trimEnd().split("\n").length, out).toBeLessThanOrEqual(15);

  expect(await cli.run([...readLastCommand(out), "--yes"], env)).toMatchObject({ code: 0 });
  await until(() => hasEntered(second), "the waiter to acquire");
  expect(findOverlaps([first, second])).toEqual([]);
  expect((await recordIn(cli.dataDir))[0]).toMatchObject({ actor: "oncall (operator, token)", outcome: "expired" });
  expect(existsSync(join(cli.folder, "laptop"))).toBe(false);
});

test.each(["1", "9f86d081884c7d659a2feaa0c55ad015a3bf4f1b"])(
  "the command that why prints spares a later hold with the value %s",
  async (value) => {
    await cli.run(["rules", "add", "lock:constant", "--expected-hold", "100ms", "--yes"]);
    await set("lock:constant", value);
    const why = async () => (await cli.run(["why", "lock:constant"])).out;
    await expect.poll(why).toContain("expected at most 100ms");
    await expect.poll(why).toContain("force-expire lock:constant");
    expect((await cli.run(["why", "lock:constant"], as("wall"))).out).toContain("You cannot run force-expire here");
    const command = readLastCommand(await why());
    await Promise.all(cli.servers.map(({ client }) => client.del("lock:constant")));
    await set("lock:constant", value);
    expect(await cli.run([...command, "--yes"])).toMatchObject({ code: 1 });
    expect(await exists("lock:constant")).toBe(true);
  },
);

test("a lock that was acquired through the console is not taken for the console's own work", async () => {
  const token = (await cli.run(["acquire", "migration", "--ttl", "10m"])).out.trim();
  await expect
    .poll(async () => (await cli.run(["force-expire", "migration", "--dry-run"])).err)
    .toContain("the work that relies on this lock");
  await cli.run(["release", "migration", "--token", token]);
  expect((await cli.run(["why", "migration"])).out).toContain("migration: free");
});

test.each(["force-expire", "revoke"])("%s does not say that a mistyped holder ever had the lock", async (verb) => {
  const name = `lock:mistyped:${verb}`;
  await set(name);
  expect(await cli.run([verb, name, "--holder", "0123abcd", "--reason", "orphan", "--yes"])).toMatchObject({
    code: 1,
    err: expect.stringContaining("No node has this lock with that holder ID. Nothing was changed."),
  });
  expect(await exists(name)).toBe(true);
});

test("the token's role and patterns apply", async () => {
  for (const env of [as("wall"), as("billing"), { REDLOCK_READ_ONLY: "1" }])
    expect(await cli.run(["acquire", "orders:1"], env)).toMatchObject({ code: 1, out: "" });
  expect(await exists("orders:1")).toBe(false);
  expect(await cli.run(["acquire", "billing:1"], as("billing"))).toMatchObject({ code: 0 });
  expect(await cli.run(["why", "billing:1"], as("wall"))).toMatchObject({ code: 0 });
  expect((await cli.run(["rules", "add", "orders:*"], as("oncall"))).err).toContain("requires the admin role");
});

test.each([
  [as("nobody"), "rejected the token"],
  [{ REDLOCK_TOKEN: undefined }, "requires a token"],
])("with %j, show does not exit as for a free lock", async (env, message) => {
  expect(await cli.run(["show", "orders:1"], env)).toEqual({ code: 2, out: "", err: expect.stringContaining(message) });
});

test.each(["/api/v1", "/locks/orders"])("a URL that ends in %s names the right one", async (path) => {
  const { code, err } = await cli.run(["show", "orders:1", "--url", cli.url + path]);
  expect([code, err]).toEqual([2, expect.stringContaining("the console's Overview page")]);
});

test("a name without its prefix is found among the listed locks, without a scan for scripts, viewers or show", async () => {
  await set("shop:lock:4711");
  await expect.poll(async () => (await cli.run(["list"])).out).toContain("shop:lock:4711");
  const monitor = await cli.servers[0]?.client.monitor();
  onTestFinished(() => monitor?.disconnect());
  const patterns: string[] = [];
  monitor?.on("monitor", (_, words: string[]) => /^scan$/i.test(words[0] ?? "") && patterns.push(words.join(" ")));
  const found = { code: 1, out: expect.stringContaining("shop:lock:4711") };
  expect(await cli.run(["why", "lock:4711", "--json"])).toMatchObject(found);
  expect(await cli.run(["show", "lock:4711"])).toMatchObject(found);
  expect(await cli.run(["why", "lock:4711", "--exact"])).toMatchObject({ code: 1 });
  expect(await cli.run(["why", "lock:4711"], as("wall"))).toMatchObject({ code: 1 });
  await cli.run(["find", "9944"]);
  await expect.poll(() => patterns.join()).toContain("9944");
  expect(patterns.join()).not.toContain("4711");
});

test("watch says when a search has more matches than the console streams", async () => {
  await Promise.all(Array.from({ length: 501 }, (_, id) => set(`lock:many:${id}`)));
  await expect.poll(async () => (await cli.run(["list", "lock:many:*"])).err).toContain("501 locks");
  const { child, finished } = cli.start(["watch", "lock:many:*"]);
  child.stderr.on("data", (text) => String(text).includes("first 500 of 501") && child.kill("SIGTERM"));
  expect(await finished).toMatchObject({ code: 3 });
});
