import { createHold, type HoldRecord } from "@/lib/contract";
import { driftMs, quorumOf } from "@/lib/engine/core";
import { type Action, listTakeAways } from "../holds/operator-actions";
import { earliestEnd, type KeyState, latestEnd } from "../mirror/key-state";
import { type HeldKey, heldKeysIn, type Look, majorityIn } from "./look";

/** Smaller changes of an expiry are ignored, milliseconds: they are due to rounding and the network. */
const JUMP_MS = 50;
/** Minimum time between two readings that show the second token, milliseconds. */
const BETWEEN_LOOKS_MS = 50;

/** The record of holds, with monotonic times. */
export interface HoldSource {
  list(resource: string): readonly HoldRecord[];
}

/** The first token on one node. Times are monotonic ms. */
export interface KeyPast {
  /** The latest expiry that the node has shown. */
  endAt: number;
  /** The last reading that showed it was between these two. */
  sentAt: number;
  seenAt: number;
  /** When it was found gone; null while it is there. */
  lostAt: number | null;
  /** Set when its expiry was moved to an earlier time. */
  shortened: { readonly at: number; readonly byMs: number; readonly leftMs: number } | null;
  isSilent: boolean;
}

/** The second token. */
export interface NextHolder {
  readonly fingerprint: string;
  readonly label: string | null;
  /** Monotonic and epoch ms of the first reading that showed it. */
  readonly at: number;
  readonly readAt: number;
  /** Nodes that have it. */
  votes: number;
  isConfirmed: boolean;
}

/** The keys of a hold that lost some before they expired, node by node. It is followed until its time is over, or until it is clear that it was released. */
export class LostToken {
  readonly resource: string;
  readonly fingerprint: string;
  readonly label: string | null;
  /** When it was first seen, monotonic ms. */
  readonly since: number;
  readonly membership: number;
  readonly keys = new Map<string, KeyPast>();
  /** Until then its holder may rely on the lock, monotonic ms. */
  until: number;
  next: NextHolder | null = null;
  /** When the last key was found gone or shortened. */
  changedAt = 0;
  /** Epoch ms of the first reading that showed activity of its holder after the takeover. */
  activeAt: number | null = null;
  readonly #quorum: number;
  readonly #holds: HoldSource;
  /** Kept, since a busy lock soon pushes it out of the list. */
  readonly #hold: HoldRecord;

  /** @param holder its keys */
  constructor(resource: string, holder: readonly HeldKey[], look: Look, holds: HoldSource) {
    const [first] = holder;
    this.resource = resource;
    this.fingerprint = first?.fingerprint ?? "";
    this.label = first?.key.recognition?.holderLabel ?? null;
    this.#holds = holds;
    this.#hold =
      holds.list(resource).findLast(({ fingerprint }) => fingerprint === this.fingerprint) ??
      createHold(resource, this.fingerprint, look.now);
    this.since = this.#hold.firstSeenAt;
    this.membership = look.states.length;
    this.#quorum = quorumOf(this.membership);
    for (const { node, key } of holder) this.keys.set(node, pastOf(key));
    this.until = this.#validUntil();
  }

  get hasActions(): boolean {
    return this.#hold.actions.length > 0;
  }

  listTakeAways(): readonly Action[] {
    return listTakeAways(this.#hold, this.#holds.list(this.resource));
  }

  /** Whether every key that was read still exists, with its full time. */
  get isWhole(): boolean {
    return [...this.keys.values()].every(({ lostAt, shortened }) => lostAt === null && shortened === null);
  }

  /** Whether a majority of the keys still exists or had its expiry shortened, so that the lock may not have been released. */
  get isInDoubt(): boolean {
    const keys = [...this.keys.values()].filter(
      (past) => past.shortened !== null || (past.lostAt === null && !past.isSilent),
    );
    return keys.length >= this.#quorum;
  }

  /** Nodes whose last reading shows that they no longer have it. */
  get lostOn(): readonly string[] {
    return [...this.keys].flatMap(([node, { lostAt, isSilent }]) => (lostAt === null || isSilent ? [] : [node]));
  }

  /** Adds a reading. Without effect once the second token is confirmed. */
  add(look: Look): void {
    if (this.next?.isConfirmed) return;
    let votes = 0;
    for (const { node, key, silent } of look.states) {
      const own = silent === null && key?.fingerprint === this.fingerprint ? key : null;
      if (own !== null) votes += 1;
      const past = this.keys.get(node);
      if (past !== undefined) this.#update(past, own, look, silent !== null);
      else if (own !== null) this.keys.set(node, pastOf(own));
    }
    if (votes >= this.#quorum) this.until = Math.max(this.until, this.#validUntil());
    this.#noteNextHolder(look);
  }

  #update(past: KeyPast, key: KeyState | null, { now }: Look, isSilent: boolean): void {
    past.isSilent = isSilent;
    if (isSilent) return;
    if (key === null) {
      if (past.lostAt === null) this.changedAt = now;
      past.lostAt ??= now;
      return;
    }
    past.lostAt = null;
    past.sentAt = key.sentAt;
    past.seenAt = key.receivedAt;
    // The least possible difference, since the key was read at some moment between request and reply. Infinite expiries are equal.
    const byMs = past.endAt === latestEnd(key) ? 0 : past.endAt - latestEnd(key);
    if (byMs <= JUMP_MS) {
      past.endAt = Math.max(past.endAt, earliestEnd(key));
      past.shortened = null;
    } else if (past.shortened === null) {
      past.shortened = { at: now, byMs, leftMs: Math.max(0, earliestEnd(key) - now) };
      this.changedAt = now;
    }
  }

  /** Sets the second token, and confirms it with a later reading. */
  #noteNextHolder(look: Look): void {
    const current = look.states.filter(({ silent }) => silent === null);
    const [holder, ...others] = majorityIn(heldKeysIn(current), this.membership);
    if (holder === undefined || holder.fingerprint === this.fingerprint) {
      this.next = null;
      return;
    }
    const votes = others.length + 1;
    if (this.next?.fingerprint === holder.fingerprint) {
      this.next.isConfirmed = look.now - this.next.at >= BETWEEN_LOOKS_MS;
      this.next.votes = votes;
      return;
    }
    const { fingerprint, key } = holder;
    const label = key.recognition?.holderLabel ?? null;
    // After the end of the first holder's time this is just the next holder.
    const isEarly = look.now < this.until;
    const { now: at, readAt } = look;
    this.next = isEarly ? { fingerprint, label, at, readAt, votes, isConfirmed: false } : null;
  }

  /** The q-th largest expiry, less the clock drift. */
  #validUntil(): number {
    const ends = [...this.keys.values()].sort((a, b) => b.endAt - a.endAt);
    const deciding = ends[this.#quorum - 1];
    if (deciding === undefined) return Number.NEGATIVE_INFINITY;
    const { endAt, seenAt } = deciding;
    return Number.isFinite(endAt) ? endAt - driftMs(Math.max(0, endAt - seenAt)) : endAt;
  }
}

function pastOf(key: KeyState): KeyPast {
  const { sentAt, receivedAt: seenAt } = key;
  return { endAt: earliestEnd(key), sentAt, seenAt, lostAt: null, shortened: null, isSilent: false };
}
