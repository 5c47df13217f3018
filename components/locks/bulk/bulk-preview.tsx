import { type BulkReport, type TakeAwayVerb, useCluster } from "@/lib/web";
import { Button } from "../../ui/button";
import { lockWord } from "../../ui/command-line";
import { CloseButton, DialogActions } from "../../ui/dialog";
import { ReasonedForm } from "../../ui/reasoned-form";
import { TimeLeft } from "../../ui/time-left";
import { listCautions } from "../take-away/cautions";
import { holderOptions, REASONS } from "../take-away/take-away";
import { useBlockedReason } from "../use-blocked-reason";
import { BulkTable } from "./bulk-table";
import { confirmationFor } from "./bulk-words";
import type { BulkPlan } from "./use-bulk-run";

type Props = {
  readonly verb: TakeAwayVerb;
  readonly plan: BulkPlan;
  readonly onAct: (reason: string) => void;
  readonly onLookAgain: () => void;
};

/** What will happen to each lock, and the form that starts it. */
export function BulkPreview({ verb, plan: { doable, leftAlone }, onAct, onLookAgain }: Props) {
  const blocked = useBlockedReason();
  const expected = confirmationFor(doable.length, useCluster().data?.environment ?? null);
  const count = doable.length.toLocaleString("en-US");
  const all = doable.length + leftAlone.length;
  const can = verb === "revoke" ? "can be revoked" : "can be force-expired";
  const countCautions = ({ answer }: BulkReport): number => (answer === null ? 0 : listCautions(answer).length);
  // A warning that most keys share must not bury the keys that have others too.
  const flagged = doable.filter((one) => countCautions(one) > 0).sort((a, b) => countCautions(b) - countCautions(a));
  const reports = [...new Set([...flagged, ...leftAlone, ...doable])];
  return (
    <>
      <p>
        {doable.length === all ? (
          <b>{all === 1 ? `It ${can}.` : `All ${all.toLocaleString("en-US")} ${can}.`}</b>
        ) : (
          <>
            <b>{`${count} of ${all.toLocaleString("en-US")} ${can};`}</b> {leftAlone.length.toLocaleString("en-US")}{" "}
            will be left alone.
          </>
        )}{" "}
        {doable.length > 0 && <span className="text-mute">A key with another value is left alone.</span>}
      </p>
      {flagged.length > 0 && (
        <p className="rounded-lg bg-risk-soft px-3.5 py-2.5">
          Keys with warnings: <b>{flagged.length.toLocaleString("en-US")}</b>. They are listed first.
        </p>
      )}
      <BulkTable caption="What will happen to every lock" reports={reports} isPreview />
      {doable.length > 0 && verb === "force-expire" && <OldHolders doable={doable} />}
      {doable.length === 0 ? (
        <DialogActions>
          <CloseButton>Close</CloseButton>
          <Button look="primary" onClick={onLookAgain}>
            Ask the nodes again
          </Button>
        </DialogActions>
      ) : (
        <ReasonedForm
          hint="Goes into the record with every lock, your name and what every node answers."
          confirmation={expected === null ? null : { expected, what: expected }}
          blocked={blocked}
          action={
            verb === "revoke"
              ? { label: `Revoke ${count}`, look: "primary" }
              : { label: `Force-expire ${count}`, look: "danger" }
          }
          templates={REASONS}
          commands={doable.map(({ item, answer }) => [
            verb,
            lockWord(item.resource),
            ...holderOptions(item.fingerprint, answer?.expiry),
            "--yes",
          ])}
          retreat="Leave them alone"
          onAct={onAct}
        />
      )}
    </>
  );
}

/** How long the previous holders may go on working. */
function OldHolders({ doable }: { readonly doable: readonly BulkReport[] }) {
  const last = doable.reduce((latest, report) => (endOf(report) > endOf(latest) ? report : latest));
  const mayActMs = last.answer?.oldHolderMayActForMs ?? null;
  if (mayActMs === 0) {
    return <p className="rounded-lg bg-track px-3.5 py-2.5">Nobody can still be working under one of these locks.</p>;
  }
  return (
    <p className="rounded-lg bg-risk-soft px-3.5 py-2.5">
      Old holders may go on working{" "}
      <b>
        <TimeLeft before="for at most " remainingMs={mayActMs} takenAt={last.takenAt} never="with no known end" />
      </b>
      : whoever gets such a lock in that time works alongside its old holder, unless the resource checks fencing tokens.
    </p>
  );
}

/** Monotonic milliseconds; infinite if no end is known. */
function endOf({ answer, takenAt }: BulkReport): number {
  return answer?.oldHolderMayActForMs == null ? Number.POSITIVE_INFINITY : takenAt + answer.oldHolderMayActForMs;
}
