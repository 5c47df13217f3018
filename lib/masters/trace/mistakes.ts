// The application's mistakes that the steps of one key show. Times are milliseconds since the start of the trace.

import { classifyValue, isDocument } from "@/lib/masters/layouts";
import type { KeyReading } from "../master";
import { unescapeBytes } from "./calls";
import type { Replay, Step, Tenure } from "./key-model";
import { hasEffect, NUMBER } from "./key-uses";

/** Why a deletion probably did not come from the holder. */
type Suspicion = "expired" | "refused" | "other";

export type Mistake =
  | { readonly kind: "unchecked_delete"; readonly moments: readonly number[]; readonly after: Suspicion }
  | { readonly kind: "separate_expire"; readonly moments: readonly number[] }
  | { readonly kind: "saturated"; readonly refusals: number; readonly holds: number; readonly busyShare: number }
  | { readonly kind: "data_key"; readonly content: string };

/** An attempt this early may have found the key released since its reading. */
const UNSURE_START_MS = 50;
/** A client reserves the key in which its result will be stored. */
const PLACEHOLDER = /^$|pending|processing|progress|started|loading/i;
const AT_ONCE_MS = 5;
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

/** A pool releases over any of its connections, so another connection needs a second sign. */
function findUncheckedDeletes({ steps, tenures }: Replay): Mistake | null {
  const latest = new Map<string, Step>();
  const deletions: { readonly step: Step; readonly before: Step | undefined }[] = [];
  const retrying = new Set<string>();
  for (const step of steps) {
    const before = latest.get(step.use.address);
    if (step.kind === "deleted" && !step.isChecked) deletions.push({ step, before });
    if (before?.kind === "refused" && step.kind !== "deleted" && step.kind !== "missed") retrying.add(step.use.address);
    latest.set(step.use.address, step);
  }
  const missed = new Set(steps.flatMap(({ kind, tenure }) => (kind === "missed" ? tenure : [])));
  const lapsed = new Set(tenures.slice(0, -1).filter(({ isDeleted }) => !isDeleted));
  const afterLapse = new Set(tenures.filter((_, index) => lapsed.has(tenures[index - 1] as Tenure)));
  const isOthers = ({ tenure, use }: Step): boolean => tenure.addresses.size > 0 && !tenure.addresses.has(use.address);
  // Its holder went on to its next attempt without any release of its own.
  const hasMovedOn = ({ tenure, use }: Step): boolean =>
    [...tenure.addresses].some((address) => (latest.get(address)?.use.at ?? 0) > use.at);
  const isPooled = deletions.some(
    ({ step, before }) =>
      isOthers(step) && !missed.has(step.tenure) && (before?.kind !== "refused" || hasMovedOn(step)),
  );
  const usuallyChecks = steps.some(({ kind, isChecked }) => kind === "deleted" && isChecked);

  const suspect = (step: Step, before: Step | undefined): Suspicion | null => {
    const { tenure, use } = step;
    // The holder's own release or renewal found the key gone.
    const isMissed = missed.has(tenure);
    const isSure = isMissed || !tenure.addresses.has(use.address);
    const hasLapsed = before !== undefined && before.kind !== "refused" && lapsed.has(before.tenure);
    if (isSure && (hasLapsed || (afterLapse.has(tenure) && (isMissed || before === undefined)))) return "expired";
    if (
      before?.kind === "refused" &&
      (isMissed || (isSure && isCleanUp(before, step) && !isPooled && !retrying.has(use.address)))
    )
      return "refused";
    return !tenure.addresses.has(use.address) && (isMissed || usuallyChecks) ? "other" : null;
  };
  const found = deletions.flatMap(({ step, before }) => {
    const after = suspect(step, before);
    return after === null ? [] : { at: step.use.at, after };
  });
  return found[0] ? { kind: "unchecked_delete", moments: found.map(({ at }) => at), after: found[0].after } : null;
}

/** A `finally` block follows its refusal at once. When threads of a pool race, the winner's release follows only after its work. */
function isCleanUp({ use: refusal, tenure }: Step, { use }: Step): boolean {
  if (tenure.addresses.size === 0 && refusal.at < UNSURE_START_MS) return false;
  return use.at - refusal.at <= Math.max(AT_ONCE_MS, 2 * (refusal.at - tenure.from));
}

function findSaturation({ steps, tenures }: Replay, durationMs: number): Mistake | null {
  const refused = steps.filter(({ kind }) => kind === "refused");
  const holds = tenures.length;
  const heldMs = tenures.reduce((sum, { from, until }) => sum + Math.max(0, Math.min(until, durationMs) - from), 0);
  const busyShare = heldMs / durationMs;
  const isContended = refused.length >= Math.max(REFUSALS_MIN, REFUSALS_PER_HOLD_MIN * holds);
  // Waiting for one holder is not saturation, and neither is a cooldown, which nobody releases.
  const changesHands = refused[0]?.tenure !== refused.at(-1)?.tenure && tenures.some(({ isDeleted }) => isDeleted);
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
