// The lines that `show` and `why` print about one lock. The caller escapes their control characters.

import {
  advisesOnlyFix,
  CONCLUSION_IS_OUTDATED,
  describeHolder,
  describePendingAlert,
  describeRefused,
  findChosenPurpose,
  formatAdvice,
  formatAssumedStatus,
  formatNextStep,
  formatValidityNote,
  type LockDetail,
  type LockState,
  labelAdvice,
  listOtherConclusions,
  noteFormerHolder,
  noteUnextendable,
  PURPOSES,
  readableKey,
} from "@/lib/contract";
import { time } from "./text";

/** What "free" applies to, if the lock may be elsewhere. */
export interface Scope {
  readonly place: string;
  readonly advice: string;
}

export function describeTraceWarning({ traceWarning: warning, readAt }: LockDetail): string[] {
  if (warning === undefined) return [];
  return [`Warning from a trace ${time(Math.max(0, readAt - warning.at))} ago: ${warning.text}`, `Fix: ${warning.fix}`];
}

export function describeDiagnosis(lock: LockDetail): string[] {
  const { headline, facts } = lock.diagnosis;
  return [
    headline === null ? [] : `${headline}.`,
    lock.restartWarning ?? [],
    lock.unfinishedWarning ?? [],
    facts.length === 0 ? [] : facts.join(" "),
    lock.pendingAlert ? describePendingAlert(lock.pendingAlert) : [],
  ].flat();
}

export function labelStatus(lock: LockDetail): string {
  return lock.looksLikeData && lock.severity === null ? "looks like data" : formatAssumedStatus(lock);
}

/** Its status, and for a held key its TTL. */
export function describeStatus(lock: LockDetail): string {
  const status = labelStatus(lock);
  const ttlsMs = lock.nodes.flatMap(({ remainingMs }) => remainingMs ?? []);
  if (lock.noExpiry) return /no TTL/i.test(status) ? status : `${status}, no TTL`;
  return ttlsMs.length === 0 ? status : `${status}, TTL ${time(Math.max(...ttlsMs))}`;
}

/** Its validity, rule and purpose. */
export function describeState(lock: LockDetail): string[] {
  const { rule, formerHolder } = lock;
  const lines: string[] = [];
  if (lock.holderValidityMs !== 0 && !lock.mayNotBeLock) lines.push(`Validity: ${validityText(lock)}`);
  if (formerHolder) lines.push(`Former holder: ${describeHolder(formerHolder)}`);
  if (rule)
    lines.push(
      `Rule: ${readableKey(rule.pattern)} marks this key as ${rule.kind === "locks" ? "a lock" : "not a lock"}.`,
    );
  const purpose = findChosenPurpose(lock);
  if (purpose !== null) lines.push(`Purpose: ${PURPOSES[purpose].label}`);
  if (rule?.expectedHoldMs) lines.push(`Expected hold time: ${time(rule.expectedHoldMs)}`);
  return lines;
}

/** What the diagnosis does not have: the holders of a shared lock, the results of traces, and hints. */
export function describeFindings(lock: LockDetail): string[] {
  const { sharers = [], trace, hints, alsoHeld, rule, readAt } = lock;
  const lines = sharers.map(({ fingerprint, label, firstSeenAt }) => {
    const seenMs = readAt - firstSeenAt;
    return `Holder ${label ?? fingerprint}: ${seenMs < 1000 ? "age unknown" : `first seen ${time(seenMs)} ago`}`;
  });
  for (const { at, text, isOutdated } of listOtherConclusions(lock))
    lines.push(
      `Inferred from a trace ${time(readAt - at)} ago: ${text}${isOutdated ? ` ${CONCLUSION_IS_OUTDATED}` : ""}`,
    );
  if (trace?.waiters) lines.push(`Last trace, ${time(readAt - trace.at)} ago: ${describeRefused(trace.waiters)}.`);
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
  return [`Advice: ${label === null ? "" : `${label}. `}${advice.summary ?? ""}`.trim(), ...steps];
}

/** Only the next step, with its check. The summary of a mutex without a concern would repeat the row "Unknown". */
export function describeNextStep(lock: LockDetail, scope: Scope | null): string[] {
  const { advice } = lock;
  if (advisesOnlyFix(lock)) return ["Advice: Apply the fix above."];
  if (advice.steps === undefined) return describeAdvice(lock, scope);
  const hasSummary = advice.action !== "none" || lock.purpose !== "mutex";
  const label = labelAdvice(advice, lock);
  return [`Advice: ${label === null ? "" : `${label}. `}${formatNextStep(advice, hasSummary)}`];
}

/** Whether the advice has steps that `describeNextStep` leaves out. */
export function hasMoreSteps({ advice: { steps = [], nextStep } }: LockDetail): boolean {
  return nextStep !== undefined && steps.some((step) => !nextStep.includes(step));
}

export function validityText(lock: LockState): string {
  const { heldForAtLeastMs: heldMs, holderValidityMs } = lock;
  const notes = [noteUnextendable(lock), noteFormerHolder(lock)].flatMap((note) =>
    note ? formatValidityNote(note) : [],
  );
  const held = heldMs === 0 ? [] : [heldMs === null ? "no TTL" : time(heldMs)];
  return [...held, ...notes].join("; ") || (holderValidityMs === null ? "unknown" : "-");
}
