// Finds and describes locks that are still held, but on fewer nodes than before. For example, a lock on 4 of 5 nodes
// has one spare vote. After one of the four restarts without its data (an "empty restart"), it has none, and the next
// such restart can end its quorum.

import { ASK_BEFORE_RESTART, compareNames, countOf, type Issue, lockIdsOf, readableKey } from "@/lib/contract";
import { isHeld, type LockFacts } from "../assess/facts";
import { isRenewedSinceRestart, listRestartedNodes } from "../assess/node-losses";
import type { LockRow } from "../rows/row";
import { joinRows, type RowGroup } from "../rows/row-groups";
import { NAMED_MAX, selectFirst } from "../rows/traits";

const SUMMARIZED_MAX = 3;

/** The nodes from which the keys of a held lock have gone, and how many more it can lose. */
export interface LostVotes {
  readonly nodes: string[];
  readonly spare: number;
  readonly isRenewedSince: boolean;
}

export function findLostVotes(facts: LockFacts): LostVotes | null {
  const hold = facts.holds.at(-1);
  if (hold?.record.end !== null || facts.confirmedBy === null || !isHeld(facts)) return null;
  // A departure is a key of this hold that is gone (`at`), or whose TTL was shortened. Only keys that went before their
  // expiry (`endAt`) count.
  const departed = hold.departures.flatMap(({ node, at, endAt }) => (at < endAt ? node : []));
  // The console may not have seen the key go.
  const nodes = [...departed, ...listRestartedNodes(facts).map(({ node }) => node)];
  if (nodes.length === 0) return null;
  const spare = Math.max(0, facts.verdict.votes - hold.quorum);
  return { nodes: [...new Set(nodes)].sort(), spare, isRenewedSince: isRenewedSinceRestart(facts) };
}

/**
 * Describes the held locks whose keys have gone from any of `nodes`; undefined if there are none. The state of the
 * nodes does not show this risk, because a restarted node votes again.
 *
 * @param all groups of rows with equal `lostVotes`, so the `first` row stands for its group
 * @param itemsMax the most locks to list, those with the fewest spare votes first
 */
export function describeLostVotes(
  nodes: readonly string[],
  all: readonly RowGroup[],
  itemsMax: number,
): Issue["lostVotes"] {
  const groups = all.filter(({ first }) => first.lostVotes?.nodes.some((node) => nodes.includes(node)));
  const countSpare = ({ lostVotes }: LockRow): number => lostVotes?.spare ?? 0;
  const found = joinRows(groups);
  const named = selectFirst(
    // A group's sample has its first `NAMED_MAX` locks by name, so only a longer list needs all rows.
    itemsMax > NAMED_MAX ? found : groups.flatMap(({ sample }) => sample),
    Math.max(itemsMax, SUMMARIZED_MAX),
    (a, b) => countSpare(a) - countSpare(b) || compareNames(a.resource, b.resource),
  ).flatMap(({ resource, votes, lostVotes }) => (lostVotes ? { resource, votes, ...lostVotes } : []));
  const spare = named[0]?.spare;
  if (spare === undefined) return undefined;
  const weakest = joinRows(groups.filter(({ first }) => countSpare(first) === spare)).length;
  const names = named.slice(0, SUMMARIZED_MAX).map(({ resource }) => readableKey(resource));
  const more = found.length > names.length ? ` and ${(found.length - names.length).toLocaleString("en-US")} more` : "";
  const them = found.length === 1 ? "it" : "them";
  const outlook =
    spare === 0
      ? `another empty restart loses ${weakest === found.length ? them : `${weakest.toLocaleString("en-US")} of them`}`
      : `${countOf(spare, "more empty restart")} would not lose ${them}, but ${spare + 1} can`;
  return {
    locks: found.length,
    withoutSpare: spare === 0 ? weakest : 0,
    summary: `${countOf(found.length, "lock")} lost a vote (${names.join(", ")}${more}); ${outlook}`,
    nextStep: `Before you restart another node without its data, wait until ${found.length === 1 ? "this lock is" : "these locks are"} released or on all nodes again. Many libraries do not restore a missing key when they renew. ${ASK_BEFORE_RESTART}`,
    items: named.slice(0, itemsMax).map(({ isRenewedSince: _, ...lock }) => ({ ...lockIdsOf(lock.resource), ...lock })),
  };
}
