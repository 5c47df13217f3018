import { type ReactNode, useState } from "react";
import { countOf, formatDuration, type HoldList, hasEvidence } from "@/lib/contract";
import { useHolds } from "@/lib/web";
import type { TimeRange } from "../../history/range";
import { useRange, useRangeRequest } from "../../history/use-range";
import { formatShare } from "../../insights/metrics";
import { getInsightsPath } from "../../insights/paths";
import { ClockRange, ClockTime } from "../../ui/clock-time";
import { Paged } from "../../ui/paged";
import { PanelLink, PanelWaiting } from "../../ui/panel";
import { RangePicker } from "../../ui/range-picker";
import { Hint } from "../../ui/tooltip";
import { Fold } from "../detail/fold";
import { findHoldsAt, getDrawnRange } from "./hold-lanes";
import { HoldRows } from "./hold-list";
import { HoldsChart } from "./holds-chart";
import { OverlapAnswers } from "./overlap-answers";

const ZOOM_MS_MIN = 2000;
const LAST_HOLDS = 5;
const NONE_RECORDED = "No holds recorded for this name.";
const NOT_RECORDED = "The previous hold is not listed: only the holds of confirmed locks are recorded.";
const MAY_BE_DELETED = "Holds of this name may have been deleted.";

/** `id` is percent-encoded, as in `LockState`. */
type Props = { readonly id: string };

/** What the holds reveal: saturation, and why a job may have run twice. */
export function HoldFindings({ id }: Props): ReactNode {
  const { saturation, overlaps = [] } = useHolds(id, useRangeRequest()).data ?? {};
  return (
    <div className="-mt-px w-full">
      {saturation !== undefined && (
        <p className="border-line border-t px-4 py-3">
          <b className="font-semibold text-risk">Saturated:</b> held about {formatShare(saturation.busyShare, 1)} of the
          last {formatDuration(saturation.observedMs)}, in {countOf(saturation.holds, "hold")}. More workers would only
          wait longer. Check that it is released, shorten the work under it, or split it.
        </p>
      )}
      {overlaps.some(hasEvidence) && <OverlapAnswers overlaps={overlaps} />}
    </div>
  );
}

type LockHoldsProps = Props & {
  /** The page shows a previous hold, which the console may know only from memory. */
  readonly hasPreviousHold?: boolean;
  readonly children?: ReactNode;
};

/** Who held a lock and when, in the range that the URL names. `children` follow the lanes. */
export function LockHolds({ id, hasPreviousHold, children }: LockHoldsProps): ReactNode {
  const { name, keepRange } = useRange();
  const state = useHolds(id, useRangeRequest());
  const range = state.kind === "ready" ? getDrawnRange(state.data, state.data.range, name !== null) : null;
  const isEmpty = state.data?.range === null && state.data.holds.length === 0;
  const none = hasPreviousHold ? NOT_RECORDED : NONE_RECORDED;
  return (
    <section aria-label="Holds" className="grid w-full grid-cols-1 gap-1.5 p-3 sm:px-5">
      <div className="top-2 right-5 flex justify-end empty:hidden lg:absolute">
        {!isEmpty && <RangePicker range={range} minMs={ZOOM_MS_MIN} />}
      </div>
      {state.kind !== "ready" ? (
        <PanelWaiting state={state} what="holds" />
      ) : isEmpty || range === null ? (
        <>
          <p className="text-mute">{hasDeleted(state.data) ? MAY_BE_DELETED : none}</p>
          <Gaps gaps={state.data.gaps.filter(({ deleted }) => deleted)} />
        </>
      ) : (
        <Holds list={state.data} range={range} isCut={state.data.range !== null && state.data.hasMore} />
      )}
      <div className="flex flex-wrap items-center gap-x-5">
        {state.kind === "ready" && <HoldsAsText list={state.data} />}
        {children}
        {state.kind === "ready" && (
          <span className="ml-auto">
            {!isEmpty && (
              <PanelLink href={keepRange(getInsightsPath({ pattern: state.data.pattern }))}>Insights</PanelLink>
            )}
            <Hint
              label="About these holds"
              text={[...state.data.notes, "Drag in the chart to zoom, or click for details."].join(" ")}
            />
          </span>
        )}
      </div>
    </section>
  );
}

type HoldsProps = { readonly list: HoldList; readonly range: TimeRange; readonly isCut: boolean };

function Holds({ list, range, isCut }: HoldsProps): ReactNode {
  const { at, name } = useRange();
  // Decided once, so that a lock that is acquired again does not move the page.
  const [wasFree] = useState(list.holds[0]?.endedAt !== null);
  return (
    <>
      {wasFree && name === "auto" && (
        <HoldRows label="Last holds" holds={list.holds.slice(0, LAST_HOLDS)} readAt={list.readAt} />
      )}
      <HoldsChart list={list} range={range} />
      <div aria-live="polite" className="empty:hidden">
        {at !== null && at >= range.from && at <= range.to && <Moment list={list} at={at} />}
      </div>
      <Gaps
        gaps={list.gaps.filter(
          ({ from, until, reason, deleted }) => deleted || (reason && from <= range.to && until >= range.from),
        )}
      />
      {list.holds.length === 0 && (
        <p className="text-[13px]">{hasDeleted(list) ? MAY_BE_DELETED : "No holds recorded in this range."}</p>
      )}
      {isCut && <p className="text-[13px] text-mute">The range has older holds. Go earlier or zoom in to see them.</p>}
    </>
  );
}

function hasDeleted({ gaps }: HoldList): boolean {
  return gaps.some(({ deleted }) => deleted);
}

function Gaps({ gaps }: Pick<HoldList, "gaps">): ReactNode {
  return gaps.map(({ from, until, reason, deleted }) => (
    <p key={`${from} ${reason}`} className="text-[13px]">
      <b className={deleted ? "font-semibold" : "font-semibold text-risk"}>
        Gap from <ClockRange from={from} until={until} />:
      </b>{" "}
      {reason}
    </p>
  ));
}

function HoldsAsText({ list: { holds, readAt, overlaps = [], succession } }: { readonly list: HoldList }): ReactNode {
  if (holds.length === 0) return null;
  const expired = holds.filter(({ end }) => end === "expired").length;
  return (
    <Fold label={countOf(holds.length, "hold") + (expired > 0 ? `, ${expired} expired` : "")}>
      <div className="order-last min-w-0 basis-full">
        <Paged items={holds} what="holds">
          {(page) => <HoldRows label="Holds, newest first" holds={page} readAt={readAt} />}
        </Paged>
        {!overlaps.some(hasEvidence) && <OverlapAnswers overlaps={succession ? [succession] : overlaps} />}
      </div>
    </Fold>
  );
}

/** Links from History and Insights choose a moment, which would be below the first screen. */
function reveal(element: HTMLElement | null): void {
  element?.scrollIntoView({ block: "nearest" });
}

/** Who held the lock at a moment. Without a hold, the previous one is shown: a click can miss a short bar. */
function Moment({ list, at }: { readonly list: HoldList; readonly at: number }): ReactNode {
  const found = findHoldsAt(list, at);
  const shown = found.length > 0 ? found : list.holds.filter(({ startedAt }) => startedAt <= at).slice(0, 1);
  const gap = list.gaps.find(({ from, until }) => from <= at && at < until);
  const isInDoubt = found.some(({ endedAt, releasedAt }) => at > (endedAt ?? at) && releasedAt === null);
  const afterEnd = isInDoubt ? "ended, but its holder could still rely on it" : "ended, but not yet released";
  const presence = at > (found[0]?.endedAt ?? at) ? afterEnd : "held";
  const absence = gap ? `unknown${gap.reason ? "" : ", because this time was not observed"}` : "no hold recorded";
  return (
    <section ref={reveal} aria-label="Chosen time" className="scroll-mb-4 rounded-lg bg-bg px-3 py-1.5 text-[13px]">
      <p>
        <b className="font-semibold">
          At <ClockTime at={at} />:{" "}
          {[absence, presence][found.length] ?? `${isInDoubt ? "up to " : ""}${found.length} holders`}.
        </b>
        {found.length === 0 && shown.length > 0 && " The previous hold:"}
      </p>
      {shown.length > 0 && (
        // Running times would be read out at every refresh.
        <div aria-live="off">
          <HoldRows label="Holds at this time" holds={shown} readAt={list.readAt} />
        </div>
      )}
    </section>
  );
}
