// Keeps an open preview up to date. Each lock keeps the hold of its first preview, so that a later holder never becomes a target.

import { type BulkItem, type BulkReport, readLock } from "@/lib/web";
import { isApplied, OUTCOME_LOOKS } from "./outcomes";

type Reports = readonly BulkReport[];

/** A preview is repeated after this time, plus a share for each lock so that a large one does not load the nodes. */
const REFRESH_MS = 2000;
const REFRESH_PER_LOCK_MS = 20;

/** The hold that a preview found, as the action identifies it. */
export function toTarget({ item, answer }: BulkReport): BulkItem {
  return { ...item, expiry: answer?.expiry, holdId: answer?.holdId };
}

/** Milliseconds until the preview is repeated; null if nothing in it can change. */
export function getRefreshDelayMs(preview: Reports): number | null {
  const canChange = preview.some(isRepeatable) || findEndedHold(preview) !== undefined;
  return canChange ? REFRESH_MS + REFRESH_PER_LOCK_MS * preview.length : null;
}

/** The reports of a first dry run, marked so that their times count down. */
export function markLive(preview: Reports): Reports {
  return preview.map((report) => (isRepeatable(report) ? { ...report, isLive: true } : report));
}

/** The next state of a preview. Locks can only drop out of it. */
export async function refreshPreview(
  preview: Reports,
  send: (items: readonly BulkItem[]) => Promise<Reports>,
): Promise<Reports> {
  const ended = findEndedHold(preview);
  if (ended !== undefined) return [await checkForNewHold(ended)];
  const sent = await send(preview.filter(isRepeatable).map(toTarget));
  const reports = new Map(sent.map((report) => [report.item.id, report]));
  return preview.map((old) => (isRepeatable(old) ? update(old, reports.get(old.item.id)) : old));
}

/** Without a hold ID, another dry run could find a later hold. */
function isRepeatable(report: BulkReport): boolean {
  return isApplied(report) && report.answer?.holdId !== undefined;
}

function findEndedHold([first, ...others]: Reports): BulkReport | undefined {
  return others.length === 0 && first?.outcome === "gone" ? first : undefined;
}

function update(old: BulkReport, report: BulkReport | undefined): BulkReport {
  // A failed request says nothing about the lock.
  if (report === undefined || (!isApplied(report) && OUTCOME_LOOKS[report.outcome].isWorthRetry))
    return { ...old, isLive: false };
  const { expiry, holdId } = old.answer ?? {};
  // A checkbox stays once it was shown, so that no choice is hidden.
  const activeHolder = report.answer?.activeHolder ?? old.answer?.activeHolder;
  const mayBeData = report.answer?.mayBeData ?? old.answer?.mayBeData;
  const answer = report.answer && { ...report.answer, expiry, holdId, activeHolder, mayBeData };
  return { ...report, item: old.item, answer, isLive: true };
}

async function checkForNewHold(ended: BulkReport): Promise<BulkReport> {
  const lock = await readLock(ended.item.id).catch(() => null);
  if (lock?.holder == null) return ended;
  const message = "The previewed hold has ended, and the lock was acquired again. Nothing was changed.";
  return { ...ended, outcome: "changed", error: { code: "lock_changed", message } };
}
