import type { Cluster, ClusterNode } from "@/lib/contract";
import { formatRoundTrip } from "@/lib/web";
import { shortenNodeIds } from "../nodes/node-labels";
import { nodeLook } from "../nodes/node-looks";
import { NodePip } from "../nodes/quorum-pips";
import { Link } from "../ui/link";

export function NodeTiles({ cluster }: { readonly cluster: Cluster }) {
  const labels = shortenNodeIds(cluster.nodes.map(({ id }) => id));
  return (
    <ul aria-label="Nodes" className="flex flex-wrap items-stretch gap-1 max-sm:w-full sm:gap-1.5">
      {cluster.nodes.map((node) => (
        <Tile key={node.id} node={node} label={labels.get(node.id) ?? node.id} />
      ))}
    </ul>
  );
}

const WORD_COLORS = { ok: "text-mute", risk: "text-risk", bad: "text-bad", unk: "text-unk" } as const;

function Tile({ node, label }: { readonly node: ClusterNode; readonly label: string }) {
  const look = nodeLook(node);
  const { word, tone } = look;
  const color = tone === "ok" || tone === "risk" || tone === "unk" ? WORD_COLORS[tone] : WORD_COLORS.bad;
  return (
    <li className="max-sm:grow">
      <Link
        href={`/nodes#node-${encodeURIComponent(node.id)}`}
        title={node.id === node.address ? node.id : `${node.id} (${node.address})`}
        className="grid min-w-[3.25rem] justify-items-center rounded-lg border border-line px-1 py-1 sm:px-2 hover:border-edge hover:bg-hover sm:min-w-16"
      >
        <span className="flex max-w-56 text-[13px] items-center gap-x-1.5 max-sm:flex-col max-sm:pt-1 font-semibold">
          <NodePip look={look} className="size-2.5" />
          <span className="wrap-anywhere w-max">{label}</span>
        </span>
        <span className={`max-w-full truncate text-[12px] tabular-nums ${color}`}>
          {node.shards !== undefined && "Redis Cluster · "}
          {word === "up" ? formatRoundTrip(node.roundTripMs) : word}
          {word === "up" && <span className="sr-only">, up</span>}
        </span>
      </Link>
    </li>
  );
}
