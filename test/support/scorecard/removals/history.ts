// A *history* is plain data: a setup and timed steps of applications, faults and operators. Any step can be left out,
// which is how a failing history shrinks. Times are seconds.

import { SeededRandom } from "@/lib/engine/testing";
import { RETRY_STYLES, type RetryStyle } from "../worker";

/** `worker` is an ID such as `worker-2:32586`, and `token-like` one that has the format of a token. */
const VALUE_KINDS = ["engine", "unique", "worker", "token-like", "constant", "constant"] as const;
/** `fixed` ends at the same time in every hold, as at midnight. `mixed` differs between holds. */
const TTL_KINDS = ["short", "long", "long", "none", "fixed", "mixed"] as const;
const HOLDER_KINDS = ["renews", "renews", "holds", "hangs", "dies", "dies"] as const;
const NODE_FAULTS = ["console", "console", "console", "application", "both", "data", "snapshot", "empty"] as const;
/** `bulk` is an action on selected locks, and `search` one on all matches. */
const ROUTES = ["page", "page", "page", "command", "direct", "bulk", "search", "revoke"] as const;

const NAMES = ["audit", "billing", "export", "import", "mail", "payroll", "report", "sync"].map((job) => `lock:${job}`);
const FAMILY_NAMES = [1001, 1002, 1003].map((order) => `lock:order:${order}`);
export const LENGTH = 100;

export interface LockSetup {
  readonly name: string;
  /** Unlike `unique`, a `uuid` does not show whether its client needs a quorum. */
  readonly value: (typeof VALUE_KINDS)[number] | "uuid";
  readonly ttl: (typeof TTL_KINDS)[number];
}

export interface Application {
  readonly lock: string;
  /** Chooses the value among those of its kind. */
  readonly identity: number;
  readonly ttl: number | "none" | "fixed";
}

export type Step = { readonly at: number } & (
  | ({
      readonly kind: "holder";
      readonly behavior: (typeof HOLDER_KINDS)[number];
      /** When it releases, hangs or dies. */
      readonly after: number;
      /** The pause between two attempts to acquire. */
      readonly retryEvery: number;
      /** Its failed tries write the free nodes, and it gives up after ten. Without a style, they write nothing. */
      readonly style?: RetryStyle;
    } & Application)
  /** It writes these nodes, without a quorum, and dies. */
  | ({ readonly kind: "contender"; readonly nodes: string } & Application)
  /** Who cannot reach the nodes, or what they have after a restart. */
  | {
      readonly kind: "fault";
      readonly fault: (typeof NODE_FAULTS)[number] | "failover";
      readonly nodes: string;
      readonly lasts: number;
    }
  | { readonly kind: "console"; readonly fault: "restart" | "stall"; readonly lasts: number }
  /** Someone reads every page, and acts on none. */
  | { readonly kind: "inspection" }
  /** `seed` decides its pauses and choices. */
  | { readonly kind: "operator"; readonly route: (typeof ROUTES)[number]; readonly lock: string; readonly seed: number }
);

export interface History {
  readonly seed: number;
  readonly nodeCount: number;
  readonly isPolled: boolean;
  readonly isDedicated: boolean;
  /** The console is configured with the pattern of the locks, so it need not recognize them. */
  readonly hasPattern?: boolean;
  readonly locks: readonly LockSetup[];
  readonly steps: readonly Step[];
}

export class Dice {
  readonly #random: SeededRandom;

  constructor(seed: number) {
    this.#random = new SeededRandom(seed);
  }

  /** Rounded to milliseconds. */
  between(from: number, to: number): number {
    return Math.round(1000 * (from + (to - from) * this.#random.fraction())) / 1000;
  }

  chance(share: number): boolean {
    return this.#random.fraction() < share;
  }

  pick<Item>(items: readonly Item[]): Item {
    return items[Math.floor(items.length * this.#random.fraction())] as Item;
  }

  /** Times from the start to the end of a history, this far apart. */
  *times(from: number, to: number): Generator<number> {
    for (let at = this.between(0, to); at < LENGTH; at += this.between(from, to)) yield Math.round(1000 * at) / 1000;
  }
}

export function createHistory(seed: number): History {
  const dice = new Dice(seed);
  const nodeCount = dice.pick([1, 3, 3, 5, 5]);
  const locks = NAMES.map((name) => ({ name, value: dice.pick(VALUE_KINDS), ttl: dice.pick(TTL_KINDS) }));
  const steps = [
    ...listFaults(dice, nodeCount),
    ...locks.flatMap((lock) => [...listApplications(dice, lock, nodeCount), ...listOperators(dice, lock)]),
  ];
  steps.sort((a, b) => a.at - b.at);
  return { seed, nodeCount, isPolled: dice.chance(0.25), isDedicated: dice.chance(0.25), locks, steps };
}

/** The lock of a client that uses only the first node. */
export const ONE_SERVER_LOCK = "lock:one-server";

/** A history of several nodes with more failed acquires, a family of locks, a client of one server, and inspections. */
export function createInspectedHistory(seed: number): History {
  const dice = new Dice(seed);
  const nodeCount = dice.pick([3, 4, 5, 5, 5]);
  const locks = [...FAMILY_NAMES, ...NAMES.slice(0, 3)].map((name) => ({
    name,
    value: dice.chance(0.4) ? ("uuid" as const) : dice.pick(VALUE_KINDS),
    ttl: dice.pick(TTL_KINDS),
  }));
  const steps: Step[] = [
    ...listFaults(dice, nodeCount),
    ...locks.flatMap((lock) => [
      ...[...listApplications(dice, lock, nodeCount)].filter(() => dice.chance(0.5)),
      ...listSplits(dice, lock, nodeCount),
      ...listRaces(dice, lock),
      ...[...listOperators(dice, lock)].filter(() => dice.chance(0.15)),
    ]),
    ...Array.from(dice.times(2, 8), (at) => ({ at, kind: "inspection" }) as const),
  ];
  const isDedicated = dice.chance(0.25);
  if (!isDedicated)
    for (const at of dice.times(10, 40))
      steps.push({ at, kind: "contender", lock: ONE_SERVER_LOCK, identity: 0, ttl: 30, nodes: "a" });
  steps.sort((a, b) => a.at - b.at);
  locks.push({ name: ONE_SERVER_LOCK, value: "uuid", ttl: "short" });
  return { seed, nodeCount, isPolled: dice.chance(0.25), isDedicated, locks, steps };
}

/** Contenders that each get one or two of the nodes, at the same moment. */
function* listSplits(dice: Dice, { name }: LockSetup, nodeCount: number): Generator<Step> {
  for (const at of dice.times(20, 80))
    for (const [identity, nodes] of (nodeCount === 3 ? ["a", "b", "c"] : ["ab", "cd", "e"]).entries())
      yield { at, kind: "contender", lock: name, identity: identity % 2, ttl: dice.pick([10, 30]), nodes };
}

/** A contender leaves a minority, so that holders win bare quorums while others retry beside them. */
function* listRaces(dice: Dice, { name, value }: LockSetup): Generator<Step> {
  // A clean-up with a value that other holders use too would release their lock.
  if (value !== "engine" && value !== "unique" && value !== "uuid") return;
  for (const at of dice.times(10, 30)) {
    const lock = { lock: name, identity: 0, ttl: 10 };
    const holder = { ...lock, kind: "holder", behavior: "holds", style: dice.pick(RETRY_STYLES) } as const;
    yield { ...lock, at, kind: "contender", ttl: 0.2, nodes: "a" };
    for (const delay of [0.1, 0.3, 0.4])
      yield { ...holder, at: at + delay, after: dice.between(0.5, 6), retryEvery: dice.pick([0.1, 0.3]) };
  }
}

function pickNodes(dice: Dice, nodeCount: number, max: number): string {
  const ids = [..."abcde".slice(0, nodeCount)];
  const picked = Array.from({ length: Math.ceil(dice.between(0.01, max)) }, () => dice.pick(ids));
  return [...new Set(picked)].sort().join("");
}

function* listFaults(dice: Dice, nodeCount: number): Generator<Step> {
  for (const at of dice.times(5, 30)) {
    const nodes = pickNodes(dice, nodeCount, dice.chance(0.3) ? 2 * nodeCount : nodeCount / 2);
    const [picked, lasts] = [dice.pick(NODE_FAULTS), dice.between(0.5, 25)];
    // A replica that lagged has older keys, as a snapshot does, but its uptime does not show the change.
    const fault = picked === "snapshot" && lasts < 12 ? "failover" : picked;
    yield { at, kind: "fault", fault, nodes, lasts };
  }
  for (const at of dice.times(40, 200))
    yield { at, kind: "console", fault: dice.pick(["restart", "stall"] as const), lasts: dice.between(0.5, 12) };
}

function* listApplications(dice: Dice, lock: LockSetup, nodeCount: number): Generator<Step> {
  const createApplication = (): Application => {
    const kind = lock.ttl === "mixed" ? dice.pick(["short", "long", "none"] as const) : lock.ttl;
    const ttl = kind === "short" ? dice.pick([10, 30]) : kind === "long" ? 600 : kind;
    return { lock: lock.name, identity: Number(dice.chance(0.2)), ttl };
  };
  for (const at of dice.times(2, 22)) {
    const retryEvery = dice.pick([0.1, 0.5, 2, 10]);
    const holder = { behavior: dice.pick(HOLDER_KINDS), after: dice.between(1, 40), retryEvery };
    yield { at, kind: "holder", ...createApplication(), ...holder };
  }
  if (nodeCount === 1) return;
  for (const at of dice.times(20, 150))
    yield { at, kind: "contender", ...createApplication(), nodes: pickNodes(dice, nodeCount, (nodeCount - 1) / 2) };
}

function* listOperators(dice: Dice, { name }: LockSetup): Generator<Step> {
  for (const at of dice.times(2, 22))
    yield { at, kind: "operator", route: dice.pick(ROUTES), lock: name, seed: Math.round(dice.between(0, 1e6)) };
}
