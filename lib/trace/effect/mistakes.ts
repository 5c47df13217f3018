// Finds the mistakes that one node's commands show, whoever held the lock. Times are milliseconds since the start of
// the trace.

import { classifyValue, findValueForm, isDocument, isSameForm, isTokenForm } from "@/lib/masters/layouts";
import { unescapeBytes } from "../parse/calls";
import { NUMBER } from "../parse/key-uses";
import type { KeyModel } from "./key-model";
import type { KeyReading } from "./key-reading";
import type { MismatchedReleases } from "./mismatched-releases";
import type { StepTotals } from "./step-totals";

/**
 * - `mismatched_release`: a holder's release had another value than its acquire.
 * - `separate_expire`: a client set the TTL in a separate command after its attempt to acquire.
 * - `data_key`: clients are refused because the key holds data.
 */
export type Mistake =
  | MismatchedReleases
  | { readonly kind: "separate_expire"; readonly count: number }
  | { readonly kind: "data_key"; readonly content: string };

/** Matches values with which a client reserves a key for its result. Finding data in that key later is no mistake. */
const PLACEHOLDER = /^$|pending|processing|progress|started|loading/i;

/** @param reading the key as read after the trace; null if it could not be read */
export function findMistakes(
  { model, totals }: { readonly model: KeyModel; readonly totals: StepTotals },
  mismatches: MismatchedReleases | null,
  reading: KeyReading | null,
): Mistake[] {
  const data = reading && findData(totals, reading);
  const separate = model.lateTtls > 0 ? ({ kind: "separate_expire", count: model.lateTtls } as const) : null;
  return data ? [data] : [mismatches, separate].filter((each) => each !== null);
}

/**
 * Detects a lock name that collides with data: the key holds something unlike what the refused clients tried to write.
 */
function findData({ lastRefusal, isLock }: StepTotals, { type, value, remainingMs }: KeyReading): Mistake | null {
  const use = lastRefusal?.use;
  if (use === undefined || isLock || type === "none" || type === "unknown") return null;
  const created = use.effects.find(({ kind, field }) => kind === "create" && field === undefined);
  // The value that the last refused client tried to write. For a script, `offer` infers it from the arguments.
  const offered = created?.value ?? use.script?.offer?.value;
  if (offered === undefined) return null;
  const own = unescapeBytes(offered);
  const ttlMs = created?.ttlMs ?? 1000 * (use.script?.offer?.ttl ?? 0);
  const outlastsLock = (remainingMs ?? Number.POSITIVE_INFINITY) > ttlMs;
  // Only a command shows for certain that the lock is a string.
  if (type !== "string") return created || outlastsLock ? { kind: "data_key", content: `a ${type}` } : null;
  if (PLACEHOLDER.test(own)) return null;
  if (isStructured(value) && !isStructured(own)) return { kind: "data_key", content: "a document" };
  const isCount = value !== null && NUMBER.test(value) && classifyValue(value, undefined) === "other";
  // Other code may lock the same name with the flag `1` or its PID. So a number is data in only two cases: the client
  // offered `1`, and the key has another number and outlasts the lock's TTL; or the client offered text, and the key
  // has a number other than `1` or outlasts that TTL.
  const differs = NUMBER.test(own) ? own === "1" && value !== own && outlastsLock : value !== "1" || outlastsLock;
  return isCount && differs ? { kind: "data_key", content: "a number" } : null;
}

/** Whether the last refused client tried to write a value like the stored one, as another holder of a lock would. */
export function offersSameForm({ lastRefusal }: StepTotals, { value }: KeyReading): boolean {
  const use = lastRefusal?.use;
  const offered = use?.effects.find(({ kind }) => kind === "create")?.value ?? use?.script?.offer?.value;
  if (offered === undefined || value === null) return false;
  const own = unescapeBytes(offered);
  if (isStructured(value)) return isStructured(own);
  const form = findValueForm(value);
  return isTokenForm(form) ? isSameForm(form, findValueForm(own)) : own === value;
}

/**
 * Whether a value is a document (JSON, markup or serialized PHP), or null because it was not read. Random bytes do not
 * count, since several libraries use them as tokens.
 */
export function isStructured(value: string | null): boolean {
  return value === null || (isDocument(value) && /^(\{\s*["}]|\[.*\]$|<[!?a-z]{2}|[aO]:\d+:)/s.test(value));
}
