import { type Bytes, bytesOf } from "./bytes";
import { LOCK_LIKE_NAME } from "./helper-keys";
import { compareAndDelete, type Release, type ReleaseStep, refused } from "./release";

/** What was read of one key on one node: the input from which a layout identifies a lock. */
export interface KeySample {
  readonly key: string;
  /** Redis type name. */
  readonly type: string;
  /** Value of a string; null when it is not a string or too long to be a token. */
  readonly value: Bytes | null;
  /** Content of a hash, sorted set, list or set, as far as it was read; null for every other type. */
  readonly elements: { readonly size: number; readonly words: readonly Bytes[] } | null;
  readonly hasExpiry: boolean;
  /** Milliseconds until the key expires; null = never. Left out when not known. */
  readonly remainingMs?: number | null;
  /** When the key was read, epoch milliseconds. If it is left out, no deadline stored in the key counts as passed. */
  readonly at?: number;
}

/**
 * On how many servers a layout's clients take a lock. Only with `majority` can a key on too few masters be a leftover.
 * `either` means that the library's users choose, or that the key does not show which client wrote it. Such a lock
 * counts as held wherever its key is, which is the safe assumption.
 */
export type LocksOn = "one_server" | "majority" | "either";

/** certain: no other software writes this. probable: one family of clients does. possible: it only has the right format. */
export type Confidence = "certain" | "probable" | "possible";

/** How a library uses its locks. One constant object for each layout, since recognitions are compared field by field. */
export interface Usage {
  /** A row of `PURPOSES` in lib/contract. Left out where the layout does not tell. */
  readonly purpose?: "mutex" | "job" | "schedule" | "unique" | "leader" | "expire" | "shared";
  /** Its clients set no TTL by default. */
  readonly setsNoTtl?: true;
  /** The library's option that sets a TTL, as a noun phrase. */
  readonly ttlOption?: string;
  /** It is held only for a moment, so without a TTL it is stuck after this time. */
  readonly stuckMs?: number;
  /** Its clients may keep the key for this time after the work has ended. */
  readonly lastTtlMs?: number;
  /** The library's own way to clear the lock, as an imperative clause without a period. */
  readonly howToClear?: string;
  /** A further sentence of advice, in the library's terms. */
  readonly tip?: string;
}

export const SHARED: Usage = { purpose: "shared" };
export const MUTEX_WITHOUT_TTL: Usage = { purpose: "mutex", setsNoTtl: true };

/**
 * What a layout found out about a key: the library, the holder and how the lock behaves. The secret token is in
 * `Identity.owner`, although `holderLabel` may quote the part of a value that names the holder.
 */
export interface Recognition {
  readonly id: string;
  /** Name of the client software. */
  readonly label: string;
  readonly confidence: Confidence;
  /** The holder, if the content shows it: host, process, thread or time. Never the token itself. */
  readonly holderLabel: string | null;
  /**
   * What a declared layout has read as the holder's name, which may be the token. It is only for searching and grouping.
   * The console's mirror sets it, and masks `holderLabel`.
   */
  readonly unmaskedLabel?: string;
  /** The holder's host and process, without what differs between its locks; null = unknown. Defaults to `holderLabel`. */
  readonly holderProcess?: string | null;
  /** How often the holder has acquired the lock without releasing it. Left out unless that is more than once. */
  readonly holdCount?: number;
  /** Set if one hold has a different owner on each node, as with Redisson: the part that is the same on all nodes. */
  readonly group?: string;
  /**
   * When the key counts as a lock. `if_agreed`: only if several masters have the same value. `never`: it is not a lock.
   * If left out, the key on one node is enough.
   */
  readonly counts?: "if_agreed" | "never";
  readonly locksOn: LocksOn;
  /** When the last holder's time ends according to the content, epoch milliseconds. Left out where the lock ends with the key. */
  readonly heldUntil?: number;
  /** When the hold began according to the content, epoch milliseconds on the client's clock. */
  readonly statedStart?: number;
  /** Different clients may write the same value, such as `1`, so equal values on several masters do not prove that one client wrote them. */
  readonly mayRepeat?: boolean;
  /** True: its clients may release by setting a last TTL, so an expiry can follow a release. False: not even a shortened TTL is a release. */
  readonly releasesByTtl?: boolean;
  /** By default, its clients may release or extend a lock without comparing the token. */
  readonly ignoresToken?: boolean;
  /** Left out for an ordinary mutex. */
  readonly usage?: Usage;
  /**
   * A copy of `Identity.isRevocable`, present only if false. Layouts set neither this nor `refusal`: the mirror in
   * lib/locks does.
   */
  readonly isRevocable?: boolean;
  /** Why the lock must not be released from outside. */
  readonly refusal?: string;
  /** `Identity.sharers` without their tokens. Only the console's mirror sets this. */
  readonly sharers?: readonly { readonly fingerprint: string; readonly label: string | null }[];
}

/** A recognised key, including what must not be shown. */
export interface Identity {
  readonly recognition: Recognition;
  /** Identifies the holder on this node: the token, or the part of the content with the holder. Secret. */
  readonly owner: Bytes | null;
  /** Each holder of a shared lock; empty if there are too many to read. Left out where the key only counts them. Secret. */
  readonly sharers?: readonly { readonly owner: Bytes; readonly label: string | null }[];
  /** The owner is the whole value of a string, and clients only compare it, so an operator can replace it. */
  readonly isRevocable: boolean;
  release(): Release;
}

/**
 * What `Layout.identify` returns for one key. `Layouts.identify` adds the fields that are the same for all keys of the
 * layout.
 */
interface LayoutMatch
  extends Omit<Recognition, "id" | "label" | "locksOn" | "sharers">,
    Pick<Identity, "owner" | "sharers" | "release"> {
  /** Default false. */
  readonly isRevocable?: boolean;
}

/** Where the waiters for a lock can be read on a node. */
export type WaiterSource =
  /** A list, with the first waiter at its head. */
  | { readonly kind: "list"; readonly key: Bytes }
  /** A sorted set, in which the first waiter has the lowest score. */
  | { readonly kind: "sorted_set"; readonly key: Bytes }
  /** Subscribers of a channel. One subscription may stand for several threads of a process. */
  | {
      readonly kind: "subscribers";
      readonly channel: Bytes;
      /** The channel serves other locks too. */
      readonly isShared?: true;
    }
  /** Clients in a blocking command. The server only has one count for all of them. */
  | { readonly kind: "blocked_clients" };

/** A queue that outlives the lock's key. */
export interface FairQueueKeys {
  /** A list, with the first waiter at its head. */
  readonly queue: Bytes;
  /** Sorted sets of its entries, with the epoch milliseconds at which each is dropped. The first that has one decides. */
  readonly deadlines: readonly Bytes[];
  /** A live waiter subscribes to `channel:<entry>`. */
  readonly channel: Bytes;
}

/** How to find the waiters for one lock. */
export interface WaiterProbe {
  /** Read in this order. The first source with any waiter is used. */
  readonly sources: readonly WaiterSource[];
  /** True: without an entry there is no waiter. False: the client may not store its waiters. */
  readonly isComplete: boolean;
  /** The meaning of the number, as a sentence. */
  readonly note: string;
  /** The name of a waiter, from its entry and, in a sorted set, its score; null = show the fingerprint. */
  nameOf(entry: Bytes, score: number | null): string | null;
}

/** How one family of clients writes its lock keys. */
export interface Layout {
  readonly id: string;
  /** Name of the client software. */
  readonly label: string;
  /** Redis type of its keys. `identify` is only called for these. */
  readonly type: string;
  readonly locksOn: LocksOn;
  /** Whether a deleted lock can reappear, because some of these clients extend with SET even if the key is gone. */
  readonly mayReturn?: boolean;
  /** @returns null when the key does not belong to this family */
  identify(sample: KeySample): LayoutMatch | null;
  /** Where the waiters for a lock can be read. Left out where they cannot. */
  waiters?(key: string): WaiterProbe | null;
  /**
   * The keys of a lock's fair queue. Defined only for layouts in which a dead waiter keeps other clients from
   * acquiring.
   */
  fairQueue?(key: string): FairQueueKeys;
}

/** The description of a layout with string keys. */
export interface StringLayout
  extends Pick<Recognition, "id" | "label" | "confidence" | "mayRepeat" | "releasesByTtl" | "ignoresToken" | "usage">,
    Partial<Pick<Layout, "locksOn" | "mayReturn" | "waiters">> {
  /** Must match the key when given. */
  readonly key?: Pick<RegExp, "test">;
  /** Must match the value when given. */
  readonly value?: RegExp;
  /** The holder's name from the match of `value`; null when this is not such a lock after all. */
  readonly holder?: (match: RegExpExecArray) => string | null;
  /** Derives `Recognition.holderProcess` from the match of `value`. */
  readonly holderProcess?: (match: RegExpExecArray) => string | null;
  /** Derives `Recognition.heldUntil` from the match of `value`. */
  readonly heldUntil?: (match: RegExpExecArray) => number | undefined;
  /** A further condition that the patterns cannot express. */
  readonly isLikely?: (sample: KeySample & { readonly value: Bytes }) => boolean;
  /** Steps after the key was deleted, to notify waiters. */
  readonly wake?: (key: string, value: Bytes) => readonly ReleaseStep[];
  /** Why it must not be released from outside. */
  readonly refusal?: string | ((key: string) => string);
  /** Whether an operator can revoke the lock by replacing its value. Defaults to true unless there is a `refusal`. */
  readonly isRevocable?: boolean;
  /**
   * The value for `Recognition.counts`. Use `if_agreed` if other software writes such values too. It then applies only
   * to keys that have neither an expiry nor a lock-like name.
   */
  readonly counts?: Recognition["counts"];
}

/** A layout of string keys, recognised by their value, their key, or both. */
export function stringLayout(layout: StringLayout): Layout {
  const { id, label, confidence, wake, refusal, waiters, locksOn = "either", mayReturn = false } = layout;
  return {
    id,
    label,
    type: "string",
    locksOn,
    mayReturn,
    ...(waiters === undefined ? {} : { waiters }),
    identify(sample) {
      const match = matchOf(layout, sample);
      if (match === null) return null;
      const { key, value } = sample;
      const holderLabel = match === "key" ? null : (layout.holder?.(match) ?? null);
      const hasLockEvidence = layout.counts === "if_agreed" && (sample.hasExpiry || LOCK_LIKE_NAME.test(key));
      return {
        confidence,
        holderLabel,
        holderProcess: match === "key" ? undefined : layout.holderProcess?.(match),
        counts: hasLockEvidence ? undefined : layout.counts,
        mayRepeat: layout.mayRepeat,
        releasesByTtl: layout.releasesByTtl,
        ignoresToken: layout.ignoresToken,
        usage: layout.usage,
        heldUntil: match === "key" ? undefined : layout.heldUntil?.(match),
        owner: value,
        isRevocable: layout.isRevocable ?? refusal === undefined,
        release() {
          if (refusal !== undefined) return refused(typeof refusal === "string" ? refusal : refusal(key));
          return value === null ? refused("Its value is too long to be compared.") : deleted(key, value);
        },
      };
    },
  };

  function deleted(key: string, value: Bytes): Release {
    return compareAndDelete(key, value, wake?.(key, value));
  }
}

/** @returns the match of the value; `key` when the layout has no pattern for it; otherwise null */
function matchOf({ key, value, isLikely }: StringLayout, sample: KeySample): RegExpExecArray | "key" | null {
  if (key !== undefined && !key.test(sample.key)) return null;
  if (value === undefined) return "key";
  if (sample.value === null) return null;
  const match = value.exec(sample.value);
  const fits = match !== null && (isLikely?.({ ...sample, value: sample.value }) ?? true);
  return fits ? match : null;
}

/** Fields with their values, or members with their scores. */
export function pairsOf({ elements }: KeySample): readonly (readonly [Bytes, Bytes])[] {
  const words = elements?.words ?? [];
  return words.flatMap((word, index) => (index % 2 === 0 ? [[word, words[index + 1] ?? ""] as const] : []));
}

/** One owner for several holders, independent of their order. */
export function jointOwner(owners: readonly Bytes[]): Bytes {
  return [...owners].sort().join("\n");
}

/** Whether the whole content was read, so that it can be compared. */
export function isComplete({ type, elements }: KeySample): boolean {
  return elements !== null && elements.words.length === elements.size * (type === "set" ? 1 : 2);
}

/** The owner of a key with several holders: all of them, or the key itself when there are too many to read. */
export function ownerOfMembers(sample: KeySample, members: readonly Bytes[]): Bytes | null {
  if (!isComplete(sample)) return bytesOf(sample.key);
  return members.length === 0 ? null : jointOwner(members);
}

/** What a shared lock that lists its holders adds to its identity. */
export function sharedBy(
  sample: KeySample,
  owners: readonly Bytes[],
  nameOf?: (owner: Bytes) => string | null,
): Pick<LayoutMatch, "usage" | "sharers"> {
  const known = isComplete(sample) ? owners : [];
  return { usage: SHARED, sharers: known.map((owner) => ({ owner, label: nameOf?.(owner) ?? null })) };
}

/** A number with its noun. */
export function countOf(count: number, noun: string): string {
  return count === 1 ? `1 ${noun}` : `${count} ${noun}s`;
}
