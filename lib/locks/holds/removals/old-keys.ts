// Finds the keys that a force-expire should have deleted, by its stored records. Times are
// monotonic milliseconds.
//
// - A force-expire *missed* a node that it selected, and on which the key may have stayed.
// - It *cleared* a node on which it deleted the value, or found none.
// - A *finish* is a force-expire of old keys only. It can clear nodes, but stores no records.
// - A key's *end* is its expiry time.
//
// The examples continue one history. Five nodes, a to e, have run since 09:00, and have the value `worker-7` with the
// end 10:30. At 10:00 a force-expire clears b to e, and misses a, which is down.

import { quorumOf } from "@/lib/engine/core";
import { EXPIRY_TOLERANCE_MS } from "@/lib/masters";
import type { ViewContext } from "../../observe/context";
import { earliestEnd, type NodeKeyState } from "../../observe/mirror/key-state";
import type { HoldState } from "../state";
import { EXPIRY_SPREAD_MS, isFixedEnd, isOneOf, type KeyDecision, NO_TTL } from "./key-decision";
import { NO_OUTCOME, type TokenRemoval } from "./operator-actions";

/** Covers round trips and clock differences between two readings of one expiry. */
export const EXPIRY_READING_ERROR_MS = 1000;
/** The error of the estimate of a node's clock. */
export const NODE_CLOCK_ERROR_MS = 50;

/** A key of another hold has the same end if it expires within this time. */
const SAME_END_MS = 100;

/** What one node has now. */
export interface ReadKey {
  readonly node: string;
  readonly isRead: boolean;
  /** Null without a token. */
  readonly fingerprint: string | null;
  /** Infinite without a TTL. */
  readonly expiresAt: number;
  readonly errorMs: number;
  /** The expiry on the node's clock, if it was asked for; null if the node did not tell. */
  readonly exactExpiry?: number | null | undefined;
  /** The node's clock minus the monotonic one. */
  readonly clockOffsetMs: number;
  /** The value has the format of this engine's tokens. */
  readonly hasClientTag: boolean;
  /** When the server started or took over, and when it last reported a write of the key; negative infinity if unknown. */
  readonly startedAt: number;
  readonly writtenAt: number;
  /** When it last reported a write that may have followed a deletion; negative infinity if unknown. */
  readonly rewrittenAt: number;
  /** Since when the watch has seen the key with its value; negative infinity if it has no key, or found it after its last interruption. */
  readonly foundAt: number;
  /** Since when this process has followed the node without a gap, and so would have noticed a failover. */
  readonly watchedSince: number;
}

export interface ClassifiedKey extends ReadKey {
  /**
   * - old: a force-expire was aimed at this very key
   * - newer: it was written after a force-expire had found the node without it
   * - unknown: neither is known, or there is no key
   */
  readonly age: "old" | "newer" | "unknown";
  /** The force-expire of an old key, or one that missed this node and whose keys may not have expired yet. */
  readonly unfinished: TokenRemoval | undefined;
  /** How to delete an old key. */
  readonly decision?: KeyDecision;
}

/**
 * Gives each node's key its age. Only an old key may be deleted by a finish.
 *
 * | After the force-expire at 10:00                              | Age     | Why                                   |
 * |--------------------------------------------------------------|---------|---------------------------------------|
 * | 10:01 a is still down                                        | unknown | It cannot be read.                    |
 * | 10:01 a returns with the end 10:30                           | old     | It has the recorded value and end.    |
 * | 10:01 a returns with the end 10:45                           | unknown | It was renewed, or is a later hold's. |
 * | 10:01 a returns with the end 10:30; 10:02 it reports a write | unknown | A later hold can have the same end.   |
 * | 10:01 b restarts from a snapshot, with the end 10:30         | old     | The restart undid the deletion.       |
 * | 10:01 b has the value again, without a restart               | newer   | A client wrote it after the deletion. |
 * | The key had no TTL; 10:01 a returns with it                  | unknown | There is no end to compare.           |
 * | An engine token without a TTL; 10:01 a returns with it       | old     | No later hold can have that token.    |
 *
 * @param removals of this lock, in any order
 * @param target a fingerprint whose force-expire counts first, where several have missed a node that cannot be read
 */
export function classifyKeys(
  removals: readonly TokenRemoval[],
  keys: readonly ReadKey[],
  now: number,
  target?: string,
): ClassifiedKey[] {
  const forceExpires = listForceExpires(removals);
  const ofTarget = forceExpires.filter(({ fingerprint }) => fingerprint === target);
  return keys.map((key): ClassifiedKey => {
    if (!key.isRead) {
      const unfinished = findUnfinished(ofTarget, key, now) ?? findUnfinished(forceExpires, key, now);
      return { ...key, age: "unknown", unfinished };
    }
    if (key.fingerprint === null) return { ...key, age: "unknown", unfinished: undefined };
    // Only the force-expires after the key was written can have been aimed at it.
    const before = forceExpires.find((removal) => isNewerThan(key, removal));
    const own = forceExpires.filter(
      ({ fingerprint, at }) => fingerprint === key.fingerprint && at > (before?.at ?? Number.NEGATIVE_INFINITY),
    );
    for (const removal of own) {
      const decision = decideAgain(key, removal, keys, own);
      if (decision !== null) return { ...key, age: "old", unfinished: removal, decision };
    }
    const unfinished = findUnfinished(own, key, now);
    return { ...key, age: before !== undefined && unfinished === undefined ? "newer" : "unknown", unfinished };
  });
}

/** Newest first. */
export function listForceExpires(removals: readonly TokenRemoval[]): TokenRemoval[] {
  return removals.filter(({ action }) => action === "force_expire").sort((a, b) => b.at - a.at);
}

/** Whether a value is a force-expired token of this engine, which no later hold can have. */
export function isRemovedEngineToken({ fingerprint, hasClientTag }: ReadKey, removal: TokenRemoval): boolean {
  return hasClientTag && Boolean(removal.client) && removal.fingerprint === fingerprint;
}

type NodeResult = TokenRemoval["nodes"][number];

function findResult({ nodes }: TokenRemoval, node: string): NodeResult | undefined {
  return nodes.find((each) => each.node === node);
}

function findRecord({ records }: TokenRemoval, node: string): TokenRemoval["records"][number] | undefined {
  return records.find((each) => each.node === node);
}

function isMissed(result: NodeResult | undefined): boolean {
  return result?.result === "unreachable" || result?.isKept === true;
}

function isCleared(result: NodeResult | undefined): boolean {
  return result !== undefined && !isMissed(result);
}

/**
 * Whether the key was written after the force-expire had found its node without it. Only a restart can bring a key
 * back, from a snapshot or a log that lacks the deletion. A failover counts as one, since a replica can lack it too.
 *
 * | History                                                       | Newer | Why                                |
 * |---------------------------------------------------------------|-------|------------------------------------|
 * | 10:01 b has the value again                                   | yes   | b has not restarted.               |
 * | 10:01 b restarts, and has the value                           | no    | It may have been restored.         |
 * | b started under a second before 10:00; 10:01 it has the value | no    | It may have started after 10:00.   |
 * | 10:01 a returns with the value                                | no    | a was not cleared.                 |
 * | 10:00 b had another value; 10:01 it has `worker-7`            | yes   | b did not have this value.         |
 * | 10:00 b had another value; 10:01 it has `worker-8`            | no    | That may be the value that it had. |
 */
function isNewerThan(key: ReadKey, removal: TokenRemoval): boolean {
  const result = findResult(removal, key.node);
  const hadNoSuchKey = isCleared(result) && (result?.result !== "changed" || removal.fingerprint === key.fingerprint);
  return hadNoSuchKey && key.startedAt < removal.at - EXPIRY_READING_ERROR_MS;
}

/**
 * Whether a client is known to have written the key since the force-expire's record of its node.
 *
 * | History                                                        | Written | Why                                  |
 * |----------------------------------------------------------------|---------|--------------------------------------|
 * | 10:01 a returns, and reports no write                          | no      | No write is known.                   |
 * | 09:58 a's record; 09:59 a reports a write; it does not restart | yes     | The record's time counts, not 10:00. |
 * | 10:00 b reports the deletion; 10:01 it restarts with the key   | no      | That report was the force-expire's.  |
 * | 10:01 b restarts with the key; 10:02 it reports a write        | yes     | The write followed the restart.      |
 * | 10:01 b has the value again; 10:02 it restarts with that key   | yes     | The key was back before the restart. |
 * | 10:00 b reports the deletion and a write; 10:01 it restarts    | yes     | Only one report was the deletion's.  |
 */
function isWrittenSince({ node, writtenAt, rewrittenAt, foundAt, startedAt }: ReadKey, removal: TokenRemoval): boolean {
  // A waiter can acquire before the force-expire has ended.
  const wasBack = (foundAt > removal.at && foundAt < startedAt) || rewrittenAt > removal.at - EXPIRY_READING_ERROR_MS;
  if (wasBack && isCleared(findResult(removal, node))) return true;
  const undoneUntil = Math.min(startedAt, removal.at + EXPIRY_READING_ERROR_MS);
  return writtenAt > Math.max(findRecord(removal, node)?.at ?? removal.at, undoneUntil);
}

/** How a finish deletes the key; null unless the force-expire was aimed at this very key. It accepts no renewal. */
function decideAgain(
  key: ReadKey,
  removal: TokenRemoval,
  keys: readonly ReadKey[],
  own: readonly TokenRemoval[],
): KeyDecision | null {
  const toNodeTime = (time: number): number => (Number.isFinite(time) ? time + key.clockOffsetMs : NO_TTL);
  const record = findRecord(removal, key.node);
  const expiresAt = key.exactExpiry === undefined ? toNodeTime(key.expiresAt) : key.exactExpiry;
  if (record === undefined || removal.oldKeysOnly || expiresAt === null) return null;
  const old: KeyDecision = { kind: "expiry", expiries: [expiresAt] };
  const shown = removal.expiries.map(toNodeTime);
  if (isRemovedEngineToken(key, removal)) {
    if (expiresAt === NO_TTL) return { kind: "value" };
    const latest = Math.max(...shown, (record.kind === "unread" && record.expiresAt) || NO_TTL);
    return shown.includes(NO_TTL) || expiresAt <= latest + EXPIRY_SPREAD_MS ? old : null;
  }
  // A kept key may have been a later hold's, unless it stayed only because the preview had not read its node.
  const wasOnlyUnread = record.kind === "unread" && record.at < removal.at;
  const wasRefused = findResult(removal, key.node)?.isKept && !wasOnlyUnread;
  if (record.kind === "spared" || wasRefused || expiresAt === NO_TTL) return null;
  if (isWrittenSince(key, removal) || mayBeLaterHold(key, removal, keys, own)) return null;
  // Without an outcome, every node may have been cleared. A later hold would then have all of them, or a fixed end.
  const isCut = keys.some(
    ({ node, isRead, fingerprint }) =>
      isRead && fingerprint !== key.fingerprint && findRecord(removal, node)?.kind === "shown",
  );
  if (removal.outcome === NO_OUTCOME && (!isCut || isFixedEnd(record.expiresAt ?? NO_TTL))) return null;
  // A reading that comes from a TTL can offer a removal, but not decide one.
  const errorMs = EXPIRY_TOLERANCE_MS + (key.exactExpiry === undefined ? key.errorMs + NODE_CLOCK_ERROR_MS : 0);
  if (record.expiresAt !== undefined && isOneOf(expiresAt, [record.expiresAt], errorMs + (record.errorMs ?? 0)))
    return old;
  // An entry of version 0.11 or earlier has the ends only roughly, and not by node.
  if (record.expiresAt === undefined && removal.records.every(({ kind }) => kind === "unread")) {
    const isFixed = key.exactExpiry !== undefined && isFixedEnd(expiresAt);
    return !isFixed && isOneOf(expiresAt, shown, errorMs + SAME_END_MS) ? old : null;
  }
  // An unread node's earlier reading may be missing or out of date. Then the key needs the very end that another showed.
  const others = removal.records.flatMap((each) => (each.kind === "shown" ? (each.expiresAt ?? []) : []));
  const ends = others.filter((time) => !isFixedEnd(time));
  return record.kind === "unread" && isOneOf(expiresAt, ends, errorMs) ? old : null;
}

/**
 * Whether the nodes show that a later hold may have this key's end too, as with a fixed end such as midnight. In the
 * examples, a returns at 10:02 with the end 10:30, and the question is about its key.
 *
 * | The other nodes                                     | Later hold | Why                                      |
 * |-----------------------------------------------------|------------|------------------------------------------|
 * | 10:01 b gets the value, with the end 10:30          | yes        | b's key is newer, and has the same end.  |
 * | 10:01 b gets the value, with the end 10:45          | no         | That hold has another end.               |
 * | 10:00 e was spared and missed; it has the end 10:30 | yes        | e's key was not the previewed hold's.    |
 * | 10:01 b restarts with the end 10:30                 | no         | a and b are no quorum.                   |
 * | 10:01 b and c restart with the end 10:30            | yes        | a, b and c may be a later hold's quorum. |
 * | 10:01 b restarts with the end 10:30; c is down      | yes        | c may complete that quorum.              |
 */
function mayBeLaterHold(
  key: ReadKey,
  removal: TokenRemoval,
  keys: readonly ReadKey[],
  own: readonly TokenRemoval[],
): boolean {
  const alike = keys.filter((other) => other.fingerprint === key.fingerprint && mayHaveSameEnd(key, other));
  const since = own.filter(({ at }) => at >= removal.at);
  const isLater = (other: ReadKey): boolean =>
    (isMissed(findResult(removal, other.node)) && findRecord(removal, other.node)?.kind === "spared") ||
    since.some((each) => isNewerThan(other, each));
  if (alike.some(isLater)) return true;
  const isBack = alike.some(({ node }) => since.some((each) => isCleared(findResult(each, node))));
  return isBack && alike.length + keys.filter(({ isRead }) => !isRead).length >= quorumOf(keys.length);
}

function mayHaveSameEnd(one: ReadKey, other: ReadKey): boolean {
  if (!isOneOf(one.expiresAt, [other.expiresAt], one.errorMs + other.errorMs + SAME_END_MS)) return false;
  if (one.exactExpiry == null || other.exactExpiry == null) return true;
  // A late reply blurs a TTL, but not an expiry time. That differs by the nodes' clocks, unless the client named it.
  return isOneOf(one.exactExpiry - other.exactExpiry, [0, one.clockOffsetMs - other.clockOffsetMs], SAME_END_MS);
}

/**
 * The latest force-expire that missed the key's node, and may still have a key there.
 *
 * | History                                     | Unfinished | Why                                            |
 * |---------------------------------------------|------------|------------------------------------------------|
 * | 10:01 a is still down                       | yes        | It may have the key.                           |
 * | 10:31 a is still down                       | no         | The keys ended at 10:30.                       |
 * | 10:05 a finish clears a                     | no         | A later force-expire cleared it.               |
 * | The preview spared a's key                  | no         | The force-expire was not aimed at it.          |
 * | The key had no TTL; 12:00 a is still down   | yes        | Such a key never ends.                         |
 * | The key had no TTL; 10:02 a reports a write | no         | Such a key is not renewed, so it was replaced. |
 */
function findUnfinished(forceExpires: readonly TokenRemoval[], key: ReadKey, now: number): TokenRemoval | undefined {
  const { node } = key;
  return forceExpires.find(
    (removal) =>
      isMissed(findResult(removal, node)) &&
      findRecord(removal, node)?.kind !== "spared" &&
      removal.expiries.some((end) => (Number.isFinite(end) ? end > now : !isWrittenSince(key, removal))) &&
      !forceExpires.some(
        (later) =>
          later.at > removal.at && later.fingerprint === removal.fingerprint && isCleared(findResult(later, node)),
      ),
  );
}

/** Whether a force-expire has left its key on a node, or may have on one that still cannot be read. */
export function isUnfinished(
  removal: TokenRemoval,
  holds: readonly HoldState[],
  states: readonly NodeKeyState[] | undefined,
  context: ViewContext,
): boolean {
  const forceExpires = listForceExpires(holds.flatMap(({ tokenRemovals }) => tokenRemovals));
  const resource = holds[0]?.record.resource ?? "";
  const { missedKeys } = states === undefined ? NO_MISSED_KEYS : gatherMissedKeys(resource, holds, states, context);
  const unread = { isRead: false, fingerprint: null, expiresAt: context.now, errorMs: 0, hasClientTag: false };
  const mayHaveKey = (node: string): boolean =>
    context.isSilent?.(node) === true &&
    findUnfinished(forceExpires, completeKey({ ...unread, node }, resource, context), context.now) === removal;
  return missedKeys?.at === removal.at || removal.nodes.some(({ node }) => mayHaveKey(node));
}

/** Keys with the value of a force-expire. `at` is the time of that action. */
export interface MissedKeys {
  readonly fingerprint: string;
  readonly nodes: readonly string[];
  readonly at: number;
  /** The value is a confirmed lock's token, not a constant or possible data. */
  readonly isToken: boolean;
}

/** The keys of one age that have, or may have, the value of the latest unfinished force-expire; undefined if none. */
function findMissedKeys(keys: readonly ClassifiedKey[], age: "old" | "unknown" | "unread"): MissedKeys | undefined {
  const missed = keys.filter((key) => (key.isRead ? key.age : "unread") === age && key.unfinished !== undefined);
  const [removal] = listForceExpires(missed.flatMap(({ unfinished }) => unfinished ?? []));
  if (removal?.fingerprint == null) return undefined;
  const { fingerprint, at, tokenExpiresAt } = removal;
  const nodes = missed.flatMap((key) => (!key.isRead || key.fingerprint === fingerprint ? key.node : []));
  return { fingerprint, nodes, at, isToken: tokenExpiresAt !== undefined };
}

/** Adds what the console knows of the node to a reading. */
export function completeKey(
  key: Omit<ReadKey, "startedAt" | "writtenAt" | "rewrittenAt" | "foundAt" | "watchedSince" | "clockOffsetMs">,
  resource: string,
  context: ViewContext,
): ReadKey {
  const { now, readAt, findUptimeMs, findKeyTimes, findInterruptedAt, findNodeTime, clockOffsetMs } = context;
  const upSince = now - (findUptimeMs?.(key.node, resource) ?? Number.POSITIVE_INFINITY);
  const startedAt = Math.max(upSince, context.findFailoverAt?.(key.node) ?? upSince);
  const times = findKeyTimes?.(key.node, resource);
  const writtenAt = times?.reportedAt ?? Number.NEGATIVE_INFINITY;
  const rewrittenAt = times?.rewrittenAt ?? Number.NEGATIVE_INFINITY;
  // An uptime is too coarse to tell a key that was found just after a start from one that was found before it.
  const isOfPresentServer = times !== undefined && times.since > (findInterruptedAt?.(key.node) ?? now);
  const foundAt = times?.key && !isOfPresentServer ? times.since : Number.NEGATIVE_INFINITY;
  const nodeTime = findNodeTime?.(key.node, resource) ?? readAt + (clockOffsetMs?.(key.node) ?? 0);
  const watchedSince = context.findWatchedSince?.(key.node) ?? Number.POSITIVE_INFINITY;
  return { ...key, startedAt, writtenAt, rewrittenAt, foundAt, watchedSince, clockOffsetMs: nodeTime - now };
}

/** What a lock's facts say of the keys that force-expires have missed. */
export interface MissedKeyFacts {
  readonly missedKeys?: MissedKeys | undefined;
  /** Keys on missed nodes that have the force-expired value, but are not known to be old. */
  readonly unclearKeys?: MissedKeys | undefined;
  /** Missed nodes that still cannot be read, and may have the key. */
  readonly unreadKeys?: MissedKeys | undefined;
  /** The lock consists only of old keys of a token. */
  readonly isForceExpireUnfinished: boolean;
}

const NO_MISSED_KEYS: MissedKeyFacts = { isForceExpireUnfinished: false };

export function gatherMissedKeys(
  resource: string,
  holds: readonly HoldState[],
  states: readonly NodeKeyState[],
  context: ViewContext,
): MissedKeyFacts {
  if (holds.every(({ tokenRemovals }) => tokenRemovals.length === 0)) return NO_MISSED_KEYS;
  const { now } = context;
  const read = states.map(({ node, key, silent }) => {
    const expiresAt = key === null ? now : earliestEnd(key);
    const fingerprint = silent === null && expiresAt > now ? (key?.fingerprint ?? null) : null;
    const hasClientTag = Boolean(key?.clientTag);
    const errorMs = key === null ? 0 : key.receivedAt - key.sentAt;
    return completeKey(
      { node, isRead: silent === null, fingerprint, expiresAt, errorMs, hasClientTag },
      resource,
      context,
    );
  });
  const removals = holds.flatMap(({ tokenRemovals }) => tokenRemovals);
  const keys = classifyKeys(removals, read, now);
  const missedKeys = findMissedKeys(keys, "old");
  const areAllOld = keys.every(({ node, fingerprint }) => fingerprint === null || missedKeys?.nodes.includes(node));
  return {
    missedKeys,
    unclearKeys: findMissedKeys(keys, "unknown"),
    unreadKeys: findMissedKeys(keys, "unread"),
    isForceExpireUnfinished: missedKeys?.isToken === true && areAllOld,
  };
}
