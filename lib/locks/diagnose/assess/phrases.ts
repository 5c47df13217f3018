// The building blocks of advice.

import {
  type Advice,
  type AdviceButton,
  countOf,
  describeClient,
  formatDuration,
  hostOf,
  PURPOSES,
  readableKey,
} from "@/lib/contract";
import { findForceExpire, listForced } from "../../holds/forced-tokens";
import type { FairQueue } from "../waits/fair-queues";
import type { LockFacts } from "./facts";

/** Waiting this long for a key to expire is quicker and safer than any action. */
export const EXPIRES_SOON_MS = 10_000;

/** A destructive action cannot be advised without a check. */
export type SafeAdvice = Advice &
  ({ readonly action: Exclude<Advice["action"], "revoke" | "force_expire"> } | { readonly check: string });

/** A step of advice that can be carried out in the console. */
export interface Step {
  readonly text: string;
  readonly buttons: readonly AdviceButton[];
}

export const none = (reason: string): SafeAdvice => ({ action: "none", reason, check: null });
export const wait = (reason: string): SafeAdvice => ({ action: "wait", reason, check: null });
export const forceExpire = (reason: string, check: string): SafeAdvice => ({
  action: "force_expire",
  reason,
  check,
  summary: reason,
  steps: [check, "If the answer is yes, force-expire."],
  buttons: ["force_expire"],
});
export const revoke = (reason: string, check: string): SafeAdvice => ({
  ...{ action: "revoke", reason, check, summary: reason },
  steps: [check, "If the answer is yes, revoke. The lock is free once its TTL has run out."],
  buttons: ["revoke"],
});

/** @param summary may be empty where the steps explain themselves */
export function investigate(summary: string, ...steps: readonly (string | Step)[]): SafeAdvice {
  return steps.reduce<SafeAdvice>(addStep, { action: "investigate", reason: summary, check: null });
}

/** Adds what the diagnosis already says. Only `reason` gets it, because that is also read without the diagnosis. */
export function restate(fact: string, advice: SafeAdvice): SafeAdvice {
  return { ...advice, reason: `${fact} ${advice.reason}`, summary: advice.summary ?? advice.reason };
}

export function addStep(advice: SafeAdvice, step: string | Step): SafeAdvice {
  const { reason, summary = reason, steps = [], buttons = [] } = advice;
  return {
    ...advice,
    reason: `${reason} ${toText(step)}`.trim(),
    summary,
    steps: [...steps, toText(step)],
    buttons: typeof step === "string" ? buttons : [...buttons, ...step.buttons],
  };
}

export function toText(step: string | Step): string {
  return typeof step === "string" ? step : step.text;
}

/** How to remove a lock whose work has ended. It never names an action that the console refuses. */
export function describeRemoval(
  { layout, verdict, refusals }: LockFacts,
  condition = "If it has exited and the lock is not meant to outlive it",
): Step {
  const { howToClear, tip } = layout?.usage ?? {};
  if (layout?.refusal !== undefined && howToClear === undefined)
    return { text: `The console does not remove this lock. ${layout.refusal}`, buttons: [] };
  const ways = [
    layout?.refusal === undefined ? "force-expire the lock" : [],
    howToClear ?? (verdict.noExpiry || refusals?.extendsTtl ? [] : "wait for its TTL"),
  ];
  return {
    text: `${condition}, ${ways.flat().join(" or ")}.${tip === undefined ? "" : ` ${tip}`}`,
    buttons: layout?.refusal === undefined ? ["force_expire"] : [],
  };
}

export const IF_HUNG = "If it hangs, stop its process: the lock then expires.";

export const CHECK_UNIT =
  "The TTL is over a year. Check its unit, and whether the client passes a timestamp instead of a duration.";

export function workStopped(holder: string): string {
  return `Has the work of ${holder} stopped, or are its writes protected by a fencing token?`;
}

export function processExited(holder: string): string {
  return `Has ${holder} exited, and is the lock meant to end with it (not handed over or left to expire)?`;
}

export function nameHolder({ holder }: LockFacts): string {
  return holder === null ? "the holder" : describeClient(holder.client);
}

export function nameHost({ connection, showsAddresses }: LockFacts): string {
  if (!connection || !showsAddresses) return "the holder's host";
  return `${hostOf(connection.address)}${connection.name === null ? "" : ` (${connection.name})`}`;
}

/** How to check on a holder, and what follows from the answer. */
export function listNextSteps(facts: LockFacts): (string | Step)[] {
  const { holder } = facts;
  if (holder?.client.status === "responsive") return ["Its process is running, so look at its logs."];
  if (holder !== null) return ["Look at the logs of its process.", describeRemoval(facts)];
  // The process that took such a lock has only queued the job.
  if (facts.purpose === "unique")
    return [PURPOSES.unique.firstStep ?? "", describeRemoval(facts, "Only if its work is gone")];
  const ifConnected = facts.connection?.status === "open" ? ["If it hangs, stop its process."] : [];
  return [
    describeSearch(facts),
    ...(facts.hold.renewals > 0 && !facts.hold.ttlJump ? [IF_HUNG] : ifConnected),
    describeRemoval(facts),
  ];
}

/** How to find the process of a holder that does not identify itself. */
export function describeSearch(facts: LockFacts): string | Step {
  const { hold, trace, connection } = facts;
  if (connection?.status === "open")
    return `Its connection is open, so it is probably still running: look for its process on ${nameHost(facts)}.`;
  if (connection?.status === "closed")
    return `Its connection closed, which does not prove that it has stopped: look for its process on ${nameHost(facts)}.`;
  if (connection !== undefined) return `Look for its process on ${nameHost(facts)}.`;
  if (trace?.clients?.some(({ role }) => role === "holder")) return "The last trace of the lock names its connection.";
  const hasStopped = hold.unrenewed !== null && hold.unrenewed.forMs >= hold.unrenewed.limitMs;
  const isRenewing = hold.renewals > 0 && !hold.ttlJump && !hasStopped;
  const byTrace = isRenewing ? "with a Trace (admin role) that spans a renewal, or " : "";
  return {
    text: `Find its process ${byTrace}by searching your application's logs for the lock name or its job.`,
    buttons: isRenewing ? ["find_holder"] : [],
  };
}

export function hasLastingKey({ nodes }: LockFacts): boolean {
  return nodes().some(
    ({ type, remainingMs }) => type !== null && (remainingMs === null || remainingMs > EXPIRES_SOON_MS),
  );
}

/** For a condition of the nodes, not of the holder. */
export function adviseOnNodes(facts: LockFacts, areTtlsUneven = false): SafeAdvice {
  const nodes = facts.nodes();
  const read = nodes.filter(({ reading }) => reading !== "unknown");
  const differ = areTtlsUneven || new Set(read.map(({ fingerprint, type }) => fingerprint ?? type)).size > 1;
  if (read.length < nodes.length)
    return investigate(
      "Some nodes did not respond or could not be read.",
      `Restore them first.${differ ? " The other nodes do not all report the same key and TTL." : ""}`,
    );
  // A single server counts unless it is a replica without a link to its primary.
  if (nodes.length === 1 && nodes[0]?.notCounted !== undefined)
    return investigate(
      "The server is a replica with no link to its primary, so its keys may be out of date.",
      "Restore replication, or connect to the primary.",
    );
  if (!differ && nodes.some(({ notCounted, quarantined }) => notCounted !== undefined || quarantined))
    return investigate("The nodes agree, but not all of their votes count.", "Check the condition of each node.");
  const forced = listForced(facts.holds);
  if (
    nodes.some(
      ({ fingerprint }) =>
        fingerprint && fingerprint !== facts.verdict.fingerprint && findForceExpire(forced, fingerprint),
    )
  )
    return investigate(
      "Some nodes still have a token that was force-expired.",
      "Leave the current holder alone. Wait for the old token to expire, or choose it when you force-expire again.",
    );
  return investigate("The nodes do not all report the same key and TTL.", "Check them and the client's connections.");
}

/** Without the time, which would be wrong a second later. */
export function describeFairQueue({ key, dead }: FairQueue): string {
  const head =
    dead === 0 ? "a connected waiter, which acquires next" : `${countOf(dead, "waiter")} with no known connection`;
  return `The fair lock queue ${readableKey(key)} is headed by ${head}.`;
}

export function explainFairQueue(queue: FairQueue): string {
  if (queue.dead === 0) return describeFairQueue(queue);
  const end = queue.clearsInMs === null ? "at an unknown time" : `in ${formatDuration(queue.clearsInMs)}`;
  return `${describeFairQueue(queue)} Clients of the fair lock are refused until these entries time out, ${end}.`;
}
