// The table of a trace's clients by node.

import {
  describeGroupResult,
  describeJoinedCell,
  describeJoinedLegend,
  formatTraceTime,
  GROUP_NODE_LABELS,
  type JoinedRow,
  type JoinedTrace,
  nameServer,
  type TraceCommand,
  toTraceCells,
} from "@/lib/contract";
import { table } from "./text";

/** @param conceal hides the values of a command that must not be printed; null leaves the attempts out */
export function formatJoinedTrace(
  { nodes, clients }: JoinedTrace,
  startedAt: number,
  conceal: ((command: TraceCommand) => TraceCommand) | null,
): string[] {
  const header = ["CLIENT", "SENT", ...nodes.map(nameServer), "RESULT"];
  // The lines after a row are not part of the table's columns.
  const rows: { cells: string[]; below?: readonly string[] }[] = [{ cells: header }];
  const listGroups = ({ groups }: JoinedRow): typeof rows =>
    groups.map((group) => ({
      cells: [
        "",
        `  ${formatTraceTime(group.at, startedAt)}`,
        ...group.nodes.map((state) => GROUP_NODE_LABELS[state]),
        describeGroupResult(group, startedAt),
      ],
      below: table(
        group.commands.flatMap(({ node, command }) =>
          toTraceCells(conceal?.(command) ?? command, startedAt, true).map((cells, index) => [
            index === 0 ? `      ${node}` : "",
            ...cells,
          ]),
        ),
      ),
    }));
  for (const client of clients)
    for (const [index, row] of client.rows.entries()) {
      rows.push({
        cells: [index === 0 ? client.label : "", row.label, ...row.nodes.map(describeJoinedCell), row.result],
      });
      rows.push(...row.differences.map(({ label, nodes: cells }) => ({ cells: ["", `  ${label}`, ...cells] })));
      if (conceal !== null) rows.push(...listGroups(row));
    }
  const lines = table(rows.map(({ cells }) => cells)).flatMap((line, index) => [line, ...(rows[index]?.below ?? [])]);
  const hasWords = clients.some((client) => client.rows.some((row) => row.nodes.some((cell) => !cell?.ran)));
  return conceal !== null || hasWords ? [...lines, describeJoinedLegend({ nodes })] : lines;
}
