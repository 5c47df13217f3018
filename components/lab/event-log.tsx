import { memo, useLayoutEffect, useMemo, useRef, useState } from "react";
import type { LabEvent, LabRun } from "@/lib/contract";
import { findLockNames, overlapWords, seconds, wordsOf } from "./lab-words";
import { crowdWords, type LogLine, logLines } from "./log-lines";
import { overlappingsOf } from "./picture/lanes";

const NEAR_PX = 8;

/** The record as text. It scrolls to the end while it grows. */
export function EventLog({ run }: { readonly run: LabRun }) {
  const { events } = run;
  const overlaps = useMemo(() => overlappingsOf(run), [run]);
  const log = useRef<HTMLElement>(null);
  const endPx = useRef(0);
  useLayoutEffect(() => {
    if (log.current === null || events.length === 0) return;
    const { scrollTop, clientHeight, scrollHeight } = log.current;
    // Does not scroll if the user has scrolled back.
    if (scrollTop + clientHeight >= endPx.current - NEAR_PX) log.current.scrollTop = scrollHeight;
    endPx.current = scrollHeight;
  }, [events.length]);
  return (
    <details className="mt-4">
      <summary className="cursor-pointer font-semibold">Event log: {events.length} events</summary>
      {overlaps.length > 0 && (
        <ul aria-label="Two holders" className="mt-2 font-semibold text-bad">
          {overlaps.map((overlap) => (
            <li key={`${overlap.fromMs} ${overlap.clients.join(" ")}`}>{overlapWords(overlap)}</li>
          ))}
        </ul>
      )}
      {/* biome-ignore lint/a11y/noNoninteractiveTabindex: a part that scrolls must be reachable by keyboard */}
      <section ref={log} aria-label="Event log" tabIndex={0} className="mt-2 max-h-96 overflow-y-auto">
        <Lines events={events} />
      </section>
    </details>
  );
}

type LinesProps = { readonly events: readonly LabEvent[] };

/** Memoised, because the playhead moves ten times a second. Renders again only if events were added or removed. */
const Lines = memo(
  function Lines({ events }: LinesProps) {
    const lockNames = findLockNames(events);
    return (
      <ol className="grid gap-1">
        {logLines(events).map((line) =>
          line.kind === "event" ? (
            <Line
              key={`${line.event.atMs} ${wordsOf(line.event, lockNames)}`}
              event={line.event}
              lockNames={lockNames}
            />
          ) : (
            <Crowd key={`${line.contest} ${line.events[0]?.atMs}`} line={line} />
          ),
        )}
      </ol>
    );
  },
  ({ events: before }: LinesProps, { events: after }: LinesProps) =>
    before.length === after.length && before.at(-1) === after.at(-1) && before[0] === after[0],
);

const LOOK = "grid grid-cols-[4.5rem_minmax(0,1fr)] gap-x-2 [overflow-wrap:anywhere]";

function Line({ event, lockNames }: { readonly event: LabEvent; readonly lockNames?: ReadonlyMap<string, string> }) {
  return (
    <li className={LOOK}>
      <span className="text-mute">{seconds(event.atMs)}</span>
      <span className={event.kind === "told" ? "font-semibold" : ""}>{wordsOf(event, lockNames)}</span>
    </li>
  );
}

/** One line for many events, which are only rendered when it is opened. */
function Crowd({ line }: { readonly line: Extract<LogLine, { readonly kind: "crowd" }> }) {
  const [isOpen, setIsOpen] = useState(false);
  return (
    <li className={LOOK}>
      <span className="text-mute">{seconds(line.events[0]?.atMs ?? 0)}</span>
      <details onToggle={(event) => setIsOpen(event.currentTarget.open)}>
        <summary className="cursor-pointer">{crowdWords(line)}</summary>
        {isOpen && (
          <ol className="mt-1 grid gap-1">
            {line.events.map((event) => (
              <Line key={`${event.atMs} ${wordsOf(event)}`} event={event} />
            ))}
          </ol>
        )}
      </details>
    </li>
  );
}
