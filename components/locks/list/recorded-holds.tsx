import { type ReactNode, useState } from "react";
import {
  atLeast,
  getLockPath,
  type HolderSearch,
  isLengthLowerBound,
  type ListFilter,
  readableKey,
  summarizeHoldEnd,
} from "@/lib/contract";
import { formatDuration, formatMoment, formatRange, useHolderSearch, useZone } from "@/lib/web";
import { getLockPathAt } from "../../history/use-range";
import { Button } from "../../ui/button";
import { Link } from "../../ui/link";
import { closeOverlay } from "../../ui/overlay";
import { Paged } from "../../ui/paged";
import { PanelWaiting } from "../../ui/panel";
import { WrappingName } from "../../ui/resource-name";

const HOLDS_PER_LOCK_MAX = 4;
const GAPS_MAX = 3;
/** A lock's page opens on its latest holds, so only a link to an older one needs a time. */
const RECENT_MS = 10 * 60_000;

/** The recorded holds of the names that fit a search, also of locks that are free now. */
export function RecordedHoldsSection({ q, family }: Pick<ListFilter, "q" | "family">): ReactNode {
  const [to, setTo] = useState<number>();
  const state = useHolderSearch(q, { to, family, isLive: false });
  const nextTo = state.data?.nextTo;
  return (
    <section aria-label="Recorded holds" className="grid grid-cols-1 gap-2 p-4">
      <h2 className="font-semibold">Recorded holds</h2>
      {state.kind !== "ready" ? (
        <PanelWaiting state={state} what="holds" />
      ) : (
        <div className="grid grid-cols-1 gap-2">
          {state.data.holds.length === 0 && (
            <p>
              {state.data.gaps?.some(({ deleted }) => deleted)
                ? "None of the remaining holds has this in its name. Others were deleted."
                : "No earlier hold has this in its name."}
            </p>
          )}
          <RecordedHolds found={state.data} />
          {nextTo !== undefined && (
            <Button size="small" className="w-fit" onClick={() => setTo(nextTo)}>
              Search older holds
            </Button>
          )}
        </div>
      )}
    </section>
  );
}

/** The holds by lock, and what the record lacks. */
export function RecordedHolds({ found }: { readonly found: HolderSearch }): ReactNode {
  const zone = useZone();
  const { holds, notes, readAt } = found;
  // The notes describe deletions.
  const gaps = (found.gaps ?? []).filter(({ reason }) => reason === undefined);
  const toTime = (at: number): string => formatMoment(at, zone, readAt);
  const unobserved = gaps
    .slice(-GAPS_MAX)
    .map(({ from, until }) => formatRange(from, until, zone, readAt).join(" to "));
  return (
    <>
      <Paged items={[...Map.groupBy(holds, ({ resource }) => resource).values()]} what="locks">
        {(locks) => (
          <ul aria-label="Recorded holds" className="wrap-anywhere grid gap-2 empty:hidden">
            {locks.map(([{ id, resource, startedAt }, ...earlier], index) => (
              <li key={id}>
                <Link
                  href={readAt - startedAt < RECENT_MS ? getLockPath(id) : getLockPathAt(id, startedAt)}
                  prefetch={false}
                  onClick={closeOverlay}
                  className="font-mono underline underline-offset-4"
                >
                  <WrappingName text={readableKey(resource)} />
                </Link>
                {locks[index]?.slice(0, HOLDS_PER_LOCK_MAX).map((hold) => (
                  <p key={hold.startedAt} className="text-[13px] text-mute">
                    {toTime(hold.startedAt)} · held{" "}
                    {atLeast(formatDuration((hold.endedAt ?? readAt) - hold.startedAt), isLengthLowerBound(hold))} ·{" "}
                    {summarizeHoldEnd(hold)}
                    {hold.fingerprint !== null && ` · holder ${hold.fingerprint}`}
                  </p>
                ))}
                {earlier.length >= HOLDS_PER_LOCK_MAX && <p className="text-[13px] text-mute">and earlier holds</p>}
              </li>
            ))}
          </ul>
        )}
      </Paged>
      <p className="text-[13px] text-mute">
        {unobserved.length > 0 &&
          `Not observed: ${unobserved.join(", ")}${gaps.length > GAPS_MAX ? ", and earlier" : ""}. `}
        {notes.join(" ")}
      </p>
    </>
  );
}
