import { Redis } from "ioredis";
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from "vitest";
import { Redlock } from "@/lib/engine/redis";
import { startRedisServers, type TestServers } from "../../support/servers/redis-server";
import { until } from "../../support/until";

// The restart guard as a program uses it that has no console.

let servers: TestServers;
beforeAll(async () => {
  servers = await startRedisServers(3);
});
afterAll(() => servers.stop());

const urls = () => servers.servers.map(({ url }) => url);

async function flushAll(): Promise<void> {
  for (const url of urls()) {
    const client = new Redis(url);
    await client.flushall();
    await client.quit();
  }
}

test("a program sees that new masters are quarantined, and lets them vote", async () => {
  const redlock = new Redlock(urls(), { guard: { mode: "full" }, retryCount: 0, nodeTimeoutMs: 5000 });
  const errors: string[] = [];
  redlock.on("error", ({ message }) => errors.push(message));
  await expect(redlock.acquire(["r"], 5000)).rejects.toThrow("no client holds any lock, call bootstrap()");
  // A node may report more than once while its connections are made.
  const reported = () => new Set(errors.map((message) => message.split(": ")[0]));
  await until(() => reported().size === 3, "each quarantine to be reported");
  expect(errors[0]).toMatch(/^Node 127\.0\.0\.1:\d+: .*marker is missing/);
  const quarantined = { isVoting: false, condition: "quarantined", faults: [expect.any(String)] };
  expect(redlock.status()).toMatchObject([quarantined, quarantined, quarantined]);
  expect(redlock.status()[0]?.quarantinedForMs).toBeGreaterThan(50_000);
  expect(await redlock.bootstrap()).toEqual(redlock.nodes.map((node) => ({ node, kind: "done" })));
  expect(redlock.status().map(({ isVoting, faults }) => [isVoting, faults])).toEqual(Array(3).fill([true, []]));
  await (await redlock.acquire(["r"], 5000)).release();
  await redlock.quit();
});

test("a refused lifetime and a misspelled setting name what to change", async () => {
  const redlock = new Redlock(urls(), { guard: { mode: "full", maxTtlMs: 1000 } });
  await expect(redlock.acquire(["r"], 5000)).rejects.toThrow("raise maxTtlMs, or guard.maxTtlMs of all clients");
  await redlock.quit();
  const made = (guard: object) => () => new Redlock(urls(), { guard: guard as { mode: "full" } });
  expect(made({ mode: "full", maxTtl: 1000 })).toThrow("unknown setting guard.maxTtl: did you mean guard.maxTtlMs?");
  expect(made({ mode: "on" })).toThrow("guard.mode must be auto, full, connection, off, got on");
});

test("with too low a guard.maxTtlMs, a flush of all masters admits no second holder", async () => {
  const warn = vi.spyOn(process, "emitWarning").mockImplementation(() => {});
  onTestFinished(() => warn.mockRestore());
  const connect = (): Redlock => {
    const guard = { mode: "full", maxTtlMs: 30 } as const;
    const redlock = new Redlock(urls(), { maxTtlMs: 30_000, guard, retryCount: 0, nodeTimeoutMs: 5000 });
    onTestFinished(() => redlock.quit());
    return redlock;
  };
  const holder = connect();
  await holder.bootstrap();
  await holder.acquire(["flushed"], 30_000);
  // A connected holder could tell the masters its lock's TTL again.
  await holder.quit();
  await flushAll();
  const rival = connect();
  expect((await rival.tryAcquire(["flushed"], 30_000)).kind).toBe("not_acquired");
  await until(() => rival.status().every(({ quarantinedForMs }) => quarantinedForMs > 10_000), "a long quarantine");
  await rival.quit();
  await flushAll();
});

test("the manual's steps shorten a quarantine that a higher maxTtlMs had raised to a day", async () => {
  const warn = vi.spyOn(process, "emitWarning").mockImplementation(() => {});
  onTestFinished(() => warn.mockRestore());
  const connect = (maxTtlMs: number): Redlock => {
    const redlock = new Redlock(urls(), { maxTtlMs, guard: { mode: "full", maxTtlMs: 30_000 }, nodeTimeoutMs: 5000 });
    onTestFinished(() => redlock.quit());
    return redlock;
  };
  const restartAndReadQuarantine = async (redlock: Redlock, index: number): Promise<number> => {
    await until(() => redlock.status()[2]?.isVoting === true, "the last node to vote");
    await servers.servers[index]?.kill();
    await servers.servers[index]?.restart();
    const read = (): number => redlock.status()[index]?.quarantinedForMs ?? 0;
    await until(() => read() > 0, "the quarantine");
    return read();
  };
  const raised = connect(86_400_000);
  await raised.bootstrap();
  expect(await restartAndReadQuarantine(raised, 0)).toBeGreaterThan(80_000_000);
  await raised.quit();
  const lowered = connect(30_000);
  await until(() => Number(lowered.status()[0]?.quarantinedForMs) > 80_000_000, "the stored limit to be read");
  expect(await restartAndReadQuarantine(lowered, 1)).toBeGreaterThan(80_000_000);
  await lowered.quit();

  const program = connect(30_000);
  expect(await program.bootstrap()).toMatchObject(Array(3).fill({ kind: "done" }));
  await program.quit();
  const application = connect(30_000);
  await (await application.acquire(["shortened"], 30_000)).release();
  expect(await restartAndReadQuarantine(application, 1)).toBeLessThanOrEqual(30_302);
  await application.quit();
  await flushAll();
});
