import { memo, type ReactNode } from "react";
import { type Sort, type SortColumn, useHeldLocks } from "@/lib/web";
import { Cell, ColumnHead, SortableColumnHead, Table } from "../../ui/table";
import { HeldFor, HolderName, ResourceLink, SeenSince, StatusDetails, WaitingCount } from "../lock-cells";
import { StatusLabel } from "../lock-status";
import { LockPips } from "../pips";
import { useRowTimes } from "../row-times";
import { useDrawnRows } from "./drawn-rows";
import { hasLeadingAction, RowActions } from "./row-actions";
import type { RowProps, RowsProps } from "./rows";
import { SelectAllBox, SelectRow } from "./select-box";
import type { SelectAll } from "./selection";

const TABLE_ROW_PX = 42;
/** Characters that fit in the Status column. */
const STATUS_LENGTH_MAX = 25;
const DENSE_CELL = "pt-0 pr-0 pb-0 leading-4";

type HeadProps = { readonly all: SelectAll; readonly sort: Sort; readonly onSort: (sort: Sort) => void };

/** The locks as a table. Narrower screens hide the columns Age, Holder, Nodes and Waiting. */
export function LocksTable({ sort, onSort, ...props }: RowsProps & Omit<HeadProps, "all">) {
  const { placed, endPx } = useDrawnRows(props, TABLE_ROW_PX, TABLE_ROW_PX);
  const actionsWidth = useActionsWidth(props.rows);
  return (
    <div className="@container">
      <Table isFixed isWideOnly caption="Locks" rows={props.total + 1}>
        <Head actionsWidth={actionsWidth} all={props.all} sort={sort} onSort={onSort} />
        <tbody>
          {placed.flatMap(({ index, gapPx, row }) => [
            gapPx > 0 && <Gap key={`before ${index}`} heightPx={gapPx} />,
            row === undefined ? (
              <UnknownRow key={`unknown ${index}`} index={index} />
            ) : (
              <LockRow key={row.lock.id} {...row} />
            ),
          ])}
          {endPx > 0 && <Gap heightPx={endPx} />}
        </tbody>
      </Table>
    </div>
  );
}

/** The same columns for a few locks, without selection and sorting. */
export function ShortLocksTable({
  caption,
  rows,
  gone,
}: Pick<RowsProps, "rows" | "gone"> & { readonly caption: string }): ReactNode {
  const actionsWidth = useActionsWidth(rows);
  return (
    <div className="@container">
      <Table isFixed isWideOnly caption={caption}>
        <Head actionsWidth={actionsWidth} />
        <tbody>
          {rows.map((lock, index) => (
            <LockRow key={lock.id} index={index} lock={lock} isGone={gone.has(lock.id)} />
          ))}
        </tbody>
      </Table>
    </div>
  );
}

/** For a narrow column: the status is below the name. */
export function NarrowLocksTable({ caption, rows, gone }: Parameters<typeof ShortLocksTable>[0]): ReactNode {
  return (
    <div className="@container">
      <Table isFixed caption={caption}>
        <thead>
          <tr>
            <ColumnHead className="pl-0">Resource</ColumnHead>
            <ColumnHead className="w-[96px] pr-0 @max-[380px]:hidden">Validity left</ColumnHead>
            <ColumnHead className="w-[152px] pr-0 text-right">Actions</ColumnHead>
          </tr>
        </thead>
        <tbody>
          {rows.map((lock) => (
            <NarrowRow key={lock.id} lock={lock} isGone={gone.has(lock.id)} />
          ))}
        </tbody>
      </Table>
    </div>
  );
}

const NarrowRow = memo(function NarrowRow({ lock, isGone }: Pick<RowProps, "lock" | "isGone">) {
  const times = useRowTimes(lock);
  return (
    <tr data-row data-id={lock.id} className="border-line border-b text-[13px] last:border-b-0">
      <Cell className={`${DENSE_CELL} pl-0`}>
        <ResourceLink lock={lock} clamp="line-clamp-3" />
        {isGone ? <span className="block text-mute leading-6">no longer listed</span> : <StatusLabel lock={lock} />}
      </Cell>
      <Cell className={`${DENSE_CELL} @max-[380px]:hidden`}>{!isGone && <HeldFor lock={lock} times={times} />}</Cell>
      <Cell className={`${DENSE_CELL} pl-0`}>{!isGone && <RowActions lock={lock} />}</Cell>
    </tr>
  );
});

/** Names keep the room of a second button until a row needs it. */
function useActionsWidth(rows: RowsProps["rows"]): string {
  const held = useHeldLocks();
  return rows.some((lock) => hasLeadingAction(lock, held)) ? "w-[262px]" : "w-[136px]";
}

const Head = memo(function Head({
  all,
  sort,
  onSort,
  actionsWidth,
}: Partial<HeadProps> & { readonly actionsWidth: string }) {
  const head = (column: SortColumn, label: string, className?: string) => {
    if (sort === undefined || onSort === undefined) return <ColumnHead className={className}>{label}</ColumnHead>;
    const isSorted = sort.column === column;
    // `since` orders by the start, so the age runs the other way.
    const direction = sort.isDescending !== (column === "since") ? "descending" : "ascending";
    return (
      <SortableColumnHead
        className={className}
        direction={isSorted ? direction : "none"}
        onSort={() => onSort({ column, isDescending: isSorted ? !sort.isDescending : column === "waiting" })}
      >
        {label}
      </SortableColumnHead>
    );
  };
  return (
    <thead>
      <tr aria-rowindex={1}>
        {all !== undefined && (
          <ColumnHead className="w-8 pr-0 pl-1.5">
            <SelectAllBox all={all} />
          </ColumnHead>
        )}
        {head("resource", "Resource")}
        {head("verdict", "Status", "w-[184px] pr-0")}
        {head("votes", "Nodes", "w-[104px] pr-0 max-[60rem]:hidden")}
        {head("holder", "Holder", "w-[136px] max-[70rem]:hidden @min-[1290px]:w-[186px] @min-[1480px]:w-[300px]")}
        {head("waiting", "Waiting", "w-[72px] pr-0 max-[52rem]:hidden")}
        {head("remaining", "Validity left", "w-[98px] pr-0")}
        {head("since", "Age", "w-[84px] max-xl:hidden")}
        <ColumnHead className={`${actionsWidth} text-right`}>Actions</ColumnHead>
      </tr>
    </thead>
  );
});

/** Stands for rows that are not rendered. */
function Gap({ heightPx }: { readonly heightPx: number }) {
  return (
    <tr aria-hidden>
      <td style={{ height: heightPx, padding: 0 }} />
    </tr>
  );
}

/** A row that the server has not sent yet. */
function UnknownRow({ index }: { readonly index: number }) {
  return (
    <tr
      data-row
      data-index={index}
      aria-rowindex={index + 2}
      style={{ height: TABLE_ROW_PX }}
      className="border-line border-b"
    >
      <td className="px-2.5 text-mute">…</td>
    </tr>
  );
}

const LockRow = memo(function LockRow({ index, lock, isGone, isSelected = false, onToggle }: RowProps) {
  const times = useRowTimes(lock);
  return (
    <tr
      data-row
      data-id={lock.id}
      data-index={index}
      aria-rowindex={index + 2}
      style={{ height: TABLE_ROW_PX }}
      className={`border-line border-b last:border-b-0 focus-within:bg-hover hover:bg-hover ${isSelected ? "bg-accent-soft" : ""}`}
    >
      {onToggle !== undefined && (
        <Cell className="pr-0 pl-1.5">
          <SelectRow lock={lock} isGone={isGone} isSelected={isSelected} onToggle={onToggle} />
        </Cell>
      )}
      <Cell className="pt-0 pr-0 pb-0">
        <ResourceLink lock={lock} />
      </Cell>
      <Cell className={DENSE_CELL}>
        {isGone ? (
          <span className="text-mute">no longer listed</span>
        ) : (
          <>
            <StatusLabel lock={lock} />
            <StatusDetails lock={lock} maxLength={STATUS_LENGTH_MAX} className="-mt-1 mb-1" />
          </>
        )}
      </Cell>
      <Cell className={`${DENSE_CELL} max-[60rem]:hidden`}>{!isGone && <LockPips lock={lock} />}</Cell>
      <Cell className={`${DENSE_CELL} truncate max-[70rem]:hidden`}>
        <HolderName hasProcess lock={lock} />
      </Cell>
      <Cell className={`${DENSE_CELL} max-[52rem]:hidden`}>{!isGone && <WaitingCount lock={lock} />}</Cell>
      <Cell className={DENSE_CELL}>
        {isGone ? <span className="text-mute">–</span> : <HeldFor lock={lock} times={times} />}
      </Cell>
      <Cell className={`${DENSE_CELL} max-xl:hidden`}>{!isGone && <SeenSince lock={lock} times={times} />}</Cell>
      <Cell className={`${DENSE_CELL} pl-0`}>{!isGone && <RowActions lock={lock} />}</Cell>
    </tr>
  );
});
