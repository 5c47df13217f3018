import { useEffect, useState } from "react";
import { DRY_RUN, type LockStatusKind } from "@/lib/contract";
import { type BulkItem, type BulkReport, bulkTakeAway, type TakeAwayVerb, takeAway } from "@/lib/web";
import { useWarningBeforeLeaving } from "../../ui/use-warning-before-leaving";
import { isApplied, OUTCOME_LOOKS } from "./outcomes";

type Reports = readonly BulkReport[];

type Step =
  | { readonly kind: "loading"; readonly done: number }
  | { readonly kind: "preview"; readonly preview: Reports }
  | { readonly kind: "running"; readonly total: number; readonly stop: AbortController }
  | { readonly kind: "done"; readonly preview: Reports; readonly reports: Reports };

interface ActionRun {
  readonly step: Step;
  readonly confirm: (reason: string, ignoresExpiry: boolean) => Promise<void>;
}

/** A bulk preview is repeated after this time, plus a share for each lock so that a large one does not load the nodes. */
const REFRESH_MS = 2000;
const REFRESH_PER_LOCK_MS = 20;

const sendEach: typeof bulkTakeAway = (verb, items, options) =>
  Promise.all(items.map((item) => takeAway(verb, item, options)));

const listTargets = (preview: Reports): BulkItem[] =>
  preview.filter(isApplied).map(({ item, answer }) => ({ ...item, expiry: answer?.expiry, holdId: answer?.holdId }));

/** Locks can only drop out: each keeps the hold of its first preview, so that a later holder never becomes a target. */
async function refreshPreview(verb: TakeAwayVerb, preview: Reports, signal: AbortSignal): Promise<Reports> {
  const targets = listTargets(preview);
  const reports = new Map((await bulkTakeAway(verb, targets, DRY_RUN, { signal })).map((each) => [each.item.id, each]));
  return preview.map((old) => {
    const report = reports.get(old.item.id);
    // A failed request says nothing about the lock.
    if (report === undefined || (!isApplied(report) && OUTCOME_LOOKS[report.outcome].isWorthRetry)) return old;
    return { ...report, item: old.item, answer: report.answer && { ...report.answer, expiry: old.answer?.expiry } };
  });
}

/** Previews an action, then applies it to the holders that the preview found. A new `items` array starts over. */
export function useActionRun(
  verb: TakeAwayVerb,
  items: readonly BulkItem[],
  statuses: LockStatusKind[] | undefined,
  onEnd: (reports: Reports) => void,
): ActionRun {
  const [step, setStep] = useState<Step>({ kind: "loading", done: 0 });
  // One lock must not appear as a bulk action in the audit log, but only a bulk action checks the status.
  const send = items.length === 1 && statuses === undefined ? sendEach : bulkTakeAway;
  useEffect(() => {
    const request = new AbortController();
    setStep({ kind: "loading", done: 0 });
    const onProgress = (done: number): void => {
      if (!request.signal.aborted) setStep({ kind: "loading", done });
    };
    void send(verb, items, DRY_RUN, { signal: request.signal, onProgress }).then((preview) => {
      if (!request.signal.aborted) setStep({ kind: "preview", preview });
    });
    return () => request.abort();
  }, [send, verb, items]);
  useEffect(() => {
    if (step.kind !== "preview" || step.preview.length < 2 || !step.preview.some(isApplied)) return;
    const request = new AbortController();
    const refresh = async (): Promise<void> => {
      const preview = await refreshPreview(verb, step.preview, request.signal);
      setStep((current) => (current === step && !request.signal.aborted ? { kind: "preview", preview } : current));
    };
    const timer = setTimeout(refresh, REFRESH_MS + REFRESH_PER_LOCK_MS * step.preview.length);
    return () => {
      clearTimeout(timer);
      request.abort();
    };
  }, [verb, step]);
  useWarningBeforeLeaving(step.kind === "running");

  const confirm: ActionRun["confirm"] = async (reason, ignoresExpiry) => {
    if (step.kind !== "preview") return;
    const { preview } = step;
    const targets = listTargets(preview).map((target) => (ignoresExpiry ? { ...target, expiry: "any" } : target));
    const stop = new AbortController();
    setStep({ kind: "running", total: targets.length, stop });
    // A holder that has reconnected since the preview has recovered, even if its lock is still overdue.
    const wereClosed = preview.filter(isApplied).every(({ answer }) => answer?.connection?.status === "closed");
    const holders = statuses !== undefined && wereClosed ? { skipConnected: true, includeClosed: true } : {};
    const sent = await send(verb, targets, { reason, dryRun: false, statuses, ...holders }, { signal: stop.signal });
    const reports = [...sent, ...preview.filter((report) => !isApplied(report))];
    setStep({ kind: "done", preview, reports });
    onEnd(reports);
  };
  return { step, confirm };
}
