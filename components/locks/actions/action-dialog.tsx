import { type ReactNode, useEffect, useState } from "react";
import { countOf, type LockStatusKind, mayLackLocks } from "@/lib/contract";
import { type BulkItem, type RemovalVerb, useCluster } from "@/lib/web";
import { Button } from "../../ui/button";
import { CloseButton, Dialog, DialogActions } from "../../ui/dialog";
import { closeOverlay } from "../../ui/overlay";
import { useReasonFields } from "../../ui/reasoned-form";
import { ResourceName } from "../../ui/resource-name";
import { Problem } from "../../ui/states";
import { useAct } from "../../ui/use-act";
import { OutdatedValueWarnings } from "../outdated-value";
import { ActionForm } from "./action-form";
import { ActionResult } from "./action-result";
import { ACTIONS, isStillInUse, labelActivePreview, labelKeysPreview } from "./outcomes";
import { Progress } from "./progress";
import { explainWait, listNextTargets } from "./targets";
import { useActionRun } from "./use-action-run";

type Props = {
  readonly verb: RemovalVerb;
  /** Fixed when the operator chose them, so that the action never hits a later holder. A new array starts over. */
  readonly items: readonly BulkItem[];
  /** If given, a lock with any other status is skipped. */
  readonly statuses?: LockStatusKind[];
  /** The reason of an earlier attempt. */
  readonly reason?: string;
  /** Called with the IDs of the locks that a retry would not change. */
  readonly onDone?: ((ids: readonly string[]) => void) | undefined;
  /** The remaining fields are for a dialog about a lock, rather than about a holder. It has no item until a token is chosen. */
  readonly resource?: string;
  readonly chooser?: ReactNode;
  /** Leads to another target. It is shown below the preview of `items`. */
  readonly alternative?: ReactNode;
  /** Replaces `items`. Resolves to false if the lock has no token. */
  readonly onPreviewCurrentHolder?: () => Promise<boolean>;
};

/** Force-expires or revokes one or many locks: preview, confirmation and result. */
export function ActionDialog(props: Props): ReactNode {
  const { verb, statuses, onDone, chooser, alternative, onPreviewCurrentHolder } = props;
  const [retry, setRetry] = useState<{ readonly of: Props["items"]; readonly items: Props["items"] } | null>(null);
  const items = retry?.of === props.items ? retry.items : props.items;
  const setItems = (next: readonly BulkItem[]): void => setRetry({ of: props.items, items: next });
  const isFinishing = items.some(({ oldKeysOnly }) => oldKeysOnly);
  // The token of a reentrant lock that the last attempt waited for in vain on some node.
  const [awaited, setAwaited] = useState<string | null>(null);
  const { step, confirm } = useActionRun(verb, items, isFinishing ? undefined : statuses, (reports) => {
    const [report] = reports;
    setAwaited(reports.length === 1 && report && isStillInUse(report) ? report.item.fingerprint : null);
    const retried = new Set(listNextTargets(verb, reports).retry.map(({ id }) => id));
    onDone?.(reports.flatMap(({ item }) => (retried.has(item.id) ? [] : item.id)));
  });
  const fields = useReasonFields(props.reason);
  const { setTyped } = fields;
  // biome-ignore lint/correctness/useExhaustiveDependencies: each new preview needs its own typed confirmation.
  useEffect(() => setTyped(""), [items, setTyped]);
  const { problem, act } = useAct();
  const only = items.length === 1 ? items[0] : undefined;
  const resource = props.resource ?? only?.resource;
  const isConfirmable = step.kind === "preview" && step.hadTargets;
  const hasNoTarget = step.kind === "preview" && !isConfirmable && items.length > 0;
  const results = step.kind === "done" ? step.reports : hasNoTarget ? step.preview : null;
  // Whoever came for old keys, or for those of some nodes, did not come for the current holder.
  const followsHolder = onPreviewCurrentHolder !== undefined && !isFinishing && only?.nodes === undefined;
  const previewAgain = async (item: BulkItem): Promise<void> => {
    const isReplaced = followsHolder && (await onPreviewCurrentHolder());
    if (!isReplaced) setItems([item]);
  };
  const latest = (step.kind === "preview" ? step.preview : results)?.[0];
  const newPreview = (
    <>
      <Problem text={problem} />
      <Button onClick={() => (only ? act(() => previewAgain(only)) : setItems([...items]))}>
        {only && followsHolder ? "Preview current holder" : "Preview again"}
      </Button>
    </>
  );
  const hasChanged = only !== undefined && latest?.outcome === "changed";
  const { finish, retry: retryable, active, unclear } = listNextTargets(verb, results ?? []);
  const cluster = useCluster().data;
  const isProduction = cluster?.environment === "production";
  const isListIncomplete = items.length > 1 && cluster !== undefined && mayLackLocks(cluster);
  // The button has the number, unless it finishes a force-expire.
  const locks = isFinishing ? countOf(items.length, "lock") : "these locks";
  return (
    <Dialog
      // A typed confirmation needs room beside the reason.
      isWide={resource === undefined || isProduction}
      title={
        <>
          {isFinishing ? "Finish the force-expire of" : ACTIONS[verb].label}{" "}
          {resource === undefined ? locks : <ResourceName name={resource} />}
        </>
      }
      description={isFinishing ? "Deletes only the keys that it missed." : ACTIONS[verb].description}
      // Closing during the action would hide its result.
      onClose={() => step.kind !== "running" && closeOverlay()}
    >
      <div className="flex flex-col gap-3">
        {(step.kind === "loading" || step.kind === "preview") && !isFinishing && chooser}
        {items.length === 0 && (
          <DialogActions>
            <CloseButton>Cancel</CloseButton>
          </DialogActions>
        )}
        {(step.kind === "loading" || isConfirmable) && <OutdatedValueWarnings items={items} />}
        {step.kind === "loading" && items.length > 0 && (
          <Progress label="Loading preview…" done={step.done} total={items.length} />
        )}
        {isConfirmable && isListIncomplete && (
          <p className="text-mute">Not every key was read, so the list may lack similar locks.</p>
        )}
        {isConfirmable && (
          <ActionForm
            verb={verb}
            preview={step.preview}
            wasRefused={step.wasRefused === true}
            wasAwaited={!isFinishing && statuses === undefined && awaited === only?.fingerprint}
            fields={fields}
            newPreview={(only === undefined || hasChanged) && newPreview}
            alternative={only === props.items[0] && alternative}
            onConfirm={confirm}
          />
        )}
        {step.kind === "running" && <Progress label={ACTIONS[verb].running} done={0} {...step} />}
        {hasNoTarget && only === props.items[0] && alternative}
        {results !== null && (
          <ActionResult reports={results} preview={step.kind === "done" ? step.preview : null}>
            {hasChanged && newPreview}
            {retryable.length > 0 && <Button onClick={() => setItems(retryable)}>Preview again</Button>}
            {active.length > 0 && <Button onClick={() => setItems(active)}>{labelActivePreview(active)}</Button>}
            {finish.length > 0 && (
              <Button disabledReason={explainWait(results, cluster)} onClick={() => setItems(finish)}>
                Finish force-expire…
              </Button>
            )}
            {unclear && <Button onClick={() => setItems([unclear])}>{labelKeysPreview(unclear)}…</Button>}
          </ActionResult>
        )}
      </div>
    </Dialog>
  );
}
