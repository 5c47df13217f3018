import { checkOptions } from "./check-options";
import type { EngineOptions } from "./engine";
import type { EventName, Listener, RedlockWarning } from "./events";
import type { Fault, LockNode } from "./ports";
import { RedlockEngine } from "./redlock";
import type { NodeId } from "./units";

/** A risk on one node that does not prevent the node from voting. */
export interface NodeWarning {
  /**
   * The kind of risk.
   * - `eviction_policy`: the node's `maxmemory-policy` allows it to evict locks.
   * - `keys_evicted`: the node has evicted keys in the last ten minutes.
   * - `cluster_mode`: the node is part of a Redis Cluster.
   * - `unguarded`: the restart guard cannot keep its marker on the node, which votes without it.
   * - `clock_offset`: the node's clock differs from those of the other nodes.
   * - `check_unavailable`: some safety checks cannot be made on the node.
   */
  readonly code:
    | "eviction_policy"
    | "keys_evicted"
    | "cluster_mode"
    | "unguarded"
    | "clock_offset"
    | "check_unavailable";
  /** The risk in words, for people. Programs should compare `code`. */
  readonly message: string;
}

/** The last known state of one node (an independent Redis master), as returned by `status()`. */
export interface NodeStatus {
  /** The node's name, usually its address. */
  readonly node: NodeId;
  /** Whether the node's vote would count toward a quorum now. */
  readonly isVoting: boolean;
  /**
   * Whether the node may vote, and if not, why.
   * - `admitted`: it may vote.
   * - `degraded`: it may vote, but has a problem that `faults` describes, such as refusing writes.
   * - `quarantined`: the restart guard excludes it, because it may have lost keys or has not been verified yet.
   * - `drained`: an operator has taken it out of service.
   * - `config_mismatch`: its restart guard state does not match this client's configuration.
   * - `unsafe`: it is not an independent master, could lose keys early, or denies required commands.
   * - `clock`: its clock is too far from those of the other nodes.
   * - `unreachable`: it is disconnected or does not respond.
   */
  readonly condition:
    | "admitted"
    | "quarantined"
    | "drained"
    | "config_mismatch"
    | "unsafe"
    | "clock"
    | "degraded"
    | "unreachable";
  /**
   * How much longer the restart guard keeps the node from voting, in milliseconds. It is 0 without a quarantine, and
   * also while the node has not been verified yet.
   */
  readonly quarantinedForMs: number;
  /** The node's problems, each as a sentence with the next step for the operator. Empty for a healthy node. */
  readonly faults: readonly string[];
  /** Risks that do not prevent the node from voting. */
  readonly warnings?: readonly NodeWarning[];
}

/** The result of `bootstrap()` on one node: `kind` is `done`, or says why the node could not be admitted. */
export type BootstrapResult = { readonly node: NodeId } & ({ readonly kind: "done" } | Fault);

/** The nodes of one client and their connections. */
export interface NodeGroup {
  readonly nodes: readonly LockNode[];
  /** Resolves when every node has connected or failed to. */
  readonly firstContact: Promise<void>;
  /** Calls back when the votes of a node no longer count, or never did. */
  onFault(listener: (error: Error) => void): void;
  /** May repeat a warning: the client emits it once per node and code. */
  onWarning?(listener: (warning: RedlockWarning) => void): void;
  status(): readonly NodeStatus[];
  bootstrap(): Promise<readonly BootstrapResult[]>;
  /**
   * Closes the group's connections.
   * @param closesClients whether to also close the Redis clients that the program passed in
   */
  close(closesClients: boolean): Promise<void>;
}

/** The options of `shutdown()`. */
export interface ShutdownOptions {
  /** How long to wait for the program to release its locks, milliseconds. Default 5000. */
  readonly graceMs?: number;
  /** Whether to also close the Redis clients that were passed to the constructor. Default true. */
  readonly closeClients?: boolean;
}

const GRACE_MS = 5000;

/**
 * What `Redlock` and its double for tests have in common: an engine that owns its connections. Neither adds private members, so that TypeScript accepts
 * the double wherever a program expects `Redlock`.
 */
export class RedlockClient extends RedlockEngine {
  readonly #group: NodeGroup;
  readonly #warnOfOption: EngineOptions["warnOfOption"];
  #closing: Promise<void> | null = null;

  constructor(group: NodeGroup, options: EngineOptions) {
    // The clients of node-redlock queue commands until they are connected. These connections do not, so the first call waits instead.
    super(group.nodes, { ...options, firstContact: group.firstContact });
    this.#group = group;
    this.#warnOfOption = options.warnOfOption;
    group.onFault((error) => this.events.emit("error", error));
    const reported = new Set<string>();
    group.onWarning?.((warning) => {
      const id = `${warning.code} ${warning.node}`;
      if (reported.has(id)) return;
      // Otherwise a later listener still gets the warning.
      if (this.events.has("warning")) reported.add(id);
      this.events.emit("warning", warning);
    });
  }

  /**
   * Adds a listener for one of the `RedlockEvents`. An `error` event without a listener is ignored. A listener that
   * throws or rejects causes a `warning` event and affects no lock.
   */
  on<Name extends EventName>(event: Name, listener: Listener<Name>): this {
    return this.listen(event, listener, false);
  }

  /** Adds a listener for only the next occurrence of one of the `RedlockEvents`. */
  once<Name extends EventName>(event: Name, listener: Listener<Name>): this {
    return this.listen(event, listener, true);
  }

  /** Removes a listener. If it was added several times, only the latest registration is removed. */
  off<Name extends EventName>(event: Name, listener: Listener<Name>): this {
    this.events.remove(event, listener);
    return this;
  }

  /** Adds a listener for one of the `RedlockEvents`. An alias of `on`. */
  addListener<Name extends EventName>(event: Name, listener: Listener<Name>): this {
    return this.on(event, listener);
  }

  /** Removes a listener. An alias of `off`. */
  removeListener<Name extends EventName>(event: Name, listener: Listener<Name>): this {
    return this.off(event, listener);
  }

  /** The last known state of each node. Needs no request. */
  status(): readonly NodeStatus[] {
    return this.#group.status();
  }

  /**
   * Ends the restart guard's quarantine on every node, so that the nodes may vote at once. This is safe only while no
   * client can hold a lock, such as on first deployment.
   * @returns one result per node
   */
  bootstrap(): Promise<readonly BootstrapResult[]> {
    return this.#group.firstContact.then(() => this.#group.bootstrap());
  }

  /**
   * Shuts down gracefully: refuses waiting and later acquires, aborts the signal of every lock, waits up to `graceMs`
   * (default 5000 milliseconds) for the locks to be released, then closes the connections.
   *
   * A lock that the program has not released after `graceMs` counts as lost, and its keys are left to expire. A lock
   * with `intent: "expire"` is left alone, unless `using` holds it: its signal does not abort, and it is not awaited.
   *
   * @throws TypeError or RangeError for an invalid option, before anything is closed. The promise never rejects.
   */
  shutdown(options: ShutdownOptions = {}): Promise<void> {
    const { graceMs = GRACE_MS, closeClients = true } = checkOptions(
      "shutdown",
      options,
      this.#warnOfOption,
      this.settings,
    );
    this.#closing ??= this.endLocks(graceMs).then(() => (closeClients ? this.quit() : this.#close(false)));
    return this.#closing;
  }

  /**
   * Closes the engine's connections and, as in node-redlock, the Redis clients that were passed to the constructor.
   * Held locks are not released, and expire. Calls that are waiting for a lock fail.
   */
  quit(): Promise<void> {
    return this.#close(true);
  }

  async #close(closesClients: boolean): Promise<void> {
    this.events.clear("error");
    this.stopWaiting();
    await this.#group.close(closesClients);
  }
}
