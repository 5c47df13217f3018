// Finds the application's mistakes in the trace of one key, from its *steps*: the inferred acquires, refusals, renewals
// and deletions. Times are milliseconds since the start of the trace.

import { classifyValue, findValueForm, isDocument, isSameForm, isTokenForm } from "@/lib/masters/layouts";
import { unescapeBytes } from "../../parse/calls";
import { NUMBER } from "../../parse/key-uses";
import type { CommandLog } from "../command-log";
import type { HoldTotals, KeyModel } from "../key-model";
import type { KeyReading } from "../key-reading";
import type { FindName } from "../same-holder";
import type { StepTotals } from "../step-totals";
import type { MismatchedReleases } from "./mismatched-releases";
import { findMutualDeletes } from "./mutual-deletes";
import type { UncheckedDeletes } from "./unchecked-deletes";
import type { UnconditionalWrites } from "./unconditional-writes";

/**
 * - `unconditional_write`: two clients wrote the key without a condition, one over the other's value.
 * - `mismatched_release`: a holder's release had another value than its acquire.
 * - `unchecked_delete`: a client that probably was not the holder deleted the key without comparing the token.
 * - `separate_expire`: a client set the TTL in a separate command after its attempt to acquire.
 * - `saturated`: the lock changed hands, but was held nearly all the time and refused many attempts per hold.
 * - `data_key`: clients are refused because the key holds data.
 */
export type Mistake =
  | UnconditionalWrites
  | MismatchedReleases
  | UncheckedDeletes
  | { readonly kind: "separate_expire"; readonly count: number }
  | { readonly kind: "saturated"; readonly refusals: number; readonly holds: number; readonly busyShare: number }
  | { readonly kind: "data_key"; readonly content: string };

/** Matches values with which a client reserves a key for its result. Finding data in that key later is no mistake. */
const PLACEHOLDER = /^$|pending|processing|progress|started|loading/i;
export const SATURATED_SHARE = 0.8;
const REFUSALS_MIN = 10;
const REFUSALS_PER_HOLD_MIN = 5;

/**
 * A mistake in the acquire comes first, since it causes others.
 *
 * @param reading the key as read after the trace; null if it could not be read
 */
export function findMistakes(
  { model, totals, log }: { readonly model: KeyModel; readonly totals: StepTotals; readonly log: CommandLog | null },
  reading: KeyReading | null,
  durationMs: number,
  findName: FindName,
): Mistake[] {
  const data = reading && findData(totals, reading);
  if (data) return [data];
  const separate = model.lateTtls > 0 ? ({ kind: "separate_expire", count: model.lateTtls } as const) : null;
  const holds = model.sumHolds(durationMs);
  const mutual = totals.deletes.isByWorkers ? null : findMutualDeletes(totals.deletes.window, findName);
  const unchecked = model.hasUnknownWrite ? null : (totals.deletes.judge() ?? mutual);
  // A longer TTL does not help a holder whose value was overwritten.
  const isOverwritten =
    log?.writes.hasOverwrites ||
    (unchecked?.after === "expired" && holds.expired === 0 && log?.writes.hasReplacedToken);
  return [
    log?.writes.judge(findName) ?? null,
    log?.releases.judge(durationMs) ?? null,
    unchecked && isOverwritten ? { ...unchecked, after: "overwritten" as const } : unchecked,
    separate,
    // Holds that other clients end say nothing about the load, and splitting the lock would not help.
    unchecked ? null : findSaturation(totals, holds, durationMs),
  ].filter((each) => each !== null);
}

function findSaturation(
  { refused: { count: refusals }, refusingHolds, isReleased }: StepTotals,
  { count: holds, heldMs }: HoldTotals,
  durationMs: number,
): Mistake | null {
  const busyShare = heldMs / durationMs;
  const isContended = refusals >= Math.max(REFUSALS_MIN, REFUSALS_PER_HOLD_MIN * holds);
  // Waiting for one holder is not saturation.
  const changesHands = refusingHolds > 1 && isReleased;
  return isContended && changesHands && busyShare > SATURATED_SHARE
    ? { kind: "saturated", refusals, holds, busyShare }
    : null;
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
function isStructured(value: string | null): boolean {
  return value === null || (isDocument(value) && /^(\{\s*["}]|\[.*\]$|<[!?a-z]{2}|[aO]:\d+:)/s.test(value));
}
