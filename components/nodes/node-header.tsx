import { ChevronDown } from "lucide-react";
import type { ReactNode } from "react";
import type { Cluster, ClusterNode } from "@/lib/contract";
import { PowerButton } from "./fault-controls";
import { shortenNodeIds } from "./node-labels";
import { nodeLook } from "./node-looks";

const WORD_COLORS: Readonly<Record<string, string>> = { ok: "text-mute", risk: "text-risk", bad: "text-bad" };

type Props = {
  readonly node: ClusterNode;
  readonly cluster: Cluster;
  readonly isOpen: boolean;
  readonly onToggle: () => void;
};

/** The head of a node's column: its state, which opens its details, and Stop or Start. */
export function NodeHeader({ node, cluster, isOpen, onToggle }: Props): ReactNode {
  const { word, tone } = nodeLook(node);
  return (
    <div className="mx-auto grid max-w-32 grid-cols-1 justify-items-center gap-1">
      <button
        type="button"
        aria-expanded={isOpen}
        title={`Details of ${node.id}`}
        onClick={onToggle}
        className="grid w-full grid-cols-1 justify-items-center rounded-lg py-0.5 hover:bg-hover aria-expanded:bg-track"
      >
        <span className="flex items-center gap-0.5 font-semibold text-[15px]">
          <span className="sr-only">Node </span>
          <span className="wrap-anywhere">{shortenNodeIds(cluster.nodes.map(({ id }) => id)).get(node.id)}</span>
          <ChevronDown aria-hidden className="size-3.5 shrink-0 text-mute" />
        </span>{" "}
        <span className={`max-w-full truncate text-[12.5px] ${WORD_COLORS[tone] ?? "text-unk"}`}>{word}</span>
      </button>
      {cluster.embedded && <PowerButton node={node} />}
    </div>
  );
}
