import { type CSSProperties, memo, type ReactNode, useMemo, useRef } from "react";
import { type Sort, type SortColumn, useHeldLocks } from "@/lib/web";
import { ColumnHead, SortableColumnHead } from "../../ui/table";
import {
  HolderName,
  ResourceLink,
  SeenSince,
  StatusDetails,
  summarizeHolder,
  Validity,
  WaitingCount,
} from "../lock-cells";
import { StatusLabel } from "../lock-status";
import { LockPips, measurePips, PipNames } from "../pips";
import { useDrawnRows } from "./drawn-rows";
import { RowActions } from "./row-actions";
import { GONE_WORDS, type RowProps, type RowsProps, toRowProps } from "./rows";
import { SelectAllBox, SelectRow } from "./select-box";
import type { SelectAll } from "./selection";

const ROW_PX = 42;
/** Each row is laid out by itself, so that drawing one does not touch the others. */
const ROW =
  "absolute inset-x-0 flex h-[42px] items-center whitespace-nowrap border-line border-t leading-4 contain-strict";
const COLUMNS = {
  select: "w-8 shrink-0 pl-1.5",
  resource: "min-w-0 flex-6 pl-2.5",
  // The details go below a long status.
  verdict: "flex max-h-10 w-[176px] shrink-0 flex-wrap items-center gap-x-1.5 pl-2.5 [&>span]:min-w-20 [&>span]:flex-1",
  votes: "w-[calc(var(--pips)+36px)] min-w-20 shrink-0 pl-2.5 max-[60rem]:hidden",
  holder: "min-w-[168px] flex-5 line-clamp-2 wrap-anywhere whitespace-normal pl-2.5 max-[70rem]:hidden xl:min-w-52",
  waiting: "w-[72px] shrink-0 pl-2.5 max-[52rem]:hidden",
  remaining: "w-[144px] shrink-0 pl-2.5",
  since: "w-[92px] shrink-0 pl-2.5 max-xl:hidden",
} as const;

/** The columns that depend on the rows. */
type Layout = {
  readonly hasNodes: boolean;
  readonly hasHolder: boolean;
  readonly hasWaiting: boolean;
  readonly hasAge: boolean;
  readonly actions: string;
};
type HeadProps = { readonly all: SelectAll; readonly sort: Sort; readonly onSort: (sort: Sort) => void };

/** The locks as a table. Narrower screens hide the columns Age, Holder, Nodes and Waiting. */
export function LocksTable({ sort, onSort, ...props }: RowsProps & Omit<HeadProps, "all">) {
  const body = useRef<HTMLTableSectionElement>(null);
  const drawn = useDrawnRows(props, body, ROW_PX);
  const layout = useLayout(props.rows);
  const nodes = useNodeNames(props.rows);
  return (
    <table
      aria-label="Locks"
      aria-rowcount={props.total + 1}
      style={{ "--pips": `${measurePips(nodes.length)}px` } as CSSProperties}
      className="block max-md:hidden"
    >
      <Head {...layout} nodes={nodes} all={props.all} sort={sort} onSort={onSort} />
      <tbody ref={body} style={{ height: props.total * ROW_PX }} className="relative block">
        {drawn.map(({ index, key, lock }) =>
          lock === undefined ? (
            <tr key={key} data-row {...placeRow(index)} className={ROW}>
              <td className="px-2.5 text-mute">…</td>
            </tr>
          ) : (
            <LockRow key={key} {...toRowProps(props, index, lock)} {...layout} />
          ),
        )}
      </tbody>
    </table>
  );
}

function placeRow(index: number) {
  return { "data-index": index, "aria-rowindex": index + 2, style: { top: index * ROW_PX } };
}

/** Kept while no row is loaded, so that the columns do not move. */
function useNodeNames(rows: RowsProps["rows"]): readonly string[] {
  const kept = useRef<readonly string[]>([]);
  const names = rows[0]?.nodes.map(({ node }) => node) ?? kept.current;
  if (names.join() !== kept.current.join()) kept.current = names;
  return kept.current;
}

/** A column is hidden while it would say nothing but "unknown" and 0. Once shown it stays, so that the others move only once. */
function useLayout(rows: RowsProps["rows"]): Layout {
  const held = useHeldLocks();
  const seen = useRef({ hasHolder: false, hasWaiting: false, hasAge: false, hasRelease: false }).current;
  return useMemo(() => {
    const areAllKnown = rows.length > 0 && rows.every(({ waiting }) => waiting !== null);
    seen.hasHolder ||= rows.map(summarizeHolder).some(({ name, detail }) => name !== null || detail !== null);
    seen.hasWaiting ||= rows.some(({ waiting }) => waiting?.count) || areAllKnown;
    seen.hasAge ||= rows.some(({ firstSeenAt }) => firstSeenAt !== null);
    seen.hasRelease ||= held.length > 0;
    const { hasRelease, ...columns } = seen;
    const hasNodes = rows[0]?.nodes.length !== 1;
    return { ...columns, hasNodes, actions: `shrink-0 ${hasRelease ? "w-[204px]" : "w-[156px]"}` };
  }, [rows, held, seen]);
}

const Head = memo(function Head({
  all,
  sort,
  onSort,
  nodes,
  hasNodes,
  hasHolder,
  hasWaiting,
  hasAge,
  actions,
}: HeadProps & Layout & { readonly nodes: readonly string[] }) {
  const head = (column: SortColumn & keyof typeof COLUMNS, label: ReactNode) => {
    // The default order is by status, with the issues first.
    const order = column === "verdict" && sort.column !== column ? "attention" : column;
    const isSorted = sort.column === order;
    // `since` orders by the start, so the age runs the other way.
    const direction = sort.isDescending !== (column === "since" || order === "attention") ? "descending" : "ascending";
    return (
      <SortableColumnHead
        className={COLUMNS[column]}
        direction={isSorted ? direction : "none"}
        onSort={() => onSort({ column: order, isDescending: isSorted ? !sort.isDescending : column === "waiting" })}
      >
        {label}
      </SortableColumnHead>
    );
  };
  return (
    <thead className="sticky top-(--header-height) z-5 block bg-panel shadow-[0_1px_var(--line)]">
      <tr aria-rowindex={1} className="flex items-center *:border-0 *:py-1 *:pr-0">
        <ColumnHead className={`${COLUMNS.select} pl-1.5!`}>
          <SelectAllBox all={all} />
        </ColumnHead>
        {head("resource", "Lock")}
        {head("verdict", "Status")}
        {hasNodes &&
          head(
            "votes",
            <span className="text-left leading-[13px]">
              Nodes <PipNames nodes={nodes} />
            </span>,
          )}
        {hasHolder && head("holder", "Holder")}
        {hasWaiting && head("waiting", "Waiting")}
        {head("remaining", "Validity")}
        {hasAge && head("since", "Age")}
        <ColumnHead className={actions}>
          <span className="sr-only">Actions</span>
        </ColumnHead>
      </tr>
    </thead>
  );
});

const LockRow = memo(function LockRow(props: RowProps & Layout) {
  const { index, lock, gone, isSelected, onToggle, hasNodes, hasHolder, hasWaiting, hasAge, actions } = props;
  const isLive = gone === undefined;
  return (
    <tr
      data-row
      data-id={lock.id}
      {...placeRow(index)}
      className={`${ROW} focus-within:bg-hover [:not([data-scrolled])>&]:hover:bg-hover ${isSelected ? "bg-accent-soft" : ""} ${isLive ? "" : "text-mute"}`}
    >
      <td className={COLUMNS.select}>
        <SelectRow lock={lock} isGone={!isLive} isSelected={isSelected} onToggle={onToggle} />
      </td>
      <td className={COLUMNS.resource}>
        <ResourceLink mayWrap lock={lock} />
      </td>
      <td className={COLUMNS.verdict}>
        {isLive ? <StatusLabel lock={lock} /> : GONE_WORDS[gone]}
        {isLive && <StatusDetails lock={lock} />}
      </td>
      {hasNodes && <td className={COLUMNS.votes}>{isLive && <LockPips lock={lock} />}</td>}
      {hasHolder && (
        <td className={COLUMNS.holder}>
          <HolderName lock={lock} />
        </td>
      )}
      {hasWaiting && <td className={COLUMNS.waiting}>{isLive && <WaitingCount lock={lock} />}</td>}
      <td className={COLUMNS.remaining}>{isLive && <Validity lock={lock} />}</td>
      {hasAge && <td className={COLUMNS.since}>{isLive && <SeenSince lock={lock} />}</td>}
      <td className={actions}>{isLive && <RowActions lock={lock} />}</td>
    </tr>
  );
});
