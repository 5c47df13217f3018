// Tells which part of a value has changed between two readings, without keeping the value.

import { type Bytes, classifyValue } from "@/lib/masters/layouts";
import { hashValue } from "./value-hash";

/** Hashes of the parts of a string value, made by `hashValue`. */
export interface ValueParts {
  /** The hash of the value with its current timestamps masked; null if it has none. */
  readonly withoutTimes: number | null;
  /** The hash of the random IDs in the value; null if it has none. */
  readonly randomIds: number | null;
}

/**
 * A timestamp this close to now counts as current. The margin is wide because a client may write its local time, or a
 * deadline.
 */
const CURRENT_WITHIN_MS = 26 * 60 * 60_000;

const UUID = /[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}/;
const HEX_ID = /(?<![\da-f])(?=\d*[a-f])[\da-f]{16,}/;
/** In seconds, milliseconds, microseconds or nanoseconds. */
const UNIX_TIME = /(?<!\d)(\d{10})(?:\d{3}){0,3}(?:\.\d+)?(?!\d)/;
const ISO_TIME = /(\d{4}-\d\d-\d\d)[T ](\d\d:\d\d:\d\d)(?:[.,]\d+)?/;
/** IDs come first, since they can contain the digits of a time. */
const PART = new RegExp([UUID, HEX_ID, UNIX_TIME, ISO_TIME].map(({ source }) => source).join("|"), "gi");

/**
 * @param now Unix time in milliseconds
 * @returns undefined for a value without a current time or a random ID. Other numbers count as neither, since they may
 * be a PID.
 */
export function findValueParts(value: Bytes, now: number): ValueParts | undefined {
  let ids = "";
  const masked = value.replace(PART, (part: string, seconds?: string, date?: string, time?: string) => {
    if (seconds === undefined && date === undefined) {
      ids += `${part} `;
      return part;
    }
    const at = seconds === undefined ? Date.parse(`${date}T${time}Z`) : 1000 * Number(seconds);
    return Math.abs(at - now) <= CURRENT_WITHIN_MS ? "-" : part;
  });
  // A token that is neither hexadecimal nor a UUID cannot be told from the text around it, so the whole masked value
  // counts as the ID.
  if (ids === "" && masked.split(/[^\w+/=-]/).some((word) => classifyValue(word, undefined) === "token")) ids = masked;
  if (ids === "" && masked === value) return undefined;
  return {
    withoutTimes: masked === value ? null : hashValue(masked, false),
    randomIds: ids === "" ? null : hashValue(ids, false),
  };
}
