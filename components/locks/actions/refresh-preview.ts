// Keeps an open preview up to date. Each lock keeps the hold of its first preview, so that a later holder never becomes a target.

import { DRY_RUN } from "@/lib/contract";
import { type BulkItem, type BulkReport, readLock } from "@/lib/web";
import { isApplied, OUTCOME_LOOKS } from "./outcomes";

type Reports = readonly BulkReport[];

/** A preview is repeated after this time, plus a share for each lock so that a large one does not load the nodes. */
const REFRESH_MS = 2000;
const REFRESH_PER_LOCK_MS = 20;

/** The holds that the preview found, as the action identifies them. */
export function listTargets(preview: Reports): BulkItem[] {
  return preview
    .filter(isApplied)
    .map(({ item, answer }) => ({ ...item, expiry: answer?.expiry, holdId: answer?.holdId }));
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
  send: (items: readonly BulkItem[], options: typeof DRY_RUN) => Promise<Reports>,
): Promise<Reports> {
  const ended = findEndedHold(preview);
  if (ended !== undefined) return [await checkForNewHold(ended)];
  const sent = await send(listTargets(preview.filter(isRepeatable)), DRY_RUN);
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
  // The hold may go on, so it stays a target for the override.
  if (report.isInDoubt) return { ...old, isLive: false, isInDoubt: true };
  const answer = report.answer && { ...report.answer, expiry: old.answer?.expiry, holdId: old.answer?.holdId };
  return { ...report, item: old.item, answer, isLive: true };
}

async function checkForNewHold(ended: BulkReport): Promise<BulkReport> {
  const lock = await readLock(ended.item.id).catch(() => null);
  if (lock?.holder == null) return ended;
  const message = "The previewed hold has ended, and the lock was acquired again. Nothing was changed.";
  return { ...ended, outcome: "changed", error: { code: "lock_changed", message } };
}
