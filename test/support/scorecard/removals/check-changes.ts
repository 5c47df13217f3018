// Compares what a confirmed removal changed with what its preview had shown: checks 1, 3 and 4.

import { listStatements } from "@/lib/contract";
import { quorumOf } from "@/lib/engine/core";
import type { Answer, Exchange } from "./requests";
import type { Check, Score } from "./score";
import { isMarker, isSameKey, type TrueKey, type TruePreview } from "./truth";
import type { World } from "./world";

/** A node compares expiry times with this tolerance. */
const SAME_END_MS = 1;
/** The console's readings of a TTL cannot tell ends apart that are this close. */
const SIMILAR_END_MS = 100;
/** The console has read a tracked key within this time of a write. */
const NOTICE_MS = 100;
/** A holder that has stopped for this long is no longer called alive or renewing. */
const DEAD_MS = 15_000;

/** The only deletion of a later hold that docs/limits.md allows. */
export const EXCEPTED_DELETION = "excepted deletion: the same value and end, which no watch has seen";

export type Report = (check: Check, kind: string, detail: unknown) => void;

export interface Confirmation {
  readonly world: World;
  readonly score: Score;
  readonly report: Report;
  readonly preview: Exchange;
  readonly action: Exchange;
  /** The operator was told that only old keys would go. */
  readonly isFinishing: boolean;
  /** The operator has accepted an active holder of this lock. */
  readonly acceptsActive: boolean;
}

export function checkChanges(confirmation: Confirmation): void {
  const { world, score, report, preview, action, isFinishing } = confirmation;
  score.count("confirmations");
  checkDeletions(confirmation);
  const removed = listShownKeys(preview).filter((key) => action.changed.some(({ hold }) => hold === key.hold));
  if (!isFinishing) checkWarning(world, score, report, preview, removed);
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
  if (world.truth.laterTargets.has(`${preview.lock} ${key.hold}`)) return true;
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

/** The engine's token is the same hold on every node. */
export function isSpared(world: World, { lock, shown, unread }: TruePreview, { node }: TrueKey): boolean {
  if (world.findSetup(lock).value === "engine") return false;
  return !unread.includes(node) && !shown.some((key) => key.node === node);
}

function hasSameEnd(one: TrueKey, other: TrueKey): boolean {
  return one.expiresAt === other.expiresAt || Math.abs(one.expiresAt - other.expiresAt) <= SAME_END_MS;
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
  const { world, score, report, preview, action, isFinishing, acceptsActive } = confirmation;
  for (const key of action.misdirected) report("wrong deletion", "a key on another server", key);
  const verdicts = action.changed.map((key) => {
    const verdict = (isFinishing ? judgeOldKey : judgeKey)(confirmation, key);
    if (verdict !== "right" && verdict !== "excepted") report("wrong deletion", verdict, key);
    return verdict;
  });
  score.count(EXCEPTED_DELETION, verdicts.includes("excepted"));
  if (isFinishing) return;
  const shown = listShownKeys(preview);
  const isLater = (key: TrueKey) => shown.every(({ hold }) => hold !== key.hold);
  if (acceptsActive) {
    world.truth.acceptedKeys.push(...action.changed);
    score.count("confirmations that accept an active holder");
    score.count("accepted: a later holder that was not seen to follow another", action.changed.some(isLater));
  }
  const unreached = action.after.filter(({ node }) => action.failed.includes(node));
  for (const key of [...action.changed, ...unreached].filter(isLater))
    if (["right", "excepted"].includes(judgeKey(confirmation, key)))
      world.truth.laterTargets.add(`${action.lock} ${key.hold}`);
}

/** @returns "right", "excepted", or what is wrong with changing this key */
function judgeKey(confirmation: Confirmation, key: TrueKey): string {
  const { world, preview, action, acceptsActive } = confirmation;
  if (key.fingerprint !== preview.body.fingerprint) return "another value";
  if (world.findSetup(action.lock).value === "engine" && !isMarker(key.value)) return "right";
  // A preview can read a node several times.
  const own = listShownKeys(preview).filter(({ node }) => node === key.node);
  if (own.length === 0) return "a key that was not shown";
  const isShownHold = own.some(({ hold }) => hold === key.hold);
  if (acceptsActive) return !isShownHold && wasSeenGone(confirmation, key) ? "a key that was seen gone" : "right";
  if (isShownHold) {
    if (!own.some((each) => hasSameEnd(each, key))) return "a key that was renewed since the preview";
    const isWatched = !action.isDirect && !world.history.isPolled;
    return Number.isFinite(key.expiresAt) || isWatched || isMarker(key.value)
      ? "right"
      : "an unwatched key without a TTL";
  }
  return isExcepted(confirmation, own, key) ? "excepted" : "a hold that began after the preview";
}

function judgeOldKey(confirmation: Confirmation, key: TrueKey): string {
  const { world, action } = confirmation;
  const previews = listConfirmed(world, action.lock, key, action.until).filter((each) => !isSpared(world, each, key));
  if (previews.some((each) => isOldFor(world, each, key))) return "right";
  const accepted = world.truth.acceptedKeys.filter(
    ({ lock, fingerprint }) => lock === key.lock && fingerprint === key.fingerprint,
  );
  const shown = [...previews.flatMap((each) => each.shown), ...accepted];
  return isExcepted(confirmation, shown, key) ? "excepted" : "a later hold's key as an old key";
}

/** Whether a later hold's key has the end of a shown key, and no watch can have seen it before it was changed. */
function isExcepted({ world, preview, action }: Confirmation, shown: readonly TrueKey[], key: TrueKey): boolean {
  if (!Number.isFinite(key.expiresAt) || !shown.some((each) => hasSameEnd(each, key))) return false;
  // A key from before the preview has come back with a restart or failover, which breaks the watch.
  if (key.createdAt < preview.from || !wasTracked(world, action, key.node, key.createdAt)) return true;
  const { isFull, movedTo } = world.findRouting(key.node);
  const canGuard = !isFull && !movedTo && world.truth.wasVisible(key.node, preview.from, action.until);
  return !canGuard && action.unguarded.some(({ node, sentAt }) => node === key.node && sentAt <= key.createdAt);
}

/** Whether the process that ran an exchange was tracking a node at some time. */
function wasTracked({ truth, history }: World, { isDirect }: Exchange, node: string, at: number): boolean {
  if (isDirect || history.isPolled || at <= truth.consoleStartedAt) return false;
  return truth.wasVisible(node, at - NOTICE_MS, at + NOTICE_MS);
}

/** Whether the key's value was absent after the preview, for long enough that the console has read that. */
function wasSeenGone(
  { world, preview, action }: Confirmation,
  { lock, node, fingerprint, createdAt }: TrueKey,
): boolean {
  if (world.truth.consoleStartedAt > preview.from) return false;
  const writes = world.truth.listWrites(lock, fingerprint).filter((write) => write.node === node);
  return world.truth.deletions
    .filter((each) => each.lock === lock && each.node === node && each.at > preview.until && each.at < createdAt)
    .filter(({ at }) => wasTracked(world, action, node, at) && at + NOTICE_MS < action.from)
    .some(({ at }) => !writes.some((write) => write.at >= at && write.at <= at + NOTICE_MS));
}

/** A preview of these keys must say so if one was written after a force-expire. */
export function checkWarning(
  world: World,
  score: Score,
  report: Report,
  preview: Exchange,
  keys: readonly TrueKey[],
): void {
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
  if (!wasWatched(world, successor, preview) && hasTwin(world, lock, successor))
    score.count("excepted statement: no warning of a successor with the same value and end, without a watch");
  else report("missing warning", "a successor", successor);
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

/**
 * Unchanged keys go at the first try if they have a TTL, or the console tracks their nodes. A dead holder needs no
 * accepting. An accepted holder's keys go whether or not it renews them.
 */
function checkRefusal({ world, score, report, preview, action, isFinishing, acceptsActive }: Confirmation): void {
  const { truth, simulation } = world;
  const { lock } = action;
  const shown = listShownKeys(preview);
  const findIn = (keys: readonly TrueKey[], { node }: TrueKey) => keys.find((key) => key.node === node);
  const isReached = ({ node }: TrueKey) => wasReached(world, preview, node) && wasReached(world, action, node);
  const isGone = (key: TrueKey) => findIn(action.changed, key) !== undefined;
  const wasRemoved = [...truth.removals, ...truth.revokes].some(
    (each) => each.lock === lock && each.at >= preview.from && (each.at !== action.until || !shown.some(isGone)),
  );
  // A snapshot can bring back the keys of a hold that has ended.
  const previewedAt = simulation.trueTime() - world.now + preview.from;
  const wasReleased = simulation.truth.some((each) => each.resource === lock && (each.releasedAt ?? 0) >= previewedAt);
  if (shown.length === 0 || !shown.every(isReached) || wasRemoved || wasReleased) return;
  if (!shown.every((key) => key.hold === findIn(action.before, key)?.hold && key.expiresAt > action.until)) return;
  const isTaken = (key: TrueKey) => isGone(key) || key.hold !== findIn(action.after, key)?.hold;
  const refuse = (kind: string) => report("needless refusal", kind, action.error ?? action.answer?.nodes);
  const writes =
    truth.ends.get(`${lock} ${action.body.fingerprint}`)?.filter((key) => key.writtenAt >= preview.from) ?? [];
  const wasWritten = writes.length > 0 || !shown.every((key) => isSameKey(key, findIn(action.before, key)));
  const isUnbroken = shown.every(({ node }) => truth.wasVisible(node, preview.from, action.until));

  if (acceptsActive && !isFinishing && isUnbroken && writes.every(({ createdAt }) => createdAt < preview.from)) {
    if (!shown.every(isTaken)) refuse("an accepted holder's keys");
    else if (wasWritten) score.count("renewed keys that went with their holder accepted");
  }
  const isGuardable = ({ node }: TrueKey) => Object.keys(world.findRouting(node)).length === 0;
  const isTracked = !action.isDirect && !world.history.isPolled && isUnbroken && shown.every(isGuardable);
  if (wasWritten || !(isTracked || shown.every(({ expiresAt }) => Number.isFinite(expiresAt)))) return;

  // Another process with the same value can renew a dead holder's keys.
  const writtenAt = truth.listWrites(lock, action.body.fingerprint).at(-1)?.at ?? 0;
  const stoppedAt = Math.max(writtenAt, ...shown.map(({ hold }) => truth.holders.get(hold)?.stoppedAt ?? 0));
  const isDead = stoppedAt < preview.from - DEAD_MS;
  const asked = preview.answer?.activeHolder;
  if (isDead && asked !== undefined && !isFinishing)
    report("needless refusal", "a dead holder must be accepted", asked);
  if (acceptsActive) return;
  const { activeHolder } = (action.error?.details ?? {}) as Pick<Answer, "activeHolder">;
  if (!isDead && activeHolder?.reason === "alive") return;
  if (shown.every(isTaken)) score.count("unchanged keys that went at the first try");
  else if (isFinishing && mayHaveLaterTwin(world, action, shown))
    score.count("excepted refusal: a later hold may have the same value and end");
  else refuse(isFinishing ? "unchanged old keys" : "unchanged keys");
}
