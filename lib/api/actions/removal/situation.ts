// The situation with which every preview begins: what was seen of this lock, and what to check. It decides nothing about
// the holder or the nodes itself, refuses no removal, and never calls one safe.

import {
  describeOwners,
  describeProgress,
  escapeInvisible,
  formatDuration,
  getHolderName,
  type HolderClient,
  hostOf,
  isAssumedHeld,
  joinWithAnd,
  type LockDetail,
  nameServers,
  type RemovalSituation,
  type SituationStatement,
  summarizeHolder,
} from "@/lib/contract";
import { quorumOf } from "@/lib/engine/core";
import { isRemovedEngineToken, type KeyAges, NO_OUTCOME } from "@/lib/locks";

/** A holder that renewed or replied within this time counts as alive. */
export const RECENT_RENEWAL_MS = 10_000;

/** For this long after a force-expire, a preview warns that the holder may be a new one. */
const SOON_MS = 10 * 60_000;

const MOMENT_AGO = "a moment ago";
const OTHER_HOLDER = "Another token holds the lock, and keeps it.";

export interface SituationFacts {
  readonly verb: "force-expire" | "revoke";
  readonly fingerprint: string;
  readonly lock: LockDetail;
  /** The client that the targeted token names, if it uses this engine. */
  readonly client: HolderClient | null;
  /** The time since that client's last reply. */
  readonly clientSilenceMs: number;
  /** Why the key may not be a lock. */
  readonly dataWarning: string | null;
  /** Its library locks on one server, so a quorum does not matter. */
  readonly isOneServer: boolean;
  /** The value is what a revoke wrote. */
  readonly isRevokeMarker: boolean;
  /** A console holds it for someone else, so its signs of life say nothing about their work. */
  readonly isConsoleLock: boolean;
  /** The nodes that decide who holds the lock, as just read. */
  readonly nodes: readonly (KeyAges["keys"][number] & { readonly hasTarget: boolean; readonly isChanged: boolean })[];
  readonly ages: Omit<KeyAges, "keys">;
}

/** The facts, and what several rows derive from them. */
interface Subject extends SituationFacts {
  /** The nodes that the action changes, if all of their keys remain from an earlier force-expire; otherwise empty. */
  readonly oldKeys: SituationFacts["nodes"];
  /** Whether some client may be working under the targeted keys. Old keys of a token that cannot have a quorum hold nothing. */
  readonly mayProtectWork: boolean;
  /** The lock's fields about its holder are about the target. */
  readonly isListedHolder: boolean;
}

type Row = (subject: Subject) => SituationStatement | null;

/** The first row that applies leads, and the others follow. */
const ROWS: readonly Row[] = [
  mayBeData,
  severalHolders,
  noQuorum,
  reportedProgress,
  alive,
  successor,
  absent,
  possiblyActive,
  oldKeys,
  unknown,
];

export function describeSituation(facts: SituationFacts): RemovalSituation {
  const subject = toSubject(facts);
  const statements = ROWS.flatMap((row) => row(subject) ?? []);
  // `unknown` applies unless another row does.
  const [first, ...further] = statements as [SituationStatement, ...SituationStatement[]];
  const old = listNames(facts.nodes.filter(({ hasTarget, age }) => hasTarget && age === "old"));
  return { ...first, further, holder: nameHolder(subject), oldKeys: old, otherTokens: listOtherTokens(subject) };
}

function toSubject(facts: SituationFacts): Subject {
  const { fingerprint, lock, nodes, isOneServer } = facts;
  const changed = nodes.filter(({ isChanged }) => isChanged);
  const oldKeys = changed.every(({ age }) => age === "old") ? changed : [];
  const possibleVotes = nodes.filter(({ hasTarget, isRead }) => hasTarget || !isRead).length;
  const mayProtectWork = oldKeys.length === 0 || isOneServer || possibleVotes >= quorumOf(nodes.length);
  // Beside old keys, the lock's holder may be a later one with the same value.
  const isAmbiguous = oldKeys.length > 0 && nodes.some(({ hasTarget, age }) => hasTarget && age !== "old");
  const isListedHolder = lock.holder?.fingerprint === fingerprint && mayProtectWork && !isAmbiguous;
  return { ...facts, oldKeys, mayProtectWork, isListedHolder };
}

function listNames(nodes: SituationFacts["nodes"]): string[] {
  return nodes.map(({ node }) => node);
}

function mayBeData({ dataWarning }: Subject): SituationStatement | null {
  if (dataWarning === null) return null;
  return { kind: "may_be_data", tone: "danger", fact: dataWarning, check: null, label: "may be data" };
}

function severalHolders({ lock, isListedHolder }: Subject): SituationStatement | null {
  if (lock.owners === undefined || !isListedHolder) return null;
  return {
    kind: "unknown",
    tone: "danger",
    fact: `These keys may belong to several holders. ${describeOwners(lock.owners)}`,
    check: "All of them lose the lock, so check that the work of each has ended.",
    label: "may be several holders",
  };
}

function noQuorum({ nodes, isOneServer, verb }: Subject): SituationStatement | null {
  const unreachable = listNames(nodes.filter(({ isRead }) => !isRead));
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

function reportedProgress({ lock, isListedHolder }: Subject): SituationStatement | null {
  const { progress, readAt } = lock;
  if (progress === undefined || !isListedHolder) return null;
  const fact = `${describeProgress(progress, readAt - progress.at)}.`;
  const label = `progress ${formatElapsed(readAt - progress.at)}`;
  if (!progress.isRecent) return { kind: "possibly_active", tone: "warning", fact, check: null, label };
  const check = "The work is progressing. If you take its lock away, two workers may do this job.";
  return { kind: "alive", tone: "danger", fact, check, label };
}

function alive(subject: Subject): SituationStatement | null {
  const { client, lock, verb, mayProtectWork } = subject;
  if (!mayProtectWork || !hasOneWorker(lock) || subject.isConsoleLock) return null;
  const renewedAgo = hasJustRenewed(subject) ? formatAgo(lock, lock.lastRenewedAt) : null;
  const hasJustReplied = client?.status === "responsive" && subject.clientSilenceMs <= RECENT_RENEWAL_MS;
  if (renewedAgo === null && !hasJustReplied) return null;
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
    renewedAt: (renewedAgo !== null && lock.lastRenewedAt) || undefined,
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
      // An unwatched renewal has no time, and a holder that renewed moments ago is not absent.
      return lock.readAt - (lock.lastRenewedAt ?? lock.readAt) <= RECENT_RENEWAL_MS
        ? null
        : { sentence: `is late in renewing${lastRenewal}`, label: "renewal is late" };
    default:
      return null;
  }
}

function possiblyActive(subject: Subject): SituationStatement | null {
  const { lock, isListedHolder, isRevokeMarker } = subject;
  if (!isListedHolder || lock.purpose === "unique") return null;
  const isExplained = alive(subject) !== null || absent(subject) !== null;
  // Nobody renews a revoke's marker.
  const renewal = isExplained || isRevokeMarker ? null : describeLastRenewal(lock);
  const signs = [
    renewal,
    lock.holder?.connection?.status === "open" && { fact: "The holder's connection is open.", label: "connected" },
  ].filter((sign) => sign !== false && sign !== null);
  const [first] = signs;
  if (first === undefined) return null;
  const facts = [...signs.map(({ fact }) => fact), ...(isExplained ? [] : ["The holder may be working."])];
  const check = isExplained ? null : describeCheck(subject);
  return {
    kind: "possibly_active",
    tone: "warning",
    fact: facts.join(" "),
    check,
    label: first.label,
    renewedAt: (renewal && lock.lastRenewedAt) || undefined,
  };
}

function describeLastRenewal(lock: LockDetail): { fact: string; label: string } | null {
  const ago = formatAgo(lock, lock.lastRenewedAt);
  if (ago === null && lock.renewals === 0) return null;
  if (ago === null)
    return { fact: "The lock's TTL was set again while the console could not watch a quorum.", label: "TTL reset" };
  if (lock.holderState?.renewal === "renewing")
    return { fact: `The lock was last renewed ${ago}.`, label: `renewed ${ago}` };
  const doubt = lock.holderState?.renewal === "ttl_reset" ? ", by the holder or by another client" : "";
  return { fact: `The lock's TTL was set again ${ago}${doubt}.`, label: `TTL reset ${ago}` };
}

function oldKeys(subject: Subject): SituationStatement | null {
  const { oldKeys: keys, mayProtectWork, ages } = subject;
  if (keys.length === 0) return null;
  const names = joinWithAnd(nameServers(listNames(keys), subject.lock.nodes));
  const where = keys.length === 1 ? `Node ${names} still has a key` : `Nodes ${names} still have keys`;
  const ago = formatElapsed(ages.now - Math.max(...keys.map(({ unfinished }) => unfinished?.at ?? ages.now)));
  return {
    kind: "old_keys",
    tone: mayProtectWork ? "warning" : "neutral",
    fact: `${where} with this value from before the force-expire ${ago}.`,
    check: describeOldKeysEffect(subject),
    label: "key from before a force-expire",
  };
}

function describeOldKeysEffect(subject: Subject): string {
  const { nodes, mayProtectWork } = subject;
  const sameValue = nodes.filter(({ hasTarget, age }) => hasTarget && age !== "old");
  if (mayProtectWork && sameValue.length > 0)
    return `The same value on ${joinWithAnd(nameServers(listNames(sameValue), subject.lock.nodes))} stays. It may be a new holder's, or the old holder may still be working.`;
  if (mayProtectWork) {
    const isChecked = [alive, absent, possiblyActive].some((row) => row(subject) !== null);
    return `The old holder may still rely on the lock.${isChecked ? "" : ` ${describeCheck(subject)}`}`;
  }
  const others = listOtherHolderKeys(subject);
  if (others.length === 0) return "This token has too few keys to hold the lock.";
  const isNew = others.some((key) => isCertainlyNewer(key, subject.ages));
  return isNew ? "The lock has a new holder, which keeps it." : OTHER_HOLDER;
}

/** A failover can bring back an earlier holder's key, and the new primary's uptime does not show that. */
function isCertainlyNewer({ age, watchedSince }: KeyAges["keys"][number], { forceExpires }: Subject["ages"]): boolean {
  return age === "newer" && forceExpires.slice(0, 1).some(({ at }) => watchedSince <= at);
}

function unknown(subject: Subject): SituationStatement | null {
  const { lock, isListedHolder, dataWarning } = subject;
  if ([alive, absent, possiblyActive, oldKeys].some((row) => row(subject) !== null)) return null;
  if (isListedHolder && lock.progress?.isRecent) return null;
  if (lock.looksLikeData && dataWarning !== null) return null;
  const watchedMs = isListedHolder ? lock.readAt - (lock.watchedSince ?? lock.readAt) : 0;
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
      : `${listOtherHolderKeys(subject).length > 0 ? `${OTHER_HOLDER} ` : ""}Check that this client's work has ended.`,
    label: "holder's state unknown",
    watchedSince: watchedMs >= 1000 ? lock.watchedSince : undefined,
  };
}

/** The keys with which another token holds the lock on a quorum; empty if none does, or if that is only assumed. */
function listOtherHolderKeys({ lock, nodes }: Subject): SituationFacts["nodes"] {
  if ((lock.verdict !== "held" && lock.verdict !== "at_risk") || lock.revoked || isAssumedHeld(lock)) return [];
  const keys = nodes.filter(({ hasTarget, fingerprint }) => !hasTarget && fingerprint === lock.holder?.fingerprint);
  return keys.length >= quorumOf(nodes.length) ? keys : [];
}

function describeWorker({ lock, isListedHolder, isRevokeMarker }: Subject): string {
  if (isRevokeMarker) return "the old holder, which was revoked, is still";
  if (lock.purpose === "unique") return "the job is still queued or";
  if (lock.purpose === "shared") return "the holders of this shared lock are";
  return isListedHolder ? "the holder is" : "the client with this token is";
}

function successor({ nodes, ages, fingerprint, isRevokeMarker }: Subject): SituationStatement | null {
  const { forceExpires, now } = ages;
  // One without an outcome may still be running, or may have changed nothing.
  const latest = forceExpires.find(({ outcome }) => outcome !== NO_OUTCOME);
  const keys = nodes.filter(({ isChanged, age }) => isChanged && age !== "old");
  const isRemoved = keys.some((key) => forceExpires.some((removal) => isRemovedEngineToken(key, removal)));
  if (latest === undefined || keys.length === 0 || isRevokeMarker || isRemoved) return null;
  if (now - latest.at > SOON_MS && nodes.every(({ unfinished }) => unfinished === undefined)) return null;
  const wasFree = ({ node }: { readonly node: string }): boolean =>
    latest.nodes.some((each) => each.node === node && (each.result === "deleted" || each.result === "gone"));
  const ago = formatElapsed(now - latest.at);
  const common = { kind: "successor", tone: "warning", check: null } as const;
  const areAllNewer = nodes.every((key) => !key.isChanged || isCertainlyNewer(key, ages));
  if (latest.fingerprint === fingerprint || !nodes.every(wasFree) || !areAllNewer)
    return {
      ...common,
      fact: `This may be a new holder: the lock was force-expired ${ago}.`,
      label: "may be a new holder",
    };
  const fact = `This is a new holder, not the one that was force-expired ${ago}.`;
  return { ...common, fact, label: "new holder", isCertain: true };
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
  const name = client?.name ?? (isListedHolder && lock.owners === undefined ? getHolderName(lock) : null);
  return name && escapeInvisible(name);
}

function listOtherTokens(subject: Subject): RemovalSituation["otherTokens"] {
  const others = subject.nodes.filter(({ hasTarget, fingerprint }) => !hasTarget && fingerprint !== null);
  const [held] = listOtherHolderKeys(subject);
  return Array.from(
    Map.groupBy(others, ({ fingerprint }) => String(fingerprint)),
    ([fingerprint, own]) => {
      const places = listNames(own);
      if (fingerprint === held?.fingerprint) return { fingerprint, nodes: places, role: "holder" };
      return { fingerprint, nodes: places, role: own.every(({ age }) => age === "old") ? "force_expired" : "other" };
    },
  );
}

function formatAgo({ readAt }: LockDetail, at: number | null | undefined): string | null {
  return at == null ? null : formatElapsed(readAt - at);
}

function formatElapsed(ms: number): string {
  return ms < 1000 ? MOMENT_AGO : `${formatSeconds(ms)} ago`;
}

function formatSeconds(ms: number): string {
  return formatDuration(1000 * Math.floor(ms / 1000));
}
