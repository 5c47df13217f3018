import { DRIFT_FACTOR, marginMs, quorumOf } from "./arithmetic";
import type { LockIntent } from "./identity";
import { nearestName } from "./near-names";
import { isGuardKey, isKeyLongerThan, KEY_BYTES_MAX } from "./resource-key";

/** Shortest ttl of a lock, milliseconds: with less, drift and round trips leave no validity. */
export const TTL_MS_MIN = 10;

/** Longest ttl of a lock with the restart guard, and of one that the console takes, milliseconds: one day. */
export const TTL_MS_MAX = 24 * 60 * 60 * 1000;

/** Time limit of a node that does not measure its round trips, milliseconds. */
export const NODE_TIMEOUT_MS = 50;

/** Longest `clientName` and `label`, in UTF-16 units. */
const TEXT_LENGTH_MAX = 200;

/** One name, or several that are locked together. */
export type Resources = string | readonly string[];

/** How an engine behaves. The first five have the names of node-redlock 5, so that only imports change for its users. */
export interface Settings {
  /** Allowed drift between clocks as a fraction of the ttl. Default 0.01. */
  readonly driftFactor: number;
  /** Attempts after the first one; 0 = only one attempt, -1 = no limit. Default 10. */
  readonly retryCount: number;
  /** Time between two attempts, milliseconds. Default 200. */
  readonly retryDelay: number;
  /** Largest random deviation from `retryDelay`, up or down, milliseconds. Default 200. */
  readonly retryJitter: number;
  /**
   * `using` extends the lock when this much of its validity is left, milliseconds; but always between a third and half of the ttl, since a threshold near
   * the ttl would extend without a pause. Default 500.
   */
  readonly automaticExtensionThreshold: number;
  /**
   * Time limit of one request to one node, milliseconds; never more than half the ttl. Left out, it follows the measured round trips of each node: 50 for a
   * near node, about three round trips for a distant one.
   */
  readonly nodeTimeoutMs: number;
  /** Grants needed, at least a majority of the configured nodes. Default a majority. */
  readonly quorum: number;
  /** A lock with no more validity than this left counts as not acquired, milliseconds. Default 0. */
  readonly minValidityMs: number;
  /** Extensions per lock. Default no limit. */
  readonly maxExtensions: number;
  /** How long one lock may be held in total, with extensions, milliseconds. Default no limit. */
  readonly maxHoldMs: number;
  /**
   * How far the clock of a node may be from the others', milliseconds, even after it was set while locks are held. Twice this is subtracted from every
   * validity, and a node whose clock is further off has no vote. Choose it well above the round trip: a clock can only be read to half a round trip.
   *
   * Default 0: nothing is subtracted, and only a node that is more than 500 ms off has no vote. A smaller step of a clock is then not detected, and can
   * shorten a lock on that node by up to 1000 ms.
   */
  readonly clockErrorMs: number;
  /** Longest ttl accepted, milliseconds. Default no limit. */
  readonly maxTtlMs: number;
  /** Every lock gets a fencing token. That takes one more round trip when the nodes issue different numbers. Default false. */
  readonly fencing: boolean;
  /**
   * Waiters of all processes get the lock in the order in which they came: each node keeps a queue per resource, and a release hands the key to its head.
   * One resource per lock. Clients without this setting get the lock only when the queue is empty, or when a lock expires or is released by a client
   * without this setting. Default false.
   */
  readonly fair: boolean;
  /**
   * How long a key stays handed over to a waiter that does not acquire it, milliseconds: a waiter that has died costs the others this much time. Default
   * four times `nodeTimeoutMs`; never more than the ttl.
   */
  readonly handOverMs: number;
  /** `using` rejects with a LockLostError when the lock was lost before its routine ended. Default false. */
  readonly rejectOnLost?: boolean;
  /** The name of this process in the console. */
  readonly clientName?: string;
  /** With false there is no client record and no subscription, and tokens are fully random. Default true. */
  readonly identify?: boolean;
  /** Free text shown with the lock and its wait, such as a job ID. Truncated to 200 characters. */
  readonly label?: string;
  /** Tells the console that a long hold, or a lock that outlives its process, is expected. Does not affect locking. */
  readonly intent?: LockIntent;
}

/** Settings that must be the same for all calls of an engine. */
const SHARED = [
  "nodeTimeoutMs",
  "quorum",
  "clockErrorMs",
  "maxTtlMs",
  "clientName",
  "identify",
] as const satisfies readonly (keyof Settings)[];

/** Settings of one call that differ from the engine's. */
export interface CallSettings extends Partial<Omit<Settings, (typeof SHARED)[number]>> {
  /** Ends the wait, also during an attempt. What was granted until then is released. */
  readonly signal?: AbortSignal;
  /**
   * Keeps trying for this long, milliseconds; without limit of attempts unless the call has its own `retryCount`. 0 = no deadline. There is always a first
   * attempt. No later attempt starts that could not end in time.
   */
  readonly waitMs?: number;
}

const RULES = {
  driftFactor: { least: 0, most: 0.5 },
  retryCount: { least: -1, most: Number.MAX_SAFE_INTEGER, isInteger: true },
  retryDelay: { least: 0, most: TTL_MS_MAX },
  retryJitter: { least: 0, most: TTL_MS_MAX },
  automaticExtensionThreshold: { least: 0, most: TTL_MS_MAX },
  nodeTimeoutMs: { least: 1, most: 60_000 },
  quorum: { least: 1, most: Number.MAX_SAFE_INTEGER, isInteger: true },
  minValidityMs: { least: 0, most: TTL_MS_MAX },
  maxExtensions: { least: 0, most: Number.POSITIVE_INFINITY, isInteger: true },
  maxHoldMs: { least: TTL_MS_MIN, most: Number.POSITIVE_INFINITY },
  clockErrorMs: { least: 0, most: 60_000 },
  maxTtlMs: { least: TTL_MS_MIN, most: Number.MAX_SAFE_INTEGER, isInteger: true },
  handOverMs: { least: 1, most: TTL_MS_MAX, isInteger: true },
} as const satisfies Record<
  Exclude<keyof Settings, "fencing" | "fair" | "rejectOnLost" | "clientName" | "identify" | "label" | "intent">,
  Range
>;

/** Without `label` and `intent`: unrelated options such as `level` would count as misspellings. */
const SETTING_NAMES = [
  ...Object.keys(RULES),
  "fencing",
  "fair",
  "rejectOnLost",
  "signal",
  "waitMs",
  "guard",
  "coalesce",
  "clientName",
  "identify",
];

/** Default of `handOverMs` in multiples of the node time limit: enough for the notification to arrive and the acquire to be sent. */
export const HAND_OVER_LIMITS = 4;

interface Range {
  readonly least: number;
  readonly most: number;
  readonly isInteger?: boolean;
}

/**
 * The settings of an engine, with defaults for those left out.
 *
 * @param membership number of configured nodes
 * @throws RangeError or TypeError that names the setting and the value received
 */
export function settingsFor(membership: number, given: Partial<Settings> = {}): Settings {
  const majority = quorumOf(membership);
  const settings = merge(
    {
      driftFactor: DRIFT_FACTOR,
      retryCount: 10,
      retryDelay: 200,
      retryJitter: 200,
      automaticExtensionThreshold: 500,
      nodeTimeoutMs: NODE_TIMEOUT_MS,
      quorum: majority,
      minValidityMs: 0,
      maxExtensions: Number.POSITIVE_INFINITY,
      maxHoldMs: Number.POSITIVE_INFINITY,
      clockErrorMs: 0,
      maxTtlMs: Number.MAX_SAFE_INTEGER,
      fencing: false,
      fair: false,
      handOverMs: Math.ceil(HAND_OVER_LIMITS * (given.nodeTimeoutMs ?? NODE_TIMEOUT_MS)),
    },
    given,
  );
  if (settings.quorum < majority || settings.quorum > membership) {
    // redlock-universal accepted 2 of 4: two holders at once.
    throw new RangeError(`quorum must be between ${majority} and ${membership}, got ${settings.quorum}`);
  }
  if (settings.maxTtlMs <= marginMs(settings.maxTtlMs, settings)) {
    const { clockErrorMs, maxTtlMs } = settings;
    throw new RangeError(`clockErrorMs leaves no validity within maxTtlMs (${maxTtlMs}), got ${clockErrorMs}`);
  }
  return settings;
}

/**
 * The engine's settings, overridden by those of one call.
 *
 * @param defaults override the engine's where the call sets nothing, such as a `retryCount` of 0
 * @throws RangeError or TypeError that names the setting and the value received
 */
export function settingsOfCall(engine: Settings, given: CallSettings, defaults: Partial<Settings> = {}): Settings {
  const { signal: _signal, waitMs = 0, ...own } = given;
  for (const name of SHARED) {
    const value = (given as Partial<Settings>)[name];
    // Ignoring it would be worse: the caller would believe in a quorum that is not used.
    if (value !== undefined && value !== engine[name]) {
      throw new TypeError(
        `${name} must be set for the engine, not for one call, got ${value} instead of ${engine[name]}`,
      );
    }
  }
  checkRange("waitMs", waitMs, { least: 0, most: TTL_MS_MAX });
  return merge(merge(engine, waitMs > 0 ? { ...defaults, retryCount: -1 } : defaults), own);
}

/**
 * @param bytesMax longest name, bytes of UTF-8
 * @returns the resources without duplicates and sorted, so that all clients lock several resources in one order
 * @throws TypeError for an empty list or name; RangeError for a name longer than a Redis key can be, or with the prefix of the engine's own keys
 */
export function checkResources(given: Resources, bytesMax: number = KEY_BYTES_MAX): readonly string[] {
  const resources = typeof given === "string" ? [given] : given;
  if (!Array.isArray(resources))
    throw new TypeError(`resources must be a name or an array of names, got ${typeof resources}`);
  if (resources.length === 0) throw new TypeError("resources must name at least one resource, got an empty list");
  for (const resource of resources) {
    if (typeof resource !== "string" || resource === "") {
      throw new TypeError(`resources must be non-empty strings, got ${JSON.stringify(resource)}`);
    }
    if (isKeyLongerThan(resource, bytesMax)) {
      throw new RangeError(`resources must be at most ${bytesMax} bytes long each`);
    }
    if (isGuardKey(resource)) {
      throw new RangeError(`resources must not begin with the reserved prefix redlock:{guard}:, got ${resource}`);
    }
  }
  return resources.length === 1 ? [...resources] : [...new Set(resources)].sort();
}

/** @throws RangeError or TypeError unless it is an integer from `TTL_MS_MIN` to `maxTtlMs` that leaves a validity */
export function checkTtl(ttlMs: number, settings: Settings): void {
  // The message of node-redlock, which programs compare.
  if (!Number.isInteger(ttlMs)) throw new TypeError("Duration must be an integer value in milliseconds.");
  if (ttlMs < TTL_MS_MIN || ttlMs > settings.maxTtlMs) {
    const range = `ttlMs must be an integer from ${TTL_MS_MIN} to ${settings.maxTtlMs}, got ${ttlMs}`;
    throw new RangeError(ttlMs < TTL_MS_MIN ? range : `${range}: raise maxTtlMs, or guard.maxTtlMs of all clients`);
  }
  const takenOffMs = marginMs(ttlMs, settings);
  if (ttlMs - takenOffMs > settings.minValidityMs) return;
  throw new RangeError(
    `ttlMs must be longer, got ${ttlMs}: ${takenOffMs}ms is deducted for clock drift (clockErrorMs is ` +
      `${settings.clockErrorMs}), and more than ${settings.minValidityMs}ms must remain (minValidityMs)`,
  );
}

/** Upper bound of a request's time limit for a lock of this ttl, milliseconds. The rest of the ttl is left as validity. */
export function answerMsMax(ttlMs: number): number {
  return ttlMs / 2;
}

/** An absent or undefined setting keeps the value of `base`. Any other value must be in range. */
function merge(base: Settings, given: Partial<Settings>): Settings {
  const merged: { -readonly [Name in keyof Settings]: Settings[Name] } = { ...base };
  // Loops over `given`, which has one or two settings in most calls, not over all settings.
  for (const key of Object.keys(given) as (keyof Settings)[]) {
    const value = given[key];
    if (value === undefined) continue;
    if (key === "fencing" || key === "fair" || key === "rejectOnLost" || key === "identify") {
      checkFlag(key, value);
      merged[key] = value as boolean;
    } else if (key === "label") {
      merged.label = parseLabel(value);
    } else if (key === "intent") {
      merged.intent = parseIntent(value);
    } else if (key === "clientName") {
      merged.clientName = parseClientName(value);
    } else if (RULES[key] !== undefined) {
      checkRange(key, value, RULES[key]);
      merged[key] = value as number;
    } else checkUnknown(key);
  }
  return merged;
}

/**
 * node-redlock ignores settings that it does not know, and programs pass some that belong to other libraries. So only a name that is nearly one of ours is
 * refused: it is a mistake, and without its effect the program would run with a default that its author did not choose.
 */
export function checkUnknown(name: string, known: readonly string[] = SETTING_NAMES): void {
  const nearest = nearestName(name, known);
  if (nearest !== null) throw new TypeError(`unknown setting ${name}: did you mean ${nearest}?`);
}

/** A label often comes from job data, so a missing, numeric or long one must not fail the acquire. */
function parseLabel(value: unknown): string | undefined {
  if (value === null || value === "") return undefined;
  if (typeof value === "number" || typeof value === "bigint") return parseLabel(String(value));
  if (typeof value !== "string") throw new TypeError(`label must be a string, got ${typeof value}`);
  if (value.length <= TEXT_LENGTH_MAX) return value;
  return `${value.slice(0, TEXT_LENGTH_MAX - 1).replace(/[\uD800-\uDBFF]$/, "")}…`;
}

function parseIntent(value: unknown): LockIntent {
  if (value === "leader" || value === "expire") return value;
  throw new TypeError(`intent must be "leader" or "expire", got ${typeof value === "string" ? value : typeof value}`);
}

function parseClientName(value: unknown): string {
  if (typeof value !== "string") throw new TypeError(`clientName must be a string, got ${typeof value}`);
  if (value.length >= 1 && value.length <= TEXT_LENGTH_MAX) return value;
  throw new RangeError(`clientName must have 1 to ${TEXT_LENGTH_MAX} characters, got ${value.length}`);
}

export function checkFlag(name: string, value: unknown): void {
  if (typeof value !== "boolean") throw new TypeError(`${name} must be true or false, got ${typeof value}`);
}

function checkRange(name: string, value: unknown, { least, most, isInteger = false }: Range): void {
  if (typeof value !== "number") throw new TypeError(`${name} must be a number, got ${typeof value}`);
  const isWhole = !isInteger || Number.isInteger(value) || value === Number.POSITIVE_INFINITY;
  if (value >= least && value <= most && isWhole) return;
  throw new RangeError(
    `${name} must be ${isInteger ? "an integer" : "a number"} from ${least} to ${most}, got ${value}`,
  );
}
