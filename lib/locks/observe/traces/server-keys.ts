// The keys of one server that an unbroken trace follows. Times are monotonic milliseconds.

import { countDrops } from "@/lib/contract";
import { keyFromBytes } from "@/lib/engine/core";
import { LOCK_LIKE_NAME, parseFairChannel } from "@/lib/masters/layouts";
import { affectsAllKeys, type Call, copyUse, type KeyUse, listKeyUses, unescapeBytes } from "@/lib/trace/effect";
import type { ConnectionUse } from "./connection-use";
import type { KeyEvent, KeyEvents } from "./key-events";
import { TracedKey } from "./traced-key";

/** An expired key is followed for this time, since its holder may still send a release. */
export const LATE_RELEASE_MS = 10 * 60_000;
const KEYS_MAX = 20_000;
/** At the bound, this many keys are dropped. The newest stay in any case, since the mirror may not have listed them yet. */
const DROPPED_AT_ONCE = 5000;
const NEWEST_KEPT = 2000;
/**
 * `review` keeps a key for at least this time after its last command, since the mirror may not know yet that it is
 * gone.
 */
const FREE_MS = 5000;
/** A polled server may take this long to list a new key. */
const UNLISTED_MS = 60_000;
/** While fewer keys are followed, the trace also follows keys whose names and values do not suggest a lock. */
const SPARE_ROOM = 2000;
const SUBSCRIPTION = /^s?(un)?subscribe$/;

/** Which keys the later parts want followed, and where their events go. */
export interface KeyInterest {
  /** The expiry time of the key that the mirror had before `at`; null if it had none. */
  findExpiry(resource: string, at: number): number | null;
  /** Whether the console has a current hold of this name, as a possible or a confirmed lock. */
  isListed(resource: string): boolean;
  /** Whether that hold is of a confirmed lock. */
  isConfirmed(resource: string): boolean;
  /**
   * Whether a command acquires a key that may be a lock.
   *
   * @param hasRoom if true, keys whose names and values do not suggest a lock count too
   */
  mayAcquire(resource: string, use: KeyUse, hasRoom: boolean): boolean;
  /** Whether a hold of this name was recorded as a confirmed lock. */
  hasHolds(resource: string): boolean;
  onEvents(events: KeyEvents): void;
  /** No further events of this key will come. */
  onDropped(keyId: number): void;
}

/**
 * Passes each traced command of one server to the `TracedKey` of each key that it uses, which infers events such as an
 * acquire or a release. A key is *followed* while it has a `TracedKey`. That begins with a command that may acquire it,
 * or with any command if the key is listed (`KeyInterest.isListed`).
 */
export class ServerKeys {
  /**
   * Since when every command on a possible lock has been followed. A key that was never dropped can have an earlier
   * `completeFrom` of its own.
   */
  completeFrom: number;
  /** The time of the latest call. */
  readUntil = Number.NEGATIVE_INFINITY;
  /** The server is known to show the commands that scripts run. */
  showsScripts = false;
  readonly #interest: KeyInterest;
  readonly #connections: ConnectionUse;
  /** In the order of their first use. */
  readonly #keys = new Map<string, TracedKey>();

  constructor(interest: KeyInterest, connections: ConnectionUse, startedAt: number) {
    this.#connections = connections;
    this.#interest = interest;
    this.completeFrom = startedAt;
  }

  find(resource: string): TracedKey | undefined {
    return this.#keys.get(resource);
  }

  /** Applies a traced command to the keys that it uses. Keys that cannot be locks are ignored. */
  add(call: Call, at: number): void {
    this.readUntil = at;
    this.showsScripts ||= call.inner.length > 0;
    if (affectsAllKeys(call) || call.inner.some(affectsAllKeys)) {
      for (const [resource, key] of this.#keys) {
        this.reset(resource, null, at);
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
      }
      this.#report(resource, key, at, key.add(kept, at));
    }
  }

  /**
   * Restarts the inference for a key from a state that no command explains.
   *
   * @param expiresAt null if the key is absent
   */
  reset(resource: string, expiresAt: number | null, at: number): void {
    const key = this.#keys.get(resource);
    if (key !== undefined) this.#report(resource, key, at, key.reset(expiresAt, at));
  }

  /** Call it when the trace ends. */
  dropAll(): void {
    for (const resource of this.#keys.keys()) this.#drop(resource);
  }

  #drop(resource: string): void {
    const key = this.#keys.get(resource);
    this.#keys.delete(resource);
    if (key !== undefined) this.#interest.onDropped(key.id);
  }

  #report(resource: string, { id }: TracedKey, at: number, events: readonly KeyEvent[]): void {
    if (events.length > 0) this.#interest.onEvents({ keyId: id, resource, at, events });
  }

  #createKey(resource: string, at: number, offsetMs: number): TracedKey {
    const key = new TracedKey({ offsetMs, completeFrom: this.completeFrom, connections: this.#connections });
    this.#keys.set(resource, key);
    const expiresAt = this.#interest.findExpiry(resource, at);
    if (expiresAt !== null) this.reset(resource, expiresAt, at);
    return key;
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
      return { resource, rank: 2 * kind + Number(LOCK_LIKE_NAME.test(resource)) };
    });
    for (const { resource } of ranked.sort((a, b) => a.rank - b.rank).slice(0, DROPPED_AT_ONCE)) this.#drop(resource);
    countDrops("traced_keys", DROPPED_AT_ONCE);
    this.completeFrom = now;
  }

  /**
   * Reports the keys that have expired, and stops following those that are no longer needed. A key stays if:
   * - a command used it within `FREE_MS`
   * - it is listed and has not expired, and the trace has seen who acquired or renewed it
   * - it has a confirmed hold on record, and its expiry (`lapsedAt`) is to come or less than `LATE_RELEASE_MS` ago
   * - the trace has not seen it deleted (`expiresAt` is set), and a command used it within `UNLISTED_MS`
   */
  review(now: number): void {
    for (const [resource, key] of this.#keys) {
      this.#report(resource, key, now, key.expire(this.readUntil));
      key.forgetOld(now);
      if (now - key.usedAt < FREE_MS) continue;
      if (key.hasKnownWriter && now < (key.expiresAt ?? now) && this.#interest.isListed(resource)) continue;
      const mayBeReleasedLate = now < key.lapsedAt + LATE_RELEASE_MS && this.#interest.hasHolds(resource);
      if (!mayBeReleasedLate && !(now - key.usedAt < UNLISTED_MS && key.expiresAt !== null)) this.#drop(resource);
    }
  }
}

function decodeName(printed: string): string {
  return printed.includes("\\") ? keyFromBytes(Buffer.from(unescapeBytes(printed), "latin1")) : printed;
}
