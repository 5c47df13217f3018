// The lines that `show` and `why` print about one lock. The caller escapes their control characters.

import {
  CONCLUSION_IS_OUTDATED,
  countOf,
  describeHolder,
  describeLastRenewal,
  describeRenewing,
  formatAdvice,
  hasWaiterCount,
  type LockDetail,
  labelAdvice,
  PURPOSES,
  readableKey,
  seenForMs,
} from "@/lib/contract";
import { validityText } from "./commands/list";
import { time } from "./text";

/** What "free" applies to, if the lock may be elsewhere. */
export interface Scope {
  readonly place: string;
  readonly advice: string;
}

export function describeDiagnosis({ diagnosis: { headline, facts } }: LockDetail): string[] {
  return headline === null ? facts : [`${headline}.`, ...facts.map((fact) => `- ${fact}`)];
}

/** Its validity, rule and age. */
export function describeState(lock: LockDetail): string[] {
  const { rule, formerHolder } = lock;
  const lines: string[] = [];
  if (lock.holderValidityMs !== 0 && !lock.mayNotBeLock) lines.push(`Validity: ${validityText(lock)}`);
  const renewing = describeRenewing(lock);
  if (renewing !== null) lines.push(`${renewing}, so the TTL does not say when it will be available.`);
  const lastRenewal = describeLastRenewal(lock);
  if (lastRenewal !== null) lines.push(`${lastRenewal}.`);
  if (formerHolder) lines.push(`Former holder: ${describeHolder(formerHolder)}`);
  if (rule)
    lines.push(
      `Rule: ${readableKey(rule.pattern)} marks this key as ${rule.kind === "locks" ? "a lock" : "not a lock"}.`,
    );
  if (lock.purpose !== "mutex") lines.push(`Purpose: ${PURPOSES[lock.purpose].label}`);
  if (rule?.expectedHoldMs) lines.push(`Expected hold time: ${time(rule.expectedHoldMs)}`);
  if (lock.mayNotBeLock && !rule) lines.push("Possible lock: nothing confirms that this key is a lock.");
  const ageMs = lock.holder === null || lock.holding?.acquiredAt ? 0 : seenForMs(lock);
  if (ageMs >= 1000) lines.push(`First seen ${time(ageMs)} ago.`);
  return lines;
}

/** What the diagnosis does not have: the holders of a shared lock, the results of traces, and hints. */
export function describeFindings({ sharers = [], trace, hints, alsoHeld, rule, readAt }: LockDetail): string[] {
  const lines = sharers.map(({ fingerprint, label, firstSeenAt }) => {
    const seenMs = readAt - firstSeenAt;
    return `Holder ${label ?? fingerprint}: ${seenMs < 1000 ? "age unknown" : `first seen ${time(seenMs)} ago`}`;
  });
  for (const { at, text, isOutdated } of trace?.conclusions ?? [])
    lines.push(
      `Inferred from a trace ${time(readAt - at)} ago: ${text}${isOutdated ? ` ${CONCLUSION_IS_OUTDATED}` : ""}`,
    );
  if (trace && hasWaiterCount(trace))
    lines.push(`Last trace, ${time(readAt - trace.at)} ago: ${countOf(trace.waiters, "connection")} refused.`);
  lines.push(...hints.map((text) => `- ${text}`));
  if (alsoHeld !== undefined) lines.push(`Hint: ${alsoHeld}`);
  if (rule?.runbookUrl) lines.push(`Runbook: ${rule.runbookUrl}`);
  return lines;
}

/** The summary and the numbered steps, as on the lock's page. */
export function describeAdvice(lock: LockDetail, scope: Scope | null): string[] {
  const { advice } = lock;
  if (advice.action === "none" && scope !== null) return [`Advice: ${scope.advice}`];
  const label = labelAdvice(advice, lock);
  if (advice.steps === undefined) return [`Advice: ${formatAdvice(advice, label)}`];
  const steps = advice.steps.map((step, index) => `  ${index + 1}. ${step}`);
  return [`Advice: ${label}. ${advice.summary ?? ""}`.trim(), ...steps];
}
