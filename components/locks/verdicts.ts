import {
  Ban,
  CircleDashed,
  CircleQuestionMark,
  Infinity as Endless,
  Ghost,
  Hourglass,
  Lock,
  LockOpen,
  type LucideIcon,
  RotateCw,
  ShieldOff,
  Split,
  TimerOff,
  TriangleAlert,
  UserX,
} from "lucide-react";
import {
  LOCK_STATUS_TABLE,
  type LockState,
  type LockStatusKind,
  nameLibrary,
  nameServer,
  type Severity,
} from "@/lib/contract";
import { quorumOf, type VerdictKind } from "@/lib/engine/core";

export interface VerdictLook {
  readonly word: string;
  readonly icon: LucideIcon;
  readonly text: string;
  /** Of its badge; null for a status that is no exception. */
  readonly tone: "risk" | "bad" | "unk" | null;
  readonly meaning: string;
}

const COLORS = {
  healthy: { text: "text-mute", tone: null },
  warning: { text: "text-risk", tone: "risk" },
  failure: { text: "text-bad", tone: "bad" },
  unknown: { text: "text-unk", tone: "unk" },
  neutral: { text: "text-mute", tone: null },
} as const;

export const SEVERITY_COLORS = { warning: COLORS.warning, critical: COLORS.failure } as const;

function defineLook(status: LockStatusKind, icon: LucideIcon, color: keyof typeof COLORS): VerdictLook {
  const { label, meaning } = LOCK_STATUS_TABLE[status];
  return { word: label, icon, meaning, ...COLORS[color] };
}

export const VERDICT_LOOKS: Readonly<Record<VerdictKind, VerdictLook>> = {
  held: defineLook("held", Lock, "healthy"),
  at_risk: defineLook("at_risk", TriangleAlert, "warning"),
  possibly_held: defineLook("possibly_held", CircleQuestionMark, "unknown"),
  split: defineLook("split", Split, "warning"),
  leftover: defineLook("leftover", Ghost, "warning"),
  free: defineLook("free", LockOpen, "neutral"),
};

export const LOCK_STATUS_LOOKS: Readonly<Record<LockStatusKind, VerdictLook>> = {
  ...VERDICT_LOOKS,
  lost: defineLook("lost", ShieldOff, "warning"),
  stuck: defineLook("stuck", Hourglass, "failure"),
  blocking: defineLook("blocking", Hourglass, "warning"),
  blocked: defineLook("blocked", Hourglass, "warning"),
  suspect: defineLook("suspect", Hourglass, "warning"),
  no_leader: defineLook("no_leader", UserX, "warning"),
  crash_loop: defineLook("crash_loop", RotateCw, "warning"),
  expiring: defineLook("expiring", TimerOff, "warning"),
  no_expiry: defineLook("no_expiry", Endless, "failure"),
  expiry: defineLook("expiry", Hourglass, "warning"),
  revoked: defineLook("revoked", Ban, "warning"),
  possible: defineLook("possible", CircleDashed, "neutral"),
};

/** Why a possible lock is listed. */
const RESEMBLANCES = { token: "Only its value suggests a lock.", lock_word: "Only its name suggests a lock." } as const;

/** A free name has no key whose nature could be in doubt. */
export function isPossibleLock({ certainty, verdict }: LockState): boolean {
  return certainty === "possible" && verdict !== "free";
}

type Rated = { readonly status: LockStatusKind; readonly severity: Severity | null; readonly votes?: number };

/**
 * A new hold with a bare quorum while all nodes are up, as contending clients often get. Pages call it held until it
 * has lasted long enough to be a warning. With one node, "at risk" has no severity either, but is a real risk.
 */
export function isRaceWinner({ status, severity, votes = 0 }: Rated): boolean {
  return status === "at_risk" && severity === null && votes > 1;
}

/** An unknown state keeps its own color, whatever its severity. */
export function getLockLook(lock: Rated): VerdictLook {
  const { status, severity } = lock;
  const look = LOCK_STATUS_LOOKS[isRaceWinner(lock) ? "held" : status];
  return severity === null || status === "possibly_held" ? look : { ...look, ...SEVERITY_COLORS[severity] };
}

/** The verdicts that one node can produce. */
export const SINGLE_NODE_MEANINGS: Readonly<Partial<Record<LockStatusKind, string>>> = {
  held: "A client holds it.",
  at_risk: "A client holds it, but may be unable to extend it.",
  possibly_held: "The node is down or may have lost the key. Treat it as held.",
  free: "No client holds it.",
};

/** Ids of the nodes that did not answer. */
export function silentNodes({ nodes }: Pick<LockState, "nodes">): readonly string[] {
  return nodes.filter(({ reading }) => reading === "unknown").map(({ node }) => node);
}

/** @param isSingleNode also true for one server that is listed with its replicas */
export function meaningOf(lock: LockState, isSingleNode: boolean): string {
  const status = lock.status;
  if (status === lock.verdict) return explainVerdict(lock, isSingleNode);
  const { meaning } = LOCK_STATUS_LOOKS[status];
  if (status === "possible")
    return lock.resemblance === undefined ? meaning : `${RESEMBLANCES[lock.resemblance]} ${meaning}`;
  return lock.verdict === "held" || status === "leftover" || status === "lost"
    ? meaning
    : `${meaning} ${explainVerdict(lock, isSingleNode)}`;
}

function explainVerdict(lock: LockState, isSingleNode: boolean): string {
  const { verdict, layout, renewals } = lock;
  if (isSingleNode) return SINGLE_NODE_MEANINGS[verdict] ?? "Its holder is unknown.";
  if (isRaceWinner(lock)) return VERDICT_LOOKS.held.meaning;
  if (!isHeldByOneKey(lock)) return VERDICT_LOOKS[verdict].meaning;
  if (renewals > 0) return "Held: its client extended it although the key is on one server only.";
  const client = nameLibrary(layout) ?? "its client";
  return layout?.isOneServer === true
    ? `Held on one server: ${client} needs no quorum.`
    : `Assumed held: ${client} may lock on one server, where one key is enough.`;
}

const READING_WORDS = {
  token: "Key on",
  free: "No key on",
  unknown: "Cannot read",
  foreign: "Unrecognized key on",
} as const;

/** The votes behind a verdict, for example "Token on 3 of 5 nodes, quorum 3". */
export function arithmeticOf(lock: LockState, isSingleNode: boolean): string {
  const { verdict, votes, holder, nodes } = lock;
  const n = nodes.length;
  const silent = silentNodes(lock);
  if (isSingleNode) return nodes.map((each) => `${READING_WORDS[each.reading]} node ${nameServer(each)}`).join(". ");
  if (verdict === "free") return `No key on ${n - silent.length} of ${n} nodes`;
  if (isHeldByOneKey(lock)) return `Key on ${votes} of ${n} nodes`;
  const what = holder === null ? "Same token on at most" : "Token on";
  return `${what} ${votes} of ${n} nodes, quorum ${quorumOf(n)}`;
}

/** For example "a, b down" and "c not read". @param down IDs of the nodes that are down */
export function describeUnreadNodes(lock: LockState, down: readonly string[]): readonly string[] {
  const byState = Map.groupBy(silentNodes(lock), (node) => (down.includes(node) ? "down" : "not read"));
  return Array.from(byState, ([state, nodes]) => `${nodes.join(", ")} ${state}`);
}

/** How many keys the holder can lose; null unless it holds a quorum of several nodes. */
export function marginSentence({ margin, verdict, votes, nodes, revoked }: LockState): string | null {
  if (margin === null || revoked || nodes.length === 1 || !(verdict === "held" || verdict === "at_risk")) return null;
  const spare = votes - quorumOf(nodes.length);
  if (spare > 0)
    return `Its holder keeps the quorum if ${spare === 1 ? "one node loses" : `${spare} nodes lose`} the key.`;
  const unless = silentNodes({ nodes }).length === 0 ? "" : ", unless a node that cannot be read also has it";
  return `Its holder loses the quorum if one more node loses the key${unless}.`;
}

/** Its client needs no majority. Only then a held lock has no margin. */
function isHeldByOneKey({ verdict, margin }: LockState): boolean {
  return verdict === "held" && margin === null;
}
