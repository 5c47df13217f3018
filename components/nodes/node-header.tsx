import { ChevronDown } from "lucide-react";
import type { ReactNode } from "react";
import { type Cluster, type ClusterNode, nameRedisCluster } from "@/lib/contract";
import { formatRoundTrip, useRestartChecks } from "@/lib/web";
import { WrappingName } from "../ui/resource-name";
import { PowerButton } from "./fault-controls";
import { shortenNodeIds } from "./node-labels";
import { isNodeDown, nodeLook } from "./node-looks";
import { labelRestartCheck } from "./restart-check";

const WORD_COLORS: Readonly<Record<string, string>> = { ok: "text-mute", risk: "text-risk", bad: "text-bad" };
/** As much as fits in two lines. Longer addresses show only what tells them apart. */
const ADDRESS_LENGTH_MAX = 21;

type Props = {
  readonly node: ClusterNode;
  readonly cluster: Cluster;
  readonly isOpen: boolean;
  readonly onToggle: () => void;
};

/**
 * The head of a node's column: its state, which opens its details, whether it can restart, its latency, the address of
 * a node with a label, and Stop or Start.
 */
export function NodeHeader({ node, cluster, isOpen, onToggle }: Props): ReactNode {
  const { word, tone } = nodeLook(node);
  const label =
    nameRedisCluster(node, cluster) ?? shortenNodeIds(cluster.nodes.map(({ id }) => id)).get(node.id) ?? node.id;
  const addresses = cluster.nodes.map(({ address }) => address);
  const isTooLong = addresses.some(({ length }) => length > ADDRESS_LENGTH_MAX);
  const address = (isTooLong && shortenNodeIds(addresses).get(node.address)) || node.address;
  const check = useRestartChecks(cluster).find((each) => each.node === node.id);
  const restart = labelRestartCheck(check);
  return (
    <div className="mx-auto grid max-w-32 grid-cols-1 justify-items-center">
      <button
        type="button"
        aria-expanded={isOpen}
        title={`Details of ${node.id}`}
        onClick={onToggle}
        className="grid w-full grid-cols-1 justify-items-center rounded-lg py-0.5 hover:bg-hover aria-expanded:bg-track"
      >
        <span className="flex items-center gap-0.5 font-semibold text-[15px]">
          <span className="sr-only">Node </span>
          <span className="wrap-anywhere">
            <WrappingName text={label} />
          </span>
          <ChevronDown aria-hidden className="size-3.5 shrink-0 text-mute" />
        </span>{" "}
        <span className={`max-w-full truncate text-[12.5px] ${WORD_COLORS[tone] ?? "text-unk"}`}>{word}</span>
      </button>
      <div className="mb-1 w-full text-[11px] text-mute leading-4">
        <p title={restart.title} className={`max-sm:min-h-8 ${check?.answer === "not_yet" ? "text-risk" : ""}`}>
          {restart.text}
        </p>
        <p title="Latency" className="tabular-nums">
          <span className="sr-only">Latency </span>
          {formatRoundTrip(isNodeDown(node) ? null : node.roundTripMs)}
        </p>
        <p title={node.address} className="wrap-anywhere line-clamp-3">
          {node.address !== node.id && <WrappingName text={address} />}
        </p>
      </div>
      {cluster.embedded && <PowerButton node={node} />}
    </div>
  );
}
