import type { AcquireCall, Attempt, LostAttempt, WonAttempt } from "./acquire";
import { EngineActivity, trackWait } from "./activity";
import { BreakerNode } from "./breaker";
import { checkOptions } from "./check-options";
import { Cancellations, type Engine, type EngineOptions, notify } from "./engine";
import { acquireError, extendError, lazyAttemptStats, ShutdownError } from "./errors";
import { type EventName, Events, type Listener } from "./events";
import { extendOnce, extendWithRetries, type KeepAlive, type KeepAliveOptions, keepExtending } from "./extension";
import { checkFair, WaiterNames } from "./fair-waiter";
import { FenceClock } from "./fence-clock";
import { type Inspection, inspectResource } from "./inspect";
import { checkKey, Holding, holdingOf, Lock, type LockOperations, type LockTransfer } from "./lock";
import { releaseAndReport, reportAcquired } from "./lock-events";
import { findWatch } from "./lock-watch";
import type { EntryName } from "./option-table";
import {
  type CallSettings,
  checkResources,
  checkTtl,
  type Resources,
  type Settings,
  settingsFor,
  settingsOfCall,
} from "./options";
import type { AcquireOutcome, ExtendOutcome, LockKey, ReleaseOutcome, UsingOutcome } from "./outcomes";
import { PollTimeouts } from "./poll";
import type { LockNode } from "./ports";
import { releaseEverywhere } from "./release";
import { acquireWithRetries } from "./retry";
import { endLocks } from "./shutdown";
import { takeOverLock } from "./takeover";
import type { NodeId } from "./units";
import { type Routine, RunningFunctions, runUnderLock } from "./using";
import { WaitingLines } from "./waiting-line";

const NONE: CallSettings = {};

/**
 * The Redlock algorithm over N independent nodes.
 *
 * A bad argument throws a RangeError or TypeError that names it. When others hold the lock, or nodes do not answer, `tryAcquire` and `tryExtend` return that
 * as an outcome, while `acquire` and `extend` throw an ExecutionError that contains the outcome, as users of node-redlock expect.
 */
export class RedlockEngine implements LockOperations {
  /** The names of the configured nodes, in the order that every list of ballots has. */
  readonly nodes: readonly NodeId[];
  /** The settings given to the constructor, with defaults filled in. */
  readonly settings: Settings;
  /** For `tryAcquire` without settings of its own, which is the most frequent call. */
  readonly #settingsOfTry: Settings;
  /** What the constructor's options amount to, against which those of a call are checked. */
  readonly #current: object;
  readonly #engine: Engine;
  protected readonly events = new Events();
  /**
   * One `Engine` for each list of nodes. Apart from the nodes and their timer, each shares its state with `#engine`.
   */
  readonly #engines = new WeakMap<readonly LockNode[], Engine>();
  readonly #options: EngineOptions;
  readonly #onEvent: EngineOptions["onEvent"];
  /**
   * The promise that the first calls wait for; null once it has resolved, so that later calls need no extra promise.
   */
  #firstContact: Promise<void> | null;

  /** @throws RangeError or TypeError for a bad setting, no node, or two nodes of one name */
  constructor(nodes: readonly LockNode[], options: EngineOptions) {
    const { clock, random, wallClock, onEvent, identity } = options;
    this.nodes = nodes.map((node) => node.id);
    if (nodes.length === 0) throw new RangeError("nodes must name at least one node, got an empty list");
    const twice = this.nodes.find((id, index) => this.nodes.indexOf(id) !== index);
    if (twice !== undefined) throw new RangeError(`nodes must have different names, got ${twice} twice`);
    const settings = checkOptions("engine", options.settings, options.warnOfOption);
    this.settings = settingsFor(nodes.length, settings);
    this.#current = { ...this.settings, guard: options.guard };
    this.#settingsOfTry = settingsOfCall(this.settings, {}, { retryCount: 0 });
    this.#options = { ...options, settings };
    this.#onEvent = onEvent;
    const forget = () => {
      this.#firstContact = null;
    };
    this.#firstContact = options.firstContact?.then(forget) ?? null;
    const lines = new WaitingLines(clock);
    this.#engine = {
      ...this.#wrapNodes(nodes, lines),
      clock,
      random,
      identity,
      channels: options.channels,
      waits: new Set(),
      quorum: this.settings.quorum,
      waitsForQuorum: options.waitsForQuorum === true && settings.nodeTimeoutMs === undefined,
      cancellations: new Cancellations(),
      events: this.events,
      lines,
      running: new RunningFunctions(),
      waiterNames: new WaiterNames(random),
      defaultHandOverMs: settings.handOverMs === undefined ? this.settings.handOverMs : null,
      fences: wallClock === undefined ? null : new FenceClock(wallClock),
    };
    this.#engines.set(nodes, this.#engine);
    this.#checkFencing(this.settings);
    identity?.attach(new EngineActivity(this.#engine, identity));
  }

  /**
   * Tries to lock all of `resources` as one lock, for `ttlMs` milliseconds. It does not wait for a holder, unless
   * `options` has a `retryCount` or `waitMs`. A split vote, in which no client reaches a quorum, is retried unless
   * `retryCount` is 0. It rejects only for a bad argument.
   *
   * @returns an object even when the lock was refused, so test its `kind`. `tryUsing` does that for you.
   */
  async tryAcquire(resources: Resources, ttlMs: number, options: CallSettings = NONE): Promise<AcquireOutcome<Lock>> {
    const calledAt = this.#diagnosticsStartTime();
    const found = this.#findEngine();
    const engine = found instanceof Promise ? await found : found;
    const isPlain = options === NONE;
    const checked = isPlain ? NONE : this.#checkOptions("acquire", options);
    const settings = isPlain ? this.#settingsOfTry : settingsOfCall(this.settings, checked, { retryCount: 0 });
    const call = this.#callFor(resources, ttlMs, checked, settings);
    const last = refuseAfterShutdown(engine, call, await acquireWithRetries(engine, call));
    this.#reportAcquire(call, last, calledAt);
    if (last.kind === "lost") return notAcquired(last);
    const [lock, { attempts, poll }] = [this.#lockOf(engine, call, last), last];
    return { kind: "acquired", lock, attempts, ballots: poll.ballots(), settled: () => poll.settled() };
  }

  /**
   * Locks all of `resources` as one lock, for `ttlMs` milliseconds. It retries as the settings say, by default for
   * about two seconds. The lock is not extended automatically, and the caller must release it.
   *
   * @throws ResourceLockedError if a resource is already locked, otherwise ExecutionError; each has the `outcome`
   */
  async acquire(resources: Resources, ttlMs: number, settings: CallSettings = NONE): Promise<Lock> {
    const calledAt = this.#diagnosticsStartTime();
    const found = this.#findEngine();
    const engine = found instanceof Promise ? await found : found;
    const checked = settings === NONE ? NONE : this.#checkOptions("acquire", settings);
    const all = settings === NONE ? this.settings : settingsOfCall(this.settings, checked);
    const call = this.#callFor(resources, ttlMs, checked, all);
    const last = refuseAfterShutdown(engine, call, await acquireWithRetries(engine, call));
    this.#reportAcquire(call, last, calledAt);
    if (last.kind === "won") return this.#lockOf(engine, call, last);
    const cause = this.#engine.lines.isShutDown ? new ShutdownError() : checked.signal?.reason;
    throw acquireError(call.resources, notAcquired(last), {
      cause,
      isContested: last.isContested,
      isHeldHere: engine.cancellations.isHolding(call.resources),
      attempts: lazyAttemptStats(last, call.resources, engine.quorum, this.#options.clientOf),
    });
  }

  /**
   * Tries once to extend a lock to `ttlMs` milliseconds from now, and returns the outcome instead of throwing. It takes
   * a `Lock`, or a plain object with resources and token. The remaining validity of the latter is not known, so only
   * the nodes decide.
   *
   * @returns `lost` if the lock has ended or too few nodes still have it. Nothing is released then.
   */
  async tryExtend(key: LockKey, ttlMs: number): Promise<ExtendOutcome> {
    const holding = Lock.holdingOf(key);
    const found = holding?.engine ?? this.#findEngine();
    const engine = found instanceof Promise ? await found : found;
    const settings = holding?.settings ?? this.settings;
    this.#checkTtl(ttlMs, settings);
    const outcome = await extendOnce(engine, { key: checkKey(key), holding, ttlMs, settings });
    this.#reportExtend(key, settings, outcome);
    if (holding === null && outcome.kind === "extended") {
      engine.identity?.recordExtensionByToken?.(checkKey(key), ttlMs, engine.lockNodes);
      this.events.emit("extended", { resources: [...key.resources], validityMs: outcome.validityMs });
    }
    return outcome;
  }

  /**
   * Extends `lock` to `ttlMs` milliseconds from now, like `lock.extend(ttlMs)`. Only `retryCount` is used from
   * `settings`.
   *
   * @returns the same lock
   * @throws LockLostError if the lock is lost; ExecutionError if it could not be extended, and keeps its validity
   */
  async extend(lock: Lock, ttlMs: number, settings: CallSettings = NONE): Promise<Lock> {
    const holding = holdingOf(lock);
    this.#checkTtl(ttlMs, holding.settings);
    // Not the `retryCount` of the acquire: a lock from a single attempt should still survive one failed extension.
    const { retryCount } =
      settings === NONE
        ? this.settings
        : settingsOfCall(this.settings, this.#checkOptions("extend", settings, holding.settings));
    const call = { key: holding, holding, ttlMs, settings: holding.settings, retryCount };
    const outcome = await extendWithRetries(holding.engine, call);
    this.#reportExtend(lock, holding.settings, outcome);
    if (outcome.kind === "extended") return lock;
    throw extendError(lock.resources, outcome, {
      attempts: lazyAttemptStats(outcome, lock.resources, holding.engine.quorum, this.#options.clientOf),
    });
  }

  /**
   * Releases a lock on all nodes. It takes a `Lock`, or a plain object with resources and token. It rejects only for a
   * bad argument: an expired or lost lock is reported in the outcome's `kind`.
   */
  release(key: LockKey, _unusedAsInNodeRedlock?: CallSettings): Promise<ReleaseOutcome> {
    const holding = Lock.holdingOf(key);
    const engine = holding?.engine ?? this.#findEngine();
    if (engine instanceof Promise) return engine.then(() => this.release(key));
    try {
      const releasing = releaseAndReport(engine, checkKey(key), holding);
      const { resources } = key;
      if (this.#onEvent !== undefined) {
        void releasing.then(({ kind }) => notify(this.#onEvent, { kind: "release", resources, outcome: kind }));
      }
      return releasing;
    } catch (error) {
      return Promise.reject(error);
    }
  }

  /**
   * Extends `lock` automatically, each time to `ttlMs` milliseconds and well before its validity ends. This continues
   * until the lock is released, is lost or reaches `maxExtensions` or `maxHoldMs`, or until `stop()` is called on the
   * result.
   */
  keepAlive(lock: Lock, ttlMs: number, options: KeepAliveOptions = {}): KeepAlive {
    const holding = holdingOf(lock);
    this.#checkTtl(ttlMs, holding.settings);
    const { onLost, onRetry, onExtend: listener } = this.#checkOptions("keepAlive", options, holding.settings);
    const onExtend = (outcome: ExtendOutcome): void => {
      this.#reportExtend(lock, holding.settings, outcome);
      listener?.call(options, outcome);
    };
    return keepExtending(holding.engine, holding, ttlMs, { ...options, onLost, onRetry, onExtend });
  }

  /**
   * Acquires a lock with a TTL of `ttlMs` milliseconds, extends it automatically while `routine` runs, and then
   * releases it.
   *
   * If the lock is lost, the routine's signal aborts, and the routine must stop by itself. A `LockLostError` then
   * replaces its return value, unless `rejectOnLost` is false.
   *
   * @returns the result of `routine`
   * @throws ResourceLockedError or ExecutionError if the lock was not acquired, and whatever `routine` throws
   */
  async using<Result>(resources: Resources, ttlMs: number, routine: Routine<Result>): Promise<Result>;
  /**
   * Acquires a lock with a TTL of `ttlMs` milliseconds, extends it automatically while `routine` runs, and then
   * releases it. `settings` overrides the constructor's settings for this call.
   *
   * If the lock is lost, the routine's signal aborts, and the routine must stop by itself. A `LockLostError` then
   * replaces its return value, unless `rejectOnLost` is false.
   *
   * @returns the result of `routine`
   * @throws ResourceLockedError or ExecutionError if the lock was not acquired, and whatever `routine` throws
   */
  async using<Result>(
    resources: Resources,
    ttlMs: number,
    settings: CallSettings,
    routine: Routine<Result>,
  ): Promise<Result>;
  async using<Result>(
    resources: Resources,
    ttlMs: number,
    settingsOrRoutine: CallSettings | Routine<Result>,
    maybeRoutine?: Routine<Result>,
  ): Promise<Result> {
    const [settings, routine] = splitArguments("using", settingsOrRoutine, maybeRoutine);
    const lock = await this.acquire(resources, ttlMs, settings);
    this.keepAlive(lock, ttlMs);
    return runUnderLock(holdingOf(lock).engine, lock, routine);
  }

  /**
   * Runs `routine` under a lock with a TTL of `ttlMs` milliseconds, like `using`, but only if the lock is free.
   *
   * @returns `done` with the routine's result, or `not_acquired` if the routine did not run. That includes an outage,
   *   so check `refusal` before skipping the work.
   * @throws LockLostError if the lock was lost before `routine` ended
   */
  async tryUsing<Result>(resources: Resources, ttlMs: number, routine: Routine<Result>): Promise<UsingOutcome<Result>>;
  /**
   * Runs `routine` under a lock with a TTL of `ttlMs` milliseconds, like `using`, but does not wait for a holder unless
   * `settings` has a `retryCount` or `waitMs`.
   *
   * @returns `done` with the routine's result, or `not_acquired` if the routine did not run. That includes an outage,
   *   so check `refusal` before skipping the work.
   * @throws LockLostError if the lock was lost before `routine` ended, unless `settings.rejectOnLost` is false
   */
  async tryUsing<Result>(
    resources: Resources,
    ttlMs: number,
    settings: CallSettings,
    routine: Routine<Result>,
  ): Promise<UsingOutcome<Result>>;
  async tryUsing<Result>(
    resources: Resources,
    ttlMs: number,
    settingsOrRoutine: CallSettings | Routine<Result>,
    maybeRoutine?: Routine<Result>,
  ): Promise<UsingOutcome<Result>> {
    const [settings, routine] = splitArguments("tryUsing", settingsOrRoutine, maybeRoutine);
    const rejectOnLost = settings?.rejectOnLost ?? true;
    const checked = this.#checkOptions("tryUsing", settings, { rejectOnLost });
    const outcome = await this.tryAcquire(resources, ttlMs, { ...checked, rejectOnLost });
    if (outcome.kind === "not_acquired") return { kind: "not_acquired", refusal: outcome.refusal };
    const { lock } = outcome;
    this.keepAlive(lock, ttlMs);
    return { kind: "done", value: await runUnderLock(holdingOf(lock).engine, lock, routine) };
  }

  /** Reads whether a resource is locked, without changing it. Rejects only for a bad argument. */
  async inspect(resource: string): Promise<Inspection> {
    if (typeof resource !== "string") throw new TypeError(`resource must be a string, got ${typeof resource}`);
    checkResources([resource]);
    return inspectResource(await this.#findEngine(), resource, this.settings);
  }

  /**
   * Takes over a lock by its token, usually from `lock.detach()` in another process, and extends it to `ttlMs`
   * milliseconds from now. Keys with a longer TTL keep it.
   *
   * The lock gets a new token, so only one takeover of a transfer succeeds. An earlier handle in another process that
   * was not detached notices the loss only at its next extension or release.
   *
   * @throws LockLostError if the lock has ended, or was already taken over
   * @throws ExecutionError if too few nodes responded; the call can then be repeated on this instance
   */
  async takeOver(transfer: LockTransfer, ttlMs: number, options: Pick<CallSettings, "label"> = NONE): Promise<Lock> {
    const settings = settingsOfCall(this.settings, this.#checkOptions("takeOver", options));
    this.#checkTtl(ttlMs, settings);
    const holding = await takeOverLock(await this.#findEngine(), transfer, ttlMs, settings);
    reportAcquired(holding, true);
    return new Lock(holding, this);
  }

  /** The current Unix time in milliseconds, from which `lock.expiration` is computed. */
  wallTime(): number {
    const { wallClock } = this.#options;
    if (wallClock === undefined) throw new TypeError("lock.expiration needs a wallClock in the engine's options");
    return wallClock();
  }

  protected listen<Name extends EventName>(event: Name, listener: Listener<Name>, isOnce: boolean): this {
    this.events.add(event, listener, isOnce);
    // Locks have no expiry timer until something observes their end.
    if (event === "lost") for (const holding of this.#engine.cancellations.held()) holding.watch();
    return this;
  }

  /** For a subclass that retries by itself: reports a call as waiting. @returns ends the wait */
  protected async beginWait(resources: readonly string[], settings: CallSettings): Promise<() => void> {
    const all = settingsOfCall(this.settings, this.#checkOptions("acquire", settings));
    return trackWait(await this.#findEngine(), checkResources(resources), all);
  }

  /**
   * Ends all locks for a shutdown, giving their holders `graceMs` to release them. A subclass calls it before it closes
   * its nodes.
   */
  protected endLocks(graceMs: number): Promise<void> {
    return endLocks(this.#engine, (end) => this.scheduleGraceEnd(graceMs, end));
  }

  /** @returns cancels the call of `end` */
  protected scheduleGraceEnd(graceMs: number, end: () => void): () => void {
    return this.#engine.clock.schedule(graceMs, end, true);
  }

  /** For a subclass that closes its nodes: nothing more is sent, and every caller that still waits for a lock is refused. */
  protected stopWaiting(): void {
    this.#engine.lines.close();
  }

  /**
   * The options that one call uses, each with a valid value.
   *
   * @param overrides what applies to this call in place of the constructor's options, such as the settings of its lock
   */
  #checkOptions<Given extends object>(entry: EntryName, given: Given | undefined, overrides?: object): Partial<Given> {
    const current = overrides === undefined ? this.#current : { ...this.#current, ...overrides };
    return checkOptions(entry, given, this.#options.warnOfOption, current);
  }

  /** The engine for a new lock. A promise only while its nodes are connecting. */
  #findEngine(): Engine | Promise<Engine> {
    const nodes = this.#options.currentNodes?.();
    if (nodes === undefined) return this.#firstContact?.then(() => this.#engine) ?? this.#engine;
    return nodes instanceof Promise ? nodes.then((ready) => this.#engineFor(ready)) : this.#engineFor(nodes);
  }

  #engineFor(nodes: readonly LockNode[]): Engine {
    return this.#engines.getOrInsertComputed(nodes, () => ({
      ...this.#engine,
      ...this.#wrapNodes(nodes, this.#engine.lines),
    }));
  }

  #wrapNodes(
    nodes: readonly LockNode[],
    lines: WaitingLines,
  ): Pick<Engine, "nodes" | "lockNodes" | "timeLimit" | "watch" | "guardWait"> {
    const { clock, settings } = this.#options;
    const breakers = nodes.map((node) => new BreakerNode(node, clock, lines, settings?.nodeTimeoutMs));
    return {
      nodes: breakers,
      lockNodes: nodes,
      timeLimit: new PollTimeouts(clock, breakers),
      watch: findWatch(nodes, clock),
      guardWait: { endsAt: Number.NEGATIVE_INFINITY, sitOutUntil: Number.NEGATIVE_INFINITY },
    };
  }

  /** @throws RangeError or TypeError for a TTL that the settings do not allow */
  #checkTtl(ttlMs: number, settings: Settings): void {
    checkTtl(ttlMs, settings);
    const { guardedTtlMs = Number.POSITIVE_INFINITY, warnOfOption } = this.#options;
    if (ttlMs <= guardedTtlMs) return;
    warnOfOption?.(
      "guard ttl",
      `Redlock options of guard: a TTL of ${ttlMs} is longer than guard.maxTtlMs, which is ${guardedTtlMs}. If the nodes ` +
        "lose their data, a second client can acquire this lock while it is held. Set guard.maxTtlMs to the longest TTL in all clients.",
    );
  }

  /** @throws RangeError or TypeError for a bad argument */
  #callFor(given: Resources, ttlMs: number, options: CallSettings, settings: Settings): AcquireCall {
    const { signal, waitMs = 0, retryCount = this.settings.retryCount } = options;
    this.#checkTtl(ttlMs, settings);
    this.#checkFencing(settings);
    const resources = checkResources(given);
    if (settings.fair) checkFair(this.#engine, resources);
    const waitUntil = waitMs > 0 ? this.#engine.clock.now() + waitMs : Number.POSITIVE_INFINITY;
    return { resources, ttlMs, settings, signal, waitUntil, retriesSplitVote: retryCount !== 0 };
  }

  /** The start time of an acquire, for its diagnostics message; null if that channel has no subscriber. */
  #diagnosticsStartTime(): number | null {
    return this.#engine.channels?.acquire.hasSubscribers ? this.#engine.clock.now() : null;
  }

  #reportExtend({ resources }: LockKey, { label }: Settings, { kind: outcome }: ExtendOutcome): void {
    notify(this.#onEvent, { kind: "extend", resources, outcome });
    const channel = this.#engine.channels?.extend;
    if (channel?.hasSubscribers) channel.publish({ resources: [resources].flat(), label: label ?? null, outcome });
  }

  #reportAcquire({ resources, settings }: AcquireCall, last: Attempt, calledAt: number | null): void {
    const { kind, attempts } = last;
    if (calledAt !== null) {
      this.#engine.channels?.acquire.publish({
        resources: [...resources],
        label: settings.label ?? null,
        outcome: last.kind === "won" ? "acquired" : last.refusal,
        attempts,
        waitMs: this.#engine.clock.now() - calledAt,
      });
    }
    if (this.#onEvent === undefined) return;
    notify(this.#onEvent, {
      kind: "acquire",
      resources,
      outcome: kind === "won" ? "acquired" : "not_acquired",
      attempts,
    });
  }

  #lockOf(engine: Engine, call: AcquireCall, won: WonAttempt): Lock {
    const holding = new Holding(engine, call, won);
    this.#engine.cancellations.hold(holding);
    engine.lines.noteGrant(call.resources);
    reportAcquired(holding, false);
    return new Lock(holding, this);
  }

  #checkFencing({ fencing }: Settings): void {
    if (fencing && this.#engine.fences === null)
      throw new TypeError("fencing needs a wallClock in the engine's options");
  }
}

/** @throws TypeError unless the last argument of `using` or `tryUsing` is a function */
function splitArguments<Result>(
  method: string,
  third: CallSettings | Routine<Result>,
  fourth?: Routine<Result>,
): [CallSettings, Routine<Result>] {
  const routine = fourth ?? third;
  if (typeof routine === "function") return [typeof third === "function" ? NONE : third, routine];
  const got = routine instanceof Promise ? "a promise" : typeof routine;
  throw new TypeError(
    `${method}(resources, ttlMs, [settings], routine) needs a function as its last argument, got ${got}`,
  );
}

/**
 * Releases a won lock and reports it as aborted if a shutdown began after the last vote. That shutdown does not know
 * the lock, and would neither stop its holder nor wait for it.
 */
function refuseAfterShutdown(engine: Engine, call: AcquireCall, last: Attempt): Attempt {
  if (last.kind === "lost" || !engine.lines.isShutDown) return last;
  const holding = new Holding(engine, call, last);
  void releaseEverywhere(engine, holding, holding);
  const { attempts, poll } = last;
  return { kind: "lost", attempts, ballots: poll.ballots(), settled: () => poll.settled(), refusal: "aborted" };
}

function notAcquired({ attempts, ballots, settled, refusal }: LostAttempt) {
  return { kind: "not_acquired", refusal, attempts, ballots, settled } as const;
}
