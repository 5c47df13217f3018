import { useMemo } from "react";
import type { LabRun } from "@/lib/contract";
import { type DiagramChoice, QuorumDiagram } from "../diagram/quorum-diagram";
import { buildRunDiagram } from "../diagram/run-diagram";

type Props = { readonly run: LabRun; readonly atMs: number; readonly choice?: DiagramChoice };

/** The diagram of a run at one moment. */
export function LabScene({ run, atMs, choice }: Props) {
  const diagram = useMemo(() => buildRunDiagram(run, atMs), [run, atMs]);
  if (diagram.nodes.length === 0) return null;
  return (
    <>
      <QuorumDiagram diagram={diagram} choice={choice} />
      {diagram.more > 0 && <p className="text-center text-mute">{diagram.more} more in the timeline</p>}
    </>
  );
}
