import type { ReactNode } from "react";
import { capitalize } from "@/lib/contract";
import { useIssues } from "@/lib/web";
import { PendingAlertText } from "../locks/work-progress";
import { getIssueLook, nameSubject } from "../overview/issue-words";
import { PanelLink } from "../ui/panel";

/** The warnings about locks, those that will alert first. */
export function PendingAlerts(): ReactNode {
  const list = useIssues().data;
  const pending = (list?.causes ?? [])
    .flatMap(({ pendingAlert, ...issue }) => (pendingAlert ? { issue, pendingAlert } : []))
    .sort((a, b) => Number(a.pendingAlert.inMs === null) - Number(b.pendingAlert.inMs === null));
  if (list === undefined || pending.length === 0) return null;
  return (
    <section aria-label="Pending alerts" className="rounded-xl border border-line bg-panel px-4 py-3">
      <h2 className="font-semibold">Warnings without an alert</h2>
      <ul className="divide-y divide-line">
        {pending.map(({ issue, pendingAlert }) => (
          <li key={issue.id} className="wrap-anywhere flex flex-wrap items-baseline gap-x-3 py-1.5 text-[13px]">
            <PanelLink href={`/?cause=${issue.id}`}>
              {capitalize(getIssueLook(issue).word)}: {nameSubject(issue)}
            </PanelLink>
            <span className="text-mute">
              <PendingAlertText of={pendingAlert} takenAt={list.takenAt} />
            </span>
          </li>
        ))}
      </ul>
    </section>
  );
}
