import { useRef, useState } from "react";
import { VIEW_ROWS_MAX } from "@/lib/contract";
import { type ListWindow, WINDOW_ROWS } from "@/lib/web";

/** Rows to load behind the screen, against the direction of scrolling. */
const BEHIND = 40;
/** More rows are requested when fewer than this are left ahead, so that fast scrolling does not outrun the response. */
const AHEAD_MIN = 260;
/** The rows that come with the page. Only a list that is scrolled needs more. */
const TOP: ListWindow = { offset: 0, limit: WINDOW_ROWS };

/**
 * The rows to request while the list is scrolled.
 *
 * @param list when it changes (filter, sort), the rows begin at the top
 */
export function useListWindow(list: string) {
  const [{ rows, of }, setPlace] = useState({ rows: TOP, of: list });
  const shown = of === list ? rows : TOP;
  const before = useRef({ first: 0, isDown: true });
  return {
    shown,
    /** Must be called with the first and last row on screen. */
    onRange: (first: number, last: number) => {
      // A render without scrolling keeps the direction.
      const isDown = first === before.current.first ? before.current.isDown : first > before.current.first;
      before.current = { first, isDown };
      const isNear = first >= shown.offset && last < shown.offset + shown.limit;
      const hasBelow = last + AHEAD_MIN <= shown.offset + shown.limit;
      const hasAbove = shown.offset === 0 || first - AHEAD_MIN >= shown.offset;
      if (isNear && (isDown ? hasBelow : hasAbove)) return;
      const from = isDown ? first - BEHIND : last + BEHIND - VIEW_ROWS_MAX;
      // A short list is rendered completely, and so keeps its first rows.
      const offset = from < BEHIND ? 0 : from;
      if (offset !== shown.offset || shown === TOP) setPlace({ rows: { offset, limit: VIEW_ROWS_MAX }, of: list });
    },
  };
}
