import { type ReactNode, useState } from "react";
import {
  countOf,
  DEFAULT_STATUSES,
  describeHolds,
  describeOmissions,
  type HolderChoice,
  type HolderGroup,
  type ListFilter,
  type LockStatusKind,
  planMatches,
  UNVERIFIABLE_RISK,
} from "@/lib/contract";
import { type MatchesStep, type RemovalVerb, useCluster, useMatchesRun } from "@/lib/web";
import { Choice } from "../../ui/choice";
import { Dialog } from "../../ui/dialog";
import { closeOverlay, openOverlay } from "../../ui/overlay";
import { ReasonedForm } from "../../ui/reasoned-form";
import { Problem } from "../../ui/states";
import { useWarningBeforeLeaving } from "../../ui/use-warning-before-leaving";
import { useBlockedReason } from "../use-blocked-reason";
import { BulkPreview } from "./action-form";
import { ActionResult } from "./action-result";
import { ACTIONS } from "./outcomes";
import { Progress } from "./progress";
import { Situation } from "./situation";

/** Opens the preview of a force-expire or revoke of the locks that match, also beyond the loaded rows. */
export function openMatchesDialog(verb: RemovalVerb, filter: ListFilter): void {
  openOverlay(<MatchesDialog verb={verb} filter={filter} />);
}

function MatchesDialog({ verb, filter }: { readonly verb: RemovalVerb; readonly filter: ListFilter }): ReactNode {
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
        {step.kind === "done" && <ActionResult reports={step.reports} preview={step.preview} />}
      </div>
    </Dialog>
  );
}

type FormProps = Extract<MatchesStep, { kind: "preview" }> & { readonly verb: RemovalVerb };

function MatchesForm({ verb, preview, confirm }: FormProps): ReactNode {
  const [included, setIncluded] = useState(DEFAULT_STATUSES);
  const [choice, setChoice] = useState<HolderChoice | null>(null);
  const [includesUnverifiable, setIncludesUnverifiable] = useState(false);
  const plan = planMatches(preview, included, choice, includesUnverifiable);
  const { targets, statuses, closed, connected, unverifiable } = plan;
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
      action={{ label: targets.length === 0 ? label : `${label} ${targets.length.toLocaleString("en-US")}`, look }}
      templates={reasons}
      commands={[]}
      onAct={(reason) => confirm(plan, reason)}
    >
      <p>
        Only stuck holds are included, unless you choose others. A hold that{" "}
        {!includesUnverifiable && "begins after this preview, or "}changes to a status that is not included
        {!includesUnverifiable && ","} is left alone.
      </p>
      {statuses.length > 0 && targets.length === 0 && (
        <p className="font-semibold">No hold is included yet. To {verb} these locks, include them here:</p>
      )}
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
      <HolderChoices
        kind="closed"
        group={closed}
        onChange={(isOn) => setChoice(isOn ? "closed" : null)}
        onStatus={choose}
      />
      <HolderChoices
        kind="connected"
        group={connected}
        onChange={(isOn) => setChoice(isOn ? "connected" : null)}
        onStatus={choose}
      />
      {unverifiable > 0 && (
        <Choice
          label={`Skip the check for a new holder (${countOf(unverifiable, "hold")})`}
          hint={`The console cannot watch these keys. ${UNVERIFIABLE_RISK}`}
          isChosen={includesUnverifiable}
          onChange={setIncludesUnverifiable}
        />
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
      <Situation reports={reports} />
      {reports.length > 0 && <BulkPreview preview={reports} />}
    </ReasonedForm>
  );
}

const HOLDER_TEXTS: Readonly<Record<HolderChoice, Record<"name" | "label" | "hint" | "suffix", string>>> = {
  closed: {
    name: "Disconnected holders",
    label: "Include disconnected holders",
    hint: "Pools and proxies also close the connections of holders that are still working, and these missed no renewal.",
    suffix: "disconnected",
  },
  connected: {
    name: "Connected holders",
    label: "Include connected holders",
    hint: "Their connection is open or unknown, so they may still be working.",
    suffix: "may be connected",
  },
};

type HolderProps = {
  readonly kind: HolderChoice;
  readonly group: HolderGroup;
  readonly onChange: (isOn: boolean) => void;
  readonly onStatus: (status: LockStatusKind, isOn: boolean) => void;
};

function HolderChoices({ kind, group, onChange, onStatus }: HolderProps): ReactNode {
  if (group.count === 0) return null;
  const texts = HOLDER_TEXTS[kind];
  return (
    <fieldset aria-label={texts.name} className="wrap-anywhere grid gap-3 rounded-lg border border-line p-3">
      <Choice
        label={`${texts.label} (${countOf(group.count, "hold")})`}
        hint={`${texts.hint} Only the chosen statuses are included.`}
        isChosen={group.isIncluded}
        onChange={onChange}
      />
      {group.isIncluded &&
        group.statuses.map((holds) => {
          const { label, hint } = describeHolds(holds);
          return (
            <Choice
              key={holds.status}
              label={`${label}, ${texts.suffix}`}
              hint={hint}
              isChosen={holds.isIncluded}
              onChange={(isOn) => onStatus(holds.status, isOn)}
            />
          );
        })}
    </fieldset>
  );
}
