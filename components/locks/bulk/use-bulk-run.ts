import { useEffect, useState } from "react";
import { type BulkItem, type BulkReport, bulkTakeAway, type TakeAwayVerb } from "@/lib/web";
import { useWarningBeforeLeaving } from "../../ui/use-warning-before-leaving";

export type BulkStep =
  | { readonly kind: "looking"; readonly done: number }
  | { readonly kind: "deciding"; readonly plan: BulkPlan }
  | { readonly kind: "running"; readonly total: number; readonly stop: AbortController }
  | { readonly kind: "done"; readonly reports: readonly BulkReport[] };

/** Result of the dry run. */
export interface BulkPlan {
  readonly doable: readonly BulkReport[];
  readonly leftAlone: readonly BulkReport[];
}

interface BulkRun {
  readonly step: BulkStep;
  readonly act: (reason: string) => Promise<void>;
}

/** The API requires a reason. A dry run is not recorded. */
const DRY_RUN_REASON = "dry run: what would happen";

/**
 * Takes many locks from their holders, after a dry run.
 *
 * @param items a new array starts another dry run
 */
export function useBulkRun(
  verb: TakeAwayVerb,
  items: readonly BulkItem[],
  onEnd: (reports: readonly BulkReport[]) => void,
): BulkRun {
  const [step, setStep] = useState<BulkStep>({ kind: "looking", done: 0 });
  useEffect(() => {
    const look = new AbortController();
    let done = 0;
    setStep({ kind: "looking", done });
    const onReports = (reports: readonly BulkReport[]) => {
      done += reports.length;
      if (!look.signal.aborted) setStep({ kind: "looking", done });
    };
    const options = { reason: DRY_RUN_REASON, dryRun: true };
    void bulkTakeAway(verb, items, options, { signal: look.signal, onReports }).then((reports) => {
      if (!look.signal.aborted) setStep({ kind: "deciding", plan: planOf(reports) });
    });
    return () => look.abort();
  }, [verb, items]);
  useWarningBeforeLeaving(step.kind === "running");

  const act = async (reason: string) => {
    if (step.kind !== "deciding") return;
    const { doable, leftAlone } = step.plan;
    const stop = new AbortController();
    setStep({ kind: "running", total: doable.length, stop });
    const targets = doable.map(({ item, answer }) => ({ ...item, expiry: answer?.expiry }));
    const reports = await bulkTakeAway(verb, targets, { reason, dryRun: false }, { signal: stop.signal });
    const all = [...reports, ...leftAlone];
    setStep({ kind: "done", reports: all });
    onEnd(all);
  };
  return { step, act };
}

export function planOf(preview: readonly BulkReport[]): BulkPlan {
  const isDoable = ({ outcome }: BulkReport) => ["expired", "revoked", "partial"].includes(outcome);
  return { doable: preview.filter(isDoable), leftAlone: preview.filter((report) => !isDoable(report)) };
}
