import {
  type LockState,
  lockIdsOf,
  maySeeKey,
  type Reader,
  type RecordedConnection,
  showGuessedName,
  toApiConnection,
  type Waiting,
} from "@/lib/contract";
import { quorumOf } from "@/lib/engine/core";
import { findResemblance } from "@/lib/masters/layouts";
import { listFormerHolders, measureHolderValidityMs, measureValidityMs } from "../holds/validity/validity";
import type { LockKnowledge } from "../holds/verdict/claims";
import { layoutOf, rounded } from "../holds/verdict/view";
import { epochOffsetOf, selectDeciding, toEpoch, type ViewContext } from "../observe/context";
import { findHolderName, type NodeKeyState } from "../observe/mirror/key-state";
import { listActions } from "./assess/actions";
import { advise } from "./assess/advice";
import { describeEvidence } from "./assess/assess";
import type { Assessment, LockFacts } from "./assess/facts";
import { findHolderState } from "./assess/holder-state";
import { findBaseline } from "./assess/limits";
import { isProgressing } from "./assess/progress";

/** One reading of a lock, with what follows from it. */
export interface AssessedLock {
  readonly states: readonly NodeKeyState[];
  readonly known: LockKnowledge;
  readonly confirmedBy: LockState["confirmedBy"];
  readonly facts: LockFacts;
  readonly assessment: Assessment;
}

/** The lock as the API returns it. Decides nothing. */
export function toLockState(
  { states, known, confirmedBy, facts, assessment }: AssessedLock,
  context: ViewContext,
): LockState {
  const { resource, verdict, layout, hold } = facts;
  const { fingerprint } = verdict;
  const lastRenewedAt = hold.isRenewalUndated ? null : hold.lastRenewedAt;
  const keys = states.map(({ key }) => key);
  return {
    ...lockIdsOf(resource),
    resource,
    readAt: context.readAt,
    layout: layout === null ? null : layoutOf(layout, verdict, known),
    certainty: facts.certainty,
    confirmedBy,
    resemblance: confirmedBy === null ? findResemblance(resource, keys) : undefined,
    verdict: verdict.kind,
    status: assessment.status,
    severity: assessment.issue?.severity ?? null,
    waiting: countWaiting(facts, context),
    actions: listActions(facts),
    advisedAction: assessment.issue ? advise(facts, assessment).action : undefined,
    holder:
      fingerprint === null
        ? null
        : {
            fingerprint,
            label: facts.neighbor?.holder ?? layout?.holderLabel ?? null,
            shortLabel: facts.neighbor?.holder ?? layout?.holderProcess,
            client: facts.holder?.client ?? null,
            connection: toApiConnection(facts.connection, false, epochOffsetOf(context)),
          },
    holderState: findHolderState(facts),
    owners: facts.owners,
    votes: verdict.votes,
    margin: verdict.margin,
    heldForAtLeastMs: rounded(verdict.heldForAtLeastMs),
    holderValidityMs: measureHolderValidityMs(facts),
    formerHolder: describeFormerHolder(facts),
    missedKeys: describeMissedKeys(facts.missedKeys, context),
    unclearKeys: describeMissedKeys(facts.unclearKeys, context),
    freeFromMs: rounded(verdict.freeFromMs),
    noExpiry: verdict.noExpiry,
    purpose: facts.purpose,
    firstSeenAt: hold.firstSeenAt === null ? null : toEpoch(hold.firstSeenAt, context),
    notFreeSince: hold.occupiedSince === undefined ? undefined : toEpoch(hold.occupiedSince, context),
    isAgeLowerBound: (hold.firstSeenAt !== null && !hold.isStartExact) || undefined,
    renewals: hold.renewals,
    lastRenewedAt: lastRenewedAt === null ? null : toEpoch(lastRenewedAt, context),
    progress: facts.progress && {
      at: toEpoch(facts.progress.at, context),
      note: facts.progress.note,
      isRecent: isProgressing(facts),
      mayBeEarlier: !facts.progress.isOwn,
    },
    fullMs: rounded(hold.fullMs),
    usualHoldMs: findBaseline(hold)?.holdMs ?? null,
    revoked: facts.isRevoked,
    evidence: describeEvidence(facts, assessment),
    nodes: [...facts.nodes()],
  };
}

/** A lock without keys is assessed as free on every node. This withdraws that for the nodes that cannot be read. */
export function markUnreadNodes(lock: LockState, context: ViewContext): LockState {
  const nodes = lock.nodes.map((each) =>
    context.isSilent?.(each.node) ? { ...each, reading: "unknown" as const, reason: "not read" } : each,
  );
  const deciding = selectDeciding(nodes, context);
  const isFree = deciding.filter(({ reading }) => reading !== "unknown").length >= quorumOf(deciding.length);
  return isFree ? { ...lock, nodes } : { ...lock, nodes, verdict: "possibly_held", freeFromMs: null };
}

function describeMissedKeys(keys: LockFacts["missedKeys"], context: ViewContext): LockState["missedKeys"] {
  return keys && { fingerprint: keys.fingerprint, nodes: [...keys.nodes], forceExpiredAt: toEpoch(keys.at, context) };
}

function describeFormerHolder({ holds, now }: LockFacts): LockState["formerHolder"] {
  // An unconfirmed key counts only if an operator removed it, and so took it for a lock. Its value may still be
  // private, so its fingerprint and label are left out.
  const hold = listFormerHolders(holds, now).find(({ isConfirmed, record }) => isConfirmed || record.end !== "lost");
  if (hold === undefined) return undefined;
  const { record, isConfirmed } = hold;
  const { client, end, lostBy } = record;
  const { fingerprint = null, label = null } = isConfirmed ? record : {};
  return { fingerprint, client, label, end, lostBy, validityMs: measureValidityMs(record, now) };
}

/**
 * Adds the holder's private details for a reader who may see them: the address, name and library of its connection, and
 * the name in a confirmed lock's value. Without a reader nothing is added, since the lock then goes to alerts, logs or
 * the database.
 */
export function addHolderDetails<Lock extends LockState>(
  lock: Lock,
  states: readonly NodeKeyState[],
  connection: RecordedConnection | undefined,
  reader?: Reader,
): Lock {
  const { holder, certainty, resource } = lock;
  if (reader === undefined || holder === null) return lock;
  const mayGuess = holder.label === null && certainty === "confirmed";
  const label = mayGuess ? showGuessedName(findHolderName(states, holder.fingerprint)) : null;
  if ((label === null && !holder.connection) || !maySeeKey(reader, resource)) return lock;
  const { address = null, name = null, library = null } = connection ?? {};
  const named = { ...holder, connection: holder.connection && { ...holder.connection, address, name, library } };
  return { ...lock, holder: label === null ? named : { ...named, label, shortLabel: undefined, isValue: true } };
}

/**
 * The waiters to show for a lock; null if unknown. Where `facts.waiting` has none, it falls back on the clients' latest
 * reports, and then on the last trace. That covers new waiters and locks without a holder.
 */
export function countWaiting(
  { resource, waiting, holder, trace }: Pick<LockFacts, "resource" | "waiting" | "holder" | "trace">,
  { clients }: ViewContext,
): Waiting | null {
  if (waiting !== null) return waiting;
  const reported = clients?.listWaiters(resource) ?? [];
  if (reported.length === 0 && trace?.waiters) return { count: trace.waiters, longestMs: trace.waitedMs };
  if (reported.length === 0 && holder?.client.status !== "responsive") return null;
  return {
    count: reported.length,
    longestMs: Math.min(reported[0]?.waitingMs ?? 0, holder?.heldMs ?? Number.POSITIVE_INFINITY),
  };
}
