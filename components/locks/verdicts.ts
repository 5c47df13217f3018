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
import { LOCK_STATUS_LABELS, type LockState, type LockStatusKind, type Severity } from "@/lib/contract";
import { quorumOf, type VerdictKind } from "@/lib/engine/core";

export interface VerdictLook {
  readonly word: string;
  readonly icon: LucideIcon;
  readonly text: string;
  readonly bar: string;
  readonly meaning: string;
}

const COLORS = {
  healthy: { text: "text-ok", bar: "bg-ok" },
  warning: { text: "text-risk", bar: "bg-risk" },
  failure: { text: "text-bad", bar: "bg-bad" },
  unknown: { text: "text-unk", bar: "bg-unk" },
  neutral: { text: "text-mute", bar: "bg-edge" },
} as const;

export const SEVERITY_COLORS = { warning: COLORS.warning, critical: COLORS.failure } as const;

function defineLook(
  status: LockStatusKind,
  icon: LucideIcon,
  color: keyof typeof COLORS,
  meaning: string,
): VerdictLook {
  return { word: LOCK_STATUS_LABELS[status], icon, meaning, ...COLORS[color] };
}

export const VERDICT_LOOKS: Readonly<Record<VerdictKind, VerdictLook>> = {
  held: defineLook("held", Lock, "healthy", "One client holds it on a quorum of nodes."),
  at_risk: defineLook(
    "at_risk",
    TriangleAlert,
    "warning",
    "Held, but one more node failure could admit another client, or it can no longer be extended.",
  ),
  possibly_held: defineLook(
    "possibly_held",
    CircleQuestionMark,
    "unknown",
    "The verdict depends on unreachable or non-voting nodes. Treat it as held.",
  ),
  split: defineLook(
    "split",
    Split,
    "warning",
    "Several tokens, none with a quorum. It has no holder and may block all clients.",
  ),
  leftover: defineLook(
    "leftover",
    Ghost,
    "warning",
    "Keys remain on less than a quorum of nodes, typically after a crash or a failed acquire.",
  ),
  free: defineLook("free", LockOpen, "neutral", "No key on any node that responded."),
};

export const LOCK_STATUS_LOOKS: Readonly<Record<LockStatusKind, VerdictLook>> = {
  ...VERDICT_LOOKS,
  lost: defineLook("lost", ShieldOff, "warning", "Its keys were lost, but its holder may still rely on it."),
  stuck: defineLook(
    "stuck",
    Hourglass,
    "failure",
    "Overdue, possibly deadlocked, or its holder does not respond. The holder may still be working.",
  ),
  blocking: defineLook(
    "blocking",
    Hourglass,
    "warning",
    "Other clients have been waiting for it. The holder may just be slow.",
  ),
  blocked: defineLook(
    "blocked",
    Hourglass,
    "warning",
    "No key, but only the first waiter in its queue may acquire it.",
  ),
  suspect: defineLook(
    "suspect",
    Hourglass,
    "warning",
    "It is held unusually long, or another client may want it. A leader or a long job looks the same.",
  ),
  no_leader: defineLook("no_leader", UserX, "warning", "No process holds this leader lock."),
  crash_loop: defineLook("crash_loop", RotateCw, "warning", "Its holders keep dying soon after they start."),
  expiring: defineLook("expiring", TimerOff, "warning", "Its holds keep expiring without a release."),
  no_expiry: defineLook("no_expiry", Endless, "failure", "The key has no TTL and never expires."),
  expiry: defineLook("expiry", Hourglass, "warning", "The TTL is unusually long, above the maximum, or inconsistent."),
  revoked: defineLook("revoked", Ban, "warning", "Revoked by an operator. It blocks other clients until it expires."),
  possible: defineLook(
    "possible",
    CircleDashed,
    "neutral",
    "This key may not be a lock, so it raises no issues or alerts.",
  ),
};

/** Why a possible lock is listed. */
export const RESEMBLANCES = {
  token: { label: "token-like value", reason: "Only its value suggests a lock." },
  lock_word: { label: "lock-like name", reason: "Only its name suggests a lock." },
} as const;

/** A free name has no key whose nature could be in doubt. */
export function isPossibleLock({ certainty, verdict }: LockState): boolean {
  return certainty === "possible" && verdict !== "free";
}

/** An unknown state keeps its own color, whatever its severity. */
export function getLockLook({ status, severity }: { status: LockStatusKind; severity: Severity | null }): VerdictLook {
  const look = LOCK_STATUS_LOOKS[status];
  return severity === null || status === "possibly_held" ? look : { ...look, ...SEVERITY_COLORS[severity] };
}

/** The verdicts that one node can produce. */
export const SINGLE_NODE_MEANINGS: Readonly<Partial<Record<VerdictKind, string>>> = {
  held: "A client holds it.",
  at_risk: "A client holds it, but may be unable to extend it.",
  possibly_held: "The node is unreachable or may have lost the key. Treat it as held.",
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
    return lock.resemblance === undefined ? meaning : `${RESEMBLANCES[lock.resemblance].reason} ${meaning}`;
  return lock.verdict === "held" || status === "leftover" || status === "lost"
    ? meaning
    : `${meaning} ${explainVerdict(lock, isSingleNode)}`;
}

function explainVerdict(lock: LockState, isSingleNode: boolean): string {
  const { verdict, layout, renewals } = lock;
  if (isSingleNode) return SINGLE_NODE_MEANINGS[verdict] ?? "Its holder is unknown.";
  if (!isHeldByOneKey(lock)) return VERDICT_LOOKS[verdict].meaning;
  if (renewals > 0) return "Held: its client extended it although the key is on one server only.";
  const client = layout?.label ?? "its client";
  return layout?.isOneServer === true
    ? `Held on one server: ${client} needs no quorum.`
    : `Presumed held: ${client} may lock on one server, where one key is enough.`;
}

const READING_WORDS = {
  token: "Key on",
  free: "No key on",
  unknown: "No response from",
  foreign: "Unrecognized key on",
} as const;

/** The votes behind a verdict, for example "Token on 3 of 5 nodes, quorum 3". */
export function arithmeticOf(lock: LockState, isSingleNode: boolean): string {
  const { verdict, votes, holder, nodes } = lock;
  const n = nodes.length;
  const silent = silentNodes(lock);
  if (isSingleNode) return nodes.map(({ node, reading }) => `${READING_WORDS[reading]} node ${node}`).join(". ");
  const said = silent.length > 0 ? `; no response from ${silent.join(", ")}` : "";
  if (verdict === "free") return `No key on ${n - silent.length} of ${n} nodes${said}`;
  if (isHeldByOneKey(lock)) return `Key on ${votes} of ${n} nodes${said}`;
  const what = holder === null ? "Same token on at most" : "Token on";
  return `${what} ${votes} of ${n} nodes, quorum ${quorumOf(n)}${said}`;
}

/** What the safety margin means; null if there is none. */
export function marginSentence({ margin, verdict, nodes }: LockState): string | null {
  if (margin === null || nodes.length === 1 || !(verdict === "held" || verdict === "at_risk")) return null;
  if (margin <= 1) return "another client can acquire it if one more node loses the key.";
  return `another client can acquire it only if ${margin} nodes lose the key.`;
}

/** Its client needs no majority. Only then a held lock has no margin. */
function isHeldByOneKey({ verdict, margin }: LockState): boolean {
  return verdict === "held" && margin === null;
}
