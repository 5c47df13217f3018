// A server buffers the output of MONITOR until the console reads it. By default it limits only the buffers of subscribers.

import type { ClientFactory } from "@/lib/engine/redis/node-api";
import type { Master } from "../master";
import { isRefusal } from "../refusal";
import { withConnection } from "./own-connection";

/**
 * The channel that a trace subscribes to, so that the server's buffer limit for subscribers applies to it. The
 * documented ACLs grant this channel.
 */
export const LIMITING_CHANNEL = "__redis__:invalidate";

const MEGABYTE = 2 ** 20;
const DEFAULT_LIMIT_BYTES = 32 * MEGABYTE;
/**
 * The buffer limit is safe if it fits `FITS_INTO_FREE` times into the free memory. A cache is always full, so the limit
 * is also safe if it fits `FITS_INTO_CACHE` times into the memory that can be evicted.
 */
const FITS_INTO_FREE = 2;
const FITS_INTO_CACHE = 20;
/** These evict only keys with a TTL. INFO counts such keys but not their bytes, so nearly all keys must have one. */
const VOLATILE_CACHE_POLICIES = ["volatile-lru", "volatile-lfu"];
const TTL_SHARE_MIN = 0.9;

export const NOT_SUBSCRIBED = `the server does not limit what it buffers for the console, because SUBSCRIBE is refused (the ACL rule is +subscribe &${LIMITING_CHANNEL})`;
const UNCONFIRMED = "the server may not limit what it buffers for the console, because it did not confirm SUBSCRIBE";

export interface MonitorBuffer {
  /** The check failed without a refusal, so the next one may succeed. */
  readonly isUnanswered?: true;
  readonly maySubscribe: boolean;
  /** Why a stalled console could fill the server's memory, and the cure; null if it cannot. */
  readonly risk: string | null;
  /** Why the server has too little memory for the buffer, and the cure; null if it has enough. */
  readonly shortage: string | null;
}

/** Checks whether MONITOR's output buffer could fill the server's memory; null if the server cannot be reached. */
export function checkMonitorBuffer(master: Master, createClient: ClientFactory): Promise<MonitorBuffer | null> {
  return withConnection(master, createClient, async ({ send }, socket) => {
    if (socket === null) return null;
    const [limits, ...sections] = await Promise.all([
      send("CONFIG", "GET", "client-output-buffer-limit"),
      send("INFO", "memory"),
      send("INFO", "keyspace"),
    ]);
    const [setting = "", ...info] = [limits, ...sections].map((reply) =>
      reply.kind === "answer" ? String(reply.value) : "",
    );
    const shortage = findShortage(info.join("\n"), setting);
    const subscribed = await send("subscribe", LIMITING_CHANNEL);
    if (isRefusal(subscribed)) return { maySubscribe: false, risk: NOT_SUBSCRIBED, shortage };
    if (subscribed.kind !== "answer") return { maySubscribe: false, risk: UNCONFIRMED, shortage, isUnanswered: true };
    return { maySubscribe: true, risk: findBufferRisk(info.join("\n"), setting), shortage };
  });
}

/** @param setting `client-output-buffer-limit`; empty where CONFIG is refused, and the default is assumed */
export function findBufferRisk(info: string, setting: string): string | null {
  if (readLimit(setting) === 0)
    return "the server does not limit what it buffers for the console (set a hard limit for pubsub in client-output-buffer-limit, which also disconnects slow subscribers)";
  return findShortage(info, setting);
}

function readLimit(setting: string): number {
  return Number(/pubsub (\d+)/.exec(setting)?.[1] ?? DEFAULT_LIMIT_BYTES);
}

/** A server without a buffer limit needs at least as much memory as one with the default. */
function findShortage(info: string, setting: string): string | null {
  const read = (name: string): string => new RegExp(`^${name}:(\\S+)`, "m").exec(info)?.[1] ?? "";
  const limitBytes = readLimit(setting) || DEFAULT_LIMIT_BYTES;
  const maxBytes = Number(read("maxmemory"));
  const freeBytes = Math.max(0, maxBytes - Number(read("used_memory")));
  const fitsCache = FITS_INTO_CACHE * limitBytes <= maxBytes * estimateEvictableShare(read("maxmemory_policy"), info);
  if (!maxBytes || fitsCache || FITS_INTO_FREE * limitBytes <= freeBytes) return null;
  const [limit, free] = [limitBytes, freeBytes].map((bytes) => `${Math.round(bytes / MEGABYTE)} MB`);
  return `the server buffers up to ${limit} for the console, and has only ${free} of memory free (raise maxmemory, or lower the limit for pubsub in client-output-buffer-limit, which also disconnects slow subscribers)`;
}

/** The part of the memory that the server treats as a cache, from 0 to 1. All databases share the memory. */
function estimateEvictableShare(policy: string, info: string): number {
  if (policy.startsWith("allkeys-")) return 1;
  if (!VOLATILE_CACHE_POLICIES.includes(policy)) return 0;
  const databases = [...info.matchAll(/^db\d+:keys=(\d+),expires=(\d+)/gm)];
  const sum = (group: number): number => databases.reduce((total, match) => total + Number(match[group]), 0);
  const share = sum(2) / Math.max(1, sum(1));
  return share >= TTL_SHARE_MIN ? share : 0;
}
