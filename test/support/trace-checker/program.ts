// Random programs that lock by hand, and the fixes that a trace recommends for them.

import { Dice } from "../scorecard/removals/history";

export const KEY = "lock:stock";

const ACQUIRES = ["SET NX", "script", "SETNX and PEXPIRE", "GET and SET", "SET", "reentrant script"] as const;
/** These scripts also grant the lock if the key has their token, and then write nothing. */
const SILENT_GRANTS = ["script that reads first", "script that reads last"] as const;
const TOKENS = ["unique", "name", "constant"] as const;
const RELEASES = ["script", "GET and DEL", "DEL", "none"] as const;
const WORKS = ["short", "renewed", "long", "crash"] as const;
const CONNECTIONS = ["one", "pool", "each attempt"] as const;

export interface Client {
  readonly host: string;
  /** Its connections' name. */
  readonly name: string | null;
  /** The indexes of the nodes that it asks. */
  readonly nodes: readonly number[];
  readonly database: number;
  readonly work: (typeof WORKS)[number];
  readonly connections: (typeof CONNECTIONS)[number];
}

export interface Program {
  readonly seed: number;
  /** By node: the time that a command or a reply takes to arrive. */
  readonly delaysMs: readonly number[];
  readonly acquire: (typeof ACQUIRES | typeof SILENT_GRANTS)[number];
  /** `name` is each worker's own, unless `sharesName`. `process` is random, and the same for all requests of a client. */
  readonly token: (typeof TOKENS)[number] | "process";
  /** How many requests each client serves at a time, over the same connections; by default one. */
  readonly requests?: number;
  readonly sharesName: boolean;
  readonly release: (typeof RELEASES)[number];
  /** Where a client releases after a failed attempt. */
  readonly cleansUp: "granted" | "everywhere";
  readonly ttlMs: number;
  readonly clients: readonly Client[];
  /** Another client sends one invalid SET. */
  readonly hasBystander: boolean;
  /** The clients begin at 0. */
  readonly traceFrom: number;
  readonly traceUntil: number;
}

export const TTL_MS = 700;
export const LONG_WORK_MS = 1200;

export function createProgram(seed: number): Program {
  const dice = new Dice(seed);
  // Healthy choices are the more frequent, or nearly every program would overlap.
  const pick = <Item>(items: readonly Item[]): Item => (dice.chance(0.35) ? (items[0] as Item) : dice.pick(items));
  const nodes = Array.from({ length: dice.pick([1, 1, 3, 5]) }, (_, index) => index);
  const slow = dice.chance(0.25) ? dice.pick(nodes) : -1;
  const [isNamed, isOneHost, work, connections] = [dice.chance(0.7), dice.chance(0.35), pick(WORKS), pick(CONNECTIONS)];
  const clients = Array.from(
    { length: dice.pick([2, 2, 3, 4]) },
    (_, index): Client => ({
      host: `127.0.0.${isOneHost ? 11 : 11 + index}`,
      name: isNamed ? `job-${index}` : null,
      nodes: index === 0 && dice.chance(0.08) ? nodes.slice(0, dice.pick(nodes) + 1) : nodes,
      database: index === 1 && dice.chance(0.04) ? 1 : 0,
      work: dice.chance(0.7) ? work : pick(WORKS),
      connections,
    }),
  );
  const traceFrom = dice.chance(0.5) ? -200 : Math.round(dice.between(300, 2500));
  return {
    seed,
    delaysMs: nodes.map((node) => (node === slow ? dice.between(20, 60) : dice.between(0.2, 1.5))),
    acquire: pick(ACQUIRES),
    token: pick(TOKENS),
    sharesName: dice.chance(0.3),
    release: pick(RELEASES),
    cleansUp: dice.chance(0.75) ? "granted" : "everywhere",
    ttlMs: TTL_MS,
    clients,
    hasBystander: dice.chance(0.1),
    traceFrom,
    traceUntil: traceFrom + 5000,
  };
}

/** A program whose clients each serve several requests at a time, over one connection, and mostly with one token. */
export function createConcurrentProgram(seed: number): Program {
  const program = createProgram(seed);
  const dice = new Dice(seed + 1_000_003);
  return {
    ...program,
    requests: dice.pick([2, 2, 3]),
    token: dice.pick(["process", "process", "name", "unique"] as const),
    acquire: dice.pick([...SILENT_GRANTS, "reentrant script", "SET NX", "script"] as const),
    clients: program.clients.slice(0, dice.pick([1, 1, 2])).map((client) => ({ ...client, connections: "one" })),
  };
}

/** The program after its author has done what the text of a fix says; null if nothing in it applies. */
export function applyFix(program: Program, fix: string): Program | null {
  const nodes = program.delaysMs.map((_, index) => index);
  const changes: Partial<Program>[] = [];
  if (/raise its TTL/.test(fix)) changes.push({ ttlMs: 2 * LONG_WORK_MS });
  if (/own (unique )?token, in one script/.test(fix)) changes.push({ token: "unique", release: "script" });
  if (/random token of its own/.test(fix)) changes.push({ token: "unique" });
  if (/SET key token NX PX/.test(fix)) changes.push({ acquire: "SET NX" });
  if (/Correct its arguments/.test(fix)) changes.push({ hasBystander: false });
  if (/the same masters/.test(fix))
    changes.push({ clients: program.clients.map((client) => ({ ...client, nodes, database: 0 })) });
  const fixed = Object.assign({}, program, ...changes);
  return JSON.stringify(fixed) === JSON.stringify(program) ? null : fixed;
}
