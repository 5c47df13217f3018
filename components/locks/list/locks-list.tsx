import { type ReactNode, useMemo } from "react";
import { countOf, type ListFilter } from "@/lib/contract";
import { formatSort, type LockPage, parseSort, presetCounts, type Screen } from "@/lib/web";
import { useIsNarrow } from "../../ui/use-media";
import { LocksCards } from "./locks-cards";
import { LocksTable } from "./locks-table";
import { listWithLibrary } from "./rows";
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
  readonly chips: ReactNode;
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
  chips,
  header,
  footer,
  children,
}: Props) {
  const isNarrow = useIsNarrow();
  const list = useListRows<HTMLDivElement>({ page, filter, hasSelection: selection.items.size > 0, onRange });
  const { rows, gone, total } = list.rows;
  const withLibrary = useMemo(() => listWithLibrary(rows), [rows]);
  const all = useSelectAll({ filter, page, rows: rows.filter(({ id }) => !gone.has(id)), selection });
  const common = { ...list.rows, withLibrary, selection, all };
  return (
    <>
      <div className="flex items-center gap-x-3 gap-y-2 text-[13px] text-mute max-lg:flex-wrap">
        <div className="min-w-0 max-lg:basis-full">{chips}</div>
        <span className="min-w-0 flex-1 truncate max-sm:order-last max-sm:basis-full lg:text-right">
          {formatCount(page)}
        </span>
        {list.refreshButton}
        <SortMenu sort={filter.sort} onSort={onSort} />
      </div>
      <div className={`divide-y divide-line rounded-xl border border-line bg-panel ${isStale ? "stale-look" : ""}`}>
        {header}
        <div {...list.container} aria-busy={isPending} className="flex flex-col px-2">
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

function formatCount(page: LockPage): string {
  const { all } = presetCounts(page);
  // A free lock stays listed while an unreachable node may have its key.
  const listed = all + page.counts.free + (page.freeWithIssues ?? 0);
  if (page.total !== listed)
    return `${page.total.toLocaleString("en-US")} of ${listed.toLocaleString("en-US")} match the filter`;
  if (page.possible > 0)
    return `${page.confirmed.toLocaleString("en-US")} confirmed, ${countOf(page.possible, "possible lock")}`;
  return countOf(all, "lock");
}
