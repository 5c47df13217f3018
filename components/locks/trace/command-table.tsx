import clsx from "clsx";
import { Fragment, type ReactNode } from "react";
import {
  CONCLUSION_LABELS,
  type CommandList,
  describeOmittedCommands,
  describeTraceEffect,
  describeTraceValue,
  formatTraceCommands,
  formatTraceTime,
  type TraceCommand,
  type TraceValue,
} from "@/lib/contract";
import { NodeName } from "../../nodes/node-text";
import { CopyButton } from "../../ui/copy-button";
import { Paged } from "../../ui/paged";
import { ColumnHead, Table } from "../../ui/table";

/** On a phone, the cells of a row wrap like words. */
const CELL = "px-2.5 align-baseline sm:py-1.5";

type Look = {
  readonly startedAt: number;
  /** The node is one of several masters. */
  readonly isOneOfSeveral?: boolean;
  /** A script's commands appear only on request. */
  readonly foldsScripts?: boolean;
};

/** The commands that a trace saw on one key. */
export function CommandTable({ list, ...look }: Look & { readonly list: CommandList }): ReactNode {
  const { commands, omittedCommands, valueAtStart } = list;
  return (
    <div>
      <div className="flex items-baseline gap-3 px-2.5 text-[13px] text-mute">
        <p className="wrap-anywhere mr-auto">
          {valueAtStart !== null && (
            <>
              Value before the trace: <Value of={valueAtStart} />{" "}
            </>
          )}
          {omittedCommands > 0 && describeOmittedCommands(omittedCommands)}
        </p>
        <span className="shrink-0">
          <CopyButton
            text={() => formatTraceCommands(list, look.startedAt, look.isOneOfSeveral).join("\n")}
            what="commands"
          >
            Copy
          </CopyButton>
        </span>
      </div>
      <Paged items={commands.map((command) => ({ command }))} what="commands">
        {(page) => <CommandRows rows={page} {...look} />}
      </Paged>
    </div>
  );
}

/** A command has a node where they come from several. */
type Sent = { readonly node?: string; readonly command: TraceCommand };

export function CommandRows({ rows, ...look }: Look & { readonly rows: readonly Sent[] }): ReactNode {
  return (
    <Table caption="Commands">
      <thead className="max-sm:sr-only">
        <tr>
          {rows[0]?.node !== undefined && <ColumnHead>Node</ColumnHead>}
          <ColumnHead>Time</ColumnHead>
          <ColumnHead>Client</ColumnHead>
          <ColumnHead>Command</ColumnHead>
          <ColumnHead>Effect (inferred)</ColumnHead>
        </tr>
      </thead>
      <tbody>
        {[...rows.entries()].map(([index, sent]) => (
          <Row key={index} {...sent} {...look} />
        ))}
      </tbody>
    </Table>
  );
}

function Row({ node, command: row, startedAt, isOneOfSeveral, foldsScripts }: Look & Sent): ReactNode {
  const { at, name, address, inner, conclusion } = row;
  return (
    <tr
      className={clsx(
        "flex-wrap items-baseline border-line border-b last:border-b-0 max-sm:flex max-sm:py-1.5",
        conclusion && "bg-risk-soft",
      )}
    >
      {node !== undefined && (
        <td className={CELL}>
          <NodeName id={node} />
        </td>
      )}
      <td className={`${CELL} text-[13px] text-mute tabular-nums`}>{formatTraceTime(at, startedAt)}</td>
      <td className={CELL}>
        <span className="wrap-anywhere">{name}</span> <span className="text-[13px] text-mute">{address}</span>
      </td>
      <td className={`${CELL} wrap-anywhere basis-full text-[13px]`}>
        <Call of={row} />
        {row.isInTransaction && <span className="text-mute"> (in MULTI)</span>}
        {foldsScripts && inner.length > 0 ? (
          <details>
            <summary className="min-h-6 cursor-pointer text-mute">Script commands</summary>
            <InnerCalls of={row} />
          </details>
        ) : (
          <InnerCalls of={row} />
        )}
      </td>
      <td className={clsx(CELL, conclusion && "font-semibold text-risk")}>
        {describeTraceEffect(row, startedAt, isOneOfSeveral)}
        {conclusion && <span className="sr-only"> (conclusion: {CONCLUSION_LABELS[conclusion]})</span>}
      </td>
    </tr>
  );
}

function InnerCalls({ of: { inner, hasMoreInner } }: { readonly of: TraceCommand }): ReactNode {
  return (
    <>
      {[...inner.entries()].map(([index, call]) => (
        <div key={index} className="pl-4 text-mute">
          <Call of={call} />
          {call.isInvalid && " (invalid)"}
        </div>
      ))}
      {hasMoreInner && <div className="pl-4 text-mute">…</div>}
    </>
  );
}

function Call({ of: { command, args } }: { readonly of: TraceCommand["inner"][number] }): ReactNode {
  return (
    <code>
      {command}
      {[...args.entries()].map(([index, each]) => (
        <Fragment key={index}> {typeof each === "string" ? each : <Value of={each} />}</Fragment>
      ))}
    </code>
  );
}

function Value({ of }: { readonly of: TraceValue }): ReactNode {
  return (
    <span className="inline-block whitespace-pre-wrap rounded bg-accent-soft px-1.5 font-mono text-[12px] text-ink">
      {describeTraceValue(of)}
    </span>
  );
}
