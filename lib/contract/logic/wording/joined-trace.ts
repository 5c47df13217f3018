// The joined result of a trace as text, for the page and the command line.

import { formatDuration } from "../../helpers/duration";
import { countOf, joinWithAnd } from "../../helpers/words";
import type { JoinedRow, JoinedTrace } from "../../schemas/holders/joined-trace";
import type { Trace } from "../../schemas/holders/trace";
import type { TraceAnswer } from "../../schemas/holders/trace-answer";
import { formatTraceTime } from "./trace-commands";

const LEGEND = 'Under a node, a number counts the commands that took effect; "none" means that the node ran none.';

export const GROUP_NODE_LABELS: Readonly<Record<JoinedRow["groups"][number]["nodes"][number], string>> = {
  done: "yes",
  no_effect: "no",
  none: "none",
  untraced: "-",
};

export function describeTracedNodes({
  node,
  server = node,
  durationMs,
  joined,
}: Pick<Trace, "node" | "server" | "durationMs" | "joined">): string {
  const traced = joined?.nodes.filter((each) => each.traced !== "no").length ?? 1;
  const nodes = traced > 1 ? `${traced} of ${joined?.nodes.length} nodes` : `node ${server}`;
  return `Traced ${nodes} for ${formatDuration(durationMs)}.`;
}

/** The notice before a trace of all masters. */
export function describeTraceScope(nodes: readonly string[], downNodes: readonly string[]): string {
  const covered = nodes.filter((node) => !downNodes.includes(node));
  const sentences = [
    covered.length > 0 && `The trace covers ${covered.length === 1 ? "node" : "nodes"} ${joinWithAnd(covered)}.`,
    downNodes.length === 1 && `Node ${downNodes[0]} is down.`,
    downNodes.length > 1 && `Nodes ${joinWithAnd(downNodes)} are down.`,
  ];
  return sentences.filter(Boolean).join(" ");
}

/** @param obstacle why not all nodes are traced by default */
export function describeOneNodeTrace(obstacle: string): string {
  return `The trace covers only one node, because ${obstacle}.`;
}

type Answered = Partial<Pick<Trace, "answer">>;

/** The rising counters of a trace, without the errors that a finding names. */
export function listOtherRising(trace: Answered & Pick<Trace, "rising">): Trace["rising"] {
  const words = new Set(readTraceAnswer(trace).findings.flatMap(({ text }) => text.split(/\W+/)));
  return trace.rising?.filter(({ counter }) => !words.has(counter.replace("errorstat_", "")));
}

export function readTraceAnswer({ answer }: Answered): TraceAnswer {
  return answer ?? { findings: [], summary: null, warnings: [], details: [] };
}

export function countTracedNodes({ joined }: Pick<Trace, "joined">): number {
  return joined?.nodes.filter(({ traced }) => traced !== "no").length ?? 1;
}

export function describeJoinedLegend({ nodes }: Pick<JoinedTrace, "nodes">): string {
  const hasDash = nodes.some(({ traced }) => traced !== "throughout");
  return hasDash ? `${LEGEND} A dash marks a node that was not traced.` : LEGEND;
}

export function describeJoinedCell(cell: JoinedRow["nodes"][number]): string {
  if (cell === null) return GROUP_NODE_LABELS.untraced;
  return cell.ran === 0 ? GROUP_NODE_LABELS.none : cell.done.toLocaleString("en-US");
}

export function describeGroupResult({ result, count, until }: JoinedRow["groups"][number], startedAt: number): string {
  const repeats = count > 1 && `${countOf(count, "time")} until ${formatTraceTime(until, startedAt)}`;
  return [result, repeats].filter(Boolean).join(", ");
}
