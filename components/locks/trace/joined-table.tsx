import clsx from "clsx";
import { ChevronRight } from "lucide-react";
import { type ReactNode, useState } from "react";
import {
  describeGroupResult,
  describeJoinedCell,
  describeJoinedLegend,
  formatTraceTime,
  GROUP_NODE_LABELS,
  type JoinedRow,
  type JoinedTrace,
} from "@/lib/contract";
import { NodeName } from "../../nodes/node-text";
import { ColumnHead, Table } from "../../ui/table";
import { CommandRows } from "./command-table";

const CELL = "px-2.5 py-1 align-baseline";
const STATE_NAMES = { done: "took effect", no_effect: "had no effect" } as const;

type Props = { readonly trace: JoinedTrace; readonly startedAt: number; readonly hasFinding: boolean };

/** A trace's table of clients by node. */
export function JoinedTable(props: Props): ReactNode {
  const { trace } = props;
  const { nodes, clients } = trace;
  const hasWords = clients.some(({ rows }) => rows.some((row) => row.nodes.some((cell) => !cell?.ran)));
  return (
    <div className="grid grid-cols-[minmax(0,1fr)] gap-2">
      <div className="relative overflow-x-auto">
        <Table caption="Clients by node">
          <thead>
            <tr>
              <ColumnHead>Client</ColumnHead>
              <ColumnHead>Sent</ColumnHead>
              {nodes.map(({ node, server }) => (
                <ColumnHead key={node}>{server ?? <NodeName id={node} />}</ColumnHead>
              ))}
              <ColumnHead>Result</ColumnHead>
            </tr>
          </thead>
          {clients.map(({ label, host, rows }) => (
            <tbody key={label} className="border-line border-b last:border-b-0">
              {rows.map((row, index) => (
                <Row key={row.label.replace(/^[\d,]+ |s$/g, "")} row={row} {...props}>
                  {index === 0 && (
                    <>
                      <b className="sm:wrap-anywhere font-semibold">{label}</b>{" "}
                      {!label.startsWith(host) && <span className="text-[13px] text-mute">{host}</span>}
                    </>
                  )}
                </Row>
              ))}
            </tbody>
          ))}
        </Table>
      </div>
      {hasWords && <p className="text-[13px] text-mute">{describeJoinedLegend(trace)}</p>}
    </div>
  );
}

function Row({
  row,
  children,
  ...props
}: Props & { readonly row: JoinedRow; readonly children: ReactNode }): ReactNode {
  const [isOpen, setOpen] = useState(false);
  const { nodes } = props.trace;
  return (
    <>
      <tr>
        <td className={CELL}>{children}</td>
        <td className={CELL}>
          <Toggle isOpen={isOpen} onChange={setOpen} label={row.label} />
        </td>
        {row.nodes.map((cell, index) => (
          <td
            key={nodes[index]?.node}
            className={clsx(CELL, "tabular-nums", cell?.ran === 0 && props.hasFinding && "font-semibold text-bad")}
          >
            {describeJoinedCell(cell)}
          </td>
        ))}
        <td className={`${CELL} max-sm:whitespace-nowrap`}>{row.result}</td>
      </tr>
      {row.differences.map(({ label, nodes: cells }) => (
        <tr key={label} className="text-[13px] text-risk">
          <td />
          <td className={`${CELL} whitespace-nowrap pl-7`}>{label}</td>
          {cells.map((text, index) => (
            <td key={nodes[index]?.node} className={`${CELL} whitespace-nowrap`}>
              {text}
            </td>
          ))}
          <td />
        </tr>
      ))}
      {isOpen && row.groups.map((group) => <Group key={`${group.nodes} ${group.result}`} group={group} {...props} />)}
    </>
  );
}

function Group({
  group,
  trace: { nodes },
  startedAt,
}: Props & { readonly group: JoinedRow["groups"][number] }): ReactNode {
  const [isOpen, setOpen] = useState(false);
  const time = formatTraceTime(group.at, startedAt);
  return (
    <>
      <tr className="text-[13px] text-mute">
        <td />
        <td className={`${CELL} pl-7`}>
          {group.commands.length > 0 ? <Toggle isOpen={isOpen} onChange={setOpen} label={time} /> : time}
        </td>
        {group.nodes.map((state, index) => (
          <td key={nodes[index]?.node} className={CELL}>
            {state === "done" || state === "no_effect" ? (
              <span
                role="img"
                aria-label={STATE_NAMES[state]}
                className={clsx(
                  "inline-block size-2.5 rounded-[3px] border border-mute",
                  state === "done" && "bg-mute",
                )}
              />
            ) : (
              GROUP_NODE_LABELS[state]
            )}
          </td>
        ))}
        <td className={CELL}>{describeGroupResult(group, startedAt)}</td>
      </tr>
      {isOpen && (
        <tr>
          <td colSpan={nodes.length + 3} className="pb-2 pl-7">
            <CommandRows rows={group.commands} startedAt={startedAt} isOneOfSeveral={nodes.length > 1} foldsScripts />
          </td>
        </tr>
      )}
    </>
  );
}

type ToggleProps = { readonly label: string; readonly isOpen: boolean; readonly onChange: (isOpen: boolean) => void };

function Toggle({ label, isOpen, onChange }: ToggleProps): ReactNode {
  return (
    <button
      type="button"
      aria-expanded={isOpen}
      onClick={() => onChange(!isOpen)}
      className="inline-flex min-h-6 items-baseline gap-1 whitespace-nowrap hover:underline"
    >
      <ChevronRight aria-hidden className={clsx("size-3.5 self-center text-mute", isOpen && "rotate-90")} />
      {label}
    </button>
  );
}
