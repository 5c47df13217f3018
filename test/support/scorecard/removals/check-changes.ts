// Compares what a confirmed removal changed with what its preview had shown: checks 1, 3 and 4.

import { listStatements } from "@/lib/contract";
import { quorumOf } from "@/lib/engine/core";
import type { Exchange } from "./requests";
import type { Check, Score } from "./score";
import { isMarker, isSameKey, type TrueKey, type TruePreview } from "./truth";
import type { World } from "./world";

/** A node compares expiry times with this tolerance. */
const SAME_END_MS = 1;
/** The console's readings of a TTL cannot tell ends apart that are this close. */
const SIMILAR_END_MS = 1000;
/** The console has read a tracked key within this time of a write. */
const NOTICE_MS = 100;

export type Report = (check: Check, kind: string, detail: unknown) => void;

export interface Confirmation {
  readonly world: World;
  readonly score: Score;
  readonly report: Report;
  readonly preview: Exchange;
  readonly action: Exchange;
  /** The operator was told that only old keys would go. */
  readonly isFinishing: boolean;
  /** The operator was told that holds which cannot be told from a later one are skipped. */
  readonly skipsUnverifiable?: boolean;
}

export function checkChanges(confirmation: Confirmation): void {
  const { world, score, report, preview, action, isFinishing } = confirmation;
  score.count("confirmations");
  checkDeletions(confirmation);
  checkSkipped(confirmation);
  const removed = listShownKeys(preview).filter((key) => action.changed.some(({ hold }) => hold === key.hold));
  if (!isFinishing) checkWarning(world, report, preview, removed);
  checkRefusal(confirmation);
  if (action.verb === "force-expire" && action.answer !== null && !isFinishing)
    world.truth.confirmed.push({ ...toTruePreview(preview), confirmedAt: action.until });
}

/** The keys that a preview said it would change. */
export function listShownKeys({ answer, read, body }: Exchange): readonly TrueKey[] {
  const nodes = answer?.nodes.filter(({ result }) => result === "deleted" || result === "revoked") ?? [];
  return read.filter((key) => key.fingerprint === body.fingerprint && nodes.some(({ node }) => node === key.node));
}

function toTruePreview(preview: Exchange): TruePreview {
  const { lock, body, from, until, answer } = preview;
  const unread = answer?.nodes.flatMap(({ node, result }) => (result === "unreachable" ? node : [])) ?? [];
  return { lock, fingerprint: body.fingerprint, from, until, shown: listShownKeys(preview), unread };
}

/** The previews of the force-expires of a key's value until some time. */
export function listConfirmed({ truth }: World, lock: string, key: TrueKey, now: number): TruePreview[] {
  return truth.confirmed.filter(
    (each) => each.lock === lock && each.fingerprint === key.fingerprint && each.confirmedAt <= now,
  );
}

/** Whether a key had its value before the preview of a force-expire, or belongs to the hold that it showed. */
export function isTrulyOld(world: World, lock: string, key: TrueKey, now: number): boolean {
  return listConfirmed(world, lock, key, now).some((preview) => isOldFor(world, preview, key));
}

function isOldFor(world: World, preview: TruePreview, key: TrueKey): boolean {
  if (world.truth.mistakenHolds.has(`${preview.lock} ${key.hold}`)) return true;
  return key.createdAt < preview.from || isOfShownHold(world, preview, key);
}

/**
 * A holder's renewal extends every key with its value, also another hold's, which then belongs to this hold. A renewal
 * after the preview counts only if the shown holder was still running, since a successor's extends the shown keys too.
 */
function isOfShownHold({ truth }: World, { lock, shown, until }: TruePreview, key: TrueKey): boolean {
  const isShown = ({ hold }: TrueKey) => shown.some((each) => each.hold === hold);
  if (isShown(key)) return true;
  const writes = truth.ends.get(`${lock} ${key.fingerprint}`) ?? [];
  const renewals = writes.filter((each) => each.expiresAt === key.expiresAt && each.writtenAt > each.createdAt);
  const findStop = (hold: TrueKey["hold"]) => truth.holders.get(hold)?.stoppedAt ?? 0;
  const wasRenewer = ({ hold, writtenAt }: (typeof writes)[number]) => writtenAt <= Math.max(until, findStop(hold));
  return renewals.some(({ hold }) => hold === key.hold) && renewals.some((each) => isShown(each) && wasRenewer(each));
}

/** The engine's token and a revoke's marker are the same hold on every node. */
export function isSpared(world: World, { lock, shown, unread }: TruePreview, { node, value }: TrueKey): boolean {
  if (world.findSetup(lock).value === "engine" || isMarker(value)) return false;
  return !unread.includes(node) && !shown.some((key) => key.node === node);
}

function hasSameEnd(one: TrueKey, other: TrueKey): boolean {
  return Math.abs(one.expiresAt - other.expiresAt) <= SAME_END_MS;
}

/** Whether a node answered every request of an exchange, and would have answered any other. */
export function wasReached({ truth }: World, { failed, from, until }: Exchange, node: string): boolean {
  return !failed.includes(node) && truth.wasVisible(node, from, until);
}

/** Whether the console could have seen the key being written. */
export function wasWatched({ history, truth }: World, key: TrueKey, { isDirect, until }: Exchange): boolean {
  return !isDirect && !history.isPolled && truth.wasVisible(key.node, key.createdAt - NOTICE_MS, until);
}

/** Whether an earlier hold had the key's value and a similar end, so that a page cannot tell them apart. */
export function hasTwin({ truth }: World, lock: string, key: TrueKey): boolean {
  return (truth.ends.get(`${lock} ${key.fingerprint}`) ?? []).some(
    ({ createdAt, expiresAt }) => createdAt < key.createdAt && Math.abs(expiresAt - key.expiresAt) <= SIMILAR_END_MS,
  );
}

function checkDeletions(confirmation: Confirmation): void {
  const { world, score, report, preview, action, isFinishing } = confirmation;
  const exceptions = new Set<string>();
  for (const key of action.misdirected) report("wrong deletion", "a key on another server", key);
  for (const key of action.changed) {
    const previews = isFinishing ? listConfirmed(world, action.lock, key, action.until) : [toTruePreview(preview)];
    const covering = previews.filter((each) => !isSpared(world, each, key));
    if (covering.some((each) => (isFinishing ? isOldFor : isPreviewed)(world, each, key))) continue;
    const [exception] = covering.flatMap((each) => findException(confirmation, each, key) ?? []);
    if (exception !== undefined) exceptions.add(exception);
    else if (isFinishing) report("wrong deletion", "a later hold's key as an old key", key);
    else if (key.createdAt > preview.from) report("wrong deletion", "a hold that began after the preview", key);
    else report("wrong deletion", "a key that was not shown", key);
  }
  const unanswered = action.after.filter(({ node }) => action.unanswered.includes(node));
  for (const key of isFinishing ? [] : [...action.changed, ...unanswered])
    if (findException(confirmation, toTruePreview(preview), key) !== null)
      world.truth.mistakenHolds.add(`${action.lock} ${key.hold}`);
  for (const exception of exceptions) score.count(`excepted deletion: ${exception}`);
}

/** On a node that the preview could not read, an older key with a shown expiry counts too. */
function isPreviewed(world: World, preview: TruePreview, key: TrueKey): boolean {
  const { unread, from, shown } = preview;
  if (isOfShownHold(world, preview, key)) return true;
  return unread.includes(key.node) && key.createdAt < from && shown.some((each) => hasSameEnd(each, key));
}

/** Without a watch, a later hold could have had such a key, so it must stay even if none did. */
function checkSkipped({ world, report, action, skipsUnverifiable }: Confirmation): void {
  if (!skipsUnverifiable || !(action.isDirect || world.history.isPolled)) return;
  // A revoke's marker is unique.
  const key = action.changed.find(
    ({ expiresAt, value }) => !Number.isFinite(expiresAt) && !value.startsWith("revoked:"),
  );
  if (key !== undefined && world.findSetup(action.lock).value === "constant")
    report("wrong deletion", "an unwatched key that a search was to skip", key);
}

/** The cases of "Reused values" in docs/limits.md that a history can have, and no others. */
function findException(confirmation: Confirmation, previewed: TruePreview, key: TrueKey): string | null {
  const { world, preview, action, isFinishing } = confirmation;
  const { truth, history } = world;
  const own = previewed.shown.find(({ node }) => node === key.node);
  const isRestored = key.createdAt < previewed.from;
  if (action.unguarded.some(({ node, sentAt }) => node === key.node && sentAt <= key.createdAt))
    return "a handover just before an unguarded change";
  if (isRestored && (own === undefined || truth.wasVisible(key.node, previewed.from, action.until))) return null;
  const beganWatched =
    !isRestored &&
    !history.isPolled &&
    !action.isDirect &&
    key.createdAt > truth.consoleStartedAt &&
    truth.wasVisible(key.node, key.createdAt - NOTICE_MS, key.createdAt + NOTICE_MS);
  const isSameEnd = previewed.shown.some((each) => hasSameEnd(each, key));
  const { value } = world.findSetup(action.lock);
  if (isSameEnd && !beganWatched) return "the same end, without a watch";
  // Only a confirmation of a value that does not look unique is guarded. Finish has readings of the old key, so only a
  // handover that arrives with its deletion is hidden from it.
  const isHidden = isFinishing
    ? action.changed.some((each) => each === key && each.changedAt === key.createdAt)
    : value === "token-like" || own === undefined || !truth.wasVisible(key.node, previewed.from, action.until);
  if (isSameEnd && isHidden && beganAtRelease(world, action.lock, key))
    return "the same end, and acquired with the release";
  if (isFinishing && !beganWatched && mayPassAsRenewed(world, previewed, key))
    return "a similar end, on an unread node";
  if (isFinishing || own === undefined) return null;
  // The watch can have lasted if each gap began before the shown key, or only during the confirmation.
  const mayHaveLasted =
    !history.isPolled &&
    !action.isDirect &&
    truth.gaps.every(({ nodes, from }) => !nodes.includes(key.node) || from <= own.createdAt || from >= action.from);
  const mayHaveBeenWatched = beganWatched || (!isRestored && mayHaveLasted);
  if (mayHaveBeenWatched && !isSameEnd && value !== "constant" && truth.mergedAt.has(key.createdAt))
    return "a handover that was reported as one write";

  if (!(history.isPolled || action.isDirect)) return null;
  if (value === "token-like" && action.verb === "revoke") return "a revoke of a reused token, without a watch";
  const hasNoTtl = !Number.isFinite(key.expiresAt) && !Number.isFinite(own.expiresAt);
  return hasNoTtl && (value === "token-like" || preview.isDirect === action.isDirect)
    ? "no TTL, without a watch"
    : null;
}

/** Whether a key on a node that the preview could not read ends within a second of a key of the previewed hold. */
function mayPassAsRenewed({ truth }: World, { lock, unread, shown }: TruePreview, key: TrueKey): boolean {
  const ends = truth.ends.get(`${lock} ${key.fingerprint}`) ?? [];
  const isSimilar = ({ hold, expiresAt }: TrueKey) =>
    shown.some((each) => each.hold === hold) && Math.abs(expiresAt - key.expiresAt) <= SIMILAR_END_MS;
  return unread.includes(key.node) && ends.some(isSimilar);
}

/** Whether a key was written in the millisecond in which another was released or force-expired. */
function beganAtRelease({ simulation, truth, now }: World, lock: string, { createdAt }: TrueKey): boolean {
  const trueTime = simulation.trueTime() - now + createdAt;
  return (
    simulation.truth.some(({ resource, releasedAt }) => resource === lock && releasedAt === trueTime) ||
    truth.removals.some((each) => each.lock === lock && each.changedAt === createdAt)
  );
}

/** A preview of these keys must say so if one was written after a force-expire. */
export function checkWarning(world: World, report: Report, preview: Exchange, keys: readonly TrueKey[]): void {
  const { lock, from, answer } = preview;
  const earlier = world.truth.removals.filter((each) => each.lock === lock && each.at <= from);
  const successor = keys.find(
    (key) =>
      !isMarker(key.value) &&
      earlier.some(({ changedAt }) => changedAt <= key.createdAt) &&
      !isTrulyOld(world, lock, key, from),
  );
  if (successor === undefined || answer?.situation === undefined) return;
  if (listStatements(answer.situation).some(({ kind }) => kind === "successor")) return;
  if (!wasWatched(world, successor, preview) && hasTwin(world, lock, successor)) return;
  report("missing warning", "a successor", successor);
}

/** Whether a later hold has the value and end of old keys, or a restored key may have a quorum with unread nodes. */
function mayHaveLaterTwin(world: World, { lock, before, from, until }: Exchange, shown: readonly TrueKey[]): boolean {
  const twins = before.filter((key) =>
    shown.some(
      (old) => old.fingerprint === key.fingerprint && Math.abs(old.expiresAt - key.expiresAt) <= SIMILAR_END_MS,
    ),
  );
  if (twins.some((key) => !isTrulyOld(world, lock, key, from))) return true;
  const isRestored = ({ node, createdAt }: TrueKey) =>
    world.truth.removals.some((each) => each.lock === lock && each.at >= createdAt && each.nodes.includes(node));
  const possible = world.simulation.masters.filter(
    ({ id }) => twins.some(({ node }) => node === id) || !world.truth.wasVisible(id, from, until),
  );
  return twins.some(isRestored) && possible.length >= quorumOf(world.history.nodeCount);
}

/** A dead holder's unchanged keys go at the first try. So do those of a holder that renews, if they are watched. */
function checkRefusal({ world, score, report, preview, action, isFinishing }: Confirmation): void {
  const shown = listShownKeys(preview);
  const findNow = ({ node }: TrueKey) => action.before.find((key) => key.node === node);
  const isVisible = ({ node }: TrueKey) => wasReached(world, action, node);
  const isGone = (key: TrueKey) => action.changed.some(({ node }) => node === key.node);
  const isLasting = (key: TrueKey) => key.expiresAt > action.until;
  const wasWritten = world.truth.listWrites(action.lock, action.body.fingerprint).some(({ at }) => at >= preview.from);
  const wasRemoved = [...world.truth.removals, ...world.truth.revokes].some(
    ({ lock, at }) => lock === action.lock && at >= preview.from && (at !== action.until || !shown.some(isGone)),
  );
  // A snapshot can bring back the keys of a hold that has ended.
  const previewedAt = world.simulation.trueTime() - world.now + preview.from;
  if (
    world.simulation.truth.some(
      ({ resource, releasedAt }) => resource === action.lock && (releasedAt ?? 0) >= previewedAt,
    )
  )
    return;
  if (shown.length === 0 || !shown.every(isVisible) || wasRemoved) return;
  const isUnbroken = shown.every(({ node }) => world.truth.wasVisible(node, preview.from, action.until));
  if (!shown.every((key) => isSameKey(key, findNow(key)) && isLasting(key)) || wasWritten) {
    const isRenewed = shown.every((key) => key.hold === findNow(key)?.hold);
    const isTracked = !action.isDirect && !world.history.isPolled && isUnbroken;
    const hasToken = ["engine", "unique", "uuid", "token-like"].includes(world.findSetup(action.lock).value);
    if (isRenewed && isTracked && hasToken && !isFinishing)
      score.countAnswer("a renewing lock goes", shown.every(isGone));
    return;
  }
  const isTaken = (key: TrueKey) =>
    isGone(key) ||
    !isSameKey(
      key,
      action.after.find(({ node }) => node === key.node),
    );
  if (shown.every(isTaken)) {
    score.count("unchanged keys that went at the first try");
    return;
  }
  if (!isUnbroken && shown.some(({ expiresAt }) => !Number.isFinite(expiresAt))) {
    score.count("excepted refusal: no TTL, and the watch broke");
    return;
  }
  const canRepeat = ["worker", "constant"].includes(world.findSetup(action.lock).value);
  if (action.isDirect && !preview.isDirect && canRepeat && shown.some(({ expiresAt }) => !Number.isFinite(expiresAt))) {
    score.count("excepted refusal: no TTL, and a command lacks the console's watch");
    return;
  }
  const hasBrokenOff = !shown.every(({ node }) => wasReached(world, preview, node));
  if (hasBrokenOff) {
    score.count("excepted refusal: a node failed during the preview");
    return;
  }
  const isLaterHold = shown.some(({ hold }) => world.truth.mistakenHolds.has(`${action.lock} ${hold}`));
  if (isFinishing && (isLaterHold || mayHaveLaterTwin(world, action, shown))) {
    score.count("excepted refusal: a later hold may have the same value and end");
    return;
  }
  report(
    "needless refusal",
    isFinishing ? "unchanged old keys" : "unchanged keys",
    action.error ?? action.answer?.nodes,
  );
}
