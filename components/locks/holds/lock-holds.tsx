import { ChevronLeft, ChevronRight } from "lucide-react";
import { type ReactNode, useState } from "react";
import { countOf, formatDuration, type HoldList } from "@/lib/contract";
import { useHolds } from "@/lib/web";
import type { TimeRange } from "../../history/range";
import { RangeButtons, TimeForm, ZoomButtons } from "../../history/range-choice";
import { rangeAround, useRange, useRangeRequest } from "../../history/use-range";
import { formatShare } from "../../insights/metrics";
import { getInsightsPath } from "../../insights/paths";
import { Button } from "../../ui/button";
import { ClockTime } from "../../ui/clock-time";
import { Paged } from "../../ui/paged";
import { PanelLink, PanelWaiting } from "../../ui/panel";
import { findHoldsAt, getDrawnRange } from "./hold-lanes";
import { HoldRows } from "./hold-list";
import { HoldsChart } from "./holds-chart";
import { OverlapAnswers } from "./overlap-answers";

const ZOOM_MS_MIN = 2000;

/** Who held a lock and when, in the range that the URL names. @param id percent-encoded, as in `LockState` */
export function LockHolds({ id }: { readonly id: string }): ReactNode {
  const { name } = useRange();
  const state = useHolds(id, useRangeRequest());
  const range = state.kind === "ready" ? getDrawnRange(state.data, state.data.range, name !== null) : null;
  const saturation = state.data?.saturation;
  const isEmpty = state.data?.range === null && state.data.holds.length === 0;
  return (
    <>
      {saturation !== undefined && (
        <p className="border-line border-t px-4 py-3">
          <b className="font-semibold text-risk">Saturated:</b> held about {formatShare(saturation.busyShare, 1)} of the
          last {formatDuration(saturation.observedMs)}, in {countOf(saturation.holds, "hold")}. More workers would only
          wait longer. Shorten the work under the lock, or split the resource.
        </p>
      )}
      <OverlapAnswers overlaps={state.data?.overlaps ?? []} />
      <section aria-label="Holds" className="grid grid-cols-1 gap-1.5 border-line border-t px-4 py-3">
        <div className="relative flex flex-wrap items-center gap-x-2 gap-y-1.5">
          <h2 className="font-semibold text-[13px] text-mute">Holds</h2>
          <p className="mr-auto text-[13px] text-mute">
            {range !== null && !isEmpty && (
              <>
                <ClockTime at={range.from} /> to <ClockTime at={range.to} since={range.from} />
              </>
            )}
          </p>
          {state.kind === "ready" && range !== null && !isEmpty && <Controls range={range} now={state.data.readAt} />}
        </div>
        {state.kind !== "ready" ? (
          <PanelWaiting state={state} what="holds" />
        ) : (
          <>
            {isEmpty || range === null ? (
              <p className="text-mute">No holds recorded for this name.</p>
            ) : (
              <Holds list={state.data} range={range} isCut={state.data.range !== null && state.data.hasMore} />
            )}
            {state.data.notes.length > 0 && <p className="text-[12px] text-mute">{state.data.notes.join(" ")}</p>}
          </>
        )}
      </section>
    </>
  );
}

function Controls({ range, now }: { readonly range: TimeRange; readonly now: number }): ReactNode {
  const { at, chooseOwn } = useRange();
  const lengthMs = range.to - range.from;
  const endAt = (to: number): void => chooseOwn({ from: Math.max(0, to - lengthMs), to });
  const goTo = ([moment = 0]: readonly number[]): string | undefined =>
    moment > now ? "This time is in the future." : void chooseOwn(rangeAround(moment), moment);
  return (
    <>
      <RangeButtons labels={{ auto: "Latest", "5m": "5m", "1h": "1h", "24h": "24h", "7d": "7d" }} />
      <TimeForm label="Go to time" times={{ Time: at ?? range.to }} onChoose={goTo} />
      <Button size="small" aria-label="Earlier" title="Earlier" onClick={() => endAt(range.from)}>
        <ChevronLeft aria-hidden className="size-4" />
      </Button>
      <Button
        size="small"
        aria-label="Later"
        title="Later"
        disabledReason={range.to >= now ? "the range ends now" : null}
        onClick={() => endAt(Math.min(now, range.to) + lengthMs)}
      >
        <ChevronRight aria-hidden className="size-4" />
      </Button>
      <ZoomButtons range={range} minMs={ZOOM_MS_MIN} />
    </>
  );
}

type HoldsProps = { readonly list: HoldList; readonly range: TimeRange; readonly isCut: boolean };

function Holds({ list, range, isCut }: HoldsProps): ReactNode {
  const { at, keepRange } = useRange();
  const [isListed, setIsListed] = useState(false);
  const { holds, readAt } = list;
  const expired = holds.filter(({ end }) => end === "expired").length;
  return (
    <>
      <HoldsChart list={list} range={range} />
      <div aria-live="polite" className="empty:hidden">
        {at !== null && at >= range.from && at <= range.to && <Moment list={list} at={at} />}
      </div>
      <div className="flex flex-wrap items-center gap-x-3 text-[13px]">
        {holds.length === 0 ? (
          <p>No holds recorded in this range.</p>
        ) : (
          <button
            type="button"
            aria-expanded={isListed}
            onClick={() => setIsListed(!isListed)}
            className="group inline-flex min-h-6 items-center gap-1 font-semibold"
          >
            <ChevronRight aria-hidden className="size-4 text-mute group-aria-expanded:rotate-90" />
            {countOf(holds.length, "hold")}
            {expired > 0 && `, ${expired} expired`}
          </button>
        )}
        {isCut && <p className="text-mute">The range has older holds. Go earlier or zoom in to see them.</p>}
        <span className="ml-auto">
          <PanelLink href={keepRange(getInsightsPath({ pattern: list.pattern }))}>Hold times in Insights</PanelLink>
        </span>
      </div>
      {isListed && (
        <Paged items={holds} what="holds">
          {(page) => <HoldRows label="Holds, newest first" holds={page} readAt={readAt} />}
        </Paged>
      )}
    </>
  );
}

/** Who held the lock at a moment. Without a hold, the previous one is shown: a click can miss a short bar. */
function Moment({ list, at }: { readonly list: HoldList; readonly at: number }): ReactNode {
  const found = findHoldsAt(list, at);
  const shown = found.length > 0 ? found : list.holds.filter(({ startedAt }) => startedAt <= at).slice(0, 1);
  const isGap = list.gaps.some(({ from, until }) => from <= at && at < until);
  const isInDoubt = found.some(({ endedAt, releasedAt }) => at > (endedAt ?? at) && releasedAt === null);
  const afterEnd = isInDoubt ? "ended, but its holder could still rely on it" : "ended, but not yet released";
  const presence = at > (found[0]?.endedAt ?? at) ? afterEnd : "held";
  const absence = isGap ? "unknown, because no console was running" : "no hold recorded";
  return (
    <section aria-label="Chosen time" className="rounded-lg bg-bg px-3 py-1.5 text-[13px]">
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
