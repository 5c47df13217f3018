import { type ReactNode, useEffect, useEffectEvent, useState } from "react";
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
  readableKey,
} from "@/lib/contract";
import { type BulkReport, type MatchesStep, type RemovalVerb, useCluster, useMatchesRun } from "@/lib/web";
import { Button } from "../../ui/button";
import { Choice } from "../../ui/choice";
import { Dialog } from "../../ui/dialog";
import { closeOverlay, openOverlay } from "../../ui/overlay";
import { Paged } from "../../ui/paged";
import { ReasonedForm } from "../../ui/reasoned-form";
import { Problem } from "../../ui/states";
import { useWarningBeforeLeaving } from "../../ui/use-warning-before-leaving";
import { useBlockedReason } from "../use-blocked-reason";
import { ActionDialog } from "./action-dialog";
import { BulkBody, BulkPreview } from "./action-form";
import { ActionResult } from "./action-result";
import { ACTIONS, labelActivePreview } from "./outcomes";
import { Progress } from "./progress";
import { Situation } from "./situation";
import { listNextTargets } from "./targets";
import { useConsent } from "./use-consent";

/** Opens the preview of a force-expire or revoke of the locks that match, also beyond the loaded rows. */
export function openMatchesDialog(verb: RemovalVerb, filter: ListFilter, onDone?: () => void): void {
  openOverlay(<MatchesDialog verb={verb} filter={filter} onDone={onDone} />);
}

type Props = { readonly verb: RemovalVerb; readonly filter: ListFilter; readonly onDone: (() => void) | undefined };

function MatchesDialog({ verb, filter, onDone }: Props): ReactNode {
  const step = useMatchesRun(verb, filter);
  const reportDone = useEffectEvent(() => onDone?.());
  useEffect(() => {
    if (step.kind === "done") reportDone();
  }, [step.kind]);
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
        {step.kind === "done" && <MatchesResult verb={verb} {...step} />}
      </div>
    </Dialog>
  );
}

type ResultProps = Extract<MatchesStep, { kind: "done" }> & { readonly verb: RemovalVerb };

function MatchesResult({ verb, reports, preview, plan, reason }: ResultProps): ReactNode {
  const { active } = listNextTargets(verb, reports);
  const retry = (): void =>
    openOverlay(<ActionDialog verb={verb} items={active} statuses={[...plan.included]} reason={reason} />);
  return (
    <ActionResult reports={reports} preview={preview}>
      {active.length > 0 && <Button onClick={retry}>{labelActivePreview(active)}</Button>}
    </ActionResult>
  );
}

/** The names that the operator has unchecked. */
function useUnchecked(): readonly [ReadonlySet<string>, (name: string, isIncluded: boolean) => void] {
  const [names, setNames] = useState<readonly string[]>([]);
  const change = (name: string, isIncluded: boolean): void =>
    setNames(isIncluded ? names.filter((each) => each !== name) : [...names, name]);
  return [new Set(names), change];
}

const getFamily = ({ answer, item }: BulkReport): string => answer?.family ?? item.resource;

type FormProps = Extract<MatchesStep, { kind: "preview" }> & { readonly verb: RemovalVerb };

function MatchesForm({ verb, preview, confirm }: FormProps): ReactNode {
  const [included, setIncluded] = useState(DEFAULT_STATUSES);
  const [choice, setChoice] = useState<HolderChoice | null>(null);
  const [leftOut, chooseLock] = useUnchecked();
  const [leftOutFamilies, chooseFamily] = useUnchecked();
  // `useConsent` leaves out the holds that lack the operator's word.
  const plan = planMatches(preview, included, choice, { activeHolders: true, areLocks: true });
  const { statuses, closed, connected } = plan;
  const planned = plan.targets.flatMap(({ resource }) => preview.dryRuns.get(resource) ?? []);
  const families = [...Map.groupBy(planned, getFamily)].sort(([, a], [, b]) => b.length - a.length);
  const chosen = planned.filter((report) => !leftOutFamilies.has(getFamily(report)));
  const consent = useConsent(chosen, false);
  const accepted = new Set(consent.targets.map(({ resource }) => resource));
  const targets = plan.targets.filter(({ resource }) => accepted.has(resource) && !leftOut.has(resource));
  const choose = (status: LockStatusKind, isOn: boolean): void =>
    setIncluded(isOn ? [...included, status] : included.filter((each) => each !== status));
  const { notes, warnings } = describeOmissions(preview, plan);
  const expected = `${useCluster().data?.environment === "production" ? "production " : ""}${targets.length}`;
  const { label, look, reasons } = ACTIONS[verb];
  return (
    <ReasonedForm
      confirmation={targets.length === 0 ? null : { expected, what: expected }}
      blocked={useBlockedReason() ?? (targets.length === 0 ? "no hold is included" : null)}
      action={{ label: targets.length === 0 ? label : `${label} ${targets.length.toLocaleString("en-US")}`, look }}
      templates={reasons}
      commands={[]}
      onAct={(reason) => confirm({ ...plan, targets }, reason)}
    >
      <BulkBody choices={consent.choices}>
        <p>
          Only stuck holds are included, unless you choose others. A hold that changes to a status that is not included
          is left alone.
        </p>
        {statuses.length > 0 && planned.length === 0 && (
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
        {(families.length > 1 || chosen.length < planned.length) && (
          <fieldset aria-label="Families to include" className="wrap-anywhere rounded-lg border border-line">
            <Paged items={families} what="families">
              {(page) => (
                <div className="grid gap-x-3 gap-y-2 p-3 sm:grid-cols-3">
                  {page.map(([family, { length }]) => (
                    <Choice
                      key={family}
                      label={readableKey(family)}
                      hint={countOf(length, "hold")}
                      isChosen={!leftOutFamilies.has(family)}
                      onChange={(isOn) => chooseFamily(family, isOn)}
                    />
                  ))}
                </div>
              )}
            </Paged>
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
        <Situation reports={chosen} />
        {chosen.length > 0 && <BulkPreview preview={consent.reports} choice={{ leftOut, onChange: chooseLock }} />}
      </BulkBody>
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
