import { memo, useRef } from "react";
import { HeldFor, HolderName, ResourceLink, StatusDetails, summarizeHolder } from "../lock-cells";
import { StatusLabel } from "../lock-status";
import { LockPips } from "../pips";
import { useRowTimes } from "../row-times";
import { useDrawnRows } from "./drawn-rows";
import { RowActions } from "./row-actions";
import { GONE_WORDS, type RowProps, type RowsProps, toRowProps } from "./rows";
import { SelectRow } from "./select-box";

const CARD_PX = 100;

/** The locks of a narrow screen. */
export function LocksCards(props: RowsProps) {
  const body = useRef<HTMLUListElement>(null);
  return (
    <ul ref={body} style={{ height: props.total * CARD_PX }} className="relative">
      {useDrawnRows(props, body, CARD_PX).map(({ index, key, lock }) => (
        <li
          key={key}
          data-row
          data-id={lock?.id}
          data-index={index}
          aria-setsize={props.total}
          aria-posinset={index + 1}
          style={{ top: index * CARD_PX, height: CARD_PX }}
          className={`absolute inset-x-0 flex flex-col justify-between border-line not-first:border-t px-2 py-1.5 text-[13px] leading-4 contain-strict ${lock === undefined || props.gone.has(lock.id) ? "text-mute" : ""}`}
        >
          {lock === undefined ? "…" : <LockCard {...toRowProps(props, index, lock)} />}
        </li>
      ))}
    </ul>
  );
}

const LockCard = memo(function LockCard({ lock, gone, isSelected, onToggle }: RowProps) {
  const times = useRowTimes(lock);
  return (
    <>
      <div className="-ml-1 flex gap-1.5 text-[14px] *:last:flex-1">
        <SelectRow lock={lock} isGone={gone !== undefined} isSelected={isSelected} onToggle={onToggle} />
        <ResourceLink lock={lock} />
      </div>
      {gone !== undefined ? (
        <span className="mt-3 grow">{GONE_WORDS[gone]}</span>
      ) : (
        <>
          <div className="flex h-8 items-center gap-2">
            <StatusLabel lock={lock} />
            {lock.nodes.length > 1 && <LockPips lock={lock} />}
            <span className="ml-auto min-w-0 text-right">
              <HeldFor lock={lock} times={times} />
            </span>
          </div>

          <div className="flex h-8 items-center gap-x-3">
            <span className="wrap-anywhere line-clamp-2 min-w-0 grow text-mute">
              {Boolean(lock.waiting?.count) && (
                <b className="mr-1 font-semibold text-ink">{lock.waiting?.count.toLocaleString("en-US")} waiting </b>
              )}
              {Object.values(summarizeHolder(lock)).some(Boolean) && <HolderName lock={lock} />}
            </span>
            <StatusDetails lock={lock} />
            <RowActions lock={lock} />
          </div>
        </>
      )}
    </>
  );
});
