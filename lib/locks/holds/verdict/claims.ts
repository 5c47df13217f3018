// Learns from successive readings whether a token's client locks on a majority of the nodes or on one server. The
// verdict depends on that: a key on one node of three is a held lock if its client uses only that server, and a
// leftover if it needs a majority. A token's *placement claim* is what its readings have proved. Without one, its
// layout decides (`recognition.locksOn`).

import { quorumOf } from "@/lib/engine/core";
import type { ViewContext } from "../../observe/context";
import { earliestEnd, isRenewed, type KeyState, type NodeKeyState } from "../../observe/mirror/key-state";
import { type AgeContext, ATTEMPT_MS, type Attempts, measureTokenAgeMs } from "./attempts";

/**
 * What the readings so far prove about where a token's client locks: on a majority of the nodes, or on one server. This
 * is unrelated to a client's report of the kind `claim`.
 */
export interface PlacementClaim {
  readonly fingerprint: string;
  /**
   * - majority: the token was on a majority of the nodes. Final: a failed renewal still extends the keys it reaches.
   * - several: it was on more than one node, so its client needs a majority.
   * - subset: as `several`, but it was renewed without a majority. Its client may use only some of the nodes.
   * - undetermined: it was first seen on one node while most nodes could not be read.
   * - rival: it was on one node while another token of its name needed a majority, so it is taken to need one too.
   * - attempt: it is new, and is taken to need a majority, since its node's key changes together with another node's,
   *   or since its thread has had a majority before.
   * - alone: it was renewed on its only node, so its client needs no majority.
   * - unconfirmed: as `alone`, but the node's clock was wrong, and setting a clock back lengthens every key.
   */
  readonly kind: "majority" | "several" | "subset" | "undetermined" | "rival" | "attempt" | "alone" | "unconfirmed";
  /**
   * When a single renewal proved this claim, in monotonic milliseconds; `LONG_AGO` if it has other evidence. The node's
   * clock may be found wrong a moment later, which withdraws the proof.
   */
  readonly at: number;
  /** Its renewals while the token `holder` had a majority, with the monotonic times of the first and the last. */
  readonly renewedBeside?: {
    readonly holder: string;
    readonly count: number;
    readonly from: number;
    readonly until: number;
  };
}

/** What is known of a resource beyond its present reading. */
export interface LockKnowledge {
  readonly claims: readonly PlacementClaim[];
  /** The fingerprint of the lock's previous verdict. */
  readonly holder: string | null;
  /** Other programs use the servers too. */
  readonly isShared: boolean;
  /** Where the clients of this layout usually take the locks of this family; null if that is unknown. */
  ruleOf(layoutId: string): "majority" | "one_server" | null;
}

const NONE: readonly PlacementClaim[] = [];
const LONG_AGO = Number.NEGATIVE_INFINITY;
/** The time within which the console detects that a node's clock was changed. */
const CLOCK_FOUND_MS = 3000;

type Context = AgeContext & Pick<ViewContext, "notCounted" | "isClockWrong">;

/** A new reading of a resource. */
interface Subject {
  readonly resource: string;
  readonly states: readonly NodeKeyState[];
  readonly attempts: Attempts;
}

/** A reading of a resource, with the claims that were known after it. */
interface Judged {
  readonly states: readonly NodeKeyState[];
  readonly claims: readonly PlacementClaim[];
}

/** What is proved of the tokens of one resource after another reading. @param before the reading before, and what was proved then */
export function claimsAfter(before: Judged | undefined, subject: Subject, context: Context): readonly PlacementClaim[] {
  const { states } = subject;
  const known = before?.claims ?? NONE;
  const claims: PlacementClaim[] = [];
  for (const fingerprint of tokensOf(states)) {
    const claim = claimOf(fingerprint, before, subject, context);
    if (claim !== null) claims.push(countRenewal(claim, before, states, context));
  }
  if (claims.some(needsMajority))
    for (const fingerprint of listUndecided(states, claims)) claims.push({ fingerprint, kind: "rival", at: LONG_AGO });
  for (const fingerprint of listUndecided(states, claims))
    if (isJointAttempt(fingerprint, before, subject, context))
      claims.push({ fingerprint, kind: "attempt", at: LONG_AGO });
  const isSame = claims.length === known.length && claims.every((claim, index) => claim === known[index]);
  return isSame ? known : claims;
}

/** The tokens that have no claim, and whose layout does not show where their client locks. */
function listUndecided(states: readonly NodeKeyState[], claims: readonly PlacementClaim[]): string[] {
  return tokensOf(states).filter((fingerprint) => {
    if (claims.some((claim) => claim.fingerprint === fingerprint)) return false;
    const recognition = states.find(({ key }) => key?.fingerprint === fingerprint)?.key?.recognition;
    return (recognition?.locksOn ?? "either") === "either";
  });
}

/**
 * Whether a young token on a minority is part of an attempt on several nodes. It is if it was written together with
 * another node's key. If it has one node, and was first seen beside another token, each may be a client's of one server.
 */
function isJointAttempt(
  fingerprint: string,
  before: Judged | undefined,
  { resource, states, attempts }: Subject,
  context: Context,
): boolean {
  const there = states.filter((state) => isThere(state, fingerprint, context));
  const ageMs = measureTokenAgeMs(resource, states, fingerprint, context);
  if (there.length >= quorumOf(states.length) || ageMs >= ATTEMPT_MS) return false;
  if (before?.claims.some((claim) => claim.fingerprint === fingerprint && claim.kind === "attempt")) return true;
  // A client that asks one node after another reaches a distant one long before or after the others.
  if (attempts.hadMajority(resource, there[0]?.key?.recognition?.group)) return true;
  const isNewAndOnly = tokensOf(states).length === 1 && !tokensOf(before?.states ?? []).includes(fingerprint);
  return (
    (there.length > 1 || isNewAndOnly) &&
    there.some(({ node }) => attempts.isWrittenJointly(resource, node, context.now, context.now - ageMs))
  );
}

/**
 * Whether one key is enough for its client to hold the lock. The token's claim decides, or else its layout.
 *
 * If both leave it open, the key is enough on servers that other programs share. On dedicated servers, a string's token
 * is assumed to come from a client of all of them, so only a lock of another type is enough. In both cases, it needs a
 * majority if another token of its name does, or if its family is usually locked on one (`ruleOf`).
 */
export function isEnough(
  { type, fingerprint, recognition }: KeyState,
  { claims, isShared, ruleOf }: Pick<LockKnowledge, "claims" | "isShared" | "ruleOf">,
): boolean {
  const claim = fingerprint === null ? undefined : claims.find((one) => one.fingerprint === fingerprint)?.kind;
  if (claim !== undefined && claim !== "unconfirmed") return claim === "alone";
  const locksOn = recognition?.locksOn ?? "either";
  if (locksOn !== "either") return locksOn === "one_server";
  if (claims.some(needsMajority)) return false;
  return (isShared || (type !== "string" && fingerprint !== null)) && ruleOf(recognition?.id ?? "") !== "majority";
}

/**
 * The claim of one token after this reading; null if nothing is proved. `known` is its previous claim, and `there`
 * lists the counted nodes that have it now. The first case that applies decides:
 *
 * 1. It had a majority before: that is final.
 * 2. It is on a majority now: `majority`, unless there is only one node or its value may belong to several holders.
 * 3. One owner has written it to several nodes, now or earlier, and its layout allows a majority: `several`, or
 *    `subset` once it was renewed without a majority.
 * 4. It was just renewed without a majority: `alone`. A first renewal on a node with a wrong clock gives `unconfirmed`.
 * 5. It was renewed alone earlier: the claim stays, unless the node's clock is found wrong just after that renewal.
 * 6. A majority of the nodes can be read: a `rival` stays one. Any other token has no claim, so its layout decides.
 * 7. Too few nodes can be read: a new token whose client may need a majority is `undetermined`. Any other token keeps
 *    its claim.
 */
function claimOf(
  fingerprint: string,
  before: Judged | undefined,
  { resource, states }: Subject,
  context: Context,
): PlacementClaim | null {
  const known = before?.claims.find((claim) => claim.fingerprint === fingerprint) ?? null;
  if (known?.kind === "majority") return known;
  const claim = (kind: PlacementClaim["kind"]): PlacementClaim =>
    known?.kind === kind ? known : { fingerprint, kind, at: LONG_AGO };
  const quorum = quorumOf(states.length);
  const there = states.filter((state) => isThere(state, fingerprint, context));
  const recognition = there[0]?.key?.recognition ?? null;
  const isNamedOnSeveral = there.length > 1 && namesHolder(there[0]?.key ?? null, states);
  const isOneHolder =
    recognition?.mayRepeat !== true ||
    recognition.locksOn === "majority" ||
    (recognition.locksOn !== "one_server" && isNamedOnSeveral);
  if (there.length >= quorum) return states.length > 1 && isOneHolder ? claim("majority") : known;

  const unread = states.filter(({ silent }) => silent !== null).length;
  // A retry can set the TTL of its attempt's keys again. A lone key is no attempt, unless it was taken for one.
  const mayBeRetry = (): boolean =>
    (there.length > 1 ||
      tokensOf(states).length > 1 ||
      known?.kind === "rival" ||
      known?.kind === "attempt" ||
      needsMajority(known)) &&
    measureTokenAgeMs(resource, states, fingerprint, context) < ATTEMPT_MS;
  // The token was renewed, and would lack a majority even if all silent nodes had it.
  const isRenewedWithoutMajority =
    there.length + unread < quorum &&
    there.some((state) => isExtended(before?.states[states.indexOf(state)], state)) &&
    !mayBeRetry();
  const mayNeedMajority = isOneHolder && recognition !== null && recognition.locksOn !== "one_server";
  // Fewer owners than keys means that one owner wrote to several nodes.
  if (needsMajority(known) || (mayNeedMajority && new Set(there.map(ownerOn)).size < there.length)) {
    return claim(isRenewedWithoutMajority || known?.kind === "subset" ? "subset" : "several");
  }

  const isClockWrong = (): boolean => there.some(({ node }) => context.isClockWrong?.(node) === true);
  const wasRenewedAlone = known?.kind === "alone" || known?.kind === "unconfirmed";
  if (isRenewedWithoutMajority) {
    if (wasRenewedAlone) return { fingerprint, kind: "alone", at: LONG_AGO };
    return { fingerprint, kind: isClockWrong() ? "unconfirmed" : "alone", at: context.now };
  }
  if (wasRenewedAlone) {
    const isRecent = known.kind === "alone" && context.now - known.at < CLOCK_FOUND_MS;
    return isRecent && isClockWrong() ? { ...known, kind: "unconfirmed" } : known;
  }

  if (states.length - unread >= quorum) return known?.kind === "rival" ? known : null;
  const isNew = !tokensOf(before?.states ?? []).includes(fingerprint);
  return isNew && isOneHolder && recognition?.locksOn !== "one_server" ? claim("undetermined") : known;
}

/**
 * Updates `renewedBeside`: counts the new TTLs of a token that never had a majority, while another token (`holder`) has
 * one. The count starts again when that holder changes.
 */
function countRenewal(
  claim: PlacementClaim,
  before: Judged | undefined,
  states: readonly NodeKeyState[],
  context: Context,
): PlacementClaim {
  if (claim.kind === "majority") return claim;
  const { now } = context;
  const listNodes = (token: string) => states.filter((state) => isThere(state, token, context));
  const holder = tokensOf(states).find((token) => listNodes(token).length >= quorumOf(states.length));
  if (holder === undefined || holder === claim.fingerprint) return claim;
  const earlier = before?.claims.find(({ fingerprint }) => fingerprint === claim.fingerprint)?.renewedBeside;
  const known = earlier?.holder === holder ? earlier : undefined;
  // A renewal reaches one node after another, so only one node counts.
  const [state] = listNodes(claim.fingerprint);
  const old = state && before?.states[states.indexOf(state)];
  // The old key must still be valid, since a waiter that retries with one token writes it again after its expiry.
  const isRenewal = old?.key != null && earliestEnd(old.key) > now && isExtended(old, state);
  if (!isRenewal) return claim.renewedBeside === known ? claim : { ...claim, renewedBeside: known };
  return { ...claim, renewedBeside: { holder, count: (known?.count ?? 0) + 1, from: known?.from ?? now, until: now } };
}

/**
 * Whether a value on several nodes is one holder's. `worker-7` names one, but each server's client may write the same
 * `1`. A word such as `alice` is no such constant if another node has another word. Counters differ by design.
 */
function namesHolder(key: KeyState | null, states: readonly NodeKeyState[]): boolean {
  if (key?.valueKind !== "other") return true;
  if (key.recognition?.usage?.purpose === "shared") return false;
  return states.some(
    ({ key: other }) => other?.valueKind === "other" && (other.fingerprint ?? key.fingerprint) !== key.fingerprint,
  );
}

/** Whether its client is running, and may have a quorum in another list of masters. */
export function isRenewedOnMinority({ kind }: PlacementClaim): boolean {
  return kind === "subset" || kind === "alone";
}

/** Whether readings have shown that the token's client locks on several nodes. */
export function needsMajority(claim: PlacementClaim | null | undefined): boolean {
  return claim?.kind === "majority" || claim?.kind === "several" || claim?.kind === "subset";
}

/** Tokens on any node, also on those that do not answer now. */
function tokensOf(states: readonly NodeKeyState[]): readonly string[] {
  const tokens: string[] = [];
  for (const { key } of states) {
    const fingerprint = key?.fingerprint ?? null;
    if (fingerprint !== null && !tokens.includes(fingerprint)) tokens.push(fingerprint);
  }
  return tokens;
}

function isThere({ node, key, silent }: NodeKeyState, fingerprint: string, { now, notCounted }: Context): boolean {
  if (key === null || silent !== null || key.fingerprint !== fingerprint) return false;
  return earliestEnd(key) > now && (notCounted?.(node) ?? null) === null;
}

/** Whether the expiry of a key was extended. PERSIST is no extension: no client runs it on its own lock. */
function isExtended(before: NodeKeyState | undefined, after: NodeKeyState | undefined): boolean {
  const [old, young] = [before?.key ?? null, after?.key ?? null];
  if (old === null || young === null || old === young || young.remainingMs === null) return false;
  return ownerOn(before) === ownerOn(after) && isRenewed(old, young);
}

/**
 * The fingerprint of the owner on this node. It can differ from the lock's, as in a Redisson RedLock, whose holder
 * writes another owner to each node.
 */
function ownerOn(state: NodeKeyState | undefined): string | null {
  return state?.key?.ownFingerprint ?? state?.key?.fingerprint ?? null;
}
