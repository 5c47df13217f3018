import { type HTMLAttributes, type PointerEvent, type ReactNode, type RefObject, useEffect, useRef } from "react";
import { countOf, type ListFilter, listQuery } from "@/lib/contract";
import { type LockPage, type Screen, useSteadyRows } from "@/lib/web";
import { Button } from "../../ui/button";
import { useVerdictTooltip } from "../lock-status";
import { type ListRows, usePinnedRow } from "./rows";

const AFTER_TOUCH_MS = 5000;

interface Options {
  /** Undefined until the first rows have arrived. */
  readonly page: LockPage | undefined;
  readonly filter: ListFilter;
  readonly hasSelection: boolean;
  readonly onRange: (screen: Screen, shift: number) => void;
}

export interface List<Container> {
  readonly rows: ListRows;
  /** For the element around the rows. */
  readonly container: HTMLAttributes<Container> & { readonly ref: RefObject<Container | null> };
  /** Shows the locks that have no row yet, and removes the ended ones. */
  readonly refreshButton: ReactNode;
  /** Explains the status under the pointer. */
  readonly tooltip: ReactNode;
}

/** The rows of a long list of locks. They hold still while the user may be about to act on one. */
export function useListRows<Container extends HTMLElement>({
  page,
  filter,
  hasSelection,
  onRange,
}: Options): List<Container> {
  const list = useRef<Container>(null);
  const screen = useRef<Screen>({ first: 0, last: 0 });
  const touchedAt = useRef<number | null>(null);
  const { rows, offset, gone, keys, total, waiting, shift, refresh } = useSteadyRows(page, filter, () => {
    // After a touch, `:hover` and the focus stay on a row that the user has long left.
    const isAimed =
      touchedAt.current === null
        ? list.current?.querySelector(":hover, [data-row] :focus")
        : performance.now() - touchedAt.current < AFTER_TOUCH_MS || list.current?.querySelector(":focus-visible");
    const isInUse = Boolean(isAimed || hasSelection || document.querySelector("[role=dialog], [role=menu]"));
    return { ...screen.current, isInUse };
  });
  const notePointer = ({ pointerType }: PointerEvent): void => {
    touchedAt.current = pointerType === "touch" ? performance.now() : null;
  };
  const { pinned, onFocus, onBlur } = usePinnedRow(rows, offset);
  const { listeners, tooltip } = useVerdictTooltip((verdict) => {
    const row = verdict.closest<HTMLElement>("[data-row]");
    return rows.find(({ id }) => id === row?.dataset.id);
  });
  useTopOfList(list, listQuery(filter));
  const noteScreen = (next: Screen): void => {
    screen.current = next;
    onRange(next, shift);
  };
  return {
    rows: { rows, gone, keys, offset, total, pinned, onRange: noteScreen },
    container: {
      ...listeners,
      ref: list,
      onFocus: (event) => {
        onFocus(event);
        listeners.onFocus(event);
      },
      onBlur: (event) => {
        onBlur(event);
        listeners.onBlur();
      },
      onPointerEnter: notePointer,
      onPointerDown: notePointer,
      // The browser would otherwise scroll along with a row that it has chosen as its anchor.
      style: { overflowAnchor: "none" },
    },
    refreshButton: waiting > 0 && (
      <Button look="link" title="Shows the present locks in order, without the ended ones" onClick={refresh}>
        {countOf(waiting, "new lock")}
      </Button>
    ),
    tooltip,
  };
}

/** Scrolls to the top when the filter or the order changes. */
function useTopOfList(list: RefObject<HTMLElement | null>, asked: string): void {
  const before = useRef(asked);
  useEffect(() => {
    if (before.current === asked) return;
    before.current = asked;
    const top = list.current?.getBoundingClientRect().top ?? 0;
    if (top < 0) window.scrollTo({ top: 0 });
  }, [asked, list]);
}
