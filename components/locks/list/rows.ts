import { type FocusEvent, useRef, useState } from "react";
import type { LockState } from "@/lib/contract";
import type { Gone, Screen, Timed } from "@/lib/web";
import type { SelectAll, Selection } from "./selection";

/** A long list of which only a part is loaded. */
export interface ListRows {
  /** The loaded rows, from `offset` on. */
  readonly rows: readonly Timed<LockState>[];
  readonly offset: number;
  readonly gone: ReadonlyMap<string, Gone>;
  /** React keys by id. */
  readonly keys: ReadonlyMap<string, string>;
  /** Number of rows in the whole list. */
  readonly total: number;
  readonly pinned: PinnedRow | null;
  readonly onRange: (screen: Screen) => void;
}

export interface RowsProps extends ListRows {
  readonly selection: Selection;
  readonly all: SelectAll;
}

export interface RowProps {
  readonly index: number;
  readonly lock: Timed<LockState>;
  readonly gone: Gone | undefined;

  readonly isSelected: boolean;
  /** Null while all matches are selected, because the action then goes by the search. */
  readonly onToggle: ((lock: LockState) => void) | null;
}

export const GONE_WORDS: Readonly<Record<Gone, string>> = {
  ended: "ended",
  succeeded: "ended · new key",
  unlisted: "no longer listed",
  unloaded: "not updated",
};

/** The properties of a row on the Locks page. */
export function toRowProps({ gone, selection }: RowsProps, index: number, lock: Timed<LockState>): RowProps {
  const { id } = lock;
  const { items, toggle, matchesOf } = selection;
  return {
    index,
    lock,
    gone: gone.get(id),

    isSelected: items.has(id),
    onToggle: matchesOf === undefined ? toggle : null,
  };
}

export interface PinnedRow {
  readonly index: number;
  readonly lock: Timed<LockState>;
}

/**
 * Keeps the focused row rendered when it is scrolled out of view. Otherwise the focus would be lost, and the next key would have no
 * effect.
 *
 * @param rows the loaded rows, from `offset` on
 */
export function usePinnedRow(rows: RowsProps["rows"], offset: number) {
  // As it was when it got the focus: other rows may be loaded before the next render.
  const [focused, setFocused] = useState<PinnedRow | null>(null);
  const last = useRef<PinnedRow | null>(null);
  last.current = focused === null ? null : placeOf(focused, last.current, rows, offset);
  return {
    pinned: last.current,
    onFocus: ({ target }: FocusEvent) => {
      const id = target.closest<HTMLElement>("[data-row]")?.dataset.id;
      const place = id === undefined ? null : (findRow(id, rows, offset) ?? last.current);
      if (place !== null && place.lock.id === id) setFocused(place);
    },
    onBlur: ({ target, relatedTarget }: FocusEvent) => {
      // The window lost the focus; the browser restores it to the same row.
      if (target === document.activeElement) return;
      if (relatedTarget?.closest("[data-row]") == null) setFocused(null);
    },
  };
}

function findRow(id: string, rows: RowsProps["rows"], offset: number): PinnedRow | null {
  const at = rows.findIndex((lock) => lock.id === id);
  const lock = rows[at];
  return lock === undefined ? null : { index: offset + at, lock };
}

/** The row's place now, or its last one; null if the loaded rows show that it is no longer there. */
function placeOf(
  focused: PinnedRow,
  before: PinnedRow | null,
  rows: RowsProps["rows"],
  offset: number,
): PinnedRow | null {
  const { id } = focused.lock;
  const known = findRow(id, rows, offset);
  if (known !== null) return known;
  const seen = before?.lock.id === id ? before : focused;
  return seen.index >= offset && seen.index < offset + rows.length ? null : seen;
}
