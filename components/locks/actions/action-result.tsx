import { CircleCheck, TriangleAlert } from "lucide-react";
import type { ReactNode } from "react";
import {
  capitalize,
  describeKeptKeys,
  describeRefusals,
  joinWithAnd,
  listBulkCaveats,
  listStillBlocked,
} from "@/lib/contract";
import type { BulkReport } from "@/lib/web";
import { CopyButton } from "../../ui/copy-button";
import { CloseButton, DialogActions } from "../../ui/dialog";
import { RemainingValidity } from "./cautions";
import { EmergencySteps } from "./emergency-steps";
import { LocksTable } from "./locks-table";
import { NodeResults } from "./node-results";
import { isApplied, listNodes, OUTCOME_LOOKS, resultText, tally } from "./outcomes";
import { UndoButton } from "./undo";

type Props = {
  readonly reports: readonly BulkReport[];
  /** Null if `reports` are from a dry run that found nothing to change. */
  readonly preview: readonly BulkReport[] | null;
  /** Buttons before Done. */
  readonly children?: ReactNode;
};

/** The dialog keeps the scroll position of its form, which would hide the summary. */
function scrollToTop(summary: HTMLElement | null): void {
  const dialog = summary?.closest("[role=dialog]");
  // After the focus has moved to Done.
  if (dialog) queueMicrotask(() => Object.assign(dialog, { scrollTop: 0 }));
}

export function ActionResult({ reports, preview, children }: Props): ReactNode {
  const only = reports.length === 1 ? reports[0] : undefined;
  const caveats = listBulkCaveats(reports);
  const isSuccess = reports.every(isComplete) && caveats.length === 0;
  const offers = reports.flatMap(({ emergency }) => emergency ?? []);
  const restorable = reports.flatMap(({ item, answer }) => (answer?.undoId ? { ...item, undoId: answer.undoId } : []));
  const Icon = isSuccess ? CircleCheck : TriangleAlert;
  return (
    <>
      <div
        ref={scrollToTop}
        role={isSuccess || reports.some(isApplied) ? "status" : "alert"}
        className={`wrap-anywhere grid gap-1 rounded-lg px-3.5 py-3 ${isSuccess ? "bg-ok-soft" : "bg-risk-soft"}`}
      >
        <p className={`flex items-center gap-2 font-semibold ${isSuccess ? "text-ok" : "text-risk"}`}>
          <Icon aria-hidden className="size-4 shrink-0" />
          {only ? formatTitle(only) : tally(reports) || "No locks"}
        </p>
        {only && listNotes(only, preview?.[0] ?? only).map((note) => <p key={note}>{note}</p>)}
        {caveats.map((text) => (
          <p key={text}>{text}</p>
        ))}
        {!only && offers[0] && <p>{offers[0].refusal}</p>}
        {preview === null
          ? !/Nothing was (changed|deleted)/.test(only?.reason ?? "") && <p>Nothing was changed.</p>
          : reports.some(({ outcome }) => outcome === "unknown") && (
              <p>The action may have been applied. Check the audit log before retrying.</p>
            )}
      </div>
      <EmergencySteps offers={offers} />
      <RemainingValidity reports={reports.filter((each) => isApplied(each) && !each.item.oldKeysOnly)} />
      {only ? (
        <NodeResults report={only} />
      ) : (
        <LocksTable
          reports={reports.toSorted((a, b) => Number(isComplete(a)) - Number(isComplete(b)))}
          isPreview={preview === null}
        />
      )}
      {preview !== null && (
        <p className="flex flex-wrap items-center justify-between gap-2 text-mute">
          {reports.some((each) => isApplied(each) && !each.error) && "Recorded in the audit log."}
          <CopyButton text={resultText(reports)} what="result">
            Copy as text
          </CopyButton>
        </p>
      )}
      <DialogActions>
        <UndoButton items={restorable} />
        {children}
        <CloseButton look="primary" autoFocus>
          Done
        </CloseButton>
      </DialogActions>
    </>
  );
}

function formatTitle({ item, outcome, emergency, answer }: BulkReport): string {
  if (item.oldKeysOnly && outcome === "changed") return "Nothing was deleted";
  if (emergency) return "Refused: audit log unavailable";
  const title = capitalize(OUTCOME_LOOKS[outcome].did);
  const rest = listStillBlocked(answer).length > 0 ? "clients may still be blocked" : describeKeptKeys(answer?.nodes);
  return rest === null || outcome === "changed" ? title : `${title}, but ${rest}`;
}

function isComplete(report: BulkReport): boolean {
  if (listStillBlocked(report.answer).length > 0 || describeKeptKeys(report.answer?.nodes) !== null) return false;
  return ["expired", "revoked", "gone"].includes(report.outcome) && listNodes(report, "changed").length === 0;
}

function listNotes(report: BulkReport, preview: BulkReport): string[] {
  const { nodes: chosen, oldKeysOnly } = report.item;
  const unreachable = listNodes(report, "unreachable");
  const others = listNodes(report, "changed");
  const kept = others.filter((node) => listNodes(preview, "changed").includes(node));
  const added = others.filter((node) => !kept.includes(node));
  return [
    report.reason,
    ...describeRefusals(report.answer?.nodes),
    ...listStillBlocked(report.answer).map(({ text }) => text),
    unreachable.length > 0 &&
      `No reply from ${unreachable.join(", ")}. The key may remain there. Check the lock after recovery.`,
    report.outcome === "partial" &&
      !oldKeysOnly &&
      chosen !== undefined &&
      `Only ${joinWithAnd(chosen)} ${chosen.length === 1 ? "was" : "were"} selected. The same value may remain on other nodes.`,
    kept.length > 0 && `Another token remains on ${kept.join(", ")} and still blocks clients there.`,
    added.length > 0 && `New token or expiry on ${added.join(", ")} since the preview: left unchanged.`,
  ].filter((note) => typeof note === "string");
}
