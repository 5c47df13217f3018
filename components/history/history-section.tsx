"use client";

import { useEffect } from "react";
import { type AuditList, countOf } from "@/lib/contract";
import { useAudit, useCluster, useHistory, useRecordProblem } from "@/lib/web";
import { RangePicker } from "../ui/range-picker";
import { Loaded } from "../ui/states";
import { EventList } from "./event-list";
import { Timeline } from "./timeline";
import { useEventFilter } from "./use-event-filter";
import { useTimeRange } from "./use-range";

/** What happened between two times: nodes and locks, what people did, and incidents. */
export function HistorySection() {
  const range = useTimeRange();
  const { filter } = useEventFilter();
  const state = useHistory(range, filter);
  // The banner above the page already gives the cause.
  const isDatabaseDown = Boolean(useCluster().data?.databaseOutage);
  useOpenedIncident(state.kind === "ready");
  return (
    <div className="grid grid-cols-1 gap-3">
      <div className="flex flex-wrap items-center gap-2">
        <h1 className="mr-auto font-semibold text-[20px]">History</h1>
        <RangePicker range={range} />
      </div>
      {!isDatabaseDown && <RecordNotices />}
      {isDatabaseDown && state.kind !== "ready" ? (
        <p className="text-mute">History is unavailable until the database is back.</p>
      ) : (
        <Loaded state={state} what="history" className="grid grid-cols-1 gap-3">
          {(history) => (
            <>
              <Timeline history={history} />
              <EventList history={history} />
            </>
          )}
        </Loaded>
      )}
    </div>
  );
}

/** Opens the event that the fragment of the address names. */
function useOpenedIncident(isReady: boolean): void {
  useEffect(() => {
    // The fragment is not decoded, since that fails for one such as `#50%`.
    const isNamed = ({ id }: Element): boolean => [id, encodeURIComponent(id)].includes(window.location.hash.slice(1));
    const event = isReady ? [...document.querySelectorAll("li[id]")].find(isNamed) : undefined;
    const details = event?.querySelector("details");
    if (details == null) return;
    details.open = true;
    details.scrollIntoView();
  }, [isReady]);
}

/** Why actions may be missing here. */
function RecordNotices() {
  const problem = useRecordProblem();
  const unreadable = useAudit().data?.unreadable;
  return (
    <>
      {problem !== null && (
        <p role="alert" className="rounded-lg bg-bad-soft px-3.5 py-3 font-semibold text-bad">
          {problem}
        </p>
      )}
      {unreadable !== undefined && <Unreadable {...unreadable} />}
    </>
  );
}

function Unreadable({ lines, firstByte, begins }: NonNullable<AuditList["unreadable"]>) {
  return (
    <p role="note" className="rounded-lg bg-risk-soft px-3.5 py-3">
      <b className="text-risk">{countOf(lines, "line")} of the old audit log</b> cannot be read, so actions may be
      missing. They remain in the file, starting at byte {firstByte} with <code>{begins}</code>.
    </p>
  );
}
