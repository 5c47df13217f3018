import type { Wait } from "./activity";
import type { BreakerNode } from "./breaker";
import type { OptionWarner } from "./check-options";
import type { DiagnosticChannels } from "./diagnostics";
import type { Events } from "./events";
import type { WaiterNames } from "./fair-waiter";
import type { FenceClock } from "./fence-clock";
import type { Identity } from "./identity";
import type { Holding } from "./lock";
import type { LockWatch } from "./lock-watch";
import type { Settings } from "./options";
import type { AcquireOutcome, ExtendOutcome, ReleaseOutcome } from "./outcomes";
import type { PollTimeouts } from "./poll";
import type { Clock, LockNode, Random } from "./ports";
import type { NodeId, Token } from "./units";
import type { RunningFunctions } from "./using";
import type { WaitingLines } from "./waiting-line";

/**
 * The least size of `Cancellations` at which expired locks are removed from it. Keep it low: the error of an expired
 * lock retains objects of the code that acquired the lock, such as an HTTP response with its buffers.
 */
const SWEEP_THRESHOLD = 100;

/** What an engine did, for logs and metrics. A lock that others hold is an ordinary outcome, not an error. */
export type EngineEvent = { readonly resources: readonly string[] } & (
  | { readonly kind: "acquire"; readonly outcome: AcquireOutcome<unknown>["kind"]; readonly attempts: number }
  | { readonly kind: "extend"; readonly outcome: ExtendOutcome["kind"] }
  | { readonly kind: "release"; readonly outcome: ReleaseOutcome["kind"] }
);

/** Passes an event to the listener, if there is one. */
export function notify(listener: ((event: EngineEvent) => void) | undefined, event: EngineEvent): void {
  try {
    listener?.(event);
  } catch {
    // The caller holds a lock, or waits for one: an error of a listener must not reach it.
  }
}

/** What a program gives to an engine, besides the nodes. */
export interface EngineOptions {
  readonly clock: Clock;
  readonly random: Random;
  /** Milliseconds since 1970. Needed for fencing tokens and `lock.expiration`. May be wrong by minutes, see `fence-clock.ts`. */
  readonly wallClock?: () => number;
  readonly settings?: Partial<Settings>;
  /** The `guard` option with which the nodes were made. A call may repeat it without a warning. */
  readonly guard?: object;
  /** The longest TTL that the restart guard's quarantine is sure to cover. A longer one causes a warning. */
  readonly guardedTtlMs?: number | undefined;
  /** Reports an option that was replaced or has no effect. */
  readonly warnOfOption?: OptionWarner;
  /** Called after each acquire, extension and release. An error that it throws is ignored. */
  readonly onEvent?: (event: EngineEvent) => void;
  readonly channels?: DiagnosticChannels;
  /** What represents a node in `ExecutionError.attempts`. Left out, its name. */
  readonly clientOf?: (node: NodeId) => unknown;
  /** Waits beyond the node timeout for votes that the quorum needs, unless `nodeTimeoutMs` is set. */
  readonly waitsForQuorum?: boolean;
  /** Without it, tokens are fully random and nothing reports this engine's locks. */
  readonly identity?: Identity;
  /** The first requests wait for this. Left out, they are sent at once. */
  readonly firstContact?: Promise<void>;
  /**
   * Returns the nodes for a new lock, if they can change, as when a client selects another database. It must return the
   * same array for the same nodes. A held lock stays on the nodes on which it was acquired.
   */
  readonly currentNodes?: () => readonly LockNode[] | Promise<readonly LockNode[]>;
}

/** What the operations of one engine share. */
export interface Engine {
  readonly nodes: readonly BreakerNode[];
  /** The list from which `nodes` was made. */
  readonly lockNodes: readonly LockNode[];
  readonly identity: Identity | undefined;
  readonly channels: DiagnosticChannels | undefined;
  /** Calls that wait for a lock, oldest first. */
  readonly waits: Set<Wait>;
  readonly clock: Clock;
  readonly random: Random;
  readonly quorum: number;
  readonly waitsForQuorum: boolean;
  /** The timer that times out the requests to `nodes`. */
  readonly timeLimit: PollTimeouts;
  readonly watch: LockWatch;
  /** When the longest wait of the restart guard that an attempt has met ends, and the last that a call sat out; monotonic. */
  readonly guardWait: { endsAt: number; sitOutUntil: number };
  readonly cancellations: Cancellations;
  readonly events: Events;
  /** The callers in this process that wait for locks. It also records whether the engine is shut down or closed. */
  readonly lines: WaitingLines;
  readonly running: RunningFunctions;
  readonly waiterNames: WaiterNames;
  /** The default of the setting `handOverMs`; null when the user has set it. Only the default grows with the round trips of the nodes. */
  readonly defaultHandOverMs: number | null;
  /** Null without a wall clock: fencing tokens are not available then. */
  readonly fences: FenceClock | null;
}

/** Tells `Identity` that a request which can create or extend keys is about to be sent. */
export function announce({ identity, lockNodes, lines }: Engine, token: Token, ttlMs: number): void {
  if (!lines.isClosed) identity?.announce?.(lockNodes, token, ttlMs);
}

/**
 * The cancellation flag that all requests with one token share. After `cancel`, none of them may send another command,
 * since it would arrive after the release.
 */
export class Cancellation {
  readonly token: Token;
  /** The reference count: one for each request in flight, and one for the held lock. */
  users = 0;
  /** The lock that was won with this token, until it is released. */
  holding: Holding | null = null;
  /** Its neighbors in `Cancellations`, while it has users. */
  older: Cancellation | null = null;
  newer: Cancellation | null = null;
  /** Whether `Cancellations` has added this entry to its map by token. */
  isIndexed = false;
  #isCancelled = false;

  constructor(token: Token) {
    this.token = token;
  }

  get isCancelled(): boolean {
    return this.#isCancelled;
  }

  cancel(): void {
    this.#isCancelled = true;
  }
}

/**
 * The `Cancellation` of every token that has a request in flight or a lock, and thus also the list of held locks.
 *
 * Entries can be found by token, because a release may run while an extension of the same lock is in flight, and both
 * may have been given only the token. The extension would otherwise restore keys that the release has just deleted.
 *
 * Entries are kept in a linked list, and only a lookup adds them to the map. Most locks are never looked up, and a map
 * of all of them added a tenth to the CPU time of a lock.
 */
export class Cancellations {
  readonly #byToken = new Map<Token, Cancellation>();
  #newest: Cancellation | null = null;
  #size = 0;
  #sweepAt = SWEEP_THRESHOLD;
  #onIdle: (() => void) | null = null;

  /** Creates the cancellation of a new token. The caller must `drop` it later. */
  begin(token: Token): Cancellation {
    return this.#use(new Cancellation(token));
  }

  /**
   * Finds or creates the cancellation of a token. The caller must `drop` it later.
   * @param known an earlier cancellation of this token, which saves the lookup if it is still in use
   */
  take(token: Token, known?: Cancellation): Cancellation {
    if (known !== undefined && known.users > 0) return this.#use(known);
    for (let each = this.#newest; each !== null && !each.isIndexed; each = each.older) {
      each.isIndexed = true;
      this.#byToken.set(each.token, each);
    }
    return this.#use(this.#byToken.get(token) ?? new Cancellation(token));
  }

  #use(cancellation: Cancellation): Cancellation {
    cancellation.users += 1;
    if (cancellation.users > 1) return cancellation;
    cancellation.older = this.#newest;
    if (this.#newest !== null) this.#newest.newer = cancellation;
    this.#newest = cancellation;
    this.#size += 1;
    return cancellation;
  }

  drop(cancellation: Cancellation): void {
    cancellation.users -= 1;
    if (cancellation.users > 0) return;
    const { older, newer } = cancellation;
    if (older !== null) older.newer = newer;
    if (newer !== null) newer.older = older;
    else this.#newest = older;
    if (cancellation.isIndexed) this.#byToken.delete(cancellation.token);
    cancellation.older = null;
    cancellation.newer = null;
    cancellation.isIndexed = false;
    this.#size -= 1;
    if (this.#size === 0) this.#onIdle?.();
  }

  /** Lists a lock until `removeHolding`. */
  hold(holding: Holding): void {
    if (this.#size >= this.#sweepAt) this.#sweep();
    this.#use(holding.cancellation).holding = holding;
  }

  removeHolding(holding: Holding): void {
    const { cancellation } = holding;
    if (cancellation.holding !== holding) return;
    cancellation.holding = null;
    this.drop(cancellation);
  }

  /** The locks that were not released, oldest first. */
  held(): readonly Holding[] {
    const held: Holding[] = [];
    for (let each = this.#newest; each !== null; each = each.older) if (each.holding !== null) held.push(each.holding);
    return held.reverse();
  }

  /** Whether a valid lock has one of these resources. */
  isHolding(resources: readonly string[]): boolean {
    return this.held().some((each) => each.resources.some((name) => resources.includes(name)) && each.remaining() > 0);
  }

  /** Resolves when no request is in flight and no lock is held. Each request has a time limit. */
  async idle(): Promise<void> {
    if (this.#size === 0) return;
    await new Promise<void>((resolve) => {
      this.#onIdle = resolve;
    });
  }

  /** Removes expired locks from the list, since a program may let its locks expire instead of releasing them. */
  #sweep(): void {
    for (const holding of this.held()) if (holding.remaining() === 0) this.removeHolding(holding);
    this.#sweepAt = Math.max(SWEEP_THRESHOLD, 2 * this.#size);
  }
}
