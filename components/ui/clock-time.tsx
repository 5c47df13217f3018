import { type ReactNode, useSyncExternalStore } from "react";
import {
  formatAgo,
  formatMoment,
  formatMomentExactly,
  formatRange,
  useServerTime,
  useZone,
  type Zone,
  zoneName,
} from "@/lib/web";
import { Timer } from "./time-left";

const MINUTE_MS = 60_000;

const never = (): (() => void) => () => undefined;

/** The short name of the zone of all clock times. */
export function useZoneName(): string {
  return useBrowserText(zoneName(useZone()), "UTC");
}

/** The server does not know the user's zone, so it renders another text. */
function useBrowserText(text: string, serverText: string): string {
  const read = (value: string) => (): string => value;
  return useSyncExternalStore(never, read(text), read(serverText));
}

/**
 * A point in time in the user's time zone.
 *
 * @param at epoch ms of the server
 * @param since a time that is printed before this one; the date is then shown if it differs from that time's
 */
export function ClockTime({ at, since }: { readonly at: number; readonly since?: number }): ReactNode {
  return <ZonedTime at={at} format={(zone, nowMs) => formatMoment(at, zone, since ?? nowMs)} />;
}

/** Two times, in epoch ms of the server, with "to" between them. */
export function ClockRange({ from, until }: { readonly from: number; readonly until: number }): ReactNode {
  return (
    <>
      <ZonedTime at={from} format={(zone, nowMs) => formatRange(from, until, zone, nowMs)[0]} /> to{" "}
      <ZonedTime at={until} format={(zone, nowMs) => formatRange(from, until, zone, nowMs)[1]} />
    </>
  );
}

type ZonedProps = { readonly at: number; readonly format: (zone: Zone, nowMs: number | null) => string };

function ZonedTime({ at, format }: ZonedProps): ReactNode {
  const zone = useZone();
  // Only used to tell whether it is today, so one update a minute is enough.
  const nowMs = useServerTime((now) => (now === null ? null : Math.floor(now / MINUTE_MS) * MINUTE_MS));
  const text = useBrowserText(format(zone, nowMs), format("utc", null));
  const exact = useBrowserText(formatMomentExactly(at, zone), "");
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
