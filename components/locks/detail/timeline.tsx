import {
  ArrowRightLeft,
  CircleOff,
  Eye,
  Gavel,
  Hourglass,
  type LucideIcon,
  RefreshCw,
  Scale,
  ShieldBan,
} from "lucide-react";
import type { LockDetail, LockEvent } from "@/lib/contract";
import type { Timed } from "@/lib/web";
import { NodeText } from "../../nodes/node-text";
import { ClockTime } from "../../ui/clock-time";
import { TimeSince } from "../../ui/time-left";
import { Fold } from "./fold";

const ICONS: Readonly<Record<LockEvent["kind"], LucideIcon>> = {
  seen: Eye,
  renewed: RefreshCw,
  handed_over: ArrowRightLeft,
  released: CircleOff,
  expired: Hourglass,
  forced: Gavel,
  revoked: ShieldBan,
  verdict: Scale,
};

type Row = { readonly event: LockEvent; count: number; since: number };

/** Newest first. Consecutive renewals by one holder share the row of the latest. */
function collapseRenewals(events: readonly LockEvent[]): readonly Row[] {
  const rows: Row[] = [];
  for (const event of events.toSorted((a, b) => b.at - a.at)) {
    const last = rows.at(-1);
    if (event.kind === "renewed" && last?.event.kind === "renewed" && last.event.fingerprint === event.fingerprint) {
      last.count += 1;
      last.since = event.at;
    } else rows.push({ event, count: 1, since: event.at });
  }
  return rows;
}

export function Timeline({ lock }: { readonly lock: Timed<LockDetail> }) {
  const { timeline, readAt } = lock;
  if (timeline.length === 0) return null;
  return (
    <Fold label="Timeline">
      <ol aria-label="Timeline" className="order-last mt-1 grid basis-full gap-1.5">
        {collapseRenewals(timeline).map(({ event, count, since }) => {
          const Icon = ICONS[event.kind];
          return (
            <li
              key={`${event.at} ${event.kind} ${event.text}`}
              className="grid grid-cols-[1.25rem_minmax(0,1fr)] items-baseline gap-x-2 sm:grid-cols-[1.25rem_auto_minmax(0,1fr)]"
            >
              <Icon aria-hidden className="size-4 translate-y-0.5 text-mute" />
              <span className="text-[13px] text-mute sm:min-w-48">
                <ClockTime at={event.at} /> · <TimeSince ageMs={readAt - event.at} takenAt={lock.takenAt} /> ago
              </span>
              <span className="wrap-anywhere max-sm:col-start-2">
                <NodeText>{event.text}</NodeText>
                {event.fingerprint !== null && event.kind !== "handed_over" && (
                  <code className="text-mute"> {event.fingerprint}</code>
                )}
                {count > 1 && (
                  <span className="block text-[13px] text-mute">
                    {count} renewals observed since <ClockTime at={since} />
                  </span>
                )}
              </span>
            </li>
          );
        })}
      </ol>
    </Fold>
  );
}
