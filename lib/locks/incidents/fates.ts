import { type DoubleHolder, INCIDENT_CAUSES, type IncidentCause } from "@/lib/contract";
import { quorumOf } from "@/lib/engine/core";
import type { Action } from "../holds/operator-actions";
import type { KeyPast, LostToken } from "./lost-token";
import type { NodeTroubles, Trouble } from "./node-troubles";

/** Longest time between two readings of a node, also on a busy machine, milliseconds: earlier troubles of the node did not remove the key. */
const READ_WITHIN_MS = 20_000;
/** A key that was missing up to this long before its expiry may have expired, milliseconds. */
const LATE_MS = 50;
/** Possible error of a measured step of a clock, milliseconds: clocks are read once a second. */
const STEP_SLACK_MS = 1500;

/** What happened to the first token on one node. */
export interface Fate {
  readonly node: string;
  readonly fate: DoubleHolder["nodes"][number]["fate"];
  /** Monotonic ms; null while nothing happened. */
  readonly at: number | null;
  readonly past: KeyPast;
  /** How far its clock was set forward, milliseconds. */
  readonly stepMs: number | null;
  /** The holder may have released it shortly before. */
  readonly isReleasable: boolean;
}

/** Possible causes for the loss of a token's keys. */
export interface Causes {
  troublesOf(node: string, from: number, to: number): readonly Trouble[];
  /** See `NodeTroubles.keyAt`. @param sentAt of the last reading that showed it */
  keyAt(trouble: Trouble, sentAt: number): ReturnType<NodeTroubles["keyAt"]>;
  readonly actions: readonly Action[];
}

export function fatesOf(lost: LostToken, causes: Causes): readonly Fate[] {
  return [...lost.keys].map(([node, past]) => fateOf(node, past, causes));
}

/**
 * Whether the token cannot have been released. A release goes to all nodes, so the holder did not release it if a majority still has the token
 * or lost it for another reason. If one node still has it, unclear losses on other nodes do not count as a release.
 */
export function isUnreleased({ membership }: Pick<LostToken, "membership">, fates: readonly Fate[]): boolean {
  const isKept = fates.some(({ fate }) => fate === "kept");
  const unreleased = fates.filter(
    ({ fate, isReleasable }) => fate === "kept" || (isCause(fate) && (isKept || !isReleasable)),
  );
  return unreleased.length >= quorumOf(membership);
}

/** The cause of most losses, the likeliest first among equals; null without one. */
export function leadingCause(fates: readonly Fate[]): IncidentCause | null {
  const counts = INCIDENT_CAUSES.map((cause) => ({ cause, count: fates.filter(({ fate }) => fate === cause).length }));
  const [most] = counts.filter(({ count }) => count > 0).sort((a, b) => b.count - a.count);
  return most?.cause ?? null;
}

function isCause(fate: Fate["fate"]): fate is IncidentCause {
  return (INCIDENT_CAUSES as readonly string[]).includes(fate);
}

function fateOf(node: string, past: KeyPast, causes: Causes): Fate {
  const { lostAt, endAt, isSilent } = past;
  const common = { node, past, at: lostAt, stepMs: null, isReleasable: false };
  if (causes.actions.some(({ nodes }) => nodes?.includes(node))) return { ...common, fate: "forced" };
  if (isSilent) return { ...common, fate: "silent" };
  if (lostAt === null) return { ...common, fate: "kept" };
  const early = earlyEnd(node, past, lostAt, causes);
  if (early !== null && past.shortened !== null) return { ...common, ...early };
  const troubles = causes.troublesOf(node, Math.max(past.seenAt, lostAt - READ_WITHIN_MS), lostAt);
  for (const kind of ["restarted", "flushed"] as const) {
    const own = troubles.filter((trouble) => trouble.kind === kind);
    const seen = own.map((trouble) => causes.keyAt(trouble, past.sentAt));
    if (seen.some((key) => key !== "changed")) return { ...common, fate: kind, isReleasable: !seen.includes("there") };
  }
  if (lostAt >= endAt - LATE_MS) return { ...common, fate: "expired" };
  return early === null ? { ...common, fate: "released" } : { ...common, ...early };
}

/** Whether the key expired early: because its expiry was shortened, or because the clock was set forward. */
function earlyEnd(
  node: string,
  { endAt, seenAt, shortened }: KeyPast,
  lostAt: number,
  causes: Causes,
): Pick<Fate, "fate" | "stepMs"> | null {
  // A key that was gone long before its shortened expiry has another cause. On a busy machine an expiry may seem slightly shorter.
  const cut = shortened !== null && lostAt >= endAt - shortened.byMs - LATE_MS ? shortened : null;
  // The clock may have been set forward long before the key was gone, and may have been noticed first as a shorter expiry.
  const since = shortened === null ? Math.min(seenAt, lostAt - READ_WITHIN_MS) : shortened.at - READ_WITHIN_MS;
  const earlyMs = cut?.byMs ?? endAt - lostAt;
  for (const trouble of causes.troublesOf(node, since, lostAt)) {
    if (trouble.kind !== "clock" || earlyMs > trouble.stepMs + STEP_SLACK_MS) continue;
    return { fate: "clock", stepMs: trouble.stepMs };
  }
  return cut === null ? null : { fate: "shortened", stepMs: null };
}
