import { escapeGlob, type LockActions, ruleBodySchema } from "@/lib/contract";
import { hasCredentialWord, NUMBER_LAYOUT_ID } from "@/lib/masters/layouts";
import { findDataSign, isDataName } from "./data-signs";
import type { LockFacts } from "./facts";

const ALLOWED = { allowed: true, reason: null } as const;
const NO_TOKEN =
  "It has no token that a removal could compare. Once its work has stopped, release it through your application.";

/** What can be done to the lock, whoever asks. */
export function listActions(facts: LockFacts): LockActions {
  const hasToken = facts.nodes().some(({ reading }) => reading === "token");
  const refusal = hasToken ? (findRefusal(facts) ?? null) : "No reachable node has a token.";
  return {
    force_expire: allowUnless(refusal),
    revoke: allowUnless(refusal ?? explainNoRevoke(facts)),
    request_release: allowUnless(explainNoRequest(facts)),
  };
}

/** Why the console does not remove this key. A plain number has no layout, and is refused until a rule calls it a lock. */
export function findRefusal({ layout, key, rule, nodes }: LockFacts): string | undefined {
  const refusal = layout?.refusal ?? (rule?.kind === "locks" ? undefined : key?.recognition?.refusal);
  const isForeign = key?.fingerprint === null && !nodes().some(({ reading }) => reading === "token");
  return refusal ?? (isForeign ? NO_TOKEN : undefined);
}

/** Whether to offer the rule that the removal of a plain number needs. A rule shows the key's name to viewers. */
export function mayMarkAsLock(facts: LockFacts): boolean {
  const { resource, key, rule, areRulesLoaded } = facts;
  if (key?.recognition?.id !== NUMBER_LAYOUT_ID || rule !== null || !areRulesLoaded) return false;
  if (hasCredentialWord(resource) || isDataName(resource, undefined) || findDataSign(facts) !== null) return false;
  return ruleBodySchema.safeParse({ pattern: escapeGlob(resource), kind: "locks" }).success;
}

function allowUnless(reason: string | null): LockActions["revoke"] {
  return reason === null ? ALLOWED : { allowed: false, reason };
}

function explainNoRevoke({ isRevoked, layout }: LockFacts): string | null {
  if (isRevoked) return "The lock is already revoked.";
  return layout?.isRevocable === false ? "Its key has no replaceable token, so it can only be force-expired." : null;
}

function explainNoRequest({ holder }: LockFacts): string | null {
  if (holder === null) return "Only a holder that uses the redlock-console library can be asked.";
  if (holder.client.status !== "responsive") return "The holder does not respond.";
  return holder.holding.canRequestRelease ? null : "The holder does not use the lock's abort signal.";
}

/**
 * How long a holder may still rely on its lock, at most: until fewer than a quorum of its keys are left.
 *
 * @param remainingMs per node; infinite where the key has no TTL or is unknown
 */
export function boundValidityMs(remainingMs: readonly number[], quorum: number): number {
  return remainingMs.toSorted((a, b) => b - a)[quorum - 1] ?? 0;
}
