// Plays clients against imitated nodes, and passes what MONITOR would print through every step of a trace.

import type { Rising } from "@/lib/contract";
import type { TraceFacts } from "@/lib/trace";
import { traceLines } from "./trace-lines";

export const KEY = "lock:stock";
const EPOCH_MS = 1_800_000_000_000;
/** The trace begins and ends this long before and after its commands. */
const EDGE_MS = 200;

export interface Setup {
  readonly nodes?: string;
  /** By node: the lock's value before the trace, with a TTL of a minute. */
  readonly before?: Readonly<Record<string, string>>;
  /** These nodes reject the writes inside scripts. */
  readonly full?: string;
  readonly rising?: Rising;
  readonly laggingNodes?: TraceFacts["laggingNodes"];
  readonly lacksComparisons?: boolean;
  /** Further nodes, which are down. */
  readonly down?: readonly string[];
}

interface ClientOptions {
  readonly key?: string;
  readonly database?: number;
  readonly port?: number;
  /** By node: another address than `10.0.0.HOST`. */
  readonly hosts?: Readonly<Record<string, string>>;
}

type Words = readonly (string | number)[];
export type Stage = ReturnType<typeof createStage>["stage"];

function createStage({ nodes = "abcde", before = {}, full = "" }: Setup) {
  let now = EDGE_MS;
  const lines = new Map([...nodes].map((node) => [node, [] as { at: number; text: string }[]]));
  const keys = new Map(Object.entries(before).map(([node, value]) => [`${node} 0 ${KEY}`, { value, until: 60_000 }]));
  const find = (id: string) => [keys.get(id)].find((each) => each !== undefined && each.until > now);
  const client = (host: number, { key = KEY, database = 0, port = 40_000, hosts = {} }: ClientOptions = {}) => {
    /** @param run returns the command, and then those of its script */
    const send = (on: string, run: (id: string, node: string) => Words[]): void => {
      for (const node of [...on].filter((each) => nodes.includes(each)))
        for (const [index, words] of run(`${node} ${database} ${key}`, node).entries()) {
          const address = index > 0 ? "lua" : `${hosts[node] ?? `10.0.0.${host}`}:${port}`;
          const printed = words.map((word) => JSON.stringify(String(word))).join(" ");
          const text = `+${((EPOCH_MS + now) / 1000).toFixed(6)} [${database} ${address}] ${printed}`;
          lines.get(node)?.push({ at: now, text });
        }
      now += 10;
    };
    const write = (id: string, value: string, ttlMs: number): true =>
      Boolean(keys.set(id, { value, until: now + ttlMs })) as true;
    const script = (name: string, args: Words, ...inner: (Words | false)[]): Words[] => [
      ["EVALSHA", name, 1, key, ...args],
      ...inner.filter((each) => each !== false),
    ];
    return {
      /** A command that leaves the imitated key as it is. */
      send: (on: string, ...commands: Words[]) => send(on, () => commands),
      acquire: (on: string, token: string, ttlMs = 10_000) =>
        send(on, (id) => (find(id) ?? write(id, token, ttlMs)) && [["SET", key, token, "NX", "PX", ttlMs]]),
      overwrite: (on: string, token: string) =>
        send(on, (id) => write(id, token, 10_000) && [["SET", key, token, "PX", 10_000]]),
      acquireByScript: (on: string, token: string, ttlMs = 10_000) =>
        send(on, (id, node) =>
          script(
            "lock",
            [token, ttlMs],
            ["exists", key],
            !find(id) && !full.includes(node) && write(id, token, ttlMs) && ["set", key, token, "PX", ttlMs],
          ),
        ),
      /** Its script lets the same token in again. */
      enter: (on: string, token: string) =>
        send(on, (id) =>
          script(
            "enter",
            [token, 10_000],
            ["get", key],
            (find(id)?.value ?? token) === token && write(id, token, 10_000) && ["set", key, token, "PX", 10_000],
          ),
        ),
      extend: (on: string, token: string, ttlMs = 10_000) =>
        send(on, (id) =>
          script(
            "extend",
            [token, ttlMs],
            ["get", key],
            find(id)?.value === token && write(id, token, ttlMs) && ["pexpire", key, ttlMs],
          ),
        ),
      release: (on: string, token: string) =>
        send(on, (id) =>
          script("release", [token], ["get", key], find(id)?.value === token && keys.delete(id) && ["del", key]),
        ),
      delete: (on: string, name = "DEL") =>
        send(on, (id) => {
          keys.delete(id);
          return [[name, key]];
        }),
    };
  };
  const wait = (ms: number): void => {
    now += ms;
  };
  const repeat = (times: number, pauseMs: number, work: (index: number) => void): void => {
    for (let index = 0; index < times; index += 1) {
      work(index);
      wait(pauseMs);
    }
  };
  const evict = (on: string): void => {
    for (const node of on) keys.delete(`${node} 0 ${KEY}`);
  };
  const read = (node: string) => {
    const key = find(`${node} 0 ${KEY}`);
    const remainingMs = key ? key.until - now : null;
    return { resource: KEY, type: key ? "string" : "none", value: key?.value ?? null, remainingMs, elements: null };
  };
  return { stage: { client, wait, repeat, evict }, lines, read, readTime: () => now };
}

export function playTrace(setup: Setup, play: (stage: Stage) => void) {
  const { stage, lines, read, readTime } = createStage(setup);
  const before = new Map([...lines.keys()].map((node) => [node, read(node)]));
  play(stage);
  stage.wait(EDGE_MS);
  const nodes = Array.from(lines, ([node, own]) => ({
    node,
    lines: own,
    before: before.get(node) ?? read(node),
    after: read(node),
  }));
  const { rising, laggingNodes, lacksComparisons, down } = setup;
  return traceLines(KEY, nodes, {
    from: 0,
    until: readTime(),
    epochMs: EPOCH_MS,
    rising,
    laggingNodes,
    lacksComparisons,
    down,
  });
}
