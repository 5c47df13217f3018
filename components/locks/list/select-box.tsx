import { useEffect, useRef } from "react";
import { type LockState, readableKey } from "@/lib/contract";
import { useDisabledReason } from "../../ui/tooltip";
import { type SelectAll, unselectableBecause } from "./selection";

type RowProps = {
  readonly lock: LockState;
  readonly isGone: boolean;
  readonly isSelected: boolean;
  readonly onToggle: ((lock: LockState) => void) | null;
};

const ALL_SELECTED = "all matches are selected; to leave out a lock, uncheck it in the preview";

/** Selects one row. If that is not possible, the checkbox stays in the tab order and says why. */
export function SelectRow({ lock, isGone, isSelected, onToggle }: RowProps) {
  const unselectable = isSelected ? null : isGone ? "no longer listed" : unselectableBecause(lock);
  const because = unselectable ?? (onToggle === null ? ALL_SELECTED : null);
  const isDisabled = because !== null;
  const { listeners, tooltip } = useDisabledReason(
    because && `Cannot be ${isSelected ? "deselected" : "selected"}: ${because}`,
  );
  return (
    <label className={targetLook(isDisabled)}>
      <input
        type="checkbox"
        className={BOX_LOOK}
        data-row-select
        aria-keyshortcuts="x"
        aria-disabled={isDisabled}
        title={isDisabled ? undefined : "Select (x)"}
        {...listeners}
        aria-label={
          isDisabled
            ? `Select ${readableKey(lock.resource)} (unavailable: ${because})`
            : `Select ${readableKey(lock.resource)}`
        }
        checked={isSelected}
        onChange={() => !isDisabled && onToggle?.(lock)}
      />
      {tooltip}
    </label>
  );
}

/** Selects the loaded rows, or none. */
export function SelectAllBox({ all }: { readonly all: SelectAll }) {
  const { selected, isDisabled, toggle } = all;
  const { listeners, tooltip } = useDisabledReason(isDisabled ? "None of these locks can be selected" : null);
  const input = useRef<HTMLInputElement>(null);
  useEffect(() => {
    // HTML has no attribute for it.
    if (input.current !== null) input.current.indeterminate = selected === "some";
  }, [selected]);
  return (
    <label className={targetLook(isDisabled)}>
      <input
        ref={input}
        type="checkbox"
        className={BOX_LOOK}
        aria-label={isDisabled ? "Select all (no selectable locks)" : "Select all"}
        title={isDisabled ? undefined : "Select the loaded rows"}
        {...listeners}
        aria-disabled={isDisabled}
        checked={selected === "all"}
        onChange={() => !isDisabled && toggle()}
      />
      {tooltip}
    </label>
  );
}

const BOX_LOOK = "size-4 cursor-[inherit] accent-accent aria-disabled:opacity-35";

/** Class names of the label, which enlarges the area to touch. */
function targetLook(isDisabled: boolean): string {
  return `grid size-6 shrink-0 place-items-center ${isDisabled ? "cursor-not-allowed" : "cursor-pointer"}`;
}
