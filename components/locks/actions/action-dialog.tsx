import { type ReactNode, useState } from "react";
import { countOf, type LockStatusKind, mayLackLocks } from "@/lib/contract";
import { type BulkItem, readLock, type TakeAwayVerb, useCluster } from "@/lib/web";
import { Button } from "../../ui/button";
import { Dialog } from "../../ui/dialog";
import { Options, SelectField } from "../../ui/field";
import { closeOverlay } from "../../ui/overlay";
import { useReasonFields } from "../../ui/reasoned-form";
import { ResourceName } from "../../ui/resource-name";
import { Problem } from "../../ui/states";
import { useAct } from "../../ui/use-act";
import { OutdatedValueWarnings } from "../outdated-value";
import { ActionForm } from "./action-form";
import { ActionResult } from "./action-result";
import { ACTIONS, isApplied, isOverridable, OUTCOME_LOOKS } from "./outcomes";
import { Progress } from "./progress";
import { type ActionItem, toActionItems } from "./targets";
import { useActionRun } from "./use-action-run";

type Props = {
  readonly verb: TakeAwayVerb;
  /** Read once, on opening, so that the action never hits a later holder. */
  readonly items: readonly ActionItem[];
  /** If given, a lock with any other status is skipped. */
  readonly statuses?: LockStatusKind[];
  /** Called with the IDs of the locks that a retry would not change. */
  readonly onDone?: (ids: readonly string[]) => void;
};

/** Force-expires or revokes one or many locks: preview, confirmation and result. */
export function ActionDialog({ verb, items: initialItems, statuses, onDone }: Props): ReactNode {
  const [items, setItems] = useState(initialItems);
  // The lock and token of the last attempt, if a check could not tell whether they had a new holder.
  const [doubted, setDoubted] = useState<BulkItem | null>(null);
  const { step, confirm } = useActionRun(verb, items, statuses, (reports) => {
    const [report] = reports;
    setDoubted(reports.length === 1 && report && isOverridable(report) ? report.item : null);
    onDone?.(reports.filter(({ outcome }) => !OUTCOME_LOOKS[outcome].isWorthRetry).map(({ item }) => item.id));
  });
  const fields = useReasonFields();
  const { problem, act } = useAct();
  const only = items.length === 1 ? items[0] : undefined;
  const isConfirmable = step.kind === "preview" && step.hadTargets;
  const results = step.kind === "done" ? step.reports : step.kind === "preview" && !isConfirmable ? step.preview : null;
  const previewCurrentHolder = async (item: ActionItem): Promise<void> => {
    const current = item.tokens ? toActionItems(await readLock(item.id)) : [];
    if (step.kind === "preview") setDoubted(step.preview[0]?.isInDoubt ? item : null);
    setItems(current.length > 0 ? current : [item]);
  };
  const latest = (step.kind === "preview" ? step.preview : results)?.[0];
  const isInDoubt = step.kind === "preview" ? latest?.isInDoubt : doubted !== null;
  const newPreview = only !== undefined && (isInDoubt || latest?.outcome === "changed") && (
    <>
      <Problem text={problem} />
      <Button onClick={() => act(() => previewCurrentHolder(only))}>
        {!isInDoubt && only.tokens ? "Preview current holder" : "Preview again"}
      </Button>
    </>
  );
  const retryable = items.filter(({ id }) =>
    results?.some(({ item, outcome }) => item.id === id && OUTCOME_LOOKS[outcome].isWorthRetry),
  );
  const targetCount =
    step.kind === "running" ? step.total : step.kind === "loading" ? 0 : step.preview.filter(isApplied).length;
  const cluster = useCluster().data;
  const isProduction = cluster?.environment === "production";
  const isListIncomplete = only === undefined && cluster !== undefined && mayLackLocks(cluster);
  return (
    <Dialog
      // A typed confirmation needs room beside the reason.
      isWide={only === undefined || isProduction}
      title={
        <>
          {ACTIONS[verb].label}{" "}
          {only ? <ResourceName name={only.resource} /> : countOf(targetCount || items.length, "lock")}
        </>
      }
      description={ACTIONS[verb].description}
      // Closing during the action would hide its result.
      onClose={() => step.kind !== "running" && closeOverlay()}
    >
      <div className="flex flex-col gap-3">
        {only && (step.kind === "loading" || step.kind === "preview") && (
          <Target item={only} onToken={(fingerprint) => setItems([{ ...only, fingerprint }])} />
        )}
        {(step.kind === "loading" || isConfirmable) && <OutdatedValueWarnings items={items} />}
        {step.kind === "loading" && <Progress label="Loading preview…" done={step.done} total={items.length} />}
        {isConfirmable && isListIncomplete && (
          <p className="text-mute">Not every key was read, so the list may lack similar locks.</p>
        )}
        {isConfirmable && (
          <ActionForm
            verb={verb}
            preview={step.preview}
            offersOverride={doubted !== null && doubted.fingerprint === only?.fingerprint}
            fields={fields}
            newPreview={newPreview}
            onConfirm={confirm}
          />
        )}
        {step.kind === "running" && <Progress label={ACTIONS[verb].running} done={0} {...step} />}
        {results !== null && (
          <ActionResult reports={results} preview={step.kind === "done" ? step.preview : null}>
            {latest?.outcome === "changed" && newPreview}
            {retryable.length > 0 && <Button onClick={() => setItems(retryable)}>Preview again</Button>}
          </ActionResult>
        )}
      </div>
    </Dialog>
  );
}

type TargetProps = { readonly item: ActionItem; readonly onToken: (fingerprint: string) => void };

function Target({ item: { tokens = [], fingerprint, holderName }, onToken }: TargetProps): ReactNode {
  if (tokens.length < 2) {
    return (
      <p className="wrap-anywhere">
        <span className="text-mute">Holder</span> <bdi className="font-semibold">{holderName}</bdi>{" "}
        <code className="text-mute">{fingerprint}</code>
      </p>
    );
  }
  return (
    <SelectField
      label="Token"
      hint="The nodes have different tokens. Only this one is affected."
      value={fingerprint}
      onChange={onToken}
    >
      <Options of={tokens.map((token) => [token.fingerprint, `${token.fingerprint} · ${token.description}`])} />
    </SelectField>
  );
}
