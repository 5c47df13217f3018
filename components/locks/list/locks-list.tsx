import { type FocusEvent, type PointerEvent, type ReactNode, useEffect, useMemo, useRef } from "react";
import { countOf, type ListFilter, listQuery } from "@/lib/contract";
import { formatSort, type LockPage, parseSort, presetCounts, type Screen, useSteadyRows } from "@/lib/web";
import { Button } from "../../ui/button";
import { useIsNarrow } from "../../ui/use-media";
import { useVerdictTooltip } from "../verdict-tooltip";
import { LocksCards } from "./locks-cards";
import { LocksTable } from "./locks-table";
import { listWithLibrary, usePinnedRow } from "./rows";
import { type Selection, useSelectAll } from "./selection";
import { SelectionBar } from "./selection-bar";
import { SortMenu } from "./sort-menu";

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

const AFTER_TOUCH_MS = 5000;

/** The list. Its rows hold still while the user may be about to act on one. */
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
  const asked = listQuery(filter);
  const list = useRef<HTMLDivElement>(null);
  const screen = useRef<Screen>({ first: 0, last: 0 });
  const touchedAt = useRef<number | null>(null);
  const isNarrow = useIsNarrow();
  const { rows, offset, gone, keys, total, waiting, shift, refresh } = useSteadyRows(page, filter, () => {
    // After a touch, `:hover` and the focus stay on a row that the user has long left.
    const isAimed =
      touchedAt.current === null
        ? list.current?.querySelector(":hover, [data-row] :focus")
        : performance.now() - touchedAt.current < AFTER_TOUCH_MS || list.current?.querySelector(":focus-visible");
    const isInUse = Boolean(
      isAimed || selection.items.size > 0 || document.querySelector("[role=dialog], [role=menu]"),
    );
    return { ...screen.current, isInUse };
  });
  const notePointer = ({ pointerType }: PointerEvent): void => {
    touchedAt.current = pointerType === "touch" ? performance.now() : null;
  };
  const withLibrary = useMemo(() => listWithLibrary(rows), [rows]);
  const all = useSelectAll({ filter, page, rows: rows.filter(({ id }) => !gone.has(id)), selection });
  const { pinned, onFocus, onBlur } = usePinnedRow(rows, offset);
  const { listeners, tooltip } = useVerdictTooltip((verdict) => {
    const row = verdict.closest<HTMLElement>("[data-row]");
    return rows.find(({ id }) => id === row?.dataset.id);
  });
  useTopOfList(list, asked);
  const watching = {
    ...listeners,
    onFocus: (event: FocusEvent) => {
      onFocus(event);
      listeners.onFocus(event);
    },
    onBlur: (event: FocusEvent) => {
      onBlur(event);
      listeners.onBlur();
    },
  };
  const noteScreen = (next: Screen): void => {
    screen.current = next;
    onRange(next, shift);
  };
  const common = { rows, gone, keys, withLibrary, offset, total, pinned, selection, all, onRange: noteScreen };
  return (
    <>
      <div className="flex items-center gap-x-3 gap-y-2 text-[13px] text-mute max-lg:flex-wrap">
        <div className="min-w-0 max-lg:basis-full">{chips}</div>
        <span className="min-w-0 flex-1 truncate max-sm:order-last max-sm:basis-full lg:text-right">
          {formatCount(page)}
        </span>
        <Button
          size="small"
          className={`min-w-32 shrink-0 ${total + waiting === 0 ? "invisible" : ""}`}
          title="Shows the present locks in order, without the ended ones"
          onClick={refresh}
        >
          {waiting > 0 ? countOf(waiting, "new lock") : "Sort again"}
        </Button>
        <SortMenu sort={filter.sort} onSort={onSort} />
      </div>
      <div className={`divide-y divide-line rounded-xl border border-line bg-panel ${isStale ? "stale-look" : ""}`}>
        {header}
        <div
          ref={list}
          aria-busy={isPending}
          {...watching}
          onPointerEnter={notePointer}
          onPointerDown={notePointer}
          // The browser would otherwise scroll along with a row that it has chosen as its anchor.
          className="flex flex-col px-2 [overflow-anchor:none]"
        >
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
      {tooltip}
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

/** Scrolls to the top when the filter or the order changes. */
function useTopOfList(list: React.RefObject<HTMLElement | null>, asked: string): void {
  const before = useRef(asked);
  useEffect(() => {
    if (before.current === asked) return;
    before.current = asked;
    const top = list.current?.getBoundingClientRect().top ?? 0;
    if (top < 0) window.scrollTo({ top: 0 });
  }, [asked, list]);
}
