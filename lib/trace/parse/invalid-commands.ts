// Finds the commands that Redis rejects for their arguments. MONITOR prints them like any other, without the error.
// An option counts as valid if any version of Redis or Valkey has it, unless the reader knows that this server lacks it.

import type { Command } from "./calls";

/** @param now the server's Unix time in milliseconds */
type Check = (args: readonly string[], now: number) => boolean;
type WordCheck = (word: string, now: number) => boolean;

const INT64_MAX = 2n ** 63n - 1n;
const INT64_MIN = -INT64_MAX - 1n;
/** Redis accepts no plus sign, leading zero or space. */
const INTEGER = /^(?:0|-?[1-9]\d{0,18})$/;
const FLOAT = /^[+-]?(?:(?:\d+(?:\.\d*)?|\.\d+)(?:e[+-]?\d+)?|inf(?:inity)?|0x[\da-f.p+-]+)$/i;
/** A longer command is not judged, because the trace may have kept only a part of it. */
const ARGUMENTS_MAX = 1000;

const TTL_OPTIONS = ["ex", "px", "exat", "pxat"] as const;
type TtlOption = (typeof TTL_OPTIONS)[number];
const COMPARISONS = ["ifeq", "ifne", "ifdeq", "ifdne"];
const WITH_ARGUMENT: readonly string[] = [...TTL_OPTIONS, ...COMPARISONS];

const isAny: WordCheck = () => true;
const isFloat: WordCheck = (word) => FLOAT.test(word);
const isOffset: WordCheck = (word) => isInteger(word) && Number(word) >= 0;

function isInteger(word: string): boolean {
  return INTEGER.test(word) && BigInt(word) >= INT64_MIN && BigInt(word) <= INT64_MAX;
}

/** The time of the expiry must fit into 64 bits, in milliseconds. */
function isExpiry(unit: TtlOption, word: string, now: number): boolean {
  if (!isInteger(word)) return false;
  const ms = BigInt(word) * (unit.startsWith("ex") ? 1000n : 1n);
  const base = unit.endsWith("at") ? 0n : BigInt(Math.floor(now));
  return ms >= INT64_MIN && ms + base <= INT64_MAX;
}

/** Only the EXPIRE commands accept a time of zero or less. */
const isPositiveExpiry =
  (unit: TtlOption): WordCheck =>
  (word, now) =>
    isExpiry(unit, word, now) && Number(word) > 0;

/**
 * Whether the words are known options, each with its argument. An option may repeat, and its last argument counts.
 *
 * @param groups the known options. Those of one group exclude each other.
 */
function areOptions(words: readonly string[], groups: readonly (readonly string[])[], now: number): boolean {
  const options = new Map<string, string>();
  const rest = [...words];
  for (let word = rest.shift(); word !== undefined; word = rest.shift()) {
    const name = word.toLowerCase();
    const argument = WITH_ARGUMENT.includes(name) ? rest.shift() : "";
    if (argument === undefined || !groups.some((group) => group.includes(name))) return false;
    options.set(name, argument);
  }
  if (groups.some((group) => group.filter((name) => options.has(name)).length > 1)) return false;
  return TTL_OPTIONS.every((unit) => !options.has(unit) || isPositiveExpiry(unit)(options.get(unit) ?? "", now));
}

/** A key, and exactly these arguments. */
const keyAnd =
  (...checks: readonly WordCheck[]): Check =>
  (args, now) =>
    args.length === 1 + checks.length && checks.every((check, index) => check(args[index + 1] ?? "", now));

const expireIn =
  (unit: TtlOption): Check =>
  ([, time = "", ...options], now) =>
    isExpiry(unit, time, now) &&
    areOptions(
      options,
      [
        ["nx", "xx"],
        ["nx", "gt", "lt"],
      ],
      now,
    );

const isValidZadd: Check = ([, ...words], now) => {
  const firstScore = words.findIndex((word) => !/^(?:nx|xx|gt|lt|ch|incr)$/i.test(word));
  if (firstScore < 0) return false;
  const options = words.slice(0, firstScore);
  const pairs = words.slice(firstScore);
  const isIncrement = options.some((word) => word.toLowerCase() === "incr");
  return (
    areOptions(options, [["nx", "xx"], ["nx", "gt", "lt"], ["ch"], ["incr"]], now) &&
    (isIncrement ? pairs.length === 2 : pairs.length % 2 === 0) &&
    pairs.every((word, index) => index % 2 === 1 || isFloat(word, now))
  );
};

/** Whether the arguments of a command are valid. A key lists command names, separated by spaces. */
const TABLE: Readonly<Record<string, Check>> = {
  set: ([, value, ...options], now) =>
    value !== undefined &&
    areOptions(options, [["nx", "xx", ...COMPARISONS], [...TTL_OPTIONS, "keepttl"], ["get"]], now),
  getex: ([, ...options], now) => areOptions(options, [[...TTL_OPTIONS, "persist"]], now),
  delex: ([, ...options], now) => options.length <= 2 && areOptions(options, [COMPARISONS], now),
  setex: keyAnd(isPositiveExpiry("ex"), isAny),
  psetex: keyAnd(isPositiveExpiry("px"), isAny),
  expire: expireIn("ex"),
  pexpire: expireIn("px"),
  expireat: expireIn("exat"),
  pexpireat: expireIn("pxat"),
  "get getdel persist incr decr": keyAnd(),
  "setnx getset append delifeq cad": keyAnd(isAny),
  "incrby decrby": keyAnd(isInteger),
  incrbyfloat: keyAnd(isFloat),
  setrange: keyAnd(isOffset, isAny),
  setbit: keyAnd(isOffset, (bit) => bit === "0" || bit === "1"),
  "mset msetnx": (args) => args.length % 2 === 0,
  "hset hmset": (args) => args.length >= 3 && args.length % 2 === 1,
  hsetnx: keyAnd(isAny, isAny),
  hincrby: keyAnd(isAny, isInteger),
  hincrbyfloat: keyAnd(isAny, isFloat),
  zadd: isValidZadd,
  zincrby: keyAnd(isFloat, isAny),
  "sadd srem hdel zrem lpush rpush": (args) => args.length >= 2,
};

const BY_NAME = new Map(
  Object.entries(TABLE).flatMap(([names, check]) => names.split(" ").map((name) => [name, check])),
);

/** @param now the server's Unix time in milliseconds */
export function isInvalidCommand({ name, args, isUnsupported = false }: Command, now: number): boolean {
  return isUnsupported || (args.length <= ARGUMENTS_MAX && BY_NAME.get(name)?.(args, now) === false);
}
