import type { EngineOptions } from "./engine";
import type { EventName, Listener, RedlockWarning } from "./events";
import { checkFlag, checkUnknown } from "./options";
import type { Fault, LockNode } from "./ports";
import { RedlockEngine } from "./redlock";
import type { NodeId } from "./units";

/** A risk that does not prevent a node from voting. */
export interface NodeWarning {
  readonly code: "eviction_policy" | "keys_evicted" | "cluster_mode" | "clock_offset" | "check_unavailable";
  readonly message: string;
}

/** The last known state of one node. */
export interface NodeStatus {
  readonly node: NodeId;
  /** Whether a vote of it would count now. Acquires send nothing to a node for which this is false. */
  readonly isVoting: boolean;
  readonly condition:
    | "admitted"
    | "quarantined"
    | "drained"
    | "config_mismatch"
    | "unsafe"
    | "clock"
    | "degraded"
    | "unreachable";
  /** How long the restart guard keeps the node from voting, milliseconds; 0 = it does not. */
  readonly quarantinedForMs: number;
  /** Problems, each a sentence with the next step for the operator. */
  readonly faults: readonly string[];
  readonly warnings?: readonly NodeWarning[];
}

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
  /** @param closesClients also those that the program has given */
  close(closesClients: boolean): Promise<void>;
}

export interface ShutdownOptions {
  /** How long to wait for the program to release its locks, milliseconds. Default 5000. */
  readonly graceMs?: number;
  /** With false, the given clients stay open for the rest of the program. Default true. */
  readonly closeClients?: boolean;
}

const GRACE_MS = 5000;

/**
 * What `Redlock` and its double for tests have in common: an engine that owns its connections. Neither adds private members, so that TypeScript accepts
 * the double wherever a program expects `Redlock`.
 */
export class RedlockClient extends RedlockEngine {
  readonly #group: NodeGroup;
  #closing: Promise<void> | null = null;

  constructor(group: NodeGroup, options: EngineOptions) {
    // The clients of node-redlock queue commands until they are connected. These connections do not, so the first call waits instead.
    super(group.nodes, { ...options, firstContact: group.firstContact });
    this.#group = group;
    group.onFault((error) => this.events.emit("error", error));
    const reported = new Set<string>();
    group.onWarning?.((warning) => {
      const id = `${warning.code} ${warning.node}`;
      if (reported.has(id) || !this.events.has("warning")) return;
      reported.add(id);
      this.events.emit("warning", warning);
    });
  }

  /** See `RedlockEvents`. An `error` without a listener is ignored. A listener that throws or rejects causes a `warning` and affects no lock. */
  on<Name extends EventName>(event: Name, listener: Listener<Name>): this {
    return this.listen(event, listener, false);
  }

  once<Name extends EventName>(event: Name, listener: Listener<Name>): this {
    return this.listen(event, listener, true);
  }

  off<Name extends EventName>(event: Name, listener: Listener<Name>): this {
    this.events.remove(event, listener);
    return this;
  }

  addListener<Name extends EventName>(event: Name, listener: Listener<Name>): this {
    return this.on(event, listener);
  }

  removeListener<Name extends EventName>(event: Name, listener: Listener<Name>): this {
    return this.off(event, listener);
  }

  /** The last known state of each node. Needs no request. */
  status(): readonly NodeStatus[] {
    return this.#group.status();
  }

  /**
   * With the restart guard: lets every node vote at once. Only safe while no client can hold a lock, as before the first start of a program.
   */
  bootstrap(): Promise<readonly BootstrapResult[]> {
    return this.#group.firstContact.then(() => this.#group.bootstrap());
  }

  /**
   * Refuses waiters and later calls, aborts the signal of every lock, waits up to `graceMs` for their release, then closes the connections. After that time
   * a lock whose `using` function still runs is left to expire, and the others are released. Locks with `intent: "expire"` are left alone.
   *
   * @throws TypeError for a misspelled or invalid `closeClients`, before anything is closed. Never rejects.
   */
  shutdown({ graceMs = GRACE_MS, closeClients = true, ...others }: ShutdownOptions = {}): Promise<void> {
    for (const name of Object.keys(others)) checkUnknown(name, ["closeClients"]);
    checkFlag("closeClients", closeClients);
    this.#closing ??= this.endLocks(graceMs).then(() => (closeClients ? this.quit() : this.#close(false)));
    return this.#closing;
  }

  /** Closes its connections and, as in node-redlock, the given clients. Locks still held expire. Calls that wait for a lock fail. */
  quit(): Promise<void> {
    return this.#close(true);
  }

  async #close(closesClients: boolean): Promise<void> {
    this.events.clear("error");
    this.stopWaiting();
    await this.#group.close(closesClients);
  }
}
