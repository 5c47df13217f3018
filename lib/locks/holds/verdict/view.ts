// Turns the keys of one lock on all nodes into its verdict, its layout and the node readings that the API shows. It
// also has the corrections that are applied to the keys before they are judged.
//
// - `states` has the lock's key on each node. `silent` says why a node's key is unknown now; `key` is then the last one
//   read.
// - `known.claims` says for each token what earlier readings prove: that its client locks on several nodes, or on one
//   server (`alone`). A `subset` claim means that a token of several nodes was renewed without a majority.
// - A node is *not counted* if it is not an independent master: a replica, a second address of a server, or a Cluster
//   member. If it `hasVotesOfOthers`, its keys may be those of a master that is missing from the node list.

import type { LockState, Reading } from "@/lib/contract";
import { type NodeReading, type Verdict, verdictOf } from "@/lib/engine/core";
import { type Recognition, recogniseByAgreement } from "@/lib/masters/layouts";
import type { ViewContext } from "../../observe/context";
import { earliestEnd, HIDDEN_TYPE, type KeyState, LEFT_OUT, type NodeKeyState } from "../../observe/mirror/key-state";
import { isRevoked } from "../../recognize/proofs";
import { isEnough, type LockKnowledge, needsMajority } from "./claims";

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
function verdictAt(states: readonly NodeKeyState[], context: ViewContext, known: LockKnowledge): Verdict {
  const { now, votingNodes, singleServer } = context;
  const only = singleServer ? states.find(({ node }) => node === singleServer) : undefined;
  if (only !== undefined) {
    const verdict = verdictOf([readingAt(only, now, holdsAlone(only, context, known))]);
    // One server has no spare node by design.
    return verdict.kind === "at_risk" ? { ...verdict, kind: "held" } : verdict;
  }
  let hasPerhapsVote = false;
  const readings = states.map((state): NodeReading => {
    const reading = readingAt(state, now, holdsAlone(state, context, known));
    const reason = notCountedFor(state, context);
    if (reason === null) return reading;
    // The token may be the vote of an unlisted master, so it counts as unknown unless it holds the lock by itself.
    const isPerhapsVote = reading.kind === "token" && context.hasVotesOfOthers?.(state.node) === true;
    hasPerhapsVote ||= isPerhapsVote;
    return isPerhapsVote && reading.isEnough !== true ? { kind: "unknown", reason } : { ...reading, mayVote: false };
  });
  const verdict = verdictOf(readings, { votingNodes, holder: findTokenBesideRevoke(states) ?? known.holder });
  if (
    verdict.kind === "leftover" &&
    known.claims.some(({ kind, fingerprint }) => kind === "subset" && fingerprint === verdict.fingerprint)
  ) {
    // Its client is running, and may have a quorum in a node list other than ours.
    return { ...verdict, kind: "possibly_held" };
  }
  // A node that is not counted shows a key of an unlisted master: too few votes for a majority, but not free.
  return verdict.kind === "free" && hasPerhapsVote ? { ...verdict, kind: "leftover" } : verdict;
}

/** A client's token on a lock that also has a revoke's marker. If either may hold the lock, the client counts. */
function findTokenBesideRevoke(states: readonly NodeKeyState[]): string | undefined {
  if (!states.some(isRevoked)) return undefined;
  return (
    states.find(({ key, silent }) => silent === null && key !== null && !isRevoked({ key }))?.key?.fingerprint ??
    undefined
  );
}

/** Whether a node's key is enough for its client to hold the lock. */
function holdsAlone(state: NodeKeyState, context: ViewContext, known: LockKnowledge): boolean {
  const isCopy = notCountedFor(state, context) !== null && context.hasVotesOfOthers?.(state.node) !== true;
  return state.key !== null && !isCopy && isEnough(state.key, known);
}

function notCountedFor({ node }: NodeKeyState, { notCounted }: ViewContext): string | null {
  return notCounted?.(node) ?? null;
}

/**
 * The recognition of a lock whose client is known. A client record confirms both that the key is a lock and which
 * library wrote it.
 */
const IDENTIFIED: Recognition = {
  id: "redlock4j",
  label: "this engine",
  confidence: "certain",
  holderLabel: null,
  locksOn: "majority",
};

/**
 * Which library wrote the lock. The sources, in order: what this process knows, the layout of the holder's key, the
 * layout of any key, and a value on which the nodes agree.
 */
function recognitionOf(
  states: readonly NodeKeyState[],
  fingerprint: string | null,
  { ownerOf, clients, notCounted }: ViewContext,
): Recognition | null {
  const recognition = clients?.findClient(fingerprint, states)
    ? IDENTIFIED
    : recognitionByForm(states, fingerprint, notCounted);
  if (recognition === null || fingerprint === null) return recognition;
  // Only this process knows which tokens it issued: other clients' tokens have the same form.
  const label = ownerOf?.(fingerprint) ?? null;
  return label === null ? recognition : { ...recognition, label, confidence: "certain" };
}

function recognitionByForm(
  states: readonly NodeKeyState[],
  fingerprint: string | null,
  notCounted: ViewContext["notCounted"],
): Recognition | null {
  let anybodys: Recognition | null = null;
  for (const { key } of states) {
    if (key === null || key.recognition === null || key.recognition.counts !== undefined) continue;
    if (key.fingerprint === fingerprint) return key.recognition;
    // A marker says nothing about a client's key beside it.
    if (!isRevoked({ key }) || findTokenBesideRevoke(states) === undefined) anybodys ??= key.recognition;
  }
  if (anybodys !== null) return anybodys;
  // A replica agrees with its master on every key.
  const keys = states.flatMap(({ node, key }) => (key === null || notCounted?.(node) ? [] : [key]));
  for (const { fingerprint: shared, remainingMs, recognition: shape } of keys) {
    if (shared === null) continue;
    const nodesWithSameValue = keys.filter((key) => key.fingerprint === shared).length;
    const recognition = recogniseByAgreement({ nodesWithSameValue, hasExpiry: remainingMs !== null, shape });
    if (recognition !== null) return recognition;
  }
  return null;
}

/**
 * The longest remaining time on any reachable node; null if a key never expires, 0 if there is no key.
 *
 * @param fingerprint only its keys count; all do if it is null
 */
export function longestRemaining(
  states: readonly NodeKeyState[],
  fingerprint: string | null,
  now: number,
): number | null {
  let longest = 0;
  for (const { key, silent } of states) {
    if (key !== null && silent === null && key.fingerprint === (fingerprint ?? key.fingerprint))
      longest = Math.max(longest, earliestEnd(key) - now);
  }
  return Number.isFinite(longest) ? longest : null;
}

/** A lock's verdict, the earlier knowledge that it rests on, and the library that wrote the lock. */
export interface JudgedLock {
  readonly verdict: Verdict;
  readonly known: LockKnowledge;
  readonly recognition: Recognition | null;
}

export function judgedAt(states: readonly NodeKeyState[], context: ViewContext, known: LockKnowledge): JudgedLock {
  const verdict = verdictAt(states, context, known);
  return { verdict, known, recognition: recognitionOf(states, verdict.fingerprint, context) };
}

export function layoutOf(
  { id, label, confidence, locksOn: byForm }: Recognition,
  { fingerprint }: Verdict,
  { claims }: LockKnowledge,
): LockState["layout"] {
  const claim = claims.find((one) => one.fingerprint === fingerprint);
  const locksOn = needsMajority(claim) ? "majority" : claim?.kind === "alone" ? "one_server" : byForm;
  return { id, label, confidence, ...(locksOn === "one_server" ? { isOneServer: true } : {}), locksOn };
}

export function readingView(
  resource: string,
  state: NodeKeyState,
  context: ViewContext,
  known: LockKnowledge,
): Reading {
  const { node, key, roundTripMs } = state;
  const held = readingAt(state, context.now, holdsAlone(state, context, known));
  const left = held.kind === "free" && key !== null ? leftBehind(key, context.now) : null;
  const reading = left ?? held;
  const isKey = reading.kind === "token" || reading.kind === "foreign";
  // One literal for all kinds: spreading a common part takes ten times as long, and there are five of these per lock.
  return {
    node,
    server: context.findServer?.(node, resource),
    reading: reading.kind,
    quarantined: context.isQuarantined(node),
    roundTripMs,
    fingerprint: reading.kind === "token" ? reading.fingerprint : null,
    remainingMs: isKey ? rounded(reading.remainingMs) : null,
    type: isKey ? (key?.type ?? null) : null,
    reason: left === null ? reasonOf(reading) : `a key of type ${left.type} whose last holder has expired`,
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
  if (reading.type === HIDDEN_TYPE) return "a key that you do not have permission to inspect";
  return reading.type === "string" ? "a string too long for a token" : `a key of type ${reading.type}`;
}

export function rounded(ms: number | null): number | null {
  return ms === null ? null : Math.round(ms);
}

/** For how long the changes of some reachable node have not been read, milliseconds. */
export function unreadFor(resource: string, states: readonly NodeKeyState[], { now, readUntil }: ViewContext): number {
  if (readUntil === undefined) return 0;
  let until: number = now;
  for (const { node, key, silent } of states) {
    if (silent === null) until = Math.min(until, Math.max(readUntil(node, resource), key?.sentAt ?? 0));
  }
  return now - until;
}

/** A key that lasts longer than its last holder. `remainingMs` is the holder's. */
interface OutlivingKey extends KeyState {
  /** The key's own remaining TTL when the request was sent; null if it never expires. */
  readonly keyRemainingMs: number | null;
}

type Context = Pick<ViewContext, "now" | "readAt" | "clockOffsetMs">;

/**
 * Adds two facts to a reading: that a key was known as a lock before its TTL was removed, and when its last holder
 * expires, if that is before the key does.
 *
 * @param before the result for the previous reading
 */
export function completeReading(
  states: readonly NodeKeyState[],
  before: readonly NodeKeyState[] | undefined,
  context: Context,
): readonly NodeKeyState[] {
  // Nearly every lock passes here.
  if (!states.some(isIncomplete)) return states;
  return states.map((state, index) => {
    if (state.key === null || !isIncomplete(state)) return state;
    const known = before?.[index]?.key ?? null;
    return { ...state, key: applyHolderExpiry(keepLockRecognition(state.key, known), known, state.node, context) };
  });
}

/** Whether a key stays after its last holder's time is over. */
function isOutliving(key: KeyState): key is OutlivingKey {
  return "keyRemainingMs" in key;
}

/**
 * The next time at which a holder expires while its key stays, in monotonic milliseconds; infinite if there is none.
 */
export function findNextHolderExpiry(states: readonly NodeKeyState[], now: number): number {
  let next = Number.POSITIVE_INFINITY;
  for (const { key } of states) {
    if (key !== null && isOutliving(key) && earliestEnd(key) > now) {
      next = Math.min(next, earliestEnd(key));
    }
  }
  return next;
}

/**
 * Whether `completeReading` may change the key: it counts as a lock only if several masters have its value
 * (`if_agreed`), or its content says when its last holder expires.
 */
function isIncomplete({ key }: NodeKeyState): boolean {
  const recognition = key?.recognition ?? null;
  return recognition !== null && (recognition.counts === "if_agreed" || recognition.heldUntil !== undefined);
}

/**
 * Keeps the previous recognition of a key that has lost its TTL. Without a TTL, a random value may be anything, unless
 * it was known as a lock when it had one.
 */
function keepLockRecognition(key: KeyState, known: KeyState | null): KeyState {
  const wasLock = known?.fingerprint === key.fingerprint && known.recognition?.counts === undefined;
  if (key.recognition?.counts !== "if_agreed" || !wasLock) return key;
  return { ...fieldsOf(key), recognition: known.recognition };
}

/** Replaces the key's remaining time with its last holder's, if the key states an earlier end for that holder. */
function applyHolderExpiry(
  key: KeyState,
  known: KeyState | null,
  node: string,
  { now, readAt, clockOffsetMs }: Context,
): KeyState {
  const heldUntil = key.recognition?.heldUntil ?? Number.POSITIVE_INFINITY;
  if (!Number.isFinite(heldUntil)) return key;
  // Computed again, the same end would move with every reading of the node's clock, and look like an extension.
  const isKnown = known !== null && isOutliving(known) && known.recognition?.heldUntil === heldUntil;
  const endAt = isKnown ? earliestEnd(known) : now + heldUntil - (readAt + (clockOffsetMs?.(node) ?? 0));
  const remainingMs = endAt - key.sentAt;
  if (remainingMs >= (key.remainingMs ?? Number.POSITIVE_INFINITY)) return key;
  const outliving: OutlivingKey = { ...fieldsOf(key), remainingMs, keyRemainingMs: key.remainingMs };
  return outliving;
}

/** The time that is left to a key whose expiry is deferred. It is too short to be shown as validity. */
const INSTANT_MS = 0.1;

/**
 * Keeps the keys whose TTL has run out since they were assessed, without any time left. Only the next reading tells an expiry from a renewal.
 *
 * @param assessedAt monotonic milliseconds, as `now`
 */
export function deferExpiries(
  states: readonly NodeKeyState[],
  assessedAt: number,
  now: number,
): readonly NodeKeyState[] {
  const isDue = (key: KeyState | null): key is KeyState =>
    key !== null && assessedAt < earliestEnd(key) && earliestEnd(key) <= now;
  if (!states.some(({ key }) => isDue(key))) return states;
  return states.map((state) =>
    isDue(state.key)
      ? { ...state, key: { ...fieldsOf(state.key), remainingMs: now + INSTANT_MS - state.key.sentAt } }
      : state,
  );
}

/** A plain copy of a key. The fields are written out because `StoredKey` has them as getters, which a spread omits. */
function fieldsOf(key: KeyState): KeyState {
  const { type, fingerprint, ownFingerprint, remainingMs, sentAt, receivedAt, recognition, isFound, clientTag } = key;
  return {
    type,
    fingerprint,
    ownFingerprint,
    remainingMs,
    sentAt,
    receivedAt,
    recognition,
    isFound,
    clientTag,
    valueKind: key.valueKind,
    valueForm: key.valueForm,
    valueShape: key.valueShape,
    valueParts: key.valueParts,
    holderName: key.holderName,
  };
}

/**
 * Gives a lock's keys one fingerprint where one holder writes a different owner to each node. The owners of a Redisson
 * RedLock differ in the client's ID for each server; only their thread is the same. The previous fingerprint is kept
 * while any node still has its previous owner; otherwise that of the first node is used.
 *
 * @param before the result for the previous reading
 */
export function unifyFingerprints(
  states: readonly NodeKeyState[],
  before: readonly NodeKeyState[] = [],
): readonly NodeKeyState[] {
  // Hardly any client's locks have groups, and every reading of every lock passes here.
  if (states.every(({ key }) => key?.recognition?.group === undefined)) return states;
  const shownBy = new Map<string, string>();
  for (const [index, { key }] of states.entries()) {
    const group = key?.recognition?.group;
    if (group === undefined || key?.fingerprint == null) continue;
    const known = before[index]?.key ?? null;
    const isKnown =
      known?.recognition?.group === group && known.ownFingerprint === (key.ownFingerprint ?? key.fingerprint);
    if (isKnown && known.fingerprint !== null) shownBy.set(group, known.fingerprint);
    else if (!shownBy.has(group)) shownBy.set(group, key.fingerprint);
  }
  return states.map((state) => {
    const { key } = state;
    const fingerprint = shownBy.get(key?.recognition?.group ?? "");
    if (key === null || key.fingerprint === null || fingerprint === undefined) return state;
    const { type, recognition, remainingMs, sentAt, receivedAt, isFound, ownFingerprint = key.fingerprint } = key;
    const own = { type, recognition, remainingMs, sentAt, receivedAt, isFound };
    return { ...state, key: { ...own, fingerprint, ownFingerprint } };
  });
}

/**
 * Keeps the last known key of an unreachable node until the node counts as reachable again. A returning node is read
 * key by key, and taking those early readings as the last known state would hide that a key was lost meanwhile. A key
 * that the mirror omits because too many keys match (`LEFT_OUT`) is exempt.
 *
 * @param before the result for the previous reading
 */
export function keepLastKnown(
  states: readonly NodeKeyState[],
  before: readonly NodeKeyState[] = [],
): readonly NodeKeyState[] {
  const isAhead = ({ silent, key }: NodeKeyState, index: number) =>
    silent !== null && silent !== LEFT_OUT && before[index] !== undefined && before[index].key !== key;
  if (!states.some(isAhead)) return states;
  return states.map((state, index) => (isAhead(state, index) ? { ...state, key: before[index]?.key ?? null } : state));
}
