import { DRIFT_FACTOR, marginMs, quorumOf } from "./arithmetic";
import type { LockIntent } from "./identity";
import { checkNoTimestamp } from "./option-values";
import { isGuardKey, isKeyLongerThan, KEY_BYTES_MAX } from "./resource-key";

/** Shortest ttl of a lock, milliseconds: with less, drift and round trips leave no validity. */
export const TTL_MS_MIN = 10;

/** Longest ttl of a lock with the restart guard, and of one that the console takes, milliseconds: one day. */
export const TTL_MS_MAX = 24 * 60 * 60 * 1000;

/** Time limit of a node that does not measure its round trips, milliseconds. */
export const NODE_TIMEOUT_MS = 50;

/** Default of `guard.maxTtlMs`, milliseconds. */
export const GUARDED_TTL_MS = 60_000;

/** One name, or several that are locked together. */
export type Resources = string | readonly string[];

/** The engine's settings. The first five have the names of node-redlock 5, so that its users only change the import. */
export interface Settings {
  /** The fraction of the TTL that is subtracted from a lock's validity to allow for clock drift. Default 0.01. */
  readonly driftFactor: number;
  /**
   * How often a failed acquire or `extend` is retried: 0 for a single attempt, -1 for no limit. Default 10, but
   * `tryAcquire` and `tryUsing` do not wait for a holder unless the call sets this or `waitMs`. Automatic extensions
   * ignore it, and retry while validity is left.
   */
  readonly retryCount: number;
  /** Time between two attempts, milliseconds. Default 200. */
  readonly retryDelay: number;
  /** Largest random deviation from `retryDelay`, up or down, milliseconds. Default 200. */
  readonly retryJitter: number;
  /**
   * The remaining validity at which `using` and `keepAlive` extend a lock, in milliseconds. It is clamped to between a
   * third and half of the TTL, which leaves time for retries and prevents continuous extension. Default 500.
   */
  readonly automaticExtensionThreshold: number;
  /**
   * The timeout of one request to one node, in milliseconds; an acquire or extension gets at most half its TTL. By
   * default, it adapts to each node's round trips, from 50 to 1000, and a call waits longer for votes that its quorum
   * needs. Setting it turns off both. Constructor only.
   */
  readonly nodeTimeoutMs: number;
  /**
   * The number of nodes that must grant a lock, from a majority to all of them. Default a majority. Constructor only.
   */
  readonly quorum: number;
  /** An acquire or extension fails unless it leaves more validity than this, in milliseconds. Default 0. */
  readonly minValidityMs: number;
  /** The most times that one lock may be extended, manually or automatically. Default no limit. */
  readonly maxExtensions: number;
  /**
   * The longest total hold time that extensions may reach, in milliseconds. An extension that would end later is
   * refused. Default no limit.
   */
  readonly maxHoldMs: number;
  /**
   * How far a node's clock may differ from the other nodes' clocks, in milliseconds, even if it is set while locks are
   * held. Twice this value is subtracted from every validity, and a node whose clock is further off may not vote.
   * Choose a value well above the round-trip time, since a clock can only be read to within half a round trip.
   * Constructor only.
   *
   * Default 0: nothing is subtracted, and only a node that is more than 500 ms off may not vote. A smaller clock step
   * then goes undetected, and can shorten a lock on that node by up to 1000 ms.
   */
  readonly clockErrorMs: number;
  /**
   * The longest TTL that a call may request, in milliseconds. Default no limit; with the restart guard,
   * `guard.maxTtlMs` or one day. Constructor only.
   */
  readonly maxTtlMs: number;
  /**
   * Whether each lock gets a `fencingToken`, a number that increases with every lock on a resource. It costs one more
   * round trip when the nodes issue different numbers. Default false.
   */
  readonly fencing: boolean;
  /**
   * Whether waiters in all processes get the lock in the order of their requests. Each node keeps a queue per resource,
   * and a release hands the key to the first waiter. A fair lock has exactly one resource. Clients without this setting
   * get the lock only when the queue is empty, when the lock expires, or when such a client releases it. Default false.
   */
  readonly fair: boolean;
  /**
   * How long a released fair lock stays reserved for the next waiter, in milliseconds; at most the TTL. A waiter that
   * has died delays the others by this time. Default four times the node timeout.
   */
  readonly handOverMs: number;
  /**
   * Whether `using`, and the end of an `await using` block, reject with a `LockLostError` if the lock was lost or
   * expired before its release. Default true. `tryUsing` does so unless the call itself sets this to false.
   */
  readonly rejectOnLost?: boolean;
  /**
   * The name of this process in the console, of 1 to 200 characters. Default the script's file name. Constructor only.
   */
  readonly clientName?: string;
  /**
   * Whether this process publishes its identity on the nodes, so that the console can name it as a holder and send it
   * release requests. With false, it writes no client record, does not subscribe to those requests, and uses fully
   * random tokens. Default true. Constructor only.
   */
  readonly identify?: boolean;
  /**
   * Text that the console shows with the lock and its wait, such as a job ID. It is truncated to 200 characters.
   * Default none.
   */
  readonly label?: string;
  /**
   * Tells the console that a permanent hold (`leader`) or an expiry without release (`expire`) is expected. With
   * `expire`, `shutdown` does not wait for the lock, and its expiry is no loss for the `lost` event and `rejectOnLost`,
   * unless it was being extended automatically. Default none.
   */
  readonly intent?: LockIntent;
}

/** Settings that must be the same for all calls of an engine. */
type ConstructorOnly = "nodeTimeoutMs" | "quorum" | "clockErrorMs" | "maxTtlMs" | "clientName" | "identify";

/** Settings for one call, which override those given to the constructor. */
export interface CallSettings extends Partial<Omit<Settings, ConstructorOnly>> {
  /**
   * Cancels the acquire, even during an attempt, and releases whatever was granted so far. It has no effect once the
   * lock is acquired. Default none.
   */
  readonly signal?: AbortSignal;
  /**
   * How long to keep trying to acquire, in milliseconds; at most one day. The number of attempts is then unlimited,
   * unless the call also sets `retryCount`. The first attempt is always made, but no retry starts that could not end in
   * time. Default 0: no deadline, so `retryCount` applies.
   */
  readonly waitMs?: number;
}

/**
 * The default of `handOverMs`, in multiples of the node timeout: enough for the notification to arrive and the acquire
 * to be sent.
 */
export const HAND_OVER_NODE_TIMEOUTS = 4;

/**
 * The settings of an engine, with defaults for those left out.
 *
 * @param membership number of configured nodes
 * @param given from `checkOptions`
 * @throws RangeError for settings that contradict each other or the number of nodes
 */
export function settingsFor(membership: number, given: Partial<Settings> = {}): Settings {
  const majority = quorumOf(membership);
  const settings = {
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
    rejectOnLost: true,
    handOverMs: Math.ceil(HAND_OVER_NODE_TIMEOUTS * (given.nodeTimeoutMs ?? NODE_TIMEOUT_MS)),
    ...given,
  };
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
 * @param given from `checkOptions`
 * @param defaults override the engine's where the call sets nothing, such as a `retryCount` of 0
 */
export function settingsOfCall(engine: Settings, given: CallSettings, defaults: Partial<Settings> = {}): Settings {
  const { signal: _signal, waitMs = 0, ...own } = given;
  return { ...engine, ...defaults, ...(waitMs > 0 && { retryCount: -1 }), ...own };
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
  checkNoTimestamp("The TTL", ttlMs);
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

/**
 * The upper bound of a request's timeout for a lock with this TTL, in milliseconds. The other half of the TTL is left
 * as validity.
 */
export function maxRequestTimeoutMs(ttlMs: number): number {
  return ttlMs / 2;
}
