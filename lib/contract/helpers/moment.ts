const DAY = /^\d{4}-\d{2}-\d{2}$/;
const YEAR_FIRST = /^(\d{4})([-/.])(\d{1,2})(?:\2(\d{1,2}))?(?=$|[T ])/i;
const MONTHS = ["jan", "feb", "mar", "apr", "may", "jun", "jul", "aug", "sep", "oct", "nov", "dec"];
/** `Feb 1, 2026`, `1 February 2026`, both also after the day of the week, as in mails and browsers. */
const NAMED_MONTH =
  /^(?:[a-z]{3,9},? )?(?:(\d{1,2})[ -]([a-z]{3})[a-z]*|([a-z]{3})[a-z]* (\d{1,2})),?[ -](\d{4})(?=$| )/i;
/** A `+` that was not percent-encoded reaches a server as a space. */
const MOMENT =
  /^(\d{4}-\d{2}-\d{2})[T ](\d{1,2}:\d{2})(?::(\d{2}(?:[.,]\d{1,9})?))? ?(?:(Z|UTC|GMT)|(?:UTC|GMT)?([+ -])(\d{2})(?::?(\d{2}))?(?: \(.*\))?)?$/i;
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
  const dated = inIsoForm(written);
  const match = MOMENT.exec(DAY.test(dated) ? `${dated}T00:00Z` : dated);
  if (match !== null) {
    const [, day, time = "", seconds = "00", utc = "", sign, hours, minutes = "00"] = match;
    const zone = sign === undefined ? utc && "Z" : `${sign === "-" ? "-" : "+"}${hours}:${minutes}`;
    const at = Date.parse(`${day}T${time.padStart(5, "0")}:${seconds.replace(",", ".")}${zone}`);
    // Date takes 30 February for 2 March.
    const isDay = new Date(Date.parse(`${day}T00:00Z`) || 0).toISOString().startsWith(`${day}`);
    return Number.isNaN(at) || !isDay ? { problem: `date or time out of range; ${FORM}` } : { at };
  }
  if (/^\d{1,2}[./-]\d{1,2}[./-]\d{2,4}/.test(written)) return { problem: `ambiguous date format; ${FORM}` };
  return { problem: `invalid time; ${FORM}` };
}

/** Converts date and hour to ISO 8601, if day and month cannot be confused. */
function inIsoForm(text: string): string {
  const isoDay = (year: string, month: number | string, day: string) =>
    `${year}-${String(month).padStart(2, "0")}-${day.padStart(2, "0")}`;
  return text
    .replace(YEAR_FIRST, (_, year, _separator, month, day = "1") => isoDay(year, month, day))
    .replace(NAMED_MONTH, (written, day, month, monthFirst, dayBehind, year) => {
      const index = MONTHS.indexOf((month ?? monthFirst).toLowerCase());
      return index === -1 ? written : isoDay(year, index + 1, day ?? dayBehind);
    })
    .replace(/(?<=[T ])(0?[1-9]|1[0-2])(:\d{2}(?::\d{2})?) ?([ap])m\b/i, (_, hour, rest, half) => {
      return `${(Number(hour) % 12) + (half.toLowerCase() === "p" ? 12 : 0)}${rest}`;
    });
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
  const written = text.normalize("NFKC").trim();
  const day = inIsoForm(written);
  if (!DAY.test(day) || "problem" in readMoment(day)) return null;
  const start = new Date(`${day}T00:00`);
  const [year, month, date] = [start.getFullYear(), start.getMonth(), start.getDate()];
  const isMonth = /^\d{4}[-/.]\d{1,2}$/.test(written);
  const next = isMonth ? new Date(year, month + 1) : new Date(year, month, date + 1);
  return { from: start.getTime(), to: next.getTime() - 1 };
}
