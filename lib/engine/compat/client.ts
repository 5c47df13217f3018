import { EventEmitter } from "node:events";
import {
  type CallSettings,
  type Clock,
  type Counted,
  checkOptions,
  describeOutage,
  type Lock as EngineLock,
  type ExtendOutcome,
  type LockKey,
  type NodeStatus,
  type RedlockClient,
  ReleaseRequestedError,
  type Token,
} from "@/lib/engine/core";
import { warnOfOption } from "../redis/option-warning";
import {
  ALREADY_EXPIRED,
  type Attempts,
  type Client,
  ExecutionError,
  type ExecutionResult,
  type ExecutionStats,
  NO_QUORUM,
  type Vote,
  voteToError,
} from "./results";

/** The settings of node-redlock 5. Pass them to the constructor as defaults, or to a single call. */
export interface Settings {
  /** The fraction of a lock's duration that is subtracted for clock drift. Default 0.01. */
  readonly driftFactor: number;
  /** The number of retries after the first attempt; -1 for no limit. Default 10. */
  readonly retryCount: number;
  /** The average pause between attempts, in milliseconds. Default 200. */
  readonly retryDelay: number;
  /** The most that is randomly added to or subtracted from `retryDelay`, in milliseconds. Default 100. */
  readonly retryJitter: number;
  /**
   * The remaining validity at which `using` extends the lock, in milliseconds. It is clamped to between a third and
   * half of the duration, and must be at least 100 less than the duration. Default 500.
   */
  readonly automaticExtensionThreshold: number;
}

/**
 * The signal that `using` passes to its routine. It aborts when the lock is lost or its release is requested, and
 * `error` gives the reason.
 */
export type RedlockAbortSignal = AbortSignal & { error?: Error };

type Routine<Result> = (signal: RedlockAbortSignal) => Promise<Result>;
type AcquireSettings = Partial<Settings> & Pick<CallSettings, "label" | "intent">;

const DEFAULTS: Settings = {
  driftFactor: 0.01,
  retryCount: 10,
  retryDelay: 200,
  retryJitter: 100,
  automaticExtensionThreshold: 500,
};

/** Bounds the memory of a call with unlimited retries. */
const ATTEMPTS_KEPT = 1000;

/** The pause between attempts during an outage, milliseconds. */
const OUTAGE_DELAY_MS = 100;

/** The engine and its time: over Redis, or over simulated masters. */
export interface Backend {
  readonly engine: RedlockClient & {
    /** Reports a call as waiting. @returns ends that */
    beginRetries(resources: readonly string[], settings: CallSettings): Promise<() => void>;
  };
  readonly clock: Pick<Clock, "schedule">;
  readonly wallClock: () => number;
}

/** An acquired lock, as in node-redlock 5. */
export class Lock {
  readonly redlock: CompatClient;
  readonly resources: string[];
  /** The random token that proves ownership. It is the value of the lock's keys. */
  readonly value: string;
  /** The votes of each attempt of the acquire or extend that returned this lock, oldest first, up to the last 1,000. */
  readonly attempts: Attempts;
  /** When the lock's validity ends, as Unix time in milliseconds; 0 after `release` or a successful `extend`. */
  expiration: number;

  constructor(redlock: CompatClient, resources: string[], value: string, attempts: Attempts, expiration: number) {
    this.redlock = redlock;
    this.resources = resources;
    this.value = value;
    this.attempts = attempts;
    this.expiration = expiration;
    handles.set(this, { isReleased: false });
  }

  /** Releases the lock. @throws ExecutionError unless a quorum still had the lock */
  release(): Promise<ExecutionResult> {
    return this.redlock.release(this);
  }

  /**
   * Extends the lock to `duration` milliseconds from now.
   *
   * @returns a new lock that replaces this one
   * @throws ExecutionError if the lock has expired, or no quorum extended it
   */
  extend(duration: number): Promise<Lock> {
    return this.redlock.extend(this, duration);
  }

  /** Releases the lock, or the one that replaced it, at the end of an `await using` block, unless that has been done. */
  async [Symbol.asyncDispose](): Promise<void> {
    if (!handles.get(this)?.isReleased) await this.release();
  }
}

/** The state of each lock, with the engine's handle if this process acquired it. The extensions of a lock share one entry. */
const handles = new WeakMap<Lock, { readonly handle?: EngineLock; isReleased: boolean }>();

/**
 * The methods of node-redlock 5. The engine decides each attempt, but retries happen in this class, because
 * node-redlock reports the votes of every attempt as they arrive.
 */
export class CompatClient extends EventEmitter {
  /** The clients that were passed to the constructor. */
  readonly clients: Set<Client>;
  /** The constructor's settings, completed with the defaults. */
  readonly settings: Settings;
  readonly #engine: Backend["engine"];
  readonly #clock: Backend["clock"];
  readonly #wallClock: Backend["wallClock"];
  /** In the order of the engine's ballots. */
  readonly #voters: readonly Client[];
  /** What the constructor's options amount to, against which those of a call are checked. */
  readonly #current: object;
  #hasQuit = false;

  /** @param settings from `checkOptions` */
  constructor(
    clients: Iterable<unknown>,
    settings: Partial<Settings>,
    open: (clients: readonly Client[], settings: Settings) => Backend,
  ) {
    super();
    // A failed vote must not end a process that has no listener.
    this.on("error", () => {});
    this.clients = new Set(clients as Iterable<Client>);
    if (this.clients.size === 0) throw new Error("Redlock must be instantiated with at least one redis client.");
    this.settings = mergeSettings(DEFAULTS, settings);
    this.#voters = [...this.clients];
    const { engine, clock, wallClock } = open(this.#voters, this.settings);
    this.#engine = engine;
    this.#current = { ...engine.settings, ...settings };
    this.#clock = clock;
    this.#wallClock = wallClock;
    // Subscribe only while the application listens, since the engine prints the warnings that have no listener.
    const forward = (warning: unknown): void => void this.emit("warning", warning);
    this.on("newListener", (event) => {
      if (event === "warning") this.#engine.off("warning", forward).on("warning", forward);
    });
    this.on("removeListener", () => {
      if (this.listenerCount("warning") === 0) this.#engine.off("warning", forward);
    });
  }

  /**
   * Locks all `resources` for `duration` milliseconds, which must be an integer.
   *
   * @throws ExecutionError if no attempt acquired the lock. It has a `cause` unless another process holds the lock.
   */
  async acquire(resources: string[], duration: number, settings?: AcquireSettings): Promise<Lock> {
    checkDuration(duration);
    const checked = checkOptions("compatAcquire", settings, warnOfOption, this.#current);
    const merged = mergeSettings(this.settings, checked);
    const options = {
      retryCount: 0,
      driftFactor: merged.driftFactor,
      automaticExtensionThreshold: Math.max(0, merged.automaticExtensionThreshold),
      label: checked.label,
      intent: checked.intent,
    };
    const keys = toKeys(resources);
    let endWait: (() => void) | undefined;
    const { outcome, attempts } = await this.#retry(resources, merged, async () => {
      const attempt = await this.#engine.tryAcquire(keys, duration, options);
      const willWait = attempt.kind === "not_acquired" && merged.retryCount !== 0;
      if (willWait) endWait ??= await this.#engine.beginRetries(keys, options);
      return attempt;
    }).finally(() => endWait?.());
    if (outcome.kind !== "acquired") throw new ExecutionError(NO_QUORUM, attempts, describeOutage(outcome));
    const lock = new Lock(this, resources, outcome.lock.token, attempts, outcome.lock.expiration);
    handles.set(lock, { handle: outcome.lock, isReleased: false });
    return lock;
  }

  /**
   * Extends a lock to `duration` milliseconds from now.
   *
   * @returns a new lock that replaces `existing`
   * @throws ExecutionError if the lock has expired, or no quorum extended it
   */
  async extend(existing: Lock, duration: number, settings?: Partial<Settings>): Promise<Lock> {
    checkDuration(duration);
    if (existing.expiration < this.#wallClock()) throw new ExecutionError(ALREADY_EXPIRED, []);
    const merged = mergeSettings(this.settings, checkOptions("compatExtend", settings, warnOfOption, this.#current));
    const requestedEnd = this.#wallClock() + duration - Math.round(duration * merged.driftFactor) - 2;
    let cause: string | null = null;
    const attempt = async (): Promise<ExtendOutcome> => {
      const result = await this.#engine.tryExtend(findKey(existing), duration);
      // Once the lock has expired, no node is asked.
      if (result.kind !== "extended" && result.ballots.length > 0) cause = describeOutage(result);
      return result;
    };
    const { outcome, attempts } = await this.#retry(existing.resources, merged, attempt, existing.expiration);
    if (outcome.kind !== "extended") throw new ExecutionError(NO_QUORUM, attempts, cause);
    const expiration = Math.min(requestedEnd, Math.floor(this.#wallClock() + outcome.validityMs));
    const lock = new Lock(this, existing.resources, existing.value, attempts, expiration);
    const entry = handles.get(existing);
    if (entry !== undefined) handles.set(lock, entry);
    existing.expiration = 0;
    return lock;
  }

  /** Releases a lock. @throws ExecutionError unless a quorum still had the lock */
  async release(lock: Lock, settings?: Partial<Settings>): Promise<ExecutionResult> {
    const entry = handles.get(lock);
    const validUntil = entry?.handle?.expiration ?? lock.expiration;
    lock.expiration = 0;
    const { outcome, attempts } = await this.#retry(
      lock.resources,
      mergeSettings(this.settings, checkOptions("compatExtend", settings, warnOfOption, this.#current)),
      () => this.#engine.release(findKey(lock)),
      validUntil,
    );
    // An attempt that timed out still deletes the keys, so the next one does not find them.
    const wasReleasedLate = attempts.length > 1 && outcome.kind !== "unknown" && this.#wallClock() < validUntil;
    if (outcome.kind !== "released" && !wasReleasedLate)
      throw new ExecutionError(NO_QUORUM, attempts, describeOutage(outcome));
    if (entry !== undefined) entry.isReleased = true;
    return { attempts };
  }

  /**
   * Acquires a lock for `duration` milliseconds, extends it while `routine` runs, and then releases it. The error of a
   * failed release replaces the routine's result or error.
   */
  using<Result>(
    resources: string[],
    duration: number,
    settings: AcquireSettings,
    routine?: Routine<Result>,
  ): Promise<Result>;
  /**
   * Runs `routine` under a lock of `duration` milliseconds that is extended automatically, with the client's settings.
   */
  using<Result>(resources: string[], duration: number, routine: Routine<Result>): Promise<Result>;
  async using<Result>(
    resources: string[],
    duration: number,
    third: AcquireSettings | Routine<Result>,
    fourth?: Routine<Result>,
  ): Promise<Result> {
    checkDuration(duration);
    const routine = fourth ?? third;
    if (typeof routine !== "function") throw new Error("INVARIANT: routine is not a function.");
    const given = typeof third === "function" ? {} : third;
    const checked = checkOptions("compatAcquire", given, warnOfOption, this.#current);
    // A subclass that overrides `acquire` may have options of its own.
    const settings = { ...given, ...mergeSettings(this.settings, checked) };
    if (duration - settings.automaticExtensionThreshold < 100) {
      throw new Error(
        "A lock `duration` must be at least 100ms greater than the `automaticExtensionThreshold` setting.",
      );
    }
    const lock = await this.acquire(resources, duration, settings);
    try {
      return await routine(this.#keepAlive(lock, duration));
    } finally {
      await lock.release();
    }
  }

  /** The last known state of each node. node-redlock has no such method. */
  status(): readonly NodeStatus[] {
    return this.#engine.status();
  }

  /** Closes the engine's connections and the given clients. */
  quit(): Promise<void> {
    this.#hasQuit = true;
    return this.#engine.quit();
  }

  /** Extends the lock until it is released. @returns a signal that aborts when it is lost or its release is requested */
  #keepAlive(lock: Lock, duration: number): RedlockAbortSignal {
    const controller = new AbortController();
    const signal: RedlockAbortSignal = controller.signal;
    const handle = handles.get(lock)?.handle;
    if (handle === undefined) throw new TypeError("An override of acquire must return the original lock.");
    this.#engine.keepAlive(handle, duration, {
      onExtend: (outcome) => {
        if (outcome.kind !== "lost") void this.#countVotes(outcome, lock.resources);
      },
      onLost: ({ outcome }) => {
        signal.error =
          outcome === null
            ? new ExecutionError(ALREADY_EXPIRED, [])
            : new ExecutionError(NO_QUORUM, [this.#countVotes(outcome, lock.resources)]);
        controller.abort();
      },
    });
    handle.signal.addEventListener("abort", () => {
      const { error } = handle.signal;
      if (!(error instanceof ReleaseRequestedError)) return;
      signal.error = error;
      controller.abort(error);
    });
    // The engine's signal reads the clock, so it detects an expiry before a delayed timer does.
    const throwIfAborted = (): void => {
      if (handle.signal.aborted) throw signal.reason ?? handle.signal.reason;
    };
    return Object.defineProperties(signal, {
      aborted: { get: () => handle.signal.aborted },
      throwIfAborted: { value: throwIfAborted },
    });
  }

  /**
   * Repeats an operation while another attempt could change its outcome.
   *
   * @param validUntil until this Unix time an outage uses up no retries: node-redlock's command would wait in the client's offline queue
   */
  async #retry<Outcome extends Counted<Vote> & { readonly kind: string }>(
    resources: string[],
    { retryCount, retryDelay, retryJitter }: Settings,
    attempt: () => Promise<Outcome>,
    validUntil = 0,
  ): Promise<{ outcome: Outcome; attempts: Attempts }> {
    const attempts: Promise<ExecutionStats>[] = [];
    for (let retries = 0; ;) {
      const outcome = await attempt();
      if (attempts.push(this.#countVotes(outcome, resources)) > ATTEMPTS_KEPT) void attempts.shift();
      const isFinal = outcome.kind !== "not_acquired" && outcome.kind !== "unknown";
      const isOutage = !isFinal && this.#wallClock() < validUntil && this.#isOutage(outcome);
      const mayRetry = isOutage || retryCount === -1 || retries++ < retryCount;
      if (isFinal || !mayRetry || this.#hasQuit) return { outcome, attempts };
      const delayMs = isOutage ? OUTAGE_DELAY_MS : retryDelay - retryJitter + Math.random() * 2 * retryJitter;
      await new Promise<void>((resolve) => this.#clock.schedule(Math.max(0, delayMs), resolve, true));
    }
  }

  /** Whether a quorum is possible once the unavailable nodes are back. Nobody waits for the node of a closed client. */
  #isOutage({ ballots }: Counted<Vote>): boolean {
    const possible = ballots.filter(({ vote }, index) => {
      const client = this.#voters[index];
      if (vote.kind === "extended" || vote.kind === "released") return true;
      if (client === undefined || isClosed(client)) return false;
      if (vote.kind === "error") return vote.reason.includes("LOADING");
      return vote.kind === "unreachable" || vote.kind === "timeout" || vote.kind === "pending";
    });
    return possible.length >= this.#engine.settings.quorum;
  }

  /** Emits `error` for each vote against: at once for the known votes, then for the late ones. */
  async #countVotes(outcome: Counted<Vote>, resources: string[]): Promise<ExecutionStats> {
    const votesFor = new Set<Client>();
    const votesAgainst = new Map<Client, Error>();
    const count = (ballots: Counted<Vote>["ballots"]): void => {
      for (const [index, client] of this.#voters.entries()) {
        const vote = ballots[index]?.vote;
        if (vote === undefined || vote.kind === "pending" || votesAgainst.has(client)) continue;
        const error = voteToError(vote, resources.length);
        if (error === null) votesFor.add(client);
        else this.#reportVote(votesAgainst, client, error);
      }
    };
    count(outcome.ballots);
    count(await outcome.settled());
    return { membershipSize: this.#voters.length, quorumSize: this.#engine.settings.quorum, votesFor, votesAgainst };
  }

  #reportVote(votesAgainst: Map<Client, Error>, client: Client, error: Error): void {
    votesAgainst.set(client, error);
    if (this.listenerCount("error") > 0) this.emit("error", error);
  }
}

/** A handle keeps the lock's database and validity. After a release it would only repeat that outcome, so the nodes are asked by token. */
function findKey(lock: Lock): LockKey {
  const entry = handles.get(lock);
  if (entry?.handle !== undefined && !entry.isReleased) return entry.handle;
  return { resources: toKeys(lock.resources), token: lock.value as Token };
}

/** JavaScript callers pass numeric IDs, which ioredis sends as text. The engine rejects other invalid input. */
function toKeys(resources: string[]): string[] {
  if (!Array.isArray(resources)) return resources;
  return resources.map((resource) => (typeof resource === "number" ? String(resource) : resource));
}

/** Takes only node-redlock's five settings from `given`. */
function mergeSettings(base: Settings, given: Partial<Settings>): Settings {
  const merged = { ...base };
  for (const name of Object.keys(DEFAULTS) as (keyof Settings)[]) merged[name] = given[name] ?? base[name];
  return merged;
}

function checkDuration(duration: number): void {
  if (!Number.isInteger(duration)) throw new Error("Duration must be an integer value in milliseconds.");
}

/** Accepts a client of ioredis or node-redis, or a URL. */
function isClosed(client: Client): boolean {
  const { status, manuallyClosing, isOpen }: Record<string, unknown> = Object(client);
  return status === "end" || manuallyClosing === true || isOpen === false;
}
