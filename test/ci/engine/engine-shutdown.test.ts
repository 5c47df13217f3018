import { spawn } from "node:child_process";
import { Redis } from "ioredis";
import { afterAll, beforeAll, describe, expect, onTestFinished, type TestContext, test } from "vitest";
import { Redlock, ShutdownError } from "@/lib/engine/package";
import { compileManual, type ManualPrograms } from "../../support/engine/manual-programs";
import { startRedisServers, type TestServers } from "../../support/servers/redis-server";
import { until } from "../../support/until";

let servers: TestServers;
let manual: ManualPrograms;
beforeAll(async () => {
  servers = await startRedisServers(3);
  manual = await compileManual(servers.servers.map(({ url }) => url));
});
afterAll(async () => {
  manual.remove();
  await servers.stop();
});

interface Program {
  untilPrinted(line: string): Promise<void>;
  /** Resolves with the output once the process has ended by itself. */
  untilExit(): Promise<string>;
  terminate(): void;
  /** Resolves the program's `proceed`. */
  proceed(): void;
}

/** Runs `code` in a process of its own, with the manual's `redlock`. `load` imports other programs of the manual. */
function run(code: string, onFinished: TestContext["onTestFinished"] = onTestFinished): Program {
  const prelude = `
    const urls = ${JSON.stringify(Object.fromEntries(manual.names.map((name) => [name, manual.urlOf(name)])))};
    const load = (name) => import(urls[name]);
    const proceed = () => new Promise((resolve) => process.stdin.on("end", resolve).resume());
    const { redlock } = await load("redlock");`;
  const child = spawn(process.execPath, ["--input-type=module", "-e", prelude + code], {
    stdio: ["pipe", "pipe", "inherit"],
  });
  onFinished(() => void child.kill("SIGKILL"));
  let output = "";
  let isClosed = false;
  child.stdout.on("data", (chunk) => {
    output += chunk;
  });
  child.on("close", () => {
    isClosed = true;
  });
  return {
    untilPrinted: (line) => until(() => output.includes(`${line}\n`), line),
    async untilExit() {
      await until(() => isClosed, "the process to exit");
      expect(child.exitCode).toBe(0);
      return output;
    },
    terminate: () => void child.kill("SIGTERM"),
    proceed: () => void child.stdin.end(),
  };
}

test("after a shutdown no master has a lock of the process, and no connection is open", async () => {
  const clients = servers.servers.map(({ port }) => new Redis(port));
  const redlock = new Redlock(clients, { nodeTimeoutMs: 5000, retryDelay: 10, retryJitter: 5 });
  const held = await Promise.all(["a", "b", "c"].map((resource) => redlock.acquire([resource], 60_000)));
  const waiting = redlock.acquire(["a"], 60_000, { retryCount: -1 });
  const refused = expect(waiting).rejects.toThrow("redlock is shutting down");
  let hasStarted = false;
  const work = redlock.using(["d"], 60_000, async (signal) => {
    hasStarted = true;
    await new Promise((resolve) => signal.addEventListener("abort", resolve));
    return signal.error;
  });
  await until(() => hasStarted, "the function to run");
  for (const lock of held) lock.signal.addEventListener("abort", () => void lock.release());
  await redlock.shutdown({ graceMs: 60_000 });
  await refused;
  expect(await work).toBeInstanceOf(ShutdownError);
  expect(held.map((lock) => lock.remaining())).toEqual([0, 0, 0]);
  const keys = await Promise.all(servers.servers.map(({ client }) => client.keys("*")));
  expect(keys.flat().filter((key) => !/^redlock:\{guard\}:(client|losses$)/.test(key))).toEqual([]);
  await until(() => clients.every(({ status }) => status === "end"), "the given clients to end");
  for (const { client } of servers.servers) {
    await until(
      async () =>
        String(await client.client("LIST"))
          .trim()
          .split("\n").length === 1,
      "its last connection",
    );
  }
});

test("an acquire that has just won when a shutdown begins is refused or told to stop", async () => {
  const [server] = servers.servers;
  const redlock = new Redlock([server?.url ?? ""], { nodeTimeoutMs: 5000 });
  await redlock.using(["warm"], 60_000, async () => {});
  // One batch, so both votes arrive together.
  const first = redlock.tryAcquire(["first"], 60_000, { intent: "expire" });
  const second = redlock.tryAcquire(["second"], 60_000, { retryCount: 1 });
  await first;
  const done = redlock.shutdown({ graceMs: 60_000 });
  const outcome = await second;
  if (outcome.kind === "acquired") {
    expect(outcome.lock.signal.reason).toBeInstanceOf(ShutdownError);
    await outcome.lock.release();
  }
  await done;
  expect(await server?.client.mget("first", "second")).toEqual([expect.any(String), null]);
});

describe("with the manual's SIGTERM handler", () => {
  test("the hourly report is sent once, although its process has stopped", async () => {
    const report = `
      Date.now = ((now, start) => () => ${Date.now() - (Date.now() % 3_600_000)} + now() - start)(Date.now, Date.now());
      await load("stop");
      await (await load("hourly-report")).sendHourlyReport(async () => console.log("sent"));
      console.log("done");`;
    const outputs: string[] = [];
    for (const _ of ["first", "second"]) {
      const program = run(report);
      await program.untilPrinted("done");
      program.terminate();
      outputs.push(await program.untilExit());
    }
    expect(outputs).toEqual(["sent\ndone\n", "done\n"]);
  });

  test("nobody enters while a write under `await using` finishes", async () => {
    const writer = run(`
      await load("stop");
      process.once("SIGTERM", () => setTimeout(() => console.log("stopping"), 100));
      await (await load("scoped")).updateStock(async () => {
        console.log("writing");
        await proceed();
      });`);
    const rival = new Redlock(
      servers.servers.map(({ url }) => url),
      { nodeTimeoutMs: 5000, retryDelay: 20, retryJitter: 0 },
    );
    onTestFinished(() => rival.quit());
    await writer.untilPrinted("writing");
    writer.terminate();
    await writer.untilPrinted("stopping");
    expect(await rival.tryAcquire(["stock"], 5000, { retryCount: 5 })).toMatchObject({ refusal: "held_by_other" });
    writer.proceed();
    await writer.untilExit();
    expect((await rival.tryAcquire(["stock"], 5000)).kind).toBe("acquired");
  });
});

test.concurrent.for([
  ["redis-4", false],
  ["redis-4", true],
  ["redis", false],
  ["redis-6", false],
] as const)(
  "a process exits after a shutdown with %s (legacyMode: %s), even if a server hangs",
  async ([name, legacyMode], context) => {
    const own = await startRedisServers(2);
    context.onTestFinished(() => own.stop());
    const program = run(
      `
    const { createClient } = await import("${name}");
    const clients = ${JSON.stringify(own.servers.map(({ url }) => url))}.map((url) => createClient({ url, legacyMode: ${legacyMode} }));
    await Promise.all([redlock.quit(), ...clients.map((client) => client.connect())]);
    const locks = new redlock.constructor(clients, { nodeTimeoutMs: 200, retryCount: -1 });
    const lock = await locks.acquire(["r"], 600_000);
    console.log("holding");
    await proceed();
    await Promise.all([lock.release(), locks.shutdown({ graceMs: 0 })]);
    console.log(clients.map((client) => client.isOpen).join());`,
      context.onTestFinished,
    );
    await program.untilPrinted("holding");
    own.servers[0]?.pause();
    await own.servers[0]?.untilPaused();
    program.proceed();
    expect(await program.untilExit()).toBe("holding\nfalse,false\n");
  },
);
