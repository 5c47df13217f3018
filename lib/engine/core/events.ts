import type { LockLostError } from "./errors";
import type { ReleaseOutcome } from "./outcomes";

/** The argument of the `warning` event: a risk that does not prevent locking. */
export interface RedlockWarning {
  /** The kind of risk: the `code` of a `NodeWarning`, or `listener_failed` when an event listener threw or rejected. */
  readonly code: string;
  /** The risk in words, for people. Programs should compare `code`. */
  readonly message: string;
  /** What the listener threw. Set only for `listener_failed`. */
  readonly cause?: unknown;
  /** The name of the node that the warning concerns, if it concerns one. */
  readonly node?: string;
}

/**
 * The events of `Redlock`, each with its listener's argument. None contains a token or a `Lock`, so all are safe to
 * log.
 */
export interface RedlockEvents {
  /** A lock was acquired or taken over. */
  acquired: {
    /** The names of the locked resources. */
    readonly resources: readonly string[];
    /** How long the lock may be relied on from now, in milliseconds. */
    readonly validityMs: number;
    /** The number of attempts that the acquire took. */
    readonly attempts: number;
    /** The lock's fencing token; null if it has none. */
    readonly fencingToken: number | null;
    /** Whether the lock came from `takeOver` instead of an acquire. */
    readonly isTakeover: boolean;
  };
  /** A lock was extended. `validityMs` is how long it may be relied on from now, in milliseconds. */
  extended: { readonly resources: readonly string[]; readonly validityMs: number };
  /** A release has ended. It deleted the lock on a quorum only if `outcome` is `released`. */
  released: { readonly resources: readonly string[]; readonly outcome: ReleaseOutcome["kind"] };
  /**
   * A lock expired, or was found to be gone, before its release. Not emitted for the planned expiry of a lock with
   * `intent: "expire"`.
   */
  lost: { readonly resources: readonly string[]; readonly error: LockLostError };
  /**
   * A risk that does not prevent locking was found. A warning about a node is emitted once per node and code. Without a
   * listener, it becomes a process warning.
   */
  warning: RedlockWarning;
  /** A node's votes do not count, for example because it is unreachable. Without a listener, nothing is thrown. */
  error: Error;
}

export type EventName = keyof RedlockEvents;
export type Listener<Name extends EventName> = (event: RedlockEvents[Name]) => void;

const EVENT_NAMES: readonly EventName[] = ["acquired", "extended", "released", "lost", "warning", "error"];

interface Entry {
  readonly listener: (event: never) => unknown;
  readonly isOnce: boolean;
}

/**
 * The listeners of an engine. Unlike that of an EventEmitter, its `emit` never throws, because it runs in the middle of
 * lock operations.
 */
export class Events {
  /** Receives each `warning` that has no listener. */
  onUnheardWarning: ((warning: RedlockWarning) => void) | undefined;
  /** Lists are never empty, and are replaced instead of modified, so that listeners can be changed during `emit`. */
  readonly #entries = new Map<EventName, readonly Entry[]>();

  /** Lets callers skip building an event that has no listener. */
  has(name: EventName): boolean {
    return this.#entries.size > 0 && this.#entries.has(name);
  }

  add<Name extends EventName>(name: Name, listener: Listener<Name>, isOnce: boolean): void {
    if (!EVENT_NAMES.includes(name))
      throw new TypeError(`event must be one of ${EVENT_NAMES.join(", ")}, got ${String(name)}`);
    if (typeof listener !== "function") throw new TypeError(`listener must be a function, got ${typeof listener}`);
    this.#entries.set(name, [...(this.#entries.get(name) ?? []), { listener, isOnce }]);
  }

  /** Removes the latest registration of the listener. */
  remove<Name extends EventName>(name: Name, listener: Listener<Name>): void {
    const latest = this.#entries.get(name)?.findLast((entry) => entry.listener === listener);
    this.#keep(name, (entry) => entry !== latest);
  }

  clear(name: EventName): void {
    this.#entries.delete(name);
  }

  emit<Name extends EventName>(name: Name, event: RedlockEvents[Name]): void {
    const entries = this.#entries.get(name);
    if (entries === undefined && name === "warning") this.onUnheardWarning?.(event as RedlockWarning);
    if (entries === undefined) return;
    this.#keep(name, ({ isOnce }) => !isOnce);
    for (const { listener } of entries) {
      try {
        const result = listener(event as never);
        if (result instanceof Promise) result.catch((cause: unknown) => this.#reportFailure(name, cause));
      } catch (cause) {
        this.#reportFailure(name, cause);
      }
    }
  }

  #keep(name: EventName, isKept: (entry: Entry) => boolean): void {
    const kept = this.#entries.get(name)?.filter(isKept) ?? [];
    if (kept.length === 0) this.#entries.delete(name);
    else this.#entries.set(name, kept);
  }

  #reportFailure(name: EventName, cause: unknown): void {
    if (name === "warning") return;
    this.emit("warning", { code: "listener_failed", message: `A listener for the "${name}" event failed.`, cause });
  }
}
