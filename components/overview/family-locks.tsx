import clsx from "clsx";
import { Fragment, type ReactNode } from "react";
import { countOf, type FamilyList, type FamilySummary, type LockState } from "@/lib/contract";
import { type Timed, timedWithin, useLockPage, useLockPlaces, useWatchedLock } from "@/lib/web";
import { getInsightsPath } from "../insights/paths";
import { RowActions } from "../locks/list/row-actions";
import { HolderName, ResourceLink } from "../locks/lock-cells";
import { getLockLook } from "../locks/verdicts";
import { AddRuleButton } from "../rules/rule-buttons";
import { toRulePattern } from "../rules/rule-form";
import { PanelLink } from "../ui/panel";
import { HoldCell, ROW } from "./family-row";

const LOCK_ROW = `${ROW} h-22 content-center bg-bg/60 text-[13px] md:h-16 lg:h-[34px]`;

type Props = {
  readonly family: FamilySummary;
  readonly list: Timed<FamilyList>;
  /** Fixed, so that the rows below stay where they are. */
  readonly rows: number;
  /** No lock takes the place of another. */
  readonly isFrozen: boolean;
  /** A lock of this tab, which is shown besides the others. */
  readonly ownId: string | null;
};

/** The first locks of an expanded family, under headers of their own. */
export function FamilyLocks({ family, list, rows, isFrozen, ownId }: Props): ReactNode {
  const { family: name, held, locks } = family;
  const current = (locks ?? []).filter(({ id }) => id !== ownId).map((lock) => timedWithin(list, lock));
  const places = useLockPlaces(current, ownId === null ? Math.max(1, rows) : rows, isFrozen);
  return (
    <>
      <tr className={`${ROW} h-7 bg-bg/60 text-left text-[12.5px] text-mute *:font-medium max-lg:sr-only`}>
        <th scope="col" className="pl-7">
          Lock
        </th>
        <th scope="col" colSpan={3} className="col-span-3 flex justify-between">
          <span>Holder</span> <span>Actions</span>
        </th>
        <th scope="col" className="flex gap-2">
          <span className="w-22">Age</span> Votes and validity
        </th>
      </tr>
      {ownId !== null && <WatchedLockRow id={ownId} />}
      {places.map((lock, place) => (
        // biome-ignore lint/suspicious/noArrayIndexKey: a row is a place, which one lock after another takes
        <Fragment key={place}>
          {lock === undefined ? (
            <tr className={LOCK_ROW}>
              <td colSpan={5} className="col-span-full pl-7 text-mute">
                {place === 0 && locks?.length === 0 && "No lock is listed now."}
              </td>
            </tr>
          ) : (
            <LockRow lock={lock} isGone={!current.includes(lock)} />
          )}
        </Fragment>
      ))}
      <tr className="block bg-bg/60">
        <td colSpan={5} className="flex h-[34px] items-center gap-4 pl-11">
          <PanelLink href={getInsightsPath({ pattern: name })}>Statistics</PanelLink>
          <AddRuleButton pattern={toRulePattern(name)} />
          <PanelLink href={`/locks?family=${encodeURIComponent(name)}`}>
            {held > 1 ? `All ${countOf(held, "lock")}` : "Open in Locks"}
          </PanelLink>
        </td>
      </tr>
    </>
  );
}

/** Renders nothing while the lock is free. */
export function WatchedLockRow({ id }: { readonly id: string }): ReactNode {
  useWatchedLock(id);
  const lock = useLockPage()?.known.get(id);
  return lock && <LockRow lock={lock} isGone={false} />;
}

function LockRow({ lock, isGone }: { readonly lock: Timed<LockState>; readonly isGone: boolean }): ReactNode {
  const { word, text } = getLockLook(lock);
  return (
    <tr data-row data-id={lock.id} className={clsx(LOCK_ROW, isGone && "text-mute")}>
      <th scope="row" className="flex min-w-0 items-center gap-2 pl-7 font-normal max-md:col-span-full">
        <ResourceLink lock={lock} />
        {!isGone && lock.status !== "held" && <span className={`shrink-0 font-semibold ${text}`}>{word}</span>}
      </th>
      <td colSpan={3} className="col-span-3 flex items-center justify-between gap-2">
        <span className="truncate text-mute">{isGone ? "no longer listed" : <HolderName lock={lock} />}</span>
        {!isGone && <RowActions lock={lock} />}
      </td>
      {!isGone && <HoldCell lock={lock} />}
    </tr>
  );
}
