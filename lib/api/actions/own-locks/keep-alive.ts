// Extends a lock for an operator, and records its loss.

import { explainKeyLoss, findRemoval, OWN_LOCK_END_FILTER } from "@/lib/contract";
import {
  type Clock,
  type ExtendOutcome,
  type KeepAlive,
  type Lock,
  type LockLostError,
  quorumOf,
  type RedlockEngine,
  waitAtMost,
} from "@/lib/engine/core";
import { fingerprintOf } from "@/lib/engine/redis";
import type { ActionContext } from "../context";
import { recorded } from "../record";
import { votesOf } from "./votes";

/** How long the record of a loss waits for the last votes, and for each read of its cause. */
const WAIT_MS_MAX = 2000;
/** If the end of the validity is noticed later than this, the process was not running. */
const LATE_MS = 2000;
/** A try waits no longer than the remaining validity. Below this, healthy nodes may time out, so earlier votes are kept. */
const LAST_TRIES_MS = 1000;

export interface KeptAlive extends KeepAlive {
  /** When the extension ends, monotonic milliseconds; null = with the release. */
  readonly until: number | null;
  /** Whether the latest extension was not confirmed by a quorum. */
  isFailing(): boolean;
}

interface Plan {
  readonly engine: RedlockEngine;
  readonly clock: Clock;
  readonly ttlMs: number;
  /** After this time the lock is left to expire, which is no loss. */
  readonly forMs?: number | undefined;
}

type Votes = readonly { readonly vote: string }[];

export function keepAlive(context: ActionContext, lock: Lock, { engine, clock, ttlMs, forMs }: Plan): KeptAlive {
  const until = forMs === undefined ? null : clock.now() + forMs;
  let validUntil = clock.now() + lock.remaining();
  let failed: ExtendOutcome | null = null;
  let nextAttempt: PromiseWithResolvers<void> | undefined;
  const onAttempt = (outcome: ExtendOutcome): void => {
    if (lock.remaining() > 0) validUntil = clock.now() + lock.remaining();
    if (outcome.kind === "extended") failed = null;
    else if (outcome.ballots.length > 0 && (failed === null || lock.remaining() >= LAST_TRIES_MS)) failed = outcome;
    nextAttempt?.resolve();
  };
  const readVotes = async ({ outcome }: LockLostError): Promise<Votes> => {
    if (outcome?.kind === "lost") return votesOf(await outcome.settled());
    // Timeouts during a suspension say nothing about the nodes.
    if (clock.now() - validUntil > LATE_MS) return [];
    // The first attempt may still be waiting for nodes that hang.
    if (failed === null) {
      nextAttempt = Promise.withResolvers();
      await waitAtMost(clock, WAIT_MS_MAX, nextAttempt.promise);
    }
    return votesOf((await failed?.settled()) ?? []);
  };
  const onLost = (loss: LockLostError): void => {
    context.cluster.holdings.remove(lock.token);
    if (loss.outcome === null && until !== null && validUntil >= until) return;
    readVotes(loss)
      .then((votes) => recordLoss(context, clock, lock, votes))
      .catch(context.cluster.onAuditFailure);
  };
  const extension = engine.keepAlive(lock, ttlMs, { onLost, onExtend: onAttempt, onRetry: onAttempt });
  const cancelEnd = forMs === undefined ? null : clock.schedule(forMs, extension.stop);
  return {
    until,
    isFailing: () => failed !== null,
    stop(): void {
      cancelEnd?.();
      extension.stop();
    },
  };
}

async function recordLoss(context: ActionContext, clock: Clock, lock: Lock, votes: Votes): Promise<void> {
  const { cluster, caller } = context;
  const fingerprint = fingerprintOf(lock.token);
  const reads = lock.resources.map((resource) =>
    cluster.audit.list({ ...OWN_LOCK_END_FILTER, resource }).catch(() => []),
  );
  const removal = findRemoval((await waitAtMost(clock, WAIT_MS_MAX, Promise.all(reads)))?.flat() ?? [], fingerprint);
  // Another console or the CLI was given the token.
  if (removal?.kind === "released") return;
  const details = { resources: [...lock.resources], fingerprint, acquiredBy: caller.actor };
  const [target = ""] = lock.resources;
  const state = await waitAtMost(
    clock,
    WAIT_MS_MAX,
    cluster.inventory.lookup.detail(target).catch(() => null),
  );
  const reason =
    removal?.why ?? [explainLoss(votes), explainKeyLoss(state ?? null, fingerprint)].filter(Boolean).join(" ");
  await recorded(
    { ...context, caller: { ...caller, actor: "console" } },
    { action: "lock.lost", target, reason, details, spooling: "fallback" },
    async () => ({ answer: null, outcome: "lost", details: { ...details, votes } }),
  );
}

/** @param votes of the last extension; none if the console did not get to make one */
function explainLoss(votes: Votes): string {
  const n = votes.length;
  if (n === 0) return "The validity ended while the console was suspended or too busy to extend it.";
  const count = (kind: string): number => votes.filter(({ vote }) => vote === kind).length;
  const [extended, missing, refused, quorum] = [count("extended"), count("missing"), count("refused"), quorumOf(n)];
  if (missing + refused > n - quorum) {
    const state = [missing > 0 && "was gone", refused > 0 && "had another value"].filter(Boolean).join(" or ");
    return `The key ${state}${n === 1 ? "" : ` on ${missing + refused} of ${n} nodes`}.`;
  }
  if (extended >= quorum) return "The validity ended before the extension was confirmed.";
  if (n === 1) return "The validity ended: the node did not confirm an extension.";
  return `The validity ended without a quorum: ${extended} of ${n} nodes extended it, ${quorum} needed.`;
}
