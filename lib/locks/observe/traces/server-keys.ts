// The keys of one server that an unbroken trace follows. Times are monotonic milliseconds.

import { countDrops } from "@/lib/contract";
import { keyFromBytes } from "@/lib/engine/core";
import { affectsAllKeys, type Call, copyUse, type KeyUse, listKeyUses, unescapeBytes } from "@/lib/masters";
import { parseFairChannel, TELLING_NAME } from "@/lib/masters/layouts";
import { type KeyEvent, TracedKey } from "./traced-key";
import { LATE_RELEASE_MS } from "../../holds/holders/unreleased-holds";

const KEYS_MAX = 20_000;
/** At the bound, this many keys are dropped. The newest stay in any case, since the mirror may not have listed them yet. */
const DROPPED_AT_ONCE = 5000;
const NEWEST_KEPT = 2000;
/** A key that is gone is followed for this time, since the mirror may not know that yet. */
const FREE_MS = 5000;
/** A polled server may take this long to list a new key. */
const UNLISTED_MS = 60_000;
/** While fewer keys are followed, there is room for those that only behave like locks. */
const SPARE_ROOM = 2000;
const SUBSCRIPTION = /^s?(un)?subscribe$/;

export interface KeyInterest {
  /** When the key expires that the mirror had before this time; null without one. */
  findExpiry(resource: string, at: number): number | null;
  isListed(resource: string): boolean;
  isConfirmed(resource: string): boolean;
  /** Whether a command takes a key that may be a lock. @param hasRoom also one whose name and value do not suggest that */
  mayAcquire(resource: string, use: KeyUse, hasRoom: boolean): boolean;
  /** Whether the clients that write this value release by setting a last TTL. */
  releasesByTtl(resource: string, value: string): boolean;
  /** Whether a hold of this name was recorded. */
  hasHolds(resource: string): boolean;
  onEvent(resource: string, key: TracedKey, event: KeyEvent): void;
}

export class ServerKeys {
  /** Since when every command on a possible lock has been followed. A key that was never dropped may be complete from earlier. */
  completeFrom: number;
  /** The time of the latest call. */
  readUntil = Number.NEGATIVE_INFINITY;
  /** The server is known to show the commands that scripts run. */
  showsScripts = false;
  readonly #interest: KeyInterest;
  /** In the order of their first use. */
  readonly #keys = new Map<string, TracedKey>();

  constructor(interest: KeyInterest, startedAt: number) {
    this.#interest = interest;
    this.completeFrom = startedAt;
  }

  find(resource: string): TracedKey | undefined {
    return this.#keys.get(resource);
  }

  /** Drops a call at once unless it concerns a lock. */
  add(call: Call, at: number): void {
    this.readUntil = at;
    this.showsScripts ||= call.inner.length > 0;
    if (affectsAllKeys(call) || call.inner.some(affectsAllKeys)) {
      for (const key of this.#keys.values()) {
        key.reset(null, at);
        key.completeFrom = at;
      }
      this.completeFrom = at;
    }
    if (call.name.endsWith("subscribe")) this.#noteSubscription(call);
    const interest = this.#interest;
    for (const use of listKeyUses(call)) {
      // A script without commands did not run, as after NOSCRIPT, or the server does not show what it did.
      if (use.script?.isOpaque) continue;
      const name = decodeName(use.key);
      let key = this.#keys.get(name);
      const hasRoom = this.#keys.size < SPARE_ROOM;
      if (key === undefined && !interest.isListed(name) && !interest.mayAcquire(name, use, hasRoom)) continue;
      const kept = copyUse({ ...use, at: call.serverAt });
      const resource = decodeName(kept.key);
      if (key === undefined) {
        if (this.#keys.size >= KEYS_MAX) this.#dropLeastImportant(at);
        key = this.#createKey(resource, at, call.serverAt - at);
        this.#keys.set(resource, key);
      }
      for (const event of key.add(kept, at)) interest.onEvent(resource, key, event);
    }
  }

  #createKey(resource: string, at: number, offsetMs: number): TracedKey {
    const interest = this.#interest;
    return new TracedKey({
      expiresAt: interest.findExpiry(resource, at),
      at,
      offsetMs,
      completeFrom: this.completeFrom,
      releasesByTtl: (value) => interest.releasesByTtl(resource, value),
    });
  }

  #noteSubscription({ name, args }: Call): void {
    const match = SUBSCRIPTION.exec(name);
    if (match === null) return;
    for (const { names, thread } of args.flatMap((channel) => parseFairChannel(channel) ?? []))
      for (const printed of names) {
        const waits = this.#keys.get(decodeName(printed))?.threadWaits;
        if (match[1] === undefined) waits?.noteSubscription(thread);
        else waits?.noteEnd(thread);
      }
  }

  /** Unlisted keys go first, then possible locks, then confirmed ones. Of each kind, names without a lock word go first, and then the oldest. */
  #dropLeastImportant(now: number): void {
    const { isListed, isConfirmed } = this.#interest;
    const ranked = [...this.#keys.keys()].slice(0, -NEWEST_KEPT).map((resource) => {
      const kind = isListed(resource) ? 1 + Number(isConfirmed(resource)) : 0;
      return { resource, rank: 2 * kind + Number(TELLING_NAME.test(resource)) };
    });
    for (const { resource } of ranked.sort((a, b) => a.rank - b.rank).slice(0, DROPPED_AT_ONCE))
      this.#keys.delete(resource);
    countDrops("traced_keys", DROPPED_AT_ONCE);
    this.completeFrom = now;
  }

  /** Ends the holds that have expired, and forgets the keys that are no longer used. */
  review(now: number): void {
    for (const [resource, key] of this.#keys) {
      const expiry = key.expire(this.readUntil);
      if (expiry !== null) this.#interest.onEvent(resource, key, expiry);
      key.forgetOld(now);
      if (now - key.usedAt < FREE_MS) continue;
      const { acquirer, renewer } = key.latest ?? {};
      if ((acquirer ?? renewer) && now < (key.expiresAt ?? now) && this.#interest.isListed(resource)) continue;
      const mayBeReleasedLate = now < key.lapsedAt + LATE_RELEASE_MS && this.#interest.hasHolds(resource);
      if (!mayBeReleasedLate && !(now - key.usedAt < UNLISTED_MS && key.expiresAt !== null))
        this.#keys.delete(resource);
    }
  }
}

function decodeName(printed: string): string {
  return printed.includes("\\") ? keyFromBytes(Buffer.from(unescapeBytes(printed), "latin1")) : printed;
}
