import { type ReactNode, useState } from "react";
import {
  countOf,
  DEFAULT_STATUSES,
  describeHolds,
  describeOmissions,
  type ListFilter,
  type LockStatusKind,
  planMatches,
} from "@/lib/contract";
import { type MatchesStep, type TakeAwayVerb, useCluster, useMatchesRun } from "@/lib/web";
import { Choice } from "../../ui/choice";
import { Dialog } from "../../ui/dialog";
import { closeOverlay, openOverlay } from "../../ui/overlay";
import { ReasonedForm } from "../../ui/reasoned-form";
import { Problem } from "../../ui/states";
import { useWarningBeforeLeaving } from "../../ui/use-warning-before-leaving";
import { useBlockedReason } from "../use-blocked-reason";
import { BulkPreview } from "./action-form";
import { ActionResult } from "./action-result";
import { OverlapWarning } from "./cautions";
import { ACTIONS } from "./outcomes";
import { Progress } from "./progress";

/** Opens the preview of a force-expire or revoke of the locks that match, also beyond the loaded rows. */
export function openMatchesDialog(verb: TakeAwayVerb, filter: ListFilter): void {
  openOverlay(<MatchesDialog verb={verb} filter={filter} />);
}

function MatchesDialog({ verb, filter }: { readonly verb: TakeAwayVerb; readonly filter: ListFilter }): ReactNode {
  const step = useMatchesRun(verb, filter);
  const { label, description, running } = ACTIONS[verb];
  useWarningBeforeLeaving(step.kind === "running");
  const close = (): unknown => step.kind !== "running" && closeOverlay();
  return (
    <Dialog isWide title={`${label} matching locks`} description={description} onClose={close}>
      <div className="flex flex-col gap-3">
        {step.kind === "loading" && <Progress label="Loading preview…" {...step} />}
        {step.kind === "failed" && <Problem text={step.problem} className="pb-5" />}
        {step.kind === "preview" && <MatchesForm verb={verb} {...step} />}
        {step.kind === "running" && <Progress label={running} {...step} />}
        {step.kind === "done" && <ActionResult verb={verb} reports={step.reports} preview={step.preview} />}
      </div>
    </Dialog>
  );
}

type FormProps = Extract<MatchesStep, { kind: "preview" }> & { readonly verb: TakeAwayVerb };

function MatchesForm({ verb, preview, confirm }: FormProps): ReactNode {
  const [included, setIncluded] = useState(DEFAULT_STATUSES);
  const [includesConnected, setIncludesConnected] = useState(false);
  const plan = planMatches(preview, included, includesConnected);
  const { targets, statuses, connected } = plan;
  const choose = (status: LockStatusKind, isOn: boolean): void =>
    setIncluded(isOn ? [...included, status] : included.filter((each) => each !== status));
  const { notes, warnings } = describeOmissions(preview, plan);
  const reports = targets.flatMap(({ resource }) => preview.dryRuns.get(resource) ?? []);
  const expected = `${useCluster().data?.environment === "production" ? "production " : ""}${targets.length}`;
  const { label, look, reasons } = ACTIONS[verb];
  return (
    <ReasonedForm
      confirmation={targets.length === 0 ? null : { expected, what: expected }}
      blocked={useBlockedReason() ?? (targets.length === 0 ? "no hold is included" : null)}
      action={{ label: `${label} ${targets.length.toLocaleString("en-US")}`, look }}
      templates={reasons}
      commands={[]}
      onAct={(reason) => confirm(plan, reason)}
    >
      <p>
        <b>{countOf(preview.matches.length, "matching lock")}.</b> Only stuck holds are included, unless you choose
        others. A hold that begins after this preview, or changes to a status that is not included, is left alone.
      </p>
      <fieldset aria-label="Holds to include" className="wrap-anywhere grid gap-3 empty:hidden sm:grid-cols-2">
        {statuses.map(({ status, isIncluded, ...holds }) => (
          <Choice
            key={status}
            {...describeHolds({ status, ...holds })}
            isChosen={isIncluded}
            onChange={(isOn) => choose(status, isOn)}
          />
        ))}
      </fieldset>
      {connected.count > 0 && (
        <fieldset aria-label="Connected holders" className="wrap-anywhere grid gap-3 rounded-lg border border-line p-3">
          <Choice
            label={`Include connected holders (${countOf(connected.count, "hold")})`}
            hint="Their connection is open or unknown, so they may still be working. Only the chosen statuses are included."
            isChosen={includesConnected}
            onChange={setIncludesConnected}
          />
          {includesConnected &&
            connected.statuses.map((holds) => {
              const { label, hint } = describeHolds(holds);
              return (
                <Choice
                  key={holds.status}
                  label={`${label}, may be connected`}
                  hint={hint}
                  isChosen={holds.isIncluded}
                  onChange={(isOn) => choose(holds.status, isOn)}
                />
              );
            })}
        </fieldset>
      )}
      {notes.map((text) => (
        <p key={text} className="wrap-anywhere">
          {text}
        </p>
      ))}
      {warnings.map((text) => (
        <p key={text} className="wrap-anywhere font-semibold text-risk">
          {text}
        </p>
      ))}
      <OverlapWarning verb={verb} reports={reports} />
      {reports.length > 0 && <BulkPreview verb={verb} preview={reports} />}
    </ReasonedForm>
  );
}
