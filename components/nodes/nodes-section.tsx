"use client";

import clsx from "clsx";
import { Presentation } from "lucide-react";
import type { Cluster } from "@/lib/contract";
import { type Timed, useCluster } from "@/lib/web";
import { ButtonLink } from "../ui/link";
import { Loaded } from "../ui/states";
import { GuardNote } from "./guard-note";
import { HiddenNodesNotice, useHiddenNodes } from "./hidden-nodes";
import { NodeCard } from "./node-card";
import { QuorumPips, QuorumWords } from "./quorum-pips";

export function NodesSection() {
  const state = useCluster();
  return (
    <div className="grid gap-4">
      <div className="flex items-center justify-between">
        <h1 className="font-semibold text-[20px]">Nodes</h1>
        <ButtonLink href="/stage">
          <Presentation aria-hidden className="mr-1.5 size-4" />
          Present
        </ButtonLink>
      </div>
      <Loaded state={state} what="nodes">
        {(cluster) => <Nodes cluster={cluster} />}
      </Loaded>
    </div>
  );
}

function Nodes({ cluster }: { readonly cluster: Timed<Cluster> }) {
  const { shown, hidden, hide, showAll } = useHiddenNodes(cluster.nodes);
  return (
    <>
      <div className="flex flex-wrap items-center gap-x-5 gap-y-2 rounded-xl border border-line bg-panel px-4 py-3.5">
        <QuorumPips cluster={cluster} />
        <QuorumWords cluster={cluster} className="text-[17px]" />
        <p className="text-[13px] text-mute lg:ml-auto lg:max-w-72 lg:text-right">
          {cluster.embedded
            ? "Embedded nodes: fault injection available"
            : "External Redis: never stopped by the console"}
        </p>
      </div>
      <GuardNote cluster={cluster} />
      <HiddenNodesNotice hidden={hidden} n={cluster.n} onShow={showAll} />
      <ul className={clsx("grid gap-4", cluster.nodes.length > 1 && "sm:grid-cols-2 xl:grid-cols-3")}>
        {shown.map((node) => (
          <li key={node.id} id={`node-${node.id}`} className="min-w-0">
            <NodeCard node={node} cluster={cluster} onHide={() => hide(node.id)} />
          </li>
        ))}
      </ul>
    </>
  );
}
