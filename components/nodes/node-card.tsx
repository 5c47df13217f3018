import { EyeOff, TriangleAlert } from "lucide-react";
import type { ReactNode } from "react";
import {
  assessAvailability,
  type Cluster,
  type ClusterNode,
  formatServerFinding,
  type Identification,
  isKeepingUp,
  nameRedisCluster,
  summarizeReplicas,
} from "@/lib/contract";
import { formatRoundTrip, type Timed, useRestartChecks } from "@/lib/web";
import { IdentifyHoldersButton } from "../clusters/identify-holders";
import { Badge } from "../ui/badge";
import { ClockTime } from "../ui/clock-time";
import { CopyButton } from "../ui/copy-button";
import { WrappingName } from "../ui/resource-name";
import { TextWithDurations, TimeLeft, TimeSince } from "../ui/time-left";
import { DrainControls } from "./drain-controls";
import { FaultControls } from "./fault-controls";
import { shortenNodeIds } from "./node-labels";
import { nodeLook } from "./node-looks";
import { NodeText } from "./node-text";
import { RestartLine } from "./restart-check";
import { RisingCounters } from "./rising-counters";
import { ServerTable } from "./server-table";

type Props = {
  readonly node: ClusterNode;
  readonly cluster: Timed<Cluster>;
  /** Hides the node. The node is not changed. */
  readonly onHide: () => void;
};

export function NodeCard({ node, cluster, onHide }: Props) {
  const { takenAt, embedded } = cluster;
  const { quarantineMs } = cluster.guard;
  const isSingleNode = assessAvailability(cluster).n === 1;
  const look = nodeLook(node);
  const clusterName = nameRedisCluster(node, cluster);
  const others =
    node.servers?.flatMap(({ servers }) => servers.slice(1)).filter(({ role }) => role === "replica") ?? [];
  const replicas = summarizeReplicas(others);
  const restartCheck = useRestartChecks(cluster).find((each) => each.node === node.id);
  return (
    <article
      aria-label={`Node ${node.id}`}
      className="flex h-full flex-col rounded-xl border border-line bg-panel px-4 py-3"
    >
      <div className="flex flex-wrap items-center gap-x-3 gap-y-1">
        <h2 title={node.id} className="wrap-anywhere font-semibold text-[17px]">
          {clusterName ?? shortenNodeIds(cluster.nodes.map(({ id }) => id)).get(node.id)}
        </h2>
        {node.shards !== undefined && clusterName === undefined && <Badge>Redis Cluster</Badge>}
        {typeof node.sentinelName === "string" && <Badge>Sentinel</Badge>}
        <Badge tone={look.tone}>{look.word}</Badge>
        {replicas !== null && <Badge tone={others.every(isKeepingUp) ? "plain" : "risk"}>{replicas}</Badge>}
        {!look.isVoting && !isSingleNode && <span className="text-[13px] text-mute">not voting</span>}
        {cluster.n > 1 && (
          <button
            type="button"
            title="Hide this node from the page. The node is not affected."
            onClick={onHide}
            className="-mr-1.5 ml-auto grid size-7 place-items-center rounded-md text-mute hover:bg-hover hover:text-ink"
          >
            <EyeOff aria-hidden className="size-4" />
            <span className="sr-only">Hide node {node.id} from view</span>
          </button>
        )}
      </div>
      {node.quarantinedForMs > 0 && (
        <p className="mt-2 text-risk">
          Quarantine ends in{" "}
          <b>
            <TimeLeft remainingMs={node.quarantinedForMs} takenAt={takenAt} over="a moment" />
          </b>
        </p>
      )}
      <ServerFindings nodes={[node]} readAt={cluster.readAt} />
      {node.faults.length > 0 && (
        <ul aria-label={`Faults of node ${node.id}`} className="mt-2 grid gap-1.5">
          {node.faults.map((fault) => (
            <Fault key={fault} fault={fault} />
          ))}
        </ul>
      )}
      <ServerTable node={node} readAt={cluster.readAt} takenAt={takenAt} />
      <RisingCounters rising={node.rising} isOnCard />
      <Facts node={node} takenAt={takenAt} />
      <RestartLine check={restartCheck} />
      {node.state !== "down" && node.role !== "sentinel" && <MirrorLine mirror={node.mirror} />}
      {node.identification && node.role !== "sentinel" && <IdentificationLine {...node.identification} />}
      {quarantineMs > 0 && <DrainControls node={node} />}
      {embedded && <FaultControls node={node} guard={cluster.guard} />}
    </article>
  );
}

/** What is wrong with the primaries and replicas behind these nodes. */
export function ServerFindings({
  nodes,
  readAt,
}: {
  readonly nodes: readonly ClusterNode[];
  readonly readAt: number;
}): ReactNode {
  const findings = nodes.flatMap(({ servers = [] }) => servers.flatMap(({ findings }) => findings));
  if (findings.length === 0) return null;
  return (
    <ul aria-label="Findings about servers" className="mt-2 grid gap-1.5">
      {findings.map((each) => (
        <Fault
          key={each.headline}
          isCritical={each.severity === "critical"}
          fault={`${formatServerFinding(each, readAt)}. ${each.effect} ${each.nextStep}`}
        />
      ))}
    </ul>
  );
}

type FaultProps = { readonly fault: string; readonly nodes?: readonly ClusterNode[]; readonly isCritical?: boolean };

export function Fault({ fault, nodes, isCritical }: FaultProps): ReactNode {
  return (
    <li className={`flex gap-2 rounded-lg px-3 py-1.5 text-[13.5px] ${isCritical ? "bg-bad-soft" : "bg-risk-soft"}`}>
      <TriangleAlert aria-hidden className={`mt-0.5 size-4 shrink-0 ${isCritical ? "text-bad" : "text-risk"}`} />
      <span className="wrap-anywhere">
        {nodes && (
          <b>
            {nodes.length === 1 ? "Node" : "Nodes"} <NodeText>{nodes.map(({ id }) => id).join(", ")}</NodeText>:{" "}
          </b>
        )}
        <TextWithDurations>{fault}</TextWithDurations>
      </span>
    </li>
  );
}

function Facts({ node, takenAt }: { readonly node: ClusterNode; readonly takenAt: number | null }) {
  const { clockOffsetMs, lastAnswerMsAgo, state } = node;
  const isCluster = node.shards !== undefined;
  // The table of servers has the uptime and role of each.
  const hasTable = isCluster || node.servers !== undefined;
  const uptimeMs = hasTable ? null : node.uptimeMs;
  const settings = [
    node.version === null ? null : `version ${node.version}`,
    hasTable ? null : node.role,
    node.persistence === "none" ? "no persistence" : node.persistence,
    node.evictionPolicy,
  ].filter((setting) => setting !== null);
  return (
    <>
      <dl className="mt-2 flex flex-wrap gap-x-8 gap-y-2">
        <Fact name="Latency">{node.roundTripMs === null ? null : formatRoundTrip(node.roundTripMs)}</Fact>
        <Fact name="Keys">{node.keys?.toLocaleString("en-US") ?? null}</Fact>
        <Fact name="Clock offset">
          {clockOffsetMs === null ? null : `${(Math.round(clockOffsetMs * 10) / 10).toFixed(1)}ms`}
        </Fact>
        <Fact name="Uptime">{uptimeMs === null ? null : <TimeSince ageMs={uptimeMs} takenAt={takenAt} />}</Fact>
        {state !== "up" && (
          <Fact name={isCluster ? "Last read" : "Last response"}>
            {lastAnswerMsAgo === null ? (
              "never"
            ) : (
              <>
                <TimeSince ageMs={lastAnswerMsAgo} takenAt={state === "down" ? takenAt : null} /> ago
              </>
            )}
          </Fact>
        )}
      </dl>
      <div className="mt-2 text-[13px] text-mute">
        <p className="flex min-w-0 items-center">
          {isCluster && <span className="mr-1 shrink-0">Found through </span>}
          <code className="wrap-anywhere text-ink">
            <WrappingName text={node.address} />
          </code>
          <CopyButton text={node.address} what={`address of node ${node.id}`} />
          {node.process !== null && <span className="ml-auto shrink-0 pl-2">{processWords(node.process)}</span>}
        </p>
        {typeof node.sentinelName === "string" && node.sentinelName !== node.id && (
          <p>Sentinel master: {node.sentinelName}</p>
        )}
        {node.replicaOf !== undefined && <p>Replica of {node.replicaOf}</p>}
        {settings.length > 0 && <p>{settings.join(" · ")}</p>}
        {node.notes?.map((note) => (
          <p key={note} className="mt-1 break-words">
            {note}
          </p>
        ))}
      </div>
    </>
  );
}

function processWords({ state, pid, link }: NonNullable<ClusterNode["process"]>): string {
  const process = pid === null ? `process ${state}` : `PID ${pid} ${state}`;
  return link === "open" ? process : `${process}, link ${link}`;
}

/** Renders nothing if the value is unknown. */
function Fact({ name, children }: { readonly name: string; readonly children: ReactNode }) {
  if (children === null) return null;
  return (
    <div className="min-w-16">
      <dt className="text-[12.5px] text-mute">{name}</dt>
      <dd className="truncate font-semibold text-[20px] tabular-nums">{children}</dd>
    </div>
  );
}

function IdentificationLine({ state, since, reason }: Identification): ReactNode {
  return (
    <div className="mt-2 flex flex-wrap items-center gap-x-3 gap-y-1 text-[13px] text-mute">
      <p className="wrap-anywhere">
        Identify holders: {state}
        {since !== null && (
          <>
            {" "}
            since <ClockTime at={since} />
          </>
        )}
        {reason !== null && ` (${reason})`}
      </p>
      <IdentifyHoldersButton size="small" />
    </div>
  );
}

/** Why not all changes on the node are tracked, and how many of its keys have been read. */
function MirrorLine({ mirror }: { readonly mirror: ClusterNode["mirror"] }) {
  const { mode, modeReason, narrowedReason, progress, keysPerSecond } = mirror;
  const rate = keysPerSecond === null ? "" : ` at ${keysPerSecond.toLocaleString("en-US")} keys/s`;
  return (
    <p className="mt-2 text-[12.5px] text-mute empty:hidden">
      {mode === "polling" && `Polling for changes${modeReason === null ? "" : `: ${modeReason}`}. `}
      {narrowedReason && `Tracking only the prefixes of known locks: ${narrowedReason}. Other locks may appear late. `}
      {progress !== null && `${Math.floor(progress * 100)}% of keys scanned${rate}.`}
    </p>
  );
}
