import { ChevronRight } from "lucide-react";
import { type ReactNode, useState } from "react";
import { type HistoryEvent, isServerEvent, nameRedisCluster, STALLED_JOB_CURE } from "@/lib/contract";
import { useCluster, useServerTime } from "@/lib/web";
import { NodeText } from "../nodes/node-text";
import { Badge } from "../ui/badge";
import { Button } from "../ui/button";
import { ClockTime } from "../ui/clock-time";
import { Link } from "../ui/link";
import { WrappingName } from "../ui/resource-name";
import { ActionDetails } from "./action-details";
import { type Entry, keyOf } from "./entries";
import { entryWords, findLeadingEvent, getEventLook, lengthWords } from "./event-looks";
import { HoldersDetails } from "./holders-details";
import { ServerEventDetails } from "./server-event-details";
import { getLockPathAt, useRange } from "./use-range";

type Props = {
  readonly entry: Entry;
  /** End of the range, epoch milliseconds. */
  readonly to: number;
};

/** The name of the Redis Cluster that alone had this outage or fault. The server in its ID may have been healthy. */
function useRedisClusterName(event: HistoryEvent): string | undefined {
  const cluster = useCluster().data;
  const ids = event.kind === "outage" ? event.nodes : event.kind === "node" ? [event.node] : [];
  const node = cluster?.nodes.find(({ id }) => ids.length === 1 && id === ids[0]);
  return cluster && node && nameRedisCluster(node, cluster);
}

/** One event, or several with one cause. Opened, an action shows the request and each node's reply, and a lock with two holders what was seen. */
export function EventRow({ entry, to }: Props) {
  const event = findLeadingEvent(entry);
  const { icon: Icon, word, color } = getEventLook(event);
  const words = entryWords(entry);
  const { text } = words;
  const subject = useRedisClusterName(event) ?? words.subject;
  // A relative range ends up to one measurement step in the future.
  const length = useServerTime((now) => lengthWords(event, Math.min(to, now ?? to)));
  const line = (
    <>
      <span className="text-mute tabular-nums">
        <ClockTime at={event.at} />
      </span>
      <span className={`flex items-center gap-1.5 font-semibold ${color}`}>
        <Icon aria-hidden className="size-4 shrink-0" />
        {word}
      </span>
      <span className="wrap-anywhere min-w-0 max-md:order-last max-md:basis-full">
        {event.kind === "action" && event.emergency && (
          <span className="mr-2">
            <Badge tone="risk">emergency</Badge>
          </span>
        )}
        {subject !== "" && (
          <b className="mr-2 inline-block max-w-[min(100%,66ch)] truncate align-bottom font-mono font-semibold group-open:inline group-open:whitespace-normal max-md:not-group-open:line-clamp-2 max-md:whitespace-normal">
            {"node" in event || "nodes" in event ? <NodeText>{subject}</NodeText> : <WrappingName text={subject} />}
          </b>
        )}
        <span className="text-mute">
          <NodeText>{text}</NodeText>
        </span>
        {event.kind === "action" && event.reason !== null && <span> “{event.reason}”</span>}
      </span>
      <span className="wrap-anywhere ml-auto max-w-56 text-mute">
        {event.kind === "action" ? event.actor : <span className="whitespace-nowrap">{length}</span>}
      </span>
    </>
  );
  return (
    <li id={event.kind === "double_holder" ? `incident-${event.incident.id}` : undefined} className="text-[13px]">
      <Opened line={line}>
        {entry.length > 1 ? (
          <ol className="divide-y divide-line">
            {entry.slice(event.kind === "outage" ? 1 : 0).map((each) => (
              <EventRow key={keyOf(each)} entry={[each]} to={to} />
            ))}
          </ol>
        ) : (
          <Details event={event} />
        )}
        <MomentButton at={event.at} />
      </Opened>
    </li>
  );
}

function Details({ event }: { readonly event: HistoryEvent }): ReactNode {
  if (event.kind === "action") return <ActionDetails event={event} />;
  if (event.kind === "double_holder") return <HoldersDetails incident={event.incident} />;
  if (event.kind !== "rerun") return isServerEvent(event) && <ServerEventDetails event={event} />;
  return (
    <>
      <p>The worker died, or its event loop was blocked. {STALLED_JOB_CURE}</p>
      <Link href={getLockPathAt(event.lock.id, event.at)} prefetch={false} className="w-fit text-accent underline">
        View both holds
      </Link>
    </>
  );
}

function MomentButton({ at }: { readonly at: number }) {
  const { chooseMoment } = useRange();
  const show = (): void => {
    chooseMoment(at);
    // The snapshot opens under the timeline, which may be far above this row.
    window.scrollTo({ top: 0 });
  };
  return (
    <Button look="link" size="small" className="w-fit" onClick={show}>
      Show snapshot
    </Button>
  );
}

/** The details are only made when they are opened: they may need a request. */
function Opened({ line, children }: { readonly line: ReactNode; readonly children: ReactNode }) {
  const [isOpen, setIsOpen] = useState(false);
  return (
    <details className="group" onToggle={({ currentTarget }) => setIsOpen(currentTarget.open)}>
      <summary className="grid cursor-pointer list-none grid-cols-[1rem_minmax(0,1fr)] items-start gap-x-2 rounded py-1.5 hover:bg-hover [&::-webkit-details-marker]:hidden">
        <ChevronRight
          aria-hidden
          className="mt-0.5 size-4 text-mute transition-transform [[open]>summary>&]:rotate-90 motion-reduce:transition-none"
        />
        <span className="flex flex-wrap items-start gap-x-3 gap-y-0.5 md:grid md:grid-cols-[minmax(6.75rem,max-content)_8.5rem_minmax(0,1fr)_auto]">
          {line}
        </span>
      </summary>
      {isOpen && (
        <div className="wrap-anywhere mb-3 grid grid-cols-1 gap-3 rounded-lg bg-track p-3 md:ml-6">{children}</div>
      )}
    </details>
  );
}
