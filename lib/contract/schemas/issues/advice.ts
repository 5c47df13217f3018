import * as z from "zod";
import { PURPOSES, type Purpose } from "../../logic/locks/purposes";
import type { HolderClient } from "../holders/clients";
import { remainingMs } from "../numbers";

/** Actions on the holder, traces, and then rules: `mark` says whether it is a lock, and `stopped` answers a missing leader. */
const buttonSchema = z.enum([
  "request_release",
  "revoke",
  "force_expire",
  "find_holder",
  "trace",
  "hold_time",
  "leader",
  "expire",
  "unique",
  "schedule",
  "mark",
  "stopped",
]);

export type AdviceButton = z.infer<typeof buttonSchema>;

export const pendingAlertSchema = z
  .strictObject({
    inMs: remainingMs
      .nullable()
      .describe("Time until the warning alerts if nothing changes (ms); null if it never will."),
    reason: z.string().optional().describe("Why it never will, and which rule would change that."),
  })
  .meta({ title: "PendingAlert" });

export type PendingAlert = z.infer<typeof pendingAlertSchema>;

/** What is known of a lock, in sentences for people. The server composes them; pages, CLI and alerts only show them. */
export const diagnosisSchema = z
  .strictObject({
    headline: z
      .string()
      .nullable()
      .describe("The strongest fact, without a full stop; null unless the lock has an issue."),
    facts: z.array(z.string()).describe("Facts other than the headline, strongest first."),
  })
  .meta({ title: "Diagnosis" });

export type Diagnosis = z.infer<typeof diagnosisSchema>;

/** What an operator should do about a lock. The server decides; pages, CLI and alerts only show it. */
export const adviceSchema = z
  .strictObject({
    action: z
      .enum(["none", "wait", "investigate", "request_release", "revoke", "force_expire"])
      .meta({ title: "AdvisedAction" })
      .describe(
        "The advised action. `revoke` is the last resort, for a holder that cannot be stopped. " +
          "`none` is no all-clear if the lock is free, or its `hasBaseline` is false.",
      ),
    reason: z.string().describe("Why the action is advised, and for `investigate` the next step."),
    check: z
      .string()
      .nullable()
      .describe("What to verify before acting; null if nothing. Never null for `revoke` and `force_expire`."),
    summary: z.string().optional().describe("Why the action is advised, without the steps."),
    nextStep: z
      .string()
      .optional()
      .describe("What to do next, for a reader who sees no other step. A removal always comes with its check."),
    steps: z
      .array(z.string())
      .optional()
      .describe(
        "What to do, in order, including the check. With the action `none`, the steps apply only if work is blocked.",
      ),
    buttons: z
      .array(buttonSchema)
      .optional()
      .describe("What the steps ask an operator to do in the console, in their order."),
    command: z
      .string()
      .optional()
      .describe(
        "The shell command that a step names, to be run on the holder's host. " +
          "Viewers get none that has an address or a port.",
      ),
    needsValue: z.literal(true).optional().describe("Present if the advice is to look at the key's value."),
  })
  .meta({ title: "Advice" });

export type Advice = z.infer<typeof adviceSchema>;

export const ADVICE_LABELS: Readonly<Record<Advice["action"], string>> = {
  none: "No action advised",
  wait: "Wait",
  investigate: "Investigate",
  request_release: "Request release",
  revoke: "Stop the holder if it hangs",
  force_expire: "Force-expire",
};

interface Observed {
  readonly verdict: string;
  readonly hasBaseline: boolean;
  readonly firstSeenAt?: number | null;
  readonly isAgeLowerBound?: true;
  readonly holding?: { readonly acquiredAt: number | null } | null;
  readonly holderValidityMs?: number | null;
  readonly purpose: Purpose;
  readonly rulesUnavailable?: true;
  readonly servers?: { readonly findings: readonly unknown[] } | undefined;
}

/**
 * Null where `none` is no all-clear: without a key, with steps for blocked work, without a baseline, if the last
 * holder may remain, or beside a finding about its servers.
 */
export function labelAdvice({ action, steps }: Advice, lock: Observed): string | null {
  const { verdict, hasBaseline, purpose, holderValidityMs, firstSeenAt, isAgeLowerBound, holding } = lock;
  const isAgeUnknown = (firstSeenAt === null || isAgeLowerBound) && !holding?.acquiredAt;
  const isHeld = verdict === "held" || verdict === "at_risk";
  const isUnknown = isHeld
    ? (!hasBaseline || isAgeUnknown) && !PURPOSES[purpose].ignores.includes("held_long")
    : verdict === "free" || holderValidityMs === null;
  const hasFinding = Boolean(lock.servers?.findings.length);
  return action === "none" && (isUnknown || hasFinding || (isHeld && lock.rulesUnavailable) || steps !== undefined)
    ? null
    : ADVICE_LABELS[action];
}

/** Whether the advice has a button for a removal. Its `summary` and `nextStep` must then be in view. */
export function offersRemoval({ buttons = [] }: Advice): boolean {
  return buttons.includes("force_expire") || buttons.includes("revoke");
}

/** The next step, for a reader who sees no other. With its summary, it repeats none of that text's sentences. */
export function formatNextStep(advice: Advice, hasSummary: boolean = offersRemoval(advice)): string {
  const { reason, summary = reason, check, nextStep = check ?? summary } = advice;
  if (!hasSummary) return nextStep;
  const sentences = summary.split(/(?<=\.) (?=[A-Z])/).filter((sentence) => !nextStep.includes(sentence));
  return [...sentences, nextStep].join(" ");
}

/** How advice and alerts name a process. */
export function describeClient({ name, pid, host }: Pick<HolderClient, "name" | "pid" | "host">): string {
  return `${name} (PID ${pid} on ${host})`;
}

/** Advice as one line of text: its summary and its steps, which include the check. */
export function formatSteps({
  reason,
  check,
  summary = reason,
  steps = check === null ? [] : [check],
}: Advice): string {
  return [summary, ...steps.map((step, index) => (steps.length > 1 ? `(${index + 1}) ${step}` : step))]
    .join(" ")
    .trim();
}

/** For a reader who does not see the diagnosis. */
export function formatAdvice({ action, reason, check }: Advice, label: string | null = ADVICE_LABELS[action]): string {
  return `${label === null ? "" : `${label}. `}${reason}${check === null || reason.includes(check) ? "" : ` ${check}`}`;
}

/** Why clients may still be blocked after a force-expire, although the key is gone. */
export const STILL_BLOCKED_LABELS = {
  waiters_not_woken: "waiters may not have been woken",
  queue_blocked: "dead waiters block its queue",
} as const;

export const RESTART_WAITERS =
  "Restart a waiter only if its log shows that it still waits, and it has no other work running.";

export type StillBlockedKind = keyof typeof STILL_BLOCKED_LABELS;

export const STILL_BLOCKED_KINDS = Object.keys(STILL_BLOCKED_LABELS) as [StillBlockedKind, ...StillBlockedKind[]];

export function listStillBlocked<Warning extends { readonly kind: string }>(
  answer: { readonly warnings?: readonly Warning[] | undefined } | null,
): (Warning & { readonly kind: StillBlockedKind })[] {
  const blocks = (warning: Warning): warning is Warning & { kind: StillBlockedKind } =>
    warning.kind in STILL_BLOCKED_LABELS;
  return answer?.warnings?.filter(blocks) ?? [];
}
