// Generates hand-written locks with a known mistake, and the healthy programs that send similar commands.

import type { Conclusion, LockFinding } from "@/lib/contract";
import { SeededRandom } from "@/lib/engine/testing";
import type { Words } from "./traced-recording";

/** `a`, `b` and `c` are different clients. `a2` is a second connection of `a`. */
export const CONNECTIONS = ["a", "a2", "b", "c"] as const;
export type Send = readonly [connection: (typeof CONNECTIONS)[number], ...command: Words];

export interface Program {
  readonly key: string;
  /** `a`, `b` and `c` are proxies of one client: each has its own host, and no connection name. */
  readonly isProxied?: boolean;
  /** Sent before the trace starts. */
  readonly before?: readonly Send[];
  /** At `expiry`, the program waits until the key is gone. */
  readonly steps: readonly (Send | "expiry")[];
  /** The first conclusion; none for a healthy program. */
  readonly mistake?: Conclusion["kind"];
  /** The first finding, for a mistake whose commands a healthy program can also send. */
  readonly finding?: Pick<LockFinding, "kind" | "level">;
}

/** Every value contains one of these, and so does every other key's name and every script. */
export const PLANTED = { text: "qzxsecret", number: "73915024" };

const IF_OWN = `--${PLANTED.text}\nif redis.call('get', KEYS[1]) == ARGV[1] then`;
const RELEASE = `${IF_OWN} return redis.call('del', KEYS[1]) end`;
const IS_OWNER = `${IF_OWN} return 1 end`;
const OBTAIN = `${IF_OWN} redis.call('pexpire', KEYS[1], ARGV[2]) elseif not redis.call('get', KEYS[1]) then redis.call('set', KEYS[1], ARGV[1], 'PX', ARGV[2]) end`;
const TAKE_OVER = "redis.call('get', KEYS[1]) redis.call('set', KEYS[1], ARGV[1], 'EX', 300)";

/** @param hasDelex whether the server has `DELEX` and `SET … IFEQ` */
export function writePrograms(seed: number, hasDelex: boolean): Record<string, Program> {
  const random = new SeededRandom(seed);
  const pick = <Item>(...items: Item[]): Item => items[Math.floor(items.length * random.fraction())] as Item;
  const hex = (): string => Math.floor(16 * random.fraction()).toString(16);
  // A word that is set apart from the random digits would be shown as the holder's name, with or without a trace.
  const token = (): string => `${"x".repeat(12).replace(/x/g, hex)}${PLANTED.text}${"x".repeat(12).replace(/x/g, hex)}`;
  const time = (second: number): string => `${PLANTED.number}${10 + second}`;
  const key = pick(`lock:task:${seed}`, `ci_session:${seed}:lock`, `task_lock_${seed}`);
  const other = `${PLANTED.text}:other`;
  const [x, y, z] = [token(), token(), token()];
  const anyValue = pick(
    token,
    () => time(0),
    () => PLANTED.text,
  );
  const heartbeat = pick(
    time,
    () => x,
    (second: number) => `${x}|${time(second)}`,
  );
  const check = pick("ttl", "exists", "get");
  const remove = pick("del", "unlink");

  type Who = Send[0];
  const acquire = (who: Who, value: string, ttl = "300000"): Send => [who, "set", key, value, "NX", "PX", ttl];
  const write = pick<(who: Who, value: string) => Send>(
    (who, value) => [who, "setex", key, "300", value],
    (who, value) => [who, "set", key, value, "EX", "300"],
  );
  const run = (who: Who, script: string, ...args: string[]): Send => [who, "eval", script, "1", key, ...args];
  const usesDelex = pick(hasDelex, false);
  const release = (who: Who, value: string): Send =>
    usesDelex ? [who, "delex", key, "IFEQ", value] : run(who, RELEASE, value);
  const del = (who: Who): Send => [who, remove, key];
  const times = (count: number, create: () => Send[]): Send[] => Array.from({ length: count }, create).flat();
  const hold = (acquirer: Who, deleter: Who): Send[] => [acquire(acquirer, anyValue()), del(deleter)];

  const programs: Record<string, Omit<Program, "key"> & { key?: string }> = {
    "a check, then a write without NX": {
      mistake: "unconditional_write",
      steps: times(pick(1, 3), () => [
        ["a", check, key],
        ["b", check, key],
        write("a", anyValue()),
        write("b", anyValue()),
        del("a"),
        del("b"),
      ]),
    },
    "two leaders that keep writing": {
      mistake: "unconditional_write",
      before: [write("a", x)],
      steps: times(2, () => [write("b", y), write("a", x)]),
    },
    "a release without the serializer's quotes": {
      mistake: "mismatched_release",
      steps: [acquire("a", `"${x}"`), release("a", x), ...times(12, () => [acquire("b", `"${token()}"`)])],
    },
    "the same, for a hold from before the trace": {
      mistake: "mismatched_release",
      before: [acquire("a", `"${x}"`)],
      steps: times(2, () => [acquire("a", `"${x}"`), ["a", "get", key], release("a", x)]),
    },
    "a release with a new token": {
      mistake: "mismatched_release",
      steps: [acquire("a", x), release("a", y), ["a", "pexpire", key, "1"], "expiry", acquire("b", z)],
    },
    "two workers that delete each other's holds": {
      finding: { kind: "deleted_by_other", level: "guess" },
      steps: times(pick(1, 3), () => [...hold("a", "b"), ...hold("b", "a")]),
    },
    "the same, with only one whole hold in the trace": {
      finding: { kind: "plain_delete", level: "remark" },
      before: [acquire("a", anyValue())],
      steps: [del("b"), ...hold("b", "a"), acquire("a", anyValue())],
    },
    "a heartbeat": {
      steps: [acquire("a", heartbeat(0)), write("a", heartbeat(1)), write("a2", heartbeat(2)), del("a")],
    },
    "a heartbeat through several proxies": {
      isProxied: true,
      steps: [acquire("a", heartbeat(0)), write("b", heartbeat(1)), write("c", heartbeat(2)), del("a")],
    },
    "such a heartbeat of an older hold": {
      isProxied: true,
      before: [acquire("a", heartbeat(0))],
      steps: [write("b", heartbeat(1)), write("c", heartbeat(2)), write("b", heartbeat(3))],
    },
    "a takeover by GETSET": {
      before: [acquire("c", time(0))],
      steps: [
        ["a", "setnx", key, time(1)],
        ["a", "getset", key, time(1)],
        ["b", "getset", key, time(2)],
      ],
    },
    "a takeover by a script": { steps: [run("a", TAKE_OVER, x), run("b", TAKE_OVER, y), del("b")] },
    "a takeover with WATCH": {
      steps: [
        ...(["a", "b"] as const).flatMap((who): Send[] => [
          [who, "watch", key],
          [who, "get", key],
          [who, "multi"],
          write(who, token()),
          [who, "exec"],
        ]),
        del("b"),
      ],
    },
    "data that two hosts write": {
      key: "last-run-id",
      steps: [
        ["a", "set", "last-run-id", x],
        ["b", "set", "last-run-id", y],
      ],
    },
    "a cleanup after a refusal": { steps: [acquire("a", x), acquire("a", y), release("a", y)] },
    "a late release": { steps: [acquire("a", x, "1"), "expiry", acquire("a", y), release("a", x)] },
    "a pool that releases a hold from before the trace": { steps: [acquire("a", x), release("a", y)] },
    "a check of ownership": { steps: [acquire("a", x), run("a", IS_OWNER, `${y}:thread-1`)] },
    "an acquire script that is refused": {
      steps: [run("a", OBTAIN, x, "60000"), run("a", OBTAIN, `${y}:other`, "60000")],
    },
    "a pool": { steps: times(3, () => [...hold("a", "a2"), ...hold("a2", "a")]) },
    "a pool behind two proxies": { steps: [...hold("a", "b"), ...hold("a", "a"), ...hold("b", "a")] },
    "a unique job's producer and worker": { steps: times(3, () => hold("a", "b")) },
    "commands that name other keys too, or that the model does not know": {
      steps: [
        ["a", "mset", other, y, key, x],
        ["b", "mget", other, key],
        ["b", "object", "encoding", key],
        ["b", "bitpos", key, "1", PLANTED.number],
        ["b", "set", key, "EX", PLANTED.number],
        ["b", "expire", key, PLANTED.text],
        ["b", "eval", IS_OWNER, "2", key, other, PLANTED.number],
        ["a", "del", ...Array<string>(40).fill(other), key],
      ],
    },
  };
  // The programs share their tokens, so on one key the console would take their holds for the same one.
  const onOwnKey = (program: object, index: number): Program =>
    JSON.parse(JSON.stringify({ key, ...program }).replaceAll(key, key.replace(`${seed}`, `${100 * seed + index}`)));
  return Object.fromEntries(Object.entries(programs).map(([name, program], index) => [name, onOwnKey(program, index)]));
}
