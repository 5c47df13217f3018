import { setTimeout as pauseMs } from "node:timers/promises";
import type { Redis } from "ioredis";
import { nowMs } from "@/lib/lab";

const READ_EVERY_MS = 25;

const READ_KEYS = `
local keys = {}
for index, key in ipairs(KEYS) do keys[index] = { redis.call('GET', key) or '', redis.call('PTTL', key) } end
return keys`;

/** One lock's key on one node, as the checker itself read it. Times are those of `nowMs`. */
export interface KeyReading {
  readonly node: number;
  readonly resource: string;
  /** Empty if there was no key. */
  readonly token: string;
  /** When the reply came. */
  readonly atMs: number;
  readonly expiresMs: number;
}

/**
 * Keeps reading the locks' keys on every node, over connections that have no faults.
 *
 * @returns stops it, and returns the readings in the order of their replies
 */
export function watchKeys(clients: readonly Redis[], resources: readonly string[]): () => readonly KeyReading[] {
  const readings: KeyReading[] = [];
  let isWatching = true;
  const watch = async (client: Redis, node: number): Promise<void> => {
    while (isWatching) {
      // A node that is down has no reading.
      const reply = await client.eval(READ_KEYS, resources.length, ...resources).catch(() => []);
      const atMs = nowMs();
      for (const [index, [token, leftMs]] of (reply as readonly [string, number][]).entries()) {
        readings.push({ node, resource: resources[index] ?? "", token, atMs, expiresMs: atMs + leftMs });
      }
      await pauseMs(READ_EVERY_MS);
    }
  };
  for (const [node, client] of clients.entries()) void watch(client, node);
  return () => {
    isWatching = false;
    return readings;
  };
}
