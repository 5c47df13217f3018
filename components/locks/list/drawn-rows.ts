import { type RefObject, useEffect, useLayoutEffect, useState } from "react";
import { flushSync } from "react-dom";
import type { LockState } from "@/lib/contract";
import type { Screen, Timed } from "@/lib/web";
import { useDocumentEvent } from "../../ui/use-document-event";
import type { ListRows } from "./rows";
import { useRowKeys } from "./use-row-keys";

// Which rows of a long list to render. The list scrolls with the page.

/** Shorter lists are rendered completely, so that the browser's search, printing and screen readers reach every row. */
const ALL_DRAWN_MAX = 60;
/** Rows are added this many at a time, so that most frames of a scroll change nothing. At least as many lie on each side of the screen. */
const BLOCK = 10;
/** Screen height assumed on the server, pixels. */
const FIRST_SCREEN_PX = 1000;

/**
 * The rows to render; `lock` is undefined until the server has sent it. Also moves the focus from row to row, and reports the rows on screen.
 *
 * @param body the element that begins with the first row
 * @param rowPx height of each row, so that the position of a row is known without rendering the ones before it
 */
export function useDrawnRows(
  props: ListRows,
  body: RefObject<HTMLElement | null>,
  rowPx: number,
): readonly { readonly index: number; readonly key: string; readonly lock: Timed<LockState> | undefined }[] {
  const { rows, offset, keys, total, pinned, onRange } = props;
  const top = useTopOf(body);
  const screen = useScreen(top, rowPx);
  const { first, last } = clamped(screen, total);
  const scrollTo = (index: number) => {
    const y = top + index * rowPx;
    // The page's header and a table's head may cover the top, and the selection bar a row at the bottom.
    const heads = [document.querySelector("header"), body.current?.closest("table")?.tHead];
    const above = heads.reduce((rest, head) => rest - (head?.offsetHeight ?? 0), y);
    const below = y + 2 * rowPx - window.innerHeight;
    if (window.scrollY > above) window.scrollTo({ top: above });
    else if (window.scrollY < below) window.scrollTo({ top: below });
  };
  // Highlighting each row that passes under the pointer would repaint the list in every frame.
  useDocumentEvent("scroll", () => body.current?.toggleAttribute("data-scrolled", true));
  useDocumentEvent("pointermove", ({ movementX, movementY }) => {
    if (movementX !== 0 || movementY !== 0) body.current?.removeAttribute("data-scrolled");
  });
  useRowKeys(body, { count: total, first, last, scrollTo, focused: pinned?.index ?? null });
  useEffect(() => onRange({ first, last: first + screen.last - screen.first }));
  return drawnRows(first, last, total, pinned?.index ?? null).map((index) => {
    const lock = rows[index - offset] ?? (index === pinned?.index ? pinned.lock : undefined);
    return { index, key: lock === undefined ? `unknown ${index}` : (keys.get(lock.id) ?? lock.id), lock };
  });
}

/** Indexes of the rows to render, in order. */
function drawnRows(first: number, last: number, count: number, pinned: number | null): readonly number[] {
  const isShort = count <= ALL_DRAWN_MAX;
  const start = first - (first % BLOCK);
  const from = isShort ? 0 : Math.max(0, start - BLOCK);
  const to = isShort ? count - 1 : Math.min(count - 1, start + (last - first) + 2 * BLOCK);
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

/** First and last row on screen, without regard to the length of the list. */
function useScreen(top: number, rowPx: number): Screen {
  const [screen, setScreen] = useState<Screen>({ first: 0, last: Math.floor(FIRST_SCREEN_PX / rowPx) });
  useEffect(() => {
    const measure = () => {
      const y = window.scrollY - top;
      const first = Math.max(0, Math.floor(y / rowPx));
      const last = first + Math.max(0, Math.floor((Math.min(0, y) + window.innerHeight) / rowPx));
      setScreen((before) => (before.first === first && before.last === last ? before : { first, last }));
    };
    let lastY = window.scrollY;
    const onScroll = (): void => {
      // React renders after the frame, which is too late only when the scroll has passed the rendered rows.
      if (Math.abs(window.scrollY - lastY) >= (BLOCK - 1) * rowPx) flushSync(measure);
      else measure();
      lastY = window.scrollY;
    };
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
