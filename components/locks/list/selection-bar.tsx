import type { ReactNode } from "react";
import { BULK_ITEMS_MAX, type LockState } from "@/lib/contract";
import { findCommonHolder, getBulkLimit } from "@/lib/web";
import { Button } from "../../ui/button";
import { openOverlay } from "../../ui/overlay";
import { ActionDialog } from "../actions/action-dialog";
import { useBlockedReason } from "../use-blocked-reason";
import { useHeaderHeight } from "./drawn-rows";
import type { SelectAll, Selection } from "./selection";

type Props = {
  readonly rows: readonly LockState[];
  readonly selection: Selection;
  readonly all: SelectAll;
  /** The checkbox for all, if there is no table head. */
  readonly children?: ReactNode;
};

/**
 * The number of selected locks, and the actions for them. Also shown while nothing is selected, so that rows do not move when the first one
 * is selected.
 */
export function SelectionBar({ rows, selection, all, children }: Props) {
  const blocked = useBlockedReason();
  const { size } = selection.items;
  const shown = rows.filter(({ id }) => selection.items.has(id)).length;
  const headerHeight = useHeaderHeight();
  const notice = size === 0 && all.notice?.kind === "left-out" ? null : all.notice;
  const items = [...selection.items.values()];
  const [limit, holder] = [getBulkLimit(items), findCommonHolder(items)];
  const tooMany = size > limit ? `the limit is ${count(limit)} locks per action` : null;
  const open = (): void => openOverlay(<ActionDialog verb="force-expire" items={items} onDone={selection.drop} />);
  return (
    <div
      style={{ top: headerHeight }}
      className={`-mx-2 flex min-h-10 items-center gap-2 rounded-t-xl border-line border-b bg-panel px-3 text-[13px] max-md:flex-wrap max-md:gap-1.5 max-md:px-2 max-md:py-1.5 ${size > 0 ? "sticky z-10" : ""}`}
    >
      {children}
      <p aria-live="polite" className={`min-w-0 md:truncate ${notice === null ? "" : "max-md:basis-4/5"}`}>
        {size === 0 && notice === null && (
          <span className="text-mute">
            Select locks to force-expire in bulk
            <span className="max-md:hidden">
              {" "}
              · <kbd className="font-mono">x</kbd> selects the focused row
            </span>
          </span>
        )}
        {size > 0 && (
          <>
            <b>{count(size)} selected</b>
            {shown < size && <span className="text-mute"> · {count(size - shown)} not in view</span>}
          </>
        )}
        {size > 0 && notice !== null && " · "}
        <Notice notice={notice} />
      </p>
      {notice?.kind === "too-many" && (
        <Button size="small" onClick={all.selectFirst}>
          Select the first {count(BULK_ITEMS_MAX)}
        </Button>
      )}
      {holder !== null && (
        <Button size="small" title="Selects all locks with exactly this value" onClick={() => all.selectHolder(holder)}>
          Select all of this holder
        </Button>
      )}
      {size > 0 && (
        <>
          <Button size="small" look="danger" disabledReason={blocked ?? tooMany} onClick={open}>
            Force-expire…
          </Button>
          <Button size="small" look="quiet" onClick={() => selection.drop([...selection.items.keys()])}>
            Clear
          </Button>
        </>
      )}
    </div>
  );
}

function Notice({ notice }: { readonly notice: SelectAll["notice"] }) {
  switch (notice?.kind) {
    case undefined:
      return null;
    case "reading":
      return <span className="text-mute">Loading matching locks…</span>;
    case "too-many":
      return (
        <span className="text-risk">
          {count(notice.fitting)} matches exceed the limit of {count(BULK_ITEMS_MAX)} per action. Narrow the search, or
        </span>
      );
    case "left-out":
      return <span className="text-risk">{count(notice.count)} skipped: no single holder</span>;
    default:
      return notice satisfies never;
  }
}

function count(locks: number): string {
  return locks.toLocaleString("en-US");
}
