import { UNIT_MS } from "@/lib/contract";

// Formats of points in time. The locale is fixed, because the rest of the page is in English too.

export type Zone = "local" | "utc";

const LOCALE = "en-GB";

const FORMATS = { local: formatsIn(undefined), utc: formatsIn("UTC") } as const satisfies Record<Zone, object>;

function formatsIn(timeZone: string | undefined) {
  const time = { timeZone, hour: "2-digit", minute: "2-digit", second: "2-digit", hourCycle: "h23" } as const;
  const day = { timeZone, day: "numeric", month: "short" } as const;
  return {
    time: new Intl.DateTimeFormat(LOCALE, time),
    minute: new Intl.DateTimeFormat(LOCALE, { timeZone, hour: "2-digit", minute: "2-digit", hourCycle: "h23" }),
    // Formatted alone, since browsers and the server differ on the comma after it.
    weekday: new Intl.DateTimeFormat(LOCALE, { timeZone, weekday: "short" }),
    day: new Intl.DateTimeFormat(LOCALE, day),
    dayOfYear: new Intl.DateTimeFormat(LOCALE, { ...day, year: "numeric" }),
    whole: new Intl.DateTimeFormat(LOCALE, {
      ...day,
      ...time,
      weekday: "short",
      year: "numeric",
      fractionalSecondDigits: 3,
      timeZoneName: "short",
    }),
  };
}

/**
 * A time such as `14:03:22`. The weekday and date are added if it is not today. The page's header names the zone, so that is added
 * only if daylight saving time has changed it since.
 *
 * @param at epoch milliseconds
 * @param nowMs epoch milliseconds of the same clock; null = not known, so the date is always shown
 */
export function formatMoment(at: number, zone: Zone, nowMs: number | null): string {
  const { time, weekday, day, dayOfYear } = FORMATS[zone];
  const isOtherOffset = zone === "local" && new Date(at).getTimezoneOffset() !== new Date().getTimezoneOffset();
  const clock = isOtherOffset ? `${time.format(at)} ${zoneName(zone, at)}` : time.format(at);
  const today = nowMs === null ? null : dayOfYear.format(nowMs);
  const itsDay = dayOfYear.format(at);
  if (itsDay === today) return clock;
  const isThisYear = today === null || today.slice(-4) === itsDay.slice(-4);
  return `${weekday.format(at)} ${isThisYear ? day.format(at) : itsDay} ${clock}`;
}

/** The start and the end of a range. Over midnight, both have their date. Parameters as for `formatMoment`. */
export function formatRange(from: number, until: number, zone: Zone, nowMs: number | null): [string, string] {
  const { dayOfYear } = FORMATS[zone];
  const startsToday = nowMs !== null && dayOfYear.format(from) === dayOfYear.format(nowMs);
  return [formatMoment(from, zone, startsToday ? until : nowMs), formatMoment(until, zone, from)];
}

/** Date and time with milliseconds, for the title. @param at epoch milliseconds */
export function formatMomentExactly(at: number, zone: Zone): string {
  return FORMATS[zone].whole.format(at);
}

/** The value of an input of the type `datetime-local`. */
export function formatInput(at: number, zone: Zone): string {
  const offsetMs = zone === "utc" ? 0 : new Date(at).getTimezoneOffset() * 60_000;
  return new Date(at - offsetMs).toISOString().slice(0, "2026-01-31T08:00".length);
}

const DAY_MS = 24 * 60 * 60 * 1000;

/** Label of a time axis: `14:03`, with seconds where the marks are close, or the day at midnight. @param stepMs between two marks */
export function formatMark(at: number, zone: Zone, stepMs: number): string {
  const { minute, time, day } = FORMATS[zone];
  const clock = minute.format(at);
  if (stepMs >= DAY_MS || (clock === "00:00" && stepMs >= DAY_MS / 24)) return day.format(at);
  return stepMs < 60_000 ? time.format(at) : clock;
}

/** Short name of the zone at that moment: `UTC`, `CET`, `GMT+5:30`. @param at epoch milliseconds; now by default */
export function zoneName(zone: Zone, at?: number): string {
  return FORMATS[zone].whole.formatToParts(at).find(({ type }) => type === "timeZoneName")?.value ?? zone;
}

/** For example `3m ago`. @param ageMs milliseconds */
export function formatAgo(ageMs: number): string {
  const [unit, unitMs] = Object.entries(UNIT_MS).find(([, size]) => ageMs >= size) ?? ["ms", 1];
  return unit === "ms" ? "just now" : `${Math.floor(ageMs / unitMs)}${unit} ago`;
}
