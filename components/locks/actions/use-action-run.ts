import { useEffect, useState } from "react";
import { DRY_RUN, type LockStatusKind } from "@/lib/contract";
import { type BulkItem, type BulkReport, type RemovalVerb, sendBulkRemoval, sendRemoval } from "@/lib/web";
import { useWarningBeforeLeaving } from "../../ui/use-warning-before-leaving";
import { isApplied } from "./outcomes";
import { getRefreshDelayMs, markLive, refreshPreview } from "./refresh-preview";

type Reports = readonly BulkReport[];

type Step =
  | { readonly kind: "loading"; readonly done: number }
  | {
      readonly kind: "preview";
      readonly preview: Reports;
      /** The first dry run found a lock to change, which may have ended since. */
      readonly hadTargets: boolean;
      /** A confirmation of this preview was refused, and another can override that. */
      readonly wasRefused?: true;
    }
  | { readonly kind: "running"; readonly total: number; readonly stop: AbortController }
  | { readonly kind: "done"; readonly preview: Reports; readonly reports: Reports };

interface ActionRun {
  readonly step: Step;
  /** @param others the previewed locks that are not among the targets */
  readonly confirm: (reason: string, targets: readonly BulkItem[], others: Reports) => Promise<void>;
}

/** The operator chose these locks, so the preview shows each one. */
const PREVIEW = { ...DRY_RUN, statuses: "any" } as const;

const sendEach: typeof sendBulkRemoval = (verb, items, options) =>
  Promise.all(items.map((item) => sendRemoval(verb, item, options)));

/** Previews an action, then applies it to the holders that the preview found. A new `items` array starts over. */
export function useActionRun(
  verb: RemovalVerb,
  items: readonly BulkItem[],
  statuses: LockStatusKind[] | undefined,
  onEnd: (reports: Reports) => void,
): ActionRun {
  const [step, setStep] = useState<Step>({ kind: "loading", done: 0 });
  // One lock must not appear as a bulk action in the audit log, but only a bulk action checks the status.
  const send = items.length <= 1 && statuses === undefined ? sendEach : sendBulkRemoval;
  useEffect(() => {
    const request = new AbortController();
    setStep({ kind: "loading", done: 0 });
    const onProgress = (done: number): void => {
      if (!request.signal.aborted) setStep({ kind: "loading", done });
    };
    void send(verb, items, PREVIEW, { signal: request.signal, onProgress }).then((preview) => {
      if (!request.signal.aborted)
        setStep({ kind: "preview", preview: markLive(preview), hadTargets: preview.some(isApplied) });
    });
    return () => request.abort();
  }, [send, verb, items]);
  useEffect(() => {
    if (step.kind !== "preview" || !step.hadTargets) return;
    const delayMs = getRefreshDelayMs(step.preview);
    if (delayMs === null) return;
    const request = new AbortController();
    const { signal } = request;
    const refresh = async (): Promise<void> => {
      const preview = await refreshPreview(step.preview, (targets) => send(verb, targets, PREVIEW, { signal }));
      setStep((current) => (current === step && !signal.aborted ? { ...step, preview } : current));
    };
    const timer = setTimeout(refresh, delayMs);
    return () => {
      clearTimeout(timer);
      request.abort();
    };
  }, [send, verb, step]);
  useWarningBeforeLeaving(step.kind === "running");

  const confirm: ActionRun["confirm"] = async (reason, targets, others) => {
    if (step.kind !== "preview") return;
    const { preview } = step;
    const stop = new AbortController();
    setStep({ kind: "running", total: targets.length, stop });
    // A holder that has reconnected since the preview has recovered, even if its lock is still overdue.
    const wereClosed = preview.filter(isApplied).every(({ answer }) => answer?.connection?.status === "closed");
    const limits =
      statuses === undefined
        ? { statuses: "any" as const }
        : { statuses, skipConnected: wereClosed, includeClosed: wereClosed };
    const sent = await send(verb, targets, { reason, dryRun: false, ...limits }, { signal: stop.signal });
    const reports = [...sent, ...others];
    const [only] = reports.length === 1 ? reports : [];
    if (only?.doubt === "active_holder" || (only?.doubt === "working" && send === sendEach)) {
      const { activeHolder, expiry, isLock } = only.item;
      const added = only.doubt === "working" ? { atOnce: true as const } : { activeHolder };
      const again = preview.map((report) => ({ ...report, item: { ...report.item, expiry, isLock, ...added } }));
      return setStep({ kind: "preview", preview: again, hadTargets: true, wasRefused: true });
    }
    setStep({ kind: "done", preview, reports });
    onEnd(reports);
  };
  return { step, confirm };
}
