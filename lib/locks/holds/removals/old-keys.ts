// Finds the keys that a force-expire should have deleted, by giving its stored records to `decideKey`. Times are
// monotonic milliseconds.
//
// - A force-expire *missed* a node that it selected, and on which the key may have stayed.
// - It *cleared* a node on which it deleted the value, or found none.
// - A *finish* is a force-expire of old keys only. It can clear nodes, but stores no records.

import { quorumOf } from "@/lib/engine/core";
import type { ViewContext } from "../../observe/context";
import { earliestEnd, type NodeKeyState } from "../../observe/mirror/key-state";
import type { HoldState } from "../state";
import { decideKey, type KeyDecision, type KeyRecord, NO_TTL, SAME_END_MS } from "./key-decision";
import type { TokenRemoval } from "./operator-actions";

/** Covers round trips and clock differences between two readings of one expiry. */
export const EXPIRY_READING_ERROR_MS = 1000;
/** The error of the estimate of a node's clock. */
export const NODE_CLOCK_ERROR_MS = 50;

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
  /** When the server started, and when it last reported a write of the key; negative infinity if unknown. */
  readonly startedAt: number;
  readonly writtenAt: number;
  /** Since when the watch has seen the key with its value; negative infinity if it has no key, or found it after its last interruption. */
  readonly foundAt: number;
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
      if (decision !== null && decision.kind !== "keep") return { ...key, age: "old", unfinished: removal, decision };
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

/** Only a restart can bring a key back, from a snapshot or a log that lacks the deletion. */
function isNewerThan(key: ReadKey, removal: TokenRemoval): boolean {
  const result = findResult(removal, key.node);
  // A node that had another value may have had this one.
  const hadNoSuchKey = isCleared(result) && (result?.result !== "changed" || removal.fingerprint === key.fingerprint);
  return hadNoSuchKey && key.startedAt < removal.at - EXPIRY_READING_ERROR_MS;
}

/** A restart can undo the deletion, whose own report is no later write. */
function isWrittenSince({ node, writtenAt, foundAt, startedAt }: ReadKey, removal: TokenRemoval): boolean {
  const wasBackBeforeRestart = isCleared(findResult(removal, node)) && foundAt > removal.at && foundAt < startedAt;
  const undoneUntil = Math.min(startedAt, removal.at + EXPIRY_READING_ERROR_MS);
  return wasBackBeforeRestart || writtenAt > Math.max(findRecord(removal, node)?.at ?? removal.at, undoneUntil);
}

/** @returns null if the force-expire was not aimed at this node */
function decideAgain(
  key: ReadKey,
  removal: TokenRemoval,
  keys: readonly ReadKey[],
  own: readonly TokenRemoval[],
): KeyDecision | null {
  const stored = findRecord(removal, key.node);
  if (stored === undefined || removal.oldKeysOnly) return null;
  const toNodeTime = (time: number): number => (Number.isFinite(time) ? time + key.clockOffsetMs : NO_TTL);
  const { kind, expiresAt, errorMs = 0 } = stored;
  let record: KeyRecord = { kind: "shown", expiries: expiresAt === undefined ? [] : [expiresAt] };
  if (kind === "unread") record = { kind, earlier: expiresAt === undefined ? undefined : { expiresAt, errorMs } };
  // A key was kept because it may have been a later hold's.
  if (kind === "spared" || findResult(removal, key.node)?.isKept) record = { kind: "spared" };
  return decideKey({
    request: "finish",
    scope: isRemovedEngineToken(key, removal) ? "engine" : "reusable",
    record,
    expiresAt: key.exactExpiry === undefined ? toNodeTime(key.expiresAt) : key.exactExpiry,
    errorMs: key.exactExpiry === undefined ? key.errorMs + NODE_CLOCK_ERROR_MS : 0,
    watch: isWrittenSince(key, removal) ? "rewritten" : "none",
    shown: removal.expiries.map(toNodeTime),
    quorum: null,
    hasLaterHold: mayBeLaterHold(key, removal, keys, own),
  });
}

/**
 * Whether a later hold may have this key's end too, as with a fixed end such as midnight. Another node shows that: it
 * was spared or cleared and has such a key, or has a restored one that may be part of a quorum.
 */
function mayBeLaterHold(
  key: ReadKey,
  removal: TokenRemoval,
  keys: readonly ReadKey[],
  own: readonly TokenRemoval[],
): boolean {
  const isAlike = ({ fingerprint, expiresAt, errorMs }: ReadKey): boolean =>
    fingerprint === key.fingerprint && Math.abs(expiresAt - key.expiresAt) <= errorMs + key.errorMs + SAME_END_MS;
  const alike = keys.filter(isAlike);
  const since = own.filter(({ at }) => at >= removal.at);
  const isLater = (other: ReadKey): boolean =>
    (isMissed(findResult(removal, other.node)) && findRecord(removal, other.node)?.kind === "spared") ||
    since.some((each) => isNewerThan(other, each));
  if (alike.some(isLater)) return true;
  const isBack = alike.some(({ node }) => since.some((each) => isCleared(findResult(each, node))));
  return isBack && alike.length + keys.filter(({ isRead }) => !isRead).length >= quorumOf(keys.length);
}

/**
 * The latest force-expire that missed a node, unless a later one has cleared it or its keys have expired. A key without
 * a TTL is never renewed, so a write there ends it too.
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

/** Keys with the value of a force-expire. `at` is the time of that action. */
export interface MissedKeys {
  readonly fingerprint: string;
  readonly nodes: readonly string[];
  readonly at: number;
  /** The value is a confirmed lock's token, not a constant or possible data. */
  readonly isToken: boolean;
}

/** The keys of one age that have the value of the latest unfinished force-expire; undefined if there are none. */
function findMissedKeys(keys: readonly ClassifiedKey[], age: "old" | "unknown"): MissedKeys | undefined {
  const missed = keys.filter((key) => key.isRead && key.age === age && key.unfinished !== undefined);
  const [removal] = listForceExpires(missed.flatMap(({ unfinished }) => unfinished ?? []));
  if (removal?.fingerprint == null) return undefined;
  const { fingerprint, at, tokenExpiresAt } = removal;
  const nodes = missed.flatMap((key) => (key.fingerprint === fingerprint ? key.node : []));
  return { fingerprint, nodes, at, isToken: tokenExpiresAt !== undefined };
}

/** Adds what the console knows of the node to a reading. */
export function completeKey(
  key: Omit<ReadKey, "startedAt" | "writtenAt" | "foundAt" | "clockOffsetMs">,
  resource: string,
  { now, readAt, findUptimeMs, findKeyTimes, findInterruptedAt, findNodeTime, clockOffsetMs }: ViewContext,
): ReadKey {
  const startedAt = now - (findUptimeMs?.(key.node, resource) ?? Number.POSITIVE_INFINITY);
  const times = findKeyTimes?.(key.node, resource);
  const writtenAt = times?.reportedAt ?? Number.NEGATIVE_INFINITY;
  // An uptime is too coarse to tell a key that was found just after a start from one that was found before it.
  const isOfPresentServer = times !== undefined && times.since > (findInterruptedAt?.(key.node) ?? now);
  const foundAt = times?.key && !isOfPresentServer ? times.since : Number.NEGATIVE_INFINITY;
  const nodeTime = findNodeTime?.(key.node, resource) ?? readAt + (clockOffsetMs?.(key.node) ?? 0);
  return { ...key, startedAt, writtenAt, foundAt, clockOffsetMs: nodeTime - now };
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
    unreadKeys: findUnreadKeys(keys),
    isForceExpireUnfinished: missedKeys?.isToken === true && areAllOld,
  };
}

function findUnreadKeys(keys: readonly ClassifiedKey[]): MissedKeys | undefined {
  const [removal] = listForceExpires(keys.flatMap(({ isRead, unfinished }) => (isRead ? [] : (unfinished ?? []))));
  if (removal?.fingerprint == null) return undefined;
  const { fingerprint, at, tokenExpiresAt } = removal;
  const nodes = keys.flatMap((key) => (!key.isRead && key.unfinished !== undefined ? key.node : []));
  return { fingerprint, nodes, at, isToken: tokenExpiresAt !== undefined };
}
