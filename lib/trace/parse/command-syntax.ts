// Tells what each argument of a command is, by its position alone. Only keywords and TTLs may be shown as they are.

import type { Command } from "./calls";

/**
 * - key: the name of a key
 * - keyword, ttl: part of the command's syntax
 * - value: data of the key that was named last
 * - unknown: anything else, which may be the name or the data of any key
 */
export type ArgumentRole = "key" | "keyword" | "ttl" | "value" | "unknown";

type Syntax = (args: readonly string[]) => ArgumentRole[];
/** By keyword: the role of the argument that follows it, if it takes one. */
type Options = Readonly<Record<string, ArgumentRole | null>>;

/** A TTL is shown even if Redis rejects it. Other text in its position may be a misplaced value. */
const NUMBER = /^[+-]?(?:\d{1,21}(?:\.\d{1,20})?(?:e[+-]?\d{1,2})?|nan|inf(?:inity)?)$/i;
const TTLS: Options = { ex: "ttl", px: "ttl", exat: "ttl", pxat: "ttl" };
const COMPARISONS: Options = { ifeq: "value", ifne: "value", ifdeq: "value", ifdne: "value" };
const CONDITIONS: Options = { nx: null, xx: null, gt: null, lt: null };

/** Fixed arguments, then options. From the first word that is no option, all arguments have the role `rest`. */
function inOrder(fixed: readonly ArgumentRole[], options: Options = {}, rest: ArgumentRole = "unknown"): Syntax {
  const byKeyword = new Map(Object.entries(options));
  return (args) => {
    const roles = [...fixed];
    while (roles.length < args.length) {
      const next = byKeyword.get(args[roles.length]?.toLowerCase() ?? "");
      if (next === undefined) break;
      roles.push("keyword");
      if (next !== null) roles.push(next);
    }
    return args.map((word, index) => (roles[index] === "ttl" && !NUMBER.test(word) ? "value" : (roles[index] ?? rest)));
  };
}

const keyAndValues = inOrder(["key"], {}, "value");
const noKey = inOrder([]);

/** A key of this table lists command names, separated by spaces. */
const TABLE: Readonly<Record<string, Syntax>> = {
  set: inOrder(["key", "value"], { ...TTLS, ...COMPARISONS, nx: null, xx: null, get: null, keepttl: null }),
  "setex psetex": inOrder(["key", "ttl", "value"]),
  "expire pexpire expireat pexpireat": inOrder(["key", "ttl"], CONDITIONS),
  getex: inOrder(["key"], { ...TTLS, persist: null }),
  delex: inOrder(["key"], COMPARISONS),
  zadd: inOrder(["key"], { ...CONDITIONS, ch: null, incr: null }, "value"),
  "mset msetnx": (args) => args.map((_, index) => (index % 2 === 0 ? "key" : "value")),
  "del unlink exists mget watch touch rename renamenx rpoplpush": inOrder([], {}, "key"),
  "copy smove lmove blmove brpoplpush": inOrder(["key", "key"]),
  object: inOrder([], { encoding: "key", freq: "key", idletime: "key", refcount: "key" }),
  memory: inOrder([], { usage: "key" }),
  "get getdel getset getrange setnx setrange append strlen delifeq cad digest getbit setbit bitcount": keyAndValues,
  "ttl pttl expiretime pexpiretime persist type dump incr incrby incrbyfloat decr decrby pfadd": keyAndValues,
  "hset hsetnx hmset hget hmget hgetall hdel hexists hincrby hincrbyfloat hlen hkeys hvals hstrlen": keyAndValues,
  "hscan hrandfield sadd srem spop scard sismember smismember smembers srandmember sscan": keyAndValues,
  "zrem zincrby zscore zmscore zrank zrevrank zcard zcount zscan zpopmin zpopmax zrange zrevrange": keyAndValues,
  "zrangebyscore zrevrangebyscore zremrangebyscore zremrangebyrank xadd xlen xrange": keyAndValues,
  "lpush rpush lpushx rpushx lpop rpop lrem lset linsert ltrim llen lindex lrange lpos": keyAndValues,
  "auth hello client select info scan keys script function time echo ping cluster command pubsub": noKey,
  "publish spublish subscribe psubscribe ssubscribe unsubscribe punsubscribe sunsubscribe": noKey,
};

const BY_NAME = new Map(
  Object.entries(TABLE).flatMap(([names, syntax]) => names.split(" ").map((name) => [name, syntax])),
);

/** The role of each argument; null for a command whose syntax is unknown. */
export function findRoles({ name, args }: Command): ArgumentRole[] | null {
  return BY_NAME.get(name)?.(args) ?? null;
}
