import * as z from "zod";

const DAY = z.iso.date();
const MOMENT = z.iso.datetime({ local: true, offset: true });
/** Smaller numbers are seconds, others milliseconds: 1e11 ms is in 1973, and 1e11 s is after the year 5000. */
const MILLISECONDS_FROM = 1e11;
const YEAR_10000_MS = Date.UTC(10_000, 0);
const FORM = "use 2026-01-31T08:00:00Z, or Unix time in seconds or milliseconds";

/**
 * Reads a time: ISO 8601 (without a zone, in that of this machine; a date alone is its start in UTC), or a number since 1970.
 *
 * @returns epoch milliseconds; or the problem, also for ambiguous dates such as 01.02.2026
 */
export function readMoment(text: string): { readonly at: number } | { readonly problem: string } {
  const written = text.normalize("NFKC").trim();
  if (/^\d+(\.\d+)?$/.test(written)) return numberOf(written);
  const iso = written
    .toUpperCase()
    .replace(/^(\S{10}) /, "$1T")
    .replace(",", ".")
    .replace(/ ?(UTC|Z)$/, "Z")
    // A space may stand for a `+` that was not percent-encoded. Zod takes only ±HH:MM, and only after seconds.
    .replace(
      /(?<=:[\d.]+) ?([+ -])(\d\d):?(\d\d)?$/,
      (_, sign, hours, minutes = "00") => `${sign.trim() || "+"}${hours}:${minutes}`,
    )
    .replace(/(T\d\d:\d\d)(?!:)/, "$1:00");
  if (DAY.safeParse(iso).success || MOMENT.safeParse(iso).success) return { at: Date.parse(iso) };
  if (/^\d{1,2}[./-]\d{1,2}[./-]\d{2,4}/.test(written)) return { problem: `ambiguous date format; ${FORM}` };
  return { problem: `invalid time; ${FORM}` };
}

function numberOf(digits: string): ReturnType<typeof readMoment> {
  const number = Number(digits);
  const at = Math.round(number < MILLISECONDS_FROM ? number * 1000 : number);
  if (/^(19|20)\d\d((0\d|1[0-2])([0-2]\d|3[01]))?$/.test(digits))
    return { problem: `could be a date or a Unix time; ${FORM}` };
  return at < YEAR_10000_MS ? { at } : { problem: `later than the year 9999; ${FORM}` };
}

/** The first and last millisecond of a date without a time, in the zone of this machine; null for other text. */
export function readLocalDay(text: string): { readonly from: number; readonly to: number } | null {
  const day = text.normalize("NFKC").trim();
  if (!DAY.safeParse(day).success) return null;
  const start = new Date(`${day}T00:00`);
  const next = new Date(start.getFullYear(), start.getMonth(), start.getDate() + 1);
  return { from: start.getTime(), to: next.getTime() - 1 };
}
