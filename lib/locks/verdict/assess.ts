import { REVOKED_LAYOUT_ID } from "@/lib/masters/layouts";
import type { ViewContext } from "../context";
import type { NodeKeyState } from "../mirror/key-state";
import { evidenceOf, type Findings, heldForMs, isUneven } from "../timeline/evidence";
import type { ResourceFacts } from "../timeline/history";
import { type Period, spreadOf, unevenPeriod } from "./compare";
import { type Judged, readingView } from "./view";

/**
 * The evidence for a lock's being stuck.
 *
 * @param unevenBefore when the expiries of its token lay apart by the reading before @param maxTtlMs the operator's limit; null without one
 */
export function assess(
  states: readonly NodeKeyState[],
  facts: ResourceFacts,
  context: ViewContext,
  judged: Judged,
  { unevenBefore = null, maxTtlMs }: { readonly unevenBefore?: Period | null; readonly maxTtlMs: number | null },
): Findings & { readonly uneven: Period | null } {
  const { verdict, recognition, known } = judged;
  const { fingerprint } = verdict;
  const spreadMs = spreadOf(states, fingerprint, context.now);
  const uneven = isUneven(spreadMs, facts.fullMs) ? unevenPeriod(states, fingerprint, context, unevenBefore) : null;
  const isRevoked = recognition?.id === REVOKED_LAYOUT_ID;
  const { evidence, moreInMs } = evidenceOf({
    verdict,
    facts,
    readAt: context.readAt,
    heldMs: heldForMs({ verdict: verdict.kind, revoked: isRevoked }, facts, context.readAt),
    maxTtlMs,
    spreadMs,
    unevenForMs: uneven === null ? 0 : uneven.until - uneven.since,
    unreadMs: unreadFor(states, context),
    nodes: () => states.map((state) => readingView(state, context, known)),
  });
  return { evidence, moreInMs, uneven };
}

/** For how long the changes of some reachable node have not been read, milliseconds. */
function unreadFor(states: readonly NodeKeyState[], { now, readUntil }: ViewContext): number {
  if (readUntil === undefined) return 0;
  let until: number = now;
  for (const { node, key, silent } of states) {
    if (silent === null) until = Math.min(until, Math.max(readUntil(node), key?.sentAt ?? 0));
  }
  return now - until;
}
