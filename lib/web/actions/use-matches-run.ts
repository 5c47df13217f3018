import { useEffect, useState } from "react";
import {
  applyPlan,
  type ListFilter,
  listQuery,
  type MatchesPlan,
  type MatchesPreview,
  previewMatches,
} from "@/lib/contract";
import { describeError } from "../requests/api-error";
import { call } from "../requests/request";
import type { RemovalVerb } from "./actions";
import { type BulkReport, sendBulkRemoval } from "./bulk";

type Preview = MatchesPreview<BulkReport>;

export type MatchesStep =
  | { readonly kind: "loading"; readonly done: number; readonly total: number }
  | { readonly kind: "failed"; readonly problem: string }
  | {
      readonly kind: "preview";
      readonly preview: Preview;
      readonly confirm: (plan: MatchesPlan, reason: string) => void;
    }
  | { readonly kind: "running"; readonly done: number; readonly total: number; readonly stop: AbortController }
  | {
      readonly kind: "done";
      readonly preview: readonly BulkReport[];
      readonly reports: readonly BulkReport[];
      readonly plan: MatchesPlan;
      readonly reason: string;
    };

/** Previews an action on the locks that match, then applies it to the confirmed holds. The preview is never repeated. */
export function useMatchesRun(verb: RemovalVerb, filter: ListFilter): MatchesStep {
  const [step, setStep] = useState<MatchesStep>({ kind: "loading", done: 0, total: 0 });
  useEffect(() => {
    const request = new AbortController();
    const show = (next: MatchesStep): void => {
      if (!request.signal.aborted) setStep(next);
    };
    const run = async ({ dryRuns }: Preview, plan: MatchesPlan, reason: string): Promise<void> => {
      const { targets } = plan;
      const stop = new AbortController();
      const onProgress = (done: number): void => show({ kind: "running", done, total: targets.length, stop });
      onProgress(0);
      const reports = await applyPlan(plan, reason, (items, options) =>
        sendBulkRemoval(verb, items, options, { signal: stop.signal, onProgress }),
      );
      const preview = targets.flatMap(({ resource }) => dryRuns.get(resource) ?? []);
      show({ kind: "done", preview, reports, plan, reason });
    };
    const { signal } = request;
    const onProgress = (done: number, total: number): void => show({ kind: "loading", done, total });
    previewMatches(Object.fromEntries(new URLSearchParams(listQuery(filter))), {
      list: (query) => call("GET /locks", { query }),
      send: (items, options) => sendBulkRemoval(verb, items, options, { signal, onProgress }),
      signal,
    }).then(
      (preview) => show({ kind: "preview", preview, confirm: (plan, reason) => void run(preview, plan, reason) }),
      (cause) => show({ kind: "failed", problem: `The preview failed. ${describeError(cause)}` }),
    );
    return () => request.abort();
  }, [verb, filter]);
  return step;
}
