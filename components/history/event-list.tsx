import { Download } from "lucide-react";
import { useState } from "react";
import type { History } from "@/lib/contract";
import { type EventFilter, exportHistory } from "@/lib/web";
import { Button } from "../ui/button";
import { useDownload } from "../ui/download";
import { groupEvents } from "./entries";
import { EventFilterBar } from "./event-filter-bar";
import { EventRow, keyOf } from "./event-row";
import type { TimeRange } from "./range";
import { useEventFilter } from "./use-event-filter";

/** Events shown at first, and added by each click on the button. */
const SHOWN_AT_ONCE = 100;

export function EventList({ history: { from, to, events } }: { readonly history: History }) {
  const { filter, isFiltered } = useEventFilter();
  const [shown, setShown] = useState(SHOWN_AT_ONCE);
  const entries = groupEvents(events);
  return (
    <section aria-label="Events" className="grid grid-cols-1 gap-2">
      <div className="flex flex-wrap items-center gap-2">
        <h2 className="mr-2 font-semibold text-[15px]">Events</h2>
        <EventFilterBar />
        <ExportButtons range={{ from, to }} filter={filter} isEmpty={events.length === 0} />
      </div>
      {events.length === 0 ? (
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
    </section>
  );
}

type ExportProps = { readonly range: TimeRange; readonly filter: EventFilter; readonly isEmpty: boolean };

/** Saves everything in the range that fits the filter. */
function ExportButtons({ range, filter, isEmpty }: ExportProps) {
  const { isWorking, save } = useDownload();
  const disabledReason = isWorking ? "export in progress" : isEmpty ? "no events to export" : null;
  return (["csv", "json"] as const).map((format) => (
    <Button
      key={format}
      size="small"
      disabledReason={disabledReason}
      onClick={() => save(exportHistory(range, filter, format))}
    >
      <Download aria-hidden className="size-4" />
      {format.toUpperCase()}
    </Button>
  ));
}
