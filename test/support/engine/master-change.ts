import { setTimeout as pause } from "node:timers/promises";
import { expect, onTestFinished } from "vitest";
import { Redlock } from "@/lib/engine/redis";
import { startRedisServers, type TestServer } from "../servers/redis-server";
import { until } from "../until";

export const TTL_MS = 1500;
export const RESOURCE = "contended";

/** Real servers `a` to `e`, and processes that contend for one lock and log their critical sections. */
export async function startContention(mode: "auto" | "full" | "off") {
  const { servers, stop } = await startRedisServers(5);
  const opened: Redlock[] = [];
  let running: (() => Promise<void>)[] = [];
  /** Those in the critical section. */
  const inside = new Set<{ remaining(): number }>();
  const log = { overlaps: 0 };
  const server = (name: string) => servers["abcde".indexOf(name)] as TestServer;

  function open(letters: string): Redlock {
    const guard = mode === "full" ? { mode, maxTtlMs: TTL_MS } : { mode };
    const urls = [...letters].map((name) => server(name).url);
    const redlock = new Redlock(urls, { retryCount: 0, nodeTimeoutMs: 500, guard });
    opened.push(redlock);
    return redlock;
  }

  /** A holder that outlives its validity on a loaded machine is no fault of the procedure. */
  async function enter(redlock: Redlock) {
    const lock = await redlock.acquire([RESOURCE], TTL_MS).catch(() => null);
    if (lock === null) return null;
    if (lock.remaining() > 0 && [...inside].some((other) => other.remaining() > 0)) log.overlaps += 1;
    inside.add(lock);
    return lock;
  }

  /** Resolves when it has had the lock. */
  async function startProcess(letters: string): Promise<void> {
    const redlock = open(letters);
    let [isRunning, holds] = [true, 0];
    const done = (async () => {
      for (let turn = 0; isRunning; turn += 1) {
        const lock = await enter(redlock);
        if (lock !== null) {
          holds += 1;
          await pause(15);
          inside.delete(lock);
          await lock.release().catch(() => null);
        }
        await pause(lock === null ? 3 + (turn % 7) : 20);
      }
    })();
    running.push(async () => {
      isRunning = false;
      await done;
      await redlock.quit();
    });
    await until(() => holds > 0, `a process on ${letters} to get the lock`);
  }

  async function stopAll(): Promise<void> {
    const stopping = running;
    running = [];
    await Promise.all(stopping.map((stopOne) => stopOne()));
  }

  onTestFinished(async () => {
    await stopAll();
    await Promise.all(opened.map((redlock) => redlock.quit()));
    await stop();
  });

  return {
    log,
    server,
    open,
    enter,
    stopAll,
    waitForTtl: () => pause(TTL_MS * 1.01 + 2),
    /** Replaces two processes, one after the other, so that both lists are in use for a while. */
    async deploy(letters: string): Promise<void> {
      for (let count = 0; count < 2; count += 1) {
        await startProcess(letters);
        await pause(100);
        if (running.length > 2) await running.shift()?.();
      }
    },
    /** Takes the lock on the smallest quorum, without the masters in `missed`, and works until its validity ends. */
    async holdWithout(letters: string, missed: string): Promise<void> {
      const redlock = open(letters);
      await until(async () => (await enter(redlock)) !== null, `a holder on ${letters}`);
      // As if its request had never reached them.
      for (const name of missed) {
        await server(name).client.ping();
        await server(name).client.del(RESOURCE);
      }
    },
    expectExclusion: () => expect(log.overlaps).toBe(0),
  };
}
