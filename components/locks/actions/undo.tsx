import { type ComponentProps, type ReactNode, useState } from "react";
import { countOf, readableKey } from "@/lib/contract";
import { sendUndo, type UndoItem, type UndoResult } from "@/lib/web";
import { Button } from "../../ui/button";
import { CloseButton, Dialog, DialogActions } from "../../ui/dialog";
import { closeOverlay, openOverlay } from "../../ui/overlay";
import { useWarningBeforeLeaving } from "../../ui/use-warning-before-leaving";
import { useBlockedReason } from "../use-blocked-reason";
import { Progress } from "./progress";

/** The removed keys that the console can restore. */
type Props = { readonly items: readonly UndoItem[] };

type Step =
  | { readonly kind: "asking" }
  | { readonly kind: "running"; readonly done: number; readonly stop: AbortController }
  | { readonly kind: "done"; readonly results: readonly UndoResult[] };

const NAMES_MAX = 20;

/** Shows nothing without `items`. */
export function UndoButton({ items, size }: Props & Pick<ComponentProps<typeof Button>, "size">): ReactNode {
  const blocked = useBlockedReason(items.length === 1 ? items[0]?.resource : undefined);
  if (items.length === 0) return null;
  return (
    <Button size={size} disabledReason={blocked} onClick={() => openOverlay(<UndoDialog items={items} />)}>
      {items.length === 1 ? "Undo…" : `Undo for ${countOf(items.length, "key")}…`}
    </Button>
  );
}

function UndoDialog({ items }: Props): ReactNode {
  const [step, setStep] = useState<Step>({ kind: "asking" });
  useWarningBeforeLeaving(step.kind === "running");
  const restore = async (): Promise<void> => {
    const stop = new AbortController();
    const onProgress = (done: number): void => setStep({ kind: "running", done, stop });
    onProgress(0);
    setStep({ kind: "done", results: await sendUndo(items, { signal: stop.signal, onProgress }) });
  };
  return (
    <Dialog
      title={`Undo the removal of ${countOf(items.length, "key")}`}
      description="Restores the value and the original expiry, unless this console no longer has its copy, the key exists or the console saw a later write."
      onClose={() => step.kind !== "running" && closeOverlay()}
    >
      {step.kind === "asking" && (
        <>
          <p className="wrap-anywhere font-mono text-[13px]">{listNames(items)}</p>
          <p className="mt-3 rounded-lg bg-risk-soft px-3.5 py-2.5">
            A restored lock blocks others again, and a restored session is valid again.
          </p>
          <DialogActions>
            <CloseButton>Cancel</CloseButton>
            <Button look="primary" onClick={restore}>
              Restore
            </Button>
          </DialogActions>
        </>
      )}
      {step.kind === "running" && <Progress label="Restoring…" total={items.length} {...step} />}
      {step.kind === "done" && <UndoSummary results={step.results} />}
    </Dialog>
  );
}

function UndoSummary({ results }: { readonly results: readonly UndoResult[] }): ReactNode {
  const failed = results.filter(({ problem }) => problem !== null);
  const restored = results.length - failed.length;
  return (
    <>
      <div
        role={failed.length === 0 ? "status" : "alert"}
        className={`wrap-anywhere grid gap-2 rounded-lg px-3.5 py-3 ${failed.length === 0 ? "bg-ok-soft" : "bg-risk-soft"}`}
      >
        <p className="font-semibold">
          Restored {failed.length > 0 && `${restored.toLocaleString("en-US")} of `}
          {countOf(results.length, "key")}
        </p>
        {[...Map.groupBy(failed, ({ problem }) => problem)].map(([problem, own]) => (
          <p key={problem}>
            <span className="font-mono text-[13px]">{listNames(own)}</span>: {problem}
          </p>
        ))}
      </div>
      <DialogActions>
        <CloseButton look="primary" autoFocus>
          Done
        </CloseButton>
      </DialogActions>
    </>
  );
}

function listNames(keys: readonly { readonly resource: string }[]): string {
  const names = keys.slice(0, NAMES_MAX).map(({ resource }) => readableKey(resource));
  const rest = keys.length - names.length;
  return names.join(", ") + (rest > 0 ? ` and ${rest.toLocaleString("en-US")} more` : "");
}
