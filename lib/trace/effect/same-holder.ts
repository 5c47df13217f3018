// Decides what the values in a trace tell about who is who.

import { mayBeToken } from "../parse/key-uses";

const UUID_OR_LONG_WORD = /[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}|[0-9a-z]{16,}/gi;
const TIME = /\d{10,}(?:\.\d+)?|\d{4}-\d\d-\d\d[T ][\d:.]+(?:Z|[+-][\d:]+)?/g;

/**
 * Whether two values of a key name one holder. A heartbeat may change a time or a count, but keeps its random ID. A
 * constant or a number decides nothing.
 */
export function compareHolders(a: string | undefined, b: string | undefined): "same" | "different" | "unknown" {
  if (a === undefined || b === undefined) return "unknown";
  const [first, second] = [listRandomIds(a), listRandomIds(b)];
  if (first.length > 0 && second.length > 0) return first.some((id) => second.includes(id)) ? "same" : "different";
  const timeless = a.replace(TIME, "");
  return timeless === b.replace(TIME, "") && mayBeToken(timeless) ? "same" : "unknown";
}

export function listRandomIds(value: string): string[] {
  return value.match(UUID_OR_LONG_WORD)?.filter((word) => /\d/.test(word) && /[a-z]/i.test(word)) ?? [];
}

export function toHost(address: string): string {
  return address.replace(/:\d+$/, "");
}
