import { useSyncExternalStore } from "react";
import { formatAgo, formatMoment, formatMomentExactly, useServerTime, useZone } from "@/lib/web";
import { Timer } from "./time-left";

const MINUTE_MS = 60_000;

function never(): () => void {
  return () => undefined;
}

/**
 * A point in time in the user's time zone. The server does not know the zone and renders UTC.
 *
 * @param at epoch ms of the server
 * @param since start of a range that ends at `at`; the date is then shown if it differs from that of the start
 */
export function ClockTime({ at, since }: { readonly at: number; readonly since?: number }) {
  const zone = useZone();
  // Only used to tell whether it is today, so one update a minute is enough.
  const nowMs = useServerTime((now) => (now === null ? null : Math.floor(now / MINUTE_MS) * MINUTE_MS));
  const inBrowser = (text: string) => () => text;
  const text = useSyncExternalStore(
    never,
    inBrowser(formatMoment(at, zone, since ?? nowMs)),
    inBrowser(formatMoment(at, "utc", null)),
  );
  const exact = useSyncExternalStore(never, inBrowser(formatMomentExactly(at, zone)), inBrowser(""));
  return (
    <time dateTime={new Date(at).toISOString()} title={exact} className="whitespace-nowrap">
      {text}
    </time>
  );
}

/** Time since `at`, by the server's clock. @param at epoch ms of the server */
export function TimeAgo({ at }: { readonly at: number }) {
  const text = useServerTime((now) => (now === null ? "" : formatAgo(now - at)));
  return <Timer text={text} />;
}
