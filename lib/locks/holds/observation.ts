import { quorumOf, type VerdictKind } from "@/lib/engine/core";
import { REVOKED_LAYOUT_ID } from "@/lib/masters/layouts";
import type { HolderFacts } from "../clients/directory";
import { selectDeciding, type ViewContext } from "../context";
import type { ChangeTimes } from "../mirror/column";
import { earliestEnd, type KeyState, type NodeKeyState } from "../mirror/key-state";
import { hasSameKeys, isExtended } from "../verdict/compare";
import { type Judged, longestRemaining } from "../verdict/view";
import type { Disappearance } from "./ending";
import { type ExpiryRead, expiryOf } from "./renewal-times";

/** What one reading of a resource showed. Times are monotonic milliseconds. */
export interface Observation {
  readonly at: number;
  readonly verdict: VerdictKind;
  readonly fingerprint: string | null;
  readonly votes: number;
  readonly nodeCount: number;
  /** The longest on any node; null without a TTL. */
  readonly remainingMs: number | null;
  /** When the token's quorum expires, or its last key if it has none. */
  readonly expiresAt: number | null;
  /** When the token was written, at the latest. */
  readonly writtenAt: number;
  readonly isRenewed: boolean;
  /** Of the token; null when it never expires. */
  readonly expiry: ExpiryRead | null;
  readonly hasSilentNodes: boolean;
  /** Every node has the same token as in the reading before. */
  readonly hasSameKeys: boolean;
  /** A scan found the keys, so the lock was acquired at an unknown time before. */
  readonly isFound: boolean;
  /** The token is the marker that a revoke wrote. */
  readonly isRevoked: boolean;
  /** No other hold can have this token. */
  readonly isUnique: boolean;
  /** Null when the token cannot name a client. A new client's record can be read after its lock, even after the release. */
  readonly findHolder: (() => HolderFacts | null) | null;
  /** For the hold before, if this reading ends it. */
  describeDisappearance(): Disappearance;
}

export function isHeld(verdict: VerdictKind): boolean {
  return verdict === "held" || verdict === "at_risk";
}

interface Read extends Judged {
  readonly states: readonly NodeKeyState[];
  readonly before: { readonly states: readonly NodeKeyState[]; readonly at: number } | undefined;
}

export function observe(
  { states, before, verdict, recognition }: Read,
  context: ViewContext,
  isExpiryMoved: boolean,
  times?: ChangeTimes,
): Observation {
  const { now, clients } = context;
  const { fingerprint } = verdict;
  const keys = selectDeciding(states, context)
    .map(({ key }) => key)
    .filter((key): key is KeyState => key?.fingerprint === fingerprint);
  const ends = keys.map(earliestEnd).sort((a, b) => b - a);
  const endAt = ends[quorumOf(states.length) - 1] ?? ends[0] ?? now;
  const readAt = Math.min(now, Math.max(...keys.map(({ receivedAt }) => receivedAt)));
  return {
    at: now,
    verdict: verdict.kind,
    fingerprint,
    votes: verdict.votes,
    nodeCount: states.length,
    remainingMs: longestRemaining(states, now),
    expiresAt: Number.isFinite(endAt) ? Math.round(endAt) : null,
    writtenAt: Math.min(times?.writtenAt ?? now, keys.length === 0 ? now : readAt),
    isRenewed: isExpiryMoved && isExtended(before?.states ?? [], states, fingerprint),
    expiry: expiryOf(states, fingerprint, context.readUntil),
    hasSilentNodes: states.some(({ silent }) => silent !== null),
    hasSameKeys: before !== undefined && hasSameKeys(before, { states, at: now }),
    isFound: states.every(({ key }) => key?.isFound !== false),
    isRevoked: recognition?.id === REVOKED_LAYOUT_ID,
    isUnique: keys[0]?.valueKind === "token" && recognition?.mayRepeat !== true,
    findHolder: states.some(({ key }) => key?.clientTag)
      ? () => clients?.findHolder(fingerprint, states) ?? null
      : null,
    describeDisappearance: () => describeDisappearance(before?.states ?? [], states, context, times),
  };
}

export function describeDisappearance(
  before: readonly NodeKeyState[],
  after: readonly NodeKeyState[],
  context: ViewContext,
  times: ChangeTimes | undefined,
): Disappearance {
  const { now, readUntil, stall, serverChangedAt, singleServer } = context;
  const deciding = selectDeciding(after, context);
  const answering = deciding.filter(({ silent }) => silent === null);
  const changedAt = times?.changedAt ?? Number.POSITIVE_INFINITY;
  // Keys expire one node after another, so the first report dates a release only if no key had expired by then.
  const hadExpired = ({ key }: NodeKeyState, index: number): boolean =>
    key !== null && earliestEnd(key) <= changedAt && after[index]?.silent === null;
  const reportedAt = changedAt > now ? undefined : before.some(hadExpired) ? now : changedAt;
  const isExplained = ({ node, key }: NodeKeyState, index: number): boolean =>
    key === null ||
    key.fingerprint === after[index]?.key?.fingerprint ||
    // Replicas lose what their primary loses.
    key.sentAt < (serverChangedAt?.get(singleServer ?? node) ?? key.sentAt);
  return {
    now,
    reportedAt,
    watchedUntil(expiresAt) {
      if (stall !== undefined && stall.from < expiresAt && expiresAt <= stall.until) return stall.from;
      return reportedAt ?? Math.min(now, ...answering.map(({ node }) => readUntil?.(node) ?? now));
    },
    isKnown: answering.length >= quorumOf(deciding.length),
    mayBeLost: Boolean(serverChangedAt?.size) && before.every(isExplained),
  };
}
