import { memo } from "react";
import { HeldFor, HolderName, ResourceLink, StatusDetails } from "../lock-cells";
import { StatusLabel } from "../lock-status";
import { LockPips } from "../pips";
import { useRowTimes } from "../row-times";
import { ALL_DRAWN_MAX, useDrawnRows } from "./drawn-rows";
import { RowActions } from "./row-actions";
import type { RowProps, RowsProps } from "./rows";
import { SelectRow } from "./select-box";

const CARD_PX = 116;
/** With room for two lines of name and one of status details. */
const FIXED_CARD_PX = 132;
/** Characters of status details that fit in one line. */
const LINE_LENGTH_MAX = 42;

/** The locks of a narrow screen. */
export function LocksCards(props: RowsProps) {
  const hasFixedHeight = props.total > ALL_DRAWN_MAX;
  const cardPx = hasFixedHeight ? FIXED_CARD_PX : CARD_PX;
  const { placed, endPx } = useDrawnRows(props, cardPx);
  return (
    <ul style={{ paddingBottom: endPx }} className="px-2">
      {placed.map(({ index, gapPx, row }) => (
        <li
          key={row?.lock.id ?? `unknown ${index}`}
          data-row
          data-id={row?.lock.id}
          data-index={index}
          aria-setsize={props.total}
          aria-posinset={index + 1}
          style={{ marginTop: gapPx, minHeight: cardPx }}
          className="grid grid-cols-1 items-center border-line border-t py-1.5 first:border-t-0"
        >
          {row === undefined ? (
            <span className="text-mute">…</span>
          ) : (
            <LockCard {...row} hasFixedHeight={hasFixedHeight} />
          )}
        </li>
      ))}
    </ul>
  );
}

type CardProps = Omit<RowProps, "index"> & {
  /** A long list computes positions from `FIXED_CARD_PX`. */
  readonly hasFixedHeight?: boolean;
};

const LockCard = memo(function LockCard({
  lock,
  isGone,
  isSelected = false,
  onToggle,
  hasFixedHeight = false,
}: CardProps) {
  const times = useRowTimes(lock);
  return (
    <div className="grid grid-cols-1 gap-0.5">
      <div className="flex items-start gap-1.5">
        {onToggle !== undefined && (
          <span className="-ml-1">
            <SelectRow lock={lock} isGone={isGone} isSelected={isSelected} onToggle={onToggle} />
          </span>
        )}
        <ResourceLink lock={lock} clamp={hasFixedHeight ? "line-clamp-2" : "line-clamp-5"} />
      </div>
      {isGone ? (
        <span className="h-[66px] text-mute">no longer listed</span>
      ) : (
        <>
          <div className="flex h-8 items-center gap-3 text-[13px] leading-4">
            <StatusLabel lock={lock} />
            <LockPips lock={lock} />
            <span className="ml-auto shrink-0 text-right">
              <HeldFor hasLabel lock={lock} times={times} />
            </span>
          </div>
          <StatusDetails lock={lock} maxLength={hasFixedHeight ? LINE_LENGTH_MAX : undefined} />
          <div
            className={`flex min-h-8 items-center justify-end gap-x-3 text-[13px] leading-4 ${hasFixedHeight ? "" : "flex-wrap"}`}
          >
            <span className="wrap-anywhere line-clamp-2 min-w-0 grow basis-32 text-mute">
              {Boolean(lock.waiting?.count) && (
                <b className="font-semibold text-ink">{lock.waiting?.count.toLocaleString("en-US")} waiting · </b>
              )}
              <HolderName lock={lock} />
            </span>
            <RowActions lock={lock} />
          </div>
        </>
      )}
    </div>
  );
});
