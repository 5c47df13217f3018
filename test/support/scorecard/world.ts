import type { Advice, ClientStatus, Evidence, LockStatusKind } from "@/lib/contract";
import type { Issue, Severity } from "./observe";
import type { Settings, Simulation } from "./simulation";

/** The lock that an expectation is about, unless it names others. */
export const LOCK = "lock:orders:1";

const DIMENSIONS = {
  nodes: ["one server", "five masters", "two of five down"],
  library: ["engine", "unidentified"],
  start: ["early", "late"],
  page: ["open", "closed"],
} as const;

export type Setup = { readonly [Name in keyof typeof DIMENSIONS]: (typeof DIMENSIONS)[Name][number] };
export type OneOf<Value> = Value | readonly Value[];
type SetupFilter = { readonly [Name in keyof Setup]?: OneOf<Setup[Name]> };

/** The judgement throughout a period. What is left out is not checked. Times are seconds from the start of the story. */
export interface Expectation {
  readonly during: readonly [from: number, to: number];
  readonly only?: SetupFilter;
  /** Every issue about locks, in any order. The issue about stopped nodes is always checked. */
  readonly issues?: readonly `${Severity} ${Issue["kind"]}`[];
  /** Of the first issue: the number of its locks, its holder's PID, and when its last lock expires. */
  readonly lockCount?: number;
  readonly pid?: number;
  readonly clearsAt?: number;
  readonly locks?: readonly string[];
  /** With two nodes down, `held` stands for `at_risk`. */
  readonly status?: OneOf<LockStatusKind | "blocking">;
  /** With nodes down, `none` also allows the advice to look at them. */
  readonly advice?: OneOf<Advice["action"]>;
  readonly evidence?: Partial<Record<Evidence["kind"], boolean>>;
  readonly waiting?: number;
  readonly holder?: ClientStatus;
  /** When `holderValidityMs` runs out. */
  readonly validUntil?: number;
  /** The ends of the lock's holds, oldest first: see `describeEnd`. */
  readonly ends?: readonly string[];
  /** Oldest first: see `describeIncident`. */
  readonly incidents?: readonly string[];
  /** The IDs of the `two_holders` alerts, after that prefix. */
  readonly alerts?: readonly string[];
  /** Server events, each with the number of locks lost in it, as in `flush 2`. */
  readonly events?: readonly string[];
}

/** A story with known truth, and what the console must make of it. */
export interface World extends Settings {
  /** The guarantee. */
  readonly name: string;
  readonly row?: number;
  /** Where it can occur; by default everywhere. */
  readonly only?: SetupFilter;
  /** When a console starts that missed the beginning. Left out where the judgement needs the past. */
  readonly lateStart?: number;
  /** When the console is stopped, and started again five seconds later. */
  readonly restartAt?: number;
  readonly story: (simulation: Simulation) => void;
  readonly expected: readonly Expectation[];
}

export function isOneOf<Value>(value: Value, allowed: OneOf<Value>): boolean {
  return [allowed].flat().some((each) => each === value);
}

export function matchesSetup(setup: Setup, filter: SetupFilter = {}): boolean {
  return Object.entries(filter).every(([name, allowed]) => isOneOf<string>(setup[name as keyof Setup], allowed));
}

export function listSetups({ only, lateStart }: World): Setup[] {
  const { nodes, library, start, page } = DIMENSIONS;
  return nodes
    .flatMap((nodes) => library.map((library) => ({ nodes, library })))
    .flatMap((setup) => start.map((start) => ({ ...setup, start })))
    .flatMap((setup) => page.map((page) => ({ ...setup, page })))
    .filter((setup) => matchesSetup(setup, only) && (setup.start === "early" || lateStart !== undefined));
}

export function describeSetup({ nodes, library, start, page }: Setup): string {
  return `${nodes}, ${library}, ${start} start, page ${page}`;
}

/** Every topology with every library. The console's start and the open page take turns, from `offset` on. */
export function rotateSetups(world: World, offset: number): Setup[] {
  const groups = new Map<string, Setup[]>();
  for (const setup of listSetups(world)) {
    const key = `${setup.nodes} ${setup.library}`;
    groups.set(key, [...(groups.get(key) ?? []), setup]);
  }
  return [...groups.values()].map((setups, turn) => setups[(offset + turn) % setups.length] as Setup);
}
