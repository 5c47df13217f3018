// Audited actions on locks that this process holds itself: that of `run`, and those that the console keeps alive.

import { hostname } from "node:os";
import { setTimeout as sleep } from "node:timers/promises";
import { AppError } from "@/lib/contract";
import { type Lock, quorumOf } from "@/lib/engine/core";
import { fingerprintOf } from "@/lib/engine/redis";
import type { ActionContext } from "../context";
import { checkTtl } from "../input";
import { recorded } from "../record";
import { reasonOf } from "./acquire";
import { acquirePatiently } from "./patient-acquire";
import type { ReleaseAnswer } from "./release";
import { votesOf } from "./votes";

/** How long a decided release waits for the remaining nodes. After that it is recorded without votes. */
const SLOW_NODES_MS_MAX = 1000;

interface RunRequest {
  readonly resource: string;
  readonly ttlMs: number;
  readonly waitMs: number;
  /** Without its arguments, which can contain secrets. */
  readonly program: string;
  readonly label: string;
  readonly intent?: "leader";
  readonly signal: AbortSignal;
  /** Called before the outcome is written, which can take longer than the TTL. */
  readonly onAcquired: (lock: Lock) => void;
}

type RunOutcome =
  | { readonly kind: "acquired"; readonly lock: Lock }
  | { readonly kind: "refused" | "outage"; readonly refusal: string; readonly reason: string };

/** @throws AppError if the audit log cannot be written; no lock is held then */
export async function acquireForRun(context: ActionContext, request: RunRequest): Promise<RunOutcome> {
  const { resource, ttlMs, waitMs, program, signal } = request;
  checkTtl(context, ttlMs);
  const details = { resources: [resource], ttlMs, waitMs, command: "run", program, host: hostname(), pid: process.pid };
  const intent = { action: "lock.acquired", target: resource, reason: `run ${program}`, details } as const;
  let lock: Lock | undefined;
  return recorded<RunOutcome>(context, intent, async () => {
    const outcome = await acquirePatiently(context.cluster.engine, [resource], ttlMs, {
      waitMs,
      signal,
      label: request.label,
      intent: request.intent,
    });
    if (outcome.kind === "acquired") {
      lock = outcome.lock;
      request.onAcquired(lock);
      const fingerprint = fingerprintOf(lock.token);
      return { answer: { kind: "acquired", lock }, outcome: "acquired", details: { ...details, fingerprint } };
    }
    const { refusal } = outcome;
    const votes = votesOf(await outcome.settled());
    const answer = explainRefusal(refusal, votes, {
      waitMs,
      n: context.cluster.masters.length,
      hasFullGuard: context.cluster.guard.isFull,
    });
    return { answer, outcome: `not_acquired: ${refusal}`, details: { ...details, votes } };
  }).catch(async (error: unknown) => {
    if (lock === undefined) throw error;
    await releaseOwnLock(context, lock, `run ${program}: not started`);
    const message = "The audit log cannot be written. The program was not started.";
    throw new AppError("record_unavailable", message, { cause: error });
  });
}

/** Decides by the votes, since a wait ends as "deadline" whatever the cause. */
function explainRefusal(...[refusal, votes, attempt]: Parameters<typeof reasonOf>): RunOutcome {
  if (refusal === "aborted") return { kind: "refused", refusal, reason: "Interrupted." };
  const isRefused = votes.some(({ vote }) => vote === "refused");
  // In the mode auto, a quarantined node has granted the lock, and the key on another node is what blocks it.
  const answers = ["granted", "refused", ...(isRefused && !attempt.hasFullGuard ? ["quarantined"] : [])];
  const failed = votes.filter(({ vote }) => !answers.includes(vote));
  if (votes.length - failed.length >= quorumOf(attempt.n)) {
    const cause = refusal === "quorum_unreachable" ? "held_by_other" : refusal;
    // Without a refusal nobody holds the lock: the nodes were too slow.
    const kind = isRefused ? "refused" : "outage";
    return { kind, refusal, reason: reasonOf(cause, votes, attempt) };
  }
  const nodes = failed.map(({ node, vote, reason }) => `${node}: ${vote}${reason ? `, ${reason}` : ""}`).join("; ");
  const isGuarded = failed.some(({ vote }) => vote === "quarantined");
  const reason = `${isGuarded ? "The restart guard refused the lock" : "Redis is unavailable"} (${nodes}). ${reasonOf("quorum_unreachable", votes, attempt)}`;
  return { kind: "outage", refusal, reason };
}

/** The release does not wait for the audit log: a database outage must not keep other clients blocked. */
export async function releaseOwnLock(
  context: ActionContext,
  lock: Lock,
  reason: string,
  facts: Readonly<Record<string, unknown>> = {},
): Promise<ReleaseAnswer["outcome"]> {
  const details = { ...facts, resources: [...lock.resources], fingerprint: fingerprintOf(lock.token) };
  const releasing = lock.release().then(async (outcome) => {
    // Waits for all nodes, not only for a majority, since the connections are closed next.
    const votes = votesOf(await Promise.race([outcome.settled(), sleep(SLOW_NODES_MS_MAX, [], { ref: false })]));
    return { answer: null, outcome: outcome.kind, details: { ...details, votes } };
  });
  const intent = { action: "lock.released", target: lock.resources[0] ?? "", reason, details } as const;
  const [{ outcome }] = await Promise.all([
    releasing,
    recorded(context, { ...intent, spooling: "fallback" }, () => releasing).catch(context.cluster.onAuditFailure),
  ]);
  return outcome;
}
