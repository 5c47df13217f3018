// Replays the uses of one key on a model of it, to infer the replies that MONITOR does not show. Times are milliseconds since the start of the trace.

import type { Effect } from "./commands";
import { hasEffect, hasOnlyLooked, type KeyUse, mayBeToken } from "./key-uses";

/** A key as it was read. Values are as MONITOR prints them. */
export interface Snapshot {
  /** Its value or members; none if unknown. */
  readonly values: readonly string[];
  readonly expiresAt: number;
}

/** The time for which the key had one holder, or one group of them. */
export interface Tenure {
  readonly from: number;
  /** Its expiry, or when it was deleted. */
  until: number;
  isDeleted: boolean;
  readonly values: Set<string>;
  /** The connections that acquired or renewed it. */
  readonly addresses: Set<string>;
}

export interface Step {
  /** `missed`: a release or renewal came when the key was gone or had another holder. */
  readonly kind: "acquired" | "refused" | "renewed" | "deleted" | "missed";
  readonly use: KeyUse;
  readonly tenure: Tenure;
  /** The value was read first. */
  readonly isChecked: boolean;
}

export interface Replay {
  readonly steps: readonly Step[];
  readonly tenures: readonly Tenure[];
  /** When an attempt without a TTL was followed by a command that sets one. */
  readonly lateTtls: readonly number[];
}

/** Within this time of an expiry, the model cannot tell whether the key was still there. */
const EXPIRY_ERROR_MS = 25;
const NEVER = Number.POSITIVE_INFINITY;

/** @param first at the start; null without a key @param last the same at the end */
export function replay(uses: readonly KeyUse[], first: Snapshot | null, last: Snapshot | null): Replay {
  const model = new KeyModel(first, findOutcomes(uses, last));
  for (const use of uses) model.apply(use);
  return model;
}

/** Whether each `create` succeeded, where a later renewal, release or reading shows whose token the key had. */
function findOutcomes(uses: readonly KeyUse[], last: Snapshot | null): ReadonlyMap<Effect, boolean> {
  const outcomes = new Map<Effect, boolean>();
  let tokens: readonly string[] = last?.values.filter(mayBeToken) ?? [];
  for (const use of uses.toReversed()) {
    const proven = use.script && hasEffect(use, "compare") ? use.script.tokens : [];
    for (const effect of use.effects.toReversed()) {
      const { kind, value = "" } = effect;
      if (kind === "delete" || kind === "write" || (kind === "expire" && proven.length > 0)) tokens = proven;
      if (kind !== "create" || tokens.length === 0) continue;
      outcomes.set(effect, isAmong(value, tokens));
      if (outcomes.get(effect)) tokens = [];
    }
  }
  return outcomes;
}

/** Some libraries append metadata to the token that they compare. */
function isAmong(value: string, tokens: readonly string[]): boolean {
  return tokens.some((token) => value.startsWith(token));
}

class KeyModel implements Replay {
  readonly steps: Step[] = [];
  readonly tenures: Tenure[] = [];
  readonly lateTtls: number[] = [];
  readonly #outcomes: ReadonlyMap<Effect, boolean>;
  /** By value: its latest tenure, or null if it was only offered. */
  readonly #byValue = new Map<string, Tenure | null>();
  /** Connections whose last use read the value. */
  readonly #comparing = new Set<string>();
  /** By connection: the unit of its last use, if that was a refused attempt without a TTL. */
  readonly #refusedIn = new Map<string, number>();
  /** False until the traffic has shown a change of holder: the key may have changed between its reading and the start. */
  #isAnchored = false;
  #acquiredIn: number | null = null;
  #lacksTtl = false;
  #handedOver: Tenure | null = null;

  constructor(first: Snapshot | null, outcomes: ReadonlyMap<Effect, boolean>) {
    this.#outcomes = outcomes;
    if (first !== null) this.#open(0, first.expiresAt, first.values);
  }

  apply(use: KeyUse): void {
    const count = this.steps.length;
    const isComparing = hasEffect(use, "compare");
    const isChecked = this.#comparing.has(use.address) || isComparing;
    for (const effect of use.effects) this.#applyEffect(effect, use, isChecked || effect.only !== undefined);
    if (use.script !== null && this.steps.length === count) this.#applyLook(use, use.script.tokens);
    if (!hasEffect(use, "create", "other")) this.#refusedIn.delete(use.address);
    if (isComparing && use.script === null) this.#comparing.add(use.address);
    else if (!hasEffect(use, "other")) this.#comparing.delete(use.address);
  }

  #applyEffect(effect: Effect, use: KeyUse, isChecked: boolean): void {
    const { kind, value = "", ttlMs, only, field } = effect;
    const note = (step: Step["kind"], tenure: Tenure): void => this.#note({ kind: step, use, tenure, isChecked });
    // A script changes a key after a comparison only if that succeeded.
    const isProven = use.script !== null && hasEffect(use, "compare") && (kind === "delete" || kind === "expire");
    const held = isProven ? this.#assumeHeld(use.at) : this.#findHeld(use.at);
    if (
      typeof only === "string" &&
      !(held && (held.values.has(only) || (!this.#isAnchored && !this.#byValue.has(only))))
    ) {
      const own = this.#byValue.get(only);
      if (own) note("missed", own);
      return;
    }
    if (kind === "create") {
      // A script may try twice.
      if (use.effects.find((each) => each.kind === kind && each.value === effect.value) !== effect) return;
      if (!this.#byValue.has(value)) this.#byValue.set(value, null);
      this.#refusedIn.delete(use.address);
      if (!this.#isFree(effect, use.at)) {
        note("refused", this.#assumeHeld(use.at));
        if (ttlMs === NEVER && use.script === null) this.#refusedIn.set(use.address, use.unit);
      } else {
        note("acquired", this.#open(use.at, use.at + (ttlMs ?? NEVER), [field ?? value]));
        this.#lacksTtl = ttlMs === NEVER;
      }
    } else if (kind === "delete" || kind === "leave" || (ttlMs !== undefined && ttlMs <= 0)) {
      const tenure = held ?? this.tenures.at(-1);
      if (tenure === undefined || (kind === "leave" && !tenure.values.delete(value) && tenure.values.size > 0)) return;
      this.#note({ kind: held ? "deleted" : "missed", use, tenure, isChecked: isChecked || kind === "leave" });
      if (held && (kind !== "leave" || held.values.size === 0)) Object.assign(held, { until: use.at, isDeleted: true });
    } else if (kind === "write" || kind === "join") this.#applyWrite(effect, use, note);
    else if (held && (kind === "expire" || kind === "update")) {
      if (effect.isFirstTtl && held.until !== NEVER) return;
      held.until = ttlMs === undefined ? held.until : use.at + ttlMs;
      const refusedIn = isChecked ? undefined : this.#refusedIn.get(use.address);
      if (this.#acquiredIn !== use.unit && this.#lacksTtl) this.lateTtls.push(use.at);
      else if (refusedIn !== undefined) {
        // It sets the TTL whatever the reply was, which does not make it the holder.
        if (refusedIn !== use.unit) this.lateTtls.push(use.at);
        this.steps.push({ kind: "renewed", use, tenure: held, isChecked });
      } else if (this.#acquiredIn !== use.unit) note("renewed", held);
      this.#lacksTtl = false;
    }
  }

  #applyWrite(
    { kind, value = "", ttlMs }: Effect,
    use: KeyUse,
    note: (step: Step["kind"], tenure: Tenure) => void,
  ): void {
    // Beside its holder's token, a lock may keep a marker such as `__write__`.
    if (kind === "join" && !mayBeToken(value) && use.script?.tokens.length) return;
    const isComparing = hasEffect(use, "compare");
    // A script that writes after asking only whether the key exists has found none.
    const held =
      hasEffect(use, "probe") && !isComparing && this.#acquiredIn !== use.unit ? undefined : this.#findHeld(use.at);
    const isOwn = held !== undefined && (held.values.has(value) || (held.values.size === 0 && isComparing));
    const tenure = held && (isOwn || kind === "join") ? held : this.#open(use.at, NEVER, [value]);
    tenure.values.add(value);
    if (ttlMs !== undefined) tenure.until = use.at + ttlMs;
    // A fair lock's release writes the token of the next waiter, who then claims it.
    if (held && tenure !== held && isComparing && mayBeToken(value) && !isAmong(value, use.script?.tokens ?? [])) {
      held.isDeleted = true;
      this.#handedOver = tenure;
      note("deleted", held);
      return;
    }
    const isClaim = tenure === this.#handedOver && tenure.addresses.size === 0;
    // A write without any condition is how data is stored.
    if (use.script !== null || (isOwn && kind === "write")) note(isOwn && !isClaim ? "renewed" : "acquired", tenure);
  }

  /** A script that changed nothing was refused, or came too late. */
  #applyLook(use: KeyUse, tokens: readonly string[]): void {
    const held = this.#findHeld(use.at);
    const known = hasEffect(use, "probe") ? undefined : tokens.find((token) => this.#byValue.has(token));
    const own = known === undefined ? undefined : this.#byValue.get(known);
    if (own && own === held) own.addresses.add(use.address);
    else if (own) this.#note({ kind: "missed", use, tenure: own, isChecked: true });
    else if (known === undefined && hasOnlyLooked(use) && (held || this.#isNearExpiry(use.at)))
      this.#note({ kind: "refused", use, tenure: this.#assumeHeld(use.at), isChecked: false });
  }

  #isFree(effect: Effect, at: number): boolean {
    const held = this.#findHeld(at);
    if (held?.values.has(effect.value ?? "")) return false;
    const outcome = this.#outcomes.get(effect);
    // A flush or an eviction frees a key without a command.
    if (outcome === true) return true;
    return held === undefined && !(outcome === false && (!this.#isAnchored || this.#isNearExpiry(at)));
  }

  #isNearExpiry(at: number): boolean {
    const last = this.tenures.at(-1);
    return last?.isDeleted === false && Math.abs(at - last.until) <= EXPIRY_ERROR_MS;
  }

  #findHeld(at: number): Tenure | undefined {
    const last = this.tenures.at(-1);
    return last?.isDeleted === false && at < last.until ? last : undefined;
  }

  #assumeHeld(at: number): Tenure {
    return (this.#isNearExpiry(at) ? this.tenures.at(-1) : this.#findHeld(at)) ?? this.#open(at, NEVER, []);
  }

  #open(from: number, until: number, values: readonly string[]): Tenure {
    const before = this.tenures.at(-1);
    if (before !== undefined) before.until = Math.min(before.until, from);
    const tenure = { from, until, isDeleted: false, values: new Set(values), addresses: new Set<string>() };
    for (const value of values) this.#byValue.set(value, tenure);
    this.tenures.push(tenure);
    this.#lacksTtl = false;
    return tenure;
  }

  /** A script is one step for each holder, however many commands it takes. */
  #note(step: Step): void {
    const { kind, use, tenure } = step;
    const last = this.steps.at(-1);
    if (last?.use === use && last.tenure === tenure) {
      if (last.kind === "refused" && kind === "renewed") this.steps.pop();
      else if (kind === "renewed" || kind === "missed" || (kind === last.kind && kind !== "refused")) return;
    }
    if (kind === "acquired") this.#acquiredIn = use.unit;
    if (kind === "acquired" || kind === "renewed") tenure.addresses.add(use.address);
    this.#isAnchored ||= kind === "acquired" || kind === "deleted";
    this.steps.push(step);
  }
}
