import { type ReactNode, useState } from "react";
import { compareSituations } from "@/lib/contract";
import { type BulkReport, type RemovalVerb, useCluster } from "@/lib/web";
import { type Command, lockWord } from "../../ui/command-line";
import { ReasonedForm, type ReasonFields } from "../../ui/reasoned-form";
import { DatabaseNotice } from "../database-notice";
import { useBlockedReason } from "../use-blocked-reason";
import { ConnectionLine, findSharedWarnings, listWarnings } from "./cautions";
import { keepButtonsInPlace } from "./keep-buttons";
import { LocksTable } from "./locks-table";
import { NodeResults } from "./node-results";
import { ACTIONS, confirmationFor, isApplied, listNodes } from "./outcomes";
import { PreviewNotice } from "./preview-notice";
import { Situation } from "./situation";

type Props = {
  readonly verb: RemovalVerb;
  readonly preview: readonly BulkReport[];
  /** An earlier attempt was refused by a check that could not tell. */
  readonly offersOverride: boolean;
  readonly fields: ReasonFields;
  /** The button that starts a new preview, if a previewed hold may have ended. */
  readonly newPreview: ReactNode;
  /** Leads to another target. */
  readonly alternative: ReactNode;
  readonly onConfirm: (reason: string, ignoresExpiry: boolean) => void;
};

/** Leaves room for the fields and buttons below it. */
const BULK_BODY = "-m-1 flex flex-col gap-3 overflow-y-auto p-1 sm:max-h-[max(14rem,100dvh-23.5rem)]";

/** The result of the dry run, and the form that confirms the action. */
export function ActionForm({
  verb,
  preview,
  offersOverride,
  fields,
  newPreview,
  alternative,
  onConfirm,
}: Props): ReactNode {
  const [ignoresExpiry, setIgnoresExpiry] = useState(false);
  const only = preview.length === 1 ? preview[0] : undefined;
  const targets = preview.filter(isApplied);
  const isInDoubt = only?.isInDoubt === true;
  const outdated =
    targets.length === 0 ? "no previewed hold is left" : isInDoubt && !ignoresExpiry ? "it may be a new hold" : null;
  const blocked = useBlockedReason(only?.item.resource) ?? outdated;
  const cluster = useCluster().data;
  const isDatabaseDown = Boolean(cluster?.databaseOutage);
  const expected = confirmationFor(targets.length, cluster?.environment ?? null);
  const { label, look, reasons } = ACTIONS[verb];
  const isFinishing = preview.some(({ item }) => item.oldKeysOnly);
  const isOneKey = only !== undefined && listNodes(only, "deleted").length === 1;
  const count = only ? "" : ` ${targets.length.toLocaleString("en-US")}`;
  const toCommand = ({ item, answer }: BulkReport): Command => {
    return [
      verb,
      lockWord(item.resource),
      "--holder",
      item.fingerprint,
      ...(answer?.holdId ? ["--hold", answer.holdId] : []),
      ...(item.oldKeysOnly ? ["--old-keys-only"] : item.nodes ? ["--only-nodes", item.nodes.join(",")] : []),
      ...(ignoresExpiry ? ["--expiry", "any"] : []),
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
      commands={isDatabaseDown ? [] : targets.map(toCommand)}
      onAct={(reason) => onConfirm(reason, ignoresExpiry)}
    >
      <DatabaseNotice>
        {verb === "revoke" || isFinishing
          ? "This action has no emergency command."
          : "Submit to get an emergency command to run on the console's host. If the database is back by then, the action is applied."}
      </DatabaseNotice>
      <div ref={only && keepButtonsInPlace} className={only ? "flex flex-col gap-3" : BULK_BODY}>
        <PreviewNotice preview={preview}>{newPreview}</PreviewNotice>
        <Situation reports={targets} isInDoubt={isInDoubt} />
        {only === undefined && <BulkPreview preview={preview} />}
        {only && isApplied(only) && !isInDoubt && <NodeResults report={only} />}
        {only?.answer && isApplied(only) && only.answer.situation?.kind !== "old_keys" && (
          <ConnectionLine answer={only.answer} />
        )}
        {alternative}
      </div>
      {offersOverride && targets.length > 0 && (
        <label className="flex items-center gap-2">
          <input type="checkbox" checked={ignoresExpiry} onChange={(event) => setIgnoresExpiry(event.target.checked)} />
          Skip the check for a new or active holder. This may {verb === "revoke" ? "revoke" : "delete"} a working
          holder's lock.
        </label>
      )}
    </ReasonedForm>
  );
}

export function BulkPreview({ preview }: Pick<Props, "preview">): ReactNode {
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
  return <LocksTable stated={stated} reports={[...red, ...skipped, ...others]} isPreview />;
}

function isRed({ answer }: BulkReport): boolean {
  return answer?.situation?.tone === "danger";
}
