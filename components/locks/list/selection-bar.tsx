import { useCallback } from "react";
import type { LockState } from "@/lib/contract";
import { findCommonHolder, getBulkLimit, type RemovalVerb } from "@/lib/web";
import { Button } from "../../ui/button";
import { openOverlay } from "../../ui/overlay";
import { ActionDialog } from "../actions/action-dialog";
import { LockDialog } from "../actions/lock-dialog";
import { openMatchesDialog } from "../actions/matches-dialog";
import { useBlockedReason } from "../use-blocked-reason";
import type { SelectAll, Selection } from "./selection";

type Props = {
  readonly rows: readonly LockState[];
  readonly selection: Selection;
  readonly all: SelectAll;
};

/** The selection and its actions. It is shown below the rows, so that they do not move when it appears. */
export function SelectionBar({ rows, selection, all }: Props) {
  const { size } = selection.items;
  const shown = rows.filter(({ id }) => selection.items.has(id)).length;
  const isMatches = selection.matchesOf !== undefined;
  const items = [...selection.items.values()];
  const [limit, holder] = [getBulkLimit(items), findCommonHolder(items)];
  const tooMany = size > limit ? `the limit is ${count(limit)} locks; select all matches instead` : null;
  const blocked = useBlockedReason() ?? tooMany;
  const open = (verb: RemovalVerb): void => {
    const [item] = size === 1 ? items : [];
    // One lock gets the dialog of its row, which chooses among several tokens.
    const lock = rows.find(({ id, holder }) => id === item?.id && holder?.fingerprint === item.fingerprint);
    if (isMatches) openMatchesDialog(verb, all.filter, () => selection.replace([]));
    else if (lock) openOverlay(<LockDialog verb={verb} lock={lock} onDone={selection.drop} />);
    else openOverlay(<ActionDialog verb={verb} items={items} onDone={selection.drop} />);
  };
  // The button that selects all matches goes away when it is pressed.
  const focus = useCallback(
    (button: HTMLElement | null) => (isMatches ? button?.focus({ preventScroll: true }) : undefined),
    [isMatches],
  );
  return (
    <div className="-mx-2 sticky bottom-[var(--tray-height,0px)] z-10 order-last flex flex-wrap items-center gap-2 rounded-b-xl border-accent border-t bg-raised px-3 py-1.5 text-[13px] shadow-float">
      <p aria-live="polite" className="min-w-0 md:truncate">
        {isMatches && <b>All {count(all.total)} matches selected</b>}
        {!isMatches && <b>{count(size)} selected</b>}
        {!isMatches && shown < size && <span className="text-mute"> · {count(size - shown)} not in view</span>}
      </p>
      {!isMatches && all.total > 1 && (
        <Button size="small" look="quiet" onClick={all.selectMatches}>
          Select all {count(all.total)} matches
        </Button>
      )}
      {holder !== null && !isMatches && (
        <Button size="small" title="Selects all locks with exactly this value" onClick={() => all.selectHolder(holder)}>
          Select all of this holder
        </Button>
      )}
      <Button ref={focus} size="small" look="danger" disabledReason={blocked} onClick={() => open("force-expire")}>
        Force-expire…
      </Button>
      <Button size="small" disabledReason={blocked} onClick={() => open("revoke")}>
        Revoke…
      </Button>
      <Button size="small" look="quiet" onClick={() => selection.replace([])}>
        Clear
      </Button>
    </div>
  );
}

function count(locks: number): string {
  return locks.toLocaleString("en-US");
}
