// Replays the uses of one key on a model of it, to infer the replies that MONITOR does not show. For example, a `SET
// NX` while the model has a holder counts as refused. Times are milliseconds since the start of the trace.
//
// A *use* is what one command or script did to the key. It has *effects*, such as `create` (write if absent), `update`
// (write if present), `write` (in any case), `join` and `leave` (add or remove a member), `compare` (read the holder)
// or `probe` (ask whether the key exists). Its `address` names the connection, its `unit` the transaction or single
// call, and `script.tokens` the arguments that may be tokens.

import type { Effect } from "../parse/commands";
import { hasEffect, isInvalid, isLikeRefusedScript, type KeyUse, mayBeToken } from "../parse/key-uses";
import { releasesByTtl } from "./library-releases";
import { compareHolders } from "./same-holder";

/** A key as it was read. Values are as MONITOR prints them. */
export interface Snapshot {
  /** Its value or members; none if unknown. */
  readonly values: readonly string[];
  readonly expiresAt: number;
  /** The key may have changed between this reading and the first use. */
  readonly mayBeStale?: boolean;
  /** Its library may release by setting a last TTL, and may have done so before this reading. */
  readonly mayHaveLastTtl?: boolean;
}

/** One hold as the model infers it: a period in which the key had one holder, or one group of shared holders. */
export interface ReplayedHold {
  readonly from: number;
  /** Its expiry, or when it was deleted. */
  until: number;
  isDeleted: boolean;
  /** It was passed on with the engine's `takeOver`, which also counts as its deletion. */
  isTakenOver?: true;
  /** Its holder released it by setting a last TTL, or may have before the trace. Its expiry is then no fault. */
  lastTtl?: "set" | "possible" | undefined;
  readonly values: Set<string>;
  /** The connections that acquired or renewed it. */
  readonly addresses: Set<string>;
}

/** The inferred outcome of one use of the key, and the hold that it concerns. */
export interface Step {
  /** `missed`: a release or renewal came when the key was gone or had another holder. */
  readonly kind: "acquired" | "refused" | "renewed" | "deleted" | "missed";
  readonly use: KeyUse;
  readonly hold: ReplayedHold;
  /** The client read or compared the key's value before it acted. */
  readonly isChecked: boolean;
  /** The connection's last refusal, which an earlier `replay` returned, was part of this renewal and does not count. */
  readonly withdrawsRefusal?: boolean;
}

/** What one use did to the model. */
export interface Change {
  readonly use: KeyUse;
  /** The hold before the use; undefined if the key was absent, or `isStateKnown` is false. */
  readonly held: ReplayedHold | undefined;
  /** The latest hold after the use. */
  readonly after: ReplayedHold | undefined;
  /** The value or only member that the hold had then, if known. */
  readonly value: string | undefined;
  readonly isStateKnown: boolean;
  /** How the use changed that hold's TTL; null if it did not. */
  readonly ttlChange: "set" | "shortened" | "removed" | null;
  /** After the use, its connection counts as the holder's. */
  readonly isByHolder: boolean;
  readonly steps: readonly Step[];
}

/** Within this time of an expiry, the model cannot tell whether the key was still there. */
const EXPIRY_ERROR_MS = 25;
/** A last TTL that is meant to keep the expiry can still move it by this much, through the delay of its command. */
const LAST_TTL_ERROR_MS = 100;
/** The commands of one renewal follow each other within this time. */
const RENEWAL_MS_MAX = 1000;
/** Matches `host:pid`, a value that identifies its holder although it may be too short for a token. */
const HOST_AND_PID = /^[\w.-]+:\d+$/;
const NEVER = Number.POSITIVE_INFINITY;
/** The values, scripts and connections that the model remembers, of each kind. */
const REMEMBERED_MAX = 2000;
/** A token of this length is not the start of another by chance. */
const RANDOM_LENGTH_MIN = 22;

/**
 * Whether each `create` succeeded, where a later renewal, release or reading shows whose token the key had. It reads
 * the uses backward, with `tokens` as the candidates for the key's value at that point. A `create` with one of them
 * succeeded, and a later one with another value was refused.
 *
 * @param last the key as read after these uses
 */
export function findOutcomes(uses: readonly KeyUse[], last: Snapshot | null): ReadonlyMap<Effect, boolean> {
  const outcomes = new Map<Effect, boolean>();
  let tokens: readonly string[] = last?.values.filter(mayBeToken) ?? [];
  for (const use of uses.toReversed()) {
    const proven = use.script && hasEffect(use, "compare") ? use.script.tokens : [];
    for (const effect of use.effects.toReversed()) {
      const { kind, value = "" } = effect;
      if (kind === "delete" || kind === "write" || (kind === "expire" && proven.length > 0)) tokens = proven;
      if (kind === "update" || kind === "change" || kind === "unknown") tokens = [];
      if (kind !== "create" || tokens.length === 0) continue;
      if (tokens.includes(value)) {
        outcomes.set(effect, true);
        tokens = [];
      } else if (startsWithToken(value, tokens)) tokens = [];
      else outcomes.set(effect, false);
    }
  }
  return outcomes;
}

/**
 * Whether the value begins with one of the tokens, since some libraries append metadata to the token that they compare.
 * A match is no proof, because one name may also begin with another.
 */
export function startsWithToken(value: string, tokens: readonly string[]): boolean {
  return tokens.some(
    (token) =>
      value.startsWith(token) && (token.length >= RANDOM_LENGTH_MIN || !/[\w-]/.test(value.charAt(token.length))),
  );
}

function meetsTtlConditions({ ttlConditions = [], ttlMs = NEVER }: Effect, remainingMs: number): boolean {
  const isMet: Record<string, boolean> = {
    nx: remainingMs === NEVER,
    xx: remainingMs !== NEVER,
    gt: ttlMs > remainingMs,
    lt: ttlMs < remainingMs,
  };
  return ttlConditions.every((name) => isMet[name]);
}

/**
 * Whether the holder releases by setting a last TTL. Older versions of ShedLock write a new time into the value with
 * it, possibly over another connection of their pool.
 */
function isLastTtl({ key, kind, value, ttlMs = NEVER }: Effect, held: ReplayedHold, at: number): boolean {
  if (ttlMs === NEVER || at + ttlMs > held.until + LAST_TTL_ERROR_MS) return false;
  const [own = value] = held.values;
  const isByHolder = kind === "expire" || own === value || compareHolders(own, value) === "same";
  return isByHolder && releasesByTtl(key, own);
}

/** A TTL counts as shortened if it loses over half, since renewals can vary a little. */
function compareTtls(beforeMs: number, afterMs: number): Change["ttlChange"] {
  if (afterMs === beforeMs) return null;
  if (afterMs === NEVER) return "removed";
  return beforeMs !== NEVER && afterMs < beforeMs / 2 ? "shortened" : "set";
}

export class KeyModel {
  /** The latest hold, which may have ended. */
  latest: ReplayedHold | undefined;
  /** How often an attempt without a TTL was followed by a command that sets one. */
  lateTtls = 0;
  /** A write had an effect that the model cannot infer. */
  hasUnknownWrite = false;
  hasDisplacedHold = false;
  /** True from an unknown write until the traffic shows the state of the key again. */
  #isUnsure = false;
  #steps: Step[] = [];
  #outcomes: ReadonlyMap<Effect, boolean> = new Map();
  /** Scripts that have acquired the key. */
  readonly #acquiring = new Set<string>();
  /** The latest hold of each value; null if the value was only attempted, or its hold was forgotten. */
  readonly #byValue = new Map<string, ReplayedHold | null>();
  /** Connections whose last use read the value. */
  readonly #comparing = new Set<string>();
  /** By connection: the `unit` of its last use, if that was a refused attempt without a TTL. */
  readonly #refusedIn = new Map<string, number>();
  /** By connection: its last refused attempt with a TTL and a value that may name it. */
  readonly #attempts = new Map<string, { readonly use: KeyUse; readonly value: string }>();
  /** False until the traffic has shown a change of holder: the key may have changed between its reading and the start. */
  #isAnchored = false;
  /** The `unit` of the latest acquire. Setting a TTL in the same transaction or script is not a renewal. */
  #acquiredIn: number | null = null;
  #lacksTtl = false;
  /** The hold that a fair lock's release last created for the next waiter. */
  #handedOver: ReplayedHold | null = null;
  readonly #rememberedMax: number;
  readonly #mayStartBeStale: boolean;

  /** @param first the key at the start; null without one */
  constructor(first: Snapshot | null, rememberedMax: number = REMEMBERED_MAX) {
    this.#rememberedMax = rememberedMax;
    this.#mayStartBeStale = first?.mayBeStale === true;
    if (first === null) return;
    const hold = this.#startHold(0, first.expiresAt, first.values);
    if (first.mayHaveLastTtl) hold.lastTtl = "possible";
  }

  /**
   * Applies the next uses to the model and returns their steps.
   *
   * @param outcomes the result of `findOutcomes`
   * @param changes if given, it receives the change of each use
   */
  replay(uses: readonly KeyUse[], outcomes: ReadonlyMap<Effect, boolean>, changes?: Map<KeyUse, Change>): Step[] {
    this.#outcomes = outcomes;
    for (const use of uses) {
      if (changes === undefined) this.#apply(use);
      else changes.set(use, this.#applyAndDescribe(use));
    }
    this.#outcomes = new Map();
    this.#forgetOldest();
    return this.#steps.splice(0);
  }

  /**
   * Drops the references to a hold whose late releases and renewals no longer matter. Its values stay known, so that
   * such commands are not mistaken for refusals.
   */
  forget(hold: ReplayedHold): void {
    for (const value of hold.values) if (this.#byValue.get(value) === hold) this.#byValue.set(value, null);
  }

  #forgetOldest(): void {
    // The tokens of refused clients go first, so that a late holder is still recognized.
    for (const [value, hold] of this.#byValue) {
      if (this.#byValue.size <= this.#rememberedMax) break;
      if (hold === null) this.#byValue.delete(value);
    }
    const ofHold = this.latest ? [this.latest.values, this.latest.addresses] : [];
    for (const entries of [this.#byValue, this.#comparing, this.#refusedIn, this.#attempts, this.#acquiring, ...ofHold])
      while (entries.size > this.#rememberedMax) entries.delete(entries.keys().next().value ?? "");
  }

  #applyAndDescribe(use: KeyUse): Change {
    const held = this.#findHeld(use);
    const [value] = held?.values.size === 1 ? held.values : [];
    const [isStateKnown, expiry] = [!this.#isUnsure, held?.until];
    this.#apply(use);
    const steps = this.#steps.slice(this.#steps.findLastIndex((step) => step.use !== use) + 1);
    const ttlChange = held === undefined ? null : compareTtls((expiry ?? NEVER) - use.at, held.until - use.at);
    const isByHolder = this.latest?.addresses.has(use.address) === true;
    return { use, held, after: this.latest, value, isStateKnown, ttlChange, isByHolder, steps };
  }

  #apply(use: KeyUse): void {
    if (isInvalid(use)) return;
    const count = this.#steps.length;
    const isComparing = hasEffect(use, "compare");
    const isChecked = this.#comparing.has(use.address) || isComparing;
    for (const effect of use.effects) this.#applyEffect(effect, use, isChecked || effect.only !== undefined);
    if (use.script !== null && this.#steps.length === count) this.#applyScriptWithoutStep(use, use.script.tokens);
    if (!hasEffect(use, "create", "other")) this.#refusedIn.delete(use.address);
    if (isComparing && use.script === null) this.#comparing.add(use.address);
    else if (!hasEffect(use, "other")) this.#comparing.delete(use.address);
  }

  /**
   * Applies one effect to the model, and records its step if it has one. `held` is the hold at that time, if any.
   *
   * The first part handles effects whose result is unknown, and those whose condition fails: `only` is the value that
   * the key must have (IFEQ), or `true` for a digest of it (IFDEQ), and `unless` is a value that it must not have. The
   * second part, from `create` on, has the attempts, deletions, writes, takeovers and renewals, in that order.
   */
  #applyEffect(effect: Effect, use: KeyUse, isChecked: boolean): void {
    const { kind, value = "", ttlMs, only, field } = effect;
    const note = (step: Step["kind"], hold: ReplayedHold): void => this.#note({ kind: step, use, hold, isChecked });
    // A script that compares and then deletes or sets the TTL has found its token, which proves that the key existed.
    const isProven = use.script !== null && hasEffect(use, "compare") && (kind === "delete" || kind === "expire");
    const held = isProven ? this.#assumeHeld(use) : this.#findHeld(use);
    if (effect.unless !== undefined && held?.values.has(effect.unless)) return;
    // After a write with an unknown result, the model forgets the key's state. It cannot compute a digest, so a command
    // with one is such a write unless it comes from the holder's connection.
    if (kind === "unknown" || (only === true && held && !held.addresses.has(use.address))) {
      if (held) held.until = use.at;
      this.latest = undefined;
      this.#byValue.clear();
      this.hasUnknownWrite = true;
      this.#isUnsure = true;
      return;
    }
    if (kind === "count" || kind === "change") {
      // A command such as INCR leaves a key, but not the holder's value. A hold with an unknown holder begins, unless
      // the current one is already of that kind.
      if (!held || held.values.size + held.addresses.size > 0) this.#startHold(use.at, held?.until ?? NEVER, []);
      this.hasUnknownWrite = true;
      return;
    }
    // While the state is unknown, an unconditional deletion settles it, and an attempt needs a result from
    // `findOutcomes`.
    if (this.#isUnsure && kind === "delete" && only === undefined) this.#isUnsure = false;
    if (this.#isUnsure && kind === "create" && !this.#outcomes.has(effect)) return;
    if (held && !meetsTtlConditions(effect, held.until - use.at)) return;
    // A command that requires another value than the holder's has no effect. A value that was never seen is assumed to
    // be the holder's only if neither a reading nor an acquire shows the key's value.
    const isValueOpen = !this.#isAnchored && (this.#mayStartBeStale || held?.values.size === 0);
    if (typeof only === "string" && !(held && (held.values.has(only) || (isValueOpen && !this.#byValue.has(only))))) {
      const own = this.#byValue.get(only);
      if (own) note("missed", own);
      return;
    }
    if (kind === "create") {
      // A script may try the same value twice. Only its first try counts.
      if (use.effects.find((each) => each.kind === kind && each.value === effect.value) !== effect) return;
      const isFree = this.#isFree(effect, use);
      this.#byValue.getOrInsert(value, null);
      this.#refusedIn.delete(use.address);
      // A script that goes on to read its own token may still grant the lock.
      if (!isFree && held?.values.has(value) && use.script?.tokens.includes(value) && hasEffect(use, "compare")) return;
      if (!isFree) {
        note("refused", this.#assumeHeld(use));
        // The connection's next commands may continue this attempt: with a separate EXPIRE (`#refusedIn`), or as a
        // leader's renewal (`#attempts`, see `#noteRenewal`).
        if (ttlMs === NEVER && use.script === null) this.#refusedIn.set(use.address, use.unit);
        else if (use.script === null && (mayBeToken(value) || HOST_AND_PID.test(value)))
          this.#attempts.set(use.address, { use, value });
      } else {
        note("acquired", this.#startHold(use.at, use.at + (ttlMs ?? NEVER), [field ?? value]));
        this.#lacksTtl = ttlMs === NEVER;
      }
    } else if (kind === "delete" || kind === "leave" || (ttlMs !== undefined && ttlMs <= 0)) {
      // A TTL of 0 or less deletes too. A `leave` counts if it names a holder or none is known, and ends the hold when
      // no holder remains.
      const hold = held ?? this.latest;
      if (hold === undefined || (kind === "leave" && !hold.values.delete(value) && hold.values.size > 0)) return;
      if (hold.lastTtl === "possible") hold.lastTtl = undefined;
      this.#note({ kind: held ? "deleted" : "missed", use, hold, isChecked: isChecked || kind === "leave" });
      if (held && (kind !== "leave" || held.values.size === 0)) Object.assign(held, { until: use.at, isDeleted: true });
    } else if (kind === "write" || kind === "join") this.#applyWrite(effect, use, note);
    else if (
      held &&
      // Another connection replaced the token without comparing it, which starts a new hold.
      kind === "update" &&
      only === undefined &&
      !hasEffect(use, "compare") &&
      !held.addresses.has(use.address) &&
      mayBeToken(value) &&
      held.values.size > 0 &&
      !held.values.has(value) &&
      !isLastTtl(effect, held, use.at)
    )
      note("acquired", this.#startByWrite(effect, use, held));
    else if (held && (kind === "expire" || kind === "update")) {
      held.lastTtl = isLastTtl(effect, held, use.at) ? "set" : undefined;
      if (kind === "update") {
        held.values.clear();
        held.values.add(value);
        this.#byValue.set(value, held);
      }
      held.until = ttlMs === undefined ? held.until : use.at + ttlMs;
      const refusedIn = isChecked ? undefined : this.#refusedIn.get(use.address);
      // A new TTL or value is one of these, in this order:
      // - the TTL that an acquire lacked, sent separately, which is no step
      // - the EXPIRE of a refused client, which sends it whatever the reply was
      // - a renewal, unless it is part of the acquire's own transaction or script
      if (this.#acquiredIn !== use.unit && this.#lacksTtl) this.lateTtls += 1;
      else if (refusedIn !== undefined) {
        // The step bypasses `#note`, which would record this connection as the holder's.
        if (refusedIn !== use.unit) this.lateTtls += 1;
        this.#steps.push({ kind: "renewed", use, hold: held, isChecked });
      } else if (this.#acquiredIn !== use.unit) this.#noteRenewal({ kind: "renewed", use, hold: held, isChecked });
      this.#lacksTtl = false;
    }
  }

  /**
   * Records a renewal. Some leader elections renew by trying to acquire, reading their own value, and setting the TTL.
   * The refusal of that attempt is withdrawn.
   */
  #noteRenewal(step: Step): void {
    const { use, hold, isChecked } = step;
    const attempt = isChecked && use.script === null ? this.#attempts.get(use.address) : undefined;
    this.#attempts.delete(use.address);
    const isOwn =
      attempt !== undefined &&
      use.at - attempt.use.at <= RENEWAL_MS_MAX &&
      (hold.values.size === 0 || hold.values.has(attempt.value));
    const refusal = isOwn ? this.#steps.findLastIndex((each) => each.use === attempt.use) : -1;
    if (refusal !== -1) this.#steps.splice(refusal, 1);
    if (isOwn) {
      hold.values.add(attempt.value);
      this.#byValue.set(attempt.value, hold);
    }
    this.#note(isOwn && refusal === -1 ? { ...step, withdrawsRefusal: true } : step);
  }

  /**
   * Applies a `write` or a `join`. It continues the current hold (`isKept`) if it adds a member, or is the holder's own
   * write (`isOwn`). Otherwise it starts a new hold.
   */
  #applyWrite(effect: Effect, use: KeyUse, note: (step: Step["kind"], hold: ReplayedHold) => void): void {
    const { kind, value = "", ttlMs } = effect;
    // A marker such as `__write__`, which a lock may keep beside its holder's token, is no holder.
    if (kind === "join" && !mayBeToken(value) && use.script?.tokens.length) return;
    const isComparing = hasEffect(use, "compare");
    // A script that writes after asking only whether the key exists has found none.
    const held =
      hasEffect(use, "probe") && !isComparing && this.#acquiredIn !== use.unit ? undefined : this.#findHeld(use);
    // A write is the holder's if it has the holder's value, or follows a comparison while that value is unknown.
    const isOwn = held !== undefined && (held.values.has(value) || (held.values.size === 0 && isComparing));
    const isKept = isOwn || kind === "join";
    // A fair lock's release writes the token of the next waiter, who then claims it.
    const isHandover =
      held && !isKept && isComparing && mayBeToken(value) && !startsWithToken(value, use.script?.tokens ?? []);
    if (isHandover) held.isDeleted = true;
    if (held && !isKept && use.script?.isTakeover) Object.assign(held, { isDeleted: true, isTakenOver: true });
    const hold = held && isKept ? held : this.#startByWrite(effect, use, held);
    hold.values.add(value);
    if (ttlMs !== undefined) hold.until = use.at + ttlMs;
    if (isHandover) {
      this.#handedOver = hold;
      note("deleted", held);
      return;
    }
    // The next waiter's first write after a hand-over is its acquire, although the key already has its token.
    const isClaim = hold === this.#handedOver && hold.addresses.size === 0;
    // Outside a script, only the holder's `write` is a step. Any other unconditional write may just store data.
    if (use.script !== null || (isOwn && kind === "write")) note(isOwn && !isClaim ? "renewed" : "acquired", hold);
  }

  #startByWrite({ value = "", ttlMs }: Effect, use: KeyUse, held: ReplayedHold | undefined): ReplayedHold {
    return this.#startHold(use.at, ttlMs === undefined ? (held?.until ?? NEVER) : use.at + ttlMs, [value]);
  }

  /**
   * Interprets a script whose commands produced no step: a refused attempt, a late release or renewal, or a check by
   * the holder.
   */
  #applyScriptWithoutStep(use: KeyUse, tokens: readonly string[]): void {
    const held = this.#findHeld(use);
    // Some clients use one token for all attempts, so an earlier hold does not make an attempt a late renewal.
    const isAttempt =
      hasEffect(use, "probe") ||
      (this.#acquiring.has(use.script?.id ?? "") &&
        isLikeRefusedScript(use) &&
        !tokens.some((token) => held?.values.has(token)));
    const known = isAttempt ? undefined : tokens.find((token) => this.#byValue.has(token));
    const own = known === undefined ? undefined : this.#byValue.get(known);
    if (own && own === held) own.addresses.add(use.address);
    else if (own) this.#note({ kind: "missed", use, hold: own, isChecked: true });
    else if (known === undefined && isLikeRefusedScript(use) && (held || this.#isNearExpiry(use.at)))
      this.#note({ kind: "refused", use, hold: this.#assumeHeld(use), isChecked: false });
  }

  /**
   * Whether a `create` found the key absent. It did not if the key already has its value. Otherwise, by the result of
   * `findOutcomes`:
   * - success: yes, even if the model has a hold, since an eviction frees a key without a command; but see
   *   `isStillHeld`
   * - refusal: no if the model has a hold, or may have missed one: before it is anchored, while unsure, or near an
   *   expiry
   * - none: yes if the model has no hold
   */
  #isFree(effect: Effect, use: KeyUse): boolean {
    const { at } = use;
    const held = this.#findHeld(use);
    if (held?.values.has(effect.value ?? "")) return false;
    const outcome = this.#outcomes.get(effect);
    // A value that was used before may have won in a later attempt, after the trace. So its inferred success does not
    // override a hold that has a known connection and is not about to expire.
    const isStillHeld = held?.addresses.size && !this.#isNearExpiry(at) && this.#byValue.has(effect.value ?? "");
    if (outcome === true) return !isStillHeld;
    return (
      held === undefined && !(outcome === false && (!this.#isAnchored || this.#isUnsure || this.#isNearExpiry(at)))
    );
  }

  #isNearExpiry(at: number): boolean {
    const last = this.latest;
    return last?.isDeleted === false && Math.abs(at - last.until) <= EXPIRY_ERROR_MS;
  }

  /** The hold that a use met. Redis keeps a key through the whole millisecond of its expiry. */
  #findHeld({ at, serverAt }: KeyUse): ReplayedHold | undefined {
    const last = this.latest;
    return last?.isDeleted === false && Math.floor(serverAt) <= serverAt + last.until - at ? last : undefined;
  }

  /**
   * The hold at a time when the key is known to have existed. Starts one with an unknown holder if the model has none.
   */
  #assumeHeld(use: KeyUse): ReplayedHold {
    return (this.#isNearExpiry(use.at) ? this.latest : this.#findHeld(use)) ?? this.#startHold(use.at, NEVER, []);
  }

  /** Ends the latest hold and starts a new one. */
  #startHold(from: number, until: number, values: readonly string[]): ReplayedHold {
    const before = this.latest;
    // A hold that ends with neither a deletion nor an expiry was overwritten or evicted.
    this.hasDisplacedHold ||= before?.isDeleted === false && from + EXPIRY_ERROR_MS < before.until;
    if (before !== undefined) before.until = Math.min(before.until, from);
    const hold = { from, until, isDeleted: false, values: new Set(values), addresses: new Set<string>() };
    for (const value of values) this.#byValue.set(value, hold);
    this.latest = hold;
    this.#isUnsure = false;
    this.#lacksTtl = false;
    return hold;
  }

  /** Records a step. The commands of one script are merged, so that it does not repeat a step for the same hold. */
  #note(step: Step): void {
    const { kind, use, hold } = step;
    const last = this.#steps.at(-1);
    if (last?.use === use && last.hold === hold) {
      if (last.kind === "refused" && kind === "renewed") this.#steps.pop();
      else if (kind === "renewed" || kind === "missed" || (kind === last.kind && kind !== "refused")) return;
    }
    if (kind === "acquired" && use.script !== null) this.#acquiring.add(use.script.id);
    if (kind === "acquired") this.#acquiredIn = use.unit;
    if (kind === "acquired" || kind === "renewed") hold.addresses.add(use.address);
    this.#isAnchored ||= kind === "acquired" || kind === "deleted";
    this.#steps.push(step);
  }
}
