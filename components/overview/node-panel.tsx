import type { ReactNode } from "react";
import {
  adviseRestoring,
  assessAvailability,
  BEFORE_EMPTY_START,
  type Cluster,
  type ClusterNode,
  capitalize,
  countAffected,
  findGuardWait,
  type Issue,
  isServerEvent,
  nameNode,
} from "@/lib/contract";
import type { Timed } from "@/lib/web";
import { useClusters } from "../clusters/clusters-context";
import { openConnectionDialog } from "../clusters/connection-dialog";
import { clusterStatus } from "../nodes/cluster-status";
import { Downtime } from "../nodes/downtime";
import { RestoreButtons } from "../nodes/fault-controls";
import { RecentLosses } from "../nodes/guard-note";
import { mayHaveStopped, shortenFault } from "../nodes/node-faults";
import { NodeText } from "../nodes/node-text";
import { QuorumWords } from "../nodes/quorum-meter";
import { Button } from "../ui/button";
import { TimeAgo } from "../ui/clock-time";
import { PanelLink } from "../ui/panel";
import { TextWithDurations, TimeLeft } from "../ui/time-left";
import { AffectedLocks } from "./affected-locks";
import { describeAffected, issueTitle } from "./issue-words";
import { BEFORE_EXPOSING, describeOutage } from "./outage-words";
import { useLastHour } from "./use-last-hour";

type Props = { readonly issue: Issue; readonly cluster: Timed<Cluster>; readonly issues: readonly Issue[] };

/** An issue with nodes: a headline, the next step, and a line for each fault. Nodes has the details. */
export function NodePanel({ issue, cluster, issues }: Props): ReactNode {
  const { current, mayConnect } = useClusters();
  const nodes = cluster.nodes.filter(({ id }) => issue.nodes.includes(id));
  const down = nodes.filter(({ state, isLoginRefused }) => state === "down" && !isLoginRefused);
  const stopped = down.filter(mayHaveStopped);
  // The headline already says what happened to these.
  const emptied = issue.isEmptied ? nodes.filter(({ voting, recentLoss }) => voting && recentLoss?.isEmptied) : [];
  const faulty = nodes.filter((node) => !emptied.includes(node));
  const showsQuorum = clusterStatus(cluster).locking === "unknown" || down.length === 0;
  const losses = issues.filter(({ kind, nodes }) => kind === "lost" && nodes.some((id) => issue.nodes.includes(id)));
  const { exposed } = issue;
  const isNamed = ({ id }: Issue["items"][number]): boolean => exposed?.items.some((each) => each.id === id) === true;
  const unnamed = losses.filter(({ items, locks }) => locks > items.length || !items.every(isNamed));
  // Without a quorum, the state line counts the locks, including those that have expired since.
  const affected = issue.kind === "no_quorum" ? "View locks" : capitalize(describeAffected(issue));
  return (
    <article aria-label={issueTitle(issue)} className="wrap-anywhere grid grid-cols-1 gap-1.5 px-5 py-3.5">
      <h2 className="font-semibold text-[18px]">
        <NodeText>{describeOutage(issue, cluster)}</NodeText>
      </h2>
      {showsQuorum && <QuorumWords cluster={cluster} />}
      {findGuardWait(cluster) && (
        <p>
          <RecentLosses cluster={cluster} nodes={[]} />
        </p>
      )}
      {down.length > 0 && (
        <p className="max-w-4xl">
          {exposed === undefined && stopped.length > 0 && (
            <b className="font-semibold">{adviseRestoring(stopped.length, assessAvailability(cluster))} </b>
          )}
          {!issue.isPaused && BEFORE_EMPTY_START}
        </p>
      )}
      <section aria-label="Affected locks" className="grid gap-1 empty:hidden">
        {issue.lostVotes && <LostVotes {...issue.lostVotes} />}
        {exposed && (
          <>
            <p className="text-bad">{BEFORE_EXPOSING}</p>
            <AffectedLocks {...exposed}>Locks:</AffectedLocks>
          </>
        )}
        {unnamed.map((loss) => (
          <AffectedLocks key={loss.id} items={loss.items} locks={loss.locks} />
        ))}
        {losses.length === 0 && <EarlierLosses nodes={issue.nodes} />}
      </section>
      {faulty.length > 0 && <Faults nodes={faulty} cluster={cluster} />}
      <div className="flex flex-wrap items-center gap-x-5 gap-y-1">
        <RestoreButtons nodes={down} />
        {mayConnect && current?.isDemo === false && nodes.some(({ isLoginRefused }) => isLoginRefused) && (
          <Button onClick={() => openConnectionDialog(current.id)}>Edit connection…</Button>
        )}
        <PanelLink href={`/nodes#node-${encodeURIComponent(issue.nodes[0] ?? "")}`}>View nodes</PanelLink>
        {issue.locks > 0 ? (
          <PanelLink href={`/locks?q=${encodeURIComponent(issue.search)}`}>{affected}</PanelLink>
        ) : (
          issue.kind !== "no_quorum" &&
          (issue.lostVotes === undefined || Boolean(issue.locksListedSeparately)) && (
            <span className="text-[13px] text-mute">{affected}</span>
          )
        )}
      </div>
    </article>
  );
}

function LostVotes({ summary, nextStep, items }: NonNullable<Issue["lostVotes"]>): ReactNode {
  return (
    <>
      <p className="max-w-4xl">
        <b className="font-semibold">{summary}.</b> {nextStep}
      </p>
      <AffectedLocks items={items} locks={items.length}>
        Locks:
      </AffectedLocks>
    </>
  );
}

function getFault({ faults, recentLoss }: ClusterNode): string {
  return faults[0] ?? (recentLoss ? `${capitalize(recentLoss.reason)}.` : "This console cannot acquire locks there.");
}

/**
 * The panel has the next step for a node that has failed. Any other fault keeps its own step, as does a node that has
 * never responded, which is probably misconfigured.
 */
function describeFault(node: ClusterNode): string {
  const hasFailed = mayHaveStopped(node) && node.lastAnswerMsAgo !== null && node.shards === undefined;
  return hasFailed ? shortenFault(getFault(node)) : getFault(node);
}

/** One line for each fault, with the nodes that have it. */
function Faults({ nodes, cluster }: Pick<Props, "cluster"> & { readonly nodes: readonly ClusterNode[] }): ReactNode {
  return (
    <ul aria-label="Faults" className="grid gap-1 text-[13px] text-mute">
      {Array.from(Map.groupBy(nodes, describeFault), ([fault, group]) => {
        const quarantinedForMs = Math.max(...group.map((node) => node.quarantinedForMs));
        // The address of a node that has never responded may be the fault.
        const unanswered = group.filter(
          ({ state, lastAnswerMsAgo, shards }) => state === "down" && lastAnswerMsAgo === null && !shards,
        );
        return (
          <li key={fault}>
            <b className="font-semibold text-ink">
              <NodeText>{group.map((node) => nameNode(node.id, cluster)).join(", ")}</NodeText>
            </b>{" "}
            {group[0].state === "down" && <Downtime nodes={group} cluster={cluster} />} ·{" "}
            <TextWithDurations>{fault}</TextWithDurations>
            {unanswered.length > 0 && <> Tried: {unanswered.map(({ address }) => address).join(", ")}.</>}
            {quarantinedForMs > 0 && (
              <>
                {" "}
                Quarantine ends in <TimeLeft remainingMs={quarantinedForMs} takenAt={cluster.takenAt} />
              </>
            )}
          </li>
        );
      })}
    </ul>
  );
}

const LOSSES_MAX = 3;
const NAMED_MAX = 12;

/** A node's fault can outlast the issue of the locks that it lost. */
function EarlierLosses({ nodes }: Pick<Issue, "nodes">): ReactNode {
  const events = useLastHour().data?.events.filter(isServerEvent) ?? [];
  const losses = events.filter((event) => countAffected(event) > 0 && event.nodes.some((id) => nodes.includes(id)));
  return losses.slice(0, LOSSES_MAX).map((event) => (
    <AffectedLocks
      key={event.id}
      items={event.holds.filter(({ fate }) => fate !== "kept").slice(0, NAMED_MAX)}
      locks={countAffected(event)}
    >
      {countAffected(event) === (event.fates?.lost ?? event.lost) ? "Lost" : "Affected"} <TimeAgo at={event.until} />:
    </AffectedLocks>
  ));
}
