// The application's mistakes that the steps of one key show. Times are milliseconds since the start of the trace.

import { classifyValue, isDocument } from "@/lib/masters/layouts";
import type { KeyReading } from "../master";
import { unescapeBytes } from "./calls";
import type { Replay } from "./key-model";
import { hasEffect, mayBeToken, NUMBER } from "./key-uses";
import { findUncheckedDeletes, type UncheckedDeletes } from "./unchecked-deletes";

export type Mistake =
  | UncheckedDeletes
  | { readonly kind: "separate_expire"; readonly moments: readonly number[] }
  | { readonly kind: "saturated"; readonly refusals: number; readonly holds: number; readonly busyShare: number }
  | { readonly kind: "data_key"; readonly content: string };

/** A client reserves the key in which its result will be stored. */
const PLACEHOLDER = /^$|pending|processing|progress|started|loading/i;
const SATURATED_SHARE = 0.8;
const REFUSALS_MIN = 10;
const REFUSALS_PER_HOLD_MIN = 5;

/** @param reading after the trace */
export function findMistakes(replay: Replay, reading: KeyReading | null, durationMs: number): Mistake[] {
  const data = reading && findData(replay, reading);
  if (data) return [data];
  const { lateTtls: moments } = replay;
  const separate = moments.length > 0 ? ({ kind: "separate_expire", moments } as const) : null;
  return [findUncheckedDeletes(replay), separate, findSaturation(replay, durationMs)].filter((each) => each !== null);
}

function findSaturation({ steps, tenures }: Replay, durationMs: number): Mistake | null {
  const refused = steps.filter(({ kind }) => kind === "refused");
  const holds = tenures.length;
  const heldMs = tenures.reduce((sum, { from, until }) => sum + Math.max(0, Math.min(until, durationMs) - from), 0);
  const busyShare = heldMs / durationMs;
  const isContended = refused.length >= Math.max(REFUSALS_MIN, REFUSALS_PER_HOLD_MIN * holds);
  // Nobody releases a cooldown, and a flag for pending work is cleared by a consumer that never sets it.
  const contenders = new Set(steps.flatMap(({ kind, use }) => (kind === "deleted" ? [] : use.address)));
  const isReleased = steps.some(
    ({ kind, use, isChecked, tenure }) =>
      kind === "deleted" && (isChecked || contenders.has(use.address) || [...tenure.values].some(mayBeToken)),
  );
  // Waiting for one holder is not saturation.
  const changesHands = refused[0]?.tenure !== refused.at(-1)?.tenure && isReleased;
  return isContended && changesHands && busyShare > SATURATED_SHARE
    ? { kind: "saturated", refusals: refused.length, holds, busyShare }
    : null;
}

/** The key is not what the refused clients would have written. */
function findData({ steps }: Replay, { type, value, remainingMs }: KeyReading): Mistake | null {
  const use = steps.findLast(({ kind }) => kind === "refused")?.use;
  const isLock = steps.some(
    (step) => step.kind === "acquired" || (step.kind === "renewed" && hasEffect(step.use, "compare")),
  );
  if (use === undefined || isLock || type === "none" || type === "unknown") return null;
  const created = use.effects.find(({ kind, field }) => kind === "create" && field === undefined);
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
  // Other code may lock the same name with a flag or its PID.
  const differs = NUMBER.test(own) ? own === "1" && value !== own && outlastsLock : value !== "1" || outlastsLock;
  return isCount && differs ? { kind: "data_key", content: "a number" } : null;
}

/** Random bytes are not: several libraries use them as tokens. */
function isStructured(value: string | null): boolean {
  return value === null || (isDocument(value, null) && /^(\{\s*["}]|\[.*\]$|<[!?a-z]{2}|[aO]:\d+:)/s.test(value));
}
