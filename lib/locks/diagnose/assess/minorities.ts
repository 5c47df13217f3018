// The tokens of a lock that have no quorum, and whether they may still be attempts.

import { findForceExpire, listForced } from "../../holds/removals/forced-tokens";
import { ATTEMPT_MS } from "../../holds/verdict/attempts";
import { isHeld, type LockFacts } from "./facts";

/** For how much longer the keys of a lock without a quorum count as attempts; 0 if any is more than that. */
export function measureAttemptsLeftMs(facts: LockFacts): number {
  const keys = facts.nodes().filter(({ type }) => type !== null);
  if (facts.isRevoked || keys.length === 0) return 0;
  const ages = keys.map(({ fingerprint }) =>
    fingerprint === null || hadQuorum(facts, fingerprint)
      ? ATTEMPT_MS
      : (facts.measureAgeMs?.(fingerprint) ?? ATTEMPT_MS),
  );
  return Math.max(0, ATTEMPT_MS - Math.max(...ages));
}

/** The nodes on which another token has lasted beside the holder's, and neither a force-expire nor an unreachable node explains that. */
export function listRivalNodes(facts: LockFacts): string[] {
  const { verdict, nodes, measureAgeMs } = facts;
  if (!isHeld(facts) || verdict.margin === null || facts.isRevoked) return [];
  if (nodes().some(({ reading }) => reading === "unknown")) return [];
  const forced = listForced(facts.holds);
  const others = nodes().filter(({ fingerprint }) => fingerprint !== null && fingerprint !== verdict.fingerprint);
  return [...Map.groupBy(others, ({ fingerprint }) => String(fingerprint))].flatMap(([token, own]) => {
    const isAttempt = (measureAgeMs?.(token) ?? ATTEMPT_MS) < ATTEMPT_MS;
    return isAttempt || hadQuorum(facts, token) || findForceExpire(forced, token) ? [] : own.map(({ node }) => node);
  });
}

function hadQuorum({ claims = [] }: LockFacts, token: string): boolean {
  return claims.some(({ kind, fingerprint }) => kind === "majority" && fingerprint === token);
}
