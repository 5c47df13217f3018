// Every option of the engine, and the entries that take it. `check-options.ts` applies this table.

import {
  type CurrentOptions,
  integerFrom,
  numberFrom,
  type Parser,
  parseCallback,
  parseClientName,
  parseFlag,
  parseGuard,
  parseGuardMode,
  parseIntent,
  parseLabel,
  parseSignal,
} from "./option-values";
import { TTL_MS_MAX, TTL_MS_MIN } from "./options";

/** A constructor, method or nested object through which a program passes options. */
export type EntryName =
  | "client"
  | "engine"
  | "guard"
  | "acquire"
  | "tryUsing"
  | "extend"
  | "takeOver"
  | "keepAlive"
  | "shutdown"
  | "compatClient"
  | "compatTestClient"
  | "compatAcquire"
  | "compatExtend";

/**
 * How an entry treats one option.
 * - `strict`: an invalid value throws.
 * - `lenient`: an invalid value warns and is replaced.
 * - `unused`: an invalid value throws, and a valid one has no effect.
 * - `fixed`: any value but the constructor's throws.
 */
export type Handling = "strict" | "lenient" | "unused" | "fixed";

export interface Option {
  readonly parse: Parser;
  /** Replaces `parse` in `compat`, where node-redlock gives more values a meaning. */
  readonly parseInCompat?: Parser;
  /** Entries that are not listed ignore the option. */
  readonly entries: { readonly [Name in EntryName]?: Handling };
  /** The replacement for an invalid value. Without it, or if it returns undefined, the default applies. */
  readonly replace?: (value: unknown, current: CurrentOptions) => unknown;
  /** Marks a safety option, and says where it has an effect. It warns if it is misspelled or passed elsewhere. */
  readonly belongsIn?: string;
}

export interface Entry {
  /** How a warning names the entry. */
  readonly title: string;
  /** What precedes the names of its options in `OPTIONS`. */
  readonly prefix?: string;
  /** The names whose misspellings throw. */
  readonly strictNames?: readonly string[];
  /** The name of an option that has no default. */
  readonly requires?: string;
  readonly isCompat?: boolean;
  /** Whether every unknown name warns. Elsewhere, programs pass options of other libraries, as node-redlock allows. */
  readonly isClosed?: boolean;
  /** Whether null stands for no options. Otherwise it throws. */
  readonly acceptsNull?: boolean;
}

const UNLIMITED = Number.POSITIVE_INFINITY;
const INTEGER_MAX = Number.MAX_SAFE_INTEGER;
const DRIFT_FACTOR_MAX = 0.5;

const IN_CONSTRUCTOR = "the constructor of Redlock";
const IN_ACQUIRE = 'the constructor or an acquire of the Redlock from "redlock-console"';

/** A default of the constructor that an acquire may override. */
const PER_LOCK = {
  client: "strict",
  engine: "strict",
  acquire: "strict",
  tryUsing: "strict",
  extend: "unused",
} as const;

/** The same for all calls of an engine. */
const PER_ENGINE = {
  client: "strict",
  engine: "strict",
  compatClient: "strict",
  acquire: "fixed",
  tryUsing: "fixed",
  extend: "fixed",
} as const;

/** One of node-redlock's five settings, which it does not check. */
const IN_COMPAT = {
  compatClient: "lenient",
  compatTestClient: "lenient",
  compatAcquire: "lenient",
  compatExtend: "lenient",
} as const;

/** The nearest whole number from 0 to `most`, which is how node-redlock's retries treat a number out of range. */
function clampTo(most: number): (value: unknown) => number | undefined {
  return (value) =>
    typeof value === "number" && !Number.isNaN(value) ? Math.min(most, Math.max(0, Math.ceil(value))) : undefined;
}

const parseDrift = numberFrom(0, DRIFT_FACTOR_MAX);
const parseMaxTtl = integerFrom(TTL_MS_MIN, INTEGER_MAX);

export const OPTIONS: Readonly<Record<string, Option>> = {
  driftFactor: {
    parse: parseDrift,
    entries: { ...PER_LOCK, ...IN_COMPAT },
    // The default would give more validity than a factor that is too high, so that throws again here.
    replace: (value, current) =>
      typeof value === "number" && value > DRIFT_FACTOR_MAX ? parseDrift("driftFactor", value, current) : undefined,
    belongsIn: "the constructor or an acquire",
  },
  retryCount: {
    parse: integerFrom(-1, INTEGER_MAX),
    parseInCompat: integerFrom(-1, UNLIMITED),
    entries: { ...PER_LOCK, ...IN_COMPAT, extend: "strict" },
    // No count is below NaN, so node-redlock makes one attempt. A retry could run a job a second time.
    replace: (value) => (Number.isNaN(value) ? 0 : clampTo(UNLIMITED)(value)),
  },
  retryDelay: {
    parse: numberFrom(0, TTL_MS_MAX),
    entries: { ...PER_LOCK, ...IN_COMPAT },
    replace: clampTo(TTL_MS_MAX),
  },
  retryJitter: {
    parse: numberFrom(0, TTL_MS_MAX),
    entries: { ...PER_LOCK, ...IN_COMPAT },
    replace: clampTo(TTL_MS_MAX),
  },
  automaticExtensionThreshold: {
    parse: numberFrom(0, TTL_MS_MAX),
    parseInCompat: numberFrom(-UNLIMITED, TTL_MS_MAX),
    entries: { ...PER_LOCK, ...IN_COMPAT },
  },
  nodeTimeoutMs: { parse: numberFrom(1, 60_000), entries: PER_ENGINE },
  quorum: { parse: integerFrom(1, INTEGER_MAX), entries: PER_ENGINE, belongsIn: IN_CONSTRUCTOR },
  minValidityMs: { parse: numberFrom(0, TTL_MS_MAX), entries: PER_LOCK, belongsIn: IN_ACQUIRE },
  maxExtensions: { parse: integerFrom(0, UNLIMITED), entries: PER_LOCK, belongsIn: IN_ACQUIRE },
  maxHoldMs: { parse: numberFrom(TTL_MS_MIN, UNLIMITED), entries: PER_LOCK, belongsIn: IN_ACQUIRE },
  clockErrorMs: { parse: numberFrom(0, 60_000), entries: PER_ENGINE, belongsIn: IN_CONSTRUCTOR },
  maxTtlMs: {
    parse: parseMaxTtl,
    entries: PER_ENGINE,
    belongsIn: IN_CONSTRUCTOR,
  },
  handOverMs: { parse: integerFrom(1, TTL_MS_MAX), entries: PER_LOCK },
  fencing: { parse: parseFlag, entries: PER_LOCK, belongsIn: IN_ACQUIRE },
  fair: { parse: parseFlag, entries: PER_LOCK },
  rejectOnLost: { parse: parseFlag, entries: PER_LOCK, belongsIn: IN_ACQUIRE },
  signal: {
    parse: parseSignal,
    entries: { acquire: "strict", tryUsing: "strict" },
  },
  waitMs: {
    parse: numberFrom(0, TTL_MS_MAX),
    entries: { acquire: "strict", tryUsing: "strict", extend: "strict" },
  },
  guard: {
    parse: parseGuard,
    entries: { client: "strict", compatClient: "strict" },
    belongsIn: IN_CONSTRUCTOR,
  },
  coalesce: { parse: parseFlag, entries: { client: "strict" } },
  clientName: { parse: parseClientName, entries: PER_ENGINE },
  identify: { parse: parseFlag, entries: PER_ENGINE },
  label: { parse: parseLabel, entries: { ...PER_LOCK, takeOver: "strict", compatAcquire: "strict" } },
  intent: { parse: parseIntent, entries: { ...PER_LOCK, compatAcquire: "strict" } },

  "guard.mode": { parse: parseGuardMode, entries: { guard: "strict" } },
  // A shorter quarantine than the engine's longest TTL would end while a lost lock is still valid.
  "guard.maxTtlMs": {
    parse: (name, value, current) => {
      if (Number(parseMaxTtl(name, value, current)) >= Number(current.longestTtlMs)) return value;
      throw new RangeError(`${name} must cover the longest TTL that maxTtlMs allows, got ${value}`);
    },
    entries: { guard: "lenient" },
    // Only a valid value that is too low is replaced. Any other throws again here.
    replace: (value, current) =>
      Math.max(Number(parseMaxTtl("guard.maxTtlMs", value, current)), Number(current.longestTtlMs)),
    belongsIn: "the object guard",
  },

  onLost: { parse: parseCallback, entries: { keepAlive: "strict" }, belongsIn: "keepAlive()" },
  onExtend: { parse: parseCallback, entries: { keepAlive: "strict" } },
  onRetry: { parse: parseCallback, entries: { keepAlive: "strict" } },

  graceMs: { parse: numberFrom(0, UNLIMITED), entries: { shutdown: "strict" }, belongsIn: "shutdown()" },
  closeClients: { parse: parseFlag, entries: { shutdown: "strict" } },
};

/** `label` and `intent` are left out, because unrelated options such as `level` would count as misspellings of them. */
const SETTING_NAMES = Object.entries(OPTIONS)
  .filter(([name, { entries }]) => (entries.client ?? entries.acquire) && name !== "label" && name !== "intent")
  .map(([name]) => name);

const COMPAT = { isCompat: true, acceptsNull: true } as const;

export const ENTRIES: Readonly<Record<EntryName, Entry>> = {
  client: { title: "new Redlock()", strictNames: SETTING_NAMES },
  /** `RedlockEngine`, which programs reach through `createTestRedlock`. */
  engine: { title: "a test client", strictNames: SETTING_NAMES },
  guard: { title: "guard", prefix: "guard.", strictNames: ["maxTtlMs"], requires: "mode", isClosed: true },
  /** Also `tryAcquire` and `using`. */
  acquire: { title: "an acquire", strictNames: SETTING_NAMES },
  tryUsing: { title: "tryUsing()", strictNames: SETTING_NAMES, acceptsNull: true },
  extend: { title: "extend()", strictNames: SETTING_NAMES },
  takeOver: { title: "takeOver()" },
  keepAlive: { title: "keepAlive()", acceptsNull: true },
  shutdown: { title: "shutdown()", strictNames: ["closeClients"], isClosed: true },
  compatClient: { ...COMPAT, title: "new Redlock() of redlock-console/compat", acceptsNull: false },
  compatTestClient: { ...COMPAT, title: "a test client of redlock-console/compat" },
  /** Also `using`. */
  compatAcquire: { ...COMPAT, title: "an acquire of redlock-console/compat" },
  /** Also `release`. */
  compatExtend: { ...COMPAT, title: "an extend or release of redlock-console/compat" },
};
