// Sums up the steps of one key in bounded memory. A *step* is the inferred outcome of a command or script, such as an
// acquire or a refusal, and its `hold` is the hold that it concerns. Times are milliseconds since the start of the
// trace.

import { hasEffect, type KeyUse } from "../parse/key-uses";
import type { ReplayedHold, Step } from "./key-model";
import { KeyRoles } from "./key-roles";

/** How often something happened, and between which times. */
export interface Span {
  readonly count: number;
  readonly from: number;
  readonly until: number;
}

interface UserTotals {
  commands: number;
  refused: Span;
}

const STEPS_MAX = 1000;
const USERS_MAX = 1000;
const ROLE_RANKS = { holder: 2, waiter: 1, other: 0 };
const NEVER: Span = { count: 0, from: Number.POSITIVE_INFINITY, until: Number.NEGATIVE_INFINITY };

export class StepTotals {
  /** The latest steps of any kind except `missed`. */
  latest: Step[] = [];
  /** The totals of each connection, by address. */
  users = new Map<string, UserTotals>();
  /** Some connections were dropped from `users` because of its limit. */
  hasMoreUsers = false;
  refused = NEVER;
  lastRefusal: Step | undefined;
  hasChangedHands = false;
  /** The key was acquired, or renewed after a comparison, so it does not hold data. */
  isLock = false;
  readonly roles = new KeyRoles();

  /** @param current the hold after these steps */
  add(uses: readonly KeyUse[], steps: readonly Step[], current: ReplayedHold | undefined): void {
    for (const { address } of uses) this.#getUser(address).commands += 1;
    for (const step of steps) this.#addStep(step);
    this.latest = this.latest.slice(-STEPS_MAX);
    if (this.users.size <= USERS_MAX) return;
    const rank = ([address]: [string, UserTotals]): number => ROLE_RANKS[this.roles.findRole(address, current)];
    this.users = new Map(
      [...this.users].sort((a, b) => rank(b) - rank(a) || b[1].commands - a[1].commands).slice(0, USERS_MAX),
    );
    this.hasMoreUsers = true;
  }

  #addStep(step: Step): void {
    const { kind, use } = step;
    if (kind === "missed") return;
    const user = this.#getUser(use.address);
    this.latest.push(step);
    this.hasChangedHands ||= kind === "acquired" || kind === "deleted";
    this.isLock ||= kind === "acquired" || (kind === "renewed" && hasEffect(use, "compare"));
    this.roles.add(step, use.at);
    if (kind !== "refused") return;
    user.refused = extendSpan(user.refused, use.at);
    this.refused = extendSpan(this.refused, use.at);
    this.lastRefusal = step;
  }

  #getUser(address: string): UserTotals {
    return this.users.getOrInsert(address, { commands: 0, refused: NEVER });
  }
}

function extendSpan({ count, from, until }: Span, at: number): Span {
  return { count: count + 1, from: Math.min(from, at), until: Math.max(until, at) };
}
