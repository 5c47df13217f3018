import type { LockLostError } from "./errors";
import type { ReleaseOutcome } from "./outcomes";

/** A risk that does not prevent locking. */
export interface RedlockWarning {
  readonly code: string;
  readonly message: string;
  /** For `listener_failed`: what the listener threw. */
  readonly cause?: unknown;
  /** Set when the warning concerns one node. */
  readonly node?: string;
}

/** The listener's argument for each event. None contains a token or a `Lock`, so all are safe to log. */
export interface RedlockEvents {
  acquired: {
    readonly resources: readonly string[];
    readonly validityMs: number;
    readonly attempts: number;
    readonly fencingToken: number | null;
    readonly isTakeover: boolean;
  };
  extended: { readonly resources: readonly string[]; readonly validityMs: number };
  released: { readonly resources: readonly string[]; readonly outcome: ReleaseOutcome["kind"] };
  lost: { readonly resources: readonly string[]; readonly error: LockLostError };
  warning: RedlockWarning;
  /** The votes of a node do not count. */
  error: Error;
}

export type EventName = keyof RedlockEvents;
export type Listener<Name extends EventName> = (event: RedlockEvents[Name]) => void;

interface Entry {
  readonly listener: (event: never) => unknown;
  readonly isOnce: boolean;
}

/** Unlike an EventEmitter, `emit` never throws: it runs in the middle of lock operations. */
export class Events {
  /** Lists are never empty, and are replaced instead of modified, so that listeners can be changed during `emit`. */
  readonly #entries = new Map<EventName, readonly Entry[]>();

  /** Lets callers skip building an event that has no listener. */
  has(name: EventName): boolean {
    return this.#entries.size > 0 && this.#entries.has(name);
  }

  add<Name extends EventName>(name: Name, listener: Listener<Name>, isOnce: boolean): void {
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
