import { useId, useState } from "react";
import type { BulkItem, BulkReport, TakeAwayVerb } from "@/lib/web";
import { Button } from "../../ui/button";
import { Dialog, DialogActions } from "../../ui/dialog";
import { BulkPreview } from "./bulk-preview";
import { BulkResult } from "./bulk-result";
import { OUTCOME_LOOKS } from "./bulk-words";
import { useBulkRun } from "./use-bulk-run";

type Props = {
  readonly verb?: TakeAwayVerb;
  /** The selected locks. A new array starts another dry run. */
  readonly items: readonly BulkItem[];
  readonly onLookAgain: () => void;
  /** Called with the ids of locks that another try would not change. */
  readonly onDone: (ids: readonly string[]) => void;
  readonly onClose: () => void;
};

const DESCRIPTIONS: Readonly<Record<TakeAwayVerb, string>> = {
  "force-expire":
    "Deletes exactly the tokens that were selected, on every node at once, whatever their holders are doing.",
  revoke: "The holders can no longer extend the locks, and nobody else gets one before its time is up.",
};

/** Frees or revokes many locks: dry run, confirmation and result. */
export function BulkDialog({ verb = "force-expire", items, onLookAgain, onDone, onClose }: Props) {
  const { step, act } = useBulkRun(verb, items, (reports) => onDone(finished(reports)));
  const locks = items.length === 1 ? "1 lock" : `${items.length.toLocaleString("en-US")} locks`;
  return (
    <Dialog
      title={verb === "revoke" ? `Revoke ${locks}` : `Force-expire ${locks}`}
      description={DESCRIPTIONS[verb]}
      // While it runs it stays open, so that the result is seen.
      onOpenChange={(isOpen) => !isOpen && step.kind !== "running" && onClose()}
    >
      <div className="grid grid-cols-[minmax(0,1fr)] gap-4">
        {step.kind === "looking" && (
          <BulkProgress label="Asking every node what would happen…" done={step.done} total={items.length} />
        )}
        {step.kind === "deciding" && (
          <BulkPreview verb={verb} plan={step.plan} onAct={(reason) => void act(reason)} onLookAgain={onLookAgain} />
        )}
        {step.kind === "running" && <Running verb={verb} total={step.total} stop={step.stop} />}
        {step.kind === "done" && <BulkResult reports={step.reports} />}
      </div>
    </Dialog>
  );
}

type RunningProps = { readonly verb: TakeAwayVerb; readonly total: number; readonly stop: AbortController };

function Running({ verb, total, stop }: RunningProps) {
  const [isStopping, setIsStopping] = useState(false);
  const end = () => {
    stop.abort();
    setIsStopping(true);
  };
  return (
    <>
      <p role="status" className="font-semibold">
        {verb === "revoke" ? "Revoking" : "Force-expiring"} {total.toLocaleString("en-US")}…
      </p>
      <DialogActions>
        <Button disabledReason={isStopping ? "it ends after the locks in progress" : null} onClick={end}>
          {isStopping ? "Stopping…" : "Stop"}
        </Button>
      </DialogActions>
    </>
  );
}

function finished(reports: readonly BulkReport[]): readonly string[] {
  return reports.filter(({ outcome }) => !OUTCOME_LOOKS[outcome].isWorthRetry).map(({ item }) => item.id);
}

type ProgressProps = { readonly label: string; readonly done: number; readonly total: number };

function BulkProgress({ label, done, total }: ProgressProps) {
  const id = useId();
  return (
    <div className="grid gap-1.5 pb-5">
      <label htmlFor={id} className="font-semibold">
        <span role="status">{label}</span>
      </label>
      <progress
        id={id}
        max={total}
        value={done}
        className="h-2.5 w-full appearance-none overflow-hidden rounded-full bg-track [&::-moz-progress-bar]:bg-accent [&::-webkit-progress-bar]:bg-track [&::-webkit-progress-value]:bg-accent"
      />
      <p className="text-[13px] text-mute tabular-nums">
        {done.toLocaleString("en-US")} of {total.toLocaleString("en-US")}
      </p>
    </div>
  );
}
