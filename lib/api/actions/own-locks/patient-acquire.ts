import type { AcquireOutcome, Lock, RedlockEngine } from "@/lib/engine/core";

/** An acquire without `waitMs` sits out a node's grace period, so one whose `waitMs` ends in that period does too. */
export async function acquirePatiently(
  engine: RedlockEngine,
  ...[resources, ttlMs, options]: Parameters<RedlockEngine["tryAcquire"]>
): Promise<AcquireOutcome<Lock>> {
  const outcome = await engine.tryAcquire(resources, ttlMs, options);
  if (outcome.kind === "acquired" || outcome.refusal === "aborted" || !options?.waitMs) return outcome;
  const kinds = outcome.ballots.map(({ vote }) => vote.kind);
  if (!kinds.includes("quarantined") || kinds.includes("refused")) return outcome;
  return engine.tryAcquire(resources, ttlMs, { ...options, waitMs: 0 });
}
