// Decides whether a force-expire or a revoke may change one node's key. Expiry times are Unix milliseconds on the clock
// of the server that has the key, or `NO_TTL`.

import { EXPIRY_TOLERANCE_MS } from "@/lib/masters";
import type { KeyFate } from "../../observe/mirror/continuity";
import { isProbablyUnique, type ValueScope } from "../../recognize/value-scope";
import { judgeSameHold } from "../ending/same-hold";

export const NO_TTL = -1;
/** The keys of one acquire or renewal expire within this time of each other, also if a node is slow. */
export const EXPIRY_SPREAD_MS = 1000;
/** A key of another hold has the same end if it expires within this time. */
export const SAME_END_MS = 100;

/** What a preview recorded of one node. */
export type KeyRecord =
  /** `expiries` is empty if the expiry was not read. It has several times if the request does not say which node had which. */
  | { readonly kind: "shown"; readonly expiries: readonly number[] }
  | { readonly kind: "spared" }
  /** `earlier` is the key's last reading before the preview. */
  | { readonly kind: "unread"; readonly earlier?: { readonly expiresAt: number; readonly errorMs: number } };

/**
 * What became of the key since its record: a `KeyFate`, or the reason why there is none.
 *
 * - broken: the preview relied on a watch of this node, which has a gap
 * - other_nodes: the preview relied on a watch of other nodes
 * - other_process: a console made the preview, and this command lacks what that console has seen since
 * - none: no watch was possible
 */
export type KeyWatch = Exclude<KeyFate, "gap"> | "broken" | "other_nodes" | "other_process" | "none";

export interface KeyFacts {
  /** `unpreviewed` has neither a hold ID nor an expiry, so its record is its own reading. `any` is expiry "any". */
  readonly request: "previewed" | "unpreviewed" | "any" | "finish";
  readonly isRevoke?: boolean | undefined;
  readonly scope: ValueScope;
  readonly record: KeyRecord;
  /** The key's expiry now; null if the node or the expiry could not be read. */
  readonly expiresAt: number | null;
  /** The error of `expiresAt`, if it comes from a TTL. Such a reading can offer a removal, but not decide one. */
  readonly errorMs?: number;
  readonly watch: KeyWatch;
  /** The expiry times that the preview showed on any node. */
  readonly shown: readonly number[];
  /** If the watch shows that a quorum kept the hold: the times to which that hold renewed those keys. Otherwise null. */
  readonly quorum: { readonly renewedTo: readonly number[] } | null;
  /** Another node has a later hold's key with this value and end. */
  readonly hasLaterHold: boolean;
}

/** The node always compares the value. It also compares `expiries`, if there are any. */
export type KeyDecision =
  | { readonly kind: "keep"; readonly reason: "not_shown" | "later_hold" | "moved" | "unclear" }
  | { readonly kind: "expiry"; readonly expiries: readonly number[] }
  /** Redis must confirm that nobody has written the key since this decision. */
  | { readonly kind: "untouched"; readonly expiries: readonly number[] }
  | { readonly kind: "value"; readonly expiries?: undefined };

const NOT_SHOWN: KeyDecision = { kind: "keep", reason: "not_shown" };
const LATER_HOLD: KeyDecision = { kind: "keep", reason: "later_hold" };
const MOVED: KeyDecision = { kind: "keep", reason: "moved" };
const UNCLEAR: KeyDecision = { kind: "keep", reason: "unclear" };
const BY_VALUE: KeyDecision = { kind: "value" };

/** The first rule that applies decides. */
export function decideKey(facts: KeyFacts): KeyDecision {
  const { request, scope, record, expiresAt, watch, quorum } = facts;
  if (request === "finish") return decideOldKey(facts);
  if (request === "any" || scope === "engine") return BY_VALUE;
  if (record.kind === "spared") return NOT_SHOWN;
  const isWatchedHold = provesSameHold(facts);
  if (watch === "ended" || (facts.hasLaterHold && !isWatchedHold)) return LATER_HOLD;
  // Without a preview, all that is known of the key's past is an earlier removal, which this request may repeat.
  if (request === "unpreviewed" && watch !== "none") return UNCLEAR;
  if (request === "unpreviewed" && scope !== "constant") return BY_VALUE;

  const seen = record.kind === "shown" ? record.expiries : facts.shown;
  const times = seen.filter((time) => time !== NO_TTL);
  const mayHaveSeenTime = times.length > 0 && (expiresAt === null || isOneOf(expiresAt, times));
  const bySeenTime: KeyDecision = { kind: "expiry", expiries: times };
  if (record.kind === "unread")
    return mayHaveSeenTime && watch !== "renewed" && watch !== "rewritten" ? bySeenTime : NOT_SHOWN;
  if (mayHaveSeenTime) {
    if (isProbablyUnique(scope)) return bySeenTime;
    // A later hold can have the same value and end, such as midnight, so any write may be a handover. It can also be a
    // write in another database, which tracking reports under the same name.
    if (watch === "renewed" || watch === "rewritten") return UNCLEAR;
    return watch === "unchanged" ? { kind: "untouched", expiries: times } : bySeenTime;
  }

  const hasTime = expiresAt !== null && expiresAt !== NO_TTL;
  if (hasTime && (isWatchedHold || isOneOf(expiresAt, quorum?.renewedTo ?? [], EXPIRY_SPREAD_MS)))
    return { kind: "expiry", expiries: [expiresAt] };
  const hasNoTtl = expiresAt === NO_TTL || seen.includes(NO_TTL);
  if (isWatchedHold) return { kind: "untouched", expiries: hasNoTtl ? [NO_TTL] : [] };

  const isUnwatched = watch === "none" || (watch === "other_nodes" && quorum !== null);
  if (scope === "unique" && (isUnwatched || watch === "other_process")) {
    // A revoke is meant for a holder that renews, and lets no other holder in.
    if (facts.isRevoke || watch === "other_nodes" || seen.length === 0) return BY_VALUE;
    // The value only looks unique, so whoever has moved the expiry may be a later holder.
    return !hasTime && seen.includes(NO_TTL) ? { kind: "expiry", expiries: [NO_TTL] } : MOVED;
  }
  if (isUnwatched && expiresAt === NO_TTL && seen.includes(NO_TTL)) return { kind: "untouched", expiries: [NO_TTL] };
  return request === "unpreviewed" && seen.length === 0 ? BY_VALUE : UNCLEAR;
}

/** Whether an unbroken watch shows that a shown key is still in the previewed hold. */
export function provesSameHold({ record, expiresAt, watch, scope }: KeyFacts): boolean {
  if (record.kind !== "shown" || (watch !== "unchanged" && watch !== "kept" && watch !== "renewed")) return false;
  const hasMoved = expiresAt !== null && record.expiries.length > 0 && !isOneOf(expiresAt, record.expiries);
  // Behind a proxy, tracking can miss a write.
  if (watch === "unchanged" && hasMoved) return false;
  const hasTtl = expiresAt !== null && expiresAt !== NO_TTL && !record.expiries.includes(NO_TTL);
  return judgeSameHold(watch, scope, hasTtl) === "yes";
}

/** Finishing a force-expire accepts no renewal, and no key that only a watch could identify. */
function decideOldKey({ scope, record, expiresAt, errorMs = 0, watch, shown, hasLaterHold }: KeyFacts): KeyDecision {
  if (expiresAt === null) return UNCLEAR;
  const old: KeyDecision = { kind: "expiry", expiries: [expiresAt] };
  const earlier = record.kind === "unread" ? record.earlier : undefined;
  if (scope === "engine") {
    const latest = Math.max(...shown, earlier?.expiresAt ?? NO_TTL);
    if (expiresAt === NO_TTL) return BY_VALUE;
    return shown.includes(NO_TTL) || expiresAt <= latest + EXPIRY_SPREAD_MS ? old : UNCLEAR;
  }
  if (record.kind === "spared") return NOT_SHOWN;
  if (watch === "ended" || hasLaterHold) return LATER_HOLD;
  if (watch === "renewed" || watch === "rewritten" || expiresAt === NO_TTL) return UNCLEAR;
  if (record.kind === "shown")
    return isOneOf(expiresAt, record.expiries, errorMs + EXPIRY_TOLERANCE_MS) ? old : UNCLEAR;
  if (earlier !== undefined) return isOneOf(expiresAt, [earlier.expiresAt], errorMs + earlier.errorMs) ? old : UNCLEAR;
  return isOneOf(expiresAt, shown, EXPIRY_SPREAD_MS) ? old : UNCLEAR;
}

export function isOneOf(time: number, times: readonly number[], toleranceMs: number = EXPIRY_TOLERANCE_MS): boolean {
  return times.some((each) => Math.abs(time - each) <= toleranceMs);
}
