import type { ClientIdentity, Hold, HoldList, PatternStats, Stats } from "@/lib/contract";
import { clusterOf } from "./view-fixtures";

export const NOW = clusterOf().readAt;

export function workerOf(pid: number): ClientIdentity {
  return { id: `client-${pid}`, name: "worker", host: "web-1", pid };
}

/** A released hold. The times are seconds before `NOW`. */
export function holdOf(from: number, until: number, over: Partial<Hold> = {}): Hold {
  return {
    ...{ fingerprint: `f${from}`, client: null, label: null, isStartExact: true, end: "released" },
    ...{ startedAt: NOW - from * 1000, endedAt: NOW - until * 1000, ttlMs: 3000, renewals: 0 },
    ...{ releasedAt: null, holderLostAt: null, waits: [], conditions: [], actions: [] },
    ...{ lostBy: null, mayBeLostBy: null, validUntil: NOW - until * 1000 },
    ...over,
  };
}

export function holdListOf(holds: readonly Hold[], over: Partial<HoldList> = {}): HoldList {
  const newestFirst = holds.toSorted((a, b) => b.startedAt - a.startedAt);
  return {
    readAt: NOW,
    pattern: "orders:*",
    holds: newestFirst,
    hasMore: false,
    gaps: [],
    sampled: false,
    notes: [],
    ...over,
  };
}

export function patternOf(pattern: string, over: Partial<PatternStats> = {}): PatternStats {
  return {
    ...{ pattern, holds: 100, expired: 0, holdMs: { p50: 1000, p99: 2000 }, ttlMs: 12_000, waitMs: null },
    ...{ durations: [{ upToMs: 1000, holds: 100 }], holders: [], steps: [] },
    ...{ estimated: false, partial: false, busyShare: 0.1, saturated: false },
    ...over,
  };
}

/** The last hour, of which only the last minute was observed. */
export function statsOf(patterns: PatternStats[], over: Partial<Stats> = {}): Stats {
  const observed = [{ at: NOW - 60_000, ms: 60_000 }];
  return { from: NOW - 3_600_000, to: NOW, stepMs: 60_000, observed, patterns, sampled: false, notes: [], ...over };
}
