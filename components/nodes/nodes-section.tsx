"use client";

import { Presentation } from "lucide-react";
import { useQueryState } from "nuqs";
import { type ReactNode, useEffect, useRef } from "react";
import { assessAvailability, type Cluster, type ClusterNode } from "@/lib/contract";
import { type Timed, useCluster } from "@/lib/web";
import { AcquireButton } from "../locks/acquire/acquire-dialog";
import { ButtonLink } from "../ui/link";
import { Loaded } from "../ui/states";
import { GuardNote } from "./guard-note";
import { HiddenNodesNotice, useHiddenNodes } from "./hidden-nodes";
import { Fault, NodeCard, ServerFindings } from "./node-card";
import { groupByFault } from "./node-faults";
import { NodeMatrix } from "./node-matrix";
import { QuorumMeter, QuorumWords } from "./quorum-meter";

export function NodesSection() {
  const state = useCluster();
  return (
    <div className="grid grid-cols-1 gap-3">
      <div className="flex min-h-12 flex-wrap items-center gap-x-5 gap-y-2">
        <h1 className="font-semibold text-[20px]">Nodes</h1>
        {state.kind === "ready" && (
          <div
            className={`flex min-w-0 grow basis-80 items-center gap-x-4 max-md:order-last ${state.staleBecause === null ? "" : "stale-look"}`}
          >
            <QuorumMeter cluster={state.data} />
            <QuorumWords cluster={state.data} />
          </div>
        )}
        <div className="ml-auto flex gap-2">
          <AcquireButton look="primary">Acquire</AcquireButton>
          <ButtonLink href="/stage">
            <Presentation aria-hidden className="mr-1.5 size-4" />
            Present
          </ButtonLink>
        </div>
      </div>
      <Loaded state={state} what="nodes">
        {(cluster) => <Nodes cluster={cluster} />}
      </Loaded>
    </div>
  );
}

function Nodes({ cluster }: { readonly cluster: Timed<Cluster> }) {
  const { shown, hidden, hide, showAll } = useHiddenNodes(cluster.nodes);
  const [opened, open] = useOpenedNode(cluster.nodes);
  // One server has no votes to count.
  const hasMatrix = assessAvailability(cluster).n > 1;
  const detailed = shown.filter(({ id }) => !hasMatrix || id === opened);
  const details = useRef<HTMLDivElement>(null);
  useEffect(() => {
    if (opened !== null) details.current?.scrollIntoView({ block: "nearest" });
  }, [opened]);
  const isGuardOff = cluster.guard.mode === "off";
  const notes = (
    <>
      {detailed.length > 0 && (
        <div ref={details} className="grid scroll-mt-36 scroll-mb-4 grid-cols-1 gap-4">
          {detailed.map((node) => (
            <NodeCard key={node.id} node={node} cluster={cluster} onHide={() => hide(node.id)} />
          ))}
        </div>
      )}
      <NodeFaults nodes={shown.filter((node) => !detailed.includes(node))} />
      <ServerFindings nodes={shown.filter((node) => !detailed.includes(node))} readAt={cluster.readAt} />
      {!isGuardOff && <GuardNote cluster={cluster} />}
    </>
  );
  return (
    <>
      <HiddenNodesNotice hidden={hidden} n={cluster.n} onShow={showAll} />
      {hasMatrix ? (
        <NodeMatrix cluster={cluster} nodes={shown} opened={opened} onOpen={open}>
          {notes}
        </NodeMatrix>
      ) : (
        notes
      )}
      {isGuardOff && <GuardNote cluster={cluster} />}
    </>
  );
}

/** The node whose details are open, by `?node=ID` or `#node-ID`. */
function useOpenedNode(nodes: readonly ClusterNode[]): readonly [string | null, (id: string | null) => void] {
  const [opened, setOpened] = useQueryState("node");
  const ids = nodes.map(({ id }) => encodeURIComponent(id)).join();
  useEffect(() => {
    const follow = (): void => {
      const linked = ids.split(",").find((id) => window.location.hash === `#node-${id}`);
      if (linked !== undefined) void setOpened(decodeURIComponent(linked));
    };
    follow();
    window.addEventListener("hashchange", follow);
    return () => window.removeEventListener("hashchange", follow);
  }, [ids, setOpened]);
  return [opened, (id) => void setOpened(id)];
}

/** An embedded node that an operator has stopped, paused or cut off needs no explanation. */
function NodeFaults({ nodes }: { readonly nodes: readonly ClusterNode[] }): ReactNode {
  const unexplained = nodes.filter(
    ({ process }) =>
      process === null || process.state === "dead" || (process.state === "running" && process.link === "open"),
  );
  const faults = groupByFault(unexplained);
  if (faults.length === 0) return null;
  return (
    <ul aria-label="Faults" className="grid gap-1.5">
      {faults.map(([fault, affected]) => (
        <Fault key={fault} nodes={affected} fault={fault} />
      ))}
    </ul>
  );
}
