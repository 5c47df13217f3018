import type { ReactNode } from "react";
import type { ListFilter } from "@/lib/contract";
import { formatSort, type LockPage, parseSort, type Screen } from "@/lib/web";
import { useIsNarrow } from "../../ui/use-media";
import { LocksCards } from "./locks-cards";
import { LocksTable } from "./locks-table";
import { type Selection, useSelectAll } from "./selection";
import { SelectionBar } from "./selection-bar";
import { SortMenu } from "./sort-menu";
import { useListRows } from "./use-list-rows";

type Props = {
  readonly page: LockPage;
  /** The rows are still those of the previous filter. */
  readonly isPending: boolean;
  readonly isStale: boolean;
  readonly filter: ListFilter;
  readonly selection: Selection;
  readonly onSort: (sort: string) => void;
  readonly onRange: (screen: Screen, shift: number) => void;

  /** Shown in the same card, above and below the rows. */
  readonly header: ReactNode;
  readonly footer: ReactNode;
  /** Shown if there are no rows. */
  readonly children: ReactNode;
};

/** The list of the Locks page, with its selection. */
export function LocksList({
  page,
  isPending,
  isStale,
  filter,
  selection,
  onSort,
  onRange,

  header,
  footer,
  children,
}: Props) {
  const isNarrow = useIsNarrow();
  const list = useListRows<HTMLDivElement>({ page, filter, hasSelection: selection.items.size > 0, onRange });
  const { rows, gone, total } = list.rows;

  const all = useSelectAll({ filter, page, rows: rows.filter(({ id }) => !gone.has(id)), selection });
  const common = { ...list.rows, selection, all };
  return (
    <>
      <div
        className={`relative divide-y divide-line rounded-xl border border-line bg-panel ${isStale ? "stale-look" : ""}`}
      >
        <div className="top-1 right-0 z-10 flex items-center px-3 max-md:py-1.5 md:absolute md:border-0">
          {list.refreshButton}
          <SortMenu sort={filter.sort} onSort={onSort} />
        </div>
        {header}
        <div {...list.container} aria-busy={isPending} className="flex flex-col px-2 empty:hidden">
          {(selection.items.size > 0 || selection.matchesOf !== undefined) && (
            <SelectionBar rows={rows} selection={selection} all={all} />
          )}
          {total === 0 && children}
          {total > 0 && isNarrow && <LocksCards {...common} />}
          {total > 0 && !isNarrow && (
            <LocksTable {...common} sort={parseSort(filter.sort)} onSort={(next) => onSort(formatSort(next))} />
          )}
        </div>
        {footer}
      </div>
      {list.tooltip}
    </>
  );
}
