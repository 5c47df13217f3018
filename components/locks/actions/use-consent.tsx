// The checkboxes for the locks that are removed only on the operator's word.

import { type ReactNode, useState } from "react";
import { countOf, describeActiveHolder } from "@/lib/contract";
import { type BulkItem, type BulkReport, useForbiddenReason } from "@/lib/web";
import { Choice } from "../../ui/choice";
import { isApplied } from "./outcomes";
import { toTarget } from "./refresh-preview";

type Reports = readonly BulkReport[];

interface Consent {
  readonly choices: ReactNode;
  /** The preview, in which each lock that lacks the operator's word is skipped. */
  readonly reports: Reports;
  /** The other holds, as the action identifies them. */
  readonly targets: readonly BulkItem[];
}

const ADMIN_ONLY = 'A rule says "not locks", so only an admin can remove it, or change the rule.';

const findActive = ({ answer, item }: BulkReport): BulkItem["activeHolder"] =>
  answer?.activeHolder ?? item.activeHolder;

const mayBeData = ({ answer }: BulkReport): boolean => answer?.mayBeData !== undefined;

export function needsConsent(report: BulkReport): boolean {
  return findActive(report) !== undefined || mayBeData(report);
}

/** @param isSingle the action is about one lock, so the labels have no counts */
export function useConsent(preview: Reports, isSingle: boolean): Consent {
  const isAdmin = useForbiddenReason("admin", preview[0]?.item.resource) === null;
  const isForbidden = (report: BulkReport): boolean =>
    mayBeData(report) && report.answer?.mayBeData?.needsAdmin === true && !isAdmin;
  const forbidden = preview.filter((report) => isApplied(report) && isForbidden(report));
  const permitted = preview.filter((report) => isApplied(report) && !isForbidden(report));
  const data = useCheckbox(permitted.filter(mayBeData), isSingle, ({ isLock }) => isLock === true);
  const active = useCheckbox(permitted.filter(findActive), isSingle, ({ expiry }) => expiry === "any");
  const explainSkip = (report: BulkReport): string | null => {
    if (isForbidden(report)) return "only an admin can remove it";
    if (mayBeData(report) && !data.covers(report)) return "it may be data";
    return findActive(report) && !active.covers(report) ? "its holder may be active" : null;
  };
  const reports = preview.map((report): BulkReport => {
    const reason = isApplied(report) ? explainSkip(report) : null;
    return reason === null ? report : { ...report, outcome: "skipped", reason };
  });
  const targets = reports.filter(isApplied).map((report) => ({
    ...toTarget(report),
    ...(active.covers(report) && { expiry: "any" }),
    ...(data.covers(report) && { isLock: true as const }),
  }));
  const holders = permitted.flatMap((report) => findActive(report) ?? []);
  const facts = new Set(holders.map((each) => describeActiveHolder(each).fact));
  const widest = holders.find(({ mayBeLater }) => mayBeLater) ?? holders[0];
  const choices = (
    <>
      {forbidden.length > 0 && (
        <p className="font-semibold">
          {isSingle ? ADMIN_ONLY : `${countOf(forbidden.length, "key")} left out. For each: ${ADMIN_ONLY}`}
        </p>
      )}
      {data.render(
        isSingle ? "This key is a lock" : "The keys that may be data are locks",
        "If it is data, such as a session or a cache entry, its application loses it.",
      )}
      {widest &&
        active.render(
          `Accept ${describeActiveHolder(widest).whom}`,
          `${[...facts].join(" ")} Check that its work has stopped.`,
        )}
    </>
  );
  return { choices, reports, targets };
}

interface Checkbox {
  readonly covers: (report: BulkReport) => boolean;
  readonly render: (label: string, hint: string) => ReactNode;
}

/**
 * It covers the locks that it counted when it was checked, and none that come to need it later.
 *
 * @param wasChecked whether it covered this item in a confirmation that was refused for another reason
 */
function useCheckbox(needing: Reports, isSingle: boolean, wasChecked: (item: BulkItem) => boolean): Checkbox {
  const [ids, setIds] = useState(() => new Set(needing.flatMap(({ item }) => (wasChecked(item) ? item.id : []))));
  const covers = ({ item }: BulkReport): boolean => ids.has(item.id);
  const covered = needing.filter(covers).length;
  const explainRest = (): string => {
    if (isSingle || covered === needing.length) return "";
    if (covered === 0) return " Left out unless you check this.";
    return ` Left out: ${needing.length - covered} more since you checked this. To include them, check it anew.`;
  };
  const render = (label: string, hint: string): ReactNode =>
    needing.length > 0 && (
      <Choice
        label={isSingle ? label : `${label} (${countOf(covered || needing.length, "lock")})`}
        hint={hint + explainRest()}
        isChosen={covered > 0}
        onChange={(isOn) => setIds(new Set(isOn ? needing.map(({ item }) => item.id) : []))}
      />
    );
  return { covers, render };
}
