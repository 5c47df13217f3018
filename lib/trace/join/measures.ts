// The times of a client's rounds: how late they reach each node, their TTLs, and how long their keys last.

import { formatDuration } from "@/lib/contract";
import type { Join } from "./join";
import type { JudgedRound } from "./outcomes";
import { findMedian, listDone } from "./rounds";

/** A smaller difference between the nodes is ordinary. */
const DELAY_MS_MIN = 20;
const TTL_RATIO_MIN = 2;

/** The median time for which the attempts kept a key. `isOpen` if none of the keys had gone by the end. */
export function measureKeptMs(
  rounds: readonly JudgedRound[],
  { until }: Join,
): { ms: number; isOpen: boolean } | undefined {
  const grants = rounds.flatMap(listDone).flatMap(({ at, key }) => (key ? { at, end: key.until } : []));
  const ended = grants.filter(({ end }) => end <= until);
  const ms = findMedian((ended.length > 0 ? ended : grants).map(({ at, end }) => Math.min(end, until) - at));
  return ms === undefined ? undefined : { ms: Math.max(0, ms), isOpen: ended.length === 0 };
}

/** By node: how much later than the first node it usually ran the rounds; 0 if that is within the clocks' error. */
export function measureDelays(rounds: readonly JudgedRound[], { nodes }: Join): (number | undefined)[] {
  const medians = nodes.map(({ node }) =>
    findMedian(
      rounds.flatMap(({ at, commands }) => (commands.get(node)?.at ?? Number.NaN) - at).filter(Number.isFinite),
    ),
  );
  const first = Math.min(...medians.flatMap((ms) => ms ?? []));
  const firstErrorMs = nodes[medians.indexOf(first)]?.errorMs ?? 0;
  return medians.map((ms, index) =>
    ms === undefined || ms - first >= DELAY_MS_MIN + firstErrorMs + (nodes[index]?.errorMs ?? 0) ? ms && ms - first : 0,
  );
}

/** The usual TTL on each node, as text; null if the nodes agree. Only rounds that set a TTL on several nodes count. */
export function listDifferentTtls(rounds: readonly JudgedRound[], { nodes }: Join): string[] | null {
  const listTtls = ({ commands }: JudgedRound): number[] => [...commands.values()].flatMap(({ ttlMs }) => ttlMs ?? []);
  const uneven = rounds.filter((round) => Math.max(...listTtls(round)) > TTL_RATIO_MIN * Math.min(...listTtls(round)));
  if (2 * uneven.length <= rounds.filter((round) => listTtls(round).length > 1).length) return null;
  return nodes.map(({ node }) => {
    const ms = findMedian(uneven.flatMap(({ commands }) => commands.get(node)?.ttlMs ?? []));
    return ms === undefined ? "" : formatTtl(ms).replace("TTL ", "");
  });
}

export function formatMs(ms: number): string {
  return ms < 1 ? "under 1ms" : formatDuration(Math.round(ms));
}

export function formatTtl(ms: number): string {
  return Number.isFinite(ms) ? `TTL ${formatMs(ms)}` : "no TTL";
}
