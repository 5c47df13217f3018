// The inputs of `step` (step.ts), which applies one `Observation` at a time to a hold. The main one is a `Reading`: a
// lock's keys on all nodes at one moment, as `toReading` summarizes them. The others add what assessments, traces,
// clients and operators show. In the comments of `Observation`, "it" is the hold. A *silent* node gave no reading, and
// a *stall* is a time in which the console itself was blocked. Times are monotonic milliseconds.

import { type ClientIdentity, type Hold, type HoldRecord, type Refusals, TIMING_ERROR_MS } from "@/lib/contract";
import { quorumOf, type VerdictKind } from "@/lib/engine/core";
import { REVOKED_LAYOUT_ID, type Recognition } from "@/lib/masters/layouts";
import type { HolderFacts, HoldReport } from "../observe/clients/directory";
import { selectDeciding, type TracedChange, type ViewContext } from "../observe/context";
import { isGap } from "../observe/event-loop-delay";
import type { KeyChange } from "../observe/mirror/column";
import type { KeyFate } from "../observe/mirror/continuity";
import { earliestEnd, type KeyState, type NodeKeyState } from "../observe/mirror/key-state";
import type { KeyWrite } from "../observe/mirror/key-write";
import type { ValueScope, ValueScopes } from "../recognize/value-scope";
import type { TracedEnd } from "./holders/traced-hold";
import type { Action, TokenRemoval } from "./removals/operator-actions";
import { type ExpiryRead, expiryOf } from "./validity/renewal-times";
import { measureTtl, type TtlRange } from "./validity/ttl";
import { hasExpiryMoved, hasSameKeys, isExtended } from "./verdict/compare";
import { type JudgedLock, longestRemaining } from "./verdict/view";

/** Two writes of a key within this time are taken for a release and an acquire, since no library renews that often. */
const TWO_WRITES_MS = 300;
/** The scan that ends a gap began up to this long before the node counts as watched again. */
const POLL_ERROR_MS = 1000;

export type Observation =
  /** The lock has the hold's token, or no single one. */
  | Reading
  /** The lock has another token, has no key, or is hidden by a rule. */
  | { readonly kind: "absence"; readonly nodeKeys: NodeKeys; readonly isHidden?: boolean; readonly next?: Reading }
  | Assessed
  | { readonly kind: "waiters"; readonly at: number; readonly waiters: readonly Waiter[] }
  /** `action` is null for one that the stored hold has already. */
  | { readonly kind: "action"; readonly action: Action | null; readonly tokenRemoval: TokenRemoval | null }
  | HoldReport
  | { readonly kind: "connections"; readonly connections: HoldRecord["connections"] }
  /** `count` is that of the refusals since the last such observation. */
  | ({ readonly kind: "refusals" } & Omit<Refusals, "firstAfterCloseAt">)
  /** A trace saw its acquire, or how its key went. */
  | { readonly kind: "traced_start"; readonly at: number }
  | { readonly kind: "traced_end"; readonly end: EndInTrace }
  /** A trace saw its first release after its keys had gone. A plain `DEL` is not proven to be its holder's. */
  | {
      readonly kind: "traced_release";
      readonly at: number;
      readonly comparesToken: boolean;
      /** The holder had already shortened the TTL in a way that counts as a release (`isLastTtl`). */
      readonly followsLastTtl: boolean;
    }
  /** When the server's tracking messages for its acquire and its release arrived. */
  | { readonly kind: "timing"; readonly startedAt: number; readonly endedAt: number }
  /** More is known about what happened to the servers. */
  | { readonly kind: "disruptions"; readonly at: number }
  /** It ended long enough ago to know the fate of its holder, and whether it was only a failed attempt. */
  | { readonly kind: "settled"; readonly at: number; readonly holder: HolderFacts | null; readonly isAttempt?: boolean }
  /** What only the comparison with other holds shows. */
  | {
      readonly kind: "family";
      readonly fields: Partial<Pick<HoldRecord, "pattern" | "isInExpiringPattern" | "rerunAfterMs">>;
    };

export interface EndInTrace extends TracedEnd {
  readonly node: string;
}

/** The keys of a resource at one time, with their reported changes, on the nodes that decide who holds the lock. */
export interface NodeKeys extends Pick<ViewContext, "readUntil" | "stall"> {
  readonly at: number;
  readonly states: readonly NodeKeyState[];
  readonly changes: readonly KeyChange[];
}

/** What one reading of a listed lock showed. */
export interface Reading {
  readonly kind: "reading";
  readonly nodeKeys: NodeKeys;
  readonly at: number;
  readonly verdict: VerdictKind;
  readonly fingerprint: string | null;
  readonly votes: number;
  /** 1 where the client locks on one server. */
  readonly quorum: number;
  readonly nodeCount: number;
  /** The token's longest remaining TTL on any reachable node; null without a TTL. */
  readonly remainingMs: number | null;
  /** The TTL that the last write set; null without a TTL. */
  readonly ttl: TtlRange | null;
  /** When the token's quorum expires, or its last key if it has none. */
  readonly expiresAt: number | null;
  /** When the token was written, at the latest. */
  readonly writtenAt: number;
  /** When it was written, at the earliest; negative infinity if that is unknown. */
  readonly writtenAfter: number;
  readonly isRenewed: boolean;
  /** The change was found after a time in which the console could not see it. */
  readonly isAfterGap?: boolean;
  /** The bounds of the token's expiry; null if it never expires, or if there is no single token. */
  readonly expiry: ExpiryRead | null;
  readonly hasSilentNodes: boolean;
  /** Every node has the same token as in the reading before. */
  readonly hasSameKeys: boolean;
  /** A scan found the keys, or they were read after a gap, so the lock was acquired at an unknown time before. */
  readonly isFound: boolean;
  /** The token is the marker that a revoke wrote. */
  readonly isRevoked: boolean;
  /** No other holder can have this value. */
  readonly namesHolder: boolean;
  /** The value has a holder's name with a number, such as `web-1:4242`. A name without one may be a whole service's. */
  readonly namesProcess?: boolean;
  /** How well the value identifies one hold, from a token that is new for each acquire to a constant such as `1`. */
  readonly scope: ValueScope;
  /** What an unbroken trace showed since the reading before, or else what tracking reported. */
  readonly fate: Exclude<KeyFate, "gap">;
  /** A node does not report its writes, so they cannot be counted. */
  readonly isPolled?: boolean;
  /** A trace shows that only `INCR` or `DECR` has changed the value. */
  readonly isCounted?: boolean;
  /** The lock's library may release by setting a last TTL instead of deleting the key. */
  readonly releasesByTtl?: boolean;
  /** Its client asks the nodes in turn with a short TTL, and sets the whole TTL once it has a quorum. */
  readonly setsTtlLast?: boolean;
  /** The token's keys differ in their owners, as those of a Redisson RedLock do. */
  readonly hasSeveralOwners?: boolean;
  /** The holders of a shared lock, such as the readers of a read-write lock. */
  readonly sharers?: Recognition["sharers"];
  /**
   * Looks up the holder's client; null if the token cannot name one. It is a function because a new client's record can
   * be read after its lock, even after the release.
   */
  readonly findHolder: (() => HolderFacts | null) | null;
}

/** What the assessment of a reading adds to its hold. */
export interface Assessed extends Pick<HoldRecord, "purpose" | "layoutPurpose"> {
  readonly kind: "assessment";
  readonly at: number;
  readonly isConfirmed: boolean;
  readonly observedBy: HoldRecord["observedBy"];
  readonly label: string | null;
  readonly holderName?: string | null;
  readonly holder: HolderFacts | null;
  readonly isHolderAbsent: boolean;
  readonly isInOutage: boolean;
  /** No age limit applies: the lock was taken manually, or its purpose has no limits. */
  readonly isExempt: boolean;
  /** It is held unusually long. */
  readonly isOverdue: boolean;
  /** Null without an issue. */
  readonly condition: Omit<Hold["conditions"][number], "from" | "until"> | null;
  /** The lock has a condition of its own, which follows neither from the state of the nodes nor from earlier holds. */
  readonly isNotable: boolean;
}

export interface Waiter {
  readonly client: ClientIdentity | null;
  readonly count: number;
  readonly waitingMs: number;
}

export function isHeld(verdict: VerdictKind): boolean {
  return verdict === "held" || verdict === "at_risk";
}

export function toNodeKeys(
  resource: string,
  states: readonly NodeKeyState[],
  context: ViewContext,
  changes: readonly KeyChange[],
): NodeKeys {
  const { now, stall } = context;
  const readUntil = context.readUntil && ((node: string) => context.readUntil?.(node, resource) ?? now);
  return { at: now, states: states.length === 1 ? states : selectDeciding(states, context), changes, readUntil, stall };
}

/** A judged lock, with its keys now and in the previous reading. */
interface JudgedKeys extends JudgedLock {
  readonly resource: string;
  readonly states: readonly NodeKeyState[];
  readonly before: { readonly states: readonly NodeKeyState[]; readonly at: number } | undefined;
}

/**
 * @param isExpiryMoved whether a key's expiry has changed since the previous reading
 * @param traced what an unbroken trace showed since then; null without one
 */
export function toReading(
  { resource, states, before, verdict, recognition }: JudgedKeys,
  context: ViewContext,
  isExpiryMoved: boolean,
  changes: readonly KeyChange[],
  values: ValueScopes,
  traced: TracedChange | null = null,
): Reading {
  const { now } = context;
  const { fingerprint } = verdict;
  const nodeKeys = toNodeKeys(resource, states, context, changes);
  const keys = nodeKeys.states.map(({ key }) => key).filter((key): key is KeyState => key?.fingerprint === fingerprint);
  const ends = keys.map(earliestEnd).sort((a, b) => b - a);
  const endAt = ends[quorumOf(states.length) - 1] ?? ends[0] ?? now;
  const readAt = keys.length === 0 ? now : Math.max(...keys.map(({ receivedAt }) => receivedAt));
  const { type, valueKind, clientTag, holderName } = keys[0] ?? {};
  const hasKnownClient = Boolean(clientTag && context.clients?.findById(clientTag.clientId));
  const remainingMs = longestRemaining(states, fingerprint, now);
  const writes = listWrites(nodeKeys, fingerprint);
  return {
    kind: "reading",
    nodeKeys,
    at: now,
    verdict: verdict.kind,
    fingerprint,
    votes: verdict.votes,
    quorum: verdict.quorum,
    nodeCount: states.length,
    remainingMs,
    ttl: remainingMs === null ? null : measureTtl(remainingMs, writes),
    expiresAt: Number.isFinite(endAt) ? Math.round(endAt) : null,
    writtenAt: Math.min(now, readAt, ...writes.map(({ by }) => by)),
    writtenAfter: changes.length === 0 ? Number.NEGATIVE_INFINITY : Math.min(...changes.map(findEarliestWrite)),
    isRenewed: isExpiryMoved && !traced?.isByOthers && isExtended(before?.states ?? [], states, fingerprint),
    isAfterGap: isExpiryMoved && !isMoveDated({ before, states }, changes, context),
    expiry: expiryOf(states, fingerprint, nodeKeys.readUntil),
    hasSilentNodes: states.some(({ silent }) => silent !== null),
    hasSameKeys: before !== undefined && hasSameKeys(before, { states, at: now }),
    isFound:
      changes.some(({ stall }) => stall !== undefined && isGap(stall)) ||
      states.every(({ key }) => key?.isFound !== false || (fingerprint !== null && key.fingerprint !== fingerprint)),
    isRevoked: recognition?.id === REVOKED_LAYOUT_ID,
    namesHolder: valueKind === "token",
    namesProcess: /\d/.test(recognition?.unmaskedLabel ?? recognition?.holderLabel ?? holderName ?? ""),
    scope: values.find({ type, valueKind, clientTag, recognition, fingerprint }, hasKnownClient),
    fate: traced?.fate ?? (isExpiryMoved ? (changes.some(isTwoWrites) ? "rewritten" : "renewed") : "unchanged"),
    isPolled: context.trackedSince === Number.POSITIVE_INFINITY,
    isCounted: traced?.isCounted,
    releasesByTtl: recognition?.releasesByTtl === true,
    setsTtlLast: recognition?.group !== undefined && verdict.votes > 1,
    hasSeveralOwners: keys.some(({ ownFingerprint }) => ownFingerprint !== keys[0]?.ownFingerprint),
    sharers: recognition?.sharers,
    findHolder: states.some(({ key }) => key?.clientTag) ? bindHolder(context, fingerprint, states) : null,
  };
}

/** Whether some node's expiry moved while the console watched it: with a report, or between two polls. */
function isMoveDated(
  { before, states }: Pick<JudgedKeys, "before" | "states">,
  changes: readonly KeyChange[],
  { findWatchedSince }: ViewContext,
): boolean {
  return states.some((state, index) => {
    const old = before?.states[index];
    if (before === undefined || old === undefined || !hasExpiryMoved([old], [state])) return false;
    const watchedSince = findWatchedSince?.(state.node) ?? 0;
    // A change without a write or a report is only a more exact reading of the same expiry.
    const change = changes.find(
      ({ node, write, writtenAt }) => node === state.node && (write !== undefined || Number.isFinite(writtenAt)),
    );
    if (change === undefined) return old.silent === null && before.at >= watchedSince;
    if (change.stall !== undefined && isGap(change.stall)) return false;
    // A write can be reported before a gap, and read only after it.
    return (Number.isFinite(change.writtenAt) ? change.writtenAt : change.knownUntil) >= watchedSince - POLL_ERROR_MS;
  });
}

/** The reported writes of this token. The other changes were those of earlier holders, and do not date this hold. */
function listWrites({ states, changes }: NodeKeys, fingerprint: string | null): KeyWrite[] {
  const writes: KeyWrite[] = [];
  for (const { node, write } of changes) {
    const key = states.find((state) => state.node === node)?.key;
    if (write === undefined || !key || (fingerprint !== null && key.fingerprint !== fingerprint)) continue;
    if (write.key.fingerprint === (key.ownFingerprint ?? key.fingerprint)) writes.push(write);
  }
  return writes;
}

function findEarliestWrite({ writtenAt, knownUntil, stall }: KeyChange): number {
  if (!Number.isFinite(writtenAt)) return knownUntil;
  return Math.min(writtenAt - TIMING_ERROR_MS, stall === undefined ? writtenAt : Math.max(knownUntil, stall.from));
}

/**
 * Whether a change is two writes in quick succession. Reports from a stall do not count, since those of several
 * renewals then arrive together.
 */
function isTwoWrites({ changedAt, writtenAt, stall }: KeyChange): boolean {
  return stall === undefined && changedAt < writtenAt && writtenAt - changedAt <= TWO_WRITES_MS;
}

/** Creates `findHolder` in a scope of its own. The hold keeps the closure, which must not retain the whole reading. */
function bindHolder(
  { clients }: ViewContext,
  fingerprint: string | null,
  states: readonly NodeKeyState[],
): Reading["findHolder"] {
  return () => clients?.findHolder(fingerprint, states) ?? null;
}
