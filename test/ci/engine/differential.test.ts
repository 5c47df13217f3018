import * as fc from "fast-check";
import { afterAll, beforeAll, expect, test } from "vitest";
import { nodeId } from "@/lib/engine/core";
import { SimulatedServer, VirtualClock } from "@/lib/engine/testing";
import { createMasters, type MasterNode } from "@/lib/masters";
import { fingerprint, tokenOf } from "../../support/engine/lock-node-harness";
import { SEED } from "../../support/seed";
import { startRedisServers, type TestServer, type TestServers } from "../../support/servers/redis-server";
import { runs } from "../../support/soak";
import { until } from "../../support/until";

const RUNS = runs(60, 600);
const TURNS_MAX = 30;

/** Far apart, and far longer than a run takes: remaining times are compared by the nearest of them. */
const GRAIN_MS = 60_000;
const RESOURCES = ["a", "b", "c"] as const;
type Vote = Awaited<ReturnType<MasterNode["acquire" | "extend" | "heal" | "release"]>>;

const resource = fc.constantFrom(...RESOURCES);
const resources = fc.uniqueArray(resource, { minLength: 1, maxLength: 3 });
const digit = fc.integer({ min: 1, max: 3 });
/** Of waiters, whose requests may come late. */
const round = fc.integer({ min: 1, max: 5 });
const ttlMs = fc.integer({ min: 1, max: 4 }).map((grains) => grains * GRAIN_MS);
const noEnd = fc.constant(null);

const question = fc.oneof(
  { weight: 4, arbitrary: fc.record({ kind: fc.constant("acquire" as const), resources, digit, ttlMs }) },
  { weight: 3, arbitrary: fc.record({ kind: fc.constant("extend" as const), resources, digit, ttlMs }) },
  { weight: 2, arbitrary: fc.record({ kind: fc.constant("heal" as const), resources, digit, ttlMs }) },
  { weight: 3, arbitrary: fc.record({ kind: fc.constant("release" as const), resources, digit }) },
  { weight: 4, arbitrary: fc.record({ kind: fc.constant("turn" as const), resource, digit, round, ttlMs }) },
  { weight: 2, arbitrary: fc.record({ kind: fc.constant("handBack" as const), resource, digit, round }) },
);

/** What others do past the verbs, and what a server loses. */
const meddling = fc.oneof(
  { weight: 1, arbitrary: fc.record({ kind: fc.constant("set" as const), resource, digit, ttlMs }) },
  { weight: 1, arbitrary: fc.record({ kind: fc.constant("set" as const), resource, digit, ttlMs: noEnd }) },
  { weight: 1, arbitrary: fc.record({ kind: fc.constant("foreign" as const), resource }) },
  { weight: 2, arbitrary: fc.record({ kind: fc.constant("delete" as const), resource }) },
  { weight: 1, arbitrary: fc.record({ kind: fc.constant("forget" as const) }) },
);

type Step = typeof question | typeof meddling extends fc.Arbitrary<infer Value> ? Value : never;

/**
 * What happens at one moment; questions of one turn travel together. Then scripts are not forgotten: what is released in the turn
 * in which it is asked for is rightly given up when it takes a second step.
 */
function turns(questionsMax: number) {
  const questions = fc.array(question, { minLength: 1, maxLength: questionsMax });
  const harmless = questionsMax === 1 ? meddling : meddling.filter(({ kind }) => kind !== "forget");
  const turn = fc.oneof({ weight: 12, arbitrary: questions }, { weight: 6, arbitrary: fc.tuple(harmless) });
  return fc.array(turn, { minLength: 5, maxLength: TURNS_MAX });
}

/** One of the two, as the test drives it. */
interface Side {
  readonly node: Pick<MasterNode, "acquire" | "extend" | "heal" | "release">;
  set(resource: string, value: string, ttlMs: number | null): Promise<unknown>;
  setForeign(resource: string): Promise<unknown>;
  delete(resource: string): Promise<unknown>;
  forgetScripts(): Promise<unknown>;
  /** Type, value and remaining time; null where there is no key. */
  read(resource: string): Promise<readonly [string, string | null, number | null] | null>;
}

let servers: TestServers;
let master: MasterNode;
let server: TestServer;

beforeAll(async () => {
  servers = await startRedisServers(1);
  const [first] = servers.servers;
  if (first === undefined) throw new Error("no server");
  server = first;
  const [node] = createMasters([`${server.url}#a`], { nodeTimeoutMs: 5000 });
  if (node === undefined) throw new Error("no node");
  master = node;
  await until(() => node.status().state === "up", "the node to be up");
});

afterAll(async () => {
  await master.close();
  await servers.stop();
});

function realSide(): Side {
  const { client } = server;
  return {
    node: master,
    set: (key, value, ms) => (ms === null ? client.set(key, value) : client.set(key, value, "PX", ms)),
    async setForeign(key) {
      await client.del(key);
      await client.hset(key, "field", "value");
    },
    delete: (key) => client.del(key),
    forgetScripts: () => client.script("FLUSH"),
    async read(key) {
      const type = await client.type(key);
      if (type === "none") return null;
      const remaining = await client.pttl(key);
      return [type, type === "string" ? await client.get(key) : null, remaining < 0 ? null : remaining];
    },
  };
}

function simulatedSide(): Side {
  const clock = new VirtualClock();
  const simulated = new SimulatedServer({ id: nodeId("a"), clock, fingerprint });
  const node = simulated.connect();
  const { store } = simulated;
  return {
    node: {
      acquire: (asked) => clock.until(node.acquire(asked)),
      extend: (asked) => clock.until(node.extend(asked)),
      heal: (asked) => clock.until(node.heal(asked)),
      release: (asked) => clock.until(node.release(asked)),
    },
    set: async (key, value, ms) => store.set(key, value, ms),
    setForeign: async (key) => store.setForeign(key, "hash"),
    delete: async (key) => store.delete(key),
    forgetScripts: async () => simulated.forgetScripts(),
    async read(key) {
      const found = store.get(key);
      if (found === null) return null;
      return [found.type, found.value, found.expiresAt === null ? null : found.expiresAt - clock.now()];
    },
  };
}

/** @returns the vote; null for what is no question */
async function take({ node, ...side }: Side, given: Step): Promise<Vote | null> {
  const isCancelled = (): boolean => false;
  switch (given.kind) {
    case "acquire":
    case "extend":
    case "heal": {
      const { resources: names, ttlMs: ms, digit: by } = given;
      return node[given.kind]({ resources: names, token: tokenOf(by), ttlMs: ms, isCancelled });
    }
    case "release":
      return node.release({ resources: given.resources, token: tokenOf(given.digit), keepTryingForMs: GRAIN_MS });
    case "turn":
    case "handBack": {
      const { resource: name, digit: by, round: number } = given;
      const [place, asked] = [
        { waiter: `w-${by}`, round: number },
        { resources: [name], token: tokenOf(by) },
      ];
      if (given.kind === "handBack") return node.release({ ...asked, keepTryingForMs: GRAIN_MS, queue: place });
      const queue = { ...place, since: by, aliveForMs: 100 * GRAIN_MS, handOverMs: 5 * GRAIN_MS };
      return node.acquire({ ...asked, ttlMs: given.ttlMs, isCancelled, queue });
    }
    case "set":
      await side.set(given.resource, tokenOf(given.digit), given.ttlMs);
      return null;
    case "foreign":
      await side.setForeign(given.resource);
      return null;
    case "delete":
      await side.delete(given.resource);
      return null;
    case "forget":
      await side.forgetScripts();
      return null;
    default:
      return given satisfies never;
  }
}

const ASKED = { resources: ["a" as const], digit: 1, ttlMs: GRAIN_MS };
const EVERY_VERB: readonly Step[] = [
  { kind: "acquire", ...ASKED },
  { kind: "extend", ...ASKED },
  { kind: "heal", ...ASKED },
  { kind: "release", ...ASKED },
  { kind: "turn", resource: "a", digit: 1, round: 1, ttlMs: GRAIN_MS },
  { kind: "handBack", resource: "a", digit: 1, round: 1 },
];

function grains(ms: number | null): number | null {
  return ms === null ? null : Math.round(ms / GRAIN_MS);
}

async function observe(side: Side, votes: readonly (Vote | null)[]) {
  const keys = await Promise.all(RESOURCES.map((name) => side.read(name)));
  return {
    votes: votes.map((vote) => {
      if (vote?.kind === "error") return { kind: "error" };
      return vote !== null && "remainingMs" in vote ? { ...vote, remainingMs: grains(vote.remainingMs) } : vote;
    }),
    keys: keys.map((key) => key && [key[0], key[1], grains(key[2])]),
  };
}

async function oneByOne(side: Side, turn: readonly Step[]): Promise<readonly (Vote | null)[]> {
  const votes: (Vote | null)[] = [];
  for (const given of turn) votes.push(await take(side, given));
  return votes;
}

function together(side: Side, turn: readonly Step[]): Promise<readonly (Vote | null)[]> {
  return Promise.all(turn.map((given) => take(side, given)));
}

/** What each question must have been answered with in the course of all runs. */
const ANSWERS = {
  acquire: "granted refused",
  extend: "extended missing refused",
  handBack: "gone refused released",
  heal: "healed refused",
  release: "gone refused released",
  turn: "error granted refused",
};

test.each([
  { way: "one at a time", questionsMax: 1 },
  { way: "many in one turn", questionsMax: 12 },
])(
  `asked $way, the simulated node answers and keeps what a real server does (seed ${SEED}, ${RUNS} runs)`,
  async (given) => {
    const seen = new Set<string>();
    const property = fc.property(turns(given.questionsMax), async (all) => {
      await server.client.flushall();
      const [real, simulated] = [realSide(), simulatedSide()];
      // From then on the server knows the scripts, those of single requests and that of many.
      await oneByOne(real, EVERY_VERB);
      await together(real, EVERY_VERB);
      for (const turn of all) {
        const expected = await observe(real, await together(real, turn));
        expect(await observe(simulated, await oneByOne(simulated, turn))).toEqual(expected);
        for (const [index, vote] of expected.votes.entries()) if (vote) seen.add(`${turn[index]?.kind} ${vote.kind}`);
      }
    });
    await fc.assert(property, { seed: SEED, numRuns: RUNS });
    // Two that agree on a few easy answers have not been compared.
    const answers = Object.entries(ANSWERS).flatMap(([kind, words]) =>
      words.split(" ").map((word) => `${kind} ${word}`),
    );
    expect([...seen].sort()).toEqual(answers);
  },
);
