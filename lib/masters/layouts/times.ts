/** From the first day of the Gregorian calendar, where the times of UUIDs start, to 1970, milliseconds. */
const GREGORIAN_MS = 12_219_292_800_000;
const TICKS_PER_MS = 10_000n;

/**
 * The assumed maximum skew between client and server clocks. A holder still counts for this long after its end time.
 */
const CLOCK_SKEW_MAX_MS = 1000;
/** September 2001 to the year 2286. A number outside of this range is not a time in milliseconds since 1970. */
const [EPOCH_MS_MIN, EPOCH_MS_MAX] = [1e12, 1e13];

export function isEpochMs(time: number): boolean {
  return time > EPOCH_MS_MIN && time < EPOCH_MS_MAX;
}

/** Formats a time as ISO 8601; "an unknown time" if the number is not a valid time. */
export function isoTime(epochMs: number): string {
  const time = new Date(epochMs);
  return Number.isNaN(time.getTime()) ? "an unknown time" : time.toISOString();
}

/**
 * When a version 1 UUID was created.
 *
 * @param hex 32 hexadecimal digits
 * @returns epoch milliseconds
 */
export function uuid1Ms(hex: string): number {
  const ticks = BigInt(`0x${hex.slice(13, 16)}${hex.slice(8, 12)}${hex.slice(0, 8)}`);
  return Number(ticks / TICKS_PER_MS) - GREGORIAN_MS;
}

/**
 * Until when a holder counts, from the end time in the key.
 *
 * @returns epoch milliseconds; infinite if the text is not a time, since in doubt a lock is held
 */
export function livesUntil(text: string | undefined): number {
  const endMs = Number(text);
  return isEpochMs(endMs) ? endMs + CLOCK_SKEW_MAX_MS : Number.POSITIVE_INFINITY;
}

/** The holders whose time has not ended. */
export interface UnexpiredHolders<Holder> {
  readonly holders: readonly Holder[];
  /** When the last of them ends, epoch milliseconds; 0 without holders, left out when no end is known. */
  readonly heldUntil?: number;
}

/** @param at epoch milliseconds; left out, all holders count */
export function findUnexpiredHolders<Holder>(
  holders: readonly Holder[],
  untilOf: (holder: Holder) => number,
  at: number | undefined,
): UnexpiredHolders<Holder> {
  const living = at === undefined ? holders : holders.filter((holder) => untilOf(holder) > at);
  const heldUntil = Math.max(0, ...living.map(untilOf));
  return Number.isFinite(heldUntil) ? { holders: living, heldUntil } : { holders: living };
}
