import clsx from "clsx";
import { Fragment, type ReactNode } from "react";
import { assessAvailability, type Cluster } from "@/lib/contract";
import { clusterStatus } from "./cluster-status";
import { type NodeLook, nodeLook } from "./node-looks";

/** A meter that fills from the left with the voting nodes. The line follows as many as a quorum needs. */
export function QuorumPips({ cluster }: { readonly cluster: Cluster }) {
  if (assessAvailability(cluster).n === 1) return null;
  const looks = cluster.nodes.map((node) => ({ id: node.id, look: nodeLook(node) }));
  const spoken = looks.map(({ id, look }) => `${id} ${look.word}`).join("; ");
  looks.sort((a, b) => Number(isFilled(b.look)) - Number(isFilled(a.look)));
  return (
    <span role="img" aria-label={spoken} className="inline-flex shrink-0 items-center gap-1.5">
      {looks.map(({ id, look }, index) => (
        <Fragment key={id}>
          <NodePip look={look} title={`${id}: ${look.word}`} className="size-4" />
          {index + 1 === cluster.quorum && index + 1 < cluster.n && (
            <span aria-hidden className="h-6 w-[2px] rounded-full bg-mute" />
          )}
        </Fragment>
      ))}
    </span>
  );
}

function isFilled({ tone, isVoting }: NodeLook): boolean {
  return isVoting || tone === "ok";
}

const PIP_COLORS: Partial<Record<NodeLook["tone"], string>> = { ok: "text-ok", risk: "text-risk", bad: "text-bad" };

type PipProps = { readonly look: NodeLook; readonly title?: string; readonly className: string };

/** Filled for a healthy or voting node and hatched otherwise, so that colour is not the only cue. */
export function NodePip({ look, title, className }: PipProps): ReactNode {
  const fill = isFilled(look) ? "bg-current" : "hatch border-dashed";
  return (
    <span
      aria-hidden
      title={title}
      className={clsx(
        "shrink-0 rounded-[30%] border-[1.5px] border-current",
        PIP_COLORS[look.tone] ?? "text-unk",
        fill,
        className,
      )}
    />
  );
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
