import type { ReactNode } from "react";
import { type LockDetail, nameServer, nameServers, type Reading, redisCliCommand } from "@/lib/contract";
import { type Timed, useCluster, useForbiddenReason } from "@/lib/web";
import { Downtime } from "../../nodes/downtime";
import { shortenFault } from "../../nodes/node-faults";
import { NodeName, NodeText } from "../../nodes/node-text";
import { CopyButton } from "../../ui/copy-button";
import { TextWithDurations, TimeLeft } from "../../ui/time-left";
import { Hint } from "../../ui/tooltip";
import { Pip, tokensOf } from "../pips";
import { ValidityBar } from "../validity-bar";

type Props = { readonly lock: Timed<LockDetail> };

const READING_WORDS = { token: null, free: "no key", unknown: null, foreign: "foreign key" } as const;

/** A bar for each node with its key's TTL, and why nodes would refuse an acquire. */
export function NodeStates({ lock }: Props): ReactNode {
  const { nodes, holder, takenAt } = lock;
  const tokens = tokensOf(nodes, holder?.fingerprint ?? null);
  const fullMs = Math.max(lock.fullMs ?? 0, ...nodes.map(({ remainingMs }) => remainingMs ?? 0));
  return (
    <section aria-label="Per-node state" className="grid grid-cols-1 gap-1">
      <ul aria-label="Nodes" className="grid grid-cols-[auto_fit-content(35%)_minmax(0,1fr)_auto_auto] gap-x-3">
        {nodes.map((reading) => {
          const { node, remainingMs, fingerprint, quarantined, notCounted } = reading;
          const hasKey = reading.reading === "token" || reading.reading === "foreign";
          const rank = tokens.indexOf(fingerprint ?? "");
          const notes = [
            READING_WORDS[reading.reading],
            quarantined && "quarantined",
            notCounted && `not counted: ${notCounted}`,
          ].filter(Boolean);
          return (
            <li key={node} className="col-span-full grid group min-h-6.5 grid-cols-subgrid items-center">
              <Pip reading={reading} rank={rank} />
              <span className="wrap-anywhere min-w-5">
                <NodeName id={nameServer(reading)} />
              </span>{" "}
              <span className="flex flex-wrap items-center gap-x-3 text-[13px] text-mute max-sm:has-[button]:pt-1.5">
                {hasKey && (
                  <span className="min-w-[min(5rem,100%)] flex-1">
                    <ValidityBar {...{ remainingMs, takenAt, fullMs }} />
                  </span>
                )}
                {reading.reading === "unknown" && <Unread reading={reading} />}
                {tokens.length > 1 && fingerprint && <code className="text-[12px]">token hash {fingerprint}</code>}
                <span className="empty:hidden">{notes.join(", ")}</span>
              </span>{" "}
              <span className="min-w-12 text-right tabular-nums">
                {hasKey && <TimeLeft remainingMs={remainingMs} takenAt={takenAt} over="expired" />}
              </span>
              <span className="pointer-fine:opacity-0 focus-within:opacity-100! group-hover:opacity-100!">
                {" "}
                <RedisCli lock={lock} reading={reading} />
              </span>
            </li>
          );
        })}
      </ul>
      <Obstacles lock={lock} />
    </section>
  );
}

/** Why a node has no reading. */
function Unread({ reading }: { readonly reading: Reading }): ReactNode {
  const cluster = useCluster().data;
  const node = cluster?.nodes.find(({ id }) => id === reading.node);
  if (cluster === undefined || node?.state !== "down")
    return (
      <>
        <span className="text-bad">not read</span> <span>{reading.reason ?? "no response"}</span>
      </>
    );
  const [fault = reading.reason] = node.faults;
  return (
    <>
      {node.shards && <span className="-mr-2 text-bad">Redis Cluster </span>}
      <Downtime nodes={[node]} cluster={cluster} /> {fault && <Hint text={fault}>{shortenFault(fault)}</Hint>}
    </>
  );
}

/** Why nodes would refuse an acquire. Nodes with the same reason share a line. */
function Obstacles({ lock: { obstacles, nodes, takenAt } }: Props): ReactNode {
  // The bar of a token's key says it all.
  const isPlain = ({ node, freeInMs }: (typeof obstacles)[number]): boolean =>
    nodes.some((each) => each.node === node && each.reading === "token" && (freeInMs ?? 0) <= (each.remainingMs ?? 0));
  const refusing = obstacles.filter((each) => each.canAcquire === false && !isPlain(each));
  return [...Map.groupBy(refusing, ({ reason }) => reason)].map(([reason, group]) => {
    // If only the key is in the way, its bar already shows the time.
    const waits = group.flatMap(({ node, freeInMs }) => {
      const ttlMs = nodes.find((reading) => reading.node === node)?.remainingMs ?? 0;
      return freeInMs !== null && freeInMs > ttlMs ? freeInMs : [];
    });
    return (
      <p key={reason} className="wrap-anywhere text-[13px] text-mute">
        <b className="font-semibold text-ink">
          <NodeText>
            {nameServers(
              group.map(({ node }) => node),
              nodes,
            ).join(", ")}
          </NodeText>
          :
        </b>{" "}
        <TextWithDurations>{reason}</TextWithDurations>
        {waits.length > 0 && (
          <>
            {" "}
            Available in <TimeLeft remainingMs={Math.max(...waits)} takenAt={takenAt} over="0s" />.
          </>
        )}
      </p>
    );
  });
}

function RedisCli({ lock, reading }: { readonly lock: LockDetail; readonly reading: Reading }) {
  const node = useCluster().data?.nodes.find(({ id }) => id === reading.node);
  // Viewers do not get the arguments for TLS and the login.
  const isForbidden = useForbiddenReason("operator") !== null;
  if (node === undefined || isForbidden) return null;
  return (
    <CopyButton
      text={redisCliCommand(node, lock.resource, reading)}
      what={`redis-cli command for node ${nameServer(reading)}`}
    />
  );
}
