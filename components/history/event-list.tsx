import { type ReactNode, useState } from "react";
import type { History } from "@/lib/contract";
import { exportHistory, useOlderAction } from "@/lib/web";
import { Button } from "../ui/button";
import { ClockTime } from "../ui/clock-time";
import { CopyButton } from "../ui/copy-button";
import { ExportMenu } from "../ui/export-menu";
import { groupEvents, keyOf } from "./entries";
import { EventFilterBar } from "./event-filter-bar";
import { EventRow } from "./event-row";
import type { TimeRange } from "./range";
import { useEventFilter } from "./use-event-filter";
import { rangeAround, useRange } from "./use-range";

/** Events shown at first, and added by each click on the button. */
const SHOWN_AT_ONCE = 100;
const FORMATS = { csv: "for spreadsheets", json: "with the timeline" };

export function EventList({ history }: { readonly history: History }): ReactNode {
  const { from, to, events, omissions = [] } = history;
  const { filter, isFiltered } = useEventFilter();
  const [shown, setShown] = useState(SHOWN_AT_ONCE);
  const entries = groupEvents(events);
  return (
    <section aria-label="Events" className="grid grid-cols-1 gap-2">
      <div className="flex flex-wrap items-center gap-2">
        <h2 className="mr-2 font-semibold text-[15px]">Events</h2>
        <EventFilterBar />
        <CopyButton text={() => formatForTicket(history)} what="summary">
          Copy summary
        </CopyButton>
        <ExportMenu
          size="small"
          formats={FORMATS}
          createFile={(format) => exportHistory({ from, to }, filter, format)}
          isEmpty={events.length === 0}
        />
      </div>
      <OlderMatches from={from} to={to} />
      {entries.length === 0 ? (
        <p className="text-mute">{isFiltered ? "No events match. Remove a filter or widen the range." : "No events"}</p>
      ) : (
        <ol aria-label="Events" className="divide-y divide-line rounded-xl border border-line bg-panel px-3">
          {entries.slice(0, shown).map((entry) => (
            <EventRow key={keyOf(entry.at(-1) ?? entry[0])} entry={entry} to={to} />
          ))}
        </ol>
      )}
      {entries.length > shown && (
        <Button size="small" className="w-fit" onClick={() => setShown(shown + SHOWN_AT_ONCE)}>
          Show {Math.min(SHOWN_AT_ONCE, entries.length - shown)} older
        </Button>
      )}
      {omissions.length > 0 && <p className="text-[13px] text-mute">{omissions.map(({ text }) => text).join(" ")}</p>}
    </section>
  );
}

function formatForTicket({ summary, from, to }: History): string {
  const link = new URL(window.location.href);
  // The link must show the same tomorrow, when "last night" is another one.
  link.searchParams.delete("range");
  link.searchParams.set("from", new Date(from).toISOString());
  link.searchParams.set("to", new Date(to).toISOString());
  return `${summary}\n${link}`;
}

/** Offers to extend the range back to the next action that the search finds. */
function OlderMatches({ from, to }: TimeRange): ReactNode {
  const at = useOlderAction(from, useEventFilter().filter);
  const { chooseOwn } = useRange();
  if (at === null) return null;
  return (
    <p>
      Older actions match, most recently <ClockTime at={at} />.{" "}
      <Button look="link" size="small" onClick={() => chooseOwn({ from: rangeAround(at).from, to })}>
        Extend the range
      </Button>
    </p>
  );
}
