// What each Redis command does to a key that may be a lock.

import type { Command } from "./calls";
import { isInvalidCommand } from "./invalid-commands";

/** What one command does to one key, as far as its arguments show. */
export interface Effect {
  readonly key: string;
  /**
   * - create: writes only if there is no key
   * - update: writes only if there is one
   * - write: writes in any case
   * - join, leave: adds or removes one holder of a hash or set
   * - expire: sets or removes the TTL
   * - delete: removes the key
   * - compare: reads what identifies the holder
   * - probe: asks only whether there is a key
   * - count, change: alters the content, and leaves a key
   * - unknown: may have done anything
   * - invalid: does nothing, because Redis rejects its arguments
   * - other: is treated as having no effect on the lock, such as PTTL
   */
  readonly kind:
    | "create"
    | "update"
    | "write"
    | "join"
    | "leave"
    | "expire"
    | "delete"
    | "compare"
    | "probe"
    | "count"
    | "change"
    | "unknown"
    | "invalid"
    | "other";
  /** The value or member, as MONITOR prints it. */
  readonly value?: string;
  /** The new TTL, infinite for none. Left out if it stays. */
  readonly ttlMs?: number;
  /** The options NX, XX, GT and LT of an expiry, in lower case. */
  readonly ttlConditions?: readonly string[];
  /** The command does nothing if the key has this value (IFNE). */
  readonly unless?: string;
  /** The command acts only if the key has this value (as with IFEQ); `true` if it compares a digest (IFDEQ). */
  readonly only?: string | true;
  /** The write returns the previous value, as GETSET does, so its client can tell whether it came first. */
  readonly isSwap?: boolean;
  /** The lock is this field of a hash. */
  readonly field?: string;
  /** What it adds to the count of a reentrant lock. */
  readonly entries?: number;
}

/** @param now the server's Unix time in milliseconds */
type Parse = (args: readonly string[], now: number) => Effect | Effect[];

const NO_TTL = Number.POSITIVE_INFINITY;
const TTL_UNITS = {
  ex: (seconds: number) => 1000 * seconds,
  px: (ms: number) => ms,
  exat: (seconds: number, now: number) => 1000 * seconds - now,
  pxat: (ms: number, now: number) => ms - now,
};

const onKey =
  (kind: Effect["kind"]): Parse =>
  ([key = "", value]) => ({ key, kind, value });
const onEach =
  (kind: Effect["kind"]): Parse =>
  (keys) =>
    keys.map((key) => ({ key, kind }));
const onPairs =
  (kind: Effect["kind"]): Parse =>
  (args) =>
    args.flatMap((key, index) => (index % 2 === 0 ? { key, kind, value: args[index + 1], ttlMs: NO_TTL } : []));
const expireIn =
  (unit: keyof typeof TTL_UNITS): Parse =>
  ([key = "", time, ...options], now) => ({
    key,
    kind: "expire",
    ttlMs: TTL_UNITS[unit](Number(time), now),
    ttlConditions: ["nx", "xx", "gt", "lt"].filter((name) => readOption(options, name) !== undefined),
  });

/**
 * The parser for each command. A key lists command names, separated by spaces. Any other command counts as an unknown
 * write to its first argument.
 */
const TABLE: Readonly<Record<string, Parse>> = {
  set([key = "", value, ...options], now) {
    const only = readCondition(options);
    const has = (name: string): boolean => readOption(options, name) !== undefined;
    if (has("ifne") || has("ifdne")) return { key, kind: "unknown", unless: readOption(options, "ifne") };
    const kind = has("nx") ? "create" : has("xx") || only !== undefined ? "update" : "write";
    const ttlMs = has("keepttl") ? undefined : (readTtl(options, now) ?? NO_TTL);
    return { key, kind, value, only, ttlMs, isSwap: has("get") };
  },
  "setnx msetnx": onPairs("create"),
  mset: onPairs("write"),
  getset: ([key = "", value]) => ({ key, kind: "write", value, ttlMs: NO_TTL, isSwap: true }),
  setex: ([key = "", seconds, value]) => ({ key, kind: "write", value, ttlMs: 1000 * Number(seconds) }),
  psetex: ([key = "", ms, value]) => ({ key, kind: "write", value, ttlMs: Number(ms) }),
  hsetnx: ([key = "", field, value]) => ({ key, kind: "create", field, value }),
  "hset hmset sadd": onKey("join"),
  zadd: (args) => ({ key: args[0] ?? "", kind: "join", value: args.at(-1) }),
  hincrby: ([key = "", value, step]) => ({
    key,
    kind: Number(step) > 0 ? "join" : "compare",
    value,
    entries: Number(step),
  }),
  hdel: ([key = "", field]) => ({ key, kind: "leave", field, value: field }),
  "zrem srem": onKey("leave"),
  expire: expireIn("ex"),
  pexpire: expireIn("px"),
  expireat: expireIn("exat"),
  pexpireat: expireIn("pxat"),
  persist: ([key = ""]) => ({ key, kind: "expire", ttlMs: NO_TTL }),
  getex([key = "", ...options], now) {
    const ttlMs = readOption(options, "persist") === undefined ? readTtl(options, now) : NO_TTL;
    return { key, kind: ttlMs === undefined ? "compare" : "expire", ttlMs };
  },
  "del unlink getdel": onEach("delete"),
  delex([key = "", ...options]) {
    const only = readCondition(options);
    if (only === undefined && options.length > 0) return { key, kind: "unknown", unless: readOption(options, "ifne") };
    return { key, kind: "delete", only };
  },
  "delifeq cad": ([key = "", only]) => ({ key, kind: "delete", only }),
  "get getrange hget hmget hgetall hexists zscore zrank zcount sismember": onKey("compare"),
  mget: onEach("compare"),
  exists: onEach("probe"),
  "incr incrby incrbyfloat decr decrby": onKey("count"),
  "append setrange setbit lpush rpush xadd pfadd zincrby hincrbyfloat": onKey("change"),
  "rename renamenx smove lmove blmove rpoplpush brpoplpush bitop": (args) =>
    args.slice(0, 2).map((key) => ({ key, kind: "unknown" })),
  copy: ([, key = ""]) => ({ key, kind: "unknown" }),
  "msetex migrate": onEach("unknown"),
  "ttl pttl expiretime pexpiretime type strlen dump digest getbit bitcount llen lindex lrange lpos": onKey("other"),
  "hlen hkeys hvals hscan hstrlen httl hpttl scard smembers smismember srandmember sscan xlen xrange": onKey("other"),
  "zcard zrange zrevrange zrangebyscore zrevrangebyscore zrevrank zmscore zscan hrandfield": onKey("other"),
  // Shared locks drop their expired members with it, before every attempt.
  zremrangebyscore: onKey("other"),
  "auth hello client select info scan keys script memory": () => [],
  "watch touch": onEach("other"),
  "echo ping object publish spublish subscribe psubscribe ssubscribe unsubscribe punsubscribe sunsubscribe": () => [],
};

const BY_NAME = new Map(
  Object.entries(TABLE).flatMap(([names, parse]) => names.split(" ").map((name) => [name, parse])),
);
const parseUnknown = onKey("unknown");

export function listEffects(command: Command, now: number): Effect[] {
  const { name, args } = command;
  if (args.length === 0) return [];
  const isInvalid = isInvalidCommand(command, now);
  return [(BY_NAME.get(name) ?? parseUnknown)(args, now)].flat().map((effect) => {
    const { key, kind, ttlMs = NO_TTL } = effect;
    if (isInvalid) return { key, kind: "invalid" };
    // A write with an expiry in the past may delete the key.
    return ttlMs <= 0 && kind !== "expire" ? { key, kind: "unknown" } : effect;
  });
}

export function affectsAllKeys({ name }: Command): boolean {
  return name === "flushdb" || name === "flushall" || name === "swapdb";
}

/** The word after an option; undefined without that option. */
function readOption(options: readonly string[], name: string): string | undefined {
  const index = options.findLastIndex((word) => word.length === name.length && word.toLowerCase() === name);
  return index < 0 ? undefined : (options[index + 1] ?? "");
}

function readCondition(options: readonly string[]): Effect["only"] {
  return readOption(options, "ifdeq") === undefined ? readOption(options, "ifeq") : true;
}

function readTtl(options: readonly string[], now: number): number | undefined {
  for (const [unit, toMs] of Object.entries(TTL_UNITS)) {
    const time = readOption(options, unit);
    if (time !== undefined) return toMs(Number(time), now);
  }
  return undefined;
}
