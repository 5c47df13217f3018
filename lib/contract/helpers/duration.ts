// Reads numbers and durations in settings, forms and queries.
// `30.000` means thirty in some countries and thirty thousand in others, so it is refused with both readings.

import toMs, { type StringValue } from "ms";
import { formatDuration } from "@/lib/engine/core";

export { formatCountdown, formatDuration } from "@/lib/engine/core";

/** Marks a formatted duration whose start or end was not observed. */
export function atLeast(duration: string, isLowerBound: boolean = true): string {
  return isLowerBound ? `at least ${duration}` : duration;
}

/** From each length on, `formatDuration` rounds down to this step. Milliseconds, longest first. */
const ROUNDING = [
  { fromMs: 86_400_000, stepMs: 3_600_000 },
  { fromMs: 3_600_000, stepMs: 60_000 },
  { fromMs: 60_000, stepMs: 1000 },
  { fromMs: 1000, stepMs: 100 },
];

/** As `formatDuration`, but rounded up. */
export function formatUpperBound(ms: number): string {
  const { stepMs = 1 } = ROUNDING.find(({ fromMs }) => ms >= fromMs) ?? {};
  return formatDuration(Math.ceil(ms / stepMs) * stepMs);
}

interface Unreadable {
  readonly problem: string;
  /** The number has two readings, which `problem` names. */
  readonly isAmbiguous?: true;
}

/** Longest first. */
export const UNIT_MS: Readonly<Record<string, number>> = { d: 86_400_000, h: 3_600_000, m: 60_000, s: 1000, ms: 1 };
const PART = /(\d(?:[\d.,_'’ ]*\d)?) *([a-z]*) */gy;
const FORMS = "use a number with a unit: 500ms, 30s, 5m, 1.5h";

/** @returns `problem`: how to write it, as text after a colon */
export function readNumber(text: string): { value: number } | Unreadable {
  const written = text.normalize("NFKC").trim();
  if (/^[1-9]\d{0,2}[.,]\d{3}$/.test(written)) {
    const readings = [Number(written.replace(",", ".")), Number(written.replace(/[.,]/, ""))];
    return { problem: `ambiguous, could mean ${readings.join(" or ")}; use one of these`, isAmbiguous: true };
  }
  const isGrouped = /^\d{1,3}([.,_'’ ])\d{3}(\1\d{3})*$/.test(written);
  const digits = isGrouped && !/^0/.test(written) ? written.replace(/\D/g, "") : written.replace(",", ".");
  return /^\d+(\.\d+)?$/.test(digits) ? { value: Number(digits) } : { problem: "must be a number" };
}

/**
 * Reads `500ms`, `30 s`, `1.5h`, `1h 30m`.
 *
 * @param [unit] of a number without a unit, which is refused when this is left out
 * @returns whole milliseconds; `problem`: how to write it, as text after a colon
 */
export function readDuration(text: string, unit?: "d" | "h" | "m" | "s" | "ms"): { ms: number } | Unreadable {
  const written = text.normalize("NFKC").trim().toLowerCase();
  const parts = [...written.matchAll(PART)];
  const bareUnit = parts.length === 1 ? unit : undefined;
  const names = parts.map(([, , name = ""]) => name || bareUnit);
  const sizes = names.map((name) => (name ? toMs(`1${name}` as StringValue) : undefined));
  const isFalling = sizes.every((size, index) => size !== undefined && size < (sizes[index - 1] ?? Infinity));
  if (parts.length === 0 || parts.map(([part]) => part).join("") !== written || !isFalling) return { problem: FORMS };
  let ms = 0;
  for (const [index, [, number = ""]] of parts.entries()) {
    const read = readNumber(number);
    if ("problem" in read) return { ...read, problem: read.problem.replace(/(\d)( or |;)/g, `$1${names[index]}$2`) };
    ms += read.value * (sizes[index] ?? 0);
  }
  // 1.1 h is 3,960,000.0000000005 ms.
  const whole = Math.round(ms);
  return Math.abs(ms - whole) < 1e-6 ? { ms: whole } : { problem: "must be a whole number of milliseconds" };
}
