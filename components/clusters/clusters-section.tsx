"use client";

import { CircleCheck, CircleQuestionMark } from "lucide-react";
import type { ReactNode } from "react";
import { type Cluster, countOf, type IssueList, mayLackLocks } from "@/lib/contract";
import { belowProxy, useClusterState, withCluster } from "@/lib/web";
import { OutageBanner } from "../layout/banners";
import { clusterStatus } from "../nodes/cluster-status";
import { QuorumMeter, QuorumWords } from "../nodes/quorum-meter";
import { assessAllClear, describeOlderLocks } from "../overview/all-clear";
import { getIssueLook, issueFacts, issueTitle } from "../overview/issue-words";
import { Badge } from "../ui/badge";
import { Button } from "../ui/button";
import { type ClusterName, useClusters } from "./clusters-context";
import { openConnectionDialog } from "./connection-dialog";

const ISSUES_MAX = 3;
const BORDERS = { ok: "border-line", risk: "border-risk", bad: "border-bad" } as const;

/** The first page of a console with several clusters: the state of each. */
export function ClustersSection() {
  const { all, mayConnect } = useClusters();
  return (
    <div className="grid gap-4">
      <div className="flex items-center justify-between gap-3">
        <h1 className="font-semibold text-[20px]">Clusters</h1>
        {mayConnect && <Button onClick={() => openConnectionDialog()}>Connect your Redis</Button>}
      </div>
      {all[0] && <FirstOutage id={all[0].id} others={all.slice(1)} />}
      <ul className="grid gap-4 md:grid-cols-2 xl:grid-cols-3">
        {all.map((cluster) => (
          <li key={cluster.id} className="min-w-0">
            <Card name={cluster} />
          </li>
        ))}
      </ul>
    </div>
  );
}

/** The clusters share one database, so one banner is enough, from whichever cluster responds. */
function FirstOutage({
  id,
  others: [next, ...rest],
}: {
  readonly id: string;
  readonly others: readonly ClusterName[];
}): ReactNode {
  const outage = useClusterState(id).data?.cluster.databaseOutage;
  if (outage) return <OutageBanner outage={outage} className="rounded-xl border" />;
  return next && <FirstOutage id={next.id} others={rest} />;
}

function Card({ name: { id, label, environment, isDemo } }: { readonly name: ClusterName }) {
  const { mayConnect } = useClusters();
  const state = useClusterState(id);
  const border = BORDERS[state.kind === "ready" ? clusterStatus(state.data.cluster).tone : "ok"];
  return (
    <section
      aria-label={label}
      data-cluster={id}
      className={`relative grid h-full content-start gap-3 rounded-xl border bg-panel px-4 py-3 shadow-card hover:bg-hover ${border}`}
    >
      <div className="flex flex-wrap items-center justify-between gap-2">
        <h2 className="wrap-anywhere min-w-0 font-semibold text-[17px]">
          {/* A page load, not a change of page: see `clusterOfPage`. The link covers the card. */}
          <a
            href={belowProxy(withCluster("/", id))}
            className="underline-offset-4 after:absolute after:inset-0 after:rounded-xl hover:underline"
          >
            {label}
          </a>
        </h2>
        {environment !== null && <Badge tone={environment === "production" ? "alarm" : "plain"}>{environment}</Badge>}
        {mayConnect && !isDemo && (
          <Button
            size="small"
            className="relative"
            aria-label={`Edit ${label}`}
            onClick={() => openConnectionDialog(id)}
          >
            Edit
          </Button>
        )}
      </div>
      {state.kind === "loading" && <p className="text-mute">Loading…</p>}
      {state.kind === "failed" && (
        <p role="alert">
          <b className="text-unk">State unknown.</b> {state.error.message}
        </p>
      )}
      {state.kind === "ready" && <State {...state.data} />}
    </section>
  );
}

function State({ cluster, causes }: { readonly cluster: Cluster; readonly causes: IssueList }) {
  return (
    <>
      <QuorumMeter cluster={cluster} />
      <QuorumWords cluster={cluster} />
      <Attention cluster={cluster} causes={causes} />
    </>
  );
}

/** The most urgent issues, and why others may be missing. */
function Attention({ cluster, causes: list }: Parameters<typeof State>[0]) {
  const { causes, total, possible, traceWarnings } = list;
  const older = total === 0 ? describeOlderLocks(list) : null;
  const { databaseOutage } = cluster;
  if (total === 0 && !traceWarnings && assessAllClear(cluster, possible > 0, older).isClear) {
    return (
      <p className="flex items-center gap-1.5 text-ok">
        <CircleCheck aria-hidden className="size-4" />
        No issues
      </p>
    );
  }
  return (
    <ul className="grid gap-1">
      {causes.slice(0, ISSUES_MAX).map((issue) => {
        const { icon: Icon, word, color } = getIssueLook(issue);
        return (
          <li key={issue.id} className="flex items-start gap-1.5">
            <Icon aria-hidden className={`mt-0.5 size-4 shrink-0 ${color}`} />
            <span className="wrap-anywhere min-w-0">
              <span className="line-clamp-3">
                {issue.kind !== "nodes" && <b className={color}>{word}:</b>} {issueTitle(issue)}
              </span>
              <span className="line-clamp-3 text-[13px] text-mute">{issueFacts(issue)}</span>
            </span>
          </li>
        );
      })}
      {total > ISSUES_MAX && <li className="text-mute">and {total - ISSUES_MAX} more</li>}
      {traceWarnings && <li className="text-risk">{countOf(traceWarnings.length, "warning")} from traces</li>}
      {databaseOutage?.rulesLoaded === false && <Caveat>Rules not loaded: issues may be missing or wrong</Caveat>}
      {older !== null && <Caveat>{older}</Caveat>}
      {possible > 0 && <Caveat>{countOf(possible, "possible lock")} to review</Caveat>}
      {mayLackLocks(cluster, ["unreachable_minority"]) && <Caveat>Scan incomplete: locks may be missing</Caveat>}
    </ul>
  );
}

function Caveat({ children }: { readonly children: ReactNode }): ReactNode {
  return (
    <li className="flex items-start gap-1.5 text-unk">
      <CircleQuestionMark aria-hidden className="mt-0.5 size-4 shrink-0" />
      {children}
    </li>
  );
}
