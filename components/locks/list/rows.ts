import { type FocusEvent, useMemo, useRef, useState } from "react";
import type { LockState } from "@/lib/contract";
import { type Gone, isApplyingOwnRule, type Screen, type Timed } from "@/lib/web";
import { isPossibleLock } from "../verdicts";
import type { SelectAll, Selection } from "./selection";

export interface RowsProps {
  /** The loaded rows, from `offset` on. */
  readonly rows: readonly Timed<LockState>[];
  readonly offset: number;
  readonly gone: ReadonlyMap<string, Gone>;
  /** React keys by id. */
  readonly keys: ReadonlyMap<string, string>;
  /** Ids of the rows that name their library. */
  readonly withLibrary: ReadonlySet<string>;
  /** Number of rows in the whole list. */
  readonly total: number;
  readonly pinned: PinnedRow | null;
  readonly selection: Selection;
  readonly all: SelectAll;
  readonly onRange: (screen: Screen) => void;
}

export interface RowProps {
  readonly index: number;
  readonly lock: Timed<LockState>;
  readonly gone: Gone | undefined;
  readonly hasLibrary: boolean;
  readonly isSelected: boolean;
  readonly onToggle: (lock: LockState) => void;
}

export const GONE_WORDS: Readonly<Record<Gone, string>> = {
  ended: "ended",
  succeeded: "ended · held again",
  unlisted: "no longer listed",
  unloaded: "not updated",
};

/** The row at an index; undefined until it is loaded. */
export function rowAt(
  { rows, offset, gone, withLibrary, pinned, selection }: RowsProps,
  index: number,
): RowProps | undefined {
  const lock = rows[index - offset] ?? (index === pinned?.index ? pinned.lock : undefined);
  if (lock === undefined) return undefined;
  const { id } = lock;
  const { items, toggle } = selection;
  return {
    index,
    lock,
    gone: gone.get(id),
    hasLibrary: withLibrary.has(id),
    isSelected: items.has(id),
    onToggle: toggle,
  };
}

/** Ids of the rows that name their library: a guess is stated once per family. */
export function listWithLibrary(rows: readonly LockState[]): ReadonlySet<string> {
  const keyOf = ({ id, family, layout }: LockState) =>
    layout?.confidence === "certain" ? id : `${family ?? id} ${layout?.id}`;
  return new Set(new Map(rows.toReversed().map((lock) => [keyOf(lock), lock.id])).values());
}

/**
 * Keeps the order of rows while `isFrozen`, so that a click does not hit another row than intended. The content of the rows is still
 * updated.
 *
 * @param reason when it changes (filter, sort), the new order is shown in any case
 * @returns `waiting`: number of new rows that are not shown yet
 */
export function useFrozenOrder(
  locks: readonly Timed<LockState>[],
  isFrozen: boolean,
  reason: string,
): { readonly rows: RowsProps["rows"]; readonly gone: ReadonlySet<string>; readonly waiting: number } {
  const kept = useRef<{ readonly reason: string; readonly rows: RowsProps["rows"] } | null>(null);
  return useMemo(() => {
    const before = kept.current;
    const present = new Map(locks.map((lock) => [lock.id, lock]));
    // The user expects the keys that they have just classified to leave, and to return after Undo.
    const isClassified = isApplyingOwnRule() && listPossibleIds(before?.rows ?? []) !== listPossibleIds(locks);
    if (!isFrozen || isClassified || before === null || before.rows.length === 0 || before.reason !== reason) {
      kept.current = { reason, rows: locks };
      return { rows: locks, gone: new Set<string>(), waiting: 0 };
    }
    const rows = before.rows.map((lock) => present.get(lock.id) ?? lock);
    const gone = new Set(rows.flatMap(({ id }) => (present.has(id) ? [] : [id])));
    kept.current = { reason, rows };
    return { rows, gone, waiting: locks.length - (rows.length - gone.size) };
  }, [locks, isFrozen, reason]);
}

function listPossibleIds(locks: readonly LockState[]): string {
  return locks
    .filter(isPossibleLock)
    .map(({ id }) => id)
    .sort()
    .join();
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
