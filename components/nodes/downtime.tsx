import type { ReactNode } from "react";
import type { Cluster, ClusterNode } from "@/lib/contract";
import { Age } from "../overview/family-row";
import { nodeLook } from "./node-looks";

/** Nodes whose last responses are this close failed together. */
const TOGETHER_MS = 2000;

type Props = { readonly nodes: readonly [ClusterNode, ...ClusterNode[]]; readonly cluster: Cluster };

/** "down for 24s", of one node or of several. The time is left out if one of them has never responded. */
export function Downtime({ nodes, cluster }: Props): ReactNode {
  const silencesMs = nodes.flatMap(({ lastAnswerMsAgo }) => lastAnswerMsAgo ?? []);
  const shortestMs = Math.min(...silencesMs);
  return (
    <span className="whitespace-nowrap text-bad">
      {nodeLook(nodes[0]).word}
      {silencesMs.length === nodes.length && (
        <>
          {" "}
          for{" "}
          <Age since={cluster.readAt - shortestMs} isLowerBound={Math.max(...silencesMs) - shortestMs > TOGETHER_MS} />
        </>
      )}
    </span>
  );
}
