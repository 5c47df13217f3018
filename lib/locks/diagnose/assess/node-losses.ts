// What the restarts and evictions of its nodes mean for a lock that is held. It needs only the nodes' present state, so
// it also works for a CLI command, and for a console that started later.

import { ASK_BEFORE_RESTART, countOf, joinWithAnd, nameServer, type Reading } from "@/lib/contract";
import { measureRecentMs, SAME_START_MS } from "../../observe/servers/replacement";
import { isHeld, type LockFacts } from "./facts";
import { formatAge } from "./phrases";
import { investigate, type Plan } from "./plan";

/** How far back restarts count, at least, when the start of the hold is unknown. */
const UNKNOWN_AGE_MS = 3_600_000;

/** The nodes that lack the holder's key, and may have restarted during its hold. */
export function listRestartedNodes(facts: LockFacts): (Reading & { readonly uptimeMs: number })[] {
  const { hold, heldMs, holder, verdict, servers } = facts;
  if (!isHeld(facts) || verdict.margin === null || verdict.votes === facts.nodeCount) return [];
  const findUptimeMs = (node: string): number | null => servers.findUptimeMs?.(node, facts.resource) ?? null;
  const holding = facts.nodes().filter(({ fingerprint }) => fingerprint === verdict.fingerprint);
  const longestUptimeMs = Math.max(0, ...holding.map(({ node }) => findUptimeMs(node) ?? 0));
  const ageMs = holder?.heldMs ?? Math.max(heldMs ?? 0, hold.isStartExact ? 0 : UNKNOWN_AGE_MS);
  // The node must also have started later than some node that has the key.
  const limitMs = Math.min(ageMs + SAME_START_MS, longestUptimeMs - SAME_START_MS);
  return facts.nodes().flatMap((each) => {
    const uptimeMs = each.reading === "free" ? findUptimeMs(each.node) : null;
    return uptimeMs !== null && uptimeMs <= limitMs ? { ...each, uptimeMs } : [];
  });
}

export function describeNodeLosses(facts: LockFacts): string[] {
  const restarts = listRestartedNodes(facts).map(
    (each) => `Node ${nameServer(each)} restarted ${formatAge(each.uptimeMs)} ago, and has no key.`,
  );
  return [...restarts, ...describeEarlierHolder(facts)];
}

/** On one server, the key may be a second holder's. Only for one lock's detail, if no record says more. */
function describeEarlierHolder(facts: LockFacts): string[] {
  const { recentHolds, verdict, servers, hold, key } = facts;
  if (recentHolds === undefined || facts.certainty !== "confirmed" || facts.lost !== null || facts.isManual) return [];
  // An engine client's restart guard waits for earlier holders.
  if (!isHeld(facts) || verdict.votes !== 1 || key?.clientTag) return [];
  const previous = recentHolds.findLast(({ kind, end }) => kind === "hold" && end !== null);
  if (previous?.mayBeLostBy === null && (previous.end === "released" || previous.end === "expired")) return [];
  const recentMs = measureRecentMs(hold.fullMs ?? 0);
  const node = facts.nodes().find(({ fingerprint }) => fingerprint === verdict.fingerprint)?.node;
  if (node === undefined || (facts.heldMs ?? 0) >= recentMs) return [];
  const server = facts.nodeCount === 1 ? "The server" : `Node ${node}`;
  const uptimeMs = servers.findUptimeMs?.(node, facts.resource) ?? recentMs;
  const isNewStart = uptimeMs < recentMs && !facts.serverFindings?.some(({ kind }) => kind === "empty_start");
  if (isNewStart && servers.hasStartedEmpty?.(node))
    return [
      `${server} started without data ${formatAge(uptimeMs)} ago. If that was a restart, an earlier holder may still be working.`,
    ];
  const evicted = servers.countEvictions?.(node) ?? 0;
  if (evicted === 0) return [];
  return [
    `${server} has evicted ${countOf(evicted, "key")} since it started. If one was this lock's, an earlier holder may still be working.`,
  ];
}

/** Whether the holder has renewed the lock after the restarts that removed its keys, and so does not restore them. */
export function isRenewedSinceRestart(facts: LockFacts): boolean {
  const nodes = listRestartedNodes(facts);
  const renewedAt = Math.max(facts.hold.lastRenewedAt ?? -Infinity, facts.tracedRenewalAt ?? -Infinity);
  return nodes.length > 0 && nodes.every(({ uptimeMs }) => facts.now - renewedAt < uptimeMs - SAME_START_MS);
}

/** The advice for a holder that has lost a key in a restart. */
export function adviseAfterRestart(facts: LockFacts): Plan {
  const names = joinWithAnd(listRestartedNodes(facts).map(nameServer));
  return investigate(
    isRenewedSinceRestart(facts)
      ? `Its holder renews the lock, but does not restore its key on ${names}.`
      : `Its holder has not restored its key on ${names}, and many libraries never do.`,
    `Restart no other node yet. ${ASK_BEFORE_RESTART}`,
  );
}
