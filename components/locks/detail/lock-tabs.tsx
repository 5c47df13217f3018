import { Tabs } from "radix-ui";
import { type ReactNode, useState } from "react";
import { formatDuration, type LockDetail, TRACE_MS_MAX, type Trace } from "@/lib/contract";
import { type Timed, useNotes } from "@/lib/web";
import { HoldFindings, LockHolds } from "../holds/lock-holds";
import { LastTrace, OwnTrace } from "../trace/lock-trace";
import { LockNotes } from "./lock-notes";
import { Timeline } from "./timeline";
import { TraceButton } from "./unknown-holder";

const TAB =
  "min-h-11 border-transparent border-b-2 text-mute -outline-offset-2 hover:text-ink aria-selected:border-ink aria-selected:font-semibold aria-selected:text-ink";

type Props = {
  readonly lock: Timed<LockDetail>;
  /** The trace that this page started. */
  readonly ownTrace: Trace | null;
};

/** A lock's past: its holds, the commands of its last trace, and people's notes. */
export function LockTabs({ lock, ownTrace }: Props): ReactNode {
  const { id, trace } = lock;
  const notes = useNotes(id);
  const [openedAt] = useState(lock.readAt);
  // Until a tab is chosen, a trace that has found a fault, or ends while the page is open, shows its result.
  const [chosen, setChosen] = useState<string | null>(null);
  const isJustTraced = Boolean(trace?.commands?.length || trace?.joined?.clients.length) && (trace?.at ?? 0) > openedAt;
  const hasFault = trace?.answer?.findings.some(({ level }) => level !== "remark") === true;
  const showsTrace = ownTrace !== null || isJustTraced || hasFault;
  return (
    <Tabs.Root value={chosen ?? (showsTrace ? "commands" : "holds")} onValueChange={setChosen} className="relative">
      <Tabs.List className="flex gap-5 border-line border-b px-3 sm:px-5">
        <Tabs.Trigger value="holds" className={TAB}>
          Holds
        </Tabs.Trigger>
        <Tabs.Trigger value="commands" className={TAB}>
          Commands
        </Tabs.Trigger>
        <Tabs.Trigger value="notes" className={TAB}>
          Notes{notes.length > 0 && <b className="text-accent"> {notes.length}</b>}
        </Tabs.Trigger>
      </Tabs.List>
      <Tabs.Content value="holds">
        <HoldFindings id={id} />
        <LockHolds id={id} hasPreviousHold={lock.facts?.previousHold?.durationMs !== undefined}>
          <Timeline lock={lock} />
        </LockHolds>
      </Tabs.Content>
      <Tabs.Content value="commands" className="grid grid-cols-[minmax(0,1fr)] gap-3 p-3 sm:px-5">
        {ownTrace !== null ? (
          <OwnTrace trace={ownTrace}>
            {ownTrace.durationMs < TRACE_MS_MAX && (
              <div>
                <TraceButton
                  lock={{ ...lock, traceMs: TRACE_MS_MAX }}
                  label={`Trace for ${formatDuration(TRACE_MS_MAX)}`}
                />
              </div>
            )}
          </OwnTrace>
        ) : trace == null ? (
          <div className="flex flex-wrap items-center gap-x-3 gap-y-2">
            <p className="text-mute">A trace lists the commands that clients send to this lock.</p>
            <TraceButton lock={lock} label="Trace commands" />
          </div>
        ) : (
          <LastTrace trace={trace} />
        )}
      </Tabs.Content>
      <Tabs.Content value="notes" className="p-3 sm:px-5">
        <LockNotes lock={lock} />
      </Tabs.Content>
    </Tabs.Root>
  );
}
