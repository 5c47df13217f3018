// The situation with which every preview begins: what was seen of this lock, and what to check. It decides nothing about
// the holder or the nodes itself, refuses no removal, and never calls one safe.

import {
  escapeInvisible,
  formatDuration,
  getHolderName,
  groupedBy,
  type HolderClient,
  hostOf,
  joinWithAnd,
  type LockDetail,
  type RemovalSituation,
  type SituationStatement,
  summarizeHolder,
} from "@/lib/contract";
import { quorumOf } from "@/lib/engine/core";

/** A holder that renewed within this time counts as alive. */
const RECENT_RENEWAL_MS = 10_000;

const MOMENT_AGO = "a moment ago";

export interface SituationFacts {
  readonly verb: "force-expire" | "revoke";
  readonly fingerprint: string;
  readonly lock: LockDetail;
  /** The client that the targeted token names, if it uses this engine. */
  readonly client: HolderClient | null;
  /** Why the key may not be a lock. */
  readonly dataWarning: string | null;
  /** Its library locks on one server, so a quorum does not matter. */
  readonly isOneServer: boolean;
  /** The nodes that decide who holds the lock, as just read. */
  readonly nodes: readonly {
    readonly id: string;
    readonly isReadable: boolean;
    readonly hasTarget: boolean;
    readonly isSelected: boolean;
    readonly fingerprint: string | null;
  }[];
}

/** The facts, and what several rows derive from them. */
interface Subject extends SituationFacts {
  /** The nodes that the action changes, if all of their keys remain from an earlier force-expire; otherwise empty. */
  readonly oldKeys: readonly string[];
  /** Whether some client may be working under the targeted keys. Too few old keys hold nothing. */
  readonly mayProtectWork: boolean;
  /** The lock's fields about its holder are about the target. */
  readonly isListedHolder: boolean;
}

type Row = (subject: Subject) => SituationStatement | null;

/** The first row that applies leads, and the others follow. */
const ROWS: readonly Row[] = [mayBeData, noQuorum, alive, absent, possiblyActive, oldKeys, unknown, successor];

export function describeSituation(facts: SituationFacts): RemovalSituation {
  const subject = toSubject(facts);
  const statements = ROWS.flatMap((row) => row(subject) ?? []);
  // `unknown` applies unless another row does.
  const [first, ...further] = statements as [SituationStatement, ...SituationStatement[]];
  return { ...first, further, holder: nameHolder(subject), otherTokens: listOtherTokens(subject) };
}

function toSubject(facts: SituationFacts): Subject {
  const { fingerprint, lock, nodes } = facts;
  const missed = lock.missedKeys?.fingerprint === fingerprint ? lock.missedKeys.nodes : [];
  const changed = nodes.filter(({ hasTarget, isSelected }) => hasTarget && isSelected).map(({ id }) => id);
  const oldKeys = changed.every((id) => missed.includes(id)) ? changed : [];
  // A successor may have the same value. Its keys are those that the force-expire did not miss.
  const hasNewerKeys = nodes.some(({ id, hasTarget }) => hasTarget && !missed.includes(id));
  const isListed = lock.holder?.fingerprint === fingerprint;
  const mayHold = isListed && !hasNewerKeys && ["held", "at_risk", "possibly_held"].includes(lock.verdict);
  const mayProtectWork = oldKeys.length === 0 || mayHold;
  return { ...facts, oldKeys, mayProtectWork, isListedHolder: isListed && mayProtectWork };
}

function mayBeData({ dataWarning }: Subject): SituationStatement | null {
  if (dataWarning === null) return null;
  return { kind: "may_be_data", tone: "danger", fact: dataWarning, check: null, label: "may be data" };
}

function noQuorum({ nodes, isOneServer, verb }: Subject): SituationStatement | null {
  const unreachable = nodes.filter(({ isReadable }) => !isReadable).map(({ id }) => id);
  if (isOneServer || nodes.length - unreachable.length >= quorumOf(nodes.length)) return null;
  const effect = verb === "revoke" ? "the holder may still be able to renew" : "this may not free the lock";
  return {
    kind: "no_quorum",
    tone: "danger",
    fact: `No quorum: ${unreachable.length} of ${nodes.length} nodes cannot be reached.`,
    check: `Any keys on ${joinWithAnd(unreachable)} stay, so ${effect}. The console may be the one that is cut off, so the holder may still be working.`,
    label: "no quorum",
  };
}

function alive(subject: Subject): SituationStatement | null {
  const { client, lock, verb, mayProtectWork } = subject;
  if (!mayProtectWork || !hasOneWorker(lock)) return null;
  const renewedAgo = hasJustRenewed(subject) ? formatAgo(lock, lock.lastRenewedAt) : null;
  if (renewedAgo === null && client?.status !== "responsive") return null;
  const risk =
    verb === "revoke"
      ? "If it works past the TTL, two workers may do this job."
      : "If you delete the lock while it works, two workers may do this job.";
  return {
    kind: "alive",
    tone: "danger",
    fact: `The holder is alive: ${renewedAgo === null ? "its process responds" : `it renewed the lock ${renewedAgo}`}.`,
    check: `${risk} ${describeCheck(subject)}`,
    label: renewedAgo === null ? "responds" : `renewed ${renewedAgo}`,
  };
}

function absent(subject: Subject): SituationStatement | null {
  const absence = subject.mayProtectWork && !hasJustRenewed(subject) ? describeAbsence(subject) : null;
  if (absence === null) return null;
  return {
    kind: "absent",
    tone: "warning",
    fact: `${nameHolder(subject) ?? "The holder"} ${absence.sentence}. It may still be working.`,
    check: alive(subject) === null ? describeCheck(subject) : null,
    label: absence.label,
  };
}

function describeAbsence({ lock, client, isListedHolder }: Subject): { sentence: string; label: string } | null {
  // Only a client of the engine is known without being the listed holder, and a lock without a quorum has no state.
  const state = isListedHolder && lock.holderState ? summarizeHolder(lock.holderState, lock.purpose) : client?.status;
  const since = formatAgo(lock, client?.statusSince ?? lock.holder?.connection?.closedAt);
  const renewed = formatAgo(lock, lock.lastRenewedAt);
  // The console dates a change from when it saw it, which is late for a hold that it found already there.
  const isLowerBound = lock.isAgeLowerBound === true || lock.firstSeenAt === null;
  const when =
    since === null || (isLowerBound && since === MOMENT_AGO) ? "" : ` ${isLowerBound ? "at least " : ""}${since}`;
  const lastRenewal = renewed === null ? "" : `: its last renewal was ${renewed}`;
  switch (state) {
    case "disconnected":
      return { sentence: `disconnected${when}`, label: `disconnected${when}` };
    case "unresponsive":
      return { sentence: `stopped responding${when}`, label: `stopped responding${when}` };
    case "stopped_renewing":
      return { sentence: `has stopped renewing${lastRenewal}`, label: "stopped renewing" };
    case "late":
      return { sentence: `is late in renewing${lastRenewal}`, label: "renewal is late" };
    default:
      return null;
  }
}

function possiblyActive(subject: Subject): SituationStatement | null {
  const { lock, isListedHolder } = subject;
  if (!isListedHolder || lock.purpose === "unique") return null;
  const isExplained = alive(subject) !== null || absent(subject) !== null;
  const signs = [
    !isExplained && describeLastRenewal(lock),
    lock.holder?.connection?.status === "open" && { fact: "The holder's connection is open.", label: "connected" },
  ].filter((sign) => sign !== false && sign !== null);
  const [first] = signs;
  if (first === undefined) return null;
  const facts = [...signs.map(({ fact }) => fact), ...(isExplained ? [] : ["The holder may be working."])];
  const check = isExplained ? null : describeCheck(subject);
  return { kind: "possibly_active", tone: "warning", fact: facts.join(" "), check, label: first.label };
}

function describeLastRenewal(lock: LockDetail): { fact: string; label: string } | null {
  const ago = formatAgo(lock, lock.lastRenewedAt);
  if (ago === null) return null;
  if (lock.holderState?.renewal === "renewing")
    return { fact: `The lock was last renewed ${ago}.`, label: `renewed ${ago}` };
  const doubt = lock.holderState?.renewal === "ttl_reset" ? ", by the holder or by another client" : "";
  return { fact: `The lock's TTL was set again ${ago}${doubt}.`, label: `TTL reset ${ago}` };
}

function oldKeys(subject: Subject): SituationStatement | null {
  const { lock, oldKeys: nodes, mayProtectWork } = subject;
  if (nodes.length === 0) return null;
  const where = nodes.length === 1 ? `Node ${nodes[0]} still has` : `Nodes ${joinWithAnd(nodes)} still have`;
  const hasNewHolder = !mayProtectWork && (lock.verdict === "held" || lock.verdict === "at_risk");
  const isChecked = [alive, absent, possiblyActive].some((row) => row(subject) !== null);
  let check = "No other holder was seen.";
  if (hasNewHolder) check = "The lock has a new holder, which keeps it.";
  else if (mayProtectWork)
    check = `The old holder may still rely on the lock.${isChecked ? "" : ` ${describeCheck(subject)}`}`;
  return {
    kind: "old_keys",
    tone: mayProtectWork ? "warning" : "neutral",
    fact: `${where} the key that was force-expired ${formatAgo(lock, lock.missedKeys?.forceExpiredAt)}.`,
    check,
    label: "old key of a force-expire",
  };
}

function unknown(subject: Subject): SituationStatement | null {
  const { lock, isListedHolder, dataWarning } = subject;
  if ([alive, absent, possiblyActive, oldKeys].some((row) => row(subject) !== null)) return null;
  if (lock.looksLikeData && dataWarning !== null) return null;
  const watchedMs = lock.firstSeenAt === null ? 0 : lock.readAt - lock.firstSeenAt;
  const watched =
    watchedMs >= 1000
      ? `It has watched the lock for ${formatSeconds(watchedMs)}${lock.renewals === 0 ? ", and saw no renewal" : ""}.`
      : "It has watched the lock only briefly.";
  return {
    kind: "unknown",
    tone: "warning",
    fact: `The console cannot tell whether ${describeWorker(subject)} working.`,
    check: isListedHolder
      ? `${watched} ${describeCheck(subject)}`
      : `${describeOtherHolder(lock)} Check that this client's work has ended.`.trim(),
    label: "holder's state unknown",
  };
}

function describeOtherHolder({ verdict }: LockDetail): string {
  return verdict === "held" || verdict === "at_risk" ? "Another token holds the lock, and keeps it." : "";
}

function describeWorker({ lock, isListedHolder }: Subject): string {
  if (lock.revoked) return "the old holder, which was revoked, is still";
  if (lock.purpose === "unique") return "the job is still queued or";
  if (lock.purpose === "shared") return "the holders of this shared lock are";
  return isListedHolder ? "the holder is" : "the client with this token is";
}

function successor({ lock, fingerprint, isListedHolder }: Subject): SituationStatement | null {
  const { missedKeys, formerHolder, verdict } = lock;
  const isHeld = isListedHolder && (verdict === "held" || verdict === "at_risk");
  const removed = missedKeys?.fingerprint ?? (formerHolder?.end === "force_expired" ? formerHolder.fingerprint : null);
  if (!isHeld || removed === null || removed === fingerprint) return null;
  const fact = "This is a new holder, not the one that was force-expired.";
  return { kind: "successor", tone: "warning", fact, check: null, label: "new holder" };
}

/** The process that takes a unique lock only queues the job, and a shared lock has several holders. */
function hasOneWorker({ purpose }: LockDetail): boolean {
  return purpose !== "unique" && purpose !== "shared";
}

/** Whether the holder renews on time, did so moments ago, and has not been found absent since. */
function hasJustRenewed({ lock, client, isListedHolder }: Subject): boolean {
  const { holderState, lastRenewedAt, readAt, holder } = lock;
  if (!isListedHolder || holderState?.renewal !== "renewing" || lastRenewedAt === null) return false;
  const isAbsent = holderState.connection === "disconnected" || holderState.connection === "unresponsive";
  const absentSince = client?.statusSince ?? holder?.connection?.closedAt ?? readAt;
  return readAt - lastRenewedAt <= RECENT_RENEWAL_MS && (!isAbsent || lastRenewedAt > absentSince);
}

function describeCheck({ lock, client, isListedHolder }: Subject): string {
  if (lock.purpose === "unique") return "Check that the job is no longer queued, delayed, retrying or running.";
  if (lock.purpose === "shared") return "Check that the work of every holder has ended: all of them lose the lock.";
  const address = isListedHolder ? lock.holder?.connection?.address : null;
  const host = address ? `: its process is on ${hostOf(address)}` : "";
  // The process that takes such a lock, which may be a console, need not be the one that relies on it.
  if (lock.purpose === "expire") return "Check that the work that relies on this lock has ended.";
  return `Check that the holder's work has ended${client ? `: PID ${client.pid} on ${escapeInvisible(client.host)}` : host}.`;
}

function nameHolder({ lock, client, isListedHolder }: Subject): string | null {
  const name = client?.name ?? (isListedHolder ? getHolderName(lock) : null);
  return name && escapeInvisible(name);
}

function listOtherTokens({ nodes, lock }: Subject): RemovalSituation["otherTokens"] {
  const others = nodes.filter(({ hasTarget, fingerprint }) => !hasTarget && fingerprint !== null);
  const isHeld = lock.verdict === "held" || lock.verdict === "at_risk";
  return Array.from(
    groupedBy(others, ({ fingerprint }) => String(fingerprint)),
    ([fingerprint, own]) => {
      const places = own.map(({ id }) => id);
      if (isHeld && fingerprint === lock.holder?.fingerprint) return { fingerprint, nodes: places, role: "holder" };
      const isMissed =
        fingerprint === lock.missedKeys?.fingerprint && places.every((id) => lock.missedKeys?.nodes.includes(id));
      return { fingerprint, nodes: places, role: isMissed ? "force_expired" : "other" };
    },
  );
}

function formatAgo({ readAt }: LockDetail, at: number | null | undefined): string | null {
  if (at == null) return null;
  return readAt - at < 1000 ? MOMENT_AGO : `${formatSeconds(readAt - at)} ago`;
}

function formatSeconds(ms: number): string {
  return formatDuration(1000 * Math.floor(ms / 1000));
}
