import {
  describeOverlapLength,
  type HistoryEvent,
  type IncidentList,
  isExpectedOverlap,
  type Outage,
} from "@/lib/contract";
import { useCluster, useIncidents } from "@/lib/web";
import { CAUSE_LOOKS } from "../history/cause-words";
import { type Entry, groupEvents, keyOf } from "../history/entries";
import { EVENT_LOOKS, findLeadingEvent, getEventLook } from "../history/event-looks";
import { clusterStatus } from "../nodes/cluster-status";
import { ClockTime, TimeAgo } from "../ui/clock-time";
import { Link } from "../ui/link";
import { Panel, PanelLink, PanelWaiting } from "../ui/panel";
import { ResourceName } from "../ui/resource-name";
import { Duration } from "../ui/time-left";

const SHOWN_MAX = 3;

export function IncidentsPanel() {
  const state = useIncidents();
  return (
    <Panel title="Incidents" aside={<PanelLink href="/history?range=7d">All incidents</PanelLink>}>
      {state.kind === "ready" ? <Latest {...state.data} /> : <PanelWaiting state={state} what="incidents" />}
    </Panel>
  );
}

function Latest({ incidents: all, since, historyUnavailable }: IncidentList) {
  const cluster = useCluster().data;
  // Force-expiring the lock of a holder that never showed up again is an action, and is listed as one.
  const incidents = groupEvents(
    all.flatMap((incident): HistoryEvent | [] => {
      if (incident.kind !== "double_holder") return incident;
      return isExpectedOverlap(incident) ? [] : { kind: incident.kind, at: incident.at, incident };
    }),
  );
  if (incidents.length === 0 && historyUnavailable) return <p className="text-mute">Incident history unavailable</p>;
  // This list is read less often than the state of the nodes.
  if (incidents.length === 0 && cluster !== undefined && clusterStatus(cluster).locking === "stopped")
    return <p className="text-mute">An outage is in progress</p>;
  if (incidents.length === 0) {
    return (
      <p className="text-mute">
        No outages recorded since <ClockTime at={since} />
      </p>
    );
  }
  return (
    <ol className="divide-y divide-line">
      {incidents.slice(0, SHOWN_MAX).map((entry) => (
        <Line key={keyOf(entry[0])} entry={entry} />
      ))}
    </ol>
  );
}

const AROUND_MS = 30 * 60 * 1000;

/** The address of the history of an outage, with the half hours before and after it. */
function historyAround(from: number, to: number): string {
  const [first, last] = [from - AROUND_MS, to + AROUND_MS].map((at) => new Date(at).toISOString());
  return `/history?from=${first}&to=${last}`;
}

function Line({ entry }: { readonly entry: Entry }) {
  const event = findLeadingEvent(entry);
  if (event.kind !== "outage" && event.kind !== "double_holder") return null;
  const incident = event.kind === "outage" ? event : event.incident;
  const isOutage = incident.kind === "outage";
  const { icon: Icon, word } = isOutage ? EVENT_LOOKS.outage : CAUSE_LOOKS[incident.cause.kind];
  const look = getEventLook(event);
  const reason = (
    <span className={`inline-flex items-center gap-1.5 align-bottom font-semibold ${look.color}`}>
      <Icon aria-hidden className="size-4 shrink-0" />
      {word}
    </span>
  );
  return (
    <li className="py-1">
      <div className="flex items-baseline gap-x-3">
        <Link
          href={
            isOutage
              ? historyAround(incident.at, incident.until ?? incident.at)
              : `/history?range=7d&kind=double_holder#incident-${incident.id}`
          }
          className="min-w-0 grow truncate py-0.5 underline-offset-4 hover:underline"
        >
          {isOutage ? reason : <ResourceName name={incident.lock.resource} />}
        </Link>
        <span className="shrink-0 text-[13px] text-mute">
          <TimeAgo at={incident.at} />
        </span>
      </div>
      <p className="text-mute">
        {isOutage ? (
          <OutageDuration {...incident} />
        ) : (
          <>
            {reason}: {look.word}{" "}
            {entry.length > 1
              ? `and ${entry.length - 1} more`
              : describeOverlapLength(incident) === null
                ? "with no known end"
                : `for ${describeOverlapLength(incident)}`}
          </>
        )}
      </p>
    </li>
  );
}

function OutageDuration({ at, until, isEndKnown }: Pick<Outage, "at" | "until" | "isEndKnown">) {
  return until === null ? (
    "Ongoing"
  ) : (
    <>
      Lasted <Duration ms={until - at} isLowerBound={!isEndKnown} />
    </>
  );
}
