// The keys of one server that an unbroken trace follows. Times are monotonic milliseconds.

import { countDrops } from "@/lib/contract";
import { keyFromBytes } from "@/lib/engine/core";
import { affectsAllKeys, type Call, copyUse, type KeyUse, listKeyUses, unescapeBytes } from "@/lib/masters";
import { TELLING_NAME } from "@/lib/masters/layouts";
import { type KeyEvent, TracedKey } from "./traced-key";

const KEYS_MAX = 20_000;
/** At the bound, this many keys are dropped. The newest stay in any case, since the mirror may not have listed them yet. */
const DROPPED_AT_ONCE = 5000;
const NEWEST_KEPT = 2000;
/** A key that is gone is followed for this time, since the mirror may not know that yet. */
const FREE_MS = 5000;
/** A polled server may take this long to list a new key. */
const UNLISTED_MS = 60_000;
/** A holder may release this long after its key has expired. */
const LATE_RELEASE_MS = 10 * 60_000;

export interface KeyInterest {
  /** When the key expires that the mirror had before this time; null without one. */
  findExpiry(resource: string, at: number): number | null;
  isListed(resource: string): boolean;
  isConfirmed(resource: string): boolean;
  /** Whether a command takes a key that may be a lock. */
  mayAcquire(resource: string, use: KeyUse): boolean;
  /** Whether a hold of this name was recorded. */
  hasHolds(resource: string): boolean;
  onEvent(resource: string, key: TracedKey, event: KeyEvent, use: KeyUse): void;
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
        key.reset(null);
        key.completeFrom = at;
      }
      this.completeFrom = at;
    }
    const interest = this.#interest;
    for (const use of listKeyUses(call)) {
      // A script without commands did not run, as after NOSCRIPT, or the server does not show what it did.
      if (use.script?.isOpaque) continue;
      const name = decodeName(use.key);
      let key = this.#keys.get(name);
      if (key === undefined && !interest.isListed(name) && !interest.mayAcquire(name, use)) continue;
      const kept = copyUse({ ...use, at: call.serverAt });
      const resource = decodeName(kept.key);
      if (key === undefined) {
        if (this.#keys.size >= KEYS_MAX) this.#dropLeastImportant(at);
        key = new TracedKey(interest.findExpiry(resource, at), call.serverAt - at, this.completeFrom);
        this.#keys.set(resource, key);
      }
      for (const event of key.add(kept, at)) interest.onEvent(resource, key, event, kept);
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

  forgetUnused(now: number): void {
    for (const [resource, key] of this.#keys) {
      key.roles.retries?.forgetOld(now);
      if (now - key.usedAt < FREE_MS) continue;
      if (key.acquirer !== null && key.expiresAt !== null && now < key.expiresAt && this.#interest.isListed(resource))
        continue;
      const mayBeReleasedLate = now < key.lapsedAt + LATE_RELEASE_MS && this.#interest.hasHolds(resource);
      if (!mayBeReleasedLate && !(now - key.usedAt < UNLISTED_MS && key.expiresAt !== null))
        this.#keys.delete(resource);
    }
  }
}

function decodeName(printed: string): string {
  return printed.includes("\\") ? keyFromBytes(Buffer.from(unescapeBytes(printed), "latin1")) : printed;
}
