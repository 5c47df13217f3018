// What a trace reports about a key: the commands that were sent, and their inferred effect on it. What that means for a
// hold is decided in `holds`. Values are as MONITOR prints them, and times are monotonic milliseconds.
//
// MONITOR shows no replies, so results such as a *refusal* (an acquire that found the lock taken) are inferred. In all
// events, `address` is the sender's connection, `values` are the key's value or members (in an attempt, those offered),
// and `compared` are the tokens that the command compared with the key.

import type { Thread } from "@/lib/masters/layouts";

export type KeyEvent = Readonly<
  /** The key exists with a new value, and the trace saw no client acquire it. `values` is empty if they are unknown. */
  | { kind: "found"; values: readonly string[] }
  /**
   * A client took the lock. `wasFree`: the key is known to have been absent, so this cannot have been a refused
   * attempt. `wasOnlyIfAbsent`: the command would have left an existing key alone, as `SET NX` does.
   */
  | { kind: "acquired"; address: string; values: readonly string[]; wasFree: boolean; wasOnlyIfAbsent: boolean }
  /** A client took a key that already had its value, as the next waiter for a fair lock does. */
  | { kind: "claimed" }
  /** The key's value or members changed, or became known. */
  | { kind: "values_changed"; values: readonly string[] }
  /** A client tried to acquire, with any result. */
  | { kind: "attempted"; address: string; values: readonly string[] }
  /**
   * An attempt failed. `isByOther` is false for a holder that renews by trying to acquire first. `isOfLatest`: the
   * key's latest value refused it, rather than an earlier one.
   */
  | { kind: "refused"; isByOther: boolean; isOfLatest: boolean }
  /** The last refusal turned out to be a part of a renewal. */
  | { kind: "refusal_withdrawn" }
  /** An attempt came so close to an expiry that it may have won in place of the reported acquire. */
  | { kind: "raced"; address: string; values: readonly string[] }
  /** The expiry moved. `rewritten` is the value, if the command wrote that too. */
  | { kind: "ttl_set"; movedMs: number; hadTtl: boolean; rewritten: string | undefined }
  /** A client that was not refused set the TTL. `isRepeated`: its connection also did so the last time. */
  | { kind: "renewed"; address: string; compared: readonly string[]; isRepeated: boolean }
  /** A client that was refused set the TTL anyway, as when `EXPIRE` follows a failed `SETNX`. */
  | { kind: "extended_by_refused" }
  /** A client tried to delete the key, with any result. `compared` is empty for a plain `DEL`. */
  | { kind: "release_sent"; address: string; compared: readonly string[] }
  /** `isWholeKey` is false if the command removed the last member, or set a TTL of zero. */
  | { kind: "deleted"; address: string; isByConsole: boolean; comparesToken: boolean; isWholeKey: boolean }
  | { kind: "expired"; at: number }
  /** A write replaced the value before its expiry. */
  | { kind: "overwritten" }
  /**
   * A thread locked, renewed or unlocked a hash whose fields name threads, as Redisson's do. `entries` is what it added
   * to the count of an existing key.
   */
  | { kind: "thread_wrote"; thread: Thread; createsReadLock: boolean; entries: number | undefined }
  /** A thread's attempt on such a hash failed. */
  | { kind: "thread_refused" }
  /** The key changed in a way that the trace did not follow, as in a flush or an eviction. */
  | { kind: "gap" }
>;

export type EventOf<Kind extends KeyEvent["kind"]> = Extract<KeyEvent, { kind: Kind }>;

/** The events of one command, or of the passing of time, on one key of one server. */
export interface KeyEvents {
  /** A key gets a new ID whenever a trace begins to follow it. */
  readonly keyId: number;
  readonly resource: string;
  readonly at: number;
  readonly events: readonly KeyEvent[];
}
