// Runs the clients of a program, on simulated or real nodes, and keeps their own log of who worked when.

import { hash } from "node:crypto";
import { Dice } from "../scorecard/removals/history";
import { type Client, KEY, LONG_WORK_MS, type Program } from "./program";

export const SCRIPTS = {
  acquire:
    "if redis.call('exists', KEYS[1]) == 1 then return 0 end redis.call('set', KEYS[1], ARGV[1], 'PX', ARGV[2]) return 1",
  enter:
    "local v = redis.call('get', KEYS[1]) if v and v ~= ARGV[1] then return 0 end redis.call('set', KEYS[1], ARGV[1], 'PX', ARGV[2]) return 1",
  readFirst:
    "local v = redis.call('get', KEYS[1]) if v then return v == ARGV[1] and 2 or 0 end redis.call('set', KEYS[1], ARGV[1], 'PX', ARGV[2]) return 1",
  readLast:
    "if redis.call('set', KEYS[1], ARGV[1], 'NX', 'PX', ARGV[2]) then return 1 end return redis.call('get', KEYS[1]) == ARGV[1] and 2 or 0",
  extend: "if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('pexpire', KEYS[1], ARGV[2]) end return 0",
  release: "if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('del', KEYS[1]) end return 0",
} as const;

export type Reply = string | number | null;

/** One request of a client to all its nodes. */
export interface Sent {
  /** The index of the client; -1 for the bystander. */
  readonly client: number;
  /** Its number among the client's connections to each node. */
  readonly connection: number;
  readonly attempt: Attempt | null;
}

export interface World {
  now(): number;
  sleep(ms: number): Promise<void>;
  send(node: number, sent: Sent, words: readonly string[]): Promise<Reply>;
}

/** One attempt in a client's log. Times are those of the client. */
export interface Attempt {
  readonly client: number;
  /** Its number among the client's concurrent requests. */
  readonly request: number;
  readonly sentAt: number;
  /** Null if it failed. */
  work: { readonly from: number; until: number } | null;
  /** When it sent its extensions and its release. A release that only reads is no write. */
  readonly uses: { readonly at: number; readonly isWrite: boolean }[];
  releasedAt: number | null;
  /** The end of the TTL, after the last extension that came in time and succeeded. */
  validUntil: number;
  failedExtensions: number;
}

export async function runClients(program: Program, world: World): Promise<Attempt[]> {
  const log: Attempt[] = [];
  const runBystander = async (): Promise<void> => {
    await world.sleep(program.traceUntil - 2500);
    await world.send(0, { client: -1, connection: 0, attempt: null }, ["SET", KEY, "x", "NX", "PX", "1500.5"]);
  };
  const clients = program.clients.flatMap((_, index) =>
    Array.from({ length: program.requests ?? 1 }, (_, request) => runRequests(program, index, request, world, log)),
  );
  await Promise.all([...clients, program.hasBystander && runBystander()]);
  return log;
}

/** Serves one request of a client after another. */
async function runRequests(program: Program, index: number, request: number, world: World, log: Attempt[]) {
  const client = program.clients[index] as Client;
  const dice = new Dice(program.seed * 8 + index + 1 + request * 100_000_007);
  const ttl = String(program.ttlMs);
  const quorum = Math.floor(client.nodes.length / 2) + 1;
  let firstConnection = 0;
  await world.sleep(dice.between(0, 300));
  for (let count = 0; world.now() < program.traceUntil; count += 1) {
    const sentAt = world.now();
    const attempt: Attempt = {
      ...{ client: index, request, sentAt, work: null, uses: [], releasedAt: null },
      ...{ validUntil: sentAt + program.ttlMs, failedExtensions: 0 },
    };
    log.push(attempt);
    const token = {
      unique: hash("md5", `${program.seed} ${index} ${count}${" and".repeat(request)}`),
      process: hash("md5", `${program.seed} ${index}`),
      name: `worker-${program.sharesName ? 1 : index + 1}`,
      constant: "1",
    }[program.token];
    if (client.connections === "each attempt") firstConnection += 3;
    const send = (node: number, ...words: string[]): Promise<Reply> => {
      const connection = firstConnection + (client.connections === "pool" ? dice.pick([0, 1, 2]) : 0);
      return world.send(node, { client: index, connection, attempt }, words);
    };
    const run = (node: number, script: keyof typeof SCRIPTS, ...args: string[]) =>
      send(node, "EVAL", SCRIPTS[script], "1", KEY, token, ...args);
    /** @returns the nodes on which it succeeded */
    const ask = async (nodes: readonly number[], step: (node: number) => Promise<unknown>): Promise<number[]> => {
      const replies = await Promise.all(nodes.map(step));
      return nodes.filter((_, at) => replies[at]);
    };
    const release = (nodes: readonly number[]) =>
      ask(nodes, async (node) => {
        if (program.release === "DEL") return send(node, "DEL", KEY);
        if (program.release !== "GET and DEL") return run(node, "release");
        if ((await send(node, "GET", KEY)) !== token) return 0;
        attempt.uses.push({ at: world.now(), isWrite: true });
        return send(node, "DEL", KEY);
      });
    const overwrite = () => ask(client.nodes, (node) => send(node, "SET", KEY, token, "PX", ttl));
    const acquireOrJoin = (script: keyof typeof SCRIPTS) =>
      ask(client.nodes, async (node) => {
        const reply = await run(node, script, ttl);
        // It has joined a key whose TTL began earlier, at an unknown time.
        if (reply === 2) attempt.validUntil = sentAt;
        return reply;
      });
    const granted = await {
      "SET NX": () => ask(client.nodes, (node) => send(node, "SET", KEY, token, "NX", "PX", ttl)),
      script: () => ask(client.nodes, (node) => run(node, "acquire", ttl)),
      "reentrant script": () => ask(client.nodes, (node) => run(node, "enter", ttl)),
      "script that reads first": () => acquireOrJoin("readFirst"),
      "script that reads last": () => acquireOrJoin("readLast"),
      "SETNX and PEXPIRE": () =>
        ask(
          client.nodes,
          async (node) => (await send(node, "SETNX", KEY, token)) && send(node, "PEXPIRE", KEY, ttl).then(() => 1),
        ),
      async "GET and SET"() {
        const free = await ask(client.nodes, async (node) => (await send(node, "GET", KEY)) === null);
        return free.length >= quorum ? overwrite() : [];
      },
      SET: overwrite,
    }[program.acquire]();

    if (granted.length < quorum) {
      // Redlock releases on every node, but nobody does so after a refusal by the only one.
      const isEverywhere = program.cleansUp === "everywhere" && (client.nodes.length > 1 || program.release === "DEL");
      await release(isEverywhere ? client.nodes : granted);
      await world.sleep(dice.between(150, 450));
      continue;
    }
    const work = { from: world.now(), until: Number.POSITIVE_INFINITY };
    attempt.work = work;
    const isCrash = client.work === "crash" && dice.chance(0.5);
    if (client.work === "long") await world.sleep(LONG_WORK_MS * dice.between(0.9, 1.1));
    else if (client.work !== "renewed") await world.sleep(dice.between(150, 350));
    for (let step = 0; client.work === "renewed" && step < 4; step += 1) {
      await world.sleep(dice.between(200, 280));
      if (step === 3) break;
      const at = world.now();
      attempt.uses.push({ at, isWrite: true });
      const isKept = (await ask(client.nodes, (node) => run(node, "extend", ttl))).length >= quorum;
      if (isKept && at < attempt.validUntil) attempt.validUntil = at + program.ttlMs;
      attempt.failedExtensions += Number(!isKept);
    }
    work.until = world.now();
    // A request that fails leaves the connection of the others open.
    if (isCrash) firstConnection += program.requests === undefined ? 3 : 0;
    else if (program.release !== "none") {
      attempt.releasedAt = world.now();
      attempt.uses.push({ at: world.now(), isWrite: program.release !== "GET and DEL" });
      await release(client.nodes);
    }
    await world.sleep(dice.between(150, 700));
  }
}
