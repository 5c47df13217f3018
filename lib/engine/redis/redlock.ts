import { channel } from "node:diagnostics_channel";
import { GUARDED_TTL_MS, RedlockClient } from "@/lib/engine/core";
import { checkSettings } from "./check-settings";
import { DatabaseNodes } from "./database-nodes";
import type { GivenClient, IoredisClient } from "./given-clients";
import { isFullMode } from "./guard/guard";
import { EngineIdentity } from "./identity/engine-identity";
import { printWarning, warnOfOption } from "./option-warning";
import type { RedlockSettings } from "./settings";
import { systemClock, systemRandom } from "./system";

const CHANNELS = {
  acquire: channel("redlock:acquire"),
  extend: channel("redlock:extend"),
  release: channel("redlock:release"),
};

/**
 * The third argument of node-redlock's constructor. The scripts cannot be replaced: a function throws a TypeError, and
 * other values are ignored.
 */
export interface ScriptSettings {
  readonly acquireScript?: unknown;
  readonly extendScript?: unknown;
  readonly releaseScript?: unknown;
}

/**
 * A client that acquires locks on a quorum of independent Redis masters. Its method and setting names are those of
 * node-redlock 5.
 *
 * ```ts
 * const redlock = new Redlock([new Redis(6379), new Redis(6380), "redis://127.0.0.1:6381"]);
 * await redlock.using(["orders:42"], 10_000, async (signal) => { … });
 * ```
 *
 * The given clients are not used for locks. Each is duplicated with options that are safe for locks, and with the same
 * address, database, TLS, login and key prefix.
 */
export class Redlock extends RedlockClient {
  /** The given ioredis clients. */
  readonly clients: ReadonlySet<IoredisClient>;

  /**
   * @param given one client or URL per independent master, or one ioredis Cluster per independent cluster
   * @throws RangeError or TypeError for a bad setting, URL or client, for an empty list, and for two clients with one address, even with different
   *   databases
   */
  constructor(given: Iterable<GivenClient>, settings: RedlockSettings = {}, scripts: ScriptSettings = {}) {
    if (typeof given === "string" || given?.[Symbol.iterator] === undefined)
      throw new TypeError("clients must be a list, also for one server: new Redlock([client])");
    // node-redlock ignores scripts that are not functions.
    const changed = Object.entries(scripts).find(([, script]) => typeof script === "function");
    if (changed !== undefined)
      throw new TypeError(`${changed[0]} cannot be changed: remove it from the third argument`);
    const checked = checkSettings(settings);
    const { guard, coalesce: _coalesce, ...engineSettings } = checked;
    const identity = checked.identify === false ? undefined : new EngineIdentity(checked.clientName);
    const nodes = new DatabaseNodes([...given], checked);
    try {
      super(nodes, {
        clock: systemClock,
        random: systemRandom,
        identity,
        channels: CHANNELS,
        waitsForQuorum: true,
        wallClock: Date.now,
        settings: engineSettings,
        guard: settings.guard,
        guardedTtlMs: guard !== undefined && isFullMode(guard.mode) ? (guard.maxTtlMs ?? GUARDED_TTL_MS) : undefined,
        warnOfOption,
        clientOf: (node) => nodes.current.clientOf(node),
        currentNodes: () => nodes.currentNodes(),
      });
    } catch (error) {
      void nodes.disconnect();
      throw error;
    }
    this.events.onUnheardWarning = printWarning;
    this.clients = nodes.current.clients;
  }
}
