// The traces of all servers of a cluster. A trace reads one server's commands with MONITOR, and its `keys` is null
// while it is not running. Times are monotonic milliseconds.

import type { Identification } from "@/lib/contract";
import { type Clock, sleep } from "@/lib/engine/core";
import type { Master } from "@/lib/masters";
import { earliestEnd, type KeyState } from "../mirror/key-state";
import type { KeyInterest, ServerKeys } from "./server-keys";
import { ServerTrace } from "./server-trace";
import type { TracedKey } from "./traced-key";

/** How long an action waits for the trace to reach its reading, and how often it checks. */
const CATCH_UP_MS_MAX = 500;
const CATCH_UP_STEP_MS = 1;

const NO_LIST =
  "CLIENT LIST is refused, so the state of connections is unknown; it needs the ACL permission +client|list";

/** A key, with the running trace that follows it. */
interface FoundKey {
  readonly trace: ServerTrace;
  readonly keys: ServerKeys;
  readonly key: TracedKey;
}

export class ServerTraces {
  all: readonly ServerTrace[] = [];
  readonly #masters: readonly Master[];
  readonly #clock: Clock;
  readonly #createInterest: (node: string, nodeIndex: number) => KeyInterest;

  constructor(
    masters: readonly Master[],
    clock: Clock,
    createInterest: (node: string, nodeIndex: number) => KeyInterest,
  ) {
    this.#masters = masters;
    this.#clock = clock;
    this.#createInterest = createInterest;
  }

  /**
   * Updates the traces after restarts, failovers and new shards. Replicas are not traced, since they see only the
   * connection of their primary.
   */
  update(): void {
    const before = this.all;
    this.all = this.#masters.flatMap((master, index) =>
      (master.status().replica ? [] : (master.listTracedServers?.() ?? [])).map((server) => {
        const trace =
          this.find(master.id, server.id) ??
          new ServerTrace(master.id, server, this.#clock, this.#createInterest(master.id, index));
        trace.update(server);
        return trace;
      }),
    );
    for (const trace of before) if (!this.all.includes(trace)) trace.close();
  }

  get isRunning(): boolean {
    return this.all.some(({ keys }) => keys !== null);
  }

  isTraced(node: string): boolean {
    return this.all.some((trace) => trace.node === node && trace.keys !== null);
  }

  stop(): void {
    for (const trace of this.all) trace.close();
  }

  /** Reports expiries, and forgets what is old. */
  review(now: number): void {
    for (const { keys, connections } of this.all) {
      keys?.review(now);
      connections.forgetOld(now);
    }
  }

  /** Lists the clients of each server, unless that was done within `maxAgeMs`. @returns whether any was asked */
  async listClients(maxAgeMs: number): Promise<boolean> {
    this.update();
    return (await Promise.all(this.all.map((trace) => trace.listClients(maxAgeMs)))).includes(true);
  }

  /** Continues from a reading that contradicts the trace, as after an eviction. */
  continueFromReading(node: string, resource: string, reading: KeyState): void {
    this.findKey(node, resource)?.keys.reset(resource, earliestEnd(reading), this.#clock.now());
  }

  /**
   * Waits briefly for the trace of a key, which lags behind the server.
   *
   * @returns whether it has shown every command until now
   */
  async catchUp(node: string, resource: string): Promise<boolean> {
    const clock = this.#clock;
    const now = clock.now();
    const keys = this.findKey(node, resource)?.keys;
    if (keys === undefined) return false;
    // The trace shows a script when the next command marks its end.
    const master = this.#masters.find(({ id }) => id === node);
    await master?.readExpiry?.(resource);
    void master?.readExpiry?.(resource);
    while (keys.readUntil < now && clock.now() - now < CATCH_UP_MS_MAX) await sleep(clock, CATCH_UP_STEP_MS);
    // The node may read another server by now.
    this.update();
    return keys.readUntil >= now && this.findKey(node, resource)?.keys === keys;
  }

  /** Whether a trace shows that a key was deleted between some time and now. */
  async wasDeletedSince(node: string, resource: string, since: number): Promise<boolean> {
    const key = this.findKey(node, resource)?.key;
    if (key === undefined) return false;
    await this.catchUp(node, resource);
    return key.wasDeletedSince(since);
  }

  find(node: string, serverId: string): ServerTrace | undefined {
    return this.all.find((trace) => trace.node === node && trace.server.id === serverId);
  }

  /**
   * Finds the running trace that follows a key. If the key has moved between shards, it is the trace that saw it last.
   */
  findKey(node: string, resource: string): FoundKey | undefined {
    let found: FoundKey | undefined;
    for (const trace of this.all) {
      const { keys } = trace;
      const key = trace.node === node ? keys?.find(resource) : undefined;
      if (keys && key && key.usedAt >= (found?.key.usedAt ?? key.usedAt)) found = { trace, keys, key };
    }
    return found;
  }

  /** Whether traces have received and understood every command on a key since some time, on all servers that answer. */
  isUnbroken(resource: string, since: number): boolean {
    let isFollowed = false;
    for (const { keys, server } of this.all) {
      if (keys === null && server.isDown) continue;
      const key = keys?.find(resource);
      if (!keys?.showsScripts || (key ?? keys).completeFrom > since) return false;
      isFollowed ||= key?.isUnderstood === true;
    }
    return isFollowed;
  }

  /** Whether a server with another run ID now answers at that address. */
  hasRestarted(serverId: string): boolean {
    const [address] = serverId.split(" ");
    return this.all.some(
      ({ server }) => !server.isDown && server.id !== serverId && server.id.startsWith(`${address} `),
    );
  }

  /** The state of a node's continuous trace. In a Redis Cluster it is that of the worst shard. */
  describe(node: string, epochOffsetMs: number): Identification {
    const own = this.all.filter((trace) => trace.node === node);
    if (own.length === 0)
      return { state: "refused", since: null, reason: "a replica does not see the clients of its primary" };
    const stop = own.find((trace) => trace.stop !== null)?.stop;
    if (stop)
      return {
        state: stop.kind === "refused" ? "refused" : "paused",
        since: Math.round(stop.since + epochOffsetMs),
        reason: stop.reason,
      };
    if (own.some(({ server }) => server.isDown))
      return { state: "paused", since: null, reason: "the server cannot be reached" };
    const reason = own.some(({ isListRefused }) => isListRefused) ? NO_LIST : null;
    return { state: own.every(({ isWatching }) => isWatching) ? "on" : "starting", since: null, reason };
  }
}
