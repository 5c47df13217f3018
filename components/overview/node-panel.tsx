import type { ReactNode } from "react";
import { type Cause, type Cluster, type ClusterNode, isServerEvent } from "@/lib/contract";
import type { Timed } from "@/lib/web";
import { LockLink } from "../clients/client-identity";
import { groupByFault } from "../nodes/node-faults";
import { nodeLook } from "../nodes/node-looks";
import { QuorumWords } from "../nodes/quorum-meter";
import { TimeAgo } from "../ui/clock-time";
import { PanelLink } from "../ui/panel";
import { TextWithDurations, TimeLeft, TimeSince } from "../ui/time-left";
import { AffectedLocks } from "./affected-locks";
import { causeFacts, causeTitle } from "./cause-words";
import { useLastHour } from "./use-last-hour";

type Props = { readonly cause: Cause; readonly cluster: Timed<Cluster>; readonly issues: readonly Cause[] };

/** An issue with nodes: its impact, the affected locks and each node's fault. */
export function NodePanel({ cause, cluster, issues }: Props): ReactNode {
  const nodes = cluster.nodes.filter(({ id }) => cause.nodes.includes(id));
  const losses = issues.filter((issue) => issue.kind === "lost" && issue.nodes.some((id) => cause.nodes.includes(id)));
  // Only the outage keeps a second client from these locks.
  const exposed =
    cause.trouble === "down" ? issues.filter(({ kind, counts }) => kind === "lost" && counts.possibly_held > 0) : [];
  return (
    <article aria-label={causeTitle(cause)} className="wrap-anywhere grid grid-cols-1 gap-2 px-5 py-3.5">
      <header className="flex flex-wrap items-center gap-x-3">
        <h2 className="flex-1 font-semibold text-[17px]">{causeTitle(cause)}</h2>
        <PanelLink href={`/nodes#node-${encodeURIComponent(cause.nodes[0] ?? "")}`}>View nodes</PanelLink>
      </header>
      <Row title="Impact">
        <QuorumWords cluster={cluster} />
      </Row>
      <Row title="Affected locks">
        <p className="font-semibold first-letter:uppercase">{causeFacts(cause)}</p>
        {cause.lostVotes && (
          <>
            <p className="text-mute">{cause.lostVotes.nextStep}</p>
            <div className="flex flex-wrap gap-x-4">
              {cause.lostVotes.items.map((lock) => (
                <LockLink key={lock.id} lock={lock} />
              ))}
            </div>
          </>
        )}
        {exposed.length > 0 && (
          <p className="text-bad">
            Before you restore a node, check that the holders of these lost locks have stopped, or let their validity
            end. Otherwise a second client can acquire them.
          </p>
        )}
        {[...new Set([...exposed, ...losses])].map((loss) => (
          <AffectedLocks key={loss.id} cause={loss} />
        ))}
        {losses.length === 0 && <EarlierLosses nodes={cause.nodes} />}
        {cause.locks > 0 && (
          <>
            {exposed.length === 0 && (
              <p className="text-mute">
                Restore the {nodes.length === 1 ? "node" : "nodes"} first: the holders may still be working. If a lock
                blocks clients, open it to check its holder.
              </p>
            )}
            <PanelLink href={`/locks?q=${encodeURIComponent(cause.search)}`}>View locks</PanelLink>
          </>
        )}
      </Row>
      <Row title="Faults">
        <ul className="grid gap-2 text-[13px]">
          {groupByFault(nodes, ({ faults }) => [faults[0] ?? NO_FAULT]).map(([fault, affected]) => (
            <li key={fault}>
              <p>
                <TextWithDurations>{fault}</TextWithDurations>
              </p>
              {affected.map((node) => (
                <NodeLine key={node.id} node={node} takenAt={cluster.takenAt} />
              ))}
            </li>
          ))}
        </ul>
      </Row>
    </article>
  );
}

const NO_FAULT = "This console cannot acquire locks there.";

function NodeLine({ node, takenAt }: { readonly node: ClusterNode; readonly takenAt: number | null }): ReactNode {
  const { id, address, state, lastAnswerMsAgo, quarantinedForMs } = node;
  return (
    <p>
      <b className="font-semibold">{id}</b>{" "}
      {address !== id && <code className="text-[12.5px] text-mute">{address}</code>} {nodeLook(node).word}
      {state === "down" && lastAnswerMsAgo !== null && (
        <>
          , last response <TimeSince ageMs={lastAnswerMsAgo} takenAt={takenAt} /> ago
        </>
      )}
      {quarantinedForMs > 0 && (
        <>
          . Quarantine ends in <TimeLeft remainingMs={quarantinedForMs} takenAt={takenAt} />
        </>
      )}
    </p>
  );
}

const LOSSES_MAX = 3;
const NAMED_MAX = 12;

/** A node's fault can outlast the issue of the locks that it lost. */
function EarlierLosses({ nodes }: Pick<Cause, "nodes">): ReactNode {
  const events = useLastHour().data?.events.filter(isServerEvent) ?? [];
  const losses = events.filter((event) => event.lost > 0 && event.nodes.some((id) => nodes.includes(id)));
  return losses.slice(0, LOSSES_MAX).map(({ id, until, lost, holds }) => {
    const named = holds.slice(0, NAMED_MAX);
    return (
      <div key={id} className="flex flex-wrap items-baseline gap-x-4">
        <span className="text-mute">
          Lost <TimeAgo at={until} />:
        </span>
        {named.map((hold) => (
          <LockLink key={`${hold.id} ${hold.fingerprint}`} lock={hold} />
        ))}
        {lost > named.length && <span>and {(lost - named.length).toLocaleString("en-US")} more</span>}
      </div>
    );
  });
}

function Row({ title, children }: { readonly title: string; readonly children: ReactNode }): ReactNode {
  return (
    <section aria-label={title} className="grid gap-x-4 gap-y-1 lg:grid-cols-[8rem_minmax(0,1fr)]">
      <h3 className="text-mute">{title}</h3>
      <div>{children}</div>
    </section>
  );
}
