import { type Evidence, type LockState, type Reading, resourceIdOf } from "@/lib/api/contract";
import { type NodeReading, type Verdict, verdictOf } from "@/lib/engine/core";
import { REVOKED_LAYOUT_ID, type Recognition, recogniseByAgreement } from "@/lib/masters/layouts";
import type { ViewContext } from "../context";
import { earliestEnd, type KeyState, type NodeKeyState } from "../mirror/key-state";
import type { ResourceFacts } from "../timeline/history";
import { isEnough, type Known, needsMajority } from "./claims";
import { isOutliving } from "./complete-reading";

/** A key as `verdictOf` takes it, at `now`. @param isEnough whether its key, if it has one, holds the lock by itself */
export function readingAt({ key, silent }: NodeKeyState, now: number, isEnough = false): NodeReading {
  const end = key === null ? 0 : earliestEnd(key);
  if (silent !== null) return { kind: "unknown", reason: silent, isEnough: isEnough && end > now };
  if (key === null || end <= now) return { kind: "free" };
  const remainingMs = Number.isFinite(end) ? end - now : null;
  if (key.fingerprint === null) return { kind: "foreign", type: key.type, remainingMs, isEnough };
  return { kind: "token", fingerprint: key.fingerprint, remainingMs, isEnough };
}

/** The verdict on one resource. */
function verdictAt(states: readonly NodeKeyState[], context: ViewContext, known: Known): Verdict {
  const { now, votingNodes } = context;
  let hasPerhapsVote = false;
  const readings = states.map((state): NodeReading => {
    const reading = readingAt(state, now, holdsAlone(state, context, known));
    const reason = notCountedFor(state, context);
    if (reason === null) return reading;
    const isPerhapsVote = reading.kind === "token" && context.hasVotesOfOthers?.(state.node) === true;
    hasPerhapsVote ||= isPerhapsVote;
    return isPerhapsVote && reading.isEnough !== true ? { kind: "unknown", reason } : { ...reading, mayVote: false };
  });
  const verdict = verdictOf(readings, { votingNodes, holder: known.holder });
  if (
    verdict.kind === "leftover" &&
    known.claims.some(({ kind, fingerprint }) => kind === "subset" && fingerprint === verdict.fingerprint)
  ) {
    // Its client is running, and may have a quorum in a node list other than ours.
    return { ...verdict, kind: "possibly_held" };
  }
  // Its master has the key: too few votes for a majority, but not free everywhere.
  return verdict.kind === "free" && hasPerhapsVote ? { ...verdict, kind: "leftover" } : verdict;
}

/** Whether a node's key is enough for its client to hold the lock. */
function holdsAlone(state: NodeKeyState, context: ViewContext, known: Known): boolean {
  const isCopy = notCountedFor(state, context) !== null && context.hasVotesOfOthers?.(state.node) !== true;
  return state.key !== null && !isCopy && isEnough(state.key, known);
}

function notCountedFor({ node }: NodeKeyState, { notCounted }: ViewContext): string | null {
  return notCounted?.(node) ?? null;
}

/** Whose lock it is: what this process knows, then the layout of the holder's key, then of any key, then what the nodes agree on. */
function recognitionOf(
  states: readonly NodeKeyState[],
  fingerprint: string | null,
  ownerOf: ViewContext["ownerOf"],
): Recognition | null {
  const recognition = recognitionByForm(states, fingerprint);
  if (recognition === null || fingerprint === null) return recognition;
  // What the form of a token cannot say: other clients' tokens look the same as ours.
  const label = ownerOf?.(fingerprint) ?? null;
  return label === null ? recognition : { ...recognition, label, confidence: "certain" };
}

function recognitionByForm(states: readonly NodeKeyState[], fingerprint: string | null): Recognition | null {
  let anybodys: Recognition | null = null;
  for (const { key } of states) {
    if (key === null || key.recognition === null || key.recognition.counts !== undefined) continue;
    if (key.fingerprint === fingerprint) return key.recognition;
    anybodys ??= key.recognition;
  }
  if (anybodys !== null) return anybodys;
  const keys = states.flatMap(({ key }) => (key === null ? [] : [key]));
  for (const { fingerprint: shared, remainingMs, recognition: shape } of keys) {
    if (shared === null) continue;
    const nodesWithSameValue = keys.filter((key) => key.fingerprint === shared).length;
    const recognition = recogniseByAgreement({ nodesWithSameValue, hasExpiry: remainingMs !== null, shape });
    if (recognition !== null) return recognition;
  }
  return null;
}

/** Largest remaining time on any node that may be believed; null = never ends, 0 = nothing there. */
export function longestRemaining(states: readonly NodeKeyState[], now: number): number | null {
  let longest = 0;
  for (const { key, silent } of states) {
    if (key !== null && silent === null) longest = Math.max(longest, earliestEnd(key) - now);
  }
  return Number.isFinite(longest) ? longest : null;
}

/** What is judged of a lock: the verdict on its nodes, what it rests on, and whose lock it is. */
export interface Judged {
  readonly verdict: Verdict;
  readonly known: Known;
  readonly recognition: Recognition | null;
}

export function judgedAt(states: readonly NodeKeyState[], context: ViewContext, known: Known): Judged {
  const verdict = verdictAt(states, context, known);
  return { verdict, known, recognition: recognitionOf(states, verdict.fingerprint, context.ownerOf) };
}

/** One lock as the API answers it. @param states as `unifyFingerprints` returned them */
export function lockStateOf(
  resource: string,
  states: readonly NodeKeyState[],
  { facts, evidence }: { readonly facts: ResourceFacts; readonly evidence: Evidence[] },
  context: ViewContext,
  { verdict, known, recognition }: Judged,
): LockState {
  return {
    id: resourceIdOf(resource),
    resource,
    readAt: context.readAt,
    layout: recognition === null ? null : layoutOf(recognition, verdict, known),
    verdict: verdict.kind,
    holder:
      verdict.fingerprint === null
        ? null
        : { fingerprint: verdict.fingerprint, label: recognition?.holderLabel ?? null },
    votes: verdict.votes,
    margin: verdict.margin,
    heldForAtLeastMs: rounded(verdict.heldForAtLeastMs),
    freeFromMs: rounded(verdict.freeFromMs),
    noExpiry: verdict.noExpiry,
    firstSeenAt: facts.firstSeenAt,
    renewals: facts.renewals,
    fullMs: rounded(facts.fullMs),
    usualHoldMs: (facts.usual.resource ?? facts.usual.pattern)?.holdMs ?? null,
    revoked: recognition?.id === REVOKED_LAYOUT_ID,
    evidence,
    nodes: states.map((state) => readingView(state, context, known)),
  };
}

function layoutOf(
  { id, label, confidence, locksOn: byForm }: Recognition,
  { fingerprint }: Verdict,
  { claims }: Known,
): LockState["layout"] {
  const claim = claims.find((one) => one.fingerprint === fingerprint);
  const locksOn = needsMajority(claim) ? "majority" : claim?.kind === "alone" ? "one_server" : byForm;
  return { id, label, confidence, ...(locksOn === "one_server" ? { isOneServer: true } : {}), locksOn };
}

export function readingView(state: NodeKeyState, context: ViewContext, known: Known): Reading {
  const { node, key, roundTripMs } = state;
  const held = readingAt(state, context.now, holdsAlone(state, context, known));
  const left = held.kind === "free" && key !== null ? leftBehind(key, context.now) : null;
  const reading = left ?? held;
  const isKey = reading.kind === "token" || reading.kind === "foreign";
  // One literal for all kinds: spreading a common part takes ten times as long, and there are five of these per lock.
  return {
    node,
    reading: reading.kind,
    quarantined: context.isQuarantined(node),
    roundTripMs,
    fingerprint: reading.kind === "token" ? reading.fingerprint : null,
    remainingMs: isKey ? rounded(reading.remainingMs) : null,
    type: isKey ? (key?.type ?? null) : null,
    reason: left === null ? reasonOf(reading) : `a key of type ${left.type} whose last holder's time is over`,
    isEnough: reading.isEnough === true ? true : undefined,
    notCounted: notCountedFor(state, context) ?? undefined,
  };
}

/** A key that stays after its last holder: no lock, but it blocks other clients. */
function leftBehind(key: KeyState, now: number): Extract<NodeReading, { readonly kind: "foreign" }> | null {
  if (!isOutliving(key)) return null;
  const { type, keyRemainingMs, sentAt } = key;
  const remainingMs = keyRemainingMs === null ? null : sentAt + keyRemainingMs - now;
  return remainingMs === null || remainingMs > 0 ? { kind: "foreign", type, remainingMs } : null;
}

function reasonOf(reading: NodeReading): string | null {
  if (reading.kind === "unknown") return reading.reason;
  if (reading.kind !== "foreign") return null;
  return reading.type === "string" ? "a text too long for a token" : `a key of type ${reading.type}`;
}

function rounded(ms: number | null): number | null {
  return ms === null ? null : Math.round(ms);
}
