import type { ReactNode } from "react";
import { compareSituations } from "@/lib/contract";
import { type BulkItem, type BulkReport, type RemovalVerb, useCluster } from "@/lib/web";
import { type Command, lockWord } from "../../ui/command-line";
import { ReasonedForm, type ReasonFields } from "../../ui/reasoned-form";
import { DatabaseNotice } from "../database-notice";
import { useBlockedReason } from "../use-blocked-reason";
import { ConnectionLine, findSharedWarnings, listWarnings } from "./cautions";
import { keepButtonsInPlace } from "./keep-buttons";
import { LocksTable, type RowChoice } from "./locks-table";
import { NodeResults } from "./node-results";
import { ACTIONS, confirmationFor, isApplied, listNodes } from "./outcomes";
import { PreviewNotice } from "./preview-notice";
import { toTarget } from "./refresh-preview";
import { Situation } from "./situation";
import { useConsent } from "./use-consent";

type Props = {
  readonly verb: RemovalVerb;
  readonly preview: readonly BulkReport[];
  /** A confirmation of this preview was refused. */
  readonly wasRefused: boolean;
  /** The attempt before this preview waited in vain for the lock's lowest count. */
  readonly wasAwaited: boolean;
  readonly fields: ReasonFields;
  /** The button that starts a new preview, if a previewed hold may have ended. */
  readonly newPreview: ReactNode;
  /** Leads to another target. */
  readonly alternative: ReactNode;
  readonly onConfirm: (reason: string, targets: readonly BulkItem[], others: readonly BulkReport[]) => void;
};

const AT_ONCE =
  "The lock's thread kept working under it while the console waited. Check whether it makes progress. Confirming again deletes it without that wait.";

/** The result of the dry run, and the form that confirms the action. */
export function ActionForm({
  verb,
  preview,
  wasRefused,
  wasAwaited,
  fields,
  newPreview,
  alternative,
  onConfirm,
}: Props): ReactNode {
  const only = preview.length === 1 ? preview[0] : undefined;
  const previewed = preview.filter(isApplied);
  const { choices, reports, targets: accepted } = useConsent(preview, only !== undefined);
  const isAtOnce = wasAwaited || only?.item.atOnce === true;
  const targets = isAtOnce ? accepted.map((target) => ({ ...target, atOnce: true as const })) : accepted;
  const others = reports.filter((report) => !isApplied(report));
  const missing =
    previewed.length === 0 ? "no previewed hold is left" : (only && others[0]?.reason) || "no hold is included";
  const outdated = targets.length === 0 ? missing : null;
  const blocked = useBlockedReason(only?.item.resource) ?? outdated;
  const cluster = useCluster().data;
  const isDatabaseDown = Boolean(cluster?.databaseOutage);
  const expected = confirmationFor(only ? previewed.length : targets.length, cluster?.environment ?? null);
  const { label, look, reasons } = ACTIONS[verb];
  const isFinishing = preview.some(({ item }) => item.oldKeysOnly);
  const isOneKey = only !== undefined && listNodes(only, "deleted").length === 1;
  const count = only || targets.length === 0 ? "" : ` ${targets.length.toLocaleString("en-US")}`;
  // A command that went away with the last target would move the buttons. It asks for the same consent.
  const commanded = targets.length > 0 ? targets : previewed.map(toTarget);
  const toCommand = (item: BulkItem): Command => {
    return [
      verb,
      lockWord(item.resource),
      "--holder",
      item.fingerprint,
      ...(item.holdId ? ["--hold", item.holdId] : []),
      ...(item.oldKeysOnly ? ["--old-keys-only"] : item.nodes ? ["--only-nodes", item.nodes.join(",")] : []),
      ...(item.expiry === "any" ? ["--expiry", "any"] : []),
      ...(item.isLock ? ["--is-lock"] : []),
      ...(item.atOnce ? ["--at-once"] : []),
      ...(only ? [] : ["--yes"]),
    ];
  };
  return (
    <ReasonedForm
      hint={isDatabaseDown ? "Required for the audit log." : "Recorded in the audit log."}
      confirmation={
        expected === null
          ? null
          : { expected: only?.item.resource ?? expected, what: only ? "the lock's name" : expected }
      }
      fields={fields}
      blocked={blocked}
      action={{ label: isFinishing ? `Delete the old ${isOneKey ? "key" : "keys"}` : label + count, look }}
      templates={reasons}
      commands={isDatabaseDown ? [] : commanded.map(toCommand)}
      onAct={(reason) => onConfirm(reason, targets, others)}
    >
      <DatabaseNotice>
        {verb === "revoke" || isFinishing
          ? "This action has no emergency command."
          : "Submit to get an emergency command to run on the console's host. If the database is back by then, the action is applied."}
      </DatabaseNotice>
      {only === undefined ? (
        <BulkBody choices={choices}>
          <PreviewNotice preview={preview}>{newPreview}</PreviewNotice>
          <Situation reports={previewed} />
          <BulkPreview preview={reports} />
          {alternative}
        </BulkBody>
      ) : (
        <div ref={keepButtonsInPlace} className="flex flex-col gap-3">
          <PreviewNotice preview={preview}>{newPreview}</PreviewNotice>
          <Situation reports={previewed} />
          {isApplied(only) && <NodeResults report={only} />}
          {only.answer && isApplied(only) && only.answer.situation?.kind !== "old_keys" && (
            <ConnectionLine answer={only.answer} />
          )}
          {alternative}
          {isApplied(only) && (wasRefused || isAtOnce) && (
            <p role="alert" className="rounded-lg bg-risk-soft px-3.5 py-2.5">
              {wasRefused && <b className="font-semibold">Nothing was changed. </b>}
              {isAtOnce ? AT_ONCE : "To go on all the same, accept an active holder below."}
            </p>
          )}
          {choices}
        </div>
      )}
    </ReasonedForm>
  );
}

/** Scrolls by itself, so that the checkboxes, fields and buttons below it stay in view. */
export function BulkBody({ choices, children }: Record<"choices" | "children", ReactNode>): ReactNode {
  return (
    <div className="flex flex-col gap-3 sm:max-h-[max(14rem,100dvh-23.5rem)]">
      <div className="-m-1 flex min-h-20 flex-col gap-3 overflow-y-auto p-1">{children}</div>
      {choices}
    </div>
  );
}

export function BulkPreview({ preview, choice }: Pick<Props, "preview"> & { readonly choice?: RowChoice }): ReactNode {
  const targets = preview.filter(isApplied);
  const skipped = preview.filter((report) => !isApplied(report));
  const countWarnings = ({ answer }: BulkReport): number => (answer === null ? 0 : listWarnings(answer).length);
  // A warning that most keys share must not bury the keys that have others too.
  const sorted = targets.toSorted(
    (a, b) => compareSituations(a.answer?.situation, b.answer?.situation) || countWarnings(b) - countWarnings(a),
  );
  const [red, others] = [sorted.filter(isRed), sorted.filter((report) => !isRed(report))];
  const only = targets.length === 1 ? targets[0]?.answer : null;
  const stated = only ? listWarnings(only) : [...findSharedWarnings(targets).keys()];
  return <LocksTable stated={stated} reports={[...red, ...skipped, ...others]} choice={choice} isPreview />;
}

function isRed({ answer }: BulkReport): boolean {
  return answer?.situation?.tone === "danger";
}
