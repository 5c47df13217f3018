// Nodes that run the programs' commands on a virtual clock, and print what MONITOR would.

import type { KeyReading } from "@/lib/masters";
import { type Attempt, type Reply, runClients, SCRIPTS, type Sent } from "./clients";
import { KEY, type Program } from "./program";

export const EPOCH_MS = 1_800_000_000_000;

/** Redis counts whole milliseconds, and keeps a key through the last one. */
const toExpiry = (at: number, ttlMs: number): number => Math.floor(at) + ttlMs + 1;

/** What one node gives a trace. Times count from the start of the program. */
export interface NodeRecord {
  readonly lines: { readonly at: number; readonly text: string }[];
  /** CLIENT LIST, by address. */
  readonly names: Map<string, string>;
  before: KeyReading;
  after: KeyReading;
}

/** A command of one attempt removed or replaced the key of another. */
export interface Interference {
  readonly kind: "deleted" | "overwrote";
  readonly at: number;
  readonly by: Attempt;
  readonly of: Attempt;
}

export interface Run {
  readonly nodes: readonly NodeRecord[];
  readonly log: readonly Attempt[];
  readonly interferences: readonly Interference[];
}

export class SimulatedNode {
  readonly interferences: Interference[] = [];
  /** By database. */
  readonly #keys = new Map<number, { value: string; until: number; writers: Attempt[] }>();

  read(now: number): KeyReading {
    const key = this.#find(0, now);
    const remainingMs = key && Number.isFinite(key.until) ? key.until - 1 - Math.floor(now) : null;
    return { resource: KEY, type: key ? "string" : "none", value: key?.value ?? null, remainingMs, elements: null };
  }

  /** @returns the reply, and the commands that a script ran */
  run(words: readonly string[], database: number, now: number, by: Attempt | null) {
    const inner: string[][] = [];
    const call = (...own: string[]): Reply => {
      inner.push(own);
      return this.#runOne(own, database, now, by);
    };
    const [name, script, , , token = "", ttl = ""] = words;
    if (name !== "EVAL") return { reply: this.#runOne(words, database, now, by), inner };
    const join = (found: Reply): Reply => {
      if (found === token && by !== null) this.#find(database, now)?.writers.push(by);
      return found === token ? 2 : 0;
    };
    let reply: Reply;
    if (script === SCRIPTS.acquire) reply = call("exists", KEY) ? 0 : call("set", KEY, token, "PX", ttl) && 1;
    else if (script === SCRIPTS.enter)
      reply = (call("get", KEY) ?? token) === token ? call("set", KEY, token, "PX", ttl) && 1 : 0;
    else if (script === SCRIPTS.readFirst) {
      const found = call("get", KEY);
      reply = found === null ? call("set", KEY, token, "PX", ttl) && 1 : join(found);
    } else if (script === SCRIPTS.readLast)
      reply = call("set", KEY, token, "NX", "PX", ttl) ? 1 : join(call("get", KEY));
    else if (call("get", KEY) !== token) reply = 0;
    else reply = script === SCRIPTS.extend ? call("pexpire", KEY, ttl) : call("del", KEY);
    return { reply, inner };
  }

  #find(database: number, now: number) {
    const key = this.#keys.get(database);
    return key !== undefined && key.until > now ? key : undefined;
  }

  #runOne(
    [name = "", , value = "", ...options]: readonly string[],
    database: number,
    at: number,
    by: Attempt | null,
  ): Reply {
    const key = this.#find(database, at);
    const note = (kind: Interference["kind"]): void => {
      for (const of of key?.writers ?? []) if (by !== null && of !== by) this.interferences.push({ kind, at, by, of });
    };
    const write = (ttlMs: number): void => {
      note("overwrote");
      const others = key?.value === value ? key.writers : [];
      this.#keys.set(database, { value, until: toExpiry(at, ttlMs), writers: by === null ? [] : [...others, by] });
    };
    switch (name.toUpperCase()) {
      case "GET":
        return key?.value ?? null;
      case "EXISTS":
        return Number(key !== undefined);
      case "SETNX":
        if (key === undefined) write(Number.POSITIVE_INFINITY);
        return Number(key === undefined);
      case "PEXPIRE":
        if (key !== undefined) key.until = toExpiry(at, Number(value));
        return Number(key !== undefined);
      case "DEL":
        note("deleted");
        this.#keys.delete(database);
        return Number(key !== undefined);
      default: {
        const ttlMs = Number(options.at(-1));
        if (!Number.isInteger(ttlMs) || (options[0] === "NX" && key !== undefined)) return null;
        write(ttlMs);
        return "OK";
      }
    }
  }
}

export function toAddress({ clients }: Program, { client, connection }: Omit<Sent, "attempt">): string {
  return `${clients[client]?.host ?? "127.0.0.99"}:${20_000 + 1000 * (client + 1) + connection}`;
}

/** A line of MONITOR, without its time. */
export function printCommand(database: number, address: string, words: readonly string[]): string {
  return `[${database} ${address}] ${words.map((word) => JSON.stringify(word)).join(" ")}`;
}

export async function simulate(program: Program): Promise<Run> {
  const timers: { at: number; fire(): void }[] = [];
  let now = -1000;
  const schedule = (at: number, fire: () => void): void => {
    timers.splice(timers.findLastIndex((timer) => timer.at <= at) + 1, 0, { at, fire });
  };
  const nodes = program.delaysMs.map(() => new SimulatedNode());
  const records = nodes.map((node): NodeRecord => {
    const record = { lines: [], names: new Map(), before: node.read(now), after: node.read(now) };
    schedule(program.traceFrom, () => Object.assign(record, { before: node.read(now) }));
    schedule(program.traceUntil, () => Object.assign(record, { after: node.read(now) }));
    return record;
  });
  const sleep = (ms: number) => new Promise<void>((resolve) => schedule(now + ms, resolve));
  const send = (index: number, sent: Sent, words: readonly string[]) =>
    new Promise<Reply>((resolve) => {
      const delayMs = program.delaysMs[index] ?? 0;
      schedule(now + delayMs, () => {
        const { database = 0, name = null } = program.clients[sent.client] ?? {};
        const { reply, inner } = (nodes[index] as SimulatedNode).run(words, database, now, sent.attempt);
        const [address, { lines, names }] = [toAddress(program, sent), records[index] as NodeRecord];
        if (name !== null) names.set(address, name);
        const printed = [
          printCommand(database, address, words),
          ...inner.map((each) => printCommand(database, "lua", each)),
        ];
        if (now > program.traceFrom && now < program.traceUntil)
          for (const line of printed) lines.push({ at: now, text: `+${((EPOCH_MS + now) / 1000).toFixed(6)} ${line}` });
        schedule(now + delayMs, () => resolve(reply));
      });
    });
  const finished = sleep(1000).then(() => runClients(program, { now: () => now, sleep, send }));
  for (let timer = timers.shift(); timer !== undefined; timer = timers.shift()) {
    now = timer.at;
    timer.fire();
    // The clients run until they wait again.
    await new Promise(setImmediate);
  }
  return { nodes: records, log: await finished, interferences: nodes.flatMap((node) => node.interferences) };
}
