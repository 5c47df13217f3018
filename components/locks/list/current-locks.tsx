import { type ReactNode, useMemo, useState } from "react";
import type { ListFilter, LockState } from "@/lib/contract";
import { type LockPage, useLocks, WINDOW_ROWS } from "@/lib/web";
import { Panel, PanelLink, PanelWaiting } from "../../ui/panel";
import { useIsNarrow } from "../../ui/use-media";
import { useVerdictTooltip } from "../verdict-tooltip";
import { isPossibleLock } from "../verdicts";
import { ScanStatus } from "./list-controls";
import { NarrowLocksTable, ShortLocksTable } from "./locks-table";
import { type RowsProps, useFrozenOrder } from "./rows";

const FILTER: ListFilter = { q: "", preset: "all", sort: "attention" };
const ROWS_MAX = 10;

type Props = {
  /** The list is in a column too narrow for all columns. */
  readonly isCompact: boolean;
};

/** The Overview's list: the oldest locks. Those with issues have their cards, so they only fill the remaining rows. */
export function CurrentLocks({ isCompact }: Props): ReactNode {
  const state = useLocks(FILTER, { offset: 0, limit: WINDOW_ROWS });
  return (
    <Panel title="Current locks" aside={<PanelLink href="/locks">All locks</PanelLink>}>
      {state.kind === "ready" ? (
        <Groups page={state.data} isStale={state.staleBecause !== null} isCompact={isCompact} />
      ) : (
        <PanelWaiting state={state} what="locks" />
      )}
    </Panel>
  );
}

function rank(lock: LockState): number {
  return isPossibleLock(lock) ? 2 : Number(lock.severity !== null);
}

function Groups({
  page,
  isStale,
  isCompact,
}: Props & { readonly page: LockPage; readonly isStale: boolean }): ReactNode {
  const [isPointerOver, setIsPointerOver] = useState(false);
  const ranked = useMemo(() => page.rows.toSorted((a, b) => rank(a) - rank(b)), [page.rows]);
  const { rows, gone, waiting } = useFrozenOrder(ranked, isPointerOver, FILTER.sort);
  const { listeners, tooltip } = useVerdictTooltip((status) =>
    rows.find(({ id }) => id === status.closest<HTMLElement>("[data-row]")?.dataset.id),
  );
  const shown = rows.slice(0, ROWS_MAX);
  const confirmed = shown.filter((lock) => !isPossibleLock(lock));
  const possible = shown.filter(isPossibleLock);
  const isComplete = page.scan.complete === page.scan.n && page.scan.unjudged === undefined;
  return (
    <div
      onPointerEnter={({ pointerType }) => setIsPointerOver(pointerType === "mouse")}
      onPointerLeave={() => setIsPointerOver(false)}
      className={isStale ? "stale-look" : undefined}
    >
      <div {...listeners} className="grid grid-cols-1 gap-2">
        {shown.length === 0 && <p className="text-mute">{isComplete ? "No locks" : "No locks found so far"}</p>}
        <Group caption="Confirmed locks" rows={confirmed} gone={gone} isCompact={isCompact} />
        {possible.length > 0 && <h3 className="font-semibold text-[13px] text-mute">Possible locks</h3>}
        <Group caption="Possible locks" rows={possible} gone={gone} isCompact={isCompact} />
        {(page.total > shown.length || waiting > 0) && (
          <p className="text-[13px] text-mute">
            Showing {shown.filter(({ id }) => !gone.has(id)).length} of {page.total.toLocaleString("en-US")}
          </p>
        )}
        {!isComplete && <ScanStatus scan={page.scan} />}
      </div>
      {tooltip}
    </div>
  );
}

function Group({
  isCompact,
  ...props
}: Props & Pick<RowsProps, "rows" | "gone"> & { readonly caption: string }): ReactNode {
  const isNarrow = useIsNarrow();
  if (props.rows.length === 0) return null;
  return isNarrow || isCompact ? <NarrowLocksTable {...props} /> : <ShortLocksTable {...props} />;
}
