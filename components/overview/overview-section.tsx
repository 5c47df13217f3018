"use client";

import clsx from "clsx";
import { ChevronLeft } from "lucide-react";
import { type ReactNode, useEffect, useRef, useState } from "react";
import { type Cluster, getLockPath, type IssueList, isOverlapAlert, resourceIdOf } from "@/lib/contract";
import { type Timed, useAlerts, useCluster, useFamilyTotal, useIssues, useReview } from "@/lib/web";
import { Fold } from "../locks/detail/fold";
import { TraceWarningCard } from "../locks/detail/trace-warning";
import { PanelLink } from "../ui/panel";
import { ResourceName } from "../ui/resource-name";
import { Loaded, LoadingState } from "../ui/states";
import { countIssues, mayHideLocks } from "./all-clear";
import { describeCandidates } from "./candidates";
import { DemonstrationButton, DemonstrationInvitation } from "./demonstration";
import { FailoverNote } from "./failover-note";
import { FamilyTable } from "./family-table";
import { FollowedList } from "./followed-list";
import { IncidentsPanel } from "./incidents-panel";
import { IssueCards } from "./issue-cards";
import { IssuePanel } from "./issue-panel";
import { OtherDatabasesNotice } from "./other-databases";
import { OverlapCard } from "./overlap-card";
import { PossibleRows } from "./possible-rows";
import { ServerKeys } from "./server-keys";
import { StateLine } from "./state-line";
import { DiscoveryNote, UnreadNotice } from "./unread-notice";
import { useChosen } from "./use-chosen";
import { useIsFirstRun } from "./use-first-run";

/** The first page: health, issues, families of locks and incidents. */
export function OverviewSection(): ReactNode {
  const cluster = useCluster();
  const issues = useIssues();
  return (
    <>
      <h1 className="sr-only">Overview</h1>
      <Loaded state={cluster} what="overview" className="">
        {(nodes) => (
          <Loaded state={issues} what="overview" className="-mt-1 grid grid-cols-1 gap-3">
            {(list) => <Overview cluster={nodes} list={list} />}
          </Loaded>
        )}
      </Loaded>
    </>
  );
}

type Props = { readonly cluster: Timed<Cluster>; readonly list: Timed<IssueList> };

function Overview({ cluster, list }: Props): ReactNode {
  const selection = useChosen(list.causes);
  const { issue, isOpen, isOver, choose } = selection;
  const hasPanel = issue !== null || isOver;
  // A list with one outage would only repeat the panel's headline.
  const isOnlyOutage = list.total === 1 && !isOver && issue !== null && issue.trouble !== null;
  const isCovering = isOpen && !isOnlyOutage;
  // On a phone, an open issue replaces the rest of the page.
  const outsidePanel = clsx("grid grid-cols-1 gap-3", isCovering && "max-md:hidden");
  const overlaps = useAlerts().data?.alerts.filter((alert) => alert.endedAt === null && isOverlapAlert(alert)) ?? [];
  const isInOutage = mayHideLocks(cluster);
  const total = useFamilyTotal();
  const review = useReview().data;
  const candidates = describeCandidates(review, list.possible);
  const hasLocks = list.confirmed + list.possible + (total?.families ?? 0) > 0;
  const isFirstRun = useIsFirstRun(cluster, hasLocks);
  const isInviting = countIssues(list) === 0 && isFirstRun;
  // The demonstration's issues come after a few seconds, and would push the families down.
  const { running } = cluster.demonstration;
  const awaitsIssue = running && !hasPanel;
  const hasFooter = isInviting === false && !awaitsIssue;
  const panel = useRef<HTMLDivElement>(null);
  const [openCount, setOpenCount] = useState(0);
  // The focused entry is now hidden on a phone, and the top of the panel may be off screen.
  useEffect(() => {
    if (openCount === 0 || panel.current === null) return;
    panel.current.focus({ preventScroll: true });
    if (panel.current.getBoundingClientRect().top < 0) panel.current.scrollIntoView();
  }, [openCount]);
  const open = (id: string) => {
    choose(id, "push");
    setOpenCount(openCount + 1);
  };
  const footer = (
    <>
      <PossibleRows groups={review?.groups ?? []} />
      <OtherDatabasesNotice cluster={cluster} />
      {hasFooter && <IncidentsPanel />}
    </>
  );
  return (
    <>
      <div className={outsidePanel}>
        <StateLine
          cluster={cluster}
          list={list}
          total={total}
          overlaps={overlaps.length}
          candidates={isInOutage ? null : candidates}
        >
          {isInviting === false && <DemonstrationButton cluster={cluster} />}
        </StateLine>
        {overlaps.map((alert) => (
          <OverlapCard key={alert.id} alert={alert} />
        ))}
      </div>
      <UnreadNotice cluster={cluster} />
      <FailoverNote cluster={cluster} />
      {!isInOutage && <DiscoveryNote cluster={cluster} />}
      {awaitsIssue && (
        <p className="grid min-h-14 place-items-center rounded-xl border border-line bg-panel text-mute md:min-h-47">
          The demonstration's next issue will appear here.
        </p>
      )}
      {hasPanel && (
        <div
          className={clsx(
            "grid grid-cols-1 overflow-clip rounded-xl border border-line bg-panel",
            isOnlyOutage
              ? ["border-l-4", issue.severity === "critical" ? "border-l-bad" : "border-l-risk"]
              : "md:min-h-47 md:grid-cols-[minmax(17rem,1fr)_minmax(0,2.1fr)]",
          )}
        >
          {!isOnlyOutage && (
            <div className={clsx("border-line md:border-r", isOpen && "max-md:hidden")}>
              <IssueCards list={list} selectedId={issue?.id ?? null} onSelect={choose} onOpen={open} />
            </div>
          )}
          <div
            ref={panel}
            tabIndex={-1}
            {...selection.listeners}
            className={clsx("min-w-0 outline-none", !isOpen && !isOnlyOutage && "max-md:hidden")}
          >
            {isCovering && (
              <button
                type="button"
                onClick={() => choose(null)}
                className="mt-2 ml-3 inline-flex min-h-8 items-center gap-1 font-semibold text-accent md:hidden"
              >
                <ChevronLeft aria-hidden className="size-4" />
                All issues
              </button>
            )}
            <IssuePanel selection={selection} list={list} cluster={cluster} />
          </div>
        </div>
      )}
      <div className={outsidePanel}>
        {list.traceWarnings?.map(({ resource, ...warning }) => (
          <TraceWarningCard key={`${warning.at} ${resource}`} of={warning}>
            {" · "}
            {resource === null ? (
              "The lock's name is hidden"
            ) : (
              <PanelLink href={getLockPath(resourceIdOf(resource))}>
                <ResourceName name={resource} />
              </PanelLink>
            )}
          </TraceWarningCard>
        ))}
        <FollowedList followed={list.followed.filter(({ resource }) => !selection.includes(resource))} />
        {isInviting === null && <LoadingState what="locks" />}
        {total !== undefined && !hasLocks && candidates === null && !running && (
          <ServerKeys cluster={cluster} isFirstRun={isFirstRun !== false} />
        )}
        {isInviting && <DemonstrationInvitation cluster={cluster} />}
        <FamilyTable cluster={cluster} />
        {isInOutage ? (
          <Fold label="Notices and incidents">
            <DiscoveryNote cluster={cluster} />
            {footer}
          </Fold>
        ) : (
          footer
        )}
      </div>
    </>
  );
}
