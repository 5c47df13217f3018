import { type DoubleHolder, formatDuration, type IncidentCause, resourceIdOf } from "@/lib/contract";
import { type Action, describeAction } from "../holds/operator-actions";
import { type Fate, leadingCause } from "./fates";
import type { LostToken, NextHolder } from "./lost-token";

const NEXT_STEPS: Readonly<Record<IncidentCause, string>> = {
  forced:
    "If the old holder was still running, check what both clients did to the resource. For a lock with a TTL, revoking lowers this risk: it blocks other clients until the lock expires, but does not stop the holder.",
  restarted:
    "Check what both clients did to the resource. A node that restarts empty must not grant locks for the longest TTL: use a client with a restart guard (REDLOCK_GUARD=full here), or persist locks (appendfsync always).",
  flushed:
    "Check what both clients did to the resource. Deny FLUSHALL and FLUSHDB to users that do not need them (ACL: -flushall -flushdb).",
  clock:
    "Check what both clients did to the resource. Configure NTP to slew node clocks instead of stepping them: Redis expires keys by the wall clock.",
  shortened:
    "Unless the holder shortened the TTL itself, check what both clients did to the resource, and find the client that sent PEXPIRE (redis-cli MONITOR, ACL LOG).",
};

const THROUGH = " through this console";

/** The facts about a second holder. */
interface Findings {
  readonly lost: LostToken;
  readonly next: NextHolder;
  /** What happened to the keys of the first token. */
  readonly fates: readonly Fate[];
  /** Operators' actions on this lock. */
  readonly actions: readonly Action[];
}

/** Converts monotonic ms to epoch ms. */
type EpochOf = (monotonicMs: number) => number;

/**
 * The incident for the API.
 *
 * @param fates with at least one cause among them
 */
export function incidentOf(
  { lost, next, fates, actions }: Findings,
  { id, epochOf }: { readonly id: string; readonly epochOf: EpochOf },
): DoubleHolder {
  const { resource, fingerprint, label } = lost;
  const overlapMs = Number.isFinite(lost.until) ? Math.max(0, Math.round(lost.until - next.at)) : null;
  const promisedUntil = overlapMs === null ? null : next.readAt + overlapMs;
  const kind = leadingCause(fates) ?? "shortened";
  return {
    id,
    kind: "double_holder",
    at: next.readAt,
    lock: { id: resourceIdOf(resource), resource },
    first: { fingerprint, label, heldFrom: Math.min(epochOf(lost.since), next.readAt), promisedUntil },
    second: { fingerprint: next.fingerprint, label: next.label, heldFrom: next.readAt },
    overlapMs,
    cause: { kind, text: causeText(kind, fates, actions), nextStep: NEXT_STEPS[kind] },
    nodes: fates.map(({ node, fate, at }) => ({ node, fate, at: at === null ? null : epochOf(at) })),
    timeline: timelineOf({ lost, next, fates, actions }, epochOf, promisedUntil),
  };
}

/** Adds the evidence that the first holder was still running. @param at epoch ms */
export function withActivity(incident: DoubleHolder, at: number): DoubleHolder {
  const { cause, first, timeline } = incident;
  const text = "The old holder renewed or rewrote its key after another client had acquired the lock.";
  return {
    ...incident,
    // Stored incidents are never updated, so this one needs its own ID.
    id: `${incident.id}-active`,
    oldHolderActiveAt: at,
    cause: { ...cause, text: `${cause.text} ${text}` },
    timeline: [...timeline, { at, text, fingerprint: first.fingerprint }].sort((a, b) => a.at - b.at),
  };
}

function causeText(kind: IncidentCause, fates: readonly Fate[], actions: readonly Action[]): string {
  const others = [...new Set(fates.map(({ fate }) => fate))].filter((fate) => fate in NEXT_STEPS && fate !== kind);
  const also = others.map((fate) => ` Also: ${lowerFirst(wordsOf(fate as IncidentCause, fates, actions))}`);
  return [wordsOf(kind, fates, actions), ...also].join("");
}

function wordsOf(kind: IncidentCause, fates: readonly Fate[], actions: readonly Action[]): string {
  const own = fates.filter(({ fate }) => fate === kind);
  const nodes = own.map(({ node }) => node);
  const named = `${nodes.length === 1 ? "Node" : "Nodes"} ${nodes.join(", ")}`;
  switch (kind) {
    case "forced":
      return actions.map((action) => describeAction(action, THROUGH)).join(" ");
    case "restarted":
      return `${named} restarted (new run_id) and lost the key.`;
    case "flushed":
      return `${named} ${nodes.length === 1 ? "was" : "were"} flushed (FLUSHALL or FLUSHDB) without a restart.`;
    case "clock": {
      const stepMs = Math.max(...own.map((fate) => fate.stepMs ?? 0));
      return `The clock of ${nodes.join(", ")} jumped forward by ${formatDuration(stepMs)}, so keys expired early.`;
    }
    case "shortened": {
      const left = Math.max(...own.map(({ past }) => past.shortened?.leftMs ?? 0));
      const by = Math.max(...own.map(({ past }) => past.shortened?.byMs ?? 0));
      return `The TTL was shortened on ${nodes.join(", ")} by ${formatDuration(by)}, to ${formatDuration(left)}.`;
    }
    default:
      return kind satisfies never;
  }
}

const FATE_WORDS: Readonly<Record<Fate["fate"], string>> = {
  kept: "still present",
  silent: "state unknown (no response)",
  released: "deleted",
  expired: "expired",
  forced: "removed by an operator",
  restarted: "lost in a restart",
  flushed: "lost in a flush",
  clock: "expired early after a clock jump",
  shortened: "expired with a shortened TTL",
};

function timelineOf(
  { lost, next, fates, actions }: Findings,
  epochOf: EpochOf,
  endAt: number | null,
): DoubleHolder["timeline"] {
  const { fingerprint } = lost;
  const event = (at: number, text: string, of: string | null) => ({ at: Math.round(at), text, fingerprint: of });
  const kinds = [...new Set(fates.map(({ fate }) => fate))];
  const losses = kinds.flatMap((fate) => {
    const own = fates.filter((one) => one.fate === fate);
    const times = own.flatMap(({ at }) => (at === null ? [] : [at]));
    if (times.length === 0) return [];
    const nodes = own.map(({ node }) => node).join(", ");
    return [event(epochOf(Math.min(...times)), `Key ${FATE_WORDS[fate]} on ${nodes}.`, fingerprint)];
  });
  const kept = fates.flatMap(({ node, fate }) => (fate === "kept" ? [node] : []));
  const shortened = fates.flatMap(({ past }) => (past.shortened === null ? [] : [past.shortened]));
  const [first] = shortened.sort((a, b) => a.at - b.at);
  const still = kept.length === 0 ? "" : `; ${kept.join(", ")} still had ${fingerprint}`;
  const onNodes = lost.membership === 1 ? "on the node" : `on ${next.votes} of ${lost.membership} nodes`;
  return [
    event(Math.min(epochOf(lost.since), next.readAt), `${fingerprint} first seen.`, fingerprint),
    ...(first === undefined
      ? []
      : [event(epochOf(first.at), `TTL shortened by ${formatDuration(first.byMs)}.`, fingerprint)]),
    ...actions.map((action) => event(epochOf(action.at), describeAction(action, THROUGH), fingerprint)),
    ...losses,
    event(next.readAt, `${next.fingerprint} holds the lock ${onNodes}${still}.`, next.fingerprint),
    ...(endAt !== null ? [event(endAt, `Validity of ${fingerprint} ends.`, fingerprint)] : []),
  ].sort((a, b) => a.at - b.at);
}

function lowerFirst(text: string): string {
  return `${text.charAt(0).toLowerCase()}${text.slice(1)}`;
}
