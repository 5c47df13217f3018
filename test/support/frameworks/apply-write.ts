import { Hash, type SimulatedMaster } from "../scorecard/simulated-master";
import type { Write } from "./recording";

const NO_TTL = Number.POSITIVE_INFINITY;

/** These reads reset a key's idle time. */
const TOUCHING = /^(m?get|getrange|hget|hgetall|hexists|hkeys|hlen|lindex|llen|lrange|zscore|zcard|zrange)$/;
const WITHOUT_EFFECT = /^(exists|p?ttl|type|watch|pubsub|s?publish|s?(un)?subscribe)$/;

export function isWrite(command: string): boolean {
  return !TOUCHING.test(command) && !WITHOUT_EFFECT.test(command);
}

/** A list is stored as a sorted set in its own order. @throws for a command that no recording has needed yet */
export function applyWrite(master: SimulatedMaster, [, command, key, ...words]: Write): void {
  const [first = "", second = ""] = words;
  const exists = master.remainingMs(key) > 0;
  if (exists && TOUCHING.test(command)) master.touch(key);
  if (!isWrite(command)) return;
  const elements = exists ? master.getSortedSet(key) : new Map<string, number>();
  const others = (name: string): [string, number][] => [...elements].filter(([each]) => each !== name);
  const store = (next: ReadonlyMap<string, number>): void =>
    next.size === 0 ? master.delete(key) : master.set(key, next, exists ? master.remainingMs(key) : NO_TTL);
  const expire = (ms: number): void => (exists ? master.set(key, master.getString(key) ?? elements, ms) : undefined);
  const options = words.slice(1).map((word) => word.toUpperCase());
  const option = (name: string): number =>
    options.includes(name) ? Number(options[options.indexOf(name) + 1]) : NO_TTL;
  const set = (ifFree: boolean): void =>
    ifFree && exists ? master.touch(key) : master.set(key, first, Math.min(option("PX"), 1000 * option("EX")));

  const count = (by: number): void =>
    master.set(key, `${Number(master.getString(key)) + by}`, exists ? master.remainingMs(key) : NO_TTL);
  const rank = (member: string, score: number): void =>
    store(new Map([...new Map(elements).set(member, score)].sort(([, a], [, b]) => a - b)));
  // The master only prints a field's value, so the `mode` of a read-write lock can stay a word.
  const fieldValue = Number.isNaN(Number(second)) ? (second as unknown as number) : Number(second);

  const commands: Record<string, () => void> = {
    set: () => set(options.includes("NX")),
    setnx: () => set(true),
    msetnx: () => set(true),
    setex: () => master.set(key, second, 1000 * Number(first)),
    psetex: () => master.set(key, second, Number(first)),
    incr: () => count(1),
    decr: () => count(-1),
    del: () => master.delete(key),
    unlink: () => master.delete(key),
    expire: () => expire(1000 * Number(first)),
    pexpire: () => expire(Number(first)),
    hset: () => store(new Hash(elements).set(first, fieldValue)),
    hincrby: () => store(new Hash(elements).set(first, (elements.get(first) ?? 0) + Number(second))),
    hdel: () => store(new Hash(others(first))),
    rpush: () => store(new Map(elements).set(first, 0)),
    lpop: () => store(new Map([...elements].slice(1))),
    lrem: () => store(new Map(others(second))),
    zadd: () => rank(second, Number(first)),
    zincrby: () => rank(second, (elements.get(second) ?? 0) + Number(first)),
    zrem: () => store(new Map(others(first))),
    zremrangebyscore() {
      const kept = [...elements].filter(([, score]) => score < Number(first) || score > Number(second));
      if (kept.length < elements.size) store(new Map(kept));
    },
  };
  const apply = commands[command];
  if (apply === undefined) throw new Error(`The replay has no command ${command}.`);
  apply();
}
