// Infers the effect of each traced command on one key, and reports it as events. Times are monotonic milliseconds,
// except in the `KeyModel`, which simulates the key on the server's clock.
//
// - A *use* is what one command or script did to the key, as a list of *effects* such as `create` or `delete`.
// - `MONITOR` shows no replies, so the model infers them as *steps*: acquired, refused, renewed, deleted or missed. A
//   step's `hold` is the hold that it concerns, and `KeyRoles` decides which steps count.
// - An *own action* is a revoke or a force-expire by a console.
// - A *thread* is a holder or waiter whose token names a client and one of its threads, as Redisson's tokens do.
// - The *latest value* is the model's latest hold, `#model.latest`. Its `until` is its expiry or deletion time.
// - An effect with `only` is conditional: it acts only if the key has a given value.

import { setBounded } from "@/lib/contract";
import { parseThread } from "@/lib/masters/layouts";
import {
  hasEffect,
  isOwnAction,
  KeyModel,
  KeyRoles,
  type KeyStep,
  type KeyUse,
  listCompared,
  mayBeToken,
  type ReplayedHold,
  SECOND_COMMAND_MS,
} from "@/lib/trace/effect";
import type { ConnectionUse } from "./connection-use";
import type { KeyEvent } from "./key-events";
import { type ThreadWait, ThreadWaits } from "./thread-waits";

const REMEMBERED_MAX = 32;
/** A server reads its clock once for many commands, so an attempt this close to an expiry may have had either result. */
const EXPIRY_ERROR_MS = 25;
const NO_OUTCOMES = new Map();

let lastKeyId = 0;

/** What other parts may read of a traced key. */
export type TracedKeyView = Readonly<
  Pick<
    TracedKey,
    | "id"
    | "expiresAt"
    | "writtenAt"
    | "completeFrom"
    | "refusedAt"
    | "wasDeletedSince"
    | "explainNewValue"
    | "findFirstRelease"
    | "listRetrying"
    | "listThreadWaits"
  >
>;

interface TracedKeySetup {
  /** How far the server's clock is ahead. */
  readonly offsetMs: number;
  readonly completeFrom: number;
  readonly connections: ConnectionUse;
}

export class TracedKey {
  readonly id = ++lastKeyId;
  /** Null until a thread is refused. */
  threadWaits: ThreadWaits | null = null;
  usedAt = Number.NEGATIVE_INFINITY;
  writtenAt = Number.NEGATIVE_INFINITY;
  /** The trace has seen an acquire or a renewal, and since then no write that it does not understand. */
  isUnderstood = false;
  /** The trace has seen who acquired or renewed the latest value. */
  hasKnownWriter = false;
  /** Since when the trace has missed no command on this key. */
  completeFrom: number;
  readonly #connections: ConnectionUse;
  readonly #roles = new KeyRoles();
  readonly #releasedAt = new Map<string, number>();
  #model = new KeyModel(null, REMEMBERED_MAX);
  /** The model runs on the server's clock, which is this far ahead. */
  #offsetMs: number;
  /** When the latest value was reported; null once its end was. */
  #existsSince: number | null = null;
  #values: readonly string[] = [];
  #renewedBy: string | null = null;
  /** The last expiry that an acquire may have followed, and the refusals just before it. */
  #expiredAt = Number.NEGATIVE_INFINITY;
  #refusedNearExpiry: readonly KeyUse[] = [];
  /** An unconditional delete left the key absent, so the next acquire is reported with `wasFree`. */
  #isKnownAbsent = false;
  /** When a command last deleted the key while the model had it. */
  #deletedAt = Number.NEGATIVE_INFINITY;
  /** As `#deletedAt`, but also counts an unconditional delete of a key that the model lacked. */
  #removedAt = Number.NEGATIVE_INFINITY;
  /** When a command last had an unknown effect on the key. */
  #unknownAt = Number.NEGATIVE_INFINITY;
  /** When a command such as `INCR` last changed the value. */
  #countedAt = Number.NEGATIVE_INFINITY;
  /** When another kind of write last set the value. */
  #setAt = Number.NEGATIVE_INFINITY;

  constructor({ offsetMs, completeFrom, connections }: TracedKeySetup) {
    this.completeFrom = completeFrom;
    this.#offsetMs = offsetMs;
    this.#connections = connections;
  }

  /** When the model's key expires or has expired; null if it has none. */
  get expiresAt(): number | null {
    const { latest } = this.#model;
    return latest?.isDeleted === false ? latest.until - this.#offsetMs : null;
  }

  /** When the key last ended with its TTL, or will. */
  get lapsedAt(): number {
    const { expiresAt } = this;
    return expiresAt !== null && Number.isFinite(expiresAt) ? expiresAt : this.#expiredAt - this.#offsetMs;
  }

  get refusedAt(): number {
    return this.#roles.refusedAt;
  }

  /** When a recent token was first released after its last acquire. */
  findFirstRelease(token: string): number | undefined {
    return this.#releasedAt.get(token);
  }

  /** The calls that keep being refused. */
  listRetrying(now: number): readonly Readonly<{ address: string; token: string | null; since: number }>[] {
    return this.#roles.retries?.listWaiting(now) ?? [];
  }

  listThreadWaits(now: number): readonly ThreadWait[] {
    return this.threadWaits?.list(now) ?? [];
  }

  wasDeletedSince(since: number): boolean {
    return this.#deletedAt > since;
  }

  /**
   * How the key got another value since some time: after a deletion, only by `INCR` or `DECR`, or by other writes to the
   * existing key. Null if the commands do not tell.
   */
  explainNewValue(since: number): "deleted" | "counted" | "written" | null {
    if (this.#removedAt > since) return "deleted";
    if (Math.max(this.completeFrom, this.#unknownAt) > since) return null;
    if (this.#setAt > since) return "written";
    return this.#countedAt > since ? "counted" : null;
  }

  /** Restarts the model from a state that no command explains. @param expiresAt null if the key is absent */
  reset(expiresAt: number | null, at: number): KeyEvent[] {
    const first = expiresAt === null ? null : { values: [], expiresAt: expiresAt + this.#offsetMs };
    this.#model = new KeyModel(first, REMEMBERED_MAX);
    this.#isKnownAbsent = false;
    this.isUnderstood = false;
    this.#beginValue(at);
    return first === null ? [{ kind: "gap" }] : [{ kind: "gap" }, { kind: "found", values: [] }];
  }

  /**
   * Reports the key's expiry once it has passed, since no command marks it.
   *
   * @param readUntil the trace has shown every command until this time
   */
  expire(readUntil: number): KeyEvent[] {
    const { expiresAt } = this;
    if (this.#existsSince === null || expiresAt === null || readUntil <= expiresAt + EXPIRY_ERROR_MS) return [];
    this.#existsSince = null;
    return [{ kind: "expired", at: expiresAt }];
  }

  forgetOld(now: number): void {
    this.#roles.retries?.forgetOld(now);
  }

  /**
   * Applies one command's use of the key, and returns its events. It replays the use on the model, and compares the
   * latest value `before` the use with the one after it (`latest`). The events come in this order:
   * 1. an expiry that preceded the command, and changes to the values of `before`
   * 2. what the client tried to do (`reportIntent`)
   * 3. the end of `before`: deleted, overwritten or expired
   * 4. a new value (`isNew`), or else a new expiry of the same value
   * 5. refusals, renewals and claims (`#reportStep`), and what a thread did
   *
   * An own action gets no events of 2 and 5, since the console is neither a holder nor a waiter.
   *
   * @param use dated by the server's clock
   * @param at the same moment on the console's clock
   */
  add(use: KeyUse, at: number): KeyEvent[] {
    this.#offsetMs = use.at - at;
    this.usedAt = at;
    const events = this.expire(at);
    const before = this.#model.latest;
    // A copy of the state before the use, since `replay` modifies `before`.
    const { until = Number.NEGATIVE_INFINITY, isDeleted = true } = before ?? {};
    const steps = this.#model.replay([use], NO_OUTCOMES);
    const { latest } = this.#model;
    const isOwn = isOwnAction(use);
    const isNew = latest !== before;
    const deletes = hasEffect(use, "delete");
    if (deletes && steps.some(({ kind }) => kind === "deleted")) this.#deletedAt = at;
    for (const { kind, only } of use.effects) {
      if (kind === "delete" && (only === undefined || this.#deletedAt === at)) this.#removedAt = at;
      else if (kind === "unknown") this.#unknownAt = at;
      else if (kind === "count") this.#countedAt = at;
      else if (kind === "write" || kind === "update" || kind === "change") this.#setAt = at;
    }

    if (before !== undefined) this.#reportValues(before, events);
    if (!isOwn) reportIntent(use, steps, events);
    if (this.#existsSince !== null && (isNew || before?.isDeleted)) {
      this.#existsSince = null;
      if (before?.isDeleted) events.push(describeDeletion(use));
      else if (until > use.at + EXPIRY_ERROR_MS) events.push({ kind: "overwritten" });
      else events.push({ kind: "expired", at: Math.min(at, until - this.#offsetMs) });
    }
    if (isNew) {
      // A previous value that lapsed or was overwritten stays in the model, for late releases. A deleted one need not.
      if (!isDeleted) this.#expiredAt = Math.min(until, use.at);
      else if (before !== undefined) this.#model.forget(before);
      this.#reportNewValue(use, steps, isDeleted || until <= use.at, events);
      this.writtenAt = at;
    } else if (latest !== undefined && latest.until !== until) {
      if (this.#existsSince !== null) this.#reportTtl(use, until, latest.until, events);
      this.writtenAt = at;
    }
    if (deletes && use.effects.some(({ kind, only }) => kind === "delete" && only === undefined))
      this.#isKnownAbsent = this.expiresAt === null || this.expiresAt <= at;
    if (isOwn) return events;
    const hasAcquired = isNew && this.hasKnownWriter;
    for (const step of steps) this.#reportStep(step, hasAcquired, events);
    if (use.script !== null) this.#reportThread(use, isNew, events);
    return events;
  }

  #beginValue(at: number): void {
    const { latest } = this.#model;
    this.#existsSince = latest === undefined ? null : at;
    this.#values = [...(latest?.values ?? [])];
    this.#renewedBy = null;
    this.hasKnownWriter = false;
  }

  #reportValues({ values }: ReplayedHold, events: KeyEvent[]): void {
    if (values.size === this.#values.length && this.#values.every((value) => values.has(value))) return;
    this.#values = [...values];
    events.push({ kind: "values_changed", values: this.#values });
  }

  /**
   * Reports a new value as `acquired` if the model inferred an acquire, or if a plain command wrote it to an absent
   * key. Any other new value, including a console's, is reported as `found`.
   *
   * @param wasAbsent according to the model, which may have missed the key
   */
  #reportNewValue(use: KeyUse, steps: readonly KeyStep[], wasAbsent: boolean, events: KeyEvent[]): void {
    const hold = this.#model.latest;
    const [rivals, followsDelete] = [this.#refusedNearExpiry, this.#isKnownAbsent];
    this.#refusedNearExpiry = [];
    this.#isKnownAbsent = false;
    this.#beginValue(this.usedAt);
    if (hold === undefined || hasEffect(use, "count", "change")) this.isUnderstood = false;
    if (hold === undefined) return;
    const [{ address }, values] = [use, this.#values];
    const isAcquire = steps.some((step) => step.kind === "acquired" && step.hold === hold);
    // An unconditional write over a held key may come from a client that is then refused, as with GETSET.
    const isWrite = wasAbsent && use.script === null && hasEffect(use, "write", "join");
    if (!(isAcquire || isWrite) || isOwnAction(use)) {
      events.push({ kind: "found", values });
      return;
    }
    // A script shows by its write that its check has passed.
    const isChecked =
      use.script !== null && wasAbsent && hasEffect(use, "probe", "compare") && !hasEffect(use, "create");
    this.isUnderstood = true;
    this.hasKnownWriter = true;
    for (const value of values) this.#releasedAt.delete(value);
    // The model has no step for a write without any condition.
    if (!isAcquire) this.#roles.noteAcquire(address, values);
    const wasOnlyIfAbsent = isChecked || hasEffect(use, "create", "probe");
    events.push({ kind: "acquired", address, values, wasFree: followsDelete || isChecked, wasOnlyIfAbsent });
    for (const rival of rivals) events.push(describeRace(rival));
  }

  /** Reports a change of the expiry. `before` and `after` are expiry times on the server's clock. */
  #reportTtl(use: KeyUse, before: number, after: number, events: KeyEvent[]): void {
    const rewritten = use.effects.find(({ kind }) => kind === "update")?.value;
    events.push({ kind: "ttl_set", movedMs: after - before, hadTtl: Number.isFinite(before), rewritten });
  }

  /**
   * Passes one step to `KeyRoles`, and reports it by its kind:
   * - deleted, or a missed release: no event here. The token's first release is noted for `findFirstRelease`.
   * - refused: `refused`, and possibly `raced`
   * - renewed: `renewed`, or `extended_by_refused` if `KeyRoles` suspects a refused client
   * - acquired, although no new acquire was reported: `claimed`. From a script it is a *reentry*, which also counts as
   *   a renewal if `KeyRoles` allows that.
   *
   * The last two are reported only for the latest value.
   *
   * @param hasAcquired its command was already reported as the acquire of a new value
   */
  #reportStep(step: KeyStep, hasAcquired: boolean, events: KeyEvent[]): void {
    const { kind, use, hold } = step;
    const isOfLatest = hold === this.#model.latest;
    const isReentry = kind === "acquired" && !hasAcquired && use.script !== null;
    const mayRenew = isReentry && this.#roles.mayRenew(use, this.usedAt);
    if (step.withdrawsRefusal && this.#roles.wasRefused(use.address)) events.push({ kind: "refusal_withdrawn" });
    const isAccepted = this.#roles.add(step, this.usedAt);
    if (kind === "deleted" || (kind === "missed" && isRelease(use))) {
      const token = listCompared(use).find((each) => hold.values.has(each) && !this.#releasedAt.has(each));
      if (token !== undefined) setBounded(this.#releasedAt, token, this.usedAt, REMEMBERED_MAX);
    } else if (kind === "refused") {
      events.push({ kind, isByOther: isAccepted, isOfLatest });
      this.#reportRace(use, hold, events);
    } else if (isOfLatest && (mayRenew || (kind === "renewed" && isAccepted))) this.#reportRenewal(use, events);
    else if (isOfLatest && kind === "renewed") events.push({ kind: "extended_by_refused" });
    if (isOfLatest && kind === "acquired" && !hasAcquired) events.push({ kind: "claimed" });
  }

  /**
   * Handles a refusal near an expiry, where the model may have picked the wrong winner. A refusal just before the
   * expiry is kept, and reported as `raced` with the next acquire. One soon after an acquire that closely followed an
   * expiry is reported at once.
   */
  #reportRace(refused: KeyUse, hold: ReplayedHold, events: KeyEvent[]): void {
    if (hold.until - refused.at <= EXPIRY_ERROR_MS)
      this.#refusedNearExpiry = [...this.#refusedNearExpiry.slice(-REMEMBERED_MAX), refused];
    if (hold.from - this.#expiredAt <= EXPIRY_ERROR_MS && refused.at - hold.from <= SECOND_COMMAND_MS)
      events.push(describeRace(refused));
  }

  #reportRenewal(use: KeyUse, events: KeyEvent[]): void {
    const { address } = use;
    const [compared, isRepeated] = [listCompared(use), this.#renewedBy === address];
    this.#renewedBy = address;
    this.hasKnownWriter = true;
    this.isUnderstood ||= compared.length > 0 || isRepeated;
    events.push({ kind: "renewed", address, compared, isRepeated });
  }

  /**
   * Follows the holders and waiters whose tokens name a thread. Those are fields of a hash. A script that sets the TTL
   * of the existing key is a holder's, and one that reads the TTL instead was refused, unless it is an unlock.
   */
  #reportThread(use: KeyUse, isNew: boolean, events: KeyEvent[]): void {
    const { address, effects, script } = use;
    const { usedAt } = this;
    const field = effects.find(({ kind, value }) => (kind === "join" || kind === "compare") && value?.includes(":"));
    // The scripts of Redisson's read-write lock begin with the hash field `mode`.
    const isReadWrite = effects[0]?.value === "mode";
    const token = field?.value ?? (isReadWrite ? script?.tokens[0] : undefined);
    const thread = token === undefined ? null : parseThread(token);
    if (thread === null) return;
    this.#connections.noteClient(thread.clientId, address, usedAt);
    if (hasEffect(use, "expire") && this.#existsSince !== null) {
      this.threadWaits?.noteEnd(thread);
      const createsReadLock = isReadWrite && isNew && !token?.includes(":write");
      const entries = isNew ? undefined : effects.find((each) => each.entries)?.entries;
      events.push({ kind: "thread_wrote", thread, createsReadLock, entries });
    } else if (!script?.isUnlock && hasEffect(use, "other")) {
      // The script has returned the key's TTL, which is how it refuses.
      this.threadWaits ??= new ThreadWaits();
      this.threadWaits.noteRefusal(thread, address, usedAt, this.expiresAt ?? usedAt);
      events.push({ kind: "attempted", address, values: script?.tokens ?? [] }, { kind: "thread_refused" });
    }
  }
}

/** Reports whether a client tried to acquire or to release. */
function reportIntent(use: KeyUse, steps: readonly KeyStep[], events: KeyEvent[]): void {
  const { address, script, effects } = use;
  if (steps.some(({ kind }) => kind === "acquired" || kind === "refused") || hasEffect(use, "create")) {
    const values = script?.tokens ?? effects.map(({ value = "" }) => value).filter(mayBeToken);
    events.push({ kind: "attempted", address, values });
    return;
  }
  const compared = listCompared(use);
  if (compared.length > 0 ? isRelease(use) : hasEffect(use, "delete"))
    events.push({ kind: "release_sent", address, compared });
}

function describeDeletion(use: KeyUse): KeyEvent {
  return {
    kind: "deleted",
    address: use.address,
    isByConsole: isOwnAction(use),
    comparesToken: listCompared(use).length > 0,
    isWholeKey: hasEffect(use, "delete"),
  };
}

function describeRace({ address, effects }: KeyUse): KeyEvent {
  return {
    kind: "raced",
    address,
    values: effects.flatMap(({ kind, value = "" }) => (kind === "create" ? value : [])),
  };
}

/** Whether a use that compares a token was meant to delete the key, and not to renew it. */
function isRelease(use: KeyUse): boolean {
  return use.script === null ? !hasEffect(use, "update") : use.script.isUnlock || !use.script.hasTtl;
}
