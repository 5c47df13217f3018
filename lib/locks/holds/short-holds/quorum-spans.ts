// Combines the nodes' evidence of holds that were too short to be read. A *span* is the start and end of one such hold
// on one node, inferred from the arrival times of that node's tracking messages. With five nodes, similar spans on
// three of them are one hold.

import { SKEW_MS } from "../verdict/attempts";
import type { Span } from "./decode";

/** The lengths of one hold on two nodes differ by at most this, plus half of the length. */
const JITTER_MS = 8;

export interface NodeSpan extends Span {
  readonly node: number;
}

/**
 * Finds the holds that a quorum of nodes had, by grouping spans with a similar start and length. A quorum is needed
 * because a failed attempt also writes to some nodes.
 *
 * @returns the holds, oldest first, and the spans left over
 */
export function findQuorumSpans(spans: readonly NodeSpan[], quorum: number): { holds: Span[]; rest: NodeSpan[] } {
  const open: (NodeSpan | null)[] = spans.toSorted((a, b) => a.startedAt - b.startedAt);
  const holds: Span[] = [];
  const rest: NodeSpan[] = [];
  for (const [index, first] of open.entries()) {
    if (first === null) continue;
    const group = [first];
    const places: number[] = [];
    for (let place = index + 1; place < open.length; place += 1) {
      const other = open[place];
      if (!other) continue;
      if (other.startedAt - first.startedAt > SKEW_MS) break;
      if (!isAlike(first, other) || group.some(({ node }) => node === other.node)) continue;
      group.push(other);
      places.push(place);
    }
    if (group.length < quorum) rest.push(first);
    else {
      for (const place of places) open[place] = null;
      holds.push(findMedian(group));
    }
  }
  return { holds, rest };
}

/** The span of median length. @param spans at least one */
export function findMedian(spans: readonly Span[]): Span {
  return spans.toSorted((a, b) => measure(a) - measure(b))[spans.length >> 1] as Span;
}

function isAlike(one: Span, other: Span): boolean {
  return Math.abs(measure(one) - measure(other)) <= JITTER_MS + Math.max(measure(one), measure(other)) / 2;
}

function measure({ startedAt, endedAt }: Span): number {
  return endedAt - startedAt;
}
