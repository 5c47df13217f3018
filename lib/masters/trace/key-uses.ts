// What a call did to each key, as far as its arguments show. MONITOR prints no replies.

import { READ, READ_IDLE, READ_TTLS } from "../lua/scripts.generated";
import { type Call, type Command, escapeBytes, isScript } from "./calls";

export interface KeyUse {
  readonly key: string;
  /**
   * - try: a write that fails if the key exists
   * - refusal: a script with a token and a TTL looked at the key and did not write it
   * - take: a script wrote the key after it had found it missing
   */
  readonly kind: "try" | "refusal" | "take" | "renewal" | "deletion" | "count" | "other";
  /** Arguments that may be tokens. */
  readonly tokens: readonly string[];
  /** The TTL that a `try` or a `renewal` sets; infinite without one. */
  readonly ttlMs: number;
  /** Of a `try` on one field of a hash. */
  readonly field: string | null;
}

const NUMBER = /^-?[\d.]{1,16}$/;
const PROBE = /^(exists|get|hexists|hget|zscore|zcount|pttl|type)$/;
const WRITE = /^(set|setex|psetex|getset|hset|hmset|hincrby|zadd|sadd)$/;
const EXPIRE = /^p?expire(at)?$/;
/** A console reads a key after every change. */
const OWN_SCRIPTS = new Set([READ, READ_TTLS, READ_IDLE].flatMap(({ sha, source }) => [sha, escapeBytes(source)]));

/** Excludes TTLs, counters and constants such as `1` or `locked`, which every client sends. */
export function mayBeToken(word: string): boolean {
  return word.length >= 8 && !NUMBER.test(word) && !/^([a-z_-]{1,15}|[A-Z_-]{1,15})$/.test(word);
}

export function listKeyUses(call: Call): KeyUse[] {
  if (!isScript(call)) return listKeys(call).map((key) => describeCommand(key, call));
  const [script = "", keyCount, ...rest] = call.args;
  if (OWN_SCRIPTS.has(script)) return [];
  const values = rest.slice(Number(keyCount));
  const tokens = values.filter(mayBeToken);
  const mayAcquire = tokens.length > 0 && values.some((word) => NUMBER.test(word));
  const byKey = new Map<string, Command[]>(rest.slice(0, Number(keyCount)).map((key) => [key, []]));
  for (const command of call.inner)
    for (const key of listKeys(command)) byKey.set(key, [...(byKey.get(key) ?? []), command]);
  return [...byKey].map(([key, commands]): KeyUse => {
    const uses = commands.map((command) => describeCommand(key, command));
    const has = (names: RegExp): boolean => commands.some(({ name }) => names.test(name));
    const sent = [...tokens, ...uses.flatMap((use) => use.tokens)];
    const plain = { key, tokens: sent, ttlMs: Number.POSITIVE_INFINITY, field: null };
    const telling = uses.find(({ kind }) => kind === "try" || kind === "deletion" || kind === "count");
    if (telling !== undefined) return { ...telling, tokens: sent };
    if (has(WRITE)) return { ...plain, kind: has(/^exists$/) ? "take" : "renewal" };
    if (has(EXPIRE)) return { ...plain, kind: "renewal" };
    // Some servers do not print the commands of a script.
    return { ...plain, kind: mayAcquire && (has(PROBE) || call.inner.length === 0) ? "refusal" : "other" };
  });
}

function listKeys({ name, args }: Command): readonly string[] {
  if (/^(del|unlink|exists|mget|watch|touch)$/.test(name)) return args;
  return /^(echo|ping|object|s?publish|[ps]?(un)?subscribe)$/.test(name) ? [] : args.slice(0, 1);
}

function describeCommand(key: string, { name, args }: Command): KeyUse {
  const values = args.slice(listKeys({ name, args }).length);
  const use = { key, tokens: values.filter(mayBeToken), ttlMs: Number.POSITIVE_INFINITY, field: null };
  const options = values.slice(1).map((word) => word.toLowerCase());
  const readOption = (option: string): number => Number(options[options.indexOf(option) + 1 || options.length]);
  if (name === "hsetnx") return { ...use, kind: "try", field: values[0] ?? "" };
  if (name === "setnx" || (name === "set" && options.includes("nx")))
    return { ...use, kind: "try", ttlMs: readOption("px") || 1000 * readOption("ex") || use.ttlMs };
  if (name === "hdel") return { ...use, kind: "deletion", field: values[0] ?? "" };
  if (/^(del|unlink|getdel|zrem)$/.test(name)) return { ...use, kind: "deletion" };
  if (/^(incr|decr)/.test(name)) return { ...use, kind: "count" };
  if (!EXPIRE.test(name)) return { ...use, kind: "other" };
  return { ...use, kind: "renewal", ttlMs: Number(values[0]) * (name.startsWith("p") ? 1 : 1000) };
}
