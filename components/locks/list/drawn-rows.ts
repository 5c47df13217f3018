import { type RefObject, useEffect, useLayoutEffect, useState } from "react";
import { flushSync } from "react-dom";
import { type RowProps, type RowsProps, rowAt } from "./rows";
import { useRowKeys } from "./use-row-keys";

// Which rows of a long list to render. The list scrolls with the page.

/** Shorter lists are rendered completely, so that the browser's search, printing and screen readers reach every row. */
export const ALL_DRAWN_MAX = 60;
/** Rows rendered above and below the screen. */
const OVERSCAN = 10;
/** Screen height assumed on the server, pixels. */
const FIRST_SCREEN_PX = 1000;

/** A rendered row, and the empty space in front of it. `row` is undefined until the server has sent it. */
interface PlacedRow {
  readonly index: number;
  readonly gapPx: number;
  readonly row: RowProps | undefined;
}

/**
 * The rows to render, and the empty space after them. Also moves the focus from row to row, and reports the rows on screen.
 *
 * @param rowPx height of each row, so that the position of a row is known without rendering the ones before it
 * @param headPx height of a sticky table head
 */
export function useDrawnRows(
  props: RowsProps,
  rowPx: number,
  headPx = 0,
): { readonly placed: readonly PlacedRow[]; readonly endPx: number } {
  const { total, pinned, list, onRange } = props;
  const top = useTopOf(list);
  const coveredPx = useHeaderHeight() + headPx;
  const { first, last } = clamped(useScreen(top, rowPx), total);
  const scrollTo = (index: number) => {
    const y = top + index * rowPx;
    const [above, below] = [y - coveredPx, y + rowPx - window.innerHeight];
    if (window.scrollY > above) window.scrollTo({ top: above });
    else if (window.scrollY < below) window.scrollTo({ top: below });
  };
  useRowKeys(list, { count: total, first, last, scrollTo });
  useEffect(() => onRange(first, last));
  let end = 0;
  const placed = drawnRows(first, last, total, pinned?.index ?? null).map((index): PlacedRow => {
    const gapPx = index * rowPx - end;
    end = (index + 1) * rowPx;
    return { index, gapPx, row: rowAt(props, index) };
  });
  return { placed, endPx: Math.max(0, total * rowPx - end) };
}

/** Height of the page's header, pixels. It wraps on narrow screens. */
export function useHeaderHeight(): number {
  const [height, setHeight] = useState(0);
  useEffect(() => {
    const header = document.querySelector("header");
    if (header === null) return;
    const observer = new ResizeObserver(() => setHeight(header.getBoundingClientRect().height));
    observer.observe(header);
    return () => observer.disconnect();
  }, []);
  return height;
}

/** Indexes of the rows to render, in order. */
function drawnRows(first: number, last: number, count: number, pinned: number | null): readonly number[] {
  const isShort = count <= ALL_DRAWN_MAX;
  const from = isShort ? 0 : Math.max(0, first - OVERSCAN);
  const to = isShort ? count - 1 : Math.min(count - 1, last + OVERSCAN);
  const indexes = Array.from({ length: Math.max(0, to - from + 1) }, (_, at) => from + at);
  if (pinned === null || pinned >= count || (pinned >= from && pinned <= to)) return indexes;
  return pinned < from ? [pinned, ...indexes] : [...indexes, pinned];
}

/**
 * Distance of an element from the top of the page, pixels. Elements above it change their height, which an observer reports. Measuring
 * after each render would cause one more layout for each scroll event.
 */
function useTopOf(element: RefObject<HTMLElement | null>): number {
  const [top, setTop] = useState(0);
  useLayoutEffect(() => {
    const present = element.current;
    if (present === null) return;
    const measure = () => setTop(Math.round(present.getBoundingClientRect().top + window.scrollY));
    measure();
    const observer = new ResizeObserver(measure);
    observer.observe(document.body);
    if (present.parentElement !== null) observer.observe(present.parentElement);
    return () => observer.disconnect();
  }, [element]);
  return top;
}

interface Screen {
  readonly first: number;
  readonly last: number;
}

/** First and last row on screen, without regard to the length of the list. */
function useScreen(top: number, rowPx: number): Screen {
  const [screen, setScreen] = useState<Screen>({ first: 0, last: Math.floor(FIRST_SCREEN_PX / rowPx) });
  useEffect(() => {
    const measure = () => {
      const y = window.scrollY - top;
      const [first, last] = [Math.max(0, Math.floor(y / rowPx)), Math.floor((y + window.innerHeight) / rowPx)];
      setScreen((before) => (before.first === first && before.last === last ? before : { first, last }));
    };
    // React would otherwise render after the frame, which a fast scroll has moved past the rendered rows.
    const onScroll = (): void => flushSync(measure);
    measure();
    document.addEventListener("scroll", onScroll, { passive: true });
    window.addEventListener("resize", measure);
    return () => {
      document.removeEventListener("scroll", onScroll);
      window.removeEventListener("resize", measure);
    };
  }, [top, rowPx]);
  return screen;
}

/** Limits the rows to the list, which may have become shorter since the last scroll event. */
function clamped({ first, last }: Screen, count: number): Screen {
  const end = Math.max(0, Math.min(last, count - 1));
  return { first: Math.min(first, Math.max(0, end - (last - first))), last: end };
}
