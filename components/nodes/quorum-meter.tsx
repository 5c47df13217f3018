import clsx from "clsx";
import type { ReactNode } from "react";
import { assessAvailability, type Cluster } from "@/lib/contract";
import { clusterStatus } from "./cluster-status";
import { type NodeLook, nodeLook } from "./node-looks";

/** A bar that fills with the share of voting nodes, and a line at the quorum. It has no squares, which stand for single nodes. */
export function QuorumMeter({ cluster }: { readonly cluster: Cluster }): ReactNode {
  const { nodes, n, quorum } = cluster;
  if (assessAvailability(cluster).n === 1) return null;
  const filled = Math.min(n, nodes.filter((node) => isFilled(nodeLook(node))).length);
  const label = `${filled} of ${n} nodes, ${quorum} needed for a quorum`;
  return (
    <span
      role="img"
      aria-label={label}
      title={label}
      className="relative flex h-3 w-28 shrink-0 rounded-sm border border-edge bg-panel"
    >
      <span style={{ width: `${(100 * filled) / n}%` }} className="bg-bar" />
      <span style={{ left: `${(100 * quorum) / n}%` }} className="-inset-y-1.5 -ml-px absolute w-0.5 bg-ink" />
    </span>
  );
}

function isFilled({ tone, isVoting }: NodeLook): boolean {
  return isVoting || tone === "ok";
}

const PIP_FILLS: Partial<Record<NodeLook["tone"], string>> = { risk: "bg-risk", bad: "bg-bad" };
const PIP_BORDERS: typeof PIP_FILLS = { risk: "border-risk", bad: "border-bad" };

type PipProps = { readonly look: NodeLook; readonly className: string };

/** Filled for a healthy or voting node and dashed otherwise, so that color is not the only cue. */
export function NodePip({ look, className }: PipProps): ReactNode {
  const outline = ["border-[1.5px] border-dashed", PIP_BORDERS[look.tone] ?? "border-edge"];
  const fill = PIP_FILLS[look.tone] ?? (look.tone === "ok" ? "bg-ok" : "bg-node");
  return <span aria-hidden className={clsx("shrink-0 rounded-[30%]", isFilled(look) ? fill : outline, className)} />;
}

const TITLE_COLORS = { ok: "", risk: "text-risk", bad: "text-bad" } as const;

type WordsProps = { readonly cluster: Cluster /** Of the title. */; readonly className?: string };

/** Whether locks can be acquired, and how many more nodes may fail. */
export function QuorumWords({ cluster, className }: WordsProps) {
  const { tone, title, meaning } = clusterStatus(cluster);
  return (
    <div className="min-w-0">
      <p className={clsx("font-semibold", TITLE_COLORS[tone], className)}>{title}</p>
      <p className="text-mute">{meaning}</p>
    </div>
  );
}
