import { useMemo } from "react";
import type { LabRun } from "@/lib/contract";
import type { Diagram, DiagramClient } from "../diagram/model";
import { type DiagramChoice, QuorumDiagram } from "../diagram/quorum-diagram";
import { buildRunDiagram } from "../diagram/run-diagram";

type Props = {
  readonly run: LabRun;
  readonly atMs: number;
  readonly choice?: DiagramChoice;
  readonly hidesIdle?: boolean;
};

/** The diagram of a run at one moment. */
export function LabScene({ run, atMs, choice, hidesIdle = false }: Props) {
  const diagram = useMemo(() => buildRunDiagram(run, atMs), [run, atMs]);
  if (diagram.nodes.length === 0) return null;
  return (
    <>
      <QuorumDiagram diagram={hidesIdle ? omitIdleClients(diagram) : diagram} choice={choice} />
      {diagram.more > 0 && <p className="text-center text-mute">{diagram.more} more in the timeline</p>}
    </>
  );
}

/** Keeps the clients that have a fault, a notable status, or a line to a node or resource. */
function omitIdleClients(diagram: Diagram): Diagram {
  const isInvolved = ({ id, process, status, links, votes }: DiagramClient): boolean =>
    process !== "up" ||
    status.tone !== undefined ||
    links.length > 0 ||
    votes.some(({ tone }) => tone !== "neutral") ||
    diagram.nodes.some(({ key }) => key?.client === id) ||
    diagram.resources.some(({ accesses }) => accesses.some(({ client }) => client === id));
  return { ...diagram, clients: diagram.clients.filter(isInvolved) };
}
